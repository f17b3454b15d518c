import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Long work on a server. The operations of one server run one after the other.
///
/// Deleting a server cancels its other operations without undoing them: the deletion releases all that the row records.
protocol ServerOperation: Operation {
    static var names: OperationNames { get }
    var header: OperationHeader { get set }

    /// When a step fails, it and those before it are undone, last first.
    func steps(_ common: ServerSteps) -> [ServerStep]
    /// Removes what the request itself has made in other services. It is the last undo, and runs after a cancellation too.
    func cleanUp(_ server: Server, _ common: ServerSteps) throws -> ServerStep.Commit?
    /// Records a failure once the steps are undone. Without it, the server is as it was.
    func fail(_ problem: String, _ server: inout Server, _ change: Change) throws
    /// The same for a server that is being deleted.
    func abandon(_ change: Change) throws
    /// Whether a step that waits should look again, although its signal has not come.
    func endsWaiting(_ common: ServerSteps) throws -> Bool
}

extension ServerOperation {
    func cleanUp(_ server: Server, _ common: ServerSteps) throws -> ServerStep.Commit? { nil }
    func fail(_ problem: String, _ server: inout Server, _ change: Change) throws {}
    func abandon(_ change: Change) throws {}
    func endsWaiting(_ common: ServerSteps) throws -> Bool { false }

    func plan(in context: Context) -> OperationPlan {
        let common = ServerSteps(context: context, header: header, names: Self.names)
        @Sendable func awaitPredecessor() throws {
            guard let predecessor = header.predecessor,
                try context.read({ try ServerAction.isRunning(predecessor, in: $0) })
            else { return }
            throw Wait(for: "an earlier operation", until: Signal(.operation, predecessor))
        }
        var queue = Step("queue") { attempt in
            try awaitPredecessor()
            if header.predecessor != nil { try common.complete(attempt, with: nil) }
        } undo: { attempt in
            // The next operation waits only for this one, so even a failure must not end before its turn.
            try awaitPredecessor()
            var common = common
            common.problem = attempt.problem
            try common.complete(attempt, with: cleanUp(context.read(common.load), common))
        }
        queue.skipsFailedUndo = true
        let own = steps(common)
        if own.allSatisfy({ $0.onFailure == .retry }) { queue.onFailure = .retry }
        let all = [queue] + own.map { common.bind($0) }
        var plan = OperationPlan(id: header.id, queue: header.queue, input: input, steps: all) { problem, attempt in
            try common.complete(attempt) { server, change in
                try common.isCancelled(server) ? abandon(change) : fail(problem, &server, change)
                try common.conclude(&server, problem: problem, change)
            }
        }
        plan.hasHappened = { try common.hasHappened($0) || endsWaiting(common) }
        plan.locks = [Lock.server(header.serverID).name]
        plan.endSignals = [Signal(.server, header.serverID.text)]
        return plan
    }
}

enum ServerOperations {
    static let all: [any ServerOperation.Type] = [
        CreateServer.self, DeleteServer.self, StartServer.self, StopServer.self, RebootServer.self,
        HardRebootServer.self, PauseServer.self, UnpauseServer.self, SuspendServer.self, ResumeServer.self,
        RebuildServer.self, RescueServer.self, UnrescueServer.self, ShelveServer.self, UnshelveServer.self,
        SnapshotServer.self, BackUpServer.self, ResizeServer.self, MigrateServer.self, ConfirmResize.self,
        RevertResize.self, LiveMigrateServer.self, EvacuateServer.self, AttachVolume.self, DetachVolume.self,
        ExtendVolume.self, AttachPort.self, DetachPort.self, TakeServerSnapshot.self, TakeServerBackup.self,
        RollBackServer.self, GrowRootDisk.self,
    ]

    static func read(_ input: JSONValue) throws -> any ServerOperation {
        try OperationInput.type(of: input, among: all) { $0.kind }.read(input)
    }
}

/// An operation that needs nothing but its server.
protocol PlainOperation: ServerOperation {
    init(header: OperationHeader)
}

/// What Nova calls an operation.
struct OperationNames: Sendable {
    /// The server's task state meanwhile.
    let task: Server.Task?
    /// In the server's history, and its event there.
    let action, step: String
    /// In notifications.
    let event: String

    /// For those that follow Nova's usual pattern.
    static func plain(_ name: String, task: Server.Task) -> OperationNames {
        OperationNames(task: task, action: name, step: "compute_\(name)_instance", event: name)
    }
}

/// What every operation of the service has.
struct OperationHeader: StoredValue {
    let id: String
    let serverID: ServerID
    let projectID, userID, requestID: String
    let isByAdmin: Bool
    /// The server's state when the operation was requested.
    let stateBefore: Server.State
    /// The operation that must finish first.
    var predecessor: String?

    init(for server: Server, _ call: Call, _ change: Change) {
        id = change.newID()
        serverID = server.id
        projectID = server.projectID
        userID = call.userID
        requestID = call.id
        isByAdmin = call.isAdmin
        stateBefore = server.vmState
    }

    /// The user in the server's project, so that other services apply their own rules and quotas.
    var caller: Caller { .member(userID, of: projectID, isAdmin: isByAdmin) }

    /// Whose turn it takes. A project has two queues, and so half of the threads at most.
    var queue: String { "\(projectID) \((serverID.text.utf8.first ?? 0) % 2)" }

    /// A stopped server stays so when it is rebuilt or moved.
    var resumedState: Server.State { stateBefore == .stopped ? .stopped : .active }
}
