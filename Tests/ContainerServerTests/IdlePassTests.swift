import Logging
import NIOCore
import NIOPosix
import Ring
import StorageWire
import Testing

@testable import ContainerServer
@testable import DeviceLog

/// The searches of the workers and of the replicator touch no file while nothing changes, and find new work at once.
struct IdlePassTests {
    private static let item = Array("X-Rule".utf8)
    private let log: DeviceLog
    private let server: ContainerServer

    init() throws {
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        var configuration = Configuration()
        configuration.driver = .manual
        configuration.segmentSize = 1 << 20
        configuration.zeroAhead = 0
        configuration.reserve = 0
        log = try DeviceLog.open(
            directory: "/device", identity: DeviceIdentity(clusterID: "test", deviceID: 0),
            fileSystem: MemoryFileSystem(), configuration: configuration, logger: logger)
        server = ContainerServer(devices: [0: log], sinks: EventLoopSinks(), logger: logger)
    }

    private func table(_ number: UInt8, isAccount: Bool = false) -> TableKey {
        TableKey(kind: isAccount ? .account : .container, hash: PathHash(high: UInt64(number) << 56, low: 1))
    }

    private func setHead(_ number: UInt8, isAccount: Bool = false, _ change: (inout TableHead) -> Void = { _ in }) {
        let time = Timestamp(rawValue: 1)
        var head = TableHead(account: [number], container: isAccount ? [] : [99], policy: 0, created: time, put: time)
        change(&head)
        let encoded = head.encoded()
        _ = log.perform(.tableInfo(table(number, isAccount: isAccount)) { _, _ in .replace(encoded) })
    }

    private func addRow(_ name: [UInt8], to table: TableKey) {
        _ = log.perform(.row(table, Row(name: name, timestamp: 1)))
    }

    /// The numbers of the tables that each search finds.
    private func pass() async throws -> [[UInt8]] {
        let (first, loop) = (HashRange.all.first, MultiThreadedEventLoopGroup.singleton.next())
        let pages = [
            server.containers(on: 0, from: first, withItem: Self.item, byShard: true, limit: 9, eventLoop: loop),
            server.containers(on: 0, from: first, withNamesIn: [0], limit: 9, eventLoop: loop),
            ShardCandidates(server, withMoreRowsThan: 2, orRate: .max, over: .hours(1))
                .page(on: 0, from: first, limit: 9, eventLoop: loop),
            server.deletedAccounts(on: 0, from: first, limit: 9, eventLoop: loop),
        ]
        return try await EventLoopFuture.whenAllSucceed(pages, on: loop).get().map { $0.tables.flatMap(\.account) }
    }

    private func summaries() throws -> [TableSummary] {
        try log.summaries(TableQuery(device: 0, kind: .container, range: .all)).tables
    }

    @Test func anIdlePassReadsNothingAndTheNextFindsNewWork() async throws {
        defer { log.close() }
        for number in 0..<100 as Range<UInt8> {
            setHead(number)
            addRow([65], to: table(number))
        }
        setHead(4, isAccount: true)
        addRow([65], to: table(4, isAccount: true))
        try log.flushIndex()
        let atStart = log.watch.callCount
        let idle = try summaries()
        #expect(try await pass() == [[], [], [], []])
        let calls = log.watch.callCount
        #expect(calls > atStart)
        #expect(try await pass() == [[], [], [], []])
        #expect(try summaries() == idle && idle.count == 100)
        #expect(log.watch.callCount == calls)

        setHead(1) { $0.merge(TableHead.Item(name: Self.item, value: [1], timestamp: Timestamp(rawValue: 2))) }
        addRow([0, 1], to: table(2))
        for name: UInt8 in [66, 67] { addRow([name], to: table(3)) }
        setHead(4, isAccount: true) { $0.deleted = Timestamp(rawValue: 2) }
        #expect(try await pass() == [[1], [2], [3], [4]])
        let changed = zip(try summaries(), idle).filter { $0 != $1 }.map(\.0.hash)
        #expect(changed == [table(1).hash, table(2).hash, table(3).hash])

        setHead(1)
        _ = log.perform(.row(table(2), Row(name: [0, 1], timestamp: 2, deleted: true)))
        #expect(try await pass() == [[], [], [3], [4]])
    }

    @Test(arguments: [(false, [0]), (true, [2])] as [(Bool, [UInt8])])
    func aStripeIsFoundByItsOwnNames(byStripe: Bool, expected: [UInt8]) async throws {
        defer { log.close() }
        for number in 0..<3 as Range<UInt8> {
            var state = ShardState(table: 10 + UInt64(number))
            (state.stripe, state.stripeCount, state.activated) = (UInt16(number), 3, Timestamp(rawValue: 1))
            setHead(number) { $0.sharding = state }
            addRow(number == 2 ? [0, 1] : [65], to: table(number))
        }
        let page = server.containers(
            on: 0, from: HashRange.all.first, withNamesIn: [0], byStripe: byStripe, limit: 9,
            eventLoop: MultiThreadedEventLoopGroup.singleton.next())
        #expect(try await page.get().tables.flatMap(\.account) == expected)
    }

    @Test func aPageOfSummariesSaysWhetherItsRangeHasMore() throws {
        defer { log.close() }
        for number in 0..<6 as Range<UInt8> { setHead(number) }
        let range = HashRange(first: table(1).hash, last: table(3).hash)
        for limit in 1...4 {
            let page = try log.summaries(TableQuery(device: 0, kind: .container, range: range, limit: limit))
            #expect(page.tables.count == min(limit, 3) && page.isWhole == (limit >= 3))
            #expect(page.tables.first?.hash == range.first)
        }
    }
}
