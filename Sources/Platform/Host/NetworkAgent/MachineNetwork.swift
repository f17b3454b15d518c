import Addressing
import JSON

/// The machine's interfaces and routes, as iproute2 reports them.
enum MachineNetwork {
    struct Address {
        let address: IPAddress
        let subnet: IPPrefix
    }

    struct Interface {
        let name: String
        let mtu: Int
        /// The bridge or bond that it is a port of.
        let master: String?
        let flags: [String]
        /// Empty unless it is an Ethernet device.
        let mac: [UInt8]
        let addresses: [Address]
    }

    struct Route {
        let destination: IPPrefix
        let interface: String?
    }

    static func interfaces() throws -> [Interface] {
        try list("address show").compactMap { link in
            guard let name = link["ifname"]?.string, let mtu = link["mtu"]?.integer else { return nil }
            let addresses: [Address] = (link["addr_info"]?.array ?? []).compactMap { entry in
                guard let address = entry["local"]?.string.flatMap({ IPAddress($0) }),
                    let length = entry["prefixlen"]?.integer, (0...address.bitCount).contains(length)
                else { return nil }
                return Address(address: address, subnet: IPPrefix(address, length: length))
            }
            let mac = link["link_type"]?.string == "ether" ? link["address"]?.string.flatMap { MACAddress($0) } : nil
            return Interface(
                name: name, mtu: mtu, master: link["master"]?.string,
                flags: (link["flags"]?.array ?? []).compactMap(\.string), mac: mac?.bytes ?? [], addresses: addresses)
        }
    }

    /// The MTUs of the Linux bridges, by their names.
    static func bridgeMTUs() throws -> [String: Int] {
        var mtus: [String: Int] = [:]
        for link in try list("link show type bridge") {
            if let name = link["ifname"]?.string { mtus[name] = link["mtu"]?.integer }
        }
        return mtus
    }

    /// The IPv4 routes of a table, or of `all`, without default routes and those to the external network's own bridge.
    static func routes(table: String) throws -> [Route] {
        try list("-4 route show table all").compactMap { route in
            // VPN clients replace the default route with two halves.
            guard table == "all" || route["table"]?.string ?? "main" == table,
                let destination = route["dst"]?.string.flatMap({ IPPrefix($0) }), destination.length > 1,
                route["dev"]?.string != ExternalNetwork.bridge
            else { return nil }
            return Route(destination: destination, interface: route["dev"]?.string)
        }
    }

    private static func list(_ arguments: String) throws -> [JSONValue] {
        try JSONValue(parsing: Command.run(line: "ip -json \(arguments)").utf8).array ?? []
    }
}
