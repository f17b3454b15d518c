import JSON
import PlatformClients
import PlatformKit
import SQL
import VirtualDisk

/// The periodic work of the service. Any node may run it at any time.
struct Housekeeping: Sendable {
    let context: Context

    private static let batchSize = 1000

    /// Starts the jobs whose wait is over or whose node has died.
    func resumeJobs() throws {
        try context.workflows.resume { input in
            JobRunner(context: context, job: try ValueDecoder.decode(Job.self, from: input, named: "job")).workflow
        }
    }

    func deliverEvents() throws {
        try Outbox.deliver(from: context.database, leases: context.leases, publish: context.configuration.publish)
    }

    func heartbeat() throws { try context.write { try HostService.heartbeat(context.configuration, $0) } }

    /// Deletes the disks and snapshots that jobs have discarded. One that fails does not hold up the others.
    func deleteGarbage(goesOn: () -> Bool) throws {
        var failure: (any Error)?
        for item in try context.read({
            try Garbage.all(where: "1 = 1 ORDER BY random() LIMIT \(Self.batchSize)", in: $0)
        }) {
            guard goesOn() else { break }
            do {
                try context.backends.driver(for: item.disk.backend).delete(item.disk.id, isSnapshot: item.isSnapshot)
                try context.write { try item.delete(in: $0.rows) }
            } catch  where !(error is Workflow.Wait) {
                failure = failure ?? error
            } catch {}
        }
        if let failure { throw failure }
    }

    /// Drops the bases of deleted images and old messages, and collects what crashes have left in the store.
    func sweep(goesOn: () -> Bool) throws {
        guard let lease = try context.leases.acquire("sweep") else { return }
        defer { lease.release() }
        let images = ImageClient(context.configuration.images, as: .service("cinder", in: "service"), requestID: "")
        for base in try context.read({ try ImageBase.all(in: $0) }) where try images.find(base.imageID) == nil {
            try context.write { change in
                guard try !base.isUsedByServer(in: change.rows) else { return }
                try base.delete(in: change.rows)
                try change.discard(base.disk, isSnapshot: true)
            }
        }
        try context.write { change in
            try change.rows.run("DELETE FROM message WHERE created_at < ?", [.integer(change.now - Message.lifetime)])
        }
        let used = try context.read { try $0.rows("SELECT policy FROM used_policy") }
        for policy in used.compactMap({ $0.integer("policy") }) {
            try context.backends.library(policy: Int(policy)).collectGarbage { lease.isHeld && goesOn() }
        }
    }
}
