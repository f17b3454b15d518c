import Access
import Daemon
import HTTPServer
import NIOCore
import Ring
import StorageWire

/// An object as a reader sees it: its own bytes, those of the objects that it is made of, or its manifest.
struct ObjectView {
    enum Body {
        /// What was found.
        case own
        /// From the first segment on, each time.
        case segments(() -> any SegmentSource)
        case text(ByteBuffer)
    }

    /// What `part-number` asks for.
    struct Part {
        /// `nil` when there are not so many.
        var range: Range<UInt64>?
        /// Of all parts; 0 where the object was sent as a whole.
        var count: Int
        /// Of its bytes, as clients of the S3 API send them.
        var checksum: ObjectChecksum?
    }

    /// That of the object, in which its segments are too.
    var account: [UInt8]
    var contentType: ArraySlice<UInt8>
    /// As text, without quotes; empty when it is not known.
    var etag: [UInt8]
    /// In bytes; `nil` for a dynamic large object of more segments than one page lists.
    var size: UInt64?
    var body = Body.own
    /// Made of others: its ETag is that of no bytes, and has quotes.
    var isLarge = false
    /// Several ranges at once are not for dynamic large objects, as in OpenStack Swift.
    var takesRanges = true
    var part: Part?
    /// The upload whose parts it is made of.
    var upload: [UInt8]?
    /// See `StoredType.segmentCopies`.
    var segmentCopies: [UInt8]?

    /// The object's own bytes.
    init(_ object: ObjectHead) {
        account = object.account
        contentType = StoredType(object.contentType).visible
        etag = ByteText.hex(object.etag)
        size = UInt64(clamping: object.size)
    }
}

/// What large objects stand for.
extension ObjectRequest {
    /// Finds out what a reader is to see of an object that was found.
    func view(
        _ object: ObjectHead, _ reply: ObjectReply, _ read: ObjectRead,
        then: @escaping (Result<ObjectView, OperationError>) -> Void
    ) {
        let isStatic = object.isStaticManifest
        guard isStatic || object.dynamicManifest != nil else { return then(.success(ObjectView(object))) }
        do throws(OperationError) {
            let options = call.readOptions(of: self)
            if options.wantsManifest || options.keepsPointer && !isStatic {
                guard isStatic else { return then(.success(ObjectView(object))) }
                return manifestView(object, reply, read, isRaw: options.isRaw, then: then)
            }
            if isStatic {
                return staticView(object, reply, read, part: try partNumber(options), then: then)
            }
            dynamicView(object, then: then)
        } catch {
            then(.failure(error))
        }
    }

    private func partNumber(_ options: ReadOptions) throws(OperationError) -> Int? {
        guard let text = options.partNumber else { return nil }
        guard let number = text.signedDecimal, number > 0 else {
            throw OperationError(.invalid, "Part number must be an integer greater than 0")
        }
        guard !head.contains(.range) else {
            throw OperationError(.invalid, "Range requests are not supported with part number queries")
        }
        return Int(number)
    }

    /// Whether a symbolic link itself is meant, and not what it leads to.
    var wantsLink: Bool { call.readOptions(of: self).wantsLink }

    /// Whether HEAD needs the body of a manifest too.
    var needsManifest: Bool {
        let options = call.readOptions(of: self)
        return options.partNumber != nil || options.isRaw
    }

    private static let damagedManifest = StorageFailure(.corrupt, "a manifest can't be read")

    private func manifestView(
        _ object: ObjectHead, _ reply: ObjectReply, _ read: ObjectRead, isRaw: Bool,
        then: @escaping (Result<ObjectView, OperationError>) -> Void
    ) {
        var view = ObjectView(object)
        guard isRaw else {
            view.contentType = Array("application/json; charset=utf-8".utf8)[...]
            return then(.success(view))
        }
        read.gather(reply) { [self] bytes in
            guard let bytes, let text = StaticManifest.clientForm(of: Array(bytes.readableBytesView)) else {
                log(Self.damagedManifest)
                return then(.failure(OperationError(.unavailable)))
            }
            view.etag = ByteText.hex(BodyDigest.md5(text))
            view.size = UInt64(text.count)
            view.body = .text(ByteBuffer(bytes: text))
            then(.success(view))
        }
    }

    private func staticView(
        _ object: ObjectHead, _ reply: ObjectReply, _ read: ObjectRead, part: Int?,
        then: @escaping (Result<ObjectView, OperationError>) -> Void
    ) {
        let type = StoredType(object.contentType)
        guard let whole = type.whole else {
            log(Self.damagedManifest)
            return then(.failure(OperationError(.unavailable)))
        }
        var view = ObjectView(object)
        view.etag = whole.etag
        view.size = UInt64(clamping: whole.size)
        view.isLarge = true
        view.upload = whole.upload
        view.segmentCopies = type.segmentCopies
        guard head.method != .head || part != nil else { return then(.success(view)) }
        func show(_ manifest: ParsedManifest) {
            view.body = .segments { manifest.source }
            if let part { view.part = Self.part(part, of: manifest.text) }
            then(.success(view))
        }
        let hash = read.target.hash
        if let known = loop.manifests.manifest(of: hash, etag: object.etag, written: reply.dataTimestamp) { return show(known) }
        read.gather(reply) { [self] bytes in
            guard let bytes else {
                log(Self.damagedManifest)
                return then(.failure(OperationError(.unavailable)))
            }
            let manifest = ParsedManifest(Array(bytes.readableBytesView))
            loop.manifests.add(manifest, of: hash, etag: object.etag, written: reply.dataTimestamp)
            show(manifest)
        }
    }

    private static func part(_ number: Int, of manifest: [UInt8]) -> ObjectView.Part {
        var part = ObjectView.Part(count: 0)
        var offset: UInt64 = 0
        var elements = JSONElements(of: manifest)
        while let element = try? elements?.next(), let segment = StaticManifest.segment(element) {
            let end = offset + UInt64(clamping: segment.length)
            part.count += 1
            if part.count == number {
                // An empty part has no Content-Range.
                if end > offset { part.range = offset..<end }
                part.checksum = element["checksum"]?.string.flatMap { ObjectChecksum(stored: Array($0.utf8)) }
            }
            offset = end
        }
        return part
    }

    /// - Parameter object: has `X-Object-Manifest: container/prefix`.
    private func dynamicView(_ object: ObjectHead, then: @escaping (Result<ObjectView, OperationError>) -> Void) {
        let account = object.account
        let names = PercentEncoding.decoded(object.dynamicManifest ?? []).split(
            separator: UInt8(ascii: "/"), maxSplits: 1, omittingEmptySubsequences: false)
        guard names.count == 2 else { return then(.failure(OperationError(.conflict))) }
        let (container, prefix) = (Array(names[0]), Array(names[1]))
        let question = Authorization.Question(
            action: .read, target: .container, account: account, referrer: head.value(of: "referer"))
        reach(question, container: container) { [self] result in
            if case .failure(let error) = result { return then(.failure(error)) }
            if case .success(let facts) = result, let denial = call.denial(ofListing: prefix, in: facts, for: self) {
                return then(.failure(denial))
            }
            let table = TableTarget(cluster: loop.cluster, account: account, container: container)
            ListedSegments.list(loop, table, prefix: prefix) { [self] result in
                guard case .success(let page) = result, let sum = ListedSegments.sum(page) else {
                    if case .failure(let failure) = result { log(failure) }
                    return then(.failure(OperationError(.unavailable)))
                }
                var view = ObjectView(object)
                view.takesRanges = false
                view.body = .segments { [loop] in ListedSegments(loop, table, prefix: prefix, first: page) }
                view.size = nil
                view.etag = []
                if !page.isFull {
                    view.isLarge = true
                    view.size = UInt64(clamping: sum.size)
                    view.etag = sum.etag
                }
                then(.success(view))
            }
        }
    }

    /// The bytes of what was found, in order.
    func stream(
        _ view: ObjectView, _ reply: ObjectReply, _ read: ObjectRead, _ range: Range<Int64>,
        outlet: (any CachedBytesOutlet)? = nil, onChunk: @escaping (ByteBuffer) -> Void, onEnd: @escaping (Bool) -> Void
    ) -> any BodyStream {
        guard case .segments(let source) = view.body else {
            return read.pull(range, of: reply, outlet: outlet, onChunk: onChunk, onEnd: onEnd)
        }
        var find = LinkedRead.finder(partsOf: view.upload, at: read.target) { [self] in reach($0, .read, then: $1) }
        find = SegmentCopies.finder(view.segmentCopies, at: read.target, loop, original: find)
        let stream = SegmentStream(
            loop, source(), range: range, of: view.account, find: find, key: customerKey, onChunk: onChunk, onEnd: onEnd
        )
        stream.outlet = outlet
        return stream
    }
}
