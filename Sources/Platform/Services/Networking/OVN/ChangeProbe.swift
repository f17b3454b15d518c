import Daemon
import JSON
import OVSDB
import PlatformKit

/// Sends an empty change through OVN at intervals, and finds the hosts whose switches do not get it.
///
/// ovn-northd passes `nb_cfg` on, and each ovn-controller reports it once Open vSwitch has the flows.
struct ChangeProbe {
    /// In nanoseconds: the time that a change gets.
    private static let interval: UInt64 = 20_000_000_000
    /// In nanoseconds, between two looks at hosts that are late.
    private static let recheck: UInt64 = 2_000_000_000

    /// The last change, with the names of the hosts that should get it, by chassis.
    private var sent: (number: Int, at: UInt64, hosts: [String: String])?
    /// The change before it, with the hosts that have not got it.
    private var missed: (number: Int, hosts: [String: String]) = (0, [:])
    private var checkedAt: UInt64 = 0

    var lateHosts: [String] { missed.hosts.values.sorted() }

    mutating func run(northbound: OVSDBClient, southbound: OVSDBClient, _ context: Context) throws {
        let now = context.world.monotonic.nanoseconds
        let isDue = sent.map { now - $0.at >= Self.interval } ?? true
        guard isDue || !missed.hosts.isEmpty && now - checkedAt >= Self.recheck else { return }
        checkedAt = now
        if isDue, let sent { missed = (sent.number, sent.hosts) }
        for row in try missed.hosts.isEmpty ? [] : southbound.select(["name", "nb_cfg"], from: "Chassis_Private")
        where row["nb_cfg"]?.integer ?? 0 >= missed.number {
            missed.hosts[row["name"]?.string ?? ""] = nil
        }
        guard isDue else { return }
        let agents = try context.read { tx in
            try tx.all(Agent.self).filter { $0.isAlive(tx) && !$0.isWitness }
        }
        sent = (0, now, Dictionary(agents.map { ($0.chassis, $0.host) }) { $1 })
        guard !agents.isEmpty else { return }
        try northbound.transact([
            ["op": "mutate", "table": "NB_Global", "where": [], "mutations": [["nb_cfg", "+=", 1]]]
        ])
        sent?.number = try northbound.select(["nb_cfg"], from: "NB_Global").first?["nb_cfg"]?.integer ?? 1
    }
}
