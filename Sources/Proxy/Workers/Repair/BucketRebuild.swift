import NIOCore
import Ring
import S3Protocol
import StorageWire

/// Rebuilds the listing of one bucket from the objects that a scan finds.
///
/// A lost table gets its head only after the scan, so its listings fail until they are complete, even if the repair is
/// interrupted. Each row has its object's timestamp, and so loses against any later write or deletion. If a
/// table refuses a change, a client has changed it since, and that stands.
final class BucketRebuild {
    private let proxy: BlockingProxy
    private let before: ListingState
    private let name: BucketName
    private let began: Timestamp
    private var layout: ShardLayout
    private var lostShards: [UInt64]
    private(set) var report: ListingRepair.Report
    /// What the objects tell of a bucket whose own table is lost.
    private var newest: (timestamp: Timestamp, policy: UInt8)?
    private var oldest: Timestamp
    private var hasVersions = false
    private var hasLocks = false
    private var hasOwnLocks = false
    /// Of a head that is lost, and the highest epoch that a record names.
    private let lostCatalog: CatalogCopy?
    private var epoch: UInt64 = 0

    private static let versioningItem = Array("X-Versions-Enabled".utf8)

    /// Makes the bucket take rows again.
    ///
    /// - Parameter shards: those that a survey has found in use.
    init(_ name: BucketName, shards: Set<UInt64>, _ proxy: BlockingProxy) throws {
        self.proxy = proxy
        self.name = name
        before = try ListingState(name, shards: shards, proxy)
        began = try proxy.now()
        oldest = began
        layout = before.layout
        lostShards = before.lostShards
        report = ListingRepair.Report(bucket: name)
        lostCatalog = try Self.findLostCatalog(of: name, before.root, proxy)
        if before.isLayoutLost {
            try replaceLayout(retiring: shards)
        } else if before.isDetached {
            try merge([ShardState(table: ShardLayout.root, stage: .retired)])
        }
    }

    private static func findLostCatalog(of name: BucketName, _ root: TableState, _ proxy: BlockingProxy) throws
        -> CatalogCopy?
    {
        let head = root.wasCreated ? root.head : nil
        guard
            head == nil
                || root.isLive
                    && (head?.storedItem(CatalogCopy.mark.name) == nil || head?.snapshots.isUnreadable == true)
        else { return nil }
        let copies: [CatalogCopy?] = try proxy.map(head.map { [$0.policy] } ?? proxy.cluster.policies.map(\.index)) {
            loop, policy in
            let place = ObjectTarget(
                cluster: loop.cluster, policy: policy, account: name.account, container: name.container,
                object: CatalogCopy.name)
            guard let place else { return nil }
            return try await CatalogCopy.find(at: place, loop)
        }
        return copies.compactMap(\.self).first { copy in head.map(copy.isMissing) ?? true }
    }

    /// Forks still need a retired bucket, although its account has its deletion.
    private var isDeleted: Bool { before.isDeleted && lostCatalog?.isRetired != true }

    /// Whether proxies have to learn of new tables before the scan begins.
    var hasNewRoutes: Bool { before.isLayoutLost || before.isDetached }

    /// The old tables go first: until the new layout is published, another repair still finds the old one lost.
    private func replaceLayout(retiring shards: Set<UInt64>) throws {
        let replacement = ShardLayout(replacingLostAt: began)
        var root = ShardState(table: ShardLayout.root, stage: .retired)
        root.layoutVersion = replacement.version
        let old = shards.union(layout.tables).union(layout.sources).subtracting([ShardLayout.root])
        try merge([root] + old.sorted().map { ShardState(table: $0, stage: .retired) })
        let target = before.target
        try proxy.run { try await $0.replicas.shards.publish(replacement, of: target) }
        layout = replacement
        lostShards = replacement.tables
    }

    private func merge(_ states: [ShardState]) throws {
        let target = before.target
        try proxy.run { try await $0.replicas.shards.merge(states, of: target) }
    }

    // MARK: Rows

    /// Lists objects that a scan of a storage policy has found on one replica, if they still exist.
    func add(_ found: [ObjectScan.Object], policy: UInt8) throws {
        guard !isDeleted else { return }
        let own = self.own(found, policy: policy)
        report.otherPolicy += found.count - own.count
        let objects = try read(own.map(\.head.object), policy: policy).enumerated().compactMap { index, reading in
            switch reading {
            case .success(let stored): stored
            case .failure: own[index]
            }
        }
        for object in objects { learn(from: object, policy: policy) }
        try deliver(objects.map { TableRow(object: $0.head, policy: policy, timestamp: $0.timestamp) })
    }

    /// Leaves out the objects of an earlier bucket that had another storage policy.
    private func own(_ found: [ObjectScan.Object], policy: UInt8) -> [ObjectScan.Object] {
        let bucketPolicy = before.root.wasCreated ? before.root.head?.policy : nil
        return found.filter { UploadName.policy(of: $0.head.object) ?? bucketPolicy ?? policy == policy }
    }

    private func learn(from object: ObjectScan.Object, policy: UInt8) {
        let head = object.head
        oldest = min(oldest, object.timestamp)
        epoch = max(epoch, head.label.epoch, KeptName.split(head.object)?.until ?? 0)
        if UploadName.policy(of: head.object) == nil, newest?.timestamp ?? .never < object.timestamp {
            newest = (object.timestamp, policy)
        }
        let isHidden = head.object.lexicographicallyPrecedes(UploadName.end)
        hasVersions = hasVersions || head.currentVersion != nil || !isHidden && VersionName.decode(head.object) != nil
        guard !isHidden, head.isLocked(bypassing: false, now: began.seconds) else { return }
        hasLocks = true
        hasOwnLocks = hasOwnLocks || head.item(S3Item.replication)?.equals("REPLICA") != true
    }

    /// An object with too many damaged replicas gives a failure, and does not stop the repair.
    private func read(_ names: [[UInt8]], policy: UInt8) throws -> [Result<ObjectScan.Object?, StorageFailure>] {
        let name = name
        return try proxy.map(names) { loop, object in
            let target = ObjectTarget(
                cluster: loop.cluster, policy: policy, account: name.account, container: name.container, object: object)
            guard let target else { return .failure(StorageFailure(.noDevice, "no such policy")) }
            do throws(OperationError) {
                let record = try await loop.records.newestHead(target)
                return .success(record.map { ObjectScan.Object(head: $0.head, timestamp: $0.reply.timestamp) })
            } catch {
                guard let failure = error.failure, failure.reason == .corrupt else { throw error }
                return .failure(failure)
            }
        }
    }

    private func deliver(_ rows: [TableRow]) throws {
        guard !rows.isEmpty else { return }
        let batch = ForwardedRows(
            table: before.target.hash, head: nil, rows: rows.sorted { $0.name.lexicographicallyPrecedes($1.name) },
            isPatient: true, reserveAccess: .limited, isRepair: true)
        try proxy.run { try await $0.replicas.shards.deliver(batch) }
    }

    // MARK: The end

    /// Opens the listing after the scan, and removes the rows of objects that are gone.
    ///
    /// - Returns: whether there is such a bucket.
    func finish() throws -> Bool {
        report.losses = before.losses(hasObjects: newest != nil, now: began)
        if lostCatalog != nil, !isDeleted, !report.losses.contains(.table) { report.losses.append(.table) }
        try merge(lostShards.map(state(ofLost:)))
        // A client may have created it since.
        if report.losses.contains(.table), try !proxy.state(of: before.target).wasCreated { try restoreTable() }
        let root = try proxy.state(of: before.target)
        guard root.wasCreated, var head = root.head, !isDeleted else { return false }
        if let lostCatalog {
            if lostCatalog.isMissing(from: head) {
                head = lostCatalog.restored(in: head, epoch: epoch, at: try proxy.now())
                try restore(head)
            }
            report.snapshots = head.snapshots.visible.map(\.name)
        }
        try protect(head)
        let counted = try proxy.now()
        var isLive = false
        try proxy.forEachPage(of: before.target, includesDeleted: true) { page in
            isLive = page.state.isLive
            try prune(page.rows.filter { !$0.deleted }, policy: head.policy, hasBase: head.base != nil)
            try revive(page.rows.filter(\.deleted), policy: head.policy)
        }
        guard isLive else { return false }
        if !report.losses.isEmpty || before.accountRow == nil { try listInAccount(head, at: counted) }
        return true
    }

    /// Notes the objects of a second scan that have no row after `finish`. Below format level 1.1, a table drops a row
    /// whose later deletion it has purged, and does not say so.
    func check(_ found: [ObjectScan.Object], policy: UInt8) throws {
        let target = before.target
        let names = own(found, policy: policy).map(\.head.object)
        let hasRow = try proxy.map(names) { loop, name in
            let query = ListTable(table: target.address(0), limit: 1, prefix: name, includesDeleted: true)
            return try await loop.replicas.page(target, query).rows.first?.name == name
        }
        let missing = zip(names, hasRow).filter { !$0.1 }.map(\.0)
        // The row of a later write may be on its way.
        for case (let name, .success(let stored?)) in zip(missing, try read(missing, policy: policy))
        where stored.timestamp < began {
            report.noteUnlisted(name)
        }
    }

    private func state(ofLost shard: UInt64) -> ShardState {
        var state = layout.state(of: shard)
        state.isSynced = before.root.head?.isSynced ?? false
        // The sharder activates a shard that it is still copying into.
        if !layout.replacements.contains(shard) { state.activated = began }
        return state
    }

    /// Without versioning and object lock, the next write or delete could destroy what they protected.
    private var protection: [ObjectHead.Header] {
        let versioning = ObjectHead.Header(name: Self.versioningItem, value: Array("True".utf8))
        let lock = ObjectHead.Header(name: S3Item.lock, value: LockConfiguration().stored)
        return hasLocks ? [versioning, lock] : hasVersions ? [versioning] : []
    }

    /// For a bucket without the settings that its objects need: a client has created it again after its loss, or release
    /// 1.0 has dropped them.
    private func protect(_ head: TableHead) throws {
        // Replicas bring their locks into any bucket.
        if oldest >= head.created { hasLocks = hasOwnLocks }
        guard hasLocks ? head.lock == nil : hasVersions && head.item(Self.versioningItem) == nil else { return }
        let (target, items) = (before.target, protection)
        try proxy.run { try await $0.replicas.update(target, policy: head.policy, metadata: items) }
    }

    private func restoreTable() throws {
        let now = try proxy.now()
        let items = protection.map { TableHead.Item(name: $0.name, value: $0.value, timestamp: now) }
        let head = TableHead(
            account: name.account, container: name.container,
            policy: newest?.policy ?? before.accountRow?.policy ?? proxy.cluster.defaultPolicy.index, created: oldest,
            put: now, metadata: items)
        try restore(lostCatalog?.restored(in: head, epoch: epoch, at: now, mayRetire: true) ?? head)
    }

    private func restore(_ head: TableHead) throws {
        let target = before.target
        try proxy.run { try await $0.replicas.restore(target, head, undoing: .never) }
    }

    /// Lists the objects again whose deletion has reached the listing, but no surviving replica.
    private func revive(_ deleted: [TableRow], policy: UInt8) throws {
        var rows: [TableRow] = []
        for case (let row, .success(let stored?)) in zip(deleted, try read(deleted.map(\.name), policy: policy))
        where stored.timestamp < row.timestamp {
            rows.append(
                TableRow(
                    object: stored.head, policy: row.policy, timestamp: row.timestamp.overruled(by: stored.timestamp)))
        }
        report.rows += Int64(rows.count)
        report.objects += rows.reduce(0) { $0 + $1.count }
        report.bytes += rows.reduce(0) { $0 + $1.bytes }
        try deliver(rows)
    }

    private func prune(_ rows: [TableRow], policy: UInt8, hasBase: Bool) throws {
        var gone: [TableRow] = []
        var readings = try read(rows.map(\.name), policy: policy)
        // An older version of an object may have outlived the one that its row describes.
        var corrected: [[UInt8]: TableRow] = [:]
        for case (let row, .success(let stored?)) in zip(rows, readings) where stored.timestamp < row.timestamp {
            var actual = TableRow(object: stored.head, policy: row.policy, timestamp: row.timestamp)
            guard actual != row else { continue }
            actual.timestamp = row.timestamp.overruled(by: stored.timestamp)
            corrected[row.name] = actual
        }
        // A key is gone with its current version. No older one takes its place unasked. The version of a kept key, or of
        // one in a bucket with a base, may be under another name.
        let pointers: [(index: Int, version: [UInt8])] = rows.indices.compactMap { index in
            guard case .success(let key?) = readings[index], let id = key.head.currentVersion, !hasBase,
                !KeptName.isOne(rows[index].name)
            else { return nil }
            return (index, VersionName.encode(rows[index].name, id))
        }
        for (pointer, version) in zip(pointers, try read(pointers.map(\.version), policy: policy)) {
            readings[pointer.index] = version
        }
        for (row, reading) in zip(rows, readings) {
            if case .success(nil) = reading {
                corrected[row.name] = nil
                // Of two rows with one timestamp the deletion wins, and a later write wins over both.
                gone.append(TableRow(removed: row.name, policy: row.policy, timestamp: row.timestamp))
                report.noteRemoved(row.name)
            } else {
                let row = corrected[row.name] ?? row
                report.rows += 1
                report.objects += row.label.isWhiteout ? 0 : row.count
                report.bytes += row.bytes
            }
        }
        try deliver(gone + corrected.values)
    }

    /// - Parameter time: before the rows were counted, so that any later report or deletion of the bucket wins.
    private func listInAccount(_ head: TableHead, at time: Timestamp) throws {
        guard before.account.head?.isDeletedAccount != true else { return }
        let account = TableTarget(cluster: proxy.cluster, account: name.account)
        if before.account.head == nil {
            try proxy.run { try await $0.replicas.update(account, creates: true, metadata: []) }
        }
        let row = TableRow(container: head, bytes: report.bytes, count: report.objects, lastChange: time)
        try proxy.run { try await $0.replicas.putRow(row, in: account) }
    }
}
