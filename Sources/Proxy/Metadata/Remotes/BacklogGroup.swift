import Access
import S3Protocol
import StorageWire

/// The backlog entries of several changes in one hidden object, so that they share its write and its deletion.
///
///     ␀␀q offsite/photos ␀ 00000029462847362847 ␀ 9b2d63e1…
///     application/x-replication-changes;keys=cats/tom.jpg&dogs/rex%20jr.jpg
///
/// The keys are in its content type, so that a listing returns them. Its name ends with their digest, because a clock
/// that was set back can repeat a timestamp. Deletions by id and repairs are never in a group.
struct BacklogGroup {
    private(set) var keys: [[UInt8]] = []
    private(set) var contentType = typePrefix

    static let maxKeys = 32
    private static let maxTypeBytes = 2048
    /// Up to this length, a key fits into the name of an entry of its own, which `Backlog.dissolve` needs.
    private static let maxKeyBytes = 512
    private static let typePrefix = Array("application/x-replication-changes;keys=".utf8)
    private static let separator = UInt8(ascii: "&")

    /// With eventual consistency, `Backlog.dissolve` could revive a deleted bucket.
    static func isUsed(beside object: ObjectTarget) -> Bool { !object.isEventual }

    /// Returns `false` if there is no room for the key.
    mutating func append(_ key: [UInt8]) -> Bool {
        guard (1...Self.maxKeyBytes).contains(key.count), keys.count < Self.maxKeys else { return false }
        let encoded = PercentEncoding.encoded(key)
        guard contentType.count + encoded.count < Self.maxTypeBytes else { return false }
        if !keys.isEmpty { contentType.append(Self.separator) }
        contentType += encoded
        keys.append(key)
        return true
    }

    /// The keys in a group's content type; `nil` for any other type.
    static func keys(in type: [UInt8]) -> [[UInt8]]? {
        guard type.starts(with: typePrefix) else { return nil }
        return type.dropFirst(typePrefix.count).split(separator: separator).map { PercentEncoding.decoded($0) }
    }
}
