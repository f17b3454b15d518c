import PlatformKit

/// A router, as other services see it.
package struct RouterView: NetworkResource {
    /// Its connection to an external network.
    package struct Gateway: Decodable, Sendable {
        private enum CodingKeys: String, CodingKey {
            case networkID, enableSnat
            case fixedIPs = "external_fixed_ips"
        }

        package let networkID: String
        package let enableSnat: Bool
        package let fixedIPs: [PortView.FixedIP]
    }

    package static let name = "router"

    package let id: String
    package let externalGatewayInfo: Gateway?
}

/// One port of a floating IP that leads to an internal address.
package struct PortForwardingView: Decodable, Sendable {
    private enum CodingKeys: String, ExactKey {
        case id
        case portID = "internal_port_id"
        case address = "internal_ip_address"
    }

    package let id, portID, address: String
}

/// How far the changes of a load balancer, or of one of its parts, have got.
package struct ProvisioningView: Decodable, Sendable {
    /// Octavia's `provisioning_status`.
    package enum Status: String, StoredValue {
        case active = "ACTIVE"
        case pendingCreate = "PENDING_CREATE"
        case pendingUpdate = "PENDING_UPDATE"
        case error = "ERROR"
    }

    package let provisioningStatus: Status
}
