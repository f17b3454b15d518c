import Addressing
import Daemon
import Glibc
import HostNetwork

/// The host's address on the external network and, with `--lan`, the routes and proxy ARP entries that join it to the LAN.
///
/// The host answers ARP on the LAN for the pool and on the bridge for the LAN, and routes between them. The addresses,
/// routes and settings of the LAN's interface are never touched, so no failure here can cut the host off.
struct PublicRoutes {
    private let directory: String
    /// Holds the network that may be set up. It is written first and removed last; a reboot removes both.
    private var record: String { "\(directory)/public-network" }

    private static let bridge = ExternalNetwork.bridge
    /// `ATF_PERM | ATF_PUBL` in `/proc/net/arp`.
    private static let proxyFlags = "0xc"

    init(runDirectory: String) { directory = runDirectory }

    func ensure(_ network: PublicNetwork) throws {
        if try recorded() != network {
            try remove()
            try AtomicFile.write(Array(network.description.utf8), to: record)
        }
        let isOnLAN = network.lanInterface != nil
        try Command.run(
            line: "sysctl -q -w net.ipv4.conf.\(Self.bridge).proxy_arp=\(isOnLAN ? 1 : 0) "
                + "net.ipv4.neigh.\(Self.bridge).proxy_delay=0")
        try run(["link set \(Self.bridge) up"] + Self.bridgeCommands("replace", network))
    }

    /// Adds the proxy ARP entries that are missing. The kernel drops them whenever the interface loses its link or its
    /// last address, so this is called often; it starts no process unless there is something to do.
    func ensureProxies(_ network: PublicNetwork) throws {
        guard let interface = network.lanInterface, Command.hasDevice(interface), try recorded() == network else {
            return
        }
        let table = String(decoding: try AtomicFile.read("/proc/net/arp", limit: 16 << 20) ?? [], as: UTF8.self)
        let present = table.split(separator: "\n").compactMap { line -> IPAddress? in
            let columns = line.split(separator: " ")
            return columns.count == 6 && columns[2] == Self.proxyFlags && columns[5] == interface
                ? IPAddress(columns[0]) : nil
        }
        let missing = Set(Self.pool(of: network)).subtracting(present)
        if !missing.isEmpty { try run(missing.map { "neighbor replace proxy \($0) dev \(interface)" }) }
    }

    func remove() throws {
        guard let network = try recorded() else { return }
        var commands = Command.hasDevice(Self.bridge) ? Array(Self.bridgeCommands("delete", network).reversed()) : []
        if let interface = network.lanInterface, Command.hasDevice(interface) {
            commands += Self.pool(of: network).map { "neighbor delete proxy \($0) dev \(interface)" }
        }
        // Any of them may be gone already.
        try? run(commands)
        unlink(record)
    }

    private func recorded() throws -> PublicNetwork? {
        try AtomicFile.read(record, limit: 256).flatMap { PublicNetwork(String(decoding: $0, as: UTF8.self)) }
    }

    /// Runs all of these `ip` commands, and then throws if one has failed.
    private func run(_ commands: [String]) throws {
        let path = "\(directory)/ip-commands"
        try AtomicFile.write(Array(commands.map { $0 + "\n" }.joined().utf8), to: path)
        try Command.run(["ip", "-force", "-batch", path])
    }

    private static func bridgeCommands(_ verb: String, _ network: PublicNetwork) -> [String] {
        guard network.lanInterface != nil else {
            return ["address \(verb) \(network.gateway)/\(network.subnet.length) dev \(bridge)"]
        }
        let prefixes = IPPrefix.merged(pool(of: network).map { IPPrefix($0, length: 32) })
        return ["address \(verb) \(network.gateway)/32 dev \(bridge)"]
            + prefixes.map { "route \(verb) \($0) dev \(bridge) src \(network.gateway)" }
    }

    private static func pool(of network: PublicNetwork) -> [IPAddress] {
        (network.pool.lowerBound.value...network.pool.upperBound.value).map(network.subnet.address)
    }
}
