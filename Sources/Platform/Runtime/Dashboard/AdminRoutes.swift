import Access
import CloudCommands
import ClusterCommands
import Daemon
import JSON
import PlatformKit
import Synchronization

/// The routes of `/store` through which administrators' commands work from another machine.
final class AdminRoutes: Sendable {
    private let data: String
    /// Their own threads, so that they do not hold up the dashboard.
    private let queue: RequestQueue
    private let isBusyWithLongRequest = Atomic(false)
    private let isStopping = Atomic(false)

    private static var requests: [any AdminRequest.Type] { clusterRequests }

    init(_ context: ServiceContext, parts: Parts) throws {
        data = context.directory.path
        let threads = try parts.start("admin requests", pool: WorkerPool(named: "admin", threads: 4))
        queue = RequestQueue(threads, clock: .system)
        try parts.onStop("long admin requests") { [self] in isStopping.store(true, ordering: .relaxed) }
    }

    var routes: [Route] { Self.requests.map { route(for: $0) } }

    func queue(for route: Route) -> RequestQueue? {
        Self.requests.contains { $0.route.path == route.path } ? queue : nil
    }

    private func route<Request: AdminRequest>(for _: Request.Type) -> Route {
        Route(Request.route.method, Request.route.path, Rule(Request.route.action)) { [self] call in
            let request = try Request.decode(parameters: call.parameters, query: call.query, body: call.body)
            return Reply(200, try run(request, for: call).stored, headers: [("Cache-Control", "no-store")])
        }
    }

    private func run<Request: AdminRequest>(_ request: Request, for call: Call) throws -> Request.Response {
        guard let caller = call.caller else { throw Fault.unauthorized }
        let route = Request.route
        if route.isLong, isBusyWithLongRequest.exchange(true, ordering: .relaxed) {
            throw Fault.conflict("This node is still running an earlier request of this kind. Try again later.")
        }
        defer { if route.isLong { isBusyWithLongRequest.store(false, ordering: .relaxed) } }
        let deadline = ContinuousClock.now + route.timeout
        let sender = AdminNode.Caller(credential: caller.trust == nil ? caller.credential : nil)
        let node = AdminNode(data: data, caller: sender) { [self] in
            isStopping.load(ordering: .relaxed) || ContinuousClock.now > deadline
        }
        if let values = request.auditedValues { call.noteChanges(values) }
        let project = request.auditedAccount(on: node).map(AuditRecord.project(of:))
        for subject in request.auditedSubjects {
            call.noteTarget(AuditTarget(type: subject.type, id: subject.id, project: project))
        }
        if let project { call.noteTarget(AuditTarget(type: "project", id: project, project: project)) }
        do { return try request.run(on: node) } catch let error as CommandError {
            throw Fault.conflict(error.description)
        }
    }
}
