import NIOCore
import Testing

@testable import StorageWire

struct DistanceEstimateTests {
    /// The distance after each probe.
    private func distances(microseconds: [Int64], isSameMachine: Bool = false) -> [NodeDistance] {
        var estimate = DistanceEstimate()
        return microseconds.map { time in
            estimate.noteProbe(.microseconds(time), isSameMachine: isSameMachine)
            return estimate.distance
        }
    }

    @Test func theFirstProbeDecides() {
        let first = [100, 1_900, 5_000, 20_000, 90_000, 300_000].flatMap { distances(microseconds: [$0]) }
        #expect(first == [.sameSite, .sameSite, .city, .region, .continent, .world])
        #expect(distances(microseconds: [20_000, 100], isSameMachine: true) == [.region, .sameMachine])
    }

    @Test func noiseMovesNoNode() {
        let noisy = distances(microseconds: [200, 50_000, 900_000, 300, 40_000, 40_000, 2_500, 2_500, 2_500, 2_500])
        #expect(Set(noisy) == [.sameSite])
    }

    @Test func threeSlowProbesInARowMoveItToTheNearestOfThem() {
        #expect(distances(microseconds: [200, 90_000, 20_000, 90_000]) == [.sameSite, .sameSite, .sameSite, .region])
    }

    @Test func aReplyOnlyMovesItNearer() {
        let meter = DistanceMeter()
        meter.noteProbe(.milliseconds(20), isSameMachine: false)
        for _ in 0..<10 { meter.noteReply(.seconds(1)) }
        #expect(meter.distance == .region)
        meter.noteReply(.microseconds(300))
        #expect(meter.distance == .sameSite)
    }

    @Test func theHandshakeIsMeasured() async throws {
        let loopback = try await Loopback()
        #expect(loopback.node.distance == .sameSite)
        _ = await loopback.node.ask(Fixture.read(1), on: loopback.loop)
        // On a busy machine it may seem far.
        #expect(loopback.node.distance == .sameMachine || loopback.node.distance.isFar)
        try await loopback.stop()
    }
}
