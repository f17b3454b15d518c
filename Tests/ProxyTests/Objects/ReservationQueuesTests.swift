import NIOCore
import StorageWire
import Synchronization
import Testing

@testable import Proxy

@Suite struct ReservationQueuesTests {
    private static let rivals = 40

    /// Starts all rivals at once, and returns how many attempts reached a replica by the time `wanted` of them have held the object.
    ///
    /// - Parameter interfere: is called once the first has released the object.
    private func attempts(
        _ cluster: TestCluster, wanted: Int, interfere: @escaping @Sendable ([ObjectReservation]) -> Void = { _ in }
    ) async -> Int? {
        let count = Mutex(0)
        cluster.nodes[0].fault = .refuses(.unreachable)
        cluster.nodes[1].fault = .drops { request in
            if case .reserveObject(let message) = request, message.isHeld, !message.persists {
                count.withLock { $0 += 1 }
            }
            return false
        }
        let haveAllHeld: Bool = await cluster.run { loop, done in
            var reservations: [ObjectReservation] = []
            var (ended, held) = (0, 0)
            reservations = (0..<Self.rivals).map { index in
                ObjectReservation(
                    loop, target: cluster.target("o"), after: nil, condition: { _ in true }, needsAllReplicas: false
                ) { outcome in
                    if case .held = outcome { held += 1 }
                    loop.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(2)) {
                        reservations[index].release()
                        ended += 1
                        if ended == 1 { interfere(reservations) }
                        if ended == wanted { done(held == wanted) }
                    }
                }
            }
            for reservation in reservations { reservation.start() }
        }
        return haveAllHeld ? count.withLock { $0 } : nil
    }

    @Test func rivalsTakeTurns() async throws {
        let cluster = try await TestCluster()
        #expect(try #require(await attempts(cluster, wanted: Self.rivals)) <= 3 * Self.rivals)
        try await cluster.stop()
    }

    /// A rival has one of the other two replicas, and releases it only when this reservation tries again.
    @Test func aSplitIsNotLeftToAReplicaThatHangs() async throws {
        let cluster = try await TestCluster()
        let attempts = Mutex(0)
        cluster.nodes[0].fault = .silent
        cluster.nodes[1].fault = .overtaken { request in
            guard case .reserveObject(let own) = request, own.isHeld else { return nil }
            let isFirst = attempts.withLock {
                $0 += 1
                return $0 == 1
            }
            return .reserveObject(ReserveObject(address: own.address, timestamp: Timestamp(ticks: 1), isHeld: isFirst))
        }
        #expect(await cluster.put("o", [1], ifAbsent: true).isStored)
        #expect(cluster.nodes[0].timeouts == 0)
        try await cluster.stop()
    }

    @Test func rivalsThatGiveUpDoNotHoldUpTheOthers() async throws {
        let cluster = try await TestCluster()
        let count = await attempts(cluster, wanted: 1) { for rival in $0 { rival.release() } }
        #expect(count != nil)
        #expect(await cluster.put("o", [1], ifAbsent: true).isStored)
        try await cluster.stop()
    }
}
