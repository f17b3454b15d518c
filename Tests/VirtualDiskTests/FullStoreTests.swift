import NIOCore
import Ring
import Testing

@testable import VirtualDisk

@Suite struct FullStoreTests {
    static let piece = 16 << 10
    let store = MemoryDiskStore()
    let library: DiskLibrary

    /// A disk with 32 pieces, whose owner has crashed.
    init() throws {
        var limits = DiskLimits.tiny
        limits.reserveBytes = 4 * Self.piece
        library = DiskLibrary(store: store, limits: limits)
        try library.create("disk", size: 1 << 30)
        let session = try library.attach("disk")
        for index in 0..<32 { try session.write(.pattern(index, count: Self.piece), at: index * Self.piece) }
        try session.flush()
        store.isFull = true
    }

    private func piecesWritten(by session: DiskSession) -> Int {
        (0..<100).prefix { index in
            (try? session.write(.pattern(index, count: Self.piece), at: (100 + index) * Self.piece)) != nil
                && (try? session.flush()) != nil
        }.count
    }

    @Test func eachOwnerWritesALittleAndThenWaits() throws {
        store.openReserve = .limited
        for _ in 0..<2 { #expect(piecesWritten(by: try library.attach("disk")) == 4) }
        let writer = try library.openWriter("disk")
        try [UInt8](repeating: 1, count: 10).withUnsafeBytes { try writer.write($0, at: 0) }
        #expect(throws: DiskError.noSpace) { try writer.close() }
    }

    @Test(arguments: [ReserveAccess.limited, .essential], [false, true])
    func aTrimFreesSpaceBehindAWriteThatWaits(open: ReserveAccess, isScattered: Bool) throws {
        store.openReserve = open
        let session = try library.attach("disk")
        #expect(piecesWritten(by: session) == (open == .limited ? 4 : 0))
        let (before, kept) = (store.storedBytes, isScattered ? 1024 : 0)
        for index in 0..<32 {
            let range = Int64(index * Self.piece + kept)..<Int64((index + 1) * Self.piece)
            try waitFor { session.disk.zero(range, then: $0) }
        }
        try session.flush()
        try session.settle()
        #expect(store.storedBytes < before - 24 * Self.piece)
        let next = try library.attach("disk")
        #expect(try next.read(0..<kept) == .pattern(0, count: kept))
        #expect(try next.read(kept..<Self.piece) == ByteBuffer(repeating: 0, count: Self.piece - kept))
        #expect(try next.read(100 * Self.piece..<101 * Self.piece) == .pattern(0, count: Self.piece))
    }

    @Test func theBudgetReturnsOnlyAfterManyWritesWithRoom() {
        var budget = ReserveBudget(bytes: 10)
        #expect(budget.raise(.none, size: 10, for: .write) == .limited)
        budget.noteStored()
        #expect(budget.raise(.none, size: 10, for: .write) == nil)
        for _ in 0..<1024 { budget.noteStored() }
        #expect(budget.raise(.none, size: 10, for: .write) == .limited)
    }
}
