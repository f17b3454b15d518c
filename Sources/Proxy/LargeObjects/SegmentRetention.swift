import Access
import S3Protocol
package import StorageWire

/// Gives a locked static large object or symlink its `SegmentCopies`, so that deleting an original does not harm it.
///
/// The version names its copies before they exist, so a second run continues the first. The marker of a
/// `CompletedUpload` with the copies' id says that all of them exist.
package struct SegmentRetention {
    package enum Outcome {
        /// Also for a version that needs no copies.
        case complete
        /// Some segments had been deleted or replaced already. The others are copied.
        case incomplete
        /// Nothing more was copied.
        case overQuota
    }

    /// The version that this one was replicated or restored from.
    package struct Source {
        let place: ObjectTarget
        /// The id of its copies. With them, this version needs its own even without a lock: the originals may be gone.
        let copies: [UInt8]?
    }

    private let loop: ProxyLoop
    private let plan: WritePlan
    private var key: ObjectTarget { plan.key }

    /// - Parameter plan: that of the key whose versions are retained.
    init(_ loop: ProxyLoop, _ plan: WritePlan) {
        self.loop = loop
        self.plan = plan
    }

    /// Whether a version has to have copies.
    package func isNeeded(for head: ObjectHead, source: Source? = nil) -> Bool {
        head.storedType.hasNamedSegments
            && (source?.copies != nil || head.isLocked(bypassing: false, now: loop.timestamps.trustedSeconds))
    }

    /// Makes an id for the copies of a version.
    package func newID() -> [UInt8] {
        ByteText.hex(BodyDigest.md5(Array("segments/\(loop.timestamps.next().rawValue)/".utf8) + key.object))
    }

    /// Makes the copies that a version needs and lacks.
    package func run(_ versionID: VersionID, source: Source? = nil) async throws(OperationError) -> Outcome {
        for _ in 0..<loop.limits.maximumWriteRounds {
            guard let version = try await VersionedKey(loop, plan).find(versionID).version,
                isNeeded(for: version.head, source: source)
            else { return .complete }
            if let id = version.head.segmentCopies { return try await copySegments(of: version, id, source) }
            try await assignID(to: version, source: source)
        }
        throw .contended
    }

    /// - Parameter name: under which the version was found; the key itself for a `null` version.
    package func run(storedAs name: [UInt8]) async throws(OperationError) -> Outcome {
        guard let id = try await versionID(storedAs: name) else { return .complete }
        return try await run(id)
    }

    /// For a new version, which the bucket's default retention may have locked.
    package func runAfterWrite(of version: VersionID?) async throws(OperationError) {
        guard let version, plan.lock?.retention != nil, try await run(version) != .complete else { return }
        throw OperationError(StorageFailure(.busy, "a segment or the quota has changed during the request"))
    }

    /// Whether a run would have nothing to do. Reads no segment.
    func isComplete(storedAs name: [UInt8]) async throws(OperationError) -> Bool {
        guard let versionID = try await versionID(storedAs: name),
            let head = try await VersionedKey(loop, plan).find(versionID).version?.head, isNeeded(for: head)
        else { return true }
        guard let id = head.segmentCopies, let marker = try await readMarker(id) else { return false }
        return CompletedUpload.holder(in: marker) != nil
    }

    private func versionID(storedAs name: [UInt8]) async throws(OperationError) -> VersionID? {
        if let version = VersionName.decode(name) { return version.id }
        if let record = try await loop.records.find(key), record.head.currentVersion == nil {
            return record.head.nullID(record.reply)
        }
        guard case .version(let id)? = try await NullVersion(loop, plan).locate() else { return nil }
        return id
    }

    private func readMarker(_ id: [UInt8]) async throws(OperationError) -> ObjectHead? {
        try await loop.records.newestHead(key.beside(UploadName.completed(key.object, id)))?.head
    }

    private func assignID(to version: StoredVersion, source: Source?) async throws(OperationError) {
        let id = newID()
        _ = try await loop.records.update(version.place) { record in
            guard !record.head.isExpired(by: loop.timestamps), isNeeded(for: record.head, source: source) else {
                return nil
            }
            let type = record.type.with(segmentCopies: record.type.segmentCopies ?? id)
            return record.head.with(type: type).unmodified(since: record.reply.timestamp)
        }
        // The receipts of replication go by the time of the version's last change.
        try await ObjectEvents(loop, plan).queueForRemotes()
    }

    private func copySegments(of version: StoredVersion, _ id: [UInt8], _ source: Source?)
        async throws(OperationError) -> Outcome
    {
        let marker = try await readMarker(id)
        if let marker, CompletedUpload.holder(in: marker) != nil { return .complete }
        let copied = marker == nil ? 0 : try await bytesOfCopies(id)
        do { try await reserveRoom(for: version.head.storedType, copied: copied) } catch {
            guard error.cause == .bucketRule else { throw error }
            return .overQuota
        }
        let upload = CompletedUpload(loop, key, id)
        try await upload.announce()
        guard try await SegmentCopier(loop, plan, id: id).run(version, source: source) else { return .incomplete }
        try await upload.write(etag: version.head.visibleETag, version: version.id.text)
        return .complete
    }

    // MARK: Quotas

    /// Refuses a new large object or symlink if the bucket's default retention would need copies that do not fit.
    package func reserveRoomBeforeWrite(of type: StoredType) async throws(OperationError) {
        guard plan.lock?.retention != nil, plan.quotaCheck != nil, type.hasNamedSegments else { return }
        try await reserveRoom(for: type)
    }

    /// Fails with `tooLarge` if the copies exceed a quota. A request keeps their room until it ends.
    ///
    /// - Parameter copied: the bytes that an earlier run has copied, which count as used already.
    package func reserveRoom(for type: StoredType, copied: Int64 = 0) async throws(OperationError) {
        // This is an upper bound, because a segment that is named twice is copied once.
        let linked = type.link.map { $0.target(from: key.account).account == key.account ? $0.size ?? 0 : 0 }
        let size = max(0, (linked ?? type.manifest?.size ?? 0) - copied)
        if let check = plan.quotaCheck, let bucket = plan.bucket {
            return try await check.reserveCopies(size, in: bucket)
        }
        // A worker has no cached quotas, and makes the copies of one version at a time.
        guard let head = try await readHead(of: key.container) else { throw .contended }
        let account = try await readHead(of: nil)
        let quotas = Quotas(container: head, account: account, policy: loop.cluster.policyName(head.policy))
        let bucket = ContainerFacts(
            of: key.containerHash, head: head, account: account, quotas: quotas, encryption: nil)
        try await QuotaCheck(loop, commits: QuotaCommits(), ignoresAccount: false).reserveCopies(size, in: bucket)
    }

    /// - Parameter container: `nil` for the account.
    private func readHead(of container: [UInt8]?) async throws(OperationError) -> TableHead? {
        let table =
            container.map { TableTarget(cluster: loop.cluster, account: key.account, container: $0) }
            ?? TableTarget(cluster: loop.cluster, account: key.account)
        return try await loop.replicas.read(table, acceptsMinority: loop.cluster.acceptsMinority).head
    }

    private func bytesOfCopies(_ id: [UInt8]) async throws(OperationError) -> Int64 {
        let bucket = TableTarget(cluster: loop.cluster, account: key.account, container: key.container)
        let query = ListTable(table: bucket.address(0), limit: ListTable.maximumLimit, prefix: UploadName.parts(of: id))
        let page = try await loop.replicas.page(bucket, query)
        // More than a page of copies shows that the quota had room for the rest.
        return page.next == nil ? page.rows.reduce(0) { $0 + $1.bytes } : .max
    }
}
