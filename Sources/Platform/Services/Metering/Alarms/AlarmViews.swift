import JSON
import PlatformKit

/// An alarm, as it is shown and stored.
struct AlarmView: Document {
    @Field var alarmID: AlarmID
    @Field(.inline) var settings: AlarmSettings
    @Field(.time(.shortest)) var timestamp: Moment
    @Field var userID: String
    @Field var projectID: String
    @Field var state: Alarm.State
    @Field var stateReason: String
    @Field(.time(.shortest)) var stateTimestamp: Moment
    @Field([.inline, .omitsNil]) var rules: AlarmRules
    @Field(.inline) var actions: AlarmActions

    /// The members that a request has changed, as JSON text; `nil` if there are none.
    func changes(since previous: AlarmView) -> String? {
        var old = previous
        old.timestamp = timestamp
        let changed = zip(fieldValues, old.fieldValues).filter { $0.value != $1.value && $0.value != .null }
        return changed.isEmpty ? nil : OrderedMap(changed.map { new, _ in (new.field.name, new.value) }).storedText
    }
}

/// What all types of alarms have, in requests and responses.
struct AlarmSettings: Document {
    @Field(.name) var name: String
    @Field([.ignoresNull, .bytes(0...1024)]) var description = ""
    @Field var type: Alarm.Kind
    @Field(.ignoresNull) var enabled = true
    @Field(.ignoresNull) var severity = Alarm.Severity.low
    @Field(.ignoresNull) var repeatActions = false
    @Field(.only([])) var timeConstraints: [EmptyDocument] = []

    mutating func validate(_ coding: Coding) {
        if !$description.isGiven { description = "\(type.rawValue) alarm rule" }
    }
}

/// The URLs to notify when an alarm enters a state.
struct AlarmActions: Document {
    @Field(.actions) var insufficientDataActions: [String] = []
    @Field(.actions) var okActions: [String] = []
    @Field(.actions) var alarmActions: [String] = []

    func urls(on state: Alarm.State) -> [String] {
        switch state {
        case .insufficientData: insufficientDataActions
        case .ok: okActions
        case .alarm: alarmActions
        }
    }
}

extension FieldOption {
    fileprivate static let actions: Self = [
        .ignoresNull, .maxCount(Limits.actions), .each(.bytes(0...2048)),
        // Aodh shows these without their empty authority.
        .each([.reads("log://", as: "log:"), .reads("test://", as: "test:")]),
        .convert([String].self) { urls in urls.reduce(into: []) { if !$0.contains($1) { $0.append($1) } } },
    ]
}

/// An entry of an alarm's history, as it is shown and stored.
struct AlarmChangeView: Document {
    enum Kind: String, FieldChoice {
        case creation, deletion
        case ruleChange = "rule change"
        case stateTransition = "state transition"
    }

    /// The detail of a state transition.
    struct Transition: Document {
        var state = Alarm.State.blank
        var transitionReason = ""
    }

    var eventID = AlarmChange.ID.blank
    var alarmID = AlarmID.blank
    var type = Kind.blank
    /// JSON text.
    var detail = ""
    /// Of the author; absent for what the service does itself.
    var userID, projectID: String?
    var onBehalfOf = ""
    @Field(.time(.shortest)) var timestamp = Moment.blank
    var severity = Alarm.Severity.blank
}

/// The body that an alarm's actions send.
struct AlarmNotice: Document {
    typealias Cause = Either<EventCause, ThresholdCause>

    /// The event that has fired an alarm.
    struct EventCause: Document {
        var type = "event"
        @Field var event: EventSummary
    }

    /// What identifies an event.
    struct EventSummary: Document {
        var messageID = ""
        var eventType = ""
        @Field(.time(.shortest)) var generated = Moment.blank
        var resourceID: String?
    }

    /// How many periods are on which side of the threshold.
    struct ThresholdCause: Document {
        enum Disposition: String, FieldChoice { case unknown, inside, outside }

        var type = "threshold"
        var disposition = Disposition.unknown
        var count = 0
        var mostRecent: Double?
    }

    var alarmID = AlarmID.blank
    var alarmName = ""
    var severity = Alarm.Severity.blank
    var previous = Alarm.State.blank
    var current = Alarm.State.blank
    var reason = ""
    @Field(.omitsNil) var reasonData: Cause?
}
