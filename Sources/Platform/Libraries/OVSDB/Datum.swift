package import JSON

/// One value in an OVSDB column (RFC 7047, 5.1).
package enum Atom: Hashable, Sendable {
    case string(String)
    case integer(Int)
    case bool(Bool)
    case uuid(String)
    /// A row that the same transaction inserts.
    case named(String)

    init?(_ json: JSONValue) {
        switch json {
        case .string(let text): self = .string(text)
        case .integer(let value): self = .integer(value)
        case .bool(let value): self = .bool(value)
        case .array(let pair) where pair.count == 2 && pair[0].string == "uuid": self = .uuid(pair[1].string ?? "")
        default: return nil
        }
    }

    /// About the length of its JSON text.
    var byteCount: Int { if case .string(let text) = self { text.utf8.count + 4 } else { 8 } }

    package var json: JSONValue {
        switch self {
        case .string(let text): .string(text)
        case .integer(let value): .integer(value)
        case .bool(let value): .bool(value)
        case .uuid(let id): .array([.string("uuid"), .string(id)])
        case .named(let name): .array([.string("named-uuid"), .string(name)])
        }
    }
}

/// The content of a column: a set or a map. A scalar is a set of one.
package struct Datum: Hashable, Sendable {
    package private(set) var atoms: Set<Atom> = []
    package private(set) var pairs: [Atom: Atom] = [:]
    private var isMap = false

    package init(atoms: [Atom]) { self.atoms = Set(atoms) }
    package init(_ text: String) { atoms = [.string(text)] }
    package init(_ value: Int) { atoms = [.integer(value)] }
    package init(_ value: Bool) { atoms = [.bool(value)] }
    package init(_ texts: [String]) { atoms = Set(texts.map(Atom.string)) }
    package init(_ map: [String: String]) { self.init(pairs: map.map { (.string($0), .string($1)) }) }
    package init(numbers map: [String: Int]) { self.init(pairs: map.map { (.string($0), .integer($1)) }) }

    init(pairs: [(Atom, Atom)]) {
        self.pairs = Dictionary(pairs) { $1 }
        isMap = true
    }

    init(json: JSONValue) {
        let parts = json.array ?? []
        switch (parts.first?.string, parts.last?.array) {
        case ("set"?, let elements?): self.init(atoms: elements.compactMap(Atom.init))
        case ("map"?, let elements?):
            let pairs = elements.map { ($0.array ?? []).compactMap(Atom.init) }
            self.init(pairs: pairs.filter { $0.count == 2 }.map { ($0[0], $0[1]) })
        default: self.init(atoms: Atom(json).map { [$0] } ?? [])
        }
    }

    package var json: JSONValue {
        isMap
            ? .array([.string("map"), .array(pairs.map { .array([$0.json, $1.json]) })])
            : .array([.string("set"), .array(atoms.map(\.json))])
    }

    /// About the length of its JSON text.
    package var byteCount: Int {
        atoms.reduce(0) { $0 + $1.byteCount } + pairs.reduce(0) { $0 + $1.key.byteCount + $1.value.byteCount }
    }

    package var string: String? { if case .string(let text)? = atoms.first { text } else { nil } }
    package var integer: Int? { if case .integer(let value)? = atoms.first { value } else { nil } }
    package var isTrue: Bool { atoms.contains(.bool(true)) }
    package subscript(key: String) -> String? { if case .string(let text)? = pairs[.string(key)] { text } else { nil } }

    /// Applies a difference from an `update2` notification (ovsdb-server(7), 4.1.14).
    mutating func apply(_ difference: Datum) {
        atoms.formSymmetricDifference(difference.atoms)
        for (key, value) in difference.pairs { pairs[key] = pairs[key] == value ? nil : value }
    }
}
