import Glibc
import Testing

@testable import Simulation

struct OperatorSimulationTests {
    /// The kinds of `MapChange` that the operator does not make, and why.
    private static let notSimulated = [
        "moveControlRole": "it needs the cloud's control nodes, and changes no ring"
    ]

    /// Every case of the enum, from its source.
    private static func kindsOfChanges() throws -> Set<String> {
        let root = #filePath.split(separator: "/").dropLast(3).joined(separator: "/")
        let file = try #require(fopen("/\(root)/Sources/ClusterMap/MapChange.swift", "r"))
        defer { fclose(file) }
        var (kinds, line) = (Set<String>(), [CChar](repeating: 0, count: 1_024))
        while let text = fgets(&line, Int32(line.count), file).map({ String(cString: $0) }), text != "}\n" {
            if text.hasPrefix("    case ") { kinds.insert(String(text.dropFirst(9).prefix(while: \.isLetter))) }
        }
        return kinds
    }

    @Test func everyChangeOfTheMapIsSimulatedAndLosesNothing() throws {
        var missing = try Self.kindsOfChanges().subtracting(Self.notSimulated.keys)
        #expect(missing.contains("replaceDevice"))
        var replicas: Set<Int> = []
        for seed in 1...300 as ClosedRange<UInt64> where !missing.isEmpty || seed <= 20 {
            let simulation = try OperatorSimulation(seed: seed)
            #expect(simulation.brokenPromise()?.description == nil, "seed \(seed)")
            missing.subtract(simulation.changes)
            replicas.insert(simulation.replicas)
        }
        #expect(missing.isEmpty, "send these in OperatorSimulation+Commands.swift")
        #expect(replicas == [1, 2, 3])
    }

    @Test(arguments: [
        700_144,  // Two nodes are forgotten, and the third has only the row of a failed write.
        700_450,  // A replaced disk had the only tombstone of a failed deletion.
        700_517,  // A single replica's former holder is removed from the map, but not yet from the rings.
        701_178,  // A disk that comes late gives an object away whose row it has not sent.
        2_000_317,  // The row of a damaged object still waits to be sent when the repair is due.
        2_002_443,  // A bucket loses everything but its entry in an account without a head.
        2_100_716,  // A new replica fetches a failed write, whose only row is then damaged.
        2_101_995,  // The only disk pauses between the reservation of an upload and the sync of its body.
        189_725_421,  // A full disk takes the record of a write that it refuses.
        189_725_515,  // One of two disks is replaced, and the other is removed before its node knows.
        189_725_657,  // A former holder gets its partitions back.
        189_725_669,  // One of three replicas moves twice during a long rebalance.
        640_002_032,  // The only disk is lost, and the disk with its undone second replica is removed.
    ])
    func seedsThatHaveFailed(seed: UInt64) throws {
        #expect(try OperatorSimulation(seed: seed).brokenPromise()?.description == nil)
    }

    @Test(
        arguments: [.oneCopy, .twoCopies] as [Emphasis],
        [[.crashes], [.rings, .hangs], [.rot, .wipes]] as [Set<Emphasis>])
    func fewerThanThreeCopiesKeepTheGuarantees(copies: Emphasis, faults: Set<Emphasis>) throws {
        let simulation = try Simulation(seed: 1, with: faults.union([copies, .small, .short]))
        #expect(try simulation.run().steps > 0)
        #expect(simulation.objectReplicas == (copies == .oneCopy ? 1 : 2))
    }

    @Test func theLedgerExcusesOnlyWhatWasDestroyed() {
        let (first, second) = (Key(number: 0, isEventual: false), Key(number: 1, isEventual: false))
        var ledger = Ledger(keys: 2)
        for key in [first, second] {
            ledger.begin(key, writing: 7)
            ledger.acknowledge(key, 7, began: 1)
        }
        var verdicts = [ledger.observe(first, 7, at: 2), ledger.observe(first, 0, at: 2)]
        ledger.damagedRecords = 1
        verdicts += [
            ledger.observe(first, 0, at: 3), ledger.observe(second, 0, at: 3), ledger.observe(first, 8, at: 3),
        ]
        #expect(verdicts.map { $0 == nil } == [true, false, true, false, false])
    }
}
