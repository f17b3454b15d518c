import Access
import Ring
import StorageWire

/// Copies a record to another name as it is stored. Of a key with versions, it copies the current one.
struct ObjectTransfer {
    let loop: ProxyLoop
    let source: ObjectTarget

    /// A copy whose body is at its replicas, and that is not yet visible. Releasing it discards the body.
    struct Staged {
        let original: OpenRecord
        fileprivate let head: ObjectHead
        fileprivate let upload: ObjectUpload
        fileprivate let loop: ProxyLoop

        /// Fails with `contended` if the condition does not hold.
        func commit(if condition: Precondition? = nil, amend: (inout ObjectHead) -> Void) async throws(OperationError) {
            defer { original.close() }
            var copy = head
            amend(&copy)
            do {
                try await loop.records.commit(upload, copy.moved(to: upload.target), if: condition)
            } catch {
                throw error.isFailedCondition ? .contended : error
            }
        }
    }

    init(_ loop: ProxyLoop, from source: ObjectTarget) {
        self.loop = loop
        self.source = source
    }

    /// - Parameters:
    ///   - destination: where the record goes; `nil` if it is not what was to be copied.
    ///   - amend: changes the head of the copy.
    ///   - condition: what must hold of the record that is replaced.
    ///   - sharesBody: whether the copy shares the files of a large body where it can.
    /// - Returns: `false` if there was nothing to copy.
    func copy(
        to destination: (ObjectRecord) -> WritePlan?, amend: (inout ObjectHead) -> Void = { _ in },
        if condition: Precondition? = nil, sharesBody: Bool = false
    ) async throws(OperationError) -> Bool {
        guard let staged = try await stage(sharesBody: sharesBody, to: destination) else { return false }
        try await staged.commit(if: condition, amend: amend)
        return true
    }

    /// Does all of `copy` that can take long, for a caller that has a step of its own before the commit.
    func stage(sharesBody: Bool = false, to destination: (ObjectRecord) -> WritePlan?) async throws(OperationError)
        -> Staged?
    {
        var place = source
        while let original = try await loop.records.open(place, newest: true) {
            guard !original.head.isExpired(by: loop.timestamps), let plan = destination(original.record) else { break }
            guard let version = original.head.currentVersion else {
                return try await stage(original, to: plan, sharesBody: sharesBody)
            }
            original.close()
            place = place.version(version)
        }
        return nil
    }

    private func stage(_ original: OpenRecord, to plan: WritePlan, sharesBody: Bool) async throws(OperationError)
        -> Staged
    {
        var (head, cipher) = try await encrypted(original.head, for: plan)
        // A deletion may have to copy a body, which must not take the room that other deletions need.
        let target = plan.key.with(reserveAccess: min(plan.key.reserveAccess, .limited))
        let upload = ObjectUpload(loop, to: target, length: head.size, cipher: cipher)
        var type = original.record.type
        try await Self.send(original, as: head, to: upload, sharesBody: sharesBody && cipher == nil, loop)
        head.etag = original.headAfterCopy.etag
        head = head.with(S3Item.movedPolicy, nil)

        // The copy is in the storage policy of its container, unless it is a manifest whose parts stay where they are.
        let leavesPolicy = type.manifest == nil && type.policy != nil
        guard leavesPolicy || type.written != nil else {
            return Staged(original: original, head: head, upload: upload, loop: loop)
        }
        if leavesPolicy { type = type.with(policy: nil) }
        return Staged(original: original, head: head.with(type: type.with(written: nil)), upload: upload, loop: loop)
    }

    /// Gives a record's body to an upload as it is stored, finishes that, and checks the bytes against the copy's head.
    static func send(
        _ original: OpenRecord, as head: ObjectHead, to upload: ObjectUpload, sharesBody: Bool, _ loop: ProxyLoop
    ) async throws(OperationError) {
        let mayShare =
            sharesBody && original.reply.body == nil && upload.target.mayShareBodies
            && head.size > loop.limits.inlineBody
            && upload.target.bodyPolicy == original.storedPolicy
        let isShared = mayShare ? await upload.share(original.sources, etag: head.etag) : false
        if !isShared { try await original.copy(into: upload) }
        let body = try await upload.finish()
        // The ETag of an encrypted body is that of the bytes as they were sent.
        guard body.size == head.size, body.etag == original.headAfterCopy.etag || head.bodyLock != nil else {
            throw OperationError(StorageFailure(.corrupt, "a copy has other bytes"))
        }
        try await upload.commitFragments()
    }

    /// The head with at least the encryption that the plan asks for, and the cipher for a body that is still plaintext.
    private func encrypted(_ head: ObjectHead, for plan: WritePlan) async throws(OperationError) -> (
        ObjectHead, BodyCipher?
    ) {
        guard let method = plan.transferEncryption, !head.isStaticManifest, head.link == nil,
            EncryptionStrength(head.bodyLock?.method) < EncryptionStrength(method)
        else { return (head, nil) }
        do {
            let key = try await loop.keys.key(for: method, in: plan.key.account, by: nil)
            let (lock, cipher) = try BodyLock.strengthen(head.bodyLock, to: method, key, loop.objectKeys)
            return (head.with(S3Item.encryption, lock.stored), cipher)
        } catch {
            throw OperationError(writingWith: error)
        }
    }
}
