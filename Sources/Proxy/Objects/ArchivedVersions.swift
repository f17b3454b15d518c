import Ring
package import StorageWire

/// The versions of an object as ordinary objects of another container, the archive. These are the older ways of
/// OpenStack Swift, `X-Versions-Location` and `X-History-Location`.
///
/// An object `cat` that was written at 1402464677.04188 is `003cat/1402464677.04188` there.
package struct ArchivedVersions {
    private let loop: ProxyLoop
    private let plan: WritePlan
    private let table: TableTarget

    /// How many of the newest versions a deletion considers.
    private static let pageSize = 16

    /// - Parameter container: the archive.
    init(_ loop: ProxyLoop, _ plan: WritePlan, _ container: [UInt8]) {
        self.loop = loop
        self.plan = plan
        table = TableTarget(cluster: loop.cluster, account: plan.key.account, container: container)
    }

    /// `%03x` of the length, the name, and a slash.
    static func prefix(of object: [UInt8]) -> [UInt8] {
        let length = String(object.count, radix: 16)
        return Array((String(repeating: "0", count: max(0, 3 - length.count)) + length).utf8) + object
            + [UInt8(ascii: "/")]
    }

    // MARK: Archiving

    /// Copies the object to the archive, before it is replaced. Fails with `preconditionFailed` if there is an object
    /// and no archive.
    ///
    /// - Parameters:
    ///   - upload: the multipart upload that is to replace the object, and may have done so already.
    ///   - refusal: says why the write must not replace what is found. Then nothing is copied.
    package func keep(before upload: [UInt8]? = nil, unless refusal: ((ObjectReply) -> OperationError?)? = nil)
        async throws(OperationError)
    {
        let record: ObjectRecord?
        do { record = try await loop.records.find(plan.key) } catch { throw error.asOutage }
        guard let record else { return }
        if let error = refusal?(record.reply) { throw error }
        guard upload == nil || record.head.upload != upload else { return }
        try await keep(record, in: openArchive())
    }

    private func keep(_ record: ObjectRecord, in archive: ContainerFacts?) async throws(OperationError) {
        // No client could read or delete a version with a longer name.
        guard let archive, name(at: loop.timestamps.next()).count <= Constraints().maxObjectNameLength else {
            throw OperationError(.preconditionFailed)
        }
        // A large object takes long, so the client may have given up on an earlier attempt that has copied it.
        if record.head.upload != nil || record.head.size > loop.limits.inlineBody,
            let place = place(name(at: record.reply.timestamp), in: archive),
            let kept = try? await loop.records.find(place.key), kept.head.visibleETag == record.head.visibleETag
        {
            return
        }
        do {
            _ = try await PartsCopy.transfer(loop, plan.key, to: { place(name(at: $0), in: archive) })
        } catch {
            throw error.failure?.reason == .full ? error : error.asOutage
        }
    }

    /// `nil` if the archive does not exist.
    private func openArchive() async throws(OperationError) -> ContainerFacts? {
        let state: TableState
        do { state = try await loop.replicas.read(table, acceptsMinority: loop.cluster.acceptsMinority) } catch {
            throw error.asOutage
        }
        guard state.isLive, let head = state.head else { return nil }
        return ContainerFacts(destination: table, head: head, loop)
    }

    private func name(at time: Timestamp) -> [UInt8] { Self.prefix(of: plan.key.object) + VersionID(time).text }

    private func place(_ name: [UInt8], in archive: ContainerFacts) -> WritePlan? {
        archive.target(name, in: loop.cluster).map {
            WritePlan($0.with(reserveAccess: plan.key.reserveAccess)).admitted(by: archive)
                .encryptingTransfers(with: archive.encryption)
        }
    }

    // MARK: Deleting

    /// Deletes the object, once that has been announced.
    ///
    /// - Parameters:
    ///   - restores: whether the previous version takes its place. Otherwise the archive gets a delete marker.
    ///   - expected: the last change of the only object that may be deleted or replaced; `nil` for any.
    func delete(_ record: ObjectRecord?, restores: Bool, ifChanged expected: Timestamp?) async throws(OperationError)
        -> Deletion
    {
        let archive = try await openArchive()
        if !restores, let record { try await keep(record, in: archive) }
        if let archive, restores {
            if let deletion = try await restore(from: archive, hasObject: record != nil, expected) { return deletion }
        } else if let archive {
            guard let marker = place(name(at: loop.timestamps.next()), in: archive) else {
                throw .unknownPolicy
            }
            try await loop.records.putEmpty(at: marker.key, ObjectMetadata(contentType: StoredType.deleteMarker))
        }
        guard let expected else { return try await ObjectDeletion(loop, plan).writeTombstone(over: record) }
        return try await ObjectDeletion(loop, plan.silent).runReserved { $0.reply.timestamp == expected }
    }

    /// Moves the newest version back to the key. Returns `nil` if the object is to be deleted instead.
    private func restore(from archive: ContainerFacts, hasObject: Bool, _ expected: Timestamp?)
        async throws(OperationError) -> Deletion?
    {
        var versions = try await newestRows()[...]
        while let newest = versions.popFirst() {
            guard newest.isDeleteMarker else {
                guard try await copyBack(newest, from: archive, expected) else { continue }
                return try await delete(newest, from: archive)
            }
            // Before the object was written, the key was deleted. So it is deleted again.
            if hasObject { return nil }
            if let previous = versions.first, !previous.isDeleteMarker,
                try await copyBack(previous, from: archive, expected)
            {
                _ = try await delete(previous, from: archive)
            }
            return try await delete(newest, from: archive)
        }
        return nil
    }

    private func newestRows() async throws(OperationError) -> [TableRow] {
        let query = ListTable(
            table: table.address(table.primaries.first ?? 0), limit: Self.pageSize,
            prefix: Self.prefix(of: plan.key.object), reverse: true)
        let page = try await loop.listings.list(table, query, acceptsMinority: loop.cluster.acceptsMinority)
        var rows: [TableRow] = []
        _ = ListingEntry.forEach(in: page.encodedEntries) { entry in
            if case .row(let row) = entry, row.storedType != nil { rows.append(row) }
        }
        return rows
    }

    /// Returns `false` if the version is gone.
    private func copyBack(_ version: TableRow, from archive: ContainerFacts, _ expected: Timestamp?)
        async throws(OperationError) -> Bool
    {
        guard let source = place(version.name, in: archive) else { return false }
        let destination = plan.encryptingTransfers(with: plan.encryption)
        // A transfer does not report a failed condition as such.
        var hasChanged = false
        let isExpected: Precondition = { reply in
            hasChanged = reply?.timestamp != expected
            return hasChanged ? .conditionFailed : nil
        }
        let isCopied: Bool
        do {
            isCopied = try await PartsCopy.transfer(
                loop, source.key, to: { _ in destination }, if: expected == nil ? nil : isExpected)
        } catch {
            throw hasChanged ? .conditionFailed : error
        }
        guard !hasChanged else { throw .conditionFailed }
        return isCopied
    }

    private func delete(_ version: TableRow, from archive: ContainerFacts) async throws(OperationError) -> Deletion {
        guard let place = place(version.name, in: archive), let time = try await loop.records.delete(place.key) else {
            return .missing()
        }
        return .removed(time)
    }
}
