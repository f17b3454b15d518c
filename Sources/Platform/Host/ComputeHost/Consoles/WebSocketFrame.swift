import NIOCore

/// A frame of RFC 6455, section 5.2, as a server reads and writes it.
///
/// NIO's frame coders would add its HTTP/1 parser and three more modules to every build.
struct WebSocketFrame {
    enum Opcode: UInt8 {
        case continuation = 0, text, binary
        case close = 8, ping, pong

        var isControl: Bool { rawValue >= Self.close.rawValue }
    }

    /// Why the server closes the connection (section 7.4.1).
    enum CloseCode: UInt16, Error {
        case normal = 1000, protocolError = 1002, messageTooLarge = 1009
    }

    /// A frame is held until it is complete. The longest message of a console is a VNC clipboard, of which QEMU takes
    /// 1 MiB after a short header.
    static let maxPayloadBytes = (1 << 20) + 1024
    /// The longest payload whose length fits the second byte, and the longest of a control frame.
    private static let maxShortBytes = 125

    let opcode: Opcode
    let payload: ByteBuffer

    /// Takes a client's frame from `input`. Returns `nil`, and takes nothing, if the frame is incomplete.
    static func read(from input: inout ByteBuffer) throws(CloseCode) -> WebSocketFrame? {
        var rest = input
        guard let first: UInt8 = rest.readInteger(), let second: UInt8 = rest.readInteger() else { return nil }
        // No extension was agreed, so the reserved bits are zero. Clients must mask.
        guard let opcode = Opcode(rawValue: first & 0x7F), second & 0x80 != 0 else { throw .protocolError }
        let isFinal = first & 0x80 != 0
        let shortLength = second & 0x7F
        guard !opcode.isControl || (isFinal && shortLength <= maxShortBytes) else { throw .protocolError }
        let length: UInt64? =
            switch shortLength {
            case 126: rest.readInteger(as: UInt16.self).map(UInt64.init)
            case 127: rest.readInteger(as: UInt64.self)
            default: UInt64(shortLength)
            }
        guard let length else { return nil }
        guard length <= maxPayloadBytes else { throw .messageTooLarge }
        guard let mask = rest.readBytes(length: 4), var bytes = rest.readBytes(length: Int(length)) else { return nil }
        for index in bytes.indices { bytes[index] ^= mask[index % 4] }
        input = rest
        return WebSocketFrame(opcode: opcode, payload: ByteBuffer(bytes: bytes))
    }

    /// What precedes the payload in a final, unmasked frame.
    var header: ByteBuffer {
        var header = ByteBuffer(integer: 0x80 | opcode.rawValue)
        let length = payload.readableBytes
        switch length {
        case ...Self.maxShortBytes: header.writeInteger(UInt8(length))
        case ...Int(UInt16.max): header.writeMultipleIntegers(UInt8(126), UInt16(length))
        default: header.writeMultipleIntegers(UInt8(127), UInt64(length))
        }
        return header
    }
}
