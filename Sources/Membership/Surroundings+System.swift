import Access
package import ClusterMap
import Daemon
package import Logging
package import NIOCore
package import StorageWire

extension Surroundings {
    /// The machine's own.
    package static func system(
        group: any EventLoopGroup, credentials: WireCredentials, storage: any MapStorage = SystemMapStorage(),
        voteHold: VoteHold? = nil, logger: Logger
    ) -> Surroundings {
        let random = Randomness(number: { UInt64.random(in: .min ... .max) }, bytes: { try RandomBytes.make($0) })
        var surroundings = Surroundings(
            group: group, clock: .system, uptime: .system, storage: storage, threads: SystemThreads(),
            random: random, logger: logger
        ) { host, port, node, encryption, peers in
            RemoteNode(
                host: host, port: port, node: node, group: group, credentials: credentials, encryption: encryption,
                peers: peers, logger: logger)
        }
        surroundings.awaitName = { _ = NameCache.shared.addresses(of: $0) }
        surroundings.voteHold = voteHold
        return surroundings
    }
}

extension RemoteNode: PeerLink {}

private struct SystemThreads: Threads {
    func makeWorker(waitsForPeers: Bool) -> WorkerPool { WorkerPool(threads: 1, idleSeconds: nil) }
    func makeSignal() -> any Signal { SystemSignal() }
}

private final class SystemSignal: Signal, @unchecked Sendable {
    // Unchecked: only the one waiting thread touches `taken`.
    private let posts = Wakeup()
    private var taken: UInt64 = 0

    func post() { posts.change() }

    func wait(seconds: Double) -> Bool {
        posts.wait(after: taken, nanoseconds: UInt64(max(0, seconds) * 1e9))
        guard posts.changes > taken else { return false }
        taken += 1
        return true
    }
}
