import Daemon
import OVSDB
import PlatformKit
import ServiceAPI
import Synchronization

/// How this node's reconciler gets on, for the health check.
final class ReconcilerProgress: Sendable {
    private struct State {
        /// When it last had nothing to do, in nanoseconds of the clock.
        var caughtUpAt: UInt64
        var connectionFailure: String?
        var refused: Set<Owner> = []
    }

    private static let maxLag = Duration.seconds(60)

    private let clock: MonotonicClock
    private let state: Mutex<State>
    private let lateHosts = Mutex<[String]>([])

    init(clock: MonotonicClock) {
        self.clock = clock
        state = Mutex(State(caughtUpAt: clock.nanoseconds))
    }

    /// Runs one pass of the reconciler's task. One that returns has nothing to do on this node.
    func during(_ pass: () throws -> Void) throws {
        defer { note(lateHosts: []) }
        do {
            try pass()
            noteCaughtUp(except: [])
        } catch let error as OVSDBError {
            state.withLock { $0.connectionFailure = error.description }
            throw error
        }
    }

    func note(lateHosts hosts: [String]) { lateHosts.withLock { $0 = hosts } }

    func noteConnected() { state.withLock { $0.connectionFailure = nil } }

    /// `refused` are the owners that could not be written.
    func noteCaughtUp(except refused: Set<Owner>) {
        state.withLock { $0 = State(caughtUpAt: clock.nanoseconds, refused: refused) }
    }

    func healthCheck(_ context: Context) -> HealthCheck {
        HealthCheck("ovn", grace: .seconds(5)) { [self] outcome in
            // This throws while the database is unreachable, which then is the cause of the lag.
            let (memberCount, down) = try context.read { tx in
                let members = try tx.all(Agent.self, "is_central = 1")
                return (members.count, members.filter { !$0.isAlive(tx) }.map(\.host).sorted())
            }
            let exposed = try context.read(nil, Self.gatewayFindings) + Self.findings(late: lateHosts.withLock { $0 })
            let state = state.withLock { $0 }
            let lag = Duration.nanoseconds(clock.nanoseconds - state.caughtUpAt)
            outcome.gauges[.ovnLag] = lag / .seconds(1)
            outcome.findings = Self.findings(state, lag: lag) + Self.findings(down: down, of: memberCount) + exposed
        }
    }

    /// External networks whose routers have no gateway, or only one possible gateway in a cloud that could survive a loss.
    private static func gatewayFindings(_ tx: Transaction) throws -> [Finding] {
        let networks = try tx.all(Networks.self, "router_external = 1")
        let agents = try networks.isEmpty ? [] : tx.all(Agent.self)
        return try networks.compactMap { network in
            let hosts = agents.filter { $0.reaches(network) }
            let isServed = hosts.contains {
                $0.isAlive(tx) && $0.adminStateUp && !$0.isUnplugged(from: network)
            }
            if !isServed, !agents.isEmpty,
                try tx.count("router", "gateway_port_id IN (SELECT id FROM port WHERE network_id = ?)", network.id) > 0
            {
                return .problem(
                    "no-gateway",
                    "No host that is up reaches the external network \(network.id), so its floating IPs have no path.",
                    fix: "Start a host that has its --physical-network, enable its network agent, and check its cable.")
            }
            guard agents.count >= 3, hosts.count == 1 else { return nil }
            return .note(
                "single-gateway",
                "Only host \(hosts[0].host) reaches the external network \(network.id), so its floating IPs "
                    + "do not survive the loss of that host.",
                fix: "Use an external network on a --physical-network that several hosts have.")
        }
    }

    private static func findings(_ state: State, lag: Duration) -> [Finding] {
        if let reason = state.connectionFailure {
            let finding = Finding.problem(
                "ovn-database-unavailable", "OVN's databases cannot be reached, so changes to networks have no effect",
                fix: "Read ovnnb.log and ovnsb.log in `ovn` in the data directory, or check the servers of "
                    + "--ovn-northbound and --ovn-southbound. Existing connections keep working.")
            return [finding.because(reason)]
        }
        let behind = Finding.problem(
            "ovn-behind", "OVN has been behind the networking API for \(lag.components.seconds / 60) min.",
            fix: "Check that the worker network-ovn is not paused, and that OVN's databases get processor time.")
        let refused = Finding.problem(
            "ovn-write-failing",
            "These resources cannot be written to OVN: \(Finding.list(state.refused.map(\.description).sorted())).",
            fix: "Search the log for their ids to find the reason, then correct or delete them.")
        return (lag > maxLag ? [behind] : []) + (state.refused.isEmpty ? [] : [refused])
    }

    private static func findings(late hosts: [String]) -> [Finding] {
        let finding = Finding.problem(
            "switch-behind", "Changes to networks do not reach the switches of these hosts: \(Finding.list(hosts)).",
            fix:
                "Run `ringfort doctor` there. If all hosts are named, read northd.log in `ovn` in the data directories."
        )
        return hosts.isEmpty ? [] : [finding.about(hosts)]
    }

    private static func findings(down: [String], of memberCount: Int) -> [Finding] {
        guard !down.isEmpty else { return [] }
        let hosts = "Host \(down.joined(separator: " and ")), which runs OVN's databases, is down"
        let fix =
            "Start it. If it is lost, delete its agent with `openstack network agent delete`; another host takes over."
        return down.count * 2 >= memberCount
            ? [.problem("ovn-central-down", "\(hosts), so changes to networks have no effect.", fix: fix)]
            : [.problem("ovn-member-down", "\(hosts). The others go on, but do not survive another loss.", fix: fix)]
    }
}
