import NIOCore

/// The server's side of a WebSocket (RFC 6455) as a stream of bytes. Payloads are passed on as they arrive, so a
/// frame of any size takes no memory.
final class WebSocketHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum Opcode: UInt8 { case continuation, text, binary, close = 8, ping, pong }
    private enum CloseCode: UInt16 { case normal = 1000, protocolError = 1002 }

    private var input = ByteBuffer()
    /// Of the data frame that is arriving.
    private var remaining: UInt64 = 0
    private var mask: UInt32 = 0
    private var isClosing = false

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isClosing else { return }
        input.writeImmutableBuffer(unwrapInboundIn(data))
        while !isClosing, input.readableBytes > 0 {
            if remaining > 0 {
                let count = min(remaining, UInt64(input.readableBytes))
                remaining -= count
                context.fireChannelRead(wrapInboundOut(readPayload(Int(count))))
            } else if !readHeader(context) {
                break
            }
        }
        input.discardReadBytes()
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        context.write(frame(.binary, unwrapOutboundIn(data)), promise: promise)
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        close(context, .normal, promise: promise)
    }

    private func close(_ context: ChannelHandlerContext, _ code: CloseCode, promise: EventLoopPromise<Void>? = nil) {
        if !isClosing { context.writeAndFlush(frame(.close, ByteBuffer(integer: code.rawValue)), promise: nil) }
        isClosing = true
        context.close(promise: promise)
    }

    /// Reads the header of a data frame, or a whole control frame. Returns false if more bytes are needed.
    private func readHeader(_ context: ChannelHandlerContext) -> Bool {
        var rest = input
        guard let (first, second) = rest.readMultipleIntegers(as: (UInt8, UInt8).self) else { return false }
        let isControl = first & 8 != 0
        // Clients must mask, no extension was agreed, and control frames are short and whole.
        guard let opcode = Opcode(rawValue: first & 0x7F), second & 0x80 != 0,
            !isControl || (first & 0x80 != 0 && second & 0x7F < 126)
        else {
            close(context, .protocolError)
            return false
        }
        var length: UInt64? = UInt64(second & 0x7F)
        if length == 126 {
            length = rest.readInteger(as: UInt16.self).map { UInt64($0) }
        } else if length == 127 {
            length = rest.readInteger(as: UInt64.self)
        }
        guard let length, let key = rest.readInteger(as: UInt32.self), !isControl || length <= rest.readableBytes
        else { return false }
        (input, mask, remaining) = (rest, key, isControl ? 0 : length)
        guard isControl else { return true }
        let payload = readPayload(Int(length))
        if opcode == .close { close(context, .normal) }
        if opcode == .ping, context.channel.isWritable { context.writeAndFlush(frame(.pong, payload), promise: nil) }
        return true
    }

    private func readPayload(_ count: Int) -> ByteBuffer {
        var bytes = input.readBytes(length: count) ?? []
        for index in bytes.indices {
            mask = mask << 8 | mask >> 24
            bytes[index] ^= UInt8(truncatingIfNeeded: mask)
        }
        return ByteBuffer(bytes: bytes)
    }

    private func frame(_ opcode: Opcode, _ payload: ByteBuffer) -> NIOAny {
        var frame = ByteBuffer(integer: 0x80 | opcode.rawValue)
        switch payload.readableBytes {
        case ..<126: frame.writeInteger(UInt8(payload.readableBytes))
        case ..<65536: frame.writeMultipleIntegers(UInt8(126), UInt16(payload.readableBytes))
        default: frame.writeMultipleIntegers(UInt8(127), UInt64(payload.readableBytes))
        }
        frame.writeImmutableBuffer(payload)
        return wrapOutboundOut(frame)
    }
}
