import Access
import ClusterMap
import Daemon
package import Logging
import NIOConcurrencyHelpers
package import NIOCore
package import StorageWire

extension Surroundings {
    /// The machine's own.
    package static func system(
        group: any EventLoopGroup, credentials: WireCredentials, logger: Logger
    ) -> Surroundings {
        let random = Randomness(number: { UInt64.random(in: .min ... .max) }, bytes: { try RandomBytes.make($0) })
        return Surroundings(
            group: group, clock: .system, uptime: .system, storage: SystemMapStorage(), threads: SystemThreads(),
            random: random, logger: logger
        ) { host, port, encryption in
            RemoteNode(
                host: host, port: port, group: group, credentials: credentials, encryption: encryption, logger: logger)
        }
    }
}

extension RemoteNode: PeerLink {}

private struct SystemThreads: Threads {
    func makeWorker(waitsForPeers: Bool) -> WorkerPool { WorkerPool(threads: 1, idleSeconds: nil) }
    func makeSignal() -> any Signal { SystemSignal() }
}

private final class SystemSignal: Signal, @unchecked Sendable {
    // Unchecked: the lock guards `posts`. Its value is whether there are any.
    private let lock = ConditionLock(value: false)
    private var posts = 0

    func post() {
        lock.lock()
        posts += 1
        lock.unlock(withValue: true)
    }

    func wait(seconds: Double) -> Bool {
        guard lock.lock(whenValue: true, timeoutSeconds: seconds) else { return false }
        posts -= 1
        lock.unlock(withValue: posts > 0)
        return true
    }
}
