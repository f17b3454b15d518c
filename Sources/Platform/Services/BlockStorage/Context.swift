import Logging
import ServiceAPI
import PlatformKit
import SQL

/// What handlers and operations share: the tables, the backends, and the engine.
final class Context: Sendable {
    let configuration: BlockStorageConfiguration
    let database: Database
    let leases: Leases
    let operations: Operations
    let backends: Backends
    let keys: VolumeKeys
    let backupReads = BackupReads()

    init(_ configuration: BlockStorageConfiguration, logger: Logger) throws {
        self.configuration = configuration
        database = try Database(path: configuration.database, migrations: Schema.migrations)
        leases = try Leases(database: database, node: configuration.nodeID, world: configuration.world)
        let work: LongWork = { queue, job in
            if queue.hasPrefix(VolumeOperations.targetPrefix), let work = configuration.workAtTarget {
                return work(String(queue.dropFirst(VolumeOperations.targetPrefix.count).prefix { $0 != " " }))(
                    queue, job)
            }
            let copies = queue.hasPrefix(VolumeOperations.copyingPrefix)
            (copies ? configuration.copying : configuration.work)(queue, job)
        }
        operations = Operations(
            database: database, leases: leases, world: configuration.world, work: work, logger: logger)
        keys = VolumeKeys(database: database, keyManager: configuration.keys)
        backends = Backends(configuration: configuration, keys: keys)
        operations.listen(to: [.operation, .lease]) { [self] in try VolumeOperations.read($0).plan(in: self) }
    }

    var world: World { configuration.world }

    func close() {
        operations.close()
        leases.close()
    }

    func read<Result: Sendable>(_ body: (SQLConnection) throws -> Result) throws -> Result { try database.read(body) }

    /// A write that locks the records that it finds through its `Change`. `body` may run several times; see `WriteLocks`.
    @discardableResult
    func write<Result: Sendable>(expecting locks: [String] = [], _ body: (Change) throws -> Result) throws -> Result {
        try database.write(expecting: locks) { try body(change(in: $0, locks: $1)) }
    }

    /// For what all projects depend on, such as types and hosts.
    @discardableResult
    func writeExclusively<Result: Sendable>(_ body: (Change) throws -> Result) throws -> Result {
        try database.write { try body(change(in: $0)) }
    }

    /// A write to one volume and its attachments.
    @discardableResult
    func write<Result: Sendable>(volume id: VolumeID, _ body: (Change) throws -> Result) throws -> Result {
        try write(expecting: [Volume.lock(id)], body)
    }

    func change(in rows: SQLConnection, locks: WriteLocks = .complete) -> Change {
        var change = Change(rows, host: configuration.hostName, world: world)
        change.locks = locks
        change.requiresEncryption = configuration.requiresEncryption
        return change
    }

    /// Records an operation in the transaction that prepares it, and starts it.
    func start<View>(_ prepare: (Change) throws -> (operation: (any VolumeOperation)?, view: View)) throws -> View {
        var view: View?
        try operations.beginAll(expecting: []) { rows, locks in
            let prepared = try prepare(change(in: rows, locks: locks))
            view = prepared.view
            return prepared.operation.map { [$0.plan(in: self)] } ?? []
        }
        guard let view else { throw Fault(500, "The operation was not prepared.") }
        return view
    }

    func hasHappened(_ signal: Signal) throws -> Bool {
        switch signal.kind {
        case .operation: try read { try !Operations.isRunning(signal.id, in: $0) }
        case .lease: try read { try !leases.isTaken(signal.id, in: $0) }
        case .node: try signal.id == configuration.nodeID || isGone(node: signal.id)
        case .volume, .server, .port, .command, .guest: true
        }
    }

    /// Whether a node with files has been down for as long as operations wait for it.
    func isGone(node: String) throws -> Bool {
        let heartbeat = try read { try HostService.find("file \(node)", in: $0)?.updatedAt ?? 0 }
        return !(-World.maxLead..<Step.usualOutageLimit.microseconds).contains(world.now - heartbeat)
    }

    /// The image service with the rights of the caller.
    func images(for call: Call) throws -> ImageClient {
        guard let caller = call.caller else { throw Fault.unauthorized }
        return ImageClient(configuration.images, as: caller, requestID: call.id)
    }

    /// The image service, for work that the request's token has been checked for.
    func images(for header: OperationHeader) -> ImageClient {
        ImageClient(configuration.images, as: .service("cinder", in: header.projectID), requestID: header.requestID)
    }
}
