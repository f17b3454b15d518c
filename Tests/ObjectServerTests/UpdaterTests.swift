import Daemon
import DeviceLog
import Logging
import NIOCore
import NIOPosix
import Ring
import StorageWire
import Synchronization
import Testing

@testable import ObjectServer

struct UpdaterTests {
    private static let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    /// More than two passes take.
    private static let count = 600

    /// All of them go one pass after the other, far sooner than with a rest after each, and each once.
    @Test func whatWaitsIsSentUntilNoneIsLeft() async throws {
        var configuration = Configuration()
        configuration.segmentSize = 1 << 20
        configuration.zeroAhead = 0
        configuration.reserve = 0
        let log = try DeviceLog.open(
            directory: "/0", identity: DeviceIdentity(clusterID: "test", deviceID: 0),
            fileSystem: MemoryFileSystem(), configuration: configuration, logger: Self.logger)
        for number in 0..<Self.count {
            let row = TableRow(
                removed: Array("\(number)".utf8), policy: 0, timestamp: Timestamp(rawValue: UInt64(number + 1)))
            let table = TableAddress(device: 1, kind: .container, hash: PathHash(high: 9, low: 9))
            _ = log.perform(.pending(payload: PendingUpdate(PutRow(table: table, row: row)).encoded()))
        }
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let rows = Rows()
        let server = ObjectServer(
            devices: [0: log], nodes: rows, sinks: EventLoopSinks(), logger: Self.logger)
        let updater = Updater(
            server: server, eventLoop: group.next(), logger: Self.logger, rowTarget: { _, _, _ in nil },
            replicas: { _, _, _ in [] })
        try await updater.start().get()
        for _ in 0..<400 where try !log.pendingUpdates(limit: 1).isEmpty {
            try await Task.sleep(for: .milliseconds(10))
        }
        #expect(try log.pendingUpdates(limit: 1).isEmpty)
        let taken = rows.names.withLock { $0 }
        #expect(taken.count == Self.count)
        #expect(Set(taken).count == Self.count)
        updater.stop()
        log.close()
        try await group.shutdownGracefully()
    }

    /// Were the device settled meanwhile, a later deletion's row could be forgotten before this one comes.
    @Test func aRowWithoutRoomIsSentLaterAndCountsUntilThen() async throws {
        var configuration = Configuration()
        configuration.segmentSize = 1 << 20
        configuration.zeroAhead = 0
        configuration.reserve = 0
        let files = FaultyFileSystem(seed: 1)
        let log = try DeviceLog.open(
            directory: "/0", identity: DeviceIdentity(clusterID: "test", deviceID: 0), fileSystem: files,
            configuration: configuration, logger: Self.logger)
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let (loop, rows) = (group.next(), Rows())
        let server = ObjectServer(
            devices: [0: log], nodes: rows, sinks: EventLoopSinks(), logger: Self.logger)
        let put = PutRow(
            table: TableAddress(device: 1, kind: .container, hash: PathHash(high: 9, low: 9)),
            row: TableRow(removed: [111], policy: 0, timestamp: Timestamp(rawValue: 1)))
        files.plan.capacity = 0
        let tried = loop.makePromise(of: Bool.self)
        loop.execute {
            server.keep(PendingUpdate(put), of: nil, in: log, on: loop) { tried.succeed($0 == .failed(.full)) }
        }
        #expect(try await tried.futureResult.get())
        let updater = Updater(
            server: server, eventLoop: loop, logger: Self.logger, rowTarget: { _, _, _ in nil },
            replicas: { _, _, _ in [] })
        try await updater.start().get()
        // Its first pass.
        try await Task.sleep(for: .milliseconds(1300))
        #expect(updater.settledSince == nil)
        files.plan.capacity = 1 << 40
        for _ in 0..<600 where updater.settledSince == nil { try await Task.sleep(for: .milliseconds(50)) }
        #expect(rows.names.withLock { $0 } == [[111]])
        updater.stop()
        log.close()
        try await group.shutdownGracefully()
    }

    /// A node that takes every row.
    private final class Rows: StorageHandler, NodeDirectory {
        let names = Mutex<[[UInt8]]>([])

        func node(ofDevice device: UInt16) -> (any StorageNode)? { LocalNode(handler: self) }

        func handle(_ request: StorageRequest, call: ServerCall) {
            guard case .putRow(let put) = request else { return call.reply(.absent) }
            names.withLock { $0.append(put.row.name) }
            call.reply(.stored(rowStored: true))
        }

        func ended(_ call: ServerCall) {}
    }
}
