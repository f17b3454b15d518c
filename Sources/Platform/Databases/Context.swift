import Cryptography
import Daemon
import JSON
import Logging
import PlatformKit
import SQL
import Synchronization

/// What handlers, operations and the monitor share: the tables, the threads and the other services.
final class Context: Sendable {
    let configuration: DatabaseServiceConfiguration
    let database: Database
    let leases: Leases
    let operations: Operations
    let logger: Logger
    /// Encrypts the first passwords of an instance for as long as it is being built.
    let box: SealedBox
    let probes: Turns
    /// The instances whose probe is running or waiting on this node.
    let probing = Mutex<Set<String>>([])
    /// By project.
    let guestRequests = Mutex<[String: Int]>([:])
    private let jobs: Turns

    init(_ configuration: DatabaseServiceConfiguration, logger: Logger) throws {
        (self.configuration, self.logger) = (configuration, logger)
        box = SealedBox(key: configuration.clusterKey.derive("database passwords"))
        database = try Database(path: configuration.database, migrations: Schema.migrations)
        let jobs = try Turns(named: "database job")
        (self.jobs, probes) = (jobs, try Turns(named: "database probe"))
        leases = try Leases(database: database, node: configuration.nodeID, world: configuration.world)
        operations = Operations(
            database: database, leases: leases, world: configuration.world, work: { jobs.submit(for: $0, $1) },
            logger: logger)
    }

    var world: World { configuration.world }

    @Sendable func plan(_ input: JSONValue) throws -> OperationPlan {
        try InstanceOperations.read(input).plan(in: self)
    }

    func close() {
        operations.close()
        jobs.close()
        probes.close()
        leases.close()
    }

    func read<Result: Sendable>(_ body: (SQLConnection) throws -> Result) throws -> Result { try database.read(body) }

    @discardableResult
    func write<Result: Sendable>(_ body: (SQLConnection) throws -> Result) throws -> Result { try database.write(body) }

    /// Records the operations that `prepare` returns, together with what it changes, and has them run.
    func start(_ prepare: (SQLConnection) throws -> [any InstanceOperation]) throws {
        try operations.beginAll { try prepare($0).map { $0.plan(in: self) } }
    }

    func notify(_ event: String, _ payload: JSONValue, in rows: SQLConnection) throws {
        try Outbox.add(Event("trove.\(event)", payload), from: "trove.\(configuration.hostName)", in: rows)
    }

    /// The other services, with no more rights than the caller's own client has.
    func cloud(_ call: Call) throws -> Cloud {
        guard let caller = call.caller else { throw Fault.unauthorized }
        return Cloud(context: self, caller: caller, requestID: call.id)
    }
}

/// Times in milliseconds.
enum Time {
    static var now: Int { Int(WallClock.system.ticks / (WallClock.ticksPerSecond / 1000)) }
    static var monotonic: Int { Int(MonotonicClock.system.nanoseconds / 1_000_000) }

    /// In whole seconds and without a zone.
    static func view(_ time: Int) -> JSONValue { .string(String(Moment.text(Int64(time / 1000)).dropLast())) }
}
