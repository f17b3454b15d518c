import StorageWire

/// The version that the S3 API calls `null`: what was written, or deleted, while no versions were kept.
///
/// It is stored under the key until a version replaces it, and then among the other versions, where its id identifies
/// it. The Swift API shows that id.
///
/// Source: Amazon S3 User Guide, "Working with objects in a versioning-suspended bucket".
struct NullVersion {
    private let loop: ProxyLoop
    private let plan: WritePlan

    private static let pageSize = 1000

    init(_ loop: ProxyLoop, _ plan: WritePlan) {
        self.loop = loop
        self.plan = plan
    }

    /// Where it is now: `unversioned` if it is under the key, and `nil` if there is none.
    func locate() async throws(OperationError) -> VersionChoice? {
        if try await isUnderKey() { return .unversioned }
        if let id = try await newest() { return .version(id) }
        // A new one under the key may have replaced the old one between the two reads.
        return try await isUnderKey() ? .unversioned : nil
    }

    /// The same, or in MinIO's dialect the version that was `null` before a migration.
    ///
    /// One that was deleted here still hides it, so that repeating that deletion does not take this one too.
    func locate(in dialect: BucketDialect) async throws(OperationError) -> VersionChoice? {
        if let own = try await locate() { return own }
        guard dialect.isMinIO, let id = try await VersionedKey(loop, plan).find(SourceVersion.null) else { return nil }
        return try await newest(includesDeleted: true) == nil ? .version(id) : nil
    }

    private func isUnderKey() async throws(OperationError) -> Bool {
        try await loop.records.find(plan.key)?.nullID != nil
    }

    /// The newest one among the versions. There may be several, because writes through the Swift API delete none.
    func newest(after marker: [UInt8] = [], includesDeleted: Bool = false) async throws(OperationError) -> VersionID? {
        var marker = marker
        while true {
            let page = try await VersionedKey(loop, plan).page(
                after: marker, limit: Self.pageSize, includesDeleted: includesDeleted)
            let id = page.rows.lazy.compactMap { VersionName.decode($0.name)?.id }.first(where: \.isNull)
            guard id == nil, let next = page.next else { return id }
            marker = next
            await loop.yield()
        }
    }

    /// Copies the object that is stored under the key to the versions.
    ///
    /// The copy is committed while the key is reserved and unchanged. A later copy could undo a lock on the version, or
    /// its deletion.
    ///
    /// - Returns: the last change of the object that was copied; `nil` if the key no longer holds it.
    func preserve() async throws(OperationError) -> Timestamp? {
        let copy = try await ObjectTransfer(loop, from: plan.key).stage { record in
            record.nullID.map(plan.version)
        }
        guard let copy else { return nil }
        let written = copy.original.reply.timestamp
        let key = try await loop.records.reserve(plan.key)
        defer { key.release() }
        guard key.reply?.timestamp == written else { return nil }
        try await copy.commit { head in
            head.deleteAt = 0
            head = head.unmodified(since: written)
        }
        return written
    }

    /// Deletes the one that a new one replaces, unless it is locked.
    ///
    /// - Parameter time: of the new one.
    func replace(before time: Timestamp) async throws(OperationError) {
        guard let id = try await newest(after: VersionName.encode(plan.key.object, VersionID(time))) else { return }
        do {
            _ = try await VersionRemoval(loop, plan.silent, .version(id), reason: .noncurrent).run()
        } catch {
            guard error.failure == nil else { throw error }
        }
    }
}
