import Access
package import Identity
import JSON
package import PlatformKit
import ServiceAPI
import Synchronization

/// Lists and deletes what a project has in all services. See Documentation/guides/projects.md.
///
/// A purge has no state of its own. Each request lists everything anew and works on the first stage that is not empty, so
/// it can stop anywhere, and any node can go on with it.
package final class ProjectRemoval: Sendable {
    private struct Entry {
        let kind: ProjectHoldings.Kind
        /// The project itself, or the hidden one of its databases.
        let owner: String
        var resource: ProjectResource
    }

    private struct Cloud {
        let holdings: [ProjectHoldings]
        let accounts: ProjectAccounts
        let service: @Sendable (_ name: String) throws -> LocalService
    }

    private let identity: IdentityService
    private let cloud = Mutex<Cloud?>(nil)

    private static let maxResources = 10_000
    private static let timePerRequest = Duration.seconds(5)

    package init(_ identity: IdentityService) { self.identity = identity }

    /// The services start after the identity service, which has the routes.
    package func use(
        _ holdings: [ProjectHoldings], _ accounts: ProjectAccounts,
        service: @escaping @Sendable (_ name: String) throws -> LocalService
    ) {
        cloud.withLock { $0 = Cloud(holdings: holdings, accounts: accounts, service: service) }
    }

    /// Releases the services. Requests fail with 503 from now on.
    package func close() { cloud.withLock { $0 = nil } }

    package var routes: [Route] {
        [
            Route("GET", "/v3/projects/{id}/resources", Rule("identity:list_project_resources")) { [self] call in
                try reply(project(call), entries(of: call["id"]))
            },
            Route("POST", "/v3/projects/{id}/purge", Rule("identity:purge_project")) { [self] in try purge($0) },
            Route("GET", "/v3/deleted_projects", Rule("identity:list_deleted_projects")) { [self] _ in
                Reply(200, ["deleted_projects": try deletedProjects().stored])
            },
        ]
    }

    private func running() throws -> Cloud {
        guard let cloud = cloud.withLock({ $0 }) else { throw Fault.ending }
        return cloud
    }

    private func project(_ call: Call) throws -> ProjectInventory {
        var project = try identity.inventory(ofProject: call["id"])
        if project.state == .deleted, project.name == nil {
            project.obstacle = try running().accounts.obstacle(
                toPurgingUnknown: project.id, isConfirmed: call.isWanted("unknown_project"))
        }
        if project.obstacle == nil, call.caller?.project?.id == project.id {
            project.obstacle = "You are signed in to it. Sign in to another project."
        }
        return project
    }

    private func reply(_ project: ProjectInventory, _ entries: [Entry]) -> Reply {
        var project = project
        project.omitted = max(0, entries.count - Self.maxResources)
        // What needs the administrator's attention is never left out for the rest.
        var surplus = project.omitted
        let shown = entries.reversed().map(\.resource).filter { resource in
            guard surplus > 0, ![.keep, .failed].contains(resource.action) else { return true }
            surplus -= 1
            return false
        }
        project.resources = Array(shown.reversed().prefix(Self.maxResources))
        return Reply(200, ["project": project.stored])
    }

    // MARK: Listing

    /// In the order of deletion.
    private func entries(of project: String) throws -> [Entry] {
        let holdings = try running().holdings
        let hidden = DatabaseProject.of(project)
        var entries: [Entry] = []
        var owners = [project]
        for stage in ProjectHoldings.Stage.allCases {
            for kind in holdings.flatMap(\.kinds) where kind.stage == stage {
                for owner in owners {
                    entries += try kind.list(owner).map { Entry(kind: kind, owner: owner, resource: $0) }
                }
            }
            // The database service deletes what its instances and backups consist of. The rest is left over.
            if stage == .databases, !entries.contains(where: { $0.kind.stage == .databases }) { owners.append(hidden) }
        }
        let uses = try owners.flatMap { owner in try holdings.flatMap { try $0.uses(owner) } }
        try keepUsed(&entries, uses, own: [project, hidden, ""])
        return entries
    }

    /// Keeps what another project uses, and then all that those resources need.
    private func keepUsed(_ entries: inout [Entry], _ uses: [ProjectHoldings.Use], own: Set<String>) throws {
        let places = Dictionary(grouping: entries.indices) { entries[$0].resource.id }
        var kept = entries.indices.filter { entries[$0].resource.action == .keep }
        func keep(_ id: String, _ reason: String) {
            for index in places[id] ?? [] where entries[index].resource.action != .keep {
                entries[index].resource.mark(.keep, reason)
                kept.append(index)
            }
        }
        for use in uses where !own.contains(use.project) && places[use.used] != nil {
            let user = DatabaseProject.owner(of: use.project) ?? use.project
            if use.id != use.project {
                keep(use.used, "The \(use.kind) \(use.id) of project \(user) uses it.")
            } else if try identity.state(ofProject: user) != .deleted {
                keep(use.used, "It is shared with project \(user), which has accepted it.")
            }
        }
        let needs = Dictionary(grouping: uses, by: \.id)
        while let index = kept.popLast() {
            let user = entries[index].resource
            for use in needs[user.id] ?? [] { keep(use.used, "The \(user.title) stays, and needs it.") }
        }
    }

    // MARK: Deleting

    private func purge(_ call: Call) throws -> Reply {
        guard let caller = call.caller else { throw Fault.unauthorized }
        if let unknown = call.query.first(where: { !["retry", "only_settings", "unknown_project"].contains($0.name) }) {
            throw Fault.invalid("Unknown parameter \(unknown.name.prefix(100)).")
        }
        guard call.body == .null else { throw Fault.invalid("A purge request has no body.") }
        var project = try project(call)
        if let obstacle = project.obstacle { throw Fault.conflict("The project cannot be purged. \(obstacle)") }
        guard project.state != .enabled else { throw Fault.conflict("Disable the project before you purge it.") }
        var entries = try entries(of: project.id)
        if call.isWanted("only_settings"), let entry = entries.first(where: { !$0.resource.isSetting }) {
            throw Fault.conflict("The project still has the \(entry.resource.title).")
        }
        let isBlocked = entries.contains { $0.resource.action == .keep }
        guard let stage = entries.first(where: { $0.resource.action != .keep })?.kind.stage,
            stage != .last || !isBlocked
        else {
            project.status = isBlocked ? .blocked : .done
            return reply(project, entries)
        }
        let service = try running().service
        let deadline = ContinuousClock.now + Self.timePerRequest
        project.status = .failed
        for index in entries.indices where entries[index].kind.stage == stage {
            let entry = entries[index]
            let action = entry.resource.action
            guard action != .keep, action != .failed || call.isWanted("retry") else { continue }
            guard action != .wait, ContinuousClock.now < deadline else {
                project.status = .running
                continue
            }
            let purge = Purge(
                of: entry.owner, by: caller, requestID: call.id, goesOn: { ContinuousClock.now < deadline },
                service: service)
            do {
                try entry.kind.remove(entry.resource, purge)
                let resource = entry.resource
                call.noteTarget(
                    AuditTarget(type: resource.kind, id: resource.id, name: resource.name, project: project.id))
                entries[index].resource.mark(.wait, nil)
                project.status = .running
            } catch let fault as Fault where fault.status != 503 {
                // A 404 counts too: if the resource is really gone, the next request does not list it.
                entries[index].resource.mark(.failed, Finding.reason(fault))
            }
        }
        return reply(project, entries)
    }

    // MARK: Leftovers

    private func deletedProjects() throws -> [DeletedProject] {
        var kinds: [String: Set<String>] = [:]
        for kind in try running().holdings.flatMap(\.kinds) {
            for owner in try kind.owners() {
                kinds[DatabaseProject.owner(of: owner) ?? owner, default: []].insert(kind.name)
            }
        }
        // Read last, so that a project that has just been created does not pass for a deleted one.
        let states = try identity.projectStates()
        let deleted = kinds.filter { IdentityService.isProjectID($0.key) && states[$0.key] ?? .deleted == .deleted }
        return try deleted.sorted { $0.key < $1.key }.prefix(Self.maxResources).map { id, kinds in
            DeletedProject(id: id, name: try identity.inventory(ofProject: id).name, kinds: kinds.sorted())
        }
    }

    package var healthCheck: HealthCheck {
        let known = Mutex<[DeletedProject]>([])
        return HealthCheck("deleted-projects", every: .seconds(30)) { [self] outcome in
            do {
                let found = try deletedProjects()
                known.withLock { $0 = found }
            } catch let fault as Fault where fault.status == 503 {
                // Other checks report an outage. The last result holds meanwhile.
            }
            let projects = known.withLock { $0 }
            guard !projects.isEmpty else { return }
            let names = projects.map { "\($0.id) (\($0.kinds.joined(separator: ", ")))" }
            let finding = Finding.note(
                "project-leftovers", "These deleted projects still have resources: \(Finding.list(names)).",
                fix:
                    "List them with `ringfort project delete ID --purge --dry-run`, and delete them without --dry-run. "
                    + "A project that was lost with the database looks the same, so check that they are not needed."
            )
            outcome.findings.append(finding.about(projects.map(\.id)))
        }
    }
}
