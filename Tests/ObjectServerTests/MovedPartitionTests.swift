import DeviceLog
import Logging
import NIOCore
import NIOPosix
import Ring
import StorageWire
import Testing

@testable import ObjectServer

/// A write of an object and its row on one device, while the rings change.
struct MovedPartitionTests {
    private struct Unexpected: Error {
        let reply: StorageReply
    }

    private final class NoNodes: NodeDirectory {
        func node(ofDevice device: UInt16) -> (any StorageNode)? { nil }
    }

    /// The reply, and the number of rows that wait for the updater.
    private func put(whileLosing space: PartitionSpace) async throws -> (StorageReply, waiting: Int) {
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        var configuration = Configuration()
        (configuration.segmentSize, configuration.zeroAhead, configuration.reserve) = (1 << 20, 0, 0)
        let log = try DeviceLog.open(
            directory: "/0", identity: DeviceIdentity(clusterID: "test", deviceID: 0), fileSystem: MemoryFileSystem(),
            configuration: configuration, logger: logger)
        defer { log.close() }
        let beside = RowsBeside { write, put, log in
            try? log.place(space, partPower: 1, new: [:], all: [])
            let row = Row(name: put.row.name, timestamp: put.row.timestamp.rawValue)
            return .listed(ListedWrite(write, in: TableKey(kind: .container, hash: put.table.hash), row))
        } stored: { _ in
        }
        let server = ObjectServer(
            devices: [0: log], nodes: NoNodes(), sinks: EventLoopSinks(), rowsBeside: beside, logger: logger)
        let hash = PathHash(high: 1, low: 1)
        let head = ObjectHead(account: [97], container: [99], object: [111], size: 0, etag: [], contentType: [])
        let put = PutObject(
            address: ObjectAddress(device: 0, policy: 0, hash: hash), timestamp: Timestamp(ticks: 1), condition: .none,
            row: RowTarget(device: 0, container: hash), head: head.encoded(), body: ByteBuffer())
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let reply = try await loop.flatSubmit {
            LocalNode(handler: server).ask(.putObject(put), within: .seconds(60), on: loop)
        }.get()
        return (reply, try log.pendingUpdates(limit: 10).count)
    }

    /// Another replica of the object may have moved in the same rebalance, and the write then needs this one.
    @Test func aListingThatMovesCostsOnlyTheRow() async throws {
        let (reply, waiting) = try await put(whileLosing: .containers)
        guard case .stored(let isListed) = reply else { throw Unexpected(reply: reply) }
        #expect(!isListed && waiting == 1)
    }

    @Test func anObjectThatMovesIsNotAcknowledged() async throws {
        let (reply, _) = try await put(whileLosing: .objects(0))
        guard case .failed(let failure) = reply else { throw Unexpected(reply: reply) }
        #expect(failure.reason == .busy)
    }
}
