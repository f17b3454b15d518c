import JSON

/// Splits a stream into JSON objects, which follow each other without a separator.
///
/// One message can hold the whole database, so its rows are delivered one by one and only a row has to fit in memory.
struct MessageFraming {
    enum Piece {
        /// A `<row-update2>` of the message that is arriving.
        case row(table: String, uuid: String, update: JSONValue)
        /// A whole message, in which the tables are empty.
        case message(JSONValue)
    }

    private enum Boundary { case tableStart, rowEnd, tableEnd, messageEnd }

    /// What has been received. All before `start` has been delivered or is in `outline`.
    var bytes: [UInt8] = []
    /// Whether objects at `tableDepth` are tables of rows. That holds for all messages but the schema.
    var splitsTables = false
    private var start = 0
    private var scanned = 0
    private var depth = 0
    /// Whether a colon has come last of all punctuation. The rows of a `select` are in an array instead.
    private var followsName = false
    private var isInTable = false
    private var isInString = false
    private var isEscaped = false
    /// The message so far, without its rows.
    private var outline: [UInt8] = []
    private var table = ""

    /// Below the message and its `<table-updates2>`. Arrays do not count.
    private static let tableDepth = 3
    private static let maxPieceBytes = 64 << 20

    /// Whether some of a message has been scanned, and not its end.
    var isInMessage: Bool { depth > 0 }

    /// `nil` if more bytes are needed.
    mutating func next() throws(OVSDBError) -> Piece? {
        while let boundary = scan() {
            let text = bytes[start..<scanned]
            start = scanned
            switch boundary {
            case .tableStart:
                outline += text
                // The outline ends in `"Table":{`, and a table's name has no escapes.
                let name = outline.split(separator: UInt8(ascii: "\"")).dropLast().last
                table = String(decoding: name ?? [], as: UTF8.self)
            case .rowEnd, .tableEnd:
                if boundary == .tableEnd { outline.append(UInt8(ascii: "}")) }
                var object = [UInt8(ascii: "{")]
                object += text.dropLast()
                object.append(UInt8(ascii: "}"))
                guard case .object(let rows) = try Self.parse(object), let row = rows.first else { continue }
                return .row(table: table, uuid: row.name, update: row.value)
            case .messageEnd:
                defer { outline = [] }
                return .message(try Self.parse(outline + text))
            }
        }
        if start > 0 {
            bytes = Array(bytes[start...])
            scanned -= start
            start = 0
        }
        guard bytes.count + outline.count <= Self.maxPieceBytes else {
            throw OVSDBError("a row or message is larger than \(Self.maxPieceBytes >> 20) MiB")
        }
        return nil
    }

    /// Advances `scanned` past the next boundary, or to the end of `bytes`.
    private mutating func scan() -> Boundary? {
        let count = bytes.count
        while scanned < count {
            let byte = bytes[scanned]
            scanned += 1
            if isEscaped {
                isEscaped = false
            } else if isInString {
                isEscaped = byte == 0x5C  // \
                isInString = byte != 0x22  // "
            } else if byte == 0x22 {
                isInString = true
            } else if byte == 0x7B {  // {
                depth += 1
                guard depth == Self.tableDepth else { continue }
                isInTable = splitsTables && followsName
                if isInTable { return .tableStart }
            } else if byte == 0x3A || byte == 0x5B {  // : [
                followsName = byte == 0x3A
            } else if byte == 0x2C {  // ,
                followsName = false
                if isInTable, depth == Self.tableDepth { return .rowEnd }
            } else if byte == 0x7D {  // }
                depth = max(0, depth - 1)
                if isInTable, depth == Self.tableDepth - 1 { return .tableEnd }
                if depth == 0 { return .messageEnd }
            }
        }
        return nil
    }

    private static func parse(_ text: [UInt8]) throws(OVSDBError) -> JSONValue {
        do { return try JSONValue(parsing: text) } catch { throw OVSDBError("a message is not valid JSON: \(error)") }
    }
}
