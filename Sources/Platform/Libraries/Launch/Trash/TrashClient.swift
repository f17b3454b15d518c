import JSON
package import PlatformKit
import ServiceAPI

/// `ringfort trash`
package struct TrashClient {
    private typealias Item = Received<TrashItemView>

    private static let pageSize = 1000
    private static let maxListed = 100_000

    private let session: CloudSession
    private let log: ProgressLog

    package init(_ session: CloudSession, log: ProgressLog) {
        self.session = session
        self.log = log
    }

    /// Newest first.
    package func list(kind: TrashKind?) throws -> CommandResult {
        let items = try all().filter { kind ?? $0.view.kind == $0.view.kind }
        let rows = items.map(\.view).map { item -> [String] in
            let until = item.status == .restorable ? item.expiresAt.text(.secondsWithZone) : item.status.rawValue
            return [
                item.kind.rawValue, item.label, item.sizeText, item.snapshotsText,
                item.deletedAt.text(.secondsWithZone), until, item.id.text,
            ]
        }
        let table = try session.table(
            [["KIND", "NAME", "SIZE", "SNAPSHOTS", "DELETED", "KEPT UNTIL", "ID"]] + rows,
            ownedBy: items.map(\.view.projectID), in: session.scope)
        let limits = try session.trashLimits(of: session.scope)
        let evictions = items.map(\.view).compactMap { item in item.reason.map { "The \(item.title): \($0)" } }
        let kept = items.map(\.view).filter { $0.status != .evicted }
        let (own, snapshots) = (TrashSize(kept.map(\.bytes)), TrashSize(kept.map(\.snapshotBytes)))
        let parts = snapshots.mebibytes > 0 ? ": \(own), and \(snapshots) of snapshots" : ""
        let total = "These count as \(TrashSize(kept.flatMap { [$0.bytes, $0.snapshotBytes] }))\(parts)."
        return CommandResult(
            ["items": .array(items.map(\.document)), "limits": limits.document], table: table,
            notes: evictions + (kept.isEmpty ? [] : [total]) + [describe(limits.view, isDefault: session.scope == .all)]
        )
    }

    package func show(_ name: String) throws -> CommandResult {
        let item = try session.get(Item.self, .volume, "/trash/\(find(name, among: all()).id)")
        let view = item.view
        var rows = [
            ["Kind", view.kind.rawValue], ["Name", view.label], ["Status", view.reason ?? view.status.rawValue],
            ["Project", try session.projectName(view.projectID)], ["Former id", view.resourceID],
            ["Deleted", "\(view.deletedAt.text(.secondsWithZone)) by \(view.userName ?? "the user \(view.userID)")"],
        ]
        if view.status != .evicted { rows.append(["Kept until", view.expiresAt.text(.secondsWithZone)]) }
        rows += [["Size", view.sizeText], ["Snapshots", view.snapshotsText]]
        rows += view.addresses.map { ["Address", "\($0), if it is still free"] }
        rows += view.volumes.map { ["Disk", $0.title] }
        rows += view.detachedVolumes.map { ["Volume", "\($0.title), which a restore attaches again"] }
        return CommandResult(item.document, table: rows + [["ID", view.id.text]], notes: [])
    }

    /// Waits until a server or a database is back.
    package func restore(_ name: String, as newName: String?) throws -> CommandResult {
        let item = try find(name, among: all())
        log.step("Restoring the \(item.title)")
        let request = TrashRestoreRequest { if let newName { $0.name = newName } }
        let result = try session.submit(.volume, "POST", "/trash/\(item.id)/restore", request)
            .view(Received<TrashRestoreView>.self)
        let restored = result.view
        if let problem = try problem(awaiting: restored) {
            let isKept = try session.ifFound { try session.get(Item.self, .volume, "/trash/\(item.id)") } != nil
            let fate = isKept ? " It is still in the trash." : ""
            throw LaunchError("the restore of the \(item.title) has failed: \(problem)\(fate)")
        }
        let title = "\(item.kind.rawValue) \(restored.name ?? item.label) (\(restored.resourceID))"
        var lines = ["Restored the \(title)\(try session.mention(item.projectID))."] + restored.notes
        if !restored.notes.isEmpty, let place = try? whereabouts(of: restored) { lines.append(place) }
        return CommandResult(result.document, lines: lines)
    }

    private func whereabouts(of restored: TrashRestoreView) throws -> String? {
        switch restored.kind {
        case .volume, .image: return nil
        case .server: return try session.server(id: ServerID(restored.resourceID)).whereabouts
        case .database:
            let all =
                try session.get(DatabaseInstanceView.self, .database, "/instances/\(restored.resourceID)").ip ?? []
            return all.isEmpty ? nil : "It is now at \(all.joined(separator: ", "))."
        }
    }

    private func problem(awaiting restored: TrashRestoreView) throws -> String? {
        switch restored.kind {
        case .volume, .image: return nil
        case .server:
            let server = try session.wait { () -> ServerView? in
                let server = try session.server(id: ServerID(restored.resourceID))
                return server.isBusy ? nil : server
            }
            return server.state == .error ? server.basics.fault?.message ?? "Its status is ERROR." : nil
        case .database:
            let instance = try session.wait { () -> DatabaseInstanceView? in
                let instance = try session.get(
                    DatabaseInstanceView.self, .database, "/instances/\(restored.resourceID)")
                return instance.status == "BUILD" ? nil : instance
            }
            // A schedule may have begun a backup by now.
            return instance.launchedAt != nil ? nil : instance.fault?.message ?? "Its status is \(instance.status)."
        }
    }

    /// Deletes these items for good, or with `nil` all. Finds every one before it calls `confirm`.
    package func delete(_ names: [String]?, confirm: (String) throws -> Void) throws -> CommandResult {
        let known = try all()
        var seen: Set<TrashItemID> = []
        let items = try (names?.map { try find($0, among: known) } ?? known.map(\.view)).filter {
            seen.insert($0.id).inserted
        }
        for item in items {
            log.step("To be deleted for good: the \(item.title)\(try session.mention(item.projectID))")
        }
        if !items.isEmpty { try confirm("Delete \(items.count) item(s)?") }
        var failures: [String] = []
        for item in items {
            do { _ = try session.ifFound { try session.send(.volume, "DELETE", "/trash/\(item.id)") } } catch {
                failures.append("\(item.title): \(error)")
            }
        }
        guard failures.isEmpty else { throw LaunchError(failures.joined(separator: "; ")) }
        let views = items.map { item -> JSONValue in
            ["id": item.id.stored, "kind": item.kind.rawValue.stored, "name": item.name.stored]
        }
        return CommandResult(["items": .array(views)], "Deleted \(items.count) item(s) for good.")
    }

    /// Changes the limits of a project, or without one the defaults. Calls `confirm` if it lowers one.
    package func set(seconds: Int?, gigabytes: Int?, project: String?, confirm: (String) throws -> Void) throws
        -> CommandResult
    {
        guard session.isAdministrator else { throw LaunchError("only an administrator can change the trash's limits") }
        let scope = try project.map { try session.scope(project: $0) } ?? .all
        let before = try session.trashLimits(of: scope).view
        func bound(_ gigabytes: Int) -> Int { gigabytes == Quotas.unlimited ? .max : gigabytes }
        if seconds ?? .max < before.seconds || gigabytes.map(bound) ?? .max < bound(before.gigabytes) {
            try confirm("Lower the limit, and delete the items that are beyond it?")
        }
        var request = TrashLimitsRequest()
        if scope != .all { request.projectID = scope.projectID ?? session.project }
        if let seconds { request.seconds = seconds }
        if let gigabytes { request.gigabytes = gigabytes }
        let limits = try session.submit(.volume, "PUT", "/trash_limits", request).view(Received<TrashLimitsView>.self)
        return CommandResult(limits.document, describe(limits.view, isDefault: scope == .all))
    }

    // MARK: Parts

    private func describe(_ limits: TrashLimitsView, isDefault: Bool) -> String {
        guard limits.seconds > 0 else {
            return "Deletions are final" + (limits.awaitsUpgrade ? " until `ringfort upgrade finish`." : ".")
        }
        let limit = limits.gigabytes == Quotas.unlimited ? "any size" : "\(limits.gigabytes) GiB"
        let subject = isDefault ? "By default, a project's trash" : "The project's trash"
        return "\(subject) keeps items for \(limits.retention), up to \(limit)."
    }

    /// By its own id, or by the id or the name that the resource had.
    private func find(_ name: String, among items: [Item]) throws -> TrashItemView {
        let views = items.map(\.view)
        if let item = views.first(where: { $0.id.text == name }) { return item }
        let named = views.filter { $0.resourceID == name || $0.name == name }
        let kept = named.filter { $0.status != .evicted }
        guard kept.count < 2 else {
            let shown = try kept.prefix(20).map {
                "\($0.id) (\($0.kind.rawValue)\(try session.mention($0.projectID)), deleted \($0.deletedAt.text(.secondsWithZone)))"
            }
            throw LaunchError("\(kept.count) items are named \(name); use an id: \(shown.joined(separator: ", "))")
        }
        guard let item = kept.first ?? named.first else {
            let hint = session.scope == .own && session.isAdministrator ? " --all-projects" : ""
            throw LaunchError("the trash has no \(name); see `ringfort trash list\(hint)`")
        }
        return item
    }

    /// The line for each resource that has just been deleted. Some skip the trash, and other clouds have none.
    func report(deleted: [(id: String, title: String, project: String)]) -> [String] {
        let items = Set(deleted.map(\.project)).flatMap { (try? all(in: session.scope(of: $0))) ?? [] }
        // A trash that keeps things for no time lists them until its next sweep.
        let views = items.map(\.view).filter { $0.status != .evicted && $0.expiresAt > $0.deletedAt }
        let kept = Set(views.map(\.resourceID))
        let hint = " It is in the trash, and `ringfort trash restore` brings it back."
        return deleted.map { "\($0.title) is deleted." + (kept.contains($0.id) ? hint : "") }
    }

    private func all() throws -> [Item] { try all(in: session.scope) }

    private func all(in scope: ProjectScope) throws -> [Item] {
        var items: [Item] = []
        while items.count <= Self.maxListed {
            var query = TrashQuery()
            if scope == .all { query.allTenants = true }
            if let id = scope.projectID { query.projectID = id }
            query.page.limit = Self.pageSize
            query.page.marker = items.last?.view.id.text
            let page = try session.get([Item].self, .volume, "/trash", query)
            items += page
            if page.count < Self.pageSize { return items }
        }
        throw LaunchError("the trash has more than \(Self.maxListed) items; name a project")
    }
}

/// A sum of sizes. Each is rounded up to MiB first, so that a total is the sum of the sizes that are shown.
private struct TrashSize: CustomStringConvertible {
    let mebibytes: Int

    init(_ bytes: [Int]) { mebibytes = bytes.reduce(0) { $0 + (($1 + (1 << 20) - 1) >> 20) } }

    var description: String {
        let (gibibytes, rest) = mebibytes.quotientAndRemainder(dividingBy: 1024)
        return gibibytes == 0 ? "\(rest) MiB" : "\(gibibytes) GiB" + (rest == 0 ? "" : " \(rest) MiB")
    }
}

extension CloudSession {
    /// For all projects, the defaults.
    fileprivate func trashLimits(of scope: ProjectScope) throws -> Received<TrashLimitsView> {
        var query = TrashLimitsQuery()
        if scope == .all { query.defaults = true }
        if let id = scope.projectID { query.projectID = id }
        return try get(Received<TrashLimitsView>.self, .volume, "/trash_limits", query)
    }

    /// What a question says before servers, volumes or images of these projects are deleted: the shortest time that a
    /// trash keeps them. Other clouds have no trash.
    package func deletionNotice(for projects: Set<String>) -> String {
        let limits = projects.map { (try? trashLimits(of: scope(of: $0)).view) ?? TrashLimitsView() }
        return (limits.min { $0.seconds < $1.seconds } ?? TrashLimitsView()).notice
    }
}

extension TrashItemView {
    fileprivate var label: String { name ?? resourceID }
    fileprivate var title: String { "\(kind.rawValue) \(label)" }
    /// An evicted item holds nothing.
    fileprivate var sizeText: String { status == .evicted ? "-" : TrashSize([bytes]).description }

    fileprivate var snapshotsText: String {
        guard status != .evicted else { return "-" }
        return snapshots > 0 ? "\(snapshots) (\(TrashSize([snapshotBytes])))" : "0"
    }
}

extension TrashItemView.Volume {
    fileprivate var title: String {
        guard let name, !name.isEmpty else { return "\(volumeID) (\(size) GiB)" }
        return "\(name) (\(volumeID), \(size) GiB)"
    }
}
