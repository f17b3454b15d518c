import Access
import NIOCore
import StorageWire

/// Copies the parts of a multipart object as they are stored. A copy of such an object needs parts of its own, because
/// those of the original are deleted with it.
struct PartsCopy {
    enum Outcome {
        /// With the manifest that names the copies.
        case copied([UInt8])
        /// The source is another object by now, or none.
        case changed
        /// Its parts are in another container, as those of an object that was copied from there.
        case foreign
    }

    private let loop: ProxyLoop
    private let source: ObjectTarget
    private let changed: Timestamp
    private let sharesBodies: Bool

    private static let concurrentCopies = 4
    private static let unreadable = OperationError(StorageFailure(.corrupt, "a manifest can't be read"))

    /// - Parameter changed: the last change of the object that is to be copied.
    init(_ loop: ProxyLoop, _ source: ObjectTarget, changed: Timestamp, sharesBodies: Bool = false) {
        self.loop = loop
        self.source = source
        self.changed = changed
        self.sharesBodies = sharesBodies
    }

    /// Copies any object to another container, with its parts if it has some.
    ///
    /// - Parameter destination: where it goes, given the time of its last change.
    /// - Returns: `false` if there was nothing to copy.
    static func transfer(
        _ loop: ProxyLoop, _ source: ObjectTarget, to destination: (Timestamp) -> WritePlan?,
        if condition: Precondition? = nil
    ) async throws(OperationError) -> Bool {
        let transfer = ObjectTransfer(loop, from: source)
        var multipart: ObjectRecord?
        let isCopied = try await transfer.copy(
            to: { record in
                if record.head.upload != nil { multipart = record }
                return multipart == nil ? destination(record.reply.timestamp) : nil
            }, if: condition)
        guard let multipart, let plan = destination(multipart.reply.timestamp) else { return isCopied }

        let changed = multipart.reply.timestamp
        let attempt = Array("\(loop.timestamps.next().rawValue)".utf8)
        let copy = PartsCopy(loop, source.beside(multipart.head.object), changed: changed)
        switch try await copy.makeObject(as: multipart.head, at: plan, attempt: attempt, if: condition) {
        case .copied: return true
        case .changed: throw Records.overtaken
        case .foreign: return try await transfer.copy(to: { $0.reply.timestamp == changed ? plan : nil }, if: condition)
        }
    }

    /// Copies the parts to the storage policy of another container, and makes an object of the copies.
    ///
    /// - Parameters:
    ///   - head: the metadata of the new object.
    ///   - attempt: differs between any two that run at once, which would otherwise write the same parts.
    ///   - condition: what must hold of the object that is replaced. Otherwise that stays, and counts as the copy.
    func makeObject(as head: ObjectHead, at plan: WritePlan, attempt: [UInt8], if condition: Precondition? = nil)
        async throws(OperationError) -> Outcome
    {
        try await makeObject(as: head, at: plan, attempt: attempt, in: nil) {
            manifest, metadata throws(OperationError) in
            try await loop.records.put(manifest, at: plan.key, metadata, if: condition)
        }
    }

    /// The same for a caller that stores the manifest itself.
    ///
    /// - Parameter policy: the storage policy of the copies, if that is not their container's.
    func makeObject(
        as head: ObjectHead, at plan: WritePlan, attempt: [UInt8], in policy: UInt8?,
        store: (_ manifest: ByteBuffer, ObjectMetadata) async throws(OperationError) -> Void
    ) async throws(OperationError) -> Outcome {
        let id = ByteText.hex(BodyDigest.md5(attempt + Array("/\(changed.rawValue)/".utf8) + plan.key.object))
        let upload = MultipartUpload(loop, plan.key.named, id)
        try await upload.completed.announce()
        let outcome = try await run(to: { plan.beside(UploadName.part($0, of: id, in: policy)) })
        guard case .copied(let manifest) = outcome else { return outcome }
        do {
            let parts = LeftSegments.objects(in: manifest)?.map(\.object) ?? []
            try await upload.claim(parts: parts, ObjectMetadata(contentType: MultipartUpload.defaultContentType))
        } catch {
            try? await upload.close()
            throw error
        }
        do {
            let metadata = head.metadata.with(type: head.storedType.with(upload: id).with(policy: policy))
            try await store(ByteBuffer(bytes: manifest), metadata)
        } catch {
            // The manifest may still arrive, so the claim stays.
            guard error.isFailedCondition else { throw error }
        }
        // From now on the parts are deleted with the new object, or at once if that is not made of them.
        try await upload.completed.write(etag: head.visibleETag)
        try? await upload.close()
        return outcome
    }

    /// Copies only the parts.
    ///
    /// - Parameter place: where the part with that number goes.
    func run(to place: @escaping (Int) -> WritePlan) async throws(OperationError) -> Outcome {
        guard let (manifest, parts) = try await readManifest() else { return .changed }
        guard parts.allSatisfy({ $0.container == source.container }) else { return .foreign }

        let destination = { (part: SegmentObject) in place(UploadName.number(ofPart: part.object) ?? 0) }
        try await loop.executor.forEach(parts.count, width: Self.concurrentCopies) { index in
            let transfer = ObjectTransfer(loop, from: source.beside(parts[index].object))
            if try await transfer.copy(to: { _ in destination(parts[index]) }, sharesBody: sharesBodies) { return }
            throw OperationError(StorageFailure(.corrupt, "a part is not there"))
        }
        let renamed = StaticManifest.renamed(manifest) { part in
            let copy = destination(part).key
            return (copy.container, copy.object)
        }
        guard let renamed else { throw Self.unreadable }
        return .copied(renamed)
    }

    /// `nil` if the source is another object by now.
    func readManifest() async throws(OperationError) -> (text: [UInt8], parts: [SegmentObject])? {
        guard let original = try await loop.records.open(source, newest: true) else { return nil }
        defer { original.close() }
        guard original.reply.timestamp == changed else { return nil }
        let manifest = await original.readAll().map { Array($0.readableBytesView) } ?? []
        guard let parts = LeftSegments.objects(in: manifest) else { throw Self.unreadable }
        return (manifest, parts)
    }
}
