import ControlNode
import Testing

struct AddressRulesTests {
    private func report(reaching reached: [String], holders: [String] = [], isServing: Bool = true) -> AddressReport {
        var report = AddressReport()
        (report.reached, report.holders, report.isServing, report.canHold) = (reached, holders, isServing, true)
        return report
    }

    /// Those of the node `b` at once, after 4 s and after 6 s.
    private func obstacles(
        _ own: AddressReport, _ others: [String: AddressReport], candidates: Int = 3, hearsVRRP: Bool = false
    )
        -> [AddressRules.Obstacle?]
    {
        var rules = AddressRules()
        let start = ContinuousClock.now
        return [0, 4, 6].map {
            rules.obstacle(
                for: "b", own, others: others, candidates: candidates, hearsVRRP: hearsVRRP, now: start + .seconds($0))
        }
    }

    @Test func theAddressNeedsAMajorityFromThreeNodesOn() {
        #expect(obstacles(report(reaching: []), [:]) == [.starting, .noMajority, .noMajority])
        #expect(obstacles(report(reaching: []), [:], candidates: 2) == [.starting, nil, nil])
        #expect(obstacles(report(reaching: []), [:], candidates: 1) == [nil, nil, nil])
    }

    @Test func aLoneNodeLeavesItToAnotherCloud() {
        #expect(obstacles(report(reaching: [], holders: ["b"]), [:], candidates: 1, hearsVRRP: true)[0] == .otherCloud)
    }

    @Test func itGoesToTheNodeThatServesAndReachesMost() {
        let (partial, whole) = (report(reaching: ["c"]), report(reaching: ["a", "b"]))
        #expect(obstacles(partial, ["c": whole]) == [.starting, nil, .betterNode])
        #expect(obstacles(report(reaching: ["a", "c"], isServing: false), ["c": partial]).last == .betterNode)
        #expect(obstacles(partial, ["c": report(reaching: ["a", "b"], isServing: false)]) == [.starting, nil, nil])
    }

    @Test func ofTwoHoldersTheFirstKeepsIt() {
        let other = report(reaching: ["x", "b"])
        #expect(obstacles(report(reaching: ["a", "c"], holders: ["a", "b"]), ["a": other]) == [nil, nil, .rival])
        #expect(
            obstacles(report(reaching: ["a", "c"], holders: ["a", "b"]), ["a": other], hearsVRRP: true).last
                == .some(nil))
        #expect(obstacles(report(reaching: ["a", "c"], holders: ["b", "c"]), ["a": other]) == [nil, nil, nil])
    }
}
