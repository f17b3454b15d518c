import Logging
import NBD
import NIOCore

/// An attached backup as the NBD server sees it. It fetches chunks on demand, and keeps the most recent ones.
///
/// Unlike a volume's, its reads do not wait for ever: QEMU cannot pause, snapshot or move a guest with one in progress.
final class BackupDisk: BlockDevice, @unchecked Sendable {
    // Unchecked: the state is used only on `eventLoop`.

    let size: Int64
    let isReadOnly = true

    private struct Waiter {
        let promise: EventLoopPromise<ByteBuffer>
        let deadline: NIODeadline
    }

    private let fetcher: BackupFetcher
    private let eventLoop: any EventLoop
    private var failures: FailureLog
    /// The most recently used last.
    private var cache: [(number: Int, contents: ByteBuffer)] = []
    /// Bounded by the NBD server's limits on requests in flight.
    private var waiters: [Int: [Waiter]] = [:]
    private var fetching: Set<Int> = []
    private var readAhead = 0..<0
    private var lastTimeout = NIODeadline.distantPast

    private static let chunkBytes = Int64(BackupPiece.chunkBytes)
    private static let zeros = ByteBuffer(repeating: 0, count: BackupPiece.chunkBytes)
    private static let (maxCachedChunks, maxFetches, readAheadChunks) = (32, 6, 4)
    private static let timeout = TimeAmount.seconds(30)
    /// For the reads that a guest has queued behind one that has timed out.
    private static let (shortTimeout, shortTimeoutPeriod) = (TimeAmount.seconds(1), TimeAmount.seconds(10))
    private static let retryPause = TimeAmount.milliseconds(250)

    init(size: Int64, fetcher: BackupFetcher, eventLoop: any EventLoop, logger: Logger) {
        self.size = size
        self.fetcher = fetcher
        self.eventLoop = eventLoop
        failures = FailureLog(logger, "Failed to read from the attached backup")
    }

    func read(_ range: Range<Int64>, then: @escaping DeviceCompletion<[ByteBuffer]>) {
        guard !range.isEmpty else { return then(.success([])) }
        eventLoop.execute { [self] in
            let numbers = Int(range.lowerBound / Self.chunkBytes)...Int((range.upperBound - 1) / Self.chunkBytes)
            let timeout = eventLoop.now - Self.shortTimeoutPeriod < lastTimeout ? Self.shortTimeout : Self.timeout
            let deadline = eventLoop.now + timeout
            let parts = numbers.map { number in
                chunk(number, until: deadline).map { Self.parts(of: $0, number: number, in: range) }
            }
            let timer = eventLoop.scheduleTask(deadline: deadline) { [self] in expire(numbers, at: deadline) }
            EventLoopFuture.whenAllComplete(parts, on: eventLoop).whenSuccess { results in
                timer.cancel()
                then(Result { try results.flatMap { try $0.get() } }.mapError { _ in .inputOutput })
            }
            if cache.contains(where: { $0.number == numbers.lowerBound - 1 }) {
                let next = numbers.upperBound + 1
                readAhead = (next..<next + Self.readAheadChunks).clamped(to: 0..<Int(size / Self.chunkBytes))
            }
            startFetches()
        }
    }

    func write(_ bytes: ByteBuffer, at offset: Int64, then: @escaping DeviceCompletion<Void>) {
        then(.failure(.notPermitted))
    }

    func zero(_ range: Range<Int64>, then: @escaping DeviceCompletion<Void>) { then(.failure(.notPermitted)) }
    func flush(then: @escaping DeviceCompletion<Void>) { then(.success(())) }

    /// Calling a hole allocated is always allowed.
    func allocatedRanges(in range: Range<Int64>, limit: Int) -> [Range<Int64>] { [range] }

    /// Fails the reads that wait, and starts no more fetches. Blocks.
    func close() {
        try? eventLoop.submit { [self] in
            readAhead = 0..<0
            for waiter in exchange(&waiters, with: [:]).values.joined() { waiter.promise.fail(NBDError.inputOutput) }
        }.wait()
    }

    private func chunk(_ number: Int, until deadline: NIODeadline) -> EventLoopFuture<ByteBuffer> {
        if let index = cache.lastIndex(where: { $0.number == number }) {
            let entry = cache.remove(at: index)
            cache.append(entry)
            return eventLoop.makeSucceededFuture(entry.contents)
        }
        let promise = eventLoop.makePromise(of: ByteBuffer.self)
        waiters[number, default: []].append(Waiter(promise: promise, deadline: deadline))
        return promise.futureResult
    }

    /// The bytes of a chunk that lie in a range of the disk.
    private static func parts(of contents: ByteBuffer, number: Int, in range: Range<Int64>) -> [ByteBuffer] {
        let start = Int64(number) * chunkBytes
        let wanted = Int(max(range.lowerBound - start, 0))..<Int(min(range.upperBound - start, chunkBytes))
        let stored = wanted.clamped(to: 0..<contents.readableBytes)
        return [
            contents.getSlice(at: stored.lowerBound, length: stored.count),
            zeros.getSlice(at: 0, length: wanted.count - stored.count),
        ].compactMap(\.self).filter { $0.readableBytes > 0 }
    }

    private func startFetches() {
        while fetching.count < Self.maxFetches, let number = nextChunk() {
            fetching.insert(number)
            fetcher.chunk(number).whenComplete { [self] in finish(number, $0) }
        }
    }

    /// The one that a read has waited for longest, or else one that a sequential reader will want.
    private func nextChunk() -> Int? {
        let wanted = waiters.lazy.filter { [fetching] in !fetching.contains($0.key) }
        if let oldest = wanted.min(by: { ($0.value[0].deadline, $0.key) < ($1.value[0].deadline, $1.key) }) {
            return oldest.key
        }
        while let number = readAhead.popFirst() {
            if !fetching.contains(number), !cache.contains(where: { $0.number == number }) { return number }
        }
        return nil
    }

    private func finish(_ number: Int, _ result: Result<ByteBuffer, any Error>) {
        switch result {
        case .success(let contents):
            lastTimeout = .distantPast
            cache = cache.suffix(Self.maxCachedChunks - 1) + [(number, contents)]
        case .failure(let error) where BackupFetcher.isTemporary(error):
            failures.note(error)
            guard waiters[number] != nil else { return release(number) }
            eventLoop.scheduleTask(in: Self.retryPause) { [self] in release(number) }
            return
        case .failure(let error): failures.note(error)
        }
        for waiter in waiters.removeValue(forKey: number) ?? [] { waiter.promise.completeWith(result) }
        release(number)
    }

    private func release(_ number: Int) {
        fetching.remove(number)
        startFetches()
    }

    private func expire(_ numbers: ClosedRange<Int>, at deadline: NIODeadline) {
        lastTimeout = eventLoop.now
        for number in numbers {
            let all = waiters[number] ?? []
            let rest = all.filter { $0.deadline > deadline }
            waiters[number] = rest.isEmpty ? nil : rest
            for waiter in all where waiter.deadline <= deadline { waiter.promise.fail(NBDError.inputOutput) }
        }
    }
}
