package import NIOCore
package import StorageWire

/// Pulls a range of a large body piece by piece, a window ahead of who takes it, from one source after another until all has come.
///
/// Without I/O of its own: `request` asks the present source, `switchSource` finds another one. Bound to its event loop.
package final class BodyTransfer: BodyStream {
    /// Bytes asked for at once: a multiple of the blocks that checksums cover.
    private let piece: Int64
    private var next: Int64
    private var received: Int64
    private let end: Int64
    private var window: Int64
    private var growth: Growth?
    private var meter = DeliveryMeter()
    private let request: (ReadBody) -> Void
    private let switchSource: () -> Bool
    private var onChunk: ((ByteBuffer) -> Void)?
    private var onEnd: ((Bool) -> Void)?
    private var isPaused = false
    private var isWaitingForSource = false
    private var isRequesting = false

    private struct Growth {
        let window: DownloadWindow
        let now: () -> NIODeadline
        let distance: () -> NodeDistance
    }

    package init(
        range: Range<Int64>, window: Int, piece: Int = 512 << 10, request: @escaping (ReadBody) -> Void,
        switchSource: @escaping () -> Bool, onChunk: @escaping (ByteBuffer) -> Void, onEnd: @escaping (Bool) -> Void
    ) {
        next = range.lowerBound
        received = range.lowerBound
        end = range.upperBound
        self.window = Int64(window)
        self.piece = Int64(piece)
        self.request = request
        self.switchSource = switchSource
        self.onChunk = onChunk
        self.onEnd = onEnd
    }

    /// Lets the window grow while the source is far, or its delay limits the rate. Call it before `resume`.
    ///
    /// - Parameter distance: of the current source.
    func growWindow(
        on loop: ReplicaLoop, maxPieces: Int = DownloadWindow.maxPieces, distance: @escaping () -> NodeDistance
    ) {
        let growing = DownloadWindow(
            Int(window), limit: maxPieces * Int(piece), budget: loop.windowBudget,
            reserve: loop.limits.farWindowMemory / 2)
        growWindow(growing, now: { [eventLoop = loop.eventLoop] in eventLoop.now }, distance: distance)
    }

    func growWindow(
        _ window: DownloadWindow, now: @escaping () -> NIODeadline, distance: @escaping () -> NodeDistance
    ) {
        growth = Growth(window: window, now: now, distance: distance)
    }

    /// Whoever has the beginning of a body has the whole.
    package func open(then ready: @escaping (Bool) -> Void) { ready(true) }

    package func resume() {
        isPaused = false
        requestMore()
    }

    package func pause() { isPaused = true }

    package func cancel() {
        onChunk = nil
        onEnd = nil
        growth = nil
    }

    package func received(_ bytes: ByteBuffer) { advance(by: bytes.readableBytes, bytes) }

    /// - Parameter bytes: `nil` if the source has sent them to the client itself.
    func advance(by count: Int, _ bytes: ByteBuffer? = nil) {
        guard onEnd != nil, !isWaitingForSource else { return }
        received += Int64(count)
        if let growth {
            let now = growth.now()
            meter.noteArrival(upTo: received, now: now)
            let measured = meter.wantedWindow
            window = Int64(growth.window.advance(by: count, from: growth.distance(), measured: measured, now: now))
        }
        if let bytes { onChunk?(bytes) }
        if received >= end { finish(true) } else { requestMore() }
    }

    package func sourceFailed() {
        guard onEnd != nil else { return }
        isWaitingForSource = true
        if !switchSource() { finish(false) }
    }

    package func sourceReady() {
        guard onEnd != nil, isWaitingForSource else { return }
        isWaitingForSource = false
        next = received
        meter = DeliveryMeter()
        requestMore()
    }

    /// A source in this process answers within `request`: the loop is here and not in a recursion.
    private func requestMore() {
        guard !isRequesting else { return }
        isRequesting = true
        while onEnd != nil, !isPaused, !isWaitingForSource, next < end, next - received < window {
            // Pieces end on multiples of their size, so that each block is read and verified once.
            let length = min(end, (next / piece + 1) * piece) - next
            let offset = next
            next += length
            if let growth { meter.noteRequest(upTo: next, now: growth.now()) }
            request(ReadBody(offset: offset, length: Int(length)))
        }
        isRequesting = false
    }

    private func finish(_ whole: Bool) {
        let onEnd = onEnd
        cancel()
        onEnd?(whole)
    }
}
