internal import Glibc
internal import Logging
internal import Ring
internal import Synchronization

/// Takes what waits, decides, lays it out, writes and syncs it, makes it visible, and tells who waited.
///
/// It is no thread: `CommitThread` or a test drives it, one at a time.
final class CommitStream: @unchecked Sendable {
    /// Sync times by powers of two of microseconds, and so on; read by `statistics()`.
    struct Figures {
        var commits: UInt64 = 0
        var records: UInt64 = 0
        var syncNanoseconds: UInt64 = 0
        var syncHistogram = [UInt64](repeating: 0, count: 24)
        var failure: DeviceLogError?
        var isFull = false
    }

    /// Operations between the one that is decided and that for which memory is fetched.
    private static let foresight = 3
    private static let mostUntilLook = 15

    let configuration: Configuration
    let catalog: Catalog
    let queue: WriteQueue
    let writer: LogWriter
    let unconfirmed: Unconfirmed
    let reader: RecordReader
    let figures = Mutex(Figures())
    private let space: SpaceGauge
    private let logger: Logger

    let overwrites = OverwriteGuard()
    let buffer: BatchBuffer
    let changes: Changes
    private var waiting: [QueuedOperation] = []
    /// Where the batch begins in `waiting`, and what comes after those of it that are decided.
    private var first = 0
    private var next = 0
    /// Of the batch, one after the other.
    private var outcomes: [WriteOutcome] = []
    private var use = BatchUse()
    let scheduler: DiskScheduler
    var newPositions: [LogPosition] = []
    var reservations: Reservations
    let reservationFile: ReservationFile
    var nextPending: UInt64
    private var isAtReserve: Bool { room <= 0 }
    /// Free bytes above the reserve, when they were last looked at.
    private(set) var room = Int64.max
    /// For the operation that is being decided.
    private(set) var isFull = false
    /// Batches until the free space is looked at again.
    private var untilLook = 0
    private var failure: DeviceLogError?
    /// Whether the batch has the record that confirms the one before, and the end of the last batch that had nothing else.
    var isConfirming = false
    private(set) var confirmed: LogPosition
    let compressedSpaces = CompressedSpaces()
    /// Where a body is compressed before it is appended to the batch.
    var compressionScratch: [UInt8] = []

    init(
        configuration: Configuration, catalog: Catalog, queue: WriteQueue, writer: LogWriter,
        unconfirmed: Unconfirmed, reader: RecordReader, space: SpaceGauge, reservationFile: ReservationFile,
        logger: Logger
    ) {
        self.configuration = configuration
        self.catalog = catalog
        self.queue = queue
        self.writer = writer
        self.unconfirmed = unconfirmed
        self.reader = reader
        self.space = space
        self.reservationFile = reservationFile
        reservations = Reservations(abandoned: reservationFile.abandoned)
        self.logger = logger
        scheduler = DiskScheduler(configuration)
        buffer = BatchBuffer(reader.recent)
        changes = Changes(catalog)
        nextPending = catalog.memory.withLock { $0.nextPending }
        // What was written before the start is sealed.
        confirmed = writer.head
    }

    /// Commits one batch; false when nothing waited.
    func commitOnce() -> Bool {
        if next == waiting.count {
            waiting.removeAll(keepingCapacity: true)
            next = 0
            queue.take(into: &waiting)
        }
        guard next < waiting.count else { return false }
        commitBatch()
        return true
    }

    /// Whether part of what was taken from the queue still waits.
    var hasMore: Bool { next < waiting.count }

    /// Seals the log, by which the next start knows that every batch was synced.
    func seal() {
        noteSyncFailure()
        guard failure == nil else { return }
        do {
            try writer.seal()
        } catch {
            failure = DeviceLogError(error)
            logger.error("The log cannot be sealed", metadata: ["errno": "\(error.errno)"])
        }
    }

    /// Records of the last batch that had any for clients, without those of compaction and other patient ones; for the commit thread.
    private(set) var lastBatchRecords = 0
    /// How long the last batch took to become durable.
    private(set) var lastSyncNanoseconds: UInt64 = 0
    /// Nanoseconds of its end.
    let lastClientBatch = Atomic<UInt64>(0)

    // MARK: One batch

    private func commitBatch() {
        changes.removeAll()
        outcomes.removeAll(keepingCapacity: true)
        newPositions.removeAll(keepingCapacity: true)
        isConfirming = false
        noteSyncFailure()
        lookAtSpace()
        let firstPending = nextPending
        waiting.withUnsafeBufferPointer { fillBatch($0) }

        var error = failure
        if error == nil, buffer.records > 0 { error = use.measure(scheduler, queue, writeBuffer) }
        if let error {
            // What of the batch is on the disk nobody knows, and a record there has to find its body. Without a record the next start removes it.
            // A full disk may have taken the batch's first records too.
            if failure != nil || !writer.eraseFailedBatch() { waiting.withUnsafeBufferPointer { releaseBlobs($0) } }
            nextPending = firstPending
            for index in outcomes.indices { outcomes[index] = .failed(error) }
        } else {
            catalog.apply(changes)
            unconfirmed.add(newPositions)
            waiting.withUnsafeBufferPointer { releaseBlobs($0) }
        }
        reservations.endBatch(isDurable: error == nil)
        if failure == nil { reservationFile.save(&reservations, batch: waiting, from: first, &outcomes) }
        let isConfirmation = isConfirming && buffer.records == 1
        if isConfirmation, error == nil { confirmed = writer.head }
        noteFigures(commits: isConfirmation ? 0 : 1, records: error == nil && !isConfirmation ? buffer.records : 0)
        if error == nil, use.requests > 0 {
            lastBatchRecords = use.requests
            lastClientBatch.store(Monotonic.nanoseconds(), ordering: .relaxed)
        }
        waiting.withUnsafeBufferPointer { deliver($0) }
        // Holding requests and their buffers until the next batch would keep memory for nothing.
        if next == waiting.count {
            waiting.removeAll(keepingCapacity: true)
            next = 0
        }
    }

    /// Fails the device if a sync of a segment has failed, here or on the maintenance thread.
    private func noteSyncFailure() {
        guard failure == nil, let error = writer.syncFailure else { return }
        failure = .io(errno: error.errno)
        figures.withLock { $0.failure = failure }
        logger.critical("The device no longer accepts writes", metadata: ["errno": "\(error.errno)"])
    }

    /// Not for each batch while there is room for many.
    private func lookAtSpace() {
        guard untilLook == 0 else { return untilLook -= 1 }
        room = space.room()
        untilLook = room > Int64(Self.mostUntilLook * 4 * configuration.maximumBatchBytes) ? Self.mostUntilLook : 0
    }

    /// Decides operations and lays out their records until the batch or the segment is full.
    ///
    /// - Parameter operations: `waiting`, whose elements are looked at where they lie: a copy of each would cost more than most decisions.
    private func fillBatch(_ operations: UnsafeBufferPointer<QueuedOperation>) {
        beginBatch()
        first = next
        use = BatchUse()
        while next < operations.count, outcomes.count < configuration.maximumBatchRecords {
            if next + Self.foresight < operations.count { operations[next + Self.foresight].operation.prefetch(catalog) }
            let queued = operations[next]
            if failure == nil {
                let size = maximumRecordLength(queued)
                if buffer.count + size > writer.room || (buffer.records == 0 && writer.shouldRollEarly) {
                    guard buffer.records == 0 else { return }
                    if let error = rollSegment() {
                        finish(queued, .failed(error))
                        continue
                    }
                } else if buffer.count + size > configuration.maximumBatchBytes, buffer.records > 0 {
                    return
                }
            }
            isFull = isAtReserve && !mayUseReserve(queued.reserveAccess, for: queued.operation)
            finish(queued, decide(queued.operation))
        }
    }

    private func mayUseReserve(_ access: ReserveAccess, for operation: Operation) -> Bool {
        if access == .essential, case .write(let write) = operation, write.isBookkeeping { return true }
        return access != .none && space.room(with: access, segmentSize: configuration.segmentSize) > Int64(buffer.count)
    }

    private func beginBatch() {
        buffer.begin(segment: writer.segment, offset: writer.offset, batch: writer.takeBatch(), lead: writer.lead)
    }

    private func finish(_ queued: QueuedOperation, _ outcome: WriteOutcome) {
        outcomes.append(outcome)
        use.add(queued)
        next += 1
    }

    private func decide(_ operation: Operation) -> WriteOutcome {
        if let failure { return .failed(failure) }
        do {
            return try decideOperation(operation)
        } catch {
            return .failed(error)
        }
    }

    private func rollSegment() -> DeviceLogError? {
        do {
            try writer.roll()
            beginBatch()
            return nil
        } catch {
            let reason = DeviceLogError(error)
            noteSyncFailure()
            if reason == .full { untilLook = 0 } else { failure = reason }
            logger.error("Failed to create a log segment", metadata: ["errno": "\(error.errno)"])
            return failure ?? reason
        }
    }

    /// Nil when the batch is durable.
    private func writeBuffer() -> DeviceLogError? {
        let start = Monotonic.nanoseconds()
        do {
            try writer.write(buffer)
        } catch {
            let reason = DeviceLogError(error)
            untilLook = 0
            if writer.syncFailure != nil || reason != .full {
                failure = .io(errno: error.errno)
                logger.critical("The device no longer accepts writes", metadata: ["errno": "\(error.errno)"])
            }
            return failure ?? reason
        }
        let duration = Monotonic.nanoseconds() - start
        lastSyncNanoseconds = duration
        figures.withLock { figures in
            figures.syncNanoseconds += duration
            let bits = UInt64.bitWidth - (duration / 1000).leadingZeroBitCount
            figures.syncHistogram[min(bits, figures.syncHistogram.count - 1)] += 1
        }
        return nil
    }

    /// What nobody asked for does not count: others take commits for a sign of clients.
    private func noteFigures(commits: UInt64, records: Int) {
        figures.withLock { figures in
            figures.commits += commits
            figures.records += UInt64(records)
            figures.failure = failure
            figures.isFull = isAtReserve
        }
    }

    /// Blobs whose put was stored belong to their records now; the others stay with who staged them and may be put again.
    private func releaseBlobs(_ operations: UnsafeBufferPointer<QueuedOperation>) {
        for (index, outcome) in outcomes.enumerated() {
            switch outcome {
            case .stored, .listed: break
            default: continue
            }
            guard let blob = operations[first + index].blob else { continue }
            // A repetition has its bytes already.
            if changes.blobs[blob.id] != nil { blob.release() } else { blob.discard() }
        }
    }

    // MARK: Answers

    /// One call per sink: there are few, so a list is searched.
    private func deliver(_ operations: UnsafeBufferPointer<QueuedOperation>) {
        var groups: [(sink: any CompletionSink, finished: [FinishedWrite])] = []
        let areRowsAnswered = queue.finish(upTo: next)
        for (index, outcome) in outcomes.enumerated() {
            guard let completion = operations[first + index].completion else { continue }
            if areRowsAnswered, operations[first + index].isRow { continue }
            let sink = completion.sink
            let write = FinishedWrite(completion: completion, outcome: outcome)
            if let index = groups.firstIndex(where: { $0.sink === sink }) {
                groups[index].finished.append(write)
            } else {
                groups.append((sink, [write]))
                groups[groups.count - 1].finished.reserveCapacity(outcomes.count)
            }
        }
        for group in groups { group.sink.deliver(group.finished) }
    }
}

/// The clock for durations.
enum Monotonic {
    static func nanoseconds() -> UInt64 {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
    }
}

/// Whether free space is down to the reserve.
package struct SpaceGauge: Sendable {
    let directory: String
    let fileSystem: any FileSystem
    let reserve: Int64?

    func isAtReserve() -> Bool { room() <= 0 }

    /// Free bytes, by default above the reserve; as many as there can be when the file system does not say.
    func room(withReserve: Bool = false) -> Int64 {
        guard let (free, total) = try? fileSystem.space(at: directory) else { return .max }
        return withReserve ? free : free - (reserve ?? Self.defaultReserve(total: total))
    }

    /// Free bytes for a write with this access. Half of the reserve, and one segment, always stay for deletes and compaction.
    func room(with access: ReserveAccess, segmentSize: Int) -> Int64 {
        guard let (free, total) = try? fileSystem.space(at: directory) else { return .max }
        let reserve = reserve ?? Self.defaultReserve(total: total)
        let usable = max(0, min(reserve / 2, reserve - Int64(segmentSize)))
        switch access {
        case .none: return free - reserve
        case .limited: return free - reserve + usable / 2
        case .essential: return free - reserve + usable
        }
    }

    package static func defaultReserve(total: Int64) -> Int64 {
        min(max(total / 50, 1 << 30), total / 10)
    }
}
