import Testing

@testable import ControlNode

struct FailoverRulesTests {
    private let start = ContinuousClock.now
    private var rules = FailoverRules()
    private var keys = DatabaseKeys()
    private var index = 0

    /// `a` is the primary, and has named no synchronous standby yet.
    init() {
        write(DatabaseKeys.Name.config, #"{"synchronous_mode_strict": true}"#)
        write(DatabaseKeys.Name.sync, DatabaseKeys.syncValue(naming: "a"))
        write(DatabaseKeys.Name.leader, "a")
        for name in ["a", "b", "c"] { report(name, offset: 100) }
        rules.note(keys, now: start)
    }

    @Test mutating func aDamagedUpgradeRecordIsReported() {
        #expect(keys.upgrade == nil)
        write(DatabaseKeys.Name.upgrade, #"{"version": "17", "node": "a", "stage": "converted"}"#)
        #expect(keys.upgrade?.stage == .failed)
        #expect(keys.upgrade?.problem?.hasSuffix("'version' is not of type 'integer'") == true)
    }

    private mutating func write(_ name: String, _ value: String?) {
        index += 1
        keys.entries[name] = value.map { DatabaseKeys.Entry(value: $0, index: index) }
    }

    private mutating func report(_ name: String, timeline: Int = 1, offset: Int) {
        write(
            DatabaseKeys.Name.member(name),
            #"{"state": "running", "timeline": \#(timeline), "xlog_location": \#(offset)}"#)
    }

    private mutating func losePrimary() {
        write(DatabaseKeys.Name.leader, nil)
        write(DatabaseKeys.Name.member("a"), nil)
    }

    private mutating func expired(at seconds: Int, isSilent: Bool = false) -> [String] {
        for name in ["b", "c"] { report(name, offset: 100) }
        rules.note(keys, now: start + .seconds(seconds))
        return rules.expired(now: start + .seconds(seconds)) { _ in isSilent }.map(\.name)
    }

    private mutating func choice(at seconds: Int, reporting: [String] = ["b", "c"]) -> String? {
        for name in reporting.map(DatabaseKeys.Name.member) { write(name, keys.entries[name]?.value) }
        rules.note(keys, now: start + .seconds(seconds))
        return rules.choice(among: ["a", "b", "c"], now: start + .seconds(seconds))
    }

    @Test mutating func keysThatAreNotRenewedExpireAndSoonerIfTheMachineIsSilent() {
        let lost = [DatabaseKeys.Name.member("a"), DatabaseKeys.Name.leader]
        #expect(expired(at: 4, isSilent: true) == [])
        #expect(expired(at: 5, isSilent: true) == lost)
        #expect(expired(at: 15) == [])
        #expect(expired(at: 16) == lost)
        write(DatabaseKeys.Name.leader, "a")
        #expect(expired(at: 17) == [DatabaseKeys.Name.member("a")])
    }

    @Test mutating func theMostAdvancedStandbyIsChosenOnceAllStandStill() {
        losePrimary()
        #expect([choice(at: 1), choice(at: 10)] == [nil, nil])
        report("b", offset: 200)
        #expect([choice(at: 11), choice(at: 15)] == [nil, "b"])
        report("c", timeline: 2, offset: 150)
        #expect([choice(at: 16), choice(at: 20)] == [nil, "c"])
    }

    @Test mutating func aPositionThatIsNoLongerReportedDoesNotCount() {
        losePrimary()
        report("b", offset: 200)
        #expect([choice(at: 5, reporting: ["b"]), choice(at: 15, reporting: ["b"])] == [nil, nil])
        #expect(choice(at: 16) == "b")
    }

    @Test(
        arguments: [
            (DatabaseKeys.Name.member("c"), nil), (DatabaseKeys.Name.discard("c"), ""),
            (DatabaseKeys.Name.config, "{}"),
            (DatabaseKeys.Name.member("a"), #"{"state": "starting"}"#),
        ] as [(String, String?)])
    mutating func nobodyIsChosenWhileAChangeMayBeElsewhere(name: String, value: String?) {
        losePrimary()
        write(name, value)
        #expect([choice(at: 1), choice(at: 60)] == [nil, nil])
    }

    @Test mutating func aLastPrimaryThatCannotStartIsReplaced() {
        losePrimary()
        write(DatabaseKeys.Name.member("a"), #"{"state": "start failed"}"#)
        #expect([choice(at: 1), choice(at: 30), choice(at: 31)] == [nil, nil, "c"])
    }

    @Test(arguments: [true, false]) mutating func anUpgradeEndsWhenANodeHangs(isPrimary: Bool) {
        write(DatabaseKeys.Name.upgrade, #"{"version": 17, "node": "a", "stage": "preparing"}"#)
        let end = (0...100).first { second in
            if !isPrimary { write(DatabaseKeys.Name.upgradeHeartbeat, "") }
            rules.note(keys, now: start + .seconds(second))
            return rules.upgradeProblem(now: start + .seconds(second)) != nil
        }
        #expect(end == (isPrimary ? 31 : 61))
        for name in ["b", "c"] { write(DatabaseKeys.Name.member(name), #"{"state": "stopped"}"#) }
        write(DatabaseKeys.Name.upgradeHeartbeat, "")
        rules.note(keys, now: start + .seconds(1000))
        #expect(rules.upgradeProblem(now: start + .seconds(1000)) == nil)
    }

    @Test(arguments: [true, false]) mutating func aPrimaryWithoutStandbyStepsDownOnlyIfBothRun(bothRun: Bool) {
        if !bothRun { write(DatabaseKeys.Name.member("c"), nil) }
        var stepDown = StepDown()
        let active = (0...70).filter { second in
            stepDown.note(keys, others: ["b", "c"], isPrimaryWithoutStandby: true, now: start + .seconds(second))
            return stepDown.isActive
        }
        #expect(active == (bothRun ? Array(15..<60) : []))
    }

    @Test mutating func aPrimaryStopsBeforeItsKeyExpires() {
        var lease = PrimaryLease()
        lease.note(keys, own: "a", now: start)
        let lapse = (0...20).first { lease.hasLapsed(isPrimary: true, now: start + .seconds($0)) }
        #expect(lapse == 14 && FailoverRules.expiry > .seconds(14))
        // A supervisor that has stood still reads the key first.
        let afterPause = lease.hasLapsed(isPrimary: true, now: start + .seconds(60))
        #expect(!afterPause)
    }
}
