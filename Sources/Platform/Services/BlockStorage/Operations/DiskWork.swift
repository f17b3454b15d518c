import Daemon
import DiskImages
import Glibc
import ServiceAPI
import PlatformKit
import SQL
import VirtualDisk
import VolumeBackups

/// One attempt at an operation: its drivers, its progress, and the copies that several operations make.
final class DiskWork {
    let context: Context
    let header: OperationHeader
    /// The backup that shows how far the work has come.
    var backupID: BackupID?
    /// For a restore point: the part of the whole work that `progress` is called for.
    var share: ClosedRange<Double>?
    /// The bytes that `restore` has left out. If it is `nil`, damage fails the restore.
    var lostRanges: [Range<Int64>]?
    private let subject: OperationSubject
    private let locks: [String]
    private let attempt: Attempt
    private var reportedAt: Int64?

    private static let reportInterval = Duration.seconds(1)

    /// Throws if the operation has been superseded.
    init(_ context: Context, _ header: OperationHeader, subject: OperationSubject, locks: [String], _ attempt: Attempt)
        throws
    {
        self.context = context
        self.header = header
        self.subject = subject
        self.locks = locks
        self.attempt = attempt
        try progress(0)
    }

    var images: ImageClient { context.images(for: header) }

    /// To be called often. Throws if the work should stop.
    func progress(_ fraction: Double) throws {
        guard attempt.goesOn() else { throw Fault.ending }
        let now = context.world.now
        if let reportedAt, abs(now - reportedAt) <= Self.reportInterval.microseconds { return }
        reportedAt = now
        let select = "SELECT 1 FROM \(subject.table) WHERE id = ? AND job_id = ?"
        guard try context.read({ try $0.row(select, [.text(header.resourceID), .text(header.id)]) != nil }) else {
            throw Fault.cancelled
        }
        if let share {
            let percent = 100 * (share.lowerBound + fraction * (share.upperBound - share.lowerBound))
            let values: [SQLValue] = [.integer(Int64(percent)), .text(header.resourceID), .text(header.id)]
            try write { try $0.rows.run("UPDATE restore_point SET percent = ? WHERE id = ? AND job_id = ?", values) }
            return
        }
        guard fraction > 0, let backupID else { return }
        try write { change in
            guard var backup = try header.held(Backup.self, backupID, in: change.rows) else { return }
            backup.percent = Int(fraction * 100)
            try change.save(backup)
        }
    }

    /// A write before the end of the step. It fails if another node has taken the operation over.
    @discardableResult
    func write<Value: Sendable>(alsoLocking more: [String] = [], _ body: (Change) throws -> Value) throws -> Value {
        try context.write(expecting: locks + more) { change in
            try attempt.lease.check(in: change.rows)
            return try body(change)
        }
    }

    /// Leaves a file on another node to that node, unless it has been down for as long as operations wait.
    func driver(_ disk: Disk) throws -> any VolumeDriver {
        do { return try context.backends.driver(for: disk) } catch let wait as Wait {
            guard try !context.isGone(node: disk.backend.node ?? "") else {
                throw Fault.conflict("The node that has the file is down.")
            }
            throw wait
        }
    }

    func take(_ snapshot: Disk, of disk: Disk) throws {
        try driver(disk).snapshot(disk.id, as: snapshot.id, progress: progress)
    }

    /// The same for a moment in the disk's rewind window.
    func take(_ snapshot: Disk, of disk: Disk, at time: Int64) throws {
        do {
            try context.backends.library(of: disk).snapshot(disk.id, at: time, as: snapshot.id)
        } catch DiskError.invalid(let reason) {
            throw Fault.invalid("The disk cannot be rewound: \(reason).")
        }
    }

    /// Makes a clone if the two can share blocks, and otherwise copies the data.
    func copy(_ snapshot: Disk, to target: Disk, gibibytes size: Int) throws {
        guard !snapshot.canShareBlocks(with: target) else {
            return try driver(target).clone(snapshot.id, as: target.id, size: size.gibibytes, progress: progress)
        }
        let source = try driver(snapshot).open(snapshot.id, progress: progress)
        try driver(target).create(
            target.id, size: size.gibibytes, fill: { try source.copy(to: $0, progress: progress) }, progress: progress)
    }

    /// Throws a `Wait` for a backup target that is unreachable, and otherwise what `fault` makes of an error.
    static func translatingErrors(_ body: () throws -> Void) throws {
        do { try body() } catch BackupError.unavailable(let text) {
            throw Wait.outage(Fault(400, text), limit: Step.usualOutageLimit)
        } catch  where !error.isInterruption {
            throw fault(error)
        }
    }

    /// What the user is told about an error. Details that name this machine go to the log alone.
    static func fault(_ error: any Error) -> Fault {
        switch error {
        case let fault as Fault: fault
        case DiskError.noSpace: Fault(507, "The store is full.")
        case DiskError.notFound: Fault(409, "The source no longer exists.")
        case DiskError.unavailable(let detail): Fault(503, "The store is unavailable.", detail: detail)
        case BackupError.unavailable(let text): Fault(503, text)
        case let error as BackupError: Fault(400, error.message)
        case is QemuImage.Failure: Fault(400, "The disk image could not be converted.", detail: "\(error)")
        case let error as FileError where error.code == ENOSPC:
            Fault(507, "The node's disk is full.", detail: "\(error)")
        default: Fault(500, "An unexpected error occurred.", detail: "\(error)")
        }
    }
}
