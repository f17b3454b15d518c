/// Which stored formats a cluster may write: those of one release and of all before it. Only
/// `ringfort upgrade finish` raises it, and nothing lowers it.
///
/// Always read a new format, but write it only `if formats >= .release1Point1`, with the release that brings it.
package struct FormatLevel: RawRepresentable, Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The major version times 1,000, plus the minor version.
    package let rawValue: Int

    /// The lowest one. A store that has recorded no level is at this one.
    package static let release1 = FormatLevel(rawValue: 1_000)
    package static let release1Point1 = FormatLevel(rawValue: 1_001)
    /// This program's, which is also its major and minor version.
    package static let current = release1Point1

    package init(rawValue: Int) { self.rawValue = rawValue }

    /// The newest level of a program with this version, such as `1.0.0`.
    package init(version: String) {
        let numbers = version.split(separator: ".").prefix(2).compactMap { UInt16($0) }
        rawValue = numbers.count == 2 ? Int(numbers[0]) * 1_000 + Int(numbers[1]) : 0
    }

    package static func < (left: FormatLevel, right: FormatLevel) -> Bool { left.rawValue < right.rawValue }

    package var description: String { "\(rawValue / 1_000).\(rawValue % 1_000)" }
}
