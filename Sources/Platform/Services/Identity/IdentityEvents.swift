import JSON
import PlatformKit

/// What the service tells of its changes: an audit event for each (CADF), as Keystone does.
///
/// Source: DMTF DSP0262; OpenStack Identity, "Event notifications".
struct IdentityEvents: Sendable {
    /// Seconds since 1970.
    let now: @Sendable () -> Int64

    private static let verbs = ["create": "created", "update": "updated", "delete": "deleted", "revoke": "deleted"]
    private static let kinds: Set<String> = [
        "user", "group", "project", "domain", "role", "region", "service", "endpoint", "policy", "credential",
        "application_credential", "registered_limit", "limit", "identity_provider", "mapping", "protocol",
        "service_provider", "endpoint_group", "access_rule",
    ]
    /// Those that events call otherwise than policies do.
    private static let otherNames = [
        "grant": "role_assignment", "trust": "OS-TRUST:trust", "consumer": "OS-OAUTH1:consumer",
        "access_token": "OS-OAUTH1:access_token",
    ]

    func events(_ route: Route, _ call: Call, _ reply: Reply) -> [Event] {
        // Such as identity:create_user
        let action = route.rule.action.dropFirst("identity:".count).trimmingPrefix("ec2_")
        if route.path == "/v3/users/{id}/password" { return [event("user", "updated", call["id"], call)] }
        if ["add_user_to_group", "remove_user_from_group"].contains(action) {
            return [event("group", "updated", call["id"], call, [JSONMember("user", .string(call["user"]))])]
        }
        if action.contains("_project_tag") { return [event("project", "updated", call["id"], call)] }
        if action.hasSuffix("_implied_role") { return [event("role", "updated", call["prior"], call)] }
        let words = action.split(separator: "_", maxSplits: 1)
        guard words.count == 2, let done = Self.verbs[String(words[0])] else { return [] }
        let kind = words[1].hasSuffix("limits") ? String(words[1].dropLast()) : String(words[1])
        guard let name = Self.kinds.contains(kind) ? kind : Self.otherNames[kind] else { return [] }
        guard kind != "grant" else { return [event(name, done, call["role"], call, Self.grant(route, call))] }
        // Limits are made together.
        if let all = reply.body?[kind + "s"]?.array {
            return all.map { event(name, done, $0["id"]?.string ?? "", call) }
        }
        let last = call.url().prefix { $0 != "?" }.split(separator: "/").last.map { String($0) }
        let id = (reply.body?[kind]?["id"] ?? reply.body?[kind]?["access"])?.string ?? last ?? ""
        let isDisabled = done == "updated" && call.body[kind]?["enabled"] == false
        let owner = call.parameters["user"].map { [JSONMember("user", .string($0))] } ?? []
        return ([done] + (isDisabled ? ["disabled"] : [])).map { event(name, $0, id, call, owner) }
    }

    /// Who gets or loses which role where.
    private static func grant(_ route: Route, _ call: Call) -> [JSONMember] {
        let target = ["project", "domain"].first { route.path.contains("/\($0)s/{target}") }
        return [
            JSONMember("role", .string(call["role"])),
            JSONMember(route.path.contains("/groups/") ? "group" : "user", .string(call["actor"])),
            target.map { JSONMember($0, .string(call["target"])) } ?? JSONMember("system", "all"),
            JSONMember("inherited_to_projects", .bool(route.path.hasPrefix("/v3/OS-INHERIT/"))),
        ]
    }

    /// - Parameters:
    ///   - outcome: `success`, `failure`, or `pending` for who has to show more.
    ///   - user: `nil`: nobody who is known.
    func authentication(_ outcome: String, of user: String?, _ call: Call, _ refusal: Fault? = nil) -> Event {
        let reason = refusal.map {
            [JSONMember("reason", ["reasonCode": .string("\($0.status)"), "reasonType": .string($0.message)])]
        }
        let target: JSONValue = ["typeURI": "service/security/account/user", "id": JSONValue(user)]
        return Event(
            "identity.authenticate", audit("authenticate", outcome, by: user, of: target, call).with(reason ?? []))
    }

    /// - Parameter done: such as `created`.
    func event(_ kind: String, _ done: String, _ id: String, _ call: Call, _ more: [JSONMember] = []) -> Event {
        let place = kind == "user" ? "data/security/account/\(kind)" : "data/security/\(kind)"
        let target: JSONValue = ["typeURI": .string(place), "id": .string(id)]
        let payload = audit("\(done).\(kind)", "success", by: call.caller?.user.id, of: target, call)
        return Event("identity.\(kind).\(done)", payload.with([JSONMember("resource_info", .string(id))] + more))
    }

    private func audit(_ action: String, _ outcome: String, by user: String?, of target: JSONValue, _ call: Call)
        -> JSONValue
    {
        // A service may ask for somebody else.
        let caller = call.caller?.user.id == user ? call.caller : nil
        let name = JSONValue(caller?.user.name)
        let agent = call.header("user-agent").map { String(decoding: $0.utf8.prefix(255), as: UTF8.self) }
        let initiator: JSONValue = [
            "typeURI": "service/security/account/user", "id": JSONValue(user), "user_id": JSONValue(user), "name": name,
            "username": name, "project_id": JSONValue(caller?.project?.id), "request_id": .string(call.id),
            "host": ["address": JSONValue(call.address), "agent": JSONValue(agent)],
        ]
        return [
            "typeURI": "http://schemas.dmtf.org/cloud/audit/1.0/event", "id": .string(UUIDText.make()),
            "eventType": "activity", "eventTime": .string(Moment.text(now(), hasFraction: true)),
            "action": .string(action), "outcome": .string(outcome), "initiator": initiator, "target": target,
            "observer": ["typeURI": "service/security", "id": "identity"],
        ]
    }
}
