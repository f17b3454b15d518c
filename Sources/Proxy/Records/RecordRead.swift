import NIOCore
import StorageWire

/// What one read has found under a name, as features see it. It holds the replicas' calls until it is released.
struct RecordRead {
    /// Without its label. It may be a whiteout.
    private(set) var stored: ObjectReply?
    private(set) var label = RecordLabel(epoch: 0)
    /// When the name was deleted, if nothing was found and a replica remembers that.
    var deletion: Timestamp
    /// Whether it has come from the bucket's base.
    private(set) var isInherited = false
    private(set) var body = RecordBody.foreign(nil)
    /// Whether the record holds only a reference to its fragments or to shared bodies.
    private(set) var needsOpening = false

    var reply: ObjectReply? { label.isWhiteout ? nil : stored }

    static var nothing: RecordRead { RecordRead(nil) }

    /// - Parameter reply: as a replica has it.
    init(_ reply: ObjectReply?, deletion: Timestamp = .never) {
        stored = reply
        self.deletion = deletion
        guard let reply else { return }
        label = RecordLabel(inHead: reply.head)
        if label.isWhiteout { self.deletion = reply.timestamp }
        guard label.length > 0 else { return }
        changeHead { $0 = $0.unlabeled }
        guard let kept = label.kept else { return }
        stored?.timestamp = kept.timestamp
        stored?.dataTimestamp = kept.dataTimestamp
    }

    /// - Parameter isRaw: whether the record stays as it is stored.
    init(_ read: ObjectRead, isRaw: Bool = false) {
        self.init(isRaw ? nil : read.reply, deletion: read.deletion)
        if isRaw { stored = read.reply }
        body = .stored(read)
        needsOpening = read.needsOpening
    }

    init(_ found: ForeignBase.Found) {
        self.init(found.record.reply)
        body = .foreign(found.body)
    }

    /// The same as a record of a bucket that has it from its base.
    var inherited: RecordRead {
        var read = self
        read.label = RecordLabel(epoch: 0)
        read.isInherited = true
        return read
    }

    /// A head that cannot be decoded stays as it is.
    mutating func changeHead(_ change: (inout ObjectHead) -> Void) {
        guard let reply = stored, var head = try? ObjectHead(decoding: reply.head) else { return }
        change(&head)
        stored?.head = head.encoded()
    }

    mutating func replaceBody(with bytes: [UInt8]) {
        changeHead { ($0.etag, $0.size) = (BodyDigest.md5(bytes), Int64(bytes.count)) }
        stored?.body = ByteBuffer(bytes: bytes)
        stored?.bodyLength = Int64(bytes.count)
        needsOpening = false
    }

    /// See `ObjectRead.openBody`.
    mutating func openBody(mayReadAgain: Bool, whileConnected client: (any ConnectedClient)?)
        async throws(OperationError) -> Bool
    {
        guard needsOpening, case .stored(let read) = body else { return true }
        guard try await read.openBody(mayReadAgain: mayReadAgain, whileConnected: client), let opened = read.reply
        else { return false }
        stored?.bodyLength = opened.bodyLength
        stored?.body = opened.body
        needsOpening = false
        return true
    }

    func end() { body.end() }
}

/// Where the bytes of a record are, unless they have come with its reply.
enum RecordBody {
    case stored(ObjectRead)
    /// `nil` if there are no others.
    case foreign(ForeignBody?)

    func end() { if case .stored(let read) = self { read.end() } }
}
