import Testing

@testable import Simulation

struct SimulationTests {
    /// In 23949 and 63752 a POST waits for a replica for longer than it is tried again. Then: void metadata is later than a write that was given up; twice, the
    /// one replica of a listing that knows of an object's end loses its disk; a device has lost a row of a container that changed a moment ago.
    @Test(
        arguments: [
            1, 2, 3, 4, 5, 23949, 63752, 17_982_348_890_005_609, 17_982_430_320_000_064, 17_982_475_780_003_346,
            17_982_550_650_006_870, 303_124,
        ] as [UInt64])
    func aClusterKeepsItsPromises(seed: UInt64) throws {
        let figures = try Simulation(seed: seed).run()
        #expect(figures.steps > 0)
    }

    /// While a node joins, a read brings a failed write to it, and one by the rings of before follows. A container is deleted twice, by clocks that differ.
    /// A device writes an object again, and has no room for its row.
    @Test(
        arguments: [
            (8_028_681, [.upgrades]), (10_050_909, [.eventual, .containers, .rings]),
            (10_024_233, [.wipes, .partitions, .containers]),
        ]
            as [(UInt64, Set<Emphasis>)])
    func aSmallClusterKeepsItsPromises(seed: UInt64, emphases: Set<Emphasis>) throws {
        let simulation = try Simulation(seed: seed, with: emphases.union([.small, .short, .unsparing]))
        #expect(simulation.nodeCount <= 4)
        #expect(try simulation.run().steps > 0)
    }

    /// Both seeds fail if recovery reads through the page cache.
    @Test(arguments: [5, 13] as [UInt64]) func allSyncsFailAndTheDevicesAreReopened(seed: UInt64) throws {
        #expect(try Simulation(seed: seed, with: [.syncs, .small, .short, .unsparing]).run().steps > 0)
    }

    @Test(arguments: [[.wipes], [.erasure, .rings], [.crashes, .compression]] as [Set<Emphasis>])
    func sharedBodiesLiveAsLongAsTheirCopies(emphases: Set<Emphasis>) throws {
        #expect(try Simulation(seed: 3, with: emphases.union([.sharing, .small, .short])).run().steps > 0)
    }

    @Test(arguments: [[], [.crashes], [.partitions], [.wipes, .rings], [.hangs], [.growth], [.growth, .erasure]] as [Set<Emphasis>])
    func shardsKeepTheGuarantees(emphases: Set<Emphasis>) throws {
        let simulation = try Simulation(seed: 2, with: emphases.union([.shards, .small, .short]))
        #expect(try simulation.run().layoutVersion > 1)
    }

    /// A device that was avoided dropped the end of a reservation, and never took the object again.
    @Test(arguments: [17_986_680_810_000_005, 17_986_680_810_000_066] as [UInt64])
    func aReservationEndsOnAHungDisk(seed: UInt64) throws {
        #expect(try Simulation(seed: seed, with: [.shards, .small, .short]).run().steps > 0)
    }

    @Test func anUploadThatAFullDiskRefusesLeavesNoCallOpen() throws {
        let simulation = try Simulation(seed: 17_986_704_090_000_116, with: [.shards, .growth, .sparing, .short])
        #expect(try simulation.run().steps > 0)
    }

    @Test func tombstonesOfAnOnlyCopyArePurged() throws {
        #expect(try Simulation(seed: 18_000_000_000_000_002).run().steps > 0)
    }

    @Test func listingsGainReplicasUnderFaults() throws {
        var replicas: [Int] = []
        // Not every seed settles often enough.
        for seed in 1...12 as ClosedRange<UInt64> where !replicas.contains(5) {
            let simulation = try Simulation(seed: seed, with: [.replicas, .small, .short, .partitions])
            _ = try simulation.run()
            replicas.append(simulation.maxListingReplicas)
        }
        #expect(replicas.contains(5))
    }

    @Test(arguments: [([.oneToThree, .unsparing, .crashes], 3), ([.threeToFive, .unsparing, .crashes], 5)] as [(Set<Emphasis>, Int)])
    func replicasAreRaisedUnderFaults(emphases: Set<Emphasis>, target: Int) throws {
        var replicas = 0
        // Not every seed settles often enough.
        for seed in 1...12 as ClosedRange<UInt64> where replicas < target {
            let simulation = try Simulation(seed: seed, with: emphases.union([.small, .short]))
            _ = try simulation.run()
            replicas = simulation.objectReplicas
        }
        #expect(replicas == target)
    }

    /// Writes to a sharded container were refused while only some nodes knew of the listings' second replica.
    @Test(arguments: [17_989_016_910_000_005, 17_989_016_910_000_019] as [UInt64])
    func noWriteIsRefusedWhileShardsGainASecondReplica(seed: UInt64) throws {
        let simulation = try Simulation(seed: seed, with: [.oneToThree, .sparing, .short])
        #expect(try simulation.run().layoutVersion > 1)
        #expect(simulation.objectReplicas > 1)
    }

    @Test(arguments: [1, 2] as [UInt64]) func anEvenNumberOfReplicasKeepsTheGuarantees(seed: UInt64) throws {
        #expect(try Simulation(seed: seed, with: [.even, .wipes, .small, .short]).run().steps > 0)
    }

    @Test func listingsGiveUpTheirFourthReplicaWhileANodeIsDown() throws {
        let simulation = MembershipSimulation(seed: 1)
        simulation.addsListingReplicas = true
        #expect(try simulation.run().steps > 0)
    }

    @Test func compressionKeepsTheGuarantees() throws {
        let runs: [Set<Emphasis>] = [[], [.rot], [.crashes], [.erasure], [.wipes, .rings]]
        var saved: Int64 = 0
        for (seed, emphases) in zip(UInt64(1)..., runs) {
            let simulation = try Simulation(seed: seed, with: emphases.union([.compression, .small, .short]))
            let figures = try simulation.run()
            #expect(figures.steps > 0)
            saved += figures.savedBytes
        }
        #expect(saved > 0)
    }

    @Test(arguments: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 45, 50] as [UInt64])
    func erasureCodingKeepsThePromises(seed: UInt64) throws {
        #expect(try Simulation(seed: seed, with: [.erasure, .short]).run().steps > 0)
    }
}
