import HTTPClient
import NIOCore
import S3Protocol
import StorageWire

/// Brings one key up to date at a destination that is not a peer, by carrying out the steps of its `KeyHistory`.
///
/// A receipt that says `sending` is stored before every request that makes a version. An attempt that finds one asks
/// the remote first, so nothing is sent twice. Bound to its event loop.
final class KeyReplication {
    private let link: ReplicationLink
    private let bucket: RemoteBucket
    private let key: [UInt8]
    private let scope: KeyHistory.Scope
    private var history: KeyHistory
    private var hasStored = false

    private init(
        _ link: ReplicationLink, _ bucket: RemoteBucket, key: [UInt8], _ scope: KeyHistory.Scope, _ history: KeyHistory
    ) {
        self.link = link
        self.bucket = bucket
        self.key = key
        self.scope = scope
        self.history = history
    }

    /// - Parameters:
    ///   - listed: see `ReplicationLink.rows`.
    ///   - isRepair: whether to check all receipts against the remote first.
    /// - Returns: the key's `KeyHistory.failure`.
    static func run(_ link: ReplicationLink, _ bucket: RemoteBucket, key: [UInt8], listed: KeyRows?, isRepair: Bool)
        async throws(ReplicationFailure) -> String?
    {
        guard let scope = link.scope(of: key) else { return nil }
        let history = try await link.history(of: key, listed: listed)
        return try await KeyReplication(link, bucket, key: key, scope, history).run(isRepair: isRepair)
    }

    /// Only finds out what has become of interrupted attempts, for a destination that has become a peer since.
    static func reconcile(_ peer: PeerKey) async throws(ReplicationFailure) {
        let history = try await peer.link.history(of: peer.key)
        try await KeyReplication(peer.link, peer.bucket, key: peer.key, peer.scope, history).reconcile()
    }

    private func run(isRepair: Bool) async throws(ReplicationFailure) -> String? {
        // A lock that the remote has refused is tried once more each time.
        for index in history.versions.indices where history.versions[index].receipt?.lacksLock == true {
            history.versions[index].receipt?.changed = 0
        }
        do {
            try await synchronize(isRepair: isRepair)
        } catch {
            _ = await withdrawIfDeleted()
            throw error
        }
        let isDeleted = await withdrawIfDeleted()
        if history.hasUnsettled, !isDeleted { try await link.queue(key) }
        return history.failure(in: scope)
    }

    private func synchronize(isRepair: Bool) async throws(ReplicationFailure) {
        // The request of an interrupted attempt can still arrive while this one runs, so the remote is read twice.
        let reconciles = isRepair || history.isInDoubt
        if reconciles {
            try await reconcile()
            await link.loop.takeTurn()
        }
        if isRepair {
            try await store(history.corrections(for: remoteVersions()))
            await link.loop.takeTurn()
        }
        if scope.includesMarkers {
            try await deleteIfRevived()
            await link.loop.takeTurn()
        }
        while let step = history.nextStep(scope) {
            guard bucket.isOpen() else { throw RemoteBucket.closed }
            try await take(step)
            await link.loop.takeTurn()
        }
        await link.loop.takeTurn()
        if reconciles {
            try await reconcile()
            await link.loop.takeTurn()
        }
    }

    private func take(_ step: KeyHistory.Step) async throws(ReplicationFailure) {
        switch step {
        case .send(let version) where version.isImpliedMarker:
            if let refusal = link.refusal(toChange: key) { throw refusal }
            try await sendMarker(version, version.intent)
        case .send(let version):
            if let object = try await read(version) { try await send(version, object) }
        case .update(let version):
            if let refusal = link.refusal(toChange: key, version.id) { throw refusal }
            if let object = try await read(version) { try await update(version, object) }
        case .deleteReplaced(let id, var receipt):
            try await bucket.discard("versionId", receipt.replaced, of: key)
            receipt.replaced = ""
            try await store(receipt, of: id)
        case .forget(let id, let receipt):
            try await bucket.discard("uploadId", receipt.upload, of: key)
            try await store(nil, of: id)
        }
    }

    /// Runs while the receipts are still there, so that an interrupted attempt is repeated.
    private func deleteIfRevived() async throws(ReplicationFailure) {
        guard history.isPurged else { return }
        if let refusal = link.refusal(toChange: key) { throw refusal }
        guard history.isRevived(in: try await remoteVersions()) else { return }
        try await bucket.send(markerRequest(for: KeyHistory.Version.impliedMarkerID))
    }

    // MARK: Receipts

    private func store(_ receipt: Receipt?, of id: VersionID) async throws(ReplicationFailure) {
        history.set(receipt, of: id)
        if receipt != nil { hasStored = true }
        try await link.store(receipt, of: key, id)
    }

    private func store(_ receipts: [(id: VersionID, receipt: Receipt)]) async throws(ReplicationFailure) {
        for (id, receipt) in receipts {
            try await store(receipt, of: id)
            await link.loop.takeTurn()
        }
    }

    private func remoteVersions() async throws(ReplicationFailure) -> [RemoteVersion] {
        try await RemoteListing.versions(of: key, in: bucket, claimed: history.claimed)
    }

    /// Records the copies that interrupted attempts have made, and deletes those that are there twice.
    private func reconcile() async throws(ReplicationFailure) {
        let remote = try await remoteVersions()
        try await store(history.arrivals(in: remote, origin: link.origin))
        for duplicate in history.duplicates(in: remote, origin: link.origin) {
            try await bucket.discard("versionId", duplicate.copy, of: key)
            await link.loop.takeTurn()
        }
    }

    /// Deletes the receipts if the key's last version was deleted meanwhile, and returns whether it was. The bucket may
    /// be gone too, and a receipt would bring it back.
    private func withdrawIfDeleted() async -> Bool {
        guard hasStored, history.versions.last?.isUnderKey != true,
            await link.lacksVersions(of: key, last: history.versions.last?.id)
        else { return false }
        for (id, receipt) in history.receipts {
            try? await bucket.discard("uploadId", receipt.upload, of: key)
            do { try await store(nil, of: id) } catch { break }
            await link.loop.takeTurn()
        }
        return true
    }

    // MARK: Sending a version

    /// Returns `nil`, and drops the version from the history, if it is no longer where the listing had it.
    private func read(_ version: KeyHistory.Version) async throws(ReplicationFailure) -> ObjectHead? {
        if let found = try await link.find(version.name(of: key)),
            !version.isUnderKey || found.nullID == version.id
        {
            return found.head
        }
        history.versions.removeAll { $0.id == version.id }
        // It may have moved among the versions.
        if version.isUnderKey { history.hasUnsettled = true }
        return nil
    }

    private func send(_ version: KeyHistory.Version, _ object: ObjectHead) async throws(ReplicationFailure) {
        let earlier = version.receipt ?? Receipt(state: .skipped)
        let rule = ReplicaHeaders.rule(for: object, among: link.matchingRules(key))
        // A version that has a copy keeps one, even if its tags no longer match.
        guard rule != nil || earlier.state == .copied || earlier.state == .sending else {
            return try await finish(version, Receipt(state: .skipped, changed: version.changed, rules: scope.rules))
        }
        if let reason = ReplicaHeaders.obstacle(in: object) {
            return try await giveUp(version, after: ReplicationFailure(.permanent, reason))
        }
        let tags = version.isMarker ? nil : object.tagSet
        if let denial = link.denials.denial(toRead: key, version: version.id, or: object.sourceVersion, tags: tags) {
            let hasCopy = earlier.state == .copied || !earlier.replaced.isEmpty
            return try await giveUp(version, after: ReplicationFailure(denial, hasCopy: hasCopy))
        }
        var intent = version.intent
        intent.isUndeleted = history.undeletes(version)
        guard !version.isMarker else { return try await sendMarker(version, intent) }
        try await bucket.readEncryption(if: object.bodyLock != nil)
        let body: VersionBody
        do {
            body = try await VersionBody(link, object, at: link.target(version.name(of: key)))
        } catch {
            return try await giveUp(version, after: error)
        }
        try await upload(version, object, body, intent, keyID: rule?.replicaKeyID)
    }

    private func markerRequest(for id: VersionID) -> RemoteBucket.Request {
        let origin = MetadataItem(ReplicaOrigin.header, link.origin(of: id))
        return RemoteBucket.Request(method: "DELETE", key: key, headers: [origin], makesVersion: true)
    }

    private func sendMarker(_ version: KeyHistory.Version, _ intent: Receipt) async throws(ReplicationFailure) {
        try await store(intent, of: version.id)
        let copy: VersionUpload.Copy
        do {
            let response = try await bucket.send(markerRequest(for: version.id))
            copy = try VersionUpload.Copy(response, key: key, etag: nil, isMarker: true)
        } catch {
            return try await giveUp(version, after: error)
        }
        try await finish(version, intent, arrivedAs: copy)
    }

    private func upload(
        _ version: KeyHistory.Version, _ object: ObjectHead, _ body: VersionBody, _ blank: Receipt, keyID: [UInt8]?
    ) async throws(ReplicationFailure) {
        let headers = ReplicaHeaders(object)
        let encrypts = headers.isEncrypted && !bucket.remote.allowsUnencrypted
        var intent = blank
        intent.etag = RemoteVersion.etag(object.visibleETag)
        intent.headers = headers.metadataDigest
        intent.tags = headers.tagsDigest
        // The step after the upload is then an update, which sends the lock.
        if !ReplicaLock(object, now: link.now.seconds).text.isEmpty { intent.changed = 0 }
        let earlier = version.receipt ?? blank
        intent.isDynamic = !body.isImmutable || earlier.isDynamic
        if intent.isDynamic {
            intent.replacedETag = intent.replaced == earlier.copy ? earlier.etag : earlier.replacedETag
        }
        let resumes = body.isImmutable && earlier.headers == intent.headers && earlier.tags == intent.tags
        if resumes { intent.upload = earlier.upload }
        let encryption = encrypts ? headers.encryptionHeaders(keyID: keyID, bucketDefault: bucket.encryption) : []
        let upload = VersionUpload(
            bucket, key: key, body, headers: headers.all(origin: link.origin(of: version.id), encryption: encryption),
            losesKey: headers.losesKey(with: encryption))

        if !resumes { try await bucket.discard("uploadId", earlier.upload, of: key) }
        try await store(intent, of: version.id)
        let copy: VersionUpload.Copy
        do {
            copy = try await upload.run(resuming: intent.upload) { id async throws(ReplicationFailure) in
                intent.upload = id
                try await store(intent, of: version.id)
            }
        } catch var failure {
            if encrypts, failure.status == 501 { failure.detail = "it may not support server-side encryption" }
            return try await giveUp(version, after: failure)
        }
        try await finish(version, intent, arrivedAs: copy)
    }

    // MARK: Updating a copy

    private func update(_ version: KeyHistory.Version, _ object: ObjectHead) async throws(ReplicationFailure) {
        let headers = ReplicaHeaders(object)
        // S3 cannot change the metadata of a version.
        guard var receipt = version.receipt, version.isMarker || receipt.headers == headers.metadataDigest else {
            return try await send(version, object)
        }
        if !version.isMarker, receipt.tags != headers.tagsDigest, let tags = object.tagSet {
            // If the response is lost the remote can have either set, and the tags here can change back meanwhile.
            (receipt.tags, receipt.changed) = ("", 0)
            try await store(receipt, of: version.id)
            try await sendTags(tags, of: version.id, to: receipt.copy)
            receipt.tags = headers.tagsDigest
        }
        receipt.changed = version.changed
        receipt.reason = ""
        let lock = ReplicaLock(object, now: link.now.seconds)
        if lock.text != receipt.lock {
            do {
                try await lock.send(to: bucket, key: key, receipt)
                receipt.lock = lock.text
            } catch {
                guard error.kind == .refused else { throw error }
                receipt.reason = "its copy has no object lock, because \(error.summary)"
            }
        }
        try await finish(version, receipt)
    }

    private func sendTags(_ tags: TagSet, of id: VersionID, to copy: String) async throws(ReplicationFailure) {
        var request = RemoteBucket.Request(
            method: "DELETE", key: key, query: [("tagging", []), ("versionId", Array(copy.utf8))],
            headers: [MetadataItem(ReplicaOrigin.header, link.origin(of: id))])
        if !tags.tags.isEmpty {
            var xml = XMLWriter("Tagging")
            xml.add(tags)
            request.method = "PUT"
            request.body = .document(Array(xml.finish().readableBytesView))
        }
        do {
            try await bucket.send(request)
        } catch {
            // A copy that the remote has deleted comes back only through a repair.
            guard ["NoSuchVersion", "NoSuchKey"].contains(error.code) else { throw error }
        }
    }

    // MARK: Outcomes

    private func finish(_ version: KeyHistory.Version, _ intent: Receipt, arrivedAs copy: VersionUpload.Copy)
        async throws(ReplicationFailure)
    {
        var receipt = intent
        receipt.arrive(as: copy.id, etag: copy.etag, sequence: history.nextSequence)
        // MinIO makes no second delete marker on top of one, and returns the first.
        receipt.isOwn = copy.id != Receipt.unversioned && !history.receipts.contains { $0.receipt.copy == copy.id }
        if receipt.replaced == copy.id { receipt.replaced = "" }
        try await finish(version, receipt)
    }

    /// Records that the version has failed for good. Throws the failure instead if another attempt may succeed.
    private func giveUp(_ version: KeyHistory.Version, after failure: ReplicationFailure)
        async throws(ReplicationFailure)
    {
        guard failure.kind == .permanent || failure.isFinal else { throw failure }
        if let upload = history.versions.first(where: { $0.id == version.id })?.receipt?.upload {
            try await bucket.discard("uploadId", upload, of: key)
        }
        try await finish(
            version, Receipt(state: .failed, changed: version.changed, rules: scope.rules, reason: failure.summary))
    }

    private func finish(_ version: KeyHistory.Version, _ receipt: Receipt) async throws(ReplicationFailure) {
        let update = StatusUpdate(
            link: link, key: key, version: version, name: version.name(of: key), state: receipt.state)
        try await update.run { () async throws(ReplicationFailure) in try await store(receipt, of: version.id) }
    }
}

extension KeyHistory.Version {
    /// The receipt to store before the version is sent.
    fileprivate var intent: Receipt {
        var intent = Receipt(state: .sending, isMarker: isMarker, changed: changed)
        if let receipt { intent.replaced = receipt.state == .copied && receipt.isOwn ? receipt.copy : receipt.replaced }
        return intent
    }
}
