import Daemon
import NIOCore
import Ring
import StorageWire
import Synchronization
import Testing

@testable import Proxy

struct ContainerWalkTests {
    /// A node with one device, which has no containers.
    private final class Node: NodeDirectory, StorageHandler {
        let state = Mutex("ok")
        let fullPasses = Atomic(0)

        func node(ofDevice device: UInt16) -> (any StorageNode)? { LocalNode(handler: self) }

        func handle(_ request: StorageRequest, call: ServerCall) {
            let device = DeviceStatus(
                device: 0, name: "", state: state.withLock { $0 }, totalBytes: 0, freeBytes: 0, objects: 0,
                tombstones: 0, rows: 0, liveBytes: 0, garbageBytes: 0, queueDepth: 0, pendingUpdates: 0,
                quarantined: 0, commits: 0, committedRecords: 0, behindPartitions: 0, misplacedObjects: 0,
                misplacedBytes: 0, misplacedTables: 0, settledVersion: 0)
            call.reply(.status(NodeStatus(ringsVersion: 0, devices: [device])))
        }

        func ended(_ call: ServerCall) {}
    }

    @Test func anUrgentWalkVisitsEverythingOnAFullDevice() async throws {
        let workers = WorkerPool(threads: 1)
        try workers.start()
        defer { workers.close() }
        try await TestProxy.run { proxy in
            let (node, rings, eventLoop) = (Node(), proxy.cluster.cluster, proxy.cluster.eventLoop)
            let cluster = Cluster(
                hasher: rings.hasher, accounts: rings.accounts, containers: rings.containers, objects: rings.objects,
                policies: rings.policies, nodes: node, formats: rings.formats)
            let page: TableSource.Page = { _, _ in
                node.fullPasses.add(1, ordering: .relaxed)
                return eventLoop.makeSucceededFuture(([], nil))
            }
            var source = TableSource(devices: { [0] }, page: page, cluster: { cluster }, limits: TestCluster.limits)
            source.feed = TableSource.Feed(changes: { _ in [] }, first: page)
            let walk = ContainerWalk(
                WorkerControl(name: "test", unit: .objects), isUrgent: true, eventLoop: eventLoop, workers: workers,
                interval: .hours(1), timestamps: TimestampSource(tieBreak: 95) { Clock.ticks(skew: 0) },
                source: source)
            eventLoop.execute { walk.start { _, _ in } }
            defer { eventLoop.execute { walk.stop() } }
            var counts: [Int] = []
            for state in ["ok", "ok", "full", "full", "ok"] {
                node.state.withLock { $0 = state }
                try await walk.run().get()
                counts.append(node.fullPasses.load(ordering: .relaxed))
            }
            #expect(counts == [1, 1, 2, 3, 3])
        }
    }
}
