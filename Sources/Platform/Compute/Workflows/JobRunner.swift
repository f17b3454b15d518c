import JSON
import Logging
import PlatformClients
import PlatformKit
import SQL

/// Runs a job as a workflow. `JobRunner+Steps.swift` lists the steps of each kind.
///
/// Deleting a server cancels its other jobs without undoing them: the deletion releases all that the row records.
struct JobRunner: Sendable {
    /// Work that is safe to repeat, and gives a host at most one command. It returns what to record.
    typealias Work = @Sendable (Server) throws -> Commit?
    typealias Commit = (inout Server, Change) throws -> Void

    struct Step: Sendable {
        let name: String
        let act: Work
        let undo: Work
        /// Whether a failure is only logged, because the job has passed the point of no return.
        var isOptional = false

        init(_ name: String, _ act: @escaping Work, undo: @escaping Work = { _ in nil }) {
            (self.name, self.act, self.undo) = (name, act, undo)
        }

        var optional: Step {
            var step = self
            step.isOptional = true
            return step
        }
    }

    static let cancelled = Fault.conflict("The operation was cancelled.")
    /// For how long a step waits for a service or a host that is unavailable, and an undo.
    private static let outageLimit = 300 * Timestamp.second
    private static let undoOutageLimit = 3600 * Timestamp.second

    let context: Context
    let job: Job

    var workflow: Workflow {
        let queue = Workflow.Step(
            "queue",
            act: { attempt in
                try wait(for: "an earlier job") {
                    try context.read { try !ServerAction.isRunning(job.predecessor, in: $0) }
                }
                if job.predecessor != nil { try commit(attempt, nil) }
            },
            undo: { _ in try deleteUnfinishedImage() })
        let own = steps.map { step in
            Workflow.Step(step.name, act: { try act(step, $0) }, undo: { try undo(step, $0) })
        }
        return Workflow(id: job.id, project: job.queue, input: job.stored, steps: [queue] + own) { problem, attempt in
            try commit(attempt) { try fail(problem, &$0, $1) }
        }
    }

    /// The last step of every job.
    func finish(_ commit: @escaping @Sendable (inout Server, Change) throws -> Void = { _, _ in }) -> Step {
        Step("finish") { _ in
            { server, change in
                try requireWanted(in: change.rows)
                try commit(&server, change)
                try conclude(&server, problem: nil, change)
            }
        }
    }

    /// The last step of a job that cannot be undone. If `check` throws, the job ends as failed where it is.
    func finish(
        checking check: @escaping @Sendable (Server) throws -> Void,
        _ commit: @escaping @Sendable (inout Server, Change) throws -> Void
    ) -> Step {
        Step("finish") { server in
            var failure: Fault?
            do { try check(server) } catch let fault as Fault where !Workflow.isInterruption(fault) {
                try waitOut(fault, limit: Self.outageLimit)
                failure = fault
            }
            return { server, change in
                try commit(&server, change)
                if let failure, failure.name == Self.portDown, server.vmState != .resized {
                    server.fail(with: failure.message, at: change.now)
                }
                if failure != nil, job.kind == .liveMigrate { try updateMigration(change) { $0.status = .error } }
                try conclude(&server, problem: failure?.message, change)
            }
        }
    }

    func finish(as state: Server.State) -> Step { finish { server, _ in server.settle(as: state) } }

    /// Throws `Workflow.Wait` unless the condition holds soon.
    func wait(for reason: String, until condition: () throws -> Bool) throws {
        guard try Timestamp.poll(seconds: pollSeconds(), until: condition) else {
            throw Workflow.Wait(for: reason, maxPause: 1)
        }
    }

    /// Most steps end in a moment, so they keep their thread at first. Slow ones then only look, once a second.
    func pollSeconds() throws -> Int64 { try timeInStep() < 2 * Timestamp.second ? 3 : 0 }

    /// How long ago the previous step has ended, on whichever node.
    func timeInStep() throws -> Int64 {
        try Timestamp.now - context.read { try ServerAction.find(job.id, in: $0)?.updatedAt ?? 0 }
    }

    /// Has a host do something with the server's guest, and throws `Workflow.Wait` while it is at it.
    func order(_ method: AgentCommand.Method, on host: String?, _ argument: String = "") throws {
        try context.ask(
            host, AgentCommand(method, server: job.serverID, job: job.id, argument: argument), waiting: pollSeconds())
    }

    // MARK: Running steps

    private func load(in rows: SQLConnection) throws -> Server {
        guard let server = try Server.find(job.serverID, in: rows) else {
            throw Fault.notFound("Instance", job.serverID)
        }
        return server
    }

    private func isCancelled(_ server: Server) -> Bool { server.taskState == .deleting && job.kind != .delete }

    /// Throws if the job's request has stopped waiting for it, and has told its client that it failed.
    private func requireWanted(in rows: SQLConnection) throws {
        if let reason = try ServerAction.find(job.id, in: rows)?.problem { throw Fault.conflict(reason) }
    }

    private func act(_ step: Step, _ attempt: Workflow.Attempt) throws {
        let server = try context.read(load)
        guard !isCancelled(server) else { throw Self.cancelled }
        if job.kind == .attachPort { try context.read(requireWanted) }
        do { try commit(attempt, step.act(server)) } catch  where !Workflow.isInterruption(error) {
            try waitOut(error, limit: step.isOptional ? Self.undoOutageLimit : Self.outageLimit)
            guard step.isOptional else { throw error }
            skip(step, error)
        }
    }

    private func undo(_ step: Step, _ attempt: Workflow.Attempt) throws {
        let server = try context.read(load)
        guard !isCancelled(server) else { return }
        do { try commit(attempt, step.undo(server)) } catch  where !Workflow.isInterruption(error) {
            try waitOut(error, limit: Self.undoOutageLimit)
            skip(step, error)
        }
    }

    private func skip(_ step: Step, _ error: any Error) {
        context.logger.warning(
            "Skipping a cleanup step of a server that has failed",
            metadata: ["server": "\(job.serverID)", "step": "\(step.name)", "reason": "\(error)"])
    }

    /// Throws `Workflow.Wait` if the error is likely to pass, and the outage has not lasted too long.
    private func waitOut(_ error: any Error, limit: Int64) throws {
        guard let fault = error as? Fault, fault.status == 503, context.noteOutage(of: job.id) < limit else { return }
        throw Workflow.Wait(for: fault.message)
    }

    private func commit(_ attempt: Workflow.Attempt, _ commit: Commit?) throws {
        try attempt.complete { rows in
            let change = context.change(in: rows)
            try rows.run("UPDATE server_action SET updated_at = ? WHERE id = ?", [.integer(change.now), .text(job.id)])
            guard let commit else { return }
            var server = try load(in: rows)
            try commit(&server, change)
            try change.save(&server)
        }
    }

    // MARK: Ending

    private func conclude(_ server: inout Server, problem: String?, _ change: Change) throws {
        if server.jobID == job.id { (server.jobID, server.taskState) = (nil, nil) }
        if server.lastJobID == job.id { server.lastJobID = nil }
        if var action = try ServerAction.find(job.id, in: change.rows) {
            (action.finishedAt, action.problem, action.host) = (change.now, problem, server.host ?? action.host)
            try action.update(in: change.rows)
        }
        try change.notify("\(job.kind.names.event).\(problem == nil ? "end" : "error")", of: server)
    }

    private func fail(_ problem: String, _ server: inout Server, _ change: Change) throws {
        var (hasMoved, isUndecided) = (false, false)
        try updateMigration(change) { migration in
            hasMoved = migration.hasSwitched
            // A revert that has changed nothing can be tried again.
            isUndecided = job.kind == .revertResize && hasMoved && !isCancelled(server)
            if !isUndecided { migration.status = migration.status == .cancelling ? .cancelled : .error }
        }
        if !isCancelled(server), !isUndecided {
            if job.kind.failsServer, job.kind != .evacuate || hasMoved {
                server.fail(with: problem, at: change.now)
            }
            // Disks that a cleanup step has left, or that no step has come to, are the sweeper's.
            server.disks.update(where: { $0.state == .staged && job.staged.contains($0.volumeID) }) { $0.discard() }
            if job.migrationID != nil {
                (server.cores, server.ram, server.otherHost) = (server.flavor.vcpus, server.flavor.ram, nil)
            }
            if job.kind == .create { (server.cores, server.ram, server.host) = (0, 0, nil) }
            if let image = job.previousImage,
                server.disks.contains(where: { $0.isInGuest && job.replaced.contains($0.volumeID) })
            {
                (server.imageID, server.image) = (job.previousImageID, image)
            }
        }
        try conclude(&server, problem: problem, change)
    }

    /// Changes the job's migration, if it has one.
    func updateMigration(_ change: Change, _ body: (inout Migration) throws -> Void) throws {
        guard var migration = try job.migrationID.flatMap({ try Migration.find($0, in: change.rows) }) else { return }
        try body(&migration)
        migration.updatedAt = change.now
        try migration.update(in: change.rows)
    }
}

extension ServerDisk {
    /// Gives up a disk that the server never got, or no longer needs. A user's own volume is only detached.
    mutating func discard() { (state, deletesWithServer) = (.discarded, source != .existing) }
}
