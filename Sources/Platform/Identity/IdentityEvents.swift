import PlatformKit
import Ring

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
        let words = action.split(separator: "_", maxSplits: 1)
        guard words.count == 2, let done = Self.verbs[String(words[0])] else { return [] }
        let kind = words[1].hasSuffix("limits") ? String(words[1].dropLast()) : String(words[1])
        guard let name = Self.kinds.contains(kind) ? kind : Self.otherNames[kind] else { return [] }
        guard kind != "grant" else { return [event(name, done, call["role"], call, Self.grant(route, call))] }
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

    private func event(_ kind: String, _ done: String, _ id: String, _ call: Call, _ more: [JSONMember] = []) -> Event {
        let place = kind == "user" ? "data/security/account/\(kind)" : "data/security/\(kind)"
        let payload: JSONValue = [
            "typeURI": "http://schemas.dmtf.org/cloud/audit/1.0/event", "id": .string(UUIDText.make()),
            "eventType": "activity", "eventTime": .string(Moment.text(now(), hasFraction: true)),
            "action": .string("\(done).\(kind)"), "outcome": "success", "initiator": Self.initiator(call.caller),
            "target": ["typeURI": .string(place), "id": .string(id)],
            "observer": ["typeURI": "service/security", "id": "identity"], "resource_info": .string(id),
        ]
        return Event("identity.\(kind).\(done)", payload.with(more))
    }

    private static func initiator(_ caller: Caller?) -> JSONValue {
        [
            "typeURI": "service/security/account/user", "id": JSONValue(caller?.user.id),
            "name": JSONValue(caller?.user.name), "project_id": JSONValue(caller?.project?.id),
        ]
    }
}
