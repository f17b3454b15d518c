internal import Glibc
internal import Logging
internal import Synchronization

/// The threads of a device in production: one that commits, one that keeps index and log ready for it, one that compacts.
///
/// The commit thread may wait for the maintenance, and compaction for commits: so the maintenance waits for nobody.
extension DeviceLog {
    private static let maintenancePeriod = 1000
    /// While a segment is being prepared.
    private static let draftingPeriod = 50
    /// Written to a segment before the next one is prepared: a device that is hardly used keeps its space.
    private static let busyBytes: Int64 = 8 << 20
    /// Nanoseconds between two wake-ups of compaction on a nearly full device.
    private static let warningPeriod: UInt64 = 100_000_000
    private static let compactionNiceness: Int32 = 10
    /// For how long patient writes wait for clients to be written with, and how lately one must have written.
    private static let companyMilliseconds = 20
    /// Committed entries beyond which the commit thread waits for the index, in multiples of `memoryEntries`.
    private static let largestBacklog = 2

    func startThreads() {
        let commit = DeviceThread(name: "commit") { [weak self] in self?.runCommits() }
        let maintenance = DeviceThread(name: "maintenance") { [weak self] in self?.runMaintenance() }
        let compaction = DeviceThread(name: "compaction", niceness: Self.compactionNiceness) { [weak self] in
            self?.runCompaction()
        }
        state.withLock { $0.threads = [commit, maintenance, compaction] }
    }

    private func runCommits() {
        let headroom = gauge.headroom
        var lastWarning: UInt64 = 0
        var pace = GatherPace(configuration)
        var delays = configuration.processor.map { CommitWatch($0, queue, scheduler) }
        while queue.wait() {
            gather(&pace)
            while commitOnce() {
                delays?.noteCommit()
                if state.withLock({ $0.flushWanted }) { beginFlush() }
                // Clients can fill the headroom of a small device between two rounds of maintenance.
                if stream.room <= headroom, case let now = Monotonic.nanoseconds(), now - lastWarning > Self.warningPeriod {
                    lastWarning = now
                    compaction.raise()
                }
                if catalog.shouldAnnounceRetiredBlobs() { maintenance.raise() }
                waitForIndex()
                gather(&pace)
            }
        }
    }

    /// What compaction copies and replicators bring is written and synced together with what clients write, if any do: a sync of its own would be one that
    /// they wait for. Then clients' writes get the time that `GatherPace` gives them.
    private func gather(_ pace: inout GatherPace) {
        let since = Monotonic.nanoseconds() - stream.lastClientBatch.load(ordering: .relaxed)
        if since < UInt64(Self.companyMilliseconds) * 1_000_000, !stream.hasMore {
            queue.waitForCompany(milliseconds: Self.companyMilliseconds)
        }
        let pause = pace.pause(lastBatch: stream.lastBatchRecords, lastSync: stream.lastSyncNanoseconds, queued: queue.count)
        if pause > 0 { Pause.microseconds(pause) }
    }

    /// Keeps memory bounded when the index is slower than the log.
    private func waitForIndex() {
        while catalog.isFlushing, catalog.waiting >= configuration.memoryEntries * Self.largestBacklog {
            guard !state.withLock({ $0.isClosed || $0.indexFailure != nil }) else { return }
            maintenance.raise()
            Pause.milliseconds(1)
        }
    }

    private func runMaintenance() {
        var load = LoadWatch(head: stream.writer.headForOthers, now: Monotonic.nanoseconds())
        var pace = MergePace()
        var isMerging = false
        var removal = BlobRemoval(now: Monotonic.nanoseconds())
        while !state.withLock({ $0.isClosed }) {
            let now = Monotonic.nanoseconds()
            let pause = removal.pause(now: now)
            let rest = min(pause ?? .max, Self.maintenancePeriod)
            catalog.areRetiredBlobsAwaited.store(pause == nil && !isMerging, ordering: .relaxed)
            // A longer rest would also hold up the removal of blobs, which frees space.
            let processor = removal.isUnderWay ? nil : configuration.processor
            waitForMaintenance(milliseconds: isMerging ? pace.rest(now: now, charging: processor) : rest)
            let hasLooked = load.note(head: stream.writer.headForOthers, now: Monotonic.nanoseconds())
            // Under load the zeros would be a second copy of all that is written: there, batches are large and a sync that has
            // new blocks to record is shared by many. When little is written, each write waits for a sync of its own.
            if hasLooked, load.isQuiet { zeroAhead() }
            if hasLooked {
                confirmLastBatch()
                measure(withSegments: hasFewSegments)
                blobs.recentlyRead.age()
                if isBehind { configuration.processor?.noteDeviceOutOfSync() }
            }
            watch.closeFiles()
            if load.isIdle, catalog.waiting > 0 { try? flushIndex() }
            let room = space.room()
            packer.hasRoom.store(room > 0, ordering: .relaxed)
            if !gauge.canAffordSpare(room: room) { removeSpares() }
            removal.takeTurn(
                blobs, isUrgent: removal.isUnderWay && room <= 0, mayKeep: room > blobs.spareLimit,
                clock: Monotonic.nanoseconds, next: { catalog.nextRetiredBlob(of: blobs) })
            // Failures are logged where they happen, and tried again with the next round.
            if catalog.isFlushing { pace.noteFlush(now: Monotonic.nanoseconds()) }
            let isFlushed = (try? finishFlush()) != nil
            // One piece: a flush that waits goes first, and merges go on where they were.
            isMerging = isFlushed && tidyIndex { true }
        }
    }

    /// For a signal or until the next round; meanwhile goes on with the next segment.
    private func waitForMaintenance(milliseconds: Int) {
        var left = milliseconds
        repeat {
            // A device that is being filled at full speed would give half of its disk to zeros.
            let isFilling = (isBehind || isRotational) && stream.writer.isWritingBulk
            let isWanted = !isFilling && stream.writer.wantsSpare(after: Self.busyBytes) && hasRoomForDraft
            if isWanted { prepareSpare() }
            let time = isWanted && stream.writer.isDrafting ? min(Self.draftingPeriod, left) : left
            if maintenance.wait(milliseconds: time) { return }
            left -= time
        } while left > 0
    }

    private func runCompaction() {
        let period = configuration.compactionPeriod.components
        let milliseconds = period.seconds * 1000 + period.attoseconds / 1_000_000_000_000_000
        var nextWalk = ContinuousClock.now + configuration.evictionPeriod
        sweepOrphans(betweenFolders: WalkTurns(gauge, compact: compactAll).giveWay)
        while !state.withLock({ $0.isClosed }) {
            compaction.wait(milliseconds: Int(max(1, milliseconds)))
            compactAll(until: nextWalk)
            if !hasFewSegments { measure(withSegments: true) }
            guard ContinuousClock.now >= nextWalk else { continue }
            walkEvictions()
            nextWalk = .now + configuration.evictionPeriod
            compaction.raise()
        }
    }

    private func walkEvictions() {
        do throws(DeviceLogError) { try forgetEvictions(betweenPages: WalkTurns(gauge, compact: compactAll).giveWay) } catch {
            guard error != .closed, !state.withLock({ $0.isClosed }) else { return }
            logger.warning("Failed to clean up evicted records", metadata: ["error": "\(error)"])
        }
    }

    /// On a disk in constant use, there is always another segment to compact. A nearly full one cannot stop for that.
    private func compactAll(until deadline: ContinuousClock.Instant) {
        defer { queue.admitWrites(garbage: nil) }
        do throws(DeviceLogError) {
            while !state.withLock({ $0.isClosed }) {
                guard try compact(), ContinuousClock.now < deadline || gauge.pressure == .critical else { break }
            }
            try recycleEmptySegments()
        } catch {
            if error == .closed || state.withLock({ $0.isClosed }) { return }
            logger.warning("Compaction stopped", metadata: ["error": "\(error)"])
        }
    }

    private func prepareSpare() {
        do { try stream.writer.extendDraft(now: Monotonic.nanoseconds()) } catch {
            logger.warning("Failed to create a spare segment", metadata: ["errno": "\(error.errno)"])
        }
    }

    func zeroAhead() {
        var pieces = 0
        do {
            while !space.isAtReserve(), try stream.writer.zeroPiece(ahead: configuration.zeroAhead) {
                pieces += 1
                if catalog.isFlushing { break }
            }
            if pieces > 0 { try stream.writer.syncZeros() }
        } catch {
            logger.warning("Failed to zero log space in advance", metadata: ["errno": "\(error.errno)"])
            guard stream.writer.syncFailure != nil else { return }
            // The commit stream fails the device with its next batch; do not wait for a client to bring one.
            _ = queue.append(QueuedOperation(operation: .wake, completion: nil, size: 0), limited: false)
        }
    }
}

/// How much is being written, as seen from second to second.
struct LoadWatch {
    /// Nanoseconds between two looks.
    private static let period: UInt64 = 900_000_000
    /// Written meanwhile, at most, by a device that counts as quiet.
    private static let quietBytes: Int64 = 1 << 20
    /// After so many nanoseconds without a write a device is idle.
    private static let idleAfter: UInt64 = 10_000_000_000

    private var head: (segment: UInt32, offset: Int64)
    private var lastLook: UInt64
    private var lastWrite: UInt64
    private(set) var isQuiet = false
    private(set) var isIdle = false

    init(head: (segment: UInt32, offset: Int64), now: UInt64) {
        self.head = head
        lastLook = now
        lastWrite = now
    }

    /// Whether it was time for a look.
    @discardableResult
    mutating func note(head: (segment: UInt32, offset: Int64), now: UInt64) -> Bool {
        guard now - lastLook >= Self.period else { return false }
        lastLook = now
        let isSame = head.segment == self.head.segment
        isQuiet = isSame && head.offset - self.head.offset < Self.quietBytes
        if !isSame || head.offset != self.head.offset { lastWrite = now }
        isIdle = now - lastWrite >= Self.idleAfter
        self.head = head
        return true
    }
}

enum Pause {
    static func milliseconds(_ count: Int) { microseconds(count * 1000) }

    static func microseconds(_ count: Int) { usleep(UInt32(count)) }
}
