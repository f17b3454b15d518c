import PlatformKit
import SQL
import ServiceAPI

/// One attempt at a step: the instance, its guest and its resources, with every write fenced by the lease.
struct InstanceWork {
    let context: Context
    let header: OperationHeader
    let attempt: Attempt
    /// All that a step writes before its end goes through this.
    let fence: Fence

    /// An engine that exits is started again, and a slow one misses probes, so one failed state is not final.
    private static let failureGrace = Duration.seconds(60)
    /// The guest resumes by itself after this time. A snapshot that takes longer is still one point in time.
    private static let maxPauseMilliseconds = 700
    private static let briefWait = Duration.seconds(4)

    init(_ context: Context, _ header: OperationHeader, _ attempt: Attempt) {
        self.context = context
        self.header = header
        self.attempt = attempt
        fence = Fence(context, in: header.projectID, holding: attempt.lease)
    }

    /// A wait without a signal is retried at least once a second.
    func run(_ work: InstanceStep.Work, seconds: Int?) throws {
        var wait: Wait
        do {
            try fence.requireHeld()
            return try work(self)
        } catch let thrown as Wait {
            wait = thrown
        } catch let fault as Fault where fault != .ending && [422, 503].contains(fault.status) {
            // A service or a guest that is unavailable or busy.
            wait = Wait(for: "the instance: \(fault.message.dropLast(fault.message.hasSuffix(".") ? 1 : 0))")
        }
        if let seconds {
            wait = wait.limited(to: .seconds(seconds), else: Fault(504, "Timed out waiting for \(wait.reason)."))
        }
        // Most steps end in a moment.
        throw wait.retrying(within: attempt.waited < Self.briefWait ? .milliseconds(250) : .seconds(1))
    }

    var cloud: Cloud { context.cloud(for: header.projectID, header.requestID) }

    /// The operation's instance, or another one, as it is now.
    func instance(_ id: DatabaseInstanceID? = nil) throws -> Instance { try context.instance(id ?? header.instanceID) }

    func resources(_ id: DatabaseInstanceID? = nil) throws -> Resources {
        Resources(cloud: cloud, fence: fence, instance: try instance(id))
    }

    func guest(_ instance: Instance) throws -> Guest {
        try fence.requireHeld()
        return try Guest(instance, context, header.requestID)
    }

    /// Changes the operation's instance, and publishes an event about the result.
    func change(event: String? = nil, in rows: SQLConnection, _ body: (inout Instance) -> Void) throws {
        var instance = try Instance.require(header.instanceID, in: rows)
        body(&instance)
        try instance.save(at: context.now, in: rows)
        if let event { try context.notify("instance.\(event)", instance.notification(in: rows), in: rows) }
    }

    // MARK: The engine

    /// Throws `Wait` until the engine answers a query, and starts it if it is not running.
    ///
    /// - Parameters:
    ///   - instance: whose engine.
    ///   - needsPrimary: whether it must also have its role, and a replica be connected.
    ///   - prepare: what to do for a guest that has no volume yet.
    func awaitEngine(_ instance: Instance, needsPrimary: Bool = false, prepare: ((Instance) throws -> Void)? = nil)
        throws
    {
        guard let status = try ignoring(409, 502, 503, body: { try guest(instance).status() }) else {
            try Resources(cloud: cloud, fence: fence, instance: instance).powerOn()
            throw waitForGuest(of: instance, "the guest to respond")
        }
        let timer = "\(instance.id) failed"
        let isReplica = instance.replicaOf != nil
        if status.state != .failed { attempt.reset(timer: timer) }
        switch status.state {
        case .running:
            guard !needsPrimary || status.isReplica == isReplica && (!isReplica || status.isConnected) else {
                throw Wait(for: isReplica ? "the replica to connect to its primary" : "the database to become writable")
            }
            return try record(status, of: instance)
        case .waiting, .stopped:
            if let prepare, status.state == .waiting {
                try prepare(instance)
            } else {
                try guest(instance).send(Agent.start)
            }
        case .failed:
            guard attempt.elapsed(since: timer) < Self.failureGrace else {
                attempt.reset(timer: timer)
                try record(status, of: instance)
                throw Fault(502, status.problem)
            }
        case .busy: throw waitForGuest(of: instance, "the database to start")
        }
        throw Wait(for: "the database to start")
    }

    /// Guests raise no signals. After the first moments the engine's sweep asks the guest, which writes nothing.
    private func waitForGuest(of instance: Instance, _ reason: String) -> Wait {
        Wait(for: reason, until: attempt.waited < Self.briefWait ? nil : Signal(.guest, instance.id.text))
    }

    private func record(_ status: Agent.Status, of instance: Instance) throws {
        try fence.update(instance.id) {
            $0.health = Health(status, at: context.now)
            $0.probedAt = context.now
        }
    }

    func stop() throws {
        let instance = try instance()
        let status = try guest(instance).status()
        guard status.state != .stopped, status.state != .waiting else { return try record(status, of: instance) }
        if status.state != .busy { try guest(instance).send(Agent.stop) }
        throw Wait(for: "the database to stop")
    }

    // MARK: Access

    /// Peers stop admitting the address before another port can get it.
    func withdrawAddress() throws {
        try fence.update(header.instanceID) { $0.addresses = [] }
        try resources().admitClients()
    }

    func restore(_ access: DatabaseAccess) throws {
        try fence.update(header.instanceID) { $0.access = access }
        try resources().applyAccess()
    }

    // MARK: Snapshots

    /// Takes the operation's snapshot while the guest holds its writes.
    func takeSnapshot(of source: Instance) throws {
        func snapshot() throws -> SnapshotView? { try cloud.volumes.find(SnapshotView.self, header.snapshotID) }
        if try snapshot() == nil {
            let guest = try guest(source)
            try guest.send(Agent.quiesce, Agent.Pause(timeoutMs: Self.maxPauseMilliseconds))
            defer { try? guest.send(Agent.resume) }
            try cloud.volumes.ensure(NewSnapshot(id: header.snapshotID, volumeID: source.volumeID, name: header.id))
            _ = try context.world.block(on: .volume, upTo: .milliseconds(Self.maxPauseMilliseconds)) {
                try snapshot()?.status != .creating
            }
        }
        try cloud.requireAvailable(snapshot())
    }

    func deleteSnapshot() throws { try cloud.remove(cloud.volumes.find(SnapshotView.self, header.snapshotID)) }
}
