import Cryptography
import Daemon
import Logging
import ServiceAPI
import PlatformKit
import SQL

/// What handlers, operations and the agent share: the tables, the engine and the other services.
final class Context: Sendable {
    let configuration: ComputeConfiguration
    let database: Database
    let leases: Leases
    let operations: Operations
    let conditions: ServerConditions
    let logger: Logger
    /// Encrypts the passwords that are kept for config drives.
    let passwords: SealedBox
    private let ownAgent = SharedFunction<Agent>()

    typealias Agent = @Sendable (AgentCommand) -> AgentResponse

    init(_ configuration: ComputeConfiguration, logger: Logger) throws {
        self.configuration = configuration
        self.logger = logger
        passwords = configuration.clusterKey.box("server passwords")
        database = try Database(path: configuration.database, migrations: Schema.migrations)
        conditions = ServerConditions(database: database, world: configuration.world)
        leases = try Leases(database: database, node: configuration.nodeID, world: configuration.world)
        operations = Operations(
            database: database, leases: leases, world: configuration.world, work: configuration.work, logger: logger)
    }

    var world: World { configuration.world }

    /// The agent of this host, once its hypervisor has started.
    var agent: Agent? {
        get { ownAgent.value }
        set { ownAgent.value = newValue }
    }

    func read<Result: Sendable>(_ body: (SQLConnection) throws -> Result) throws -> Result { try database.read(body) }

    @discardableResult
    func write<Result: Sendable>(_ body: (Change) throws -> Result) throws -> Result {
        try database.write { try body(change(in: $0)) }
    }

    @discardableResult
    func write<Result: Sendable>(locking locks: [Lock], _ body: (Change) throws -> Result) throws -> Result {
        try database.write(locking: locks.map(\.name)) { try body(change(in: $0)) }
    }

    func change(in rows: SQLConnection) -> Change {
        Change(rows: rows, publisher: "compute.\(configuration.hostName)", passwords: passwords, world: world)
    }

    /// The server in the path of a request.
    func server(_ call: Call) throws -> Server { try read { try call.server(in: $0) } }

    /// Changes the server in the path of a request, and returns it.
    @discardableResult
    func update(_ call: Call, event: String = "update", _ body: (inout Server, Change) throws -> Void) throws -> Server
    {
        try write(locking: [.server(call.serverID)]) { change in
            var server = try call.server(in: change.rows)
            try body(&server, change)
            try change.save(&server, event: event)
            return server
        }
    }

    /// Changes the server in the path of a request, starts the operation that `prepare` returns, and returns its id.
    /// `then` runs at the end of the same transaction.
    @discardableResult
    func start(
        _ call: Call, _ prepare: (inout Server, OperationHeader, Change) throws -> any ServerOperation,
        then: (SQLConnection) throws -> Void = { _ in }
    ) throws -> String {
        var id = ""
        try operations.begin(locking: [Lock.server(call.serverID).name]) { rows in
            var server = try call.server(in: rows)
            try rows.lock(Lock.project(server.projectID).name)
            let change = change(in: rows)
            let header = OperationHeader(for: server, call, change)
            let plan = try enqueue(prepare(&server, header, change), on: &server, call, change)
            try then(rows)
            try call.endIfDryRun()
            id = header.id
            return plan
        }
        return id
    }

    /// Puts an operation behind the server's others, and saves the server.
    func enqueue(_ operation: any ServerOperation, on server: inout Server, _ call: Call, _ change: Change) throws
        -> OperationPlan
    {
        var operation = operation
        let id = operation.header.id
        let names = type(of: operation).names
        operation.header.predecessor = server.lastJobID
        server.lastJobID = id
        server.isUnconfirmed = nil
        if let task = names.task {
            server.taskState = task
            server.jobID = id
        }
        try change.save(&server, event: "\(names.event).start")
        try ServerAction(id, names.action, event: names.step, of: server, call, at: change.now).insert(in: change.rows)
        return operation.plan(in: self)
    }

    // MARK: Other services

    func images(as caller: Caller, _ request: String) throws -> ImageClient {
        ImageClient(try service("image"), as: caller, requestID: request)
    }

    func volumes(as caller: Caller, _ request: String) throws -> VolumeClient {
        VolumeClient(try service("volume"), as: caller, requestID: request)
    }

    /// Without a networking service, its lists are empty and nothing is found.
    func networks(as caller: Caller = .nova, _ request: String) -> NetworkClient {
        NetworkClient(configuration.service("networking"), as: caller, requestID: request)
    }

    func placement(_ request: String) throws -> PlacementClient {
        PlacementClient(try service("placement"), requestID: request)
    }

    func service(_ name: String) throws -> LocalService {
        guard let service = configuration.service(name) else { throw Fault(503, "The \(name) service is not running.") }
        return service
    }
}

extension Caller {
    /// This service, in the project that owns the local disks of all servers.
    static let nova = Caller.service("nova", in: VolumeClient.serverDiskProject)

    /// A user whose rights in a project have been checked.
    static func member(_ user: String, of project: String, isAdmin: Bool = false) -> Caller {
        let domain = Caller.Named(id: "default", name: "Default")
        return Caller(
            user: Caller.Named(id: user, name: user), domain: domain,
            scope: .project(Caller.Named(id: project, name: project), domain: domain),
            roles: isAdmin ? ["admin", "member", "reader"] : ["member", "reader"])
    }
}

/// One write transaction, with its time and the publisher of the events that it records.
struct Change {
    let rows: SQLConnection
    let publisher: String
    let passwords: SealedBox
    let world: World
    let now: Int64

    init(rows: SQLConnection, publisher: String, passwords: SealedBox, world: World) {
        self.rows = rows
        self.publisher = publisher
        self.passwords = passwords
        self.world = world
        now = world.now
    }

    func newID() -> String { world.newID() }
    func newID<Kind>() -> ResourceID<Kind> { ResourceID(world.newID()) }

    /// Stores a changed server. `event` is the end of a notification's type, such as `create.end`.
    func save(_ server: inout Server, event: String? = nil) throws {
        (server.updatedAt, server.status) = (max(now, server.updatedAt + 1), server.impliedStatus)
        try server.encryptPassword(with: passwords)
        try server.update(in: rows)
        if let event { try notify(event, of: server) }
    }

    func notify(_ event: String, of server: Server) throws {
        let event = Event("compute.instance.\(event)", ServerEvent(server).stored, isError: event.hasSuffix(".error"))
        try Outbox.add(event, from: publisher, world, in: rows)
    }

    /// The next of a series of integer ids, which older microversions show. None is used twice.
    func nextNumber(of series: String) throws -> Int {
        let name = [SQLValue.text(series)]
        try rows.run("INSERT INTO counter VALUES (?, 1) ON CONFLICT (name) DO UPDATE SET n = counter.n + 1", name)
        return Int(try rows.row("SELECT n FROM counter WHERE name = ?", name)?.integer("n") ?? 0)
    }
}

extension Array {
    /// Changes the elements that meet a condition.
    mutating func update(where isChosen: (Element) -> Bool, _ change: (inout Element) -> Void) {
        for index in indices where isChosen(self[index]) { change(&self[index]) }
    }
}
