import StorageWire

extension MultipartUpload {
    /// What `abort` has found.
    package enum AbortOutcome {
        case done
        case missing
        /// It has become an object, which the listing may not show yet.
        case isObject
        case isCompleting
    }

    /// Ends the upload and deletes its parts, unless an object needs them or soon may.
    ///
    /// The record is deleted before the parts, so that whoever sends a part or completes the upload from then on finds
    /// that it is gone.
    ///
    /// - Parameter now: seconds since 1970.
    package func abort(now: UInt64) async throws(OperationError) -> AbortOutcome {
        // A completion may have been interrupted after its commit, and have left the upload open.
        let (address, name) = (table.address(0), key.object)
        let keyRow = ListTable(table: address, limit: 1, marker: name.predecessor, endMarker: name + [0])
        let versionRows = ListTable(table: address, limit: ListTable.maximumLimit, prefix: VersionName.prefix(of: name))
        for query in [keyRow.withoutVersions, versionRows] {
            if let obstacle = try await findListedObject(query, now: now) { return obstacle }
        }
        // The listing may lack the row of the object that has the parts.
        if try await UploadReferences(loop, key, id).hasBecomeObject() { return .isObject }

        let reserved = try await loop.records.reserve(record, needsMajority: true)
        defer { reserved.release() }
        guard let open = reserved.record else { return .missing }
        guard !UploadCompletion.isUnderWay(open, now: now) else { return .isCompleting }
        _ = try await reserved.delete()
        try await parts.remove()
        return .done
    }

    /// Returns `nil` if none of these rows is that of an object which has come from the upload.
    private func findListedObject(_ query: ListTable, now: UInt64) async throws(OperationError) -> AbortOutcome? {
        let page = try await loop.listings.page(table, query)
        guard let row = page.rows.first(where: { $0.upload == id }) else { return nil }
        guard row.isPending else { return .isObject }
        guard !UploadCompletion.isRecent(row.timestamp, now: now) else { return .isCompleting }
        // An interrupted completion has left a version that may or may not be committed.
        let isGone = try await VersionedKey(loop, plan).settle(row)
        return isGone ? nil : .isObject
    }
}
