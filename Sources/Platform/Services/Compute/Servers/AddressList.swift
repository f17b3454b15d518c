import JSON
import PlatformKit
import ServiceAPI

/// A server's addresses by the name of their network, in the order of its ports. It is stored as the API shows it.
struct AddressList: StoredValue {
    private var networks: [(name: String, addresses: [ServerAddress])] = []

    init() {}

    init(from decoder: any Decoder) throws {
        let addresses = try decoder.singleValueContainer().decode([String: [ServerAddress]].self)
        networks = try (JSONValue(from: decoder).members ?? []).map { ($0.name, addresses[$0.name] ?? []) }
    }

    func encode(to encoder: any Encoder) throws {
        try JSONValue.object(networks.map { JSONMember($0.name, $0.addresses.stored) }).encode(to: encoder)
    }

    var all: [ServerAddress] { networks.flatMap(\.addresses) }

    mutating func append(_ address: ServerAddress, on network: String) {
        if let index = networks.firstIndex(where: { $0.name == network }) {
            networks[index].addresses.append(address)
        } else {
            networks.append((network, [address]))
        }
    }
}

/// One of a server's security groups, as the API shows it.
struct GroupName: StoredValue {
    let name: String
}
