import Addressing
import PlatformKit
import ServiceAPI

extension Rule {
    /// The other service decides what the caller may do.
    static let proxy = anybody("os_compute_api:proxy")
}

/// The deprecated routes through which old clients reach security groups, floating IPs and networks. They end with
/// microversion 2.35, and the actions with 2.43.
struct NetworkProxies: Sendable {
    let context: Context

    var routes: [Route] {
        let old = RouteOption.until(35)
        let routes = [
            Route(.get, "/os-security-groups", .proxy, old, run: listGroups),
            Route(.post, "/os-security-groups", .proxy, old, run: createGroup),
            Route(.get, "/os-security-groups/{id}", .proxy, old, run: showGroup),
            Route(.put, "/os-security-groups/{id}", .proxy, old, run: updateGroup),
            deletion("/os-security-groups/{id}", SecurityGroupView.self),
            Route(.post, "/os-security-group-rules", .proxy, old, run: createRule),
            deletion("/os-security-group-rules/{id}", SecurityGroupRuleView.self),
            Route(.get, "/os-floating-ips", .proxy, old, run: listAddresses),
            Route(.post, "/os-floating-ips", .proxy, old, run: allocateAddress),
            Route(.get, "/os-floating-ips/{id}", .proxy, old, run: showAddress),
            deletion("/os-floating-ips/{id}", FloatingIPView.self),
            Route(.get, "/os-floating-ip-pools", .proxy, old, run: listPools),
            Route(.get, "/os-networks", .proxy, old, run: listNetworks),
            Route(.get, "/os-networks/{id}", .proxy, old, run: showNetwork),
            Route(.get, "/os-tenant-networks", .proxy, old, run: listNetworks),
            Route(.get, "/os-tenant-networks/{id}", .proxy, old, run: showNetwork),
        ]
        return routes.map { route in
            route.prefixed("") { call in try Self.translatingFaults { try route.handler(call) } }
        }
    }

    var actions: [RouteAction] {
        let old: RouteOption = [202, .until(43)]
        return [
            RouteAction("addFloatingIp", .writer("os-floating-ips:add"), old, run: addFloatingIP),
            RouteAction("removeFloatingIp", .writer("os-floating-ips:remove"), old, run: removeFloatingIP),
            RouteAction("addFixedIp", .writer("os-multinic:add"), old, run: addFixedIP),
            RouteAction("removeFixedIp", .writer("os-multinic:remove"), old, run: removeFixedIP),
        ]
    }

    private func client(_ call: Call) throws -> NetworkClient { context.networks(as: try call.user, call.id) }

    /// Nova has other codes than Neutron for a full quota and a conflict.
    private static func translatingFaults<Value>(_ body: () throws -> Value) throws -> Value {
        do { return try body() } catch let fault as Fault where fault.status == 409 {
            throw Fault(fault.code == NetworkFault.overQuota ? 403 : 400, fault.message)
        }
    }

    private func find<View: NetworkResource>(_ type: View.Type, _ id: ResourceID<View.IDKind>, _ call: Call) throws
        -> View
    {
        guard let found = try client(call).find(type, FieldOption.canonicalID.check(id, named: "id")) else {
            throw Fault.notFound(View.name, id)
        }
        return found
    }

    private func deletion<View: NetworkResource>(_ path: String, _ type: View.Type) -> Route {
        Route(.delete, path, .proxy, [202, .until(35)]) { call in
            try client(call).delete(View.self, find(View.self, call.pathID(), call).id)
            return NoContent.done
        }
    }

    private func own<View: NetworkResource>(_ type: View.Type, _ query: ProxyOwnerQuery, _ call: Call) throws -> [View]
    {
        try client(call).list(type) { if query.allTenants != true { $0.projectID = try call.projectID } }
    }

    // MARK: Security groups

    private func views(_ call: Call) throws -> SecurityGroupViews { SecurityGroupViews(client: try client(call)) }

    private func listGroups(_ call: Call, _ owner: ProxyOwnerQuery, _ part: SliceQuery) throws
        -> [ProxySecurityGroupView]
    {
        try part.slice(own(SecurityGroupView.self, owner, call)).map(views(call).group)
    }

    private func showGroup(_ call: Call) throws -> ProxySecurityGroupView {
        try views(call).group(find(SecurityGroupView.self, call.pathID(), call))
    }

    private func createGroup(_ call: Call, _ request: ProxySecurityGroupRequest) throws -> ProxySecurityGroupView {
        try views(call).group(client(call).create(request.fields))
    }

    private func updateGroup(_ call: Call, _ request: ProxySecurityGroupRequest) throws -> ProxySecurityGroupView {
        try views(call).group(client(call).update(call.pathID(), request.fields))
    }

    private func createRule(_ call: Call, _ request: ProxyRuleRequest) throws -> ProxyRuleView {
        let group = try find(SecurityGroupView.self, request.parentGroupID, call)
        var fields = SecurityGroupRuleView(
            ingressTo: group.id, remotePrefix: request.groupID == nil ? request.cidr : nil)
        fields.protocol = request.ipProtocol
        fields.remoteGroupID = request.groupID
        fields.portRangeMin = request.fromPort == -1 ? nil : request.fromPort
        fields.portRangeMax = request.toPort == -1 ? nil : request.toPort
        return try views(call).rule(client(call).create(fields))
    }

    // MARK: Floating IPs and networks

    private func pools(_ call: Call) throws -> [NetworkView] {
        try client(call).list(NetworkView.self) { $0.isExternal = true }
    }

    private func listPools(_ call: Call) throws -> [ProxyPoolView] {
        try pools(call).map { ProxyPoolView(name: $0.name) }
    }

    private func listAddresses(_ call: Call, _ owner: ProxyOwnerQuery) throws -> [ProxyFloatingIPView] {
        try own(FloatingIPView.self, owner, call).map { try ProxyFloatingIPView($0, client(call)) }
    }

    private func showAddress(_ call: Call) throws -> ProxyFloatingIPView {
        try ProxyFloatingIPView(find(FloatingIPView.self, call.pathID(), call), client(call))
    }

    /// A body that names no pool, whatever it is, means the usual one.
    private func allocateAddress(_ call: Call, _ request: Either<ProxyPoolRequest, Ignored>) throws
        -> ProxyFloatingIPView
    {
        let name = request.first?.pool ?? "public"
        guard let pool = try pools(call).first(where: { [$0.name, $0.id.text].contains(name) }) else {
            throw Fault.notFound("Floating IP pool", name)
        }
        let made = try client(call).create(FloatingIPView { $0.floatingNetworkID = pool.id })
        return try ProxyFloatingIPView(made, client(call))
    }

    private func listNetworks(_ call: Call) throws -> [ProxyNetworkView] {
        try client(call).list(NetworkView.self).map { ProxyNetworkView($0) }
    }

    private func showNetwork(_ call: Call) throws -> ProxyNetworkView {
        ProxyNetworkView(try find(NetworkView.self, call.pathID(), call))
    }

    // MARK: A server's addresses

    /// The ports of the server in the path, in the order of its interfaces.
    private func ports(_ call: Call) throws -> [PortView] {
        let server = try context.server(call)
        try server.requireUnlocked(call)
        return try server.portIDs.compactMap { try client(call).find(PortView.self, $0) }
    }

    private func update<View: NetworkResource>(_ resource: View, _ call: Call, _ assign: (inout View) -> Void) throws
        -> NoContent
    {
        try Self.translatingFaults {
            try client(call).update(resource.id, View(assign))
            try NetworkCache(context: context).refresh(id: call.pathID())
            return .done
        }
    }

    private func floatingIP(at address: String, _ call: Call) throws -> FloatingIPView {
        try FieldOption.computeAddress().check(address, named: "address")
        guard let wanted = IPAddress(address),
            let found = try client(call).list(FloatingIPView.self, where: \.address, in: [wanted]).first
        else {
            throw Fault.notFound("Floating IP", address)
        }
        return found
    }

    private func addFloatingIP(_ call: Call, _ request: FloatingIPActionRequest) throws -> NoContent {
        let ports = try ports(call)
        let address = try floatingIP(at: request.address, call)
        guard let fixed = request.fixedAddress ?? ports.flatMap(\.addresses).first(where: { !$0.contains(":") }),
            let port = ports.first(where: { $0.addresses.contains(fixed) })
        else { throw Fault.invalid("The server has no such fixed IP.") }
        return try update(address, call) { fields in
            fields.portID = port.id
            fields.fixedAddress = IPAddress(fixed)
        }
    }

    private func removeFloatingIP(_ call: Call, _ request: FloatingIPActionRequest) throws -> NoContent {
        let ports = try ports(call)
        let address = try floatingIP(at: request.address, call)
        guard ports.contains(where: { $0.id == address.portID }) else {
            throw Fault.conflict("The floating IP is not associated with the server.")
        }
        return try update(address, call) { $0.portID = nil }
    }

    private func addFixedIP(_ call: Call, _ request: AddFixedIPRequest) throws -> NoContent {
        guard let port = try ports(call).first(where: { $0.networkID == request.networkID }),
            let subnet = port.fixedIPs.first?.subnetID
        else { throw Fault.invalid("The server has no address on that network.") }
        let all = port.fixedIPs.map(\.request) + [PortView.IPRequest(subnetID: subnet)]
        return try update(port, call) { $0.requestedIPs = all }
    }

    private func removeFixedIP(_ call: Call, _ request: RemoveFixedIPRequest) throws -> NoContent {
        guard let port = try ports(call).first(where: { $0.addresses.contains(request.address) }) else {
            throw Fault.invalid("The server has no such fixed IP.")
        }
        let others = port.fixedIPs.filter { $0.ipAddress.description != request.address }
        return try update(port, call) { $0.requestedIPs = others.map(\.request) }
    }
}
