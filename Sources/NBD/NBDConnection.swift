import Logging
import NIOCore

/// One client: feeds its bytes to the state machines, runs its requests concurrently, and replies in any order.
///
/// It stops reading while too much is in progress or the client does not take its replies.
final class NBDConnection: ChannelDuplexHandler, @unchecked Sendable {
    // Unchecked: the state is used only on `eventLoop`; completions of the device go there first.
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let device: any BlockDevice
    private let gate: RequestGate?
    private let export: Negotiation.Export
    private let eventLoop: any EventLoop
    private let logger: Logger
    private var context: ChannelHandlerContext?
    private var negotiation: Negotiation
    /// Set when the negotiation is over.
    private var decoder: RequestDecoder?
    private var timeout: Scheduled<Void>?
    private var input = ByteBuffer()
    private var requestsInFlight = 0
    private var bytesInFlight = 0
    private var isProcessing = false
    private var isReadWanted = false
    private var isFlushScheduled = false
    /// The connection closes when the requests in progress have been answered.
    private var isEnding = false

    init(device: any BlockDevice, name: String, gate: RequestGate? = nil, eventLoop: any EventLoop, logger: Logger) {
        self.device = device
        self.gate = gate
        self.eventLoop = eventLoop
        self.logger = logger
        export = Negotiation.Export(name: name, size: device.size, isReadOnly: device.isReadOnly)
        negotiation = Negotiation(export)
    }

    // MARK: Channel events

    func channelActive(context: ChannelHandlerContext) {
        self.context = context
        timeout = eventLoop.scheduleTask(in: NBDLimits.negotiationTimeout) { [self] in drop("negotiation timed out") }
        send([negotiation.takeOutput()])
    }

    func channelInactive(context: ChannelHandlerContext) {
        self.context = nil
        gate?.forget(ObjectIdentifier(self))
        timeout.take()?.cancel()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if input.readableBytes == 0 {
            input = unwrapInboundIn(data)
        } else {
            input.discardReadBytes()
            input.writeImmutableBuffer(unwrapInboundIn(data))
        }
        process()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) { process() }

    func read(context: ChannelHandlerContext) {
        if hasRoom { context.read() } else { isReadWanted = true }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    // MARK: Requests

    private var hasRoom: Bool {
        !isEnding && requestsInFlight < NBDLimits.requestsInFlight && bytesInFlight < NBDLimits.bytesInFlight
            && context?.channel.isWritable == true
    }

    private func process() {
        guard !isProcessing else { return }
        isProcessing = true
        do { while hasRoom, try processMessage() {} } catch { drop(error.reason) }
        isProcessing = false
        if isEnding, requestsInFlight == 0, let context = context.take() {
            let channel = context.channel
            context.writeAndFlush(wrapOutboundOut(ByteBuffer())).whenComplete { _ in channel.close(promise: nil) }
        } else if isReadWanted, hasRoom {
            isReadWanted = false
            context?.read()
        }
    }

    /// Returns false if the input has no whole message.
    private func processMessage() throws(ProtocolViolation) -> Bool {
        if let features = decoder?.features {
            guard let request = try decoder?.next(&input) else { return false }
            admit(request, ReplyEncoder(cookie: request.cookie, isStructured: features.hasStructuredReplies))
            return true
        }
        switch try negotiation.receive(&input) {
        case .needsMoreBytes: return false
        case .proceed: break
        case .close: isEnding = true
        case .transmit(let features):
            timeout.take()?.cancel()
            decoder = RequestDecoder(export, features)
        }
        send([negotiation.takeOutput()])
        return true
    }

    private func admit(_ request: Request, _ reply: ReplyEncoder) {
        requestsInFlight += 1
        bytesInFlight += request.cost
        guard let gate, !gate.isOpen else { return start(request, reply) }
        func enqueue(isWrite: Bool, bytes: Int) {
            gate.add(isWrite: isWrite, bytes: bytes, from: ObjectIdentifier(self)) { [self] in start(request, reply) }
        }
        switch request.operation {
        case .read(let range): enqueue(isWrite: false, bytes: range.count)
        case .write(let bytes, _): enqueue(isWrite: true, bytes: bytes.readableBytes)
        case .zero: enqueue(isWrite: true, bytes: 0)
        case .flush, .blockStatus, .refused, .disconnect: start(request, reply)
        }
    }

    private func start(_ request: Request, _ reply: ReplyEncoder) {
        let cost = request.cost
        let finish: DeviceCompletion<[ByteBuffer]> = { [self] result in
            switch result {
            case .success(let parts): complete(parts, cost: cost)
            case .failure(let error): complete(reply.failure(error), cost: cost)
            }
        }
        let acknowledge: DeviceCompletion<Void> = { finish($0.map { reply.success() }) }
        let changed: DeviceCompletion<Void> = { [device, isDurable = request.isDurable] result in
            if isDurable, case .success = result { device.flush(then: acknowledge) } else { acknowledge(result) }
        }
        switch request.operation {
        case .read(let range): device.read(range) { finish($0.map { reply.data($0, of: range) }) }
        case .write(let bytes, let offset): device.write(bytes, at: offset, then: changed)
        case .zero(let range): device.zero(range, then: changed)
        case .flush: device.flush(then: acknowledge)
        case .blockStatus(let range, let onlyFirst):
            let allocated = device.allocatedRanges(in: range, limit: onlyFirst ? 1 : NBDLimits.statusRanges)
            finish(.success(reply.blockStatus(of: range, allocated: allocated, onlyFirst: onlyFirst)))
        case .refused(let error): finish(.failure(error))
        case .disconnect:
            isEnding = true
            finish(.success([]))
        }
    }

    private func complete(_ reply: [ByteBuffer], cost: Int) {
        guard eventLoop.inEventLoop else { return eventLoop.execute { [self] in complete(reply, cost: cost) } }
        requestsInFlight -= 1
        bytesInFlight -= cost
        send(reply)
        process()
    }

    /// The replies of one turn of the event loop leave in one system call.
    private func send(_ parts: [ByteBuffer]) {
        for part in parts where part.readableBytes > 0 { context?.write(wrapOutboundOut(part), promise: nil) }
        guard !isFlushScheduled else { return }
        isFlushScheduled = true
        eventLoop.execute { [self] in
            isFlushScheduled = false
            context?.flush()
        }
    }

    private func drop(_ reason: String) {
        logger.warning("Closing an NBD connection after a protocol error", metadata: ["reason": "\(reason)"])
        context.take()?.close(promise: nil)
    }
}
