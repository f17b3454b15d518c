import Daemon
import Glibc
import JSON
import LocalNode
import Synchronization

/// When each disk of the node and of its neighbors was last in use: the file `last-used.json`, on every disk and in the
/// data directory.
///
/// A stamp enters the other files only after its own disk has it, so a disk that lacks one has gone back in time. Only
/// the word of another disk refuses it, because all disks may have been restored together.
final class DiskStamps: Sendable {
    typealias Table = DiskStamp.Table
    typealias Age = DiskStamp.Age

    /// What a disk says. Reading it blocks.
    struct Reading: Sendable {
        let label: DeviceLabel?
        /// `nil` if the file is unreadable.
        let table: Table?
        let neighbors: Table

        init(in directory: String) {
            label = DeviceLabel.read(in: directory)
            (table, neighbors) = DiskStamps.read(in: directory)
        }
    }

    private struct Known {
        var own: Table = [:]
        /// Of the neighbors' disks.
        var neighbors: Table = [:]
        /// What each neighbor remembers of this node's disks, by its id.
        var reports: [String: Table] = [:]
        /// For each disk that has been opened, the newest reported time that it was compared with.
        var compared: [UInt16: Int] = [:]
        /// The open disks that have been stamped since they were opened.
        var inUse: Set<UInt16> = []

        func reported(_ id: UInt16) -> [DiskStamp] { reports.values.compactMap { $0[id] } }

        func isConfirmed(_ id: UInt16) -> Bool { reported(id).contains { own[id]?.age(against: $0) == .current } }

        mutating func remember(_ stamps: Table) {
            for (id, stamp) in stamps where neighbors[id].map(stamp.replaces) ?? true {
                neighbors[id] = DiskStamp(generation: stamp.generation, time: stamp.time, oldest: stamp.oldest)
            }
        }
    }

    private struct Writer {
        /// By directory. One that hangs is kept, so that a disk never holds two threads.
        var tasks: [String: DiskTask<Void>] = [:]
        var last: ContinuousClock.Instant?
        var generations: [UInt16: Int] = [:]
    }

    static let fileName = "last-used.json"
    private static let version = 1
    private static let maxBytes = 4 << 20
    private static let (writeTimeout, readTimeout) = (Duration.milliseconds(500), Duration.seconds(2))

    private let directory: String
    private let interval: Duration
    /// In milliseconds.
    private let tolerance: Int
    /// As the data directory had them at the start.
    private let remembered: Table
    private let known = Mutex(Known())
    private let writer = Mutex(Writer())
    private let ended = Wakeup()

    init(_ directory: ClusterDirectory, reclaimAfter: Duration) {
        self.directory = directory.path
        interval = min(max(reclaimAfter / 6, .seconds(1)), .seconds(60))
        tolerance = Int(max(reclaimAfter / 2, .seconds(3)) / .milliseconds(1))
        remembered = Self.read(in: directory.path).own ?? [:]
    }

    // MARK: Opening a disk

    /// Takes over what a disk knows of itself and of the others.
    func learn(_ reading: Reading) {
        known.withLock { known in
            known.own.merge(reading.table ?? [:]) { ($0.generation, $0.time) < ($1.generation, $1.time) ? $1 : $0 }
            known.remember(reading.neighbors)
        }
    }

    /// Compared with the disks that have been read, here or by a neighbor, and with the data directory.
    func age(of id: UInt16, _ reading: Reading) -> (byDisks: Age, byDirectory: Age) {
        let (local, reported) = known.withLock { known in
            let reported = known.reported(id)
            known.compared[id] = reported.map(\.time).max() ?? 0
            return (known.own[id], reported)
        }
        guard let generation = reading.label?.generation else { return (.current, .current) }
        var stamp = reading.table?[id] ?? DiskStamp(generation: generation, time: 0, oldest: 0)
        stamp.generation = generation
        func age(against others: [DiskStamp]) -> Age {
            let ages = others.filter { $0.generation >= generation }.map { [stamp] in stamp.age(against: $0) }
            return reading.table == nil && !ages.isEmpty ? .behind : ages.max() ?? .current
        }
        // Within the node, `DiskRegister` compares the generations.
        func same(_ other: DiskStamp?) -> [DiskStamp] { other.map { $0.generation == generation ? [$0] : [] } ?? [] }
        return (age(against: same(local) + reported), age(against: same(remembered[id])))
    }

    /// The highest generation that a neighbor remembers of a device; 0 if none does.
    func reportedGeneration(of id: UInt16) -> Int { known.withLock { $0.reported(id).map(\.generation).max() ?? 0 } }

    /// Whether a neighbor remembers the disk, and no later use of it.
    func isConfirmed(_ id: UInt16) -> Bool { known.withLock { $0.isConfirmed(id) } }

    // MARK: Neighbors

    /// Reads what disks that are not open yet remember of the neighbors'. Does not wait long for one that hangs.
    func recall(from devices: [NodeDevice], clusterID: String) {
        let tasks = devices.map { device in
            DiskTask<Void>(ended) { [self] in
                let reading = Reading(in: device.directory)
                if reading.label?.cluster == clusterID { known.withLock { $0.remember(reading.neighbors) } }
            }
        }
        wait(for: tasks, timeout: Self.readTimeout)
    }

    /// The stamps for the neighbors to remember.
    var inUse: Table { known.withLock { known in known.own.filter { known.inUse.contains($0.key) } } }

    /// What this node's disks remember of these devices of a neighbor.
    func remembered(of devices: Set<UInt16>) -> Table {
        known.withLock { $0.neighbors.filter { devices.contains($0.key) } }
    }

    /// Takes a neighbor's stamps, and its report on this node's disks.
    ///
    /// - Returns: the disks that have been opened, and now turn out to have gone back in time.
    func receive(_ stamps: Table, report: Table, from node: String) -> [UInt16] {
        known.withLock { known in
            // A node without a disk in use could not have gone back in time with the others.
            if !known.inUse.isEmpty { known.remember(stamps) }
            known.reports[node] = report
            return report.compactMap { [known] id, stamp in
                guard let compared = known.compared[id], stamp.time > compared else { return nil }
                return known.own[id]?.age(against: stamp) ?? .current == .current ? nil : id
            }
        }
    }

    /// Forgets all other nodes and their devices.
    func keep(neighbors: Set<String>, devices: Set<UInt16>) {
        known.withLock { known in
            known.reports = known.reports.filter { neighbors.contains($0.key) }
            known.neighbors = known.neighbors.filter { devices.contains($0.key) }
        }
    }

    // MARK: Stamping

    /// Stamps the disks that are in use, if that is due. Does not wait long for one that hangs.
    ///
    /// - Parameter isLast: the node stops. If it has never served, nothing is written.
    func renew(
        _ disks: [(device: NodeDevice, generation: Int)], isLast: Bool = false,
        now: Int = Int(WallClock.system.ticks / 100)
    ) {
        writer.withLock { writer in
            let generations = Dictionary(disks.map { ($0.device.id, $0.generation) }) { first, _ in first }
            known.withLock { $0.inUse.formIntersection(generations.keys) }
            let elapsed = writer.last?.duration(to: .now) ?? .zero
            let isDue = isLast ? writer.last != nil : elapsed >= interval || generations != writer.generations
            writer.generations = generations
            guard isDue, !disks.isEmpty else { return }
            writer.last = .now
            let highest = known.withLock { ($0.own.values.map(\.time) + $0.compared.values).max() } ?? 0
            let time = max(now, highest + 1 + Int(elapsed / .milliseconds(1)))
            var writes: [String: @Sendable () throws -> Void] = [:]
            for (device, generation) in disks {
                writes[device.directory] = { [self] in try stamp(device, generation: generation, at: time) }
            }
            run(writes, &writer)
            // The second round tells each disk which of the others have their stamps.
            writes[directory] = { [self] in try Self.write(known.withLock { $0.own }, neighbors: [:], in: directory) }
            run(writes, &writer)
        }
    }

    private func run(_ writes: [String: @Sendable () throws -> Void], _ writer: inout Writer) {
        writer.tasks = writer.tasks.filter { $0.value.result == nil }
        var started: [DiskTask<Void>] = []
        for (path, write) in writes where writer.tasks[path] == nil {
            let task = DiskTask<Void>(ended, write)
            writer.tasks[path] = task
            started.append(task)
        }
        wait(for: started, timeout: Self.writeTimeout)
    }

    private func wait(for tasks: [DiskTask<Void>], timeout: Duration) {
        let deadline = ContinuousClock.now + timeout
        while case let seen = ended.changes, tasks.contains(where: { $0.result == nil }), .now < deadline {
            ended.wait(after: seen, nanoseconds: 50_000_000)
        }
    }

    private func stamp(_ device: NodeDevice, generation: Int, at time: Int) throws {
        let (id, label) = (device.id, DeviceLabel.read(in: device.directory))
        guard label?.device == Int(id), label?.generation == generation else { return }
        var before = known.withLock { $0 }
        let last = before.own[id]
        var stamp = DiskStamp(generation: generation, time: time, oldest: max(last?.oldest ?? 0, time - tolerance))
        if let last, last.generation == generation {
            // Once another node has accepted the disk, what is written to it counts for more than a third's memory.
            stamp.gaps = last.gaps.filter { [stamp] in $0.upperBound >= stamp.oldest || !before.isConfirmed(id) }
            if last.time < time, !before.inUse.contains(id) || last.time < stamp.oldest {
                stamp.add(gap: last.time..<time)
            }
        }
        before.own[id] = stamp
        try Self.write(before.own, neighbors: before.neighbors, in: device.directory)
        known.withLock { [stamp] known in
            known.own[id] = stamp
            known.inUse.insert(id)
        }
    }

    private static func write(_ own: Table, neighbors: Table, in directory: String) throws {
        let json = JSONValue(fields: [
            "version": version, "disks": DiskStamp.List(own), "neighbors": DiskStamp.List(neighbors),
        ])
        try AtomicFile.write(json.encoded, to: "\(directory)/\(fileName)")
    }

    /// `own` is empty if there is no file, and `nil` if it is unreadable.
    private static func read(in directory: String) -> (own: Table?, neighbors: Table) {
        let path = "\(directory)/\(fileName)"
        if access(path, F_OK) != 0, errno == ENOENT { return ([:], [:]) }
        struct Contents: Decodable { let disks, neighbors: DiskStamp.List? }
        let contents = try? JSONFile(path, version: version).read(Contents.self, limit: maxBytes)
        return (contents?.disks?.table, contents?.neighbors?.table ?? [:])
    }
}
