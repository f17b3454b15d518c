import Access
import Daemon
import HTTPServer
import NIOCore
import StorageWire

/// PUT of an object.
class ObjectPut: ObjectRequest {
    private var upload: ObjectUpload?
    private var probe: ObjectRead?
    /// The body came to its end before the upload could begin.
    private var hasEnded = false
    private var early: ByteBuffer?
    private var received: UInt64 = 0
    private var givenETag: [UInt8]?

    override func run() {
        guard let target = target() else { return }
        do throws(OperationError) {
            let length = try BodyLength(head, constraints: gateway.constraints)
            let metadata = try ObjectMetadata(
                put: head, object: target.object, now: loop.timestamps.wallTicks(), constraints: gateway.constraints)
            if let etag = head.value(of: "etag"), !etag.isEmpty {
                givenETag = Preconditions.unquoted(etag).map(ASCII.lower)
            }
            if signedTime == nil, try Preconditions(head).requiresAbsence() {
                probe(target, length, metadata) { [self] in $0.flatMap { live($0) } == nil }
            } else {
                begin(target, length, metadata, condition: nil)
            }
        } catch {
            fail(error)
        }
    }

    override func body(_ chunk: ByteBuffer) {
        received += UInt64(chunk.readableBytes)
        guard received <= gateway.constraints.maxFileSize else {
            return giveUp { fail(OperationError(.tooLarge, "Your request is too large.")) }
        }
        if let upload { return upload.write(chunk) }
        guard !isAnswered else { return }
        // Only what came with the head: the body is paused until rights and container are known.
        if early == nil { early = chunk } else { early?.writeImmutableBuffer(chunk) }
        exchange.pauseBody()
    }

    override func bodyEnded() {
        hasEnded = true
        upload?.finish()
    }

    override func disconnected(_ reason: DisconnectReason) {
        super.disconnected(reason)
        upload?.cancel()
        upload = nil
        probe?.end()
        probe = nil
    }

    /// Whether the object is as it has to be is answered before the body is sent; the write itself is conditional again.
    func probe(
        _ target: ObjectTarget, _ length: BodyLength, _ metadata: ObjectMetadata,
        condition: @escaping ObjectUpload.Condition
    ) {
        exchange.pauseBody()
        let read = ObjectRead(loop, target: target, wanted: .head) { [self] outcome in
            self.probe?.end()
            self.probe = nil
            var found: ObjectReply?
            switch outcome {
            case .unavailable(let failure): return fail(failure)
            case .notFound: break
            case .found(let reply): found = reply
            }
            guard condition(found) else { return contradicted() }
            begin(target, length, metadata, condition: condition)
        }
        probe = read
        read.start()
    }

    /// The object is not as it has to be.
    func contradicted() { fail(contradiction) }

    /// Whether the body, by its MD5 of 16 bytes, is what was to be sent.
    func accepts(_ etag: [UInt8]) -> Bool { givenETag.map { $0 == ByteText.hex(etag) } ?? true }

    /// The metadata with what is only known when the body is whole.
    func amended(_ metadata: ObjectMetadata) -> ObjectMetadata { metadata }

    func begin(
        _ target: ObjectTarget, _ length: BodyLength, _ metadata: ObjectMetadata,
        condition: ObjectUpload.Condition?
    ) {
        guard !isAnswered else { return }
        var expected: Int64 = -1
        if case .known(let bytes) = length { expected = Int64(clamping: bytes) }
        let upload = ObjectUpload.make(
            loop, target, metadata, condition: condition, expectedLength: expected,
            accepts: { [self] etag, size in
                guard self.accepts(etag) else { return false }
                gateway.metrics.bytesIn.add(UInt64(clamping: size))
                return true
            },
            amend: { [self] in amended($0) },
            completion: { [self] outcome, version in
                versionID = version?.text
                answer(outcome)
            })
        upload.timestamp = signedTime
        upload.onPause = { [self] paused in
            if paused { exchange.pauseBody() } else { exchange.resumeBody() }
        }
        self.upload = upload
        if let early { upload.write(early) }
        early = nil
        if hasEnded { upload.finish() } else { exchange.resumeBody() }
    }

    private func answer(_ outcome: ObjectUpload.Outcome) {
        switch outcome {
        case .conditionFailed: contradicted()
        case .refused: refused()
        case .unavailable(let failure): fail(failure)
        case .stored(let timestamp, let etag, let size): stored(timestamp, etag, size)
        }
        upload = nil
    }

    /// `accepts` said no.
    func refused() { fail(OperationError(.checksumMismatch)) }

    func stored(_ timestamp: Timestamp, _ etag: [UInt8], _ size: Int64) {
        var headers = headers()
        headers.append("Content-Type", "text/html; charset=UTF-8")
        headers.append("Etag", bytes: ByteText.hex(etag))
        headers.append("Last-Modified", bytes: SwiftTimestamp.lastModified(timestamp.ticks))
        headers.append("X-Timestamp", bytes: SwiftTimestamp.header(timestamp.ticks))
        respond(.created, headers)
    }

    /// Gives up, with this error as the answer: nothing of the body becomes visible.
    func giveUp(_ answer: () -> Void) {
        upload?.cancel()
        upload = nil
        answer()
    }
}
