import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Adds a lost cloud's networks, with all that is on them, to those of a new cloud.
struct NetworkRecovery {
    /// On an external network of a drill. Its guests' DNS queries stay in the cloud.
    static let drillTag = "ringfort:drill"

    private static let resources = Schema.state.filter { $0.owner == .project() }.recovered

    static var steps: RecoverySteps {
        var steps = RecoverySteps(tables: Schema.state.recovered)
        steps.keyPurposes = [BalancerCertificates.keyPurpose]
        steps.revoke = { try $1.revoke(by: NetworkingService.revocations, in: $0) }
        steps.prepare = { try NetworkRecovery($0, $1).prepare() }
        steps.select = { try NetworkRecovery($0, $1).select() }
        steps.finish = { merge, recovery in
            try RecoveredAddresses(NetworkRecovery(merge, recovery)).assign()
            // The next reconciler compares everything.
            try merge.rows.run("DELETE FROM pending")
            try merge.rows.run("DELETE FROM lease WHERE name = ?", [.text(NetworkingService.leaseName)])
        }
        return steps
    }

    let merge: TableMerge
    let recovery: Recovery
    let tx: Transaction

    private init(_ merge: TableMerge, _ recovery: Recovery) {
        self.merge = merge
        self.recovery = recovery
        tx = Transaction(
            rows: merge.rows, project: "", isAdmin: true, readsAll: true, now: recovery.world.now / Moment.second,
            publisher: "network", world: recovery.world)
    }

    private func prepare() throws {
        try merge.usePresent(["agent"])
        try dropWhatHostsAndDatabasesHad(sparing: "name = '\(DatabaseProject.endpointName)'")
        try RecoveredNetworks(self).place()
        try moveCertificates(
            of: "listener", ["default_tls_container_ref", "client_ca_tls_container_ref", "client_crl_container_ref"])
        try moveCertificates(of: "pool", ["tls_container_ref", "ca_tls_container_ref", "crl_container_ref"])
        for row in try merge.rows.rows("SELECT id, sni_container_refs FROM listener WHERE certificates IS NOT NULL") {
            let references: [String] = try row.value("sni_container_refs")
            try merge.rows.run(
                "UPDATE listener SET sni_container_refs = ? WHERE id = ?",
                [.text(references.map(moved).stored.text), row["id"]])
        }
    }

    /// Encrypts the copies of certificates with this cloud's key, and points the references at its key manager.
    private func moveCertificates(of table: String, _ columns: [String]) throws {
        for row in try merge.rows.rows("SELECT * FROM \(table) WHERE certificates IS NOT NULL") {
            var copies: [String: String] = [:]
            for (key, copy) in try row.value("certificates", as: [String: String].self) {
                let use = key.prefix { $0 != " " }
                let newKey = "\(use) \(moved(String(key.dropFirst(use.count + 1))))"
                copies[newKey] = try recovery.reencrypt(
                    copy, for: BalancerCertificates.keyPurpose, context: key, newContext: newKey)
            }
            var values = columns.map { SQLValue(row.text($0).map(moved)) }
            values += [.text(copies.stored.text), row["id"]]
            let changes = (columns + ["certificates"]).map { "\($0) = ?" }.joined(separator: ", ")
            try merge.rows.run("UPDATE \(table) SET \(changes) WHERE id = ?", values)
        }
    }

    /// The address of a secret or a container in this cloud.
    private func moved(_ reference: String) -> String {
        let path = reference.split(separator: "/").suffix(3)
        guard let base = recovery.keyManagerURL, path.count == 3, path.first == "v1" else { return reference }
        return base + (base.hasSuffix("/") ? "" : "/") + path.joined(separator: "/")
    }

    private func dropOtherProjects() throws {
        guard recovery.request.projects != nil else { return }
        let others = try NeededResources(merge: merge, recovery: recovery).others(in: Self.resources)
        recovery.dropNotes(about: others)
        try merge.define("gone", as: others)
        try deleteGone(from: "main")
        try recovery.dropOtherProjects(from: "quota", in: merge)
        for table in Self.resources { recovery.owners.formUnion(try merge.texts("SELECT project_id FROM \(table)")) }
    }

    /// The ports of HAProxy come back with its hosts, and what database instances have with the instances.
    ///
    /// - Parameter spared: the condition for the ports that hold a database's address, which stay with their floating IPs.
    private func dropWhatHostsAndDatabasesHad(sparing spared: String) throws {
        let hidden = "LIKE '\(DatabaseProject.prefix)%'"
        var gone = try Self.resources.flatMap { try merge.texts("SELECT id FROM \($0) WHERE project_id \(hidden)") }
        let ports = "SELECT id FROM port WHERE device_id = '' AND \(spared)"
        let kept = Set(try merge.texts("\(ports) UNION SELECT id FROM floatingip WHERE port_id IN (\(ports))"))
        gone.removeAll(where: kept.contains)
        try merge.define("gone", as: gone)
        gone += try merge.texts(
            "SELECT id FROM port WHERE device_id IN gone OR device_owner = ?", [.text(DeviceOwner.proxy)])
        gone += try merge.texts("SELECT id FROM rbac_policy WHERE target_tenant \(hidden)")
        try merge.define("gone", as: gone)
        try deleteGone(from: "main")
        try merge.rows.run("DELETE FROM port_forwarding WHERE internal_port_id IN gone")
        try merge.rows.run(
            "UPDATE floatingip SET port_id = NULL, fixed_ip_address = NULL, router_id = NULL WHERE port_id IN gone")
    }

    /// Deletes the resources of the temporary table `gone` in one of the copies.
    func deleteGone(from copy: String) throws {
        for (table, column) in Self.resources.map({ ($0, "id") }) + [("link", "source_id"), ("allocation", "port_id")] {
            try merge.rows.run("DELETE FROM \(copy).\(table) WHERE \(column) IN gone")
        }
    }

    private func select() throws {
        try merge.define("attached", as: recovery.ports)
        try dropWhatHostsAndDatabasesHad(sparing: "id IN attached")
        try dropOtherProjects()
        try merge.rows.run(
            """
            UPDATE port SET device_id = '', device_owner = '' WHERE device_owner LIKE 'compute:%' AND id NOT IN attached
            """)
        try merge.rows.run(
            """
            UPDATE port SET status = 'DOWN', binding_host_id = '', binding_vif_type = 'unbound', inactive_host = NULL,
                observed_address = NULL
            WHERE binding_host_id <> ''
            """)
        // Deleting the ports of an earlier recovery has set these free.
        try merge.rows.run(
            """
            UPDATE present.floatingip AS new SET port_id = old.port_id, fixed_ip_address = old.fixed_ip_address,
                router_id = old.router_id
            FROM main.floatingip AS old WHERE old.id = new.id AND new.port_id IS NULL
                AND old.port_id IN (SELECT id FROM main.port EXCEPT SELECT id FROM present.port)
                AND new.id NOT IN (SELECT floatingip_id FROM present.port_forwarding)
            """)
        try replaceDefaults()
        let sameGrant = ["object_id", "action", "target_tenant"].map { "new.\($0) = rbac_policy.\($0)" }
        try merge.rows.run(
            """
            DELETE FROM main.rbac_policy
            WHERE EXISTS (SELECT 1 FROM present.rbac_policy AS new WHERE \(sameGrant.joined(separator: " AND ")))
            """)
        try RecoveredAddresses(self).releaseContested()
        for (table, kinds) in [
            ("network", "networks"), ("router", "routers"), ("security_group", "security groups"),
            ("floatingip", "floating IPs"), ("loadbalancer", "load balancers"),
        ] {
            try recovery.count(table, as: kinds, in: merge)
        }
    }

    /// A cloud or a project has one of each. What the new cloud has made by itself, and not used, gives way.
    private func replaceDefaults() throws {
        try merge.rows.run("DELETE FROM present.default_security_group_rule WHERE created_at LIKE '1970%'")
        let isDefault = "name = '\(SecurityGroups.defaultName)'"
        let unused = try merge.texts(
            """
            SELECT id FROM present.security_group AS new WHERE \(isDefault) AND id NOT IN (SELECT id FROM main.security_group)
                AND project_id IN (SELECT project_id FROM main.security_group WHERE \(isDefault))
                AND id NOT IN (SELECT target FROM present.link UNION SELECT object_id FROM present.rbac_policy)
                AND NOT EXISTS (
                    SELECT 1 FROM present.security_group_rule WHERE remote_group_id = new.id AND security_group_id <> new.id
                        OR security_group_id = new.id AND created_at > new.created_at)
            """)
        try merge.define("gone", as: unused)
        let rules = try merge.texts("SELECT id FROM present.security_group_rule WHERE security_group_id IN gone")
        try merge.define("gone", as: unused + rules)
        try deleteGone(from: "present")
        let sameProject = "old.project_id = new.project_id"
        try recovery.avoidNames(in: "security_group", as: "security group", where: sameProject, in: merge)
        for (table, flag, scope) in [
            ("network", "is_default", "1"), ("network", "is_automatic", sameProject),
            ("subnetpool", "is_default", "old.ip_version = new.ip_version"), ("qos_policy", "is_default", sameProject),
        ] {
            try merge.rows.run(
                """
                UPDATE main.\(table) AS old SET \(flag) = 0
                WHERE EXISTS (SELECT 1 FROM present.\(table) AS new WHERE new.\(flag) = 1 AND \(scope))
                """)
        }
    }
}
