package import PlatformKit

/// One of a server's addresses.
package struct ServerAddress: Document {
    package enum Kind: String, FieldChoice { case fixed, floating }

    @Field("addr") package var address: String
    package var version = 4
    @Field(["OS-EXT-IPS:type", .omitsUnset]) package var kind = Kind.fixed
    @Field(["OS-EXT-IPS-MAC:mac_addr", .omitsUnset]) package var macAddress = ""

    package init() {}

    package init(_ address: String, kind: Kind, macAddress: String) {
        self.init(brief: address)
        self.kind = kind
        self.macAddress = macAddress
    }

    fileprivate init(brief address: String) {
        self.address = address
        version = address.contains(":") ? 6 : 4
    }
}

/// A server's addresses by the name of their network, in the order of its ports. It is stored as the API shows it.
package typealias AddressList = OrderedMap<[ServerAddress]>

extension AddressList {
    package var all: [ServerAddress] { entries.flatMap(\.value) }

    /// Without types and MAC addresses.
    package var brief: AddressList {
        AddressList(entries.map { name, addresses in (name, addresses.map { ServerAddress(brief: $0.address) }) })
    }

    package mutating func append(_ address: ServerAddress, on network: String) {
        let known = self[network] == nil ? entries + [(network, [])] : entries
        self = AddressList(known.map { ($0.name, $0.name == network ? $0.value + [address] : $0.value) })
    }
}
