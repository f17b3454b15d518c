package import Addressing
import Cryptography
import Daemon
import Glibc
import HTTPServer
package import HostNetwork
package import Logging
package import PlatformKit
import Synchronization

/// A physical network and the host's interface to it: `NAME:INTERFACE[:ADDRESS/LENGTH]`.
package struct PhysicalNetwork: Sendable {
    package let name: String
    let interface: String
    /// For the host itself, on the bridge.
    let address: String?

    var bridge: String { "br-\(name)" }

    package init?(_ text: some StringProtocol) {
        let parts = String(text).split(separator: ":" as Character, maxSplits: 2, omittingEmptySubsequences: false).map(
            String.init)
        func isName(_ name: String, _ limit: Int, also: String) -> Bool {
            (1...limit).contains(name.count) && name.first != "-"
                && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || also.contains($0) }
        }
        guard parts.count >= 2, isName(parts[0], 12, also: "-_"), isName(parts[1], 15, also: "-_."),
            !["int", "gre"].contains(parts[0]),
            parts.count == 2 || parts[2].contains("/") && IPPrefix(parts[2]) != nil
        else { return nil }
        (name, interface, address) = (parts[0], parts[1], parts.count > 2 ? parts[2] : nil)
    }
}

/// What the agent needs to know about its node.
package struct AgentConfiguration: Sendable {
    /// For OVN's databases, logs and certificates.
    let directory: String
    let nodeID, hostName: String
    let address, tunnelAddress: IPAddress
    package var physicalNetworks: [PhysicalNetwork] = []
    package var externalNetwork: IPPrefix?
    /// The TCP ports of this host that guests on the external network may reach.
    package var openPorts: [Int] = []
    /// The site's own OVN; `nil`: one of the hosts runs the databases.
    package var siteDatabases: OVNDatabases?
    /// Whether other hosts may join.
    package var isShared = false

    package init(directory: String, nodeID: String, hostName: String, address: IPAddress, tunnelAddress: IPAddress) {
        (self.directory, self.nodeID, self.hostName) = (directory, nodeID, hostName)
        (self.address, self.tunnelAddress) = (address, tunnelAddress)
    }
}

/// Keeps a host's Open vSwitch and OVN running and as the networking service wants them.
package final class NetworkAgent: HostNetworking {
    /// The agent's ways to the rest of the cloud.
    package struct Links: Sendable {
        let report: @Sendable (HostReport) throws -> HostPlan
        let identify: @Sendable (MetadataSource) throws -> PortIdentity?
        let resolve: @Sendable (_ name: String, _ network: String) throws -> [String]
        /// Returns the contents of `ca.pem`, `cert.pem` and `key.pem` by their names.
        let certificates: @Sendable () throws -> [String: [UInt8]]

        package init(
            report: @escaping @Sendable (HostReport) throws -> HostPlan,
            identify: @escaping @Sendable (MetadataSource) throws -> PortIdentity?,
            resolve: @escaping @Sendable (_ name: String, _ network: String) throws -> [String],
            certificates: @escaping @Sendable () throws -> [String: [UInt8]]
        ) {
            (self.report, self.identify, self.resolve, self.certificates) = (report, identify, resolve, certificates)
        }
    }

    private struct State {
        var applied: HostPlan?
        var (repairedAt, certifiedAt): (Int64, Int64) = (0, 0)
    }

    private final class HandlerBox: Sendable {
        let handler = Mutex<(@Sendable (MetadataRequest) -> MetadataResponse)?>(nil)
    }

    static let southboundPort = 6642
    /// In seconds: between reports, between repairs of an unchanged plan, and between new certificates.
    private static let (reportInterval, repairInterval, certificateInterval): (UInt64, Int64, Int64) = (
        2, 60, 30 * 86_400
    )
    private static let packages =
        "apt-get install --no-install-recommends openvswitch-switch ovn-host ovn-central iproute2 ethtool nftables procps"

    private let configuration: AgentConfiguration
    private let links: Links
    private let hostSwitch: HostSwitch
    private let report: HostReport
    private let metadata: MetadataProxy
    private let box = HandlerBox()
    /// Held during a whole synchronization.
    private let state = Mutex(State())
    private let isCentral = Atomic(false)

    /// Throws, with the command that helps, if this machine cannot forward guests' packets.
    package static func checkRequirements() throws {
        guard geteuid() == 0 else { throw HostNetworkError("--hypervisor needs root") }
        let programs = [
            "ovs-vswitchd", "ovsdb-server", "ovn-controller", "ovn-northd", "ip", "ethtool", "nft", "nsenter", "sysctl",
        ]
        guard let missing = programs.first(where: { !Command.isInstalled($0) }) else { return }
        throw HostNetworkError("--hypervisor needs \(missing). Install it with: \(packages)")
    }

    /// Starts Open vSwitch and sets up the bridges. Call `synchronize` next.
    package init(_ configuration: AgentConfiguration, links: Links) throws {
        (self.configuration, self.links) = (configuration, links)
        mkdir(configuration.directory, 0o700)
        _ = try? Command.run(line: "modprobe openvswitch")
        let hostSwitch = HostSwitch(directory: configuration.directory, nodeID: configuration.nodeID)
        self.hostSwitch = hostSwitch
        try hostSwitch.daemons.ensureSwitch()
        var chassis = try hostSwitch.control("--if-exists get open . external_ids:system-id").filter { $0 != "\"" }
        if chassis.isEmpty {
            chassis = configuration.nodeID
            try hostSwitch.control("set open . external_ids:system-id=\(chassis)")
        }
        report = HostReport(
            host: configuration.hostName, nodeID: configuration.nodeID, chassis: chassis,
            address: "\(configuration.address)",
            tunnelAddress: "\(configuration.tunnelAddress)",
            physicalNetworks: Self.mappings(configuration).map(\.network),
            usesSiteDatabases: configuration.siteDatabases != nil, startedAt: WallClock.system.seconds)
        metadata = try MetadataProxy(hostSwitch, resolver: links.resolve) { [box] network, address, mac, head, body in
            guard let handler = box.handler.withLock({ $0 }) else { return MetadataResponse(status: 503) }
            do {
                guard
                    let port = try links.identify(
                        MetadataSource(host: configuration.hostName, network: network, address: address, mac: mac))
                else { return MetadataResponse(status: 404) }
                let path = String(decoding: head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }, as: UTF8.self)
                return handler(
                    MetadataRequest(
                        from: port, address: "\(address)", method: String(decoding: head.methodBytes, as: UTF8.self),
                        path: path, body: body))
            } catch { return MetadataResponse(status: 503) }
        }
    }

    /// Where this node reaches both of OVN's databases, if it does.
    package var databases: OVNDatabases? {
        let own = OVNDatabases(
            northbound: hostSwitch.daemons.northbound, southbound: hostSwitch.daemons.southbound, certificates: nil)
        return configuration.siteDatabases ?? (isCentral.load(ordering: .relaxed) ? own : nil)
    }

    /// Starts the heartbeat. The caller stops it before it closes the agent.
    package func startTask(logger: Logger) throws -> PeriodicTask {
        try PeriodicTask("network-agent", everySeconds: Self.reportInterval, logger: logger) { [self] _ in
            try synchronize()
        }
    }

    /// Reports to the service, restarts processes that have ended, and applies the plan if it has changed.
    package func synchronize() throws {
        try state.withLock { state in
            let now = WallClock.system.seconds
            if try hostSwitch.daemons.ensureSwitch() { state.repairedAt = 0 }
            // Without the service, the processes of the last plan are still kept running.
            let answer = Result { try links.report(report) }
            guard let plan = (try? answer.get()) ?? state.applied else { return try answer.map { _ in }.get() }
            if now - state.certifiedAt > Self.certificateInterval {
                for (name, bytes) in try links.certificates() {
                    try AtomicFile.write(bytes, to: "\(configuration.directory)/\(name)", mode: 0o600)
                }
                state.certifiedAt = now
            }
            let needsRepair = !(0..<Self.repairInterval).contains(now - state.repairedAt)
            // One broken bridge must not stop the rest.
            let bridges = Result { if needsRepair { try setUpBridges() } }
            let isDue = needsRepair || plan != state.applied
            try keepOVNRunning(plan, isDue: isDue)
            if isDue {
                try metadata.update(plan.networkMTUs)
                try hostSwitch.updateTunnels(plan)
                state.applied = plan
            }
            try bridges.get()
            if needsRepair { state.repairedAt = now }
            _ = try answer.get()
        }
    }

    /// Ends the metadata service. Packets keep flowing.
    package func close() { metadata.close() }

    package var needsOffloadsOff: Bool { hostSwitch.isUserspace }
    package func plug(port: String, mac: String, mtu: Int) throws -> String {
        try hostSwitch.plugTap(port: port, mtu: mtu)
    }
    package func unplug(port: String) throws { try hostSwitch.unplug(port: port) }
    package func serveMetadata(_ handler: @escaping @Sendable (MetadataRequest) -> MetadataResponse) {
        box.handler.withLock { $0 = handler }
    }

    private static func mappings(_ configuration: AgentConfiguration) -> [(network: String, bridge: String)] {
        configuration.physicalNetworks.map { ($0.name, $0.bridge) } + [
            (HostPlan.grePhysicalNetwork, HostSwitch.greBridge)
        ]
            + (configuration.externalNetwork == nil ? [] : [(HostPlan.externalPhysicalNetwork, ExternalNetwork.bridge)])
    }

    private func setUpBridges() throws {
        hostSwitch.daemons.rotateLogs()
        if hostSwitch.isUserspace { try HostFirewall.install() }
        try hostSwitch.ensureBridge(
            HostSwitch.integrationBridge, settings: "fail-mode=secure other-config:disable-in-band=true")
        try hostSwitch.ensureBridge(HostSwitch.greBridge)
        for network in configuration.physicalNetworks {
            guard Command.hasDevice(network.interface) else {
                throw HostNetworkError("this machine has no interface \(network.interface)")
            }
            guard try Command.run(line: "ip -o address show dev \(network.interface) scope global").isEmpty else {
                throw HostNetworkError(
                    "the interface \(network.interface) has an address, which would stop working on a bridge. Remove it, and give it as "
                        + "--physical-network \(network.name):\(network.interface):ADDRESS/LENGTH")
            }
            try hostSwitch.ensureBridge(network.bridge)
            try hostSwitch.control(
                "--may-exist add-port \(network.bridge) \(network.interface) "
                    + "-- set interface \(network.interface) external_ids:ringfort=uplink")
            try Command.run(line: "ip link set \(network.interface) arp off up")
            if hostSwitch.isUserspace { try HostFirewall.isolate(network.interface) }
            guard let address = network.address else { continue }
            try Command.run(line: "ip address replace \(address) dev \(network.bridge)")
            try Command.run(line: "ip link set \(network.bridge) up")
        }
        if let range = configuration.externalNetwork {
            try ExternalNetwork(hostSwitch).ensure(range, openPorts: configuration.openPorts)
        } else {
            try ExternalNetwork(hostSwitch).remove()
        }
    }

    private func keepOVNRunning(_ plan: HostPlan, isDue: Bool) throws {
        let (daemons, site) = (hostSwitch.daemons, configuration.siteDatabases)
        let runsDatabases = site == nil && plan.centralNode == configuration.nodeID
        let certificates = site?.certificates ?? configuration.directory
        if runsDatabases {
            let listen = configuration.address.version == 6 ? "[\(configuration.address)]" : "\(configuration.address)"
            try daemons.ensureCentral(listen: configuration.isShared ? listen : nil, certificates: certificates)
        }
        isCentral.store(runsDatabases, ordering: .relaxed)
        if !runsDatabases { try daemons.stop(Daemons.centralNames) }
        if isDue {
            let remote = IPAddress(plan.centralAddress).map { "ssl:\($0.with(port: Self.southboundPort))" }
            guard let southbound = site?.southbound ?? (runsDatabases ? daemons.southbound : remote) else {
                throw HostNetworkError("no host runs OVN's databases")
            }
            try configureController(southbound: southbound, certificates: certificates)
        }
        try daemons.ensureController(certificates: certificates)
    }

    private func configureController(southbound: String, certificates: String) throws {
        let mappings = Self.mappings(configuration)
        // Each host sends routed packets on a physical network with an address of its own, so switches see no flapping.
        let macs = mappings.map { mapping in
            let hash = KeyedDigest.sha256.code(of: Array(mapping.network.utf8), key: Array(configuration.nodeID.utf8))
            return "\(mapping.network):\(MACAddress(bytes: [0x1E] + hash))"
        }
        let settings = [
            "hostname": configuration.hostName, "ovn-remote": southbound, "ovn-encap-type": "geneve",
            "ovn-encap-ip": "\(configuration.tunnelAddress)",
            "ovn-bridge-datapath-type": hostSwitch.isUserspace ? "netdev" : "system",
            "ovn-bridge-mappings": mappings.map { "\($0):\($1)" }.joined(separator: ","),
            "ovn-chassis-mac-mappings": macs.joined(separator: ","),
            "ovn-remote-probe-interval": "60000", "ovn-openflow-probe-interval": "60",
        ]
        try hostSwitch.control("set open . " + settings.map { "external_ids:\($0)=\"\($1)\"" }.joined(separator: " "))
        guard hostSwitch.daemons.usesSystemSwitch, southbound.hasPrefix("ssl:") else { return }
        // The system's ovn-controller takes its certificates from there.
        try Command.run(
            ["ovs-vsctl", "--db=\(hostSwitch.daemons.switchDatabase)", "set-ssl"]
                + ["key", "cert", "ca"].map { "\(certificates)/\($0).pem" })
    }
}
