import JSON
import PlatformKit
import SQL

/// Archive policies and their rules.
struct PolicyHandlers: Sendable {
    let database: Database

    var routes: [Route] {
        let (read, write) = (Rule.anybody("metric:get_archive_policy"), Rule("metric:change_archive_policy"))
        return [
            Route("GET", "/v1/archive_policy", read) { _ in
                Reply(200, .array(try database.read { try Policy.all(where: "1 = 1 ORDER BY id", in: $0) }.map(\.view)))
            },
            Route("POST", "/v1/archive_policy", write, create),
            Route("GET", "/v1/archive_policy/{name}", read) { call in
                Reply(200, try database.read { try Policy.require(call["name"], in: $0) }.view)
            },
            Route("PATCH", "/v1/archive_policy/{name}", write, update),
            Route("DELETE", "/v1/archive_policy/{name}", write, delete),
            Route("GET", "/v1/archive_policy_rule", read) { _ in
                Reply(200, .array(try database.read { try PolicyRule.ordered(in: $0) }.map(\.view)))
            },
            Route("POST", "/v1/archive_policy_rule", write, createRule),
            Route("GET", "/v1/archive_policy_rule/{name}", read) { call in
                Reply(200, try database.read { try rule(call, in: $0) }.view)
            },
            Route("PATCH", "/v1/archive_policy_rule/{name}", write, renameRule),
            Route("DELETE", "/v1/archive_policy_rule/{name}", write) { call in
                try database.write { try rule(call, in: $0).delete(in: $0) }
                return .done
            },
        ]
    }

    private func create(_ call: Call) throws -> Reply {
        let policy = try Policy.parse(call.body)
        try database.write { rows in
            guard try Policy.find(policy.id, in: rows) == nil else {
                throw Fault.conflict("Archive policy \(policy.id) already exists")
            }
            try policy.insert(in: rows)
        }
        return call.created(policy.view, at: "v1", "archive_policy", policy.id)
    }

    private func update(_ call: Call) throws -> Reply {
        try call.body.allow(["definition", "back_window"])
        return try database.write { rows in
            var policy = try Policy.require(call["name"], in: rows)
            let granularities = policy.levels.map { $0.seconds }
            if call.body.has("definition") { policy.definition = try Policy.definition(of: call.body) }
            policy.backWindow = try call.body.optionalInteger("back_window", in: 0...1_000_000) ?? policy.backWindow
            guard policy.levels.map({ $0.seconds }) == granularities else {
                throw Fault.invalid("Archive policy \(policy.id) does not support change: granularities are fixed")
            }
            try policy.update(in: rows)
            return Reply(200, policy.view)
        }
    }

    private func delete(_ call: Call) throws -> Reply {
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

    private func createRule(_ call: Call) throws -> Reply {
        try call.body.allow(["name", "metric_pattern", "archive_policy_name"])
        let rule = try PolicyRule(
            id: call.body.requiredString("name"), pattern: call.body.requiredString("metric_pattern"),
            policyID: call.body.requiredString("archive_policy_name"))
        try database.write { rows in
            guard try PolicyRule.count(where: "1 = 1", [], in: rows) < Limits.policyRules else {
                throw Fault(403, "There can be at most \(Limits.policyRules) archive policy rules")
            }
            try add(rule, in: rows)
        }
        return call.created(rule.view, at: "v1", "archive_policy_rule", rule.id)
    }

    private func renameRule(_ call: Call) throws -> Reply {
        try call.body.allow(["name"])
        return try database.write { rows in
            var renamed = try rule(call, in: rows)
            try renamed.delete(in: rows)
            renamed.id = try call.body.requiredString("name")
            try add(renamed, in: rows)
            return Reply(200, renamed.view)
        }
    }
}
