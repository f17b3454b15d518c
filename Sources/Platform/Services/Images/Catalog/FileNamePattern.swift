/// A file name in which `*` stands for a version: digits and dots.
struct FileNamePattern: Sendable, CustomStringConvertible {
    let description: String

    private static let maxNameBytes = 255
    private static let wildcard = UInt8(ascii: "*")
    private static let digits = UInt8(ascii: "0")...UInt8(ascii: "9")

    init(_ text: String) { description = text }

    /// The name, if the pattern has no version in it.
    var literal: String? { description.contains("*") ? nil : description }

    /// The matching name with the highest version.
    func newest(among names: some Sequence<String>) -> String? {
        names.filter { $0.utf8.count <= Self.maxNameBytes && Self.matches(description.utf8[...], $0.utf8[...]) }
            .max { Self.numbers(in: $0).lexicographicallyPrecedes(Self.numbers(in: $1)) }
    }

    private static func matches(_ pattern: Substring.UTF8View, _ name: Substring.UTF8View) -> Bool {
        let prefix = pattern.prefix { $0 != wildcard }
        guard name.starts(with: prefix) else { return false }
        let rest = name.dropFirst(prefix.count)
        guard prefix.count < pattern.count else { return rest.isEmpty }
        let version = rest.prefix { digits.contains($0) || $0 == UInt8(ascii: ".") }
        return (0..<version.count).contains { matches(pattern.dropFirst(prefix.count + 1), rest.dropFirst($0 + 1)) }
    }

    private static func numbers(in name: String) -> [Int] {
        name.utf8.split { !digits.contains($0) }.map { Int(String(decoding: $0, as: UTF8.self)) ?? .max }
    }
}
