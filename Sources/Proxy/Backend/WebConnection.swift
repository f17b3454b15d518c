import NIOCore
import NIOHTTP1
import NIOPosix
import StorageWire

/// A connection to another store, or to whom operators want events sent, for one request after another. Bound to its event loop.
///
/// Fields are bytes, as they were stored. NIOHTTP1 has text, so each byte is a character of ISO 8859-1 there.
final class WebConnection: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    struct Request {
        var method: String
        /// Percent-encoded.
        var path: [UInt8]
        var fields: [MetadataItem]
    }

    struct Answer {
        var status: Int
        /// Value of `X-Timestamp`.
        var timestamp: [UInt8]?
        /// Where the client is sent.
        var location: [UInt8]?
    }

    private let eventLoop: any EventLoop
    private var context: ChannelHandlerContext?
    private var completion: ((Answer?) -> Void)?
    private var answer: Answer?
    private var received = 0
    private var lastProgress: NIODeadline
    private var watch: Scheduled<Void>?
    /// Who waits for the connection to stand.
    private var onOpen: ((WebConnection?) -> Void)?
    private var isWhole = true
    private var mayGoOn = true
    private var isReadingPaused = false
    /// Is given the body of an answer with status 200; otherwise nobody reads that.
    var onBody: ((ByteBuffer) -> Void)?
    /// Told to stop and go on giving the body.
    var onPause: ((Bool) -> Void)?

    private static let connectTimeout = TimeAmount.seconds(5)
    /// A request that makes no progress for so long is given up.
    private static let silence = TimeAmount.seconds(60)
    /// What stands for the status of an answer that does not say how long it is.
    static let endless = 0
    /// Of an answer, whose body nobody reads.
    private static let longestAnswer = 1 << 20

    /// Made when it is first needed: authorities that the system trusts later count after the next start.
    private static let tls = WebTLS()

    private init(_ eventLoop: any EventLoop, onOpen: @escaping (WebConnection?) -> Void) {
        self.eventLoop = eventLoop
        self.onOpen = onOpen
        lastProgress = eventLoop.now
    }

    /// - Parameters:
    ///   - accepts: whether it may be connected with an address that the host's name stands for.
    ///   - then: is given `nil` when nobody answers there, or has no certificate for the host.
    static func open(
        _ url: StoreURL, on eventLoop: any EventLoop, accepts: (@Sendable (SocketAddress) -> Bool)? = nil,
        then: @escaping (WebConnection?) -> Void
    ) {
        guard !url.isEncrypted || tls != nil else { return then(nil) }
        let connection = WebConnection(eventLoop, onOpen: then)
        let bound = NIOLoopBound(connection, eventLoop: eventLoop)
        let bootstrap = ClientBootstrap(group: eventLoop)
            .connectTimeout(connectTimeout)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.writeBufferWaterMark, value: .init(low: 256 << 10, high: 1 << 20))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    if let accepts { try pipeline.addHandler(AddressCheck(accepts)) }
                    if url.isEncrypted, let tls { try pipeline.addHandler(tls.handler(for: url.host)) }
                    try pipeline.addHandler(RequestEncoder())
                    try pipeline.addHandler(
                        ByteToMessageHandler(HTTPResponseDecoder(leftOverBytesStrategy: .dropBytes)))
                    try pipeline.addHandler(bound.value)
                }
            }
        let connected: EventLoopFuture<any Channel>
        if let address = try? SocketAddress(ipAddress: url.host, port: url.port) {
            connected = bootstrap.connect(to: address)
        } else {
            connected = bootstrap.connect(host: url.host, port: url.port)
        }
        connected.hop(to: eventLoop).assumeIsolated().whenComplete { result in
            guard case .success = result else { return connection.opened(nil) }
            guard url.isEncrypted else { return connection.opened(connection) }
            eventLoop.assumeIsolated().scheduleTask(in: connectTimeout) {
                if connection.onOpen != nil { connection.close() }
            }
        }
    }

    private func opened(_ connection: WebConnection?) {
        let onOpen = onOpen
        self.onOpen = nil
        onOpen?(connection)
    }

    /// Whether another request can follow.
    var isIdle: Bool { context != nil && completion == nil && isWhole && mayGoOn }

    /// Begins a request; its body follows with `write`, and `finish` ends it.
    ///
    /// - Parameter completion: is given `nil` when no answer came.
    func begin(_ request: Request, completion: @escaping (Answer?) -> Void) {
        guard let context else { return completion(nil) }
        self.completion = completion
        answer = nil
        received = 0
        isWhole = false
        lastProgress = eventLoop.now
        watchProgress()
        let fields = request.fields.map { (String(latin1: $0.name), String(latin1: $0.value)) }
        let head = HTTPRequestHead(
            version: .http1_1, method: NIOHTTP1.HTTPMethod(rawValue: request.method), uri: String(latin1: request.path),
            headers: HTTPHeaders(fields))
        context.write(wrapOutboundOut(.head(head)), promise: nil)
    }

    func write(_ chunk: ByteBuffer) {
        guard let context, completion != nil else { return }
        context.writeAndFlush(wrapOutboundOut(.body(.byteBuffer(chunk))), promise: nil)
        if !context.channel.isWritable { onPause?(true) }
    }

    func finish() {
        isWhole = true
        context?.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    /// Takes nothing more from the other side for now.
    func pause() { setReading(false) }
    func resume() { setReading(true) }

    private func setReading(_ isWanted: Bool) {
        isReadingPaused = !isWanted
        lastProgress = eventLoop.now
        context?.channel.setOption(.autoRead, value: isWanted).whenFailure { _ in }
    }

    func close() {
        context?.close(promise: nil)
        end(nil)
    }

    private func watchProgress() {
        watch = eventLoop.assumeIsolated().scheduleTask(in: .seconds(15)) { [self] in
            let isSilent = !isReadingPaused && eventLoop.now - lastProgress > Self.silence
            if isSilent { close() } else { watchProgress() }
        }
    }

    private func end(_ answer: Answer?) {
        opened(nil)
        watch?.cancel()
        watch = nil
        onPause = nil
        onBody = nil
        let completion = completion
        self.completion = nil
        completion?(answer)
    }

    // MARK: What comes

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is TLSEstablished { opened(self) }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        lastProgress = eventLoop.now
        onPause?(!context.channel.isWritable)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        lastProgress = eventLoop.now
        switch unwrapInboundIn(data) {
        case .head(let head):
            // 100 Continue and its like come before the answer.
            guard head.status.code >= 200 else { return }
            mayGoOn = head.isKeepAlive
            answer = Answer(
                status: Int(head.status.code),
                timestamp: head.headers.first(name: "x-timestamp").map { Array($0.utf8) },
                location: head.headers.first(name: "location").map { Array($0.utf8) })
            // Whoever wants a body has no use for that of an error, nor for one of which nobody knows whether it is whole.
            let hasLength =
                head.headers.contains(name: "content-length") || head.headers.contains(name: "transfer-encoding")
            if onBody != nil, answer?.status != 200 || !hasLength {
                if answer?.status == 200 { answer?.status = Self.endless }
                end(answer)
                close()
            }
        case .body(let bytes):
            if let onBody, answer?.status == 200 { return onBody(bytes) }
            received += bytes.readableBytes
            if received > Self.longestAnswer { close() }
        case .end:
            guard let answer else { return }
            end(answer)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        self.context = nil
        end(nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { close() }
}

/// Lets no packet go to an address that is not wanted.
private final class AddressCheck: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer

    private let accepts: @Sendable (SocketAddress) -> Bool

    init(_ accepts: @escaping @Sendable (SocketAddress) -> Bool) { self.accepts = accepts }

    func connect(context: ChannelHandlerContext, to address: SocketAddress, promise: EventLoopPromise<Void>?) {
        guard accepts(address) else {
            promise?.fail(ChannelError.connectTimeout(.zero))
            return
        }
        context.connect(to: address, promise: promise)
    }
}

/// Writes requests with the bytes that their text stands for.
private final class RequestEncoder: ChannelOutboundHandler {
    typealias OutboundIn = HTTPClientRequestPart
    typealias OutboundOut = ByteBuffer

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        switch unwrapOutboundIn(data) {
        case .head(let head):
            var bytes = ByteBuffer()
            bytes.reserveCapacity(1024)
            bytes.writeLatin1("\(head.method.rawValue) \(head.uri) HTTP/1.1\r\n")
            for (name, value) in head.headers { bytes.writeLatin1("\(name): \(value)\r\n") }
            bytes.writeLatin1("\r\n")
            context.write(wrapOutboundOut(bytes), promise: promise)
        case .body(.byteBuffer(let bytes)): context.write(wrapOutboundOut(bytes), promise: promise)
        case .body(.fileRegion), .end: context.write(wrapOutboundOut(ByteBuffer()), promise: promise)
        }
    }
}

extension String {
    fileprivate init(latin1 bytes: [UInt8]) {
        self.init(String.UnicodeScalarView(bytes.map { Unicode.Scalar($0) }))
    }
}

extension ByteBuffer {
    fileprivate mutating func writeLatin1(_ text: String) {
        writeBytes(text.unicodeScalars.map { UInt8(truncatingIfNeeded: $0.value) })
    }
}
