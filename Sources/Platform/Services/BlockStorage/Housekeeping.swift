import JSON
import ServiceAPI
import PlatformKit
import SQL
import VirtualDisk

/// The periodic work of the service. Any node may run it at any time.
struct Housekeeping: Sendable {
    let context: Context

    private static let batchSize = 1000

    var chores: [Chore] {
        [
            Chore("volume-jobs", everySeconds: 1) { _ in try resumeOperations() },
            Chore("volume-events", everySeconds: 1) { _ in try deliverEvents() },
            Chore("volume-heartbeat", everySeconds: 15) { _ in try heartbeat() },
            Chore("volume-garbage", everySeconds: 1) { try deleteGarbage(goesOn: $0) },
            Chore("volume-rewind", everySeconds: 5) { _ in try Rewinding(context: context).reconcile() },
            Chore("volume-rewind-space", everySeconds: 30) { _ in try Rewinding(context: context).relieve() },
            Chore("trash", everySeconds: 10) { try TrashExpiry(context: context).run(goesOn: $0) },
            Chore("volume-sweeper", everySeconds: 60) { try sweep(goesOn: $0) },
        ]
    }

    func resumeOperations() throws {
        try context.operations.resume { try VolumeOperations.read($0).plan(in: context) }
    }

    func deliverEvents() throws {
        try Outbox.deliver(from: context.database, leases: context.leases, publish: context.configuration.publish)
    }

    func heartbeat() throws {
        try context.database.write(locking: ["heartbeats"]) { rows in
            rows.keepRevision()
            try HostService.heartbeat(context.configuration, context.change(in: rows))
        }
    }

    /// Deletes the disks and snapshots that operations have discarded. One that fails does not hold up the others.
    func deleteGarbage(goesOn: () -> Bool) throws {
        var failure: (any Error)?
        for item in try context.read({
            try Garbage.all(where: "1 = 1 ORDER BY random() LIMIT \(Self.batchSize)", in: $0)
        }) {
            guard goesOn() else { break }
            do {
                try context.backends.driver(for: item.disk).delete(item.disk.id, isSnapshot: item.isSnapshot)
                try context.database.write(locking: []) { try item.delete(in: $0) }
            } catch  where !(error is Wait) {
                failure = failure ?? error
            } catch {}
        }
        if let failure { throw failure }
    }

    /// Drops the bases of deleted images and old messages, and collects what crashes have left in the store.
    func sweep(goesOn: () -> Bool) throws {
        guard let lease = try context.leases.acquire("sweep") else { return }
        defer { lease.release() }
        try retryHiddenDeletions()
        let images = ImageClient(context.configuration.images, as: .service("cinder", in: "service"), requestID: "")
        for base in try context.read({ try ImageBase.all(in: $0) }) where try images.find(base.imageID) == nil {
            try context.write(expecting: [Lock.image(base.imageID)]) { change in
                guard try !base.isUsedByServer(in: change.rows) else { return }
                try base.delete(in: change.rows)
                try change.discard(base.disk, isSnapshot: true)
            }
        }
        try context.write { change in
            for table in [Snapshot.table, Backup.table, RestorePoint.table] {
                try change.correctFutureDates(in: table)
            }
            let now = context.world.trusted
            try change.rows.run("DELETE FROM message WHERE created_at < ?", [.integer(now - Message.lifetime)])
            let expired = SQLValue.integer(now - VolumeAttachment.detachmentLifetime)
            try change.rows.run("DELETE FROM detachment WHERE created_at < ?", [expired])
            try change.rows.run(
                "DELETE FROM pending_deletion WHERE created_at < ?", [.integer(now - PendingDeletion.lifetime)])
        }
        let used = try context.read { try $0.rows("SELECT policy FROM used_policy") }
        for policy in used.compactMap({ $0.integer("policy") }) {
            try context.backends.library(policy: Int(policy)).collectGarbage { lease.isHeld && goesOn() }
        }
        if goesOn() { try Rewinding(context: context).measure(under: lease) }
    }

    /// The compute service forgets a disk once its deletion has begun, and no user sees those of the hidden projects.
    private func retryHiddenDeletions() throws {
        let condition =
            "(project_id = ? OR project_id LIKE ?) AND status = 'error_deleting' "
            + "ORDER BY updated_at LIMIT \(Self.batchSize)"
        let projects: [SQLValue] = [.text(VolumeClient.serverDiskProject), .text(DatabaseProject.prefix + "%")]
        func failed(in rows: SQLConnection) throws -> [Volume] { try Volume.all(where: condition, projects, in: rows) }
        guard try !context.read(failed).isEmpty else { return }
        try context.operations.beginAll(expecting: []) { rows, locks in
            let change = context.change(in: rows)
            let volumes = try failed(in: rows)
            try locks.require(volumes.map(\.lock))
            return try volumes.map { volume in
                var volume = volume
                let header = OperationHeader(for: volume, nil, change)
                volume.begin(header, as: .deleting)
                try change.save(volume)
                return DeleteVolume(header: header).plan(in: context)
            }
        }
    }
}
