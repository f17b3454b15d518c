import S3Protocol
import StorageWire

/// Brings one version to a peer, and returns its receipt. Every request is safe to repeat. Bound to its event loop.
final class PeerTransfer {
    private let peer: PeerKey
    private let version: StoredVersion
    private let description: ReplicaDescription
    private let headers: ReplicaHeaders
    private let hasCopy: Bool
    /// An unfinished multipart upload at the peer.
    private var upload: String

    /// Up to this size, sending a version twice costs less than asking for each whether the peer has it.
    private static let maxUnaskedSize: Int64 = 1 << 20
    private static let unlocked =
        "its copy lacks the lock: the remote bucket has no object lock, the key may not set it, or the copy has another"

    init(_ peer: PeerKey, _ version: StoredVersion, _ description: ReplicaDescription, earlier: Receipt?) {
        self.peer = peer
        self.version = version
        self.description = description
        headers = ReplicaHeaders(version.head)
        hasCopy = earlier?.state == .copied
        upload = earlier?.upload ?? ""
    }

    /// - Parameter sendsBytes: whether to send the version if the peer lacks it.
    func run(sendsBytes: Bool) async throws(ReplicationFailure) -> Receipt {
        let receipt = try await transfer(sendsBytes: sendsBytes)
        try await discardUpload()
        return receipt
    }

    private func transfer(sendsBytes: Bool) async throws(ReplicationFailure) -> Receipt {
        let object = version.head
        guard object.link == nil else { return try giveUp(after: ReplicationFailure(.permanent, "it is a symlink")) }
        // An existing copy gets its source's tags, also those that restrict access to it.
        let tags = sendsBytes && !object.isDeleteMarker ? object.tagSet : nil
        let source = object.sourceVersion
        if let denial = peer.link.denials.denial(toRead: peer.key, version: version.id, or: source, tags: tags) {
            return try giveUp(after: ReplicationFailure(denial, hasCopy: hasCopy || object.isReplica))
        }
        try await peer.bucket.readEncryption(if: headers.isEncrypted)
        let isSmall = object.isPlain && !object.isDeleteMarker && object.size <= Self.maxUnaskedSize
        if sendsBytes, isSmall, !description.flags.contains(.repair) { return try await send() }
        if let receipt = try await merge() { return receipt }
        // A copy that the peer has lost comes back only through a repair.
        return sendsBytes ? try await send() : copied(etag: RemoteVersion.etag(object.visibleETag))
    }

    /// Sends the version's attributes. Returns `nil` if the peer lacks the version.
    private func merge() async throws(ReplicationFailure) -> Receipt? {
        let copy: (state: ReplicaState, etag: String)
        do { copy = try await peer.merge(description, of: version.head) } catch { return try giveUp(after: error) }
        if copy.state == .missing { return nil }
        if copy.state == .deleted { return Receipt(state: .skipped, reason: Receipt.deletedThere) }
        // The copy of a Swift large object has another ETag than its original.
        let own = version.head.isDeleteMarker ? "" : RemoteVersion.etag(version.head.visibleETag)
        guard copy.etag == own || !version.head.isPlain || version.head.isReplica else {
            return try giveUp(after: ReplicationFailure(.permanent, "the remote has another version with the same id"))
        }
        let reason = copy.state == .unlocked ? Self.unlocked : copy.state == .outdated ? Receipt.changeDenied : ""
        return copied(etag: copy.etag, reason: reason)
    }

    private func send() async throws(ReplicationFailure) -> Receipt {
        let body: VersionBody
        do { body = try await VersionBody(peer.link, version.head, at: version.place, bytes: version.reply.body) } catch
        {
            return try giveUp(after: error)
        }
        // An upload has the metadata that it began with, and the bytes of a dynamic object can change.
        if !body.isImmutable || description.changes.latest != .never { try await discardUpload() }
        do throws(ReplicationFailure) {
            let copy = try await send(body)
            upload = ""
            guard copy.id.utf8.elementsEqual(description.id.s3Text) else { throw .invalidResponse }
            // Only a merge shows whether the lock was set.
            if version.head.retention == nil, !version.head.isHeld { return copied(etag: copy.etag) }
        } catch {
            // The precondition fails if the peer has the version already.
            guard error.code == "PreconditionFailed" else { return try giveUp(after: error) }
        }
        guard let receipt = try await merge() else {
            throw ReplicationFailure(.refused, "the remote has not kept the version")
        }
        return receipt
    }

    private func send(_ body: VersionBody) async throws(ReplicationFailure) -> VersionUpload.Copy {
        let encrypts = body.ciphertext == nil && !peer.bucket.remote.allowsUnencrypted
        let keyID = peer.rule(for: version)?.replicaKeyID
        let usual = encrypts ? headers.encryptionHeaders(keyID: keyID, bucketDefault: peer.bucket.encryption) : []
        let encryption = headers.originalEncryption ?? usual
        let transfer = VersionUpload(
            peer.bucket, key: peer.key, body, headers: headers.attributes + encryption + checksum(of: body),
            replica: description, losesKey: headers.losesKey(with: encryption))
        return try await transfer.run(resuming: upload) { id async throws(ReplicationFailure) in
            upload = id
            try await peer.link.store(Receipt(state: .sending, upload: id), of: peer.key, version.id)
        }
    }

    private func discardUpload() async throws(ReplicationFailure) {
        try await peer.bucket.discard("uploadId", upload, of: peer.key)
        upload = ""
    }

    /// The version's own checksum, if one request carries the bytes that it is of.
    private func checksum(of body: VersionBody) -> [MetadataItem] {
        guard version.head.isPlain, !body.layout.isMultipart, body.ciphertext == nil,
            let checksum = version.head.item(S3Item.checksum).flatMap({ ObjectChecksum(stored: $0) }),
            checksum.isFullObject
        else { return [] }
        return [MetadataItem(name: Array(checksum.algorithm.header.description.utf8), value: checksum.text)]
    }

    /// The receipt has all that `KeyHistory` reads, in case the destination ceases to be a peer. The copy does not count
    /// as our own, so it is never deleted then.
    private func copied(etag: String, reason: String = "") -> Receipt {
        Receipt(
            state: .copied, isMarker: version.head.isDeleteMarker,
            copy: String(decoding: description.id.text, as: UTF8.self),
            isOwn: false, sequence: version.id.timestamp.rawValue, etag: etag, headers: headers.metadataDigest,
            tags: headers.tagsDigest,
            lock: !reason.isEmpty ? "" : ReplicaLock(version.head, now: peer.link.now.seconds).text,
            reason: reason)
    }

    /// The receipt of a version that has failed for good. Throws the failure instead if another attempt may succeed.
    private func giveUp(after failure: ReplicationFailure) throws(ReplicationFailure) -> Receipt {
        guard failure.kind == .permanent || failure.isFinal else { throw failure }
        let copy = hasCopy ? String(decoding: description.id.text, as: UTF8.self) : ""
        return Receipt(state: .failed, copy: copy, reason: failure.summary)
    }
}
