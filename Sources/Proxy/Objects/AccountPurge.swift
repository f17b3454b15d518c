import NIOCore
import S3Protocol
package import StorageWire

/// The steps of emptying an account bucket by bucket. They respect object lock and locked snapshots.
///
/// Each is one page of work, and is safe to repeat. Bound to its event loop.
package struct AccountPurge {
    /// A version or a snapshot that must not be deleted.
    package struct Lock: Sendable {
        /// Such as `version of KEY`.
        package let subject: String
        /// In seconds since 1970; `nil` for a legal hold.
        package let until: Int64?
        /// A version's row, to look at it again.
        package var rows: [TableRow] = []
    }

    /// The outcome of a page of a bucket's rows.
    package enum Step: Sendable {
        case more(after: [UInt8])
        case locked(Lock)
        case end
    }

    let loop: ProxyLoop
    private let account: [UInt8]

    private static let (pageSize, width) = (256, 16)
    /// What makes a bucket pass deletions on, and for how many seconds a worker may still act on it once it is removed.
    private static let forwarding: [(item: [UInt8], seconds: Int64)] = [
        (TableHead.syncTo, 65), (S3Item.replicationStarts, 25), (S3Item.replication, 0),
        (S3Item.sitePeer, 25), (S3Item.siteLink, 0),
    ]

    package init(_ loop: ProxyLoop, account: [UInt8]) {
        self.loop = loop
        self.account = account
    }

    // MARK: The account

    /// The account's first buckets, and the names of its metadata.
    package func contents(limit: Int) async throws(OperationError) -> (buckets: [TableRow], items: [[UInt8]]) {
        let page = try await loop.replicas.page(accountTable, after: [], limit: limit)
        guard let head = page.state.head else { return (page.rows, []) }
        // The reaper empties an account that has been deleted.
        guard !head.isDeletedAccount else { return ([], []) }
        let notes = LinkKeySlot.ofAccount.map(\.noteName).filter { head.item($0) != nil }
        return (page.rows, head.items.map(\.name).filter { !$0.isEmpty } + notes)
    }

    /// A page of the account's buckets.
    package func buckets(after marker: [UInt8]) async throws(OperationError) -> (names: [[UInt8]], next: [UInt8]?) {
        let page = try await page(of: accountTable, after: marker)
        return (page.rows.map(\.name), page.next)
    }

    /// The bucket's row in the account; `nil` if it is gone.
    package func row(of bucket: [UInt8]) async throws(OperationError) -> TableRow? {
        let query = ListTable(table: accountTable.address(0), limit: 1, prefix: bucket)
        return try await loop.replicas.page(accountTable, query).rows.first { $0.name == bucket }
    }

    /// Removes metadata of the account, such as quotas and the keys of temporary URLs.
    package func remove(items: [[UInt8]]) async throws(OperationError) { try await remove(items, of: accountTable) }

    // MARK: Locks

    /// Whether the bucket has object lock, a locked snapshot or any version. An incoming replica brings its lock into any bucket.
    package func mayHaveLocks(_ bucket: [UInt8]) async throws(OperationError) -> Bool {
        let table = table(bucket)
        let versions = ListTable(table: table.address(0), limit: 1, marker: UploadName.end, endMarker: VersionName.end)
        let page = try await loop.replicas.page(table, versions)
        return page.state.head?.lock != nil || !page.rows.isEmpty || snapshotLock(in: page.state.head?.snapshots) != nil
    }

    /// Looks for a locked snapshot, and for a locked version among a page of rows.
    package func scan(_ bucket: [UInt8], after marker: [UInt8]) async throws(OperationError) -> Step {
        var page = try await page(of: table(bucket), after: marker)
        if let lock = snapshotLock(in: page.state.head?.snapshots) { return .locked(lock) }
        var history: BucketHistory?
        // Unlike a fork, a migration keeps the locks of the versions that it has yet to copy.
        if page.state.isLive, let head = page.state.head, head.base?.isForeign == true, head.lock != nil {
            history = BucketHistory(of: head)
            page = try await loop.listings.page(table(bucket), after: marker, limit: Self.pageSize)
        }
        if let lock = try await firstLock(among: page.rows, of: bucket, history) { return .locked(lock) }
        return page.next.map { .more(after: $0) } ?? .end
    }

    /// One of the locks that these rows have now, if any has one.
    package func firstLock(among rows: [TableRow], of bucket: [UInt8]) async throws(OperationError) -> Lock? {
        try await firstLock(among: rows, of: bucket, nil)
    }

    private func firstLock(among rows: [TableRow], of bucket: [UInt8], _ history: BucketHistory?)
        async throws(OperationError) -> Lock?
    {
        var found: Lock?
        // A kept record has the lock that its original once had.
        try await forEachHead(of: rows.filter { !KeptName.isOne($0.name) }, in: bucket, history) { row, object in
            guard object.isLocked(bypassing: false, now: loop.timestamps.trustedSeconds) else { return }
            let key = String(decoding: VersionName.decode(row.name)?.object ?? row.name, as: UTF8.self)
            found = Lock(
                subject: "version of \(key.prefix(200))", until: object.isHeld ? nil : object.retention?.until,
                rows: [row])
        }
        return found
    }

    /// Adds the objects of a page of rows, and returns the marker of the next page.
    package func add(to keys: LockedKeys, from bucket: [UInt8], after marker: [UInt8]) async throws(OperationError)
        -> (LockedKeys, [UInt8]?)
    {
        let page = try await page(of: table(bucket), after: marker)
        var keys = keys
        let isFrozen = snapshotLock(in: page.state.head?.snapshots) != nil
        if page.state.head?.base != nil, isFrozen || page.state.head?.lock != nil { keys.isUncertain = true }
        try await forEachHead(of: page.rows.filter { isFrozen || !KeptName.isOne($0.name) }, in: bucket) { _, object in
            keys.add(object, isFrozen: isFrozen, now: loop.timestamps.trustedSeconds)
        }
        return (keys, page.next)
    }

    /// Reads the heads of the rows' objects. Of a damaged object it visits those of the intact replicas, if any.
    ///
    /// - Parameter history: for rows that may be those of the bucket's base.
    private func forEachHead(
        of rows: [TableRow], in bucket: [UInt8], _ history: BucketHistory? = nil,
        _ visit: @escaping (TableRow, ObjectHead) -> Void
    ) async throws(OperationError) {
        try await forEach(rows, of: bucket) { (row, target) async throws(OperationError) in
            do throws(OperationError) {
                if let record = try await loop.records.find(target.with(history: history)) { visit(row, record.head) }
            } catch {
                guard error.failure?.reason == .corrupt else { throw error }
                for head in try await loop.replicas.intactHeads(of: target) where !head.isExpired(by: loop.timestamps) {
                    visit(row, head)
                }
            }
        }
    }

    // MARK: Deleting

    /// Ends the bucket's replication and sync, which would delete the copies too. Returns whether they are over.
    package func isolate(_ bucket: [UInt8]) async throws(OperationError) -> Bool {
        let state = try await loop.replicas.read(table(bucket))
        let now = Timestamp(ticks: loop.timestamps.wallTicks()).seconds
        var active: [[UInt8]] = []
        var isOver = true
        for (name, seconds) in Self.forwarding where state.isLive {
            guard let item = state.head?.metadata.first(where: { $0.name == name }) else { continue }
            if !item.value.isEmpty { active.append(name) }
            if !item.value.isEmpty || abs(now - item.timestamp.seconds) < seconds { isOver = false }
        }
        try await remove(active, of: table(bucket))
        return isOver
    }

    /// Deletes a page of rows with their objects: versions, delete markers and parts alike. Undelivered events move
    /// out first. Deletes the bucket once it has no rows.
    ///
    /// Its snapshots go first. While forks still need them, it ends without deleting anything.
    ///
    /// - Parameter isWanted: a bucket that it rejects stays as it is.
    package func empty(_ bucket: TableRow, after marker: [UInt8], if isWanted: (TableHead) -> Bool = { _ in true })
        async throws(OperationError) -> Step
    {
        let page = try await page(of: table(bucket.name), after: marker)
        guard page.state.head.map(isWanted) ?? true else { return .end }
        // A version may have been locked since the scan, or a locked one may have arrived from another site.
        if let lock = try await firstLock(among: page.rows, of: bucket.name) { return .locked(lock) }
        let remains: Remains
        switch try await releaseHistory(of: table(bucket.name), page) {
        case .locked(let lock): return .locked(lock)
        case .waiting: return .end
        case .done(let released): remains = released
        }
        if page.rows.isEmpty, marker.isEmpty {
            try await remove(bucket, page.state)
            return .end
        }
        try await keepEvents(among: page.rows, of: bucket.name)
        try await forEach(page.rows, of: bucket.name) { (row, target) async throws(OperationError) in
            _ = try await remains.delete(row, at: target, loop)
        }
        return .more(after: page.next ?? [])
    }

    /// Moves the bucket's undelivered events out of it, if these rows have any. Call it before deleting them.
    func keepEvents(among rows: [TableRow], of bucket: [UInt8]) async throws(OperationError) {
        guard rows.contains(where: { WaitingEvent.decode($0.name).map { $0.target != ReplicaOrder.target } == true })
        else { return }
        try await EventQueue.moveOut(of: table(bucket), loop)
    }

    private func remove(_ bucket: TableRow, _ state: TableState) async throws(OperationError) {
        let time = state.deletionTime(listedAs: bucket)
        guard case .stored = try await loop.replicas.delete(table(bucket.name), at: time) else { return }
        try await loop.replicas.putRow(
            of: bucket.name, policy: bucket.policy, in: accountTable, at: time, deleted: true)
    }

    private func remove(_ items: [[UInt8]], of table: TableTarget) async throws(OperationError) {
        guard !items.isEmpty else { return }
        try await loop.replicas.update(table, metadata: items.map { ObjectHead.Header(name: $0, value: []) })
    }

    // MARK: Tables and rows

    /// Runs `step` for the rows' objects, several at a time. After a failure it begins no further one.
    private func forEach(
        _ rows: [TableRow], of bucket: [UInt8],
        _ step: @escaping (TableRow, ObjectTarget) async throws(OperationError) -> Void
    ) async throws(OperationError) {
        var failure: OperationError?
        await loop.runSteps(rows.count, width: Self.width) { index in
            guard failure == nil else { return }
            let row = rows[index]
            let target = ObjectTarget(
                cluster: loop.cluster, policy: row.policy, account: account, container: bucket, object: row.name)
            do throws(OperationError) {
                guard let target else { throw OperationError(StorageFailure(.noDevice)) }
                try await step(row, target)
            } catch {
                failure = failure ?? error
            }
        }
        if let failure { throw failure }
    }

    private var accountTable: TableTarget { TableTarget(cluster: loop.cluster, account: account) }

    private func table(_ bucket: [UInt8]) -> TableTarget {
        TableTarget(cluster: loop.cluster, account: account, container: bucket)
    }

    private func page(of table: TableTarget, after marker: [UInt8]) async throws(OperationError) -> TablePage {
        try await loop.replicas.page(table, after: marker, limit: Self.pageSize)
    }
}

extension TableState {
    /// The timestamp for deleting a container just above this state, so that anything newer refuses the deletion.
    ///
    /// - Parameter row: the container's row in its account.
    func deletionTime(listedAs row: TableRow) -> Timestamp {
        // A later item would pass into the next container of this name, from a replica that misses its creation.
        let items = head?.metadata.lazy.map(\.timestamp).max() ?? .never
        let newest = max(head?.put ?? .never, head?.deleted ?? .never, lastChange, items)
        // `AccountReporter` may have reported the container with a timestamp that is one above the newest.
        return max(newest.next.next, row.timestamp.next)
    }
}
