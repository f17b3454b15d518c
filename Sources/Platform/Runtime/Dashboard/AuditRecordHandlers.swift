import Access
import AuditLog
import ClusterMap
import Daemon
import JSON
import Membership
import PlatformKit
import StorageWire

/// `GET /store/v1/audit-records`: a project's part of the audit log, or all of it for the cloud's administrators.
struct AuditRecordHandlers: Sendable {
    private let context: ServiceContext
    /// Projects take turns, and none holds up the reports about the cluster.
    private let searches: RequestQueue

    private static let path = "/v1/audit-records"
    private static let (defaultLimit, maxLimit, maxBatches) = (100, 1000, 5000)

    init(_ context: ServiceContext, threads: WorkerPool) {
        self.context = context
        searches = RequestQueue(threads, clock: .system)
    }

    var route: Route {
        let rule = Rule("store:list_audit_records") { caller, call in
            let isInProject = caller.project != nil && !caller.roles.isDisjoint(with: ["reader", "member", "manager"])
            return caller.mayRead || isInProject || Self.isAboutOwnSecrets(call)
        }
        return Route("GET", Self.path, rule) { try list($0) }
    }

    /// Everybody may see who has read their own secrets, in whichever project that is recorded.
    private static func isAboutOwnSecrets(_ call: Call) -> Bool {
        call.caller.map { $0.user.id == call.query("owner") } ?? false
    }

    func queue(for route: Route) -> RequestQueue? { route.path == Self.path ? searches : nil }

    private func list(_ call: Call) throws -> Reply {
        guard let caller = call.caller else { throw Fault.unauthorized }
        let search = try search(call, by: caller)
        let member = context.member
        do {
            // Later pages are older than the first.
            let warnings = call.query("marker") == nil ? try flush() : []
            let store = try ClusterAuditStore(context.proxy.loops[0].proxy)
            var page = try search.run(
                in: AuditArchive(store, clusterKey: member.identity.accessKey), maxBatches: Self.maxBatches)
            page.warnings += warnings
            // The reasons name nodes and their paths.
            if !caller.mayRead, !page.warnings.isEmpty { page.warnings = ["Some records may be missing."] }
            return Reply(200, page.json)
        } catch let error as CommandError {
            throw Fault(503, "The audit log cannot be read now.", detail: "\(error)")
        }
    }

    private func search(_ call: Call, by caller: Caller) throws -> AuditSearch {
        var filters: [String: String] = [:]
        for (name, value) in call.query where name != "limit" && name != "all_projects" {
            guard AuditSearch.filterNames.contains(name), filters.updateValue(value, forKey: name) == nil else {
                throw Fault.invalid("The query parameter \(name.prefix(100)) is unknown or repeated.")
            }
        }
        guard let limit = call.query("limit").map({ Int($0) }) ?? Self.defaultLimit, limit > 0 else {
            throw Fault.invalid("limit must be a positive number.")
        }
        let (wantsAll, own) = (call.isWanted("all_projects"), caller.project?.id)
        let isOwner = Self.isAboutOwnSecrets(call)
        if !wantsAll, !isOwner { filters["project"] = filters["project"] ?? own }
        guard caller.mayRead || isOwner || own != nil && !wantsAll && filters["project"] == own else {
            throw Fault.forbidden("store:list_audit_records:all_projects")
        }
        do {
            return try AuditSearch(filters, limit: min(limit, Self.maxLimit), now: context.world.clock.seconds)
        } catch { throw Fault.invalid("Invalid query: \(error).") }
    }

    private func flush() throws -> [String] {
        let (directory, member) = (context.directory, context.member)
        guard let map = member.map.map else { return [] }
        let client = ClusterClient(
            client: try NodeClient(identity: member.identity, encryption: LinkEncryption(isOn: map.encryptsLinks)),
            node: try NodeFile.read(from: directory))
        defer { client.client.close() }
        return try AuditClient(client, in: directory).flush(map.nodes).warnings
    }
}
