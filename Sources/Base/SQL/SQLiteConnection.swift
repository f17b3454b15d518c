internal import CSQLite
import Synchronization

/// A file with rows.
final class SQLiteFile: SQLEngine {
    private let path: String
    private let changes = Atomic<UInt64>(0)

    init(path: String) { self.path = path }

    var revision: UInt64 { changes.load(ordering: .acquiring) }

    func noteChange() { changes.wrappingAdd(1, ordering: .acquiringAndReleasing) }

    func expectAnswers() {}

    func connect(isUrgent: Bool) throws(SQLFailure) -> any SQLEngineConnection { try SQLiteConnection(path: path) }

    func migrate(_ migrations: [String]) throws(SQLFailure) { try SQLiteConnection(path: path).migrate(migrations) }
}

/// One connection to a file.
final class SQLiteConnection: SQLEngineConnection {
    private struct Prepared {
        let statement: OpaquePointer
        /// Of its columns, as they were the last time.
        var names: [String] = []
    }

    /// The last long answer: clients that look up names, and dashboards, ask for the same list again and again.
    private struct Answer {
        let sql: String
        let values: [SQLValue]
        /// `PRAGMA data_version`: another one once any other connection has written, of any process.
        let version: Int64?
        let rows: [SQLRow]

        static let fewestRows = 16
        static let mostBytes = 1 << 20

        /// Texts that are equal to Swift may have other bytes.
        func isFor(_ sql: String, _ values: [SQLValue]) -> Bool {
            self.sql == sql && self.values == values
                && zip(self.values, values).allSatisfy { ($0.text ?? "").utf8.elementsEqual(($1.text ?? "").utf8) }
        }
    }

    private var last: Answer?
    private var isReading = false
    private let handle: OpaquePointer
    private var statements: [String: Prepared] = [:]

    /// How long a statement waits for others.
    private static let patienceMilliseconds: Int32 = 10_000
    /// Statements that stay prepared; the service has some hundred.
    private static let mostStatements = 500

    init(path: String) throws(SQLFailure) {
        var handle: OpaquePointer?
        let flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX
        let code = sqlite3_open_v2(path, &handle, flags, nil)
        guard code == SQLITE_OK, let handle else {
            let failure = handle.map { Self.failure(code, $0) }
            sqlite3_close_v2(handle)
            throw failure ?? SQLFailure(kind: .other, message: "no memory for a database")
        }
        self.handle = handle
        sqlite3_busy_timeout(handle, Self.patienceMilliseconds)
        SQLiteJSON.register(with: handle)
        try chooseJournal(for: path)
        // A commit is on the disk before it is answered.
        for setting in ["synchronous = FULL", "foreign_keys = ON"] {
            _ = try run("PRAGMA \(setting)")
        }
    }

    deinit {
        for known in statements.values { sqlite3_finalize(known.statement) }
        sqlite3_close_v2(handle)
    }

    let isOpen = true

    /// A file has one writer at a time.
    func lock(_ name: String) {}

    func begin(_ purpose: SQLPurpose) throws(SQLFailure) {
        isReading = purpose == .read
        if !isReading { last = nil }
        try run(isReading ? "BEGIN" : "BEGIN IMMEDIATE")
    }

    func advance(_ sequence: SQLSequence, by count: Int64) -> Int64? { nil }

    func commit(announces: Bool) throws(SQLFailure) { try run("COMMIT") }

    func rollback() { _ = try? run("ROLLBACK") }

    func migrate(_ migrations: [String]) throws(SQLFailure) {
        let done = Int(try run("PRAGMA user_version").rows.first?.integer("user_version") ?? 0)
        let scripts = Migrations(migrations)
        guard done <= scripts.counted.count else { throw .laterVersion }
        for (number, script) in scripts.counted.enumerated().dropFirst(done) {
            do {
                try runScript("BEGIN IMMEDIATE; \(script); PRAGMA user_version = \(number + 1); COMMIT")
            } catch {
                try? runScript("ROLLBACK")
                throw error
            }
        }
        for script in scripts.repeated { try runScript(script) }
    }

    @discardableResult
    func run(_ sql: String, _ values: [SQLValue] = []) throws(SQLFailure) -> (rows: [SQLRow], changed: Int) {
        if let last, last.isFor(sql, values), last.version == (try version()) { return (last.rows, 0) }
        let result = try execute(sql, values)
        if isReading, result.rows.count >= Answer.fewestRows, Self.bytes(of: result.rows) <= Answer.mostBytes {
            last = Answer(sql: sql, values: values, version: try version(), rows: result.rows)
        }
        return result
    }

    /// Of what this transaction sees.
    func version() throws(SQLFailure) -> Int64? {
        try execute("PRAGMA data_version", []).rows.first?.integer("data_version")
    }

    private static func bytes(of rows: [SQLRow]) -> Int {
        rows.lazy.flatMap(\.values).reduce(0) { sum, value in
            let own =
                switch value {
                case .null, .integer: 0
                case .text(let text): text.utf8.count
                case .blob(let bytes): bytes.count
                }
            return sum + MemoryLayout<SQLValue>.stride + own
        }
    }

    private func execute(_ sql: String, _ values: [SQLValue]) throws(SQLFailure) -> (rows: [SQLRow], changed: Int) {
        let (statement, names) = try prepared(sql)
        defer {
            sqlite3_reset(statement)
            sqlite3_clear_bindings(statement)
        }
        for (index, value) in values.enumerated() {
            try check(Self.bind(value, to: statement, Int32(index + 1)))
        }
        var rows: [SQLRow] = []
        while true {
            let code = sqlite3_step(statement)
            guard code == SQLITE_ROW else {
                guard code == SQLITE_DONE else { throw Self.failure(code, handle) }
                return (rows, Int(sqlite3_changes(handle)))
            }
            rows.append(SQLRow(names: names, values: (0..<Int32(names.count)).map { Self.value(statement, $0) }))
        }
    }

    func sumOfHashes(of columns: String, in table: String) throws(SQLFailure) -> String {
        let (statement, names) = try prepared("SELECT \(columns) FROM \(table)")
        defer { sqlite3_reset(statement) }
        var sum: UInt64 = 0
        while case let code = sqlite3_step(statement), code != SQLITE_DONE {
            guard code == SQLITE_ROW else { throw Self.failure(code, handle) }
            var hash = RowHash()
            for column in 0..<Int32(names.count) {
                hash.add(UInt8(truncatingIfNeeded: sqlite3_column_type(statement, column)))
                guard var next = sqlite3_column_blob(statement, column) else { continue }
                let end = next + Int(sqlite3_column_bytes(statement, column))
                while next < end {
                    hash.add(next.load(as: UInt8.self))
                    next += 1
                }
            }
            sum &+= hash.value
        }
        return String(sum)
    }

    var changes: Int { Int(sqlite3_total_changes(handle)) }

    /// Runs several statements, without values.
    private func runScript(_ script: String) throws(SQLFailure) {
        try check(sqlite3_exec(handle, script, nil, nil, nil))
    }

    private func prepared(_ sql: String) throws(SQLFailure) -> (statement: OpaquePointer, names: [String]) {
        var known: Prepared
        if let last = statements[sql] { known = last } else { known = try prepare(sql) }
        let count = sqlite3_column_count(known.statement)
        if count != known.names.count {
            known.names = (0..<count).map { String(cString: sqlite3_column_name(known.statement, $0)) }
            statements[sql] = known
        }
        return (known.statement, known.names)
    }

    private func prepare(_ sql: String) throws(SQLFailure) -> Prepared {
        var statement: OpaquePointer?
        try check(sqlite3_prepare_v3(handle, sql, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &statement, nil))
        guard let statement else { throw SQLFailure(kind: .other, message: "there is no statement in: \(sql)") }
        if statements.count >= Self.mostStatements {
            for known in statements.values { sqlite3_finalize(known.statement) }
            statements.removeAll()
        }
        let prepared = Prepared(statement: statement)
        statements[sql] = prepared
        return prepared
    }

    private static func bind(_ value: SQLValue, to statement: OpaquePointer, _ index: Int32) -> Int32 {
        switch value {
        case .null: sqlite3_bind_null(statement, index)
        case .integer(let value): sqlite3_bind_int64(statement, index, value)
        case .text(let text): sqlite_bind_text_copy(statement, index, text, Int32(clamping: text.utf8.count))
        case .blob(let bytes):
            bytes.isEmpty
                ? sqlite3_bind_zeroblob(statement, index, 0)
                : sqlite_bind_blob_copy(statement, index, bytes, Int32(clamping: bytes.count))
        }
    }

    private static func value(_ statement: OpaquePointer, _ column: Int32) -> SQLValue {
        switch sqlite3_column_type(statement, column) {
        case SQLITE_NULL: return .null
        case SQLITE_INTEGER: return .integer(sqlite3_column_int64(statement, column))
        case SQLITE_BLOB:
            let count = Int(sqlite3_column_bytes(statement, column))
            guard count > 0, let bytes = sqlite3_column_blob(statement, column) else { return .blob([]) }
            return .blob(Array(UnsafeRawBufferPointer(start: bytes, count: count)))
        default:
            guard let text = sqlite3_column_text(statement, column) else { return .text("") }
            // There may be a NUL in it.
            let count = Int(sqlite3_column_bytes(statement, column))
            return .text(String(decoding: UnsafeBufferPointer(start: text, count: count), as: UTF8.self))
        }
    }

    private func check(_ code: Int32) throws(SQLFailure) {
        guard code == SQLITE_OK else { throw Self.failure(code, handle) }
    }

    private static func failure(_ code: Int32, _ handle: OpaquePointer) -> SQLFailure {
        let kind: SQLFailure.Kind =
            switch sqlite3_extended_errcode(handle) {
            case Int32(SQLITE_CONSTRAINT | 8 << 8), Int32(SQLITE_CONSTRAINT | 6 << 8): .unique
            case Int32(SQLITE_CONSTRAINT | 3 << 8): .reference
            case let code where code & 0xFF == SQLITE_BUSY: .busy
            default: .other
            }
        return SQLFailure(kind: kind, message: String(cString: sqlite3_errmsg(handle)))
    }
}
