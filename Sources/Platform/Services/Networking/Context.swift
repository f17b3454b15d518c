import Daemon
import Glibc
import PlatformKit
import SQL
import Synchronization

/// The database of the service, and the signal that tells the reconciler about changes.
final class Context: Sendable {
    let database: Database
    let world: World
    let certificates: BalancerCertificates
    /// See `Agent.recent`.
    let recentAgents = Mutex<(version: [Int64?], agents: [Agent])>(([], []))
    private let publisher: String
    /// A pipe that is readable after a change on this node.
    let changeSignal: Int32
    private let signalWriter: Int32

    init(database path: String, hostName: String, world: World, certificates: BalancerCertificates) throws {
        (self.world, self.certificates) = (world, certificates)
        database = try Database(path: path, migrations: Schema.migrations)
        publisher = "network.\(hostName)"
        var ends: [Int32] = [0, 0]
        let type = SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue
        guard socketpair(AF_UNIX, Int32(type), 0, &ends) == 0 else {
            throw FileError(operation: "create", path: "a socket pair", code: errno)
        }
        (changeSignal, signalWriter) = (ends[0], ends[1])
    }

    deinit {
        close(changeSignal)
        close(signalWriter)
    }

    /// Without a call, the service itself is the caller.
    func read<Result: Sendable>(_ call: Call? = nil, _ body: (Transaction) throws -> Result) throws -> Result {
        try database.read { try body(transaction($0, call)) }
    }

    /// For short reads that must not wait behind a listing.
    func lookUp<Result: Sendable>(_ body: (Transaction) throws -> Result) throws -> Result {
        try database.lookUp { try body(transaction($0, nil)) }
    }

    /// `body` may run several times; see `WriteLocks`.
    @discardableResult
    func write<Result: Sendable>(
        _ call: Call? = nil, expecting locks: [String] = [], certificates: [String: String] = [:],
        _ body: (Transaction) throws -> Result
    ) throws -> Result {
        let result = try database.write(expecting: locks) { rows, locks in
            var tx = transaction(rows, call)
            tx.locks = locks
            tx.certificates = certificates
            let result = try body(tx)
            try tx.changedBalancers.finish(tx.elevated)
            try tx.storePending()
            try call?.endIfDryRun()
            return result
        }
        // A full pipe is readable too.
        _ = Glibc.write(signalWriter, "!", 1)
        return result
    }

    /// Empties `changeSignal`.
    func clearSignal() {
        var bytes = [UInt8](repeating: 0, count: 4096)
        while Glibc.read(changeSignal, &bytes, bytes.count) > 0 {}
    }

    private func transaction(_ rows: SQLConnection, _ call: Call?) -> Transaction {
        Transaction(
            rows: rows, project: call?.caller?.project?.id ?? "", isAdmin: call == nil || call?.caller?.isAdmin == true,
            readsAll: call == nil || call?.caller?.mayRead == true, now: world.clock.seconds, publisher: publisher,
            world: world)
    }
}
