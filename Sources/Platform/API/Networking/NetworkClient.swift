import JSON
package import PlatformKit

/// The networking API, as other services use it. Calls block.
package struct NetworkClient: Sendable {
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
    package func find<View: NetworkResource>(_ type: View.Type, _ id: ResourceID<View.IDKind>) throws -> View? {
        guard UUIDText.isOne(id.text) else { return nil }
        return try unlessMissing { try send("GET", [View.path, id.text]).view(type) }
    }

    /// The resources that have the values that `filter` assigns, as in `{ $0.shared = true }`.
    package func list<View: NetworkResource>(_ type: View.Type, matching filter: (inout View) throws -> Void = { _ in })
        throws -> [View]
    {
        try list(type, query: View(filter).filters)
    }

    /// The resources whose `field` has one of the values.
    package func list<View: NetworkResource, Value: FieldValue>(
        _ type: View.Type, where field: WritableKeyPath<View, Value>, in values: [Value]
    ) throws -> [View] {
        let names = View { $0[keyPath: field] = .blank }.filters.map(\.name)
        let coding = Coding(.stored)
        let texts = Set(values.map { $0.json(coding).filterText }).sorted()
        return try stride(from: 0, to: texts.count, by: Self.batchSize).flatMap { start in
            let batch = texts[start...].prefix(Self.batchSize)
            return try list(type, query: names.flatMap { name in batch.map { (name: name, value: $0) } })
        }
    }

    private func list<View: NetworkResource>(_ type: View.Type, query: [(name: String, value: String)]) throws -> [View]
    {
        guard isAvailable else { return [] }
        return try send("GET", [View.path], query: query).view([View].self)
    }

    /// Sends the fields that have been assigned and are not `nil`.
    package func create<View: NetworkResource>(_ fields: View) throws -> View {
        try send("POST", [View.path], body: fields.requestBody()).view()
    }

    /// Sends the fields that have been assigned, and `nil` as null.
    @discardableResult
    package func update<View: NetworkResource>(_ id: ResourceID<View.IDKind>, _ fields: View) throws -> View {
        try send("PUT", [View.path, id.text], body: Update(fields).requestBody()).view()
    }

    /// Deletes a resource, unless it is gone.
    package func delete<View: NetworkResource>(_ type: View.Type, _ id: ResourceID<View.IDKind>) throws {
        _ = try unlessMissing { try send("DELETE", [View.path, id.text]) }
    }

    /// The id of the project's automatically allocated network; `nil` if the cloud cannot make one.
    package func autoAllocatedNetwork(of project: String) throws -> NetworkID? {
        try unlessMissing { try send("GET", ["auto-allocated-topology", project]) }?
            .view(AutomaticTopologyView.self).id
    }

    /// Lets a project have any number of ports, floating IPs, security groups and rules.
    package func liftQuotas(of project: String) throws {
        var request = NetworkQuotaRequest()
        for name in [PortView.name, FloatingIPView.name, SecurityGroupView.name, SecurityGroupRuleView.name] {
            request.limits[name] = Quotas.unlimited
        }
        try send("PUT", ["quotas", project], body: request.requestBody())
    }

    // MARK: Bindings for live migration. All are safe to repeat.

    package func addBinding(of port: PortID, to host: String) throws {
        guard try binding(of: port, on: host) == nil else { return }
        try send("POST", ["ports", port.text, "bindings"], body: PortBindingView { $0.host = host }.requestBody())
    }

    package func activateBinding(of port: PortID, on host: String) throws {
        guard try binding(of: port, on: host)?.status == .inactive else { return }
        try send("PUT", ["ports", port.text, "bindings", host, "activate"])
    }

    package func deleteInactiveBinding(of port: PortID, on host: String) throws {
        guard try binding(of: port, on: host)?.status == .inactive else { return }
        try send("DELETE", ["ports", port.text, "bindings", host])
    }

    /// Whether the host cannot carry the port's network, or has no network agent while others have.
    package func hasFailedBinding(of port: PortID, on host: String) throws -> Bool {
        try binding(of: port, on: host)?.vifType == .failed
    }

    private func binding(of port: PortID, on host: String) throws -> PortBindingView? {
        try unlessMissing { try send("GET", ["ports", port.text, "bindings"]) }?.view([PortBindingView].self)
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
    fileprivate static var path: String { collection.replacing("_", with: "-") }

    /// The assigned fields as the parameters of a list.
    fileprivate var filters: [(name: String, value: String)] {
        fieldValues.filter(\.isGiven).map { (name: $0.field.name, value: $0.value.filterText) }
    }
}

extension JSONValue {
    /// An empty filter finds null.
    fileprivate var filterText: String { self == .null ? "" : string ?? text }
}
