import Glibc
@_spi(CustomByteBufferAllocator) import NIOCore
import Synchronization

/// Memory for the pieces of large bodies, four to a page of 2 MiB: a disk that is written past the page cache is told of each page that a piece
/// lies in, and took half as much again from large ones (decision 0007).
enum PieceMemory {
    /// Bytes of the pieces that lie in large pages.
    static let piece = 512 << 10

    /// Gives memory that begins at a page; `piece` bytes of it come from the pool of this process. For any thread.
    static let allocator = ByteBufferAllocator(
        allocate: { PieceMemory.allocate($0) },
        reallocate: { old, oldSize, size in
            let new = PieceMemory.allocate(size)
            if let old {
                new.copyMemory(from: old, byteCount: min(oldSize, size))
                PieceMemory.free(old)
            }
            return new
        }, deallocate: { PieceMemory.free($0) }, copy: { $0.copyMemory(from: $1, byteCount: $2) })

    private static let pool = Mutex(PiecePool())

    private static func allocate(_ size: Int) -> UnsafeMutableRawPointer {
        if size == piece { return pool.withLock { $0.take() } }
        return .allocate(byteCount: size, alignment: PieceGather.alignment)
    }

    private static func free(_ memory: UnsafeMutableRawPointer) {
        if !pool.withLock({ $0.giveBack(memory) }) { memory.deallocate() }
    }
}

/// Pages of 2 MiB, each for some pieces. Not synchronised.
struct PiecePool: ~Copyable {
    private static let page = 2 << 20
    private static let piecesPerPage = page / PieceMemory.piece
    private static let whole = UInt8(1 << piecesPerPage - 1)
    /// Pages that stay when nobody uses them.
    private static let mostEmpty = 2

    private struct Page {
        /// Unchecked: whoever has a piece uses its bytes alone.
        nonisolated(unsafe) let start: UnsafeMutableRawPointer
        /// A bit for each piece that nobody has.
        var free = PiecePool.whole
    }

    /// In the order of their addresses.
    private var pages: [Page] = []

    init() {}

    deinit {
        for page in pages { page.start.deallocate() }
    }

    var pageCount: Int { pages.count }

    /// From the first page that has one, so that the last ones get empty.
    mutating func take() -> UnsafeMutableRawPointer {
        let index: Int = pages.firstIndex { $0.free != 0 } ?? addPage()
        let place = pages[index].free.trailingZeroBitCount
        pages[index].free &= ~(1 << UInt8(place))
        return pages[index].start + place * PieceMemory.piece
    }

    /// Whether it was a piece of the pool.
    mutating func giveBack(_ memory: UnsafeMutableRawPointer) -> Bool {
        let index = place(of: memory) - 1
        guard index >= 0, memory < pages[index].start + Self.page else { return false }
        pages[index].free |= 1 << UInt8((memory - pages[index].start) / PieceMemory.piece)
        if pages[index].free == Self.whole, pages.count(where: { $0.free == Self.whole }) > Self.mostEmpty {
            pages.remove(at: index).start.deallocate()
        }
        return true
    }

    private mutating func addPage() -> Int {
        let start = UnsafeMutableRawPointer.allocate(byteCount: Self.page, alignment: Self.page)
        // Where the system has none it is memory like any other.
        madvise(start, Self.page, MADV_HUGEPAGE)
        let index = place(of: start)
        pages.insert(Page(start: start), at: index)
        return index
    }

    /// How many pages begin at or before an address.
    private func place(of address: UnsafeMutableRawPointer) -> Int {
        var (low, high) = (0, pages.count)
        while low < high {
            let middle = (low + high) / 2
            if pages[middle].start <= address { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
