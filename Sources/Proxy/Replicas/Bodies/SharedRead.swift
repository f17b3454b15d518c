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
    private var current: (index: Int, reader: Reader)?
    private var rest: Range<Int64> = 0..<0
    private var outlet: (any CachedBytesOutlet)?
    private var onChunk: ((ByteBuffer) -> Void)?
    private var onEnd: ((Bool) -> Void)?
    private var transfer: (any BodyStream)?
    private var isPaused = true
    private var isOpening = false
    private var isAdvancing = false

    init(_ loop: ReplicaLoop, target: ObjectTarget, body: SharedBody) {
        self.loop = loop
        self.target = target
        self.body = body
    }

    /// Opens a link, without reading its data. `completion` gets `nil` on success.
    func open(_ index: Int, completion: @escaping (StorageFailure?) -> Void) {
        close()
        let extent = body.extents[index]
        let link = target.link(extent.hash, in: body.policy ?? target.policy)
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
            while index < body.extents.count, start + body.extents[index].size <= rest.lowerBound {
                start += body.extents[index].size
                index += 1
            }
            guard !rest.isEmpty, index < body.extents.count else {
                // Its caller may pull the next range at once.
                finish(rest.isEmpty)
                continue
            }
            guard let current, current.index == index else {
                isOpening = true
                open(index) { [unowned self] failure in
                    isOpening = false
                    if failure == nil { advance() } else { finish(false) }
                }
                continue
            }
            let end = min(rest.upperBound, start + body.extents[index].size)
            let range = rest.lowerBound - start..<end - start
            rest = end..<rest.upperBound
            send(range, of: current.reader)
        }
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
