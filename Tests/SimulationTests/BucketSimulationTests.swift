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

    /// It destroyed the parts of a new object, a new object, and a new version.
    @Test(arguments: [62, 90, 173] as [UInt64])
    func deletingABucketDestroysNoNewWrite(seed: UInt64) throws {
        #expect(try BucketSimulation(seed: seed).run().steps > 0)
    }

    /// It hid a current version, and destroyed an object under a legal hold.
    @Test(arguments: [2, 81] as [UInt64])
    func aDeletedRuleStops(seed: UInt64) throws {
        #expect(try BucketSimulation(seed: seed).run().steps > 0)
    }

    @Test(arguments: KnownFault.allCases)
    func aKnownFaultIsStillFound(fault: KnownFault) throws {
        let seed: UInt64 =
            switch fault {
            case .losingWriteSeen: 29
            case .lockNotYetKnown: 100_040
            case .holdRacesDeletion: 1899
            case .tagsUndoHold: 2205
            case .nullVersionMissed: 2176
            case .versionDeletionHidesKey: 514
            case .expiryHidesWrite: 1245
            case .requestOutlivesBucket: 1334
            }
        let violation = try BucketSimulation(seed: seed).run().knownFaults[fault]
        withKnownIssue("\(fault.rawValue)") { #expect(violation == nil) }
    }
}
