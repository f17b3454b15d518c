import JSON
package import Addressing
import Cryptography
import Daemon
import Glibc
import HTTPServer
package import HostNetwork
package import Logging
package import PlatformKit
import Synchronization

/// Keeps a host's Open vSwitch and OVN running and as the networking service wants them.
package final class NetworkAgent: HostNetworking {
    /// The agent's ways to the rest of the cloud.
    package struct Links: Sendable {
        let report: @Sendable (HostReport) throws -> HostPlan
        let identify: @Sendable (MetadataSource) throws -> PortIdentity?
        let resolve: NameServer.Resolver
        /// Returns the contents of `ca.pem`, `cert.pem` and `key.pem` by their names.
        let certificates: @Sendable () throws -> [String: [UInt8]]
        package var isInMaintenance: @Sendable () -> Bool = { false }

        package init(
            report: @escaping @Sendable (HostReport) throws -> HostPlan,
            identify: @escaping @Sendable (MetadataSource) throws -> PortIdentity?,
            resolve: @escaping @Sendable (_ name: String, _ network: String, _ guest: IPAddress) throws -> NameLookup,
            certificates: @escaping @Sendable () throws -> [String: [UInt8]]
        ) {
            (self.report, self.identify, self.resolve, self.certificates) = (report, identify, resolve, certificates)
        }

        func writeCertificates(to directory: String) throws {
            for (name, bytes) in try certificates() {
                try AtomicFile.write(bytes, to: "\(directory)/\(name)", mode: 0o600)
            }
        }
    }

    private struct State {
        var applied: HostPlan?
        var cluster: OVNCluster?
        /// What ovn-controller has been told to connect to.
        var southbound: String?
        /// The servers of OVN's clusters when ovn-controller was last told to forget their log.
        var ovnServers: [String] = []
        var hasRemovedPredecessors = false
        var report: HostReport?
        var addressWatch = AddressWatch()
        var switchProcesses: [pid_t] = []
        var (repairedAt, certifiedAt): (Int64, Int64) = (0, 0)
    }

    private final class HandlerBox: Sendable {
        let handler = SharedFunction<@Sendable (MetadataRequest) -> MetadataResponse>()
    }

    static let southboundPort = 6642
    private static let genevePort = 6081
    /// In seconds: between reports, between repairs of an unchanged plan, and between new certificates.
    static let (reportInterval, repairInterval, certificateInterval): (UInt64, Int64, Int64) = (
        2, 60, 30 * 86_400
    )
    private static let packages =
        "apt-get install --no-install-recommends openvswitch-switch ovn-host ovn-central iproute2 ethtool nftables procps"

    private let configuration: AgentConfiguration
    private let links: Links
    package let hostSwitch: HostSwitch
    private let startedAt = WallClock.system.seconds
    private let metadata: MetadataProxy
    private let box = HandlerBox()
    /// Held during a whole synchronization.
    private let state = Mutex(State())
    private let isCentral = Atomic(false)
    private let isClusterForming = Atomic(false)
    private let unplugged = Mutex<[String]>([])
    private let firewallWarnings = Mutex<[HostWarning]>([])
    private let loggedWarnings = Mutex<[HostWarning]>([])

    /// Throws, with the command that helps, if this machine cannot forward guests' packets.
    package static func checkRequirements() throws {
        guard geteuid() == 0 else {
            throw HostNetworkError(
                "--hypervisor needs root, which the service gets from the package ringfort-hypervisor")
        }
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
        try SystemUnit.openVSwitch.startIfEnabled()
        try hostSwitch.daemons.ensureSwitch()
        if hostSwitch.daemons.usesSystemSwitch { try SystemUnit.controller.startIfEnabled() }
        metadata = try MetadataProxy(hostSwitch, resolver: links.resolve) { [box] network, address, mac, head, body in
            guard let handler = box.handler.value else { return MetadataResponse(status: 503) }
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

    /// What blocks traffic on this host and needs the operator. The firewall is examined once a minute. Does not block.
    package var warnings: [HostWarning] { hostSwitch.daemons.warnings + trafficWarnings }

    /// Reports blocked traffic, and OVN's cluster while it is incomplete. The daemons have checks of their own.
    package var healthCheck: HealthCheck {
        HealthCheck("host-network", every: .seconds(2)) { [self] outcome in
            outcome.findings = trafficWarnings.map { warning in
                Finding.note("traffic-blocked", "\(warning.problem).", fix: "Run `\(warning.fix)`.")
            }
            outcome.findings += unplugged.withLock { $0 }.map { interface in
                .problem(
                    "uplink-down",
                    "The interface \(interface) has no link, so other hosts are the gateways of its network.",
                    fix: "Check its cable and its switch. Guests here that are directly on that network are cut off.")
            }
            guard isClusterForming.load(ordering: .relaxed) else { return }
            outcome.findings.append(
                .problem(
                    "ovn-cluster-forming",
                    "OVN's databases are not yet on three hosts, so changes to networks would not survive the loss of one.",
                    fix:
                        "Wait a minute. If it lasts, open TCP ports 6641 to 6644 between the hosts, and read ovnsb.log "
                        + "in `ovn` in the data directory."))
        }
    }

    private var trafficWarnings: [HostWarning] {
        var warnings = firewallWarnings.withLock { $0 }
        if let interface = configuration.publicNetwork?.lanInterface, !Command.hasDevice(interface) {
            warnings.append(
                HostWarning(
                    problem: "The LAN's interface \(interface) does not exist, so other machines cannot reach guests",
                    fix: "ringfort up --lan INTERFACE:FIRST-LAST"))
        }
        return warnings
    }

    /// Starts the heartbeat, which also logs new warnings. The caller stops it before it closes the agent.
    package func startTask(logger: Logger) throws -> PeriodicTask {
        try PeriodicTask("network-agent", everySeconds: Self.reportInterval, logger: logger) { [self] _ in
            defer { logNewWarnings(to: logger) }
            try synchronize()
        }
    }

    /// Restarts daemons that hang.
    package func watchdog(logger: Logger) -> Chore { hostSwitch.daemons.watchdog(logger: logger) }

    /// Whether the host has a plan, if only that of an earlier run.
    package var hasPlan: Bool { state.withLock { $0.applied != nil } }

    /// Reports to the service, restarts processes that have ended, and applies the plan if it has changed.
    package func synchronize() throws {
        try state.withLock { state in
            let now = WallClock.system.seconds
            try hostSwitch.daemons.ensureSwitch()
            try hostSwitch.handOverPorts()
            let processes = hostSwitch.daemons.switchProcesses
            if processes != state.switchProcesses { state.repairedAt = 0 }
            state.switchProcesses = processes
            let needsRepair = !(0..<Self.repairInterval).contains(now - state.repairedAt)
            var report = try (needsRepair ? nil : state.report) ?? makeReport()
            state.report = report
            state.cluster =
                try state.cluster
                ?? OVNCluster(hostSwitch.daemons, node: configuration.nodeID, address: configuration.address)
            report.ovnServers = state.cluster?.servers
            report.isInMaintenance = links.isInMaintenance()
            let down = configuration.unpluggedNetworks()
            unplugged.withLock { $0 = down.map(\.interface) }
            report.downNetworks = down.map(\.name)
            let observed = state.addressWatch.addresses(now: now)
            report.observedAddresses = observed.isEmpty ? nil : observed
            // Without the service, the processes of the last plan are still kept running.
            let answer = Result { try links.report(report) }
            guard let plan = (try? answer.get()) ?? state.applied ?? storedPlan() else {
                return try answer.map { _ in }.get()
            }
            if now - state.certifiedAt > Self.certificateInterval {
                try links.writeCertificates(to: configuration.directory)
                state.certifiedAt = now
            }
            let listeners = Result { try state.addressWatch.watch(plan.watchedPorts) }
            // One broken bridge must not stop the rest.
            let bridges = Result {
                if needsRepair { try setUpBridges() }
                if let network = configuration.publicNetwork {
                    try ExternalNetwork(hostSwitch).routes.ensureProxies(network)
                }
            }
            let isDue = needsRepair || plan != state.applied
            let databases = Result { try runDatabases(plan, isFresh: (try? answer.get()) != nil, &state) }
            isClusterForming.store(isForming(plan, hasJoined: state.cluster?.hasJoined == true), ordering: .relaxed)
            try runController(plan, chassis: report.chassis, isDue: isDue, &state)
            if isDue {
                try metadata.update(plan.networkMTUs)
                try hostSwitch.updateTunnels(plan)
                if configuration.isShared, plan != state.applied {
                    try? AtomicFile.write(plan.json.encoded, to: planFile)
                }
                state.applied = plan
            }
            try databases.get()
            try bridges.get()
            if needsRepair { state.repairedAt = now }
            try listeners.get()
            _ = try answer.get()
        }
    }

    /// Ends the metadata service. Packets keep flowing.
    package func close() { metadata.close() }

    package var needsOffloadsOff: Bool { hostSwitch.isUserspace }
    package func plug(port: String, mac: String, mtu: Int, isMultiqueue: Bool) throws -> String {
        try hostSwitch.plugTap(port: port, mtu: mtu, isMultiqueue: isMultiqueue)
    }
    package func unplug(port: String) throws { try hostSwitch.unplug(port: port) }
    package func setLink(port: String, isUp: Bool) throws {
        let name = HostSwitch.deviceName(of: port)
        if Command.hasDevice(name) { try Command.run(line: "ip link set \(name) \(isUp ? "up" : "down")") }
    }
    package func serveMetadata(_ handler: @escaping @Sendable (MetadataRequest) -> MetadataResponse) {
        box.handler.value = handler
    }

    private var planFile: String { "\(configuration.directory)/plan.json" }

    private func storedPlan() -> HostPlan? {
        try? JSONValue(parsing: AtomicFile.read(planFile, limit: 16 << 20) ?? []).read(as: HostPlan.self)
    }

    private static func mappings(_ configuration: AgentConfiguration) -> [(network: String, bridge: String)] {
        configuration.physicalNetworks.map { ($0.name, $0.bridge) } + [
            (HostPlan.grePhysicalNetwork, HostSwitch.greBridge)
        ]
            + (configuration.publicNetwork == nil ? [] : [(HostPlan.externalPhysicalNetwork, ExternalNetwork.bridge)])
    }

    private func logNewWarnings(to logger: Logger) {
        let current = warnings
        loggedWarnings.withLock { logged in
            for warning in current where !logged.contains(warning) {
                logger.warning(
                    "The host's networking needs attention",
                    metadata: ["problem": "\(warning.problem)", "fix": "\(warning.fix)"])
            }
            logged = current
        }
    }

    private func makeReport() throws -> HostReport {
        var chassis = try hostSwitch.control("--if-exists get open . external_ids:system-id").filter { $0 != "\"" }
        if chassis.isEmpty {
            chassis = configuration.nodeID
            try hostSwitch.control("set open . external_ids:system-id=\(chassis)")
        }
        let links = try configuration.linkMTUs()
        return HostReport(
            host: configuration.hostName, nodeID: configuration.nodeID, chassis: chassis,
            address: "\(configuration.address)", tunnelAddress: "\(configuration.tunnelAddress)",
            physicalNetworks: Self.mappings(configuration).map { ($0.network, links.physical[$0.network]) },
            underlayMTU: links.underlay, usesSiteDatabases: configuration.siteDatabases != nil, startedAt: startedAt)
    }

    /// A locally administered address that depends only on the node and the purpose.
    private func hostMAC(for purpose: String) -> MACAddress {
        MACAddress(
            bytes: [0x1E] + KeyedDigest.sha256.code(of: Array(purpose.utf8), key: Array(configuration.nodeID.utf8)))
    }

    private func setUpBridges() throws {
        hostSwitch.daemons.rotateLogs()
        if hostSwitch.isUserspace { try HostFirewall.install() }
        try hostSwitch.ensureIntegrationBridge()
        try hostSwitch.avoidZeroSNAT()
        try hostSwitch.ensureBridge(HostSwitch.greBridge)
        let linked = try BridgeLink.update(for: configuration.physicalNetworks, on: hostSwitch)
        for network in configuration.physicalNetworks {
            if !linked.contains(network.name) { try takeInterface(of: network) }
            guard let address = network.address else { continue }
            try Command.run(line: "ip address replace \(address) dev \(network.bridge)")
            try Command.run(line: "ip link set \(network.bridge) up")
        }
        if let network = configuration.publicNetwork {
            try ExternalNetwork(hostSwitch).ensure(
                network, mac: hostMAC(for: "ringfort.gateway"), openPorts: configuration.openPorts)
        } else {
            try ExternalNetwork(hostSwitch).remove()
            // The system's Open vSwitch keeps the bridge across a reboot.
            let bridge = ExternalNetwork.bridge
            if !configuration.physicalNetworks.map(\.bridge).contains(bridge), Command.hasDevice(bridge),
                try hostSwitch.marked("bridge")[bridge] != nil
            {
                try hostSwitch.control("del-br \(bridge)")
            }
        }
        updateFirewall()
    }

    private func takeInterface(of network: PhysicalNetwork) throws {
        guard Command.hasDevice(network.interface) else {
            throw HostNetworkError("this machine has no interface \(network.interface)")
        }
        guard try Command.run(line: "ip -o address show dev \(network.interface) scope global").isEmpty else {
            throw HostNetworkError(
                "the interface \(network.interface) has an address, which would stop working on a bridge. Remove it, and give it as "
                    + "--physical-network \(network.name):\(network.interface):ADDRESS/LENGTH, or name a Linux bridge that has both"
            )
        }
        try hostSwitch.ensureBridge(network.bridge)
        try hostSwitch.control(
            "--may-exist add-port \(network.bridge) \(network.interface) "
                + "-- set interface \(network.interface) external_ids:ringfort=uplink")
        try Command.run(line: "ip link set \(network.interface) arp off up")
        if hostSwitch.isUserspace { try HostFirewall.isolate(network.interface) }
    }

    /// Another program's firewall never keeps the node from starting.
    private func updateFirewall() {
        let tcp =
            (configuration.servesOtherMachines ? configuration.openPorts : [])
            + (configuration.isShared && configuration.siteDatabases == nil
                ? OVNCluster.databases.flatMap { [$0.clientPort, $0.raftPort] } : [])
        let ports =
            tcp.map { MachineFirewall.Port(number: $0, transport: "tcp") }
            + (configuration.isShared ? [MachineFirewall.Port(number: Self.genevePort, transport: "udp")] : [])
        let warnings: [HostWarning]
        do { warnings = try MachineFirewall().admit(configuration.publicNetwork, ports: ports) } catch {
            let commands = ["-i", "-o"].map { "iptables -A FORWARD \($0) \(ExternalNetwork.bridge) -j ACCEPT" }
            warnings = [
                HostWarning(
                    problem: "The firewall could not be examined or changed, and may drop guests' packets: \(error)",
                    fix: commands.joined(separator: " && "))
            ]
        }
        firewallWarnings.withLock { $0 = warnings }
    }

    /// Each Open vSwitch has its own name for the host, and OVN refuses a second chassis with the same tunnel address.
    private func removeFormerChassis(keeping chassis: String, southbound: String, certificates: String) throws {
        let path = "\(configuration.directory)/chassis"
        let recorded = try AtomicFile.read(path, limit: 4096).map { String(decoding: $0, as: UTF8.self) }
        let former = recorded ?? configuration.nodeID
        guard former != chassis else { return }
        let tls = southbound.contains("ssl:") ? Daemons.tlsOptions(certificates) : []
        let command =
            ["ovn-sbctl", "--db=\(southbound)", "--timeout=5"] + tls + ["--if-exists", "chassis-del", former]
        // While OVN is unreachable, the next repair tries again.
        guard (try? Command.run(command)) != nil else { return }
        try AtomicFile.write(Array(chassis.utf8), to: path)
    }

    /// A machine that replaces a lost one may have its tunnel address, which OVN allows to one chassis only.
    private func removePredecessors(of chassis: String, southbound: String, certificates: String) throws {
        let command =
            ["ovn-sbctl", "--db=\(southbound)", "--no-leader-only", "--timeout=2"] + Daemons.tlsOptions(certificates)
        let query = ["--bare", "--columns=chassis_name", "find", "Encap", "ip=\"\(configuration.tunnelAddress)\""]
        for name in Set(try Command.run(command + query).split(whereSeparator: \.isWhitespace)) where name != chassis {
            try Command.run(command + ["--", "--if-exists", "chassis-del", String(name)])
        }
    }

    private func isForming(_ plan: HostPlan, hasJoined: Bool) -> Bool {
        guard !plan.ovnMembers.isEmpty, plan.peers.count >= 2 else { return false }
        let isMember = plan.ovnMembers.contains { $0.node == configuration.nodeID }
        return plan.ovnMembers.count { !$0.servers.isEmpty } < 3 || isMember && !hasJoined
    }

    private func runDatabases(_ plan: HostPlan, isFresh: Bool, _ state: inout State) throws {
        let (node, certificates) = (configuration.nodeID, configuration.directory)
        let runsOwn = configuration.siteDatabases == nil
        var isServing = false
        defer { isCentral.store(isServing || state.cluster?.hasJoined == true, ordering: .relaxed) }
        if runsOwn, plan.ovnMembers.contains(where: { $0.node == node }) {
            try state.cluster?.run(
                plan.ovnMembers, isFresh: isFresh, certificates: certificates, now: WallClock.system.seconds)
        } else if runsOwn, plan.centralNode == node {
            if state.cluster?.servers != "" { try state.cluster?.leave() }
            let listen = configuration.address.version == 6 ? "[\(configuration.address)]" : "\(configuration.address)"
            try hostSwitch.daemons.ensureCentral(
                listen: configuration.isShared ? listen : nil, certificates: certificates)
            isServing = true
        } else {
            try state.cluster?.leave()
        }
    }

    /// A host with a server of its own uses only that one, so the loss of another host does not interrupt it.
    private func runController(_ plan: HostPlan, chassis: String, isDue: Bool, _ state: inout State) throws {
        let (daemons, site) = (hostSwitch.daemons, configuration.siteDatabases)
        let certificates = site?.certificates ?? configuration.directory
        let members = OVNCluster.addresses(of: plan.ovnMembers, port: Self.southboundPort).sorted()
        let remote =
            members.isEmpty
            ? IPAddress(plan.centralAddress).map { "ssl:\($0.with(port: Self.southboundPort))" }
            : members.joined(separator: ",")
        guard let southbound = site?.southbound ?? (isCentral.load(ordering: .relaxed) ? daemons.southbound : remote)
        else { throw HostNetworkError("no host runs OVN's databases") }
        if isDue || southbound != state.southbound {
            try configureController(southbound: southbound, certificates: certificates)
            try removeFormerChassis(keeping: chassis, southbound: southbound, certificates: certificates)
            state.southbound = southbound
        }
        try daemons.ensureController(certificates: certificates)
        // A cluster that the last member has founded again has a shorter log, which ovn-controller would refuse as stale.
        let servers = plan.ovnMembers.map(\.servers)
        if servers != state.ovnServers,
            (try? hostSwitch.ask("ovn-controller", "sb-cluster-state-reset", systemDirectory: "/run/ovn")) != nil
        {
            state.ovnServers = servers
        }
        if site == nil, state.cluster?.hasJoined == true || isDue && !members.isEmpty, !state.hasRemovedPredecessors {
            state.hasRemovedPredecessors =
                (try? removePredecessors(of: chassis, southbound: southbound, certificates: certificates)) != nil
        }
    }

    private func configureController(southbound: String, certificates: String) throws {
        let mappings = Self.mappings(configuration)
        // Each host sends routed packets on a physical network with an address of its own, so switches see no flapping.
        let macs = mappings.map { "\($0.network):\(hostMAC(for: $0.network))" }
        let settings = [
            "hostname": configuration.hostName, "ovn-remote": southbound, "ovn-encap-type": "geneve",
            "ovn-encap-ip": "\(configuration.tunnelAddress)",
            "ovn-bridge-datapath-type": hostSwitch.isUserspace ? "netdev" : "system",
            "ovn-bridge-mappings": mappings.map { "\($0):\($1)" }.joined(separator: ","),
            "ovn-chassis-mac-mappings": macs.joined(separator: ","),
            // Among several servers, one that has died should be noticed soon.
            "ovn-remote-probe-interval": southbound.contains(",") && configuration.siteDatabases == nil
                ? "5000" : "60000",
            "ovn-openflow-probe-interval": "60",
        ]
        try hostSwitch.control("set open . " + settings.map { "external_ids:\($0)=\"\($1)\"" }.joined(separator: " "))
        guard hostSwitch.daemons.usesSystemSwitch, southbound.hasPrefix("ssl:") else { return }
        // The system's ovn-controller takes its certificates from there.
        try Command.run(
            ["ovs-vsctl", "--db=\(hostSwitch.daemons.switchDatabase)", "set-ssl"]
                + ["key", "cert", "ca"].map { "\(certificates)/\($0).pem" })
    }
}
