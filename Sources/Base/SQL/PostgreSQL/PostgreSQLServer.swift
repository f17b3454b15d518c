import Daemon
import Glibc
import Synchronization

/// The tables of a service on a PostgreSQL server. Other processes may change them too.
final class PostgreSQLServer: SQLEngine {
    private let address: PostgreSQLAddress
    private let news = PostgreSQLNews()
    private let listens: Bool

    /// Seconds for an answer: to event loops, to others (a write may wait for ten seconds until it is its turn), and to migrations.
    private static let (urgentPatience, patience, longPatience) = (2, 15, 600)

    /// `listens` spends a connection on noticing changes and outages.
    init(_ address: PostgreSQLAddress, listens: Bool = true) {
        self.address = address
        self.listens = listens
    }

    deinit { news.end() }

    var revision: UInt64 { news.revision }

    func noteChange() { news.note() }

    func expectAnswers() throws(SQLFailure) { if let failure = news.failure { throw failure } }

    /// No connection is made after this.
    func close() { news.end() }

    func connect(isUrgent: Bool) throws(SQLFailure) -> any SQLEngineConnection {
        try PostgreSQLConnection(address, seconds: isUrgent ? Self.urgentPatience : Self.patience, isUrgent: isUrgent)
    }

    /// A connection for migrations.
    static func open(_ address: PostgreSQLAddress) throws(SQLFailure) -> PostgreSQLConnection {
        try PostgreSQLConnection(address, seconds: longPatience)
    }

    func migrate(_ migrations: [String]) throws(SQLFailure) {
        try Self.open(address).migrate(migrations)
        guard listens else { return }
        do { try news.begin(address, seconds: Self.urgentPatience) } catch {
            throw SQLFailure(kind: .other, message: "no thread for a database: \(error)")
        }
    }
}

/// Hears of each change, whoever makes it. While nobody can tell, no two revisions are the same: nothing stays true that was read before.
final class PostgreSQLNews: Sendable {
    private let changes = Atomic<UInt64>(0)
    private let isListening = Atomic(false)
    private let isOver = Atomic(false)
    /// Why nobody can tell.
    private let reason = Mutex<SQLFailure?>(nil)

    /// A line that broke without a word is noticed after this pause and the time for an answer.
    private static let pause: UInt64 = 1000
    private static let retryMicroseconds: UInt32 = 250_000

    private var isHeard: Bool { isListening.load(ordering: .acquiring) }

    /// Why a question would get no answer now, as far as is known.
    var failure: SQLFailure? {
        guard !isOver.load(ordering: .relaxed) else {
            return SQLFailure(kind: .unreachable, message: "the database is closed")
        }
        return isHeard ? nil : reason.withLock { $0 }
    }

    var revision: UInt64 {
        isHeard ? changes.load(ordering: .acquiring) : changes.wrappingAdd(1, ordering: .acquiringAndReleasing).newValue
    }

    func note() { changes.wrappingAdd(1, ordering: .acquiringAndReleasing) }

    /// Waits until the first change would be heard.
    func begin(_ address: PostgreSQLAddress, seconds: Int) throws(FileError) {
        let first = Semaphore()
        _ = try ServiceThread(named: "database") { [self] in
            listen(address, seconds) { first.post() }
            first.post()
            while !isOver.load(ordering: .relaxed) {
                var wasHeard = false
                listen(address, seconds) { wasHeard = true }
                if !wasHeard { usleep(Self.retryMicroseconds) }
            }
        }
        first.wait()
    }

    /// Ends within a second.
    func end() { isOver.store(true, ordering: .relaxed) }

    /// Returns when the server has gone away, or at the end.
    private func listen(_ address: PostgreSQLAddress, _ seconds: Int, whenHeard: () -> Void) {
        defer { isListening.store(false, ordering: .releasing) }
        do throws(SQLFailure) {
            let connection = try PostgreSQLConnection(address, seconds: seconds)
            try connection.listen()
            // What has happened before is not told.
            note()
            isListening.store(true, ordering: .releasing)
            whenHeard()
            while !isOver.load(ordering: .relaxed) {
                if try connection.hearNews(milliseconds: Self.pause) { note() }
            }
        } catch {
            reason.withLock { $0 = error }
        }
    }
}
