package import ClusterMap
import Daemon
package import Diagnostics
import Glibc
package import LocalNode
package import Logging
package import RemoteCalls
import Synchronization

/// Keeps a copy of the node's state on each of its data disks.
///
/// One thread watches the files, because commands change them too. Each write has a thread of its own, so a disk that
/// hangs delays no other.
package final class StateMirror: Sendable {
    private struct Shared {
        var devices: [NodeDevice] = []
        var isRunning = false
        var isAlone = true
        /// Flushes that were asked for, and that have ended.
        var requested = 0
        var flushed = 0
        var report = StateReport()
    }

    private let directory: ClusterDirectory
    private let identity: ClusterIdentity
    private let node: String
    private let logger: Logger
    private let shared = Mutex(Shared())
    private let wakeup = Wakeup()
    private let progress = Wakeup()

    private static let interval = Duration.milliseconds(500)
    /// Well below the time that a node has for its vote.
    private static let voteTimeout = Duration.milliseconds(700)

    package init(_ directory: ClusterDirectory, identity: ClusterIdentity, node: String, logger: Logger) {
        self.directory = directory
        self.identity = identity
        self.node = node
        self.logger = logger
    }

    /// Call it once the node has accepted its files, so that a damaged one does not replace a sound copy.
    ///
    /// - Parameter moves: the devices that are open at other paths than the map's.
    package func start(on devices: [NodeDevice], moves: @escaping @Sendable () -> [DeviceMove] = { [] }) throws {
        use(devices)
        shared.withLock { $0.isRunning = true }
        try ServiceThread(named: "state") { [self] in run(moves) }.detach()
    }

    package func use(_ devices: [NodeDevice]) {
        shared.withLock { $0.devices = devices }
        wakeup.change()
    }

    /// Responds to `doctor`.
    ///
    /// - Parameter named: the directories on the node's command line, in which it would find its disks.
    package func serve(
        on calls: CallTable, command: StartCommand = .up, named: [String] = [],
        oldDisks: @escaping @Sendable () -> [StateReport.OldDisk] = { [] }
    ) {
        // A start always looks into `DIR/devices`, where links may lead to other disks.
        let places = (named + ["devices"] + directory.deviceFolders.map { "devices/\($0)" }).map {
            directory.resolved($0) + "/"
        }
        calls.serve(StateReport.call) { [self] _ in
            var report = shared.withLock { $0.report }
            report.hasSavedKey = access(directory.file(RecoveryKey.savedMark), F_OK) == 0
            report.holdsVote = access(directory.file(StateRecord.voteHoldMark), F_OK) == 0
            report.oldDisks = oldDisks()
            report.command = command
            report.unnamedDisks = report.separateDisks?.filter { disk in !places.contains { (disk + "/").hasPrefix($0) }
            }
            return report
        }
    }

    /// Copies the last changes.
    package func close() {
        flush(timeout: .seconds(3))
        shared.withLock { $0.isRunning = false }
        wakeup.change()
    }

    /// Waits until most disks have the files as they are now, or until the others have failed.
    func flush(timeout: Duration) {
        let began = ContinuousClock.now
        let ticket = shared.withLock { shared in
            shared.requested += 1
            return shared.requested
        }
        wakeup.change()
        while case let seen = progress.changes, shared.withLock({ $0.isRunning && $0.flushed < ticket }),
            began.duration(to: .now) < timeout
        {
            progress.wait(after: seen, nanoseconds: 50_000_000)
        }
    }

    /// The storage for the map's file. In a cluster, a vote reaches the disks before it is sent.
    package var mapStorage: any MapStorage { VoteStorage(mirror: self) }

    private struct VoteStorage: MapStorage {
        let mirror: StateMirror

        func read(_ path: String, limit: Int) throws(FileError) -> [UInt8]? {
            try SystemMapStorage().read(path, limit: limit)
        }

        func replace(_ path: String, with bytes: [UInt8]) throws(FileError) {
            try SystemMapStorage().replace(path, with: bytes)
            let isAlone = mirror.shared.withLock { $0.isAlone }
            mirror.flush(timeout: isAlone ? .zero : StateMirror.voteTimeout)
        }
    }

    private func locate(_ devices: [NodeDevice], after moves: [DeviceMove]) -> [NodeDevice] {
        devices.map { device in
            guard let path = moves.first(where: { $0.id == Int(device.id) && $0.from == device.path })?.to else {
                return device
            }
            var moved = device
            moved.directory = path.hasPrefix("/") ? path : directory.file(path)
            return moved
        }
    }

    private func run(_ moves: () -> [DeviceMove]) {
        var copier = StateCopier(directory, identity: identity, node: node, ended: wakeup, logger: logger)
        var (ticket, wanted, due) = (0, 0, ContinuousClock.now)
        while case let seen = wakeup.changes, case let now = shared.withLock({ $0 }), now.isRunning {
            if !now.devices.isEmpty, now.requested != ticket || due <= .now {
                copier.refresh()
                due = .now + Self.interval
            }
            if now.requested != ticket { (ticket, wanted) = (now.requested, copier.sequence) }
            copier.write(to: locate(now.devices, after: moves()))
            let isFlushed = copier.hasReached(wanted)
            let (report, isAlone) = (copier.report, copier.isAlone)
            shared.withLock { [ticket] shared in
                shared.report = report
                shared.isAlone = isAlone
                if isFlushed { shared.flushed = ticket }
            }
            progress.change()
            wakeup.wait(after: seen, nanoseconds: UInt64(Self.interval / .nanoseconds(1)))
        }
    }
}
