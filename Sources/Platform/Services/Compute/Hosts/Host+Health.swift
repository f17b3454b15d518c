import PlatformKit
import SQL
import ServiceAPI

extension Host {
    /// Reports hosts without a heartbeat. One that an operator has disabled or forced down is known to be away.
    static func healthCheck(_ context: Context) -> HealthCheck {
        HealthCheck("compute-hosts") { outcome in
            let (hosts, stranded) = try context.read { (try Host.all(in: $0), try HostRecovery.stranded(in: $0)) }
            let now = context.world.now
            let down = hosts.filter { !$0.isUp(at: now) && !$0.isDisabled && !$0.isForcedDown }
            outcome.gauges = [.hostsUp: Double(hosts.count { $0.isUp(at: now) }), .hostsDown: Double(down.count)]
            let lost = down.filter { $0.lostAt != nil }.map(\.name).sorted()
            let silent = down.filter { $0.lostAt == nil }.map(\.name).sorted()
            if !lost.isEmpty { outcome.findings.append(lostFinding(lost)) }
            if !silent.isEmpty { outcome.findings.append(downFinding(silent)) }
            let unconfirmed = try context.read {
                try $0.rows("SELECT id FROM server WHERE is_unconfirmed = 1 ORDER BY id")
            }
            if !unconfirmed.isEmpty {
                outcome.findings.append(unconfirmedFinding(unconfirmed.compactMap { $0.text("id") }))
            }
            let waiting = stranded.filter { $0.lastJobID == nil }
            if let first = waiting.first { outcome.findings.append(try strandedFinding(first, waiting.count, context)) }
        }
    }

    private static func lostFinding(_ names: [String]) -> Finding {
        .problem(
            "host-lost", "These compute hosts are lost, and their servers restart elsewhere: \(Finding.list(names)).",
            fix: "Start the machine or repair its network; it then rejoins by itself. If it is gone for good, run "
                + "`ringfort node remove NODE --force` and `openstack compute service delete ID`."
        ).about(names)
    }

    private static func unconfirmedFinding(_ ids: [String]) -> Finding {
        .note(
            "servers-unconfirmed",
            "These servers come from a backup, and no host has a guest with their disks and ports: \(Finding.list(ids)).",
            fix: "Their guests are left alone. Start one as it is recorded with `openstack server reboot --hard`, "
                + "or delete it.")
    }

    private static func downFinding(_ names: [String]) -> Finding {
        .problem(
            "host-down", "These compute hosts are down: \(Finding.list(names)).",
            fix: "Run `ringfort doctor` there. If a host is lost, run `openstack server evacuate` for its "
                + "servers. If it is meant to be off: `openstack compute service set --disable HOST nova-compute`."
        ).about(names)
    }

    private static func strandedFinding(_ first: Server, _ count: Int, _ context: Context) throws -> Finding {
        let reason = try HostRecovery.exemption(of: first) ?? OwnMoves.obstacle(to: first, context)
        return Finding.problem(
            "servers-stranded", "\(count) server(s) are still on lost hosts, such as \(first.id)",
            fix: "Bring the host back, make room on the others, or run `openstack server evacuate`."
        ).because(reason ?? "its evacuation is about to be tried")
    }
}
