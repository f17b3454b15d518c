import Addressing
import Daemon
import Glibc
import HostNetwork

/// The host's side of the network `public`: the gateway address on a bridge, and NAT towards everything but its LAN.
struct ExternalNetwork {
    static let bridge = "br-\(HostPlan.externalPhysicalNetwork)"
    private static let table = "inet ringfort_external"
    private static let forwarding = "net.ipv4.ip_forward"

    private let hostSwitch: HostSwitch
    /// Exists while the rules do. If IP forwarding was off before, it lists the indexes of the interfaces of that time.
    private var record: String { "\(hostSwitch.daemons.runDirectory)/forwarding" }

    var routes: PublicRoutes { PublicRoutes(runDirectory: hostSwitch.daemons.runDirectory) }

    init(_ hostSwitch: HostSwitch) { self.hostSwitch = hostSwitch }

    /// Of the host itself, guests reach only the TCP ports in `openPorts`.
    func ensure(_ network: PublicNetwork, mac: MACAddress, openPorts: [Int]) throws {
        let bridge = Self.bridge
        let range = "\(network.addresses.lowerBound)-\(network.addresses.upperBound)"
        if network.lanInterface == nil { try network.requireNoRoute(in: "main") }
        // Routers remember the gateway's MAC address, also across a reboot.
        try hostSwitch.ensureBridge(bridge, settings: "other-config:hwaddr=\"\(mac)\"")
        hostSwitch.daemons.makeRunDirectory()
        if access(record, F_OK) != 0 {
            let former = try Command.run(line: "sysctl -n \(Self.forwarding)") == "0" ? try Self.otherInterfaces() : []
            try AtomicFile.write(Array(former.sorted().joined(separator: ",").utf8), to: record)
        }
        // A machine that forwarded nothing must not start to route between its other networks.
        let others = Self.separation(of: try formerInterfaces() ?? [])
        let lan = network.lanInterface.map { "oifname != \"\($0)\"" } ?? ""
        let ports = openPorts.map { "iifname \(bridge) tcp dport \($0) accept;" }.joined(separator: " ")
        try Command.run([
            "nft",
            """
            table \(Self.table); delete table \(Self.table); table \(Self.table) {
                chain guard {
                    type filter hook prerouting priority raw;
                    iifname \(bridge) ip daddr 169.254.0.0/16 drop;
                    iifname \(bridge) ip saddr != \(range) drop;
                }
                chain input {
                    type filter hook input priority filter;
                    iifname \(bridge) ct state established,related accept;
                    iifname \(bridge) icmp type echo-request accept; \(ports)
                    iifname \(bridge) drop;
                }
                chain forward {
                    type filter hook forward priority filter;
                    iifname \(bridge) meta nfproto ipv6 drop; \(others)
                }
                chain translate {
                    type nat hook postrouting priority srcnat;
                    ip saddr \(range) oifname != \(bridge) oifname != lo \(lan) masquerade;
                }
            }
            """,
        ])
        try routes.ensure(network)
        try Command.run(line: "sysctl -q -w \(Self.forwarding)=1")
    }

    func remove() throws {
        try routes.remove()
        guard let former = try formerInterfaces() else { return }
        if hostSwitch.isRunning { try hostSwitch.control("--if-exists del-br \(Self.bridge)") }
        // A new interface with an address, such as a container bridge, may depend on forwarding by now.
        if try !former.isEmpty && Self.otherInterfaces(withAddress: true).isSubset(of: former) {
            try Command.run(line: "sysctl -q -w \(Self.forwarding)=0")
        }
        try Command.run(["nft", "table \(Self.table); delete table \(Self.table)"])
        unlink(record)
    }

    /// The rules that drop routed packets between these interfaces.
    private static func separation(of interfaces: [String]) -> String {
        guard !interfaces.isEmpty else { return "" }
        let all = interfaces.joined(separator: ", ")
        let pairs = interfaces.map { "\($0) . \($0)" }.joined(separator: ", ")
        // With br_netfilter, the frames that a Linux bridge passes between its ports come through this chain too.
        return "meta iifkind \"bridge\" iif . oif { \(pairs) } accept; "
            + "meta nfproto ipv4 iif { \(all) } oif { \(all) } drop;"
    }

    private func formerInterfaces() throws -> [String]? {
        try AtomicFile.read(record, limit: 1 << 20).map {
            String(decoding: $0, as: UTF8.self).split(separator: ",").map(String.init)
        }
    }

    /// The indexes of all interfaces but the bridge.
    private static func otherInterfaces(withAddress: Bool = false) throws -> Set<String> {
        let lines = try Command.run(line: withAddress ? "ip -o -4 address show" : "ip -o link show").split(
            separator: "\n")
        return Set(lines.filter { !$0.contains(" \(bridge)") }.map { String($0.prefix(while: \.isNumber)) })
    }
}
