import Addressing
import JSON
import PlatformKit
import SQL

/// One resource, with the attributes of its `Kind`.
struct Entity: Sendable {
    let kind: Kind
    var values: [String: JSONValue]
    /// The attributes that the current request has named.
    var given: Set<String> = []

    init(_ kind: Kind) {
        self.kind = kind
        values = Dictionary(kind.attributes.map { ($0.name, $0.initial) }) { $1 }
    }

    /// `row` has the stored columns in the order of the kind.
    init(_ kind: Kind, _ row: SQLRow) throws {
        self.kind = kind
        values = Dictionary(minimumCapacity: kind.stored.count + 8)
        for attribute in kind.stored {
            values[attribute.name] =
                switch (row[attribute.column], attribute.type.base) {
                case (.integer(let value), .bool): .bool(value != 0)
                case (.integer(let value), _): .integer(Int(value))
                case (.text("[]"), .list): .array([])
                case (.text(let text), .list), (.text(let text), .object), (.text(let text), .document):
                    try JSONValue(parsing: Array(text.utf8), depthLimit: 32)
                case (let value, _): JSONValue(value.text)
                }
        }
    }

    subscript(name: String) -> JSONValue {
        get { values[name] ?? .null }
        set { values[name] = newValue }
    }

    var id: String { text("id") }
    var project: String { text("project_id") }
    /// Empty for null.
    func text(_ name: String) -> String { self[name].string ?? "" }
    func flag(_ name: String) -> Bool { self[name] == .bool(true) }
    func list(_ name: String) -> [JSONValue] { self[name].array ?? [] }
    func texts(_ name: String) -> [String] { list(name).compactMap(\.string) }
    func address(_ name: String) -> IPAddress? { IPAddress(text(name)) }
    func number(_ name: String) -> Int { self[name].integer ?? 0 }

    /// Whether one of these attributes differs from `old`.
    func changes(_ names: String..., from old: Entity) -> Bool { names.contains { self[$0] != old[$0] } }

    /// The range of a subnet.
    var cidr: IPPrefix { IPPrefix(text("cidr")) ?? IPPrefix(IPAddress(version: 4, value: 0), length: 32) }

    /// The addresses of a port.
    var fixedIPs: [FixedIP] {
        get { list("fixed_ips").compactMap(FixedIP.init) }
        set { self["fixed_ips"] = .array(newValue.map(\.json)) }
    }
}

/// An address of a port.
struct FixedIP: Hashable, Sendable {
    let subnet: String
    let address: IPAddress

    var json: JSONValue { ["subnet_id": .string(subnet), "ip_address": JSONValue(address)] }
}

extension FixedIP {
    init?(_ json: JSONValue) {
        guard let address = IPAddress(json.text("ip_address")) else { return nil }
        self.init(subnet: json.text("subnet_id"), address: address)
    }
}

extension SQLValue {
    init(json: JSONValue) {
        switch json {
        case .null: self = .null
        case .bool(let value): self.init(value)
        case .integer(let value): self = .integer(Int64(value))
        case .string(let text): self = .text(text)
        case .number, .array, .object: self = .text(json.text)
        }
    }
}
