import Access
import HTTPServer
import NIOCore
import Ring
import StorageWire

/// DELETE with `multipart-manifest=delete&async=yes`: a static large object goes at once, and its segments by themselves soon after.
final class ManifestDeleteAtOnce: ObjectRequest {
    private var read: ObjectRead?
    private var upload: ObjectUpload?
    /// The only one that is to go, if one was named.
    private var version: VersionID?

    override func run() {
        guard let target = target(), let place = wantedVersion(of: target) else { return }
        version = VersionName.decode(place.object)?.id
        open(place, target)
    }

    /// - Parameter place: where the manifest may be, or what leads to it.
    private func open(_ place: ObjectTarget, _ target: ObjectTarget) {
        read?.end()
        let read = ObjectRead(loop, target: place, wanted: .body) { [self] outcome in
            switch outcome {
            case .notFound: fail(OperationError(.notFound, "SLO manifest not found"))
            case .unavailable(let failure): fail(failure)
            case .found(let reply): found(reply, target)
            }
        }
        self.read = read
        read.start()
    }

    /// What has begun to be noted comes to its end: a large object must not stay behind its segments.
    override func disconnected(_ reason: DisconnectReason) {
        super.disconnected(reason)
        read?.end()
        read = nil
    }

    private func found(_ reply: ObjectReply, _ target: ObjectTarget) {
        guard let read, let object = live(reply) else {
            return fail(OperationError(.notFound, "SLO manifest not found"))
        }
        if let version = object.currentVersion { return open(read.target.version(version), target) }
        if StoredType(object.contentType).whole?.upload != nil { return remove(target) }
        guard object.isStaticManifest else { return fail(OperationError(.invalid, "Not an SLO manifest")) }
        // A locked version stays, so its segments do too.
        if object.isLocked(bypassing: false, now: loop.timestamps.trustedSeconds) { return remove(target) }
        read.gather(reply) { [self] bytes in
            self.read?.end()
            self.read = nil
            guard let bytes, let segments = LeftSegments.objects(in: Array(bytes.readableBytesView)) else {
                return fail(StorageFailure(.corrupt, "a manifest can't be read"))
            }
            guard let first = segments.first else { return remove(target) }
            var containers: [[UInt8]] = []
            for segment in segments where !containers.contains(segment.container) {
                containers.append(segment.container)
            }
            guard containers.count == 1 else {
                let names = containers.map { "\"\(String(decoding: PercentEncoding.encoded($0), as: UTF8.self))\"" }
                let text = "All segments must be in one container. Found segments in "
                return fail(OperationError(.invalid, text + names.joined(separator: ", ")))
            }
            guard !segments.contains(where: \.isManifest) else {
                return fail(OperationError(.invalid, "No segments may be large objects."))
            }
            // Parts and versions are not the client's to name; a manifest that was synced may do so all the same.
            guard !segments.contains(where: { $0.object.contains(0) }) else {
                return fail(OperationError(.preconditionFailed, "Invalid UTF8 or contains NULL"))
            }
            let name = ObjectName(account: target.account, container: first.container, object: first.object)
            reach(name, .write, as: .delete()) { [self] result in
                switch result {
                case .success: checkPolicies(for: segments, of: target) { [self] in leave(bytes, of: target) }
                // They have gone with their container.
                case .failure(let error) where error.kind == .notFound: remove(target)
                case .failure(let error): fail(error)
                }
            }
        }
    }

    /// ACLs cover the whole container, but a policy can deny the deletion of any one segment.
    private func checkPolicies(for segments: [SegmentObject], of target: ObjectTarget, then: @escaping () -> Void) {
        guard loop.swiftEnforcesPolicies, let container = segments.first?.container else { return then() }
        func check(_ rest: ArraySlice<SegmentObject>, _ facts: ContainerFacts) {
            guard let segment = rest.first else { return then() }
            findDenial(of: .delete(), segment.object, in: facts) { [self] error in
                if let error { return fail(error) }
                loop.afterOthers { [self] in if !isGone { check(rest.dropFirst(), facts) } }
            }
        }
        find(account: target.account, container: container) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(let facts?) where mayBeDenied(in: facts): check(segments.dropFirst(), facts)
            case .success: then()
            }
        }
    }

    /// Notes the segments where they are found after a restart too.
    private func leave(_ manifest: ByteBuffer, of target: ObjectTarget) {
        findOwn(LeftSegments.container) { [self] result in
            guard !isGone else { return }
            switch result {
            case .failure(let error): fail(error)
            case .success(let facts): leave(manifest, of: target, in: facts)
            }
        }
    }

    private func leave(_ manifest: ByteBuffer, of target: ObjectTarget, in facts: ContainerFacts) {
        let name = Array("\(loop.timestamps.wallTicks())-\(target.hash.hex)".utf8)
        guard
            var note = ObjectTarget(
                cluster: loop.cluster, policy: facts.head.policy, account: LeftSegments.account,
                container: LeftSegments.container, containerHash: facts.hash, object: name)
        else { return fail(Self.unknownPolicy) }
        note.reserveAccess = .limited
        let upload = ObjectUpload(
            loop, target: note, expectedLength: Int64(manifest.readableBytes),
            seal: { [note] in LeftSegments.head(note, etag: $0, size: $1, of: target.account) },
            completion: { [self] outcome in
                self.upload = nil
                switch outcome {
                case .stored: remove(target)
                case .unavailable(let failure): fail(failure)
                case .conditionFailed, .refused: fail(OperationError(.unavailable))
                }
            })
        self.upload = upload
        upload.write(manifest)
        upload.finish()
    }

    private func remove(_ target: ObjectTarget) {
        guard let version else { return ObjectRemoval.run(loop, target) { [self] in answer($0) } }
        ObjectRemoval.run(loop, target, version) { [self] outcome, _ in answer(outcome) }
    }
}
