import HTTPClient
import NIOCore
import S3Protocol
import StorageWire

/// Brings one key up to date at a destination that is not a peer, by carrying out the steps of its `KeyHistory`.
///
/// A receipt that says `sending` is stored before every request that makes a version. An attempt that finds one asks
/// the remote first, so nothing is sent twice. Keeps itself until it is done. Bound to its event loop.
final class KeyReplication {
    private typealias Done = ReplicationCallback<Void>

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
    ///   - isRepair: whether to check all receipts against the remote first.
    ///   - then: gets the key's `KeyHistory.failure`.
    static func run(
        _ link: ReplicationLink, _ bucket: RemoteBucket, key: [UInt8], isRepair: Bool,
        then: @escaping ReplicationCallback<String?>
    ) {
        guard let scope = link.scope(of: key) else { return then(.success(nil)) }
        link.history(of: key) { result in
            result.orFail(then) { history in
                let replication = KeyReplication(link, bucket, key: key, scope, history)
                replication.run(isRepair: isRepair) { then($0.map { replication.history.failure(in: scope) }) }
            }
        }
    }

    /// Only finds out what has become of interrupted attempts, for a destination that has become a peer since.
    static func reconcile(_ peer: PeerKey, then: @escaping ReplicationCallback<Void>) {
        peer.link.history(of: peer.key) { result in
            result.orFail(then) {
                KeyReplication(peer.link, peer.bucket, key: peer.key, peer.scope, $0).reconcile(then: then)
            }
        }
    }

    private func run(isRepair: Bool, then: @escaping Done) {
        // A lock that the remote has refused is tried once more each time.
        for index in history.versions.indices where history.versions[index].receipt?.lacksLock == true {
            history.versions[index].receipt?.changed = 0
        }
        var phases: [(@escaping Done) -> Void] = [takeSteps]
        if scope.includesMarkers { phases.insert(deleteIfRevived, at: 0) }
        if isRepair { phases.insert(correctReceipts, at: 0) }
        // The request of an interrupted attempt can still arrive while this one runs, so the remote is read twice.
        if isRepair || history.isInDoubt { phases = [reconcile] + phases + [reconcile] }
        link.loop.forEach(phases[...], { $0($1) }) { [self] result in
            withdrawIfDeleted { [self] isDeleted in
                guard case .success = result, history.hasUnsettled, !isDeleted else { return then(result) }
                link.queue(key, then: then)
            }
        }
    }

    /// If the key's last version was deleted meanwhile, the bucket may be gone too. A receipt would bring it back.
    private func withdrawIfDeleted(then: @escaping (Bool) -> Void) {
        guard hasStored, history.versions.last?.isUnderKey != true else { return then(false) }
        link.listFew(ListTable(table: link.table.address(0), limit: 1, prefix: VersionName.prefix(of: key))) { [self] in
            guard case .success(let rows) = $0, rows.isEmpty else { return then(false) }
            link.loop.forEach(history.receipts[...]) { [self] entry, next in
                discard("uploadId", entry.receipt.upload) { [self] _ in store(nil, of: entry.id, then: next) }
            } then: { _ in
                then(true)
            }
        }
    }

    /// Runs while the receipts are still there, so that an interrupted attempt is repeated.
    private func deleteIfRevived(then: @escaping Done) {
        guard history.isPurged else { return then(.success(())) }
        if let refusal = link.refusal(toChange: key) { return then(.failure(refusal)) }
        RemoteListing.versions(of: key, in: bucket, claimed: history.claimed) { [self] result in
            result.orFail(then) { remote in
                guard history.isRevived(in: remote) else { return then(.success(())) }
                let origin = MetadataItem(ReplicaOrigin.header, link.origin(of: KeyHistory.Version.impliedMarkerID))
                bucket.send(RemoteBucket.Request(method: "DELETE", key: key, headers: [origin], makesVersion: true)) {
                    then($0.map { _ in })
                }
            }
        }
    }

    private func takeSteps(then: @escaping Done) {
        guard let step = history.nextStep(scope) else { return then(.success(())) }
        guard bucket.isOpen() else { return then(.failure(RemoteBucket.closed)) }
        let next: Done = { [self] in $0.orFail(then) { link.loop.turns.take { [self] in takeSteps(then: then) } } }
        switch step {
        case .send(let version) where version.isImpliedMarker:
            if let refusal = link.refusal(toChange: key) { return then(.failure(refusal)) }
            sendMarker(version, version.intent, then: next)
        case .send(let version): read(version, next) { [self] in send(version, $0, then: next) }
        case .update(let version):
            if let refusal = link.refusal(toChange: key, version.id) { return then(.failure(refusal)) }
            read(version, next) { [self] in update(version, $0, then: next) }
        case .deleteReplaced(let id, var receipt):
            let copy = receipt.replaced
            receipt.replaced = ""
            discard("versionId", copy) { [self, receipt] in $0.orFail(next) { store(receipt, of: id, then: next) } }
        case .forget(let id, let receipt):
            discard("uploadId", receipt.upload) { [self] in $0.orFail(next) { store(nil, of: id, then: next) } }
        }
    }

    // MARK: Receipts

    private func store(_ receipt: Receipt?, of id: VersionID, then: @escaping Done) {
        history.set(receipt, of: id)
        if receipt != nil { hasStored = true }
        link.store(receipt, of: key, id, then: then)
    }

    private func store(_ receipts: [(id: VersionID, receipt: Receipt)], then: @escaping Done) {
        link.loop.forEach(receipts[...], { [self] in store($0.receipt, of: $0.id, then: $1) }, then: then)
    }

    /// Takes note of copies that interrupted attempts have made, and deletes those that are there twice.
    private func reconcile(then: @escaping Done) {
        RemoteListing.versions(of: key, in: bucket, claimed: history.claimed) { [self] result in
            result.orFail(then) { remote in
                store(history.arrivals(in: remote, origin: link.origin)) { [self] result in
                    result.orFail(then) {
                        let duplicates = history.duplicates(in: remote, origin: link.origin)
                        link.loop.forEach(
                            duplicates[...], { [self] in discard("versionId", $0.copy, then: $1) }, then: then)
                    }
                }
            }
        }
    }

    private func correctReceipts(then: @escaping Done) {
        RemoteListing.versions(of: key, in: bucket, claimed: history.claimed) { [self] result in
            result.orFail(then) { store(history.corrections(for: $0), then: then) }
        }
    }

    private func discard(_ parameter: String, _ id: String, then: @escaping Done) {
        bucket.discard(parameter, id, of: key, then: then)
    }

    // MARK: Versions

    private func name(of version: KeyHistory.Version) -> [UInt8] {
        version.isUnderKey ? key : VersionName.encode(key, version.id)
    }

    /// Calls `then`, or `skip` if the version is no longer where the listing had it.
    private func read(_ version: KeyHistory.Version, _ skip: @escaping Done, then: @escaping (ObjectHead) -> Void) {
        link.find(name(of: version)) { [self] result in
            result.orFail(skip) { found in
                if let found, !version.isUnderKey || found.head.isNullVersion(version.id, found.reply) {
                    return then(found.head)
                }
                history.versions.removeAll { $0.id == version.id }
                // It may have moved among the versions.
                if version.isUnderKey { history.hasUnsettled = true }
                skip(.success(()))
            }
        }
    }

    private func send(_ version: KeyHistory.Version, _ object: ObjectHead, then: @escaping Done) {
        let earlier = version.receipt ?? Receipt(state: .skipped)
        let rule = ReplicaHeaders.rule(for: object, among: link.matchingRules(key))
        // A version that has a copy keeps one, even if its tags no longer match.
        guard rule != nil || earlier.state == .copied || earlier.state == .sending else {
            let receipt = Receipt(state: .skipped, changed: version.changed, rules: scope.rules)
            return finish(version, receipt, then: then)
        }
        if let reason = ReplicaHeaders.obstacle(in: object) { return giveUp(version, reason, then: then) }
        let tags = version.isMarker ? nil : object.tagSet
        if let denial = link.denials.denial(toRead: key, version: version.id, tags: tags) {
            let hasCopy = earlier.state == .copied || !earlier.replaced.isEmpty
            return fail(version, ReplicationFailure(denial, hasCopy: hasCopy), then: then)
        }
        var intent = version.intent
        intent.isUndeleted = history.undeletes(version)
        guard !version.isMarker else { return sendMarker(version, intent, then: then) }
        bucket.readEncryption(if: object.bodyLock != nil) { [self, intent] result in
            result.flatMap { link.target(name(of: version)) }.orFail(then) { place in
                VersionBody.open(link, object, at: place) { [self] result in
                    switch result {
                    case .success(let body):
                        upload(version, object, body, intent, keyID: rule?.replicaKeyID, then: then)
                    case .failure(let failure): fail(version, failure, then: then)
                    }
                }
            }
        }
    }

    private func sendMarker(_ version: KeyHistory.Version, _ intent: Receipt, then: @escaping Done) {
        let origin = MetadataItem(ReplicaOrigin.header, link.origin(of: version.id))
        store(intent, of: version.id) { [self] result in
            result.orFail(then) {
                bucket.send(RemoteBucket.Request(method: "DELETE", key: key, headers: [origin], makesVersion: true)) {
                    [self] result in
                    switch result.flatMap({ VersionUpload.Copy.of($0, key: key, etag: nil, isMarker: true) }) {
                    case .success(let copy): arrived(version, intent, copy, then: then)
                    case .failure(let failure): fail(version, failure, then: then)
                    }
                }
            }
        }
    }

    private func upload(
        _ version: KeyHistory.Version, _ object: ObjectHead, _ body: VersionBody, _ blank: Receipt, keyID: [UInt8]?,
        then: @escaping Done
    ) {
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
            bucket, key: key, body,
            headers: headers.all(origin: link.origin(of: version.id), encryption: encryption),
            losesKey: headers.losesKey(with: encryption),
            record: { [self] id, recorded in
                intent.upload = id
                store(intent, of: version.id, then: recorded)
            },
            completion: { [self] result in
                switch result {
                case .success(let copy): arrived(version, intent, copy, then: then)
                case .failure(RemoteBucket.unreadableBody):
                    body.checkSegments { [self] result in
                        if case .failure(let failure) = result { return fail(version, failure, then: then) }
                        then(.failure(RemoteBucket.unreadableBody))
                    }
                case .failure(var failure):
                    if encrypts, failure.status == 501 { failure.detail = "it may not support server-side encryption" }
                    fail(version, failure, then: then)
                }
            })
        discard("uploadId", resumes ? "" : earlier.upload) { [self] result in
            result.orFail(then) {
                store(intent, of: version.id) { $0.orFail(then) { upload.start(resuming: intent.upload) } }
            }
        }
    }

    private func update(_ version: KeyHistory.Version, _ object: ObjectHead, then: @escaping Done) {
        guard var receipt = version.receipt else { return send(version, object, then: then) }
        let headers = ReplicaHeaders(object)
        receipt.changed = version.changed
        // S3 cannot change the metadata of a version.
        guard version.isMarker || receipt.headers == headers.metadataDigest else {
            return send(version, object, then: then)
        }
        guard !version.isMarker, receipt.tags != headers.tagsDigest, let tags = object.tagSet else {
            return updateLock(version, object, receipt, then: then)
        }
        // If the response is lost the remote can have either set, and the tags here can change back meanwhile.
        var inDoubt = receipt
        (inDoubt.tags, inDoubt.changed) = ("", 0)
        receipt.tags = headers.tagsDigest
        store(inDoubt, of: version.id) { [self, receipt] result in
            result.orFail(then) {
                sendTags(tags, of: version.id, to: receipt.copy) { [self] result in
                    result.orFail(then) { updateLock(version, object, receipt, then: then) }
                }
            }
        }
    }

    private func updateLock(_ version: KeyHistory.Version, _ object: ObjectHead, _ old: Receipt, then: @escaping Done) {
        let lock = ReplicaLock(object, now: link.now.seconds)
        var receipt = old
        receipt.reason = ""
        guard lock.text != old.lock else { return finish(version, receipt, then: then) }
        lock.send(to: bucket, key: key, old) { [self] result in
            switch result {
            case .success: receipt.lock = lock.text
            case .failure(let failure) where failure.kind == .refused:
                receipt.reason = "its copy has no object lock, because \(failure.summary)"
            case .failure(let failure): return then(.failure(failure))
            }
            finish(version, receipt, then: then)
        }
    }

    private func sendTags(_ tags: TagSet, of id: VersionID, to copy: String, then: @escaping Done) {
        var xml = XMLWriter("Tagging")
        xml.add(tags)
        var request = RemoteBucket.Request(
            method: "DELETE", key: key, query: [("tagging", []), ("versionId", Array(copy.utf8))],
            headers: [MetadataItem(ReplicaOrigin.header, link.origin(of: id))])
        if !tags.tags.isEmpty {
            request.method = "PUT"
            request.body = .document(Array(xml.finish().readableBytesView))
        }
        bucket.send(request) { result in
            // A copy that the remote has deleted comes back only through a repair.
            if case .failure(let failure) = result, !["NoSuchVersion", "NoSuchKey"].contains(failure.code) {
                return then(.failure(failure))
            }
            then(.success(()))
        }
    }

    // MARK: Outcomes

    private func arrived(
        _ version: KeyHistory.Version, _ intent: Receipt, _ copy: VersionUpload.Copy, then: @escaping Done
    ) {
        var receipt = intent
        receipt.arrive(as: copy.id, etag: copy.etag, sequence: history.nextSequence)
        // MinIO makes no second delete marker on top of one, and returns the first.
        receipt.isOwn = copy.id != Receipt.unversioned && !history.receipts.contains { $0.receipt.copy == copy.id }
        if receipt.replaced == copy.id { receipt.replaced = "" }
        finish(version, receipt, then: then)
    }

    private func fail(_ version: KeyHistory.Version, _ failure: ReplicationFailure, then: @escaping Done) {
        guard failure.kind == .permanent || failure.isFinal else { return then(.failure(failure)) }
        giveUp(version, failure.summary, then: then)
    }

    private func giveUp(_ version: KeyHistory.Version, _ reason: String, then: @escaping Done) {
        let upload = history.versions.first { $0.id == version.id }?.receipt?.upload
        let receipt = Receipt(state: .failed, changed: version.changed, rules: scope.rules, reason: reason)
        discard("uploadId", upload ?? "") { [self] in $0.orFail(then) { finish(version, receipt, then: then) } }
    }

    private func finish(_ version: KeyHistory.Version, _ receipt: Receipt, then: @escaping Done) {
        StatusUpdate(link: link, key: key, version: version, name: name(of: version), state: receipt.state)
            .run(storing: { [self] in store(receipt, of: version.id, then: $0) }, then: then)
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
