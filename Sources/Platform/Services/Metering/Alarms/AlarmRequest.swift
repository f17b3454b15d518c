import PlatformKit

/// The whole definition of a new or an existing alarm.
struct AlarmRequest: Document {
    @Field(.inline) var settings: AlarmSettings
    @Field([.inline, .notNull]) var rules: AlarmRules
    @Field(.inline) var actions: AlarmActions
    /// Null resets it.
    @Field var state: Alarm.State?
    @Field(.shortText) var userID: String?
    @Field(.shortText) var projectID: String?
    /// Clients send these back from a response.
    var alarmID, timestamp, stateTimestamp, evaluateTimestamp, stateReason: Ignored?

    mutating func validate(_ coding: Coding) throws {
        guard Alarm.Kind.allCases.filter(rules.has) == [settings.type] else {
            throw Fault.input("\(settings.type.rawValue)_rule is required, and no other rule")
        }
        if $state.isGiven, state == nil { state = .insufficientData }
    }

    /// Checks the owner and the actions with the caller's rights.
    func alarm(replacing old: Alarm?, _ call: Call, _ checker: Actions) throws -> Alarm {
        let rights = call.rights
        let world = checker.configuration.world
        let project = projectID ?? old?.projectID ?? call.caller?.project?.id
        let owner = old?.document.userID ?? rights.user
        guard rights.writesAll || project == rights.project && [nil, owner, rights.user].contains(userID) else {
            throw Fault.forbidden("telemetry:create_alarm:on_behalf_of")
        }
        guard let project, !project.isEmpty else { throw Fault.input("project_id is required") }
        try rules.event?.checkValues(now: world.time)
        var view = old?.document ?? AlarmView()
        view.alarmID = old?.id ?? AlarmID(world.newID())
        view.settings = settings
        view.timestamp = Moment(world.now)
        view.userID = userID ?? owner
        view.projectID = project
        view.rules = rules
        view.actions = actions
        view.state = state ?? old?.document.state ?? .insufficientData
        if view.state != old?.document.state {
            view.stateReason = old == nil ? "Not evaluated yet" : Alarm.manualReason
            view.stateTimestamp = view.timestamp
        }
        var signals: [String: String] = [:]
        for url in Alarm.State.allCases.flatMap(actions.urls) {
            signals[url] = try old?.signals[url] ?? checker.check(url, call)
        }
        return Alarm(
            id: view.alarmID, projectID: project, type: settings.type,
            seesAll: rights.writesAll && project == rights.project, document: view, signals: signals)
    }
}
