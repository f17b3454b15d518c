/// Which stored formats a cluster may write: those of one release and of all before it. Only
/// `ringfort upgrade finish` raises it, and nothing lowers it.
///
/// Always read a new format, but write it only `if formats >= .release1`, with the release that brings it.
package struct FormatLevel: RawRepresentable, Hashable, Comparable, Sendable, CustomStringConvertible {
    /// From 1.0 on, the major version times 1,000, plus the minor version.
    package let rawValue: Int

    /// A cluster that came from 0.11 with storage protocol 9, or from an earlier release.
    package static let original = FormatLevel(rawValue: 0)
    /// Shards and shared bodies, for example. The release that brought them also calls itself 0.11.
    package static let protocol11 = FormatLevel(rawValue: 11)
    package static let release1 = FormatLevel(rawValue: 1_000)
    package static let release1Point1 = FormatLevel(rawValue: 1_001)
    /// This program's, which is also its major and minor version.
    package static let current = release1Point1

    package init(rawValue: Int) { self.rawValue = rawValue }

    /// The newest level of a program with this version, such as `1.0.0`, and this newest storage protocol.
    package init(version: String, wire: Int) {
        let numbers = version.split(separator: ".").prefix(2).compactMap { UInt16($0) }
        let named = FormatLevel(rawValue: numbers.count == 2 ? Int(numbers[0]) * 1_000 + Int(numbers[1]) : 0)
        self = named >= .release1 ? named : wire >= 11 ? .protocol11 : .original
    }

    package static func < (left: FormatLevel, right: FormatLevel) -> Bool { left.rawValue < right.rawValue }

    package var description: String {
        switch self {
        case .original: "0.11 (protocol 9) or earlier"
        case .protocol11: "0.11 (protocol 11)"
        default: "\(rawValue / 1_000).\(rawValue % 1_000)"
        }
    }
}
