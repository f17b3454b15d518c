import ClusterMap
import Daemon
import Diagnostics
import Glibc

/// Starts workers' passes on running nodes, and waits for them until a deadline.
struct PassRunner {
    /// A pass that has not ended yet.
    struct Pending {
        let node: MapNode
        let number: Int?
    }

    private static let (firstPause, maxPause) = (Duration.milliseconds(5), Duration.milliseconds(500))

    private let calls: CallClient
    private let isUpgradeFinished: Bool
    private let start = ContinuousClock.now
    /// In seconds.
    private let timeout: Double

    init(_ cluster: ClusterClient, data: String, timeout: Double) throws {
        calls = try CallClient(cluster.client, in: ClusterDirectory(data))
        isUpgradeFinished = try cluster.map().formats >= .release1Point1
        self.timeout = timeout
    }

    var isLate: Bool { start.duration(to: .now) / .seconds(1) >= timeout }

    /// Throws if a node refuses or does not respond.
    func start(_ worker: String, on nodes: [MapNode]) throws -> [Pending] {
        try nodes.map { Pending(node: $0, number: try ask($0, WorkerPass.Request(worker: worker)).number) }
    }

    /// Runs a pass that begins after this call on each node, and returns why some have failed. Throws as `start` does,
    /// and at the deadline.
    func run(_ worker: String, on nodes: [MapNode]) throws -> [String] {
        try start(worker, on: nodes).compactMap { pending in
            while true {
                let pass = try ask(pending.node, WorkerPass.Request(worker: worker, pass: pending.number))
                guard pass.state == .pending else {
                    return pass.reason.map { "\(worker) on \(pending.node.name): \($0)" }
                }
                guard !isLate else {
                    throw CommandError(
                        "\(worker) on \(pending.node.name): the pass has not ended in time, and continues")
                }
                pause()
            }
        }
    }

    /// Sleeps for a tenth of the time spent so far, so that a short wait ends promptly and a long one costs little.
    func pause() {
        let pause = min(max(start.duration(to: .now) / 10, Self.firstPause), Self.maxPause)
        usleep(useconds_t(pause / .microseconds(1)))
    }

    private func ask(_ node: MapNode, _ request: WorkerPass.Request) throws -> WorkerPass {
        let pass: WorkerPass
        do { pass = try calls.ask(any: [node], WorkerPass.call, request) } catch  where !isUpgradeFinished {
            throw CommandError("\(error). If \(node.name) still runs 1.0, upgrade it first")
        }
        guard pass.state != .refused else {
            throw CommandError("\(request.worker) on \(node.name): \(pass.reason ?? "refused")")
        }
        return pass
    }
}
