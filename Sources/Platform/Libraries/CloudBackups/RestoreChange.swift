import PlatformKit
import SQL

/// A resource that a restore brings back or removes, because the backup differs from the present.
package struct RestoreChange: StoredValue {
    package enum Effect: String, StoredValue, CaseIterable {
        case restored, removed
    }

    package let effect: Effect
    package let kind, id, name: String

    /// The tables of what goes back in time and has a name, with the column that names it.
    private static let tables: [String: (kind: String, column: String)] = [
        "project": ("project", "name"), "user": ("user", "name"), "user_group": ("group", "name"),
        "role": ("role", "name"), "application_credential": ("credential", "name"), "flavor": ("flavor", "name"),
        "key_pair": ("key pair", "name"), "host_aggregate": ("aggregate", "name"), "network": ("network", "name"),
        "subnet": ("subnet", "cidr"), "router": ("router", "name"),
        "floatingip": ("floating IP", "floating_ip_address"),
        "security_group": ("security group", "name"), "security_group_rule": ("firewall rule", "direction"),
        "loadbalancer": ("load balancer", "name"), "port": ("port", "mac_address"),
    ]

    /// For a merge that is finished.
    static func all(in merge: TableMerge) throws -> [RestoreChange] {
        try merge.tables().flatMap { table -> [RestoreChange] in
            guard let (kind, column) = tables[table] else { return [] }
            return try [(Effect.restored, "main", "present"), (.removed, "present", "main")].flatMap {
                effect, has, lacks in
                try merge.rows.rows(
                    """
                    SELECT id, \(column) AS name FROM \(has).\(table)
                    WHERE id NOT IN (SELECT id FROM \(lacks).\(table)) ORDER BY name, id
                    """
                ).map {
                    RestoreChange(effect: effect, kind: kind, id: $0.text("id") ?? "", name: $0.text("name") ?? "")
                }
            }
        }
    }
}
