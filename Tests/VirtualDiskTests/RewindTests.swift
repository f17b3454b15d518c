import Daemon
import NIOCore
import Synchronization
import Testing

@testable import VirtualDisk

struct RewindTests {
    private final class Clock: Sendable {
        let seconds = Atomic<UInt64>(1)
        /// A jump that is not believed.
        let error = Atomic<UInt64>(0)
    }

    private static let second: Int64 = 1_000_000
    private let time = Clock()
    private let store: MemoryDiskStore
    private let library: DiskLibrary

    init() throws {
        let trusted: @Sendable () -> UInt64 = { [time] in
            time.seconds.load(ordering: .relaxed) * WallClock.ticksPerSecond
        }
        let shown: @Sendable () -> UInt64 = { [time] in
            trusted() + time.error.load(ordering: .relaxed) * WallClock.ticksPerSecond
        }
        let clock = WallClock(shown, earliest: trusted, latest: shown)
        let keys = KeyCounter()
        store = MemoryDiskStore(clock: clock)
        library = DiskLibrary(store: store, limits: .tiny, clock: clock) { keys.next() }
        try library.create("d", size: 1 << 20)
        try library.keepHistory(of: "d", for: 1000 * Self.second)
    }

    @Test func historyIsCountedAndGoesWhenItLeavesTheWindow() throws {
        let session = try library.attach("d")
        for second in 2...60 {
            time.seconds.store(UInt64(second), ordering: .relaxed)
            try session.write(.pattern(second, count: 8192), at: 0)
            _ = try session.maintain()
        }
        try session.close()
        try library.collectGarbage { true }
        for second in 2...60 {
            try library.snapshot("d", at: Int64(second) * Self.second, as: "s")
            #expect(try library.openSnapshot("s").read(0..<8192) == .pattern(second, count: 8192))
            try library.deleteSnapshot("s")
        }
        #expect(try library.historyBytes(of: "d") ?? 0 >= 58 * 8192)
        for second: UInt64 in [100, 1100] {
            time.seconds.store(second, ordering: .relaxed)
            try library.collectGarbage { true }
        }
        #expect(try library.historyBytes(of: "d") == 0 && store.storedBytes < 2 * 8192)
        for second: Int64 in [30, 1101] {
            #expect(throws: DiskError.self) { try library.snapshot("d", at: second * Self.second, as: "s") }
        }
    }

    @Test func aClockThatWasAheadLosesNoHistory() throws {
        let session = try library.attach("d")
        let wrong = 20...25
        for second in 2...60 {
            time.seconds.store(UInt64(second), ordering: .relaxed)
            time.error.store(wrong.contains(second) ? 365 * 86_400 : 0, ordering: .relaxed)
            try session.write(.pattern(second, count: 8192), at: 0)
            _ = try session.maintain()
            try library.collectGarbage { true }
        }
        try session.close()
        for second in 2...60 where !wrong.contains(second) {
            try library.snapshot("d", at: Int64(second) * Self.second, as: "s")
            #expect(try library.openSnapshot("s").read(0..<8192) == .pattern(second, count: 8192), "\(second)")
            try library.deleteSnapshot("s")
        }
    }

    @Test func aRecordHasTheNewerFormatOnlyWhileItHasAHistory() throws {
        func record() throws -> String {
            let bytes = try #require(try store.get(Key(high: 1, low: 2).recordName))
            return bytes.hexDump(format: .compact)
        }
        let history = [
            "00000000000000030000000000000004", "000000003b9aca00", "00000001", "00000000000f4240",
            "0000000000000000000000000000000000",
        ]
        #expect(try record().hasPrefix("5246444800000001") && record().hasSuffix(history.joined()))
        try library.dropHistory(of: "d")
        #expect(try record().hasPrefix("5246445200000001"))
    }

    @Test func aRevertThatWasPausedCannotUndoTheNextOwnersWrites() throws {
        try library.snapshot("d", as: "s")
        #expect(throws: DiskError.fenced) {
            try library.revert("d", to: "s") {
                let session = try library.attach("d")
                try session.write([7], at: 0)
                try session.flush()
            }
        }
        #expect(try library.attach("d").read(1, at: 0) == [7])
    }
}
