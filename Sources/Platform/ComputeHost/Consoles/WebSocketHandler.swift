import NIOCore
import NIOWebSocket

/// The server's side of a WebSocket (RFC 6455) as a stream of bytes, on top of NIO's frame coders.
final class WebSocketHandler: ChannelDuplexHandler {
    typealias InboundIn = WebSocketFrame
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = WebSocketFrame

    /// A frame is held until it is complete. The longest message of a console is a VNC clipboard, of which QEMU takes
    /// 1 MiB after a short header.
    static let maxFrameBytes = (1 << 20) + 1024

    private var isClosing = false

    /// Adds the coders and a handler to a channel whose handshake is over.
    static func add(to channel: any Channel) throws {
        try channel.pipeline.syncOperations.addHandlers(
            WebSocketFrameEncoder(), ByteToMessageHandler(WebSocketFrameDecoder(maxFrameSize: maxFrameBytes)),
            WebSocketHandler())
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isClosing else { return }
        let frame = unwrapInboundIn(data)
        // Clients must mask, and no extension was agreed.
        guard frame.maskKey != nil, !frame.rsv1, !frame.rsv2, !frame.rsv3 else { return close(context, .protocolError) }
        switch frame.opcode {
        case .binary, .text, .continuation: context.fireChannelRead(wrapInboundOut(frame.unmaskedData))
        case .ping where context.channel.isWritable:
            context.writeAndFlush(wrap(.pong, frame.unmaskedData), promise: nil)
        case .ping, .pong: break
        case .connectionClose: close(context, .normalClosure)
        default: close(context, .protocolError)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let error = error as? NIOWebSocketError else { return context.fireErrorCaught(error) }
        close(context, error == .invalidFrameLength ? .messageTooLarge : .protocolError)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        context.write(wrap(.binary, unwrapOutboundIn(data)), promise: promise)
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        close(context, .normalClosure, promise: promise)
    }

    private func close(
        _ context: ChannelHandlerContext, _ code: WebSocketErrorCode, promise: EventLoopPromise<Void>? = nil
    ) {
        if !isClosing {
            isClosing = true
            var payload = ByteBuffer()
            payload.write(webSocketErrorCode: code)
            context.writeAndFlush(wrap(.connectionClose, payload), promise: nil)
        }
        context.close(promise: promise)
    }

    private func wrap(_ opcode: WebSocketOpcode, _ payload: ByteBuffer) -> NIOAny {
        wrapOutboundOut(WebSocketFrame(fin: true, opcode: opcode, data: payload))
    }
}
