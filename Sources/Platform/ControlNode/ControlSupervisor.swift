import Daemon
package import PlatformKit
import Synchronization

/// Keeps this node's part of the cloud's database running: etcd and Patroni on a control node, nothing on others.
package final class ControlSupervisor: Sendable {
    private struct Summary {
        var status: DatabaseWatch.Status?
        var voters = 0
        var runsDatabase = false
        /// The logs of the engines that keep exiting, by engine.
        var failing: [String: String] = [:]
    }

    private static let packages = "apt-get install --no-install-recommends postgresql patroni etcd-server etcd-client"
    private static let certificateInterval: Int64 = 30 * 86_400

    private let directory: ControlDirectory
    private let nodeID: String
    private let addresses: @Sendable () -> [String]
    private let plan: @Sendable () -> ControlPlan
    private let engines: Mutex<(etcd: Etcd, patroni: Patroni, certifiedAt: Int64?)>
    private let watch: Mutex<DatabaseWatch>
    private let summary = Mutex(Summary())

    /// Throws, with the command that helps, if this machine cannot be a control node.
    package static func checkRequirements() throws {
        let missing = ["etcd", "etcdctl", "patroni"].first { !EngineProcess.isInstalled($0) }
        guard let missing = missing ?? (Patroni.installedVersion == nil ? "PostgreSQL" : nil) else { return }
        throw ControlError(
            "a cloud of several nodes needs \(missing), or --cloud-database. Install it with: \(packages)")
    }

    /// Ends what a node that has crashed has left running.
    package static func stopEngines(in directory: ControlDirectory) throws {
        var (address, patroni) = (VirtualAddress(directory, clusterID: ""), Patroni(directory, listen: ""))
        var etcd = try Etcd(directory, listen: "")
        address.stop()
        patroni.stop()
        etcd.stop()
    }

    /// - Parameters:
    ///   - listen: an IP address.
    ///   - addresses: those from which this machine may connect to others. etcd checks them against the certificate.
    package init(
        _ directory: ControlDirectory, nodeID: String, listen: String, addresses: @escaping @Sendable () -> [String],
        plan: @escaping @Sendable () -> ControlPlan
    ) throws {
        try directory.prepare()
        self.directory = directory
        self.nodeID = nodeID
        self.addresses = addresses
        self.plan = plan
        engines = Mutex((try Etcd(directory, listen: listen), Patroni(directory, listen: listen), nil))
        watch = Mutex(DatabaseWatch(directory))
    }

    /// Stop them before `close`.
    package var chores: [Chore] {
        [
            Chore("control-engines", everySeconds: 1) { [self] _ in try runEngines() },
            Chore("control-database", everySeconds: 2) { [self] _ in try watchDatabase() },
        ]
    }

    /// Whether a primary accepts connections.
    package var hasPrimary: Bool { summary.withLock { $0.status?.primary != nil } }

    /// Whether every member that should have a copy of the database has one.
    package var isComplete: Bool {
        let (count, status) = (plan().members.count, summary.withLock { $0.status })
        return status?.primary != nil && (count < ControlPlan.fullSize || status?.standbys.count == count - 1)
    }

    /// Why there can be no primary, in words that anybody may read; `nil` if there can.
    package var outage: String? {
        let (plan, status) = (plan(), summary.withLock { $0.status })
        guard let status, plan.isEstablished, status.primary == nil,
            status.unresponsive.count * 2 >= plan.members.count
        else { return nil }
        return "The cloud has no majority: \(status.unresponsive.count) of its \(plan.members.count) control nodes "
            + "cannot be reached from this node."
    }

    /// Ends the engines.
    package func close() {
        engines.withLock { engines in
            engines.patroni.stop()
            engines.etcd.stop()
        }
    }

    private func runEngines() throws {
        let plan = plan()
        guard let own = plan.members.first(where: { $0.id == nodeID }) else { return close() }
        try engines.withLock { engines in
            let now = WallClock.system.seconds
            if engines.certifiedAt.map({ abs(now - $0) > Self.certificateInterval }) ?? true {
                try Self.checkRequirements()
                if plan.isFounder, engines.certifiedAt == nil { try startOver(&engines.etcd, &engines.patroni) }
                try directory.prepareForEngines()
                try directory.issueCertificate(for: [own.host, "localhost"] + addresses(), now: Int(now))
                engines.patroni.process.reload()
                engines.certifiedAt = now
            }
            let etcd = Result { try engines.etcd.run(as: own, plan) }
            let runsDatabase = engines.etcd.isVoter(own)
            let failing = [engines.etcd.process, engines.patroni.process].filter(\.keepsExiting)
            summary.withLock { [voters = engines.etcd.voters.count] summary in
                summary.voters = voters
                summary.runsDatabase = runsDatabase
                summary.failing = Dictionary(failing.map { ($0.name, $0.logFile) }) { first, _ in first }
            }
            if runsDatabase { try engines.patroni.run(as: own, plan) }
            try etcd.get()
        }
    }

    /// Patroni does not finish a creation that was interrupted. The founder's rows are still in SQLite, so it begins again.
    private func startOver(_ etcd: inout Etcd, _ patroni: inout Patroni) throws {
        try patroni.setDataAside()
        try etcd.discardData()
    }

    private func watchDatabase() throws {
        let plan = plan()
        try watch.withLock { watch in
            watch.refresh(plan.members)
            var status = watch.status
            // Patroni does not respond before etcd has a majority.
            status.unresponsive.removeAll { $0.id == nodeID }
            let known = summary.withLock { [status] summary in
                summary.status = status
                return summary
            }
            guard known.runsDatabase, let own = plan.members.first(where: { $0.id == nodeID }) else { return }
            try watch.tend(as: own, plan, voters: known.voters)
        }
    }

    // MARK: Health

    package var healthCheck: HealthCheck {
        HealthCheck("control-plane", every: .seconds(1)) { [self] outcome in
            let (plan, known) = (plan(), summary.withLock { $0 })
            func names(_ members: [ControlMember]) -> String {
                members.isEmpty ? "none" : members.map(\.name).sorted().joined(separator: ", ")
            }
            outcome.facts[.controlNodes] = names(plan.members)
            outcome.findings = known.failing.sorted(by: <).map { name, log in
                .problem(
                    "control-engine", "\(name) keeps exiting on this node.", fix: "Read \(log), and remove the cause.")
            }
            guard let status = known.status, plan.isEstablished else { return }
            outcome.facts[.databasePrimary] = status.primary?.name ?? "none"
            outcome.facts[.databaseStandbys] = names(status.standbys)
            let missing = plan.members.filter { $0 != status.primary && !status.standbys.contains($0) }
            if outage != nil {
                outcome.findings.append(Self.noMajority(names(status.unresponsive)))
            } else if let primary = status.primary, plan.members.count < ControlPlan.fullSize {
                outcome.findings.append(Self.tooSmall(names([primary] + status.standbys)))
            } else if status.primary != nil, !missing.isEmpty {
                outcome.findings.append(Self.degraded(names(missing)))
            }
        }
    }

    private static func noMajority(_ names: String) -> Finding {
        .problem(
            "no-majority", "The cloud has no majority, because these control nodes cannot be reached: \(names).",
            fix: "Start them or repair the network; the cloud recovers by itself. If they are gone for good, run "
                + "`ringfort node forget`.")
    }

    private static func tooSmall(_ names: String) -> Finding {
        .note(
            "control-plane-small",
            "With fewer than three control nodes, the cloud does not survive the loss of \(names).",
            fix: "Join another node that runs the OpenStack services.")
    }

    private static func degraded(_ names: String) -> Finding {
        .problem(
            "control-plane-degraded",
            "These control nodes have no current copy of the database, so the cloud does not survive another loss: \(names).",
            fix: "A node that has just joined or started needs a minute. Otherwise start it, or read "
                + "control/patroni.log in its data directory. To replace it, run "
                + "`ringfort node remove NODE --force` and join another.")
    }
}
