import Testing

@testable import Simulation

struct BucketSimulationTests {
    @Test(arguments: 1...12 as ClosedRange<UInt64>)
    func responsesMatchTheModel(seed: UInt64) throws {
        let figures = try BucketSimulation(seed: seed).run()
        #expect(figures.unknown < figures.steps / 2)
    }

    @Test func aSeedDecidesEverything() throws {
        let traces = try [1, 1, 2].map { try BucketSimulation(seed: $0).run().trace }
        #expect(traces[0] == traces[1])
        #expect(traces[0] != traces[2])
    }

    /// It destroyed the parts of a new object, and a new version.
    @Test(arguments: [90, 326] as [UInt64])
    func deletingABucketDestroysNoNewWrite(seed: UInt64) throws {
        #expect(try BucketSimulation(seed: seed).run().steps > 0)
    }

    /// It hid a current version, and destroyed an object under a legal hold.
    @Test(arguments: [2, 81] as [UInt64])
    func aDeletedRuleStops(seed: UInt64) throws {
        #expect(try BucketSimulation(seed: seed).run().steps > 0)
    }

    @Test(arguments: [1245, 100_093] as [UInt64])
    func anExpirationHidesNoNewWrite(seed: UInt64) throws {
        #expect(try BucketSimulation(seed: seed).run().steps > 0)
    }

    @Test(arguments: [100_040] as [UInt64])
    func everyNodeObeysANewObjectLock(seed: UInt64) throws {
        #expect(try BucketSimulation(seed: seed).run().steps > 0)
    }

    @Test(arguments: [2205, 100_359] as [UInt64])
    func tagsDoNotUndoAHold(seed: UInt64) throws {
        #expect(try BucketSimulation(seed: seed).run().steps > 0)
    }

    @Test(arguments: [1899, 100_328] as [UInt64])
    func aHoldAndADeletionDoNotBothSucceed(seed: UInt64) throws {
        #expect(try BucketSimulation(seed: seed).run().steps > 0)
    }

    @Test(arguments: KnownFault.allCases)
    func aKnownFaultIsStillFound(fault: KnownFault) throws {
        let seed: UInt64 =
            switch fault {
            case .losingWriteSeen: 29
            case .nullVersionMissed: 514
            case .versionDeletionHidesKey: 14
            case .requestOutlivesBucket: 388
            }
        let violation = try BucketSimulation(seed: seed).run().knownFaults[fault]
        withKnownIssue("\(fault.rawValue)") { #expect(violation == nil) }
    }
}
