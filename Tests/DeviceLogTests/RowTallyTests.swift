import NIOCore
import Testing

@testable import DeviceLog

/// A table's tally equals the sums of its rows, however it came about.
struct RowTallyTests {
    private final class Rows {
        private let fileSystem = MemoryFileSystem(capacity: 1 << 28)
        private(set) var log: DeviceLog
        private var sizes: [Int: Int64] = [:]
        private var timestamp: UInt64 = 0
        private var random = SeededGenerator(seed: 1)

        static let names = 3 * RowTallies.step

        init() throws { log = try Self.open(fileSystem, revision: 1) }

        /// The class is the size modulo 3, plus the revision.
        private static func open(_ fileSystem: MemoryFileSystem, revision: UInt8) throws -> DeviceLog {
            var configuration = Configuration.test
            configuration.segmentSize = 4 << 20
            configuration.rowClassifier = RowClassifier(revision: revision) { _, _, bytes, _ in
                (UInt16(bytes % 3) + UInt16(revision), bytes, 1)
            }
            return try DeviceLog.open(
                directory: "/device", identity: testIdentity, fileSystem: fileSystem, configuration: configuration,
                logger: quietLogger)
        }

        func reopen(revision: UInt8 = 1) throws {
            try log.flushIndex()
            change(50)
            log.close()
            log = try Self.open(fileSystem, revision: revision)
            RowTallies(on: log).allow()
        }

        func fill() {
            for start in stride(from: 0, to: Self.names, by: 256) {
                _ = log.perform((start..<start + 256).map { write($0, deletes: false) })
            }
        }

        /// - Parameter counts: whether a step of counting is in the middle of the batch.
        func change(_ count: Int, counts: Bool = false) {
            var writes = (0..<count).map { _ in
                write(.random(in: 0..<Self.names, using: &random), deletes: random.next() % 3 == 0)
            }
            if counts { writes.insert(.countRows(table(1)), at: count / 2) }
            _ = log.perform(writes)
        }

        private func write(_ number: Int, deletes: Bool) -> Operation {
            let size = Int64.random(in: 0..<1_000, using: &random)
            sizes[number] = deletes ? nil : size
            timestamp += 1
            let name = Array(String(100_000 + number).utf8)
            return .write(.row(table(1), Row(name: name, timestamp: timestamp, deleted: deletes, bytes: size)))
        }

        func tally(steps: Int = 0) throws -> RowTally? {
            try RowTallies(on: log).tally(of: table(1), maxSteps: steps)?.0
        }

        func expected(revision: UInt8 = 1) -> RowTally {
            var tally = RowTally(revision: revision)
            for size in sizes.values { tally.add((UInt16(size % 3) + UInt16(revision), size, 1), sign: 1) }
            return tally
        }
    }

    @Test func aNewTableNeedsNoCountAlsoAfterARestart() throws {
        let rows = try Rows()
        RowTallies(on: rows.log).allow()
        rows.change(200)
        #expect(try rows.tally() == rows.expected())
        try rows.reopen()
        #expect(try rows.tally() == rows.expected())
    }

    @Test func anOldTableIsCountedBetweenWritesAndAcrossARestart() throws {
        let rows = try Rows()
        rows.fill()
        // Release 1.0 has to read this index.
        #expect(try rows.tally(steps: 9) == nil)
        #expect(try rows.log.catalog.table(table(1))?.tally == nil)

        RowTallies(on: rows.log).allow()
        rows.change(200, counts: true)
        #expect(try rows.tally()?.isComplete == false)
        try rows.reopen()
        #expect(try rows.tally()?.entries.isEmpty == false)
        for _ in 0..<3 { rows.change(200, counts: true) }
        #expect(try rows.tally() == rows.expected())

        try rows.reopen(revision: 2)
        #expect(try rows.tally()?.isComplete == false)
        #expect(try rows.tally(steps: 9) == rows.expected(revision: 2))
    }
}
