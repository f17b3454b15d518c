package import JSON
package import PlatformKit

/// The networking API, as other services use it. Calls block.
package struct NetworkClient: Sendable {
    private struct Binding: Decodable {
        let host, status, vifType: String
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
    package func find<View: NetworkResource>(_ type: View.Type, _ id: String) throws -> View? {
        guard UUIDText.isOne(id) else { return nil }
        return try unlessMissing { try send("GET", [View.collection, id]).read(type, View.name) }
    }

    /// The resources that pass all filters.
    package func list<View: NetworkResource>(_ type: View.Type, _ filters: [(name: String, value: String)] = []) throws
        -> [View]
    {
        guard isAvailable else { return [] }
        return try send("GET", [View.collection], query: filters).read([View].self, View.name + "s")
    }

    /// The resources whose `field` has one of the values.
    package func list<View: NetworkResource>(_ type: View.Type, where field: String, in values: some Sequence<String>)
        throws -> [View]
    {
        let values = Set(values).sorted()
        return try stride(from: 0, to: values.count, by: Self.batchSize).flatMap { start in
            try list(type, values[start...].prefix(Self.batchSize).map { (name: field, value: $0) })
        }
    }

    package func create<Fields: NetworkFields>(_ fields: Fields) throws -> Fields.View {
        try create(Fields.View.self, passing: ValueEncoder.encode(fields, omittingNil: true))
    }

    @discardableResult
    package func update<Fields: NetworkFields>(_ id: String, _ fields: Fields) throws -> Fields.View {
        try update(Fields.View.self, id, passing: ValueEncoder.encode(fields, omittingNil: true))
    }

    /// Passes on a user's own request.
    package func create<View: NetworkResource>(_ type: View.Type, passing fields: JSONValue) throws -> View {
        try send("POST", [View.collection], body: [View.name: fields]).read(type, View.name)
    }

    /// Passes on a user's own request.
    package func update<View: NetworkResource>(_ type: View.Type, _ id: String, passing fields: JSONValue) throws
        -> View
    {
        try send("PUT", [View.collection, id], body: [View.name: fields]).read(type, View.name)
    }

    /// Deletes a resource, unless it is gone.
    package func delete<View: NetworkResource>(_ type: View.Type, _ id: String) throws {
        _ = try unlessMissing { try send("DELETE", [View.collection, id]) }
    }

    /// The id of the project's automatically allocated network; `nil` if the cloud cannot make one.
    package func autoAllocatedNetwork(of project: String) throws -> String? {
        struct Topology: Decodable { let id: String }
        return try unlessMissing { try send("GET", ["auto-allocated-topology", project]) }?
            .read(Topology.self, "auto_allocated_topology").id
    }

    /// Lets a project have any number of ports, floating IPs, security groups and rules.
    package func liftQuotas(of project: String) throws {
        let limits = unlimited("port", "floatingip", "security_group", "security_group_rule")
        try send("PUT", ["quotas", project], body: ["quota": limits])
    }

    // MARK: Bindings for live migration. All are safe to repeat.

    package func addBinding(of port: String, to host: String) throws {
        guard try binding(of: port, on: host) == nil else { return }
        try send("POST", ["ports", port, "bindings"], body: ["binding": ["host": .string(host)]])
    }

    package func activateBinding(of port: String, on host: String) throws {
        guard try binding(of: port, on: host)?.status == "INACTIVE" else { return }
        try send("PUT", ["ports", port, "bindings", host, "activate"])
    }

    package func deleteInactiveBinding(of port: String, on host: String) throws {
        guard try binding(of: port, on: host)?.status == "INACTIVE" else { return }
        try send("DELETE", ["ports", port, "bindings", host])
    }

    /// Whether the host cannot carry the port's network, or has no network agent while others have.
    package func hasFailedBinding(of port: String, on host: String) throws -> Bool {
        try binding(of: port, on: host)?.vifType == "binding_failed"
    }

    private func binding(of port: String, on host: String) throws -> Binding? {
        try unlessMissing { try send("GET", ["ports", port, "bindings"]) }?.read([Binding].self, "bindings")
            .first { $0.host == host }
    }

    @discardableResult
    func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [], body: JSONValue = .null
    ) throws -> Reply {
        guard let service else { throw Fault(404, "The networking service is not running.") }
        return try service.send(method, ["v2.0"] + path, query: query, body: body, as: caller, requestID: requestID)
    }
}

extension NetworkResource {
    fileprivate static var collection: String { name.replacing("_", with: "-") + "s" }
}
