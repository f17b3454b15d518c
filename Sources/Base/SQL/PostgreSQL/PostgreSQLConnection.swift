internal import CPostgreSQL
import Daemon
import Glibc

/// One connection to a PostgreSQL server, through libpq. No call waits for ever: a server that does not answer in time has gone away.
final class PostgreSQLConnection: SQLEngineConnection {
    private struct Key: Hashable {
        let sql: String
        let kinds: [PostgreSQLStatement.Kind]
    }

    private struct Prepared {
        let name: String
        /// Which value each `$1`, `$2` is.
        let parameters: [Int]
    }

    /// What a statement has led to.
    struct Answer {
        var rows: [SQLRow] = []
        var changed = 0
        /// What the server says that it has done: `COMMIT`.
        var status = ""
    }

    private let handle: OpaquePointer
    private let schema: String
    /// Nanoseconds.
    private let patience: UInt64
    private var statements: [Key: Prepared] = [:]
    private var nullable: Set<String>?
    /// Since they were forgotten the last time.
    private var preparedCount = 0
    private let hosts: PostgreSQLHosts
    private var endpoint: PostgreSQLHosts.Endpoint = ("", "")
    private var isConnected = true
    var isOpen: Bool { isConnected && hosts.allows(endpoint) }
    private(set) var changes = 0
    private var changesBefore = 0
    /// `nil` unless the transaction is a locked write.
    private var locks: Set<String>?
    /// How many migrations had run when the statements were prepared.
    private var schemaVersion: Int64?

    /// Statements that stay prepared. There is one for each combination of NULL and other values.
    private static let mostStatements = 1000
    /// For each host, unless the URI has a `connect_timeout`.
    private static let maxConnectSeconds = 5
    /// What a write begins with: whoever has it is the only one who changes anything, whichever process he is in.
    static let lockedTable = "ringfort_migration"
    static let beginSnapshot = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"

    /// - Parameters:
    ///   - seconds: how long the server may take for an answer.
    ///   - isUrgent: whether an event loop waits for it.
    init(_ address: PostgreSQLAddress, seconds: Int, isUrgent: Bool = false) throws(SQLFailure) {
        hosts = address.hosts
        schema = address.schema
        patience = UInt64(seconds) * 1_000_000_000
        // The later one counts where two say the same.
        let options = [
            ("fallback_application_name", "ringfort"), ("keepalives_idle", "10"), ("keepalives_interval", "5"),
            ("keepalives_count", "3"), ("connect_timeout", "\(min(seconds, Self.maxConnectSeconds))"),
            // Sending has no other end.
            ("tcp_user_timeout", "\(seconds * 1000)"), ("dbname", address.uri), ("client_encoding", "UTF8"),
        ]
        let slowStart = isUrgent ? [] : hosts.slowStartOverrides
        let overrides = try address.hosts.overrides()
        let texts = (options + overrides + slowStart).map { (strdup($0.0), strdup($0.1)) }
        defer {
            for text in texts {
                free(text.0)
                free(text.1)
            }
        }
        let names = texts.map { UnsafePointer($0.0) } + [nil]
        let values = texts.map { UnsafePointer($0.1) } + [nil]
        // Only the blocking call applies `connect_timeout`, and goes on to the next host when it has passed.
        guard let handle = PQconnectdbParams(names, values, 1) else {
            throw SQLFailure(kind: .other, message: "no memory for a connection")
        }
        self.handle = handle
        postgresql_be_quiet(handle)
        guard PQstatus(handle) == CONNECTION_OK else {
            hosts.connectionFailed()
            throw lost()
        }
        if !slowStart.isEmpty {
            var milliseconds = UInt32(seconds * 1000)
            setsockopt(PQsocket(handle), Int32(IPPROTO_TCP), TCP_USER_TIMEOUT, &milliseconds, 4)
        }
        endpoint = (String(cString: PQhost(handle)), String(cString: PQport(handle)))
        hosts.noteConnected(host: endpoint.host, port: endpoint.port)
        // Somebody who went away in the middle of a change doesn't keep others from theirs.
        // With its defaults, the server would keep the connections of a lost node for over two hours.
        try runScript(
            """
            SET search_path TO "\(schema)"; SET standard_conforming_strings TO on; SET lock_timeout TO '10s';
            SET idle_in_transaction_session_timeout TO '30s'; SET tcp_keepalives_idle TO 10;
            SET tcp_keepalives_interval TO 5; SET tcp_keepalives_count TO 3; SET tcp_user_timeout TO 25000
            """)
    }

    deinit { PQfinish(handle) }

    // MARK: Transactions

    func begin(_ purpose: SQLPurpose) throws(SQLFailure) {
        changesBefore = changes
        locks = nil
        switch purpose {
        case .read: try begin([Self.beginSnapshot])
        case .write: try begin(["BEGIN", "LOCK TABLE \(Self.lockedTable) IN EXCLUSIVE MODE"])
        case .lockedWrite(let names):
            locks = Set(names)
            // This mode excludes a plain write, but not itself.
            try begin(["BEGIN", "LOCK TABLE \(Self.lockedTable) IN ROW EXCLUSIVE MODE"] + names.map(lockStatement))
        }
    }

    /// Also notices that an upgraded node has migrated the tables: a prepared `SELECT *` fails once a column is added.
    private func begin(_ script: [String]) throws(SQLFailure) {
        do {
            let result = try runScript((script + ["SELECT done FROM \(Self.lockedTable)"]).joined(separator: "; "))
            let version = result.rows.first?.integer("done")
            if version != schemaVersion { statements.removeAll() }
            schemaVersion = version
        } catch {
            rollback()
            throw error
        }
    }

    func lock(_ name: String) throws(SQLFailure) {
        if locks?.insert(name).inserted == true { try runScript(lockStatement(name)) }
    }

    func advance(_ sequence: SQLSequence, by count: Int64) throws(SQLFailure) -> Int64? {
        let next = "SELECT max(nextval('\(sequence.rawValue)')) AS value FROM generate_series(1, \(count))"
        return try runScript(next).rows.first?.integer("value")
    }

    private func lockStatement(_ name: String) -> String { "SELECT pg_advisory_xact_lock(\(lockKey(name)))" }

    /// The FNV-1a hash of schema and name. Every release must compute the same.
    private func lockKey(_ name: String) -> UInt64 {
        let hash = "\(schema) \(name)".utf8.reduce(0xCBF2_9CE4_8422_2325 as UInt64) {
            ($0 ^ UInt64($1)) &* 0x100_0000_01B3
        }
        return hash >> 1
    }

    func commit(announces: Bool) throws(SQLFailure) {
        let isChange = announces && changes != changesBefore
        let answer = try runScript(isChange ? "NOTIFY \"\(schema)\"; COMMIT" : "COMMIT")
        // It does not call that an error.
        guard answer.status == "COMMIT" else {
            throw SQLFailure(kind: .other, message: "nothing was changed: a statement of the transaction had failed")
        }
    }

    func rollback() {
        guard isOpen, PQtransactionStatus(handle) != PQTRANS_IDLE else { return }
        _ = try? runScript("ROLLBACK")
    }

    // MARK: Statements

    func run(_ sql: String, _ values: [SQLValue]) throws(SQLFailure) -> (rows: [SQLRow], changed: Int) {
        let key = Key(sql: sql, kinds: values.map { PostgreSQLStatement.Kind($0) })
        let statement = try prepared(key)
        var (bytes, ends): ([UInt8], [Int]) = ([], [])
        for index in statement.parameters {
            Self.append(values[index], to: &bytes)
            ends.append(bytes.count)
        }
        // There has to be an address, also of nothing.
        bytes.append(0)
        let starts = [0] + ends
        let lengths = zip(ends, starts).map { Int32(clamping: $0 - $1) }
        let formats = [Int32](repeating: 1, count: ends.count)
        let isSent = bytes.withUnsafeBytes { bytes in
            let texts = starts.dropLast().map {
                bytes.baseAddress?.advanced(by: $0).assumingMemoryBound(to: CChar.self)
            }
            return PQsendQueryPrepared(handle, statement.name, Int32(ends.count), texts, lengths, formats, 0)
        }
        do {
            let answer = try receive(isSent)
            changes += answer.changed
            return (answer.rows, answer.changed)
        } catch {
            // Tables may have changed since it was prepared.
            if error.kind == .other { statements[key] = nil }
            throw error
        }
    }

    /// Runs statements of PostgreSQL's own, without values.
    @discardableResult
    func runScript(_ script: String) throws(SQLFailure) -> Answer { try receive(PQsendQuery(handle, script)) }

    private func prepared(_ key: Key) throws(SQLFailure) -> Prepared {
        if let known = statements[key] { return known }
        if preparedCount >= Self.mostStatements {
            try runScript("DEALLOCATE ALL")
            statements.removeAll()
            preparedCount = 0
        }
        let catalog = PostgreSQLStatement.Catalog(
            columns: { name throws(SQLFailure) in try self.columns(of: name) },
            nullable: { () throws(SQLFailure) in try self.findNullable() })
        let statement = try PostgreSQLStatement(key.sql, key.kinds, catalog)
        let types = statement.parameters.map { key.kinds[$0].type }
        let name = "s\(preparedCount)"
        _ = try receive(PQsendPrepare(handle, name, statement.text, Int32(types.count), types))
        preparedCount += 1
        let prepared = Prepared(name: name, parameters: statement.parameters)
        statements[key] = prepared
        return prepared
    }

    /// The columns of a table, and whether each is part of its primary key.
    private func columns(of table: String) throws(SQLFailure) -> [(name: String, isKey: Bool)] {
        let (rows, _) = try run(
            """
            SELECT attname AS name, attnum = ANY (indkey) AS is_key FROM pg_attribute
            JOIN pg_index ON indrelid = attrelid AND indisprimary
            WHERE attrelid = to_regclass(?) AND attnum > 0 AND NOT attisdropped ORDER BY attnum
            """, [.text("\"\(table)\"")])
        return rows.map { ($0.text("name") ?? "", $0.bool("is_key")) }
    }

    /// Names of columns that may be NULL, in any table of the schema.
    private func findNullable() throws(SQLFailure) -> Set<String> {
        if let nullable { return nullable }
        let (rows, _) = try run(
            """
            SELECT DISTINCT attname AS name FROM pg_attribute JOIN pg_class ON pg_class.oid = attrelid
            WHERE relkind = 'r' AND attnum > 0 AND NOT attnotnull AND relnamespace = to_regnamespace(current_schema()::text)
            """, [])
        let names = Set(rows.compactMap { $0.text("name") })
        nullable = names
        return names
    }

    /// As PostgreSQL sends them itself: numbers in the order of the network.
    private static func append(_ value: SQLValue, to bytes: inout [UInt8]) {
        switch value {
        case .null: break
        case .integer(let number): withUnsafeBytes(of: number.bigEndian) { bytes += $0 }
        case .text(let text): bytes += text.utf8
        case .blob(let blob): bytes += blob
        }
    }

    // MARK: Answers

    /// Takes all that the server has to say to what was sent. The last result counts, or the first error.
    private func receive(_ isSent: Int32) throws(SQLFailure) -> Answer {
        guard isSent == 1 else { throw lost() }
        let end = MonotonicClock.system.nanoseconds + patience
        var answer = Answer()
        var failure: SQLFailure?
        while true {
            while PQisBusy(handle) == 1 {
                guard wait(for: Int16(POLLIN), until: end), PQconsumeInput(handle) == 1 else {
                    let loss = lost()
                    throw failure ?? loss
                }
            }
            guard let result = PQgetResult(handle) else { break }
            defer { PQclear(result) }
            switch PQresultStatus(result) {
            case PGRES_COMMAND_OK, PGRES_TUPLES_OK: answer = Self.answer(result)
            default: failure = failure ?? Self.failure(result, isOpen: PQstatus(handle) == CONNECTION_OK)
            }
        }
        if PQstatus(handle) != CONNECTION_OK { isConnected = false }
        guard let failure else { return answer }
        if failure.kind == .unreachable { isConnected = false }
        throw failure
    }

    /// False when the time is over.
    private func wait(for events: Int16, until end: UInt64) -> Bool {
        while true {
            let now = MonotonicClock.system.nanoseconds
            // Another server may have become the primary meanwhile.
            guard now < end, isOpen else { return false }
            var descriptor = pollfd(fd: PQsocket(handle), events: events, revents: 0)
            let count = poll(&descriptor, 1, Int32(clamping: min(1000, (end - now) / 1_000_000 + 1)))
            if count > 0 { return true }
            guard count == 0 || errno == EINTR else { return false }
        }
    }

    /// Gives the connection up.
    private func lost() -> SQLFailure {
        isConnected = false
        let reason = String(cString: PQerrorMessage(handle)).split(separator: "\n").joined(separator: " ")
        return SQLFailure(
            kind: .unreachable,
            message: "the database can't be reached: \(reason.isEmpty ? "it does not answer" : reason)")
    }

    private static func answer(_ result: OpaquePointer) -> Answer {
        var answer = Answer()
        answer.status = String(cString: PQcmdStatus(result))
        if !answer.status.hasPrefix("SELECT") { answer.changed = Int(String(cString: PQcmdTuples(result))) ?? 0 }
        let columns = 0..<PQnfields(result)
        let names = columns.map { String(cString: PQfname(result, $0)) }
        answer.rows = (0..<PQntuples(result)).map { row in
            SQLRow(names: names, values: columns.map { value(result, row, $0) })
        }
        return answer
    }

    private static func value(_ result: OpaquePointer, _ row: Int32, _ column: Int32) -> SQLValue {
        guard PQgetisnull(result, row, column) == 0, let start = PQgetvalue(result, row, column) else { return .null }
        let bytes = UnsafeRawBufferPointer(start: start, count: Int(PQgetlength(result, row, column)))
        let text = String(decoding: bytes, as: UTF8.self)
        switch PQftype(result, column) {
        case PostgreSQLType.boolean: return SQLValue(text == "t")
        case PostgreSQLType.blob: return .blob(blob(bytes))
        case let type where PostgreSQLType.numbers.contains(type):
            return Int64(text).map { .integer($0) } ?? .text(text)
        default: return .text(text)
        }
    }

    /// `\x00ff`
    private static func blob(_ text: UnsafeRawBufferPointer) -> [UInt8] {
        func digit(_ byte: UInt8) -> UInt8 { byte < 58 ? byte &- 48 : byte &- 87 }
        return stride(from: 2, to: text.count - 1, by: 2).map { digit(text[$0]) << 4 | digit(text[$0 + 1]) }
    }

    private static func failure(_ result: OpaquePointer, isOpen: Bool) -> SQLFailure {
        func field(_ code: Int32) -> String { PQresultErrorField(result, code).map { String(cString: $0) } ?? "" }
        let state = field(postgresql_state)
        // "PostgreSQL Error Codes"
        let kind: SQLFailure.Kind =
            switch state {
            case "23505": .unique
            case "23503", "23001": .reference
            case "55P03", "40001", "40P01": .busy
            case "54000": .tooLong
            case "57P01", "57P02", "57P03", "25P03": .unreachable
            case let state where state.hasPrefix("08") || state.hasPrefix("53"): .unreachable
            default: isOpen ? .other : .unreachable
            }
        let message = field(postgresql_message)
        return SQLFailure(
            kind: kind,
            message: message.isEmpty ? String(cString: PQresultErrorMessage(result)) : "\(message) (\(state))")
    }

    // MARK: Migrations

    /// Runs the scripts that have not run yet, all or none.
    ///
    /// - Parameter fill: is called in the same transaction when all tables have just been made.
    func migrate(
        _ migrations: [String], fill: (PostgreSQLConnection) throws(SQLFailure) -> Void = { _ in }
    ) throws(SQLFailure) {
        // Two processes that begin at the same time take turns.
        try runScript("BEGIN; SELECT pg_advisory_xact_lock(hashtext('ringfort \(schema)'))")
        do throws(SQLFailure) {
            // Whoever may not make a schema can be given one.
            let isThere = try run("SELECT 1 FROM pg_namespace WHERE nspname = ?", [.text(schema)]).rows.first != nil
            if !isThere { try runScript("CREATE SCHEMA \"\(schema)\"") }
            let isNew = try run("SELECT 1 WHERE to_regclass(?) IS NULL", [.text(Self.lockedTable)]).rows.first != nil
            if isNew { try runScript(PostgreSQLStatement.preparation(Self.lockedTable)) }
            try runScript(
                SQLSequence.allCases.map { "CREATE SEQUENCE IF NOT EXISTS \($0.rawValue) START \($0.start)" }
                    .joined(separator: "; "))
            let done = Int(try run("SELECT done FROM \(Self.lockedTable)", []).rows.first?.integer("done") ?? 0)
            let scripts = Migrations(migrations)
            guard done <= scripts.counted.count else { throw .laterVersion }
            for script in scripts.counted.dropFirst(done) + scripts.repeated {
                for statement in PostgreSQLStatement.statements(of: script) { _ = try run(statement, []) }
            }
            if done < scripts.counted.count {
                _ = try run("UPDATE \(Self.lockedTable) SET done = ?", [.integer(Int64(scripts.counted.count))])
            }
            if isNew { try fill(self) }
            try runScript("COMMIT")
        } catch {
            rollback()
            throw error
        }
    }

    // MARK: News

    func listen() throws(SQLFailure) { try runScript("LISTEN \"\(schema)\"") }

    /// Whether somebody has changed anything since the last call. Waits a while for that, and makes sure that the server is still there.
    func hearNews(milliseconds: UInt64) throws(SQLFailure) -> Bool {
        if wait(for: Int16(POLLIN), until: MonotonicClock.system.nanoseconds + milliseconds * 1_000_000) {
            guard PQconsumeInput(handle) == 1 else { throw lost() }
        } else {
            try runScript("SELECT 1")
        }
        var isNew = false
        while let news = PQnotifies(handle) {
            PQfreemem(news)
            isNew = true
        }
        return isNew
    }
}

/// Types as the server numbers them (pg_type).
enum PostgreSQLType {
    static let boolean: UInt32 = 16
    static let blob: UInt32 = 17
    static let integer: UInt32 = 20
    static let text: UInt32 = 25
    /// int8, int2, int4, oid, numeric: the last one is what sums have.
    static let numbers: Set<UInt32> = [integer, 21, 23, 26, 1700]
}
