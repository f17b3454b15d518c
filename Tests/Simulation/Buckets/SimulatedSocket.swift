import NIOCore

/// The server's end of a client's connection. Like a socket without `autoRead`, it delivers input only on request.
final class SimulatedSocket: Channel, ChannelCore, @unchecked Sendable {
    // Unchecked: there is one thread.

    enum Input {
        case bytes(ArraySlice<UInt8>)
        /// The client has closed its side.
        case end
        case reset
    }

    let eventLoop: any EventLoop
    private(set) lazy var pipeline = ChannelPipeline(channel: self)
    private(set) var isActive = true
    private let closed: EventLoopPromise<Void>
    private var input: [Input] = []
    private var wantsInput = false
    private var unflushed: [UInt8] = []
    private var output: [UInt8] = []
    private var onEnd: (([UInt8]) -> Void)?

    /// - Parameter onEnd: gets all that the server has sent, when the server closes its side.
    init(on loop: SimulatedLoop, onEnd: @escaping ([UInt8]) -> Void) {
        eventLoop = loop
        closed = loop.makePromise()
        self.onEnd = onEnd
    }

    func receive(_ piece: Input) {
        input.append(piece)
        deliver()
    }

    private func deliver() {
        guard isActive, wantsInput, !input.isEmpty else { return }
        wantsInput = false
        switch input.removeFirst() {
        case .bytes(let bytes):
            pipeline.fireChannelRead(ByteBuffer(bytes: bytes))
            pipeline.fireChannelReadComplete()
        case .end: pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        case .reset: pipeline.fireErrorCaught(IOError(errnoCode: 104, reason: "connection reset"))
        }
    }

    func read0() {
        wantsInput = true
        if !input.isEmpty { eventLoop.execute { self.deliver() } }
    }

    func write0(_ data: NIOAny, promise: EventLoopPromise<Void>?) {
        unflushed += unwrapData(data, as: ByteBuffer.self).readableBytesView
        promise?.succeed()
    }

    func flush0() {
        output += unflushed
        unflushed = []
    }

    func close0(error: any Error, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        onEnd?(output)
        onEnd = nil
        promise?.succeed()
        guard mode == .all, isActive else { return }
        isActive = false
        pipeline.fireChannelInactive()
        eventLoop.execute { [self] in
            removeHandlers(pipeline: pipeline)
            closed.succeed()
        }
    }

    // MARK: The rest of NIO's protocols

    var allocator: ByteBufferAllocator { ByteBufferAllocator() }
    var closeFuture: EventLoopFuture<Void> { closed.futureResult }
    var localAddress: SocketAddress? { nil }
    var remoteAddress: SocketAddress? { nil }
    var parent: (any Channel)? { nil }
    var isWritable: Bool { true }
    var _channelCore: any ChannelCore { self }
    private var unsupported: ChannelError { .operationUnsupported }

    func setOption<Option: ChannelOption>(_ option: Option, value: Option.Value) -> EventLoopFuture<Void> {
        eventLoop.makeFailedFuture(unsupported)
    }

    func getOption<Option: ChannelOption>(_ option: Option) -> EventLoopFuture<Option.Value> {
        eventLoop.makeFailedFuture(unsupported)
    }

    func localAddress0() throws -> SocketAddress { throw unsupported }
    func remoteAddress0() throws -> SocketAddress { throw unsupported }
    func register0(promise: EventLoopPromise<Void>?) { promise?.fail(unsupported) }
    func bind0(to: SocketAddress, promise: EventLoopPromise<Void>?) { promise?.fail(unsupported) }
    func connect0(to: SocketAddress, promise: EventLoopPromise<Void>?) { promise?.fail(unsupported) }
    func triggerUserOutboundEvent0(_ event: Any, promise: EventLoopPromise<Void>?) { promise?.fail(unsupported) }
    func channelRead0(_ data: NIOAny) {}
    func errorCaught0(error: any Error) {}
}
