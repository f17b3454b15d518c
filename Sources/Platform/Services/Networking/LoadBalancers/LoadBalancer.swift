import Addressing
import JSON
import PlatformKit
import SQL
import ServiceAPI

/// A virtual address whose connections OVN spreads over members or over HAProxy processes, without a guest.
struct LoadBalancer: OctaviaResource {
    /// The names of Octavia's drivers.
    enum Provider: String, NeutronChoice {
        case ovn, amphora, amphorav2, octavia

        /// Members then see the load balancer's address for all listeners, as the users of these names expect.
        var alwaysProxies: Bool { self != .ovn }
    }

    /// Also by the features that are left out.
    struct Filters: Query {
        @Field(.inline) var times: TimeFilters
        var flavorID: [String] = []
        var availabilityZone: [String] = []
        var vipQosPolicyID: [String] = []
        var additionalVIPs: [String] = []
        var vipSgIDs: [String] = []
    }

    static let name = "loadbalancer"
    static let title = "LoadBalancer"
    /// Of one load balancer; also the limit for its pools.
    static let maxListeners = 100

    @Field(.assignedID) var id: ResourceID<LoadBalancer>
    @Field(.inline) var basics: OctaviaAttributes
    @Field([.ignoresNull, .fixed]) var provider = Provider.ovn
    @Field([.derived, .ignoresNull, .fixed]) var vipAddress: IPAddress
    @Field([.canonicalID, .derived, .ignoresNull, .fixed]) var vipPortID: PortID
    @Field([.canonicalID, .derived, .ignoresNull, .fixed]) var vipSubnetID: SubnetID
    @Field([.canonicalID, .derived, .ignoresNull, .fixed]) var vipNetworkID: NetworkID
    @Field var ownsPort = false
    /// Rises with every change that its HAProxy processes must get.
    @Field var serial = 1
    @Field(["listeners", .nestedRequest, .entries(upTo: maxListeners)]) var requestedListeners: [Listener] = []
    @Field(["pools", .nestedRequest, .entries(upTo: maxListeners)]) var requestedPools: [Pool] = []
    @Field(.computed) var listeners: [Child<Listener>] = []
    @Field(.computed) var pools: [Child<Pool>] = []
    @Field(.computed) var vipVnicType = PortBindingView.VNICType.normal
    // Features of Octavia's that are left out.
    @Field([.unstored, .writable]) var flavorID: Null
    @Field([.unstored, .writable]) var availabilityZone: Null
    @Field([.unstored, .writable]) var vipQosPolicyID: Null
    @Field([.unstored, .only([]), .writable]) var additionalVIPs: [EmptyDocument] = []
    @Field([.unstored, .only([]), .writable]) var vipSgIDs: [SecurityGroupID] = []

    var requestedCertificates: [CertificateReference] {
        requestedListeners.flatMap(\.requestedCertificates) + requestedPools.flatMap(\.requestedCertificates)
    }

    static func prepare(_ balancer: inout LoadBalancer, _ tx: Transaction) throws {
        balancer.ownsPort = !balancer.$vipPortID.isGiven
        let port = try balancer.ownsPort ? createPort(for: balancer, tx) : freePort(balancer.vipPortID, tx)
        let subnet = balancer.$vipSubnetID.ifGiven
        let address = balancer.$vipAddress.ifGiven
        let fixed = port.fixedIPs.first {
            [nil, $0.subnetID].contains(subnet) && [nil, $0.ipAddress].contains(address)
        }
        guard let fixed, [nil, port.networkID].contains(balancer.$vipNetworkID.ifGiven) else {
            throw Fault.invalid(
                "The VIP's network, subnet, address and port do not belong together, or have no address.")
        }
        balancer.vipPortID = port.id
        balancer.vipNetworkID = port.networkID
        balancer.vipSubnetID = fixed.subnetID
        balancer.vipAddress = fixed.ipAddress
    }

    /// Creates what the request has nested in it.
    static func created(_ balancer: LoadBalancer, _ tx: Transaction) throws {
        for pool in balancer.requestedPools { try tx.create(Pool.self, pool) { $0.loadbalancerID = balancer.id } }
        for listener in balancer.requestedListeners {
            try tx.create(Listener.self, listener) { $0.loadbalancerID = balancer.id }
        }
    }

    static func delete(_ balancer: LoadBalancer, _ tx: Transaction) throws {
        try tx.deleteAll(Listener.self, "loadbalancer_id = ?", balancer.id)
        try tx.deleteAll(Pool.self, "loadbalancer_id = ?", balancer.id)
        guard balancer.ownsPort else { return }
        // A port cannot be deleted while a load balancer names it.
        try tx.set(Self.self, balancer) { $0.vipPortID = .blank }
        try tx.elevated.delete(Ports.self, tx.get(Ports.self, balancer.vipPortID))
    }

    static func complete(_ balancer: inout LoadBalancer, _ tx: Transaction) throws {
        balancer.listeners = try Listener.children(by: "loadbalancer_id", balancer.id, tx)
        balancer.pools = try Pool.children(by: "loadbalancer_id", balancer.id, tx)
    }

    static func conditions(_ filters: Filters, _ tx: Transaction) -> [Condition?] {
        filters.times.conditions + [
            matching(constant: nil, filters.flavorID + filters.availabilityZone + filters.vipQosPolicyID),
            matching(constant: "[]", filters.additionalVIPs), matching(constant: "[]", filters.vipSgIDs),
        ]
    }

    static func invalidate(_ balancer: LoadBalancer, _ tx: Transaction) throws {
        try markChanged(balancer.id, tx)
        try tx.markPending(.port, [balancer.vipPortID])
        try tx.markPending(.floatingIP, tx.texts("SELECT id FROM floatingip WHERE port_id = ?", balancer.vipPortID))
    }

    /// Marks the load balancers that a router may carry, when one of its ports changes.
    static func invalidate(near routerPort: PortView, _ tx: Transaction) throws {
        let networks = try tx.texts("SELECT network_id FROM port WHERE device_id = ?", routerPort.deviceID)
        try tx.locks.require(networks.map { Lock.network(NetworkID($0)) })
        let ids = try tx.texts(
            """
            SELECT id FROM loadbalancer WHERE vip_network_id = ?
            OR vip_network_id IN (SELECT network_id FROM port WHERE device_id = ?)
            """, routerPort.networkID, routerPort.deviceID)
        try tx.markPending(.loadBalancer, ids)
    }

    /// It is `ACTIVE` again once OVN and its HAProxy processes have the change.
    static func markChanged(_ id: ID, _ tx: Transaction) throws {
        guard tx.changedBalancers.insert(id) else { return }
        try tx.lock(Self.self, id)
        try tx.markPending(.loadBalancer, [id])
        try tx.rows.run("UPDATE loadbalancer SET serial = serial + 1 WHERE id = ?", [id.sql])
        try tx.rows.run(
            """
            UPDATE loadbalancer SET provisioning_status = 'PENDING_UPDATE'
            WHERE id = ? AND provisioning_status IN ('ACTIVE', 'ERROR')
            """, [id.sql])
    }

    /// They take the id of a load balancer that OVN refuses, and end the wait for it and for its new parts.
    static let failureStatements =
        ["UPDATE loadbalancer SET provisioning_status = 'ERROR' WHERE id = ? AND provisioning_status <> 'ERROR'"]
        + ["listener", "pool", "member", "healthmonitor", "l7policy", "l7rule"].map {
            "UPDATE \($0) SET provisioning_status = 'ERROR' WHERE loadbalancer_id = ? AND provisioning_status = 'PENDING_CREATE'"
        }

    private static func freePort(_ id: PortID, _ tx: Transaction) throws -> PortView {
        let port = try tx.owned(Ports.self, id)
        guard port.isFree,
            try tx.count("loadbalancer", "vip_port_id = ?", id) == 0
        else { throw Fault.conflict("Port \(id) is in use by another device.") }
        return port
    }

    private static func createPort(for balancer: LoadBalancer, _ tx: Transaction) throws -> PortView {
        let subnet = try balancer.$vipSubnetID.ifGiven.map { try tx.visible(Subnets.self, $0) }
        guard let network = subnet?.networkID ?? balancer.$vipNetworkID.ifGiven else {
            throw Fault.invalid("VIP must contain one of: vip_port_id, vip_network_id, vip_subnet_id.")
        }
        let home = try tx.visible(Networks.self, network)
        guard
            try tx.isAdmin || home.projectID == balancer.projectID
                || RBACPolicies.isShared(network, with: balancer.projectID, tx)
        else {
            throw Fault(
                403,
                "Network \(network) is neither the project's nor shared with it. Put the load balancer on a subnet of "
                    + "the project, and give its vip_port_id a floating IP.")
        }
        var port = PortView()
        port.name = "ovn-lb-vip-\(balancer.id)"
        port.networkID = network
        port.projectID = balancer.projectID
        port.deviceOwner = DeviceOwner.loadBalancer
        port.deviceID = "lb-\(balancer.id)"
        port.securityGroups = []
        if subnet != nil || balancer.$vipAddress.isGiven {
            port.requestedIPs = [PortView.IPRequest(subnetID: subnet?.id, ipAddress: balancer.$vipAddress.ifGiven)]
        }
        return try tx.create(Ports.self, port)
    }
}
