import Daemon
import Glibc
import NIOCore

/// What one end does with a connection: `RemoteLink` calls over it, `ServerConnection` answers.
protocol WireConnectionOwner: AnyObject {
    /// The peer has proved itself.
    func connectionEstablished(_ connection: WireConnection)
    /// A frame of a call came. An error thrown breaks the connection.
    func connection(_ connection: WireConnection, received frame: Frame) throws(WireError)
    /// No new calls are welcome; the connection is to end when those under way have.
    func connectionShallDrain(_ connection: WireConnection)
    /// It is no more, or never was; heard exactly once.
    func connectionClosed(_ connection: WireConnection, reason: WireError)
    /// Those of the server. Every pong carries them to the client.
    var slowDevices: SlowDevices? { get }
}

/// One TCP connection between two nodes, the same at both ends: shakes hands, cuts input into frames, gathers what leaves in one turn of
/// the loop into one write, notices a silent peer.
///
/// A server stops reading from a peer that does not take its answers. A client always reads, so the two can never wait for each other.
final class WireConnection: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// A user event that asks the connection to end when its calls have.
    struct Drain: Sendable {}

    let eventLoop: any EventLoop
    private let role: Handshake.Role
    private let limits: WireLimits
    private var owner: (any WireConnectionOwner)?
    private var context: ChannelHandlerContext?
    private var handshake: Handshake
    private var decoder = FrameDecoder(maximumPayload: Frame.maximumHandshakePayload)
    private var output: FrameOutput
    private var reason: WireError?
    private var timer: Scheduled<Void>?
    private(set) var isEstablished = false
    /// The peer took the connection and ended it before anything was said against it here: it does not want one like this.
    private(set) var isTurnedAway = false
    private var isReading = false
    private var isPaused = false
    private var isFlushScheduled = false
    private var isFinishing = false
    /// Of a connection without TLS; valid only while the channel is active.
    private var clearSocket: CInt?
    /// Grows with each sign of life of the peer.
    private(set) var signs: UInt = 0
    private var signsSeen: UInt = 0
    private var silentIntervals = 0
    /// Is told how long the handshake's last step and pings take.
    var meter: DistanceMeter?
    /// When the step or the ping that is being timed was sent.
    private var probeStart: NIODeadline?
    private var unansweredPings = 0
    /// When the server's process started, or when the client began to connect. If nil, they are not compared.
    var since: NIODeadline?

    /// - Parameter output: what is to be sent once the peer has proved itself.
    init(
        role: Handshake.Role, credentials: WireCredentials, limits: WireLimits, owner: any WireConnectionOwner,
        eventLoop: any EventLoop, node: String? = nil, output: FrameOutput = FrameOutput()
    ) {
        self.role = role
        self.limits = limits
        self.owner = owner
        self.eventLoop = eventLoop
        self.output = output
        handshake = Handshake(role: role, credentials: credentials, versions: limits.versions, node: node)
    }

    // MARK: Sending

    /// Bytes that wait to be sent.
    var waitingBytes: Int { output.byteCount }

    /// Sends a frame with the others of this turn; before the handshake is over it waits for that, and of a broken connection it vanishes.
    ///
    /// - Returns: `false` if the payload is too large for a frame.
    func send(_ header: FrameHeader, encode: (inout ByteBuffer) -> ByteBuffer? = { _ in nil }) -> Bool {
        guard reason == nil else { return true }
        guard output.append(header, encode: encode) else { return false }
        appended()
        return true
    }

    /// Sends a reply, in several frames if need be.
    ///
    /// - Returns: `false` if it is too large for that too.
    func send(_ reply: StorageReply, _ header: FrameHeader) -> Bool {
        guard reason == nil else { return true }
        guard output.append(reply, header, maximumReply: limits.maximumReply) else { return false }
        appended()
        return true
    }

    /// Sends what waits. Returns whether the next bytes can then be written to the socket itself.
    func prepareToSend() -> Bool {
        guard isEstablished, reason == nil, !isPaused, !isFinishing, let context else { return false }
        guard clearSocket != nil else { return false }
        flush()
        return context.channel.isActive && output.byteCount == 0
            && (try? context.channel.syncOptions?.getOption(.bufferedWritableBytes)) == 0
    }

    /// Sends a reply with a body from the page cache, right after `prepareToSend`.
    func send(_ reply: StorageReply, body: CachedBytes, _ header: FrameHeader) {
        guard let socket = clearSocket else { return }
        var head = FrameOutput.head(header, of: reply, body: body.bytes)
        // Its checksum may be that of a page of zeros.
        guard body.isIntact else { return close(.unreachable("a cached page could not be read")) }
        head.readWithUnsafeReadableBytes { max(0, Glibc.send(socket, $0.baseAddress, $0.count, Int32(MSG_MORE))) }
        let rest = head.readableBytes == 0 ? body.send(to: socket) : body.bytes
        guard !rest.isEmpty else { return }
        // The frame's checksum also covers this copy.
        head.writeBytes(rest)
        output.append(restOfFrame: head)
        appended()
    }

    private func appended() {
        if output.byteCount > limits.maximumOutput, isEstablished {
            close(.unreachable("peer takes nothing while \(output.byteCount) bytes wait"))
        }
        guard !isReading, !isFlushScheduled, isEstablished else { return }
        isFlushScheduled = true
        eventLoop.assumeIsolated().execute {
            self.isFlushScheduled = false
            self.flush()
        }
    }

    private func flush() {
        guard isEstablished, reason == nil, let context else { return }
        var hasWritten = false
        while context.channel.isWritable, let bytes = output.next() {
            context.write(wrapOutboundOut(bytes), promise: nil)
            hasWritten = true
        }
        if hasWritten { context.flush() }
        if isPaused, output.byteCount == 0 { resumeReading() }
        if isFinishing, output.byteCount == 0 { shutDownOutput() }
    }

    // MARK: Receiving

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        isReading = true
        signs &+= 1
        decoder.append(unwrapInboundIn(data))
        process()
        // The end of the stream and errors are left for the channel to find.
        for _ in 0..<WireLimits.directReads {
            guard let clearSocket, !isPaused, reason == nil, context.channel.isActive,
                decoder.receiveLargeFrame({ recv(clearSocket, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT)) })
            else { break }
            process()
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        isReading = false
        flush()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        signs &+= 1
        flush()
    }

    private func process() {
        do throws(WireError) {
            while !isPaused, reason == nil, let frame = try decoder.next() {
                try received(frame)
                if role == .server, output.byteCount > WireLimits.highWater { pauseReading() }
            }
        } catch {
            close(error)
        }
    }

    private func received(_ frame: Frame) throws(WireError) {
        guard isEstablished else { return try shakeHands(frame) }
        switch frame.header.kind {
        case .request, .followUp, .reply, .end: try owner?.connection(self, received: frame)
        case .ping:
            let slowDevices = owner?.slowDevices
            _ = send(FrameHeader(kind: .pong)) { payload in
                slowDevices?.encode(into: &payload)
                return nil
            }
        case .pong:
            if role == .client { owner?.slowDevices?.replace(decoding: frame.payload) }
            unansweredPings = max(0, unansweredPings - 1)
            endProbe()
        case .hello, .challenge, .proof, .welcome: throw .malformed("\(frame.header.kind) after the handshake")
        }
    }

    /// The channel keeps a buffer for each message per read, and none ever shrinks. Lowering that number drops them.
    private func shrinkReceiveBuffers() {
        for messages in [1, WireLimits.messagesPerRead] {
            // Only a closed channel refuses.
            try? context?.channel.syncOptions?.setOption(.maxMessagesPerRead, value: messages)
        }
    }

    private func pauseReading() {
        isPaused = true
        setAutoRead(false)
    }

    private func resumeReading() {
        isPaused = false
        setAutoRead(true)
        process()
        appended()
    }

    private func setAutoRead(_ isOn: Bool) {
        do {
            try context?.channel.syncOptions?.setOption(.autoRead, value: isOn)
        } catch {
            close(.unreachable("\(error)"))
        }
    }

    // MARK: Handshake

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        if context.channel.isActive { begin() }
    }

    func channelActive(context: ChannelHandlerContext) { begin() }

    private func begin() {
        // It was given up before it was there.
        guard reason == nil else {
            context?.close(promise: nil)
            return
        }
        guard timer == nil else { return }
        timer = after(role == .client ? limits.connectTimeout : limits.handshakeTimeout) {
            $0.close(.refused("no handshake in time"))
        }
        if let message = handshake.begin() { write(message) }
    }

    private func shakeHands(_ frame: Frame) throws(WireError) {
        let elapsed = since.map { UInt32(clamping: (eventLoop.now - $0).nanoseconds / 1_000_000) }
        if role == .server, let elapsed { handshake.serverUptime = elapsed }
        switch try handshake.receive(frame) {
        case .send(let message):
            probeStart = eventLoop.now
            write(message)
        case .finish(let message):
            // The waiting writes may be older than a reservation that the server's restart has ended.
            // See Documentation/design/consistency.md.
            if role == .client, let elapsed, elapsed >= handshake.serverUptime {
                throw .unreachable("peer started after the connection was requested")
            }
            if let message { write(message) }
            endProbe()
            isEstablished = true
            if let pipeline = context?.pipeline.syncOperations,
                (try? pipeline.context(handlerType: TLSHandler.self)) == nil
            {
                clearSocket = try? pipeline.withUnsafeTransportIfAvailable(of: CInt.self) { $0 }
            }
            decoder.maximumPayload = Frame.maximumPayload
            watch()
            owner?.connectionEstablished(self)
            flush()
        }
    }

    private func write(_ message: Handshake.Message) {
        var frame = FrameOutput()
        _ = frame.append(FrameHeader(kind: message.kind)) { _ in message.payload }
        while let bytes = frame.next() { context?.write(wrapOutboundOut(bytes), promise: nil) }
        context?.flush()
    }

    // MARK: Silence

    private func watch() {
        timer?.cancel()
        timer = after(limits.pingInterval) { connection in
            connection.shrinkReceiveBuffers()
            connection.checkSilence()
            if connection.reason == nil { connection.watch() }
        }
    }

    private func checkSilence() {
        silentIntervals = signs != signsSeen ? 0 : silentIntervals + 1
        signsSeen = signs
        guard silentIntervals > 0 else { return }
        // The client asks after one interval; the server waits one longer, since it hears of idle clients only by that.
        if silentIntervals >= limits.silentIntervals + (role == .server ? 1 : 0) {
            close(.unreachable("peer is silent"))
        } else if role == .client {
            askForSign()
        }
    }

    /// Has the peer show that it is there.
    func askForSign() {
        // Pongs look alike, so a ping is timed only if the next pong has to be its own.
        if unansweredPings == 0 { probeStart = eventLoop.now }
        unansweredPings += 1
        _ = send(FrameHeader(kind: .ping))
    }

    /// Sends a ping that is not timed, because it may wait behind the calls' bytes.
    func askForSlowDevices() {
        guard isEstablished, unansweredPings == 0 else { return }
        unansweredPings += 1
        _ = send(FrameHeader(kind: .ping))
    }

    private func endProbe() {
        guard let start = probeStart.take(), let meter, let channel = context?.channel else { return }
        let own = channel.localAddress?.ipAddress
        let isLocal = own.map { $0 == channel.remoteAddress?.ipAddress } ?? (channel.localAddress?.protocol == .unix)
        meter.noteProbe(eventLoop.now - start, isSameMachine: isLocal)
    }

    private func after(_ time: TimeAmount, _ action: @escaping (WireConnection) -> Void) -> Scheduled<Void> {
        eventLoop.assumeIsolated().scheduleTask(in: time) { [weak self] in
            if let self { action(self) }
        }
    }

    // MARK: Closing

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event is Drain else { return context.fireUserInboundEventTriggered(event) }
        if isEstablished {
            owner?.connectionShallDrain(self)
        } else {
            close(.refused("server is closing"))
        }
    }

    /// Closes when everything that waits has been sent.
    func finish() {
        isFinishing = true
        flush()
    }

    /// The peer answers the end of the stream by closing; closing here would lose answers that are still on their way to it.
    private func shutDownOutput() {
        isFinishing = false
        guard let context else { return }
        let written = eventLoop.makePromise(of: Void.self)
        written.futureResult.assumeIsolated().whenComplete { _ in context.close(mode: .output, promise: nil) }
        context.writeAndFlush(wrapOutboundOut(ByteBuffer()), promise: written)
    }

    /// Breaks the connection at once.
    func close(_ reason: WireError) {
        guard self.reason == nil else { return }
        self.reason = reason
        if let context { context.close(promise: nil) } else { closed() }
    }

    /// Gives up a connection that does not stand, for another one. The owner hears no more of it.
    ///
    /// - Returns: what waits to be sent.
    func surrender() -> FrameOutput {
        let waiting = output
        owner = nil
        close(.unreachable("another connection takes its place"))
        return waiting
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if let error = error as? WireError { return close(error) }
        noteTurnedAway()
        close(.unreachable("\(error)"))
    }

    private func noteTurnedAway() {
        // The timer runs once the connection is there.
        if !isEstablished, reason == nil, timer != nil { isTurnedAway = true }
    }

    func channelInactive(context: ChannelHandlerContext) {
        closed()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        closed()
    }

    private func closed() {
        noteTurnedAway()
        timer?.cancel()
        let reason = self.reason ?? .unreachable(isEstablished ? "peer closed" : "peer closed during the handshake")
        self.reason = reason
        let owner = self.owner
        self.owner = nil
        owner?.connectionClosed(self, reason: reason)
        output = FrameOutput()
    }
}
