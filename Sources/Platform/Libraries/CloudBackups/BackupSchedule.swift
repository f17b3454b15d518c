import Daemon
package import PlatformKit
import Synchronization

/// Takes a backup every hour, soon after any change by a user, and at a stop.
///
/// Every node with the services runs it. They do not coordinate: the newest backup says whether one is due.
package final class BackupSchedule: Sendable {
    /// What the newest automatic backup was taken of.
    struct Newest: Equatable {
        let time: Int64
        let changeMark: String
        let milliseconds: Int64

        /// Backups take at most a thirtieth of one processor's time.
        func isOutdated(by mark: String, at now: Int64, pause: Int64 = Pace.usualPause) -> Bool {
            now / 3600 != time / 3600 || mark != changeMark && now - time >= max(pause, milliseconds * 30 / 1000)
        }
    }

    /// Lets a few backups follow each other closely, but no more than one in the usual pause in the long run. In seconds.
    struct Pace {
        static let usualPause: Int64 = 10
        private static let (shortPause, burst): (Int64, Int64) = (2, 3)

        /// When the backups so far would have ended at the usual pace.
        private var busyUntil: Int64 = 0

        func pause(at now: Int64) -> Int64 {
            busyUntil - now <= (Self.burst - 1) * Self.usualPause ? Self.shortPause : Self.usualPause
        }

        mutating func count(at now: Int64) {
            busyUntil = min(max(busyUntil, now) + Self.usualPause, now + Self.burst * Self.usualPause)
        }
    }

    private static let interval: UInt64 = 2
    /// Seconds after a start in which only a change causes a backup, so that a node which keeps restarting takes none.
    private static let delay: Int64 = 30

    private let backups: @Sendable () throws -> CloudBackups
    private let changeMark: @Sendable () throws -> String
    private let days: @Sendable () -> Int
    private let onOutdated: @Sendable () -> Void
    private let world: World
    private let startedAt: UInt64
    private let firstMark: String?
    private let newest = Mutex<Newest?>(nil)
    private let pace = Mutex(Pace())
    /// The uptime before which passes only repeat the last one's outcome.
    private let rest = Mutex<(until: Int64, failure: (any Error)?)?>(nil)
    private let isStopping = Atomic(false)
    private let lastResult = Mutex<Result<Void, any Error>?>(nil)

    /// - Parameters:
    ///   - days: the retention; 0 takes no backups.
    ///   - onOutdated: has the databases catch up. All that is written until then is lost, so it cannot wait for a restart.
    package init(
        world: World, days: @escaping @Sendable () -> Int, changeMark: @escaping @Sendable () throws -> String,
        backups: @escaping @Sendable () throws -> CloudBackups, onOutdated: @escaping @Sendable () -> Void
    ) {
        self.onOutdated = onOutdated
        self.world = world
        self.days = days
        self.changeMark = changeMark
        self.backups = backups
        startedAt = world.monotonic.nanoseconds
        firstMark = try? changeMark()
    }

    package var chore: Chore { Chore("cloud-backup", everySeconds: Self.interval) { [self] _ in try run() } }

    /// Has `finish` take a backup. Services that only close for a while need none.
    package func noteStop() { isStopping.store(true, ordering: .relaxed) }

    /// Backs up what has changed since the last backup, if the node stops. Call it after the last request.
    ///
    /// - Throws: if that fails, or takes too long. Nothing waits for it any longer then.
    package func finish() throws {
        guard isStopping.load(ordering: .relaxed), days() > 0 else { return }
        let ended = Wakeup()
        try ServiceThread(named: "last backup") { [self] in
            let result = Result { try backUp(changeMark(), isLast: true) }
            lastResult.withLock { $0 = result }
            ended.change()
        }.detach()
        let copyTime = newest.withLock { $0?.milliseconds } ?? 0
        let deadline = ContinuousClock.now + .milliseconds(3000 + min(copyTime, 3000) * 5)
        while case let seen = ended.changes, .now < deadline {
            if let result = lastResult.withLock({ $0 }) { return try result.get() }
            ended.wait(after: seen, nanoseconds: 100_000_000)
        }
        throw DatabaseArchive.Failure(description: "the store or the database has not responded in time")
    }

    /// In milliseconds.
    private var uptime: Int64 { Int64((world.monotonic.nanoseconds - startedAt) / 1_000_000) }

    func run() throws {
        let began = uptime
        guard days() > 0 else { return }
        if let rest = rest.withLock({ $0 }), began < rest.until {
            if let failure = rest.failure { throw failure }
            return
        }
        do {
            let mark = try changeMark()
            // Looking for changes takes a hundredth of the time, or up to a thirtieth to stay within the usual pause.
            // The limit is for a look that was slow only because the database had stalled.
            let spent = min(uptime - began, 2000)
            let until = began + max(min(spent * 100, Pace.usualPause * 1000), spent * 30)
            rest.withLock { $0 = (until, nil) }
            try backUp(mark, isLast: false)
        } catch {
            let until = uptime + Pace.usualPause * 1000
            rest.withLock { $0 = (until, error) }
            throw error
        }
    }

    private func backUp(_ mark: String, isLast: Bool) throws {
        let (now, seconds) = (world.latest / 1_000_000, uptime / 1000)
        guard seconds >= Self.delay || mark != firstMark || newest.withLock({ $0 != nil }) else { return }
        let pause = pace.withLock { $0.pause(at: seconds) }
        func isOutdated(_ found: Newest) -> Bool {
            isLast ? found.changeMark != mark : found.isOutdated(by: mark, at: now, pause: pause)
        }
        guard newest.withLock({ $0 }).map(isOutdated) ?? true else { return }
        let backups = try backups()
        func isDue(after name: BackupName?) throws -> Bool {
            guard let name, let manifest = try? backups.archive.manifest(of: name) else { return true }
            let found = Newest(
                time: min(name.time, now), changeMark: manifest.changeMark, milliseconds: manifest.milliseconds)
            newest.withLock { $0 = found }
            return isOutdated(found)
        }
        // After any other kind, the rows may have been restored.
        let last = try backups.archive.namesByTime().last { $0.time < now + 60 }
        guard try isDue(after: last?.kind == .automatic ? last : nil) else { return }
        pace.withLock { $0.count(at: seconds) }
        // First, so that a full store gets room.
        if !isLast { try backups.archive.prune(days: days(), clock: world.clock) }
        do { _ = try isDue(after: backups.create(.automatic, changeMark: mark)) } catch is CloudBackups.Outdated {
            onOutdated()
        }
    }
}
