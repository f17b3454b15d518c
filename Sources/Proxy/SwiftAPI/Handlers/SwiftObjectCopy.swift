import S3Protocol
import Access
import HTTPServer
import NIOCore
import StorageWire

/// COPY of an object, and PUT with `X-Copy-From`.
///
/// With `multipart-manifest=get` the manifest of a large object is copied, and its segments must exist in the
/// destination account. With `symlink=get` the copy of a symbolic link is a link too.
final class SwiftObjectCopy: ObjectCopy {
    private var store: ManifestStore?
    private var linkStore: SymlinkStore?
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

    override func reachSource(_ source: ObjectName, then: @escaping (Result<ObjectTarget, OperationError>) -> Void) {
        reach(source, .read, as: .read(namedVersion), then: then)
    }

    override func finish() {
        store?.cancel()
        store = nil
        linkStore?.cancel()
        linkStore = nil
        super.finish()
    }

    override func copy(_ link: StoredType.Link, of object: ObjectHead, to destination: ObjectName) {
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

    override func copy(_ object: ObjectHead, _ reply: ObjectReply, _ read: ObjectRead, to target: ObjectTarget) {
        let wantsManifest = call.readOptions(of: self).wantsManifest
        guard !wantsManifest || StoredType(object.contentType).whole?.upload == nil else {
            return stop(
                OperationError(
                    .conflict, "This object's segments are deleted with it: copy it without multipart-manifest=get"))
        }
        if wantsManifest, object.isStaticManifest {
            return admit(object.size, to: target) { [self] in copyManifest(object, reply, read, target) }
        }
        super.copy(object, reply, read, to: target)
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

    override func metadata(of object: ObjectHead, keepsManifest: Bool) throws(OperationError) -> ObjectMetadata {
        let metadata = try object.metadata.copied(
            head, keepsManifest: keepsManifest, now: loop.timestamps.datingTicks, constraints: gateway.constraints)
        storedMetadata = metadata
        return metadata
    }

    /// What is asked for of the source: `part-number` or `Range`.
    override func range(of view: ObjectView) throws(OperationError) -> Range<UInt64>? {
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

    /// - Parameter etag: as the header shows it.
    override func created(_ timestamp: Timestamp, _ etag: [UInt8]) {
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
