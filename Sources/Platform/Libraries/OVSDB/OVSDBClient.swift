package import JSON

/// A client of one OVSDB database (RFC 7047) that keeps a replica of some columns. For one thread; calls block.
package final class OVSDBClient {
    /// The monitored columns. It includes the effects of every transaction that has returned.
    package private(set) var replica = Replica()
    private let database: String
    private let socket: OVSDBSocket
    private var framing = MessageFraming()
    private var lastID = 0

    /// The server builds its whole first response before it sends any, and would start over for a new connection.
    private static let firstRowsTimeoutSeconds: Int32 = 120

    /// Connects to the first of the comma-separated addresses that accepts, and reads the given columns of each table.
    package init(
        _ addresses: String, certificates: String?, database: String, monitoring columns: [String: Replica.Columns]
    ) throws(OVSDBError) {
        var result = Result<OVSDBSocket, OVSDBError>.failure(OVSDBError("no address"))
        for address in addresses.split(separator: ",").shuffled() {
            result = Result { () throws(OVSDBError) in try OVSDBSocket(String(address), certificates: certificates) }
            if case .success = result { break }
        }
        socket = try result.get()
        self.database = database
        replica = try Replica(schema: call("get_schema", [.string(database)]), columns: columns)
        framing.splitsTables = true
        let requests = columns.map { table, wanted in
            JSONMember(table, .array([.object([JSONMember("columns", .array(wanted.all.map(JSONValue.string)))])]))
        }
        _ = try call(
            "monitor_cond", [.string(database), .null, .object(requests)], timeoutSeconds: Self.firstRowsTimeoutSeconds)
    }

    /// For `poll`: readable when `receive` has something to do.
    package var descriptor: Int32 { socket.descriptor }

    /// Runs operations as one transaction.
    package func transact(_ operations: [JSONValue]) throws(OVSDBError) {
        for result in try call("transact", [.string(database)] + operations).array ?? [] {
            guard let name = result["error"]?.string else { continue }
            var error = OVSDBError("\(name): \(result["details"]?.string ?? "")")
            error.isRefusal = true
            throw error
        }
    }

    /// Reads some columns of all rows of a table once.
    package func select(_ columns: [String], from table: String) throws(OVSDBError) -> [JSONValue] {
        let operation = [
            JSONMember("op", .string("select")), JSONMember("table", .string(table)), JSONMember("where", .array([])),
            JSONMember("columns", .array(columns.map(JSONValue.string))),
        ]
        return try call("transact", [.string(database), .object(operation)]).array?.first?["rows"]?.array ?? []
    }

    /// Checks that the server still responds.
    package func ping() throws(OVSDBError) { _ = try call("echo", []) }

    /// Handles what the server has sent. It waits only for the rest of a message, so the replica has whole transactions.
    package func receive() throws(OVSDBError) {
        while true {
            while let message = try nextMessage() { try handle(message) }
            guard framing.isInMessage || socket.isReadable(withinSeconds: 0) else { return }
            try socket.read(into: &framing.bytes)
        }
    }

    /// The rows that have changed since the last call.
    package func takeChanges() -> [Replica.Change] { replica.takeChanges() }

    private func call(
        _ method: String, _ parameters: [JSONValue], timeoutSeconds: Int32 = OVSDBSocket.timeoutSeconds
    ) throws(OVSDBError) -> JSONValue {
        lastID += 1
        try send([("method", .string(method)), ("params", .array(parameters)), ("id", .integer(lastID))])
        while true {
            while let message = try nextMessage() {
                guard message["method"] == nil, message["id"]?.integer == lastID else {
                    try handle(message)
                    continue
                }
                if let error = message["error"], error != .null { throw OVSDBError("\(method): \(error.text)") }
                return message["result"] ?? .null
            }
            guard socket.isReadable(withinSeconds: timeoutSeconds) else {
                throw OVSDBError("\(method): no response within \(timeoutSeconds) seconds")
            }
            try socket.read(into: &framing.bytes)
        }
    }

    /// The next whole message among the bytes received. Rows go into the replica as they arrive.
    private func nextMessage() throws(OVSDBError) -> JSONValue? {
        while let piece = try framing.next() {
            switch piece {
            case .row(let table, let uuid, let update): replica.apply(update, to: uuid, in: table)
            case .message(let message): return message
            }
        }
        return nil
    }

    private func handle(_ message: JSONValue) throws(OVSDBError) {
        switch message["method"]?.string {
        case "echo":
            try send([("result", message["params"] ?? .null), ("error", .null), ("id", message["id"] ?? .null)])
        case "monitor_canceled": throw OVSDBError("the database was replaced")
        default: break
        }
    }

    private func send(_ members: [(String, JSONValue)]) throws(OVSDBError) {
        try socket.write(JSONValue.object(members.map { JSONMember($0, $1) }).encoded)
    }
}
