import Daemon
import Hypervisor
import Logging
import PlatformKit
import ServiceAPI
import Synchronization

/// Takes a host's guests off the network while their servers may be restarted elsewhere, so that no two copies answer.
///
/// The store fences their disks. Their memory is untouched, so a guest that turns out to belong here simply goes on.
final class Isolation: Sendable {
    /// Well below the time after which the other nodes declare a host lost.
    private static let heartbeatTimeout = Duration.seconds(10).microseconds
    /// A process that has stood still for so long may have been declared lost without noticing.
    private static let maxStall = Duration.seconds(15).microseconds

    private struct State {
        /// When the last heartbeat that has succeeded was begun.
        var heartbeat: Int64
        var lastPass: Int64
        /// When the host last had a reason to believe that it may have been declared lost.
        var doubtedAt: Int64
        /// The guests that are off the network. `nil` at first: an earlier process may have left any of them so.
        var isolated: Set<String>?
        /// Those of them whose links are all known to be down.
        var finished: Set<String> = []
        /// The guests whose servers are never restarted elsewhere.
        var exempt: Set<String> = []
    }

    private let driver: any HypervisorDriver
    private let cluster: any ClusterView
    private let world: World
    private let logger: Logger
    private let state: Mutex<State>
    /// Held while links change.
    private let links = Mutex(())

    init(driver: any HypervisorDriver, cluster: any ClusterView, world: World, logger: Logger) {
        self.driver = driver
        self.cluster = cluster
        self.world = world
        self.logger = logger
        let now = Self.time(world)
        state = Mutex(State(heartbeat: now - 1, lastPass: now, doubtedAt: now))
    }

    private static func time(_ world: World) -> Int64 { Int64(world.monotonic.nanoseconds / 1000) }

    /// Whether guests are waiting for `reconnect`.
    var isActive: Bool { state.withLock { $0.isolated?.isEmpty != true } }

    /// Runs a heartbeat, after which the host no longer counts as lost.
    func noting(heartbeat: () throws -> Void) rethrows {
        let began = Self.time(world)
        try heartbeat()
        state.withLock { $0.heartbeat = began }
    }

    /// To be called every second. It never waits for the database.
    func isolateIfCutOff() throws {
        let now = Self.time(world)
        let (silence, stall) = state.withLock { (now - $0.heartbeat, now - exchange(&$0.lastPass, with: now)) }
        guard cluster.canDeclareHostsLost, silence >= Self.heartbeatTimeout,
            stall >= Self.maxStall || cluster.isCutOff()
        else { return }
        try links.withLock { _ in
            let spared = state.withLock { state in
                state.doubtedAt = Self.time(world)
                return state.exempt.union(state.finished)
            }
            var failure: (any Error)?
            for guest in try driver.guests().keys.sorted() where !spared.contains(guest) {
                logger.warning("The host is cut off; taking a guest off the network", metadata: ["server": "\(guest)"])
                // First, because some of its links can be down after a failure.
                state.withLock { _ = $0.isolated?.insert(guest) }
                do { try driver.setLinks(of: guest, isUp: false) } catch {
                    failure = error
                    continue
                }
                state.withLock { _ = $0.finished.insert(guest) }
            }
            if let failure { throw failure }
        }
    }

    /// Reads the host's servers, and reconnects the guests that still belong here.
    func reconnect(after read: (_ mustBeCurrent: Bool) throws -> [GuestSummary]) throws -> [GuestSummary] {
        let (heartbeat, wasActive) = (state.withLock { $0.heartbeat }, isActive)
        let servers = try read(wasActive)
        state.withLock { $0.exempt = Set(servers.filter { !$0.restartsElsewhere }.map(\.id)) }
        try links.withLock { _ in
            // Until a heartbeat has withdrawn the verdict, an evacuation can still begin.
            guard wasActive, state.withLock({ heartbeat >= $0.doubtedAt }) else { return }
            let present = Set(try driver.guests().keys)
            var isolated = state.withLock { $0.isolated ?? present }.intersection(present)
            state.withLock { $0.finished = [] }
            for server in servers where server.isHere && !server.isBeingEvacuated && isolated.contains(server.id) {
                try driver.setLinks(of: server.id, isUp: true)
                isolated.remove(server.id)
            }
            state.withLock { $0.isolated = isolated }
        }
        return servers
    }
}
