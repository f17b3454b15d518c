import Access
import Cryptography
import Encoding
import PlatformKit
import SQL

/// What a client's key id can mean: an id, with or without dashes, a secret's URL, a name, `alias/NAME`, `key/NAME`, or
/// an ARN of Amazon or MinIO. Case matters only between keys whose names differ in nothing else.
struct KeyReference: Equatable {
    /// In lower case, with dashes.
    let id: String?
    /// The most literal first.
    let names: [String]
    /// For a key that is created because there is none. It is the last of `names`, and spells no other name.
    let newName: String

    private static let maxNameBytes = 255
    /// Each costs several queries.
    private static let maxNames = 8

    init(_ text: String) {
        var rest = text.trimmed
        var spellings = [rest, Self.withoutTrailingSlashes(rest)]
        while let inner = Self.withoutPrefix(rest) {
            rest = inner
            spellings += [rest, Self.withoutTrailingSlashes(rest)]
        }
        let id = Self.id(in: rest)
        self.id = id
        let newName = id ?? Self.validName(Self.withoutTrailingSlashes(rest))
        var names: [String] = []
        for name in spellings.map({ String($0) }) where names.count < Self.maxNames && !names.contains(name) {
            if !name.isEmpty, !name.utf8.contains(0) { names.append(name) }
        }
        self.names = names.last == newName ? names : names + [newName]
        self.newName = newName
    }

    /// `nil` if the text has no prefix.
    private static func withoutPrefix(_ text: Substring) -> Substring? {
        if text.first.map(isPadding) == true { return text.drop(while: isPadding) }
        let start = folded(text.prefix(6))
        if start.hasPrefix("arn:") { return text.split(separator: ":").last }
        return ["alias/", "key/"].first(where: start.hasPrefix).map { text.dropFirst($0.count) }
    }

    private static func withoutTrailingSlashes(_ text: Substring) -> Substring {
        var text = text
        while text.last.map(isPadding) == true { text.removeLast() }
        return text
    }

    private static func isPadding(_ character: Character) -> Bool { character == "/" || character.isWhitespace }

    /// The id at the end of a text, or in the URL of anything that belongs to a secret or a key.
    private static func id(in text: Substring) -> String? {
        let parts = text.split { "/:{}?#".contains($0) || $0.isWhitespace }
        for (first, second) in zip(parts, parts.dropFirst()) {
            if ["secrets", "keys"].contains(folded(first)), let id = id(second) { return id }
            if folded(second) == "payload", let id = id(first) { return id }
        }
        return parts.last.flatMap { id($0) }
    }

    /// Only ASCII letters change, as in SQLite's `lower`.
    static func folded(_ text: some StringProtocol) -> String {
        String(decoding: text.utf8.map { (65...90).contains($0) ? $0 + 32 : $0 }, as: UTF8.self)
    }

    private static func id(_ text: Substring) -> String? {
        var digits = Array(folded(text).utf8)
        if digits.count == 32 { for offset in [20, 16, 12, 8] { digits.insert(UInt8(ascii: "-"), at: offset) } }
        let id = String(decoding: digits, as: UTF8.self)
        return UUIDText.isOne(id) ? id : nil
    }

    /// A text that could be no key's name keeps what it can, and gets a digest of the whole.
    private static func validName(_ text: Substring) -> String {
        let kept = text.filter { $0.isASCII && ($0.isLetter || $0.isNumber || "-_./".contains($0)) }
        if kept == text, (1...maxNameBytes).contains(kept.count) { return String(text) }
        let digest = MessageAuthenticator(key: [0]).code(Array(folded(text).utf8)).prefix(8)
        // With a slash, what is left could have a prefix.
        let start = kept.filter { $0 != "/" }.prefix(64)
        return "\(start)-" + String(decoding: ByteText.hex(Array(digest)), as: UTF8.self)
    }
}

extension Secret {
    /// A project's secrets with this name in any case, oldest first.
    static func all(named name: String, of project: String, where condition: String, in rows: SQLConnection) throws
        -> [Secret]
    {
        try all(
            where: "project_id = ? AND (name = ? OR lower(name) = ?) AND \(condition) ORDER BY created_at, id",
            [.text(project), .text(name), .text(KeyReference.folded(name))], in: rows)
    }

    /// The key for objects that a name means. Throws a `KeyRefusal` if it is ambiguous.
    static func key(named name: String, of project: String, in rows: SQLConnection) throws -> Secret? {
        let keys = try all(named: name, of: project, where: "key_usage = 'objects'", in: rows)
        let exact = keys.filter { $0.name == name }
        // Only the names of generated keys are unique, and those have no payload.
        if let key = (exact.isEmpty ? keys : exact).first(where: { $0.sealedPayload == nil }) { return key }
        guard exact.count <= 1 else { throw KeyRefusal.unsuitable }
        return exact.first ?? keys.first
    }
}
