import CYaml
import Encoding
import JSON
import PlatformKit
import Yams

/// Reads and writes YAML 1.1.
///
/// Reading uses the event parser in Yams rather than its `Parser`, which builds and hashes whole trees before a limit
/// on depth or alias expansion could apply.
final class YAML {
    private let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
    private let bytes: [UInt8]
    private let budget: any Budget
    private var anchors: [String: (value: JSONValue, size: Int)] = [:]
    private var size = 0
    private var line = 1
    /// Of a character that the parser refuses before it counts lines.
    private var position: String?

    private init(_ bytes: [UInt8], _ budget: any Budget) {
        self.bytes = bytes
        self.budget = budget
    }

    /// A document that a client has sent as a map, or as YAML or JSON text.
    /// - Parameter budget: pays for the expansion of aliases, also in a document that turns out to be invalid.
    static func document(_ given: JSONValue, named name: String, budget: any Budget = Meter()) throws -> JSONValue {
        try at(name) {
            let value = try given.string.map { try read($0, budget) } ?? given
            try value.size()
            return .object(try value.map())
        }
    }

    static func write(_ value: JSONValue) throws -> String { try serialize(node: node(value), width: -1) }

    private static func node(_ value: JSONValue) -> Node {
        switch value {
        case .string(let text): Node(text, .implicit, .doubleQuoted)
        case .array(let values): .sequence(Node.Sequence(values.map(node)))
        case .object(let members): .mapping(Node.Mapping(members.map { (node(.string($0.name)), node($0.value)) }))
        case .null, .bool, .integer, .number: Node(value.text)
        }
    }

    private static func read(_ text: String, _ budget: any Budget) throws -> JSONValue {
        let bytes = SavedText.utf8(Array(text.utf8))
        guard bytes.count <= Limits.documentBytes else {
            throw Fault(400, "The size exceeds \(Limits.documentBytes) bytes.", type: "RequestLimitExceeded")
        }
        // YAML 1.1 does not read all of JSON.
        if let json = try? JSONValue(parsing: bytes, depthLimit: Limits.valueDepth) {
            return try json.mapStrings(checked)
        }
        // Lines end with CR, LF, or a Unicode line break, whose last byte is not ASCII.
        let directives = bytes.offsets(of: Array("%TAG".utf8)).count {
            $0 == 0 || !(0x20...0x7F).contains(bytes[$0 - 1])
        }
        guard directives <= Limits.tagDirectives else {
            throw Fault.invalid("A document has at most \(Limits.tagDirectives) %TAG directives.")
        }
        return try (bytes + [10]).withUnsafeBufferPointer { buffer in
            let reader = YAML(bytes, budget)
            defer { reader.parser.deallocate() }
            guard yaml_parser_initialize(reader.parser) == 1 else { throw Fault(503, "The service is out of memory.") }
            defer { yaml_parser_delete(reader.parser) }
            yaml_parser_set_input_string(reader.parser, buffer.baseAddress, bytes.count)
            return try at(reader.position ?? "line \(reader.line)") {
                let value = try reader.next(depth: 0)
                guard try value == .none || reader.next(depth: 0) == .none else {
                    throw Fault.invalid("Only one document is allowed.")
                }
                return value ?? .null
            }
        }
    }

    static func checked(_ text: String) throws -> String {
        guard !text.utf8.contains(0) else { throw Fault.invalid("Text cannot contain NUL characters.") }
        guard !text.hasTooManyMarks else { throw Fault.tooManyMarks }
        return text
    }

    /// The next value, or none at the end of a collection or of the stream.
    private func next(depth: Int, isKey: Bool = false) throws -> JSONValue? {
        guard depth <= Limits.valueDepth else { throw Fault.tooDeep }
        var event = yaml_event_t()
        guard yaml_parser_parse(parser, &event) == 1 else { throw syntaxError() }
        defer { yaml_event_delete(&event) }
        line = event.start_mark.line + 1
        func text(_ pointer: UnsafeMutablePointer<yaml_char_t>?) -> String? { pointer.map { String(cString: $0) } }
        let sizeBefore = size
        let value: JSONValue
        let anchor: String?
        switch event.type {
        case YAML_STREAM_START_EVENT, YAML_DOCUMENT_START_EVENT, YAML_DOCUMENT_END_EVENT: return try next(depth: depth)
        case YAML_ALIAS_EVENT:
            guard let known = anchors[text(event.data.alias.anchor) ?? ""] else {
                throw Fault.invalid("The alias is not defined.")
            }
            try budget.spend(known.size)
            try count(known.size)
            return known.value
        case YAML_SCALAR_EVENT:
            let scalar = event.data.scalar
            let string = try Self.checked(
                String(decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length), as: UTF8.self))
            let tag = try standardTag(text(scalar.tag), among: ["str", "int", "float", "bool", "null"])
            let isString = tag == "str" || tag == nil && scalar.style != YAML_PLAIN_SCALAR_STYLE
            value = isKey || isString ? .string(string) : Self.scalar(string, isFloat: tag == "float")
            anchor = text(scalar.anchor)
        case YAML_SEQUENCE_START_EVENT:
            _ = try standardTag(text(event.data.sequence_start.tag), among: ["seq"])
            var values: [JSONValue] = []
            while let element = try next(depth: depth + 1) { values.append(element) }
            (value, anchor) = (.array(values), text(event.data.sequence_start.anchor))
        case YAML_MAPPING_START_EVENT:
            _ = try standardTag(text(event.data.mapping_start.tag), among: ["map"])
            (value, anchor) = (try mapping(depth: depth + 1), text(event.data.mapping_start.anchor))
        default: return .none
        }
        try count(8 + (value.string?.utf8.count ?? 0))
        if let anchor { anchors[anchor] = (value, size - sizeBefore) }
        return value
    }

    private func syntaxError() -> Fault {
        let state = parser.pointee
        var problem = state.problem.map { String(cString: $0) } ?? "error"
        line = max(line, state.problem_mark.line + 1)
        if state.error == YAML_READER_ERROR {
            position = SavedText.position(of: state.problem_offset, in: bytes)
            if state.problem_value >= 0 { problem += " (0x\(String(state.problem_value, radix: 16, uppercase: true)))" }
        }
        return Fault.invalid("Invalid YAML: \(problem).\(hint(forLine: state.problem_mark.line))")
    }

    /// Names what pasting leaves behind and the parser only calls a wrong character. `index` counts from 0.
    private func hint(forLine index: Int) -> String {
        let lines = bytes.split(separator: 10, maxSplits: index + 1, omittingEmptySubsequences: false)
        guard position == nil, index < lines.count else { return "" }
        if lines[index].drop(while: { $0 == 32 }).first == 9 { return " Indent with spaces, not tabs." }
        if lines[index].starts(with: "```".utf8) { return " Remove the Markdown code fence." }
        // The parser notices a missing separator only in the next line.
        let nearby = Array(lines[max(0, index - 1)...index].joined())
        return nearby.offsets(of: Array("\u{A0}".utf8)).isEmpty
            ? "" : " There is a no-break space in or above this line."
    }

    private func mapping(depth: Int) throws -> JSONValue {
        var (members, merged, names): ([JSONMember], [JSONMember], Set<String>) = ([], [], [])
        while let key = try next(depth: depth, isKey: true) {
            let name = try key.requiredString("A key")
            guard name == "<<" || names.insert(name).inserted else {
                throw Fault.invalid("The key \"\(name.prefix(100))\" occurs twice.")
            }
            let value = try next(depth: depth) ?? .null
            if name == "<<" {
                merged += try (value.array ?? [value]).flatMap { try $0.map() }
            } else {
                members.append(JSONMember(name, value))
            }
        }
        return .object(merged.filter { names.insert($0.name).inserted } + members)
    }

    private func count(_ more: Int) throws {
        size += more
        guard size <= Limits.valueSize else { throw Fault.tooLarge }
    }

    private func standardTag(_ tag: String?, among names: [String]) throws -> String? {
        guard let tag else { return nil }
        guard let name = names.first(where: { tag == "tag:yaml.org,2002:\($0)" }) else {
            throw Fault.unsupported("The tag \(tag.prefix(100))")
        }
        return name
    }

    /// Dates stay strings, and so do versions such as 1.10, which a number would shorten.
    private static func scalar(_ text: String, isFloat: Bool) -> JSONValue {
        switch text {
        case "", "~", "null", "Null", "NULL": return .null
        case "true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON": return true
        case "false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF": return false
        default: break
        }
        if isFloat, let number = NumberText.typed(text) { return number }
        guard NumberText.version(text) == nil else { return .string(text) }
        return NumberText.yaml(text) ?? .string(text)
    }
}
