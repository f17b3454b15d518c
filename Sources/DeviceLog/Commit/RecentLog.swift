internal import Glibc
internal import NIOCore
internal import Synchronization

/// The last batches of the log, in the memory in which they were laid out: what is written past the page cache is often read soon after.
///
/// Two blocks that are used in turn. One thread writes; any thread reads.
final class RecentLog: Sendable {
    /// Batches that follow each other in the log.
    private struct Block {
        /// Made when it is first needed: a device that is only read has none.
        var memory: UnsafeMutableRawBufferPointer?
        var segment: UInt32 = 0
        /// These bytes of the segment are here, from `place` on.
        var start = 0
        var end = 0
        var place = 0

        var endPlace: Int { place + end - start }
    }

    private struct State {
        var blocks = [Block(), Block()]
        var current = 0
    }

    /// The longest batch that is kept.
    let blockSize: Int
    private let state = Mutex(State())

    /// - Parameter capacity: bytes of memory; 0: nothing is kept.
    init(capacity: Int) {
        blockSize = capacity / 2 / directAlignment * directAlignment
    }

    deinit {
        state.withLock { $0.blocks.forEach { $0.memory?.deallocate() } }
    }

    /// The bytes that it has allocated.
    var size: Int { state.withLock { $0.blocks.reduce(0) { $0 + ($1.memory?.count ?? 0) } } }

    /// Where to lay out the batch that begins at `offset` of a segment: behind the last one, from the page on in which that ended if this one
    /// goes on there, or in the other block. Nil when a block has no room for `length` bytes.
    func room(segment: UInt32, offset: UInt32, length: Int) -> UnsafeMutableRawBufferPointer? {
        guard length <= blockSize, blockSize > 0 else { return nil }
        return state.withLock { state in
            let block = state.blocks[state.current]
            let isNext = block.segment == segment && block.end == Int(offset)
            // What belongs to another segment stays whole.
            let free = isNext ? block.endPlace / directAlignment * directAlignment : block.endPlace.roundedUpToPage
            if let memory = block.memory, length <= blockSize - free {
                return UnsafeMutableRawBufferPointer(rebasing: memory[free...])
            }
            if block.memory != nil { state.current = 1 - state.current }
            let memory = state.blocks[state.current].memory ?? .allocateHuge(blockSize)
            state.blocks[state.current] = Block(memory: memory)
            return memory
        }
    }

    /// Shows a batch that is durable now.
    ///
    /// - Parameter bytes: nothing is kept unless they are where `room` said last.
    func publish(_ bytes: UnsafeRawBufferPointer, segment: UInt32, offset: UInt32) {
        let (address, count) = (Int(bitPattern: bytes.baseAddress), bytes.count)
        state.withLock { state in
            guard let memory = state.blocks[state.current].memory else { return }
            let place = address - Int(bitPattern: memory.baseAddress)
            guard place >= 0, place + count <= memory.count else { return }
            let block = state.blocks[state.current]
            if block.segment != segment || block.end != Int(offset) || block.endPlace != place {
                state.blocks[state.current] = Block(
                    memory: memory, segment: segment, start: Int(offset), end: Int(offset), place: place)
            }
            state.blocks[state.current].end += count
        }
    }

    /// `count` bytes from `offset` of a segment, if all of them are here.
    func read(segment: UInt32, offset: UInt32, count: Int) -> ByteBuffer? {
        let start = Int(offset)
        return state.withLock { state in
            let found = state.blocks.first { $0.segment == segment && start >= $0.start && start + count <= $0.end }
            guard let found, let memory = found.memory else { return nil }
            var buffer = ByteBufferAllocator().buffer(capacity: count)
            buffer.writeBytes(UnsafeRawBufferPointer(memory).part(found.place + start - found.start, count))
            return buffer
        }
    }

    /// Fills `buffer` if all of its bytes are here, and returns whether they are.
    func read(segment: UInt32, offset: Int, into buffer: UnsafeMutableRawBufferPointer) -> Bool {
        let (target, count) = (UInt(bitPattern: buffer.baseAddress), buffer.count)
        return state.withLock { state in
            let found = state.blocks.first { $0.segment == segment && offset >= $0.start && offset + count <= $0.end }
            guard let found, let memory = found.memory?.baseAddress else { return false }
            UnsafeMutableRawPointer(bitPattern: target)?
                .copyMemory(from: memory + found.place + offset - found.start, byteCount: count)
            return true
        }
    }
}

extension UnsafeMutableRawBufferPointer {
    private static let hugePage = 2 << 20

    /// In pages of 2 MiB where the system has them and `count` is as much: direct writes look up each page.
    static func allocateHuge(_ count: Int) -> Self {
        let memory = allocate(byteCount: count, alignment: count < hugePage ? directAlignment : hugePage)
        // Without them it is memory like any other.
        if count >= hugePage { madvise(memory.baseAddress, count / hugePage * hugePage, MADV_HUGEPAGE) }
        return memory
    }
}
