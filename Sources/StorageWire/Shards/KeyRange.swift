/// The names after one and through another. An empty bound is open.
package struct KeyRange: Equatable, Sendable {
    package var after: [UInt8]
    package var through: [UInt8]

    package init(after: [UInt8] = [], through: [UInt8] = []) {
        self.after = after
        self.through = through
    }

    /// The first name that is past the range, as a listing's end marker.
    package var end: [UInt8] { through.isEmpty ? [] : through + [0] }

    package var isEmpty: Bool { !through.isEmpty && !after.lexicographicallyPrecedes(through) }

    package func intersection(_ other: KeyRange) -> KeyRange {
        KeyRange(
            after: after.lexicographicallyPrecedes(other.after) ? other.after : after,
            through: [through, other.through].filter { !$0.isEmpty }.min { $0.lexicographicallyPrecedes($1) } ?? [])
    }

    /// A short bound that leaves `lower` in one range and `upper` in the next.
    package static func bound(between lower: [UInt8], and upper: [UInt8]) -> [UInt8] {
        let length = zip(lower, upper).prefix { $0 == $1 }.count + 1
        return length < upper.count ? Array(upper[..<length]) : lower
    }
}
