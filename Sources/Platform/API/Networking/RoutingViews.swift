package import Addressing
package import PlatformKit

/// A router between subnets, with an optional gateway to an external network.
package struct RouterView: NetworkResource {
    /// Its connection to an external network.
    package struct Gateway: Document {
        @Field package var networkID: NetworkID
        package var enableSnat = true
        @Field("external_fixed_ips") package var fixedIPs: [PortView.FixedIP] = []

        package init() {}
    }

    /// Sets the gateway, or removes it if nothing is named.
    package struct GatewayRequest: Document {
        @Field(.canonicalID) package var networkID: NetworkID?
        package var enableSnat: Bool?
        @Field(["external_fixed_ips", .maxCount(16)]) package var fixedIPs: [PortView.IPRequest]?

        package init() {}

        package init(networkID: NetworkID, enableSnat: Bool? = nil) {
            self.init()
            self.networkID = networkID
            self.enableSnat = enableSnat
        }
    }

    package static let name = "router"

    @Field(.assignedID) package var id: RouterID
    @Field(.inline) package var common: StandardAttributes
    @Field([.text, .writable]) package var name = ""
    @Field(.writable) package var adminStateUp = true
    @Field(.readOnly) package var status = NetworkStatus.active
    @Field([.routeList, .writable]) package var routes: [SubnetView.HostRoute] = []
    @Field(["external_gateway_info", .transient]) package var requestedGateway: GatewayRequest?
    @Field(.computed) package var externalGatewayInfo: Gateway?
    @Field([.entries(upTo: 1), .fixed]) package var availabilityZoneHints: [NetworkZone] = []
    @Field(.computed) package var availabilityZones = [NetworkZone.nova]
    @Field package var gatewayPortID: PortID?
    @Field package var enableSnat = true

    package init() {}
}

/// Names an interface of a router by its subnet or its port.
package struct RouterInterfaceRequest: Document {
    @Field(.canonicalID) package var subnetID: SubnetID?
    @Field(.canonicalID) package var portID: PortID?

    package init() {}
}

/// An address on an external network that a router translates to a port's.
package struct FloatingIPView: NetworkResource {
    /// The port that it leads to.
    package struct PortDetails: Document {
        @Field package var name: String
        @Field package var networkID: NetworkID
        @Field package var macAddress: MACAddress
        @Field package var adminStateUp: Bool
        @Field package var status: NetworkStatus
        @Field package var deviceID: String
        @Field package var deviceOwner: String

        package init() {}

        package init(of port: PortView) {
            self.init()
            name = port.name
            networkID = port.networkID
            macAddress = port.macAddress
            adminStateUp = port.adminStateUp
            status = port.status
            deviceID = port.deviceID
            deviceOwner = port.deviceOwner
        }
    }

    package static let name = "floatingip"

    @Field(.assignedID) package var id: FloatingIPID
    @Field(.inline) package var common: StandardAttributes
    @Field(.readOnly) package var status = NetworkStatus.down
    @Field([.canonicalID, .writable]) package var qosPolicyID: QoSPolicyID?
    @Field([.canonicalID, .fixed]) package var floatingNetworkID: NetworkID
    @Field(["floating_ip_address", .derived, .ignoresNull, .fixed, .admin]) package var address: IPAddress
    @Field([.canonicalID, .fixed, .transient]) package var subnetID: SubnetID?
    @Field([.canonicalID, .writable]) package var portID: PortID?
    @Field(["fixed_ip_address", .writable]) package var fixedAddress: IPAddress?
    @Field(.assignedID) package var routerID: RouterID?
    // There is no external DNS service to publish a name to, so only empty ones are accepted.
    @Field([.oneOf([""]), .fixed]) package var dnsName = ""
    @Field([.oneOf([""]), .fixed]) package var dnsDomain = ""
    /// Holds the address on the external network.
    @Field(.derived) package var floatingPortID: PortID
    @Field(.computed) package var portDetails: PortDetails?
    @Field(.computed) package var portForwardings: [PortForwardingView] = []

    package init() {}
}

/// A TCP or UDP port of a floating IP, or a range of them, that leads to an internal address.
package struct PortForwardingView: NetworkResource {
    /// The protocols that can be forwarded.
    package enum Transport: String, NeutronChoice { case tcp, udp }

    package static let name = "port_forwarding"

    @Field(.assignedID) package var id: PortForwardingID
    @Field(.inline) package var common: StandardAttributes
    @Field(["floatingip_id", .derived]) package var floatingIPID: FloatingIPID
    @Field(.writable) package var `protocol` = Transport.tcp
    // A row has the first port and, for a range, the last. A view has no single port for a range.
    @Field([.portNumber, .writable]) package var externalPort: Int?
    @Field package var externalLast: Int?
    @Field([.shortTextOrInteger, .unstored, .writable]) package var externalPortRange: String?
    @Field([.portNumber, .writable]) package var internalPort: Int?
    @Field package var internalLast: Int?
    @Field([.shortTextOrInteger, .unstored, .writable]) package var internalPortRange: String?
    @Field(["internal_port_id", .canonicalID, .writable]) package var portID: PortID
    @Field(["internal_ip_address", .writable]) package var address: IPAddress

    package init() {}
}

/// How far the changes of a load balancer, or of one of its parts, have got.
package struct ProvisioningView: Document {
    /// Octavia's `provisioning_status`.
    package enum Status: String, FieldChoice {
        case active = "ACTIVE"
        case pendingCreate = "PENDING_CREATE"
        case pendingUpdate = "PENDING_UPDATE"
        case error = "ERROR"
    }

    @Field package var provisioningStatus: Status

    package init() {}
}
