import Cryptography
import Daemon
import JSON
import Logging
import PlatformKit
import SQL
import Synchronization

/// What handlers, jobs and the monitor share: the tables, the threads and the other services.
final class Context: Sendable {
    let configuration: DatabaseServiceConfiguration
    let database: Database
    let leases: Leases
    let workflows: Workflows
    let logger: Logger
    /// Encrypts the first passwords of an instance for as long as it is being built.
    let box: SealedBox
    let probes: Turns
    /// The instances whose probe is running or waiting on this node.
    let probing = Mutex<Set<String>>([])
    /// By project.
    let guestRequests = Mutex<[String: Int]>([:])
    private let jobs: Turns
    private let timers = Mutex<[String: (first: Int, last: Int)]>([:])

    init(_ configuration: DatabaseServiceConfiguration, logger: Logger) throws {
        (self.configuration, self.logger) = (configuration, logger)
        box = SealedBox(key: configuration.clusterKey.derive("database passwords"))
        database = try Database(path: configuration.database, migrations: Schema.migrations)
        let jobs = try Turns(named: "database job")
        (self.jobs, probes) = (jobs, try Turns(named: "database probe"))
        leases = try Leases(database: database, node: configuration.nodeID)
        workflows = Workflows(database: database, work: { jobs.submit(for: $0, $1) }, leases: leases, logger: logger)
    }

    func close() {
        jobs.close()
        probes.close()
        leases.close()
    }

    func read<Result: Sendable>(_ body: (SQLConnection) throws -> Result) throws -> Result { try database.read(body) }

    @discardableResult
    func write<Result: Sendable>(_ body: (SQLConnection) throws -> Result) throws -> Result { try database.write(body) }

    /// Records the jobs that `prepare` returns, together with what it changes, and has them run.
    func start(_ prepare: (SQLConnection) throws -> [Job]) throws {
        try workflows.beginAll { try prepare($0).map { JobRunner(context: self, job: $0).workflow } }
    }

    func notify(_ event: String, _ payload: JSONValue, in rows: SQLConnection) throws {
        try Outbox.add(Event("trove.\(event)", payload), from: "trove.\(configuration.hostName)", in: rows)
    }

    /// The seconds since this node was first asked about `key`. Downtime therefore counts against no timeout.
    func seconds(since key: String) -> Int {
        let now = Time.monotonic
        return timers.withLock { timers in
            if timers[key] == nil { timers = timers.filter { now - $0.value.last < 600_000 } }
            let first = timers[key]?.first ?? now
            timers[key] = (first, now)
            return (now - first) / 1000
        }
    }

    func resetTimer(_ key: String) { timers.withLock { $0[key] = nil } }

    func isRunning(timer key: String) -> Bool { timers.withLock { $0[key] != nil } }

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

    /// Checks `condition` until it holds or the time is up. Returns whether it does.
    static func poll(milliseconds: Int, until condition: () throws -> Bool) rethrows -> Bool {
        let (timer, deadline) = (Wakeup(), monotonic + milliseconds)
        var pause: UInt64 = 5_000_000
        while try !condition() {
            guard monotonic < deadline else { return false }
            timer.wait(after: timer.changes, nanoseconds: pause)
            pause = min(pause * 3 / 2, 250_000_000)
        }
        return true
    }
}
