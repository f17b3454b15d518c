import OVSDB

/// What the hosts report in OVN's southbound database: which ports they have claimed, and which members respond.
/// It does no I/O.
struct SouthboundIndex {
    private struct Binding: Equatable {
        let port: String
        /// UUIDs: the main chassis and, during a migration, the additional one.
        let chassis: Set<String>
    }

    /// The status of each health check.
    private(set) var health: [BalancerTranslation.Probe: String] = [:]
    /// By the UUID of the row. Only those that a chassis has claimed.
    private var bindings: [String: Binding] = [:]
    /// The UUID of that row, by the name of the port.
    private var uuids: [String: String] = [:]

    static var monitoredColumns: [String: Replica.Columns] {
        [
            "Service_Monitor": Replica.Columns(kept: ["logical_port", "ip", "port", "protocol", "status"]),
            "Port_Binding": Replica.Columns(kept: ["logical_port", "chassis", "additional_chassis"]),
            "Chassis": Replica.Columns(kept: ["name", "hostname"]),
        ]
    }

    /// Whether a host has claimed a port. As in `requested-chassis`, the name is a chassis's own or its host's.
    func isClaimed(_ port: String, by host: String, in replica: Replica) -> Bool {
        guard let uuid = uuids[port], let binding = bindings[uuid] else { return false }
        return binding.chassis.contains { chassis in
            let row = replica.tables["Chassis"]?[chassis]
            return row?["name"]?.string == host || row?["hostname"]?.string == host
        }
    }

    /// Follows changes of the replica, and returns the names of the ports whose claims they concern.
    mutating func updateClaims(_ changes: [Replica.Change], in replica: Replica) -> Set<String> {
        var ports: Set<String> = []
        for change in changes where change.table == "Port_Binding" {
            let new = replica.tables[change.table]?[change.uuid].flatMap(Self.binding)
            let old = bindings[change.uuid]
            guard new != old else { continue }
            bindings[change.uuid] = new
            if let old {
                ports.insert(old.port)
                // The row that replaces this one may have come first.
                if uuids[old.port] == change.uuid { uuids[old.port] = nil }
            }
            if let new {
                ports.insert(new.port)
                uuids[new.port] = change.uuid
            }
        }
        let renamed = Set(changes.filter { $0.table == "Chassis" }.map(\.uuid))
        guard !renamed.isEmpty else { return ports }
        return ports.union(bindings.values.filter { !$0.chassis.isDisjoint(with: renamed) }.map(\.port))
    }

    /// Follows changes of the replica, and returns the addresses of the members whose health has changed.
    mutating func updateHealth(_ changes: [Replica.Change], in replica: Replica) -> Set<String> {
        guard changes.contains(where: { $0.table == "Service_Monitor" }) else { return [] }
        var current: [BalancerTranslation.Probe: String] = [:]
        for row in (replica.tables["Service_Monitor"] ?? [:]).values {
            guard let port = row["logical_port"]?.string, let address = row["ip"]?.string,
                let number = row["port"]?.integer
            else { continue }
            let probe = BalancerTranslation.Probe(
                port: port, address: address, protocolPort: number, transport: row["protocol"]?.string ?? "tcp")
            current[probe] = row["status"]?.string
        }
        let before = health
        health = current
        return Set(Set(before.keys).union(current.keys).filter { before[$0] != current[$0] }.map(\.address))
    }

    private static func binding(of row: Replica.Row) -> Binding? {
        var chassis: Set<String> = []
        for column in ["chassis", "additional_chassis"] {
            for case .uuid(let uuid) in row[column]?.atoms ?? [] { chassis.insert(uuid) }
        }
        guard let port = row["logical_port"]?.string, !chassis.isEmpty else { return nil }
        return Binding(port: port, chassis: chassis)
    }
}
