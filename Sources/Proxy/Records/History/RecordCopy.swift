import NIOCore
import StorageWire

/// A copy of one record as it is stored. Its body is at the replicas, and releasing it before the commit discards that.
///
/// Pointers, parts and moved bodies are records of their own, and are not followed.
struct RecordCopy {
    let original: ObjectRecord
    let upload: ObjectUpload

    /// The original's head under the copy's name.
    var head: ObjectHead { original.head.moved(to: upload.target) }

    /// - Parameter mayChangeSize: whether the copy's head will have the body's length, which a shared body needs. The
    ///   head of a moved body has none.
    init(_ loop: ProxyLoop, of source: OpenRecord, to target: ObjectTarget, mayChangeSize: Bool = false)
        async throws(OperationError)
    {
        defer { source.close() }
        let length = source.reply.bodyLength
        let upload = ObjectUpload(loop, to: target, length: length)
        self.upload = upload
        let mayShare = length > 0 && source.reply.body == nil && (mayChangeSize || source.head.size == length)
        let isShared = mayShare ? await upload.share(source.sources, etag: source.head.etag) : false
        if !isShared, length > 0 { try await source.copy(into: upload) }
        guard try await upload.finish().size == length else {
            throw OperationError(StorageFailure(.corrupt, "a copy has another length"))
        }
        try await upload.commitFragments()
        original = ObjectRecord(source.reply, source.headAfterCopy, at: source.target)
    }
}

extension Records {
    /// Commits a record of a transferred bucket with its original's label, so that the same snapshots see it. An
    /// outdated copy that it replaces is not kept. Returns `nil` if something is newer than `time`.
    func commit(_ upload: ObjectUpload, _ head: ObjectHead, labeled label: RecordLabel, at time: Timestamp?)
        async throws(OperationError) -> Timestamp?
    {
        for _ in 0..<loop.limits.maximumWriteRounds {
            do { return try await upload.commit(head.with(label: label), at: time) } catch {
                upload.restamp(try await loop.histories.target(upload.target, after: error).containerHistory)
            }
        }
        throw .contended
    }

    /// Reads a record with the body that it has itself. It may be a pending version.
    func openStored(_ target: ObjectTarget) async throws(OperationError) -> RecordRead {
        var mayReadAgain = true
        while true {
            var read = try await read(target, .body, newest: false, showsPending: true, nil)
            if try await read.openBody(mayReadAgain: mayReadAgain, whileConnected: nil) { return read }
            read.end()
            mayReadAgain = false
            await loop.sleep(ObjectRead.pause)
        }
    }
}

extension RecordRead {
    /// Also of a whiteout. `nil` if nothing is stored, or the head cannot be decoded.
    func record(at target: ObjectTarget, _ loop: ProxyLoop) -> OpenRecord? {
        stored.flatMap { ObjectRecord($0, at: target) }.map { OpenRecord($0, body, loop) }
    }
}
