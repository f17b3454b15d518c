import JSON
import Logging
import PlatformKit
import SQL

/// Runs a job as a workflow. `JobRunner+Steps.swift` lists the steps of each kind.
///
/// A step looks at what is there before it acts, and throws `Pending` until it is done. Deleting an instance cancels
/// its job without undoing it, because the deletion releases everything; only a backup is allowed to finish.
struct JobRunner: Sendable {
    struct Step: Sendable {
        typealias Work = @Sendable () throws -> Void

        let name: String
        /// In seconds.
        var timeout = 900
        /// Whether the job goes on after a failure.
        var isOptional = false
        let act: Work
        var undo: Work = {}
        /// Changes rows in the transaction that ends the step.
        var commit: @Sendable (SQLConnection) throws -> Void = { _ in }

        init(_ name: String, timeout: Int = 900, _ act: @escaping Work = {}, undo: @escaping Work = {}) {
            (self.name, self.timeout, self.act, self.undo) = (name, timeout, act, undo)
        }

        var optional: Step {
            var step = self
            step.isOptional = true
            return step
        }

        func then(_ commit: @escaping @Sendable (SQLConnection) throws -> Void) -> Step {
            var step = self
            step.commit = commit
            return step
        }
    }

    private static let cancelled = Fault.conflict("The operation was cancelled.")

    let context: Context
    let job: Job

    /// Starts the jobs whose wait is over or whose node has died.
    static func resumeAll(_ context: Context) throws {
        try context.workflows.resume {
            JobRunner(context: context, job: try ValueDecoder.decode(Job.self, from: $0, named: "job")).workflow
        }
    }

    var workflow: Workflow {
        let own = steps.map { step in
            Workflow.Step(step.name, act: { try act(step, $0) }, undo: { try undo(step, $0) })
        }
        return Workflow(id: job.id, project: job.queue, input: job.stored, steps: own) { problem, attempt in
            try attempt.complete { try fail(problem, $0) }
        }
    }

    var cloud: Cloud { context.cloud(for: job.projectID, job.requestID) }
    /// All that a step writes before its end goes through this.
    var fence: Fence { Fence(context, job: job) }

    /// The job's instance, or another one, as it is now.
    func instance(_ id: String? = nil) throws -> Instance {
        try context.read { try Instance.require(id ?? job.instanceID, in: $0) }
    }

    /// All instances that the job holds.
    func members(in rows: SQLConnection) throws -> [Instance] {
        try Instance.all(where: "job_id = ? ORDER BY created_at, id", [.text(job.id)], in: rows)
    }

    func guest(_ instance: Instance) throws -> Guest {
        try fence.requireHeld()
        return try Guest(instance, context, job.requestID)
    }

    /// Changes the job's instance, and publishes an event about the result.
    func change(event: String? = nil, in rows: SQLConnection, _ body: (inout Instance) -> Void) throws {
        var instance = try Instance.require(job.instanceID, in: rows)
        body(&instance)
        try instance.save(in: rows)
        if let event { try context.notify("instance.\(event)", instance.notification(in: rows), in: rows) }
    }

    /// The last step of a job.
    func finish(_ commit: @escaping @Sendable (SQLConnection) throws -> Void = { _ in }) -> Step {
        Step("finish").then { rows in
            try commit(rows)
            try release(problem: nil, rows)
        }
    }

    // MARK: Running steps

    private func isSuperseded() throws -> Bool {
        try job.backupID == nil && instance().jobID != job.id
    }

    private func act(_ step: Step, _ attempt: Workflow.Attempt) throws {
        guard try !isSuperseded(), try job.kind != .create || !instance().isCancelled else { throw Self.cancelled }
        do { try run(step.act, step.name, step.timeout, attempt) } catch {
            guard step.isOptional, !Workflow.isInterruption(error) else { throw error }
            skip(step, error)
        }
        try attempt.complete(step.commit)
    }

    private func undo(_ step: Step, _ attempt: Workflow.Attempt) throws {
        // Only the job knows its snapshot.
        guard try step.name == "snapshot" || !isSuperseded() else { return }
        do { try run(step.undo, "undo \(step.name)", max(900, step.timeout), attempt) } catch {
            guard !Workflow.isInterruption(error) else { throw error }
            skip(step, error)
        }
    }

    private func skip(_ step: Step, _ error: any Error) {
        context.logger.warning(
            "Skipping a step of a database job that has failed",
            metadata: ["instance": "\(job.instanceID)", "step": "\(step.name)", "reason": "\(error)"])
    }

    /// Most steps end in a moment, so they keep their thread at first. Slow ones then only look, once a second.
    private func run(_ work: Step.Work, _ name: String, _ timeout: Int, _ attempt: Workflow.Attempt) throws {
        let timer = "\(job.id) \(name)"
        var reason = ""
        let isDone = try Time.poll(milliseconds: context.seconds(since: timer) < 2 ? 4000 : 0) {
            guard attempt.goesOn() else { throw Fault.ending }
            try fence.requireHeld()
            do { try work() } catch let pending as Pending {
                reason = pending.reason
                return false
            } catch let fault as Fault {
                // A service or a guest that is unavailable or busy.
                guard fault != .ending, [422, 503].contains(fault.status) else { throw fault }
                reason = "the instance: \(fault.message.dropLast(fault.message.hasSuffix(".") ? 1 : 0))"
                return false
            }
            return true
        }
        guard !isDone else { return context.resetTimer(timer) }
        guard context.seconds(since: timer) < timeout else { throw Fault(504, "Timed out waiting for \(reason).") }
        throw Workflow.Wait(for: reason, maxPause: 1)
    }

    // MARK: Ending

    private func release(problem: String?, _ rows: SQLConnection) throws {
        for var member in try members(in: rows) {
            (member.task, member.jobID, member.reservedRAM, member.reservedSize) = (nil, nil, 0, 0)
            if let problem {
                member.note(fault: problem)
            } else if member.needsRole {
                member.note(fault: "The database has not taken its new role yet.")
            }
            if job.kind == .create { member.backupID = nil }
            if member.hasFailed {
                (member.replicaOf, member.configurationID, member.serverGroup) = (nil, nil, nil)
                (member.serverID, member.addresses, member.publicAddress) = (nil, [], nil)
            }
            try member.save(in: rows)
        }
    }

    private func fail(_ problem: String, _ rows: SQLConnection) throws {
        if var backup = try Backup.find(job.backupID ?? "", in: rows) {
            (backup.status, backup.fault) = (job.kind == .backup ? .failed : .deleteFailed, problem)
            backup.updatedAt = Time.now
            try backup.update(in: rows)
        }
        try release(problem: problem, rows)
    }
}
