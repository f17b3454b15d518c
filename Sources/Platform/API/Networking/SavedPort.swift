package import Addressing
import JSON
package import PlatformKit

/// What deleting a port destroys or disconnects, apart from its security groups. Backups and the trash store it.
package struct SavedPort: Document {
    /// A floating IP that leads to the port.
    package struct FloatingIP: Document {
        @Field(.canonicalID) package var id: FloatingIPID
        @Field package var networkID: NetworkID
        @Field package var address: IPAddress
        @Field package var fixedAddress: IPAddress
        @Field(.text) package var description = ""
        @Field([.maxCount(50), .each(.text)]) package var tags: [String] = []
        package var qosPolicyID: QoSPolicyID?

        package init() {}
    }

    /// A port forwarding that leads to the port.
    package struct Forwarding: Document {
        @Field(.canonicalID) package var id: PortForwardingID
        @Field package var floatingID: FloatingIPID
        @Field package var fixedAddress: IPAddress
        package var transport = PortForwardingView.Transport.tcp
        /// Ranges such as `80:80`.
        @Field(.text) package var externalPorts = ""
        @Field(.text) package var internalPorts = ""
        @Field(.text) package var description = ""

        package init() {}
    }

    /// A member of a load balancer's pool that has one of the port's addresses.
    package struct PoolMember: Document {
        @Field(.canonicalID) package var id: String
        @Field package var poolID: String
        @Field package var address: IPAddress
        @Field(.portNumber) package var protocolPort: Int
        /// `nil` if the member's request named none.
        package var subnetID: SubnetID?
        @Field(.text) package var name = ""
        @Field([.maxCount(100), .each(.text)]) package var tags: [String] = []
        @Field(.range(0...256)) package var weight = 1
        package var isBackup = false
        package var isEnabled = true
        package var monitorAddress: IPAddress?
        @Field(.portNumber) package var monitorPort: Int?

        package init() {}
    }

    package static let envelope: Envelope = "saved_port"

    @Field(.canonicalID) package var id: PortID
    @Field package var macAddress: MACAddress
    @Field(.maxCount(64)) package var addresses: [IPAddress] = []
    @Field(.text) package var name = ""
    @Field(.text) package var description = ""
    @Field([.maxCount(50), .each(.text)]) package var tags: [String] = []
    package var isEnabled = true
    package var qosPolicyID: QoSPolicyID?
    @Field(.maxCount(10)) package var addressPairs: [PortView.AddressPair] = []
    @Field(.maxCount(30)) package var dhcpOptions: [PortView.DHCPOption] = []
    @Field(.text) package var dnsName = ""
    @Field(.text) package var dnsDomain = ""
    @Field(.maxCount(64)) package var floatingIPs: [FloatingIP] = []
    @Field(.maxCount(1000)) package var forwardings: [Forwarding] = []
    @Field(.maxCount(1000)) package var members: [PoolMember] = []

    package init() {}
}

/// Creates the ports of a restored server from saved ones: all of them, or none.
package struct PortRestoration: Document {
    /// One new port.
    package struct Port: Document {
        /// The saved port's, if that is free.
        @Field(.canonicalID) package var id: PortID
        @Field package var networkID: NetworkID
        @Field package var saved: SavedPort
        /// `nil` for the default group.
        @Field(.maxCount(64)) package var securityGroups: [SecurityGroupID]?
        /// `nil` for the network's setting.
        package var isSecured: Bool?
        /// The user's own choices, which take the place of the saved ones.
        package var macAddress: MACAddress?
        package var address: IPAddress?

        package init() {}
    }

    package static let envelope: Envelope = "restoration"

    @Field package var serverID: ServerID
    /// Whether the ports were saved in this cloud.
    package var isHome = false
    @Field(.maxCount(ServerLimits.maxInterfaces)) package var ports: [Port] = []
    /// What the user has been told cannot come back; any further loss is refused. With `nil`, nothing is changed.
    package var acceptedLosses: [String]?

    package init() {}
}

/// The outcome of a `PortRestoration`.
package struct PortRestorationView: Document {
    package static let envelope: Envelope = "restoration"

    /// A sentence for each thing that does not come back.
    package var losses: [String] = []

    package init() {}
}

extension NetworkClient {
    /// `nil` if the port is gone.
    package func saved(_ port: PortID) throws -> SavedPort? {
        try unlessMissing { try send("GET", ["saved-ports", port.text]).view(SavedPort.self) }
    }

    /// Returns the losses. Safe to repeat.
    @discardableResult
    package func restore(_ request: PortRestoration) throws -> [String] {
        try send("POST", ["saved-ports", "restore"], body: ["restoration": request.stored])
            .view(PortRestorationView.self).losses
    }
}
