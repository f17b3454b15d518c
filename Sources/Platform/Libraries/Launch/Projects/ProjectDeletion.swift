import JSON
import PlatformKit

/// `ringfort project delete`: lists, asks, disables the project, has the cloud purge it, and deletes it last.
package struct ProjectDeletion {
    private let session: CloudSession
    private let log: ProgressLog
    private let project: ProjectInventory
    private let path: String
    private let confirmation: [(name: String, value: String)]

    /// Finds the project and what it has. Changes nothing. `mayBeUnknown` admits an id of which the cloud has no record.
    package init(of name: String, mayBeUnknown: Bool, _ session: CloudSession, log: ProgressLog) throws {
        self.session = session
        self.log = log
        path = "/projects/\(try ProjectClient(session).projectID(name))"
        confirmation = mayBeUnknown ? [(name: "unknown_project", value: "true")] : []
        project = try session.send(.identity, "GET", CloudSession.target(path + "/resources", confirmation)).decoded(
            "project")
        if let obstacle = project.obstacle { throw LaunchError("project \(title) cannot be deleted. \(obstacle)") }
    }

    private var title: String { project.name.map { "\($0) (\(project.id))" } ?? project.id }

    /// What `run` would do.
    package func plan(purges: Bool) throws -> CommandResult {
        try requireEmpty(unless: purges)
        return table(project, notes: outlook + ["Nothing was changed."])
    }

    /// Returns the result, and what to fail with if something is left.
    package func run(purges: Bool, confirm: (String) throws -> Void) throws -> (CommandResult, problem: LaunchError?) {
        try requireEmpty(unless: purges)
        if project.state == .deleted, project.resources.isEmpty {
            var result = project
            result.status = .done
            return (CommandResult(result.stored, "Nothing is left of project \(title)."), nil)
        }
        if purges {
            for line in table(project, notes: outlook).lines { log.step(line) }
        }
        try confirm("\(purges ? "Purge" : "Delete") project \(title)?")
        if project.state != .deleted { try session.send(.identity, "PATCH", path, ["project": ["enabled": false]]) }
        let result = try purge(onlySettings: !purges)
        guard result.status == .done else { return remainder(result) }
        if result.state != .deleted {
            _ = try session.wait { try session.ifFound { try session.send(.identity, "DELETE", path) } ?? .null }
        }
        return (CommandResult(result.stored, "Deleted project \(title)."), nil)
    }

    private func requireEmpty(unless purges: Bool) throws {
        guard !purges, let first = project.resources.first(where: { !$0.isSetting }) else { return }
        let count = project.resources.count { !$0.isSetting } + project.omitted
        throw LaunchError(
            "project \(title) has \(count) resource(s), such as the \(first.title). "
                + "--purge deletes them too, and --purge --dry-run lists them")
    }

    /// Repeats the request until nothing more can be deleted. Each deletion that has failed is tried once more.
    private func purge(onlySettings: Bool) throws -> ProjectInventory {
        var known = project.resources
        var retried: Set<String> = []
        var retries = false
        defer { log.clear() }
        return try session.wait {
            let query = [(name: "retry", value: "\(retries)"), (name: "only_settings", value: "\(onlySettings)")]
            let target = CloudSession.target(path + "/purge", query + confirmation)
            let now: ProjectInventory = try session.send(.identity, "POST", target).decoded("project")
            report(now, since: known)
            known = now.resources
            // Failures of later stages get their attempt when it is their turn.
            let first = now.resources.first { $0.action == .failed }
            let failed = now.resources.filter { $0.action == .failed && $0.kind == first?.kind }.map(\.id)
            retries = now.status == .failed && !retried.isSuperset(of: failed)
            if retries { retried.formUnion(failed) }
            return now.status == .running || retries ? nil : now
        }
    }

    private func report(_ now: ProjectInventory, since earlier: [ProjectResource]) {
        let forgotten = Set(project.resources.filter { $0.action == .forget }.map(\.id))
        let left = Set(now.resources.map { [$0.kind, $0.id] })
        for gone in earlier where !gone.isSetting && now.omitted == 0 && !left.contains([gone.kind, gone.id]) {
            log.step("\(forgotten.contains(gone.id) ? "Forgot" : "Deleted") \(gone.title)")
        }
        guard let current = now.resources.first(where: { $0.action == .wait }) else { return }
        log.show("  \(now.resources.count + now.omitted) left; waiting for the \(current.title)".printable)
    }

    private func remainder(_ result: ProjectInventory) -> (CommandResult, problem: LaunchError?) {
        let isFailure = result.status == .failed
        let count = result.resources.count { $0.action == (isFailure ? .failed : .keep) }
        let cause = isFailure ? "\(count) resource(s) could not be deleted" : "\(count) resource(s) must stay"
        let state = result.state == .deleted ? "is not gone" : "stays, disabled"
        let problem = LaunchError("\(cause), so project \(title) \(state). Remove the cause, and run this again")
        return (table(result, notes: []), problem)
    }

    private var outlook: [String] {
        let kept = project.resources.count { $0.action == .keep }
        guard kept == 0 else {
            return [
                "\(kept) resource(s) must stay. Until they are gone, so do the project's secrets, keys and settings."
            ]
        }
        return project.state == .deleted ? [] : ["Project \(title) is deleted last. Its users stay."]
    }

    private func table(_ project: ProjectInventory, notes: [String]) -> CommandResult {
        let rows = project.resources.map { [$0.action.rawValue, $0.kind, $0.name ?? "-", $0.id, $0.reason ?? ""] }
        let more = project.omitted > 0 ? ["And \(project.omitted) more."] : []
        guard !rows.isEmpty else { return CommandResult(project.stored, lines: ["It has no resources."] + notes) }
        return CommandResult(
            project.stored, table: [["ACTION", "KIND", "NAME", "ID", "NOTE"]] + rows, notes: more + notes)
    }
}
