import PlatformKit
import Ring

/// What the service tells of its changes: an audit event for each (CADF), as Keystone does.
///
/// Source: DMTF DSP0262; OpenStack Identity, "Event notifications".
struct IdentityEvents: Sendable {
    /// Seconds since 1970.
    let now: @Sendable () -> Int64

    private static let verbs = ["create": "created", "update": "updated", "delete": "deleted", "revoke": "deleted"]
    /// What else stands in the path of a grant.
    private static let places = ["user", "group", "project", "domain", "role"]
    private static let kinds: Set<String> = [
        "user", "group", "project", "domain", "role", "region", "service", "endpoint", "policy", "trust", "credential",
        "application_credential", "grant", "registered_limit", "limit",
    ]
    private static let kindsOfAccounts: Set<String> = ["user"]

    func events(_ route: Route, _ call: Call, _ reply: Reply) -> [Event] {
        // Such as identity:create_user
        let words = route.rule.action.dropFirst("identity:".count).split(separator: "_", maxSplits: 1)
        guard words.count == 2, let done = Self.verbs[String(words[0])] else { return [] }
        let kind = words[1].hasSuffix("limits") ? String(words[1].dropLast()) : String(words[1])
        guard Self.kinds.contains(kind) else { return [] }
        let last = call.url().prefix { $0 != "?" }.split(separator: "/").last.map { String($0) }
        let id = reply.body?[kind]?["id"]?.string ?? last ?? ""
        let place = Self.kindsOfAccounts.contains(kind) ? "data/security/account/\(kind)" : "data/security/\(kind)"
        let payload: JSONValue = [
            "typeURI": "http://schemas.dmtf.org/cloud/audit/1.0/event", "id": .string(UUIDText.make()),
            "eventType": "activity", "eventTime": .string(Moment.text(now(), hasFraction: true)),
            "action": .string("\(done).\(kind)"), "outcome": "success", "initiator": Self.initiator(call.caller),
            "target": ["typeURI": .string(place), "id": .string(id)],
            "observer": ["typeURI": "service/security", "id": "identity"], "resource_info": .string(id),
        ]
        let places = Self.places.compactMap { name in call.parameters[name].map { JSONMember(name, .string($0)) } }
        return [Event("identity.\(kind).\(done)", payload.with(places))]
    }

    private static func initiator(_ caller: Caller?) -> JSONValue {
        [
            "typeURI": "service/security/account/user", "id": JSONValue(caller?.user.id),
            "name": JSONValue(caller?.user.name), "project_id": JSONValue(caller?.project?.id),
        ]
    }
}
