import StorageWire

/// Asks the objects themselves whether one of them needs the parts of an upload. A listing can lack rows, so it is no
/// proof that none does.
struct UploadReferences {
    private let upload: MultipartUpload
    private var loop: ProxyLoop { upload.loop }
    private var key: ObjectTarget { upload.key }

    private static let pageSize = 1_000
    private static let concurrentReads = 16

    /// - Parameter key: the key or version that the upload was for.
    init(_ loop: ProxyLoop, _ key: ObjectTarget, _ id: [UInt8]) {
        upload = MultipartUpload(loop, key, id)
    }

    /// The version that has the parts, if the key points to it, or that the key's own object would become.
    /// Returns `nil` also if that cannot be read.
    func currentHolder() async -> VersionID? {
        guard let current = try? await loop.records.find(key) else { return nil }
        if needsParts(current) { return current.head.nullID(current.reply) }
        guard let id = current.head.currentVersion, let version = try? await loop.records.find(key.version(id)) else {
            return nil
        }
        return needsParts(version) ? id : nil
    }

    /// Whether the parts of an upload that is still open belong to an object already.
    func hasBecomeObject() async throws(OperationError) -> Bool {
        let agreed = try await loop.records.newestHead(upload.record)?.head.item(UploadCompletion.versionItem)
        return try await isHeld(byKeyOr: agreed.flatMap { VersionID(parsing: $0) })
    }

    /// Whether the parts of a completed or announced upload have to stay.
    ///
    /// - Parameter now: seconds since 1970.
    func areNeeded(now: Int64) async throws(OperationError) -> Bool {
        let marker = try await loop.records.newestHead(upload.completed.place)
        let row = marker.map { TableRow(object: $0.head, policy: key.policy, timestamp: $0.reply.timestamp) }
        if let endOfGrace = row.flatMap(CompletedUpload.endOfGrace) {
            guard endOfGrace <= now else { return true }
            // The upload is read before the objects: if it is completed meanwhile, it is an object before it closes.
            guard try await loop.records.newestHead(upload.record) == nil else { return true }
        }
        let holder = marker.flatMap { CompletedUpload.holder(in: $0.head) }
        if try await isHeld(byKeyOr: holder) { return true }
        return holder == nil ? try await isHeldByListedVersion() : false
    }

    private func needsParts(_ record: ObjectRecord) -> Bool {
        let (type, id) = (record.type, upload.id)
        return type.manifest?.upload == id || type.body == id || type.segmentCopies == id
    }

    /// The key is read before the versions, because its object becomes a version before it is replaced.
    private func isHeld(byKeyOr version: VersionID?) async throws(OperationError) -> Bool {
        let current = try await loop.records.newestHead(key)
        if let current, needsParts(current) { return true }
        let versions = [version, current?.head.currentVersion].compactMap { $0 }
        return try await isHeld(byAnyOf: versions.map { key.named.version($0) })
    }

    /// A version's row may be older than the version, so each version is read.
    private func isHeldByListedVersion() async throws(OperationError) -> Bool {
        let prefix = VersionName.prefix(of: key.object)
        var marker: [UInt8] = []
        while true {
            let table = upload.table
            let query = ListTable(table: table.address(0), limit: Self.pageSize, marker: marker, prefix: prefix)
            let page = try await loop.listings.page(table, query)
            if try await isHeld(byAnyOf: page.rows.map { key.beside($0.name) }) { return true }
            guard let next = page.next else { return false }
            marker = next
            await loop.yield()
        }
    }

    private func isHeld(byAnyOf places: [ObjectTarget]) async throws(OperationError) -> Bool {
        var isHeld = false
        try await loop.executor.forEach(places.count, width: Self.concurrentReads) { index in
            if let record = try await loop.records.newestHead(places[index]), needsParts(record) { isHeld = true }
        }
        return isHeld
    }
}
