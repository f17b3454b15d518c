internal import NIOCore
internal import Synchronization

/// A verified block in memory. Whoever reads its bytes holds it, because the cache may evict it at any time.
final class CachedBlock: @unchecked Sendable {
    // Unchecked: the bytes never change, and `isUsed` is guarded by the lock of its run's slots.
    let bytes: UnsafeRawBufferPointer
    fileprivate var isUsed = false

    fileprivate init(copying source: UnsafeRawBufferPointer) {
        let copy = UnsafeMutableRawBufferPointer.allocate(byteCount: source.count, alignment: 8)
        copy.copyMemory(from: source)
        bytes = UnsafeRawBufferPointer(copy)
    }

    deinit { bytes.deallocate() }
}

/// The block cache of one index. It evicts in the order of arrival, and gives a block that was used again a second chance.
final class BlockMemory: Sendable {
    /// The cached blocks of one run, by number. A hit takes only this lock.
    fileprivate final class Slots: Sendable {
        let blocks: Mutex<[CachedBlock?]>

        init(count: Int) { blocks = Mutex(Array(repeating: nil, count: count)) }
    }

    private struct State {
        /// The oldest first. It may still name blocks of runs that are gone.
        var order = CircularBuffer<(slots: Slots, block: Int)>()
        var count = 0
        var bytes = 0
    }

    /// Second chances for one insertion, which bounds the time under the lock.
    private static let maximumChances = 64

    /// In bytes.
    let limit: Int
    private let state = Mutex(State())

    init(limit: Int) {
        self.limit = limit
    }

    var inUse: Int { state.withLock { $0.bytes } }

    fileprivate func insert(_ source: UnsafeRawBufferPointer, as block: Int, of slots: Slots) {
        guard source.count <= limit else { return }
        let copy = CachedBlock(copying: source)
        state.withLock { state in
            guard slots.blocks.withLock({ $0[block] == nil }) else { return }
            evict(downTo: limit - source.count, &state)
            slots.blocks.withLock { $0[block] = copy }
            state.order.append((slots, block))
            state.count += 1
            state.bytes += source.count
        }
    }

    private func evict(downTo bytes: Int, _ state: inout State) {
        var chances = Self.maximumChances
        while state.bytes > bytes, let oldest = state.order.popFirst() {
            oldest.slots.blocks.withLock { blocks in
                guard !blocks.isEmpty, let cached = blocks[oldest.block] else { return }
                if cached.isUsed, chances > 0 {
                    cached.isUsed = false
                    chances -= 1
                    return state.order.append(oldest)
                }
                blocks[oldest.block] = nil
                state.count -= 1
                state.bytes -= cached.bytes.count
            }
        }
    }

    fileprivate func remove(_ slots: Slots) {
        state.withLock { state in
            slots.blocks.withLock { blocks in
                for case let cached? in blocks {
                    state.count -= 1
                    state.bytes -= cached.bytes.count
                }
                blocks = []
            }
            guard state.order.count > 2 * state.count else { return }
            state.order = CircularBuffer(state.order.lazy.filter { $0.slots.blocks.withLock { !$0.isEmpty } })
        }
    }
}

/// One run's part of the block cache. Its blocks leave the cache with it.
final class KeptBlocks: Sendable {
    private let memory: BlockMemory
    private let slots: BlockMemory.Slots

    init(count: Int, in memory: BlockMemory) {
        self.memory = memory
        slots = BlockMemory.Slots(count: count)
    }

    deinit { memory.remove(slots) }

    subscript(block: Int) -> CachedBlock? {
        slots.blocks.withLock { blocks in
            blocks[block]?.isUsed = true
            return blocks[block]
        }
    }

    /// Adds a block that was read and verified.
    func keep(_ block: Int, _ source: UnsafeRawBufferPointer) { memory.insert(source, as: block, of: slots) }
}
