import Daemon
import NIOCore
import StorageWire
import Synchronization
import Testing

@testable import Proxy

/// Containers that are made, deleted and made anew while some replicas are away.
@Suite struct ContainerLifeTests {
    private static let acl = Array("X-Container-Read".utf8)

    private func state(_ cluster: TestCluster) async -> TableState? {
        try? await cluster.run { loop in try await loop.replicas.read(cluster.container()) }
    }

    private func put(_ cluster: TestCluster, _ metadata: [ObjectHead.Header] = []) async throws {
        let state = try #require(await state(cluster))
        let change = try await cluster.run { loop in
            try await ContainerChanges(loop, cluster.container()).put(policy: 0, metadata: metadata, state: state)
        }
        #expect(change.timestamp != nil)
    }

    private func delete(_ cluster: TestCluster) async throws {
        let change = try await cluster.run { loop in try await ContainerChanges(loop, cluster.container()).remove() }
        #expect(change.timestamp != nil)
    }

    /// A replica that was away through the end of a container still has its access list, which nobody has given the new one.
    @Test(arguments: 0..<3) func metadataEndsWithTheContainer(away: Int) async throws {
        let cluster = try await TestCluster()
        try await put(cluster, [ObjectHead.Header(name: Self.acl, value: Array(".r:*".utf8))])
        cluster.nodes[away].fault = .refuses(.unreachable)
        try await delete(cluster)
        try await put(cluster)
        cluster.heal()
        for other in 0..<3 where other != away {
            cluster.nodes[other].fault = .refuses(.unreachable)
            let head = try #require(await state(cluster)?.head)
            #expect(head.value(of: "X-Container-Read") == nil, "asked without \(other)")
            cluster.heal()
        }
        try await cluster.stop()
    }

    private func post(_ cluster: TestCluster, _ items: [String: String]) async throws {
        let state = try #require(await state(cluster))
        let metadata = items.map { ObjectHead.Header(name: Array("X-Container-Meta-\($0)".utf8), value: Array($1.utf8)) }
        let change = try await cluster.run { loop in
            try await ContainerChanges(loop, cluster.container()).post(metadata: metadata, state: state)
        }
        #expect(change.timestamp != nil)
    }

    @Test(arguments: 0..<3) func removedMetadataOutlastsAnyNumberOfRemovals(away: Int) async throws {
        let cluster = try await TestCluster()
        try await put(cluster)
        try await post(cluster, ["Removed": "1", "Kept": "1"])
        cluster.nodes[(away + 1) % 3].fault = .refuses(.unreachable)
        try await post(cluster, ["Missed": "1"])
        cluster.heal()
        cluster.nodes[away].fault = .refuses(.unreachable)
        try await post(cluster, ["Removed": ""])
        for round in 0..<15 {
            try await post(cluster, Dictionary(uniqueKeysWithValues: (0..<80).map { ("\(round)-\($0)", "") }))
        }
        for other in 0..<3 {
            cluster.heal()
            cluster.nodes[other].fault = .refuses(.unreachable)
            let head = try #require(await state(cluster)?.head)
            #expect(Set(head.items.map(\.name)) == Set(["Kept", "Missed"].map { Array("X-Container-Meta-\($0)".utf8) }))
        }
        // It could otherwise be taken for an item that has been removed.
        let item = ObjectHead.Header(name: Array("X-Container-Meta-Late".utf8), value: [1])
        let late = try? await cluster.run { loop in
            try await loop.replicas.update(cluster.container(), metadata: [item], at: Timestamp(ticks: 1))
        }
        #expect(late?.timestamp == nil)
        try await cluster.stop()
    }

    /// One replica's disk is behind, yet it replies to reads before one of those that have stored every change.
    @Test func aReplicaThatLagsDoesNotFailChangesOfMetadata() async throws {
        let cluster = try await TestCluster()
        try await put(cluster)
        cluster.nodes[0].fault = .drops { if case .readTable = $0 { false } else { true } }
        cluster.nodes[1].fault = .slow(.milliseconds(20))
        for round in 0..<4 {
            try await post(cluster, Dictionary(uniqueKeysWithValues: (0..<80).map { ("\(round)-\($0)", "") }))
        }
        cluster.nodes[0].fault = .refuses(.unreachable)
        #expect(try #require(await state(cluster)?.head).floor > .never)
        try await cluster.stop()
    }

    /// One replica is unreachable, and another learns late that the last object is gone.
    @Test func aFailedDeletionDoesNotUndoASuccessfulOne() async throws {
        let cluster = try await TestCluster(isEventual: true)
        try await put(cluster)
        let target = cluster.container()
        @Sendable func row(deleted: Bool, on device: UInt16) -> StorageRequest {
            let row = TableRow(
                name: [1], timestamp: Timestamp(ticks: deleted ? 2 : 1), deleted: deleted, policy: 0, bytes: 0, count: deleted ? 0 : 1,
                value: ObjectRowValue(etag: BodyDigest.md5([]), contentType: []).encoded())
            return .putRow(PutRow(table: target.address(device), row: row))
        }
        func send(_ request: StorageRequest, to device: Int) async throws {
            let (node, eventLoop) = (cluster.nodes[device], cluster.eventLoop)
            _ = try await eventLoop.flatSubmit { node.ask(request, within: .seconds(10), on: eventLoop) }.get()
        }
        try await send(row(deleted: true, on: 1), to: 1)
        try await send(row(deleted: false, on: 2), to: 2)
        let head = try #require(await state(cluster)?.head)
        // The other client's deletion is the earlier one, and has reached the replicas 0 and 1.
        for device in 0..<2 {
            let deletion = DeleteTable(table: target.address(UInt16(device)), timestamp: head.put.next)
            try await send(.deleteTable(deletion), to: device)
        }
        cluster.nodes[0].fault = .refuses(.unreachable)
        let error = await #expect(throws: OperationError.self) {
            try await cluster.run { loop in try await loop.replicas.delete(target, head: head) }
        }
        #expect(error?.failure != nil)
        try await send(row(deleted: true, on: 2), to: 2)
        cluster.heal()
        #expect(await cluster.isThere() == false)
        try await cluster.stop()
    }

    /// Each object is gone from another majority of the listings when its deletion is acknowledged.
    @Test func aContainerGoesRightAfterItsLastObjects() async throws {
        let cluster = try await TestCluster()
        try await put(cluster)
        for object in 0..<3 { #expect(await cluster.put("o\(object)", [1]).isStored) }
        for object in 0..<3 {
            cluster.nodes[object].fault = .slow(.milliseconds(100))
            #expect(await cluster.delete("o\(object)").isStored)
            cluster.heal()
        }
        try await delete(cluster)
        try await cluster.stop()
    }

    /// One replica is away, and somebody else's deletion has reached only one of the other two.
    @Test func aChangeWaitsForADeletionThatIsUnderWay() async throws {
        let cluster = try await TestCluster()
        try await put(cluster)
        cluster.nodes[0].fault = .refuses(.unreachable)
        let changes = Mutex(0)
        for (node, deletedBefore) in [(1, 1), (2, 4)] {
            cluster.nodes[node].fault = .overtaken { request in
                guard case .updateTable(let update) = request else { return nil }
                let count = changes.withLock {
                    $0 += 1
                    return $0
                }
                guard count >= deletedBefore else { return nil }
                return .deleteTable(DeleteTable(table: update.table, timestamp: update.timestamp))
            }
        }
        let change = try await cluster.run { loop in try await loop.replicas.update(cluster.container(), metadata: []) }
        #expect(change == .missing)
        try await cluster.stop()
    }
}
