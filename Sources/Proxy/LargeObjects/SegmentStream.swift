import Access
import Daemon
package import NIOCore
import StorageWire

/// The bytes of an object that is made of segments. Bound to its event loop.
///
/// While one segment is sent the next ones are opened, each by a task of its own: many small ones, or one large one.
/// Those tasks do not keep the stream alive.
package final class SegmentStream: BodyStream {
    /// Of manifests inside manifests; the same as in OpenStack Swift.
    static let maxDepth = 10
    private static let maxSegmentsAhead = 16
    /// After so many steps other connections get their turn. Nodes in this process respond at once, or before the
    /// event loop looks at its connections again.
    private static let maxStepsPerTurn = 1024

    /// A manifest whose segments are being opened.
    private struct Level {
        let source: any SegmentSource
        /// The bytes that are wanted of what the manifest stands for.
        let range: Range<Int64>
        let depth: Int
        /// Where the next segment begins.
        var offset: Int64
    }

    /// A segment that is to be sent.
    private final class Piece {
        enum State {
            case opening
            case bytes(ByteBuffer)
            case stored(OpenRecord)
            case failed(isTemporary: Bool)
        }

        let range: Range<Int64>
        var state: State

        init(_ range: Range<Int64>, _ state: State) {
            self.range = range
            self.state = state
        }

        /// Releases the replicas of its segment.
        func close() {
            if case .stored(let stored) = state { stored.close() }
        }
    }

    /// Why the bytes ended early, for the log.
    package private(set) var problem: String?
    /// Whether a segment could not be read just now, as opposed to being missing or changed.
    fileprivate var isUnavailable = false

    private let opener: SegmentOpener
    private let locator: ObjectLocator
    private let key: CustomerKey?
    private let keyUser: (any KeyUser)?
    private let keepsCiphertext: Bool
    private let outlet: (any CachedBytesOutlet)?
    private var onEncryptedSegment: ((ObjectHead) -> Void)?
    private var onReady: ((Bool) -> Void)?
    private var onChunk: ((ByteBuffer) -> Void)?
    private var onEnd: ((Bool) -> Void)?

    private var levels: [Level] = []
    private var ahead = CircularBuffer<Piece>()
    private var bytesAhead: Int64 = 0
    /// Of the first piece.
    private var transfer: (any BodyStream)?
    private var isPaused = true
    private var isFilling = false
    private var isSending = false
    /// Whether the innermost level's source is being loaded.
    private var isLoading = false
    /// Whether other connections have their turn.
    private var isYielding = false
    /// Each segment counts once when it is opened, and once when it is sent.
    private var stepsInTurn = 0
    private var loop: ProxyLoop { opener.loop }

    /// - Parameters:
    ///   - range: the bytes that are wanted of the whole.
    ///   - account: that the segments are in.
    ///   - key: for segments that are encrypted with a client's key.
    ///   - keyUser: who needs the right to the segments' keys; `nil` if the store itself reads.
    ///   - keepsCiphertext: whether segments are passed on as they are stored.
    ///   - outlet: see `OpenRecord.stream`.
    ///   - onEncryptedSegment: sees each encrypted segment before its bytes are passed on, and may cancel the stream.
    ///   - onEnd: is told whether all bytes were passed on.
    init(
        _ loop: ProxyLoop, _ source: any SegmentSource, range: Range<Int64>, of account: [UInt8],
        locator: ObjectLocator, key: CustomerKey? = nil, keyUser: (any KeyUser)? = nil, keepsCiphertext: Bool = false,
        outlet: (any CachedBytesOutlet)? = nil, onEncryptedSegment: ((ObjectHead) -> Void)? = nil,
        onChunk: @escaping (ByteBuffer) -> Void, onEnd: @escaping (Bool) -> Void
    ) {
        opener = SegmentOpener(loop: loop, account: account)
        self.locator = locator
        self.key = key
        self.keyUser = keyUser
        self.keepsCiphertext = keepsCiphertext
        self.outlet = outlet
        self.onEncryptedSegment = onEncryptedSegment
        self.onChunk = onChunk
        self.onEnd = onEnd
        enter(source, range, depth: 1)
    }

    /// All that a stored manifest stands for, without checking permissions.
    package convenience init(
        _ loop: ProxyLoop, manifest: [UInt8], of account: [UInt8], places: @escaping (ObjectName) -> ObjectTarget?,
        key: CustomerKey? = nil, onChunk: @escaping (ByteBuffer) -> Void, onEnd: @escaping (Bool) -> Void
    ) {
        let locator = ObjectLocator { name async throws(OperationError) in
            guard let place = places(name) else { throw OperationError(.unavailable) }
            return WritePlan(place)
        }
        self.init(
            loop, StaticSegments(manifest), range: 0..<Int64.max, of: account, locator: locator, key: key,
            onChunk: onChunk, onEnd: onEnd)
    }

    deinit { opener.interruption.interrupt() }

    /// Tells `ready` whether the first segment exists.
    package func open(then ready: @escaping (Bool) -> Void) {
        onReady = ready
        fill()
        advance()
    }

    package func resume() {
        isPaused = false
        transfer?.resume()
        fill()
        advance()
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
        transfer.take()?.cancel()
        while let piece = ahead.popFirst() { piece.close() }
        opener.interruption.interrupt()
    }

    /// Reports whether the first segment exists once that is known, and sends from then on.
    private func advance() {
        guard let onReady else { return send() }
        var isThere = true
        switch ahead.first?.state {
        case .opening?: return
        case nil: guard levels.isEmpty else { return }
        case .bytes?, .stored?: break
        case .failed(let isTemporary)?:
            isUnavailable = isTemporary
            isThere = false
        }
        self.onReady = nil
        onReady(isThere)
    }

    private func yield() {
        // Both `fill` and `send` can get here in one turn, and the number of waits would double each time.
        guard !isYielding else { return }
        isYielding = true
        loop.afterOthers { [weak self] in
            guard let self else { return }
            isYielding = false
            stepsInTurn = 0
            fill()
            advance()
        }
    }

    // MARK: Opening segments

    private func enter(_ source: any SegmentSource, _ range: Range<Int64>, depth: Int) {
        levels.append(Level(source: source, range: range, depth: depth, offset: source.skip(to: range.lowerBound)))
    }

    /// One large segment ahead is enough, and so are many small ones.
    private var hasRoom: Bool {
        ahead.count <= 1 || (ahead.count < Self.maxSegmentsAhead && bytesAhead < Int64(loop.limits.downloadWindow))
    }

    private func fill() {
        guard !isFilling, !isYielding else { return }
        isFilling = true
        defer { isFilling = false }
        while let level = levels.last, hasRoom {
            guard stepsInTurn < Self.maxStepsPerTurn else { return yield() }
            stepsInTurn += 1
            guard level.offset < level.range.upperBound else {
                levels.removeLast()
                continue
            }
            switch level.source.next() {
            case .wait: return load(level.source)
            case .end: levels.removeLast()
            case .failed(let reason, let isTemporary): fail(reason, isTemporary: isTemporary)
            case .segment(let segment): add(segment, at: level)
            }
        }
    }

    private func load(_ source: any SegmentSource) {
        guard !isLoading else { return }
        isLoading = true
        loop.executor.spawn { [weak self, loop] in
            await source.load()
            self?.isLoading = false
            // The load may have ended within `fill`, which is not reentrant.
            await loop.yield()
            self?.fill()
            self?.advance()
        }
    }

    private func add(_ segment: Segment, at level: Level) {
        let (end, overflows) = level.offset.addingReportingOverflow(segment.length)
        guard !overflows else { return fail("the segments are larger than anything may be") }
        levels[levels.count - 1].offset = end
        let wanted = (level.offset..<end).clamped(to: level.range)
        guard !wanted.isEmpty else { return }
        let own = wanted.lowerBound - level.offset..<wanted.upperBound - level.offset
        switch segment.content {
        case .bytes(let bytes):
            append(Piece(own, .bytes(ByteBuffer(bytes: bytes[Int(own.lowerBound)..<Int(own.upperBound)]))))
        case .object(let object):
            let start = object.range.lowerBound
            let range = start + own.lowerBound..<start + own.upperBound
            let locator = (level.source as? NestedSegments)?.locator ?? locator
            guard object.isManifest else { return open(object, range, locator) }
            guard level.depth < Self.maxDepth else { return fail("manifests are nested too deeply") }
            enter(NestedSegments(object, opener, locator), range, depth: level.depth + 1)
        }
    }

    private func append(_ piece: Piece) {
        ahead.append(piece)
        bytesAhead += Int64(piece.range.count)
    }

    /// The segments before the failure are still sent.
    private func fail(_ reason: String, isTemporary: Bool = false) {
        problem = problem ?? reason
        levels.removeAll()
        append(Piece(0..<0, .failed(isTemporary: isTemporary)))
    }

    private func open(_ segment: SegmentObject, _ range: Range<Int64>, _ locator: ObjectLocator) {
        let piece = Piece(range, .opening)
        append(piece)
        loop.executor.spawn { [weak self, opener, keyUser] in
            do throws(SegmentOpener.Failure) {
                let found = try await opener.open(segment, locator)
                let managedKey = await Result(awaiting: { () async throws(EncryptionProblem) in
                    try await opener.loop.keys.key(of: found.head, by: keyUser)
                })
                if found.head.item(S3Item.encryption) != nil { self?.onEncryptedSegment?(found.head) }
                guard let self, onEnd != nil else { return }
                piece.state = .stored(try unlock(found, managedKey, as: segment))
            } catch {
                guard let self, onEnd != nil else { return }
                problem = problem ?? error.reason
                piece.state = .failed(isTemporary: error.isTemporary)
            }
            self?.advance()
        }
    }

    private func unlock(
        _ found: OpenRecord, _ managedKey: Result<ManagedKey?, EncryptionProblem>, as segment: SegmentObject
    ) throws(SegmentOpener.Failure) -> OpenRecord {
        guard !keepsCiphertext else { return found }
        // The client's key may be meant for some of the segments only.
        let customerKey = if case .customer? = found.head.bodyLock?.method { key } else { CustomerKey?.none }
        do {
            return try found.unlocked(with: customerKey, managed: managedKey)
        } catch {
            throw .init(reason: "\(segment.label) can't be decrypted", isTemporary: error == .unavailable)
        }
    }

    // MARK: Sending their bytes

    private func send() {
        guard !isSending, !isYielding else { return }
        isSending = true
        defer { isSending = false }
        while onEnd != nil, !isPaused, transfer == nil {
            guard stepsInTurn < Self.maxStepsPerTurn else { return yield() }
            stepsInTurn += 1
            guard let piece = ahead.first else {
                if levels.isEmpty { finish(true) }
                return
            }
            switch piece.state {
            case .opening: return
            case .failed(let isTemporary):
                isUnavailable = isTemporary
                return finish(false)
            case .bytes(let bytes): sendFirst(bytes)
            case .stored(let stored):
                guard let body = stored.reply.body else {
                    pull(piece.range, of: stored)
                    continue
                }
                let start = body.readerIndex + Int(piece.range.lowerBound)
                guard let slice = body.getSlice(at: start, length: piece.range.count) else { return finish(false) }
                sendFirst(slice)
            }
        }
    }

    private func sendFirst(_ bytes: ByteBuffer) {
        removeFirst()
        onChunk?(bytes)
    }

    private func removeFirst() {
        let piece = ahead.removeFirst()
        bytesAhead -= Int64(piece.range.count)
        piece.close()
        fill()
    }

    private func pull(_ range: Range<Int64>, of stored: OpenRecord) {
        let transfer = stored.stream(
            range, outlet: outlet, onChunk: { [unowned self] in onChunk?($0) },
            onEnd: { [unowned self] in pulled(isWhole: $0) })
        self.transfer = transfer
        transfer.resume()
    }

    /// A method keeps the stream alive until it returns. Its owner may release it while the next segment is opened.
    private func pulled(isWhole: Bool) {
        transfer = nil
        guard isWhole else {
            problem = problem ?? "a segment broke off"
            isUnavailable = true
            return finish(false)
        }
        removeFirst()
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
        guard (stream as? SegmentStream)?.isUnavailable != false else { return OperationError(.conflict) }
        return OperationError(.unavailable, "No intact replica of the object's data can be read now. Please try again.")
    }
}
