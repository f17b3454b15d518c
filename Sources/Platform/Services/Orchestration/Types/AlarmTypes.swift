import JSON
import PlatformKit

extension ResourceType {
    static let alarms: [ResourceType] = [
        alarm(
            "EventAlarm", "event", "An alarm that a notification triggers.",
            [
                .string("event_type").or("*"),
                .list(
                    "query",
                    of: [.string("field"), .string("op"), .string("type").implying("string"), .string("value")]),
            ]),
        alarm(
            "GnocchiResourcesAlarm", "gnocchi_resources_threshold", "An alarm on a metric of one resource.",
            threshold + [
                .string("metric").required, .string("resource_id").required, .string("resource_type").required,
            ]),
        alarm(
            "GnocchiAggregationByMetricsAlarm", "gnocchi_aggregation_by_metrics_threshold",
            "An alarm on an aggregate of metrics.", threshold + [.list("metrics").required]),
        alarm(
            "GnocchiAggregationByResourcesAlarm", "gnocchi_aggregation_by_resources_threshold",
            "An alarm on a metric of the resources that a query finds.",
            threshold + [.string("metric").required, .string("query").required, .string("resource_type").required]),
    ]

    private static let threshold: [Property] = [
        .number("threshold").required, .string("aggregation_method").or("mean"),
        .string("comparison_operator").oneOf("le", "ge", "eq", "lt", "gt", "ne"), .integer("evaluation_periods"),
        .integer("granularity"),
    ]

    private static let alarmCommon: [Property] = [
        .string("description"), .boolean("enabled").or(true), .boolean("repeat_actions").or(true),
        .string("severity").oneOf("low", "moderate", "critical").implying("low"), .list("alarm_actions"),
        .list("ok_actions"),
        .list("insufficient_data_actions"),
    ]

    /// The alarming API has no envelopes and replaces whole alarms, so `RESTResource` does not fit.
    private static func alarm(_ name: String, _ kind: String, _ description: String, _ rule: [Property]) -> ResourceType
    {
        @Sendable func body(_ alarm: Resource) throws -> JSONValue {
            try Property.apiBody(alarm.properties, alarmCommon, alarm.session).with([
                JSONMember("name", .string(alarm.row.physicalName)), JSONMember("type", .string(kind)),
                JSONMember("\(kind)_rule", Property.apiBody(alarm.properties, rule, alarm.session)),
            ])
        }
        return ResourceType("OS::Aodh::\(name)", description, (alarmCommon + rule).map(\.updatable)).with { type in
            type.service = APICollection.alarms.service
            type.create = { try $0.session.send("POST", .alarms, body: body($0))["alarm_id"]?.string ?? "" }
            type.find = { alarm in
                let query = [(name: "q.field", value: "name"), (name: "q.value", value: alarm.row.physicalName)]
                return try alarm.session.send("GET", .alarms, query: query).elements.first?["alarm_id"]?.string
            }
            type.converge = { alarm in
                if !alarm.isCreating { try alarm.session.send("PUT", .alarms, [alarm.id], body: body(alarm)) }
                return true
            }
            type.pause = { alarm, isSuspending in
                let change = isSuspending ? [JSONMember("enabled", false)] : []
                try alarm.session.send("PUT", .alarms, [alarm.id], body: body(alarm).with(change))
                return true
            }
            type.delete = { alarm in
                try alarm.session.sendUnlessGone("DELETE", .alarms, [alarm.id])
                return true
            }
            type.show = { try $0.session.show($0.id, in: .alarms) }
            type.check = { alarm in
                guard try alarm.session.show(alarm.id, in: .alarms) != .none else {
                    throw Fault.unhealthy("The alarm \(alarm.id) does not exist.")
                }
                return true
            }
        }
    }
}
