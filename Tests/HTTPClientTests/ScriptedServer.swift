import Daemon
import Glibc
import Synchronization

/// A loopback server that answers each request with the next of its responses.
final class ScriptedServer: Sendable {
    struct Request {
        let connection: Int
        let head: String
        let body: [UInt8]
    }

    let port: Int
    private let listener: Int32
    private let responses: Mutex<[String]>
    private let seen = Mutex<[Request]>([])

    var url: String { "http://127.0.0.1:\(port)" }
    var requests: [Request] { seen.withLock { $0 } }

    /// In place of a response: closes the connection.
    static let hangUp = ""

    /// A response with `Connection: close` ends its connection. Without responses left, the server stays silent.
    init(_ responses: [String]) throws {
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isListening = withUnsafeMutablePointer(to: &address) { address in
            address.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(listener, $0, length) == 0 && listen(listener, 8) == 0 && getsockname(listener, $0, &length) == 0
            }
        }
        guard isListening else { throw FileError(operation: "listen", path: "127.0.0.1", code: errno) }
        self.listener = listener
        self.responses = Mutex(responses)
        port = Int(UInt16(bigEndian: address.sin_port))
        _ = try ServiceThread(named: "test server") { [self] in acceptAll() }
    }

    static func ok(_ body: String = "") -> String {
        "HTTP/1.1 200 OK\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
    }

    func stop() { shutdown(listener, Int32(SHUT_RDWR)) }

    private func acceptAll() {
        defer { close(listener) }
        for number in 0... {
            let connection = accept(listener, nil, nil)
            guard connection >= 0 else { return }
            _ = try? ServiceThread(named: "test client") { [self] in serve(connection, number) }
        }
    }

    private func serve(_ connection: Int32, _ number: Int) {
        defer { close(connection) }
        while let request = Self.read(connection, number) {
            seen.withLock { $0.append(request) }
            guard let response = responses.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) else { continue }
            if response == Self.hangUp { return }
            send(connection, response, response.utf8.count, Int32(MSG_NOSIGNAL))
            if response.contains("Connection: close") { return }
        }
    }

    private static func read(_ connection: Int32, _ number: Int) -> Request? {
        var bytes: [UInt8] = []
        while bytes.suffix(4) != [13, 10, 13, 10] {
            var byte: UInt8 = 0
            guard recv(connection, &byte, 1, 0) == 1 else { return nil }
            bytes.append(byte)
        }
        let head = String(decoding: bytes, as: UTF8.self)
        if head.contains("100-continue") {
            let interim = "HTTP/1.1 100 Continue\r\n\r\n"
            send(connection, interim, interim.utf8.count, Int32(MSG_NOSIGNAL))
        }
        let field = head.split(separator: "\r\n" as Character).first { $0.hasPrefix("Content-Length: ") }
        let length = field.flatMap { Int($0.dropFirst(16)) } ?? 0
        var body = [UInt8](repeating: 0, count: length)
        guard length == 0 || recv(connection, &body, length, Int32(MSG_WAITALL)) == length else { return nil }
        return Request(connection: number, head: head, body: body)
    }
}
