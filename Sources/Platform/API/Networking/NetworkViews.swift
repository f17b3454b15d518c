package import Addressing
import JSON
package import PlatformKit

/// A layer-2 network.
package struct NetworkView: NetworkResource {
    /// How its frames travel between hosts. Go clients send an empty string or zero for what they leave out.
    package struct Segment: RowDocument, Equatable {
        @Field(["provider:network_type", .emptyIsNil, .writable]) package var type: SegmentType?
        @Field(["provider:physical_network", .emptyIsNil, .maxLength(64), .word(or: "-_"), .writable])
        package var physicalNetwork: String?
        @Field(["provider:segmentation_id", .reads(0, as: .null), .range(1...0xFFFF_FFFF), .writable])
        package var id: Int?

        package init() {}
    }

    /// A kind of tunnel or physical network.
    package enum SegmentType: String, NeutronChoice { case geneve, vlan, flat, gre }

    package static let name = "network"
    package static let mtuRange = 68...9216

    @Field(.assignedID) package var id: NetworkID
    @Field(.inline) package var common: StandardAttributes
    @Field([.text, .writable]) package var name = ""
    @Field(.writable) package var adminStateUp = true
    @Field(.readOnly) package var status = NetworkStatus.active
    @Field([.admin, .writable]) package var shared = false
    @Field([.canonicalID, .writable]) package var qosPolicyID: QoSPolicyID?
    @Field(["router:external", .admin, .writable]) package var isExternal = false
    @Field([.admin, .writable]) package var isDefault = false
    /// Null asks for the largest that the hosts can carry.
    @Field(["mtu", .transient, .reads(0, as: .null), .range(NetworkView.mtuRange)]) package var requestedMTU: Int?
    @Field(.readOnly) package var mtu: Int
    @Field(.writable) package var portSecurityEnabled = true
    /// Whether its guests get their addresses from outside the cloud.
    @Field(["external_dhcp", .admin, .fixed]) package var hasExternalDHCP = false
    @Field([.inline, .admin, .adminView]) package var segment: Segment
    @Field([.entries(upTo: 16), .admin, .transient]) package var segments: [Segment] = []
    @Field([.plainName, .writable]) package var dnsDomain = ""
    @Field([.entries(upTo: 1), .fixed]) package var availabilityZoneHints: [NetworkZone] = []
    @Field package var greTag: Int?
    @Field package var isAutomatic = false
    @Field(.computed) package var subnets: [SubnetID] = []
    @Field(.computed) package var availabilityZones: [NetworkZone] = []
    @Field(["ipv4_address_scope", .computed]) package var ipv4AddressScope: AddressScopeID?
    @Field(["ipv6_address_scope", .computed]) package var ipv6AddressScope: AddressScopeID?

    package init() {}
}

/// An address range of a network, with its DHCP settings.
package struct SubnetView: NetworkResource {
    /// A route that guests are given, or that a router has.
    package struct HostRoute: RowDocument, Hashable {
        @Field(.writable) package var destination: IPPrefix
        @Field(.writable) package var nexthop: IPAddress

        package init() {}
    }

    /// Addresses that ports get without naming them.
    package struct AllocationPool: RowDocument, Equatable {
        @Field(.writable) package var start: IPAddress
        @Field(.writable) package var end: IPAddress

        package init() {}

        package init(start: IPAddress, end: IPAddress) {
            self.init()
            self.start = start
            self.end = end
        }
    }

    /// How ports get their IPv6 addresses.
    package enum IPv6Mode: String, NeutronChoice {
        case slaac
        case stateful = "dhcpv6-stateful"
        case stateless = "dhcpv6-stateless"
    }

    package static let name = "subnet"

    @Field(.assignedID) package var id: SubnetID
    @Field(.inline) package var common: StandardAttributes
    @Field([.text, .writable]) package var name = ""
    @Field([.canonicalID, .fixed]) package var networkID: NetworkID
    @Field([.range(4...6), .fixed]) package var ipVersion: Int
    @Field([.derived, .ignoresNull, .fixed]) package var cidr: IPPrefix
    @Field(.writable) package var gatewayIP: IPAddress?
    @Field([.entries(upTo: 100), .writable]) package var allocationPools: [AllocationPool] = []
    @Field(.writable) package var enableDHCP = true
    @Field([.entries(upTo: 5), .writable]) package var dnsNameservers: [IPAddress] = []
    @Field([.routeList, .writable]) package var hostRoutes: [HostRoute] = []
    @Field(["ipv6_ra_mode", .fixed]) package var ipv6RAMode: IPv6Mode?
    @Field(["ipv6_address_mode", .fixed]) package var ipv6AddressMode: IPv6Mode?
    @Field([.canonicalID, .fixed]) package var subnetpoolID: SubnetPoolID?
    @Field([.notNull, .range(0...128), .fixed, .transient]) package var prefixlen: Int?
    @Field([.fixed, .transient]) package var useDefaultSubnetpool = false
    @Field([.entries(upTo: 20), .each(.text), .writable]) package var serviceTypes: [String] = []
    @Field(["router:external", .computed]) package var isExternal = false

    package init() {}
}

/// The network that a project gets on request.
package struct AutomaticTopologyView: Document {
    package static let envelope: Envelope = "auto_allocated_topology"

    @Field package var id: NetworkID
    package var projectID = ""
    package var tenantID = ""

    package init() {}
}
