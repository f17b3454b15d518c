import NIOCore
import StorageWire
import Synchronization
import Testing

@testable import Proxy

@Suite struct DurableReservationTests {
    private static func persists(_ request: StorageRequest) -> Bool {
        if case .reserveObject(let reserve) = request { reserve.persists } else { false }
    }

    enum Condition: CaseIterable { case healthy, oneIsAway, oneHasAFailedWrite }

    @Test(arguments: Condition.allCases)
    func reservationsAreDurableOnlyIfAVersionMayBeIgnored(condition: Condition) async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        let requests = Mutex(0)
        for node in cluster.nodes {
            node.fault = .drops { request in
                if Self.persists(request) { requests.withLock { $0 += 1 } }
                return false
            }
        }
        if condition == .oneIsAway { cluster.nodes[0].fault = .refuses(.unreachable) }
        if condition == .oneHasAFailedWrite {
            try cluster.store([2], as: cluster.target("o"), at: Timestamp(ticks: 1), on: 0)
        }
        #expect(await cluster.put("o", [1], ifAbsent: true).isStored)
        let expected: [Condition: Int] = [.healthy: 0, .oneIsAway: 2, .oneHasAFailedWrite: 3]
        #expect(requests.withLock { $0 } == expected[condition])
        try await cluster.stop()
    }

    @Test func aConditionThatFailsSavesNothing() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        cluster.nodes[0].fault = .refuses(.unreachable)
        #expect(await cluster.put("o", [1]).isStored)
        for node in cluster.nodes[1...2] { node.fault = .drops(Self.persists) }
        #expect(await cluster.put("o", [2], ifAbsent: true) == .exists)
        try await cluster.stop()
    }

    @Test(arguments: [false, true])
    func inABucketWithEventsEveryReservationIsSaved(hasEvents: Bool) async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        for node in cluster.nodes { node.fault = .drops(Self.persists) }
        let isHeld: Bool = await cluster.run { loop in
            let events = hasEvents ? EventSource(nil, .own(isLifecycle: false)) : nil
            let plan = WritePlan(cluster.target("o")).announcing(to: events, by: nil)
            return (try? await loop.records.reserve(plan.key)) != nil
        }
        #expect(isHeld == !hasEvents)
        try await cluster.stop()
    }

    @Test func aSlowReplicaReplacesOneThatCannotSaveTheReservation() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        cluster.nodes[0].fault = .slow(.milliseconds(300))
        cluster.nodes[1].fault = .drops(Self.persists)
        #expect(await cluster.put("o", [1], ifAbsent: true).isStored)
        try await cluster.stop()
    }

    @Test func nothingIsWrittenWithoutADurableMajority() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        cluster.nodes[0].fault = .refuses(.unreachable)
        cluster.nodes[1].fault = .drops(Self.persists)
        #expect(await !cluster.put("o", [1], ifAbsent: true).isStored)
        cluster.heal()
        #expect(await cluster.get("o", newest: true) == .missing)
        try await cluster.stop()
    }
}
