import Logging
import Addressing
import ClusterMap
import ControlNode
import Daemon
import Membership
package import PlatformKit
import Synchronization

/// Applies the setting `cloud.virtual-ip` on a node with the OpenStack services.
package final class VirtualIPAssembly: Sendable {
    private struct State {
        var keepalived: VirtualAddress
        var rules = AddressRules()
        var addresses: [String: String] = [:]
        /// The address that has been found free, or on this machine.
        var checked: String?
    }

    /// What this node and the others last knew.
    private struct Reports {
        var own = AddressReport()
        /// By node. One that is starting responds without a report.
        var others: [String: (report: AddressReport?, at: ContinuousClock.Instant)] = [:]
        var findings: [Finding] = []
    }

    private static let exchange = NodeCall<Nothing, AddressReport>("address.report", timeout: .seconds(2))
    /// A node that has not responded for so long counts as unreachable.
    private static let maxSilence = Duration.milliseconds(3500)

    private let member: Member
    private let proxy: ProxyAssembly
    private let health: HealthMonitor
    private let logger: Logger
    private let state: Mutex<State>
    private let reports = Mutex(Reports())
    private let problem = Mutex<String?>(nil)

    init(_ member: Member, proxy: ProxyAssembly, files: ControlDirectory, health: HealthMonitor, logger: Logger) {
        self.logger = logger
        self.member = member
        self.proxy = proxy
        self.health = health
        state = Mutex(State(keepalived: VirtualAddress(files, clusterID: member.identity.clusterID)))
        member.calls.own.serve(Self.exchange, mayBlock: false) { [weak self] _ in
            self?.reports.withLock { $0.own } ?? AddressReport()
        }
    }

    /// Throws if another machine has the address that a new cloud is to get.
    package static func requireFree(_ address: String, port: Int) throws {
        guard !MachineAddresses.has(address), VirtualAddress.isTaken(address, port: port) else { return }
        throw CommandError(
            "another machine responds at \(address). If that is the cloud which this machine has been part of, mount "
                + "its data directory, or remove the node there and join it anew")
    }

    /// Turns a new value of `--virtual-ip` into the setting. One that this node has applied before does not undo later changes.
    package static func apply(option: String, of member: Member) throws {
        let path = member.directory.file("virtual-ip")
        guard try AtomicFile.read(path, limit: 64) != Array(option.utf8) else { return }
        let value = option.lowercased() == "none" ? "" : option
        _ = try MapChanger(member.map).change(.changeSettings(["cloud.virtual-ip": value]))
        try AtomicFile.write(Array(option.utf8), to: path)
    }

    /// To be called every second. `listen` opens the cloud port on the address.
    package func run(listen: (String?) throws -> Void) {
        do {
            let address = proxy.cloudVirtualIP
            let isCandidate = member.map.map?.node(member.map.nodeID)?.isAgentOnly == false
            try proxy.virtualListener.listen(on: isCandidate ? address : nil)
            try listen(address)
            try state.withLock { try serve(address, &$0) }
            problem.withLock { $0 = nil }
        } catch {
            problem.withLock { $0 = "\(error)" }
        }
    }

    /// Whether exactly one node has the address, and all that may have it reach each other.
    var holderCheck: HealthCheck {
        HealthCheck("virtual-ip-holders", every: .seconds(2), grace: .seconds(10)) { [self] outcome in
            outcome.findings = reports.withLock { $0.findings }
        }
    }

    /// Whether connections to the address get through to its holder.
    func portCheck(cloudPort: Int) -> HealthCheck {
        HealthCheck("virtual-ip-ports", grace: .seconds(10)) { [self] outcome in
            let holders = reports.withLock { $0.own.holders }
            guard let address = proxy.cloudVirtualIP, holders.count == 1, let holder = member.map.map?.node(holders[0]),
                let port = [holder.apiPort, cloudPort].first(where: {
                    $0 != 0 && PortProbe(address, port: $0, seconds: 2) != .accepted
                })
            else { return }
            outcome.findings = [
                .problem(
                    "virtual-ip-blocked", "Connections to port \(port) of the virtual IP \(address) fail.",
                    fix: "Check the firewall of \(holder.name), which has the address. All nodes need the same ports.")
            ]
        }
    }

    package func close() { state.withLock { $0.keepalived.stop() } }

    package var healthCheck: HealthCheck {
        HealthCheck("virtual-ip", every: .seconds(2)) { [self] outcome in
            guard let address = proxy.cloudVirtualIP, member.map.map?.node(member.map.nodeID)?.isAgentOnly != true
            else { return }
            outcome.facts[.virtualIP] = address + (MachineAddresses.has(address) ? " (on this node)" : "")
            guard let problem = problem.withLock({ $0 }) else { return }
            let finding = Finding.problem(
                "virtual-ip", "This node cannot serve the virtual IP \(address)",
                fix: "Remove the cause, or change the setting cloud.virtual-ip.")
            outcome.findings = [finding.because(problem)]
        }
    }

    private func serve(_ address: String?, _ state: inout State) throws {
        let candidates = member.map.map?.cloudVoters ?? []
        guard let address, let own = candidates.first(where: { $0.id == member.map.nodeID }) else {
            reports.withLock { $0 = Reports() }
            state.rules = AddressRules()
            return state.keepalived.stop()
        }
        if state.checked != address, candidates.count == 1 { try Self.requireFree(address, port: own.apiPort) }
        state.checked = address
        let (peers, holds) = (candidates.filter { $0 != own }, MachineAddresses.has(address))
        let (report, others) = exchangeReports(with: peers, holds: holds)
        let obstacle = state.rules.obstacle(
            for: own.id, report, others: others, candidates: candidates.count,
            hearsVRRP: state.keepalived.hasHeardOthers(claiming: address),
            now: .now)
        let isComplete = others.count == report.reached.count
        reports.withLock {
            $0.findings = Self.findings(address, own: own, report, others, candidates, obstacle, isComplete)
        }
        func resolved(_ node: MapNode) throws -> String {
            guard let text = state.addresses[node.host] ?? MachineAddresses.resolve(node.host)?.description,
                !text.contains(":")
            else { throw CommandError("node \(node.name) has no IPv4 address") }
            state.addresses[node.host] = text
            return text
        }
        let (source, targets) = (try resolved(own), try peers.map(resolved))
        try state.keepalived.serve(
            address, own: source, peers: targets, isPreferred: !own.isInMaintenance, mayHold: obstacle == nil,
            holds: holds,
            logger: logger)
    }

    /// Asks the others again, and returns what is known now.
    private func exchangeReports(with peers: [MapNode], holds: Bool) -> (AddressReport, [String: AddressReport]) {
        for peer in peers {
            member.calls.send(Self.exchange.message(Nothing()), to: peer.id, timeout: Self.exchange.timeout) {
                [self] response in
                guard let response else { return }
                reports.withLock { $0.others[peer.id] = (try? Self.exchange.read(response), .now) }
            }
        }
        var own = AddressReport()
        own.isServing = health.report.cloud?.ready == true && member.readiness?.lacksQuorum != true
        own.canHold = problem.withLock { $0 == nil }
        return reports.withLock { reports in
            reports.others = reports.others.filter { id, last in
                last.at.duration(to: .now) < Self.maxSilence && peers.contains { $0.id == id }
            }
            let others = reports.others.compactMapValues(\.report)
            own.reached = reports.others.keys.sorted()
            own.holders = others.filter { $1.holders.contains($0) }.keys + (holds ? [member.map.nodeID] : [])
            reports.own = own
            return (own, others)
        }
    }

    /// - Parameter isComplete: false if a node without a report may have the address.
    private static func findings(
        _ address: String, own: MapNode, _ report: AddressReport, _ others: [String: AddressReport], _ nodes: [MapNode],
        _ obstacle: AddressRules.Obstacle?, _ isComplete: Bool
    ) -> [Finding] {
        func names(_ ids: Set<String>) -> String { Finding.list(nodes.filter { ids.contains($0.id) }.map(\.name)) }
        guard obstacle != .otherCloud else {
            let fix =
                "If this machine was one of its nodes, it has started without its data directory: stop it, and mount "
                + "that or join again. Otherwise change the setting cloud.virtual-ip."
            return [.problem("virtual-ip-taken", "Another cloud has the virtual IP \(address).", fix: fix)]
        }
        var findings: [Finding] = []
        let holders = AddressRules.holders(report, others: others)
        if holders.count > 1 || holders.isEmpty && isComplete {
            let message =
                holders.isEmpty
                ? "No node that this one reaches has the virtual IP \(address)."
                : "Several nodes have the virtual IP \(address): \(names(holders))."
            let fix = "It needs a majority of the nodes with the OpenStack services. Start them, and check the network."
            findings.append(.problem("virtual-ip-holders", message, fix: fix))
        }
        if obstacle == .rival {
            findings.append(
                .problem(
                    "vrrp-blocked",
                    "This node does not get the VRRP messages of the virtual IP's holder, so a failover is slow.",
                    fix: "Let IP protocol 112 pass between the nodes."))
        }
        let missed = Set(others.values.flatMap(\.reached)).subtracting(report.reached + [own.id])
        guard !missed.isEmpty else { return findings }
        let broken = Finding.problem(
            "link-broken", "\(own.name) cannot reach \(names(missed)), although other nodes can.",
            fix: "Check the switches and firewalls between them.")
        return findings + [broken]
    }
}
