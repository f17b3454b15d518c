package import Access
package import Daemon
package import NIOCore
package import StorageWire

/// A record whose body can be read. Its replicas are released with its last copy, so keep it while a stream runs.
package struct OpenRecord {
    /// A small body is in its reply, decrypted if the record is.
    package private(set) var record: ObjectRecord
    /// It is another record's if the bytes have moved to another storage policy.
    private let body: RecordBody
    private let loop: ProxyLoop
    private var cipher: BodyCipher?

    package var target: ObjectTarget { record.target }
    package var reply: ObjectReply { record.reply }
    package var head: ObjectHead { record.head }

    init(_ record: consuming ObjectRecord, _ body: RecordBody, _ loop: ProxyLoop) {
        self.record = record
        self.body = body
        self.loop = loop
    }

    /// The record of an object that has moved its bytes here, as if it still had them.
    func standing(for moved: ObjectRecord) throws(OperationError) -> OpenRecord {
        guard reply.bodyLength == moved.head.size else { throw OperationError(ObjectRead.otherPolicy) }
        let head = moved.head.with(type: moved.type.with(body: nil))
        var whole = moved.reply
        whole.head = head.encoded()
        whole.bodyLength = reply.bodyLength
        whole.body = reply.body
        return OpenRecord(ObjectRecord(whole, head, at: moved.target), body, loop)
    }

    /// A version with the expiry of its key.
    func expiring(at deleteAt: Int64) -> OpenRecord {
        var (open, head) = (self, head)
        head.deleteAt = deleteAt
        open.record = ObjectRecord(reply, head, at: target)
        return open
    }

    /// The storage policy that has the bytes.
    var storedPolicy: UInt8 { if case .stored(let read) = body { read.bodyPolicy } else { target.policy } }

    /// The stored bodies that a copy can share. A foreign base has none.
    package var sources: [BodySource] {
        if case .stored(let read) = body { read.sources(of: read.reply ?? reply) } else { [] }
    }

    /// The head once the whole body has been read. Only then is the MD5 of a foreign part known.
    var headAfterCopy: ObjectHead { foreignBody?.completing(head) ?? head }

    private var foreignBody: ForeignBody? { if case .foreign(let foreign) = body { foreign } else { nil } }

    /// Ends its streams and releases its replicas now.
    package func close() { body.end() }

    // MARK: Decryption

    package func decrypting(with cipher: BodyCipher) -> OpenRecord {
        var reply = reply
        reply.body = reply.body.map { cipher.applied(to: $0, at: 0) }
        var open = OpenRecord(ObjectRecord(reply, head, at: target), body, loop)
        open.cipher = cipher
        return open
    }

    /// Checks the keys against the record's encryption, and decrypts its body. Of a static large object only the key
    /// is checked: its segments are encrypted, and its manifest is not.
    ///
    /// - Parameter managed: the result of `EncryptionKeys.key(of:by:)`. A wrong customer key is reported before its failure.
    package func unlocked(with customer: CustomerKey?, managed: Result<ManagedKey?, EncryptionProblem>)
        throws(EncryptionProblem) -> OpenRecord
    {
        guard let stored = head.item(S3Item.encryption) else {
            guard customer == nil else { throw .wrongKey }
            return self
        }
        guard let lock = BodyLock(stored: stored) else { throw .unavailable }
        let cipher = try lock.open(customer, loop.objectKeys, managed: managed)
        return head.isStaticManifest ? self : decrypting(with: cipher)
    }

    // MARK: The body

    /// Streams a range of a body that is not in the reply. `onEnd` is given whether all of it came.
    ///
    /// - Parameter outlet: where `onChunk` sends its bytes at once. Some may go there directly instead.
    package func stream(
        _ range: Range<Int64>, outlet: (any CachedBytesOutlet)? = nil, onChunk: @escaping (ByteBuffer) -> Void,
        onEnd: @escaping (Bool) -> Void
    ) -> any BodyStream {
        guard let cipher else { return pull(range, outlet: outlet, onChunk: onChunk, onEnd: onEnd) }
        let decryption = BodyDecryption(cipher, from: range.lowerBound, to: outlet as? any ResponseOutlet)
        return pull(range, outlet: decryption, onChunk: { onChunk(decryption.decrypt($0)) }, onEnd: onEnd)
    }

    private func pull(
        _ range: Range<Int64>, outlet: (any CachedBytesOutlet)?, onChunk: @escaping (ByteBuffer) -> Void,
        onEnd: @escaping (Bool) -> Void
    ) -> any BodyStream {
        switch body {
        case .stored(let read):
            read.pull(range, of: read.reply ?? reply, outlet: outlet, onChunk: onChunk, onEnd: onEnd)
        case .foreign(let foreign): foreign?.pull(range, onChunk: onChunk, onEnd: onEnd) ?? MissingBody(onEnd)
        }
    }

    /// The whole body, for one that is known to be short. `nil` if no replica delivers it.
    package func readAll() async -> ByteBuffer? {
        if let body = reply.body { return body }
        var bytes = ByteBuffer()
        bytes.reserveCapacity(Int(clamping: reply.bodyLength))
        let isWhole = await loop.executor.wait { then in
            stream(0..<reply.bodyLength, onChunk: { bytes.writeImmutableBuffer($0) }, onEnd: then).resume()
        }
        return withExtendedLifetime(body) { isWhole ? bytes : nil }
    }

    /// Writes the whole body to an upload at the upload's pace, and does not finish it.
    package func copy(into upload: ObjectUpload, whileConnected client: (any ConnectedClient)? = nil)
        async throws(OperationError)
    {
        try upload.failure.check()
        if let body = reply.body { return upload.write(body) }
        var transfer: (any BodyStream)?
        defer {
            (upload.onPause, upload.onFailure) = (nil, nil)
            withExtendedLifetime(body) { transfer?.cancel() }
        }
        let isWhole: Bool = try await loop.executor.wait(whileConnected: client) { then in
            let source = stream(0..<reply.bodyLength, onChunk: upload.write, onEnd: then)
            transfer = source
            upload.onPause = { if $0 { source.pause() } else { source.resume() } }
            upload.onFailure = {
                source.cancel()
                then(false)
            }
            source.resume()
        }
        try upload.failure.check()
        guard isWhole else {
            throw foreignBody?.failure ?? OperationError(StorageFailure(.unreachable, "no sound copy"))
        }
    }
}

/// The stream of a record that has no bytes besides those in its reply.
private final class MissingBody: BodyStream {
    private var onEnd: ((Bool) -> Void)?

    init(_ onEnd: @escaping (Bool) -> Void) { self.onEnd = onEnd }

    func open(then ready: @escaping (Bool) -> Void) { ready(false) }
    func resume() { onEnd.take()?(false) }
    func pause() {}
    func cancel() { onEnd = nil }
}
