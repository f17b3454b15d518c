package import NIOCore
import Synchronization

/// Reads and writes a disk without blocking. Any thread may call it, with any number of requests in flight.
///
/// Offsets and lengths need no alignment. Completions are called on any thread, possibly before the call returns.
package final class OpenDisk: Sendable {
    package let isReadOnly: Bool
    private let store: any DiskStore
    private let keyring: Keyring
    private let log: Mutex<WriteLog>
    private let readAhead: Mutex<ReadAhead>
    private let currentSize: Atomic<Int64>
    private let scatteredReads = Atomic(0)

    init(_ log: WriteLog, size: Int64, isReadOnly: Bool, store: any DiskStore, keyring: Keyring) {
        var log = log
        log.encryptedDisks = keyring.disks
        self.keyring = keyring
        readAhead = Mutex(ReadAhead(windowBytes: log.limits.readAheadBytes))
        self.log = Mutex(log)
        currentSize = Atomic(size)
        self.isReadOnly = isReadOnly
        self.store = store
    }

    /// In bytes. It never shrinks, so a range that was inside the disk stays so.
    package var size: Int64 { currentSize.load(ordering: .relaxed) }

    /// Whether a long read of scattered blocks is in flight.
    var isScanning: Bool { scatteredReads.load(ordering: .relaxed) > 0 }

    /// Follows the disk's record after the disk has been extended.
    func grow(to size: Int64) { currentSize.max(size, ordering: .relaxed) }

    /// Yields the bytes of a range, in consecutive parts.
    package func read(_ range: Range<Int64>, then: @escaping DiskCompletion<[ByteBuffer]>) {
        guard contains(range), range.count <= DiskLimits.maximumRead else { return then(.failure(Self.outOfRange)) }
        let ahead = readAhead.withLock { $0.note(range, diskSize: size) }
        serve(range, then: then)
        for window in ahead { fetch(window) }
    }

    /// Completes when reads see the bytes. They are durable after the next flush.
    package func write(_ bytes: ByteBuffer, at offset: Int64, then: @escaping DiskCompletion<Void>) {
        guard offset >= 0, offset <= size - Int64(bytes.readableBytes) else { return then(.failure(Self.outOfRange)) }
        submit(.write(bytes, at: offset), then: then)
    }

    /// Makes a range read as zeros and frees its space. It is durable after the next flush.
    package func zero(_ range: Range<Int64>, then: @escaping DiskCompletion<Void>) {
        guard contains(range) else { return then(.failure(Self.outOfRange)) }
        submit(.zero(range), then: then)
    }

    /// Completes when every write that completed before the call is durable.
    package func flush(then: @escaping DiskCompletion<Void>) { update { $0.flush(then: then) } }

    /// The first `limit` parts of a range that are not holes.
    package func allocatedRanges(in range: Range<Int64>, limit: Int = .max) -> [Range<Int64>] {
        log.withLock { $0.map.allocatedRanges(in: range.clamped(to: 0..<size), limit: limit) }
    }

    /// Reads pieces from where they were when they were looked up.
    func read(pieces: [Piece], then: @escaping DiskCompletion<[ByteBuffer]>) {
        let plan = log.withLock { $0.planRead(of: pieces) }
        run(plan) { then($0.result) }
    }

    /// Frees what was read ahead, unless some of it has been used since the last call.
    func dropUnusedReadAhead() { readAhead.withLock { $0.dropUnused() } }

    /// Changes the state machine, and carries out what it decided after the lock is released.
    func update<Value: Sendable>(_ body: (inout WriteLog) -> Value) -> Value {
        let (value, effects) = log.withLock { log in
            let value = body(&log)
            return (value, log.takeEffects())
        }
        for upload in effects.uploads { send(upload) }
        for completion in effects.completions { completion.then(completion.result) }
        return value
    }

    private static let outOfRange = DiskError.invalid("the range is outside the disk or too long")

    private func contains(_ range: Range<Int64>) -> Bool { range.lowerBound >= 0 && range.upperBound <= size }

    private func serve(_ range: Range<Int64>, then: @escaping DiskCompletion<[ByteBuffer]>) {
        switch readAhead.withLock({ $0.lookUp(range, retry: { [self] in serve(range, then: then) }) }) {
        case .waiting: break
        case .miss: readFromStore(range, then: then)
        case .found(let windows):
            let pieces = log.withLock { $0.ending == nil ? $0.map.pieces(in: range) : [] }
            guard let parts = ReadAhead.Window.bytes(of: pieces, in: windows) else {
                return readFromStore(range, then: then)
            }
            then(.success(parts))
        }
    }

    private func readFromStore(_ range: Range<Int64>, then: @escaping DiskCompletion<[ByteBuffer]>) {
        let planned: Result<ReadPlan, DiskError> = log.withLock { log in
            if let ending = log.ending { return .failure(ending) }
            return .success(log.planRead(of: range, log.map.pieces(in: range)))
        }
        switch planned {
        case .failure(let error): then(.failure(error))
        case .success(let plan):
            run(plan) { [self] outcome in
                // The batch was overwritten or compacted, and then deleted, while the request was in flight.
                if case .missing(let batch) = outcome,
                    !log.withLock({ $0.map.pieces(in: range) }).contains(where: { $0.batch == batch })
                {
                    return readFromStore(range, then: then)
                }
                then(outcome.result)
            }
        }
    }

    /// Reads a window ahead. After a failure, those who want its bytes ask the store themselves.
    private func fetch(_ range: Range<Int64>) {
        let (pieces, plan) = log.withLock { log in
            let pieces = log.map.pieces(in: range)
            return (pieces, log.planRead(of: range, pieces))
        }
        run(plan) { [self] outcome in
            let window = (try? outcome.result.get()).map { ReadAhead.Window(pieces: pieces, parts: $0) }
            for retry in readAhead.withLock({ $0.finish(range, with: window) }) { retry() }
        }
    }

    private func run(_ plan: ReadPlan, then: @escaping @Sendable (StoreRead.Outcome) -> Void) {
        guard plan.isScattered else { return StoreRead.run(plan, on: store, keyring: keyring, then: then) }
        scatteredReads.add(1, ordering: .relaxed)
        StoreRead.run(plan, on: store, keyring: keyring) { [self] outcome in
            scatteredReads.subtract(1, ordering: .relaxed)
            then(outcome)
        }
    }

    private func submit(_ change: WriteLog.Change, then: @escaping DiskCompletion<Void>) {
        guard !isReadOnly else { return then(.failure(.invalid("the disk is read-only"))) }
        update { $0.submit(change, then: then) }
    }

    private func send(_ upload: WriteLog.Upload) {
        let id = upload.id
        var data = [upload.data]
        if let cipher = keyring.cipher(for: id) {
            guard let encrypted = cipher.encrypt(upload.data) else {
                return update { $0.failed(id, .unavailable("libcrypto failed to encrypt a batch")) }
            }
            data = encrypted
        }
        store.put(id.name(.batch), data + [upload.index], if: .absent, reserveAccess: upload.reserveAccess) {
            [self] result in
            switch result {
            case .success(true): update { $0.stored(id) }
            case .success(false): resolveConflict(id)
            case .failure(let error): update { $0.failed(id, error) }
            }
        }
    }

    /// Only the owner writes batches in its epoch; others write empty fences. So an object with bytes is an earlier
    /// attempt at this batch whose response was lost.
    private func resolveConflict(_ id: ObjectID) {
        store.get(id.name(.batch), .last(1)) { [self] result in
            switch result {
            case .success(let tail) where tail?.readableBytes == 1: update { $0.stored(id) }
            case .success: update { $0.failed(id, .fenced) }
            case .failure(let error): update { $0.failed(id, error) }
            }
        }
    }
}

extension StoreRead.Outcome {
    fileprivate var result: Result<[ByteBuffer], DiskError> {
        switch self {
        case .parts(let parts): .success(parts)
        case .missing(let batch): .failure(.corrupt("\(batch.name(.batch)) is missing"))
        case .failed(let error): .failure(error)
        }
    }
}
