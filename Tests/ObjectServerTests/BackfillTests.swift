import Testing

@testable import ObjectServer

struct BackfillTests {
    @Test func theLastCopiesComeFirstAndReplicasFromAllSources() {
        let tiers = Backfill.tiers(holders: [0: [1, 2], 1: [1, 2], 2: [2], 3: [1, 2], 4: [3]], needed: 1)
        #expect(tiers.map(\.margin) == [0, 1])
        #expect(tiers.map(\.shares) == [[2: [2], 3: [4]], [1: [0, 3], 2: [1]]])
    }

    @Test func fragmentsFollowFewLogs() {
        let tiers = Backfill.tiers(holders: [0: [2, 3, 4], 1: [1, 2, 3], 2: [1, 3, 4], 3: [3, 4]], needed: 2)
        #expect(tiers.map(\.margin) == [0, 1])
        #expect(tiers.map(\.shares) == [[3: [3]], [2: [0, 1], 1: [2]]])
    }
}
