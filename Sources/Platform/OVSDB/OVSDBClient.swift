package import JSON

/// A client of one OVSDB database (RFC 7047) that keeps a replica of some columns. For one thread; calls block.
package final class OVSDBClient {
    /// The monitored columns. It includes the effects of every transaction that has returned.
    package private(set) var replica = Replica()
    private let database: String
    private let socket: OVSDBSocket
    private var framing = MessageFraming()
    private var lastID = 0

    /// Connects to the first of the comma-separated addresses that accepts, and reads the given columns of each table.
    package init(
        _ addresses: String, certificates: String?, database: String, monitoring columns: [String: [String]]
    ) throws(OVSDBError) {
        var result = Result<OVSDBSocket, OVSDBError>.failure(OVSDBError("no address"))
        for address in addresses.split(separator: ",").shuffled() {
            result = Result { () throws(OVSDBError) in try OVSDBSocket(String(address), certificates: certificates) }
            if case .success = result { break }
        }
        socket = try result.get()
        self.database = database
        replica = try Replica(schema: call("get_schema", [.string(database)]), columns: columns)
        let requests = columns.map {
            JSONMember($0, .array([.object([JSONMember("columns", .array($1.map(JSONValue.string)))])]))
        }
        replica.apply(try call("monitor_cond", [.string(database), .null, .object(requests)]))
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

    /// Checks that the server still responds.
    package func ping() throws(OVSDBError) { _ = try call("echo", []) }

    /// Handles what the server has sent, without waiting for more.
    package func receive() throws(OVSDBError) {
        while true {
            while let message = try framing.next() { try handle(message) }
            guard socket.isReadable else { return }
            try socket.read(into: &framing.bytes)
        }
    }

    /// The rows that have changed since the last call.
    package func takeChanges() -> [Replica.Change] { replica.takeChanges() }

    private func call(_ method: String, _ parameters: [JSONValue]) throws(OVSDBError) -> JSONValue {
        lastID += 1
        try send([("method", .string(method)), ("params", .array(parameters)), ("id", .integer(lastID))])
        while true {
            while let message = try framing.next() {
                guard message["method"] == nil, message["id"]?.integer == lastID else {
                    try handle(message)
                    continue
                }
                if let error = message["error"], error != .null { throw OVSDBError("\(method): \(error.text)") }
                return message["result"] ?? .null
            }
            try socket.read(into: &framing.bytes)
        }
    }

    private func handle(_ message: JSONValue) throws(OVSDBError) {
        switch message["method"]?.string {
        case "echo":
            try send([("result", message["params"] ?? .null), ("error", .null), ("id", message["id"] ?? .null)])
        case "update2": replica.apply(message["params"]?.array?.last ?? .null)
        case "monitor_canceled": throw OVSDBError("the database was replaced")
        default: break
        }
    }

    private func send(_ members: [(String, JSONValue)]) throws(OVSDBError) {
        try socket.write(JSONValue.object(members.map { JSONMember($0, $1) }).encoded)
    }
}

/// Splits a stream into JSON objects, which follow each other without a separator.
struct MessageFraming {
    var bytes: [UInt8] = []
    private var (scanned, depth, isInString, isEscaped) = (0, 0, false, false)

    private static let maxMessageBytes = 256 << 20

    mutating func next() throws(OVSDBError) -> JSONValue? {
        guard bytes.count <= Self.maxMessageBytes else { throw OVSDBError("a message is larger than 256 MiB") }
        while scanned < bytes.count {
            let byte = bytes[scanned]
            scanned += 1
            if isInString {
                (isInString, isEscaped) = (isEscaped || byte != 0x22, !isEscaped && byte == 0x5C)
            } else if byte == 0x22 {
                isInString = true
            } else if byte == 0x7B {
                depth += 1
            } else if byte == 0x7D {
                depth -= 1
                guard depth <= 0 else { continue }
                defer {
                    bytes = Array(bytes[scanned...])
                    (scanned, depth) = (0, 0)
                }
                do { return try JSONValue(parsing: bytes[..<scanned]) } catch {
                    throw OVSDBError("a message is not valid JSON: \(error)")
                }
            }
        }
        return nil
    }
}
