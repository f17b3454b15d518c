/// How the list of tasks reads the rows of a panel. Those whose state is a passing or a bad one are tasks.
struct TaskSource: Sendable {
    let panel: String
    /// What the rows are about, such as "Volume".
    let kind: String
    let filter: Condition
    /// Without them, the panel's status serves.
    let action, state: Template?
    let cause, time: Template
    /// Without it, the panel's owner, or else the session's project.
    let project: Template?
    /// Whether the resource still has a page.
    let isLinked: Condition

    init(_ definition: Definition) throws {
        panel = try definition.required("panel")
        kind = try definition.required("kind")
        filter = try definition.condition("where")
        action = try definition.template("action")
        state = try definition.template("state")
        cause = try definition.template("cause", or: "")
        time = try definition.template("time", or: "{updated_at??created_at}")
        project = try definition.template("project")
        isLinked = try definition.condition("linked")
    }
}
