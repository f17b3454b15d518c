internal import Glibc
internal import Synchronization

/// The end of the log: the segment that is written, and the roll to the next one. Used by the commit stream only, but
/// for zeros, which come from the maintenance thread.
final class LogWriter: @unchecked Sendable {
    private struct Zeroing {
        var segment: UInt32 = 0
        var file: (any File)?
        /// Behind it nothing was written yet, neither records nor zeros.
        var filled: Int64 = 0
        var head: Int64 = 0
        /// Batches for which the last large one still counts.
        var bulk = 0
    }

    private let files: SegmentFiles
    private let segmentSize: Int
    private let recent: RecentLog
    private let zeroing: Mutex<Zeroing>
    /// The errno of the first failed sync of a segment, on either thread; 0 while there is none.
    private let syncErrno = Atomic<Int32>(0)
    /// Held by the maintenance thread from before it syncs zeros until the outcome is in `syncErrno`.
    private let zeroSync = Mutex(())
    /// In the hands of the maintenance thread.
    private var draft: SpareDraft?
    /// When one could last not be written.
    private var draftFailure: UInt64?
    private var file: (any File)?
    /// The segment that is written, or the last one when none is open yet.
    private(set) var segment: UInt32
    private(set) var offset: UInt32
    private(set) var nextBatch: UInt64
    private var nextSegment: UInt32
    private var isGrowing = true
    /// The page that the head is in, as far as it is written: a write past the page cache begins with it.
    private let headPage = UnsafeMutableRawBufferPointer.allocate(
        byteCount: directAlignment, alignment: directAlignment)

    /// The log goes on in a new segment, made by the first write; the last one ended at `end`.
    init(
        files: SegmentFiles, recent: RecentLog, segmentSize: Int, last: UInt32, end: UInt32, nextSegment: UInt32,
        nextBatch: UInt64
    ) {
        self.files = files
        self.recent = recent
        self.segmentSize = segmentSize
        segment = last
        offset = end
        self.nextSegment = nextSegment
        self.nextBatch = nextBatch
        zeroing = Mutex(Zeroing(segment: last, head: Int64(end)))
    }

    deinit { headPage.deallocate() }

    /// Everything durable is before it.
    var head: LogPosition { LogPosition(segment: segment, offset: offset) }
    /// Whether a segment was opened by this writer.
    var isWriting: Bool { file != nil }
    /// Bytes that still fit into the segment.
    var room: Int { file == nil ? 0 : segmentSize - Int(offset) }

    /// Whether the segment grows as it is written, while a file whose blocks are on disk lies ready: leaving it early makes each sync
    /// cheaper from then on.
    var shouldRollEarly: Bool { file != nil && isGrowing && offset >= Self.earlyRoll && files.hasSpare }

    /// Nanoseconds from a failure to the next try.
    private static let draftRetry: UInt64 = 1_000_000_000
    /// What is worth a segment of its own.
    private static let earlyRoll: UInt32 = 8 << 20
    /// Bytes beside which the cost of a sync does not count, and the batches after which such a one is forgotten.
    private static let (largeBatch, bulkBatches) = (512 << 10, 64)

    /// Leaves the segment for the next one.
    func roll() throws(FileError) {
        try seal()
        let number = nextSegment
        let next = try files.create(number)
        let forZeros = try files.openForZeroing(number)
        let page = UnsafeMutableRawBufferPointer.allocate(byteCount: directAlignment, alignment: directAlignment)
        defer { page.deallocate() }
        page.initializeMemory(as: UInt8.self, repeating: 0)
        SegmentHeader(segment: number, firstBatch: nextBatch).encode(to: page.baseAddress!)
        try next.write(UnsafeRawBufferPointer(page).part(0, SegmentHeader.size), at: 0)
        let length = try next.length()
        // Not before all has succeeded: until then the head is where it was.
        headPage.copyMemory(from: UnsafeRawBufferPointer(page))
        nextSegment += 1
        file = next
        isGrowing = length < Int64(segmentSize)
        segment = number
        offset = UInt32(SegmentHeader.reserved)
        zeroing.withLock {
            $0 = Zeroing(segment: number, file: forZeros, filled: length, head: Int64(SegmentHeader.reserved))
        }
    }

    /// Goes on with the file of zeros for the segment after this one, as far as it should be by now; from the maintenance thread.
    func extendDraft(now: UInt64) throws(FileError) {
        if let draftFailure, now - draftFailure < Self.draftRetry { return }
        var draft =
            self.draft
            ?? SpareDraft(
                size: Int64(segmentSize), head: headForOthers.offset, now: now, isInHaste: lacksZeros)
        while let piece = draft.nextPiece(head: headForOthers.offset, now: now) {
            do throws(FileError) { try files.extendDraft(at: piece.offset, by: piece.count) } catch {
                // Begun anew with the next try.
                self.draft = nil
                draftFailure = now
                throw error
            }
            draft.wrote(piece.count)
        }
        self.draft = draft.isWhole ? nil : draft
        if draft.isWhole { try files.finishDraft() }
    }

    /// Whether the file for the next segment was begun and is not whole.
    var isDrafting: Bool { draft != nil }

    /// Removes the spare files and the one being prepared; from the maintenance thread.
    func removeSpares() throws(FileError) {
        draft = nil
        try files.removeDraft()
        try files.removeSpares()
    }

    /// Set once any sync of a segment has failed: what the disk kept is unknown, and a later sync would hide that.
    var syncFailure: FileError? {
        let code = syncErrno.load(ordering: .acquiring)
        return code == 0 ? nil : FileError(errno: code)
    }

    /// Syncs a segment for the commit stream. Throws if this sync has failed, or any that began before it ended.
    private func sync(_ file: any File) throws(FileError) {
        syncAndRecordFailure(file)
        // Each thread has its own descriptor, so both are told of a write-back error. A failed flush of the disk's
        // cache is reported only to the thread that asked for it, though it may have lost the other's bytes.
        zeroSync.withLock { _ in }
        if let syncFailure { throw syncFailure }
    }

    private func syncAndRecordFailure(_ file: any File) {
        do { try file.sync() } catch {
            _ = syncErrno.compareExchange(expected: 0, desired: error.errno, ordering: .acquiringAndReleasing)
        }
    }

    /// Ends the segment that is written, if there is one; the next write opens another.
    func seal() throws(FileError) {
        guard let file else { return }
        try SegmentSeal(segment: segment, end: offset, lastBatch: nextBatch - 1).writeUnsynced(to: file)
        try sync(file)
        self.file = nil
        zeroing.withLock { $0.file = nil }
    }

    /// Number for the batch that is about to be laid out; never given twice.
    func takeBatch() -> UInt64 {
        defer { nextBatch += 1 }
        return nextBatch
    }

    /// What is written before the next batch, so that the write begins at a page: nothing while the segment grows, since a page there is
    /// still in memory and the zeros behind it come through the page cache.
    var lead: UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(headPage).part(0, isGrowing ? 0 : Int(offset) % directAlignment)
    }

    /// Writes a batch at the head and makes it durable. When it throws the head stays.
    ///
    /// Where the blocks are on disk it goes past the page cache: copying three replicas there, of which one is read, cost more than
    /// writing them (decision 0010).
    ///
    /// - Parameter buffer: laid out for the head, with its `lead`.
    func write(_ buffer: BatchBuffer) throws(FileError) {
        guard let file else { throw FileError(errno: EBADF) }
        let end = Int64(offset) + Int64(buffer.count)
        zeroing.withLock {
            $0.filled = max($0.filled, end)
            $0.head = end
            $0.bulk = buffer.count >= Self.largeBatch ? Self.bulkBatches : max(0, $0.bulk - 1)
        }
        if isGrowing {
            try file.write(buffer.bytes, at: Int64(offset))
        } else {
            // Rewrites what is durable with the same bytes, which a torn write cannot harm.
            try file.writeDirectly(buffer.pages(), at: Int64(offset) / Int64(directAlignment) * Int64(directAlignment))
        }
        try sync(file)
        if !isGrowing {
            headPage.copyMemory(from: buffer.lastPage)
            recent.publish(buffer.bytes, segment: segment, offset: offset)
        }
        offset = UInt32(end)
    }

    /// Removes what a batch has left after the head when the disk was full. Returns whether that is durably gone.
    func eraseFailedBatch() -> Bool {
        guard let file, isGrowing else { return false }
        do {
            try file.truncate(to: Int64(offset))
            try sync(file)
            return true
        } catch { return false }
    }

    /// Fills one piece behind the head with zeros, so that a sync has no new blocks to record; false when far enough
    /// ahead.
    func zeroPiece(ahead: Int) throws(FileError) -> Bool {
        let result: Result<Bool, FileError> = zeroing.withLock { zeroing in
            let goal = min(zeroing.head + Int64(ahead), Int64(segmentSize))
            guard let file = zeroing.file, zeroing.filled < goal else { return .success(false) }
            // So few that the commit stream never waits long for them.
            let count = min(Zeros.count, Int(goal - zeroing.filled))
            do throws(FileError) {
                try file.write(Zeros.bytes.part(0, count), at: zeroing.filled)
            } catch {
                return .failure(error)
            }
            zeroing.filled += Int64(count)
            return .success(true)
        }
        return try result.get()
    }

    /// Whether enough was written to the segment that the next one is worth preparing.
    func wantsSpare(after bytes: Int64) -> Bool {
        zeroing.withLock { $0.file != nil && $0.head >= bytes } && !files.hasSpare
    }

    /// Whether batches have been large of late; from any thread.
    var isWritingBulk: Bool { zeroing.withLock { $0.bulk > 0 } }

    /// The head as other threads may ask for it.
    var headForOthers: (segment: UInt32, offset: Int64) { zeroing.withLock { ($0.segment, $0.head) } }

    /// Whether the segment that is written now was no file of zeros.
    private var lacksZeros: Bool { zeroing.withLock { $0.filled < Int64(segmentSize) } }

    /// Makes the zeros durable.
    func syncZeros() throws(FileError) {
        guard let zeroed = zeroing.withLock({ $0.file }) else { return }
        zeroSync.withLock { _ in syncAndRecordFailure(zeroed) }
        if let syncFailure { throw syncFailure }
    }
}
