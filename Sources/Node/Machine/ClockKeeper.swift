package import Daemon
package import LocalNode
package import Logging
package import Membership
import NIOCore
package import StorageWire
import Synchronization

/// Feeds the node's clock a reading every second, and keeps what it believes on disk.
package final class ClockKeeper: Sendable {
    private let clock: NodeClock
    private let file: ClockFile
    private let logger: Logger
    private let wakeup = Wakeup()
    private let isStopping = Atomic(false)
    private let thread = Mutex<ServiceThread?>(nil)

    /// How many nodes are asked each second to vouch for a jump.
    private static let witnesses = 3
    /// How close a witness's time has to be, in seconds.
    private static let witnessTolerance: Int64 = 300

    package init(directory: ClusterDirectory, logger: Logger) throws {
        file = ClockFile(directory)
        clock = NodeClock(saved: try file.read())
        self.logger = logger
    }

    /// Skew loses nothing in the store, so it is corrected only before it would fail clients' signatures.
    package var forStore: WallClock { clock.clock(tolerance: .seconds(300)) }

    /// The services of all nodes compare heartbeats and leases, so they need one time.
    package var forServices: WallClock { clock.clock(tolerance: .seconds(5)) }

    /// Takes the first reading before it returns.
    ///
    /// - Parameter map: `nil` for a process that is no member of a cluster.
    package func start(map: MapService? = nil) throws {
        observe(map)
        let started = try ServiceThread(named: "clock") { [self] in run(map) }
        thread.withLock { $0 = started }
    }

    package func stop() {
        isStopping.store(true, ordering: .relaxed)
        wakeup.change()
        thread.withLock { $0.take() }?.join()
    }

    package func handle(confirms: Bool, call: ServerCall) {
        if confirms { confirm() }
        call.reply(.clock(clock.status))
    }

    package func register(on registry: MetricsRegistry) throws {
        try registry.gauge("ringfort_clock_jump_seconds", "A jump of the clock that is not believed yet; else 0") {
            [clock] in Double(clock.status.jump)
        }
    }

    private func confirm() {
        clock.confirm()
        wakeup.change()
    }

    private func observe(_ map: MapService?) {
        clock.observe(others: map?.peerClocks ?? [], members: (map?.peers.count ?? 0) + 1)
    }

    private func run(_ map: MapService?) {
        var saved = NodeClock.Status(believed: 0)
        var hasFailed = false
        while true {
            let seen = wakeup.changes
            let isLast = isStopping.load(ordering: .relaxed)
            observe(map)
            let status = clock.status
            let isNews = (status.jump == 0) != (saved.jump == 0)
            if isNews { log(status) }
            if isLast || isNews || abs(status.believed - saved.believed) >= ClockFile.intervalSeconds {
                saved = status
                do { try file.write(status) } catch {
                    if !hasFailed { logger.error("Failed to save the time", metadata: ["error": "\(error)"]) }
                    hasFailed = true
                }
            }
            if isLast { return }
            if status.jump != 0, let map { askWitnesses(map) }
            wakeup.wait(after: seen, nanoseconds: 1_000_000_000)
        }
    }

    /// A node that was off for days need not wait if another has kept the time meanwhile.
    private func askWitnesses(_ map: MapService) {
        for peer in map.peers.values.shuffled().prefix(Self.witnesses) {
            map.ask(peer.remote, .clock(confirms: false), on: map.eventLoop) { [self] reply in
                guard case .clock(let theirs) = reply, theirs.jump == 0 else { return }
                let own = clock.status
                if own.jump != 0, abs(own.believed + own.jump - theirs.believed) <= Self.witnessTolerance { confirm() }
            }
        }
    }

    private func log(_ status: NodeClock.Status) {
        guard status.jump != 0 else { return logger.notice("The clock is trusted again") }
        logger.warning(
            "The clock has jumped by more than a day; if it is right, run `ringfort clock confirm`",
            metadata: ["seconds": "\(status.jump)"])
    }
}
