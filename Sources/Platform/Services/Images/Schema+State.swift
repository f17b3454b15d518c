import PlatformKit

extension Schema {
    /// Every table, with its owner and its way back.
    static let state: [StateTables] = [
        StateTables("image", owner: .project("owner"), .recovered),
        StateTables("property", "tag", "member", "location", owner: .row(of: "image"), .recovered),
        StateTables("namespace", owner: .project("owner"), .recovered),
        StateTables("definition", owner: .row(of: "namespace"), .recovered),
        TrashItem.state,
        StateTables("task", owner: .project("owner"), .madeAgain),
        StateTables("leftover", "stock", "workflow", "lease", AddedOutbox.table, owner: .cloud, .madeAgain),
    ]
}
