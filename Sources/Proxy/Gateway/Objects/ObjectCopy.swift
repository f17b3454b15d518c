import S3Protocol
import Access
import Daemon
import HTTPServer
import NIOCore
import StorageWire

/// Copies an object from replicas to replicas, never through the client. The copy of a large object or a symbolic
/// link has the bytes that it stands for. Each API's subclass names the two ends, calls `open` and responds.
class ObjectCopy: ObjectRequest {
    private(set) var read: ObjectRead?
    private(set) var upload: ObjectUpload?
    private var stream: (any BodyStream)?
    /// Behind a symbolic link.
    private var linked: LinkedRead?
    /// Whether `note` has had all bytes, or need not have them.
    private var isNoted = false
    private(set) var source: (name: ObjectName, object: ObjectHead, timestamp: Timestamp)?
    /// Without it, the copy is encrypted as its source and its bucket demand.
    final var requestedEncryption: Encryption?
    /// Of the copy, once that is known.
    private(set) final var encryption: Encryption?

    override func disconnected(_ reason: DisconnectReason) {
        super.disconnected(reason)
        finish()
    }

    func finish() {
        stream?.cancel()
        stream = nil
        upload?.cancel()
        upload = nil
        linked?.end()
        linked = nil
        read?.end()
        read = nil
    }

    func stop(_ error: OperationError) {
        fail(error)
        finish()
    }

    /// The places of the source, if the caller may read it.
    func reachSource(_ source: ObjectName, then: @escaping (Result<ObjectTarget, OperationError>) -> Void) {
        reach(source, .read, then: then)
    }

    func open(_ source: ObjectName, to destination: ObjectName) {
        reachSource(source) { [self] result in
            switch result {
            case .failure(let error): fail(error)
            case .success(let target):
                guard let target = wantedVersion(of: target) else { return }
                let read = ObjectRead(loop, target: target, wanted: .body, newest: true) { [self] outcome in
                    switch outcome {
                    case .unavailable(let failure):
                        fail(failure)
                        finish()
                    case .notFound: stop(Preconditions(head).missingError)
                    case .found(let reply): found(reply, source, destination)
                    }
                }
                self.read = read
                read.start()
            }
        }
    }

    private func found(_ reply: ObjectReply, _ name: ObjectName, _ destination: ObjectName) {
        guard let object = live(reply), object.contentType != DeletionMark.contentType,
            object.currentVersion == nil || !wantsUnversioned
        else { return stop(OperationError(.notFound)) }
        guard let read, object.currentVersion == nil, object.link == nil || wantsLink else {
            return follow(object, to: destination)
        }
        copy(object, reply, read, name, to: destination)
    }

    private func follow(_ link: ObjectHead, to destination: ObjectName) {
        guard let target = read?.target else { return }
        let linked = LinkedRead(loop, wanted: .body, newest: true, walk: LinkWalk(stopsAtLinks: wantsLink)) {
            [unowned self] in reach($0, .read, then: $1)
        }
        self.linked = linked
        linked.follow(link, at: target) { [self] result in
            switch result {
            case .failure(let error): stop(error)
            case .success(let found):
                read?.end()
                read = found.read
                let object = found.object
                let name = ObjectName(
                    account: object.account, container: object.container, object: object.clientName)
                copy(object, found.reply, found.read, name, to: destination)
            }
        }
    }

    private func copy(
        _ object: ObjectHead, _ reply: ObjectReply, _ read: ObjectRead, _ name: ObjectName,
        to destination: ObjectName
    ) {
        source = (name, object, reply.timestamp)
        if let link = object.link, !call.readOptions(of: self).keepsPointer {
            return copy(link, of: object, to: destination)
        }
        reach(destination, .write) { [self] result in
            guard self.read != nil else { return }
            switch result {
            case .failure(let error): stop(error)
            case .success(let target): copy(object, reply, read, to: target)
            }
        }
    }

    /// Copies a symbolic link itself, which is only reached with `ReadOptions.wantsLink`.
    func copy(_ link: StoredType.Link, of object: ObjectHead, to destination: ObjectName) {
        stop(OperationError(.notImplemented))
    }

    /// Copies the bytes that a reader of the object would get.
    func copy(_ object: ObjectHead, _ reply: ObjectReply, _ read: ObjectRead, to target: ObjectTarget) {
        view(object, reply, read) { [self] result in
            guard self.read != nil else { return }
            switch result {
            case .failure(let error): stop(error)
            case .success(let view):
                loop.findKey(of: object) { [self] key in
                    guard self.read != nil else { return }
                    guard let reply = unlocked(reply, of: object, read, with: key) else { return finish() }
                    let keepsManifest = call.readOptions(of: self).wantsManifest
                    let target = target.protecting(object, isPart: call.isAboutPart)
                    copy(view, object, reply, target, keepsManifest: keepsManifest)
                }
            }
        }
    }

    /// Goes on if quotas allow it: only now it is known how long the copy gets.
    func admit(_ length: Int64, to target: ObjectTarget, then: @escaping () -> Void) {
        let name = ObjectName(account: target.account, container: target.container, object: target.object)
        reach(name, .write, length: length) { [self] result in
            guard read != nil else { return }
            if case .failure(let error) = result { stop(error) } else { then() }
        }
    }

    /// The metadata of the copy.
    func metadata(of object: ObjectHead, keepsManifest: Bool) throws(OperationError) -> ObjectMetadata {
        ObjectMetadata(contentType: Array(StoredType(object.contentType).visible))
    }

    /// The part of the source to copy; `nil` for all of it.
    func range(of view: ObjectView) throws(OperationError) -> Range<UInt64>? { nil }

    /// Is shown the bytes of the copy, in order.
    func note(_ bytes: ByteBuffer) {}

    /// Takes over what `note` would compute from a stored object with the same bytes. False if that does not tell.
    func adopt(_ object: ObjectHead) -> Bool { true }

    /// The metadata with what is only known when all of them have gone by.
    func amended(_ metadata: ObjectMetadata) -> ObjectMetadata { metadata }

    /// `condition` does not hold.
    func contradicted() { fail(OperationError(.preconditionFailed)) }

    /// Where the copy goes, if not to the object that the request names.
    func place(_ target: ObjectTarget) -> ObjectTarget { target }

    /// What has to hold of the object that is there; `nil`: nothing.
    var condition: ObjectUpload.Condition? { nil }

    /// Whether the source is as the request wants it.
    func allows(_ etag: [UInt8], _ timestamp: Timestamp) -> Bool {
        Preconditions(head).evaluate(etag: etag, timestamp: timestamp.ticks) == .proceed
    }

    private func copy(
        _ view: ObjectView, _ object: ObjectHead, _ reply: ObjectReply, _ target: ObjectTarget, keepsManifest: Bool
    ) {
        guard allows(view.etag, modified(object, reply)) else { return stop(OperationError(.preconditionFailed)) }
        do throws(OperationError) {
            let range = try range(of: view)
            let size = range.map { UInt64($0.count) } ?? view.size
            guard size ?? 0 <= gateway.constraints.maxFileSize else {
                throw OperationError(.tooLarge, "Your request is too large.")
            }
            var metadata = try metadata(of: object, keepsManifest: keepsManifest)
            if range != nil { metadata.removeChecksum() }
            admit(Int64(clamping: size ?? 0), to: target) { [self] in
                let whole = Int64(0)..<(view.size.map { Int64(clamping: $0) } ?? Int64.max)
                var place = place(target)
                place.creation = .copy
                place.encryption = requestedEncryption ?? target.encryption
                encryption = place.encryption
                let job = Job(
                    view: view, reply: reply, range: range.map { Int64($0.lowerBound)..<Int64($0.upperBound) } ?? whole,
                    metadata: metadata, place: place
                ) { [self] segment in
                    let stronger = target.protecting(segment, isPart: call.isAboutPart)
                    guard requestedEncryption == nil, stronger.encryption != target.encryption else { return }
                    stream.take()?.cancel()
                    upload.take()?.cancel()
                    isNoted = false
                    copy(view, object, reply, stronger, keepsManifest: keepsManifest)
                }
                findSources(job, object) { [self] sources in
                    loop.findKey(for: place.encryption, in: place.account) { [self] key in
                        guard read != nil else { return }
                        guard let sources, case .success(let key) = key,
                            sources.suit(place.encryption, customerKey: customerKey, managedKey: key)
                        else { return copyBytes(job, into: beginUpload(job)) }
                        share(sources, job)
                    }
                }
            }
        } catch {
            stop(error)
        }
    }

    /// What is copied, and where to.
    private struct Job {
        let view: ObjectView
        let reply: ObjectReply
        let range: Range<Int64>
        let metadata: ObjectMetadata
        let place: ObjectTarget
        /// Starts over if the segment has stronger encryption than the copy, which can happen twice at most.
        let onEncryptedSegment: (ObjectHead) -> Void
    }

    /// - Parameter lock: of bytes that are encrypted already.
    private func beginUpload(_ job: Job, lock: [UInt8]? = nil) -> ObjectUpload {
        var place = job.place
        if lock != nil { place.encryption = nil }
        let upload = ObjectUpload.make(
            loop, place, job.metadata.recordingExpiry(at: place, loop), condition: condition,
            expectedLength: job.view.size == nil ? -1 : Int64(job.range.count),
            amend: { [self] metadata in
                var metadata = amended(metadata)
                if let lock { metadata.items.set(MetadataItem(name: S3Item.encryption, value: lock)) }
                return metadata
            },
            completion: { [self] outcome, version in
                versionID = version?.text
                answer(outcome)
            })
        self.upload = upload
        return upload
    }

    private func copyBytes(_ job: Job, into upload: ObjectUpload) {
        if case .own = job.view.body, let body = job.reply.body {
            let start = body.readerIndex + Int(job.range.lowerBound)
            let bytes = body.getSlice(at: start, length: job.range.count) ?? ByteBuffer()
            note(bytes)
            upload.write(bytes)
            return upload.finish()
        }
        upload.onPause = { [self] paused in
            if paused { stream?.pause() } else { stream?.resume() }
        }
        pull(job, onChunk: upload.write, then: upload.finish)
    }

    // MARK: Sharing

    private func findSources(_ job: Job, _ object: ObjectHead, then: @escaping (CopySources?) -> Void) {
        guard let read, job.place.mayShareBodies, job.view.size != nil, job.range.count > loop.limits.inlineBody,
            job.metadata.policy == nil, job.place.policy == StoredType(object.contentType).policy ?? read.storedPolicy
        else { return then(nil) }
        // That is how an object from before compression was turned on gets compressed.
        let isOntoItself = source?.name.container == job.place.container && source?.name.object == job.place.object
        guard !(isOntoItself && job.place.compresses) else { return then(nil) }
        switch job.view.body {
        case .own where job.range.count == object.size && job.reply.body == nil:
            then(CopySources(object, job.reply, read))
        case .segments(let segments):
            guard let upload = job.view.upload else { return then(nil) }
            CopySources.parts(loop, segments(), of: upload, beside: read.target, range: job.range, then: then)
        case .own, .text: then(nil)
        }
    }

    private func share(_ sources: CopySources, _ job: Job) {
        let lock = sources.objects[0].item(S3Item.encryption)
        let upload = beginUpload(job, lock: lock)
        func link(etag: [UInt8]) {
            isNoted = true
            upload.share(sources.bodies, etag: etag) { [self] in
                if lock != nil { upload.cancel() }
                copyBytes(job, into: lock == nil ? upload : beginUpload(job))
            }
        }
        if sources.objects.count == 1, adopt(sources.objects[0]) { return link(etag: sources.objects[0].etag) }
        // The copy's ETag and checksum are those of all its bytes, which have to be read for that.
        let hash = BodyHash(loop) { [weak self] paused in
            if paused { self?.stream?.pause() } else { self?.stream?.resume() }
        }
        pull(job, onChunk: hash.add) { [self] in hash.finish { [self] in if read != nil { link(etag: $0) } } }
    }

    private func pull(_ job: Job, onChunk: @escaping (ByteBuffer) -> Void, then: @escaping () -> Void) {
        guard let read else { return }
        let (view, reply, range) = (job.view, job.reply, job.range)
        var sent: Int64 = 0
        let source = stream(
            view, reply, read, range,
            onChunk: { [self] chunk in
                sent += Int64(chunk.readableBytes)
                guard sent <= Int64(gateway.constraints.maxFileSize) else {
                    return stop(OperationError(.tooLarge, "Your request is too large."))
                }
                if !isNoted { note(chunk) }
                onChunk(chunk)
            },
            onEnd: { [self] whole in
                let ended = stream
                stream = nil
                guard whole, view.size == nil || sent == Int64(range.count) else {
                    return stop(.unreadable(ended))
                }
                then()
            })
        stream = source
        (source as? SegmentStream)?.onEncryptedSegment = job.onEncryptedSegment
        source.open { [self] isThere in
            guard isThere else { return stop(.unreadable(stream)) }
            stream?.resume()
        }
    }

    private func answer(_ outcome: ObjectUpload.Outcome) {
        switch outcome {
        case .conditionFailed, .refused: contradicted()
        case .unavailable(let failure): fail(failure)
        case .stored(let timestamp, let etag, _): created(timestamp, ByteText.hex(etag))
        }
        upload = nil
        finish()
    }

    /// Responds once the copy is durable.
    func created(_ timestamp: Timestamp, _ etag: [UInt8]) { respond(.created, headers()) }
}
