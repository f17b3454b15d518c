import Daemon
package import NIOCore
import Ring
package import S3Protocol
import StorageWire

/// Gives a new cloud the accounts and buckets of a `BucketCatalog`. Its calls block, and are safe to repeat.
package struct BucketRecovery {
    /// A version or delete marker that has been fetched, and its copy at the destination that it came from.
    package struct Fetched: Sendable {
        let key: [UInt8]
        let id, copy, etag: String
        let isCurrent: Bool

        package init(key: [UInt8], id: String, copy: String, etag: String, isCurrent: Bool) {
            self.key = key
            self.id = id
            self.copy = copy
            self.etag = etag
            self.isCurrent = isCurrent
        }
    }

    private let proxy: BlockingProxy

    private static let maxAttempts = 20

    package init(_ loop: NIOLoopBound<ProxyLoop>) throws {
        proxy = try BlockingProxy(loop, maxAttempts: Self.maxAttempts)
    }

    /// Adds the settings that an account lacks. Returns false if it has been deleted here, and cannot be used yet.
    package func create(account entry: CatalogEntry) throws -> Bool {
        let table = entry.name.table(in: proxy.cluster)
        let state = try proxy.state(of: table)
        guard try !state.isRefusedAccount(at: proxy.now()) else { return false }
        let missing = entry.headers.filter { state.head?.storedItem($0.name) == nil }
        guard !state.isLive || !missing.isEmpty else { return true }
        try proxy.run { try await Self.requireStored($0.replicas.update(table, creates: true, metadata: missing)) }
        return true
    }

    /// Creates the buckets that do not exist. One with a mark stays closed until `open`.
    ///
    /// A drill's mark also closes a bucket that an earlier run has left empty.
    package func create(buckets: [(entry: CatalogEntry, mark: RecoveryMark?)]) throws {
        _ = try proxy.map(buckets) { loop, bucket in try await Self.create(bucket.entry, bucket.mark, loop) }
    }

    private static func create(_ entry: CatalogEntry, _ mark: RecoveryMark?, _ loop: ProxyLoop)
        async throws(OperationError)
    {
        let table = entry.name.table(in: loop.cluster)
        let state = try await loop.replicas.read(table)
        let present = state.isLive ? state.head?.policy : nil
        if present == nil, entry.hasS3Name { try await claimName(entry.bucket, for: entry.account, loop) }
        let policy = present ?? loop.cluster.policy(namedOrDefault: entry.policy)
        var items = mark.map { entry.headers(whileFilling: $0) } ?? entry.headers
        if state.isLive, let head = state.head {
            var own = CatalogEntry(head)
            own.objects = state.count
            if mark?.isDrill == true, own.isEmptyCopy(of: entry) {
                let names = Set(items.map(\.name))
                let resting = own.headers.filter { !names.contains($0.name) }
                items = resting.map { ObjectHead.Header(name: $0.name, value: []) } + items
            } else {
                // An earlier attempt may have reached only some replicas, or not the account.
                guard head.isBeingRecovered || own.items == entry.items else { return }
                let live = head.metadata.filter { !$0.value.isEmpty }
                items = live.map { ObjectHead.Header(name: $0.name, value: $0.value) }
            }
        }
        try await requireStored(ContainerChanges(loop, table).put(policy: policy, metadata: items, state: state))
    }

    /// A name's entry in the index of the S3 API, and the account that has it.
    static func place(ofName bucket: [UInt8], _ loop: ProxyLoop) async throws(OperationError)
        -> (entry: ObjectTarget, owner: [UInt8]?)
    {
        let policy = try await OwnObjects.firstPolicy(loop, container: BucketIndexNames.container)
        let index = OwnObjects(loop, container: BucketIndexNames.container, policy: policy ?? 0)
        let place = try await index.find(String(decoding: bucket, as: UTF8.self))
        return (place, try await loop.records.find(place)?.head.item(BucketIndexNames.owner))
    }

    /// A name that another account's bucket has stays with that.
    static func claimName(_ bucket: [UInt8], for account: [UInt8], _ loop: ProxyLoop) async throws(OperationError) {
        let (place, owner) = try await place(ofName: bucket, loop)
        if let owner,
            try await loop.replicas.read(TableTarget(cluster: loop.cluster, account: owner, container: bucket)).isLive
        {
            return
        }
        let metadata = ObjectMetadata(
            contentType: Array("application/json".utf8),
            items: [MetadataItem(name: BucketIndexNames.owner, value: account)])
        _ = try await loop.records.putEmpty(at: place, metadata)
    }

    /// Stores the receipts of versions that a destination has, so that replication sends none of them again.
    package func record(_ versions: [Fetched], of entry: CatalogEntry, at destination: RemoteDestination) throws {
        let table = entry.name.table(in: proxy.cluster)
        guard !versions.isEmpty, let rules = entry.replication, var head = try proxy.state(of: table).head else {
            return
        }
        head.metadata = entry.head.metadata
        let facts = ContainerFacts(of: table.hash, head: head)
        _ = try proxy.map(versions) { loop, version in
            try await Self.record(version, ReplicationLink(loop, facts, destination, rules: rules))
        }
    }

    private static func record(_ version: Fetched, _ link: ReplicationLink) async throws(ReplicationFailure) {
        guard let id = VersionID(parsing: version.id.utf8) else { return }
        let name = VersionName.encode(version.key, id)
        guard let record = try await link.find(name) else { return }
        let object = record.head
        let headers = ReplicaHeaders(object)
        // At other stores the current version has to be the last one, whatever its id is.
        let sequence = version.isCurrent ? max(id.timestamp, link.loop.timestamps.next()) : id.timestamp
        // A copy that is not our own is never deleted.
        let receipt = Receipt(
            state: .copied, isMarker: object.isDeleteMarker, copy: version.copy, isOwn: false,
            sequence: sequence.rawValue,
            changed: record.reply.timestamp.ticks, etag: version.etag, headers: headers.metadataDigest,
            tags: headers.tagsDigest, lock: ReplicaLock(object, now: link.now.seconds).text)
        let update = StatusUpdate(
            link: link, key: version.key, version: KeyHistory.Version(id: id, isMarker: object.isDeleteMarker),
            name: name,
            state: .copied)
        try await update.run { () async throws(ReplicationFailure) in try await link.store(receipt, of: version.key, id)
        }
    }

    package func objectCount(of bucket: BucketName) throws -> Int64 {
        try proxy.state(of: bucket.table(in: proxy.cluster)).count
    }

    /// Puts all settings of a filled bucket in force, and lets clients in, in one write. Returns its objects' count.
    ///
    /// - Parameter keys: see `RecoveryMark.awaitedKeys`. Without any, the bucket's recovery ends.
    package func open(_ bucket: BucketName, awaiting keys: [String] = []) throws -> Int64 {
        let table = bucket.table(in: proxy.cluster)
        let state = try proxy.state(of: table)
        guard state.isLive, let head = state.head, CatalogEntry(head).mark != nil else { return state.count }
        let items = CatalogEntry.opening(head, awaiting: keys)
        try proxy.run { try await Self.requireStored(ContainerChanges($0, table).post(metadata: items, state: state)) }
        return state.count
    }

    /// Returns when every proxy has seen the changes.
    package func waitForProxies() throws { try proxy.pause(for: ContainerFactsCache.lifetime + .milliseconds(100)) }

    private static func requireStored(_ change: TableChange) throws(OperationError) {
        guard case .stored = change else { throw .contended }
    }
}

extension Cluster {
    /// For the name of another cluster's storage policy.
    func policy(namedOrDefault name: String) -> UInt8 {
        let named = policies.first { ([$0.name] + $0.aliases).contains { $0.lowercased() == name.lowercased() } }
        return (named ?? defaultPolicy).index
    }
}
