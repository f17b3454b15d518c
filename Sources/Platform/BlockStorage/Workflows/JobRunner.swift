import Daemon
import DiskImages
import Glibc
import JSON
import PlatformClients
import PlatformKit
import SQL
import VirtualDisk
import VolumeBackups

/// Runs a job as a workflow step: work that is safe to repeat, then one transaction that records its result.
/// An extension has a second step, which notifies the volume's server.
struct JobRunner: Sendable {
    let context: Context
    let job: Job

    /// Records the result of the work.
    typealias Commit = (Change) throws -> Void

    /// An administrator has reset or deleted the resource meanwhile.
    private static let superseded = Fault.conflict("The operation was cancelled.")

    var workflow: Workflow {
        let step = Workflow.Step(job.kind.rawValue, act: { try run($0) }, undo: { _ in try undo() })
        let notification = Workflow.Step("notify server", act: { _ in try waitingOutOutages(notifyServer) })
        let steps = job.kind == .extend ? [step, notification] : [step]
        return Workflow(id: job.id, project: job.queue, input: job.stored, steps: steps) { problem, attempt in
            try attempt.complete { try fail(problem, context.change(in: $0)) }
        }
    }

    /// The image service, for work that the request's token has been checked for.
    var images: ImageClient {
        ImageClient(context.configuration.images, as: .service("cinder", in: job.projectID), requestID: job.requestID)
    }

    /// Leaves a file on another node to that node, unless it has been down for as long as jobs wait.
    func driver(_ disk: Disk) throws -> any VolumeDriver {
        do { return try context.backends.driver(for: disk.backend) } catch let wait as Workflow.Wait {
            let silence = try context.read { rows in
                let service = try HostService.find("file \(disk.backend.node ?? "")", in: rows)
                return context.change(in: rows).now - (service?.updatedAt ?? 0)
            }
            guard silence < Outages.limit * 1_000_000 else {
                throw Fault.conflict("The node that has the file is down.")
            }
            throw wait
        }
    }

    /// A part of the job's input that its kind needs.
    func required<Value>(_ value: Value?) throws -> Value {
        guard let value else { throw Fault(500, "The job is incomplete.", detail: job.stored.text) }
        return value
    }

    /// The resource with this id, if the job still holds it.
    func held<Item: Resource>(_ type: Item.Type, _ id: String?, in rows: SQLConnection) throws -> Item? {
        try id.flatMap { try Item.find($0, in: rows) }.flatMap { $0.jobID == job.id ? $0 : nil }
    }

    /// The resource that the job is for. Throws if the job has been superseded.
    func subject<Item: Resource>(_ type: Item.Type, in rows: SQLConnection) throws -> Item {
        guard let item = try held(type, job.resourceID, in: rows) else { throw Self.superseded }
        return item
    }

    private func run(_ attempt: Workflow.Attempt) throws {
        var reported: UInt64 = 0
        let progress: Progress = { fraction in
            guard attempt.goesOn() else { throw Fault.ending }
            let now = MonotonicClock.system.nanoseconds
            guard reported == 0 || now - reported > 1_000_000_000 else { return }
            reported = now
            try report(fraction)
        }
        try waitingOutOutages {
            try progress(0)
            // Wait for the right node before anything is done.
            for disk in [job.disk, job.snapshot, job.target] { _ = try disk.map(driver) }
            let commit = try work(progress)
            try attempt.complete { rows in
                let change = context.change(in: rows)
                try commit(change)
                try release(change)
            }
        }
    }

    private func waitingOutOutages(_ body: () throws -> Void) throws {
        do { try body() } catch  where !Workflow.isInterruption(error) {
            guard Outages.isOne(error), context.outages.tolerate(job: job.id, now: context.configuration.clock.seconds)
            else { throw Self.fault(error) }
            throw Workflow.Wait(for: Self.fault(error).message)
        }
    }

    private func work(_ progress: @escaping Progress) throws -> Commit {
        if job.isSnapshotTemporary || job.kind == .createSnapshot {
            let (disk, snapshot) = (try required(job.disk), try required(job.snapshot))
            try driver(disk).snapshot(disk.id, as: snapshot.id, progress: progress)
        }
        switch job.kind {
        case .createVolume, .retype, .revert, .restore: return try replaceDisk(progress)
        case .deleteVolume: return try deleteVolume()
        case .extend: return try extend()
        case .upload: return try upload(progress)
        case .createSnapshot: return finishSnapshot
        case .deleteSnapshot: return try deleteSnapshot()
        case .createBackup: return try createBackup(progress)
        case .importBackup: return try importBackup()
        case .deleteBackup: return try deleteBackup(progress)
        }
    }

    /// Throws if the job has been superseded, and shows how far a backup or a restore has come.
    private func report(_ fraction: Double) throws {
        let table = ["VOLUME_SNAPSHOT": Snapshot.table, "VOLUME_BACKUP": Backup.table][job.kind.subject.type]
        let isHeld = try context.read { rows in
            try rows.row(
                "SELECT 1 FROM \(table ?? Volume.table) WHERE id = ? AND job_id = ?",
                [.text(job.resourceID), .text(job.id)])
                != nil
        }
        guard isHeld else { throw Self.superseded }
        guard fraction > 0, job.backupID != nil else { return }
        try context.write { change in
            guard var backup = try held(Backup.self, job.backupID, in: change.rows) else { return }
            backup.percent = Int(fraction * 100)
            try change.save(backup)
        }
    }

    // MARK: Ending

    /// Lets go of what the job has held besides its subject.
    private func release(_ change: Change) throws {
        if job.isSnapshotTemporary { try change.discard(job.snapshot, isSnapshot: true) }
        if job.kind == .createVolume, job.imageID != nil { try discardConversion(change) }
        try change.rows.run("DELETE FROM archive_lock WHERE job_id = ?", [.text(job.id)])
        if var volume = try held(Volume.self, job.volumeID, in: change.rows) {
            try volume.settle(in: change.rows)
            try change.save(volume)
        }
        if var snapshot = try held(Snapshot.self, job.snapshotID, in: change.rows) {
            snapshot.settle(as: .available)
            try change.save(snapshot)
        }
        if var backup = try held(Backup.self, job.backupID, in: change.rows), backup.status == .restoring {
            backup.settle(as: .available)
            try change.save(backup, event: "restore.end")
        }
    }

    private func undo() throws {
        if job.kind == .upload { try images.delete(required(job.imageID)) }
    }

    private func fail(_ problem: String, _ change: Change) throws {
        try change.discard(job.target)
        if job.kind == .createSnapshot { try change.discard(job.snapshot, isSnapshot: true) }
        let isDeletion = [.deleteVolume, .deleteSnapshot, .deleteBackup].contains(job.kind)
        for var snapshot in try Snapshot.all(where: "job_id = ?", [.text(job.id)], in: change.rows)
        where snapshot.id != job.snapshotID {
            snapshot.settle(as: isDeletion ? .errorDeleting : .error)
            try change.save(snapshot)
        }
        if var backup = try held(Backup.self, job.resourceID, in: change.rows) {
            backup.settle(as: isDeletion ? .errorDeleting : .error)
            backup.failReason = problem
            // An administrator can get rid of a backup whose target is gone for good.
            try job.isForced ? backup.delete(in: change.rows) : change.save(backup)
            if job.isForced { try change.notify("delete.end", of: backup) }
        }
        if var volume = try held(Volume.self, job.resourceID, in: change.rows) {
            let statuses: [Job.Kind: Volume.Status] = [
                .createVolume: .error, .deleteVolume: .errorDeleting, .extend: .errorExtending, .revert: .error,
                .restore: .errorRestoring,
            ]
            try volume.settle(as: statuses[job.kind], in: change.rows)
            if job.kind == .retype { volume.migrationStatus = "error" }
            try change.save(volume, event: "update.end")
        }
        try release(change)
        if problem != Self.superseded.message { try Message.add(problem, about: job, change) }
    }

    /// What the user is told about an error. Details that name this machine go to the log alone.
    static func fault(_ error: any Error) -> Fault {
        switch error {
        case let fault as Fault: fault
        case DiskError.noSpace: Fault(507, "The store is full.")
        case DiskError.notFound: Fault(409, "The source no longer exists.")
        case DiskError.unavailable(let detail): Fault(503, "The store is unavailable.", detail: detail)
        case BackupError.unavailable(let text), BackupError.refused(let text), BackupError.damaged(let text):
            Fault(400, text)
        case is QemuImage.Failure: Fault(400, "The disk image could not be converted.", detail: "\(error)")
        case let error as FileError where error.code == ENOSPC:
            Fault(507, "The node's disk is full.", detail: "\(error)")
        default: Fault(500, "An unexpected error occurred.", detail: "\(error)")
        }
    }
}
