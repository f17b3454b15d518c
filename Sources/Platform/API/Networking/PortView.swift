package import Addressing
package import JSON
package import PlatformKit

/// A connection to a network.
package struct PortView: NetworkResource {
    package static let name = "port"

    @Field(.assignedID) package var id: PortID
    @Field(.inline) package var common: StandardAttributes
    @Field([.text, .writable]) package var name = ""
    @Field(.writable) package var adminStateUp = true
    @Field(.readOnly) package var status = NetworkStatus.down
    @Field([.canonicalID, .writable]) package var qosPolicyID: QoSPolicyID?
    @Field([.canonicalID, .fixed]) package var networkID: NetworkID
    /// Null asks for a new one.
    @Field(["mac_address", .transient]) package var requestedMAC: MACAddress?
    @Field(.readOnly) package var macAddress: MACAddress
    @Field(["fixed_ips", .transient, .maxCount(64)]) package var requestedIPs: [IPRequest]?
    @Field(.readOnly) package var fixedIPs: [FixedIP] = []
    @Field([.text, .writable]) package var deviceID = ""
    @Field([.text, .writable]) package var deviceOwner = ""
    @Field([.entries(upTo: 64), .each(.canonicalID), .derived, .writable]) package var securityGroups: [SecurityGroupID]
    @Field([.derived, .writable]) package var portSecurityEnabled: Bool
    @Field([.entries(upTo: 10), .writable]) package var allowedAddressPairs: [AddressPair] = []
    @Field(["extra_dhcp_opts", .entries(upTo: 30), .writable]) package var dhcpOptions: [DHCPOption] = []
    @Field([.plainName, .writable]) package var dnsName = ""
    @Field([.plainName, .writable]) package var dnsDomain = ""
    /// A request unbinds the port with null or an empty string.
    @Field(["binding:host_id", .plainName, .admin, .adminView, .writable]) package var host: String? = ""
    @Field(["binding:profile", .reads(.null, as: [:]), .smallObject, .admin, .adminView, .writable])
    package var profile: JSONValue = [:]
    @Field(["binding:vnic_type", .writable]) package var vnicType = PortBindingView.VNICType.normal
    @Field(["binding:vif_type", .readOnly, .adminView]) package var vifType = PortBindingView.VIFType.unbound
    /// On a network with external DHCP: what the guest was last seen with. The guest can choose it.
    @Field([.readOnly, .omitsNil]) package var observedAddress: String?
    /// The destination of a migration.
    @Field package var inactiveHost: String?
    /// Of a parent port and of subports.
    @Field package var trunkID: TrunkID?
    @Field(["binding:vif_details", .computed, .adminView]) package var vifDetails: PortBindingView.Details
    @Field(.computed) package var qosNetworkPolicyID: QoSPolicyID?
    @Field(.computed) package var dnsAssignment: [DNSAssignment] = []
    @Field([.computed, .omitsNil]) package var trunkDetails: Trunk?

    package init() {}

    package var addresses: [String] { fixedIPs.map(\.ipAddress.description) }
    /// Empty while the port is unbound.
    package var boundHost: String { host ?? "" }
}

extension PortView {
    /// One of its addresses.
    package struct FixedIP: RowDocument, Hashable {
        @Field(.writable) package var subnetID: SubnetID
        @Field(.writable) package var ipAddress: IPAddress

        package init() {}

        package init(subnetID: SubnetID, ipAddress: IPAddress) {
            self.init()
            self.subnetID = subnetID
            self.ipAddress = ipAddress
        }

        /// Asks for this address again.
        package var request: IPRequest { IPRequest(subnetID: subnetID, ipAddress: ipAddress) }
    }

    /// A particular address, or any of a subnet.
    package struct IPRequest: Document, Equatable {
        @Field(.canonicalID) package var subnetID: SubnetID?
        package var ipAddress: IPAddress?

        package init() {}

        package init(subnetID: SubnetID? = nil, ipAddress: IPAddress? = nil) {
            self.init()
            self.subnetID = subnetID
            self.ipAddress = ipAddress
        }
    }

    /// Further source addresses that port security admits.
    package struct AddressPair: RowDocument, Hashable {
        @Field([.addressOrPrefix, .writable]) package var ipAddress: String
        /// A request may leave it out for the port's own.
        @Field(.writable) package var macAddress: MACAddress?

        package init() {}
    }

    /// An option that DHCP sends to this port alone.
    package struct DHCPOption: RowDocument {
        @Field(["opt_name", .maxLength(64), .writable]) package var name: String
        /// An update removes the option with null.
        @Field(["opt_value", .text, .writable]) package var value: String?
        @Field([.range(4...6), .ignoresNull, .writable]) package var ipVersion = 4

        package init() {}
    }

    /// The name of one of its addresses.
    package struct DNSAssignment: Document {
        package var hostname = ""
        package var ipAddress = ""
        package var fqdn = ""

        package init() {}
    }

    /// The trunk whose parent the port is.
    package struct Trunk: Document {
        @Field package var trunkID: TrunkID
        package var subPorts: [Subport] = []

        package init() {}
    }

    /// A port that a trunk carries as a VLAN. A request that removes it needs only the id.
    package struct Subport: RowDocument {
        @Field([.canonicalID, .writable]) package var portID: PortID
        @Field([.oneOf(["vlan"], ignoringCase: true), .writable]) package var segmentationType: String?
        @Field([.range(1...4094), .writable]) package var segmentationID: Int?
        /// Only the parent port's view has it.
        @Field([.computed, .omitsUnset]) package var macAddress: String?

        package init() {}
    }
}

/// One of a port's hosts.
package struct PortBindingView: Document {
    /// A binding is inactive on the destination of a migration.
    package enum Status: String, FieldChoice {
        case active = "ACTIVE"
        case inactive = "INACTIVE"
    }

    /// The kinds of interface that a guest can get.
    package enum VNICType: String, NeutronChoice { case normal }

    /// How the host plugs the port in.
    package enum VIFType: String, FieldChoice {
        case unbound, ovs
        case failed = "binding_failed"

        package var details: Details {
            self == .ovs ? Details(portFilter: true, connectivity: "l2", bridgeName: "br-int") : Details()
        }
    }

    /// Where the host plugs it in; empty unless the port is bound.
    package struct Details: Document {
        @Field(.omitsNil) package var portFilter: Bool?
        @Field(.omitsNil) package var connectivity: String?
        @Field(.omitsNil) package var bridgeName: String?

        package init() {}

        fileprivate init(portFilter: Bool, connectivity: String, bridgeName: String) {
            self.init()
            self.portFilter = portFilter
            self.connectivity = connectivity
            self.bridgeName = bridgeName
        }
    }

    package static let envelope: Envelope = "binding"

    @Field([.plainName, .ignoresNull]) package var host: String
    @Field(.ignoresNull) package var vnicType = VNICType.normal
    @Field([.smallObject, .ignoresNull]) package var profile: JSONValue = [:]
    @Field(.readOnly) package var status: Status
    @Field(.readOnly) package var vifType: VIFType
    @Field(.readOnly) package var vifDetails: Details

    package init() {}
}
