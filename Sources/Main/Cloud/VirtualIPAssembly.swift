import Addressing
import ClusterMap
import ControlNode
import Daemon
import Membership
import PlatformKit
import Synchronization

/// Applies the setting `cloud.virtual-ip` on a node with the OpenStack services.
final class VirtualIPAssembly: Sendable {
    private struct State {
        var keepalived: VirtualAddress
        var lastReady: ContinuousClock.Instant?
        var addresses: [String: String] = [:]
    }

    /// Longer than a failover of the database, which all nodes wait for alike.
    private static let maxUnreadyTime = Duration.seconds(45)

    private let member: Member
    private let proxy: ProxyAssembly
    private let health: HealthMonitor
    private let state: Mutex<State>
    private let problem = Mutex<String?>(nil)

    init(_ member: Member, proxy: ProxyAssembly, files: ControlDirectory, health: HealthMonitor) {
        self.member = member
        self.proxy = proxy
        self.health = health
        state = Mutex(State(keepalived: VirtualAddress(files, clusterID: member.identity.clusterID)))
    }

    /// Turns a new value of `--virtual-ip` into the setting. One that this node has applied before does not undo later changes.
    static func apply(option: String, of member: Member) throws {
        let path = member.directory.file("virtual-ip")
        guard try AtomicFile.read(path, limit: 64) != Array(option.utf8) else { return }
        let value = option.lowercased() == "none" ? "" : option
        _ = try MapChanger(member.map).change(.changeSettings(["cloud.virtual-ip": value]))
        try AtomicFile.write(Array(option.utf8), to: path)
    }

    /// To be called every second. `listen` opens the cloud port on the address.
    func run(listen: (String?) throws -> Void) {
        do {
            let address = proxy.cloudVirtualIP
            try proxy.virtualListener.listen(on: address)
            try listen(address)
            try state.withLock { try serve(address, &$0) }
            problem.withLock { $0 = nil }
        } catch {
            problem.withLock { $0 = "\(error)" }
        }
    }

    func close() { state.withLock { $0.keepalived.stop() } }

    var healthCheck: HealthCheck {
        HealthCheck("virtual-ip", every: .seconds(2)) { [self] outcome in
            guard let address = proxy.cloudVirtualIP else { return }
            outcome.facts[.virtualIP] = address + (MachineAddresses.all.contains(address) ? " (on this node)" : "")
            guard let problem = problem.withLock({ $0 }) else { return }
            let finding = Finding.problem(
                "virtual-ip", "This node cannot serve the virtual IP \(address)",
                fix: "Remove the cause, or change the setting cloud.virtual-ip.")
            outcome.findings = [finding.because(problem)]
        }
    }

    private func serve(_ address: String?, _ state: inout State) throws {
        guard let address, let map = member.map.map, let own = map.node(member.map.nodeID) else {
            return state.keepalived.stop()
        }
        if health.report.cloud?.ready == true { state.lastReady = .now }
        let isWell = state.lastReady.map { $0.duration(to: .now) < Self.maxUnreadyTime } ?? false
        func resolved(_ node: MapNode) throws -> String {
            guard let text = state.addresses[node.host] ?? MachineAddresses.resolve(node.host)?.description,
                !text.contains(":")
            else { throw CommandError("node \(node.name) has no IPv4 address") }
            state.addresses[node.host] = text
            return text
        }
        // A node that is still joining must hear the others too, or it would take the address.
        let peers = map.nodes.filter { $0.id != own.id && $0.role.hasAPI }
        let (source, targets) = (try resolved(own), try peers.map(resolved))
        try state.keepalived.serve(address, own: source, peers: targets, isPreferred: isWell && !own.isInMaintenance)
    }
}
