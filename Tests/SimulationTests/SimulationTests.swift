import Testing

@testable import Simulation

struct SimulationTests {
    /// In 23949 and 63752 a POST waits for a replica for longer than it is tried again. Then: void metadata is later than a write that was given up; twice, the
    /// one replica of a listing that knows of an object's end loses its disk.
    @Test(
        arguments: [
            1, 2, 3, 4, 5, 23949, 63752, 17_982_348_890_005_609, 17_982_430_320_000_064, 17_982_475_780_003_346,
        ] as [UInt64])
    func aClusterKeepsItsPromises(seed: UInt64) throws {
        let figures = try Simulation(seed: seed).run()
        #expect(figures.steps > 0)
    }

    /// While a node joins, a read brings a failed write to it; one with the rings of before follows.
    @Test func aSmallClusterKeepsItsPromises() throws {
        let simulation = try Simulation(seed: 8_028_681, with: [.small, .short, .upgrades, .unsparing])
        #expect(simulation.nodeCount == 4)
        #expect(try simulation.run().steps > 0)
    }
}
