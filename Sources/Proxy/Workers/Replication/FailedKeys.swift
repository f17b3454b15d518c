/// The keys of a bucket that have a version which a destination will not get, or not with its lock. No I/O.
///
/// Receipts are the record. Each scan reads them all, and the keys that are replicated in between correct the count.
struct FailedKeys {
    private var reasons: [[UInt8]: String] = [:]
    /// Known from before the running scan, and not found by it yet.
    private var unconfirmed: Set<[UInt8]> = []

    /// More are not counted.
    static let maxCount = 1000

    var count: Int { reasons.count }

    /// One key and its reason; empty if there is none.
    var example: String {
        let first = reasons.min { $0.key.lexicographicallyPrecedes($1.key) }
        return first.map { "\(String(decoding: $0.key, as: UTF8.self).debugDescription): \($0.value)" } ?? ""
    }

    /// - Parameter reason: `nil` if nothing of the key has failed.
    mutating func note(_ key: [UInt8], _ reason: String?) {
        unconfirmed.remove(key)
        if reasons.count < Self.maxCount || reasons[key] != nil { reasons[key] = reason }
    }

    mutating func beginScan() { unconfirmed = Set(reasons.keys) }

    mutating func endScan() {
        for key in unconfirmed { reasons[key] = nil }
        unconfirmed = []
    }
}
