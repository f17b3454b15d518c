import Daemon
import HTTPServer
package import NIOCore
package import StorageWire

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

/// Writes one object for a request. Nothing becomes visible unless it is finished, and releasing it cancels the write.
///
/// Use `receiveBody`, or `write` and then `finish`.
package final class ObjectWriter {
    package let upload: ObjectUpload

    private enum Write {
        case direct(ObjectWrite)
        /// To another storage policy than the bucket's.
        case classed(ClassedWrite)
    }

    private let permit: ObjectPermit
    private let write: Write
    private let filter: (any BodyFilter)?
    private let condition: Precondition?
    private let timestamp: Timestamp?
    /// A part replaces nothing: the completion of its upload does.
    private let replacesKey: Bool
    private var size: UInt64 = 0
    /// Why the filter or the limit on sizes has refused the body.
    private var refusal: (any Error)?
    private var hasBody = false
    /// Resumes the task that waits for the request's body.
    private var onBodyEnd: ((Bool) -> Void)?
    private var request: ProxyRequest { permit.request }

    /// - Parameters:
    ///   - plan: one that is derived from the permit's, such as that of a part.
    ///   - length: `nil` if it is not known.
    ///   - timestamp: for a write that another store has dated. Then what is newer stays, and it fails with `superseded`.
    ///   - digest: computes the ETag, if more than that is wanted of it.
    package init(
        _ permit: ObjectPermit, plan: WritePlan? = nil, _ metadata: ObjectMetadata, length: Int64?,
        condition: WriteCondition? = nil, filter: (any BodyFilter)? = nil, timestamp: Timestamp? = nil,
        digest: (any RunningMD5)? = nil
    ) async throws {
        self.permit = permit
        self.filter = filter
        self.condition = condition?.refusal
        self.timestamp = timestamp
        var plan = plan ?? permit.plan
        if case .named? = plan.encryption { plan = plan.usingKeys(of: permit.request) }
        let metadata = metadata.recordingExpiry(in: plan.versioning)
        // The name of a part has its storage policy in it.
        if let policy = metadata.policy, plan.key.isKey {
            let classed = try await ClassedWrite(
                permit.loop, plan, metadata, in: policy, length: length, digest: digest)
            (write, upload) = (.classed(classed), classed.upload)
        } else {
            let direct = try await ObjectWrite(permit.loop, plan, metadata, length: length, digest: digest)
            (write, upload) = (.direct(direct), direct.upload)
        }
        replacesKey = plan.key.isKey
    }

    deinit { upload.cancel() }

    /// The version that it makes, if that is known before the commit.
    package var version: VersionID? { if case .direct(let direct) = write { direct.version } else { nil } }

    // MARK: The body

    /// Makes the object of the request's body. The chunks flow without the handler's task.
    package func receiveBody() async throws -> StoredObject {
        let request = request
        upload.onPause = { request.setBodyPaused($0) }
        defer { request.streamBody(to: nil) }
        request.streamBody(to: self)
        if upload.failure == nil { request.setBodyPaused(upload.isPaused) }
        if !hasBody, upload.failure == nil {
            defer { upload.onFailure = nil }
            upload.onFailure = { self.onBodyEnd.take()?(false) }
            _ = try await request.waitWhileConnected { onBodyEnd = $0 }
        }
        let stored = try await finish()
        request.gateway.metrics.bytesIn.add(UInt64(clamping: stored.size))
        return stored
    }

    /// Returns when the replicas take more.
    package func write(_ bytes: ByteBuffer) async throws {
        append(bytes)
        do { try await upload.send(ByteBuffer()) } catch { throw await failed(error) }
        try request.checkConnected()
    }

    private func append(_ chunk: ByteBuffer) {
        guard upload.failure == nil else { return }
        do {
            if let filter { try filter.take(chunk, appendContent) } else { appendContent(chunk) }
        } catch {
            refuse(error)
        }
    }

    private func appendContent(_ bytes: ByteBuffer) {
        size += UInt64(bytes.readableBytes)
        guard size <= request.constraints.maxFileSize else {
            return refuse(OperationError(.tooLarge, "Your request is too large."))
        }
        upload.write(bytes)
    }

    private func refuse(_ error: any Error) {
        guard upload.failure == nil else { return }
        refusal = error
        upload.cancel()
    }

    /// Returns what the client is told of an upload that has failed before its commit.
    private func failed(_ error: OperationError) async -> any Error {
        if let refusal { return refusal }
        if case .classed(let classed) = write, error.cause != .disconnect { await classed.abandon(after: error) }
        return error
    }

    // MARK: The commit

    /// Writes the last bytes, if any, and commits.
    ///
    /// - Parameter check: a last check, after those of the plan.
    package func finish(with bytes: ByteBuffer? = nil, check: ((UploadedBody) async throws -> Void)? = nil)
        async throws -> StoredObject
    {
        if let bytes { append(bytes) }
        if upload.failure == nil { try filter?.finish() }
        let body: UploadedBody
        do { body = try await upload.finish() } catch { throw await failed(error) }
        try request.checkConnected()
        try filter?.check(md5: body.etag)

        if check != nil || permit.bucket.versioning.isArchive {
            switch write {
            case .direct(let direct): try await direct.prepare(body, if: condition, for: request)
            case .classed(let classed): try await classed.prepare(body, for: request)
            }
            try await check?(body)
            try await archivePresentObject()
        }
        switch write {
        case .direct(let direct):
            let time: CommitTime = timestamp.map { .exactly($0) } ?? .now
            return try await direct.commit(body, if: condition, at: time, for: request) { filter?.amend($0) ?? $0 }
        case .classed(let classed):
            return try await classed.commit(body, if: condition, for: request) { filter?.amend($0) ?? $0 }
        }
    }

    /// It comes last, when nothing else can refuse the write, because a DELETE would restore a needless copy.
    private func archivePresentObject() async throws {
        guard case .archived(let archive, _) = permit.bucket.versioning, replacesKey,
            let plan = permit.bucket.plan(for: permit.key, in: request.cluster)
        else { return }
        try request.checkConnected()
        try await ArchivedVersions(permit.loop, plan, archive).keep(unless: { [timestamp, condition] present in
            if let timestamp, present.dataTimestamp >= timestamp { return OperationError(.superseded) }
            return condition?(present)
        })
    }
}

extension ObjectWriter: BodyConsumer {
    package func receive(_ chunk: ByteBuffer) {
        request.throttle?.paceUpload()
        append(chunk)
    }

    package func receiveEnd() {
        hasBody = true
        onBodyEnd.take()?(true)
    }
}

extension BodyLength {
    /// `nil` if it is not known.
    package var bytes: Int64? {
        if case .known(let bytes) = self { Int64(clamping: bytes) } else { nil }
    }
}
