import Access
package import NIOCore
import S3Protocol
import StorageWire

/// Makes a new object as its plan demands: encrypted or not, in place of the one before or as the key's newest version.
///
/// Give the body to `upload`, finish that, and `commit`. Releasing it earlier discards the body.
package final class ObjectWrite {
    package let upload: ObjectUpload
    /// The version that it makes, where versions are kept.
    package let version: VersionID?

    private let loop: ProxyLoop
    private let plan: WritePlan
    /// As the caller gave it.
    private let metadata: ObjectMetadata
    private let bodyLock: BodyLock?
    private let isShared: Bool
    /// When the plan was known to be up to date.
    private let began: NIODeadline
    /// The start of the bucket's default retention, in ticks.
    private let retentionStart: UInt64
    private var preparation: Preparation?

    /// What `prepare` has established.
    private struct Preparation {
        /// Counts the body against the bucket's quota until its row does.
        var ticket: QuotaCommits.Ticket?
        /// For another site's version: whether it is to be stored.
        let isWanted: Bool?
    }

    /// Set from `prepare` until the commit. Uploads near a quota wait for whoever keeps it longer.
    var quotaTicket: QuotaCommits.Ticket? { preparation?.ticket }

    /// After a body that took longer, the bucket may have begun to keep versions.
    private static let quickBody = TimeAmount.milliseconds(250)

    /// - Parameters:
    ///   - length: `nil` if it is not known.
    ///   - sharedVersion: the version to make, if other requests may make the same one. What they have written stays.
    ///   - since: when the plan was known to be up to date, if that was before now.
    package init(
        _ loop: ProxyLoop, _ plan: WritePlan, _ metadata: ObjectMetadata, length: Int64?,
        sharedVersion: VersionID? = nil, digest: (any RunningMD5)? = nil, since: NIODeadline? = nil
    ) async throws(OperationError) {
        self.loop = loop
        self.plan = plan
        self.metadata = metadata
        isShared = sharedVersion != nil
        began = since ?? loop.eventLoop.now
        retentionStart = plan.lock == nil ? 0 : loop.timestamps.datingTicks
        let version: VersionID? =
            plan.versioning != .kept
            ? nil : plan.replica?.description.id ?? sharedVersion ?? plan.newVersionID(at: loop.timestamps.next())
        self.version = version

        var encryption: (lock: BodyLock, cipher: BodyCipher)?
        if let method = plan.encryption, !metadata.isReference, plan.replica?.description.ciphertext == nil {
            encryption = try await Self.encrypt(with: method, plan, loop)
        }
        bodyLock = encryption?.lock
        upload = ObjectUpload(
            loop, to: version.map(plan.key.version) ?? plan.key, length: length, cipher: encryption?.cipher,
            digest: digest, maxSize: plan.quota(for: metadata).map { $0.check.room(in: $0.bucket) } ?? .max)
    }

    /// Stores bytes that are at hand.
    @discardableResult
    package static func put(
        _ loop: ProxyLoop, _ bytes: ByteBuffer, _ plan: WritePlan, _ metadata: ObjectMetadata,
        if condition: Precondition? = nil, sharedVersion: VersionID? = nil, since: NIODeadline? = nil
    ) async throws(OperationError) -> StoredObject {
        let write = try await ObjectWrite(
            loop, plan, metadata, length: Int64(bytes.readableBytes), sharedVersion: sharedVersion, since: since)
        write.upload.write(bytes)
        return try await write.commit(write.upload.finish(), if: condition)
    }

    /// Makes the object visible, and returns once its subscribers are sure to be notified.
    ///
    /// - Parameters:
    ///   - client: if it is gone before the first record is sent, nothing is written. Later it makes no difference.
    ///   - amend: adds what is known only when the body is whole, such as a checksum.
    package func commit(
        _ body: UploadedBody, if condition: Precondition? = nil, at time: CommitTime = .now,
        for client: (any ConnectedClient)? = nil, amend: (ObjectMetadata) -> ObjectMetadata = { $0 }
    ) async throws(OperationError) -> StoredObject {
        if preparation == nil { try await prepare(body, if: condition, for: client) }
        var final = amend(storedMetadata)
        if let bodyLock { final.items.set(MetadataItem(name: S3Item.encryption, value: bodyLock.stored)) }

        let stored: StoredObject
        if let replica = plan.replica {
            stored = try await IncomingVersion(loop, plan, replica)
                .commit(upload, body, final, isWanted: preparation?.isWanted, for: client)
        } else if let version {
            stored = try await commitVersion(version, body, final, if: condition, at: time, for: client)
        } else {
            if plan.key.isKey, loop.eventLoop.now - began > Self.quickBody { try await confirmUnversioned() }
            let head = ObjectHead(plan.key, etag: body.etag, size: body.size, metadata: final)
            let written =
                plan.hasVersions
                ? try await commitOverNullVersion(head, if: condition, at: time, for: client)
                : try await loop.records.commit(upload, head, if: condition, at: time, for: client)
            stored = StoredObject(timestamp: written, etag: body.etag, size: body.size, version: nil)
        }
        preparation?.ticket = nil

        if plan.isSuspended, plan.replica == nil { try await NullVersion(loop, plan).replace(before: stored.timestamp) }
        let events = ObjectEvents(loop, plan)
        guard events.isWanted else { return stored }
        let subject = EventSource.Subject(metadata, version: stored.version, md5: stored.etag, size: stored.size)
        try await events.announce(plan.creation, about: subject, at: stored.timestamp)
        return stored
    }

    /// While versioning is suspended, the object that is replaced is a version.
    private func commitOverNullVersion(
        _ head: ObjectHead, if condition: Precondition?, at time: CommitTime, for client: (any ConnectedClient)?
    ) async throws(OperationError) -> Timestamp {
        let audit = DestructionAudit(loop, plan)
        let old = audit.coversKey ? try await loop.records.find(plan.key) : nil
        if old != nil { try await audit.waitForBudget() }
        var written = Timestamp.never
        _ = try await audit.destroying(old) { () async throws(OperationError) -> Timestamp? in
            written = try await loop.records.commit(upload, head, if: condition, at: time, for: client)
            return written
        }
        return written
    }

    private func commitVersion(
        _ id: VersionID, _ body: UploadedBody, _ metadata: ObjectMetadata, if condition: Precondition?,
        at time: CommitTime, for client: (any ConnectedClient)?
    ) async throws(OperationError) -> StoredObject {
        let commit = VersionCommit(loop, plan, isShared: isShared)
        let version = try await commit.store(upload, body, metadata, as: id, at: time, for: client)
        preparation?.ticket = nil
        // The key expires, and the version stays.
        try await commit.commit(version, keyExpiry: Int64(clamping: self.metadata.deleteAt ?? 0), if: condition)
        return StoredObject(timestamp: version.written, etag: version.head.etag, size: version.head.size, version: id)
    }

    // MARK: Before the commit

    /// Makes the checks that need the whole body. A caller calls it only if its own checks have to come after them.
    package func prepare(
        _ body: UploadedBody, if condition: Precondition? = nil, for client: (any ConnectedClient)? = nil
    )
        async throws(OperationError)
    {
        if upload.hasUncommittedFragments { try await upload.commitFragments() }
        var isWanted: Bool?
        if let replica = plan.replica {
            if version != nil { isWanted = try await IncomingVersion(loop, plan, replica).isWanted() }
        } else if let condition, version != nil, !PendingVersion.isUsed(for: plan.key) {
            // A version that cannot be pending counts as soon as it is stored, so one that has lost must not be.
            let present = try await loop.records.find(plan.key)
            if let refusal = condition(present?.reply) { throw refusal.caused(by: .condition) }
        }
        if let bucket = plan.bucket, bucket.encryption != nil, plan.replica == nil, !plan.isRestore,
            let manifest = metadata.items.first(where: { $0.name == ObjectMetadata.manifest })?.value
        {
            try await SegmentEncryption.check(manifest: manifest, in: bucket, loop)
        }
        var ticket: QuotaCommits.Ticket?
        if let quota = plan.quota(for: metadata) {
            ticket = try await quota.check.confirm(body.size, in: quota.bucket, for: client)
        }
        preparation = Preparation(ticket: ticket, isWanted: isWanted)
    }

    /// A client may take hours over its body. Meanwhile what it replaces may have become a version, even a locked one.
    private func confirmUnversioned() async throws(OperationError) {
        // The check of an admission that has expired covers this.
        guard plan.key.expiredAdmission(on: loop) == nil else { return }
        let table = TableTarget(cluster: loop.cluster, account: plan.key.account, container: plan.key.container)
        let state: TableState
        do { state = try await loop.replicas.read(table) } catch {
            if plan.key.isEventual { return } else { throw error }
        }
        guard state.head.map({ Versioning($0) }) == .kept else { return }
        throw OperationError(StorageFailure(.busy, "the container has begun to keep versions during the upload"))
    }

    // MARK: What is stored

    /// The caller's metadata, without what a copy must not inherit, and with what the plan adds.
    private var storedMetadata: ObjectMetadata {
        var stored = metadata
        let isReference = metadata.isReference
        func isInherited(_ item: MetadataItem) -> Bool {
            item.name == S3Item.replication || item.name == S3Item.replicaOrigin || item.name == S3Item.sourceKey
                || item.name == S3Item.sourceVersion || item.name == S3Item.encryption && !isReference
        }
        if stored.items.contains(where: isInherited) { stored.items.removeAll(where: isInherited) }
        if let origin = plan.replicaOrigin {
            ReplicaOrigin.mark(&stored, origin)
        } else if plan.events?.isCopied(plan.key.object) == true {
            stored.items.append(MetadataItem(name: S3Item.replication, value: Array("PENDING".utf8)))
        }
        guard version != nil, plan.replica == nil else { return stored }
        stored.deleteAt = nil
        if let rule = plan.lock?.retention, !stored.items.contains(where: { $0.name == S3Item.retention }) {
            let start = Int64(clamping: retentionStart / SwiftTimestamp.ticksPerSecond)
            stored.items.set(MetadataItem(name: S3Item.retention, value: rule.retention(from: start).stored))
        }
        return stored
    }

    private static func encrypt(with method: Encryption, _ plan: WritePlan, _ loop: ProxyLoop)
        async throws(OperationError) -> (lock: BodyLock, cipher: BodyCipher)
    {
        guard let (makeLock, cipher) = try? BodyLock.make(method, loop.objectKeys) else {
            throw OperationError(StorageFailure(.busy, "the body can't be encrypted"))
        }
        do throws(EncryptionProblem) {
            let key = try await loop.keys.key(for: method, in: plan.key.account, by: plan.keyUser)
            return (try makeLock(key).get(), cipher)
        } catch {
            throw OperationError(writingWith: error)
        }
    }
}

extension WritePlan {
    /// The quotas that bind a new object. Of a multipart upload, only the parts bring bytes.
    fileprivate func quota(for metadata: ObjectMetadata) -> (check: QuotaCheck, bucket: ContainerFacts)? {
        guard let quotaCheck, let bucket, !key.object.starts(with: UploadName.uploads),
            metadata.storedType.manifest?.upload == nil
        else { return nil }
        return (quotaCheck, bucket)
    }
}

extension ObjectMetadata {
    /// Whether the object only names the objects that have its bytes. Such a body is not encrypted.
    fileprivate var isReference: Bool {
        items.contains { $0.name == Self.staticLargeObject || $0.name == Self.linkTarget }
    }
}
