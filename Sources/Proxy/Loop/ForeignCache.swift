import NIOCore

/// The keys that an event loop has lately looked up at sources. One object takes several lookups, and each part one.
struct ForeignCache {
    struct Entry: Sendable {
        var key: ForeignKey
        let keepsVersions: Bool
    }

    private struct Name: Hashable {
        let source: String
        let key: [UInt8]
    }

    /// Those that wait for a source.
    var calls = 0
    private var entries: [Name: Entry] = [:]
    private var weight = 0
    private var expiry = NIODeadline.distantPast

    static let maxCalls = 1024
    /// In versions and parts.
    private static let maxWeight = 20_000
    /// A source may change after all, or be repaired.
    private static let lifetime = TimeAmount.minutes(1)

    func entry(for key: [UInt8], of source: String, at now: NIODeadline) -> Entry? {
        now < expiry ? entries[Name(source: source, key: key)] : nil
    }

    mutating func add(_ entry: Entry, of source: String, at now: NIODeadline) {
        if now >= expiry || weight > Self.maxWeight { (entries, weight, expiry) = ([:], 0, now + Self.lifetime) }
        entries[Name(source: source, key: entry.key.name)] = entry
        weight += 1 + entry.key.versions.count
    }

    mutating func update(_ version: ForeignVersion, in key: [UInt8], of source: String) {
        let name = Name(source: source, key: key)
        guard let index = entries[name]?.key.versions.firstIndex(where: { $0.id == version.id }) else { return }
        entries[name]?.key.versions[index] = version
        weight += version.details?.parts?.count ?? 0
    }
}
