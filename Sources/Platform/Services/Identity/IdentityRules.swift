import JSON
import PlatformKit
import SQL

/// Where Keystone's default policy limits the scope of a token, and where it returns 404 before 403.
struct IdentityRules: Sendable {
    let database: Database

    /// Adds these rules to a route that has any.
    func apply(to route: Route) -> Route {
        var route = route
        switch route.rule.action.dropFirst("identity:".count) {
        case "list_access_rules", "get_access_rule", "delete_access_rule":
            route.rule.accepts = { caller, call in caller.scope == .system || caller.user.id == call["user"] }
        case "ec2_create_credential":
            route.rule.accepts = { caller, _ in caller.scopedDomain == nil && caller.roles != ["reader"] }
        case "ec2_list_credentials":
            route.rule.accepts = { caller, _ in caller.scopedDomain == nil }
        case "ec2_get_credential", "ec2_delete_credential":
            route.rule.accepts = { caller, _ in caller.scopedDomain == nil }
            route.rule.beforeRefusal = { try expect("credential", Credentials.digest(of: $0["access"]), "credential") }
        case "get_role", "update_role", "delete_role":
            route.rule.beforeRefusal = { try expect("role", $0["id"], "role") }
        case "update_domain":
            route.rule.beforeRefusal = { try expect("domain", $0["id"], "project") }
        case "delete_group":
            route.rule.beforeRefusal = { try expect("group", $0["id"], "user_group") }
        case "create_user":
            route.rule.beforeRefusal = { call in
                guard call.caller?.scopedDomain != nil, call.caller?.roles.contains("manager") == true,
                    let user = call.body["user"], user[nonEmpty: "domain_id"] == nil
                else { return }
                throw Fault(403, "A domain manager must set 'domain_id' when creating a user (identity:create_user).")
            }
        default: break
        }
        return route
    }

    private func expect(_ kind: String, _ id: String, _ table: String) throws {
        let row = try database.read { try $0.row("SELECT 1 FROM \(table) WHERE id = ?", [.text(id)]) }
        guard row != nil else { throw Fault.missing(kind, id) }
    }
}
