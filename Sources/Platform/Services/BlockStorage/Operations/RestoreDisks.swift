import PlatformKit
import SQL
import ServiceAPI
import VirtualDisk

/// Gives the volumes of a stopped server the contents of a snapshot.
///
/// Its first step changes no volume. The second is the point of no return, and is retried until all have changed.
struct RestoreDisks: VolumeOperation {
    /// One of the volumes.
    struct Target: StoredValue {
        let volumeID: VolumeID
        let disk: Disk
        let source: RestorePoint.Part
        /// In GiB. A volume never shrinks.
        let size: Int
        /// For a snapshot of another disk. Otherwise the disk is reverted in place, which keeps its rewind history.
        let replacement: Disk?

        init(_ volume: Volume, from source: RestorePoint.Part, _ change: Change) throws {
            volumeID = volume.id
            disk = try volume.diskToCopy(in: change.rows)
            self.source = source
            size = max(volume.size, source.size)
            replacement =
                try source.origin == disk
                ? nil : change.newDisk(for: volume, in: disk.backend, isSourceEncrypted: source.isEncrypted == true)
        }
    }

    static let kind = "restoreDisks"
    static let subject = OperationSubject.restorePoint("roll back server")

    /// The progress of the restore point from the point of no return on.
    private static let switching = 100

    let header: OperationHeader
    let targets: [Target]

    var otherLocks: [String] { targets.map { Volume.lock($0.volumeID) } }
    var copiesData: Bool { targets.contains { $0.source.snapshot?.canShareBlocks(with: $0.disk) != true } }

    func perform(_ work: DiskWork) throws -> Commit {
        for target in targets {
            let snapshot = try target.source.existingSnapshot()
            if let replacement = target.replacement {
                try work.copy(snapshot, to: replacement, gibibytes: target.size)
            } else {
                // A snapshot that cannot be read must show now.
                _ = try work.driver(snapshot).open(snapshot.id, progress: work.progress)
            }
        }
        return { change in
            var point = try header.subject(RestorePoint.self, in: change.rows)
            point.percent = Self.switching
            try change.save(point)
        }
    }

    /// The engine turns back even from this step after several crashes in a row. Going on is still the only way out.
    func laterSteps(_ context: Context) -> [Step] {
        let action: Step.Action = { try switchDisks($0, context) }
        var step = Step("switch disks", act: action, undo: action)
        step.onFailure = .retry
        return [step]
    }

    private func switchDisks(_ attempt: Attempt, _ context: Context) throws {
        func confirm() throws { try context.read { try attempt.lease.check(in: $0) } }
        for target in targets where target.replacement == nil {
            guard try context.read({ try header.held(Volume.self, target.volumeID, in: $0) }) != nil else { continue }
            try confirm()
            try context.backends.library(of: target.disk)
                .revert(target.disk.id, to: target.source.existingSnapshot().id, confirm: confirm)
        }
        try attempt.complete { rows in
            let change = context.change(in: rows)
            for target in targets { try record(target, change) }
            try header.settlePoint(as: .available, event: "restore", change)
        }
    }

    private func record(_ target: Target, _ change: Change) throws {
        guard var volume = try header.held(Volume.self, target.volumeID, in: change.rows) else {
            return try change.discard(target.replacement)
        }
        if let replacement = target.replacement {
            try change.discard(volume.disk)
            volume.disk = replacement
        }
        volume.size = target.size
        volume.bootable = target.source.bootable
        volume.imageMetadata = target.source.imageMetadata
        try volume.settle(in: change.rows)
        try change.save(volume, event: "revert.end")
    }

    func fail(_ problem: String, _ change: Change) throws {
        // Otherwise the undo has switched the disks, and the replacements are in use.
        guard let point = try header.held(RestorePoint.self, in: change.rows) else { return }
        for target in targets {
            try change.discard(target.replacement)
            guard var volume = try header.held(Volume.self, target.volumeID, in: change.rows) else { continue }
            try volume.settle(as: point.percent == Self.switching ? .errorRestoring : nil, in: change.rows)
            try change.save(volume, event: "update.end")
        }
        try header.settlePoint(as: .available, problem: problem, event: "restore", change)
    }
}
