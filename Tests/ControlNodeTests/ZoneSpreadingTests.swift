import Testing

@testable import ControlNode

struct ZoneSpreadingTests {
    @Test(arguments: [true, false]) func aRoleMovesBackFromANodeThatGetsNoCopy(getsCopy: Bool) {
        var (rules, third, moves) = (ZoneSpreading(), "c", [String]())
        let start = ContinuousClock.now
        for second in stride(from: 0, to: 2000, by: 10) {
            let roles: [(String, ControlReport.Member.Role)] = [
                ("a", .primary), ("b", .synchronous), (third, third == "c" || getsCopy ? .standby : .down),
            ]
            let report = ControlReport(
                members: roles.map { .init(name: $0, role: $1, mayBePromoted: false, lagBytes: nil) },
                hasMajority: true, postgresql: 15, isUpgrading: false, upgradeProblem: nil)
            rules.advance(report, possible: third == "c" ? [("c", "d")] : [], now: start + .seconds(second)) { _, to in
                third = to
                moves.append("\(to) at \(second)")
            }
        }
        #expect(moves == (getsCopy ? ["d at 60"] : ["d at 60", "c at 660"]))
    }
}
