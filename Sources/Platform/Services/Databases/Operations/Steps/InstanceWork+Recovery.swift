import PlatformKit
import SQL
import ServiceAPI

extension InstanceStep {
    private static let maxReplaySeconds = 86_400

    /// Has a new guest take its volume, and waits until the engine runs. `source` is `nil` if the row says what it is.
    static func prepare(replaying point: RecoveryPoint?, from source: Agent.Preparation.Source?) -> InstanceStep {
        InstanceStep("prepare", seconds: point == nil ? usualSeconds : maxReplaySeconds) { work in
            let instance = try work.instance()
            func awaitEngine() throws {
                try work.awaitEngine(instance, needsPrimary: true) {
                    try work.prepare($0, replaying: point, from: source)
                }
            }
            guard let point else { return try awaitEngine() }
            if try ignoring(503, body: { try work.feed(instance, from: point) }) == true {
                work.attempt.reset(timer: "idle")
            }
            do { try awaitEngine() } catch let wait as Wait {
                guard work.attempt.elapsed(since: "idle") < .seconds(usualSeconds) else {
                    throw Fault(504, "Timed out waiting for \(wait.reason), or for the store.")
                }
                // The guest is busy until it has been fed, so no signal would come.
                throw Wait(for: "the log to be replayed")
            }
        }
    }

    /// Waits until the archive has every commit up to the time of a restore.
    static func awaitArchive(_ point: RecoveryPoint?) -> InstanceStep {
        InstanceStep("archive", seconds: 300) { work in
            guard let point, let time = point.time else { return }
            let archive = try work.context.read { try Archive.require(point.archiveID, in: $0) }
            guard archive.completeUntil ?? 0 < time else { return }
            let source = try work.instance(archive.instanceID)
            let status = try work.guest(source).status()
            let archiver = Archiver(context: work.context)
            try work.fence.write { try archiver.observe(status, of: source, in: $0) }
            if status.hasArchiveFiles { archiver.fetch(from: source) }
            throw Wait(for: "the log to be archived")
        }
    }

    /// For a guest that has not just got its certificate with its volume.
    static let provision = InstanceStep("provision", seconds: 120) { work in
        let instance = try work.instance()
        guard instance.has(.tls) else { return }
        try Provision.update(
            instance, having: work.guest(instance).status().provisionLabel, work.context, work.header.requestID)
        try work.awaitEngine(instance)
    }
}

extension InstanceWork {
    fileprivate func feed(_ instance: Instance, from point: RecoveryPoint) throws -> Bool {
        try fence.requireHeld()
        return try ArchiveTransfer(instance, context, header.requestID).feed(from: point)
    }

    fileprivate func prepare(
        _ instance: Instance, replaying point: RecoveryPoint?, from source: Agent.Preparation.Source?
    )
        throws
    {
        let (settings, provision) = try context.read { rows in
            (try instance.settings(in: rows), try Provision(for: instance, in: rows))
        }
        var arguments = Agent.Preparation(volumeID: instance.volumeID, settings: settings)
        arguments.source =
            source ?? (instance.replicaOf != nil ? .replica : instance.backupID != nil ? .backup : .empty)
        arguments.primary = try instance.replicaOf.map { try self.instance($0).address }
        arguments.provision = try provision?.issue(context)
        arguments.recovery = point.map { Agent.Recovery(label: $0.label, first: $0.firstFile, time: $0.time) }
        try fence.update(instance.id) { $0.appliedSettings = settings.text }
        try guest(instance).send(Agent.prepare, arguments)
    }

    func awaitBackups() throws {
        if try context.read({ try Instance.require(header.instanceID, in: $0).isBeingBackedUp(in: $0) }) {
            throw Wait(for: "a backup")
        }
    }
}
