package import NIOCore

/// One request and its response on one connection.
///
/// Bound to `eventLoop`: the reference may travel, but every call must be made on that loop (checked in debug builds),
/// hence the unchecked conformance. Calls after the response is finished or the client is gone do nothing.
package final class HTTPExchange: @unchecked Sendable {
    /// The loop on which everything about this request happens.
    package let eventLoop: any EventLoop
    /// The number of the connection, unique per listener; several requests of a connection share it.
    package let connectionID: UInt64
    /// For buffers that are written to this exchange.
    package let allocator: ByteBufferAllocator
    /// Nil once the response is finished or the client is gone.
    private(set) var connection: HTTPConnection?
    /// Bytes of the request body that have been passed to the handler.
    package internal(set) var receivedBytes: UInt64 = 0
    /// Bytes of the response body that the handler has written.
    package private(set) var sentBytes: UInt64 = 0
    /// The other end of the connection.
    private let peer: SocketAddress?
    /// Set when the listener has trusted proxies.
    var forwarding: (head: RequestHead, isTrusted: @Sendable (String) -> Bool)?

    init(connection: HTTPConnection, connectionID: UInt64, eventLoop: any EventLoop, allocator: ByteBufferAllocator) {
        self.connection = connection
        peer = connection.remoteAddress
        self.connectionID = connectionID
        self.eventLoop = eventLoop
        self.allocator = allocator
    }

    /// The client's address; nil when the connection is gone.
    package var remoteAddress: SocketAddress? { active == nil ? nil : clientAddress }

    /// The client's address, as reported by trusted proxies if it came through them. Stays known after the response.
    package var clientAddress: SocketAddress? {
        guard let forwarding, let peer else { return peer }
        return ForwardedFor.client(of: forwarding.head, peer: peer, isTrusted: forwarding.isTrusted)
    }

    /// Whether `X-Forwarded-Proto` counts. False when the connection is gone.
    package var trustsForwardedScheme: Bool {
        peer?.ipAddress.flatMap { active?.loop.configuration.trustsScheme($0) } ?? false
    }

    /// Whether nobody between the client and this server can read along. False when the connection is gone.
    package var isEncrypted: Bool { active?.loop.configuration.encryption != nil }

    /// The handlers of the connection, for asking its TLS handler; nil when the connection is gone.
    package var pipeline: ChannelPipeline? { active?.context?.pipeline }

    /// False once the response is finished or the client is gone.
    package var isActive: Bool { active != nil }

    /// Whether the client keeps up. Writing while false is allowed, but then memory grows by what is written.
    package var isWritable: Bool { active?.isWritable ?? false }

    /// Stops the flow of the body: no more reads from the socket, no calls of `body` after the current one.
    package func pauseBody() { active?.pauseBody() }

    /// Lets the body flow again. Sends 100 (Continue) first when the client waits for it.
    package func resumeBody() { active?.resumeBody() }

    /// Tells a client that waits for it to send the body. Done without asking when `accept` returns and has neither
    /// answered nor paused the body; so pause there to decide later, then call this or `resumeBody`, or answer.
    package func sendContinue() { active?.sendContinue() }

    /// Sends a whole response in one write. For HEAD the length of `body` is told and the bytes are left out.
    package func respond(_ status: HTTPStatus, headers: ResponseHeaders, body: ByteBuffer? = nil) {
        sentBytes &+= UInt64(body?.readableBytes ?? 0)
        active?.respond(status, headers: headers, body: body)
    }

    /// Begins a response whose body comes in pieces. Without a length it is sent in chunks, or up to the end of the
    /// connection to a 1.0 client. For HEAD call `finish` next. Leaves with the first `write` or at the end of the turn.
    package func start(_ status: HTTPStatus, headers: ResponseHeaders, contentLength: Int64?) {
        active?.start(status, headers: headers, contentLength: contentLength)
    }

    /// Sends a piece of the body. More than the length that was told cuts the connection.
    package func write(_ bytes: ByteBuffer) {
        guard let active else { return }
        sentBytes &+= UInt64(bytes.readableBytes)
        active.write(bytes)
    }

    /// Set if the request has ended before its response did.
    var disconnectReason: DisconnectReason?

    /// Whether the connection has TLS.
    package var hasTLS: Bool { active?.loop.configuration.encryption != nil }

    /// Sends what was written so far. Returns whether `writeDirectly` can follow.
    package func prepareDirectWrite() -> Bool { active?.prepareDirectWrite() ?? false }

    /// Lets `send` write the next `count` bytes of the body to the socket itself, if it is given one. With TLS it
    /// is not, and may pass them to the TLS handler. It returns the rest, or `nil` to cut the connection.
    package func writeDirectly(count: Int, _ send: (_ socket: CInt?) -> ByteBuffer?) {
        guard let active else { return }
        sentBytes &+= UInt64(count)
        active.writeDirectly(count: count, send)
        active.account()
    }

    /// Ends the response. Less than the length that was told cuts the connection.
    package func finish() { active?.finish() }

    /// Cuts the connection, so that the client sees a truncated response and cannot take it for a whole one.
    package func abort() { active?.abort() }

    /// Counts `bytes` as held whole by this request, in place of any smaller earlier amount, until the exchange ends.
    /// False when the `BufferBudget` has no room or the client is gone: drop them and respond with 503.
    package func reserveDocument(_ bytes: Int) -> Bool { active?.reserveDocument(bytes) ?? false }

    /// `reserveDocument` for a request body of which `bytes` have arrived, and which is collected up to `maximum`.
    package func reserveBody(_ bytes: Int, maximum: Int) -> Bool {
        active?.reserveBody(bytes, maximum: maximum) ?? false
    }

    /// Counts a response that is sent at the client's pace; `length` is nil when unknown. False: respond with 503.
    package func reserveStream(_ length: Int64?) -> Bool { active?.reserveStream(length) ?? true }

    /// Whether the budget has room for a response that is sent in one piece. False: respond with 503 instead.
    package func reserveResponse(_ bytes: Int) -> Bool {
        guard bytes > BufferBudget.smallBytes, let active else { return true }
        return bytes > BufferBudget.largestPiece ? active.reserveDocument(bytes) : active.reserveStream(Int64(bytes))
    }

    /// Moves what `reserveDocument` has counted to an object that can outlive the exchange; nil when that is nothing.
    package func leaseDocument() -> BufferLease? { active?.leaseDocument() }

    func detach() { connection = nil }

    private var active: HTTPConnection? {
        eventLoop.assertInEventLoop()
        return connection
    }
}
