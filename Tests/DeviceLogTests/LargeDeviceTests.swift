import Logging
import NIOCore
import Ring
import Testing

@testable import DeviceLog

/// What must not grow with the size of a device.
struct LargeDeviceTests {
    private let files = FaultyFileSystem(seed: 1)

    private func open() throws -> DeviceLog {
        var configuration = Configuration()
        configuration.driver = .manual
        configuration.segmentSize = 16 << 10
        configuration.zeroAhead = 0
        configuration.reserve = 0
        configuration.isRotational = true
        return try DeviceLog.open(
            directory: "/device", identity: DeviceIdentity(clusterID: "test", deviceID: 0), fileSystem: files,
            configuration: configuration, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    /// Hashes in an order that is not the log's. They share a page of digests, of which a start reads a bounded number.
    @discardableResult
    private func fill(_ log: DeviceLog, _ numbers: Range<UInt64>) -> [PathHash] {
        numbers.map { number in
            let key = ObjectKey(policy: 0, hash: PathHash(high: (number &* 0x9E37_79B9_7F4A_7C15) >> 16, low: number))
            let body = ByteBuffer(repeating: 7, count: 3000)
            if case .stored(let position) = log.perform(
                .put(key, timestamp: 5, metadata: ByteBuffer(), body: .inline(body)))
            {
                log.confirm(position)
            }
            return key.hash
        }
    }

    @Test func aStartMakesAsManyCallsWithTenTimesTheSegments() throws {
        var calls: [Int] = []
        for numbers in [0..<100, 100..<1000 as Range<UInt64>] {
            let log = try open()
            fill(log, numbers)
            log.close()
            let reopened = try open()
            calls.append(reopened.watch.callCount)
            reopened.close()
        }
        #expect(calls[1] <= calls[0] + 10, "\(calls)")
    }

    @Test func aWalkListsTheWantedObjectsInTheOrderOfTheLog() throws {
        let log = try open()
        let hashes = fill(log, 0..<100)
        var (found, position): ([PathHash], LogPosition?) = ([], .start)
        while let start = position {
            let page = try LogWalk(log, policy: 0).page(from: start, limit: 2) { $0.low % 3 != 0 }
            found += page.found.map(\.hash)
            position = page.next
        }
        #expect(found == hashes.filter { $0.low % 3 != 0 })
        try log.place(.objects(0), partPower: 14, new: [:], all: Set(0..<10_000))
        #expect(LogWalk(log, policy: 0).isWorthwhile(partitions: 1000))
        #expect(!LogWalk(log, policy: 0).isWorthwhile(partitions: 1))
    }

    @Test func anAuditResumesWhereAnEarlierProcessLeftIt() throws {
        let log = try open()
        fill(log, 0..<100)
        var read = 0
        let first = DeviceAudit(
            log, mostAtOnce: { 1 },
            advance: { count, _ in
                read += count
                return read < 200_000
            }, found: { _ in })
        #expect(try !first.run())
        var checkpoint = AuditCheckpoint(since: 1000)
        checkpoint.position = first.position
        log.save(checkpoint)
        log.close()
        let reopened = try open()
        #expect(reopened.auditCheckpoint == checkpoint)
        var rest = 0
        let second = DeviceAudit(
            reopened,
            advance: { count, _ in
                rest += count
                return true
            }, found: { _ in })
        second.position = checkpoint.position
        #expect(try second.run())
        #expect((100_000..<130_000).contains(rest), "\(read) + \(rest)")
    }

    @Test func anAvoidedDeviceFailsItsWritesAndTakesThemAgain() throws {
        let log = try open()
        let row = Write.row(TableKey(kind: .container, hash: PathHash(high: 1, low: 1)), Row(name: [1], timestamp: 1))
        log.avoid(true)
        #expect(log.perform(row) == .failed(.unresponsive))
        log.avoid(false)
        #expect(log.perform(row) != .failed(.unresponsive))
        #expect(try log.tableInfo(TableKey(kind: .container, hash: PathHash(high: 1, low: 1))).stats.total.rows == 1)
    }
}
