import Glibc

/// Reads DNS messages from a non-blocking TCP socket, where each follows its length in two bytes (RFC 1035, 4.2.2).
struct DNSStream {
    enum Progress {
        case incomplete
        case message([UInt8])
        /// The connection has ended, or the message is too long.
        case failed
    }

    private let maxMessageBytes: Int
    private var bytes: [UInt8] = []

    init(maxMessageBytes: Int) { self.maxMessageBytes = maxMessageBytes }

    static func frame(_ message: [UInt8]) -> [UInt8] {
        [UInt8(truncatingIfNeeded: message.count >> 8), UInt8(truncatingIfNeeded: message.count)] + message
    }

    /// Reads no further than the end of one message.
    mutating func read(from socket: Descriptor) -> Progress {
        while true {
            let length = bytes.count < 2 ? 0 : Int(bytes[0]) << 8 | Int(bytes[1])
            guard length <= maxMessageBytes else { return .failed }
            if bytes.count == length + 2 {
                defer { bytes = [] }
                return .message(Array(bytes[2...]))
            }
            var piece = [UInt8](repeating: 0, count: length + 2 - bytes.count)
            let count = recv(socket.number, &piece, piece.count, 0)
            guard count > 0 else { return count < 0 && errno == EAGAIN ? .incomplete : .failed }
            bytes += piece[..<count]
        }
    }
}
