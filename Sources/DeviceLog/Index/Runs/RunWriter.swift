internal import Glibc

/// Writes a run: entries in the order of their keys, once. What comes out is a file that never changes again.
final class RunWriter {
    /// A block is ended before it would grow beyond this; a single entry may be larger.
    private static let blockSize = 4000
    private static let pieceSize = 256 << 10
    private static let mostHashes = 64

    let number: UInt64
    private let file: any File
    private let memory: BlockMemory
    private let filter: KeyFilter
    /// Of keys that the filter does not have yet: many are entered at once.
    private var hashes: [UInt64] = []
    private var block = RunBlockBuilder()
    private var output = GrowingBytes(capacity: RunWriter.pieceSize + 2 * RunWriter.blockSize)
    private var written: Int64 = 0
    /// Up to here the disk has begun to write.
    private var begun: Int64 = 0
    private var fences = RunFences()
    private(set) var count: UInt64 = 0
    private var removals: UInt64 = 0

    /// - Parameter limit: at most so many entries will come.
    init(_ file: any File, number: UInt64, limit: Int, memory: BlockMemory) {
        self.file = file
        self.memory = memory
        self.number = number
        filter = KeyFilter(keys: limit)
        hashes.reserveCapacity(Self.mostHashes)
    }

    /// Takes the next entry; its key is behind that of the last one.
    func add(
        _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer, isRemoved: Bool
    ) throws(DeviceLogError) {
        let size = key.count + value.count + RunBlock.entryHeaderSize + 4
        if !block.isEmpty, block.size + size > Self.blockSize { try endBlock() }
        if block.isEmpty {
            // The shortest bytes that are behind the block before, and not behind this key.
            let shared = commonLength(block.lastKey, key)
            fences.append(key.part(0, min(shared + 1, key.count)), offset: written + Int64(output.count))
        }
        block.add(key, value, isRemoved: isRemoved)
        hashes.append(KeyFilter.hash(key))
        if hashes.count == Self.mostHashes { enterHashes() }
        count += 1
        if isRemoved { removals += 1 }
    }

    /// Writes the rest and makes the file durable.
    func finish() throws(DeviceLogError) -> Run {
        if !block.isEmpty { try endBlock() }
        try flush()
        enterHashes()
        fences.finish()
        let tail = RunTail(fences: fences, filter: filter, count: count, removals: removals, end: written)
        let end = tail.encoded
        do {
            try end.withBytes { (bytes) throws(FileError) in try file.write(bytes, at: written) }
            try file.sync()
        } catch {
            throw DeviceLogError(error)
        }
        written += Int64(end.count)
        return Run(number: number, file: file, tail: tail, size: written, memory: memory)
    }

    private func enterHashes() {
        filter.insert(hashes)
        hashes.removeAll(keepingCapacity: true)
    }

    private func endBlock() throws(DeviceLogError) {
        block.finish(to: &output)
        if output.count >= Self.pieceSize { try flush() }
    }

    private func flush() throws(DeviceLogError) {
        do { try file.write(output.bytes, at: written) } catch { throw DeviceLogError(error) }
        written += Int64(output.count)
        output.cut(to: 0)
        // The last page is still to be filled.
        let pages = written / Int64(directAlignment) * Int64(directAlignment)
        guard pages > begun else { return }
        file.startWriteback(at: begun, count: Int(pages - begun))
        begun = pages
    }
}
