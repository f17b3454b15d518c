import NIOCore
import Ring
import Synchronization

@testable import VirtualDisk

/// SplitMix64.
struct SeededGenerator: RandomNumberGenerator {
    var state: UInt64

    mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var value = (state ^ (state >> 30)) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ (value >> 27)) &* 0x94D0_49BB_1331_11EB
        return value ^ (value >> 31)
    }
}

/// Gives the keys 1:2, 3:4 and so on.
final class KeyCounter: Sendable {
    private let last = Atomic<UInt64>(0)

    func next() -> UInt64 { last.add(1, ordering: .relaxed).newValue }
}

/// Remembers the result of a request that does not block.
final class Recorded<Value: Sendable>: Sendable {
    private let stored = Mutex<Result<Value, DiskError>?>(nil)

    var result: Result<Value, DiskError>? { stored.withLock { $0 } }
    var completion: DiskCompletion<Value> { { result in self.stored.withLock { $0 = result } } }
    var hasSucceeded: Bool { if case .success? = result { true } else { false } }
    var error: DiskError? { if case .failure(let error)? = result { error } else { nil } }
}

/// One process's connection to a shared store, with faults. Tests use it from a single thread.
final class FaultyStore: DiskStore, @unchecked Sendable {
    let base: MemoryDiskStore
    /// Runs before each request, so that other processes can act in between.
    var beforeRequest: () -> Void = {}
    /// The process crashes after this many more requests: all further ones fail without an effect.
    var requestsUntilCrash = Int.max
    /// Whether the response to the next successful write is lost, so that its retry meets a conflict.
    var losesResponse: () -> Bool = { false }
    /// While set, writes and reads wait in `delayed`.
    var isDelaying = false
    var delayed: [() -> Void] = []
    /// So many further reads find no object.
    var hidesObjects = 0
    /// While set, this handles deletes instead of the store.
    var handlesDelete: ((String, @escaping DiskCompletion<Void>) -> Void)?
    /// While set, `gather` is one request, and yields the ranges whose positions this accepts.
    var gathers: ((Int) -> Bool)?
    private(set) var writeCount = 0
    private(set) var bytesRead = 0

    init(_ base: MemoryDiskStore) { self.base = base }

    func put(
        _ name: String, _ parts: [ByteBuffer], if condition: StoreCondition, reserveAccess: ReserveAccess,
        then: @escaping DiskCompletion<Bool>
    ) {
        run(then) { [self] in
            writeCount += 1
            base.put(name, parts, if: condition, reserveAccess: reserveAccess) { [self] result in
                then(result.map { isStored in isStored && !losesResponse() })
            }
        }
    }

    func get(_ name: String, _ span: ByteSpan, then: @escaping DiskCompletion<ByteBuffer?>) {
        run(then) { [self] in
            guard hidesObjects == 0 else {
                hidesObjects -= 1
                return then(.success(nil))
            }
            base.get(name, span) { [self] result in
                if case .success(let bytes?) = result { bytesRead += bytes.readableBytes }
                then(result)
            }
        }
    }

    func gather(_ ranges: [(name: String, range: Range<Int>)], then: @escaping @Sendable ([ByteBuffer?]) -> Void) {
        guard let gathers else { return then(ranges.map { _ in nil }) }
        beforeRequest()
        then(ranges.enumerated().map { gathers($0) ? try? base.get($1.name, .range($1.range)) : nil })
    }

    func list(prefix: String, after marker: String, limit: Int, then: @escaping DiskCompletion<[ListedObject]>) {
        run(then) { [self] in base.list(prefix: prefix, after: marker, limit: limit, then: then) }
    }

    func delete(_ name: String, then: @escaping DiskCompletion<Void>) {
        if let handlesDelete { return handlesDelete(name, then) }
        run(then) { [self] in base.delete(name, then: then) }
    }

    func time(of name: String, then: @escaping DiskCompletion<Int64?>) {
        run(then) { [self] in base.time(of: name, then: then) }
    }

    private func run<Value>(_ then: DiskCompletion<Value>, _ request: @escaping () -> Void) {
        guard requestsUntilCrash > 0 else { return then(.failure(.unavailable("crashed"))) }
        requestsUntilCrash -= 1
        beforeRequest()
        if isDelaying { delayed.append(request) } else { request() }
    }
}

extension DiskLimits {
    /// Makes batches, checkpoints and compaction happen within a few KiB.
    static var tiny: DiskLimits {
        var limits = DiskLimits()
        limits.batchBytes = 16 << 10
        limits.batchesInFlight = 3
        limits.checkpointBatches = 6
        limits.checkpointGarbage = 16 << 10
        limits.garbageAllowance = 2 << 10
        limits.compactionBytes = 64 << 10
        limits.smallBatchBytes = 2 << 10
        limits.smallBatches = 4
        limits.extentsPerRegion = 96
        limits.gatheredBytes = 4 << 10
        limits.scatteredBatches = 3
        limits.readAheadBytes = 8 << 10
        return limits
    }
}

extension ByteBuffer {
    private static let noise: ByteBuffer = {
        var random = SeededGenerator(state: 1)
        var bytes = ByteBuffer()
        for _ in 0..<(1 << 15) { bytes.writeInteger(random.next()) }
        return bytes
    }()

    /// Up to 128 KiB of random bytes that depend on `seed`.
    static func pattern(_ seed: Int, count: Int) -> ByteBuffer {
        noise.getSlice(at: seed &* 7919 % (1 << 17), length: count) ?? ByteBuffer()
    }

    init(joining parts: [ByteBuffer]) {
        self.init()
        for part in parts { writeImmutableBuffer(part) }
    }
}

extension DiskSession {
    func write(_ bytes: ByteBuffer, at offset: Int) throws {
        try waitFor { disk.write(bytes, at: Int64(offset), then: $0) }
    }

    func read(_ range: Range<Int>) throws -> ByteBuffer {
        ByteBuffer(joining: try waitFor { disk.read(Int64(range.lowerBound)..<Int64(range.upperBound), then: $0) })
    }

    /// Runs background work until an idle disk has none left.
    func settle() throws {
        _ = try maintain()
        for _ in 0..<100 where try !maintain() { return }
        throw DiskError.invalid("background work does not end")
    }
}

extension SnapshotReader {
    func read(_ range: Range<Int>) throws -> ByteBuffer {
        var bytes = ByteBuffer(repeating: 0xEE, count: range.count)
        try bytes.withUnsafeMutableReadableBytes { try read(into: $0, at: Int64(range.lowerBound)) }
        return bytes
    }
}
