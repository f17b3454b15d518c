import Access
import Daemon
import NIOCore
package import S3Protocol
import StorageWire

/// Copies the bytes that a reader of an object would get, from replicas to replicas. Large bodies are shared instead.
package final class ObjectCopy {
    /// What the copy is to be.
    package struct Request {
        let metadata: ObjectMetadata
        let range: Range<UInt64>?
        let part: [UInt8]?
        let encryption: Encryption?
        let condition: WriteCondition?
        let algorithm: ChecksumAlgorithm?
        let isRestore: Bool

        /// - Parameters:
        ///   - range: the bytes of the source to copy; `nil` for all of them.
        ///   - part: the name of the part of a multipart upload that the copy becomes.
        ///   - encryption: without it, the copy is encrypted as its source and its bucket demand.
        ///   - algorithm: of the checksum to compute and store.
        ///   - isRestore: see `WritePlan.isRestore`.
        package init(
            _ metadata: ObjectMetadata, range: Range<UInt64>? = nil, part: [UInt8]? = nil,
            encryption: Encryption? = nil, condition: WriteCondition? = nil, algorithm: ChecksumAlgorithm? = nil,
            isRestore: Bool = false
        ) {
            var metadata = metadata
            if range != nil { metadata.removeChecksum() }
            self.metadata = metadata
            self.range = range
            self.part = part
            self.encryption = encryption
            self.condition = condition
            self.algorithm = algorithm
            self.isRestore = isRestore
        }
    }

    /// A copy that has been committed.
    package struct Result {
        package let stored: StoredObject
        package let checksum: ObjectChecksum?
    }

    /// Of the copy, once that is known. A response may need it before the copy is complete.
    package private(set) var encryption: Encryption?

    private let wanted: Request
    private let source: OpenObject
    private let permit: ObjectPermit
    private var writer: ObjectWriter?
    private var stream: (any BodyStream)?
    /// The client has been told the version of `writer`, so no other writer may take its place.
    private var isAnnounced = false

    /// A segment has stronger encryption than the copy, which has to begin again. That happens twice at most.
    private struct WeakerThanSegment: Error {
        let segment: ObjectHead
    }

    private var request: ProxyRequest { permit.request }
    private var loop: ProxyLoop { permit.loop }
    private var isPart: Bool { wanted.part != nil }
    private static let tooLarge = OperationError(.tooLarge, "Your request is too large.")
    private static let tooLateToEncrypt = OperationError(
        .conflict, "A segment of the source needs stronger encryption. Repeat the copy, and name its encryption.")

    package init(_ wanted: Request, from source: OpenObject, to permit: ObjectPermit) {
        self.wanted = wanted
        self.source = source
        self.permit = permit
    }

    /// The version that it makes, once that is known. From then on the copy makes that version or fails.
    package func announceVersion() -> VersionID? {
        guard let version = writer?.version else { return nil }
        isAnnounced = true
        return version
    }

    /// Makes the copy. Call it once.
    package func run() async throws -> Result {
        let size = wanted.range.map { UInt64($0.count) } ?? source.view.size ?? 0
        guard size <= request.constraints.maxFileSize else { throw Self.tooLarge }
        try await permit.reserve(Int64(clamping: size))
        var key = (wanted.isRestore ? permit.plan.restoring : permit.plan).protecting(source.head, isPart: isPart)
        while true {
            let checksum = CopyChecksum(wanted.algorithm)
            do {
                let stored = try await attempt(key, checksum)
                return Result(stored: stored, checksum: checksum.value)
            } catch let weaker as WeakerThanSegment {
                guard !isAnnounced else { throw Self.tooLateToEncrypt }
                key = key.protecting(weaker.segment, isPart: isPart)
            }
        }
    }

    private func attempt(_ key: WritePlan, _ checksum: CopyChecksum) async throws -> StoredObject {
        defer { writer = nil }
        let plan = (wanted.part.map(key.beside) ?? key).creating(.copy)
            .encrypting(with: wanted.encryption ?? key.encryption)
        encryption = plan.encryption
        guard let sources = try await findSharedSources(for: plan) else {
            return try await copyBytes(into: makeWriter(plan, checksum), key, checksum)
        }
        let lock = sources.objects[0].item(S3Item.encryption)
        let writer = try await makeWriter(plan, checksum, lock: lock)
        let etag = try await etag(of: sources, key, checksum)
        try request.checkConnected()
        if await writer.upload.share(sources.bodies, etag: etag) { return try await writer.finish() }
        try request.checkConnected()
        // An early response may have named this writer's version, so it goes on unless it expects encrypted bytes.
        guard lock != nil else { return try await copyBytes(into: writer, key, checksum) }
        writer.upload.cancel()
        self.writer = nil
        guard !isAnnounced else { throw OperationError.changedMeanwhile }
        return try await copyBytes(into: makeWriter(plan, checksum), key, checksum)
    }

    private var byteRange: Range<Int64> {
        wanted.range.map { Int64($0.lowerBound)..<Int64($0.upperBound) }
            ?? 0..<(source.view.size.map { Int64(clamping: $0) } ?? .max)
    }

    /// - Parameter lock: of bytes that are encrypted already.
    private func makeWriter(_ plan: WritePlan, _ checksum: CopyChecksum, lock: [UInt8]? = nil) async throws
        -> ObjectWriter
    {
        let writer = try await ObjectWriter(
            permit, plan: lock == nil ? plan : plan.encrypting(with: nil), wanted.metadata,
            length: source.view.size == nil ? nil : Int64(byteRange.count), condition: wanted.condition,
            filter: CopyAmendment(checksum, isPart: isPart, lock: lock))
        self.writer = writer
        return writer
    }

    private func copyBytes(into writer: ObjectWriter, _ key: WritePlan, _ checksum: CopyChecksum) async throws
        -> StoredObject
    {
        if case .own = source.view.body, let body = source.reply.body {
            let bytes = body.getSlice(at: body.readerIndex + Int(byteRange.lowerBound), length: byteRange.count)
            if let bytes { checksum.update(bytes) }
            checksum.finish()
            return try await writer.finish(with: bytes)
        }
        writer.upload.onPause = { [weak self] in self?.setPaused($0) }
        try await pull(key, checksum, onChunk: writer.upload.write)
        return try await writer.finish()
    }

    // MARK: Sharing

    /// `nil` if the bytes have to be copied.
    private func findSharedSources(for plan: WritePlan) async throws -> CopySources? {
        let sources = await findSources(at: plan.key)
        try request.checkConnected()
        let key = await Swift.Result(awaiting: { () async throws(EncryptionProblem) in
            try await loop.keys.key(for: plan.encryption, in: plan.key.account, by: request)
        })
        try request.checkConnected()
        guard let sources, sources.bodies.allSatisfy({ $0.policy == plan.key.bodyPolicy }),
            case .success(let key) = key,
            sources.suit(plan.encryption, customerKey: source.options.customerKey, managedKey: key)
        else { return nil }
        return sources
    }

    private func findSources(at place: ObjectTarget) async -> CopySources? {
        let (object, view, range) = (source.head, source.view, byteRange)
        guard place.mayShareBodies, view.size != nil, range.count > loop.limits.inlineBody,
            wanted.metadata.policy == nil,
            place.bodyPolicy == source.type.policy ?? source.stored.storedPolicy || view.upload != nil
        else { return nil }
        // That is how an object from before compression was turned on gets compressed.
        let isOntoItself = object.container == place.container && object.clientName == place.object
        guard !(isOntoItself && place.compresses) else { return nil }
        switch view.body {
        case .own where range.count == object.size && source.reply.body == nil: return CopySources(source.stored)
        case .segments(let segments):
            guard let upload = view.upload else { return nil }
            return await CopySources.parts(loop, segments(), of: upload, beside: source.stored.target, range: range)
        case .own, .text: return nil
        }
    }

    /// The copy's ETag and checksum are those of all its bytes. They are read for that, unless one object has both.
    private func etag(of sources: CopySources, _ key: WritePlan, _ checksum: CopyChecksum) async throws -> [UInt8] {
        if sources.objects.count == 1, let object = sources.objects.first, checksum.adopt(from: object) {
            return object.etag
        }
        let hash = BodyHash(loop) { [weak self] in self?.setPaused($0) }
        try await pull(key, checksum, onChunk: hash.add)
        return await hash.finish()
    }

    // MARK: The source's bytes

    /// Returns when all have been passed on, or the writer has failed.
    private func pull(_ key: WritePlan, _ checksum: CopyChecksum, onChunk: @escaping (ByteBuffer) -> Void) async throws
    {
        guard let upload = writer?.upload, upload.failure == nil else { return }
        let (range, maxSize) = (byteRange, Int64(clamping: request.constraints.maxFileSize))
        var size: Int64 = 0
        defer {
            upload.onFailure = nil
            stream.take()?.cancel()
        }
        let failure: (any Error)? = try await request.waitWhileConnected { [self] end in
            upload.onFailure = { end(nil) }
            stream = source.stream(
                range,
                onEncryptedSegment: { [self] segment in
                    let needed = key.protecting(segment, isPart: isPart).encryption
                    guard wanted.encryption == nil, needed != key.encryption else { return }
                    // At once, so that none of the segment's bytes follow.
                    stream.take()?.cancel()
                    end(WeakerThanSegment(segment: segment))
                },
                onChunk: { chunk in
                    size += Int64(chunk.readableBytes)
                    guard size <= maxSize else { return end(Self.tooLarge) }
                    checksum.update(chunk)
                    onChunk(chunk)
                },
                onEnd: { [self] isWhole in
                    let isComplete = isWhole && (source.view.size == nil || size == Int64(range.count))
                    end(isComplete ? nil : OperationError.unreadable(stream))
                })
            stream?.open { [self] isThere in
                if isThere { stream?.resume() } else { end(OperationError.unreadable(stream)) }
            }
        }
        if let failure { throw failure }
        checksum.finish()
    }

    private func setPaused(_ isPaused: Bool) {
        if isPaused { stream?.pause() } else { stream?.resume() }
    }
}

/// The checksum of a copy. Once it is known, a second pass over the bytes leaves it as it is.
private final class CopyChecksum {
    private(set) var value: ObjectChecksum?
    private let algorithm: ChecksumAlgorithm?
    private var running: RunningChecksum?

    init(_ algorithm: ChecksumAlgorithm?) {
        self.algorithm = algorithm
        running = algorithm.map { RunningChecksum($0) }
    }

    func update(_ bytes: ByteBuffer) { bytes.withUnsafeReadableBytes { running?.update($0) } }

    func finish() {
        guard let algorithm, let running = running.take() else { return }
        value = ObjectChecksum(Checksum(algorithm, running.finish()))
    }

    /// Takes the checksum of an object with the same bytes. Returns false if it has to be computed.
    func adopt(from object: ObjectHead) -> Bool {
        guard let algorithm else { return true }
        let stored = object.object.starts(with: UploadName.parts) ? object.contentType : object.item(S3Item.checksum)
        guard let known = stored.flatMap({ ObjectChecksum(stored: $0) }), known.algorithm == algorithm,
            known.isFullObject
        else { return false }
        value = known
        running = nil
        return true
    }
}

/// Adds the checksum to a copy's metadata, and the lock of shared bytes.
private final class CopyAmendment: BodyFilter {
    private let checksum: CopyChecksum
    private let isPart: Bool
    private let lock: [UInt8]?

    init(_ checksum: CopyChecksum, isPart: Bool, lock: [UInt8]?) {
        self.checksum = checksum
        self.isPart = isPart
        self.lock = lock
    }

    func amend(_ metadata: ObjectMetadata) -> ObjectMetadata {
        var metadata = metadata
        if let value = checksum.value { metadata.set(value, isPart: isPart) }
        if let lock { metadata.items.set(MetadataItem(name: S3Item.encryption, value: lock)) }
        return metadata
    }
}

extension OpenObject {
    /// Gives the bytes of an object that has its own to a writer, and commits. Unlike `ObjectCopy`, it shares nothing.
    package func copyStoredBytes(to writer: ObjectWriter) async throws -> StoredObject {
        if reply.body == nil {
            do { try await stored.copy(into: writer.upload, whileConnected: request) } catch {
                // The writer reports a failure of its own.
                if writer.upload.failure == nil { throw error.failure == nil ? error : error.asOutage }
            }
        }
        return try await writer.finish(with: reply.body)
    }
}

extension ObjectMetadata {
    /// A part has its checksum in place of a content type, so that the listing shows it.
    package mutating func set(_ checksum: ObjectChecksum, isPart: Bool) {
        if isPart { self = ObjectMetadata(contentType: checksum.stored) } else { set(checksum) }
    }
}
