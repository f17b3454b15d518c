import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// Reads an erasure-coded body. It keeps `scheme.data` different fragments open, the data fragments unless they are far, and
/// opens another one whenever one fails. Bound to its event loop.
package final class FragmentRead: DeadlineQueue.Entry {
    private enum State: Equatable { case opening, open, failed }

    /// A device that was asked for its fragment.
    private struct Source {
        var state = State.opening
        /// Reads without a reply, oldest first.
        var pending = CircularBuffer<(stripe: StripeRead, number: Int)>()
    }

    /// A requested range within one stripe.
    private struct Request {
        var range: Range<Int64>
        var read: StripeRead?
    }

    private let loop: ReplicaLoop
    private let placement: FragmentPlacement
    private let layout: StripeLayout
    private let size: Int64
    private let space: UInt8
    private let hash: PathHash
    /// The primaries, and once those are used up, all devices that may hold a fragment.
    private var devices: [UInt16]
    private var hasAllDevices = false
    /// One for each of the first `devices`.
    private var sources: [Source] = []
    /// For each fragment index, the source that has it open.
    private var sourceOfFragment: [Int?]
    /// Sources that are slow to open, and for which others are asked.
    private var slowSources = 0
    private var fanOut: FanOut?
    private var onOpen: ((StorageFailure?) -> Void)?
    private var transfer: BodyTransfer?
    private var requests = CircularBuffer<Request>()
    private var lastTransform: FragmentTransform?
    private var isAdvancing = false
    private var hasNews = false
    private var hasProgressed = false
    private var hasLeftSlowSource = false

    private static let maximumSources = 1024

    /// Whether a device reported the fragments as deleted: the object has been replaced.
    private(set) var sawDeletion = false

    init(_ loop: ReplicaLoop, target: ObjectTarget, placement: FragmentPlacement, body: FragmentedBody) {
        self.loop = loop
        self.placement = placement
        size = body.size
        layout = body.layout
        space = Fragment.space(of: target.policy)
        hash = body.hash(of: target.hash)
        // Decoding costs more than a round trip within the site, and less than one to another.
        devices = loop.cluster.nearestFirst(placement.primaries(of: hash), floor: .sameSite)
        sourceOfFragment = Array(repeating: nil, count: layout.scheme.fragments)
    }

    var extent: SharedBody.Extent { SharedBody.Extent(hash: hash, size: size, origin: hash.low, layout: layout) }

    /// Opens enough fragments, without reading their data. `completion` gets `nil` on success.
    func open(completion: @escaping (StorageFailure?) -> Void) {
        onOpen = completion
        fanOut = FanOut(loop) { [unowned self] reply, source in receive(reply, from: source) }
        advance()
    }

    /// Starts a transfer of a range, which replaces any earlier one.
    func pull(
        _ range: Range<Int64>, onChunk: @escaping (ByteBuffer) -> Void, onEnd: @escaping (Bool) -> Void
    ) -> BodyTransfer {
        requests.removeAll()
        let transfer = BodyTransfer(
            range: range, window: max(loop.limits.downloadWindow, 2 * layout.stripe), piece: layout.stripe,
            request: { [unowned self] piece in
                requests.append(Request(range: piece.offset..<piece.offset + Int64(piece.length)))
                advance()
            }, switchSource: { false }, onChunk: onChunk, onEnd: onEnd)
        // When one source fails, the others are asked for every outstanding stripe a second time.
        transfer.growWindow(on: loop, maxPieces: DownloadWindow.maxPieces / 2) { [unowned self] in farthestSource }
        self.transfer = transfer
        return transfer
    }

    private var farthestSource: NodeDistance {
        sourceOfFragment.reduce(.sameProcess) { farthest, source in
            source.map { max(farthest, loop.cluster.distance(of: devices[$0])) } ?? farthest
        }
    }

    func end() {
        onOpen = nil
        loop.unwatch(self)
        transfer?.cancel()
        transfer = nil
        requests.removeAll()
        fanOut?.end()
        fanOut = nil
    }

    package override func expired() {
        slowSources = sources.count { $0.state == .opening }
        advance()
    }

    private func receive(_ reply: StorageReply, from source: Int) {
        switch (sources[source].state, reply) {
        case (.opening, .object(let fragment)):
            guard let index = Fragment.index(dataTimestamp: fragment.dataTimestamp, in: layout.scheme),
                sourceOfFragment[index] == nil, fragment.bodyLength == layout.fragmentLength(ofBody: size)
            else { return drop(source) }
            sources[source].state = .open
            sourceOfFragment[index] = source
        case (.open, .body(let bytes)):
            guard let (stripe, number) = sources[source].pending.popFirst(), stripe.receive(bytes, for: number) else {
                return drop(source)
            }
            if shouldLeave(source) {
                hasLeftSlowSource = true
                // It is opened again if the others are too few.
                hasProgressed = true
                return drop(source)
            }
        case (_, .tombstone):
            sawDeletion = true
            return drop(source)
        default: return drop(source)
        }
        advance()
    }

    /// Whether its disk has turned slow, and one that has not been asked is not. That is tried once at most.
    private func shouldLeave(_ source: Int) -> Bool {
        !hasLeftSlowSource && loop.cluster.isSlow(devices[source])
            && !devices.dropFirst(sources.count).allSatisfy(loop.cluster.isSlow)
    }

    /// Gives up a source. Incomplete stripes are read again from the others.
    private func drop(_ source: Int) {
        sources[source] = Source(state: .failed)
        fanOut?.end(index: source)
        if let index = sourceOfFragment.firstIndex(of: source) {
            sourceOfFragment[index] = nil
            for place in requests.indices where requests[place].read?.isComplete == false { requests[place].read = nil }
        }
        advance()
    }

    /// A device in this process replies within the call that asks it, so this is a loop and not a recursion.
    private func advance() {
        hasNews = true
        guard !isAdvancing else { return }
        isAdvancing = true
        while hasNews, fanOut != nil {
            hasNews = false
            if step() { hasNews = true }
        }
        isAdvancing = false
    }

    /// Does the next thing that is possible. Returns `false` if there is none.
    private func step() -> Bool {
        let open = sources.count { $0.state == .open }
        guard open >= layout.scheme.data else { return openAnother(besides: open) }
        if let onOpen {
            self.onOpen = nil
            loop.unwatch(self)
            onOpen(nil)
        } else if let place = requests.firstIndex(where: { $0.read == nil }) {
            start(place)
        } else if let read = requests.first?.read, read.isComplete {
            requests.removeFirst()
            hasProgressed = true
            let transfer = transfer
            for bytes in read.assemble() { transfer?.received(bytes) }
        } else {
            return false
        }
        return true
    }

    private func openAnother(besides open: Int) -> Bool {
        let opening = sources.count { $0.state == .opening }
        guard open + max(0, opening - slowSources) < layout.scheme.data else { return false }
        if sources.count == devices.count, !hasAllDevices {
            devices += placement.holders(of: hash).dropFirst(devices.count)
            hasAllDevices = true
        }
        if sources.count == devices.count, hasProgressed, devices.count < Self.maximumSources {
            // In a long download, devices that failed earlier may be back.
            hasProgressed = false
            let busy = Set(sources.indices.filter { sources[$0].state != .failed }.map { devices[$0] })
            devices += placement.holders(of: hash).filter { !busy.contains($0) }
        }
        guard sources.count < devices.count else {
            if open + opening < layout.scheme.data { fail(open: open) }
            return false
        }
        let address = ObjectAddress(device: devices[sources.count], policy: space, hash: hash)
        sources.append(Source())
        loop.watch(self, for: loop.objectTimes.patience)
        fanOut?.ask(
            .readObject(ReadObject(address: address, wanted: .body, isOwn: true)), device: address.device,
            index: sources.count - 1, timeout: loop.limits.readTimeout)
        return true
    }

    private func start(_ place: CircularBuffer<Request>.Index) {
        let available = sourceOfFragment.indices.filter { sourceOfFragment[$0] != nil }
        let slices = layout.slices(of: requests[place].range, inBody: size)
        guard
            let stripe = StripeRead(slices, scheme: layout.scheme, available: available, lastTransform: &lastTransform)
        else { return fail(open: available.count) }
        requests[place].read = stripe
        for (number, read) in stripe.reads.enumerated() {
            guard let source = sourceOfFragment[read.fragment] else { return }
            sources[source].pending.append((stripe, number))
            let message = ReadBody(offset: read.range.lowerBound, length: read.range.count)
            fanOut?.follow(.readBody(message), index: source, timeout: loop.limits.readTimeout)
        }
    }

    private func fail(open: Int) {
        requests.removeAll()
        guard let onOpen else { return transfer?.sourceFailed() ?? () }
        end()
        onOpen(StorageFailure(.unreachable, "\(layout.scheme.data) fragments are needed, and \(open) can be read"))
    }
}
