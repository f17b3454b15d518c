import Access
import Daemon
import HTTPServer
import NIOCore
import StorageWire

/// Reads an object and sends it. Each API's subclass renders the headers and the refusals.
class ObjectGet: ObjectRequest {
    private var read: ObjectRead?
    /// Behind a symbolic link.
    private var linked: LinkedRead?
    private var sender: BodySender?
    /// Of an object that is sent because of an error.
    var pageStatus: HTTPStatus?

    override func run() {
        if let target = target() { begin(target) }
    }

    func begin(_ target: ObjectTarget) {
        let read = ObjectRead(loop, target: target, wanted: wanted, newest: isNewestWanted) { [unowned self] in
            answer($0)
        }
        self.read = read
        read.start()
    }

    private var wanted: ReadObject.Wanted { head.method == .head && !needsManifest ? .head : .body }

    // Closures that capture this request unowned make one call each: the connection drops the request with its answer, and the call
    // holds it until the rest is done.

    private func answer(_ outcome: ObjectRead.Outcome) {
        switch outcome {
        case .unavailable(let failure):
            fail(failure)
            finish()
        case .notFound: missing()
        case .found(let reply):
            guard let object = live(reply), let read, isShown(object) else { return missing() }
            if object.isPlain { return answer(ObjectView(object), object, reply) }
            guard object.currentVersion != nil || object.link != nil && !wantsLink else {
                return show(object, reply, read)
            }
            follow(object, at: read.target)
        }
    }

    /// Whether the object is what a reader is to see.
    func isShown(_ object: ObjectHead) -> Bool { true }

    /// The answer when there is no such object.
    func missing() {
        fail(Preconditions(head).missingError)
        finish()
    }

    /// Answers with another object than that of the path, unless there is a reason not to.
    func open(_ name: ObjectName, otherwise: @escaping (OperationError) -> Void) {
        finish()
        // Nobody would end what begins now.
        guard !isGone else { return }
        let linked = LinkedRead(loop, wanted: wanted, newest: isNewestWanted) { [unowned self] in
            reachShown($0, then: $1)
        }
        self.linked = linked
        linked.start(name) { [self] result in
            switch result {
            case .failure(let error): otherwise(error)
            case .success(let found):
                read = found.read
                show(found.object, found.reply, found.read)
            }
        }
    }

    /// The places of an object that is sent in place of that of the path, if the caller may read it.
    func reachShown(_ name: ObjectName, then: @escaping (Result<ObjectTarget, OperationError>) -> Void) {
        reach(name, .read, then: then)
    }

    /// Reads what a symbolic link, or the name of an object with versions, leads to.
    private func follow(_ link: ObjectHead, at target: ObjectTarget) {
        let walk = LinkWalk(stopsAtLinks: wantsLink)
        let linked = LinkedRead(loop, wanted: wanted, newest: isNewestWanted, walk: walk) { [unowned self] in
            reach($0, .read, then: $1)
        }
        self.linked = linked
        linked.follow(link, at: target) { [self] result in
            contentLocation = linked.walk.location
            versionID = linked.walk.version?.text
            switch result {
            case .success(let found):
                read?.end()
                read = found.read
                show(found.object, found.reply, found.read)
            case .failure(let error):
                fail(error.kind == .notFound ? Preconditions(head).missingError : error)
                finish()
            }
        }
    }

    private func show(_ object: ObjectHead, _ reply: ObjectReply, _ read: ObjectRead) {
        view(object, reply, read) { [self] result in
            guard self.read != nil else { return }
            switch result {
            case .success(let view): answer(view, object, reply)
            case .failure(let error):
                fail(error)
                finish()
            }
        }
    }

    override func writabilityChanged(_ writable: Bool) {
        if writable { sender?.resume() } else { sender?.pause() }
    }

    override func disconnected(_ reason: DisconnectReason) {
        super.disconnected(reason)
        finish()
    }

    /// Ends what is under way.
    func finish() {
        sender?.cancel()
        sender = nil
        linked?.end()
        linked = nil
        read?.end()
        read = nil
    }

    /// Answers with what was found, as far as the request's conditions and its range let it.
    func answer(_ view: ObjectView, _ object: ObjectHead, _ reply: ObjectReply) {
        guard let read else { return finish() }
        // Clients send HEAD before they delete, which must work without the key manager's key.
        if customerKey == nil,
            object.item(S3Item.encryption) == nil || head.method == .head && object.bodyLock?.keyID != nil
        {
            return deliver(view, object, reply)
        }
        loop.findKey(of: object) { [self] key in
            guard self.read === read else { return }
            guard let reply = unlocked(reply, of: object, read, with: key) else { return finish() }
            deliver(view, object, reply)
        }
    }

    private func deliver(_ view: ObjectView, _ object: ObjectHead, _ reply: ObjectReply) {
        objectSize = view.size
        let modified = modified(object, reply)
        var headers = headers(of: object, view, timestamp: modified)
        if let pageStatus, let size = view.size { return send(view, reply, pageStatus, headers, 0..<size) }
        let preconditions = Preconditions(head)
        if !preconditions.isEmpty {
            switch evaluate(preconditions, view.etag, modified) {
            case .proceed: break
            case .notModified:
                return unchanged(headers, view, modified)
            case .failed:
                return decline(.preconditionFailed, headers, size: view.size)
            }
        }
        if let part = view.part { return answer(part, view, reply, headers) }
        guard let size = view.size else {
            return sendAll(view, reply, headers)
        }
        let range = head.value(of: "range").flatMap { range in
            preconditions.allowsRange(etag: view.etag, timestamp: modified.ticks) ? range : nil
        }
        switch RangeHeader.resolve(range, size: size) {
        case .whole: send(view, reply, .ok, headers, 0..<size)
        case .single(let range):
            headers.append("Content-Range", bytes: RangeHeader.contentRange(range, size: size))
            send(view, reply, .partialContent, headers, range)
        case .multiple(let ranges):
            guard view.takesRanges else { return send(view, reply, .ok, headers, 0..<size) }
            sendParts(view, object, reply, ranges, size)
        case .unsatisfiable:
            headers.append("Content-Range", bytes: RangeHeader.unsatisfiedContentRange(size: size))
            decline(.rangeNotSatisfiable, headers, size: size)
        }
    }

    func evaluate(_ preconditions: Preconditions, _ etag: [UInt8], _ timestamp: Timestamp) -> Preconditions.Outcome {
        preconditions.evaluate(etag: etag, timestamp: timestamp.ticks)
    }

    /// Answers that the client has the object already.
    func unchanged(_ headers: ResponseHeaders, _ view: ObjectView, _ timestamp: Timestamp) {
        respond(.notModified, headers)
        finish()
    }

    /// Answers that the object is there, but not as it is wanted.
    ///
    /// - Parameter size: of the object.
    func decline(_ status: HTTPStatus, _ headers: ResponseHeaders, size: UInt64?) {
        respond(status, headers)
        finish()
    }

    /// There are not so many parts.
    func declinePart(_ headers: ResponseHeaders) { decline(.rangeNotSatisfiable, headers, size: nil) }

    /// Adds the number of parts of a large object.
    func add(partCount: Int, to headers: inout ResponseHeaders) {}

    /// The headers that describe the object.
    func headers(of object: ObjectHead, _ view: ObjectView, timestamp: Timestamp) -> ResponseHeaders { headers() }

    private func answer(_ part: ObjectView.Part, _ view: ObjectView, _ reply: ObjectReply, _ headers: ResponseHeaders) {
        var headers = headers
        let size = view.size ?? 0
        if part.count > 0 { add(partCount: part.count, to: &headers) }
        guard let range = part.range else {
            headers.append("Content-Range", bytes: RangeHeader.unsatisfiedContentRange(size: size))
            return declinePart(headers)
        }
        // No Content-Range can describe an empty part.
        guard !range.isEmpty else { return send(view, reply, .ok, headers, range) }
        headers.append("Content-Range", bytes: RangeHeader.contentRange(range, size: size))
        send(view, reply, .partialContent, headers, range)
    }

    /// The whole object, when it is at hand.
    private func inline(_ view: ObjectView, _ reply: ObjectReply) -> ByteBuffer? {
        switch view.body {
        case .own: reply.body
        case .segments: nil
        case .text(let text): text
        }
    }

    private func send(
        _ view: ObjectView, _ reply: ObjectReply, _ status: HTTPStatus, _ headers: ResponseHeaders,
        _ range: Range<UInt64>
    ) {
        if head.method != .head, let body = inline(view, reply) {
            if throttle?.admitsDownload(of: self, isStreamed: false) == false { return slowDown() }
            gateway.metrics.bytesOut.add(UInt64(range.count))
            respond(
                status, headers, body: body.getSlice(at: body.readerIndex + Int(range.lowerBound), length: range.count))
            return finish()
        }
        let length = Int64(clamping: range.count)
        guard head.method != .head, !range.isEmpty else {
            start(status, headers, contentLength: length)
            finished(status: status)
            return finish()
        }
        send([.object(Int64(range.lowerBound)..<Int64(range.upperBound))], view, reply, status) { [self] in
            start(status, headers, contentLength: length)
        }
    }

    /// To the last segment, wherever that ends.
    private func sendAll(_ view: ObjectView, _ reply: ObjectReply, _ headers: ResponseHeaders) {
        guard head.method != .head else {
            start(.ok, headers, contentLength: nil)
            finished(status: .ok)
            return finish()
        }
        send([.object(0..<Int64.max)], view, reply, .ok) { [self] in start(.ok, headers, contentLength: nil) }
    }

    private func sendParts(
        _ view: ObjectView, _ object: ObjectHead, _ reply: ObjectReply, _ ranges: [Range<UInt64>], _ size: UInt64
    ) {
        let parts = MultipartByteRanges(
            ranges: ranges, size: size, objectType: Array(view.contentType), boundary: gateway.randomBoundary())
        var described = view
        described.contentType = parts.contentType[...]
        let headers = headers(of: object, described, timestamp: modified(object, reply))
        let length = Int64(clamping: parts.totalLength)
        guard head.method != .head else {
            start(.partialContent, headers, contentLength: length)
            finished(status: .partialContent)
            return finish()
        }
        var pieces: [BodySender.Piece] = []
        for (index, range) in ranges.enumerated() {
            pieces.append(.bytes(ByteBuffer(bytes: parts.partHeader(index))))
            pieces.append(.object(Int64(range.lowerBound)..<Int64(range.upperBound)))
            pieces.append(.bytes(ByteBuffer(staticString: MultipartByteRanges.partEnd)))
        }
        pieces.append(.bytes(ByteBuffer(bytes: parts.end)))
        send(pieces, view, reply, .partialContent) { [self] in
            start(.partialContent, headers, contentLength: length)
        }
    }

    /// - Parameter prepared: begins the answer, once the first bytes are known to be there.
    private func send(
        _ pieces: [BodySender.Piece], _ view: ObjectView, _ reply: ObjectReply, _ status: HTTPStatus,
        prepared: @escaping () -> Void
    ) {
        guard let read else { return }
        if throttle?.admitsDownload(of: self, isStreamed: true) == false { return slowDown() }
        guard exchange.reserveStream(BodySender.length(of: pieces)) else {
            fail(OperationError(.unavailable))
            return finish()
        }
        let sender = BodySender(
            pieces, inline: inline(view, reply), exchange: exchange,
            open: { [unowned self] range, onChunk, onEnd in
                let paced = throttle?.pace(
                    { self.stream(view, reply, read, range, onChunk: $0, onEnd: $1) }, onChunk: onChunk, onEnd: onEnd)
                return paced ?? stream(view, reply, read, range, outlet: exchange, onChunk: onChunk, onEnd: onEnd)
            },
            onEnd: { [unowned self] in sent($0, status) })
        self.sender = sender
        for case .object(let range) in pieces where view.size != nil {
            gateway.metrics.bytesOut.add(UInt64(range.count))
        }
        sender.prepare { [self] isThere in
            // By then the client may have gone away.
            guard self.sender === sender else { return }
            guard isThere else {
                fail(sender.failure)
                return finish()
            }
            prepared()
            sender.start()
        }
    }

    private func slowDown() {
        fail(RateLimits.refusal)
        finish()
    }

    private func sent(_ whole: Bool, _ status: HTTPStatus) {
        // Without a sound copy the connection is cut, so that nobody takes the piece for the whole.
        if whole { finished(status: status) } else { abortResponse() }
        finish()
    }
}
