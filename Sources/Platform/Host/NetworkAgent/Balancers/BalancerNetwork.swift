import Addressing
import CNamespace
import Daemon
import Glibc
import HAProxy

/// The network namespace of one load balancer. It has no name, and lasts while this object or a process is in it.
final class BalancerNetwork {
    /// Marks its interfaces in Open vSwitch.
    static let role = "balancer"
    /// For what is sent from the address that clients reach.
    private static let replyTable = 100

    private let namespace: Descriptor
    private let hostSwitch: HostSwitch
    /// `nil` until they have been configured by this process.
    private var interfaces: [BalancerPlan.Interface]?
    /// The script of `DatagramRules` that this process has last run.
    private var rules: String?

    /// Joins the namespace of a process, or creates one.
    init(of process: pid_t?, _ hostSwitch: HostSwitch) throws {
        self.hostSwitch = hostSwitch
        if let process, case let existing = open("/proc/\(process)/ns/net", O_RDONLY | O_CLOEXEC), existing >= 0 {
            namespace = Descriptor(existing)
            return
        }
        namespace = Descriptor(try FileError.check("create", "a network namespace") { namespace_create(nil) })
        let settings = [
            "ipv4.conf.all.rp_filter=0", "ipv4.conf.default.rp_filter=0", "ipv4.ip_forward=0",
            "ipv4.ping_group_range=0 2147483647", "ipv4.ip_local_port_range=10000 65535", "ipv4.tcp_tw_reuse=1",
            "ipv6.conf.default.accept_ra=0", "ipv6.conf.default.accept_dad=0",
        ]
        // A kernel may lack IPv6, and a user namespace most groups.
        _ = try? run(["sysctl", "-q", "-e", "-w"] + settings.map { "net." + $0 })
    }

    private var path: String { "/proc/\(getpid())/fd/\(namespace.number)" }

    @discardableResult
    func run(_ command: [String]) throws -> String { try Command.run(["nsenter", "--net=\(path)"] + command) }

    /// Connects the interfaces that are missing, and sets addresses and routes. Nothing else is interrupted.
    ///
    /// `attached` are the devices in Open vSwitch. `scratch` is the path for a temporary file.
    func ensure(_ wanted: [BalancerPlan.Interface], attached: Set<String>, scratch: String) throws {
        func isConnected(_ name: String) -> Bool { attached.contains(name) && Command.hasDevice(name) }
        let names = wanted.map { HostSwitch.deviceName(of: $0.port) }
        guard wanted != interfaces || !names.allSatisfy(isConnected) else { return }
        let inside = try run(["ip", "-brief", "link"]).split(separator: "\n").map { $0.prefix { !"@ ".contains($0) } }
        for (interface, name) in zip(wanted, names) {
            guard !isConnected(name) || !inside.contains(Self.device(of: interface)[...]) else { continue }
            if attached.contains(name) || Command.hasDevice(name) { try hostSwitch.remove([name]) }
            try hostSwitch.connect(
                name, to: interface.port, mac: interface.mac, mtu: interface.mtu, namespace: path,
                device: Self.device(of: interface), role: Self.role)
        }
        try AtomicFile.write(Array(Self.commands(for: wanted).joined(separator: "\n").utf8) + [10], to: scratch)
        defer { unlink(scratch) }
        try run(["ip", "-batch", scratch])
        // These fail where the rule exists, or where a user's route has a next hop that is not on the subnet.
        try AtomicFile.write(Array(Self.routes(for: wanted).joined(separator: "\n").utf8) + [10], to: scratch)
        _ = try? run(["ip", "-force", "-batch", scratch])
        interfaces = wanted
    }

    /// Has the kernel balance the plan's UDP listeners among their healthy members. Does nothing if it already does.
    func forward(_ plan: BalancerPlan, health: [String: Bool]) throws {
        let script = DatagramRules.script(for: plan, health: health)
        guard script != rules else { return }
        let file = "\(hostSwitch.daemons.runDirectory)/balancer-rules"
        try AtomicFile.write(Array(script.utf8), to: file)
        defer { unlink(file) }
        let forwarding = plan.front.address.version == 6 ? "net.ipv6.conf.all.forwarding" : "net.ipv4.ip_forward"
        if plan.datagramListeners.isEmpty {
            // A host whose kernel cannot do this still serves TCP.
            _ = try? run(["sysctl", "-q", "-w", "\(forwarding)=0"])
            _ = try? run(["nft", "-f", file])
        } else {
            try run(["nft", "-f", file])
            try run(["sysctl", "-q", "-w", "\(forwarding)=1"])
        }
        rules = script
    }

    private static func device(of interface: BalancerPlan.Interface) -> String { "e" + interface.port.prefix(11) }

    private static func commands(for interfaces: [BalancerPlan.Interface]) -> [String] {
        ["link set lo up"]
            + interfaces.flatMap {
                [
                    "link set \(device(of: $0)) mtu \($0.mtu)",
                    "address replace \($0.address)/\($0.subnet.length) dev \(device(of: $0))",
                ]
            }
    }

    /// Earlier interfaces' routes win. Responses to clients leave where the requests came in, also to a client on a
    /// member's subnet.
    private static func routes(for interfaces: [BalancerPlan.Interface]) -> [String] {
        var lines = [
            "route flush root 0.0.0.0/0 table all proto static", "route flush root ::/0 table all proto static",
        ]
        for (index, interface) in interfaces.enumerated() {
            let device = device(of: interface)
            let routes = interface.routes.map { "\($0.destination) via \($0.gateway) dev \(device) onlink" }
            lines += routes.map { "route replace \($0) proto static metric \(index + 1)" }
            guard index == 0 else { continue }
            lines += (["\(interface.subnet) dev \(device)"] + routes).map {
                "route replace \($0) proto static table \(replyTable)"
            }
            lines.append("rule add priority \(replyTable) from \(interface.address) table \(replyTable)")
            let all = interface.address.version == 6 ? "::/0" : "0.0.0.0/0"
            lines.append(
                "rule add priority \(replyTable) from \(all) fwmark \(DatagramRules.responseMark) table \(replyTable)")
        }
        return lines
    }
}
