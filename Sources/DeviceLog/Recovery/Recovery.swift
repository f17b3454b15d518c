internal import Glibc
internal import Logging
internal import Ring

/// Brings catalog and log together at the start: replays what the index does not cover, finds the end of the log.
///
/// Batch N + 1 is written only after batch N was synced, so only the last batch can be torn: its records are verified
/// wholly, and the first that fails ends the log. Damage before it is corruption; it is passed over and counted.
///
/// Seals and unsealed segments are read past the page cache, which may still show what a failed sync has not written.
struct Recovery {
    /// What is behind the last flush may lie in three.
    private static let ordinarySegments = 3
    private static let checkedSegments = 8

    /// Where and how the log goes on.
    struct Result {
        var lastSegment: UInt32
        var end: UInt32
        var nextSegment: UInt32
        var nextBatch: UInt64
        /// The log before it is in the index.
        var flushed: LogPosition
        /// Keys of object writes that were not confirmed.
        var unconfirmed: [ObjectKey]
        /// The oldest position of those.
        var oldestUnconfirmed: LogPosition?
        var replayedRecords: Int
    }

    let catalog: Catalog
    let files: SegmentFiles
    let configuration: Configuration
    let logger: Logger

    func run() throws(DeviceLogError) -> Result {
        let segments = try list()
        // A newer program would have written the newest ones. The others are checked when they have to be read.
        try requireKnownFormat(segments.suffix(Self.checkedSegments))
        try requireLog(segments)
        let state = try usableState(segments)
        // A flush covers only what has been synced and sealed.
        let replayed = segments.filter { $0 >= min(state.covered, state.unconfirmed).segment }
        try requireKnownFormat(replayed.dropLast(Self.checkedSegments))
        var replay = Replay(catalog: catalog, state: state, configuration: configuration)
        let seals = try syncedSeals(of: replayed)
        try replay.walk(segments, seals: seals, files: files) { done, all in
            // An ordinary start reads a few.
            guard all > Self.ordinarySegments else { return }
            logger.notice("Reading the log", metadata: ["segments": "\(done)", "of": "\(all)"])
        }
        try replay.finish()
        if replay.losses > 0 {
            logger.error("Records were lost in the log", metadata: ["places": "\(replay.losses)"])
        }
        let end = replay.end
        for segment in segments where segment >= end.segment && seals[segment] == nil {
            let offset = segment == end.segment ? end.offset : UInt32(SegmentHeader.reserved)
            try seal(SegmentSeal(segment: segment, end: offset, lastBatch: replay.highestBatch))
        }
        return Result(
            lastSegment: end.segment, end: end.offset,
            nextSegment: max(segments.last ?? 0, state.covered.segment, end.segment) + 1,
            nextBatch: max(replay.highestBatch, state.batch) + 1, flushed: replay.flushed,
            unconfirmed: replay.unconfirmed,
            oldestUnconfirmed: replay.oldestUnconfirmed, replayedRecords: replay.records)
    }

    private func list() throws(DeviceLogError) -> [UInt32] {
        do { return try files.scan() } catch { throw DeviceLogError(error) }
    }

    /// Refuses an empty log beside an index that refers to one: a rebuild would erase the index and delete every blob.
    private func requireLog(_ segments: [UInt32]) throws(DeviceLogError) {
        guard segments.isEmpty, let state = try? catalog.index.state(), state.covered.segment > 0 else { return }
        throw .missingLog(files.directory)
    }

    /// What a newer program wrote would look like damage, and be given up.
    private func requireKnownFormat(_ segments: [UInt32]) throws(DeviceLogError) {
        for segment in segments {
            let version: UInt32?
            do { version = try SegmentHeader.version(of: files.file(segment)) } catch { throw DeviceLogError(error) }
            guard let version, version != SegmentHeader.version else { continue }
            throw .otherFormat(files.path(segment), version, known: SegmentHeader.version)
        }
    }

    /// Reads the seals, and syncs what they do not cover. After a kill the last batch or the last seal may be in memory
    /// only, and the replay writes an index that relies on them.
    private func syncedSeals(of segments: [UInt32]) throws(DeviceLogError) -> [UInt32: SegmentSeal] {
        func seal(of segment: UInt32) throws(FileError) -> SegmentSeal? {
            try SegmentSeal.read(segment, from: files.openUncached(segment))
        }
        var seals: [UInt32: SegmentSeal] = [:]
        do throws(FileError) {
            for segment in segments {
                // A failed sync may also have left the first page unreadable.
                seals[segment] = try? seal(of: segment)
                guard seals[segment] == nil else { continue }
                try files.file(segment).syncAfterFailure()
                seals[segment] = try seal(of: segment)
            }
            if let last = seals.keys.max() { try files.file(last).sync() }
        } catch {
            throw DeviceLogError(error)
        }
        return seals
    }

    /// Ends a segment where a crash left it: nothing is ever written behind a torn batch.
    private func seal(_ seal: SegmentSeal) throws(DeviceLogError) {
        do {
            let file = try files.file(seal.segment)
            // A full disk had no room for the header, and may have none for this. There is nothing in it.
            guard try file.length() > Int64(SegmentHeader.reserved) else { return }
            try seal.write(to: file)
        } catch {
            throw DeviceLogError(error)
        }
    }

    /// The state of the index, or of an empty one when it does not fit the log.
    private func usableState(_ segments: [UInt32]) throws(DeviceLogError) -> IndexState {
        do {
            if let state = try catalog.index.state() {
                let known = Set(segments)
                let missing = state.liveBytes.contains { $0.value > 0 && !known.contains($0.key) }
                let isBehindLog = state.covered.segment > segments.last ?? 0
                if !missing, !isBehindLog {
                    try catalog.load(state)
                    return state
                }
            } else if segments.isEmpty {
                return IndexState()
            }
            logger.notice("Rebuilding the index from the log")
        } catch {
            logger.error("The index is damaged and is rebuilt from the log", metadata: ["error": "\(error)"])
        }
        try catalog.index.erase()
        return IndexState()
    }
}
