import Daemon
import Encoding

/// The service's variables, in the syntax of systemd's `EnvironmentFile=`. A change keeps all other lines as they are.
package struct EnvironmentFile: Equatable {
    package static let path = "/etc/default/ringfort"
    /// Keeps edits with which the service did not start.
    static let rejectedPath = path + ".rejected"
    private static let maxBytes = 1 << 20

    private var lines: [String]

    /// Reads the service's file. A missing one is empty.
    package static func read() throws -> EnvironmentFile {
        try EnvironmentFile(try AtomicFile.read(path, limit: maxBytes) ?? [])
    }

    /// Refuses what systemd would read differently from this type.
    package init(_ bytes: [UInt8]) throws {
        guard !bytes.starts(with: [0xEF, 0xBB, 0xBF]), String(validating: bytes, as: UTF8.self) != nil,
            !bytes.contains(0)
        else { throw SetupError("save \(Self.path) as UTF-8 without a byte order mark, which systemd cannot read") }
        lines = bytes.split(separator: 10, omittingEmptySubsequences: false).map { line in
            String(decoding: line.last == 13 ? line.dropLast() : line, as: UTF8.self)
        }
        if lines.last == "" { lines.removeLast() }
        for (index, line) in lines.enumerated() where Self.isStatement(line) && Self.assignment(line) == nil {
            throw SetupError("line \(index + 1) of \(Self.path) is not NAME=VALUE on one line, without `export`")
        }
    }

    /// The variables that have a value. Of several assignments, the last one counts.
    package var variables: [String: String] {
        let assignments = lines.filter(Self.isStatement).compactMap(Self.assignment)
        return Dictionary(assignments) { _, last in last }.filter { !$0.value.isEmpty }
    }

    /// Replaces a variable's assignments with one, or with none for `nil`.
    package mutating func set(_ name: String, to value: String?) {
        guard variables[name] != value else { return }
        func assigns(_ line: String) -> Bool { Self.isStatement(line) && Self.assignment(line)?.0 == name }
        let first = lines.firstIndex(where: assigns)
        lines.removeAll(where: assigns)
        if let value { lines.insert("\(name)=\(Self.quoted(value))", at: first ?? lines.endIndex) }
    }

    package var bytes: [UInt8] { Array(lines.map { $0 + "\n" }.joined().utf8) }

    /// Only root may read it, because it can hold secrets.
    func write(to path: String = EnvironmentFile.path) throws { try AtomicFile.write(bytes, to: path, mode: 0o600) }

    private static let escapedInQuotes = "\"\\$`"

    private static func quoted(_ value: String) -> String {
        guard value.contains(where: { $0.isWhitespace || $0 == "'" || escapedInQuotes.contains($0) }) else {
            return value
        }
        return "\"" + value.map { escapedInQuotes.contains($0) ? "\\\($0)" : "\($0)" }.joined() + "\""
    }

    private static func isStatement(_ line: String) -> Bool {
        guard let first = line.first(where: { !$0.isWhitespace }) else { return false }
        return first != "#" && first != ";"
    }

    private static func assignment(_ line: String) -> (String, String)? {
        guard let sign = line.firstIndex(of: "=") else { return nil }
        let name = line[..<sign].trimmed
        guard !name.isEmpty, name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }),
            let value = unquoted(line[sign...].dropFirst().trimmed)
        else { return nil }
        return (String(name), value)
    }

    /// `nil` if the value goes on in the next line, or after its closing quote.
    private static func unquoted(_ text: Substring) -> String? {
        let quote = text.first.flatMap { "'\"".contains($0) ? $0 : nil }
        var rest = text.dropFirst(quote == nil ? 0 : 1)
        var value = ""
        while let character = rest.popFirst() {
            if character == quote { return rest.isEmpty ? value : nil }
            guard character == "\\", quote != "'" else {
                value.append(character)
                continue
            }
            guard let next = rest.popFirst() else { return nil }
            value += quote == nil || escapedInQuotes.contains(next) ? "\(next)" : "\\\(next)"
        }
        return quote == nil ? value : nil
    }
}

/// Why a machine cannot be set up. The text says what to do.
package struct SetupError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
