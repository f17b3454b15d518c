import NIOCore
import Ring

/// Gathers the writes of a disk's owner into numbered batches, and decides when each request is complete.
///
/// A state machine without I/O: events go in, and `takeEffects` says what to upload and whom to answer. Uploads may
/// finish in any order, but a batch counts only when all earlier ones are stored, because recovery stops at the first
/// gap. A batch that failed stays in memory and is sent again with the next request, so a full store loses no write.
struct WriteLog: Sendable {
    typealias Completion = DiskCompletion<Void>

    enum Change: Sendable {
        case write(ByteBuffer, at: Int64)
        case zero(Range<Int64>)
    }

    struct Upload: Sendable {
        var id: ObjectID
        var data: ByteBuffer
        var index: ByteBuffer
        var reserveAccess = ReserveAccess.none
        var isRelocation = false
    }

    struct Effects: Sendable {
        var uploads: [Upload] = []
        var completions: [(then: Completion, result: Result<Void, DiskError>)] = []
    }

    private enum Progress { case sent, failed, resent, stored }

    private(set) var map: ExtentMap
    /// The position of the open batch.
    private(set) var next: LogPosition
    /// Why no request can succeed any more.
    private(set) var ending: DiskError?
    /// Counts the client's writes, so that background work can tell an idle disk.
    private(set) var changeCount = 0
    /// Data bytes in all batches sealed so far.
    private(set) var sealedBytes = 0
    var reserve: ReserveBudget
    var scattered = ScatteredRegions()
    /// Those whose batches have the layout of `BatchCipher`.
    var encryptedDisks: Set<Key> = []

    private let disk: Key
    let limits: DiskLimits
    private var data = ByteBuffer()
    private var index = BatchIndex()
    /// Of the open batch; `nil` while that is empty.
    private var slot: UInt32?
    private var lastBatchBytes = 0
    /// The sequence number of the newest batch with a trim.
    private var lastTrim: UInt64?
    /// Sealed batches from the oldest that is not stored, without gaps.
    private var unconfirmed: [(upload: Upload, progress: Progress)] = []
    private var waiting = CircularBuffer<(change: Change, then: Completion)>()
    /// Each waits for the batches before `end`. In ascending order.
    private var flushes: [(end: UInt64, then: Completion)] = []
    private var effects = Effects()

    /// A write that is split between batches is split at a multiple of this, so that a crash tears no block.
    private static let blockBytes: Int64 = 4096

    init(disk: Key, map: ExtentMap, next: LogPosition, limits: DiskLimits) {
        self.disk = disk
        self.map = map
        self.next = next
        self.limits = limits
        reserve = ReserveBudget(bytes: limits.reserveBytes)
    }

    mutating func takeEffects() -> Effects {
        defer { effects = Effects() }
        return effects
    }

    // MARK: Requests

    /// Completes when the change is in memory and visible to reads.
    mutating func submit(_ change: Change, then: @escaping Completion) {
        if let ending { return effects.completions.append((then, .failure(ending))) }
        changeCount += 1
        if case .write(let bytes, let offset) = change, bytes.readableBytes < limits.gatheredBytes {
            scattered.noteWrite(at: offset)
        }
        waiting.append((change, then))
        resendFailed()
        advance()
    }

    /// Completes when every change that has completed so far is stored.
    mutating func flush(then: @escaping Completion) {
        if let ending { return effects.completions.append((then, .failure(ending))) }
        flushes.append((next.sequence + (slot == nil ? 0 : 1), then))
        resendFailed()
        advance()
    }

    /// Writes bytes again in a new batch, except where the disk has changed since they were read.
    ///
    /// This does not wait for room. The caller bounds memory by flushing after each call.
    mutating func relocate(_ moves: [(piece: Piece, bytes: ByteBuffer)]) {
        guard ending == nil else { return }
        seal()
        for (piece, bytes) in moves {
            for current in map.pieces(in: piece.range) where current.agrees(with: piece) {
                let start = bytes.readerIndex + Int(current.range.lowerBound - piece.range.lowerBound)
                guard let part = bytes.getSlice(at: start, length: current.range.count) else { continue }
                var change = Change.write(part, at: current.range.lowerBound)
                while let rest = append(change) {
                    seal(isRelocation: true)
                    change = rest
                }
            }
        }
        seal(isRelocation: true)
    }

    /// Seals the open batch, so that `map` is the state before `next`, and returns the batches that it no longer uses.
    mutating func beginCheckpoint() -> [ObjectID] {
        if ending == nil { seal() }
        return map.takeReleased()
    }

    /// Plans the read of a range from its pieces, and remembers the range if it is long and takes many requests.
    mutating func planRead(of range: Range<Int64>, _ pieces: [Piece]) -> ReadPlan {
        var plan = planRead(of: pieces)
        let regions = max(1, range.count / Int(ExtentMap.regionBytes))
        plan.isScattered =
            range.count >= limits.gatheredBytes && plan.requests.count >= limits.scatteredBatches * regions
        if plan.isScattered { scattered.noteRead(of: range) }
        return plan
    }

    func planRead(of pieces: [Piece]) -> ReadPlan {
        ReadPlan(pieces, encryptedDisks: encryptedDisks) { bufferedBytes(of: $0) }
    }

    /// A copy of a piece's bytes if its batch is still in memory.
    func bufferedBytes(of piece: Piece) -> ByteBuffer? {
        guard let batch = piece.batch, batch.disk == disk, batch.position >= firstUnconfirmed else { return nil }
        let source = batch.position == next ? data : unconfirmed.first { $0.upload.id == batch }?.upload.data
        return source?.getSlice(at: piece.offset, length: piece.range.count).map { ByteBuffer(buffer: $0) }
    }

    // MARK: Responses of the store

    mutating func stored(_ id: ObjectID) {
        guard let place = unconfirmed.firstIndex(where: { $0.upload.id == id }) else { return }
        unconfirmed[place].progress = .stored
        reserve.noteStored()
        while unconfirmed.first?.progress == .stored { unconfirmed.removeFirst() }
        advance()
    }

    mutating func failed(_ id: ObjectID, _ error: DiskError) {
        guard error != .fenced else { return end(error) }
        guard let place = unconfirmed.firstIndex(where: { $0.upload.id == id }) else { return }
        let upload = unconfirmed[place].upload
        if error == .noSpace,
            let access = reserve.raise(upload.reserveAccess, size: upload.data.readableBytes, for: purpose(of: upload))
        {
            unconfirmed[place].upload.reserveAccess = access
            return effects.uploads.append(unconfirmed[place].upload)
        }
        unconfirmed[place].progress = .failed
        failRequests(from: id.position.sequence, error)
    }

    /// Fails every request, now and later.
    mutating func end(_ error: DiskError) {
        ending = ending ?? error
        failRequests(from: 0, error)
    }

    // MARK: Progress

    private var firstUnconfirmed: LogPosition { unconfirmed.first?.upload.id.position ?? next }
    private var hasRoom: Bool { unconfirmed.count < limits.batchesInFlight }

    private func purpose(of upload: Upload) -> ReserveBudget.Purpose {
        if upload.isRelocation { return .relocation }
        if let lastTrim, lastTrim >= upload.id.position.sequence { return .trim }
        return waiting.contains { if case .zero = $0.change { true } else { false } } ? .trim : .write
    }

    private mutating func failRequests(from sequence: UInt64, _ error: DiskError) {
        while let request = waiting.popFirst() { effects.completions.append((request.then, .failure(error))) }
        for flush in flushes where flush.end > sequence { effects.completions.append((flush.then, .failure(error))) }
        flushes.removeAll { $0.end > sequence }
    }

    private mutating func resendFailed() {
        for place in unconfirmed.indices where unconfirmed[place].progress == .failed {
            unconfirmed[place].progress = .resent
            effects.uploads.append(unconfirmed[place].upload)
        }
    }

    private mutating func advance() {
        guard ending == nil else { return }
        let isStalled = unconfirmed.contains { $0.progress == .failed || $0.progress == .resent }
        if !isStalled { admitWaiting() }
        // While the window is full, flushes gather behind the open batch and share its upload.
        let isWanted = (flushes.last?.end ?? 0) > next.sequence || data.readableBytes == limits.batchBytes
        if isWanted, hasRoom { seal() }
        while let flush = flushes.first, flush.end <= firstUnconfirmed.sequence {
            effects.completions.append((flush.then, .success(())))
            flushes.removeFirst()
        }
    }

    private mutating func admitWaiting() {
        while let request = waiting.popFirst() {
            guard let rest = append(request.change) else {
                effects.completions.append((request.then, .success(())))
                continue
            }
            waiting.prepend((rest, request.then))
            guard hasRoom else { return }
            seal()
        }
    }

    /// Adds as much of a change to the open batch as fits, and returns the rest.
    private mutating func append(_ change: Change) -> Change? {
        guard index.entries.count < BatchIndex.maximumEntries else { return change }
        switch change {
        case .zero(let range):
            guard !map.allocatedRanges(in: range, limit: 1).isEmpty else { return nil }
            _ = openSlot()
            index.append(range, isZero: true)
            lastTrim = next.sequence
            map.clear(range)
            return nil
        case .write(var bytes, let start):
            let limit = start + Int64(limits.batchBytes - data.readableBytes)
            let wanted = start + Int64(bytes.readableBytes)
            let end = wanted <= limit ? wanted : limit - limit % Self.blockBytes
            if end > start, let part = bytes.readSlice(length: Int(end - start)) {
                let slot = openSlot()
                index.append(start..<end, isZero: false)
                map.set(start..<end, slot: slot, offset: data.readableBytes)
                data.writeImmutableBuffer(part)
            }
            return bytes.readableBytes == 0 ? nil : .write(bytes, at: max(start, end))
        }
    }

    private mutating func openSlot() -> UInt32 {
        if let slot { return slot }
        let opened = map.open(ObjectID(disk: disk, position: next))
        slot = opened
        data.reserveCapacity(lastBatchBytes)
        return opened
    }

    private mutating func seal(isRelocation: Bool = false) {
        guard let slot else { return }
        let upload = Upload(
            id: ObjectID(disk: disk, position: next), data: data, index: index.encoded(), isRelocation: isRelocation)
        lastBatchBytes = data.readableBytes
        sealedBytes += lastBatchBytes
        map.seal(slot, size: lastBatchBytes)
        unconfirmed.append((upload, .sent))
        effects.uploads.append(upload)
        (data, index, self.slot) = (ByteBuffer(), BatchIndex(), nil)
        next = next.advanced(by: 1)
    }
}
