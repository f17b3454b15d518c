package import Daemon
import NIOCore
import Synchronization

/// Counts a node's small requests, and holds its large transfers back when `BulkPauses` says so.
package final class FairShares: Sendable {
    private let clock: WallClock
    private let smallReadBytes: Int
    private let shortUploadBytes: Int
    private let shortUploads = Atomic<Int>(0)
    private let reads = Atomic<Int>(0)
    private let writes = Atomic<Int>(0)
    private let pauses: Mutex<BulkPauses>

    /// Bytes that an upload gives to the disk at once, while small requests suffer.
    static let contendedJobBytes = 512 << 10
    private static let fewUploads = 8

    package init(clock: WallClock, limits: BulkPauses.Limits = BulkPauses.Limits()) {
        self.clock = clock
        smallReadBytes = limits.smallReadBytes
        shortUploadBytes = limits.shortUploadBytes
        pauses = Mutex(BulkPauses(limits))
    }

    var isContended: Bool { pauses.withLock { $0.isContended } }

    func noteSmallRead() { reads.add(1, ordering: .relaxed) }

    func noteSmallWrite() { writes.add(1, ordering: .relaxed) }

    /// Counts a read of a large body if it is small, and otherwise lets it wait for its turn.
    func admitRead(bytes: Int, isCounted: Bool = true, on eventLoop: any EventLoop, _ body: @escaping () -> Void) {
        guard bytes <= smallReadBytes else { return admit(bytes: bytes, on: eventLoop, body) }
        if isCounted { noteSmallRead() }
        body()
    }

    /// Counts an upload if it is short, and returns whether it is. Its owner then has to call `endShortUpload`.
    func beginUpload(length: Int64?) -> Bool {
        guard let length, length <= shortUploadBytes else { return false }
        shortUploads.add(1, ordering: .relaxed)
        return true
    }

    func endShortUpload() { shortUploads.subtract(1, ordering: .relaxed) }

    var exemptsShortUploads: Bool { shortUploads.load(ordering: .relaxed) <= Self.fewUploads }

    /// The time after which to ask again, or `nil` if so many bytes of a large transfer may move now.
    func delay(bytes: Int) -> TimeAmount? {
        let now = Int64(clamping: clock.ticks) * Int64(1_000_000 / WallClock.ticksPerSecond)
        let delay = pauses.withLock { pauses in
            let counts = SIMD2(Double(reads.load(ordering: .relaxed)), Double(writes.load(ordering: .relaxed)))
            return pauses.delay(bytes: bytes, now: now, counts: counts)
        }
        return delay.map { .microseconds(max($0, 100)) }
    }

    /// Calls `body` when so many bytes may move, at once if possible. On the event loop.
    func admit(bytes: Int, on eventLoop: any EventLoop, _ body: @escaping () -> Void) {
        guard let delay = delay(bytes: bytes) else { return body() }
        eventLoop.assumeIsolated().scheduleTask(in: delay) { [self] in admit(bytes: bytes, on: eventLoop, body) }
    }
}
