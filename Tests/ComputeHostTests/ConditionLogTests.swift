import Hypervisor
import Testing

@testable import ComputeHost

struct ConditionLogTests {
    @Test func aBriefConditionOutlastsAHeartbeat() {
        var log = ConditionLog()
        log.note(.crashed, of: "a", at: .seconds(100))
        log.note(nil, of: "a", at: .seconds(101))
        log.note(nil, of: "a", at: .seconds(105))
        #expect(log.current(at: .seconds(107)) == ["a": .crashed])
        #expect(log.current(at: .seconds(109)).isEmpty)
    }

    @Test func aGuestThatIsResumedInVainKeepsItsCondition() {
        var log = ConditionLog()
        for second in stride(from: 100, to: 130, by: 2) {
            log.note(.outOfSpace, of: "a", at: .seconds(second))
            log.note(nil, of: "a", at: .seconds(second))
            #expect(log.current(at: .seconds(second + 1)) == ["a": .outOfSpace])
        }
    }

    @Test func afterABootOnlyTheGuestsThatStayDownCount() {
        var log = ConditionLog()
        for guest in ["prompt", "late"] { log.note(.crashed, of: guest, at: .zero) }
        log.note(nil, of: "prompt", at: .seconds(3))
        #expect(log.current(at: .seconds(5)).isEmpty)
        #expect(log.current(at: .seconds(10)) == ["late": .crashed])
    }

    @Test func aStopEndsAConditionAtOnce() {
        var log = ConditionLog()
        log.note(.panicked, of: "a", at: .seconds(100))
        #expect(log.current(at: .seconds(1000)) == ["a": .panicked])
        log.forget("a")
        #expect(log.current(at: .seconds(1000)).isEmpty)
    }
}
