import Addressing
import HAProxy
import JSON
import PlatformKit
import SQL
import ServiceAPI

/// An address and port behind a pool.
struct Member: LoadBalancerPart {
    /// The two addresses as requests have written them.
    struct Spellings: Document {
        @Field(.omitsUnset) var address: String?
        @Field(.omitsUnset) var monitorAddress: String?
    }

    /// Also by the feature that is left out.
    struct Filters: Query {
        @Field(.inline) var part: PartFilters
        @Field(.each(.lowercased)) var requestSriov: [String] = []
    }

    static let name = "member"
    static let title = "Member"
    static let maxPerPool = 1000
    /// Unspecified, loopback, link-local and multicast addresses.
    private static let unusable = [
        "0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4", "::/127", "fe80::/10", "ff00::/8",
    ].compactMap { IPPrefix($0) }

    @Field(.assignedID) var id: ResourceID<Member>
    @Field(.inline) var basics: OctaviaAttributes
    @Field var loadbalancerID: ResourceID<LoadBalancer>
    @Field var poolID: ResourceID<Pool>
    @Field(.fixed) var address: SpelledAddress
    @Field([.portNumber, .fixed]) var protocolPort: Int
    @Field([.canonicalID, .fixed]) var subnetID: SubnetID?
    /// The request has named no subnet, so responses name none: clients would take that for a change.
    @Field var isSubnetInferred = false
    /// 0 takes no new connections.
    @Field([.range(0...256, resetTo: 1), .writable]) var weight = 1
    @Field([.nullIsFalse, .writable]) var backup = false
    @Field([.emptyIsNil, .writable]) var monitorAddress: SpelledAddress?
    @Field([.reads(0, as: .null), .portNumber, .writable]) var monitorPort: Int?
    @Field var spellings = Spellings()
    @Field([.unstored, .only(false), .writable]) var requestSriov = false
    @Field(.computed) var vnicType = PortBindingView.VNICType.normal

    /// As in `10.0.0.5:80`. No two members of a pool have the same.
    var endpoint: String { address.ip.with(port: protocolPort) }
    var hasOwnProbeTarget: Bool { monitorAddress != nil || monitorPort != nil }
    var requestedSubnet: SubnetID? { isSubnetInferred ? nil : subnetID }

    static func prepare(_ member: inout Member, _ tx: Transaction) throws {
        let pool = try tx.get(Pool.self, member.poolID)
        let balancer = try member.join(pool.loadbalancerID, tx)
        try member.settleAddresses()
        let address = member.address.ip
        guard pool.protocol != .udp || address.version == balancer.vipAddress.version
        else { throw Fault.invalid("A member of a UDP pool must have the IP version of the load balancer's address.") }
        try settleSubnet(of: &member, near: balancer, tx)
        guard try tx.count("member", "pool_id = ?", pool.id) < maxPerPool else {
            throw Fault.conflict("A pool has at most \(maxPerPool) members.")
        }
        let same = "pool_id = ? AND address = ? AND protocol_port = \(member.protocolPort)"
        guard try tx.count("member", same, pool.id, address.description) == 0 else {
            throw Fault.conflict("The pool already has a member with this address and protocol_port.")
        }
        let listeners = try tx.count("listener", "loadbalancer_id = ? AND default_pool_id = ?", balancer.id, pool.id)
        try SizeLimits.requireRoom(forBackends: listeners, in: balancer.id, tx)
    }

    static func update(_ member: inout Member, from old: Member, _ tx: Transaction) throws {
        try member.settleAddresses()
    }

    /// Checks the addresses that a request names, and keeps their spellings.
    private mutating func settleAddresses() throws {
        for case let named? in [$address.ifGiven, $monitorAddress.isGiven ? monitorAddress : nil]
        where Self.unusable.contains(where: { $0.contains(named.ip) }) {
            throw Fault.invalid("A member's address cannot be link-local, loopback, multicast or unspecified.")
        }
        if $address.isGiven { spellings.address = address.spelling }
        if $monitorAddress.isGiven { spellings.monitorAddress = monitorAddress?.spelling }
    }

    static func created(_ member: Member, _ tx: Transaction) throws {
        try HealthMonitor.settleSource(in: member.subnetID, tx)
    }

    static func delete(_ member: Member, _ tx: Transaction) throws {
        try HealthMonitor.settleSource(in: member.subnetID, without: member.id.text, tx)
    }

    static func complete(_ member: inout Member, _ tx: Transaction) {
        if let spelling = member.spellings.address { member.address.spelling = spelling }
        if let spelling = member.spellings.monitorAddress { member.monitorAddress?.spelling = spelling }
        member.subnetID = member.requestedSubnet
    }

    static func conditions(_ filters: Filters, _ tx: Transaction) -> [Condition?] {
        filters.part.conditions + [matching(constant: "false", filters.requestSriov)]
    }

    /// Members are matched by address and port.
    static func replace(in pool: Pool, with requests: [Member], keepingOthers: Bool, _ tx: Transaction) throws {
        let wanted = Set(requests.map(\.endpoint))
        guard wanted.count == requests.count else {
            throw Fault.invalid("The request lists a member's address and protocol_port twice.")
        }
        var present: [String: Member] = [:]
        for member in try tx.all(Self.self, "pool_id = ?", pool.id) {
            if keepingOthers || wanted.contains(member.endpoint) {
                present[member.endpoint] = member
            } else {
                try tx.delete(Self.self, member)
            }
        }
        for request in requests {
            if let member = present[request.endpoint] {
                try overwrite(member, with: request, tx)
            } else {
                try tx.create(Self.self, request) { $0.poolID = pool.id }
            }
        }
    }

    /// As in Octavia, a batch resets the settings that it leaves out, and can change the subnet.
    private static func overwrite(_ old: Member, with request: Member, _ tx: Transaction) throws {
        var changes = Member()
        changes.basics = request.basics
        changes.basics.projectID = old.projectID
        changes.basics.adminStateUp = request.isEnabled
        changes.weight = request.weight
        changes.backup = request.backup
        changes.monitorAddress = request.monitorAddress
        changes.monitorPort = request.monitorPort
        let updated = try tx.update(Self.self, old, changes)
        guard request.$subnetID.isGiven, request.subnetID != old.requestedSubnet else { return }
        let moved = try tx.set(Self.self, updated) { member in
            member.subnetID = request.subnetID
            try settleSubnet(of: &member, near: tx.get(LoadBalancer.self, old.loadbalancerID), tx)
        }
        for state in [old, moved] { try HealthMonitor.settleSource(in: state.subnetID, tx) }
    }

    /// Checks the subnet that a request names. Without one, the member is in the caller's subnet that has its address,
    /// on the VIP's network or else behind one of that network's routers.
    private static func settleSubnet(of member: inout Member, near balancer: LoadBalancer, _ tx: Transaction) throws {
        member.isSubnetInferred = member.subnetID == nil
        if let id = member.subnetID {
            _ = try tx.visible(Subnets.self, id)
            return
        }
        let address = member.address.ip
        let network = balancer.vipNetworkID.sql
        func subnets(_ condition: String, _ values: [SQLValue]) throws -> [SQLRow] {
            try tx.select(
                "SELECT id, project_id, cidr FROM subnet WHERE \(condition) ORDER BY created_at, id", values
            )
            .filter { row in row.text("cidr").flatMap { IPPrefix($0) }?.contains(address) == true }
        }
        let routed = """
            id IN (SELECT subnet_id FROM allocation JOIN port ON port.id = port_id WHERE device_owner IN (?1, ?2)
                AND device_id IN (SELECT device_id FROM port WHERE device_owner = ?1 AND network_id = ?3))
            """
        var found = try subnets("network_id = ?", [network])
        if found.isEmpty {
            found = try subnets(routed, [.text(DeviceOwner.interface), .text(DeviceOwner.gateway), network])
                .filter { tx.isAdmin || $0.text("project_id") == tx.project }
        }
        member.subnetID = try found.first?.text("id").flatMap { try tx.find(Subnets.self, SubnetID($0))?.id }
    }
}
