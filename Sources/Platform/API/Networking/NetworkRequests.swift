package import JSON
import PlatformKit

/// The fields with which a resource of the networking service is created or changed. Those that are `nil` are left out.
package protocol NetworkFields: Encodable, Sendable {
    associatedtype View: NetworkResource
}

/// The fields of a port.
package struct PortFields: NetworkFields {
    package typealias View = PortView

    /// A particular address, or any of a subnet.
    package struct FixedIP: Encodable, Sendable {
        private let subnetID, ipAddress: String?

        package init(subnetID: String? = nil, ipAddress: String? = nil) {
            self.subnetID = subnetID
            self.ipAddress = ipAddress
        }

        package init(_ existing: PortView.FixedIP) {
            self.init(subnetID: existing.subnetID, ipAddress: existing.ipAddress)
        }
    }

    private enum CodingKeys: String, CodingKey {
        case name, description, networkID, projectID, deviceID, deviceOwner, dnsName, securityGroups
        case portSecurityEnabled
        case fixedIPs = "fixed_ips"
        case host = "binding:host_id"
        case profile = "binding:profile"
    }

    package var name, description, networkID, projectID, deviceID, deviceOwner, host, dnsName: String?
    package var portSecurityEnabled: Bool?
    package var fixedIPs: [FixedIP]?
    package var profile: JSONValue?
    package var securityGroups: [String]?

    package init(
        deviceID: String? = nil, deviceOwner: String? = nil, host: String? = nil, fixedIPs: [FixedIP]? = nil,
        securityGroups: [String]? = nil
    ) {
        self.deviceID = deviceID
        self.deviceOwner = deviceOwner
        self.host = host
        self.fixedIPs = fixedIPs
        self.securityGroups = securityGroups
    }
}

/// The fields of a floating IP.
package struct FloatingIPFields: NetworkFields {
    package typealias View = FloatingIPView

    private enum CodingKeys: String, CodingKey {
        case floatingNetworkID, portID, description
        case fixedAddress = "fixed_ip_address"
    }

    private var floatingNetworkID, fixedAddress, description: String?
    /// Null takes the address away from its port.
    private var portID: JSONValue?

    /// A new address from a network.
    package init(networkID: String, portID: String? = nil, description: String? = nil) {
        floatingNetworkID = networkID
        self.portID = portID.map { .string($0) }
        self.description = description
    }

    /// Gives the address to a port, or to none.
    package init(portID: String?, fixedAddress: String? = nil) {
        self.portID = JSONValue(portID)
        self.fixedAddress = fixedAddress
    }
}

/// A new security group.
package struct SecurityGroupFields: NetworkFields {
    package typealias View = SecurityGroupView

    private let name, description: String

    package init(name: String, description: String) { (self.name, self.description) = (name, description) }
}

/// A new rule that admits incoming packets.
package struct IngressRuleFields: NetworkFields {
    package typealias View = SecurityGroupRuleView

    private enum CodingKeys: String, CodingKey {
        case securityGroupID, direction, ethertype, `protocol`, remoteGroupID, portRangeMin, portRangeMax
        case description
        case remotePrefix = "remote_ip_prefix"
    }

    private let securityGroupID, ethertype: String
    private let direction = SecurityGroupRuleView.Direction.ingress
    private let remotePrefix: String?
    package var `protocol`, remoteGroupID, description: String?
    package var portRangeMin, portRangeMax: Int?

    package init(groupID: String, remotePrefix: String?) {
        securityGroupID = groupID
        self.remotePrefix = remotePrefix
        ethertype = remotePrefix?.contains(":") == true ? "IPv6" : "IPv4"
    }
}
