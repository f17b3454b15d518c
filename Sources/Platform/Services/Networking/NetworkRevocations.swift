package import PlatformKit
import SQL

/// The access that a restore of the networks must not give back. A deleted resource returns with its rules and shares.
extension NetworkingService {
    package static let revocations: ServiceTables.Step = { merge, restoration in
        try restoration.apply(NetworkRevocations.all, in: merge)
    }

    /// Changes whenever a backup is due.
    package func changeMark() throws -> String {
        try context.database.changeMark(ignoring: [
            "agent.heartbeat", "balancer_process", "listener_traffic", "pending",
        ])
    }
}

enum NetworkRevocations {
    static let portKind = "narrowed port security"

    static var all: [RevocationRule] {
        [
            rules, ports.narrowing, shares,
            .changed("changed address group", in: "address_group", ["addresses"]),
            .changed(
                "changed allowed CIDRs", in: "listener", ["allowed_cidrs"], where: "new.allowed_cidrs IS NOT NULL"),
        ]
    }

    /// By what they match, so that a rule which was deleted and created again is no revocation.
    private static var rules: RevocationRule {
        let text = """
            (SELECT name FROM main.security_group WHERE id = old.security_group_id) || ': ' || old.direction || ' '
            || ifnull(old.protocol, 'any') || ifnull(' ' || old.port_range_min || '-' || old.port_range_max, '') || ' '
            || coalesce(old.remote_ip_prefix, old.remote_group_id, old.remote_address_group_id, old.ethertype)
            """
        return .removed(
            "removed security group rule", from: "security_group_rule", key: ["security_group_id", "signature"],
            where: "old.security_group_id IN (SELECT id FROM present.security_group)", name: text)
    }

    /// Ports that have lost a security group, or have got port security.
    private static var ports: RevocationRule {
        let presentGroups = "SELECT value FROM json_each(new.security_groups)"
        return RevocationRule(
            portKind,
            query: """
                SELECT old.id AS id, old.mac_address AS name FROM main.port AS old JOIN present.port AS new USING (id)
                WHERE new.port_security_enabled = 1 AND (old.port_security_enabled = 0
                    OR EXISTS (SELECT 1 FROM json_each(old.security_groups) WHERE value NOT IN (\(presentGroups))))
                """,
            keep: [
                """
                UPDATE main.port AS old SET port_security_enabled = 1, security_groups =
                    (SELECT json_group_array(value) FROM json_each(old.security_groups) WHERE value IN (\(presentGroups)))
                FROM present.port AS new WHERE new.id = old.id AND old.id IN revoked
                """,
                """
                DELETE FROM main.link WHERE source_id IN revoked AND target IN (SELECT id FROM main.security_group)
                    AND (source_id, target) NOT IN (SELECT source_id, target FROM present.link)
                """,
            ])
    }

    /// A resource that has lost a share keeps its present ones, which may have replaced it.
    private static var shares: RevocationRule {
        let tables = ["network", "security_group", "address_group", "qos_policy", "subnetpool", "address_scope"]
        let present = tables.map { "SELECT id FROM present.\($0)" }.joined(separator: " UNION ALL ")
        func mirror(_ column: String, of table: String) -> String {
            "UPDATE main.\(table) AS old SET \(column) = new.\(column) FROM present.\(table) AS new "
                + "WHERE new.id = old.id AND old.id IN revoked"
        }
        let policies = [
            "DELETE FROM main.rbac_policy WHERE object_id IN revoked",
            "INSERT OR REPLACE INTO main.rbac_policy SELECT * FROM present.rbac_policy WHERE object_id IN revoked",
            mirror("router_external", of: "network"),
        ]
        return RevocationRule.removed(
            "removed share", from: "rbac_policy", key: ["object_id", "action", "target_tenant"],
            where: "old.object_id IN (\(present))", id: "old.object_id",
            name: "old.object_type || ' for ' || old.target_tenant"
        ).then(policies + tables.map { mirror("shared", of: $0) })
    }
}
