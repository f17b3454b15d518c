import Access
import Daemon
package import NIOCore
import StorageWire

/// What gives the bytes of a body in order, at the pace of who takes them. Bound to its event loop.
package protocol BodyStream: AnyObject {
    /// Finds out whether there is a body, before anybody is told that there is.
    func open(then ready: @escaping (Bool) -> Void)
    func resume()
    func pause()
    func cancel()
}

/// The bytes of an object that is made of others.
///
/// While one segment is sent the next ones are asked for: many small ones, or the beginning of one large one. Segments that are manifests themselves are
/// read when their turn comes. Bound to its event loop.
package final class SegmentStream: BodyStream {
    /// Manifests inside manifests; same as in OpenStack Swift.
    static let deepest = 10
    /// Segments that are asked for ahead, at most.
    private static let mostAhead = 16
    /// Segments that are gone through, and sent, before others on the event loop have their turn. Nodes in this process answer at once, or before the event loop
    /// looks at its connections again.
    private static let mostAtOnce = 1024

    /// A manifest that is gone through.
    private struct Level {
        var source: any SegmentSource
        /// Of the next segment, in what the manifest stands for.
        var offset: Int64 = 0
        /// What of that is wanted.
        var range: Range<Int64>
        var depth: Int
    }

    /// A segment that is to be sent.
    private final class Piece {
        enum State {
            case asked
            case bytes(ByteBuffer)
            case stored(LinkedRead.Found)
            case failed
        }

        let range: Range<Int64>
        var state = State.asked
        var read: LinkedRead?
        var isUnavailable = false

        init(_ range: Range<Int64>) { self.range = range }
    }

    private let loop: ProxyLoop
    private let account: [UInt8]
    private let find: LinkedRead.Finder
    /// Of segments that are encrypted with a key of their owner.
    private let key: CustomerKey?
    private var levels: [Level] = []
    private var ahead = CircularBuffer<Piece>()
    private var bytesAhead: Int64 = 0
    private var transfer: (any BodyStream)?
    /// See `ObjectRead.pull`.
    var outlet: (any CachedBytesOutlet)?
    /// Who needs the right to the segments' keys; `nil` if the store itself reads.
    var keyUser: (any KeyUser)?
    /// Whether segments are passed on as they are stored.
    var keepsCiphertext = false
    /// Is shown each encrypted segment before its bytes are passed on, and may cancel the stream.
    var onEncryptedSegment: ((ObjectHead) -> Void)?
    private var isPaused = true
    private var isFilling = false
    private var isSending = false
    /// Others on the event loop have their turn.
    private var isResting = false
    /// Segments since they had it last, each counted when it is gone through and when it is sent.
    private var sinceRest = 0
    private var onReady: ((Bool) -> Void)?
    private var onChunk: ((ByteBuffer) -> Void)?
    private var onEnd: ((Bool) -> Void)?
    /// Why the bytes end early, for the log.
    package private(set) var problem: String?
    /// Whether a segment could not be read just now, as opposed to being missing or changed.
    fileprivate var isUnavailable = false

    /// - Parameters:
    ///   - range: what is wanted of the whole.
    ///   - account: that the segments are in.
    ///   - onEnd: whether all came.
    init(
        _ loop: ProxyLoop, _ source: any SegmentSource, range: Range<Int64>, of account: [UInt8],
        find: @escaping LinkedRead.Finder, key: CustomerKey? = nil,
        onChunk: @escaping (ByteBuffer) -> Void, onEnd: @escaping (Bool) -> Void
    ) {
        self.key = key
        self.loop = loop
        self.account = account
        self.find = find
        self.onChunk = onChunk
        self.onEnd = onEnd
        enter(source, range, depth: 1)
    }

    /// All that a stored manifest stands for, for whoever may see everything.
    package convenience init(
        _ loop: ProxyLoop, manifest: [UInt8], of account: [UInt8], places: @escaping (ObjectName) -> ObjectTarget?,
        key: CustomerKey? = nil, onChunk: @escaping (ByteBuffer) -> Void, onEnd: @escaping (Bool) -> Void
    ) {
        self.init(
            loop, StaticSegments(manifest), range: 0..<Int64.max, of: account,
            find: { name, then in then(places(name).map { .success($0) } ?? .failure(OperationError(.unavailable))) },
            key: key, onChunk: onChunk, onEnd: onEnd)
    }

    /// `ready` hears whether the first segment is there.
    package func open(then ready: @escaping (Bool) -> Void) {
        onReady = ready
        fill()
        goOn()
    }

    package func resume() {
        isPaused = false
        transfer?.resume()
        fill()
        goOn()
    }

    package func pause() {
        isPaused = true
        transfer?.pause()
    }

    package func cancel() {
        onReady = nil
        onChunk = nil
        onEnd = nil
        onEncryptedSegment = nil
        levels.removeAll()
        transfer?.cancel()
        transfer = nil
        let pieces = ahead
        ahead.removeAll()
        for piece in pieces { piece.read?.end() }
    }

    private func goOn() {
        guard let onReady else { return send() }
        if let first = ahead.first {
            if case .asked = first.state { return }
        } else if !levels.isEmpty {
            return
        }
        self.onReady = nil
        isUnavailable = ahead.first?.isUnavailable == true
        if case .failed? = ahead.first?.state { onReady(false) } else { onReady(true) }
    }

    private func rest() {
        // Whoever sends may come here too, right after the one that looks for more: two rests at a time would become four.
        guard !isResting else { return }
        isResting = true
        loop.afterOthers { [weak self] in
            guard let self else { return }
            isResting = false
            sinceRest = 0
            fill()
            goOn()
        }
    }

    // MARK: Which segments

    private func enter(_ source: any SegmentSource, _ range: Range<Int64>, depth: Int) {
        source.onMore = { [weak self] in
            self?.fill()
            self?.goOn()
        }
        levels.append(Level(source: source, offset: source.skip(to: range.lowerBound), range: range, depth: depth))
    }

    /// A large segment is enough ahead, and so are many small ones.
    private var hasRoom: Bool {
        ahead.count <= 1 || (ahead.count < Self.mostAhead && bytesAhead < Int64(loop.limits.downloadWindow))
    }

    private func fill() {
        guard !isFilling, !isResting else { return }
        isFilling = true
        defer { isFilling = false }
        while let level = levels.last, hasRoom {
            guard sinceRest < Self.mostAtOnce else { return rest() }
            sinceRest += 1
            guard level.offset < level.range.upperBound else {
                levels.removeLast()
                continue
            }
            switch level.source.next() {
            case .wait: return
            case .end: levels.removeLast()
            case .failed(let reason, let isTemporary):
                fail(reason)
                ahead.last?.isUnavailable = isTemporary
            case .segment(let segment): add(segment, at: level)
            }
        }
    }

    private func add(_ segment: Segment, at level: Level) {
        let (end, isTooFar) = level.offset.addingReportingOverflow(segment.length)
        guard !isTooFar else { return fail("the segments are larger than anything may be") }
        levels[levels.count - 1].offset = end
        let part = (level.offset..<end).clamped(to: level.range)
        guard !part.isEmpty else { return }
        let own = part.lowerBound - level.offset..<part.upperBound - level.offset
        switch segment.content {
        case .bytes(let bytes):
            let piece = Piece(own)
            piece.state = .bytes(ByteBuffer(bytes: bytes[Int(own.lowerBound)..<Int(own.upperBound)]))
            append(piece)
        case .object(let object):
            let start = object.range.lowerBound
            let range = start + own.lowerBound..<start + own.upperBound
            let find = (level.source as? NestedSegments)?.find ?? find
            guard object.isManifest else { return ask(for: object, range, find) }
            guard level.depth < Self.deepest else { return fail("manifests are nested too deeply") }
            enter(NestedSegments(loop, object, of: account, find: find), range, depth: level.depth + 1)
        }
    }

    private func append(_ piece: Piece) {
        ahead.append(piece)
        bytesAhead += Int64(piece.range.count)
    }

    /// What was found until now is still sent.
    private func fail(_ reason: String) {
        problem = problem ?? reason
        levels.removeAll()
        let piece = Piece(0..<0)
        piece.state = .failed
        append(piece)
    }

    private func ask(for object: SegmentObject, _ range: Range<Int64>, _ find: @escaping LinkedRead.Finder) {
        let piece = Piece(range)
        append(piece)
        let read = LinkedRead(loop, wanted: .body, find: find)
        piece.read = read
        read.start(object.name(in: account)) { [weak self] result in
            guard let self, onEnd != nil else { return }
            if case .success(let found) = result, object.isMet(by: found.object) {
                return loop.findKey(of: found.object, by: keyUser) { [weak self] in
                    self?.unlock(found, with: $0, object, piece)
                }
            }
            if case .failure(let error) = result {
                // No client can delete a part by its name, so its loss is the store's fault.
                let isLostPart = error.kind == .notFound && object.object.starts(with: UploadName.parts)
                piece.isUnavailable = error.kind == .unavailable || isLostPart
            }
            problem = problem ?? "\(String(decoding: object.path, as: UTF8.self)) is not there as it was"
            piece.state = .failed
            goOn()
        }
    }

    private func unlock(
        _ found: LinkedRead.Found, with managed: Result<ManagedKey?, EncryptionProblem>, _ object: SegmentObject,
        _ piece: Piece
    ) {
        if let notify = onEncryptedSegment, found.object.item(S3Item.encryption) != nil { notify(found.object) }
        guard onEnd != nil else { return }
        var found = found
        // A key that the client sends may be for some segments only.
        let own = found.object.bodyLock.map { if case .customer = $0.method { true } else { false } } ?? false
        do throws(EncryptionProblem) {
            if !keepsCiphertext {
                found.reply = try found.read.unlock(
                    found.reply, of: found.object, with: own ? key : nil, loop.objectKeys, managed: managed)
            }
            piece.state = .stored(found)
        } catch {
            piece.isUnavailable = error == .unavailable
            problem = problem ?? "\(String(decoding: object.path, as: UTF8.self)) can't be decrypted"
            piece.state = .failed
        }
        goOn()
    }

    // MARK: Their bytes

    private func send() {
        guard !isSending, !isResting else { return }
        isSending = true
        defer { isSending = false }
        while onEnd != nil, !isPaused, transfer == nil {
            guard sinceRest < Self.mostAtOnce else { return rest() }
            sinceRest += 1
            guard let piece = ahead.first else {
                if levels.isEmpty { finish(true) }
                return
            }
            switch piece.state {
            case .asked: return
            case .failed:
                isUnavailable = piece.isUnavailable
                return finish(false)
            case .bytes(let bytes): give(piece, bytes)
            case .stored(let found):
                guard let body = found.reply.body else {
                    pull(piece, found)
                    continue
                }
                let start = body.readerIndex + Int(piece.range.lowerBound)
                guard let slice = body.getSlice(at: start, length: piece.range.count) else { return finish(false) }
                give(piece, slice)
            }
        }
    }

    private func give(_ piece: Piece, _ bytes: ByteBuffer) {
        done(with: piece)
        onChunk?(bytes)
    }

    private func done(with piece: Piece) {
        ahead.removeFirst()
        bytesAhead -= Int64(piece.range.count)
        piece.read?.end()
        fill()
    }

    private func pull(_ piece: Piece, _ found: LinkedRead.Found) {
        let transfer = found.read.pull(
            piece.range, of: found.reply, outlet: outlet, onChunk: { [unowned self] in onChunk?($0) },
            onEnd: { [unowned self] in pulled(piece, isWhole: $0) })
        self.transfer = transfer
        transfer.resume()
    }

    /// A method keeps the stream alive until it returns. Its owner may release it while the next segment is opened.
    private func pulled(_ piece: Piece, isWhole: Bool) {
        transfer = nil
        guard isWhole else {
            problem = problem ?? "a segment broke off"
            isUnavailable = true
            return finish(false)
        }
        done(with: piece)
        send()
    }

    private func finish(_ isWhole: Bool) {
        let onEnd = onEnd
        cancel()
        onEnd?(isWhole)
    }
}

extension OperationError {
    /// For a body that could not be read. Clients retry after 503, but not after 409.
    static func unreadable(_ stream: (any BodyStream)?) -> OperationError {
        OperationError((stream as? SegmentStream)?.isUnavailable == false ? .conflict : .unavailable)
    }
}

extension SegmentObject {
    func name(in account: [UInt8]) -> ObjectName { ObjectName(account: account, container: container, object: object) }

    /// Whether this is the object that the manifest means.
    func isMet(by head: ObjectHead) -> Bool {
        let whole = StoredType(head.contentType).whole
        guard isManifest == (whole != nil), size == whole?.size ?? head.size else { return false }
        return etag == nil || etag == whole?.etag ?? ByteText.hex(head.etag)
    }
}

/// The segments of a manifest that is a segment itself, which is read first.
private final class NestedSegments: SegmentSource {
    var onMore: (() -> Void)?
    /// Of its segments, once they are known.
    private(set) var find: LinkedRead.Finder
    private let loop: ProxyLoop
    private let object: SegmentObject
    private let account: [UInt8]
    private let read: LinkedRead
    private var isAsked = false
    private var segments: StaticSegments?
    private var problem: String?
    private var isUnavailable = false

    init(_ loop: ProxyLoop, _ object: SegmentObject, of account: [UInt8], find: @escaping LinkedRead.Finder) {
        self.loop = loop
        self.object = object
        self.account = account
        self.find = find
        read = LinkedRead(loop, wanted: .body, find: find)
    }

    deinit { read.end() }

    func next() -> SegmentStep {
        if let segments { return segments.next() }
        if let problem { return .failed(problem, isTemporary: isUnavailable) }
        if !isAsked { ask() }
        return .wait
    }

    private func ask() {
        isAsked = true
        read.start(object.name(in: account)) { [weak self] result in
            guard let self else { return }
            if case .failure(let error) = result { isUnavailable = error.kind == .unavailable }
            guard case .success(let found) = result, object.isMet(by: found.object) else { return answered(nil) }
            find = LinkedRead.finder(partsOf: found.object.upload, at: found.read.target, otherwise: find)
            find = SegmentCopies.finder(found.object.segmentCopies, at: found.read.target, loop, original: find)
            found.read.gather(found.reply) { [weak self] manifest in
                self?.isUnavailable = manifest == nil
                self?.answered(manifest)
            }
        }
    }

    private func answered(_ manifest: ByteBuffer?) {
        if let manifest {
            segments = StaticSegments(Array(manifest.readableBytesView))
        } else {
            problem = "the manifest \(String(decoding: object.path, as: UTF8.self)) is not there as it was"
        }
        // Not from within `next`, which has to say first that this is to be waited for.
        loop.afterOthers { [weak self] in
            self?.read.end()
            self?.onMore?()
        }
    }
}
