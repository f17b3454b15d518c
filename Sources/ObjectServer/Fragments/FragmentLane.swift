import NIOCore
import StorageWire

/// Limits the work on one device's fragments. Unchecked: bound to its event loop.
///
/// A rebuilt fragment gives up its place while it waits for its commit. Otherwise the sources would be idle during each
/// commit, and the device while the next fragments are read.
final class FragmentLane: @unchecked Sendable {
    typealias Work = EventLoopFuture<ObjectFetch.Outcome>

    /// The work on one fragment. Unchecked: bound to the lane's event loop.
    final class Turn: @unchecked Sendable {
        private let lane: FragmentLane
        private let released: EventLoopPromise<Void>
        fileprivate var waitingBytes: Int64 = 0

        fileprivate init(in lane: FragmentLane) {
            self.lane = lane
            released = lane.eventLoop.makePromise()
        }

        /// Gives up its places, unless too many fragments wait for their commits already.
        func awaitCommit(of length: Int64) {
            let bytes = max(length, FragmentLane.minCountedBytes)
            guard lane.waitingBytes + bytes <= FragmentLane.maxWaitingBytes else { return }
            lane.waitingBytes += bytes
            waitingBytes = bytes
            released.succeed(())
        }

        /// The task for a gate. It ends with the turn's last step or at `awaitCommit`, and gives that step's result.
        func task(for lastStep: Work) -> EventLoopFuture<Work> {
            lastStep.whenComplete { [released] _ in released.succeed(()) }
            return released.futureResult.map { lastStep }
        }
    }

    /// Small fragments that are rebuilt together share a commit, and a hard disk needs megabytes for each sync.
    private static let width = 128
    /// Two batches of the log: one that is being written, and the next.
    private static let maxWaitingBytes: Int64 = 8 << 20
    private static let minCountedBytes: Int64 = 32 << 10

    private let gate: TaskGate
    private let eventLoop: any EventLoop
    private var waitingBytes: Int64 = 0

    init(maximumWaiting: Int, on eventLoop: any EventLoop) {
        self.eventLoop = eventLoop
        gate = TaskGate(width: Self.width, maximumWaiting: maximumWaiting, on: eventLoop)
    }

    /// As `TaskGate.run`.
    func run(_ work: @escaping (Turn) -> Work) -> Work? {
        let task = gate.run { [self] () -> EventLoopFuture<Work> in
            let turn = Turn(in: self)
            let result = work(turn)
            result.whenComplete { [self] _ in waitingBytes -= turn.waitingBytes }
            return turn.task(for: result)
        }
        return task?.flatMap { $0 }
    }
}
