import Addressing
import PlatformKit
import ServiceAPI

/// A security group in Nova's format, which has only ingress rules.
struct ProxySecurityGroupView: Document {
    static let envelope: Envelope = "security_group"

    @Field var id: SecurityGroupID
    var name = ""
    var description = ""
    var tenantID = ""
    var rules: [ProxyRuleView] = []
}

/// One of those rules.
struct ProxyRuleView: Document {
    /// The group that it admits; empty if there is none.
    struct Group: Document {
        @Field(.omitsNil) var name: String?
        @Field(.omitsNil) var tenantID: String?
    }

    /// The addresses that it admits; empty if it names none.
    struct Range: Document {
        @Field(.omitsNil) var cidr: String?
    }

    static let envelope: Envelope = "security_group_rule"

    @Field var id: SecurityGroupRuleID
    @Field var parentGroupID: SecurityGroupID
    var ipProtocol: String?
    var fromPort = 0
    var toPort = 0
    var group = Group()
    var ipRange = Range()
}

/// Converts security groups to Nova's format.
struct SecurityGroupViews {
    let client: NetworkClient

    func group(_ group: SecurityGroupView) throws -> ProxySecurityGroupView {
        var view = ProxySecurityGroupView()
        view.id = group.id
        view.name = group.name
        view.description = group.description
        view.tenantID = group.projectID
        view.rules = try group.securityGroupRules.filter { $0.direction == .ingress }.map(rule)
        return view
    }

    func rule(_ rule: SecurityGroupRuleView) throws -> ProxyRuleView {
        let remote = try rule.remoteGroupID.flatMap { try client.find(SecurityGroupView.self, $0) }
        // As in Nova, a rule without ports has the whole range, or -1.
        let isOpen =
            ["tcp", "udp"].contains(rule.protocol?.lowercased()) && rule.portRangeMin == nil && rule.portRangeMax == nil
        var view = ProxyRuleView()
        view.id = rule.id
        view.parentGroupID = rule.securityGroupID
        view.ipProtocol = rule.protocol
        view.fromPort = isOpen ? 1 : rule.portRangeMin ?? -1
        view.toPort = isOpen ? 65535 : rule.portRangeMax ?? -1
        view.group.name = remote?.name
        view.group.tenantID = remote?.projectID
        view.ipRange.cidr = rule.remotePrefix
        return view
    }
}

/// A floating IP in Nova's format.
struct ProxyFloatingIPView: Document {
    static let envelope: Envelope = "floating_ip"

    @Field var id: FloatingIPID
    @Field var ip: IPAddress
    var fixedIP: IPAddress?
    var pool: String?
    /// The device of its port, which need not be a server.
    var instanceID: String?
}

extension ProxyFloatingIPView {
    init(_ address: FloatingIPView, _ client: NetworkClient) throws {
        self.init()
        id = address.id
        ip = address.address
        fixedIP = address.fixedAddress
        pool = try client.find(NetworkView.self, address.floatingNetworkID)?.name
        instanceID = try address.portID.flatMap { try client.find(PortView.self, $0) }?.deviceID
    }
}

/// An external network.
struct ProxyPoolView: Document {
    static let envelope: Envelope = "floating_ip_pool"

    var name = ""
}

/// A network in Nova's format.
struct ProxyNetworkView: Document {
    static let envelope: Envelope = "network"

    @Field var id: NetworkID
    var label = ""
    var cidr = Null()
}

extension ProxyNetworkView {
    init(_ network: NetworkView) {
        self.init()
        id = network.id
        label = network.name
    }
}
