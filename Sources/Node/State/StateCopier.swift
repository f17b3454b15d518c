import Daemon
import Diagnostics
import Glibc
import LocalNode
import Logging

/// The work of `StateMirror`'s thread: numbers the versions of the state, and knows which disk has which.
struct StateCopier {
    private enum Outcome: Sendable {
        /// `separatePath` is set for a device that can outlast the data directory.
        case written(sequence: Int, separatePath: String?, hasSealedCopy: Bool)
        /// `doctor` reports that in another way.
        case noDevice
        /// The disk was missing at the start, and has a state that this node has not seen.
        case newer
    }

    private struct Slot {
        var task: DiskTask<Outcome>?
        var began = ContinuousClock.now
        var outcome: Result<Outcome, any Error>?
        var verified: ContinuousClock.Instant?

        /// Of the copy that the last write has left; 0 if that has failed.
        var sequence: Int { if case .success(.written(let sequence, _, _))? = outcome { sequence } else { 0 } }
        var hasFailed: Bool { outcome != nil && sequence == 0 }
        var runningTime: Duration { task == nil ? .zero : began.duration(to: .now) }
    }

    private let directory: ClusterDirectory
    private let ended: Wakeup
    private let logger: Logger
    /// The sequence of the data directory at the start.
    private let base: Int
    private var state: NodeState
    private var manifest: [UInt8] = []
    /// The sequences of this run.
    private var sequences: ClosedRange<Int>?
    private var failure: String?
    /// By device id.
    private var slots: [UInt16: Slot] = [:]
    private var devices: [NodeDevice] = []

    private static let retryDelay = Duration.seconds(2)
    private static let verifyInterval = Duration.seconds(86_400)
    /// A write that takes longer is no longer waited for, and is then reported.
    private static let (slowTime, staleTime) = (Duration.seconds(3), Duration.seconds(10))

    init(_ directory: ClusterDirectory, identity: ClusterIdentity, node: String, ended: Wakeup, logger: Logger) {
        self.directory = directory
        self.ended = ended
        self.logger = logger
        base = (try? StateRecord(directory))?.sequence ?? 0
        state = NodeState(directory, identity: identity, node: node)
    }

    var sequence: Int { sequences?.upperBound ?? base }
    var isAlone: Bool { state.nodeCount == 1 }

    /// Gives the state a new sequence if it has changed.
    mutating func refresh() {
        do {
            var next = state
            if try next.refresh(now: .now) {
                let number = max(sequence + 1, Int(WallClock.system.ticks / 100))
                let encoded = try StateManifest.encode(next, sequence: number)
                try StateRecord(sequence: number).write(to: directory)
                manifest = encoded
                sequences = (sequences?.lowerBound ?? number)...number
            }
            state = next
            failure = nil
        } catch {
            if failure == nil {
                logger.warning("Failed to read the node's state for its disks", metadata: ["error": "\(error)"])
            }
            failure = "\(error)"
        }
    }

    /// Collects the writes that have ended, and starts those that are due.
    mutating func write(to devices: [NodeDevice]) {
        let staying = self.devices.filter { old in devices.contains { $0.id == old.id && $0.directory == old.directory }
        }
        slots = slots.filter { slot in staying.contains { $0.id == slot.key } }
        self.devices = devices
        guard let sequences else { return }
        for device in devices {
            var slot = slots[device.id] ?? Slot()
            if let result = slot.task?.result {
                slot.task = nil
                slot.outcome = result
                if slot.hasFailed { slot.verified = nil }
            }
            let verifies = slot.verified.map { $0.duration(to: .now) > Self.verifyInterval } ?? true
            let isResting = slot.hasFailed && slot.began.duration(to: .now) < Self.retryDelay
            if slot.task == nil, !isResting, verifies || slot.sequence < sequence {
                slot.began = .now
                if verifies { slot.verified = .now }
                slot.task = start(device, sequences, verifies: verifies)
            }
            slots[device.id] = slot
        }
    }

    private func start(_ device: NodeDevice, _ sequences: ClosedRange<Int>, verifies: Bool) -> DiskTask<Outcome> {
        DiskTask(ended) { [state, manifest, base, directory] in
            guard let disk = StateDisk(device.directory), disk.clusterID == state.identity.clusterID,
                disk.deviceID == Int(device.id)
            else { return .noDevice }
            if let found = disk.current, found.node == state.node {
                if found.mapVersion > state.mapVersion { return .newer }
                let isUnseen = found.sequence > base && !sequences.contains(found.sequence)
                if isUnseen, found.open(with: state.identity.recoveryKey) != nil { return .newer }
            }
            try disk.write(state, manifest: manifest, verifies: verifies)
            let keys = state.identity.recoveryKeyIDs
            return .written(
                sequence: sequences.upperBound, separatePath: Self.separatePath(disk.path, from: directory),
                hasSealedCopy: disk.copies.contains { !keys.contains($0.manifest.keyID) })
        }
    }

    /// The path of a device without symbolic links, if it can outlast the data directory.
    private static func separatePath(_ device: String, from directory: ClusterDirectory) -> String? {
        let (device, data) = (ClusterDirectory(device).resolved("."), directory.resolved("."))
        var (own, other) = (stat(), stat())
        let isSeparate =
            !device.hasPrefix(data + "/")
            || stat(device, &own) == 0 && stat(data, &other) == 0 && own.st_dev != other.st_dev
        return isSeparate ? device : nil
    }

    /// Whether all disks that work have this sequence, or a majority of all if some are slow.
    func hasReached(_ wanted: Int) -> Bool {
        let lacking = slots.values.filter { $0.sequence < wanted }
        return lacking.allSatisfy { $0.hasFailed || $0.runningTime > Self.slowTime }
            || !isAlone && lacking.count * 2 < slots.count
    }

    var report: StateReport {
        var report = StateReport()
        var hasCopy = false
        for device in devices {
            let slot = slots[device.id] ?? Slot()
            var reason = failure ?? (slot.runningTime > Self.staleTime ? "its disk does not respond" : nil)
            switch slot.outcome {
            case .success(.noDevice)?: continue
            case .success(.newer)?:
                report.newer.append(device.name)
                continue
            case .success(.written(_, let separatePath, let hasSealedCopy))?:
                if let separatePath {
                    report.hasSeparateDisks = true
                    report.separateDisks = (report.separateDisks ?? []) + [separatePath]
                }
                if hasSealedCopy { report.lacksKey = true }
            case .failure(let error)?: reason = "\(error)"
            case nil: break
            }
            if let reason { report.stale.append("\(device.name) (\(reason))") } else { hasCopy = true }
        }
        report.hasNoCopy = !hasCopy && !report.stale.isEmpty
        return report
    }
}
