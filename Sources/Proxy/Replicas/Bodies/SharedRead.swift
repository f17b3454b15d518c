import Daemon
import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// Reads the body of a copy from its links, one at a time. Bound to its event loop.
final class SharedRead: BodyStream {
    private enum Reader {
        /// The reply is `nil` until the link is open.
        case replicas(ObjectRead, ObjectReply?)
        case fragments(FragmentRead)
    }

    static let missing = StorageFailure(.corrupt, "the shared body of a copy is missing")

    let body: SharedBody
    /// Whether a link was reported as deleted: the object has been replaced.
    private(set) var sawDeletion = false
    private let loop: ReplicaLoop
    private let target: ObjectTarget
    /// The record that is being read, and where its bytes are. A move to another storage policy replaces both.
    private var record: ObjectReply
    private var links: SharedBody
    private var current: (index: Int, reader: Reader)?
    private var rest: Range<Int64> = 0..<0
    private var outlet: (any CachedBytesOutlet)?
    private var onChunk: ((ByteBuffer) -> Void)?
    private var onEnd: ((Bool) -> Void)?
    private var transfer: (any BodyStream)?
    private var isPaused = true
    private var isOpening = false
    private var isAdvancing = false

    init(_ loop: ReplicaLoop, target: ObjectTarget, record: ObjectReply, body: SharedBody) {
        self.loop = loop
        self.target = target
        self.record = record
        self.body = body
        links = body
    }

    /// Opens a link, without reading its data. `completion` gets `nil` on success.
    func open(_ index: Int, completion: @escaping (StorageFailure?) -> Void) {
        close()
        let extent = links.extents[index]
        let link = target.link(extent.hash, in: links.policy ?? target.policy)
        if let layout = extent.layout {
            guard let placement = link.fragments else {
                return completion(StorageFailure(.corrupt, "the policy has no fragments"))
            }
            let fragments = FragmentedBody(id: extent.hash.low, layout: layout, size: extent.size)
            let read = FragmentRead(loop, target: link, placement: placement, body: fragments)
            current = (index, .fragments(read))
            return read.open { [unowned self, unowned read] failure in
                sawDeletion = read.sawDeletion
                completion(failure)
            }
        }
        let read = ObjectRead(loop, target: link, wanted: .body) { [unowned self] outcome in
            switch outcome {
            case .found(let reply) where reply.bodyLength == extent.size:
                if case .replicas(let read, _)? = current?.reader { current?.reader = .replicas(read, reply) }
                completion(nil)
            case .unavailable(let failure): completion(failure)
            case .found, .notFound:
                sawDeletion = true
                completion(Self.missing)
            }
        }
        current = (index, .replicas(read, nil))
        read.start()
    }

    /// Starts a transfer of a range, which replaces any earlier one.
    func pull(
        _ range: Range<Int64>, outlet: (any CachedBytesOutlet)?, onChunk: @escaping (ByteBuffer) -> Void,
        onEnd: @escaping (Bool) -> Void
    ) -> any BodyStream {
        cancel()
        (rest, self.outlet, self.onChunk, self.onEnd, isPaused) = (range, outlet, onChunk, onEnd, true)
        return self
    }

    func open(then ready: @escaping (Bool) -> Void) { ready(true) }

    func resume() {
        isPaused = false
        if let transfer { transfer.resume() } else { advance() }
    }

    func pause() {
        isPaused = true
        transfer?.pause()
    }

    func cancel() {
        (outlet, onChunk, onEnd) = (nil, nil, nil)
        transfer.take()?.cancel()
        if isOpening { close() }
        isOpening = false
    }

    func end() {
        cancel()
        close()
    }

    private func close() {
        guard let reader = current.take()?.reader else { return }
        switch reader {
        case .replicas(let read, _): read.end()
        case .fragments(let read): read.end()
        }
        // It may be the caller, and its parts refer to it without owning it.
        loop.eventLoop.assumeIsolated().execute { withExtendedLifetime(reader) {} }
    }

    /// A device in this process replies within the call that asks it, so this is a loop and not a recursion.
    private func advance() {
        guard !isAdvancing else { return }
        isAdvancing = true
        defer { isAdvancing = false }
        while onEnd != nil, !isPaused, !isOpening, transfer == nil {
            var (index, start) = (0, Int64(0))
            while index < links.extents.count, start + links.extents[index].size <= rest.lowerBound {
                start += links.extents[index].size
                index += 1
            }
            guard !rest.isEmpty, index < links.extents.count else {
                // Its caller may pull the next range at once.
                finish(rest.isEmpty)
                continue
            }
            guard let current, current.index == index else {
                isOpening = true
                open(index) { [unowned self] failure in
                    if failure == nil { endOpening(isOpen: true) } else { followMove() }
                }
                continue
            }
            let end = min(rest.upperBound, start + links.extents[index].size)
            let range = rest.lowerBound - start..<end - start
            rest = end..<rest.upperBound
            send(range, of: current.reader)
        }
    }

    private func endOpening(isOpen: Bool) {
        isOpening = false
        if isOpen { advance() } else { finish(false) }
    }

    /// A move frees the links that a running download has yet to open. It then goes on with the record's new form.
    private func followMove() {
        close()
        let read = ObjectRead(loop, target: target, wanted: .body) { [unowned self] outcome in
            guard case .found(let moved) = outcome, hasSameBytes(moved), case .replicas(let read, _)? = current?.reader
            else { return endOpening(isOpen: false) }
            let apart = bodyApart(from: moved)
            let whole = apart ?? SharedBody([.init(hash: target.hash, size: moved.bodyLength, origin: 0, layout: nil)])
            guard whole.size == body.size else { return endOpening(isOpen: false) }
            (record, links) = (moved, whole)
            if apart == nil { current = (0, .replicas(read, moved)) } else { close() }
            endOpening(isOpen: true)
        }
        current = (-1, .replicas(read, nil))
        read.start()
    }

    /// Whether it is a later form of the record. The headers have the key of an encrypted body, and the ETag does not.
    private func hasSameBytes(_ other: ObjectReply) -> Bool {
        guard other.dataTimestamp > record.dataTimestamp, let old = try? ObjectHead(decoding: record.head),
            let new = try? ObjectHead(decoding: other.head)
        else { return false }
        return new.etag == old.etag && new.headers == old.headers
    }

    /// `nil` if the record holds its bytes itself.
    private func bodyApart(from record: ObjectReply) -> SharedBody? {
        guard target.fragments != nil, let coded = FragmentedBody(of: record) else { return SharedBody(of: record) }
        let hash = coded.hash(of: target.hash)
        return SharedBody([.init(hash: hash, size: coded.size, origin: coded.id, layout: coded.layout)])
    }

    private func send(_ range: Range<Int64>, of reader: Reader) {
        let onChunk: (ByteBuffer) -> Void = { [unowned self] in self.onChunk?($0) }
        let onEnd: (Bool) -> Void = { [unowned self] isWhole in
            transfer = nil
            if isWhole { advance() } else { finish(false) }
        }
        switch reader {
        case .fragments(let read): transfer = read.pull(range, onChunk: onChunk, onEnd: onEnd)
        case .replicas(_, nil): return finish(false)
        case .replicas(let read, let reply?):
            if let bytes = reply.body {
                let slice = bytes.getSlice(at: bytes.readerIndex + Int(range.lowerBound), length: range.count)
                return slice.map(onChunk) ?? finish(false)
            }
            transfer = read.pull(range, of: reply, outlet: outlet, onChunk: onChunk, onEnd: onEnd)
        }
        transfer?.resume()
    }

    private func finish(_ isWhole: Bool) {
        let onEnd = onEnd
        cancel()
        onEnd?(isWhole)
    }
}
