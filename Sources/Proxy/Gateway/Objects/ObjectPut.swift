import Access
import Daemon
import HTTPServer
import NIOCore
import StorageWire

/// Streams a request body into an object. Each API's subclass parses the headers, calls `begin` and responds.
class ObjectPut: ObjectRequest {
    private var upload: ObjectUpload?
    private var probe: ObjectRead?
    /// The body came to its end before the upload could begin.
    private var hasEnded = false
    private var early: ByteBuffer?
    private var received: UInt64 = 0
    /// Hashes the body, if a subclass wants more of it than the ETag. To be set before `begin`.
    var digest: BodyDigest?

    override func body(_ chunk: ByteBuffer) {
        received += UInt64(chunk.readableBytes)
        guard received <= gateway.constraints.maxFileSize else {
            return giveUp { fail(OperationError(.tooLarge, "Your request is too large.")) }
        }
        if let upload {
            throttle?.paceUpload()
            return upload.write(chunk)
        }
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
    func contradicted() { fail(OperationError(.preconditionFailed)) }

    /// Whether the body, by its MD5 of 16 bytes, is what was to be sent.
    func accepts(_ etag: [UInt8]) -> Bool { true }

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
            loop, target, metadata.recordingExpiry(at: target, loop), condition: condition, expectedLength: expected,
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
        upload.digest = digest
        upload.onPause = { [self] paused in
            RequestThrottle.setUploadPaused(paused, of: self)
        }
        self.upload = upload
        if let early { upload.write(early) }
        early = nil
        if hasEnded { upload.finish() } else { RequestThrottle.setUploadPaused(false, of: self) }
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

    /// Responds once the object is durable.
    func stored(_ timestamp: Timestamp, _ etag: [UInt8], _ size: Int64) { respond(.created, headers()) }

    /// Gives up, with this error as the answer: nothing of the body becomes visible.
    func giveUp(_ answer: () -> Void) {
        upload?.cancel()
        upload = nil
        answer()
    }
}
