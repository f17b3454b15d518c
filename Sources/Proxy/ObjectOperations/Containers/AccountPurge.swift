package import NIOCore
import S3Protocol
package import StorageWire

/// The steps of emptying an account bucket by bucket. They respect object lock.
///
/// Each is one page of work, is safe to repeat, and fails with a `StorageFailure`. Bound to its event loop.
package struct AccountPurge {
    /// A version that must not be deleted.
    package struct Lock: Sendable {
        package let key: String
        /// In seconds since 1970; `nil` for a legal hold.
        package let until: Int64?
        /// Its row, to look at it again.
        package let row: TableRow
    }

    /// The outcome of a page of a bucket's rows.
    package enum Step: Sendable {
        case more(after: [UInt8])
        case locked(Lock)
        case end
    }

    private let loop: ProxyLoop
    private let account: [UInt8]

    private static let (pageSize, width) = (256, 16)
    /// What makes a bucket pass deletions on, and for how many seconds a worker may still act on it once it is removed.
    private static let forwarding: [(item: [UInt8], seconds: Int64)] = [
        (TableHead.syncTo, 65), (S3Item.replicationStarts, 25), (S3Item.replication, 0),
    ]

    package init(_ loop: ProxyLoop, account: [UInt8]) {
        self.loop = loop
        self.account = account
    }

    /// The account's first buckets, and the names of its metadata.
    package func contents(limit: Int) -> EventLoopFuture<(buckets: [TableRow], items: [[UInt8]])> {
        page(of: table(nil), after: [], limit: limit).map { page in
            guard let head = page.state.head else { return (page.rows, []) }
            let notes = LinkKeySlot.ofAccount.map(\.noteName).filter { head.item($0) != nil }
            // The reaper empties an account that has been deleted.
            return head.isDeletedAccount ? ([], []) : (page.rows, head.items.map(\.name).filter { !$0.isEmpty } + notes)
        }
    }

    /// The bucket's row in the account; `nil` if it is gone.
    package func row(of bucket: [UInt8]) -> EventLoopFuture<TableRow?> {
        let promise = loop.eventLoop.makePromise(of: TableRow?.self)
        let account = table(nil)
        TablePage.read(loop, account, ListTable(table: account.address(0), limit: 1, prefix: bucket)) { result in
            promise.completeWith(result.map { $0.rows.first { $0.name == bucket } }.mapError { $0 })
        }
        return promise.futureResult
    }

    /// Removes metadata of the account, such as quotas and the keys of temporary URLs.
    package func remove(items: [[UInt8]]) -> EventLoopFuture<Void> { remove(items, of: table(nil)) }

    /// Whether the bucket has object lock or any version. A replica brings its lock into a bucket without object lock.
    package func mayHaveLocks(_ bucket: [UInt8]) -> EventLoopFuture<Bool> {
        let promise = loop.eventLoop.makePromise(of: Bool.self)
        let table = table(bucket)
        let versions = ListTable(table: table.address(0), limit: 1, marker: UploadName.end, endMarker: VersionName.end)
        TablePage.read(loop, table, versions) { result in
            promise.completeWith(result.mapError { $0 }.map { $0.state.head?.lock != nil || !$0.rows.isEmpty })
        }
        return promise.futureResult
    }

    /// Looks for a locked version among a page of rows.
    package func scan(_ bucket: [UInt8], after marker: [UInt8]) -> EventLoopFuture<Step> {
        page(of: table(bucket), after: marker).assumeIsolated().flatMap { page in
            firstLock(among: page.rows, of: bucket).map { lock in
                lock.map { .locked($0) } ?? page.next.map { .more(after: $0) } ?? .end
            }
        }.nonisolated()
    }

    /// One of the locks that these rows have now, if any has one.
    package func firstLock(among rows: [TableRow], of bucket: [UInt8]) -> EventLoopFuture<Lock?> {
        var found: Lock?
        return forEachHead(of: rows, in: bucket) { row, object in
            guard object.isLocked(bypassing: false, now: loop.timestamps.trustedSeconds) else { return }
            let key = String(decoding: VersionName.decode(row.name)?.object ?? row.name, as: UTF8.self)
            found = Lock(key: key, until: object.isHeld ? nil : object.retention?.until, row: row)
        }.assumeIsolated().map { found }.nonisolated()
    }

    /// Reads the heads of the rows' objects. Of a damaged object it gives those of the intact replicas, if any.
    private func forEachHead(
        of rows: [TableRow], in bucket: [UInt8], _ body: @escaping (TableRow, ObjectHead) -> Void
    ) -> EventLoopFuture<Void> {
        forEach(rows, of: bucket) { row, target, done in
            ObjectRemoval.find(loop, target) { outcome in
                switch outcome {
                case .found(_, let object):
                    body(row, object)
                    done(nil)
                case .missing: done(nil)
                case .unavailable(let failure) where failure.reason == .corrupt:
                    forEachIntactReplica(of: target, { body(row, $0) }, then: done)
                case .unavailable(let failure): done(failure)
                }
            }
        }
    }

    /// Fails if a replica does not respond, because that one may have a lock.
    private func forEachIntactReplica(
        of target: ObjectTarget, _ body: @escaping (ObjectHead) -> Void, then: @escaping (StorageFailure?) -> Void
    ) {
        let devices = target.holders
        var waiting = devices.count
        var firstFailure: StorageFailure?
        var running: FanOut?
        let fanOut = FanOut(loop) { reply, _ in
            if case .object(let object) = reply, let head = ObjectHead(live: object, loop) { body(head) }
            if case .failed(let failure) = reply, failure.reason != .corrupt { firstFailure = firstFailure ?? failure }
            waiting -= 1
            guard waiting == 0 else { return }
            running.take()?.end()
            then(firstFailure)
        }
        running = fanOut
        for (index, device) in devices.enumerated() {
            let address = ObjectAddress(device: device, policy: target.policy, hash: target.hash)
            let read = ReadObject(address: address, wanted: .head, isOwn: target.isEventual)
            fanOut.ask(.readObject(read), device: device, index: index, timeout: loop.limits.readTimeout)
        }
    }

    /// A page of the account's buckets.
    package func buckets(after marker: [UInt8]) -> EventLoopFuture<(names: [[UInt8]], next: [UInt8]?)> {
        page(of: table(nil), after: marker).map { ($0.rows.map(\.name), $0.next) }
    }

    /// Adds the objects of a page of rows, and returns the marker of the next page.
    package func add(to keys: LockedKeys, from bucket: [UInt8], after marker: [UInt8])
        -> EventLoopFuture<(LockedKeys, [UInt8]?)>
    {
        page(of: table(bucket), after: marker).assumeIsolated().flatMap {
            page -> EventLoopFuture<(LockedKeys, [UInt8]?)> in
            var keys = keys
            return forEachHead(of: page.rows, in: bucket) { _, object in
                keys.add(object, now: loop.timestamps.trustedSeconds)
            }.assumeIsolated().map { (keys, page.next) }.nonisolated()
        }.nonisolated()
    }

    /// Ends the bucket's replication and sync, which would delete the copies too. Returns whether they are over.
    package func isolate(_ bucket: [UInt8]) -> EventLoopFuture<Bool> {
        state(of: table(bucket)).assumeIsolated().flatMap { state -> EventLoopFuture<Bool> in
            let now = Timestamp(ticks: loop.timestamps.wallTicks()).seconds
            var (set, isOver) = ([[UInt8]](), true)
            for (name, seconds) in Self.forwarding where state.isLive {
                guard let item = state.head?.metadata.first(where: { $0.name == name }) else { continue }
                if !item.value.isEmpty { set.append(name) }
                if !item.value.isEmpty || abs(now - item.timestamp.seconds) < seconds { isOver = false }
            }
            return remove(set, of: table(bucket)).map { [isOver] in isOver }
        }.nonisolated()
    }

    /// Deletes a page of rows with their objects: versions, delete markers and parts alike. Undelivered events move
    /// out first. Deletes the bucket once it has no rows.
    package func empty(_ bucket: TableRow, after marker: [UInt8]) -> EventLoopFuture<Step> {
        page(of: table(bucket.name), after: marker).assumeIsolated().flatMap { page -> EventLoopFuture<Step> in
            if page.rows.isEmpty, marker.isEmpty { return remove(bucket, page.state) }
            // A version may have been locked since the scan, or a locked replica may have arrived.
            return firstLock(among: page.rows, of: bucket.name).assumeIsolated().flatMap {
                lock -> EventLoopFuture<Step> in
                if let lock { return loop.eventLoop.makeSucceededFuture(.locked(lock)) }
                return keepEvents(among: page.rows, of: bucket.name).assumeIsolated()
                    .flatMap { delete(page.rows, of: bucket.name) }.nonisolated().map { .more(after: page.next ?? []) }
            }.nonisolated()
        }.nonisolated()
    }

    /// Moves the bucket's undelivered events out of it, if these rows have any. Call it before deleting them.
    func keepEvents(among rows: [TableRow], of bucket: [UInt8]) -> EventLoopFuture<Void> {
        guard rows.contains(where: { WaitingEvent.decode($0.name).map { $0.target != ReplicaCopy.target } == true })
        else { return loop.eventLoop.makeSucceededVoidFuture() }
        let promise = loop.eventLoop.makePromise(of: Void.self)
        loop.executor.spawn {
            do { promise.succeed(try await WaitingEvent.moveOut(of: table(bucket), loop)) } catch {
                promise.fail(error)
            }
        }
        return promise.futureResult
    }

    private func delete(_ rows: [TableRow], of bucket: [UInt8]) -> EventLoopFuture<Void> {
        forEach(rows, of: bucket) { row, target, done in
            ObjectChanges.delete(loop, target, at: row.timestamp.next) { outcome in
                if case .unavailable(let failure) = outcome { done(failure) } else { done(nil) }
            }
        }
    }

    /// As in the reaper, the deletion is just above what was seen, so anything newer refuses it.
    private func remove(_ bucket: TableRow, _ state: TableState) -> EventLoopFuture<Step> {
        let newest = max(state.head?.put ?? .never, state.head?.deleted ?? .never, state.lastChange)
        let time = max(newest.next.next, bucket.timestamp.next)
        let promise = loop.eventLoop.makePromise(of: Step.self)
        TableChanges.delete(loop, table(bucket.name), at: time) { outcome in
            if case .unavailable(let failure) = outcome { return promise.fail(failure) }
            guard case .stored = outcome else { return promise.succeed(.end) }
            TableChanges.list(loop, bucket.name, policy: bucket.policy, in: table(nil), at: time, deleted: true) {
                if case .unavailable(let failure) = $0 { promise.fail(failure) } else { promise.succeed(.end) }
            }
        }
        return promise.futureResult
    }

    private func remove(_ items: [[UInt8]], of table: TableTarget) -> EventLoopFuture<Void> {
        guard !items.isEmpty else { return loop.eventLoop.makeSucceededVoidFuture() }
        let promise = loop.eventLoop.makePromise(of: Void.self)
        let removals = items.map { ObjectHead.Header(name: $0, value: []) }
        TableChanges.update(loop, table, creates: false, policy: UpdateTable.anyPolicy, metadata: removals) {
            (outcome: TableChanges.Outcome) in
            if case .unavailable(let failure) = outcome { promise.fail(failure) } else { promise.succeed() }
        }
        return promise.futureResult
    }

    private func forEach(
        _ rows: [TableRow], of bucket: [UInt8],
        _ body: @escaping (TableRow, ObjectTarget, _ done: @escaping (StorageFailure?) -> Void) -> Void
    ) -> EventLoopFuture<Void> {
        var firstFailure: StorageFailure?
        return BoundedTasks.run(rows.count, width: Self.width, on: loop.eventLoop) { index in
            let row = rows[index]
            let target = ObjectTarget(
                cluster: loop.cluster, policy: row.policy, account: account, container: bucket, object: row.name)
            guard let target, firstFailure == nil else {
                firstFailure = firstFailure ?? StorageFailure(.noDevice)
                return loop.eventLoop.makeSucceededVoidFuture()
            }
            let promise = loop.eventLoop.makePromise(of: Void.self)
            body(row, target) { failure in
                firstFailure = firstFailure ?? failure
                promise.succeed()
            }
            return promise.futureResult
        }.assumeIsolated().flatMapThrowing { if let firstFailure { throw firstFailure } }.nonisolated()
    }

    /// Without a bucket, the account.
    private func table(_ bucket: [UInt8]?) -> TableTarget {
        bucket.map { TableTarget(cluster: loop.cluster, account: account, container: $0) }
            ?? TableTarget(cluster: loop.cluster, account: account)
    }

    private func state(of table: TableTarget) -> EventLoopFuture<TableState> {
        let promise = loop.eventLoop.makePromise(of: TableState.self)
        TableRead.run(loop, table) { outcome in
            switch outcome {
            case .state(let state): promise.succeed(state)
            case .unavailable(let failure): promise.fail(failure)
            }
        }
        return promise.futureResult
    }

    private func page(of table: TableTarget, after marker: [UInt8], limit: Int = pageSize) -> EventLoopFuture<TablePage>
    {
        let promise = loop.eventLoop.makePromise(of: TablePage.self)
        TablePage.read(loop, table, after: marker, limit: limit) { promise.completeWith($0.mapError { $0 }) }
        return promise.futureResult
    }
}
