import NIOCore

/// What one connection holds in memory, and whether its client is making progress.
struct ConnectionBuffers {
    /// A connection that holds no more than this is never refused or closed to make room.
    static let negligible = 16 << 10

    /// The current request's share for a body that is streamed, in or out.
    var stream = 0
    /// What the current request holds whole.
    var document = 0
    /// Bytes of the current request's head, and of its body so far.
    var headBytes = 0
    var bodyBytes = 0
    /// The capacity of the last receive buffer, which the channel keeps for the next read.
    var receiveBuffer = 0
    var isReceiveBufferFixed = false
    /// Output that the socket had not taken when that was last measured, and `handedOver` at that time.
    var pending = 0
    var measuredAt = 0
    /// The last two documents that were sent; each stays in memory until its last byte has left.
    var sentDocuments = (last: 0, previous: 0)
    /// What the ledger has for this connection.
    var charged = BufferBudget.Usage()

    /// All bytes that were received.
    var received = 0
    /// When the client last kept up, and the bytes transferred in both directions until then.
    var progressAt = NIODeadline.uptimeNanoseconds(0)
    var progressBytes = 0

    mutating func endRequest() { (stream, document, headBytes, bodyBytes) = (0, 0, 0, 0) }

    func usage(unparsed: Int) -> BufferBudget.Usage {
        let sending = sentDocuments.last + sentDocuments.previous
        let request = max(document, stream, min(bodyBytes, BufferBudget.smallBytes))
        // What a download has pending is part of its share.
        let bodies = max(request + sending, document + pending)
        return BufferBudget.Usage(total: receiveBuffer + unparsed + headBytes + bodies, documents: document + sending)
    }
}

extension HTTPConnection {
    private static let noRoom = HTTPRequestError(.serviceUnavailable, "The server is out of buffer memory.")
    private static let idleFactor = 5

    /// Brings the ledger up to date. Asks the channel only while much output may be pending.
    func account() {
        if buffers.pending > 0 || output.handedOver - buffers.measuredAt > BufferBudget.smallBytes, let context {
            notePending(times.pendingBytes(context.channel))
        }
        let usage = context == nil ? BufferBudget.Usage() : buffers.usage(unparsed: parser.bufferedBytes)
        guard usage != buffers.charged else { return }
        loop.ledger.change(from: buffers.charged, to: usage)
        buffers.charged = usage
    }

    private func notePending(_ pending: Int) {
        buffers.pending = pending
        buffers.measuredAt = output.handedOver
        if pending == 0 { buffers.sentDocuments = (0, 0) }
    }

    // MARK: Admission

    func reserveDocument(_ bytes: Int) -> Bool {
        guard bytes > BufferBudget.smallBytes, bytes > buffers.document else { return true }
        guard loop.ledger.hasRoom(forDocument: bytes - buffers.document, held: buffers.document) else {
            loop.ledger.budget.noteRefusal()
            return false
        }
        buffers.document = bytes
        // A body that is collected is not streamed.
        buffers.stream = 0
        account()
        return true
    }

    func reserveBody(_ bytes: Int, maximum: Int) -> Bool {
        // The whole body has to fit, so that the refusal comes early; but only bytes that have arrived are counted,
        // so that announcing a body takes nothing from others.
        let expected = Int(min(response.contentLength ?? 0, Int64(maximum)))
        if buffers.document == 0, expected > BufferBudget.smallBytes,
            !loop.ledger.hasRoom(forDocument: expected, held: 0)
        {
            loop.ledger.budget.noteRefusal()
            return false
        }
        return reserveDocument(bytes)
    }

    func reserveStream(_ length: Int64?) -> Bool {
        let bytes = Int(min(length ?? .max, Int64(BufferBudget.streamBytes)))
        guard bytes > BufferBudget.smallBytes, bytes > buffers.stream else { return true }
        guard loop.ledger.hasRoom(forStream: bytes - buffers.stream) else {
            loop.ledger.budget.noteRefusal()
            return false
        }
        buffers.stream = bytes
        account()
        return true
    }

    func leaseDocument() -> BufferLease? {
        guard buffers.document > 0 else { return nil }
        let lease = BufferLease(buffers.document, of: loop.ledger.budget)
        buffers.document = 0
        account()
        return lease
    }

    /// Gives a piece of the body to the handler. A body that outgrows `smallBytes` is refused if there is no room.
    func deliver(_ chunk: ByteBuffer) {
        let wasSmall = buffers.bodyBytes <= BufferBudget.smallBytes
        if wasSmall { buffers.bodyBytes += chunk.readableBytes }
        if wasSmall, buffers.bodyBytes > BufferBudget.smallBytes, !reserveStream(response.contentLength) {
            return refuseForMemory()
        }
        handler?.body(chunk)
    }

    /// After a read: refuses a request that is still incomplete when the budget is overdrawn, unless it was admitted.
    func accountForInput() {
        account()
        guard buffers.charged.total > ConnectionBuffers.negligible, buffers.stream == 0, buffers.document == 0,
            isReceivingRequest, loop.ledger.isOverdrawn
        else { return }
        loop.ledger.budget.noteRefusal()
        refuseForMemory()
    }

    private var isReceivingRequest: Bool {
        phase == .awaiting ? parser.isInsideHead : phase == .exchanging && !request.isBodyEnded && !request.isPaused
    }

    private func refuseForMemory() {
        refuse(Self.noRoom, reason: .outOfMemory)
        parser = HTTPRequestParser(limits: loop.configuration.limits)
        account()
    }

    /// Counts bytes that are read only to be dropped, and keeps the receive buffer from growing for them.
    func noteDropped(_ count: Int) {
        request.dropped += Int64(count)
        guard request.dropped > ConnectionBuffers.negligible, !buffers.isReceiveBufferFixed else { return }
        buffers.isReceiveBufferFixed = true
        setReceiveAllocator(FixedSizeRecvByteBufferAllocator(capacity: ConnectionBuffers.negligible))
    }

    /// Undoes `noteDropped` for the next request.
    func letReceiveBufferGrow() {
        guard buffers.isReceiveBufferFixed else { return }
        buffers.isReceiveBufferFixed = false
        setReceiveAllocator(loop.configuration.receiveAllocator)
    }

    private func setReceiveAllocator(_ allocator: any RecvByteBufferAllocator) {
        // Only a closed channel refuses, and that reads nothing more.
        try? context?.channel.syncOptions?.setOption(.recvAllocator, value: allocator)
    }

    // MARK: Eviction

    /// Once per sweep. A client keeps up while it is the server's turn, or by transferring `stallBytes`.
    func noteProgress(pending: Int) {
        notePending(pending)
        account()
        let transferred = buffers.received + output.handedOver - pending
        let isClientsTurn = pending > 0 || phase == .awaiting || isReceivingRequest
        guard !isClientsTurn || transferred - buffers.progressBytes >= loop.configuration.stallBytes else { return }
        buffers.progressAt = loop.now
        buffers.progressBytes = transferred
    }

    /// Whether the connection holds memory that others need, for a client that does not keep up.
    var isEvictable: Bool {
        buffers.charged.total > ConnectionBuffers.negligible && phase != .closed
            && hasPassed(stallTimeout, since: buffers.progressAt) && loop.ledger.needsBack(buffers.charged)
    }

    /// A client between two requests holds only a receive buffer and does nothing wrong: it gets more time.
    private var stallTimeout: TimeAmount {
        let isIdle = phase == .awaiting && buffers.pending == 0 && !parser.isInsideHead
        return loop.configuration.stallTimeout * (isIdle && !loop.ledger.isOverdrawn ? Self.idleFactor : 1)
    }

    /// Ends the connection, with 503 where a request is waiting for its response.
    func evict() {
        loop.ledger.budget.noteEviction()
        if buffers.pending == 0, isReceivingRequest { refuseForMemory() } else { cut(.outOfMemory) }
        // The channel frees its buffers at the end of this turn; the next candidate must not pay for them.
        if phase == .closed {
            loop.ledger.change(from: buffers.charged, to: BufferBudget.Usage())
            buffers = ConnectionBuffers()
        }
    }
}
