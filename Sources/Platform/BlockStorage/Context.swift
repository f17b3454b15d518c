import Daemon
import Logging
import PlatformClients
import PlatformKit
import SQL

/// What handlers and jobs share: the tables, the backends, and the workflows.
final class Context: Sendable {
    let configuration: BlockStorageConfiguration
    let database: Database
    let leases: Leases
    let workflows: Workflows
    let backends: Backends
    let outages = Outages()

    init(_ configuration: BlockStorageConfiguration, logger: Logger) throws {
        self.configuration = configuration
        database = try Database(path: configuration.database, migrations: Schema.migrations)
        leases = try Leases(database: database, node: configuration.nodeID, clock: configuration.clock)
        let work: LongWork = { queue, job in
            (queue.hasPrefix(Job.copyingPrefix) ? configuration.copying : configuration.work)(queue, job)
        }
        workflows = Workflows(database: database, work: work, leases: leases, logger: logger)
        backends = Backends(configuration: configuration)
    }

    func read<Result: Sendable>(_ body: (SQLConnection) throws -> Result) throws -> Result { try database.read(body) }

    @discardableResult
    func write<Result: Sendable>(_ body: (Change) throws -> Result) throws -> Result {
        try database.write { try body(change(in: $0)) }
    }

    func change(in rows: SQLConnection) -> Change {
        Change(rows, host: configuration.hostName, clock: configuration.clock)
    }

    /// Records a job in the transaction that prepares it, and starts it.
    func start(_ prepare: (Change) throws -> (job: Job?, reply: Reply)) throws -> Reply {
        var reply = Reply.accepted
        try workflows.begin { rows in
            let prepared = try prepare(change(in: rows))
            reply = prepared.reply
            return prepared.job.map { JobRunner(context: self, job: $0).workflow }
        }
        return reply
    }

    /// The image service with the rights of the caller.
    func images(for call: Call) throws -> ImageClient {
        guard let caller = call.caller else { throw Fault.unauthorized }
        return ImageClient(configuration.images, as: caller, requestID: call.id)
    }
}
