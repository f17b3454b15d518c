/// What clients were told of each object, and what a lost or damaged disk excuses. Each object has one client at a time.
struct Ledger {
    private struct Entry {
        /// The last acknowledged body; 0 for none.
        var body = 0
        /// Later writes whose outcome is unknown.
        var unknown: Set<Int> = []
        var written: Set<Int> = [0]
        /// When its newest copy was destroyed.
        var lost: UInt64?
    }

    private var entries: [Entry]
    /// Damaged records that may have been last copies, less the objects that they have explained.
    var damagedRecords = 0

    init(keys: Int) { entries = Array(repeating: Entry(), count: keys) }

    mutating func begin(_ key: Key, writing body: Int) {
        entries[key.number].unknown.insert(body)
        entries[key.number].written.insert(body)
    }

    mutating func acknowledge(_ key: Key, _ body: Int, began: UInt64) {
        entries[key.number].body = body
        entries[key.number].unknown = []
        if entries[key.number].lost ?? 0 < began { entries[key.number].lost = nil }
    }

    /// Takes back a `begin` whose write was refused.
    mutating func refuse(_ key: Key, _ body: Int, wasUnknown: Bool) {
        if !wasUnknown { entries[key.number].unknown.remove(body) }
    }

    func isUnknown(_ key: Key, _ body: Int) -> Bool { entries[key.number].unknown.contains(body) }

    mutating func lose(_ key: Key, at time: UInt64) { entries[key.number].lost = time }

    /// Returns what is wrong with a response that has shown this body, if anything.
    mutating func observe(_ key: Key, _ body: Int, at time: UInt64) -> String? {
        let entry = entries[key.number]
        guard entry.written.contains(body) else { return "\(key) has the body \(body), which nobody wrote" }
        if body == entry.body || entry.unknown.contains(body) || entry.lost != nil { return nil }
        guard damagedRecords > 0 else {
            return "\(key) is \(body == 0 ? "absent" : "\(body)"), but \(entry.body) was acknowledged and has a copy"
        }
        damagedRecords -= 1
        lose(key, at: time)
        return nil
    }
}
