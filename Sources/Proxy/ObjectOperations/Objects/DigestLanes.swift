internal import CDigest
package import Daemon
import NIOCore
import Synchronization

/// Hashes the bodies of concurrent uploads together. One core hashes eight in one and a half times the time of one.
///
/// A body gets a worker of its own while fewer than `maxWorkers` hash; after that it joins one of them. No body waits
/// for others to arrive.
package final class DigestLanes: Sendable {
    private struct State {
        var waiting: [StreamDigest] = []
        var workers = 0
    }

    let workers: WorkerPool
    private let maxWorkers: Int
    private let state = Mutex(State())

    /// Bytes of each body between two looks for bodies that wait.
    private static let sliceLength = 64 << 10
    /// Slices after which other work, and bodies that found no lane, get their turn.
    private static let slicesPerTurn = 16

    package init(_ workers: WorkerPool, maxWorkers: Int = 1) {
        self.workers = workers
        self.maxWorkers = max(1, maxWorkers)
    }

    /// Takes a body until all of its pieces are hashed.
    func schedule(_ stream: StreamDigest) {
        let getsWorker = state.withLock { state in
            guard state.workers < maxWorkers else {
                state.waiting.append(stream)
                return false
            }
            state.workers += 1
            return true
        }
        if getsWorker { workers.submit { [self] _ in hash([stream]) } }
    }

    private func hash(_ streams: [StreamDigest]) {
        var lanes = streams
        for _ in 0..<Self.slicesPerTurn {
            state.withLock { state in
                let count = min(state.waiting.count, MD5_STREAMS - lanes.count)
                lanes += state.waiting.prefix(count)
                state.waiting.removeFirst(count)
                if lanes.isEmpty { state.workers -= 1 }
            }
            guard !lanes.isEmpty else { return }
            let pieces = lanes.map(\.unhashed)
            let length = pieces.reduce(Self.sliceLength) { min($0, $1.readableBytes) }
            BodyDigest.update(lanes.compactMap(\.laneDigest), with: pieces, length: length)
            lanes = lanes.filter { $0.advance(by: length) }
        }
        let kept: [StreamDigest] = state.withLock { state in
            guard !state.waiting.isEmpty else { return lanes }
            state.waiting += lanes
            return []
        }
        workers.submit { [self] _ in hash(kept) }
    }
}
