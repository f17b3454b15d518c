import NIOCore

/// The server's side of a WebSocket (RFC 6455) as a stream of bytes.
final class WebSocketHandler: ChannelDuplexHandler {
    typealias InboundIn = WebSocketFrame
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private struct Decoder: ByteToMessageDecoder {
        typealias InboundOut = WebSocketFrame

        func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) throws -> DecodingState {
            guard let frame = try WebSocketFrame.read(from: &buffer) else { return .needMoreData }
            context.fireChannelRead(wrapInboundOut(frame))
            return .continue
        }
    }

    private var isClosing = false

    /// Adds the decoder and a handler to a channel whose handshake is over.
    static func add(to channel: any Channel) throws {
        try channel.pipeline.syncOperations.addHandlers(ByteToMessageHandler(Decoder()), WebSocketHandler())
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isClosing else { return }
        let frame = unwrapInboundIn(data)
        switch frame.opcode {
        case .binary, .text, .continuation: context.fireChannelRead(wrapInboundOut(frame.payload))
        case .ping where context.channel.isWritable:
            send(.pong, frame.payload, context)
            context.flush()
        case .ping, .pong: break
        case .close: close(context, .normal)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let code = error as? WebSocketFrame.CloseCode else { return context.fireErrorCaught(error) }
        close(context, code)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        send(.binary, unwrapOutboundIn(data), context, promise: promise)
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        close(context, .normal, promise: promise)
    }

    private func close(
        _ context: ChannelHandlerContext, _ code: WebSocketFrame.CloseCode, promise: EventLoopPromise<Void>? = nil
    ) {
        if !isClosing {
            isClosing = true
            send(.close, ByteBuffer(integer: code.rawValue), context)
            context.flush()
        }
        context.close(promise: promise)
    }

    private func send(
        _ opcode: WebSocketFrame.Opcode, _ payload: ByteBuffer, _ context: ChannelHandlerContext,
        promise: EventLoopPromise<Void>? = nil
    ) {
        context.write(wrapOutboundOut(WebSocketFrame(opcode: opcode, payload: payload).header), promise: nil)
        context.write(wrapOutboundOut(payload), promise: promise)
    }
}
