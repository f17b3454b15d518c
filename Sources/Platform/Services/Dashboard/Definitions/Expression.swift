import Cryptography
import Encoding
import JSON
import PlatformKit

/// What expressions can name: the members of a resource, and variables such as `$project`.
struct Scope {
    var item = JSONValue.null
    var variables: [String: JSONValue] = [:]

    subscript(name: String) -> JSONValue {
        get { (name.hasPrefix("$") ? variables[name] : item[name]) ?? .null }
        set { variables[name] = newValue }
    }

    func with(_ item: JSONValue) -> Scope { Scope(item: item, variables: variables) }
}

/// A path with fallbacks and filters, such as `name??id` or `addresses.*.addr|code`.
struct Expression: Sendable {
    enum Filter: String {
        case text, first, count, yesno, bytes, mebibytes, number, duration, pairs, wrap, base64, xml, json
        case `where`, get, at, named, sentence, integer, or, map, parse, words, rows, lines, encoded, pointer, segment
        case last, upper, digest, unnamed, arn, commas, decoded, after, familiar, addresses, joined, tags
        // These leave the value alone and say how it is shown, or put into a URL.
        case status, time, code, link, meter, unit, prose, path, message, linkby
    }

    private enum Source {
        case path([String])
        case literal(String)
    }

    private let sources: [Source]
    let filters: [(filter: Filter, argument: String)]

    init(_ text: Substring) throws {
        let parts = text.split(separator: "|")
        sources = (parts.first ?? "").split(separator: "??").map { source in
            source.hasPrefix("'")
                ? .literal(String(source.dropFirst().dropLast())) : .path(source.split(separator: ".").map(String.init))
        }
        filters = try parts.dropFirst().map { part in
            let name = part.prefix { $0 != ":" }
            guard let filter = Filter(rawValue: String(name)) else { throw DefinitionError("unknown filter \(name)") }
            return (filter, String(part.dropFirst(name.count + 1)))
        }
    }

    func value(in scope: Scope) -> JSONValue { value(in: scope, through: filters[...]) }

    /// The number before it is formatted; `nil` for text.
    func number(in scope: Scope) -> Double? {
        let formats: [Filter] = [.bytes, .mebibytes, .number, .duration, .meter, .unit]
        let conversions = filters.prefix { !formats.contains($0.filter) }
        let value = value(in: scope, through: conversions)
        return conversions.count < filters.count ? value.quantity : value.double
    }

    private func value(in scope: Scope, through filters: ArraySlice<(filter: Filter, argument: String)>) -> JSONValue {
        var value = JSONValue.null
        for source in sources where value.isEmpty {
            switch source {
            case .path(let path) where path.first?.first == "*": value = scope.item.at(path[...])
            case .path(let path): value = scope[path.first ?? ""].at(path.dropFirst())
            case .literal(let text): value = .string(text)
            }
        }
        return filters.reduce(value) { Self.apply($1.filter, $1.argument, to: $0, in: scope) }
    }

    private static func apply(_ filter: Filter, _ argument: String, to value: JSONValue, in scope: Scope) -> JSONValue {
        switch filter {
        case .status, .time, .code, .link, .meter, .unit, .prose, .path, .message, .linkby: return value
        case .text: return .string(value.plain)
        case .first: return value.elements.first ?? .null
        case .last: return value.elements.last ?? .null
        case .arn:
            let fields = value.plain.split(separator: ":", omittingEmptySubsequences: false)
            return JSONValue(fields.dropFirst(Int(argument) ?? 0).first.map(String.init))
        case .upper: return JSONValue(value.string?.uppercased())
        case .digest:
            return .string(String(hex: Array(KeyedDigest.sha256.code(of: value.encoded, key: [0]).prefix(12))))
        case .unnamed: return value.plain[...].isIdentifier ? .string("Unnamed (\(value.plain.prefix(8)))") : value
        case .familiar: return value.string.map { JSONValue.string(Format.familiar($0)) } ?? value
        case .addresses: return .array(value.rankedAddresses.map(\.labeledAddress))
        case .count: return .integer(value.elements.count)
        case .yesno: return value.isTrue ? "Yes" : "No"
        case .bytes: return JSONValue(value.quantity.map(Format.bytes))
        case .mebibytes: return JSONValue(value.quantity.map { Format.bytes($0 * 1_048_576) })
        case .number: return JSONValue(value.quantity.map(Format.number))
        case .duration: return JSONValue(value.quantity.map(Format.duration))
        case .pairs: return .array((value.members ?? []).map { .string("\($0.name)=\($0.value.plain)") })
        case .tags: return .array(value.elements.map { .string("\($0.at(["Key"]).plain)=\($0.at(["Value"]).plain)") })
        case .wrap: return .array(value.elements.map { .object([JSONMember(argument, $0)]) })
        case .base64:
            return value.isEmpty ? .null : .string(String(decoding: ByteText.base64(value.plain.utf8), as: UTF8.self))
        case .xml: return value.isEmpty ? .null : .string(Format.indented(xml: value.plain))
        case .json: return value.isEmpty ? .null : .string(Format.indented(value))
        case .get: return value.at([argument])
        case .at: return value[scope[argument].plain] ?? .null
        case .named: return scope[argument].elements.first { $0["id"] == value }?["name"] ?? value
        case .sentence: return value.isEmpty ? .null : .string(Format.sentence(value.plain))
        case .parse: return (try? JSONValue(parsing: Array(value.plain.utf8), depthLimit: 32)) ?? JSONValue.null
        case .map:
            for pair in argument.split(separator: ",") {
                for start in [value.plain + "=", "*="] where pair.hasPrefix(start) {
                    return .string(String(pair.dropFirst(start.count)))
                }
            }
            return value
        case .joined: return .string(value.elements.map(\.plain).joined(separator: ","))
        case .rows: return rows(of: value.plain, names: argument.split(separator: ",").map(String.init))
        case .lines:
            let names = argument.split(separator: ",").map(String.init)
            let lines = value.elements.map { row in names.compactMap { row[$0]?.string }.joined(separator: " ") }
            return .string(lines.joined(separator: "\n"))
        case .integer: return Int(value.plain).map { .integer($0) } ?? .null
        case .or: return value.isEmpty ? .string(argument) : value
        case .words: return .array(value.plain.split { $0 == "," || $0.isWhitespace }.map { .string(String($0)) })
        case .commas:
            let items = value.plain.split(separator: ",").map { String($0.trimmed) }
            return .array(items.filter { !$0.isEmpty }.map { .string($0) })
        case .encoded: return .string(RequestTarget.encoded(value.plain).replacing("%2F", with: "/"))
        case .decoded: return .string(RequestTarget.decoded(value.plain[...], plusIsBlank: false))
        case .after:
            return JSONValue(value.plain.firstRange(of: argument).map { String(value.plain[$0.upperBound...]) })
        case .pointer: return .string(value.plain.replacing("~", with: "~0").replacing("/", with: "~1"))
        case .segment: return JSONValue(value.plain.split(separator: "/").last.map(String.init))
        case .where:
            let name = argument.prefix { $0 != "=" }
            let wanted = String(argument.dropFirst(name.count + 1))
            return .array(value.elements.filter { $0[String(name)]?.plain == wanted })
        }
    }

    /// An object for each line that is not blank. The last name gets the rest of the line.
    private static func rows(of text: String, names: [String]) -> JSONValue {
        let lines = text.split(whereSeparator: \.isNewline).map { $0.split(whereSeparator: \.isWhitespace) }
        return .array(
            lines.filter { !$0.isEmpty }.map { words -> JSONValue in
                let members = names.prefix(words.count).enumerated().map { index, name -> JSONMember in
                    let word = index == names.count - 1 ? words[index...].joined(separator: " ") : String(words[index])
                    return JSONMember(name, .string(word))
                }
                return .object(members)
            })
    }
}

extension Substring {
    /// Whether it is a UUID, with or without its dashes.
    var isIdentifier: Bool {
        let groups = split(separator: "-", omittingEmptySubsequences: false)
        let sizes = groups.map(\.utf8.count)
        return (sizes == [32] || sizes == [8, 4, 4, 4, 12]) && groups.allSatisfy { $0.allSatisfy(\.isHexDigit) }
    }
}

extension JSONValue {
    /// Follows a path. A name applies to each element of an array, `0` is its first, and `*` gives an object's values.
    /// `**` gives its members, each with `key` and `value`, and `*_rule` the member whose name ends so.
    func at(_ path: ArraySlice<String>) -> JSONValue {
        guard let name = path.first else { return self }
        if let array, name == "0" { return (array.first ?? .null).at(path.dropFirst()) }
        if let array { return .array(array.flatMap { $0.at(path).elements }) }
        if name == "**" { return .array((members ?? []).map { ["key": .string($0.name), "value": $0.value] }) }
        if name.count > 1, name.hasPrefix("*") {
            return (members?.first { $0.name.hasSuffix(name.dropFirst()) }?.value ?? .null).at(path.dropFirst())
        }
        let next = name == "*" ? .array((members ?? []).flatMap(\.value.elements)) : self[name] ?? .null
        return next.at(path.dropFirst())
    }

    /// The elements of an array, none for an empty value, and otherwise the value alone.
    var elements: [JSONValue] { array ?? (isEmpty ? [] : [self]) }

    var isEmpty: Bool {
        switch self {
        case .null: true
        case .string(let text): text.isEmpty
        case .array(let values): values.isEmpty
        case .object(let members): members.isEmpty
        case .bool, .integer, .number: false
        }
    }

    /// Some APIs send flags as strings.
    var isTrue: Bool { !isEmpty && !["false", "False", "0"].contains(plain) }

    var quantity: Double? { (double ?? string.flatMap { Double($0) }).flatMap { $0.isFinite ? $0 : nil } }

    /// The value as people read it.
    var plain: String {
        switch self {
        case .null: ""
        case .string(let text): text
        case .array(let values): values.map(\.plain).joined(separator: ", ")
        case .bool, .integer, .number, .object: text
        }
    }
}
