package import ClusterMap
package import Daemon
package import Logging
package import NIOCore
package import StorageWire

/// The clocks, disk, network, threads and randomness of a member: the machine's (`system`) or a simulation's.
package struct Surroundings: Sendable {
    /// `node` is the id that the peer must have; `nil` accepts any. For `peers`, see `WireLimits.links(amongPeers:)`.
    package typealias Connect =
        @Sendable (_ host: String, _ port: Int, _ node: String?, LinkEncryption, _ peers: Int?) -> any PeerLink

    let group: any EventLoopGroup
    let clock: WallClock
    let uptime: MonotonicClock
    let storage: any MapStorage
    let threads: any Threads
    let random: Randomness
    let logger: Logger
    let connect: Connect
    /// A simulation lowers it, to send its small maps in parts.
    package var inlineMapBytes = DecidedMap.maximumInline
    /// Blocks until a host name is resolved, which can take longer than a request may.
    var awaitName: @Sendable (String) -> Void = { _ in }
    /// `nil` where the map's file never comes from a copy.
    var voteHold: VoteHold?

    package init(
        group: any EventLoopGroup, clock: WallClock, uptime: MonotonicClock, storage: any MapStorage,
        threads: any Threads, random: Randomness, logger: Logger, connect: @escaping Connect
    ) {
        self.group = group
        self.clock = clock
        self.uptime = uptime
        self.storage = storage
        self.threads = threads
        self.random = random
        self.logger = logger
        self.connect = connect
    }
}

/// The connections to another node.
package protocol PeerLink: StorageNode {
    /// The id of the node that responds at this one's address instead, if any.
    var otherNode: String? { get }
    /// Changes the encryption without failing a call.
    func use(_ encryption: LinkEncryption)
    /// Breaks the connections; running and later calls fail.
    func close() -> EventLoopFuture<Void>
}

/// Makes the threads of a member, and what they wait on.
package protocol Threads: Sendable {
    /// A pool of one thread. Its work may wait on a `Signal` only with `waitsForPeers`.
    func makeWorker(waitsForPeers: Bool) -> WorkerPool
    func makeSignal() -> any Signal
}

/// A counting semaphore with a timeout, for one waiting thread.
package protocol Signal: Sendable {
    func post()
    /// Takes one post, or returns false after `seconds`. Throws if a simulated process is killed meanwhile.
    func wait(seconds: Double) throws -> Bool
}

/// Random numbers for delays and the choice of peers, and random bytes for ids and nonces.
package struct Randomness: RandomNumberGenerator, Sendable {
    private let number: @Sendable () -> UInt64
    let bytes: @Sendable (_ count: Int) throws -> [UInt8]

    package init(number: @escaping @Sendable () -> UInt64, bytes: @escaping @Sendable (Int) throws -> [UInt8]) {
        self.number = number
        self.bytes = bytes
    }

    package func next() -> UInt64 { number() }
}

/// The checks of a map change that need the node's disks or its proxy. They throw `MapRefusal`.
package struct ChangeChecks: Sendable {
    /// Checks the directory of a new device of this node.
    let folder: @Sendable (String) throws -> Void
    /// Checks changed settings, and the map that they result in.
    let settings: @Sendable ([String: String], ClusterMap) throws -> Void

    package init(
        folder: @escaping @Sendable (String) throws -> Void,
        settings: @escaping @Sendable ([String: String], ClusterMap) throws -> Void
    ) {
        self.folder = folder
        self.settings = settings
    }
}
