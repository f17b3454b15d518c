import Foundation

/// Finds what names a stored format in Swift source: version constants, magic numbers, tables and migrations.
struct FormatScan {
    /// In these folders, the number of an enum's case is stored or sent.
    private static let codecFolders = ["DeviceLog/", "ErasureCoding/", "StorageWire/", "VirtualDisk/"]

    private let cases: NSRegularExpression
    private let constants: [NSRegularExpression]
    private let tables: NSRegularExpression
    private let migrations: NSRegularExpression
    private let stringsAndComments: NSRegularExpression

    init() throws {
        cases = try NSRegularExpression(pattern: #"case (\w+) = (\d\w*)"#)
        constants = try [
            #"(\d+\.\.\.\d+) ~= (version|format)\b"#,
            #"static (?:let|var) (\w*(?:[vV]ersion|[fF]ormat)\d*)(?:: \w+)? [={] "?(\d\w*)"#,
            #"static let (\w*[mM]agic)(?:: \S+)? = (\S+)"#,
            #"(?:let|var) (?<!static let |static var )(version|format|formatVersion)(?:: \w+)? = ([1-9]\d*)"#,
            #""(version|format)"(?:: |, )(?:\.integer\()?(\d+)"#,
        ].map { try NSRegularExpression(pattern: $0) }
        tables = try NSRegularExpression(
            pattern: #"(?:CREATE|ALTER) TABLE (?:IF NOT EXISTS )?+(?!IF |")(\S+(?: ADD COLUMN \w+)?)"#)
        migrations = try NSRegularExpression(pattern: #"(?s)static (?:let|var) \w*[mM]igrations(?:: \S+)? [={]\s*(.*)"#)
        stringsAndComments = try NSRegularExpression(pattern: #"(?s)""".*?"""|"(?:\\.|[^"\\\n])*"|//[^\n]*"#)
    }

    /// One line for each. The lines leave out most of the path, so that files can move.
    func formats(in source: String, at path: String) -> [String] {
        let parts = path.dropLast(".swift".count).split(separator: "/").suffix(2)
        let (folder, file) = (parts[parts.startIndex], parts[parts.endIndex - 1])
        let patterns = Self.codecFolders.contains { path.hasPrefix($0) } ? constants + [cases] : constants
        var found = patterns.flatMap { captures(of: $0, in: source) }.map { "constant \(file) \($0)" }
        found += captures(of: tables, in: source).map { "table \(folder) \($0)" }
        found += captures(of: migrations, in: source).map { "migrations \(folder)/\(file) \(countElements($0))" }
        return found
    }

    private func captures(of pattern: NSRegularExpression, in source: String) -> [String] {
        pattern.matches(in: source, range: NSRange(source.startIndex..., in: source)).map { match in
            let ranges = (1..<match.numberOfRanges).compactMap { Range(match.range(at: $0), in: source) }
            return ranges.map { String(source[$0]) }.joined(separator: " ")
        }
    }

    /// Counts the elements of the array literals that the source begins with.
    private func countElements(_ source: String) -> Int {
        var code = source
        for match in stringsAndComments.matches(in: source, range: NSRange(source.startIndex..., in: source)).reversed()
        {
            guard let range = Range(match.range, in: code) else { continue }
            code.replaceSubrange(range, with: code[range].hasPrefix("//") ? "" : "string")
        }
        var (depth, count, isInElement) = (0, 0, false)
        for character in code where !character.isWhitespace {
            if depth == 0, !"[+".contains(character) { break }
            if depth == 1 {
                let isSeparator = ",]".contains(character)
                if !isSeparator, !isInElement { count += 1 }
                isInElement = !isSeparator
            }
            if "([{".contains(character) { depth += 1 }
            if ")]}".contains(character) { depth -= 1 }
        }
        return count
    }
}
