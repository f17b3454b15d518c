import Addressing
import PlatformKit
import SQL
import ServiceAPI

/// Routers between subnets, with an optional gateway to an external network: a logical router each.
enum Routers: Resource {
    typealias Item = RouterView

    static let title = "Router"
    static let hasQuota = true

    /// The interfaces and the gateway of a router.
    static func ports(of router: RouterID, _ tx: Transaction) throws -> [PortView] {
        try tx.all(Ports.self, "device_id = ?", router).filter(\.isRouterPort)
    }

    /// The ports that routers have on a network.
    static func ports(on network: NetworkID, _ tx: Transaction) throws -> [PortView] {
        try tx.all(
            Ports.self, "device_owner IN (?, ?) AND network_id = ?", DeviceOwner.interface, DeviceOwner.gateway, network
        )
    }

    /// The routers that have a port on a network.
    static func ids(on network: NetworkID, _ tx: Transaction) throws -> [String] {
        try tx.texts(
            "SELECT DISTINCT device_id FROM port WHERE device_owner IN (?, ?) AND network_id = ?",
            DeviceOwner.interface,
            DeviceOwner.gateway, network)
    }

    static func prepare(_ router: inout RouterView, _ tx: Transaction) throws {
        try setGateway(&router, tx)
        try checkRoutes(router, tx)
    }

    static func update(_ router: inout RouterView, from old: RouterView, _ tx: Transaction) throws {
        if router.$requestedGateway.isGiven { try setGateway(&router, tx) }
        try checkRoutes(router, tx)
    }

    static func delete(_ router: RouterView, _ tx: Transaction) throws {
        guard try ports(of: router.id, tx).allSatisfy({ $0.id == router.gatewayPortID }) else {
            throw Fault.named(409, "RouterInUse", "Router \(router.id) still has ports")
        }
        try Ports.deleteManaged(router.gatewayPortID, tx)
    }

    static func complete(_ router: inout RouterView, _ tx: Transaction) throws {
        guard let port = try tx.find(Ports.self, router.gatewayPortID) else { return }
        var gateway = RouterView.Gateway()
        gateway.networkID = port.networkID
        gateway.enableSnat = router.enableSnat
        gateway.fixedIPs = port.fixedIPs
        router.externalGatewayInfo = gateway
    }

    static func listEntries(of router: RouterView) -> Int { router.routes.count }
    static func invalidate(_ router: RouterView, _ tx: Transaction) throws { try tx.markPending(.router, [router.id]) }

    /// `add_router_interface`
    static func addInterface(_ router: RouterView, _ request: RouterInterfaceRequest, _ tx: Transaction) throws
        -> RouterInterfaceView
    {
        guard request.subnetID == nil || request.portID == nil else {
            throw Fault.badRequest("Cannot specify both subnet-id and port-id")
        }
        let attached = try subnets(of: ports(of: router.id, tx), tx)
        let port: PortView
        if let subnetID = request.subnetID {
            let subnet = try tx.visible(Subnets.self, subnetID)
            guard tx.owns(subnet) else {
                throw Fault.badRequest(
                    "Cannot add interface to router because subnet \(subnet.id) is not owned by the project")
            }
            guard let gateway = subnet.gatewayIP else {
                throw Fault.badRequest("Subnet for router interface must have a gateway IP")
            }
            try checkOverlap([subnet], with: attached, of: router)
            port = try Ports.createManaged(
                DeviceOwner.interface, device: router.id.text, on: subnet.networkID, project: router.projectID,
                fixedIPs: [IPRequest(subnetID: subnet.id, ipAddress: gateway)], tx)
        } else {
            guard let portID = request.portID else { throw unnamedInterface }
            let free = try tx.owned(Ports.self, portID)
            guard free.isFree, try tx.count("loadbalancer", "vip_port_id = ?", free.id) == 0
            else { throw Fault.named(409, "PortInUse", "Port \(free.id) is in use by another device.") }
            guard !free.fixedIPs.isEmpty else { throw Fault.badRequest("Router port must have at least one fixed IP") }
            try checkOverlap(subnets(of: [free], tx), with: attached, of: router)
            // A router forwards packets from any source, which port security on a shared network is there to prevent.
            try tx.requireOwner(of: tx.get(Networks.self, free.networkID), to: "add_router_interface")
            // As in Neutron, the port keeps its security settings, which have no effect on a router.
            port = try tx.set(Ports.self, free) {
                $0.deviceID = router.id.text
                $0.deviceOwner = DeviceOwner.interface
            }
        }
        try tx.touch(Self.self, router.id)
        return RouterInterfaceView(port, with: port.fixedIPs, of: router)
    }

    /// `remove_router_interface`
    static func removeInterface(_ router: RouterView, _ request: RouterInterfaceRequest, _ tx: Transaction) throws
        -> RouterInterfaceView
    {
        let subnetID = request.subnetID
        let portID = request.portID
        guard let named = portID?.text ?? subnetID?.text else { throw unnamedInterface }
        let interfaces = try ports(of: router.id, tx).filter { $0.id != router.gatewayPortID }
        func hasSubnet(_ port: PortView) -> Bool {
            subnetID == nil || port.fixedIPs.contains { $0.subnetID == subnetID }
        }
        guard let port = interfaces.first(where: { portID == nil ? hasSubnet($0) : $0.id == portID }) else {
            throw Fault.named(
                404, portID == nil ? "RouterInterfaceNotFoundForSubnet" : "RouterInterfaceNotFound",
                "Router \(router.id) has no interface on \(named).")
        }
        guard hasSubnet(port) else {
            throw Fault.named(400, "SubnetMismatchForPort", "Port \(port.id) is not on the requested subnet.")
        }
        let leaving = port.fixedIPs.filter { portID != nil || $0.subnetID == subnetID }
        let translated = try FloatingIPs.internalAddresses(behind: router.id, tx)
        for subnet in try leaving.map({ try tx.get(Subnets.self, $0.subnetID) }) {
            let hops = router.routes.map(\.nexthop)
            for (name, addresses) in [("FloatingIP", translated), ("Route", hops)]
            where addresses.contains(where: subnet.cidr.contains) {
                throw Fault.named(
                    409, "RouterInterfaceInUseBy\(name)",
                    "Router interface for subnet \(subnet.id) on router \(router.id) cannot be deleted, as it is "
                        + "required by one or more \(name == "Route" ? "routes" : "floating IPs").")
            }
        }
        var rest = port
        rest.fixedIPs.removeAll(where: leaving.contains)
        if rest.fixedIPs.isEmpty {
            try Ports.deleteManaged(port.id, tx)
        } else {
            try Ports.requireUnused(leaving, of: port, tx)
            rest.fixedIPs = try Allocations(tx).assign(rest.fixedIPs.map(\.request), to: rest)
            try tx.save(Ports.self, rest, over: port)
        }
        try tx.touch(Self.self, router.id)
        return RouterInterfaceView(port, with: leaving, of: router)
    }

    static func addRoutes(_ router: RouterView, _ request: ExtraRoutes, _ tx: Transaction) throws -> RouterView {
        var seen: Set<SubnetView.HostRoute> = []
        return try store((router.routes + request.routes).filter { seen.insert($0).inserted }, in: router, tx)
    }

    static func removeRoutes(_ router: RouterView, _ request: ExtraRoutes, _ tx: Transaction) throws -> RouterView {
        try store(router.routes.filter { !request.routes.contains($0) }, in: router, tx)
    }

    static func subnets(of ports: [PortView], _ tx: Transaction) throws -> [SubnetView] {
        try Set(ports.flatMap(\.fixedIPs).map(\.subnetID)).sorted().map { try tx.get(Subnets.self, $0) }
    }

    private static let unnamedInterface = Fault.badRequest("Either subnet_id or port_id must be specified")

    /// Returns the router's view.
    private static func store(_ routes: [SubnetView.HostRoute], in router: RouterView, _ tx: Transaction) throws
        -> RouterView
    {
        try FieldOption.routeList.check(routes, named: "routes", in: .neutron)
        return try tx.view(Self.self, tx.update(Self.self, router, RouterView { $0.routes = routes }))
    }

    private static func checkOverlap(_ new: [SubnetView], with attached: [SubnetView], of router: RouterView) throws {
        let taken = PrefixSet(attached.map(\.cidr))
        for subnet in new where taken.overlaps(subnet.cidr) {
            guard let other = attached.first(where: { $0.cidr.overlaps(subnet.cidr) }) else { continue }
            throw Fault.badRequest(
                other.id == subnet.id
                    ? "Router already has a port on subnet \(subnet.id)."
                    : "Cidr \(subnet.cidr) of subnet \(subnet.id) overlaps with cidr \(other.cidr) of subnet \(other.id)."
            )
        }
    }

    private static func checkRoutes(_ router: RouterView, _ tx: Transaction) throws {
        let routes = router.routes
        guard !routes.isEmpty else { return }
        guard Set(routes).count == routes.count else { throw Fault.invalidInput("a route is listed twice") }
        let ports = try ports(of: router.id, tx)
        let ranges = try subnets(of: ports, tx).map(\.cidr)
        let own = ports.flatMap(\.fixedIPs).map(\.ipAddress)
        for route in routes {
            let hop = route.nexthop
            guard route.destination.version == hop.version, ranges.contains(where: { $0.contains(hop) }),
                !own.contains(hop)
            else {
                throw Fault.named(
                    400, "InvalidRoutes",
                    "Invalid format for routes: the nexthop \(route.nexthop) must be another host on one of "
                        + "the router's subnets, of the destination's IP version.")
            }
        }
    }

    private static func setGateway(_ router: inout RouterView, _ tx: Transaction) throws {
        let info = router.requestedGateway ?? RouterView.GatewayRequest()
        let current = try tx.find(Ports.self, router.gatewayPortID)
        let networkID = info.networkID
        // Null, an empty object, or a null network_id alone removes a gateway.
        guard networkID != nil || info.enableSnat == nil && info.fixedIPs == nil else {
            throw Fault.invalidInput("external_gateway_info needs a network_id")
        }
        let isSameNetwork = current != nil && current?.networkID == networkID
        var requested = info.fixedIPs
        if let named = requested, named.isEmpty || isSameNetwork && satisfies(current?.fixedIPs ?? [], named) {
            requested = nil
        }
        let snat = info.enableSnat ?? (isSameNetwork && !tx.isAdmin ? router.enableSnat : true)
        guard tx.isAdmin || requested == nil && snat == (isSameNetwork ? router.enableSnat : true) else {
            throw Fault.notAuthorized("update_router:external_gateway_info")
        }
        router.enableSnat = snat
        if isSameNetwork, requested == nil { return }
        if let current, !isSameNetwork {
            guard try tx.count("floatingip", "router_id = ?", router.id) == 0 else {
                throw Fault.named(
                    409, "RouterExternalGatewayInUseByFloatingIp",
                    "Gateway cannot be updated for router \(router.id), since a gateway to external network "
                        + "\(current.networkID) is required by one or more floating IPs.")
            }
            try Ports.deleteManaged(current.id, tx)
            router.gatewayPortID = nil
        }
        guard let networkID else { return }
        try requireExternal(networkID, tx)
        let interfaces = try subnets(of: ports(of: router.id, tx).filter { $0.id != current?.id }, tx)
        try checkOverlap(tx.all(Subnets.self, "network_id = ?", networkID), with: interfaces, of: router)
        if let current, isSameNetwork {
            var port = current
            port.fixedIPs = try Allocations(tx).assign(requested, to: port, previous: current.fixedIPs)
            try tx.save(Ports.self, port, over: current)
        } else {
            router.gatewayPortID = try Ports.createManaged(
                DeviceOwner.gateway, device: router.id.text, on: networkID, project: "", fixedIPs: requested, tx
            ).id
        }
    }

    /// Whether a port's addresses are just those that a request asks for, in any order.
    private static func satisfies(_ addresses: [FixedIP], _ requests: [IPRequest]) -> Bool {
        var rest = addresses
        // Named addresses first, so that a request for any address of a subnet cannot take their place.
        for request in requests.sorted(by: { $0.ipAddress != nil && $1.ipAddress == nil }) {
            let subnet = request.subnetID
            let address = request.ipAddress
            let match = rest.firstIndex {
                subnet ?? $0.subnetID == $0.subnetID && address ?? $0.ipAddress == $0.ipAddress
            }
            guard let match, subnet != nil || address != nil else { return false }
            rest.remove(at: match)
        }
        return rest.isEmpty
    }

    /// Throws unless the caller may use a network as an external one.
    static func requireExternal(_ id: NetworkID, _ tx: Transaction) throws {
        let network = try tx.visible(Networks.self, id)
        let granted = "object_id = ? AND target_tenant IN ('*', ?) AND action = ?"
        guard network.isExternal,
            try tx.owns(network)
                || tx.count("rbac_policy", granted, id, tx.project, RBACPolicies.Action.external.rawValue) > 0
        else { throw Fault.badRequest("Network \(id) is not a valid external network.") }
    }
}

/// The request of `add_extraroutes` and `remove_extraroutes`.
struct ExtraRoutes: Document {
    static let envelope: Envelope = "router"
    static let unknownMembers: UnknownMembers? = .ignored

    @Field(.routeList) var routes: [SubnetView.HostRoute]
}

/// The interface that a router has got or lost.
struct RouterInterfaceView: Document {
    @Field var id: RouterID
    var projectID = ""
    var tenantID = ""
    @Field var portID: PortID
    @Field var networkID: NetworkID
    var subnetID: SubnetID?
    var subnetIDs: [SubnetID] = []
}

extension RouterInterfaceView {
    fileprivate init(_ port: PortView, with addresses: [FixedIP], of router: RouterView) {
        self.init()
        id = router.id
        projectID = port.projectID
        tenantID = port.projectID
        portID = port.id
        networkID = port.networkID
        subnetIDs = addresses.map(\.subnetID)
        subnetID = subnetIDs.first
    }
}
