internal import Logging
internal import Ring
internal import Synchronization

/// Driving, watching and comparing a device.
extension DeviceLog {
    // MARK: Driving

    /// Commits one batch; false when nothing waited. Only with the manual driver.
    @discardableResult
    package func commitOnce() -> Bool {
        // Whoever drives the device by hand does not wait for lookups.
        guard stream.commitOnce() || (configuration.driver == .manual && queue.release(nil) && stream.commitOnce())
        else { return false }
        if catalog.waiting >= configuration.memoryEntries || isReplayLong { beginFlush() }
        if case .manual = configuration.driver {
            removeRetiredBlobs()
            if catalog.isFlushing {
                try? finishFlush()
                tidyIndex()
            }
        }
        return true
    }

    /// Whether `commitOnce` has something to do.
    package var hasQueuedWrites: Bool { stream.hasMore || queue.count > 0 }

    /// Writes something behind the last batch, where nothing was written since the last call: as long as that is the end of the log, damage to it
    /// can't be told from a write that was under way when the process ended, and the next start would take it that nothing was lost.
    ///
    /// For about once a second.
    package func confirmLastBatch() {
        let (segment, offset) = stream.writer.headForOthers
        let head = LogPosition(segment: segment, offset: UInt32(clamping: offset))
        let isWanted = state.withLock { state in
            defer { state.head = head }
            guard head == state.head, head != state.confirmedHead else { return false }
            state.confirmedHead = head
            return true
        }
        guard isWanted else { return }
        _ = queue.append(
            QueuedOperation(operation: .confirmBatch, completion: nil, size: 0, isPatient: true), limited: false)
    }

    /// Moves everything that was committed to the index. With the threaded driver it asks the commit thread to; it
    /// returns at once.
    package func flushIndex() throws(DeviceLogError) {
        switch configuration.driver {
        case .threads:
            state.withLock { $0.flushWanted = true }
            _ = queue.append(
                QueuedOperation(operation: .wake, completion: nil, size: 0),
                limited: false)
        case .manual:
            try finishFlush()
            beginFlush()
            try finishFlush()
        }
    }

    /// Large records fill the log faster than the memory layer; what a start has to read stays bounded all the same.
    private var isReplayLong: Bool {
        let flushed = state.withLock { $0.flushed }
        let head = stream.writer.head
        let bytes =
            Int64(head.segment - flushed.segment) * Int64(configuration.segmentSize)
            + Int64(head.offset) - Int64(flushed.offset)
        return bytes >= configuration.maximumReplayBytes && !catalog.isFlushing
    }

    /// Sets the memory layer aside; between batches only.
    func beginFlush() {
        let covered = stream.writer.head
        let floor = state.withLock { state in
            state.flushWanted = false
            return state.restartFloor
        }
        let oldest = [floor, unconfirmed.oldest].compactMap { $0 }.min() ?? covered
        let batch = stream.writer.nextBatch - 1
        guard catalog.beginFlush(covered: covered, batch: batch, unconfirmed: oldest) != nil else { return }
        state.withLock { $0.flushed = covered }
        maintenance.raise()
    }

    func finishFlush() throws(DeviceLogError) {
        guard catalog.isFlushing else { return }
        do {
            let result: Result<Void, DeviceLogError> = flushing.withLock { _ in
                do throws(DeviceLogError) { return .success(try catalog.finishFlush()) } catch {
                    return .failure(error)
                }
            }
            try result.get()
            state.withLock { state in
                state.indexFlushes += 1
                state.indexFailure = nil
            }
        } catch {
            indexHome.note(error)
            let isNew = state.withLock { state in
                defer { state.indexFailure = error }
                return state.indexFailure == nil
            }
            if isNew { logger.error("The index cannot be written", metadata: ["error": "\(error)"]) }
            throw error
        }
    }

    /// Lets the index merge what is due, until `isDue` says true or a flush waits; whether something may be left to do.
    @discardableResult
    func tidyIndex(until isDue: () -> Bool = { false }) -> Bool {
        flushing.withLock { _ in
            do throws(DeviceLogError) {
                return try catalog.index.tidy { isDue() || catalog.isFlushing || state.withLock { $0.isClosed } }
            } catch {
                if error == .corrupt { state.withLock { $0.isIndexDamaged = true } }
                logger.warning("Runs of the index cannot be merged", metadata: ["error": "\(error)"])
                return false
            }
        }
    }

    /// Removes the files of blobs whose records are superseded or keeps them for others, all at once: for who drives the device himself.
    func removeRetiredBlobs() {
        // A file that stays is swept at the next start.
        while let id = catalog.nextRetiredBlob(of: blobs) {
            if !blobs.keep(id) { try? blobs.remove(id) }
        }
    }

    /// Commits what is queued, brings the index up to date, gives the directory free. The device answers nothing
    /// afterwards but `.closed`.
    package func close() {
        let (threads, wasClosed) = state.withLock { state in
            defer { state.isClosed = true }
            return (state.threads, state.isClosed)
        }
        guard !wasClosed else { return }
        scheduler.close()
        workers.close()
        queue.close()
        maintenance.raise()
        compaction.raise()
        for thread in threads { thread.join() }
        while stream.commitOnce() {}
        // The next start sweeps what the maintenance thread has not come to: a stop waits for nothing that long.
        if case .manual = configuration.driver { removeRetiredBlobs() }
        stream.seal()
        if stream.figures.withLock({ $0.failure }) == nil {
            do {
                try finishFlush()
                beginFlush()
                try finishFlush()
            } catch {
                logger.error("Closed without the index", metadata: ["error": "\(error)"])
            }
        }
        do {
            try catalog.index.close(erasing: catalog.index.isDamaged || state.withLock { $0.isIndexDamaged })
        } catch {
            logger.error("The damaged index cannot be removed", metadata: ["error": "\(error)"])
        }
        for _ in 0..<2 { blobs.recentlyRead.age() }
        watch.closeFiles(isLast: true)
        withExtendedLifetime(state.withLock { $0.lock.take() }) {}
    }

    // MARK: Watching

    /// Tombstones on the device.
    package var tombstones: Int64 { catalog.memory.withLock { $0.counters.tombstones } }

    /// Blocks.
    package func statistics() -> DeviceStatistics {
        measure(withSegments: true)
        return knownStatistics
    }

    /// Never waits for the disk. Space and pending updates may be a second old, and a large device's garbage ten.
    package var recentStatistics: DeviceStatistics { configuration.driver == .manual ? statistics() : knownStatistics }

    /// Whether listing the segments is cheap.
    var hasFewSegments: Bool { catalog.memory.withLock { $0.liveBytes.count } <= 256 }

    /// Reads the figures that only the disk has. Blocks.
    func measure(withSegments: Bool) {
        indexHome.probe()
        let sizes = withSegments ? try? segmentSizes() : nil
        let live = catalog.memory.withLock { $0.liveBytes.values.reduce(0, +) }
        let space = try? directory.fileSystem.space(at: directory.path)
        let pending = try? catalog.pending(limit: 10_000).count
        state.withLock { state in
            if let sizes {
                state.measured.segments = sizes.count
                state.measured.garbageBytes = max(0, sizes.values.reduce(0, +) - live)
            }
            if let space { (state.measured.freeBytes, state.measured.totalBytes) = space }
            if let pending { state.measured.pendingUpdates = pending }
        }
    }

    private var knownStatistics: DeviceStatistics {
        var statistics = state.withLock { $0.measured }
        catalog.memory.withLock { memory in
            statistics.objects = memory.counters.objects
            statistics.tombstones = memory.counters.tombstones
            statistics.rows = memory.counters.rows
            statistics.quarantined = memory.counters.quarantined
            statistics.unidentifiedLosses = memory.counters.unidentifiedLosses
            statistics.liveBytes = memory.liveBytes.values.reduce(0, +)
        }
        stream.figures.withLock { figures in
            statistics.commits = figures.commits
            statistics.committedRecords = figures.records
            statistics.syncNanoseconds = figures.syncNanoseconds
            statistics.syncHistogram = figures.syncHistogram
            statistics.isReadOnly = figures.failure != nil
            statistics.isFull = figures.isFull
        }
        state.withLock { state in
            statistics.corruptRecords = state.corruptRecords
            statistics.indexFlushes = state.indexFlushes
            statistics.isIndexDamaged = state.isIndexDamaged || catalog.index.isDamaged
        }
        statistics.queuedWrites = queue.count
        statistics.unconfirmedWrites = unconfirmed.count
        return statistics
    }

    // MARK: Verifying

    /// Compares the digests with the index, entry by entry; false means that the index is damaged. It is thrown away
    /// then when the device is closed, so that the next start rebuilds it. Meaningful only while nothing is written.
    package func verifyIndex() throws(DeviceLogError) -> Bool {
        let computed = Digests()
        for policy in UInt8.min...UInt8.max {
            try versions(
                policy: policy, from: PathHash(high: 0, low: 0), through: PathHash(high: .max, low: .max)
            ) { key, version in
                computed.toggle(key, version)
                return true
            }
        }
        let all = 0..<Digests.buckets
        let isIntact = (UInt8.min...UInt8.max).allSatisfy { policy in
            digest(policy: policy, buckets: all) == computed.value(policy: policy, buckets: all)
        }
        if !isIntact {
            logger.error("The index is damaged, and is rebuilt at the next start")
            state.withLock { $0.isIndexDamaged = true }
        }
        return isIntact
    }

    /// Whether tables may lack rows that a damaged log has lost without a trace.
    package var mayLackRows: Bool { lostRecords.mayLackRows }
}
