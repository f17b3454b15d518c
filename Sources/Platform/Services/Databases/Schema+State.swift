import PlatformKit

extension Schema {
    /// Every table, with its owner and its way back.
    static let state: [StateTables] = [
        StateTables("configuration_group", "backup", owner: .project(), .recovered),
        StateTables("quota", Authority.table, owner: .projectSetting, .recovered),
        StateTables("datastore", "datastore_version", owner: .cloud, .recovered),
        StateTables("instance", owner: .project(), .namedBySteps),
        StateTables(
            Archive.table, owner: .project(),
            .lost(.init("archives of database logs", "they were only in the lost store"))
        ),
        StateTables("workflow", "lease", "outbox", owner: .cloud, .madeAgain),
    ]
}
