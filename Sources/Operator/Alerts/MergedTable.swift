import Daemon
package import JSON

/// Values by key, of which every node has a copy. Copies merge in any order; for each key the last change wins.
package struct MergedTable<Value: StoredValue>: StoredValue {
    private struct Entry: StoredValue {
        let key: String
        let version: Int64
        /// `nil` in a tombstone.
        let value: Value?
    }

    /// Newest first.
    private var entries: [Entry] = []

    private static var maxTombstones: Int { 500 }

    /// In the order of their keys.
    package var values: [Value] { entries.sorted { $0.key < $1.key }.compactMap(\.value) }

    /// Differs between copies that differ.
    var digest: Int64 { entries.reduce(0) { $0 &* 31 &+ $1.version } }

    package subscript(key: String) -> Value? {
        get { entries.first { $0.key == key }?.value }
        set {
            // It follows all known changes whatever the clock says. The random part keeps those of two nodes apart.
            let latest = max(entries.first?.version ?? 0, WallClock.system.seconds * 1_000_000)
            keep([Entry(key: key, version: latest &+ .random(in: 1...100_000), value: newValue)] + entries)
        }
    }

    mutating func merge(_ other: MergedTable) {
        keep((entries + other.entries).sorted { ($0.version, $0.key) > ($1.version, $1.key) })
    }

    private mutating func keep(_ newestFirst: [Entry]) {
        var keys: Set<String> = []
        var tombstones = 0
        entries = newestFirst.filter { entry in
            guard keys.insert(entry.key).inserted else { return false }
            guard entry.value == nil else { return true }
            tombstones += 1
            return tombstones <= Self.maxTombstones
        }
    }
}
