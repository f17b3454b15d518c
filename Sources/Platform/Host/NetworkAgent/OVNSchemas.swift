import Synchronization
import JSON

/// Converts OVN's clustered databases after an upgrade of OVN. A newer ovn-northd cannot work on an older schema.
///
/// Hosts' ovn-controllers should be upgraded before ovn-northd. So the conversion waits as long as an older ovn-northd works,
/// which is until the last of the three members goes down for its upgrade.
struct OVNSchemas: Sendable {
    /// In seconds: the time that an older ovn-northd gets for a change.
    private static let probeTime: Int64 = 15

    private let daemons: Daemons
    private var isCurrent = false
    private var probe: (number: Int, at: Int64)?

    init(_ daemons: Daemons) { self.daemons = daemons }

    /// Whether this host's ovn-northd may start. Throws while its servers have no data yet.
    mutating func prepare(now: Int64) throws -> Bool {
        // Packages can be upgraded while the node runs.
        if isCurrent, daemons.isRunning("northd") { return true }
        isCurrent = false
        if let probe, (0..<Self.probeTime).contains(now - probe.at) { return false }
        let outdated = try OVNCluster.databases.filter { database in
            Self.isOlder(
                try client("get-schema-version", database, database.name),
                than: try Command.run(["ovsdb-tool", "schema-version", database.schemaFile]))
        }
        daemons.waitsForUpgrade.store(!outdated.isEmpty, ordering: .relaxed)
        isCurrent = outdated.isEmpty
        let last = probe.take()
        guard !isCurrent else { return true }
        let (sent, arrived) = try sendChange()
        guard let last, arrived < last.number else {
            probe = (sent, now)
            return false
        }
        for database in outdated {
            // Otherwise a server before Open vSwitch 3.2 could not read the conversion from the log.
            let control = "\(daemons.runDirectory)/\(database.process).ctl"
            _ = try? Command.run(["ovs-appctl", "--timeout=5", "-t", control, "ovsdb/file/disable-no-data-conversion"])
            _ = try client("convert", database, database.schemaFile, seconds: 50)
        }
        return false
    }

    static func isOlder(_ version: String, than other: String) -> Bool {
        func numbers(_ text: String) -> [Int] { text.split(separator: ".").map { Int($0) ?? 0 } }
        return numbers(version).lexicographicallyPrecedes(numbers(other))
    }

    /// The number of an empty change, and that of the last one which ovn-northd has passed on.
    private func sendChange() throws -> (sent: Int, arrived: Int) {
        let transaction = """
            ["OVN_Northbound", {"op": "mutate", "table": "NB_Global", "where": [], "mutations": [["nb_cfg", "+=", 1]]},
            {"op": "select", "table": "NB_Global", "where": [], "columns": ["nb_cfg", "sb_cfg"]}]
            """
        let results = try JSONValue(parsing: client("transact", OVNCluster.databases[0], transaction).utf8)
        let row = results.array?.last?["rows"]?.array?.first
        return (row?["nb_cfg"]?.integer ?? 1, row?["sb_cfg"]?.integer ?? 0)
    }

    private func client(_ verb: String, _ database: OVNCluster.Database, _ argument: String, seconds: Int = 3) throws
        -> String
    {
        let socket = "unix:\(daemons.runDirectory)/\(database.process).sock"
        return try Command.run(["ovsdb-client", "--timeout=\(seconds)", "--no-leader-only", verb, socket, argument])
    }
}
