import Testing

@testable import ControlNode

struct EtcdMembershipTests {
    private static let members = ["a", "b", "c"].enumerated().map {
        ControlMember(id: String(repeating: $1, count: 32), name: $1, host: "10.0.0.\($0 + 1)", storagePort: 6200)
    }
    private let a = members[0]
    private let b = members[1]
    private let c = members[2]

    private func entry(_ member: ControlMember, started: Bool = true, learner: Bool = false) -> EtcdMembership.Entry {
        .init(id: member.name, name: started ? member.engineName : "", peerURL: member.etcdPeerURL, isLearner: learner)
    }

    private func next(
        _ entries: [EtcdMembership.Entry], for own: ControlMember, hasData: Bool, isRunning: Bool,
        among members: [ControlMember] = members
    ) -> EtcdMembership.Step {
        EtcdMembership(entries: entries, members: members).next(for: own, hasData: hasData, isRunning: isRunning)
    }

    @Test func theListIsReadWithItsUnstartedMembers() {
        let list = """
            8e9e05c52164694d, started, a-aaaaaaaa, https://10.0.0.1:6202, https://10.0.0.1:6201, false
            fd422379fda50e48, unstarted, , https://10.0.0.2:6202, , true
            """
        let membership = EtcdMembership(entries: EtcdMembership.parse(list), members: Self.members)
        #expect(membership.voters == ["a-aaaaaaaa"])
        #expect(membership.initialCluster == "a-aaaaaaaa=https://10.0.0.1:6202,b-bbbbbbbb=https://10.0.0.2:6202")
    }

    @Test func aNodeJoinsAsALearnerAndIsPromoted() {
        #expect(next([entry(a)], for: b, hasData: false, isRunning: false) == .add)
        let added = [entry(a), entry(b, started: false, learner: true)]
        #expect(next(added, for: b, hasData: false, isRunning: false) == .start)
        #expect(next([entry(a), entry(b, learner: true)], for: b, hasData: true, isRunning: true) == .promote(id: "b"))
        #expect(next([entry(a), entry(b)], for: b, hasData: true, isRunning: true) == .wait)
        #expect(next([entry(a), entry(b), entry(c)], for: b, hasData: true, isRunning: true) == .done)
    }

    @Test func aMachineWithTheNameAndAddressOfALostOneIsAnotherMember() {
        let new = ControlMember(id: String(repeating: "d", count: 32), name: "c", host: c.host, storagePort: 6200)
        let step = next(
            [entry(a), entry(b), entry(c)], for: new, hasData: false, isRunning: false, among: [a, b, new])
        #expect(step == .remove(id: "c"))
    }

    @Test func aMemberThatHasLostItsLogJoinsAgain() {
        #expect(next([entry(a), entry(b), entry(c)], for: c, hasData: false, isRunning: false) == .remove(id: "c"))
    }

    @Test func dataIsDiscardedOnlyAfterEtcdHasExited() {
        #expect(next([entry(a), entry(b)], for: c, hasData: true, isRunning: true) == .wait)
        #expect(next([entry(a), entry(b)], for: c, hasData: true, isRunning: false) == .discardData)
    }

    @Test func aMemberGoesOnAloneOnlyWhenTheOthersAreRemoved() {
        let voters = Self.members.map(\.engineName)
        #expect(!EtcdMembership.hasLostMajority(voters: voters, members: [a, b]))
        #expect(EtcdMembership.hasLostMajority(voters: voters, members: [a]))
        #expect(EtcdMembership.hasLostMajority(voters: [a.engineName, b.engineName], members: [a, c]))
        #expect(!EtcdMembership.hasLostMajority(voters: [a.engineName], members: [a, b]))
    }
}
