import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Long work on a database instance, its replicas or one of its backups.
///
/// Deleting an instance cancels its operation without undoing it, because the deletion releases everything. Only a
/// backup is allowed to finish.
protocol InstanceOperation: Operation {
    var header: OperationHeader { get }
    var steps: [InstanceStep] { get }
    /// Whether another request has taken the instance over. Then nothing is undone.
    func isSuperseded(in context: Context) throws -> Bool
    /// Whether a user has given the operation up. Then it is undone.
    func isGivenUp(in context: Context) throws -> Bool
    /// Records a failure, apart from the fault that the instances get.
    func fail(_ problem: String, at now: Int, _ rows: SQLConnection) throws
}

extension InstanceOperation {
    func isSuperseded(in context: Context) throws -> Bool { try context.instance(header.instanceID).jobID != header.id }
    func isGivenUp(in context: Context) throws -> Bool { false }
    func fail(_ problem: String, at now: Int, _ rows: SQLConnection) throws {}

    func plan(in context: Context) -> OperationPlan {
        let bound = steps.filter { !$0.needsUpgrade || header.isAfterUpgrade == true }.map { bind($0, context) }
        var plan = OperationPlan(id: header.id, queue: header.queue, input: input, steps: bound) { problem, attempt in
            try attempt.complete { rows in
                try fail(problem, at: context.now, rows)
                try header.release(problem: problem, at: context.now, rows)
            }
        }
        plan.locks = Context.locks(of: header.projectID)
        plan.hasHappened = { try hasHappened($0, context) }
        return plan
    }

    private func isCancelled(in context: Context) throws -> Bool {
        try isSuperseded(in: context) || isGivenUp(in: context)
    }

    private func hasHappened(_ signal: Signal, _ context: Context) throws -> Bool {
        let cloud = context.cloud(for: header.projectID, header.requestID)
        return switch signal.kind {
        case .operation: try context.read { try !Operations.isRunning(signal.id, in: $0) }
        case .server: try cloud.compute.find(server: ServerID(signal.id))?.isBusy != true
        case .volume: try !cloud.isBusy(signal.id)
        case .guest: try isCancelled(in: context) || !cloud.isGuestBusy(context.instance(DatabaseInstanceID(signal.id)))
        case .port, .command, .lease, .node: true
        }
    }

    private func bind(_ step: InstanceStep, _ context: Context) -> Step {
        var bound = Step(step.name) { attempt in
            let work = InstanceWork(context, header, attempt)
            guard try !isCancelled(in: context) else { throw Fault.cancelled }
            try work.run(step.act, seconds: step.seconds)
            try attempt.complete { try step.commit(work, $0) }
        } undo: { attempt in
            let work = InstanceWork(context, header, attempt)
            guard try step.isAlwaysUndone || !isSuperseded(in: context) else { return }
            try work.run(step.undo, seconds: step.seconds.map { max($0, InstanceStep.usualSeconds) })
        }
        bound.onFailure = step.onFailure
        bound.skipsFailedUndo = true
        return bound
    }
}

enum InstanceOperations {
    static let all: [any InstanceOperation.Type] = [
        CreateInstance.self, DeleteInstance.self, RestartEngine.self, RebootInstance.self, StopEngine.self,
        ResizeFlavor.self, ResizeVolume.self, RebuildInstance.self, ChangeAccess.self, PromoteReplica.self,
        EjectPrimary.self, AssumeRole.self, CreateBackup.self, DeleteBackup.self, RestoreInstance.self,
    ]

    static func read(_ input: JSONValue) throws -> any InstanceOperation {
        try OperationInput.type(of: input, among: all) { $0.kind }.read(input)
    }
}

/// What every operation of the service has.
struct OperationHeader: StoredValue {
    let id: String
    let instanceID: DatabaseInstanceID
    let projectID, requestID: String
    /// The snapshot that a backup or a replica is made from.
    let snapshotID: SnapshotID
    /// Whether it began after `ringfort upgrade finish`, so that no node of release 1.0 can have to resume it.
    let isAfterUpgrade: Bool?

    init(instance: DatabaseInstanceID, project: String, _ requestID: String, _ world: World) {
        id = world.newID()
        instanceID = instance
        projectID = project
        self.requestID = requestID
        snapshotID = SnapshotID(world.newID())
        isAfterUpgrade = world.isUpgradeFinished() ? true : nil
    }

    init(for instance: Instance, _ requestID: String, _ world: World) {
        self.init(instance: instance.id, project: instance.projectID, requestID, world)
    }

    /// Whose turn it takes. A project has two queues, and so half of the threads at most.
    var queue: String { "\(projectID) \((instanceID.text.utf8.first ?? 0) % 2)" }

    /// All instances that the operation holds.
    func members(in rows: SQLConnection) throws -> [Instance] {
        try Instance.all(where: "job_id = ? ORDER BY created_at, id", [id.sql], in: rows)
    }

    /// Lets go of them.
    func release(problem: String?, at now: Int, _ rows: SQLConnection) throws {
        for var member in try members(in: rows) {
            // It has been restored from that backup, or never will be.
            if member.task == .build || member.task == .restore { member.backupID = nil }
            member.task = nil
            member.jobID = nil
            member.reservedRAM = 0
            member.reservedSize = 0
            if let problem {
                member.note(fault: problem, at: now)
            } else if member.isUnsettled {
                member.note(fault: "The database has not taken its new role yet.", at: now)
            }
            if member.hasFailed {
                member.replicaOf = nil
                member.configurationID = nil
                member.serverGroup = nil
                member.serverID = nil
                member.addresses = []
                member.endpoint = nil
                member.publicAddress = nil
            }
            try member.save(at: now, in: rows)
        }
    }
}
