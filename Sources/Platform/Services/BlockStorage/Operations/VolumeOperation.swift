import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Long work on a volume, a snapshot or a backup: one step that is safe to repeat, and one transaction that records it.
///
/// The resources that it holds have its id as their `jobID`. One whose `jobID` has changed has been reset or deleted by
/// an administrator, and is left alone.
protocol VolumeOperation: Operation {
    typealias Commit = (Change) throws -> Void

    static var subject: OperationSubject { get }
    var header: OperationHeader { get }
    /// All that it reads or writes. It runs on a node that reaches them.
    var disks: [Disk] { get }
    /// Whether it moves data even if all its disks are in one storage policy.
    var copiesData: Bool { get }
    /// The one that it reads or writes, unless that is this store.
    var backupTarget: String? { get }
    /// The locks of what it changes besides its own resource.
    var otherLocks: [String] { get }

    /// Does the work, and returns what records it.
    func perform(_ work: DiskWork) throws -> Commit
    /// Takes back what `perform` has done in another service.
    func undo(_ context: Context, problem: String?) throws
    /// Records a failure in the resources that it holds, and discards what it has made.
    func fail(_ problem: String, _ change: Change) throws
    /// Lets go of all else that it has used, after a success or a failure.
    func release(_ change: Change) throws
    func laterSteps(_ context: Context) -> [Step]
}

extension VolumeOperation {
    var disks: [Disk] { [] }
    var copiesData: Bool { false }
    var backupTarget: String? { nil }
    var otherLocks: [String] { [] }
    func undo(_ context: Context, problem: String?) throws {}
    func release(_ change: Change) throws {}
    func laterSteps(_ context: Context) -> [Step] { [] }

    func plan(in context: Context) -> OperationPlan {
        let step = Step(Self.kind) { attempt in
            try DiskWork.translatingErrors {
                let work = try DiskWork(context, header, subject: Self.subject, locks: locks, attempt)
                // Waits for the right node before anything is done.
                for disk in disks { _ = try work.driver(disk) }
                let commit = try perform(work)
                try attempt.complete { rows in
                    try lockVolumeOfSnapshot(in: rows)
                    let change = context.change(in: rows)
                    try commit(change)
                    try release(change)
                }
            }
        } undo: { attempt in
            try undo(context, problem: attempt.problem)
        }
        var plan = OperationPlan(id: header.id, queue: queue, input: input, steps: [step] + laterSteps(context)) {
            problem, attempt in
            try attempt.complete { rows in
                try lockVolumeOfSnapshot(in: rows)
                let change = context.change(in: rows)
                try fail(problem, change)
                try release(change)
                if problem != Fault.cancelled.message { try Message.add(problem, about: Self.self, header, change) }
            }
        }
        plan.hasHappened = { try context.hasHappened($0) }
        plan.locks = locks
        plan.endSignals = [Signal(.volume, header.resourceID)]
        return plan
    }

    private var locks: [String] { (["\(Self.subject.table) \(header.resourceID)"] + otherLocks).sorted() }

    /// The input of a snapshot's operation does not name the volume, whose lock covers the snapshot.
    private func lockVolumeOfSnapshot(in rows: SQLConnection) throws {
        guard Self.subject.table == Snapshot.table,
            let snapshot = try Snapshot.find(SnapshotID(header.resourceID), in: rows)
        else {
            return
        }
        try rows.lock(snapshot.lock)
    }

    private var queue: String {
        if let backupTarget { return "\(VolumeOperations.targetPrefix)\(backupTarget) \(header.projectID)" }
        let copies = copiesData || disks.contains { $0.backend.driver == .file || !$0.canShareBlocks(with: disks[0]) }
        return (copies ? VolumeOperations.copyingPrefix : "") + header.projectID
    }
}

enum VolumeOperations {
    /// Marks the queues of operations that copy data. They have threads of their own, so snapshots and clones never
    /// wait for them.
    static let copyingPrefix = "copying "
    /// The same for those at a backup target, whose name follows. One that hangs thus holds up no other work.
    static let targetPrefix = "target "

    static let all: [any VolumeOperation.Type] = [
        CreateVolume.self, DeleteVolume.self, ExtendVolume.self, RetypeVolume.self, RevertVolume.self,
        RestoreVolume.self, UploadVolume.self, CreateSnapshot.self, DeleteSnapshot.self, CreateBackup.self,
        ImportBackup.self, DeleteBackup.self, UploadServerBackup.self, VerifyServerBackup.self, FetchServerBackup.self,
        RewindDisks.self, RestoreDisks.self, DeleteRestorePoint.self, ReimageVolume.self,
    ]

    static func read(_ input: JSONValue) throws -> any VolumeOperation {
        try OperationInput.type(of: input, among: all) { $0.kind }.read(input)
    }
}

/// What an operation is for, as a message about its failure names it.
struct OperationSubject {
    let table: String
    let resourceType: String
    let action: String

    static func volume(_ action: String) -> Self { Self(table: Volume.table, resourceType: "VOLUME", action: action) }

    static func snapshot(_ action: String) -> Self {
        Self(table: Snapshot.table, resourceType: "VOLUME_SNAPSHOT", action: action)
    }

    static func backup(_ action: String) -> Self {
        Self(table: Backup.table, resourceType: "VOLUME_BACKUP", action: action)
    }
}

/// What every operation of the service has.
struct OperationHeader: StoredValue {
    let id: String
    let projectID: String
    let requestID: String
    /// The volume, snapshot or backup that it is for.
    let resourceID: String

    /// Without a call, the service itself has begun it.
    init(for resource: some Resource, _ call: Call?, _ change: Change) {
        id = change.newID()
        projectID = resource.projectID
        requestID = call?.id ?? ""
        resourceID = resource.id.description
    }

    /// The resource with this id, or else the operation's own, if the operation still holds it.
    func held<Item: Resource>(_ type: Item.Type, _ other: Item.ID? = nil, in rows: SQLConnection) throws -> Item? {
        try Item.find(other ?? Item.ID(resourceID), in: rows).flatMap { $0.jobID == id ? $0 : nil }
    }

    /// The resource that the operation is for. Throws if it has been superseded.
    func subject<Item: Resource>(_ type: Item.Type, in rows: SQLConnection) throws -> Item {
        guard let item = try held(type, in: rows) else { throw Fault.cancelled }
        return item
    }

    /// Gives the volume a new disk, which until now has left the old one untouched.
    func replaceDisk(with disk: Disk, _ change: Change) throws -> Volume {
        var volume = try subject(Volume.self, in: change.rows)
        try change.discard(volume.disk)
        volume.disk = disk
        return volume
    }

    /// Without a status, the volume gets the one that its attachments imply.
    func failVolume(as status: Volume.Status?, _ change: Change, _ edit: (inout Volume) -> Void = { _ in }) throws {
        guard var volume = try held(Volume.self, in: change.rows) else { return }
        try volume.settle(as: status, in: change.rows)
        edit(&volume)
        try change.save(volume, event: "update.end")
    }

    /// Ends the operation's hold on all snapshots.
    func settleSnapshots(as status: Snapshot.Status, _ change: Change) throws {
        for var snapshot in try Snapshot.all(where: "job_id = ?", [.text(id)], in: change.rows) {
            snapshot.settle(as: status)
            try change.save(snapshot)
        }
    }
}
