import Testing

@testable import Simulation

/// Histories of one key in which each request takes a second, ten seconds after the previous one.
struct BucketModelTests {
    private func call(_ action: BucketCall.Action, _ version: String? = nil, shows content: Int? = nil) -> BucketCall {
        let call = BucketCall(action, "a")
        (call.outcome, call.version) = (.done, version)
        if let content { call.entries = [.init(key: "a", content: content)] }
        return call
    }

    private func put(_ content: Int, if condition: BucketCall.Condition? = nil, lock: BucketCall.Lock? = nil)
        -> BucketCall
    {
        call(.put(content, condition, lock), "v\(content)")
    }

    private func setting(_ action: BucketCall.Action) -> BucketCall {
        let call = BucketCall(action)
        call.outcome = .done
        return call
    }

    /// The violations that would fail a run.
    private func failures(_ history: BucketCall..., days: [UInt64] = [0], adjust: () -> Void = {}) -> [Violation.Kind] {
        let calls = [.createBucket, .versioning(isOn: true), .enableLock].map(setting) + history
        for (number, call) in calls.enumerated() {
            (call.number, call.began) = (number, UInt64(10 * number) * Simulation.second)
            call.ended = call.began + Simulation.second
        }
        adjust()
        return BucketModel(calls: calls, days: days, disturbances: []).violations().map(\.kind)
    }

    @Test func aVersionStaysUntilItIsDeleted() {
        #expect(failures(put(1), put(2), call(.getVersion("v1"))) == [.lost])
        #expect(failures(put(1), setting(.deleteBucket)) == [.lost])
        #expect(failures(put(1), call(.deleteVersion("v1")), call(.getVersion("v1"))) == [])
        #expect(failures(put(1), call(.deleteVersion("v1")), call(.get, shows: 1)) == [.revived])
        #expect(failures(call(.put(1, nil, nil), "null")) == [.notVersioned])
    }

    @Test func theNewestVersionIsCurrent() {
        #expect(failures(put(1), put(2), call(.get, shows: 1)) == [.stale])
        #expect(failures(put(1), put(2), call(.deleteVersion("v2")), call(.get, shows: 1)) == [])
        #expect(failures(put(1), call(.delete, "m"), call(.get)) == [])
        #expect(failures(put(1), call(.delete, "m"), call(.deleteVersion("m")), call(.get)) == [.hidden])
        #expect(failures(put(1), call(.get, shows: 2)) == [.invented])
    }

    @Test func onlyAnUnknownOutcomeAllowsBoth() {
        let write = put(1)
        write.outcome = .unknown
        #expect(failures(write, call(.get), call(.get, shows: 1)) == [])
        write.outcome = .refused
        #expect(failures(write, call(.get, shows: 1)) == [.refusedWriteSeen])
    }

    @Test func oneConditionalWriteWins() {
        let (first, second) = (put(1, if: .absent), put(2, if: .absent))
        #expect(failures(first, second) == [.hidden])
        #expect(failures(first, second) { first.ended = second.ended }.contains(.twoWinners))
    }

    @Test func aConditionalWriteThatIsSeenMustHaveWon() {
        let (loser, listing) = (put(2, if: .absent), call(.listVersions))
        (loser.outcome, listing.entries) = (.unknown, [.init(key: "a", content: 1, version: "v1")])
        #expect(failures(put(1), loser, listing) == [])
        listing.entries.append(.init(key: "a", content: 2, version: "v2"))
        #expect(failures(put(1), loser, listing) == [.hidden])
    }

    @Test func aDeletedBucketStaysDeleted() {
        #expect(failures(setting(.deleteBucket), put(1)) == [.bucketRevived])
        #expect(failures(setting(.deleteBucket), setting(.createBucket), put(1)) == [])
    }

    @Test func aVersionKeepsItsID() {
        let listing = call(.listVersions)
        listing.entries = [.init(key: "a", content: 1, version: "v9")]
        #expect(failures(put(1), listing) == [.renamed])
    }

    @Test func anExpiredObjectStaysExpired() {
        let expiring = BucketCall(.put(2, nil, nil), "a", api: .swift, by: .expiring(onDay: 1))
        (expiring.outcome, expiring.version) = (.done, "v2")
        let days = [0, 45 * Simulation.second]
        #expect(failures(put(1), expiring, call(.get)) == [.hidden, .hidden])
        #expect(failures(put(1), expiring, call(.get), days: days) == [])
        #expect(failures(put(1), expiring, call(.deleteVersion("v1")), call(.get, shows: 2), days: days) == [.expired])
    }

    @Test func locksForbidRemoval() {
        let (delete, read) = (call(.deleteVersion("v1")), call(.getVersion("v1")))
        #expect(failures(put(1, lock: .compliance(untilDay: 1)), delete, read) == [.lockBroken])
        #expect(failures(put(1), call(.hold("v1", isOn: true)), delete, read) == [.lockBroken])
        #expect(failures(put(1, lock: .governance(untilDay: 1)), delete, read) == [.lockBroken])
        #expect(failures(put(1), call(.retain("v1", untilDay: 1)), delete, read) == [.lockBroken])
        #expect(failures(put(1, lock: .hold), call(.hold("v1", isOn: false)), delete, read) == [])
    }

    @Test func anUploadEndsOnlyWhenItIsIdle() {
        let (begin, part, read) = (call(.beginUpload), call(.putPart(1, upload: "u")), call(.listParts(upload: "u")))
        (begin.upload, read.status, read.outcome) = ("u", 404, .refused)
        func days(_ seconds: UInt64...) -> [UInt64] { [0] + seconds.map { $0 * Simulation.second } }
        #expect(failures(begin, call(.abort(upload: "u")), read) == [])
        #expect(failures(setting(.dialect), begin, part, read, days: days(55, 55)) == [])
        #expect(failures(setting(.dialect), begin, part, read, days: days(55)) == [.uploadLost])
        #expect(failures(setting(.dialect), begin, part, read, days: days(45, 55)) == [.uploadLost])
        #expect(failures(begin, setting(.dialect), part, read, days: days(55, 55)) == [.uploadLost])
    }

    @Test func aSettingIsItsLastAcknowledgedValue() {
        func failures(_ outcome: BucketCall.Outcome, shows shown: String?) -> [Violation.Kind] {
            let calls = [1, 2].map { setting(.configure(.cors, .init(mark: $0, size: 0))) } + [setting(.show(.cors))]
            for (index, call) in calls.enumerated() {
                (call.began, call.ended) = (UInt64(2 * index), UInt64(2 * index + 1))
            }
            (calls[1].outcome, calls[2].shown) = (outcome, shown)
            return SettingsModel(calls: calls, sharesRoom: false).violations().map(\.kind)
        }
        #expect(failures(.done, shows: "mark2end") == [])
        #expect(failures(.done, shows: "mark1end") == [.settingLost])
        #expect(failures(.unknown, shows: "mark1end") + failures(.unknown, shows: "mark2end") == [])
        #expect(failures(.unknown, shows: nil) == [.settingLost])
        #expect(failures(.refused, shows: "mark2end") == [.refusedWriteSeen])
    }

    @Test func aRuleActsOnlyWhileItIsSetAndDue() {
        let rule = setting(.lifecycle(.init(kind: .pastDate, days: 0, prefix: "")))
        #expect(failures(put(1), rule, call(.get)) == [])
        #expect(failures(put(1), rule, setting(.lifecycle(nil)), call(.get, shows: 1), call(.get)) == [.hidden])
        #expect(
            failures(put(1), setting(.lifecycle(.init(kind: .current, days: 1, prefix: ""))), call(.get)) == [.hidden])
    }
}
