import Access
import Daemon
import HTTPServer
package import NIOCore
package import StorageWire

/// An object that has been committed.
package struct StoredObject {
    package let timestamp: Timestamp
    /// The MD5 of its bytes, not yet as text.
    package let etag: [UInt8]
    package let size: Int64
    /// Set where versions are kept.
    package let version: VersionID?
}

/// What has to hold of the object that a write replaces.
package final class WriteCondition {
    private let permit: ObjectPermit
    private let allows: (_ etag: [UInt8]?) -> Bool
    private var isMissing = false

    private init(_ permit: ObjectPermit, allows: @escaping ([UInt8]?) -> Bool) {
        self.permit = permit
        self.allows = allows
    }

    /// There must be no object.
    package static func absence(_ permit: ObjectPermit) -> WriteCondition { WriteCondition(permit) { $0 == nil } }

    /// The same if the headers have `If-None-Match: *`.
    package static func absence(_ permit: ObjectPermit, ifAskedBy headers: some HeaderFields) -> WriteCondition? {
        Preconditions(headers).asksForAbsence ? absence(permit) : nil
    }

    /// `If-Match` and `If-None-Match`; `nil` if the request has neither.
    package static func ofHeaders(_ permit: ObjectPermit) -> WriteCondition? {
        let preconditions = Preconditions(permit.request.head)
        return preconditions.hasTags ? WriteCondition(permit, allows: preconditions.allowsWrite) : nil
    }

    /// An `ObjectUpload.Condition`.
    package func holds(_ reply: ObjectReply?) -> Bool {
        let etag = reply.flatMap(permit.live)?.visibleETag
        isMissing = etag == nil
        return allows(etag)
    }

    /// Why it did not hold.
    package var error: OperationError {
        OperationError(isMissing && permit.request.call.api == .s3 ? .notFound : .preconditionFailed)
    }

    /// Refuses a write before its body is sent. The write itself checks again.
    package func probe() async throws {
        var read: ObjectRead?
        defer { read?.end() }
        let outcome = try await permit.request.waitWhileConnected { then in
            read = ObjectRead(permit.loop, target: permit.target, wanted: .head, completion: then)
            read?.start()
        }
        switch outcome {
        case .unavailable(let failure): throw failure
        case .notFound: guard holds(nil) else { throw error }
        case .found(let reply): guard holds(reply) else { throw error }
        }
    }
}

/// Stands between the bytes that a client sends and an object: takes off their framing, and checks them.
package protocol BodyFilter: AnyObject {
    /// Passes on the object's bytes in a chunk of the request's body.
    func take(_ chunk: ByteBuffer, _ bytes: (ByteBuffer) -> Void) throws
    /// The request's body has ended.
    func finish() throws
    /// The last check before the commit.
    func check(md5: [UInt8]) throws
    /// Adds what is only known when the body is whole.
    func amend(_ metadata: ObjectMetadata) -> ObjectMetadata
}

extension BodyFilter {
    package func take(_ chunk: ByteBuffer, _ bytes: (ByteBuffer) -> Void) throws { bytes(chunk) }
    package func finish() throws {}
    func check(md5: [UInt8]) throws {}
    package func amend(_ metadata: ObjectMetadata) -> ObjectMetadata { metadata }
}

/// Writes one object. Nothing becomes visible unless it is finished, and releasing it cancels the write.
///
/// Use `receiveBody`, or `write` and then `finish`.
package final class ObjectWriter {
    private let request: ProxyRequest
    private let filter: (any BodyFilter)?
    private let condition: WriteCondition?
    package private(set) var upload: ObjectUpload?
    private var result: Result<StoredObject, any Error>?
    /// Why the filter has refused the body.
    private var refusal: (any Error)?
    private var isPaused = false
    private var size: UInt64 = 0
    private var wake: ((Bool) -> Void)?
    /// For a listener that comes while the body arrives; see `ObjectTarget.reportsCreation`.
    private var unreported: (permit: ObjectPermit, metadata: ObjectMetadata)?
    /// For a copy, which has to stop its source when the write fails.
    package var onEnd: (() -> Void)?

    /// - Parameters:
    ///   - place: the permit's target with changes, or a place beside it such as that of a part.
    ///   - length: `nil` if it is not known.
    ///   - timestamp: for a write that another store has dated. Then what is newer stays, and it fails with `superseded`.
    ///   - digest: computes the ETag, if more than that is wanted of it.
    package init(
        _ permit: ObjectPermit, at place: ObjectTarget? = nil, _ metadata: ObjectMetadata, length: Int64?,
        condition: WriteCondition? = nil, filter: (any BodyFilter)? = nil, timestamp: Timestamp? = nil,
        digest: BodyDigest? = nil
    ) {
        request = permit.request
        self.filter = filter
        self.condition = condition
        let loop = permit.loop
        var target = place ?? permit.target
        if case .named? = target.encryption { target.keyUser = permit.request.asKeyUser }
        if target.agent != nil, !target.reportsCreation { unreported = (permit, metadata) }
        let upload = ObjectUpload.make(
            loop, target, metadata.recordingExpiry(at: target), condition: condition?.holds,
            expectedLength: length ?? -1, accepts: { [weak self] etag, _ in self?.accepts(etag) ?? false },
            amend: { filter?.amend($0) ?? $0 }, completion: { [weak self] in self?.complete($0, version: $1) })
        upload.timestamp = timestamp
        upload.digest = digest
        self.upload = upload
        // A part replaces nothing: the completion of its upload does.
        if case .archived(let archive, _) = permit.bucket.versioning, target.object.first != 0,
            let key = permit.bucket.target(permit.key, in: loop.cluster)
        {
            copyBeforeCommit(to: ArchivedVersions(loop, key, archive), timestamp: timestamp)
        }
    }

    /// Archives the present object once nothing else can refuse the write. A DELETE would restore a needless copy.
    private func copyBeforeCommit(to archive: ArchivedVersions, timestamp: Timestamp?) {
        let findRefusal = { [condition] (present: ObjectReply) -> OperationError? in
            if let timestamp, present.dataTimestamp >= timestamp { return OperationError(.superseded) }
            guard let condition, !condition.holds(present) else { return nil }
            return condition.error
        }
        upload?.lastPreparation = { [weak self] then in
            archive.keep(before: nil, unless: findRefusal) { [weak self] error in
                guard let error else { return then(nil) }
                self?.end(.failure(error))
            }
        }
    }

    deinit { upload?.cancel() }

    /// The version that it makes, once that is known.
    var pendingVersion: VersionID? { upload?.version }

    /// Adds a check that runs when the body is whole, before the commit.
    package func addPreparation(_ step: @escaping (_ then: @escaping (StorageFailure?) -> Void) -> Void) {
        upload?.addPreparation(step)
    }

    /// Makes the object of the request's body. The chunks flow without the handler's task.
    package func receiveBody() async throws -> StoredObject {
        upload?.onPause = { [weak self] isPaused in
            self?.isPaused = isPaused
            self?.request.setBodyPaused(isPaused)
        }
        defer { request.streamBody(to: nil) }
        request.streamBody(to: self)
        if result == nil { request.setBodyPaused(isPaused) }
        let stored = try await outcome()
        request.gateway.metrics.bytesIn.add(UInt64(clamping: stored.size))
        return stored
    }

    /// Returns when the replicas take more.
    package func write(_ bytes: ByteBuffer) async throws {
        upload?.onPause = { [weak self] isPaused in
            self?.isPaused = isPaused
            if !isPaused { self?.wake.take()?(true) }
        }
        append(bytes)
        while isPaused, result == nil { _ = try await request.waitWhileConnected { wake = $0 } }
        _ = try result?.get()
    }

    /// Writes the last bytes, if any, and commits.
    package func finish(with bytes: ByteBuffer? = nil) async throws -> StoredObject {
        if let bytes { append(bytes) }
        receiveEnd()
        return try await outcome()
    }

    /// Fails with the filter's or the condition's error, or with what the replicas report.
    func outcome() async throws -> StoredObject {
        while true {
            if let result { return try result.get() }
            do { _ = try await request.waitWhileConnected { wake = $0 } } catch {
                // The body may be stored already. Then its version is completed, and the handler has to hear of it.
                if result == nil, upload?.hasEnded == true { _ = await request.wait { wake = $0 } }
                end(.failure(error))
            }
        }
    }

    var hasEnded: Bool { result != nil }

    private func append(_ chunk: ByteBuffer) {
        guard result == nil else { return }
        do {
            if let filter { try filter.take(chunk, appendContent) } else { appendContent(chunk) }
        } catch {
            end(.failure(error))
        }
    }

    private func appendContent(_ bytes: ByteBuffer) {
        size += UInt64(bytes.readableBytes)
        guard size <= request.constraints.maxFileSize else {
            return end(.failure(OperationError(.tooLarge, "Your request is too large.")))
        }
        upload?.write(bytes)
    }

    private func accepts(_ etag: [UInt8]) -> Bool {
        do { try filter?.check(md5: etag) } catch { refusal = error }
        return refusal == nil
    }

    private func complete(_ outcome: ObjectUpload.Outcome, version: VersionID?) {
        let isDated = upload.take()?.timestamp != nil
        switch outcome {
        case .stored(let timestamp, let etag, let size):
            if request.loop.listeners?.isActive == true, let (permit, metadata) = unreported {
                let subject = EventSource.Subject(metadata, version: version, md5: etag, size: size)
                permit.target.publish(as: .put, subject, at: timestamp, request.loop)
            }
            end(.success(StoredObject(timestamp: timestamp, etag: etag, size: size, version: version)))
        case .conditionFailed:
            end(.failure(condition?.error ?? OperationError(isDated ? .superseded : .preconditionFailed)))
        case .refused: end(.failure(refusal ?? OperationError(.checksumMismatch)))
        case .unavailable(let failure): end(.failure(failure))
        }
    }

    private func end(_ result: Result<StoredObject, any Error>) {
        guard self.result == nil else { return }
        self.result = result
        upload.take()?.cancel()
        onEnd.take()?()
        wake.take()?(true)
    }
}

extension ObjectWriter: BodyConsumer {
    package func receive(_ chunk: ByteBuffer) {
        request.throttle?.paceUpload()
        append(chunk)
    }

    package func receiveEnd() {
        guard result == nil else { return }
        do { try filter?.finish() } catch { return end(.failure(error)) }
        upload?.finish()
    }
}

extension BodyLength {
    /// `nil` if it is not known.
    package var bytes: Int64? {
        if case .known(let bytes) = self { Int64(clamping: bytes) } else { nil }
    }
}
