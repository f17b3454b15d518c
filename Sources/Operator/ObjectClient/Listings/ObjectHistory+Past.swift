import LocalNode

/// What a listing does not show of an object's past. Only a Ringfort has anything to add.
extension ObjectHistory {
    /// The version that a client would have read at that time; `nil` if there was none, or it had expired.
    func readableVersion(at time: ObjectTime, _ client: S3Client) throws -> ObjectEntry? {
        if let entry = version(at: time), entry.isLatest { return entry }
        // The listing has to do for a version that needs an SSE-C key, or that the user may only list.
        func stored(_ entry: ObjectEntry) throws -> StoredVersion? {
            do { return try S3Failure.ignoring(403, 404) { try StoredVersion(entry, client) } } catch is CommandError {
                return nil
            }
        }
        guard let entry = try corrected(for: time, stored).version(at: time) else { return nil }
        guard !entry.isLatest, entry.secondsOfID != nil, let expiry = try stored(entry)?.expiry else { return entry }
        return expiry <= time ? nil : entry
    }

    /// A Swift POST gives a version a later time in the listing. Its id shows whether it may be older than that.
    func corrected(for time: ObjectTime, _ stored: (ObjectEntry) throws -> StoredVersion?) throws -> ObjectHistory {
        var history = self
        for (index, entry) in entries.enumerated() where entry.kind == .object {
            guard let seconds = entry.secondsOfID, seconds <= time.seconds, let listed = entry.modified, listed > time
            else { continue }
            guard let written = try stored(entry)?.written else { continue }
            history.entries[index].modified = written
            history.entries[index].milliseconds = written.seconds &* 1000
        }
        return history
    }
}

extension ObjectEntry {
    /// The time in a version id of Ringfort's: 0 for `null`, and `nil` for the id of another store.
    var secondsOfID: Int64? {
        let id = versionID?.split(separator: ".") ?? []
        return id == ["null"] ? 0 : id.count == 2 ? Int64(id[0]) : nil
    }
}
