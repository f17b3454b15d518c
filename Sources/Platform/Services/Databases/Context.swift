import Cryptography
import Daemon
import JSON
import Logging
import PlatformKit
import SQL
import ServiceAPI
import Synchronization

/// What handlers, operations and the monitor share: the tables, the engine and the other services.
final class Context: Sendable {
    let configuration: DatabaseServiceConfiguration
    let database: Database
    let leases: Leases
    let operations: Operations
    let logger: Logger
    /// Encrypts the first passwords of an instance for as long as it is being built.
    let box: SealedBox
    /// The instances whose probe is running or waiting on this node.
    let probing = Mutex<Set<DatabaseInstanceID>>([])
    /// The same for those whose log is being fetched.
    let fetching = Mutex<Set<DatabaseInstanceID>>([])
    /// False once no instance has been seen with a condition, so that an idle cloud reads no rows for them.
    let mayShowConditions = Mutex(true)
    /// By project.
    let guestRequests = Mutex<[String: Int]>([:])

    init(_ configuration: DatabaseServiceConfiguration, logger: Logger) throws {
        self.configuration = configuration
        self.logger = logger
        box = configuration.clusterKey.box("database passwords")
        database = try Database(path: configuration.database, migrations: Schema.migrations)
        leases = try Leases(database: database, node: configuration.nodeID, world: configuration.world)
        operations = Operations(
            database: database, leases: leases, world: configuration.world, work: configuration.work, logger: logger)
    }

    var world: World { configuration.world }
    /// Milliseconds since 1970.
    var now: Int { Int(world.now / 1000) }
    /// In milliseconds, for measuring intervals.
    var monotonic: Int { Int(world.monotonic.nanoseconds / 1_000_000) }

    @Sendable func plan(_ input: JSONValue) throws -> OperationPlan {
        try InstanceOperations.read(input).plan(in: self)
    }

    func close() {
        operations.close()
        leases.close()
    }

    func read<Result: Sendable>(_ body: (SQLConnection) throws -> Result) throws -> Result { try database.read(body) }

    /// With a project, it may change only that project's rows, and runs beside the writes of other projects.
    @discardableResult
    func write<Result: Sendable>(in project: String? = nil, _ body: (SQLConnection) throws -> Result) throws -> Result {
        try project == nil ? database.write(body) : database.write(locking: Self.locks(of: project), body)
    }

    static func locks(of project: String?) -> [String] { project.map { ["project \($0)"] } ?? [] }

    /// An instance as it is now.
    func instance(_ id: DatabaseInstanceID) throws -> Instance { try read { try Instance.require(id, in: $0) } }

    /// Records the operations that `prepare` returns, together with what it changes, and has them run.
    func start(in project: String?, _ prepare: (SQLConnection) throws -> [any InstanceOperation]) throws {
        try operations.beginAll(locking: Self.locks(of: project)) { try prepare($0).map { $0.plan(in: self) } }
    }

    func notify(_ event: String, _ subject: some Document, in rows: SQLConnection) throws {
        let payload = subject.json(Coding(.response, dialect: .trove))
        try Outbox.add(Event("trove.\(event)", payload), from: "trove.\(configuration.hostName)", world, in: rows)
    }

    /// The other services, with no more rights than the caller's own client has.
    func cloud(_ call: Call) throws -> Cloud {
        guard let caller = call.caller else { throw Fault.unauthorized }
        return Cloud(context: self, caller: caller, requestID: call.id)
    }
}
