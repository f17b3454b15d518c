import Addressing
import Daemon
import Glibc
import HostNetwork

/// The host's side of `--external-network`: the gateway address on a bridge, and NAT towards everything else.
struct ExternalNetwork {
    static let bridge = "br-\(HostPlan.externalPhysicalNetwork)"
    private static let table = "inet ringfort_external"
    private static let forwarding = "net.ipv4.ip_forward"

    private let hostSwitch: HostSwitch
    /// Exists while the rules do, and holds what IP forwarding was set to before.
    private var record: String { "\(hostSwitch.daemons.runDirectory)/forwarding" }

    init(_ hostSwitch: HostSwitch) { self.hostSwitch = hostSwitch }

    func ensure(_ range: IPPrefix) throws {
        let (bridge, gateway) = (Self.bridge, range.address(range.hosts.lowerBound))
        let routes =
            try Command.run(line: "ip -4 route show root \(range)") + "\n"
            + Command.run(line: "ip -4 route show match \(range)")
        if let route = routes.split(separator: "\n").first(where: {
            $0.contains("scope link") && !$0.contains("dev \(bridge) ")
        }) {
            throw HostNetworkError(
                "--external-network \(range) overlaps a network of this machine (\(route)); choose another range")
        }
        try hostSwitch.ensureBridge(bridge)
        try Command.run(line: "ip address replace \(gateway)/\(range.length) dev \(bridge)")
        try Command.run(line: "ip link set \(bridge) up")
        mkdir("/run/ringfort-ovn", 0o700)
        mkdir(hostSwitch.daemons.runDirectory, 0o700)
        if access(record, F_OK) != 0 {
            try AtomicFile.write(Array(Command.run(line: "sysctl -n \(Self.forwarding)").utf8), to: record)
        }
        // A machine that forwarded nothing must not start to route between its other networks.
        let others =
            try formerSetting() == "0" ? "meta nfproto ipv4 iifname != \(bridge) oifname != \(bridge) drop;" : ""
        try Command.run([
            "nft",
            """
            table \(Self.table); delete table \(Self.table); table \(Self.table) {
                chain guard {
                    type filter hook prerouting priority raw;
                    iifname \(bridge) ip daddr 169.254.0.0/16 drop;
                    iifname \(bridge) ip saddr != \(range) drop;
                }
                chain forward {
                    type filter hook forward priority filter;
                    iifname \(bridge) meta nfproto ipv6 drop; \(others)
                }
                chain translate {
                    type nat hook postrouting priority srcnat;
                    ip saddr \(range) oifname != \(bridge) oifname != lo masquerade;
                }
            }
            """,
        ])
        try Command.run(line: "sysctl -q -w \(Self.forwarding)=1")
    }

    func remove() throws {
        guard let former = try formerSetting() else { return }
        if former == "0" { try Command.run(line: "sysctl -q -w \(Self.forwarding)=0") }
        try Command.run(["nft", "table \(Self.table); delete table \(Self.table)"])
        if hostSwitch.isRunning { try hostSwitch.control("--if-exists del-br \(Self.bridge)") }
        unlink(record)
    }

    private func formerSetting() throws -> String? {
        try AtomicFile.read(record, limit: 16).map { String(decoding: $0, as: UTF8.self) }
    }
}
