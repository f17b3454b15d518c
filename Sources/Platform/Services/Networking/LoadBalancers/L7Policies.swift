import HAProxy
import JSON
import Patterns
import PlatformKit
import SQL

/// What a listener does with the requests that match all of some rules.
enum L7Policies: LoadBalancerPart {
    static let kind = Kind(
        "l7policy", "l7policies", title: "L7Policy", hasWritableTags: true, Attribute.balancing + own)
    static let maxPerListener = 200
    /// The attribute that has the target of each action.
    private static let targets = [
        "REDIRECT_TO_POOL": "redirect_pool_id", "REDIRECT_TO_URL": "redirect_url", "REDIRECT_PREFIX": "redirect_prefix",
    ]
    private static let own: [Attribute] = [
        Attribute("loadbalancer_id", .id, .hidden), Attribute("listener_id", .id, [.required, .fixed]),
        Attribute("action", .choice(targets.keys.sorted() + ["REJECT"]), .required),
        Attribute("position", .nullable(.integer(1...Int(Int32.max)))), Attribute("redirect_pool_id", .nullable(.id)),
        Attribute("redirect_url", .nullable(.name)), Attribute("redirect_prefix", .nullable(.name)),
        Attribute("redirect_http_code", .nullable(.integer(301...308))),
        Attribute("redirect_pool", .nullable(.nested), [.fixed, .transient]),
        Attribute("rules", .list(.nested, maxCount: L7Rules.maxPerPolicy), [.fixed, .transient]),
    ]

    static func prepare(_ policy: inout Entity, _ tx: Transaction) throws {
        let listener = try tx.owned(Listeners.self, policy.text("listener_id"))
        let balancer = try LoadBalancers.adopt(&policy, by: listener.text("loadbalancer_id"), tx)
        guard Listeners.readsHTTP(listener) else {
            throw Fault.invalid("An L7 policy needs an HTTP or TERMINATED_HTTPS listener.")
        }
        guard try tx.count("l7policy", "listener_id = ?", listener.id) < maxPerListener else {
            throw Fault.conflict("A listener has at most \(maxPerListener) L7 policies.")
        }
        if policy["redirect_pool"] != .null {
            policy["redirect_pool_id"] = try Pools.nested(policy["redirect_pool"], in: balancer.id, tx)["id"]
        }
        try settleAction(of: &policy, on: listener, tx)
        try place(&policy, tx)
    }

    static func created(_ policy: Entity, _ tx: Transaction) throws {
        for rule in policy.list("rules") { try tx.create(L7Rules.self, rule, preset: ["l7policy_id": policy["id"]]) }
    }

    /// A new target alone also changes the action, and a new action drops the old target.
    static func update(_ policy: inout Entity, from old: Entity, _ tx: Transaction) throws {
        let named = targets.filter { policy.given.contains($1) && policy[$1] != .null }
        if !policy.given.contains("action"), named.count == 1, let action = named.keys.first {
            policy["action"] = .string(action)
        }
        for (action, name) in targets where action != policy.text("action") && named[action] == nil {
            policy[name] = .null
        }
        try settleAction(of: &policy, on: tx.get(Listeners.self, policy.text("listener_id")), tx)
        guard policy.changes("position", from: old) else { return }
        try vacate(old, tx)
        try place(&policy, tx)
        // The move may have changed the stored position, also where the new one equals the old.
        try tx.rows.run(
            "UPDATE l7policy SET position = ? WHERE id = ?", [SQLValue(json: policy["position"]), .text(policy.id)])
    }

    static func delete(_ policy: Entity, _ tx: Transaction) throws {
        try tx.deleteAll(L7Rules.self, "l7policy_id = ?", policy.id)
        try vacate(policy, tx)
    }

    static func complete(_ view: inout [String: JSONValue], of policy: Entity, _ tx: Transaction) throws {
        OctaviaValues.removeZones(from: &view)
        view["rules"] = try LoadBalancers.references("l7rule", "l7policy_id", policy.id, tx)
    }

    private static func settleAction(of policy: inout Entity, on listener: Entity, _ tx: Transaction) throws {
        let (action, target) = (policy.text("action"), targets[policy.text("action")])
        guard targets.values.allSatisfy({ (policy[$0] != .null) == ($0 == target) }) else {
            throw Fault.invalid("The action \(action) takes \(target ?? "no target"), and nothing else.")
        }
        if let id = policy["redirect_pool_id"].string { _ = try Listeners.pool(id, for: listener, tx) }
        guard let url = policy["redirect_url"].string ?? policy["redirect_prefix"].string else {
            policy["redirect_http_code"] = .null
            return
        }
        guard url.hasPrefix("http://") || url.hasPrefix("https://"), OctaviaValues.isURLText(url) else {
            throw Fault.invalid("\(target ?? "") is an http or https URL, with only ASCII characters and no spaces.")
        }
        let status = policy["redirect_http_code"].integer ?? 302
        guard [301, 302, 303, 307, 308].contains(status) else {
            throw Fault.invalid("redirect_http_code is 301, 302, 303, 307 or 308.")
        }
        policy["redirect_http_code"] = .integer(status)
    }

    /// Positions count from 1 without gaps.
    private static func place(_ policy: inout Entity, _ tx: Transaction) throws {
        let last = try tx.count("l7policy", "listener_id = ? AND id <> ?", policy.text("listener_id"), policy.id) + 1
        let position = min(policy["position"].integer ?? last, last)
        policy["position"] = .integer(position)
        try tx.rows.run(
            "UPDATE l7policy SET position = position + 1 WHERE listener_id = ? AND position >= ?",
            [.text(policy.text("listener_id")), .integer(Int64(position))])
    }

    private static func vacate(_ policy: Entity, _ tx: Transaction) throws {
        try tx.rows.run(
            "UPDATE l7policy SET position = position - 1 WHERE listener_id = ? AND position > ?",
            [.text(policy.text("listener_id")), SQLValue(json: policy["position"])])
    }
}

/// One test of a request.
enum L7Rules: LoadBalancerPart {
    static let kind = Kind(
        "rule", "rules", title: "L7Rule", table: "l7rule", hasWritableTags: true, Attribute.balancing + own)
    static let maxPerPolicy = 50
    private static let own: [Attribute] = [
        Attribute("loadbalancer_id", .id, .hidden), Attribute("l7policy_id", .id, .hidden),
        Attribute("type", .choice(BalancerPlan.Rule.Subject.allCases.map(\.rawValue)), .required),
        Attribute("compare_type", .choice(BalancerPlan.Rule.Comparison.allCases.map(\.rawValue)), .required),
        Attribute("key", .nullable(.token)), Attribute("value", .name, .required),
        Attribute("invert", .bool, default: false),
    ]

    static func prepare(_ rule: inout Entity, _ tx: Transaction) throws {
        let policy = try tx.get(L7Policies.self, rule.text("l7policy_id"))
        try LoadBalancers.adopt(&rule, by: policy.text("loadbalancer_id"), tx)
        guard try tx.count("l7rule", "l7policy_id = ?", policy.id) < maxPerPolicy else {
            throw Fault.conflict("An L7 policy has at most \(maxPerPolicy) rules.")
        }
        try check(rule)
    }

    static func update(_ rule: inout Entity, from old: Entity, _ tx: Transaction) throws { try check(rule) }

    static func complete(_ view: inout [String: JSONValue], of rule: Entity, _ tx: Transaction) {
        OctaviaValues.removeZones(from: &view)
    }

    private static func check(_ rule: Entity) throws {
        let (subject, value) = (BalancerPlan.Rule.Subject(rawValue: rule.text("type")), rule.text("value"))
        guard !value.isEmpty, !value.utf8.contains(where: { $0 < 0x20 || $0 == 0x7F }) else {
            throw Fault.invalid("A rule's value is not empty, and has no control characters.")
        }
        guard rule["key"] != .null || ![.cookie, .header, .subjectField].contains(subject) else {
            throw Fault.invalid("A rule of the type \(rule.text("type")) needs a key.")
        }
        if subject == .hasCertificate || subject == .verifyResult {
            let isValid = subject == .hasCertificate ? value.lowercased() == "true" : UInt16(value) != nil
            guard isValid, rule["compare_type"] == "EQUAL_TO" else {
                throw Fault.invalid("SSL_CONN_HAS_CERT is EQUAL_TO True, and SSL_VERIFY_RESULT is EQUAL_TO a number.")
            }
        }
        guard rule["compare_type"] == "REGEX" else { return }
        do { _ = try RegularExpression(value, isUnicode: false) } catch {
            throw Fault.invalid("The value is not a regular expression: \(error)")
        }
    }
}
