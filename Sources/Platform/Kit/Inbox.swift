import Daemon
package import NIOCore
internal import Synchronization

/// Bytes on their way from an event loop to a thread that waits for them. What is in memory has a limit: the source is to pause then.
package final class Inbox: Sendable {
    private enum End {
        case whole
        case broken(Fault)
    }

    private struct State {
        var chunks = CircularBuffer<ByteBuffer>()
        var bytes = 0
        var isPaused: Bool
        var isWaiting = false
        var end: End?
    }

    private let state: Mutex<State>
    private let news = Semaphore()
    private let resume: @Sendable () -> Void

    private static let (most, least) = (2 << 20, 512 << 10)
    /// Smaller chunks are put together: each costs more than its bytes.
    private static let block = 64 << 10

    /// - Parameters:
    ///   - isPaused: whether the source waits until somebody wants something.
    ///   - resume: has the source go on. Called by the thread that takes.
    package init(isPaused: Bool = false, resume: @escaping @Sendable () -> Void) {
        state = Mutex(State(isPaused: isPaused))
        self.resume = resume
    }

    // MARK: On the event loop

    /// - Returns: whether the source has to pause.
    package func push(_ chunk: ByteBuffer) -> Bool {
        guard chunk.readableBytes > 0 else { return false }
        let (isFull, isAwaited) = state.withLock { state in
            // Only its length is looked at: who held on to it would have it copied.
            let last = state.chunks.last?.readableBytes ?? Self.block
            if last + chunk.readableBytes <= Self.block {
                state.chunks[state.chunks.index(before: state.chunks.endIndex)].writeImmutableBuffer(chunk)
            } else {
                state.chunks.append(chunk)
            }
            state.bytes += chunk.readableBytes
            let isFull = state.bytes >= Self.most && !state.isPaused
            if isFull { state.isPaused = true }
            defer { state.isWaiting = false }
            return (isFull, state.isWaiting)
        }
        if isAwaited { news.post() }
        return isFull
    }

    /// - Parameter fault: why the bytes are not whole. Only the first end counts.
    package func end(_ fault: Fault? = nil) {
        let isAwaited = state.withLock { state in
            if state.end == nil { state.end = fault.map { .broken($0) } ?? .whole }
            defer { state.isWaiting = false }
            return state.isWaiting
        }
        if isAwaited { news.post() }
    }

    // MARK: On the other thread

    /// The next bytes, `nil` behind the last. Blocks. Throws when they are not whole.
    package func next() throws -> ByteBuffer? {
        while true {
            let (chunk, end, isDue) = state.withLock { state in
                let chunk = state.chunks.popFirst()
                state.bytes -= chunk?.readableBytes ?? 0
                let isDue = state.isPaused && state.bytes <= Self.least
                if isDue { state.isPaused = false }
                if chunk == nil, state.end == nil { state.isWaiting = true }
                return (chunk, state.end, isDue)
            }
            if case .broken(let fault)? = end { throw fault }
            if isDue, end == nil { resume() }
            if chunk != nil || end != nil { return chunk }
            news.wait()
        }
    }
}
