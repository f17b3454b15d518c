package import PlatformKit
import Synchronization

extension ControlSupervisor {
    /// Longer than a failover, and than the creation of the database.
    private static let maxTimeWithoutPrimary = Duration.seconds(45)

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
            let isOverdue = known.primarySeenAt.duration(to: .now) > Self.maxTimeWithoutPrimary
            if isOverdue, plan.isFounder { outcome.findings.append(stalled) }
            guard let status = known.status, plan.isEstablished else { return }
            outcome.facts[.databasePrimary] = status.primary?.name ?? "none"
            outcome.facts[.databaseStandbys] = names(status.standbys)
            // A standby whose Patroni hangs still gets the changes, but cannot be promoted.
            let keys = databaseGuard.keys
            let missing = plan.members.filter {
                $0 != status.primary && (!status.standbys.contains($0) || keys?.isPresent($0.engineName) == false)
            }
            if outage != nil {
                outcome.findings.append(Self.noMajority(names(status.unresponsive)))
            } else if let primary = status.primary, plan.members.count < ControlPlan.fullSize {
                outcome.findings.append(Self.tooSmall(names([primary] + status.standbys)))
            } else if status.primary != nil, !missing.isEmpty {
                outcome.findings.append(Self.degraded(names(missing)))
            } else if isOverdue {
                outcome.findings.append(Self.noPrimary)
            }
            if [.preparing, .converted].contains(keys?.upgrade?.stage) {
                outcome.findings.append(Self.upgrading)
            } else if let version = known.version, let newest = Self.installedVersions.last, newest > version {
                outcome.findings.append(Self.outdated(version, newest))
            }
        }
    }

    private var stalled: Finding {
        .problem(
            "control-plane-stalled",
            "The cluster's own PostgreSQL does not start, so other nodes cannot run the services.",
            fix: "Read patroni.log and etcd.log in \(directory.path), and remove the cause.")
    }

    private static let upgrading = Finding.note(
        "database-upgrading", "The database is being converted to a newer PostgreSQL, so the APIs return 503.",
        fix: "Wait for `ringfort control upgrade` to end.")

    private static let noPrimary = Finding.problem(
        "no-primary", "No control node has become the database's primary.",
        fix: "Run `ringfort control` to see which ones may be promoted, and start one of them. If none can return, see "
            + "`ringfort control promote`.")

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
            "These control nodes cannot take the database over, so the cloud does not survive another loss: \(names).",
            fix: "A node that has just joined or started needs a minute. Otherwise start it, or read "
                + "control/patroni.log in its data directory. To replace it, run "
                + "`ringfort node remove NODE --force` and join another.")
    }

    private static func outdated(_ version: Int, _ newest: Int) -> Finding {
        .note(
            "database-outdated", "The database runs on PostgreSQL \(version), and this node has \(newest) too.",
            fix: "When all control nodes have it, run `ringfort control upgrade`.")
    }
}
