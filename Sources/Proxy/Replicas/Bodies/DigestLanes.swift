internal import CDigest
package import Daemon
import Glibc
package import NIOCore
import Synchronization

/// Hashes the bodies of concurrent uploads together. One core hashes eight in one and a half times the time of one.
///
/// A body gets a worker of its own while fewer than `maxWorkers` hash; after that it joins one of them. While many
/// uploads run, a worker may wait a moment for more of them, because their disks take longer than that anyway.
package final class DigestLanes: Sendable {
    private struct State {
        var waiting: [StreamDigest] = []
        var workers = 0
        /// Bodies that are being received.
        var open = 0
    }

    let workers: WorkerPool
    private let maxWorkers: Int
    private let state = Mutex(State())

    /// Bytes of each body between two looks for bodies that wait.
    private static let sliceLength = 64 << 10
    /// Slices after which other work, and bodies that found no lane, get their turn.
    private static let slicesPerTurn = 16

    /// Microseconds between two looks for company.
    private static let lookInterval: UInt32 = 1000
    /// With so many pieces, an upload's window is almost used up.
    private static let urgentPieces = 3

    /// Whether SHA-256 is computed here too, and not as the bytes arrive.
    let takesSHA256: Bool
    private let maxLooks: Int

    /// - Parameter patience: how long a worker may wait for more bodies.
    package init(_ workers: WorkerPool, maxWorkers: Int = 1, patience: TimeAmount = .zero, takesSHA256: Bool? = nil) {
        self.takesSHA256 = takesSHA256 ?? (sha256_lanes_pay() != 0)
        maxLooks = Int(patience.nanoseconds / 1000) / Int(Self.lookInterval)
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
        guard getsWorker else { return }
        workers.submit { [self] _ in
            awaitCompany(for: stream)
            hash([stream])
        }
    }

    var openBodies: Int { state.withLock { $0.open } }

    func noteOpen(_ change: Int) { state.withLock { $0.open += change } }

    private func awaitCompany(for stream: StreamDigest) {
        for _ in 0..<maxLooks {
            let (waiting, open) = state.withLock { ($0.waiting, $0.open) }
            guard 1 + waiting.count < min(MD5_STREAMS, open / 2 / maxWorkers),
                ([stream] + waiting).allSatisfy({ $0.waitingPieces < Self.urgentPieces })
            else { return }
            usleep(Self.lookInterval)
        }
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
