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
        try change { loop, done in
            TableChanges.update(
                loop, table, creates: true, policy: UpdateTable.anyPolicy, metadata: missing, completion: done)
        }
        return true
    }

    /// Creates the buckets that do not exist. One with a mark stays closed until `open`.
    ///
    /// A drill's mark also closes a bucket that an earlier run has left empty.
    package func create(buckets: [(entry: CatalogEntry, mark: RecoveryMark?)]) throws {
        _ = try proxy.mapTasks(buckets) { loop, bucket in try await Self.create(bucket.entry, bucket.mark, loop) }
    }

    private static func create(_ entry: CatalogEntry, _ mark: RecoveryMark?, _ loop: ProxyLoop) async throws {
        let table = entry.name.table(in: loop.cluster)
        let state = try await loop.read(table)
        let present = state.isLive ? state.head?.policy : nil
        if present == nil, entry.hasS3Name { try await claimName(of: entry, loop) }
        let name = entry.policy.lowercased()
        let named = loop.cluster.policies.first { ([$0.name] + $0.aliases).contains { $0.lowercased() == name } }
        let policy = present ?? (named ?? loop.cluster.defaultPolicy).index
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
        let outcome = await loop.executor.wait {
            ContainerChanges.put(loop, table, policy: policy, metadata: items, state: state, completion: $0)
        }
        try result(of: outcome).get()
    }

    /// A name that another account's bucket has stays with that.
    private static func claimName(of entry: CatalogEntry, _ loop: ProxyLoop) async throws {
        let policy = try await loop.executor.wait {
            OwnObjects.firstPolicy(loop, container: BucketIndexNames.container, then: $0)
        }.get()
        let index = OwnObjects(loop, container: BucketIndexNames.container, policy: policy ?? 0)
        let name = String(decoding: entry.bucket, as: UTF8.self)
        let place = try await loop.executor.wait { index.find(name, then: $0) }.get()
        if let owner = try await loop.find(place)?.head.item(BucketIndexNames.owner),
            try await loop.read(TableTarget(cluster: loop.cluster, account: owner, container: entry.bucket)).isLive
        {
            return
        }
        let metadata = ObjectMetadata(
            contentType: Array("application/json".utf8),
            items: [MetadataItem(name: BucketIndexNames.owner, value: entry.account)])
        let failure: StorageFailure? = await loop.executor.wait { EmptyObject.write(loop, place, metadata, then: $0) }
        try failure.check()
    }

    /// Stores the receipts of versions that a destination has, so that replication sends none of them again.
    package func record(_ versions: [Fetched], of entry: CatalogEntry, at destination: RemoteDestination) throws {
        let table = entry.name.table(in: proxy.cluster)
        guard !versions.isEmpty, let rules = entry.replication, var head = try proxy.state(of: table).head else {
            return
        }
        head.metadata = entry.head.metadata
        let facts = ContainerFacts(of: table.hash, head: head)
        _ = try proxy.mapTasks(versions) { loop, version in
            try await Self.record(version, ReplicationLink(loop, facts, destination, rules: rules))
        }
    }

    private static func record(_ version: Fetched, _ link: ReplicationLink) async throws {
        guard let id = VersionID(parsing: version.id.utf8) else { return }
        let name = VersionName.encode(version.key, id)
        guard let (reply, object) = try await link.loop.executor.wait({ link.find(name, then: $0) }).get() else {
            return
        }
        let headers = ReplicaHeaders(object)
        // At other stores the current version has to be the last one, whatever its id is.
        let sequence = version.isCurrent ? max(id.timestamp, link.loop.timestamps.next()) : id.timestamp
        // A copy that is not our own is never deleted.
        let receipt = Receipt(
            state: .copied, isMarker: object.isMarker, copy: version.copy, isOwn: false, sequence: sequence.rawValue,
            changed: reply.timestamp.ticks, etag: version.etag, headers: headers.metadataDigest,
            tags: headers.tagsDigest, lock: ReplicaLock(object, now: link.now.seconds).text)
        let update = StatusUpdate(
            link: link, key: version.key, version: KeyHistory.Version(id: id, isMarker: object.isMarker), name: name,
            state: .copied)
        try await link.loop.executor.wait { done in
            update.run(storing: { link.store(receipt, of: version.key, id, then: $0) }, then: done)
        }.get()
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
        try change { ContainerChanges.post($0, table, metadata: items, state: state, completion: $1) }
        return state.count
    }

    /// Returns when every proxy has seen the changes.
    package func waitForProxies() throws { try proxy.pause(for: ContainerFactsCache.lifetime + .milliseconds(100)) }

    private func change(_ start: @escaping @Sendable (ProxyLoop, @escaping (TableChanges.Outcome) -> Void) -> Void)
        throws
    {
        try proxy.run { (loop, done: @escaping StorageCallback<Void>) in start(loop) { done(Self.result(of: $0)) } }
    }

    private static func result(of outcome: TableChanges.Outcome) -> Result<Void, StorageFailure> {
        switch outcome {
        case .stored: .success(())
        case .unavailable(let failure): .failure(failure)
        case .missing, .deleted, .notEmpty, .policyConflict: .failure(.contended)
        }
    }
}
