import PlatformKit
import SQL

/// Archive policies and their rules.
struct PolicyHandlers: Sendable {
    let database: Database

    var routes: [Route] {
        let read = Rule.anybody("metric:get_archive_policy")
        let write = Rule("metric:change_archive_policy")
        return [
            Route(.get, "/v1/archive_policy", read, run: list),
            Route(.post, "/v1/archive_policy", write, 201, run: create),
            Route(.get, "/v1/archive_policy/{name}", read, run: show),
            Route(.patch, "/v1/archive_policy/{name}", write, run: update),
            Route(.delete, "/v1/archive_policy/{name}", write, run: delete),
            Route(.get, "/v1/archive_policy_rule", read, run: listRules),
            Route(.post, "/v1/archive_policy_rule", write, 201, run: createRule),
            Route(.get, "/v1/archive_policy_rule/{name}", read, run: showRule),
            Route(.patch, "/v1/archive_policy_rule/{name}", write, run: renameRule),
            Route(.delete, "/v1/archive_policy_rule/{name}", write, run: deleteRule),
        ]
    }

    private func list(_ call: Call) throws -> [PolicyView] {
        try database.read { try Policy.all(where: "1 = 1 ORDER BY id", in: $0) }.map { PolicyView($0) }
    }

    private func show(_ call: Call) throws -> PolicyView {
        PolicyView(try database.read { try Policy.require(call["name"], in: $0) })
    }

    private func create(_ call: Call, _ request: CreatePolicyRequest) throws -> FullResponse<PolicyView> {
        let policy = try request.policy()
        try database.write { rows in
            guard try Policy.find(policy.id, in: rows) == nil else {
                throw Fault.conflict("Archive policy \(policy.id) already exists")
            }
            try policy.insert(in: rows)
        }
        return FullResponse(PolicyView(policy), headers: [call.location("v1", "archive_policy", policy.id)])
    }

    private func update(_ call: Call, _ request: Deferred<Update<PolicySettings>>) throws -> PolicyView {
        try database.write { rows in
            var policy = try Policy.require(call["name"], in: rows)
            let settings = try request.decode().fields
            let granularities = policy.levels.map(\.seconds)
            if settings.$definition.isGiven { policy.levels = try settings.levels() }
            settings.$backWindow.apply(to: &policy.backWindow)
            guard policy.levels.map({ $0.seconds }) == granularities else {
                throw Fault.invalid("Archive policy \(policy.id) does not support change: granularities are fixed")
            }
            try policy.update(in: rows)
            return PolicyView(policy)
        }
    }

    private func delete(_ call: Call) throws -> NoContent {
        try database.write { rows in
            let policy = try Policy.require(call["name"], in: rows)
            let users =
                try Metric.count(where: "policy_id = ?", [.text(policy.id)], in: rows)
                + PolicyRule.count(where: "policy_id = ?", [.text(policy.id)], in: rows)
            guard users == 0, policy.id != Policy.collected else {
                throw Fault.invalid("Archive policy \(policy.id) is still in use")
            }
            try policy.delete(in: rows)
        }
        return .done
    }

    // MARK: Rules

    private func listRules(_ call: Call) throws -> [PolicyRuleView] {
        try database.read { try PolicyRule.ordered(in: $0) }.map { PolicyRuleView($0) }
    }

    private func showRule(_ call: Call) throws -> PolicyRuleView {
        PolicyRuleView(try database.read { try rule(call, in: $0) })
    }

    private func deleteRule(_ call: Call) throws -> NoContent {
        try database.write { try rule(call, in: $0).delete(in: $0) }
        return .done
    }

    private func rule(_ call: Call, in rows: SQLConnection) throws -> PolicyRule {
        guard let rule = try PolicyRule.find(call["name"], in: rows) else {
            throw Fault.absent("Archive policy rule", call["name"])
        }
        return rule
    }

    private func add(_ rule: PolicyRule, in rows: SQLConnection) throws {
        guard try PolicyRule.find(rule.id, in: rows) == nil else {
            throw Fault.conflict("Archive policy rule \(rule.id) already exists")
        }
        _ = try Policy.require(rule.policyID, status: 400, in: rows)
        try rule.insert(in: rows)
    }

    private func createRule(_ call: Call, _ request: PolicyRuleView) throws -> FullResponse<PolicyRuleView> {
        let rule = PolicyRule(id: request.name, pattern: request.metricPattern, policyID: request.archivePolicyName)
        try database.write { rows in
            guard try PolicyRule.count(where: "1 = 1", [], in: rows) < Limits.policyRules else {
                throw Fault(403, "There can be at most \(Limits.policyRules) archive policy rules")
            }
            try add(rule, in: rows)
        }
        return FullResponse(PolicyRuleView(rule), headers: [call.location("v1", "archive_policy_rule", rule.id)])
    }

    private func renameRule(_ call: Call, _ request: Deferred<RenameRuleRequest>) throws -> PolicyRuleView {
        try database.write { rows in
            var renamed = try rule(call, in: rows)
            try renamed.delete(in: rows)
            renamed.id = try request.decode().name
            try add(renamed, in: rows)
            return PolicyRuleView(renamed)
        }
    }
}
