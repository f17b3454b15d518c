import Hypervisor
import JSON
import ServiceAPI
import PlatformKit
import SQL

/// The steps that several operations share. This file has those for the guest, and how an operation ends.
struct ServerSteps: Sendable {
    typealias Work = ServerStep.Work
    typealias Commit = ServerStep.Commit
    typealias Recording = @Sendable (inout Server, Change) throws -> Void

    /// A cleanup is worth waiting longer for than a step that can be undone.
    private static let cleanupOutageLimit = Duration.seconds(3600)

    let context: Context
    let header: OperationHeader
    let names: OperationNames
    /// For the cleanup after a failure: what has failed.
    var problem: String?

    var resources: ServerResources { ServerResources(context: context, header) }

    // MARK: The guest

    /// Has a host do something with the server's guest, and throws `Wait` while it is at it.
    func order(_ change: GuestChange, on host: String?) throws {
        try context.ask(host, .change(change, of: header.serverID, job: header.id))
    }

    /// Work that gives the server's host a command.
    func ordering(_ change: GuestChange) -> Work {
        { server in
            try order(change, on: server.host)
            return nil
        }
    }

    func command(_ change: GuestChange) -> ServerStep { ServerStep(change.name, ordering(change)) }

    var powerOn: ServerStep { command(.start) }

    /// Starts a guest that a failure removes again.
    var boot: ServerStep { ServerStep("boot", ordering(.start), undo: ordering(.remove)) }

    /// Stops a guest that a failure starts again.
    var shutDown: ServerStep {
        ServerStep("shut down", ordering(.shutDown)) { server in
            try header.stateBefore == .active ? ordering(.start)(server) : nil
        }
    }

    var leaveHost: ServerStep { ServerStep("leave host", { try leave($0.host) }) }
    var leaveOtherHost: ServerStep { ServerStep("leave other host", { try leave($0.otherHost) }) }

    /// A host that has just returned can still have a guest of this server from before an evacuation. Starting the server
    /// there would keep that guest, with its fenced disks, or restore its saved memory.
    func removeStaleGuest(on host: @escaping @Sendable (Server) -> String?) -> ServerStep {
        ServerStep("remove stale guest") { server in
            if let host = host(server) { try order(.remove, on: host) }
            return nil
        }
    }

    /// Removes the guest from a host. One that is down does that by itself when it returns.
    func leave(_ host: String?) throws -> Commit? {
        do { try order(.remove, on: host) } catch let fault as Fault where fault == Context.hostDown {}
        return nil
    }

    /// `nil` if the host has no such guest.
    func powerState(on host: String?) throws -> PowerState? {
        try context.ask(host, .call(.status, on: header.serverID)).string.flatMap(PowerState.init)
    }

    // MARK: Ending

    /// The last step of every operation. What the others have done stands, so it is retried until it is recorded.
    func finish(_ commit: @escaping Recording = { _, _ in }) -> ServerStep {
        let step = ServerStep(
            "finish",
            recording: { server, change in
                try commit(&server, change)
                try conclude(&server, problem: nil, change)
            })
        return step.failing(.retry)
    }

    func finish(as state: Server.State) -> ServerStep { finish { server, _ in server.settle(as: state) } }

    /// The last step of an operation that cannot be undone. If `check` throws, it ends as failed where it is.
    func finish(
        checking check: @escaping @Sendable (Server) throws -> Void, _ commit: @escaping Recording,
        onFailure: @escaping @Sendable (Change) throws -> Void = { _ in }
    ) -> ServerStep {
        var step = finish(commit)
        step.act = { [act = step.act] server in
            try check(server)
            return try act(server)
        }
        step.recover = { fault in
            { server, change in
                try commit(&server, change)
                if fault.code == Self.portDown, server.vmState != .resized {
                    server.fail(with: fault.message, at: change.now)
                }
                try onFailure(change)
                try conclude(&server, problem: fault.message, change)
            }
        }
        return step
    }

    func conclude(_ server: inout Server, problem: String?, _ change: Change) throws {
        if server.jobID == header.id {
            server.jobID = nil
            server.taskState = nil
        }
        if server.lastJobID == header.id { server.lastJobID = nil }
        if var action = try ServerAction.find(header.id, in: change.rows) {
            action.finishedAt = change.now
            action.problem = problem
            action.host = server.host ?? action.host
            try action.update(in: change.rows)
        }
        try change.notify("\(names.event).\(problem == nil ? "end" : "error")", of: server)
    }

    // MARK: For the engine

    func isCancelled(_ server: Server) -> Bool { server.taskState == .deleting && names.task != .deleting }

    func bind(_ step: ServerStep) -> Step {
        var bound = Step(step.name) { attempt in
            try act(step, attempt)
        } undo: { attempt in
            let server = try context.read(load)
            if !isCancelled(server) { try complete(attempt, with: step.undo(server)) }
        }
        bound.onFailure = step.onFailure
        bound.skipsFailedUndo = !step.needsUndo
        if step.onFailure == .skip { bound.outageLimit = Self.cleanupOutageLimit }
        return bound
    }

    private func act(_ step: ServerStep, _ attempt: Attempt) throws {
        let server = try context.read(load)
        guard !isCancelled(server) else { throw Fault.cancelled }
        guard let recover = step.recover else { return try complete(attempt, with: step.act(server)) }
        let commit: Commit?
        do {
            commit = try attempt.enforcingDeadlines(outageLimit: Step.usualOutageLimit) { try step.act(server) }
        } catch let fault as Fault where !fault.isInterruption {
            commit = recover(fault)
        }
        try complete(attempt, with: commit)
    }

    func complete(_ attempt: Attempt, with commit: Commit?) throws {
        try attempt.complete { rows in
            let change = context.change(in: rows)
            try rows.run(
                "UPDATE server_action SET updated_at = ? WHERE id = ?", [.integer(change.now), .text(header.id)])
            guard let commit else { return }
            var server = try load(in: rows)
            try commit(&server, change)
            try change.save(&server)
        }
    }

    func hasHappened(_ signal: Signal) throws -> Bool {
        if signal.kind == .operation { return try context.read { try !ServerAction.isRunning(signal.id, in: $0) } }
        let server = try context.read(load)
        guard !isCancelled(server) else { return true }
        switch signal.kind {
        case .volume: return try !resources.isBusy(volume: signal.id)
        case .port:
            let isWithdrawn = try context.read { try ServerAction.find(header.id, in: $0)?.problem != nil }
            return try isWithdrawn || firstPortDown(among: [PortID(signal.id)], of: server) == nil
        case .command: return try !context.isRunning(command: signal)
        case .operation, .server, .lease, .node, .guest: return true
        }
    }

    func load(in rows: SQLConnection) throws -> Server {
        guard let server = try Server.find(header.serverID, in: rows) else {
            throw Fault.notFound("Instance", header.serverID)
        }
        return server
    }
}
