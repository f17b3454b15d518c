import NIOCore
import StorageWire

/// Bounds the memory of fragment rebuilds, each of which holds a piece of every source.
///
/// An event loop gets 96 MiB for small rebuilds, and four large ones. The whole node gets twice as much, so a hung disk
/// cannot take more than half.
struct RebuildGates: Sendable {
    static let largeAtOnce = 4
    /// How many run at once of those whose sources have at most so many bytes together: 32 MiB of each class, so that
    /// small ones share their commits.
    private static let sizeClasses: [(bytes: Int64, atOnce: Int)] = [
        (256 << 10, 128), (512 << 10, 64), (2 << 20, 16), (.max, largeAtOnce),
    ]
    private static let loopsAtFullWidth = 2
    private static let maximumWaiting = 8192

    let eventLoop: any EventLoop
    /// One for each of `sizeClasses`.
    private let own: [TaskGate]
    /// The same for the node, unless it has too few loops to reach its limit.
    private let shared: (gates: [TaskGate], eventLoop: any EventLoop)?

    /// The gates for each of a node's event loops. The first one also keeps the node's count.
    static func make(for loops: [any EventLoop]) -> [RebuildGates] {
        let shared = loops.count > loopsAtFullWidth ? (gates(for: loopsAtFullWidth, on: loops[0]), loops[0]) : nil
        return loops.map { RebuildGates(on: $0, shared: shared) }
    }

    private init(on eventLoop: any EventLoop, shared: (gates: [TaskGate], eventLoop: any EventLoop)?) {
        self.eventLoop = eventLoop
        self.shared = shared
        own = Self.gates(for: 1, on: eventLoop)
    }

    /// Calls `rebuild` on this event loop when there is room for sources with so many bytes together.
    ///
    /// - Parameter rebuild: holds that room until its future ends.
    func run(bytes: Int64, _ rebuild: @escaping @Sendable () -> EventLoopFuture<FragmentLane.Work>) -> FragmentLane.Work
    {
        let size = Self.sizeClasses.count { $0.bytes < bytes }
        let outcome = own[size].run { () -> EventLoopFuture<FragmentLane.Work> in
            guard let shared else { return rebuild() }
            return shared.eventLoop.flatSubmit {
                let outcome = shared.gates[size].run { eventLoop.flatSubmit(rebuild) }
                return outcome ?? shared.eventLoop.makeSucceededFuture(Self.refusal(on: eventLoop))
            }.hop(to: eventLoop)
        }
        return outcome?.flatMap { $0 } ?? Self.refusal(on: eventLoop)
    }

    private static func gates(for loops: Int, on eventLoop: any EventLoop) -> [TaskGate] {
        sizeClasses.map { TaskGate(width: $0.atOnce * loops, maximumWaiting: maximumWaiting, on: eventLoop) }
    }

    private static func refusal(on eventLoop: any EventLoop) -> EventLoopFuture<ObjectFetch.Outcome> {
        eventLoop.makeSucceededFuture(.failed(StorageFailure(.busy, "too many fragments wait to be rebuilt")))
    }
}
