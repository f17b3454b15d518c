package import JSON
package import PlatformKit

/// A resource of the networking service.
package protocol NetworkResource: Decodable, Sendable {
    /// Its member in requests and responses. The plural, with hyphens, is its path.
    static var name: String { get }
    var id: String { get }
}

/// Refusals of the networking service.
package enum NetworkFault {
    package static let overQuota = FaultCode("networking.OverQuota")
    package static let ruleExists = FaultCode("networking.SecurityGroupRuleExists")

    /// The code of an error that has this type in Neutron.
    package static func code(of type: String) -> FaultCode { FaultCode("networking.\(type)") }
}

/// A network, as other services see it.
package struct NetworkView: NetworkResource {
    private enum CodingKeys: String, CodingKey {
        case id, name, projectID, mtu, subnets, shared, adminStateUp, portSecurityEnabled
        case hasExternalDHCP = "external_dhcp"
        case isExternal = "router:external"
    }

    package static let name = "network"

    package let id, name, projectID: String
    package let mtu: Int
    package let subnets: [String]
    package let shared, isExternal, adminStateUp, portSecurityEnabled: Bool
    /// Whether its guests get their addresses from outside the cloud. `nil` from a release up to 0.11.
    package let hasExternalDHCP: Bool?
}

/// A subnet, as other services see it.
package struct SubnetView: NetworkResource {
    /// A route that guests are given.
    package struct HostRoute: Decodable, Sendable {
        package let destination, nexthop: String
    }

    private enum CodingKeys: String, CodingKey {
        case id, networkID, cidr, gatewayIP, enableDHCP, dnsNameservers, hostRoutes
        case ipv6AddressMode = "ipv6_address_mode"
    }

    package static let name = "subnet"

    package let id, networkID, cidr: String
    package let gatewayIP, ipv6AddressMode: String?
    package let enableDHCP: Bool
    package let dnsNameservers: [String]
    package let hostRoutes: [HostRoute]
}

/// A port, as other services see it.
package struct PortView: NetworkResource {
    package enum Status: String, StoredValue {
        case active = "ACTIVE"
        case down = "DOWN"
        case build = "BUILD"
        case error = "ERROR"
    }

    /// One of its addresses.
    package struct FixedIP: StoredValue, Equatable {
        package let subnetID, ipAddress: String
    }

    /// The trunk whose parent the port is.
    package struct Trunk: Decodable, Sendable {
        package let trunkID: String
    }

    private enum CodingKeys: String, CodingKey {
        case id, name, projectID, networkID, macAddress, deviceID, deviceOwner, dnsName, status, adminStateUp
        case description, portSecurityEnabled, securityGroups, trunkDetails, observedAddress
        case fixedIPs = "fixed_ips"
        case host = "binding:host_id"
        case profile = "binding:profile"
    }

    package static let name = "port"

    package let id, name, description, projectID, networkID, macAddress, deviceID, deviceOwner, dnsName: String
    package let status: Status
    package let adminStateUp, portSecurityEnabled: Bool
    package let fixedIPs: [FixedIP]
    package let securityGroups: [String]
    /// Only administrators and services see it. Empty while the port is unbound.
    package let host: String?
    package let profile: JSONValue?
    package let trunkDetails: Trunk?
    /// On a network with external DHCP: what the guest was last seen with. The guest can choose it.
    package let observedAddress: String?

    package var addresses: [String] { fixedIPs.map(\.ipAddress) }
}

/// A floating IP, as other services see it.
package struct FloatingIPView: NetworkResource {
    private enum CodingKeys: String, CodingKey {
        case id, floatingNetworkID, portID, portForwardings
        case address = "floating_ip_address"
        case fixedAddress = "fixed_ip_address"
    }

    package static let name = "floatingip"

    package let id, address, floatingNetworkID: String
    package let portID, fixedAddress: String?
    package let portForwardings: [PortForwardingView]
}

/// A security group, as other services see it.
package struct SecurityGroupView: NetworkResource {
    package static let name = "security_group"

    package let id, name, description, projectID: String
    package let securityGroupRules: [SecurityGroupRuleView]
}

/// A rule of a security group, as other services see it.
package struct SecurityGroupRuleView: NetworkResource {
    package enum Direction: String, StoredValue { case ingress, egress }

    private enum CodingKeys: String, CodingKey {
        case id, description, securityGroupID, direction, `protocol`, remoteGroupID, portRangeMin, portRangeMax
        case remotePrefix = "remote_ip_prefix"
    }

    package static let name = "security_group_rule"

    package let id, description, securityGroupID: String
    package let direction: Direction
    /// A name or a number.
    package let `protocol`: JSONValue?
    package let remoteGroupID, remotePrefix: String?
    package let portRangeMin, portRangeMax: Int?
}
