import Synchronization
import Testing

@testable import DeviceLog

/// Scans jump over the deleted rows that earlier scans have crossed, and never over a live one.
struct RowGapsTests {
    private final class Rows {
        let fileSystem = HookedFileSystem()
        let log: DeviceLog
        private(set) var live = Set<Int>()
        private var timestamp: UInt64 = 0

        init() throws {
            var configuration = Configuration.test
            configuration.segmentSize = 4 << 20
            configuration.indexMemory = 0
            log = try DeviceLog.open(
                directory: "/device", identity: testIdentity, fileSystem: fileSystem, configuration: configuration,
                logger: quietLogger)
        }

        static func name(_ number: Int) -> [UInt8] { Array(String(100_000 + number).utf8) }

        func set(_ numbers: Range<Int>, deleted: Bool) {
            timestamp += 1
            let writes = numbers.map { number in
                Operation.write(.row(table(1), Row(name: Self.name(number), timestamp: timestamp, deleted: deleted)))
            }
            for start in stride(from: 0, to: writes.count, by: 32) {
                #expect(log.perform(Array(writes[start...].prefix(32))).allSatisfy { $0.isStored })
            }
            if deleted { live.subtract(numbers) } else { live.formUnion(numbers) }
        }

        func page(from start: Int, limit: Int, reverse: Bool = false, each: () -> Void = {}) throws -> [Int] {
            var numbers: [Int] = []
            try log.scan(table(1), from: .at(Self.name(start)), reverse: reverse) { name, _ in
                numbers.append((Int(String(decoding: name, as: UTF8.self)) ?? 0) - 100_000)
                each()
                return numbers.count < limit ? .next : .stop
            }
            return numbers
        }
    }

    @Test(arguments: [false, true], [false, true])
    func aLaterScanReadsLittle(isFlushed: Bool, reverse: Bool) throws {
        let rows = try Rows()
        rows.set(0..<4002, deleted: false)
        try rows.log.flushIndex()
        rows.set(1..<4001, deleted: true)
        if isFlushed { try rows.log.flushIndex() }
        let reads = Mutex(0)
        rows.fileSystem.onRead { _, _, _ in
            reads.withLock { $0 += 1 }
            return nil
        }
        let counts = try (0..<2).map { _ in
            reads.withLock { $0 = 0 }
            let page = try rows.page(from: reverse ? 4001 : 0, limit: 2, reverse: reverse)
            #expect(page == (reverse ? [4001, 0] : [0, 4001]))
            return reads.withLock { $0 }
        }
        #expect(counts[0] > 40 && counts[1] <= 10, "\(counts)")
    }

    @Test func aRowThatIsWrittenBehindAScanIsNotLost() throws {
        let rows = try Rows()
        rows.set(0..<500, deleted: true)
        rows.set(500..<501, deleted: false)
        #expect(try rows.page(from: 0, limit: 1) { rows.set(250..<251, deleted: false) } == [500])
        #expect(try rows.page(from: 0, limit: 9) == [250, 500])
    }

    @Test(arguments: UInt64(1)...2)
    func pagesAgreeWithAModel(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        func number(_ range: Range<Int>) -> Int { Int.random(in: range, using: &random) }
        let rows = try Rows()
        rows.set(0..<2000, deleted: false)
        for _ in 0..<150 {
            let start = number(0..<2000)
            switch number(0..<20) {
            case 0: rows.set(start..<start + number(1..<300), deleted: false)
            case 1...4: rows.set(start..<start + number(1..<700), deleted: true)
            case 5...6: try rows.log.flushIndex()
            default: rows.set(start..<start + 1, deleted: false)
            }
            for reverse in [false, true] {
                let (from, limit) = (number(0..<2300), number(1..<40))
                let expected = rows.live.filter { reverse ? $0 <= from : $0 >= from }.sorted {
                    reverse ? $0 > $1 : $0 < $1
                }
                let page = try rows.page(from: from, limit: limit, reverse: reverse)
                #expect(page == Array(expected.prefix(limit)), "seed \(seed)")
            }
        }
    }
}
