internal import CPostgreSQL

/// Where a PostgreSQL server has the tables of a service: `postgresql://user:password@host:port/name?option=value#schema`.
struct PostgreSQLAddress: Sendable {
    /// As libpq has it (PostgreSQL's documentation, "Connection URIs").
    let uri: String
    /// Ours are never among those of others.
    let schema: String
    let hosts: PostgreSQLHosts

    private static let longestSchema = 63

    /// `nil` for the path of a file. No error repeats any of the text: there may be a password in it.
    init?(_ text: String) throws(SQLFailure) {
        guard ["postgresql://", "postgres://"].contains(where: { text.hasPrefix($0) }) else { return nil }
        let mark = text.lastIndex(of: "#")
        uri = String(text[..<(mark ?? text.endIndex)])
        schema = mark.map { String(text[text.index(after: $0)...]) } ?? "ringfort"
        let isName = schema.utf8.allSatisfy { $0 &- 97 < 26 || $0 &- 48 < 10 || $0 == UInt8(ascii: "_") }
        guard isName, (1...Self.longestSchema).contains(schema.utf8.count), !schema.hasPrefix("pg_") else {
            throw Self.unreadable
        }
        hosts = PostgreSQLHosts.shared(for: uri, options: try Self.check(uri))
    }

    /// libpq would take a part of a password for a port or a name where signs in it are not encoded, and say so.
    static func check(_ uri: String) throws(SQLFailure) -> [String: String] {
        guard let options = PQconninfoParse(uri, nil) else { throw unreadable }
        defer { PQconninfoFree(options) }
        var option = options
        var values: [String: String] = [:]
        while let keyword = option.pointee.keyword {
            if let value = option.pointee.val.map({ String(cString: $0) }) {
                values[String(cString: keyword)] = value
                switch String(cString: keyword) {
                case "port": guard value.utf8.allSatisfy({ $0 &- 48 < 10 || $0 == 44 }) else { throw unreadable }
                case "dbname", "host": guard !value.contains("@") else { throw unreadable }
                default: break
                }
            }
            option += 1
        }
        return values
    }

    private static let unreadable = SQLFailure(
        kind: .other,
        message: "the address of the database can't be read: it is postgresql://USER:PASSWORD@HOST:PORT/NAME, "
            + "with %40 for @, %2F for /, %3A for : and %23 for # in a password")
}
