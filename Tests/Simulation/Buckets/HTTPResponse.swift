/// A response as a client parses it.
struct HTTPResponse {
    var status: Int
    /// By their names in lower case.
    var headers: [String: String] = [:]
    var body: [UInt8] = []

    /// `nil` unless it is complete.
    init?(_ bytes: [UInt8], hasBody: Bool = true) {
        var rest = bytes[...]
        func line() -> String? {
            guard let end = rest.firstIndex(of: UInt8(ascii: "\n")) else { return nil }
            defer { rest = rest[(end + 1)...] }
            return String(decoding: rest[..<end].dropLast(), as: UTF8.self)
        }
        guard let first = line(), let status = Int(first.dropFirst("HTTP/1.1 ".count).prefix(3)) else { return nil }
        self.status = status
        while let field = line(), let colon = field.firstIndex(of: ":") {
            headers[field[..<colon].lowercased()] = String(field[colon...].dropFirst(2))
        }
        guard hasBody else { return }
        guard headers["transfer-encoding"] == "chunked" else {
            guard headers["content-length"].flatMap({ Int($0) }) ?? rest.count == rest.count else { return nil }
            body = Array(rest)
            return
        }
        while let size = line().flatMap({ Int($0, radix: 16) }) {
            if size == 0 { return }
            body += rest.prefix(size)
            rest = rest.dropFirst(size + 2)
        }
        return nil
    }
}
