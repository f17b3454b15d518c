import StorageWire

/// The versions of a key in the order of their commits, which decides what becomes current after a deletion.
struct VersionStack {
    private let loop: ProxyLoop
    private let plan: WritePlan

    /// A version that more than so many others have overtaken during its upload is ordered by its id.
    private static let pageSize = 100

    init(_ loop: ProxyLoop, _ plan: WritePlan) {
        self.loop = loop
        self.plan = plan
    }

    /// The last version or delete marker that was committed. The caller should have reserved the key.
    func top(without excluded: VersionID) async throws(OperationError) -> StoredVersion? {
        var next: [UInt8]? = []
        while let marker = next {
            let page = try await VersionedKey(loop, plan).page(after: marker, limit: Self.pageSize)
            let listed = page.rows.compactMap { row in
                VersionName.decode(row.name).map { (id: $0.id, order: row.storedType?.order ?? $0.id.timestamp) }
            }
            for (id, _) in listed.filter({ $0.id != excluded }).sorted(by: { $0.order > $1.order }) {
                // A row can outlast its version, or be that of a `PendingVersion`.
                guard let record = try await loop.records.find(plan.key.version(id)) else { continue }
                return StoredVersion(id: id, record: record)
            }
            next = page.next
        }
        return nil
    }

    /// Replaces a reserved key's current version with the one below it, in one write.
    func pop(_ current: VersionID, from key: ReservedObject) async throws(OperationError) {
        try await key.point(to: top(without: current)?.ifPromotable)
    }

    /// Moves a key on that points to a deleted version. Only writes that took effect after a 503 leave one.
    func repair(deleted id: VersionID) async throws(OperationError) {
        let plan = plan.forDeletion
        do {
            let key = try await loop.records.reserve(plan.key)
            defer { key.release() }
            if key.record?.head.currentVersion == id { try await VersionStack(loop, plan).pop(id, from: key) }
        }
        try await ObjectEvents(loop, plan).queueForRemotes()
    }

    /// Moves a version to the top, before a client makes it current again. Lifecycle rules would otherwise count its
    /// noncurrent days from the first time that it was replaced.
    func raise(_ version: StoredVersion) async throws(OperationError) {
        func raised(_ head: ObjectHead) -> ObjectHead {
            let type = head.storedType
            return head.with(
                type: type.with(order: loop.timestamps.next(after: max(type.order ?? .never, version.order))))
        }
        if version.place.isEventual {
            let reply = version.reply
            let change = try await loop.records.replaceHead(
                of: version.place, with: raised(version.head), base: reply.dataTimestamp, at: reply.timestamp.next.next)
            guard case .stored = change else { throw .contended }
            return
        }
        // Without a reservation, a worker's change of the replication status could take the same timestamp.
        let reserved = try await loop.records.reserve(version.place)
        defer { reserved.release() }
        guard let record = reserved.record,
            try await reserved.update(to: raised(record.head.unmodified(since: record.reply.timestamp)))
        else { throw .contended }
    }
}

extension StoredVersion {
    /// `nil` if its key is to stay without a current version when this is at the top of the stack. A recorded `nothing`
    /// says that the key had expired, or was deleted while this version arrived.
    var ifPromotable: StoredVersion? { head.isDeleteMarker || head.recordedPointer == .nothing ? nil : self }
}
