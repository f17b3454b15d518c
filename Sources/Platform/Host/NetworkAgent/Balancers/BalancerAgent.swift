import Daemon
import Glibc
package import HAProxy
package import Logging
package import PlatformKit
import Synchronization

/// Runs the HAProxy processes that the networking service assigns to this host.
package final class BalancerAgent: Sendable {
    package typealias Exchange = @Sendable (BalancerReport) throws -> BalancerAssignments

    private final class Balancer {
        let process: HAProxyProcess
        var network: BalancerNetwork?
        /// The last that has worked, and a newer one that has not yet.
        var running, wanted: BalancerPlan?
        var retryAt: Int64 = 0
        var isConnected = false
        var hang = HangWatch()
        var report = BalancerReport.Process()
        /// The counters when they were last read; `nil` for a process that was here before the agent.
        var counters: [String: Traffic]?

        init(_ process: HAProxyProcess) { self.process = process }

        func readStatistics(_ logger: Logger) {
            let (text, id) = (try? process.ask("show stat"), process.current)
            // It is started again like one that has ended.
            if hang.isHung(id, responds: text != nil), let id {
                DaemonRestarts.note("HAProxy", logger: logger)
                kill(id, SIGKILL)
            }
            guard let text else { return }
            let statistics = HAProxyStatistics(csv: text)
            for (listener, new) in statistics.traffic {
                let old = counters.map { $0[listener] ?? Traffic() } ?? new
                report.traffic[listener, default: Traffic()].add(from: old, to: new)
            }
            counters = statistics.traffic
            report.health = statistics.health
            report.listeners = Set(statistics.traffic.keys).union(running?.datagramListeners.map(\.id) ?? [])
            report.isDraining = process.all.count > 1
        }
    }

    private struct State {
        var balancers: [String: Balancer] = [:]
        var (repairedAt, countedAt): (Int64, Int64) = (0, 0)
    }

    /// In seconds.
    private static let (repairInterval, retryInterval, trafficInterval): (Int64, Int64, Int64) = (60, 10, 5)

    private let host: String
    private let hostSwitch: HostSwitch
    private let exchange: Exchange
    private let logger: Logger
    private let state = Mutex(State())
    private let failures = Mutex<[String]>([])

    package init(host: String, _ hostSwitch: HostSwitch, logger: Logger, exchange: @escaping Exchange) {
        (self.host, self.hostSwitch, self.logger, self.exchange) = (host, hostSwitch, logger, exchange)
    }

    package var chore: Chore {
        Chore("network-balancers", everySeconds: 1) { [self] _ in try state.withLock { try synchronize(&$0) } }
    }

    package var healthCheck: HealthCheck {
        HealthCheck("host-balancers", every: .seconds(5)) { [self] outcome in
            let failed = failures.withLock { $0 }
            guard !failed.isEmpty else { return }
            outcome.findings = [
                .note(
                    "balancer-failed", "HAProxy does not start for the load balancers \(Finding.list(failed)).",
                    fix: "The node's log has the reason.")
            ]
        }
    }

    /// Ends the processes of a node that is not running.
    static func removeAll(of hostSwitch: HostSwitch) {
        for id in stored(by: hostSwitch) { process(id, hostSwitch).remove() }
        rmdir(directory(hostSwitch))
    }

    private static func directory(_ hostSwitch: HostSwitch) -> String { "\(hostSwitch.daemons.runDirectory)/balancers" }

    private static func stored(by hostSwitch: HostSwitch) -> [String] {
        ((try? DirectoryListing.names(in: directory(hostSwitch))) ?? []).filter(UUIDText.isOne)
    }

    private static func process(_ id: String, _ hostSwitch: HostSwitch) -> HAProxyProcess {
        HAProxyProcess(directory: "\(directory(hostSwitch))/\(id)")
    }

    private func synchronize(_ state: inout State) throws {
        let now = WallClock.system.seconds
        let isRepair = !(0..<Self.repairInterval).contains(now - state.repairedAt)
        for balancer in state.balancers.values {
            balancer.readStatistics(logger)
            // If this fails, the rules stay as they are until the next second.
            if let plan = balancer.running { try? balancer.network?.forward(plan, health: balancer.report.health) }
        }
        // Without the service, the processes are still kept running.
        let answer = Result { try report(&state, asksForAll: isRepair, now: now) }
        let due = state.balancers.filter { _, balancer in
            let hasEnded = balancer.process.current == nil
            return !(1...Self.retryInterval).contains(balancer.retryAt - now)
                ? isRepair || balancer.wanted != nil || hasEnded : hasEnded && balancer.running != nil
        }
        let hasRemoved = (try? answer.get()) == true
        if !due.isEmpty || hasRemoved || isRepair {
            let attached = Set(try hostSwitch.marked("interface").filter { $0.value == BalancerNetwork.role }.keys)
            for (id, balancer) in due { start(balancer, id: id, attached: attached, now: now) }
            failures.withLock { $0 = state.balancers.filter(\.value.report.hasFailed).keys.sorted() }
            _ = try answer.get()
            let plans = state.balancers.values.flatMap { [$0.running, $0.wanted] }.compactMap(\.self)
            let needed = plans.flatMap(\.interfaces).map { HostSwitch.deviceName(of: $0.port) }
            try hostSwitch.remove(Array(attached.subtracting(needed)))
            if isRepair { state.repairedAt = now }
        }
        _ = try answer.get()
        guard try awaitConnections(of: state.balancers.values.filter { !$0.isConnected }) || !due.isEmpty else {
            return
        }
        if try report(&state, asksForAll: false, now: now) { state.repairedAt = 0 }
    }

    /// Sends the report and notes the response. Returns whether a load balancer has left the host.
    private func report(_ state: inout State, asksForAll: Bool, now: Int64) throws -> Bool {
        let hasTraffic = !(0..<Self.trafficInterval).contains(now - state.countedAt)
        var report = BalancerReport(host: host, hasHAProxy: HAProxyProcess.isInstalled)
        for (id, balancer) in state.balancers {
            if !asksForAll { report.knownSerials[id] = (balancer.wanted ?? balancer.running)?.serial }
            guard balancer.isConnected || balancer.report.hasFailed else { continue }
            report.processes[id] = balancer.report
            if !hasTraffic { report.processes[id]?.traffic = [:] }
        }
        let assignments = try exchange(report)
        if hasTraffic {
            state.countedAt = now
            for id in report.processes.keys { state.balancers[id]?.report.traffic = [:] }
        }
        for case (let id, .plan(let plan)) in assignments {
            let balancer = state.balancers[id] ?? Balancer(Self.process(id, hostSwitch))
            state.balancers[id] = balancer
            guard plan != balancer.wanted ?? balancer.running else { continue }
            (balancer.wanted, balancer.retryAt) = (plan, 0)
        }
        let gone = Set(state.balancers.keys).union(asksForAll ? Self.stored(by: hostSwitch) : [])
            .subtracting(assignments.keys)
        for id in gone {
            Self.process(id, hostSwitch).remove()
            state.balancers[id] = nil
        }
        return !gone.isEmpty
    }

    /// A plan that fails leaves the last one that has worked in place.
    private func start(_ balancer: Balancer, id: String, attached: Set<String>, now: Int64) {
        guard let plan = balancer.wanted ?? balancer.running else { return }
        defer { balancer.report.serial = plan.serial }
        do {
            try run(plan, balancer, attached: attached)
            (balancer.wanted, balancer.report.hasFailed) = (nil, false)
        } catch {
            if !balancer.report.hasFailed || balancer.report.serial != plan.serial {
                logger.error(
                    "A load balancer's HAProxy could not be started",
                    metadata: ["loadbalancer": "\(id)", "reason": "\(error)"])
            }
            (balancer.report.hasFailed, balancer.retryAt) = (true, now + Self.retryInterval)
            if balancer.process.current == nil, let last = balancer.running, last != plan {
                try? run(last, balancer, attached: attached)
            }
            // After a restart of the node, only the process knows what it still serves.
            balancer.readStatistics(logger)
            if balancer.process.current == nil { balancer.report.listeners = [] }
        }
    }

    private func run(_ plan: BalancerPlan, _ balancer: Balancer, attached: Set<String>) throws {
        let process = balancer.process
        mkdir(Self.directory(hostSwitch), 0o700)
        process.makeDirectory()
        let network = try balancer.network ?? BalancerNetwork(of: process.all.last, hostSwitch)
        balancer.network = network
        try network.ensure(plan.interfaces, attached: attached, scratch: "\(process.directory)/commands")
        try network.forward(plan, health: balancer.report.health)
        if try process.run(plan, in: network, beforeReplacing: { balancer.readStatistics(logger) }) {
            balancer.counters = [:]
        }
        if plan.interfaces != balancer.running?.interfaces { balancer.isConnected = false }
        balancer.running = plan
        balancer.report.listeners = Set((plan.listeners + plan.datagramListeners).map(\.id))
        balancer.report.isDraining = process.all.count > 1
    }

    /// Waits a moment for OVN to install the flows of new interfaces. Returns whether it has for any load balancer.
    private func awaitConnections(of balancers: [Balancer]) throws -> Bool {
        let waiting = balancers.filter { $0.running != nil }
        for attempt in 0..<20 where !waiting.allSatisfy(\.isConnected) {
            if attempt > 0 { usleep(50_000) }
            let query = "find interface external_ids:ringfort=\(BalancerNetwork.role) external_ids:ovn-installed=true"
            let installed = try hostSwitch.control("--bare --columns=name \(query)").split(separator: "\n")
            for balancer in waiting {
                let names = balancer.running?.interfaces.map { HostSwitch.deviceName(of: $0.port)[...] } ?? []
                balancer.isConnected = names.allSatisfy(installed.contains)
            }
        }
        return waiting.contains(where: \.isConnected)
    }
}
