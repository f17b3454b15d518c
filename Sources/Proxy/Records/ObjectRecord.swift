package import StorageWire

/// What is stored under one name, decoded once.
package struct ObjectRecord {
    package let target: ObjectTarget
    package let reply: ObjectReply
    package let head: ObjectHead
    package let type: StoredType

    package var kind: ObjectKind { type.kind }

    /// `nil` if the head cannot be decoded.
    package init?(_ reply: ObjectReply, at target: ObjectTarget) {
        guard let head = try? ObjectHead(decoding: reply.head) else { return nil }
        self.init(reply, head, at: target)
    }

    package init(_ reply: ObjectReply, _ head: ObjectHead, at target: ObjectTarget) {
        self.target = target
        self.reply = reply
        self.head = head
        type = StoredType(head.contentType)
    }

    /// When a client wrote its bytes, even if they have moved since.
    var written: Timestamp { type.written ?? reply.dataTimestamp }

    /// For a key: the id of the null version that it holds in place of a pointer.
    var nullID: VersionID? { head.currentVersion == nil ? head.nullID(reply) : nil }

    /// For a key: whether its current version is older than another.
    func holdsOlder(than version: VersionID) -> Bool { (head.currentVersion?.timestamp ?? written) < version.timestamp }
}

/// What a read has found under one name.
package struct RecordLookup {
    /// Set even if the head cannot be decoded.
    package let reply: ObjectReply?
    /// Set even if the object has expired.
    package let stored: ObjectRecord?
    /// When the name was last written or deleted; `.never` if no replica remembers that.
    package let lastChange: Timestamp
    private let isExpired: Bool

    init(_ reply: ObjectReply?, at target: ObjectTarget, deletion: Timestamp = .never, now: TimestampSource) {
        self.reply = reply
        stored = reply.flatMap { ObjectRecord($0, at: target) }
        lastChange = reply?.timestamp ?? deletion
        isExpired = stored?.head.isExpired(by: now) ?? false
    }

    /// What clients see.
    package var record: ObjectRecord? { isExpired ? nil : stored }
    /// An object that has expired stays listed until it is deleted.
    package var expired: ObjectRecord? { isExpired ? stored : nil }
}

/// An object that has been committed.
package struct StoredObject {
    package let timestamp: Timestamp
    /// The MD5 of its bytes, not yet as text.
    package let etag: [UInt8]
    package let size: Int64
    /// Set where versions are kept.
    package let version: VersionID?
}

extension ObjectHead {
    /// What a reply describes, unless it has expired.
    init?(live reply: ObjectReply, _ loop: ProxyLoop) {
        guard let head = try? ObjectHead(decoding: reply.head), !head.isExpired(by: loop.timestamps) else { return nil }
        self = head
    }
}
