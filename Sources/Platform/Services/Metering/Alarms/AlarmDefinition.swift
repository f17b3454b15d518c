import JSON
import PlatformKit

/// What the service acts on in an alarm's document, which `AlarmRequest` has validated.
struct AlarmDefinition: Decodable {
    let name, severity, state, userID: String
    let enabled, repeatActions: Bool
    let insufficientDataActions, okActions, alarmActions: [String]

    /// The URLs to notify when the alarm enters a state.
    func actions(on state: String) -> [String] {
        switch state {
        case "ok": okActions
        case "alarm": alarmActions
        default: insufficientDataActions
        }
    }
}

/// The rule of an alarm that compares aggregates with a threshold.
struct ThresholdRule: Decodable {
    let threshold: Double
    let aggregationMethod, comparisonOperator: String
    let evaluationPeriods, granularity: Int
    /// The ids of the metrics, in a rule that does not go through resources.
    let metrics: [String]?
    /// Otherwise the metric's name, on one resource or on those that a query finds.
    let metric, resourceType, resourceID, query: String?
}

/// The rule of an alarm that fires on notifications.
struct EventRule: Decodable {
    /// A comparison of the event's type, or of one of its traits, with a value.
    struct Term: Decodable {
        let field, op, type, value: String
    }

    /// A pattern with wildcards.
    let eventType: String
    let query: [Term]
}

extension Alarm {
    var definition: AlarmDefinition { get throws { try decode(document) } }
    var thresholdRule: ThresholdRule { get throws { try decode(document.field("\(type)_rule")) } }
    var eventRule: EventRule { get throws { try decode(document.field("event_rule")) } }

    private func decode<Part: Decodable>(_ value: JSONValue) throws -> Part {
        do {
            return try ValueDecoder.decode(Part.self, from: value, named: "alarm", source: .lenientRequest)
        } catch let fault as Fault {
            throw Fault(500, "A stored alarm is not readable.", detail: "alarm \(id): \(fault.message)")
        }
    }
}
