import JSON
import PlatformKit
import SQL

/// Projects below others: what is shown of them with one, and what disabling one means for the rest.
struct ProjectTree: Sendable {
    let projects: Resources
    /// Seconds since 1970.
    let now: @Sendable () -> Int64

    /// Projects in each other, as in Keystone (`max_project_tree_depth`): what is inherited costs with the square of it.
    private static let deepest = 5

    /// Nearest first; the domain is the last one.
    private static let above = """
        WITH RECURSIVE above(id, depth) AS (
            SELECT parent_id, 1 FROM project WHERE id = ? AND parent_id IS NOT NULL
            UNION SELECT project.parent_id, depth + 1 FROM project JOIN above ON project.id = above.id
                WHERE project.parent_id IS NOT NULL)
        SELECT id FROM above ORDER BY depth
        """
    /// At any depth, with the one that each is in.
    private static let below = """
        WITH RECURSIVE below(id, parent) AS (
            SELECT id, parent_id FROM project WHERE parent_id = ?
            UNION SELECT project.id, project.parent_id FROM project JOIN below ON project.parent_id = below.id)
        SELECT id, parent FROM below
        """
    /// The same of one project and itself, as a condition.
    static let isInTree = "target_id = ? OR target_id IN (SELECT id FROM (\(below)) AS tree)"

    // MARK: With one that is shown

    func show(_ call: Call) throws -> Reply {
        let reply = try projects.show(call)
        var more: [JSONMember] = []
        for (member, word) in [("parents", "parents"), ("subtree", "subtree")] {
            let (isList, isTree) = (call.isWanted("\(word)_as_list"), call.isWanted("\(word)_as_ids"))
            guard !isList || !isTree else {
                throw Fault.invalid("Cannot use \(word)_as_list and \(word)_as_ids query params at the same time.")
            }
            if isTree { more.append(JSONMember(member, try tree(of: call["id"], isAbove: word == "parents"))) }
            if isList { more.append(JSONMember(member, try list(call, isAbove: word == "parents"))) }
        }
        guard !more.isEmpty, let project = reply.body?["project"] else { return reply }
        return Reply(reply.status, ["project": project.with(more)])
    }

    /// Ids in each other, down to null.
    private func tree(of project: String, isAbove: Bool) throws -> JSONValue {
        let rows = try projects.database.read { try $0.rows(isAbove ? Self.above : Self.below, [.text(project)]) }
        guard !isAbove else {
            return rows.reversed().reduce(.null) { .object([JSONMember($1.text("id") ?? "", $0)]) }
        }
        let children = Dictionary(grouping: rows) { $0.text("parent") ?? "" }
        func tree(_ parent: String) -> JSONValue {
            guard let below = children[parent] else { return .null }
            return .object(below.compactMap { $0.text("id") }.sorted().map { JSONMember($0, tree($0)) })
        }
        return tree(project)
    }

    /// Those of them that the caller has a role in.
    private func list(_ call: Call, isAbove: Bool) throws -> JSONValue {
        let project = SQLValue.text(call["id"])
        let ids = try projects.database.read { try $0.rows(isAbove ? Self.above : Self.below, [project]) }
        let own = Assignments.reachable(.project, by: call.caller?.user.id ?? "", now: now())
        let reachable = try projects.list(call.with(query: []), where: own.sql, own.values)
        let known = Dictionary(
            (reachable.body?["projects"]?.array ?? []).map { ($0["id"]?.string ?? "", $0) }, uniquingKeysWith: { $1 })
        // A program has its owner's rights in one project only.
        let showsLimits = call.isWanted("include_limits") && call.caller.map { $0.program == nil || $0.mayRead } == true
        let shown = try ids.compactMap { known[$0.text("id") ?? ""] }.map { project in
            guard showsLimits else { return project }
            let limits = try Limits(database: projects.database).all(of: project["id"]?.string ?? "", call)
            return project.with([JSONMember("limits", limits)])
        }
        return .array(shown.map { ["project": $0] })
    }

    // MARK: When one is disabled

    /// Throws where a project, or domain, can't be disabled or enabled: none that is enabled is below one that is not.
    func expectConsistent(_ columns: inout [String: SQLValue], _ call: Call, _ rows: SQLConnection) throws {
        guard columns["id"] == nil else {
            let parent = columns["parent_id"] ?? .null
            guard try rows.row("SELECT 1 FROM project WHERE id = ? AND enabled = 0", [parent]) == nil else {
                throw Fault.invalid("A project can't be made below one that is disabled.")
            }
            guard try rows.rows(Self.above, [parent]).count < Self.deepest else {
                throw Fault(403, "Max hierarchy depth reached: projects are \(Self.deepest) deep at most.")
            }
            return
        }
        let id = call["id"]
        guard let present = try rows.row("SELECT * FROM project WHERE id = ?", [.text(id)]),
            let enabled = columns["enabled"], enabled != present["enabled"]
        else { return }
        if enabled == 1 {
            let parent = try rows.row("SELECT enabled FROM project WHERE id = ?", [present["parent_id"]])
            guard parent?.bool("enabled") ?? true else {
                throw Fault(403, "Cannot enable project \(id) since it has disabled parents.")
            }
            return
        }
        guard id != "default" else {
            throw Fault(403, "The default domain can't be disabled: nobody could sign in to enable it again.")
        }
        // Tokens for it don't come back with it, nor do those of this second.
        columns["tokens_from"] = .integer(now() + 1)
        guard !present.bool("is_domain") else { return }
        let isUsed = "SELECT 1 FROM project WHERE enabled = 1 AND id IN (SELECT id FROM (\(Self.below)) AS tree)"
        guard try rows.row(isUsed, [.text(id)]) == nil else {
            throw Fault(403, "Cannot disable project \(id) since its subtree contains enabled projects.")
        }
    }
}
