import Encoding
import LocalNode
import TextFiles

/// `~/.aws/config` or `~/.aws/credentials`. Errors name a line but never quote it, because it may hold a secret.
struct ProfileFile {
    /// Settings by section. One that is indented below `s3 =` is named `s3.NAME`.
    private(set) var sections: [String: [String: String]] = [:]
    private var section: String?
    private var parent: (name: String, indentation: Int)?

    private static let maxBytes = 1 << 20

    /// A missing file is empty.
    init(path: String?) throws {
        guard let path, let text = try TextFile.read(path, limit: Self.maxBytes) else { return }
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        for (index, line) in lines.enumerated() {
            do { try read(line) } catch { throw CommandError("\(path), line \(index + 1): \(error)") }
        }
    }

    private mutating func read(_ line: Substring) throws {
        let content = Self.withoutComment(line).trimmed
        if content.isEmpty { return }
        if content.first == "[", content.last == "]" {
            let words = content.dropFirst().dropLast().split { $0.isWhitespace || $0 == "\"" || $0 == "'" }
            let name = words.joined(separator: " ")
            sections[name] = sections[name] ?? [:]
            section = name
            parent = nil
            return
        }
        guard let separator = content.firstIndex(where: { $0 == "=" || $0 == ":" }) else {
            throw CommandError("expected [SECTION] or NAME = VALUE")
        }
        guard let section else { throw CommandError("expected a section, such as [default], before this setting") }
        var name = content[..<separator].trimmed.lowercased()
        let value = Self.unquoted(content[separator...].dropFirst().trimmed)
        let indentation = line.prefix(while: \.isWhitespace).count
        if let parent, indentation > parent.indentation {
            name = parent.name + "." + name
        } else {
            parent = value.isEmpty ? (name, indentation) : nil
        }
        guard !value.isEmpty else { return }
        if let earlier = sections[section]?.updateValue(value, forKey: name), earlier != value {
            throw CommandError("this setting already has another value in its section")
        }
    }

    /// As in Amazon's SDKs, a comment begins at the start of a line or after white space.
    private static func withoutComment(_ line: Substring) -> Substring {
        let start = line.indices.first { "#;".contains(line[$0]) && line[..<$0].last?.isWhitespace != false }
        return line[..<(start ?? line.endIndex)]
    }

    private static func unquoted(_ text: Substring) -> String {
        let isQuoted = text.count >= 2 && text.first == text.last && (text.first == "\"" || text.first == "'")
        return String(isQuoted ? text.dropFirst().dropLast() : text)
    }
}
