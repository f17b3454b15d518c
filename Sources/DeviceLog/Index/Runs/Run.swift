internal import Glibc
internal import Synchronization

/// A sorted file of entries that never changes: what one flush or one merge wrote. Reads come from any thread.
final class Run: Sendable {
    enum Found<Value> {
        case absent
        case removed
        case value(Value)
    }

    /// Beyond this a tail is damage and not data.
    private static let largestTail: Int64 = 1 << 31

    let number: UInt64
    /// Bytes of the file.
    let size: Int64
    let tail: RunTail
    let file: any File
    private let damage = Atomic<Bool>(false)
    private let kept: KeptBlocks

    /// A block of it could not be read.
    var isDamaged: Bool { damage.load(ordering: .relaxed) }

    func noteDamage() { damage.store(true, ordering: .relaxed) }

    init(number: UInt64, file: any File, tail: RunTail, size: Int64, memory: BlockMemory) {
        kept = KeptBlocks(count: tail.fences.count, in: memory)
        self.number = number
        self.file = file
        self.tail = tail
        self.size = size
    }

    /// Opens a run; throws `.corrupt` when its tail is damaged.
    static func open(_ file: any File, number: UInt64, memory: BlockMemory) throws(DeviceLogError) -> Run {
        let size: Int64
        do { size = try file.length() } catch { throw DeviceLogError(error) }
        let trailer = UnsafeMutableRawBufferPointer.allocate(byteCount: RunTail.trailerSize, alignment: 8)
        defer { trailer.deallocate() }
        try fill(trailer, from: file, at: size - Int64(RunTail.trailerSize))
        guard let start = RunTail.start(UnsafeRawBufferPointer(trailer), fileSize: size), size - start <= largestTail
        else { throw .corrupt }
        let bytes = UnsafeMutableRawBufferPointer.allocate(byteCount: Int(size - start), alignment: 8)
        defer { bytes.deallocate() }
        try fill(bytes, from: file, at: start)
        guard let tail = RunTail(UnsafeRawBufferPointer(bytes)) else { throw .corrupt }
        return Run(number: number, file: file, tail: tail, size: size, memory: memory)
    }

    private static func fill(
        _ buffer: UnsafeMutableRawBufferPointer, from file: any File, at offset: Int64, mayBlock: Bool = true
    ) throws(DeviceLogError) {
        guard offset >= 0 else { throw .corrupt }
        let count: Int?
        do {
            count =
                mayBlock && !EventLoopThread.isCurrent
                ? try file.read(into: buffer, at: offset) : try file.readIfCached(into: buffer, at: offset)
        } catch {
            // A bad sector is as good as wrong bytes.
            throw error.errno == EIO ? .corrupt : DeviceLogError(error)
        }
        guard let count else { throw .wouldBlock }
        guard count == buffer.count else { throw .corrupt }
    }

    var blockCount: Int { tail.fences.count }

    /// Bytes of a block.
    func length(ofBlock block: Int) -> Int {
        let offsets = tail.fences.offsets
        let end = block + 1 < offsets.count ? offsets[block + 1] : tail.end
        return Int(end - offsets[block])
    }

    /// Reads a block to the beginning of `buffer`, which is large enough, and verifies it.
    func read(
        block: Int, into buffer: UnsafeMutableRawBufferPointer, mayBlock: Bool = true
    ) throws(DeviceLogError) -> RunBlock {
        let length = length(ofBlock: block)
        let target = UnsafeMutableRawBufferPointer(rebasing: buffer[..<length])
        do throws(DeviceLogError) {
            try Self.fill(target, from: file, at: tail.fences.offsets[block], mayBlock: mayBlock)
            guard let block = RunBlock(UnsafeRawBufferPointer(target)) else { throw .corrupt }
            return block
        } catch {
            if error == .corrupt { noteDamage() }
            throw error
        }
    }

    /// A block for a walk, from the cache or read as by `read`. A cached one is valid while `holder` is kept.
    ///
    /// - Parameter isLeap: whether the walk left something out on its way here, as listings with a delimiter do, again and again at the same
    ///   places.
    func scan(
        block: Int, into buffer: UnsafeMutableRawBufferPointer, holder: inout CachedBlock?, isLeap: Bool
    ) throws(DeviceLogError) -> RunBlock {
        holder = kept[block]
        if let holder {
            guard let block = RunBlock(verified: holder.bytes) else { throw .corrupt }
            return block
        }
        let found = try read(block: block, into: buffer)
        if isLeap { kept.keep(block, found.bytes) }
        return found
    }

    /// The block where a key is or would be; `nil` if it is before all. Reads blocks only where the fences cannot tell.
    func block(of key: UnsafeRawBufferPointer, mayBlock: Bool = true) throws(DeviceLogError) -> Int? {
        guard let candidates = tail.fences.blocks(of: key) else { return nil }
        var (low, high) = (candidates.lowerBound, candidates.upperBound)
        while low < high {
            let middle = (low + high + 1) / 2
            let isBefore = try withBlock(middle, mayBlock) { (block) throws(DeviceLogError) in
                guard let place = block.place(of: key) else { throw .corrupt }
                return (place.index == 0 && !place.isEqual, keeps: true)
            }
            if isBefore { high = middle - 1 } else { low = middle }
        }
        return low < 0 ? nil : low
    }

    /// What the run has under a key; `decode` gives nil for a damaged value. Ask the filter first.
    ///
    /// With `mayBlock` false, `.wouldBlock` says that a block is not in memory.
    func find<Value>(
        _ key: UnsafeRawBufferPointer, mayBlock: Bool = true, _ decode: (UnsafeRawBufferPointer) -> Value?
    ) throws(DeviceLogError) -> Found<Value> {
        guard let number = try block(of: key, mayBlock: mayBlock) else { return .absent }
        return try withBlock(number, mayBlock) { (block) throws(DeviceLogError) -> (Found<Value>, keeps: Bool) in
            guard let place = block.place(of: key) else { throw .corrupt }
            // Who asks for one that is not there came past the filter by chance.
            guard place.isEqual else { return (.absent, false) }
            guard let entry = block.entry(place.index) else { throw .corrupt }
            if entry.isRemoved { return (.removed, true) }
            guard let value = decode(entry.value) else { throw .corrupt }
            return (.value(value), true)
        }
    }

    /// Looks into a block. `body` also says whether the block is worth caching.
    @inline(__always)
    private func withBlock<Value>(
        _ number: Int, _ mayBlock: Bool, _ body: (RunBlock) throws(DeviceLogError) -> (Value, keeps: Bool)
    ) throws(DeviceLogError) -> Value {
        if let cached = kept[number] {
            defer { withExtendedLifetime(cached) {} }
            guard let block = RunBlock(verified: cached.bytes) else { throw .corrupt }
            return try body(block).0
        }
        return try withUnsafeTemporaryBytes(length(ofBlock: number)) { (buffer) throws(DeviceLogError) in
            let block = try read(block: number, into: buffer, mayBlock: mayBlock)
            let (value, keeps) = try body(block)
            if keeps { kept.keep(number, block.bytes) }
            return value
        }
    }
}
