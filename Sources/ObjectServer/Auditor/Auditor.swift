package import Daemon
package import DeviceLog
package import Logging
package import Ring
import Synchronization

/// Reads the devices of a node from their disks, all at once and again and again, so that damage is found before the last
/// sound copy is gone.
///
/// Each device follows its `AuditSchedule`, within the pace of `control`, in bytes per second over all devices. One that falls behind
/// ignores the default pace, and gets the disk time of a repair. A pass that an operator begins, or paces, has no schedule.
package final class Auditor: Sendable {
    /// Asks the other replicas for a copy in place of a damaged one: device, storage policy, object.
    package typealias Repair = @Sendable (UInt16, UInt8, PathHash) -> Void

    /// A device of this node.
    package struct Device: Sendable {
        package var id: UInt16
        package var name: String
        package var log: DeviceLog

        package init(id: UInt16, name: String, log: DeviceLog) {
            self.id = id
            self.name = name
            self.log = log
        }
    }

    /// Seconds within which every byte is read.
    package static let period: Int64 = 30 * 86_400
    /// Per device, at most. A disk of 10 TB takes two weeks.
    private static let defaultPace: Int64 = 8 << 20
    /// A start has other things to read.
    private static let firstRest: UInt64 = 60
    /// Between two passes over devices that hold little.
    private static let rest: UInt64 = 600

    /// Nanoseconds after which a device that is ahead of its schedule looks again.
    private static let scheduleTick: UInt64 = 4_000_000_000

    private static let niceness: Int32 = 10
    /// Bytes that it reads at a time from an SSD that clients use, or one commit in a hundred would wait for a large piece.
    private static let gentlePiece = 128 << 10

    package let control: WorkerControl
    private let logger: Logger
    private let repair: Repair
    private let clock: WallClock
    private let usualPace: Int64
    private let state = Mutex(State())
    /// Whether an operator has asked for the current pass.
    private let isRequested = Atomic(false)
    private let changed = Wakeup()

    private struct State {
        var thread: ServiceThread?
        /// In the order of their ids.
        var devices: [Device] = []
        /// Devices that have their counter.
        var registered: Set<UInt16> = []
        /// Damage found since the start, by device.
        var damaged: [UInt16: Int64] = [:]
    }

    package init(devices: [Device], clock: WallClock = .system, logger: Logger, repair: @escaping Repair) {
        self.clock = clock
        usualPace = Self.defaultPace * Int64(max(1, devices.count))
        self.logger = logger
        self.repair = repair
        control = WorkerControl(name: "auditor", unit: .bytes, pace: usualPace)
        use(devices)
        let hurry: @Sendable () -> Void = { [weak self] in
            self?.isRequested.store(true, ordering: .relaxed)
            self?.changed.change()
        }
        control.onChange(hurry)
        control.onRequest(hurry)
    }

    /// Other devices are read from now on.
    package func use(_ devices: [Device]) {
        state.withLock { $0.devices = devices.sorted { $0.id < $1.id } }
    }

    /// Begins after a minute, or when an operator changes its control.
    package func start() throws {
        let thread = try ServiceThread(named: "auditor", niceness: Self.niceness) { [self] in
            guard control.rest(seconds: Self.firstRest) else { return }
            let pass = AuditPass(self)
            while pass.run(), control.rest(seconds: Self.rest) {}
        }
        state.withLock { $0.thread = thread }
    }

    /// Ends it and waits for its thread; before the devices are closed.
    package func stop() {
        control.stop()
        changed.change()
        let thread = state.withLock { state in
            defer { state.thread = nil }
            return state.thread
        }
        thread?.join()
    }

    /// Damage found on a device since the start.
    package func damaged(on device: UInt16) -> Int64 { state.withLock { $0.damaged[device] ?? 0 } }

    /// Adds the counters of devices that have none yet.
    package func register(on metrics: MetricsRegistry) throws(MetricsError) {
        let devices = state.withLock { $0.devices }
        for device in devices where state.withLock({ $0.registered.insert(device.id).inserted }) {
            try metrics.counter(
                "ringfort_auditor_damaged_total", "Damaged copies, records and index runs that the auditor found",
                labels: [("device", device.name), ("id", "\(device.id)")]
            ) { [self] in Double(damaged(on: device.id)) }
        }
    }

    private func found(_ damage: DeviceDamage, on device: Device) {
        state.withLock { $0.damaged[device.id, default: 0] += 1 }
        switch damage {
        case .object(let key):
            logger.error(
                "The audit found a damaged copy",
                metadata: ["device": "\(device.name)", "hash": "\(key.hash.hex)", "policy": "\(key.policy)"])
            repair(device.id, key.policy, key.hash)
        case .restored(let position):
            logger.error(
                "The audit found a damaged record and rewrote it from the index",
                metadata: ["device": "\(device.name)", "position": "\(position.rawValue)"])
        case .index(let run):
            logger.error(
                "The audit found damage in the index; it is rebuilt",
                metadata: ["device": "\(device.name)", "run": "\(run)"])
        }
    }

    /// Gives each device a thread of its own for a pass.
    private final class AuditPass: Sendable {
        private let auditor: Auditor
        private let progress: AuditProgress
        /// The devices whose threads run.
        private let running = Mutex<Set<ObjectIdentifier>>([])
        private let ended = Wakeup()

        /// Seconds between two checkpoints.
        private static let checkpointInterval: Int64 = 10

        init(_ auditor: Auditor) {
            self.auditor = auditor
            progress = AuditProgress(auditor.control)
        }

        /// One pass over all devices, also those that come meanwhile; false when the process ends. It does not wait for
        /// a device that is avoided.
        func run() -> Bool {
            let control = auditor.control
            progress.begin()
            var begun: [DeviceLog] = []
            while control.step(0) != .stop {
                let seen = ended.changes
                let devices = auditor.state.withLock { $0.devices }.filter { !$0.log.isAvoided }
                for device in devices where !begun.contains(where: { $0 === device.log }) {
                    begun.append(device.log)
                    start(device)
                }
                let busy = running.withLock { running in devices.filter { running.contains(ObjectIdentifier($0.log)) } }
                guard !busy.isEmpty else {
                    if control.step(0) == .stop { return false }
                    auditor.isRequested.store(false, ordering: .relaxed)
                    control.endPass()
                    return true
                }
                control.note(activity: "device \(busy.map(\.name).joined(separator: ", "))")
                ended.wait(after: seen, nanoseconds: 250_000_000)
            }
            return false
        }

        private func start(_ device: Device) {
            let id = ObjectIdentifier(device.log)
            guard running.withLock({ $0.insert(id).inserted }) else { return }
            @Sendable func end(_ error: (any Error)?) {
                if let error, auditor.control.step(0) != .stop {
                    auditor.control.note(error: "device \(device.name): \(error)")
                    auditor.logger.error(
                        "The audit of a device was interrupted; the next pass resumes it",
                        metadata: ["device": "\(device.name)", "error": "\(error)"])
                }
                running.withLock { _ = $0.remove(id) }
                ended.change()
            }
            do {
                try ServiceThread(named: "audit", niceness: Auditor.niceness) { [self] in
                    do { try audit(device) } catch { return end(error) }
                    end(nil)
                }.detach()
            } catch { end(error) }
        }

        private func audit(_ device: Device) throws {
            let (log, clock) = (device.log, auditor.clock)
            var checkpoint = log.auditCheckpoint ?? AuditCheckpoint(since: clock.seconds)
            var savedAt: Int64?
            var work = DiskWork.audit
            weak var current: DeviceAudit?
            let audit = DeviceAudit(
                log, mostAtOnce: { !log.isRotational && log.scheduler.isShared(work) ? Auditor.gentlePiece : .max },
                advance: { [auditor, progress] count, part in
                    let now = clock.seconds
                    checkpoint.bytes += Int64(count)
                    checkpoint.position = current?.position ?? checkpoint.position
                    if savedAt.map({ abs(now - $0) >= Self.checkpointInterval }) ?? true {
                        log.save(checkpoint)
                        savedAt = now
                    }
                    log.scheduler.leave(work)
                    defer { log.scheduler.enter(work) }
                    let isLate = auditor.awaitSchedule(of: log, checkpoint, progress: current?.progress ?? 0)
                    work = isLate ? .repair : .audit
                    return progress.advance(count, part, isHurried: isLate)
                },
                found: { [auditor] in auditor.found($0, on: device) })
            current = audit
            audit.position = checkpoint.position
            progress.add((try? audit.size()) ?? 0)
            log.scheduler.enter(work)
            defer {
                log.scheduler.leave(work)
                log.save(checkpoint)
            }
            if try audit.run() { checkpoint = AuditCheckpoint(since: clock.seconds) }
        }
    }

    /// Blocks while a device is ahead of its schedule. Returns whether it is behind.
    private func awaitSchedule(of log: DeviceLog, _ checkpoint: AuditCheckpoint, progress: Double) -> Bool {
        while control.settings.pace == usualPace, control.step(0) != .stop, !log.isAvoided {
            let (seen, elapsed) = (changed.changes, clock.seconds - checkpoint.since)
            let statistics = log.recentStatistics
            let schedule = AuditSchedule(size: statistics.totalBytes - statistics.freeBytes)
            // Shared and compressed bodies make a pass read more bytes than the disk holds.
            let bytes = min(checkpoint.bytes, Int64(progress * Double(schedule.size)))
            guard schedule.isEarly(bytes: bytes, elapsed: elapsed), !isRequested.load(ordering: .relaxed) else {
                return schedule.isLate(bytes: bytes, elapsed: elapsed)
            }
            changed.wait(after: seen, nanoseconds: Self.scheduleTick)
        }
        return false
    }
}

/// How far a pass is. Log and index have a known size; bodies come to it as they are met, about as many as in the pass before. In the first one nobody knows.
private final class AuditProgress: Sendable {
    private struct Counts {
        var known: Int64 = 0
        var readOfKnown: Int64 = 0
        var bodies: Int64 = 0
        var bodiesBefore: Int64?

        var total: Int64? { bodiesBefore == nil && bodies > 0 ? nil : max(known, readOfKnown) + max(bodies, bodiesBefore ?? 0) }
    }

    private let control: WorkerControl
    private let counts = Mutex(Counts())

    init(_ control: WorkerControl) { self.control = control }

    func begin() {
        counts.withLock { $0 = Counts(bodiesBefore: $0.readOfKnown > 0 ? $0.bodies : $0.bodiesBefore) }
        control.beginPass(total: nil)
    }

    /// The size of one more device's log and index.
    func add(_ size: Int64) {
        counts.withLock { counts in
            counts.known += size
            control.note(total: counts.total)
        }
    }

    func advance(_ count: Int, _ part: DeviceAudit.Part, isHurried: Bool) -> Bool {
        counts.withLock { counts in
            if part == .log { counts.readOfKnown += Int64(count) } else { counts.bodies += Int64(count) }
            control.note(total: counts.total)
        }
        return control.advance(Int64(count), isHurried: isHurried)
    }
}
