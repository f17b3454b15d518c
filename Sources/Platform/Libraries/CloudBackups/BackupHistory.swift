/// The backups that a database can catch up from. Those taken before a restore are not among them.
struct BackupHistory {
    struct Entry {
        let name: BackupName
        let sequence: Int64
        /// Whether the database got the sequence before the backup was stored. No release up to 0.11 did that.
        var isRecorded = false
        var services: [String] = []
    }

    /// Newest first.
    let entries: [Entry]

    /// The least sequence of a database that is up to date.
    var required: Int64 { entries.first(where: \.isRecorded)?.sequence ?? 0 }

    /// The backups that are newer than a database, newest first; none if it is up to date.
    ///
    /// - Parameters:
    ///   - sequence: the database's; 0 if it has none.
    ///   - copiedAt: stands in for a missing sequence if the database comes from a file. In seconds since 1970.
    func newer(than sequence: Int64, copiedAt: Int64? = nil) -> [BackupName] {
        if sequence < required { return entries.filter { $0.sequence > sequence }.map(\.name) }
        guard sequence == 0, let copiedAt else { return [] }
        return entries.filter { $0.sequence > copiedAt }.map(\.name)
    }
}

extension DatabaseArchive {
    /// Reads every manifest, because a wrong clock can give an older backup a later name.
    func history() throws -> BackupHistory {
        let entries = try namesByTime().filter { $0.kind != .beforeRestore }.compactMap {
            name -> BackupHistory.Entry? in
            do {
                return try manifest(of: name).map { manifest in
                    BackupHistory.Entry(
                        name: name, sequence: manifest.sequence ?? name.time, isRecorded: manifest.isRecorded == true,
                        services: manifest.files.map(\.name))
                }
            } catch is Failure { return BackupHistory.Entry(name: name, sequence: name.time) }
        }
        return BackupHistory(entries: entries.sorted { ($0.sequence, $0.name) > ($1.sequence, $1.name) })
    }
}
