package import JSON
import PlatformKit

extension NetworkClient {
    package enum Kind: String, Sendable {
        case network, subnet, port, floatingip
        case securityGroup = "security_group"
        case securityGroupRule = "security_group_rule"

        fileprivate var collection: String { rawValue.replacing("_", with: "-") + "s" }
    }

    package func find(_ kind: Kind, _ id: String) throws -> JSONValue? {
        guard UUIDText.isOne(id) else { return .none }
        return try unlessMissing { try send("GET", [kind.collection, id]) }?.body?[kind.rawValue]
    }

    package func list(_ kind: Kind, _ filters: [(name: String, value: String)] = []) throws -> [JSONValue] {
        guard isAvailable else { return [] }
        return try send("GET", [kind.collection], query: filters).body?[kind.rawValue + "s"]?.array ?? []
    }

    package func create(_ kind: Kind, _ fields: JSONValue) throws -> JSONValue {
        try send("POST", [kind.collection], body: [kind.rawValue: fields]).body?[kind.rawValue] ?? .null
    }

    @discardableResult
    package func update(_ kind: Kind, _ id: String, _ fields: JSONValue) throws -> JSONValue {
        try send("PUT", [kind.collection, id], body: [kind.rawValue: fields]).body?[kind.rawValue] ?? .null
    }

    package func delete(_ kind: Kind, _ id: String) throws {
        _ = try unlessMissing { try send("DELETE", [kind.collection, id]) }
    }
}

extension VolumeClient {
    package enum Kind: String, Sendable { case volume, snapshot, attachment }

    package func find(_ kind: Kind, _ id: String) throws -> JSONValue? {
        guard UUIDText.isOne(id) else { return .none }
        return try unlessMissing { try send("GET", [kind.rawValue + "s", id]) }?.body?[kind.rawValue]
    }

    @discardableResult
    package func ensure(_ kind: Kind, _ id: String, _ fields: JSONValue) throws -> JSONValue {
        if let existing = try find(kind, id) { return existing }
        let body: JSONValue = [kind.rawValue: fields.with([JSONMember("id", .string(id))])]
        return try send("POST", [kind.rawValue + "s"], body: body).body?[kind.rawValue] ?? .null
    }

    package func delete(_ kind: Kind, _ id: String, isForced: Bool = false) throws {
        let query = isForced ? [(name: "force", value: "true")] : []
        _ = try unlessMissing { try send("DELETE", [kind.rawValue + "s", id], query: query) }
    }
}
