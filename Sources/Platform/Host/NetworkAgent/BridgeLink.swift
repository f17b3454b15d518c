/// Joins a physical network to one of the machine's Linux bridges with a veth pair, so the bridge keeps its addresses.
struct BridgeLink {
    private static let role = "bridge-link"
    /// A bridge takes the lowest address of its ports for itself, and this one is the highest.
    private static let mac = "fe:ff:ff:ff:ff:ff"

    let hostSwitch: HostSwitch
    let network: PhysicalNetwork

    private var switchEnd: String { "rs-\(network.name)" }
    private var machineEnd: String { "rm-\(network.name)" }

    /// Returns the names of the networks that are joined this way, and removes the links of all others.
    static func update(for networks: [PhysicalNetwork], on hostSwitch: HostSwitch) throws -> Set<String> {
        let roles = try hostSwitch.marked("interface")
        let mtus = try networks.isEmpty ? [:] : MachineNetwork.bridgeMTUs()
        // Releases up to 0.11 made a bridge without addresses a port of the switch, and such a one stays.
        let links = networks.filter { mtus[$0.interface] != nil && roles[$0.interface] != "uplink" }
            .map { BridgeLink(hostSwitch: hostSwitch, network: $0) }
        let wanted = links.map(\.switchEnd)
        try hostSwitch.remove(roles.filter { $0.value == role && !wanted.contains($0.key) }.map(\.key))
        for link in links {
            if let mtu = mtus[link.network.interface] { try link.ensure(mtu: mtu, roles: roles) }
        }
        return Set(links.map(\.network.name))
    }

    private func ensure(mtu: Int, roles: [String: String]) throws {
        try hostSwitch.ensureBridge(network.bridge)
        // With the network's former interface, the link would close a loop on the LAN.
        let ports = try hostSwitch.control("list-ports \(network.bridge)").split(separator: "\n").map(String.init)
        for port in ports where roles[port] == "uplink" { try hostSwitch.release(uplink: port) }
        if !Command.hasDevice(switchEnd) {
            try Command.run(line: "ip link add \(switchEnd) type veth peer name \(machineEnd) address \(Self.mac)")
        }
        for end in [switchEnd, machineEnd] {
            _ = try? Command.run(line: "sysctl -q -w net.ipv6.conf.\(end).disable_ipv6=1")
        }
        if hostSwitch.isUserspace {
            // The userspace datapath does not fill in checksums.
            try Command.run(line: "ethtool -K \(machineEnd) tx off")
            try HostFirewall.isolate(switchEnd)
        }
        try hostSwitch.control(
            "--may-exist add-port \(network.bridge) \(switchEnd) "
                + "-- set interface \(switchEnd) external_ids:ringfort=\(Self.role)")
        try Command.run(line: "ip link set \(switchEnd) mtu \(mtu) arp off up")
        try Command.run(line: "ip link set \(machineEnd) mtu \(mtu) master \(network.interface) up")
        try Command.run(line: "ip link set \(network.interface) up")
    }
}
