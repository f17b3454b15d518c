import PlatformKit
import SQL

extension Host {
    /// Reports hosts without a heartbeat. One that an operator has disabled or forced down is known to be away.
    static func healthCheck(_ context: Context) -> HealthCheck {
        HealthCheck("compute-hosts") { outcome in
            let hosts = try context.read { try Host.all(in: $0) }
            let now = context.world.now
            let down = hosts.filter { !$0.isUp(at: now) && !$0.isDisabled && !$0.isForcedDown }.map(\.name).sorted()
            outcome.gauges = [.hostsUp: Double(hosts.count { $0.isUp(at: now) }), .hostsDown: Double(down.count)]
            guard !down.isEmpty else { return }
            outcome.findings = [
                .problem(
                    "host-down", "These compute hosts are down: \(Finding.list(down)).",
                    fix: "Run `ringfort doctor` there. If a host is lost, run `openstack server evacuate` for its "
                        + "servers. If it is meant to be off: `openstack compute service set --disable HOST nova-compute`."
                )
            ]
        }
    }
}
