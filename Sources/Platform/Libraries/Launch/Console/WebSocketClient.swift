import Cryptography
import Encoding
import HTTPClient
import Login

/// The client's side of a WebSocket (RFC 6455) that carries a stream of bytes.
struct WebSocketClient {
    enum Opcode: UInt8 {
        case continuation = 0
        case text, binary
        case close = 8
        case ping, pong
    }

    /// The longest payload whose length fits a frame's second byte. Typing needs no longer ones.
    static let maxSentBytes = 125
    private static let maxReceivedBytes: UInt64 = 2 << 20
    private static let maxHeadBytes = 16 << 10

    let connection: StreamConnection
    private var input: [UInt8] = []

    /// Opens a `ws` or `wss` URL. Its query is a secret, so no error names it.
    init(url text: String, caFile: String?) throws {
        guard text.hasPrefix("ws"), let url = HTTPURL("http" + text.dropFirst(2)) else {
            throw LaunchError("the cloud sent no WebSocket URL for the console")
        }
        connection = try StreamConnection.open(url, caFile: caFile)
        let key = String(decoding: ByteText.base64(try RandomBytes.make(16)), as: UTF8.self)
        let head = [
            "GET \(url.path)\(url.query.map { "?\($0)" } ?? "") HTTP/1.1", "Host: \(url.authority)",
            "Upgrade: websocket", "Connection: Upgrade", "Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: \(key)",
            "Sec-WebSocket-Protocol: binary", "", "",
        ]
        try connection.write(Array(head.joined(separator: "\r\n").utf8))
        let status = try readStatusLine()
        guard status.hasPrefix("HTTP/1.1 101") else {
            throw LaunchError("\(url.authority) did not open the console: \(status.prefix(100))")
        }
    }

    private mutating func readStatusLine() throws -> String {
        let deadline = ContinuousClock.now + .seconds(StreamConnection.timeoutSeconds)
        while input.count < Self.maxHeadBytes, ContinuousClock.now < deadline {
            try receive()
            guard let end = input.firstRange(of: Array("\r\n\r\n".utf8)) else { continue }
            defer { input.removeFirst(end.upperBound) }
            return String(decoding: input.prefix { $0 != 13 }, as: UTF8.self)
        }
        throw LaunchError("the console does not respond")
    }

    /// Sends one frame of at most `maxSentBytes`.
    func send(_ opcode: Opcode, _ payload: [UInt8] = []) throws {
        let mask = try RandomBytes.make(4)
        let header: [UInt8] = [0x80 | opcode.rawValue, 0x80 | UInt8(payload.count)]
        let masked = payload.indices.map { payload[$0] ^ mask[$0 % 4] }
        try connection.write(header + mask + masked)
    }

    /// Reads from the connection once.
    mutating func receive() throws {
        guard let bytes = connection.read() else { throw LaunchError("the connection to the console is lost") }
        input += bytes
    }

    /// Takes the next frame, if all of it has been received.
    mutating func nextFrame() throws -> (opcode: Opcode, payload: [UInt8])? {
        guard input.count >= 2 else { return nil }
        let start = input[1] == 127 ? 10 : input[1] == 126 ? 4 : 2
        guard input.count >= start else { return nil }
        let length = start == 2 ? UInt64(input[1]) : input[2..<start].reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        // A server masks nothing, and its pings are short.
        guard let opcode = Opcode(rawValue: input[0] & 0x7F), input[1] < 0x80, length <= Self.maxReceivedBytes,
            opcode != .ping || start == 2
        else { throw LaunchError("the console sent an invalid WebSocket frame") }
        let end = start + Int(length)
        guard input.count >= end else { return nil }
        defer { input.removeFirst(end) }
        return (opcode, Array(input[start..<end]))
    }
}
