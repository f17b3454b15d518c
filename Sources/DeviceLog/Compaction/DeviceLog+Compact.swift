internal import Logging
internal import NIOCore
internal import Synchronization

/// Compaction: segments with much garbage are emptied and used again.
extension DeviceLog {
    /// Records copied between two waits for the commit stream, and their bytes, if they are not one: the writes of clients are in the same batches,
    /// and wait for all that is in them. Where space is short or the disk is idle, so many that a hard disk seldom seeks.
    private static let stride = (records: 64, bytes: 32 << 10)
    private static let longStride = (records: 2048, bytes: 2 << 20)
    /// The scan brings records up to this size into the page cache, so they need no read of their own.
    private static let prefetchedBytes: UInt32 = 16 << 10

    /// Empties the segment with the most garbage, if any has enough; false when nothing was or could be given back. Blocks for
    /// as long as the copying takes; one caller at a time. The space is free after the next flush of the index, which
    /// it starts.
    @discardableResult
    package func compact() throws(DeviceLogError) -> Bool {
        guard let (segment, garbage) = try compactionCandidate() else { return false }
        configuration.compactionSteering?.begin(liveBytes(of: segment))
        do {
            try relocateRecords(of: segment, garbage)
        } catch let error as DeviceLogError {
            throw error
        } catch {
            throw (error as? FileError).map { DeviceLogError($0) } ?? .closed
        }
        configuration.compactionSteering?.end()
        let left = liveBytes(of: segment)
        guard left <= 0 else {
            // Its records are damaged; reads find that out, and repairs supersede them.
            state.withLock { _ = $0.stuckSegments.insert(segment) }
            logger.error("Failed to compact a segment", metadata: ["segment": "\(segment)", "bytes": "\(left)"])
            return false
        }
        try flushCovering()
        try recycleEmptySegments()
        // Writes that were not confirmed hold it back: later then.
        return try segmentSizes()[segment] == nil
    }

    /// Gives up the segments that nothing refers to, in memory or in the index. After a flush.
    func recycleEmptySegments() throws(DeviceLogError) {
        guard let covered = try catalog.index.state() else { return }
        do {
            if !gauge.canAffordSpare(room: space.room()) { try files.removeSpares() }
            for (segment, size) in try segmentSizes().sorted(by: { $0.key < $1.key }) {
                let isWritten = segment >= min(covered.covered.segment, stream.writer.segment)
                guard !isWritten, segment < min(covered.unconfirmed.segment, oldestUnconfirmedSegment) else { break }
                guard covered.liveBytes[segment] ?? 0 <= 0, liveBytes(of: segment) <= 0 else { continue }
                // The unused end of a larger file from an earlier version would count as garbage for ever.
                let fits = size <= Int64(configuration.segmentSize)
                try files.recycle(segment, mayKeep: fits && gauge.canAffordSpare(room: space.room()))
                catalog.memory.withLock { $0.liveBytes[segment] = nil }
            }
        } catch let error as FileError {
            throw DeviceLogError(error)
        } catch {
            throw error as? DeviceLogError ?? .closed
        }
    }

    private var oldestUnconfirmedSegment: UInt32 { oldestUnconfirmed?.segment ?? .max }

    private var oldestUnconfirmed: LogPosition? {
        let floor = state.withLock { $0.restartFloor }
        return [floor, unconfirmed.oldest].compactMap { $0 }.min()
    }

    /// What to empty next.
    private func compactionCandidate() throws(DeviceLogError) -> (segment: UInt32, garbage: PressureGauge.Garbage)? {
        let current = stream.writer.segment
        let given = state.withLock { $0.stuckSegments }
        let floor = oldestUnconfirmedSegment
        let rewriteBefore = state.withLock { $0.rewrite.before }
        let pressure = gauge.pressure
        var oldest: UInt32?
        var best: (segment: UInt32, share: Double)?
        var garbage: Int64 = 0
        for (segment, size) in try segmentSizes()
        where segment < current && segment < floor && !given.contains(segment) && size > 0 {
            let live = liveBytes(of: segment)
            garbage += size - live
            // Its space would not come back while a client reads from it.
            if pressure > .none, files.hasReaders(segment) { continue }
            let share = 1 - Double(live) / Double(size)
            let isWorthIt = gauge.isWorthCompacting(garbage: size - live, share: share, under: pressure)
            if isWorthIt, share > best?.share ?? 0 { best = (segment, share) }
            if segment < rewriteBefore, segment < oldest ?? .max { oldest = segment }
        }
        let live = catalog.memory.withLock { $0.liveBytes.values.reduce(0, +) }
        let chosen = state.withLock { $0.rewrite.choose(oldest, or: best?.segment, isNearlyFull: pressure > .none) }
        return chosen.map { ($0, (garbage, live)) }
    }

    private func relocateRecords(of segment: UInt32, _ garbage: PressureGauge.Garbage) throws {
        let file = try files.openAnew(segment)
        file.readNothingAhead()
        let scanner = try SegmentScanner(
            segment: segment, file: file, from: UInt32(SegmentHeader.reserved),
            end: SegmentSeal.read(segment, from: file)?.end, minimumBatch: 0)
        var group: [RecordHeader] = []
        var bytes = 0
        var urgency = assess(garbage, passed: 0)
        scheduler.begin(.compaction)
        defer { scheduler.leave(.compaction) }
        while liveBytes(of: segment) > 0 {
            let event = try scanner.next()
            if case .record(let header) = event {
                // Going back for the live records would cost a seek for each.
                if header.length <= Self.prefetchedBytes || urgency != .routine || isRotational { try scanner.prefetch(header) }
                group.append(header)
                bytes += Int(header.length)
            }
            let isEnd = event == .end
            let stride = urgency == .routine ? Self.stride : Self.longStride
            if group.count >= stride.records || bytes >= stride.bytes || isEnd {
                scheduler.leave(.compaction)
                let goesOn = configuration.compactionSteering?.advance(Int64(bytes), urgency) ?? true
                scheduler.enter(.compaction, isUrgent: urgency == .shortOfSpace)
                guard goesOn else { throw DeviceLogError.closed }
                // Where the index is damaged, the commit stream meets that too, and the segment is set aside.
                let counting = group.filter { (try? mayCount($0)) ?? true }
                // Before the copies, so that the writes that this admits share their sync.
                urgency = assess(garbage, passed: bytes - counting.reduce(0) { $0 + Int($1.length) })
                try relocateCounting(counting)
                group.removeAll(keepingCapacity: true)
                bytes = 0
            }
            if isEnd { return }
        }
        // The rest of the segment is garbage.
        _ = assess(garbage, passed: bytes + max(0, Int(try file.length()) - Int(scanner.offset)))
    }

    /// Decides how the next stride goes. On a nearly full device it also admits writes for the garbage that was passed.
    private func assess(_ garbage: PressureGauge.Garbage, passed: Int) -> CompactionSteering.Urgency {
        let pressure = gauge.pressure
        if configuration.driver == .threads { queue.admitWrites(garbage: pressure == .critical ? passed : nil) }
        if let urgency = gauge.urgency(of: garbage, under: pressure) { return urgency }
        return scheduler.isShared(.compaction) || configuration.driver == .manual ? .routine : .idle
    }

    /// Whether a record may still count: those of objects and rows that do not are told apart here, so that the commit stream, which clients wait for, has
    /// less to look up. What does not count never will again. The bytes of those that do are read here too: the commit stream finds them in memory.
    private func mayCount(_ header: RecordHeader) throws(DeviceLogError) -> Bool {
        switch header.kind {
        case .pendingDone: return false
        case .put, .metadata, .tombstone, .quarantine, .eviction:
            guard let entry = try catalog.object(header.objectKey),
                entry.record == header.location || entry.data == header.location
            else { return false }
            if entry.body == header.location, header.length <= Self.prefetchedBytes { return true }
            // Where they are damaged the commit stream finds that out again, and says so.
            if entry.kind == .live { _ = try? reader.record(at: entry.body, mayBlock: true) }
            return true
        case .row:
            guard let kind = TableKind(rawValue: header.space),
                let (_, content) = try? reader.record(at: header.location, mayBlock: true),
                let name = content.getBytes(at: content.readerIndex, length: Int(header.metadataLength))
            else { return true }
            return try catalog.row(RowKey(TableKey(kind: kind, hash: header.hash), name))?.record == header.location
        case .tableInfo, .pending: return true
        }
    }

    private func relocateCounting(_ headers: [RecordHeader]) throws(DeviceLogError) {
        for (header, outcome) in zip(headers, perform(headers.map { .relocate($0) })) {
            var outcome = outcome
            // What it belongs to was written in the same batch: now that can be read.
            if case .failed(.busy) = outcome { outcome = perform(.relocate(header)) }
            switch outcome {
            case .failed(.corrupt):
                guard header.kind == .put || header.kind == .metadata else { continue }
                _ = perform(.quarantine(header.objectKey, header.location))
                // Unless something newer has come, which the damage is no matter of.
                if (try? catalog.object(header.objectKey))?.kind == .quarantined { tellOfDamage(header.objectKey) }
            case .failed(.busy): continue
            case .failed(let error): throw error
            case .stored, .listed, .superseded, .replaced, .missing, .baseMismatch, .conditionFailed, .refused,
                .excluded, .outdated, .fenced:
                continue
            }
        }
    }

    /// Waits until the index covers everything that is committed now, and knows of all that is confirmed now.
    private func flushCovering() throws(DeviceLogError) {
        let head = stream.writer.head
        let floor = min(oldestUnconfirmed ?? head, head)
        while true {
            if let state = try catalog.index.state(), state.covered >= head, state.unconfirmed >= floor { return }
            try flushIndex()
            if case .threads = configuration.driver {
                Pause.milliseconds(5)
                try finishFlush()
                if let failure = state.withLock({ $0.indexFailure }) { throw failure }
                if state.withLock({ $0.isClosed }) { throw .closed }
            }
        }
    }

    func liveBytes(of segment: UInt32) -> Int64 {
        catalog.memory.withLock { $0.liveBytes[segment] ?? 0 }
    }

    /// Lengths of the segment files by segment.
    func segmentSizes() throws(DeviceLogError) -> [UInt32: Int64] {
        do {
            var sizes: [UInt32: Int64] = [:]
            let head = stream.writer.headForOthers.segment
            for segment in try files.segments() {
                // Zeros may still be on their way to the one before the head.
                sizes[segment] = try files.length(of: segment, isFinal: segment < head && head - segment > 1)
            }
            return sizes
        } catch {
            throw DeviceLogError(error)
        }
    }
}
