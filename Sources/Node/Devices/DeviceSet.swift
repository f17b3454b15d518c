package import ClusterMap
package import Daemon
import DeviceLog
package import Diagnostics
package import LocalNode
package import Logging
package import ObjectServer
import Ring
package import Storage
import Synchronization
import Throttling

/// Keeps a node's devices open. Whatever touches a disk runs on a thread of its own and is waited for only briefly, so
/// the node starts, follows the map and stops with a hung one.
///
/// A device that is missing is tried again. One that has become read-only is reopened when it can write, and one with a
/// damaged index to rebuild it. Each time, `DeviceLocator` decides where its disk is.
package final class DeviceSet: Sendable {
    private typealias Opened = DeviceOpener.Opened

    private struct Slot {
        enum Phase {
            case opening(DiskTask<Opened>)
            case serving(Opened)
            case closing(DiskTask<Void>)
            case failed(any Error)
        }

        /// As in the map.
        var device: NodeDevice
        var phase: Phase
        /// The path of `ringfort device set-path`, until the device has been opened.
        var request: String?
        /// It is not opened again before this time.
        var due = ContinuousClock.now + DeviceSet.backoff.first
        var pause = DeviceSet.backoff.first
        var reported = ""

        var opened: Opened? { if case .serving(let opened) = phase { opened } else { nil } }
        var isOpening: Bool { if case .opening(let task) = phase { task.result == nil } else { false } }
    }

    private struct State {
        var slots: [UInt16: Slot] = [:]
        var disks: DiskRegister
        /// Devices that have left the map while they were being opened.
        var abandoned: [DiskTask<Opened>] = []
    }

    /// How long a start waits for the rest once most devices are open, and how long for any.
    private static let patience = (forFew: Duration.seconds(5), forAll: Duration.seconds(30))
    /// How long a device may take to record its partitions.
    private static let placementTime = Duration.seconds(20)
    private static let backoff = Backoff(first: Duration.seconds(5), limit: .seconds(300))

    private let opener: DeviceOpener
    private let search: DeviceSearch
    private let requests: PathRequests
    let stamps: DiskStamps
    private let registry: WorkerRegistry
    private let rings: CurrentRings
    private let logger: Logger
    /// Held while devices or rings change. No event loop takes it.
    private let state: Mutex<State>
    private let current = Mutex<[Auditor.Device]>([])
    private let unrecorded = Mutex<[DeviceMove]>([])
    private let openFileSystems = Mutex<[UInt16: FileSystemFacts]>([:])
    private let oldCopies = Mutex<[UInt16: StateReport.OldDisk]>([:])
    private let listeners = Mutex<[@Sendable ([Auditor.Device]) -> Void]>([])
    /// Devices that may still be closing, also those that were refused and never served.
    private let closings = Mutex<[(device: NodeDevice, log: DeviceLog, task: DiskTask<Void>)]>([])
    private let ended = Wakeup()
    private let isClosed = Atomic(false)

    /// - Parameter paths: those of `--device`, at which any of the devices may be.
    package init(
        opener: DeviceOpener, registry: WorkerRegistry, directory: ClusterDirectory, rings: CurrentRings,
        paths: [String] = [], reclaimAfter: Duration = .seconds(3600), logger: Logger
    ) throws {
        self.opener = opener
        search = DeviceSearch(directory, clusterID: opener.clusterID, named: paths)
        requests = PathRequests(directory)
        stamps = DiskStamps(directory, reclaimAfter: reclaimAfter)
        self.registry = registry
        self.rings = rings
        self.logger = logger
        state = Mutex(State(disks: try DiskRegister(directory)))
    }

    package var served: [Auditor.Device] { current.withLock { $0 } }

    /// The open devices that are not at the paths that the map has for them.
    package var moves: [DeviceMove] { unrecorded.withLock { $0 } }

    func fileSystem(of device: UInt16) -> FileSystemFacts? { openFileSystems.withLock { $0[device] } }

    /// The disks that have gone back in time so far that deleted objects could reappear from them.
    package var oldDisks: [StateReport.OldDisk] {
        // If another node agrees with a disk, the whole cluster has gone back.
        oldCopies.withLock { $0 }.filter { $1.isRefused || $1.hasLastCopy == true || !stamps.isConfirmed($0) }
            .sorted { $0.key < $1.key }.map(\.value)
    }

    private var refused: Set<UInt16> { oldCopies.withLock { Set($0.filter(\.value.isRefused).keys) } }

    package func onChange(_ listener: @escaping @Sendable ([Auditor.Device]) -> Void) {
        listeners.withLock { $0.append(listener) }
    }

    // MARK: Start and stop

    /// Opens the first devices, and returns those that are ready.
    ///
    /// - Parameter before: the rings that the devices were placed in last, if that is known.
    /// - Throws: if all have failed, one needs another program, or a new cluster lacks one that it was given.
    package func open(_ devices: [NodeDevice], isFounding: Bool, before: ClusterRings?) throws -> [Auditor.Device] {
        do {
            try state.withLock { state in
                let requested = pathRequests(for: devices)
                var locator = search.locator(for: devices, state.disks, requests: requested)
                locator.holdsLastReplicas = holdsLastReplicas(locator.missing)
                for device in devices {
                    let outcome = locator.outcome(for: device)
                    if outcome == .awaited { state.disks.wait(for: device) }
                    let phase = opening(device, state, isFounding: isFounding) { outcome }
                    state.slots[device.id] = Slot(device: device, phase: phase, request: requested[device.id])
                }
                if let indexes = opener.indexDirectory {
                    let former = state.disks.entries.keys.filter { id in !devices.contains { $0.id == id } }
                    _ = DiskTask(ended) { indexes.remove(ids: former) }
                }
                let began = ContinuousClock.now
                wait { [slots = state.slots] in
                    let left = slots.values.count(where: \.isOpening)
                    let patience = left * 2 < slots.count ? Self.patience.forFew : Self.patience.forAll
                    return left == 0 || !isFounding && began.duration(to: .now) > patience
                }
                adopt(&state, after: before)
                let failures = state.slots.values.compactMap { slot in
                    if case .failed(let error) = slot.phase { (slot.device, error) } else { nil }
                }
                // A node whose disks are outdated runs without them, so that `doctor` can say so.
                let hasNone = failures.count == devices.count && refused.isEmpty
                for (device, error) in failures {
                    let isFatal = if case DeviceLogError.unknownFormat = error { true } else { isFounding || hasNone }
                    if isFatal { throw CommandError(Self.describe(device, error)) }
                }
                let isChanged = rings.now.differ(from: before)
                try record(&state) { slot in
                    if case .failed = slot.phase { true } else { isChanged && slot.opened == nil }
                }
                for slot in state.slots.values where slot.isOpening {
                    logger.warning(
                        "A device is still being opened; serving without it",
                        metadata: ["device": "\(slot.device.name)"])
                }
                reportFailures(&state)
            }
        } catch {
            close()
            throw error
        }
        return served
    }

    /// Whether only these devices have some partition. Not if they were lost with a data directory that has been
    /// restored, which has no ring files yet.
    private func holdsLastReplicas(_ devices: [NodeDevice]) -> Bool {
        guard search.directory.hasRing("object") || devices.contains(where: { $0.path.hasPrefix("/") }) else {
            return false
        }
        let (now, own) = (rings.now, Set(devices.map { Int($0.id) }))
        // Until a rebalance has settled, data can still be where the previous rings had it.
        return !own.isEmpty
            && (now.spaces + (now.before?.spaces ?? [])).contains { _, ring in
                let others = Set(ring.devices.compactMap { $0?.id }).subtracting(own)
                return ring.replicaCount > 0 && !ring.partitions(withFewerThan: 1, of: others).isEmpty
            }
    }

    private func pathRequests(for devices: [NodeDevice]) -> [UInt16: String] {
        devices.reduce(into: [:]) { paths, device in paths[device.id] = requests.path(of: Int(device.id)) }
    }

    /// Looks after the devices from now on. `adopted` is called when one has been opened late.
    package func supervise(adopted: @escaping @Sendable () -> Void) throws {
        try ServiceThread(named: "devices") { [self] in
            while case let seen = ended.changes, !isClosed.load(ordering: .relaxed) {
                if state.withLock({ isClosed.load(ordering: .relaxed) ? false : step(&$0) }) { adopted() }
                if !isClosed.load(ordering: .relaxed) { renewStamps() }
                ended.wait(after: seen, nanoseconds: 1_000_000_000)
            }
        }.detach()
    }

    /// Records that the open disks are in use; see `DiskStamps.renew`.
    func renewStamps(isLast: Bool = false, now: Int = Int(WallClock.system.ticks / 100)) {
        let disks = state.withLock { state in
            state.slots.compactMap {
                [entries = state.disks.entries] id, slot -> (device: NodeDevice, generation: Int)? in
                guard let opened = slot.opened, opened.log.health.condition != .hung else { return nil }
                return entries[id].map { (opened.device, $0.generation) }
            }
        }
        stamps.renew(disks, isLast: isLast, now: now)
    }

    /// Takes disks out of service that turn out to have gone back in time. Opening them again decides on them.
    func reopen(old ids: [UInt16]) {
        guard !ids.isEmpty else { return }
        state.withLock { state in
            for id in ids where state.slots[id]?.opened != nil && !isClosed.load(ordering: .relaxed) {
                state.slots[id]?.due = .now
                retire(id, because: CommandError("another node remembers a later use of its disk"), &state)
            }
        }
    }

    /// Commits what is queued and closes the devices, except those that hang.
    package func close() {
        if !isClosed.exchange(true, ordering: .relaxed) { renewStamps(isLast: true) }
        state.withLock { state in
            for opened in state.slots.values.compactMap(\.opened) { _ = close(opened) }
            let closing = closings.withLock { $0 }
            var stuck: Set<UInt16> = []
            var sampled = ContinuousClock.now
            wait {
                if sampled.duration(to: .now) >= .seconds(1) / DeviceHealth.samplesPerSecond {
                    sampled = .now
                    for (device, log, task) in closing where task.result == nil {
                        let health = log.observe()
                        if health.isStuck || health.condition == .hung && log.isAvoided { stuck.insert(device.id) }
                    }
                }
                return closing.allSatisfy { stuck.contains($0.device.id) || $0.task.result != nil }
            }
            for (device, _, task) in closing where task.result == nil {
                logger.error("Stopping without closing a hung device", metadata: ["device": "\(device.name)"])
            }
        }
    }

    // MARK: Changes of the map

    /// Opens what has come and closes what has gone.
    package func serve(_ devices: [NodeDevice]) {
        state.withLock { state in
            for device in devices { update(device, &state) }
            let gone = state.slots.values.filter { !devices.contains($0.device) }
            let new = devices.filter { state.slots[$0.id]?.device != $0 }
            guard !gone.isEmpty || !new.isEmpty else { return publish(state) }
            for slot in gone {
                state.slots[slot.device.id] = nil
                oldCopies.withLock { $0[slot.device.id] = nil }
            }
            // Nobody may find a device that is being closed.
            publish(state)
            let closing = gone.map { slot in remove(slot, stays: new.contains { $0.id == slot.device.id }) }
            for slot in gone { if case .opening(let task) = slot.phase { state.abandoned.append(task) } }
            let began = ContinuousClock.now
            for device in new {
                let phase = opening(device, state) { .open(at: device.path) }
                state.slots[device.id] = Slot(device: device, phase: phase, request: requests.path(of: Int(device.id)))
            }
            wait { [slots = state.slots] in
                let isDone =
                    closing.allSatisfy { $0.result != nil } && !new.contains { slots[$0.id]?.isOpening == true }
                return isDone || began.duration(to: .now) > Self.patience.forFew
            }
            _ = step(&state)
        }
    }

    /// Takes over what needs no reopening: another class, or the path at which the disk has been found.
    private func update(_ device: NodeDevice, _ state: inout State) {
        guard let slot = state.slots[device.id], slot.device.path == device.path || state.disks.confirmMove(of: device)
        else { return }
        state.slots[device.id]?.device = device
        guard slot.device.deviceClass != device.deviceClass, let deviceClass = device.deviceClass else { return }
        slot.opened?.log.scheduler.isRotational = deviceClass == .hdd
    }

    /// Tells the devices their new partitions, and then calls `use`. One that cannot record them is closed.
    package func place(in new: ClusterRings, then use: () throws -> Void) throws {
        try state.withLock { state in
            let placements = new.placements(of: Set(served.map(\.id)), after: rings.now)
            let failures = run(on: served.map { ($0.id, $0.log) }) { try placements[$0]?.apply(to: $1) }.failures
            for (id, error) in failures { retire(id, because: error, &state) }
            let isChanged = new.differ(from: rings.now)
            try record(&state) { isChanged && $0.opened == nil }
            try use()
        }
    }

    // MARK: Steps

    /// Returns whether a device has been adopted.
    private func step(_ state: inout State) -> Bool {
        let before = Set(served.map { ObjectIdentifier($0.log) })
        do {
            adopt(&state, after: rings.now)
            try record(&state) { _ in false }
        } catch {
            for device in state.slots.values.compactMap({ slot in slot.opened.map { (slot.device.id, $0.log) } })
            where !before.contains(ObjectIdentifier(device.1)) {
                retire(device.0, because: error, &state)
            }
        }
        let new = served.filter { !before.contains(ObjectIdentifier($0.log)) }
        for device in new {
            logger.notice("Serving a device", metadata: ["device": "\(device.name)", "id": "\(device.id)"])
        }
        reportFailures(&state)
        takePathRequests(&state)
        for (id, slot) in state.slots where slot.due <= .now {
            switch slot.phase {
            case .opening: continue
            case .closing(let task) where task.result == nil: continue
            case .closing, .failed:
                var next = slot
                next.phase = reopening(slot.device, state)
                // A missing mount is looked for often; a device that keeps failing in service is not reopened as often.
                if case .closing = slot.phase { next.pause = Self.backoff.delay(following: slot.pause) }
                next.due = .now + next.pause
                state.slots[id] = next
            case .serving(let opened):
                if let reason = reasonToReopen(opened.log, state) { retire(id, because: CommandError(reason), &state) }
            }
        }
        closings.withLock { $0.removeAll { $0.task.result != nil } }
        state.abandoned.removeAll { task in
            if case .success(let opened)? = task.result { _ = close(opened) }
            return task.result != nil
        }
        return !new.isEmpty
    }

    private func takePathRequests(_ state: inout State) {
        for (id, slot) in state.slots {
            if case .opening = slot.phase { continue }
            guard let path = requests.path(of: Int(id)), path != slot.request else { continue }
            if let device = slot.opened?.device, path == device.foundAt ?? device.path {
                requests.remove(path, for: Int(id))
                continue
            }
            state.slots[id]?.request = path
            state.slots[id]?.due = .now
            retire(id, because: CommandError("it has a new path"), &state)
        }
    }

    private func reasonToReopen(_ log: DeviceLog, _ state: State) -> String? {
        let (statistics, health) = (log.recentStatistics, log.health)
        guard health.condition == .healthy else { return nil }
        if log.indexHome.needsReopening, !statistics.isReadOnly { return "its index directory cannot be used" }
        if statistics.isReadOnly { return health.isWritable ? "its disk can write again" : nil }
        // The rebuild takes one replica away, so the others must be there.
        let areAllWell = state.slots.values.allSatisfy { $0.opened?.log.health.condition == .healthy }
        return statistics.isIndexDamaged && areAllWell ? "its index is damaged and is rebuilt" : nil
    }

    /// - Parameter locate: runs on the device's thread.
    private func opening(
        _ device: NodeDevice, _ state: State, isFounding: Bool = false, isRetry: Bool = false,
        locate: @escaping @Sendable () -> DeviceLocator.Outcome
    ) -> Slot.Phase {
        .opening(
            DiskTask<Opened>(ended) { [opener, search, disks = state.disks] in
                switch locate() {
                case .open(let path):
                    return try opener.open(
                        search.device(device, at: path), disks, isFounding: isFounding, isRetry: isRetry)
                case .awaited:
                    try disks.checkMount(ofEmpty: device)
                    throw DeviceOpener.missingDisk(of: device)
                case .refused(let reason): throw CommandError(reason)
                }
            })
    }

    private func reopening(_ device: NodeDevice, _ state: State) -> Slot.Phase {
        let (devices, requested) = (state.slots.values.map(\.device), state.slots.compactMapValues(\.request))
        return opening(device, state, isRetry: true) { [search, disks = state.disks] in
            search.locator(for: devices, disks, requests: requested).outcome(for: device)
        }
    }

    /// Places the devices that have been opened. `record` has to follow before they are served.
    private func adopt(_ state: inout State, after before: ClusterRings?) {
        var ready: [UInt16: Opened] = [:]
        for (id, slot) in state.slots {
            guard case .opening(let task) = slot.phase, let result = task.result else { continue }
            do { ready[id] = try result.get() } catch { state.slots[id]?.phase = .failed(error) }
        }
        guard !ready.isEmpty else { return }
        let placements = rings.now.placements(of: Set(ready.keys), after: before)
        let devices = ready.mapValues(\.device)
        let (verdicts, unread) = self.verdicts(on: ready)
        let read = ready.filter { unread[$0.key] == nil }
        let (entries, failures) = run(on: read.map { ($0.key, $0.value.log) }) { [disks = state.disks] id, log in
            var disks = disks
            if let device = devices[id] { try disks.admit(log, as: device, verdicts[id] ?? .init()) }
            try placements[id]?.apply(to: log)
            return disks.entries[id]
        }
        for (id, opened) in ready {
            if let error = unread[id] ?? failures[id] {
                _ = close(opened)
                state.slots[id]?.phase = .failed(error)
            } else {
                state.disks.entries[id] = entries[id] ?? nil
                registry.add(opened.compactor)
                state.slots[id]?.phase = .serving(opened)
                state.slots[id]?.reported = ""
                guard opened.device.foundAt != nil else { continue }
                logger.notice(
                    "Found a device at another path",
                    metadata: ["device": "\(opened.device.name)", "directory": "\(opened.device.directory)"])
            }
        }
    }

    /// Finds out which of the disks that have just been opened are old copies.
    private func verdicts(on ready: [UInt16: Opened]) -> ([UInt16: OldDiskCheck.Verdict], [UInt16: any Error]) {
        let devices = ready.mapValues(\.device)
        let (readings, failures) = run(on: ready.map { ($0.key, $0.value.log) }) { id, _ in
            DiskStamps.Reading(in: devices[id]?.directory ?? "")
        }
        let verdicts = OldDiskCheck(stamps: stamps, rings: rings.now, refused: refused).verdicts(on: devices, readings)
        for (id, verdict) in verdicts {
            oldCopies.withLock { $0[id] = verdict.finding }
            guard verdict.age == .behind, let device = devices[id] else { continue }
            logger.warning(
                "A disk is older than when the node last used it, and is out of sync until it has caught up",
                metadata: ["device": "\(device.name)"])
        }
        return (verdicts, failures)
    }

    /// Makes durable which disks are in use and which have missed something, and then serves the open ones.
    private func record(_ state: inout State, hasMissed: (Slot) -> Bool) throws {
        for (id, slot) in state.slots where hasMissed(slot) { state.disks.miss(id) }
        try state.disks.writeIfChanged()
        for (id, slot) in state.slots where slot.opened != nil {
            guard let path = slot.request else { continue }
            requests.remove(path, for: Int(id))
            state.slots[id]?.request = nil
        }
        publish(state)
    }

    private func retire(_ id: UInt16, because reason: any Error, _ state: inout State) {
        guard let slot = state.slots[id], let opened = slot.opened else { return }
        logger.warning(
            "Closing a device, to open it again",
            metadata: ["device": "\(slot.device.name)", "reason": "\(DeviceOpener.reason(reason))"])
        let rest = served.filter { $0.id != id }
        publish(rest)
        state.slots[id]?.phase = .closing(close(opened))
    }

    private func close(_ opened: Opened) -> DiskTask<Void> {
        // One that an operator holds would hold the closing too.
        registry.remove(opened.compactor)
        let task = DiskTask(ended) { opened.log.close() }
        closings.withLock { $0.append((opened.device, opened.log, task)) }
        return task
    }

    /// Closes a device that has left the node, and deletes its index if that is on another disk.
    ///
    /// - Parameter stays: whether the node keeps the device with another disk, whose opening may delete that index.
    private func remove(_ slot: Slot, stays: Bool) -> DiskTask<Void> {
        let (opened, id, indexes) = (slot.opened, slot.device.id, opener.indexDirectory)
        if let opened { registry.remove(opened.compactor) } else { indexes?.release(id) }
        return DiskTask(ended) {
            if let opened {
                opened.log.close()
                indexes?.remove(opened.device)
            } else if !stays {
                indexes?.remove(ids: [id])
            }
        }
    }

    private func publish(_ state: State) {
        let moves = state.slots.compactMap { id, slot -> DeviceMove? in
            guard let device = slot.opened?.device, case let path = device.foundAt ?? device.path,
                path != slot.device.path
            else { return nil }
            return DeviceMove(id: Int(id), from: slot.device.path, to: path)
        }
        openFileSystems.withLock { $0 = state.slots.compactMapValues { $0.opened?.fileSystem } }
        unrecorded.withLock { $0 = moves.sorted { $0.id < $1.id } }
        publish(
            state.slots.sorted { $0.key < $1.key }.compactMap { id, slot in
                slot.opened.map { Auditor.Device(id: id, name: slot.device.name, log: $0.log) }
            })
    }

    private func publish(_ devices: [Auditor.Device]) {
        guard !served.elementsEqual(devices, by: { $0.log === $1.log }) else { return }
        current.withLock { $0 = devices }
        for listener in listeners.withLock({ $0 }) { listener(devices) }
    }

    private func reportFailures(_ state: inout State) {
        for (id, slot) in state.slots {
            guard case .failed(let error) = slot.phase, case let text = Self.describe(slot.device, error),
                text != slot.reported
            else { continue }
            state.slots[id]?.reported = text
            logger.error("Failed to open a device; continuing without it", metadata: ["error": "\(text)"])
        }
    }

    private static func describe(_ device: NodeDevice, _ error: any Error) -> String {
        "device \(device.name) (\(device.directory)): \(DeviceOpener.reason(error))"
    }

    /// Runs `work` for all devices at once. It does not wait long for one that is avoided.
    private func run<Value: Sendable>(
        on devices: [(UInt16, DeviceLog)], _ work: @escaping @Sendable (UInt16, DeviceLog) throws -> Value
    ) -> (values: [UInt16: Value], failures: [UInt16: any Error]) {
        let tasks = devices.map { id, log in (id: id, log: log, task: DiskTask(ended) { try work(id, log) }) }
        let began = ContinuousClock.now
        wait {
            let time = began.duration(to: .now)
            return tasks.allSatisfy {
                $0.task.result != nil || time > ($0.log.isAvoided ? .seconds(1) : Self.placementTime)
            }
        }
        var (values, failures): ([UInt16: Value], [UInt16: any Error]) = ([:], [:])
        for (id, _, task) in tasks {
            do { values[id] = try (task.result ?? .failure(CommandError("its disk does not respond"))).get() } catch {
                failures[id] = error
            }
        }
        return (values, failures)
    }

    private func wait(until isDone: () -> Bool) {
        while case let seen = ended.changes, !isDone() { ended.wait(after: seen, nanoseconds: 100_000_000) }
    }
}
