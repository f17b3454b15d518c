import Access
import HTTPServer
import NIOCore
import StorageWire

/// POST: new metadata for an object.
final class ObjectPost: ObjectRequest {
    /// The object under its own name, while one of its versions is updated.
    private var named: ObjectTarget?
    /// The expiry that the name has got, for its current version to record.
    private var keyExpiry: UInt64?

    override func run() {
        guard let target = target() else { return }
        guard head.value(of: "x-symlink-target") == nil else {
            return fail(OperationError(.invalid, "A PUT request is required to set a symlink target"))
        }
        do throws(OperationError) {
            named = target
            let given = try ObjectHeaders(head, now: loop.timestamps.datingTicks, constraints: gateway.constraints)
            checkManifest(of: target, given) { [self] in update(target, given) }
        } catch {
            fail(error)
        }
    }

    /// The key is updated before its version, so a refusal by the version has to be found out first.
    private func checkManifest(of target: ObjectTarget, _ given: ObjectHeaders, then: @escaping () -> Void) {
        guard let facts, facts.lock != nil || facts.encryption != nil,
            let prefix = given.items.first(where: { $0.name == ObjectMetadata.manifest })?.value
        else { return then() }
        ObjectRemoval.find(loop, target) { [self] found in
            if case .unavailable(let failure) = found { return fail(failure) }
            guard case .found(_, let object) = found else { return then() }
            if let version = object.currentVersion {
                return checkManifest(of: target.version(version), given, then: then)
            }
            guard prefix != object.dynamicManifest else { return then() }
            if object.isLocked(bypassing: false, now: loop.timestamps.trustedSeconds) {
                return fail(ObjectRemoval.locked)
            }
            SegmentEncryption.check(manifest: prefix, in: facts, loop) { [self] failure in
                if let failure { fail(failure) } else { then() }
            }
        }
    }

    private func update(_ target: ObjectTarget, _ given: ObjectHeaders, obeysLock: Bool = true) {
        var link: StoredType.Link?
        var version: VersionID?
        var locked: (object: ObjectHead, written: Timestamp)?
        ObjectChanges.update(
            loop, target, at: signedTime,
            change: { [self] reply in
                guard let object = live(reply) else { return nil }
                link = object.link
                version = object.currentVersion
                var metadata = object.metadata.posted(given)
                // What is locked does not expire, and does not come to stand for other bytes.
                if obeysLock, object.isLocked(bypassing: false, now: loop.timestamps.trustedSeconds) {
                    let prefix = object.with(metadata).dynamicManifest
                    guard given.deleteAt == nil, prefix == nil || prefix == object.dynamicManifest else {
                        locked = (object, reply.dataTimestamp)
                        return nil
                    }
                    if let kept = object.dynamicManifest {
                        metadata.items.set(MetadataItem(name: ObjectMetadata.manifest, value: kept))
                    }
                }
                if version != nil { metadata.items.removeAll { $0.name != ObjectMetadata.versionID } }
                guard version == nil, facts?.hasVersions == true else { return object.with(metadata) }
                let posted = object.with(metadata).with(keyExpiry: keyExpiry, loop)
                return posted.changed(.metadata, at: loop.timestamps.next())
            },
            completion: { [self] outcome in
                switch outcome {
                case .missing:
                    guard let (object, written) = locked else { return fail(OperationError(.notFound)) }
                    ObjectRemoval.checkLock(of: object, written: written, target, false, loop) { [self] result in
                        switch result {
                        case .failure(let failure): fail(failure)
                        case .success(true): fail(ObjectRemoval.locked)
                        case .success(false): update(target, given, obeysLock: false)
                        }
                    }
                case .unavailable(let failure): fail(failure)
                case .stored:
                    if let version {
                        // The expiry belongs to the name. The version gets the rest, and stays when the name expires.
                        var lasting = given
                        lasting.deleteAt = nil
                        keyExpiry = given.deleteAt
                        return update(target.version(version), lasting)
                    }
                    if let link { return redirect(along: link, from: target.account) }
                    (named ?? target).queueForRemotes(loop) { [self] failure in
                        if let failure { return fail(failure) }
                        var headers = headers()
                        headers.append("Content-Type", "text/html; charset=UTF-8")
                        respond(.accepted, headers, body: ByteBuffer(bytes: SwiftErrorBody.html(202)))
                    }
                }
            })
    }

    /// The link has the metadata now, which may not be what the client wanted.
    private func redirect(along link: StoredType.Link, from account: [UInt8]) {
        var headers = headers()
        headers.append("Content-Type", "text/html; charset=UTF-8")
        headers.append("Location", bytes: link.location(from: account))
        if let etag = link.etag { headers.append("X-Symlink-Target-Etag", bytes: etag) }
        let text =
            "The requested POST was applied to a symlink. POST directly to the target to apply requested metadata."
        respond(.temporaryRedirect, headers, body: ByteBuffer(string: text))
    }
}
