import Testing

@testable import Simulation

struct SimulationTests {
    /// In the last two a POST waits for a replica for longer than it is tried again.
    @Test(arguments: [1, 2, 3, 4, 5, 23949, 63752] as [UInt64]) func aClusterKeepsItsPromises(seed: UInt64) throws {
        let figures = try Simulation(seed: seed).run()
        #expect(figures.steps > 0)
    }
}
