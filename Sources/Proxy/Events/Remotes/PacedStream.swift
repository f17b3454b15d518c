import NIOCore

/// Spaces out the bytes that a node sends to one remote. No I/O; bound to its event loop.
final class TransferPace {
    private var busyUntil = NIODeadline.distantPast

    /// A late timer may catch up by this much.
    private static let burst = TimeAmount.milliseconds(50)

    /// Returns when so many bytes may go. Senders get their turns in order.
    func reserve(_ bytes: Int, rate: Int, now: NIODeadline) -> NIODeadline {
        busyUntil = max(busyUntil, now - Self.burst) + .nanoseconds(Int64(bytes) * 1_000_000_000 / Int64(rate))
        return busyUntil
    }
}

/// Passes a body on at a limited rate. Its source is paused while bytes wait. Bound to its event loop.
final class PacedStream: BodyStream {
    private let eventLoop: any EventLoop
    private let reserve: (_ bytes: Int) -> NIODeadline
    private let rate: Int
    private(set) var source: (any BodyStream)?
    private var onChunk: ((ByteBuffer) -> Void)?
    private var onEnd: ((Bool) -> Void)?
    private var waiting = CircularBuffer<ByteBuffer>()
    private var timer: Scheduled<Void>?
    private var isPaused = true
    private var hasEnded = false

    /// Small enough that no connection is idle for long.
    private var sliceSize: Int { min(rate / 20, 1 << 20) }

    /// - Parameters:
    ///   - rate: in bytes a second, at least 64 KiB.
    ///   - reserve: returns when so many bytes may go.
    init(
        _ open: RemoteBucket.StreamOpener, rate: Int, on eventLoop: any EventLoop,
        onChunk: @escaping (ByteBuffer) -> Void, onEnd: @escaping (Bool) -> Void,
        reserve: @escaping (_ bytes: Int) -> NIODeadline
    ) {
        self.eventLoop = eventLoop
        self.reserve = reserve
        self.rate = rate
        self.onChunk = onChunk
        self.onEnd = onEnd
        source = open({ [weak self] in self?.take($0) }, { [weak self] in self?.end(isWhole: $0) })
    }

    func open(then ready: @escaping (Bool) -> Void) { source?.open(then: ready) }

    func resume() {
        isPaused = false
        proceed()
    }

    func pause() { isPaused = true }

    func cancel() {
        onChunk = nil
        onEnd = nil
        timer?.cancel()
        source?.cancel()
    }

    private func take(_ chunk: ByteBuffer) {
        waiting.append(chunk)
        source?.pause()
        proceed()
    }

    private func end(isWhole: Bool) {
        hasEnded = true
        if isWhole { proceed() } else { onEnd.take()?(false) }
    }

    private func proceed() {
        guard !isPaused, timer == nil, onEnd != nil else { return }
        guard var chunk = waiting.popFirst() else {
            if hasEnded { onEnd.take()?(true) } else { source?.resume() }
            return
        }
        let slice = chunk.readSlice(length: min(chunk.readableBytes, sliceSize)) ?? chunk
        if chunk.readableBytes > 0 { waiting.prepend(chunk) }
        let due = reserve(slice.readableBytes)
        timer = eventLoop.assumeIsolated().scheduleTask(deadline: due) { [self] in
            timer = nil
            if onEnd != nil { onChunk?(slice) }
            proceed()
        }
    }
}
