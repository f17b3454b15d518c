import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// COPY of an object, and PUT with `X-Copy-From`: the bytes go from replicas to replicas through here, never to the client.
///
/// Of a large object the copy has the bytes themselves; with `multipart-manifest=get` the manifest is copied, and its segments have to be there in the
/// account that it goes to. Of a symbolic link the copy has what it leads to; with `symlink=get` it is such a link itself.
class ObjectCopy: ObjectRequest {
    private var read: ObjectRead?
    private(set) var upload: ObjectUpload?
    private var stream: (any BodyStream)?
    private var store: ManifestStore?
    private var linkStore: SymlinkStore?
    /// Behind a symbolic link.
    private var linked: LinkedRead?
    private(set) var source: (name: ObjectName, object: ObjectHead, timestamp: Timestamp)?
    /// What the copy is stored with, which the response shows.
    private var storedMetadata: ObjectMetadata?

    /// The source comes first: who may not read it, or finds nothing there, learns nothing of the destination.
    override func run() {
        guard case .object(let account, let container, let object) = endpoint else {
            return fail(OperationError(.notFound))
        }
        do throws(OperationError) {
            let here = ObjectName(account: account, container: container, object: object)
            if head.method == .copy {
                open(here, to: try ObjectName.destination(head, account: account, constraints: gateway.constraints))
            } else {
                guard let from = try ObjectName.source(head, account: account, constraints: gateway.constraints) else {
                    return fail(OperationError(.invalid))
                }
                open(from, to: here)
            }
        } catch {
            fail(error)
        }
    }

    override func disconnected(_ reason: DisconnectReason) {
        super.disconnected(reason)
        finish()
    }

    func finish() {
        stream?.cancel()
        stream = nil
        upload?.cancel()
        upload = nil
        store?.cancel()
        store = nil
        linkStore?.cancel()
        linkStore = nil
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
        if let link = object.link { return copy(link, of: object, to: destination) }
        reach(destination, .write) { [self] result in
            guard self.read != nil else { return }
            switch result {
            case .failure(let error): stop(error)
            case .success(let target): copy(object, reply, read, to: target)
            }
        }
    }

    private func copy(_ link: StoredType.Link, of object: ObjectHead, to destination: ObjectName) {
        reach(destination, .write, length: 0) { [self] result in
            do throws(OperationError) {
                let target = try result.get()
                let metadata = try metadata(of: object, keepsManifest: false)
                let account = head.value(of: "x-symlink-target-account").map { PercentEncoding.decoded($0) }
                let store = SymlinkStore(self, target, metadata, condition: nil) { [self] result in
                    switch result {
                    case .failure(let error): fail(error)
                    case .success(let timestamp): created(timestamp, SymlinkStore.emptyETag)
                    }
                    finish()
                }
                linkStore = store
                store.run(LinkRequest(copying: link, to: target, account: account))
            } catch {
                stop(error)
            }
        }
    }

    private func copy(_ object: ObjectHead, _ reply: ObjectReply, _ read: ObjectRead, to target: ObjectTarget) {
        let wantsManifest = (try? parameters())?.value(of: "multipart-manifest")?.equals("get") ?? false
        guard !wantsManifest || StoredType(object.contentType).whole?.upload == nil else {
            return stop(
                OperationError(
                    .conflict, "This object's segments are deleted with it: copy it without multipart-manifest=get"))
        }
        if wantsManifest, object.isStaticManifest {
            return admit(object.size, to: target) { [self] in copyManifest(object, reply, read, target) }
        }
        view(object, reply, read) { [self] result in
            guard self.read != nil else { return }
            switch result {
            case .failure(let error): stop(error)
            case .success(let view):
                guard let reply = unlocked(reply, of: object, read) else { return finish() }
                copy(view, object, reply, target, keepsManifest: wantsManifest)
            }
        }
    }

    /// Goes on if quotas allow it: only now it is known how long the copy gets.
    private func admit(_ length: Int64, to target: ObjectTarget, then: @escaping () -> Void) {
        let name = ObjectName(account: target.account, container: target.container, object: target.object)
        reach(name, .write, length: length) { [self] result in
            guard read != nil else { return }
            if case .failure(let error) = result { stop(error) } else { then() }
        }
    }

    /// The metadata of the copy.
    func metadata(of object: ObjectHead, keepsManifest: Bool) throws(OperationError) -> ObjectMetadata {
        let metadata = try object.metadata.copied(
            head, keepsManifest: keepsManifest, now: loop.timestamps.wallTicks(), constraints: gateway.constraints)
        storedMetadata = metadata
        return metadata
    }

    /// Is shown the bytes of the copy, in order.
    func note(_ bytes: ByteBuffer) {}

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

    /// What is asked for of the source: `part-number` or `Range`.
    func range(of view: ObjectView) throws(OperationError) -> Range<UInt64>? {
        if let part = view.part {
            guard let range = part.range else { throw OperationError(.invalidRange) }
            return range
        }
        guard let size = view.size else { return nil }
        switch RangeHeader.resolve(head.value(of: "range"), size: size) {
        case .whole: return nil
        case .single(let range): return range
        case .multiple, .unsatisfiable: throw OperationError(.invalidRange)
        }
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
                upload(view, reply, range, size, metadata, to: target)
            }
        } catch {
            stop(error)
        }
    }

    private func upload(
        _ view: ObjectView, _ reply: ObjectReply, _ range: Range<UInt64>?, _ size: UInt64?, _ metadata: ObjectMetadata,
        to target: ObjectTarget
    ) {
        var place = place(target)
        place.creation = .copy
        let upload = ObjectUpload.make(
            loop, place, metadata, condition: condition, expectedLength: size.map { Int64(clamping: $0) } ?? -1,
            amend: { [self] in amended($0) },
            completion: { [self] outcome, version in
                versionID = version?.text
                answer(outcome)
            })
        self.upload = upload
        if case .own = view.body, let body = reply.body {
            let start = body.readerIndex + Int(range?.lowerBound ?? 0)
            let bytes = body.getSlice(at: start, length: Int(size ?? 0)) ?? ByteBuffer()
            note(bytes)
            upload.write(bytes)
            return upload.finish()
        }
        let whole = Int64(0)..<(view.size.map { Int64(clamping: $0) } ?? Int64.max)
        let wanted = range.map { Int64($0.lowerBound)..<Int64($0.upperBound) } ?? whole
        send(view, reply, wanted, into: upload)
    }

    private func send(_ view: ObjectView, _ reply: ObjectReply, _ range: Range<Int64>, into upload: ObjectUpload) {
        guard let read else { return }
        var sent: Int64 = 0
        let source = stream(
            view, reply, read, range,
            onChunk: { [self] chunk in
                sent += Int64(chunk.readableBytes)
                guard sent <= Int64(gateway.constraints.maxFileSize) else {
                    return stop(OperationError(.tooLarge, "Your request is too large."))
                }
                note(chunk)
                upload.write(chunk)
            },
            onEnd: { [self] whole in
                stream = nil
                guard whole, view.size == nil || sent == Int64(range.count) else {
                    return stop(OperationError(.conflict))
                }
                upload.finish()
            })
        stream = source
        upload.onPause = { [self] paused in
            if paused { stream?.pause() } else { stream?.resume() }
        }
        source.open { [self] isThere in
            guard isThere else { return stop(OperationError(.conflict)) }
            stream?.resume()
        }
    }

    private func copyManifest(
        _ object: ObjectHead, _ reply: ObjectReply, _ read: ObjectRead, _ target: ObjectTarget
    ) {
        read.gather(reply) { [self] bytes in
            guard self.read != nil else { return }
            guard let bytes, let manifest = ManifestRequest(stored: Array(bytes.readableBytesView)) else {
                return stop(OperationError(.unavailable))
            }
            do throws(OperationError) {
                let metadata = try metadata(of: object, keepsManifest: false)
                var target = target
                target.creation = .copy
                let store = ManifestStore(self, target, metadata, expectedETag: nil, condition: nil) { [self] outcome in
                    switch outcome {
                    case .stored(let timestamp, let etag): created(timestamp, Preconditions.quoted(etag))
                    case .failed(let error): fail(error)
                    case .problems:
                        let report = outcome.report.render(.text)
                        fail(OperationError(.invalid, text: Array(report.readableBytesView)))
                    }
                    finish()
                }
                self.store = store
                store.run(manifest)
            } catch {
                stop(error)
            }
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

    /// - Parameter etag: as the header shows it.
    func created(_ timestamp: Timestamp, _ etag: [UInt8]) {
        var headers = headers(capacity: 640)
        headers.append("Content-Type", "text/html; charset=UTF-8")
        headers.append("Etag", bytes: etag)
        headers.append("Last-Modified", bytes: SwiftTimestamp.lastModified(timestamp.ticks))
        headers.append("X-Timestamp", bytes: SwiftTimestamp.header(timestamp.ticks))
        if let source {
            let path = source.name.container + [UInt8(ascii: "/")] + source.name.object
            headers.append("X-Copied-From", bytes: PercentEncoding.encoded(path))
            headers.append("X-Copied-From-Account", bytes: PercentEncoding.encoded(source.name.account))
            headers.append("X-Copied-From-Last-Modified", bytes: SwiftTimestamp.lastModified(source.timestamp.ticks))
        }
        for item in storedMetadata?.items ?? [] where !S3Item.isOne(item.name) { headers.append(item) }
        if let deleteAt = storedMetadata?.deleteAt { headers.append("X-Delete-At", Int64(clamping: deleteAt)) }
        respond(.created, headers)
    }
}
