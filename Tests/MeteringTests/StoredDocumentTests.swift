import JSON
import PlatformKit
import Testing

@testable import Metering

/// The JSON in the service's columns, which nodes of two releases share during an upgrade.
struct StoredDocumentTests {
    private static let alarm = """
        {"alarm_id": "a", "name": "hot", "description": "", "type": "gnocchi_resources_threshold", "enabled": true, \
        "severity": "low", "repeat_actions": false, "time_constraints": [], "timestamp": "2027-01-15T08:00:00", \
        "user_id": "u", "project_id": "p", "state": "insufficient data", "state_reason": "Not evaluated yet", \
        "state_timestamp": "2027-01-15T08:00:00.000001", "gnocchi_resources_threshold_rule": {"threshold": 50.0, \
        "aggregation_method": "max", "comparison_operator": "gt", "evaluation_periods": 1, "granularity": 60, \
        "metric": "cpu", "resource_type": "instance", "resource_id": "r"}, "insufficient_data_actions": [], \
        "ok_actions": [], "alarm_actions": ["log:"]}
        """

    @Test func anAlarmKeepsItsForm() {
        #expect(AlarmView(storedText: Self.alarm)?.storedText == Self.alarm)
    }

    @Test func aRuleChangeListsOnlyWhatIsNew() throws {
        let old = try #require(AlarmView(storedText: Self.alarm))
        var new = old
        new.timestamp = Moment(0)
        #expect(new.changes(since: old) == nil)
        new.settings.type = .event
        new.rules = AlarmRules { $0.event = EventRule() }
        #expect(new.changes(since: old) == #"{"type": "event", "event_rule": {"event_type": "*", "query": []}}"#)
    }

    @Test(arguments: [
        #"{"type": "threshold", "disposition": "unknown", "count": 1, "most_recent": null}"#,
        """
        {"type": "event", "event": {"message_id": "m", "event_type": "e", "generated": "2027-01-15T08:00:00", \
        "resource_id": null}}
        """,
    ])
    func aNoticeKeepsItsCause(_ text: String) {
        #expect(AlarmNotice.Cause(storedText: text)?.storedText == text)
    }

    @Test func anAttributeHasExactlyTheBoundsOfItsType() throws {
        let cases: [(given: JSONValue, stored: String)] = [
            (["type": "string"], #"{"type": "string", "required": true, "min_length": 0, "max_length": 255}"#),
            (["type": "number", "min": 2], #"{"type": "number", "required": true, "min": 2, "max": null}"#),
            (["type": "uuid", "required": "no"], #"{"type": "uuid", "required": false}"#),
        ]
        for (given, stored) in cases {
            #expect(try AttributeRule(json: given, Coding(.request)).storedText == stored)
            #expect(AttributeRule(storedText: stored)?.storedText == stored)
        }
    }

    @Test func levelsAreStoredAsPairs() throws {
        let pairs: JSONValue = [[60, 1440], [300, .null]]
        let levels = try ValueDecoder.decode([Policy.Level].self, from: pairs, named: "definition")
        #expect(Policy(id: "p", backWindow: 0, levels: levels, methods: "max").stored["definition"] == pairs)
    }
}
