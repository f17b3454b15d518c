import S3Protocol
import StorageWire

/// Says that a key has changed and a remote destination may not have followed yet. It is a hidden object in the bucket.
///
///     ␀␀q offsite/photos ␀ 00000029462847362847 cats/tom.jpg
///
/// Except for a deletion, it does not say what has changed: the worker compares the key's versions with its receipts.
struct BacklogEntry: Equatable {
    var time: Timestamp
    var key: [UInt8]
    /// Whether the receipts are to be checked against the remote first.
    var isRepair = false
    /// A version that a client deletes by its id. Only for a peer.
    var deleted: VersionID?
    /// The name of the `BacklogGroup` that holds it; `nil` if it is an object of its own.
    var group: [UInt8]?

    private static let digits = 20
    static let changeType = Array("application/x-replication-change".utf8)
    private static let repairType = Array("application/x-replication-repair".utf8)
    /// The id follows.
    private static let deletionType = Array("application/x-replication-change;deleted=".utf8)

    /// What the names of a destination's entries begin with.
    static func prefix(of destination: RemoteDestination) -> [UInt8] {
        [0, 0, UInt8(ascii: "q")] + Array(destination.description.utf8) + [0]
    }

    func name(in destination: RemoteDestination) -> [UInt8] {
        let number = Array(String(time.rawValue).utf8)
        let padding = [UInt8](repeating: UInt8(ascii: "0"), count: Self.digits - number.count)
        return Self.prefix(of: destination) + padding + number + key
    }

    static func contentType(isRepair: Bool, deleted: VersionID?) -> [UInt8] {
        deleted.map { deletionType + $0.text } ?? (isRepair ? repairType : changeType)
    }

    /// The entry in a row of the backlog, or those of its group. None if it cannot be read.
    static func all(in row: TableRow, of destination: RemoteDestination) -> [BacklogEntry] {
        let rest = row.name.dropFirst(prefix(of: destination).count)
        guard rest.count > digits, let number = rest.prefix(digits).decimal else { return [] }
        let time = Timestamp(rawValue: number)
        let type = (try? ObjectRowValue(decoding: row.value))?.contentType ?? []
        if let keys = BacklogGroup.keys(in: type) {
            return keys.map { BacklogEntry(time: time, key: $0, group: row.name) }
        }
        var entry = BacklogEntry(time: time, key: Array(rest.dropFirst(digits)), isRepair: type == repairType)
        if type.starts(with: deletionType) { entry.deleted = VersionID(parsing: type.dropFirst(deletionType.count)) }
        return [entry]
    }
}
