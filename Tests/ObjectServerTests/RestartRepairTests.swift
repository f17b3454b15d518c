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

/// Writes that one replica had when the process ended are with all of them once `start` is done, and nothing newer is undone.
struct RestartRepairTests {
    private static let container = PathHash(high: 9, low: 9)
    private static let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    @Test func aWriteOfAMinorityGoesToAllReplicas() async throws {
        let files = MemoryFileSystem()
        let deleted = key(1)
        let put = key(2)
        let overtaken = key(3)
        let first = try Self.open(files)
        for (device, log) in first {
            log.write(deleted, at: 10)
            if device != 1 { log.write(overtaken, at: 30) }
        }
        // Cut off: a delete, a put, and a put that the others have a newer one of.
        let row = TableRow(removed: Array("o".utf8), policy: 0, timestamp: Timestamp(rawValue: 20))
        let table = TableAddress(device: 2, kind: .container, hash: Self.container)
        let tombstone = PendingUpdate(PutRow(table: table, row: row)).encoded()
        guard case .stored = first[2]?.perform(.delete(deleted, timestamp: 20, metadata: tombstone)) else {
            throw Unexpected()
        }
        first[0]?.write(put, at: 40, isConfirmed: false)
        first[1]?.write(overtaken, at: 25, isConfirmed: false)
        let large = key(4)
        try first[1]?.writeLarge(large, at: 50)
        for log in first.values { log.close() }

        let logs = try Self.open(files)
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let nodes = OneNode()
        let server = ObjectServer(
            devices: logs, nodes: nodes, sinks: EventLoopSinks(), logger: Self.logger)
        nodes.node.withLock { $0 = LocalNode(handler: server) }
        let replicator = ObjectReplicator(
            server: server, eventLoop: group.next(), logger: Self.logger, interval: .hours(1), reclaimAfter: .hours(1),
            now: { Timestamp(rawValue: 60) }, rowTarget: { _, _, _ in nil }, rings: { [:] })
        let updater = Updater(
            server: server, eventLoop: group.next(), logger: Self.logger,
            rowTarget: { _, _, device in RowTarget(device: device, container: Self.container) },
            replicas: { _, _, _ in (0..<3).map { ObjectReplica(device: $0, container: $0) } })
        let repaired = updater.start()
        // At first nobody can fetch: it has to be tried again.
        try await Task.sleep(for: .milliseconds(50))
        replicator.start(after: .hours(1))
        try await repaired.get()
        for _ in 0..<1000 where try logs.values.contains(where: { try $0.version(of: large).timestamp != 50 }) {
            try await Task.sleep(for: .milliseconds(10))
        }
        for (device, log) in logs {
            #expect(try log.version(of: deleted).kind == .tombstone, "device \(device)")
            #expect(try log.version(of: deleted).timestamp == 20, "device \(device)")
            #expect(try log.version(of: put).timestamp == 40, "device \(device)")
            #expect(try log.version(of: overtaken).timestamp == (device == 1 ? 25 : 30), "device \(device)")
            #expect(try log.version(of: large).timestamp == 50, "device \(device)")
        }
        // There are no containers here: what they are to be told waits in the log of who told it, a moment after the object is there.
        var told: Set<UInt16> = []
        for _ in 0..<1000 where told.count < 3 {
            told = Set(
                try #require(try logs[1]?.pendingUpdates(limit: 100)).compactMap {
                    try? PendingUpdate(decoding: $0.payload).putRow
                }.filter { $0.row.timestamp.rawValue == 50 }.map { $0.table.device })
            if told.count < 3 { try await Task.sleep(for: .milliseconds(10)) }
        }
        #expect(told == [0, 1, 2])
        replicator.stop()
        updater.stop()
        for log in logs.values { log.close() }
        try await group.shutdownGracefully()
    }

    private func key(_ number: UInt64) -> ObjectKey { ObjectKey(policy: 0, hash: PathHash(high: number, low: 1)) }

    private static func open(_ files: MemoryFileSystem) throws -> [UInt16: DeviceLog] {
        var configuration = Configuration()
        configuration.segmentSize = 1 << 20
        configuration.zeroAhead = 0
        configuration.reserve = 0
        var logs: [UInt16: DeviceLog] = [:]
        for device in 0..<3 as Range<UInt16> {
            logs[device] = try DeviceLog.open(
                directory: "/\(device)", identity: DeviceIdentity(clusterID: "test", deviceID: Int(device)),
                fileSystem: files, configuration: configuration, logger: logger)
        }
        return logs
    }

    private struct Unexpected: Error {}

    private final class OneNode: NodeDirectory {
        let node = Mutex<LocalNode?>(nil)

        func node(ofDevice device: UInt16) -> (any StorageNode)? { node.withLock { $0 } }
    }
}

extension DeviceLog {
    /// A body that does not travel in one message, of a write that was cut off.
    fileprivate func writeLarge(_ key: ObjectKey, at timestamp: UInt64) throws {
        let size = 300_000
        let blob = try stageBlob(expectedLength: Int64(size))
        try blob.append(ByteBuffer(repeating: 7, count: size))
        try blob.seal()
        let head = ObjectHead(
            account: Array("a".utf8), container: Array("c".utf8), object: Array("large".utf8), size: Int64(size),
            etag: [],
            contentType: Array("x/y".utf8))
        _ = perform(.put(key, timestamp: timestamp, metadata: head.encoded(), body: .blob(blob)))
    }

    fileprivate func write(_ key: ObjectKey, at timestamp: UInt64, isConfirmed: Bool = true) {
        let head = ObjectHead(
            account: Array("a".utf8), container: Array("c".utf8), object: Array("o".utf8), size: 4, etag: [],
            contentType: Array("x/y".utf8))
        let outcome = perform(
            .put(key, timestamp: timestamp, metadata: head.encoded(), body: .inline(ByteBuffer(string: "body"))))
        if isConfirmed, case .stored(let position) = outcome { confirm(position) }
    }
}
