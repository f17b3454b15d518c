import CKernel
import ClusterDisks
import ComputeHost
import Daemon
import Glibc
import LocalNode
import Logging
import NBD
import NIOCore
import StoreClient
import VirtualDisk

/// Serves one virtual disk over NBD, as the whole job of a process. Requests wait while the store is unreachable.
///
/// The command that runs it must be a `ServingCommand`, so that no earlier thread takes the signals.
struct DiskExport {
    /// The data directory of a node on this machine.
    var data: String
    var policy: UInt8
    var disk: String
    var socket: String
    /// A read-only export fences nobody and writes nothing.
    var isReadOnly = false
    /// Leaves the disk to its owner until the first read or write, or SIGHUP.
    var isStandby = false
    /// A guest's directory, whose firmware files the disk keeps.
    var firmwareDirectory: String?
    /// The size of an attached backup, whose volume `disk` names. `nil` for a virtual disk.
    var backupBytes: Int64?
    /// Those at the start.
    var limits: [DeviceLimit]
    /// Asked every second, for new limits and for a detach that could not fence the disk.
    var check: () -> ExportResponse
    var fetchKey: (DiskLibrary) throws -> ExportKey?
    /// Asked once before a standby export fences the owner of the disk.
    var mayTakeOver: () -> Bool

    /// How long the last flush may wait for the store.
    private static let shutdownTimeout = TimeAmount.seconds(20)
    private static let maintenanceSeconds = 0.5
    /// The longest that background work waits for the client between two windows of requests.
    private static let longestTurn = TimeAmount.milliseconds(100)
    /// How often free memory goes back to the system. A host has many exports, and most are idle.
    private static let trimInterval = TimeAmount.seconds(2)
    private static let mapSeconds = 1.0

    /// Returns after SIGTERM or SIGINT, when every acknowledged write is durable. Throws if the disk is fenced.
    ///
    /// - Parameter onReady: called once, when the socket accepts connections.
    func run(onReady: () throws -> Void) throws {
        SignalWaiter.blockSignals()
        // Batches come and go at a high rate, and faulting their pages in again would cost more than filling them.
        kernel_keep_memory( /* largestPooled: */8 << 20, /* keptFree: */ 6 << 20, /* arenas: */ 1)
        try Self.clearSocketPath(socket)
        let log = try StructuredLog.standardError(format: .logfmt, level: .notice)
        defer { log.drain() }
        let logger = Logger(label: "ringfort", factory: log.handler)
        let proxy = try DetachedProxy(directory: ClusterDirectory(data), servesGuests: true, logger: logger)
        defer { proxy.close() }
        let store = ClusterDiskStore(proxy.loop, on: proxy.eventLoop, policy: policy, retryingFor: nil)
        let (stop, end, handover) = (Latch(), Latch(), Latch())
        let signals = try SignalWaiter { request in
            switch request {
            case .stop:
                store.stopRetrying(after: Self.shutdownTimeout)
                stop.open()
                handover.open()
            case .reload: handover.open()
            case .exit(let code): _exit(code)
            }
        }
        defer { signals.stop() }
        // It has its own thread because everything else may be waiting for the store's new address.
        let follower = try ServiceThread(named: "cluster-map") {
            var failures = FailureLog(logger, "Failed to read the cluster map")
            while !end.wait(seconds: Self.mapSeconds) {
                do { try proxy.refresh() } catch { failures.note(error) }
            }
        }
        defer {
            end.open()
            follower.join()
        }
        if let backupBytes {
            return try serveBackup(size: backupBytes, through: proxy, until: stop, logger: logger, onReady: onReady)
        }
        let gate = RequestGate(on: proxy.eventLoop)
        gate.limit(to: limits)
        var library = DiskLibrary(store: store, clock: ClockFile(ClusterDirectory(data)).clock)
        let key = try fetchKey(library)
        library.keys = key
        let watcher = try key.map { key in
            try ServiceThread(named: "volume-key") { key.watch(suspending: gate, until: end, logger: logger) }
        }
        defer {
            end.open()
            watcher?.join()
        }

        func attach() throws -> DiskSession { try isReadOnly ? library.attachReadOnly(disk) : library.attach(disk) }
        let session: DiskSession
        let firmware: FirmwareState?
        if isStandby {
            let standby = StandbyDisk(size: try library.size(of: disk), isReadOnly: isReadOnly) { handover.open() }
            let server = try listen(standby, gate: gate, on: proxy.eventLoop, logger: logger)
            defer { server.close() }
            try onReady()
            var isWanted = false
            while !isWanted {
                isWanted = handover.wait(seconds: 1)
                if stop.wait(seconds: 0) { return }
                guard isWanted ? mayTakeOver() : isAttached() else {
                    throw CommandError("The volume was detached meanwhile.")
                }
            }
            session = try attach()
            // The files have come with the guest.
            firmware = try firmwareDirectory.map { try FirmwareState(directory: $0, volume: session) }
            standby.activate(ExportedDisk(disk: session.disk, logger: logger))
            print("active")
            Terminal.flush()
            try maintain(session, firmware, gate, until: stop, logger: logger)
        } else {
            session = try attach()
            firmware = try firmwareDirectory.map { try FirmwareState(directory: $0, volume: session) }
            try firmware?.restore()
            let device = ExportedDisk(disk: session.disk, logger: logger)
            let server = try listen(device, gate: gate, on: proxy.eventLoop, logger: logger)
            defer { server.close() }
            try onReady()
            try maintain(session, firmware, gate, until: stop, logger: logger)
        }
        do {
            try firmware?.save()
            try session.close()
        } catch {
            throw CommandError("writes since the last flush may be lost: \(error)")
        }
    }

    /// It needs nothing from the backup's target to start, so a guest boots during an outage too.
    private func serveBackup(
        size: Int64, through proxy: DetachedProxy, until stop: Latch, logger: Logger, onReady: () throws -> Void
    ) throws {
        let fetcher = try BackupFetcher(volume: disk, proxy: proxy, directory: ClusterDirectory(data))
        let device = BackupDisk(size: size, fetcher: fetcher, eventLoop: proxy.eventLoop, logger: logger)
        let server = try listen(device, on: proxy.eventLoop, logger: logger)
        defer {
            server.close()
            device.close()
        }
        try onReady()
        while !stop.wait(seconds: 1) {
            guard isAttached() else { throw CommandError("The backup was detached.") }
            kernel_give_back_memory()
        }
    }

    private func isAttached() -> Bool { check().isAttached != false }

    private func listen(
        _ device: any BlockDevice, gate: RequestGate? = nil, on eventLoop: any EventLoop, logger: Logger
    ) throws -> NBDServer {
        // Whoever can connect can read the disk, so the socket is never open to others.
        let mask = umask(0o177)
        do {
            defer { umask(mask) }
            return try NBDServer(
                device: device, name: disk, path: socket, gate: gate, eventLoop: eventLoop, logger: logger)
        } catch { throw CommandError("cannot listen on \(socket): \(error)") }
    }

    private func maintain(
        _ session: DiskSession, _ firmware: FirmwareState?, _ gate: RequestGate, until stop: Latch, logger: Logger
    ) throws {
        var failures = FailureLog(logger, "Background work on the volume failed; it will be retried")
        var hasMoreWork = false
        var (nextTrim, nextCheck) = (NIODeadline.now(), NIODeadline.now())
        var resumed = NIODeadline.now()
        session.giveWay = {
            let worked = min(NIODeadline.now() - resumed, Self.longestTurn)
            _ = stop.wait(seconds: Double(worked.nanoseconds) / 1e9)
            resumed = .now()
        }
        while !stop.wait(seconds: hasMoreWork ? 0 : Self.maintenanceSeconds) {
            if NIODeadline.now() >= nextTrim {
                kernel_give_back_memory()
                nextTrim = NIODeadline.now() + Self.trimInterval
            }
            do {
                if NIODeadline.now() >= nextCheck {
                    let state = check()
                    guard state.isAttached != false else { throw DiskError.fenced }
                    if let limits = state.limits { gate.limit(to: DeviceLimit.all(in: limits)) }
                    nextCheck = NIODeadline.now() + .seconds(1)
                }
                try firmware?.save()
                resumed = .now()
                hasMoreWork = try session.maintain()
            } catch DiskError.fenced {
                throw CommandError("the export was fenced: another process took over, changed or deleted the volume")
            } catch {
                hasMoreWork = false
                failures.note(error)
            }
        }
    }

    /// Removes the socket of an export that was killed. Refuses an unusable path before anybody is fenced.
    static func clearSocketPath(_ socket: String) throws {
        guard !socket.isEmpty, let address = try? SocketAddress(unixDomainSocketPath: socket) else {
            throw CommandError("the socket path must have 1 to 103 bytes")
        }
        let folder = socket.lastIndex(of: "/").map { String(socket[...$0]) } ?? "."
        guard access(folder, W_OK | X_OK) == 0 else {
            throw CommandError("cannot create \(socket): \(CommandError.systemText(errno))")
        }
        var status = stat()
        guard lstat(socket, &status) == 0 else { return }
        guard status.st_mode & S_IFMT == S_IFSOCK else { throw CommandError("\(socket) exists and is not a socket") }
        let probe = Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue), 0)
        defer { close(probe) }
        let isAbandoned = address.withSockAddr { connect(probe, $0, socklen_t($1)) != 0 && errno == ECONNREFUSED }
        guard isAbandoned else { throw CommandError("another process is listening on \(socket)") }
        unlink(socket)
    }
}

/// Opens once, for any number of waiting threads.
final class Latch: Sendable {
    private let openings = Wakeup()

    func open() { openings.change() }

    /// Returns whether it is open.
    func wait(seconds: Double) -> Bool {
        openings.wait(after: 0, nanoseconds: UInt64(max(0, seconds) * 1e9))
        return openings.changes > 0
    }
}

/// Logs a recurring failure at most once a minute.
struct FailureLog {
    private let logger: Logger
    private let message: Logger.Message
    private var quietUntil = NIODeadline.distantPast

    init(_ logger: Logger, _ message: Logger.Message) {
        self.logger = logger
        self.message = message
    }

    mutating func note(_ error: any Error) {
        guard NIODeadline.now() >= quietUntil else { return }
        quietUntil = .now() + .minutes(1)
        logger.warning(message, metadata: ["error": "\(error)"])
    }
}
