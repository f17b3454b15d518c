import Hypervisor
import NIOCore

/// The last handler of a channel whose `autoRead` is off. It can receive frames, and then be joined to another.
///
/// Unchecked: its state is used only on the channel's event loop, as are its methods.
final class Link: ChannelInboundHandler, @unchecked Sendable {
    typealias InboundIn = ByteBuffer

    let channel: any Channel
    /// Received and not passed on yet.
    private var held = ByteBuffer()
    private var frame: EventLoopPromise<ByteBuffer>?
    private var peer: (any Channel)?
    private var lastWrite: EventLoopFuture<Void>
    private var isEnded = false

    /// Adds itself to the channel.
    init(on channel: any Channel) throws {
        self.channel = channel
        lastWrite = channel.eventLoop.makeSucceededVoidFuture()
        try channel.pipeline.syncOperations.addHandler(self)
    }

    /// Sends the bytes after their number.
    @discardableResult
    func send(frame bytes: ByteBuffer) -> EventLoopFuture<Void> {
        let length = channel.writeAndFlush(ByteBuffer(integer: UInt32(bytes.readableBytes)))
        // TLS buffers little before its handshake is over, which it is when the length has gone.
        return bytes.readableBytes == 0 ? length : length.flatMap { [channel] in channel.writeAndFlush(bytes) }
    }

    /// Closes the channel if no frame comes in time.
    func receiveFrame(within timeout: TimeAmount) -> EventLoopFuture<ByteBuffer> {
        let promise = channel.eventLoop.makePromise(of: ByteBuffer.self)
        frame = promise
        let timer = channel.eventLoop.scheduleTask(in: timeout) { [channel] in channel.close(promise: nil) }
        promise.futureResult.whenComplete { _ in timer.cancel() }
        if let bytes = held.readLengthPrefixedSlice(as: UInt32.self) {
            frame.take()?.succeed(bytes)
        } else if isEnded {
            end()
        } else if channel.isActive {
            channel.read()
        }
        return promise.futureResult
    }

    /// From now on each link sends what the other receives, no faster than it is taken, and ends when the other does.
    /// Both must be on the same event loop.
    func join(_ other: Link) {
        for (from, to) in [(self, other), (other, self)] {
            from.peer = to.channel
            from.passOn()
            if from.isEnded { from.end() } else { from.channel.read() }
        }
    }

    func channelActive(context: ChannelHandlerContext) { if frame != nil || peer != nil { context.read() } }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        if held.readableBytes == 0 { held = bytes } else { held.writeImmutableBuffer(bytes) }
        guard frame != nil else { return passOn() }
        guard let length = held.getInteger(at: held.readerIndex, as: UInt32.self) else { return }
        guard length <= TunnelRequest.maxFrameBytes else { return context.close(promise: nil) }
        if let bytes = held.readLengthPrefixedSlice(as: UInt32.self) { frame.take()?.succeed(bytes) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        if frame != nil || peer != nil { lastWrite.whenSuccess { [channel] in channel.read() } }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed { context.close(promise: nil) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        frame.take()?.fail(error)
        context.close(promise: nil)
    }

    func handlerRemoved(context: ChannelHandlerContext) { end() }

    private func passOn() {
        guard let peer, held.readableBytes > 0 else { return }
        lastWrite = peer.writeAndFlush(held)
        held = ByteBuffer()
    }

    private func end() {
        isEnded = true
        frame.take()?.fail(HypervisorError.unavailable("The connection was closed."))
        if let peer = peer.take() { lastWrite.whenComplete { _ in peer.close(promise: nil) } }
    }
}
