import JSON
import PlatformKit
import SQL

/// Validates the definition of an alarm.
enum AlarmRequest {
    static let byResource = "gnocchi_resources_threshold"
    static let byMetrics = "gnocchi_aggregation_by_metrics_threshold"
    static let bySearch = "gnocchi_aggregation_by_resources_threshold"

    /// What clients send back from a response.
    private static let readOnly = ["alarm_id", "timestamp", "state_timestamp", "evaluate_timestamp", "state_reason"]
    private static let general = [
        "name", "description", "type", "enabled", "severity", "state", "repeat_actions", "time_constraints", "user_id",
        "project_id",
    ]

    static func parse(_ call: Call, replacing old: Alarm?, actions: Actions) throws -> Alarm {
        let (body, rights) = (call.body, call.rights)
        let world = actions.configuration.world
        let previous = try old?.definition
        _ = try body.requiredString("type")
        let type = try body.choice("type", ["event", byResource, byMetrics, bySearch])
        try body.allow(general + readOnly + Alarm.actionFields + ["\(type)_rule"])
        guard try body.list("time_constraints", max: Limits.page).isEmpty else {
            throw Fault.input("time_constraints are not supported")
        }
        let project = try body.optionalString("project_id") ?? old?.projectID ?? call.caller?.project?.id ?? ""
        let owner = previous?.userID ?? rights.user
        let user = try body.optionalString("user_id") ?? owner
        guard rights.writesAll || project == rights.project && [owner, rights.user].contains(user) else {
            throw Fault.forbidden("telemetry:create_alarm:on_behalf_of")
        }
        guard !project.isEmpty else { throw Fault.input("project_id is required") }
        let id = old?.id ?? world.newID()
        let now = Time.view(world.time, zone: "")
        let state = try body.has("state") || old == nil ? body.choice("state", Alarm.states) : previous?.state
        let keepsState = state == previous?.state
        let reason = old == nil ? "Not evaluated yet" : "Manually set via API"
        var members = [
            JSONMember("alarm_id", .string(id)), JSONMember("name", .string(try body.requiredString("name"))),
            JSONMember(
                "description", .string(try body.optionalString("description", max: 1024) ?? "\(type) alarm rule")),
            JSONMember("type", .string(type)), JSONMember("enabled", .bool(try body.flag("enabled", or: true))),
            JSONMember("severity", .string(try body.choice("severity", ["low", "moderate", "critical"]))),
            JSONMember("repeat_actions", .bool(try body.flag("repeat_actions", or: false))),
            JSONMember("time_constraints", .array([])), JSONMember("timestamp", now),
            JSONMember("user_id", .string(user)), JSONMember("project_id", .string(project)),
            JSONMember("state", JSONValue(state)),
        ]
        let kept = keepsState ? old?.document ?? JSONValue.null : JSONValue.null
        members.append(JSONMember("state_reason", kept["state_reason"] ?? JSONValue.string(reason)))
        members.append(JSONMember("state_timestamp", kept["state_timestamp"] ?? now))
        let given = body.field("\(type)_rule")
        guard given.members != nil else { throw Fault.input("\(type)_rule is required") }
        let rule = try type == "event" ? eventRule(given, now: world.time) : thresholdRule(given, type)
        members.append(JSONMember("\(type)_rule", rule))
        var signals: [String: String] = [:]
        for field in Alarm.actionFields {
            var urls: [String] = []
            for given in try body.list(field, max: Limits.actions).map(\.plainText) {
                // Aodh shows these without their empty authority.
                let url = ["log://", "test://"].contains(given) ? String(given.dropLast(2)) : given
                guard !urls.contains(url) else { continue }
                signals[url] = try old?.signals[url] ?? actions.check(url, call)
                urls.append(url)
            }
            members.append(JSONMember(field, JSONValue(strings: urls)))
        }
        return Alarm(
            id: id, projectID: project, type: type, seesAll: rights.writesAll && project == rights.project,
            document: .object(members), signals: signals)
    }

    private static func thresholdRule(_ rule: JSONValue, _ type: String) throws -> JSONValue {
        guard let threshold = rule.field("threshold").number else { throw Fault.input("threshold must be a number") }
        let method = try rule.requiredString("aggregation_method")
        _ = try Aggregation(method)
        var members = [
            JSONMember("threshold", .number(threshold)), JSONMember("aggregation_method", .string(method)),
            JSONMember("comparison_operator", .string(try rule.choice("comparison_operator", Comparison.names))),
            JSONMember(
                "evaluation_periods", .integer(try rule.optionalInteger("evaluation_periods", in: 1...1000) ?? 1)),
            JSONMember("granularity", .integer(try rule.optionalInteger("granularity", in: 1...31_622_400) ?? 60)),
        ]
        if type == byMetrics {
            let metrics = try rule.list("metrics", max: 100).map(\.plainText)
            guard !metrics.isEmpty, metrics.allSatisfy(UUIDText.isOne) else {
                throw Fault.input("metrics must list the ids of metrics")
            }
            members.append(JSONMember("metrics", JSONValue(strings: metrics)))
        } else {
            for name in ["metric", "resource_type", type == bySearch ? "query" : "resource_id"] {
                let limit = name == "query" ? Limits.filterBytes : 255
                members.append(JSONMember(name, .string(try rule.requiredString(name, max: limit))))
            }
        }
        try rule.allow(members.map(\.name))
        return .object(members)
    }

    /// Throws if the rule names a resource type or attribute that does not exist.
    static func checkReferences(_ alarm: Alarm, now: Int, in rows: SQLConnection) throws {
        guard alarm.type != "event" else { return }
        let rule = try alarm.thresholdRule
        guard let name = rule.resourceType else { return }
        let type = try ResourceType.require(name, status: 400, in: rows)
        if let query = rule.query { _ = try Filter(JSONValue(embedded: query), fields: type.fields, now: now) }
    }

    private static func eventRule(_ rule: JSONValue, now: Int) throws -> JSONValue {
        try rule.allow(["event_type", "query"])
        let conditions = try rule.list("query", max: 20).map { condition -> JSONValue in
            try condition.allow(["field", "op", "type", "value"])
            let (field, value) = (try condition.requiredString("field"), condition.field("value"))
            let type = try condition.choice("type", ["", "string", "integer", "float", "boolean", "datetime"])
            guard field == "event_type" || field.hasPrefix("traits.") else {
                throw Fault.input("a condition's field is event_type or begins with 'traits.'")
            }
            guard value.plainText.utf8.count <= 255, convert(value, to: type, now: now) != .none else {
                throw Fault.input("the value of \(field) is too long or not of its type")
            }
            return [
                "field": .string(field), "op": .string(try condition.choice("op", Comparison.names)),
                "type": .string(type.isEmpty ? "string" : type), "value": .string(value.plainText),
            ]
        }
        return ["event_type": .string(try rule.optionalString("event_type") ?? "*"), "query": .array(conditions)]
    }

    /// A value in the type that a condition compares in.
    static func convert(_ value: JSONValue, to type: String, now: Int) -> JSONValue? {
        guard value != .null else { return .none }
        switch type {
        case "integer", "float": return value.number.map { JSONValue.number($0) }
        case "boolean": return ValueDecoder.boolean(value.plainText).map { JSONValue.bool($0) }
        case "datetime": return (try? Time.parse(value, now: now)).map { JSONValue.integer($0) }
        default: return .some(.string(value.plainText))
        }
    }
}
