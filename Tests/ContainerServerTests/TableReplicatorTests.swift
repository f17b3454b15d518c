import Daemon
import DeviceLog
import Logging
import NIOCore
import NIOPosix
import Ring
import StorageWire
import Synchronization
import TestRun
import Testing

@testable import ContainerServer

struct TableReplicatorTests {
    @Test func tablesThatWentApartAgreeInTheEnd() async throws {
        let seed = TestRun.seed
        var generator = SplitMix(seed: seed)
        let nodes = try TableNodes(devices: 4)
        let tables = (0..<12 as Range<UInt64>).map { nodes.table($0) }
        for _ in 0..<1500 {
            let table = tables.randomElement(using: &generator)!
            let device = nodes.primaries(table).randomElement(using: &generator)!
            let name = Array("row \(Int.random(in: 0..<30, using: &generator))".utf8)
            let deleted = Bool.random(using: &generator)
            let size = Int64.random(in: 0..<4, using: &generator)
            let row = Row(
                name: name, timestamp: UInt64.random(in: 1...40, using: &generator), deleted: deleted,
                bytes: deleted ? 0 : size, count: deleted ? 0 : 1)
            _ = nodes.logs[device]!.perform(.row(table, row))
            if Int.random(in: 0..<10, using: &generator) == 0 {
                let item = TableHead.Item(
                    name: Array("X-Meta-\(Int.random(in: 0..<5, using: &generator))".utf8),
                    value: Array("\(size)".utf8),
                    timestamp: Timestamp(rawValue: UInt64.random(in: 1...40, using: &generator)))
                nodes.merge(item, into: table, on: device)
            }
        }
        for _ in 0..<2 { try await nodes.runPasses() }
        for table in tables {
            let states = try nodes.primaries(table).map { device in
                let (info, stats) = try nodes.logs[device]!.tableInfo(table)
                return (try info.map { try TableHead(decoding: $0).digest }, stats)
            }
            for state in states.dropFirst() {
                #expect(state.0 == states[0].0, "seed \(seed)")
                #expect(state.1 == states[0].1, "seed \(seed)")
            }
        }
        try await nodes.runPasses()
        for replicator in nodes.replicators { #expect(replicator.figures.isComplete, "seed \(seed)") }
        try await nodes.close()
    }

    @Test func ofALongTableOnlyWhatDiffersTravels() async throws {
        let nodes = try TableNodes(devices: 3)
        let table = nodes.table(1)
        let missed = [0, 1234, 4999]
        for device in 0..<3 as Range<UInt16> {
            let log = nodes.logs[device]!
            for number in 0..<5000 where device != 2 || !missed.contains(number) {
                let row = Row(name: TableNodes.name(number), timestamp: 10, bytes: 1, count: 1)
                log.submit(.row(table, row), completion: Ignored.shared)
            }
            _ = log.perform(.row(table, Row(name: Array("last".utf8), timestamp: 10, deleted: true)))
        }
        // Live there, deleted here: both digests of the chunk differ.
        _ = nodes.logs[2]!.perform(.row(table, Row(name: TableNodes.name(77), timestamp: 12, deleted: true)))
        try await nodes.runPasses()
        for device in 0..<3 as Range<UInt16> {
            let (_, stats) = try nodes.logs[device]!.tableInfo(table)
            #expect(stats.total.rows == 4999)
            #expect(try nodes.logs[device]!.row(table, name: TableNodes.name(77))?.deleted == true)
        }
        #expect(nodes.replicators[2].figures.mergedRows == 3)
        #expect(nodes.replicators[0].figures.mergedRows == 1)
        try await nodes.close()
    }

    @Test func aTableThatIsMisplacedIsGivenToItsPrimariesOnce() async throws {
        let nodes = try TableNodes(devices: 4)
        let table = nodes.table(5)
        let primaries = nodes.primaries(table)
        let handoff = (0..<4 as Range<UInt16>).first { !primaries.contains($0) }!
        _ = nodes.logs[handoff]!.perform(.row(table, Row(name: [65], timestamp: 10, bytes: 1, count: 1)))
        nodes.away.withLock { $0 = primaries[0] }
        try await nodes.runPasses()
        #expect(nodes.replicators[Int(handoff)].remainder(of: handoff) == .init(misplacedTables: 1))
        nodes.away.withLock { $0 = nil }
        for _ in 0..<3 { try await nodes.runPasses() }
        for device in primaries { #expect(try nodes.logs[device]!.row(table, name: [65])?.timestamp == 10) }
        let merged = primaries.reduce(0) { $0 + nodes.replicators[Int($1)].figures.mergedTables }
        for _ in 0..<2 { try await nodes.runPasses() }
        #expect(nodes.replicators[Int(handoff)].remainder(of: handoff) == .init(settledVersion: 0))
        #expect(try nodes.logs[handoff]!.row(table, name: [65]) == nil)
        #expect(merged == primaries.reduce(0) { $0 + nodes.replicators[Int($1)].figures.mergedTables })
        try await nodes.close()
    }

    /// The process ended between the change and the report.
    @Test func theNextProcessTellsTheAccountWhatChangedLast() async throws {
        let nodes = try TableNodes(devices: 3)
        let account = TableAddress(device: 1, kind: .account, hash: nodes.table(9).hash)
        func put(_ name: UInt8, atSeconds seconds: UInt64) {
            let timestamp = Timestamp(ticks: seconds * 100_000)
            let head = TableHead(account: [97], container: [name], policy: 0, created: timestamp, put: timestamp)
            _ = nodes.logs[0]!.perform(.tableInfo(nodes.table(UInt64(name))) { _, _ in .replace(head.encoded()) })
        }
        put(1, atSeconds: 1_000)
        put(2, atSeconds: 1_700)
        put(3, atSeconds: 2_000)
        let reporter = nodes.reporter(of: 0, account: account)
        reporter.start()
        func isListed(_ name: UInt8) throws -> Bool { try nodes.logs[1]!.row(account.key, name: [name]) != nil }
        for _ in 0..<1_000 where try !isListed(2) || !isListed(3) { try await Task.sleep(for: .milliseconds(10)) }
        #expect(try isListed(2) && isListed(3))
        // Long before the last one: it was reported at the time.
        #expect(try !isListed(1))
        reporter.stop()
        try await nodes.close()
    }

    @Test func deletedRowsGoWhenNobodyCanHaveWhatTheyHide() async throws {
        let nodes = try TableNodes(devices: 4, reclaimAfter: .zero)
        let table = nodes.table(3)
        let primaries = nodes.primaries(table)
        let late = primaries[2]
        let handoff = (0..<4 as Range<UInt16>).first { !primaries.contains($0) }!
        let young = Timestamp(ticks: TableNodes.now + 1).rawValue
        func put(_ name: UInt8, at timestamp: UInt64, deleted: Bool = false, on devices: [UInt16]) {
            let row = Row(name: [name], timestamp: timestamp, deleted: deleted, bytes: 1, count: 1)
            for device in devices { _ = nodes.logs[device]!.perform(.row(table, row)) }
        }
        func found(_ name: UInt8) throws -> [Bool?] {
            try primaries.map { try nodes.logs[$0]!.row(table, name: [name])?.deleted }
        }

        put(1, at: 10, on: primaries + [handoff])
        put(2, at: 10, on: primaries)
        put(3, at: 10, on: primaries)
        // One replica has missed the deletion, and a device that the table has left has the row of before.
        put(1, at: 11, deleted: true, on: [primaries[0], primaries[1]])
        put(2, at: young, deleted: true, on: primaries)
        nodes.told.isOn.withLock { $0 = false }
        // A table that is written at this moment is left alone for some.
        for _ in 0..<6 { try await nodes.runPasses() }
        #expect(try found(1) == [true, true, true])
        nodes.told.isOn.withLock { $0 = true }
        nodes.away.withLock { $0 = late }
        for _ in 0..<3 { try await nodes.runPasses() }
        #expect(try found(1) == [true, true, true])
        nodes.away.withLock { $0 = nil }
        for _ in 0..<3 { try await nodes.runPasses() }
        #expect(try found(1) == [nil, nil, nil])
        #expect(try found(2) == [true, true, true])
        #expect(try found(3) == [false, false, false])
        #expect(nodes.replicators[Int(primaries[0])].figures.reclaimedRows == 3)
        for _ in 0..<2 { try await nodes.runPasses() }
        #expect(try found(1) == [nil, nil, nil])
        for replicator in nodes.replicators { #expect(replicator.figures.isComplete) }
        try await nodes.close()
    }

    /// Until then the former holder is part of a majority by the old rings.
    @Test func aSuccessorTakesRowsOnceTheFormerHolderKnows() async throws {
        let nodes = try TableNodes(devices: 4)
        let table = nodes.table(1)
        let (device, power) = (nodes.primaries(table)[0], nodes.ring.partPower)
        let partition = UInt32(nodes.ring.partition(of: table.hash))
        let former = try #require(nodes.logs.keys.first { !nodes.primaries(table).contains($0) })
        try nodes.logs[device]!.place(.containers, partPower: power, new: [partition: former], all: [partition])
        let put = PutRow(
            table: TableAddress(device: device, kind: .container, hash: table.hash),
            row: TableRow(
                name: [65], timestamp: Timestamp(rawValue: 10), deleted: false, policy: 0, bytes: 1, count: 1,
                value: ByteBuffer()))
        for knows in [false, true] {
            try nodes.logs[former]!.place(.containers, partPower: power, new: [:], all: knows ? [] : [partition])
            _ = try await nodes.ask(.putRow(put), device)
            #expect(try nodes.logs[device]!.row(table, name: [65])?.timestamp == (knows ? 10 : nil))
        }
        try await nodes.close()
    }

    /// Clients wait for the fence of a split that is under way.
    @Test(arguments: [2, 3]) func aNewReplicaTakesAFenceOnlyIfItIsOneOfTwo(replicas: Int) async throws {
        let nodes = try TableNodes(devices: 3, replicas: Double(replicas))
        let table = nodes.table(1)
        let device = nodes.primaries(table)[1]
        let log = try #require(nodes.logs[device])
        let partition = UInt32(nodes.ring.partition(of: table.hash))
        try log.place(.containers, partPower: nodes.ring.partPower, new: [partition: UInt16?.none], all: [partition])
        #expect(log.isBehind)
        let address = TableAddress(device: device, kind: .container, hash: table.hash)
        let state = ShardState(table: ShardLayout.root, stage: .fenced)
        let fence = ShardRequest.merge(address, account: [97], container: [99], state, .essential)
        _ = try await nodes.ask(.replication(.shard(fence)), device)
        let stage = ShardState.stage(of: try log.tableInfo(table).info)
        #expect((stage == .fenced) == (replicas == 2))
        try await nodes.close()
    }

    /// Rings changed twice: the device whose place this one took has got the partition again.
    @Test func aDeviceCatchesUpWithOneThatIsBack() async throws {
        let nodes = try TableNodes(devices: 4)
        let table = nodes.table(1)
        let primaries = nodes.primaries(table)
        let log = try #require(nodes.logs[primaries[0]])
        let partition = UInt32(nodes.ring.partition(of: table.hash))
        try log.place(.containers, partPower: nodes.ring.partPower, new: [partition: primaries[1]], all: [partition])
        #expect(log.isBehind)
        for _ in 0..<2 { try await nodes.runPasses() }
        #expect(!log.isBehind)
        try await nodes.close()
    }

    @Test func aDeviceTakesNoTableThatIsNotItsOwn() async throws {
        let nodes = try TableNodes(devices: 4)
        let table = nodes.table(5)
        let primaries = nodes.primaries(table)
        let other = (0..<4 as Range<UInt16>).first { !primaries.contains($0) }!
        _ = nodes.logs[primaries[0]]!.perform(.row(table, Row(name: [65], timestamp: 10, bytes: 1, count: 1)))
        for (device, isTaken) in [(other, false), (primaries[1], true)] {
            let fetch = FetchTables(device: device, source: primaries[0], kind: .container, hashes: [table.hash])
            guard case .replication(let reply) = try await nodes.ask(.replication(.fetchTables(fetch)), device) else {
                Issue.record("no answer of a replicator")
                return
            }
            #expect(reply == .fetched([isTaken]))
            #expect(try (nodes.logs[device]!.row(table, name: [65]) != nil) == isTaken)
        }
        try await nodes.close()
    }

    @Test func aTableThatIsBeingWrittenIsLeftAloneForSomePasses() async throws {
        let nodes = try TableNodes(devices: 3)
        let table = nodes.table(1)
        for device in 0..<3 as Range<UInt16> {
            let row = Row(name: [65 + UInt8(device)], timestamp: Timestamp(ticks: TableNodes.now).rawValue)
            _ = nodes.logs[device]!.perform(.row(table, row))
        }
        for _ in 0..<4 { try await nodes.runPasses() }
        #expect(try nodes.logs[0]!.row(table, name: [66]) == nil)
        #expect(nodes.replicators[0].figures.differingTables == 2)
        try await nodes.runPasses()
        for device in 0..<3 as Range<UInt16> { #expect(try nodes.logs[device]!.tableInfo(table).stats.total.rows == 3) }
        try await nodes.close()
    }
}

/// What a pass costs.
extension TableReplicatorTests {
    @Test func unchangedTablesAreNeitherSentNorRead() async throws {
        let nodes = try TableNodes(devices: 6)
        try await nodes.runPasses()
        let withoutTables = nodes.takeRequests()
        for number in 0..<400 as Range<UInt64> { nodes.fill(nodes.table(number), rows: 0..<1) }
        try await nodes.runPasses()
        _ = nodes.takeRequests()
        let read = try nodes.tablesRead()
        try await nodes.runPasses()
        let requests = nodes.takeRequests()
        #expect(requests <= withoutTables, "\(requests) requests, \(withoutTables) without tables")
        #expect(try nodes.tablesRead() == read)
        #expect(nodes.sum(\.comparedTables) == 0)

        let table = nodes.table(7)
        nodes.fill(table, rows: 1..<2, except: nodes.primaries(table)[0])
        try await nodes.runPasses()
        #expect(nodes.sum(\.mergedRows) == 1)
        // One of 16 partitions, between three replicas.
        #expect(nodes.sum(\.comparedTables) <= 4 * 50, "\(nodes.sum(\.comparedTables)) tables were compared")
        let reread = try nodes.tablesRead() - read
        #expect(reread <= 3 * 50, "\(reread) tables were read")
        try await nodes.close()
    }

    @Test(arguments: [0, 1_500]) func aMissedRowIsFoundAmongFew(laterRows: Int) async throws {
        let nodes = try TableNodes(devices: 3)
        let table = nodes.table(1)
        nodes.fill(table, rows: 0..<1_500)
        nodes.fill(table, rows: 1_500..<1_501, except: 2)
        nodes.fill(table, rows: 1_501..<1_501 + laterRows)
        try await nodes.runPasses()
        #expect(try nodes.logs[2]!.row(table, name: TableNodes.name(1_500)) != nil)
        let compared = nodes.replicators.map(\.figures.comparedRows)
        #expect(compared.allSatisfy { (1...10).contains($0) }, "\(compared) rows were compared")
        try await nodes.close()
    }

    /// Each replica has a row that is still on its way to the others.
    @Test func aMissedRowIsFoundAmongFewBesideWriters() async throws {
        let nodes = try TableNodes(devices: 3)
        let table = nodes.table(1)
        nodes.fill(table, rows: 0..<1, except: 2)
        nodes.fill(table, rows: 1..<2_000)
        for (device, log) in nodes.logs { _ = log.perform(.row(table, Row(name: [UInt8(device) + 1], timestamp: 10))) }
        try await nodes.replicators[2].runPass().get()
        let figures = nodes.replicators[2].figures
        #expect(figures.mergedRows == 3, "\(figures)")
        #expect(figures.comparedRows <= 40, "\(figures)")
        try await nodes.close()
    }

    @Test func aRowThatHasLeftTheJournalIsFoundToo() async throws {
        let nodes = try TableNodes(devices: 3)
        let table = nodes.table(1)
        nodes.fill(table, rows: 0..<1, except: 2)
        nodes.fill(table, rows: 1..<8_300)
        try await nodes.replicators[2].runPass().get()
        let figures = nodes.replicators[2].figures
        #expect(figures.mergedRows == 1 && figures.comparedRows > 8_300, "\(figures)")
        try await nodes.close()
    }

    @Test func beforeAnUpgradeIsFinishedNoNewMessageIsSent() async throws {
        let nodes = try TableNodes(devices: 3, formats: .release1)
        nodes.fill(nodes.table(1), rows: 0..<5)
        nodes.fill(nodes.table(1), rows: 5..<6, except: 2)
        try await nodes.runPasses()
        #expect(nodes.sum(\.mergedRows) == 1)
        #expect(nodes.counts.comparisons.load(ordering: .relaxed) == 0)
        try await nodes.close()
    }

    @Test func aFeedNamesEachChangedTableOnce() async throws {
        let nodes = try TableNodes(devices: 3)
        let server = ContainerServer(devices: [0: nodes.logs[0]!], sinks: EventLoopSinks(), logger: TableNodes.logger)
        let feed = ContainerChangeFeed(server)
        #expect(feed.next(on: 0) == nil)
        nodes.fill(nodes.table(1), rows: 0..<3)
        #expect(feed.next(on: 0) == [nodes.table(1).hash])
        #expect(feed.next(on: 0) == [])
        server.use(devices: [0: nodes.logs[1]!])
        #expect(feed.next(on: 0) == nil)
        try await nodes.close()
    }
}

private final class RequestCounts: Sendable {
    let all = Atomic(0)
    let comparisons = Atomic(0)
}

private final class CountingHandler: StorageHandler {
    private let server: ContainerServer
    private let counts: RequestCounts

    init(_ server: ContainerServer, _ counts: RequestCounts) {
        self.server = server
        self.counts = counts
    }

    func handle(_ request: StorageRequest, call: ServerCall) {
        counts.all.add(1, ordering: .relaxed)
        if case .replication(.compareTables) = request { counts.comparisons.add(1, ordering: .relaxed) }
        server.handle(request, call: call)
    }

    func ended(_ call: ServerCall) {}
}

/// Some nodes in one process, each with one device in memory and a replicator whose passes are run by hand.
private final class TableNodes: NodeDirectory {
    static let now: UInt64 = 1 << 40
    static let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    let ring: Ring
    let logs: [UInt16: DeviceLog]
    private(set) nonisolated(unsafe) var replicators: [TableReplicator] = []
    private let nodes = Mutex<[UInt16: LocalNode]>([:])
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    init(devices: Int, replicas: Double = 3, reclaimAfter: TimeAmount = .hours(1), formats: FormatLevel = .current) throws {
        var builder = try RingBuilder(partPower: 4, replicas: replicas, minPartHours: 0)
        for device in 0..<devices {
            try builder.add(RingDevice(zone: device, ip: "10.0.0.1", port: 1, device: "d\(device)", weight: 1))
        }
        _ = try builder.rebalance(now: 0, seed: 1)
        ring = builder.ring()
        var configuration = Configuration()
        configuration.segmentSize = 1 << 20
        configuration.zeroAhead = 0
        configuration.reserve = 0
        var logs: [UInt16: DeviceLog] = [:]
        for device in 0..<UInt16(devices) {
            logs[device] = try DeviceLog.open(
                directory: "/device", identity: DeviceIdentity(clusterID: "test", deviceID: Int(device)),
                fileSystem: MemoryFileSystem(), configuration: configuration, logger: Self.logger)
        }
        for (device, log) in logs {
            let own = (0..<ring.partitionCount).filter { [ring] in ring.primaries(of: $0).contains(Int(device)) }
            for space in [PartitionSpace.containers, .accounts] {
                try log.place(space, partPower: ring.partPower, new: [:], all: Set(own.map { UInt32($0) }))
            }
        }
        self.logs = logs
        for device in 0..<UInt16(devices) {
            let server = ContainerServer(
                devices: [device: logs[device]!], sinks: EventLoopSinks(), logger: Self.logger)
            nodes.withLock { $0[device] = LocalNode(handler: CountingHandler(server, counts)) }
            let replicator = TableReplicator(
                server: server, nodes: self, eventLoop: group.next(), logger: Self.logger, interval: .hours(1),
                reclaimAfter: reclaimAfter,
                updates: TableReplicator.Updates(
                    devices: { [] }, settledSince: { [told] in told.isOn.withLock { $0 } ? .now() : nil }),
                now: { Timestamp(ticks: Self.now) }, formats: { formats }
            ) { [ring] in [.account: ring, .container: ring] }
            replicator.start(after: .hours(1))
            replicators.append(replicator)
        }
    }

    let counts = RequestCounts()

    func takeRequests() -> Int { counts.all.exchange(0, ordering: .relaxed) }

    func sum(_ figure: (TableReplicator.Figures) -> Int64) -> Int64 { replicators.reduce(0) { $0 + figure($1.figures) } }

    /// For the digests of all devices.
    func tablesRead() throws -> Int {
        try logs.reduce(0) { sum, device in
            try sum + replicators[Int(device.key)].digests[device.key, .container].current(in: device.value, ring).tablesRead
        }
    }

    /// Writes rows to the primaries of a table.
    func fill(_ table: TableKey, rows: Range<Int>, except missing: UInt16? = nil) {
        for device in primaries(table) where device != missing {
            for number in rows {
                let write = Write.row(table, Row(name: Self.name(number), timestamp: 10, bytes: 1, count: 1))
                if number == rows.last || number % 500 == 0 {
                    _ = logs[device]!.perform(write)
                } else {
                    logs[device]!.submit(write, completion: Ignored.shared)
                }
            }
        }
    }

    /// Whether objects have told all rows.
    fileprivate let told = Switch()
    /// No message reaches it.
    let away = Mutex<UInt16?>(nil)

    func node(ofDevice device: UInt16) -> (any StorageNode)? {
        away.withLock { $0 == device } ? nil : nodes.withLock { $0[device] }
    }

    func ask(_ request: StorageRequest, _ device: UInt16) async throws -> StorageReply {
        let eventLoop = group.next()
        let node = node(ofDevice: device)!
        return try await eventLoop.flatSubmit { node.ask(request, within: .seconds(10), on: eventLoop) }.get()
    }

    func table(_ number: UInt64) -> TableKey {
        var generator = SplitMix(seed: number)
        return TableKey(kind: .container, hash: PathHash(high: generator.next(), low: generator.next()))
    }

    static func name(_ number: Int) -> [UInt8] { Array("row \(10_000 + number)".utf8) }

    func primaries(_ table: TableKey) -> [UInt16] { ring.primaries(of: table.hash).deviceIDs }

    func merge(_ item: TableHead.Item, into table: TableKey, on device: UInt16) {
        _ = logs[device]!.perform(
            .tableInfo(table) { info, _ in
                var head =
                    info.flatMap { try? TableHead(decoding: $0) }
                    ?? TableHead(account: [97], container: [99], policy: 0, created: item.timestamp, put: .never)
                head.merge(item)
                return .replace(head.encoded())
            })
    }

    /// A reporter of a process that has just started with a device.
    func reporter(of device: UInt16, account: TableAddress) -> AccountReporter {
        AccountReporter(
            server: ContainerServer(
                devices: [device: logs[device]!], sinks: EventLoopSinks(), logger: Self.logger),
            nodes: self, eventLoop: group.next(), logger: Self.logger
        ) { _, _ in account }
    }

    func runPasses() async throws {
        for replicator in replicators { try await replicator.runPass().get() }
    }

    func close() async throws {
        for replicator in replicators { replicator.stop() }
        for log in logs.values { log.close() }
        try await group.shutdownGracefully()
    }
}

private final class Switch: Sendable {
    let isOn = Mutex(true)
}

/// Nobody waits for it.
private final class Ignored: WriteCompletion, CompletionSink {
    static let shared = Ignored()
    var sink: any CompletionSink { self }
    func deliver(_ finished: [FinishedWrite]) {}
}

/// SplitMix64.
private struct SplitMix: RandomNumberGenerator {
    private var state: UInt64

    init(seed: UInt64) { state = seed }

    mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var value = state
        value = (value ^ value >> 30) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ value >> 27) &* 0x94D0_49BB_1331_11EB
        return value ^ value >> 31
    }
}
