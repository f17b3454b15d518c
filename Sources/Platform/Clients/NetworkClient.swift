package import JSON
package import PlatformKit

/// The networking API, as the compute service uses it. Calls block.
package struct NetworkClient: Sendable {
    package enum Kind: String, Sendable {
        case network, subnet, port, floatingip
        case securityGroup = "security_group"
        case securityGroupRule = "security_group_rule"

        fileprivate var collection: String { rawValue.replacing("_", with: "-") + "s" }
    }

    /// Values of one filter in one request.
    private static let batchSize = 100

    private let service: LocalService?
    private let caller: Caller
    private let requestID: String

    /// Without a `service`, lists are empty and nothing is found.
    package init(_ service: LocalService?, as caller: Caller, requestID: String) {
        self.service = service
        self.caller = caller
        self.requestID = requestID
    }

    package var isAvailable: Bool { service != nil }

    /// `nil` if there is none, or the caller may not see it.
    package func find(_ kind: Kind, _ id: String) throws -> JSONValue? {
        guard UUIDText.isOne(id) else { return nil }
        return try unlessMissing { try send("GET", [kind.collection, id])[kind.rawValue] }
    }

    /// The resources that pass all filters.
    package func list(_ kind: Kind, _ filters: [(name: String, value: String)] = []) throws -> [JSONValue] {
        guard isAvailable else { return [] }
        return try send("GET", [kind.collection], query: filters)[kind.rawValue + "s"]?.array ?? []
    }

    /// The resources whose `field` has one of the values.
    package func list(_ kind: Kind, where field: String, in values: some Sequence<String>) throws -> [JSONValue] {
        let values = Array(Set(values))
        return try stride(from: 0, to: values.count, by: Self.batchSize).flatMap { start in
            try list(kind, values[start...].prefix(Self.batchSize).map { (name: field, value: $0) })
        }
    }

    package func create(_ kind: Kind, _ fields: JSONValue) throws -> JSONValue {
        try send("POST", [kind.collection], body: [kind.rawValue: fields])[kind.rawValue] ?? .null
    }

    @discardableResult
    package func update(_ kind: Kind, _ id: String, _ fields: JSONValue) throws -> JSONValue {
        try send("PUT", [kind.collection, id], body: [kind.rawValue: fields])[kind.rawValue] ?? .null
    }

    /// Deletes a resource, unless it is gone.
    package func delete(_ kind: Kind, _ id: String) throws {
        _ = try unlessMissing { try send("DELETE", [kind.collection, id]) }
    }

    /// The id of the project's automatically allocated network; `nil` if the cloud cannot make one.
    package func autoAllocatedNetwork(of project: String) throws -> String? {
        try unlessMissing { try send("GET", ["auto-allocated-topology", project]) }?["auto_allocated_topology"]?["id"]?
            .string
    }

    // MARK: Bindings for live migration. All are safe to repeat.

    package func addBinding(of port: String, to host: String) throws {
        guard try binding(of: port, on: host) == .none else { return }
        try send("POST", ["ports", port, "bindings"], body: ["binding": ["host": .string(host)]])
    }

    package func activateBinding(of port: String, on host: String) throws {
        guard try binding(of: port, on: host)?["status"]?.string == "INACTIVE" else { return }
        try send("PUT", ["ports", port, "bindings", host, "activate"])
    }

    package func deleteInactiveBinding(of port: String, on host: String) throws {
        guard try binding(of: port, on: host)?["status"]?.string == "INACTIVE" else { return }
        try send("DELETE", ["ports", port, "bindings", host])
    }

    /// Whether the host cannot carry the port's network, or has no network agent while others have.
    package func hasFailedBinding(of port: String, on host: String) throws -> Bool {
        try binding(of: port, on: host)?["vif_type"]?.string == "binding_failed"
    }

    private func binding(of port: String, on host: String) throws -> JSONValue? {
        try unlessMissing { try send("GET", ["ports", port, "bindings"]) }?["bindings"]?.array?.first {
            $0["host"]?.string == host
        }
    }

    private func unlessMissing(_ body: () throws -> JSONValue?) throws -> JSONValue? {
        do { return try body() } catch let fault as Fault where fault.status == 404 { return .none }
    }

    @discardableResult
    private func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [], body: JSONValue = .null
    ) throws -> JSONValue {
        guard let service else { throw Fault(404, "The networking service is not running.") }
        return try service.send(method, ["v2.0"] + path, query: query, body: body, as: caller, requestID: requestID)
            .body
            ?? .null
    }
}
