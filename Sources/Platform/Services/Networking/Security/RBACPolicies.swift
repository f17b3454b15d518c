import PlatformKit
import SQL
import ServiceAPI

/// Sharing of a resource with one project or all. `shared` and `router:external` mirror these policies.
enum RBACPolicies: Resource {
    typealias Action = RBACPolicy.Action
    typealias Item = RBACPolicy

    static let title = "RbacPolicy"
    static let hasQuota = true

    /// The condition that the object whose id is in `column` is shared with a project.
    static func grants(_ column: String, to project: String, action: Action? = nil) -> Condition {
        let only = action.map { " AND action = '\($0.rawValue)'" } ?? ""
        // The subquery does not depend on the row, so the database can look the objects up by their ids.
        return (
            "\(column) IN (SELECT object_id FROM rbac_policy WHERE target_tenant IN ('*', ?)\(only))", [.text(project)]
        )
    }

    static func isShared(_ id: some RecordID, with project: String, _ tx: Transaction) throws -> Bool {
        try tx.count(
            "rbac_policy", "object_id = ? AND target_tenant IN ('*', ?) AND action = ?", id, project,
            Action.shared.rawValue) > 0
    }

    /// Follows a change of `shared` or `router:external`.
    static func setWildcard<Rules: Resource>(
        _ action: Action, _ isSet: Bool, on type: Rules.Type, _ object: Rules.Item, _ tx: Transaction
    ) throws {
        let policies = try tx.all(Self.self, "object_id = ? AND action = ?", object.id, action.rawValue)
        guard isSet else {
            for policy in policies where action == .external || policy.targetTenant == "*" {
                try requireUnused(policy, name: "InvalidSharedSetting", tx)
                try tx.remove(Self.self, policy)
            }
            return
        }
        guard let objectType = RBACPolicy.ObjectType(rawValue: type.table) else {
            throw Fault(500, "The resource cannot be shared.", detail: type.table)
        }
        var policy = RBACPolicy()
        tx.stamp(&policy)
        policy.projectID = object.projectID
        policy.objectType = objectType
        policy.objectID = object.id.text
        policy.action = action
        policy.targetTenant = "*"
        try tx.insert(Self.self, policy)
    }

    static func prepare(_ policy: inout RBACPolicy, _ tx: Transaction) throws {
        func isOwn(_ type: (some Resource).Type) throws -> Bool {
            tx.owns(try tx.visible(type, ResourceID(policy.objectID)))
        }
        guard try isOwn(policy.objectType.rules) else {
            throw Fault.invalidInput("only administrators can share an object of another project")
        }
        if policy.action == .external {
            guard policy.objectType == .network else {
                throw Fault.invalidInput("access_as_external applies to networks only")
            }
            guard tx.isAdmin else { throw Fault.notAuthorized("create_rbac_policy:action") }
        }
        try checkTarget(policy, tx)
        try mirror(policy, exists: true, tx)
    }

    static func update(_ policy: inout RBACPolicy, from old: RBACPolicy, _ tx: Transaction) throws {
        guard policy.targetTenant != old.targetTenant else { return }
        try checkTarget(policy, tx)
        try requireDispensable(old, tx)
        try requireUnused(old, replacement: policy.targetTenant, tx)
        try mirror(policy, exists: true, tx)
    }

    static func delete(_ policy: RBACPolicy, _ tx: Transaction) throws {
        try requireDispensable(policy, tx)
        try requireUnused(policy, tx)
        try mirror(policy, exists: false, tx)
    }

    /// Every project must be able to use the default external network.
    private static func requireDispensable(_ policy: RBACPolicy, _ tx: Transaction) throws {
        guard policy.action == .external, policy.targetTenant == "*",
            try tx.get(Networks.self, NetworkID(policy.objectID)).isDefault
        else { return }
        throw Fault.named(409, "RbacPolicyInUse", "The default external network must be shared with all projects.")
    }

    private static func others(beside policy: RBACPolicy, _ tx: Transaction) throws -> [String] {
        try tx.texts(
            "SELECT target_tenant FROM rbac_policy WHERE object_id = ? AND action = ? AND id <> ?",
            policy.objectID, policy.action.rawValue, policy.id)
    }

    private static func checkTarget(_ policy: RBACPolicy, _ tx: Transaction) throws {
        let target = policy.targetTenant
        guard !target.isEmpty else { throw Fault.invalidInput("target_tenant is a project's id or *") }
        guard target != "*" || tx.isAdmin else { throw Fault.notAuthorized("create_rbac_policy:target_tenant") }
        if policy.objectType == .subnetpool,
            let scope = try tx.get(SubnetPools.self, SubnetPoolID(policy.objectID)).addressScopeID
        {
            guard try tx.get(AddressScopes.self, scope).projectID == target || isShared(scope, with: target, tx) else {
                throw Fault.named(
                    400, "RbacPolicyInitError", "The target project has no access to the subnet pool's address scope.")
            }
        }
        guard try !others(beside: policy, tx).contains(target) else {
            throw Fault.named(409, "DuplicateRbacPolicy", "An RBAC policy already exists with those values.")
        }
    }

    private static func mirror(_ policy: RBACPolicy, exists: Bool, _ tx: Transaction) throws {
        func lockObject(_ type: (some Resource).Type) throws { try tx.lock(type, ResourceID(policy.objectID)) }
        try lockObject(policy.objectType.rules)
        let targets = try others(beside: policy, tx) + (exists ? [policy.targetTenant] : [])
        let isExternal = policy.action == .external
        let value = SQLValue(isExternal ? !targets.isEmpty : targets.contains("*"))
        try tx.rows.run(
            """
            UPDATE \(policy.objectType.rawValue) SET \(isExternal ? "router_external" : "shared") = ?,
            revision_number = revision_number + 1, updated_at = ? WHERE id = ?
            """, [value, .text(Moment.text(tx.now)), policy.objectID.sql])
    }

    /// Throws if a project that uses the object would lose its access with this policy.
    private static func requireUnused(
        _ policy: RBACPolicy, replacement: String = "", name: String = "RbacPolicyInUse", _ tx: Transaction
    ) throws {
        let table = policy.objectType.rawValue
        let id = policy.objectID
        let target = policy.targetTenant
        let owner = try tx.texts("SELECT project_id FROM \(table) WHERE id = ?", id)
        let keeping = Set(try others(beside: policy, tx) + owner + [replacement, ""])
        let losing = try tx.texts(policy.usersQuery, id).filter {
            (target == "*" || target == $0) && !keeping.contains($0)
        }
        guard losing.isEmpty || keeping.contains("*") else {
            throw Fault.named(409, name, "Sharing of \(table) \(id) cannot end: another project depends on it.")
        }
    }
}
