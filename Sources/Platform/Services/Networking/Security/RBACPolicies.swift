import JSON
import PlatformKit
import SQL

/// Sharing of a resource with one project or all. `shared` and `router:external` mirror these policies.
enum RBACPolicies: Resource {
    enum Action: String {
        case shared = "access_as_shared"
        case external = "access_as_external"
    }

    static let kind = Kind(
        "rbac_policy", "rbac_policies", title: "RbacPolicy",
        [
            Attribute("object_type", .choice(objects.keys.sorted()), [.required, .fixed]),
            Attribute("object_id", .id, [.required, .fixed]),
            Attribute("action", .choice([Action.shared.rawValue, Action.external.rawValue]), [.required, .fixed]),
            Attribute("target_tenant", .word(maxLength: 255, also: ".-_*"), .required),
        ])
    static let quota: String? = "rbac_policy"

    private static let types: [any Resource.Type] = [
        Networks.self, QoSPolicies.self, SecurityGroups.self, AddressScopes.self, SubnetPools.self,
        AddressGroups.self,
    ]
    /// For each shareable table, the projects that use the object `?`.
    private static let objects: [String: String] = [
        "network": """
        SELECT project_id FROM port WHERE network_id = ?1
        UNION SELECT member.project_id FROM member JOIN subnet ON subnet.id = subnet_id WHERE network_id = ?1
        """,
        "qos_policy":
            "SELECT project_id FROM port WHERE qos_policy_id = ?1 UNION SELECT project_id FROM network WHERE qos_policy_id = ?1",
        "security_group": """
        SELECT project_id FROM port JOIN link ON source_id = port.id WHERE relation = 'security_groups' AND target = ?1
        UNION SELECT project_id FROM security_group_rule WHERE remote_group_id = ?1
        """,
        "address_scope": "SELECT project_id FROM subnetpool WHERE address_scope_id = ?1",
        "subnetpool": "SELECT project_id FROM subnet WHERE subnetpool_id = ?1",
        "address_group": "SELECT project_id FROM security_group_rule WHERE remote_address_group_id = ?1",
    ]

    private static let externalUsers = """
        SELECT project_id FROM floatingip WHERE floating_network_id = ?1
        UNION SELECT router.project_id FROM router JOIN port ON port.id = gateway_port_id WHERE network_id = ?1
        """

    /// The condition that the object whose id is in `column` is shared with a project.
    static func grants(_ column: String, to project: String, action: Action? = nil) -> Condition {
        let only = action.map { " AND action = '\($0.rawValue)'" } ?? ""
        // The subquery does not depend on the row, so the database can look the objects up by their ids.
        return (
            "\(column) IN (SELECT object_id FROM rbac_policy WHERE target_tenant IN ('*', ?)\(only))", [.text(project)]
        )
    }

    static func isShared(_ id: String, with project: String, _ tx: Transaction) throws -> Bool {
        try tx.count(
            "rbac_policy", "object_id = ? AND target_tenant IN ('*', ?) AND action = ?", id, project,
            Action.shared.rawValue) > 0
    }

    /// Follows a change of `shared` or `router:external`.
    static func setWildcard(_ action: Action, _ isSet: Bool, on object: Entity, _ tx: Transaction) throws {
        let policies = try tx.all(Self.self, "object_id = ? AND action = ?", object.id, action.rawValue)
        guard isSet else {
            for policy in policies where action == .external || policy.text("target_tenant") == "*" {
                try requireUnused(policy, name: "InvalidSharedSetting", tx)
                try tx.remove(Self.self, policy)
            }
            return
        }
        var policy = Entity(kind)
        let now = JSONValue.string(Moment.text(tx.now))
        let values: [String: JSONValue] = [
            "id": .string(tx.world.newID()), "project_id": object["project_id"], "created_at": now, "updated_at": now,
            "object_type": .string(object.kind.table), "object_id": object["id"], "action": .string(action.rawValue),
            "target_tenant": "*",
        ]
        policy.values.merge(values) { $1 }
        try tx.insert(Self.self, policy)
    }

    static func prepare(_ policy: inout Entity, _ tx: Transaction) throws {
        for type in types where type.kind.table == policy.text("object_type") {
            guard tx.owns(try tx.visible(type, policy.text("object_id"))) else {
                throw Fault.invalidInput("only administrators can share an object of another project")
            }
        }
        if policy.text("action") == Action.external.rawValue {
            guard policy.text("object_type") == "network" else {
                throw Fault.invalidInput("access_as_external applies to networks only")
            }
            guard tx.isAdmin else { throw Fault.notAuthorized("create_rbac_policy:action") }
        }
        try checkTarget(policy, tx)
        try mirror(policy, exists: true, tx)
    }

    static func update(_ policy: inout Entity, from old: Entity, _ tx: Transaction) throws {
        guard policy.changes("target_tenant", from: old) else { return }
        try checkTarget(policy, tx)
        try requireDispensable(old, tx)
        try requireUnused(old, replacement: policy.text("target_tenant"), tx)
        try mirror(policy, exists: true, tx)
    }

    static func delete(_ policy: Entity, _ tx: Transaction) throws {
        try requireDispensable(policy, tx)
        try requireUnused(policy, tx)
        try mirror(policy, exists: false, tx)
    }

    /// Every project must be able to use the default external network.
    private static func requireDispensable(_ policy: Entity, _ tx: Transaction) throws {
        guard policy.text("action") == Action.external.rawValue, policy.text("target_tenant") == "*",
            try tx.get(Networks.self, policy.text("object_id")).flag("is_default")
        else { return }
        throw Fault.named(409, "RbacPolicyInUse", "The default external network must be shared with all projects.")
    }

    private static func others(beside policy: Entity, _ tx: Transaction) throws -> [String] {
        try tx.texts(
            "SELECT target_tenant FROM rbac_policy WHERE object_id = ? AND action = ? AND id <> ?",
            policy.text("object_id"), policy.text("action"), policy.id)
    }

    private static func checkTarget(_ policy: Entity, _ tx: Transaction) throws {
        let target = policy.text("target_tenant")
        guard !target.isEmpty else { throw Fault.invalidInput("target_tenant is a project's id or *") }
        guard target != "*" || tx.isAdmin else { throw Fault.notAuthorized("create_rbac_policy:target_tenant") }
        if policy.text("object_type") == SubnetPools.kind.table,
            let scope = try tx.get(SubnetPools.self, policy.text("object_id"))["address_scope_id"].string
        {
            guard try tx.get(AddressScopes.self, scope).project == target || isShared(scope, with: target, tx) else {
                throw Fault.named(
                    400, "RbacPolicyInitError", "The target project has no access to the subnet pool's address scope.")
            }
        }
        guard try !others(beside: policy, tx).contains(target) else {
            throw Fault.named(409, "DuplicateRbacPolicy", "An RBAC policy already exists with those values.")
        }
    }

    private static func mirror(_ policy: Entity, exists: Bool, _ tx: Transaction) throws {
        for type in types where type.kind.table == policy.text("object_type") {
            try tx.lock(type, policy.text("object_id"))
        }
        let targets = try others(beside: policy, tx) + (exists ? [policy.text("target_tenant")] : [])
        let isExternal = policy.text("action") == Action.external.rawValue
        let value = SQLValue(isExternal ? !targets.isEmpty : targets.contains("*"))
        try tx.rows.run(
            """
            UPDATE \(policy.text("object_type")) SET \(isExternal ? "router_external" : "shared") = ?,
            revision_number = revision_number + 1, updated_at = ? WHERE id = ?
            """, [value, .text(Moment.text(tx.now)), .text(policy.text("object_id"))])
    }

    /// Throws if a project that uses the object would lose its access with this policy.
    private static func requireUnused(
        _ policy: Entity, replacement: String = "", name: String = "RbacPolicyInUse", _ tx: Transaction
    ) throws {
        let (table, id, target) = (policy.text("object_type"), policy.text("object_id"), policy.text("target_tenant"))
        let owner = try tx.texts("SELECT project_id FROM \(table) WHERE id = ?", id)
        let keeping = Set(try others(beside: policy, tx) + owner + [replacement, ""])
        let query = policy.text("action") == Action.external.rawValue ? externalUsers : objects[table] ?? ""
        let losing = try tx.texts(query, id).filter { (target == "*" || target == $0) && !keeping.contains($0) }
        guard losing.isEmpty || keeping.contains("*") else {
            throw Fault.named(409, name, "Sharing of \(table) \(id) cannot end: another project depends on it.")
        }
    }
}
