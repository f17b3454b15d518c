import Testing

@testable import Simulation

/// Histories in which each request takes a second, ten seconds after the previous one.
struct SnapshotModelTests {
    private static let view = "bucket--at-s"

    private func call(_ action: BucketCall.Action, _ key: String = "", in bucket: String = "bucket") -> BucketCall {
        let call = BucketCall(action, key, in: bucket)
        (call.outcome, call.status, call.version) = (.done, 200, call.replacesCurrent ? "null" : nil)
        return call
    }

    private func put(_ content: Int, _ key: String = "a", in bucket: String = "bucket") -> BucketCall {
        call(.put(content, nil, nil), key, in: bucket)
    }

    private func get(_ content: Int?, _ key: String = "a", in bucket: String = view) -> BucketCall {
        let read = call(.get, key, in: bucket)
        if let content { read.entries = [.init(key: key, content: content)] } else { read.status = 404 }
        return read
    }

    private var cut: BucketCall { call(.snapshot("s")) }
    private var fork: BucketCall { call(.fork(of: "bucket", snapshot: "s"), in: "fork") }

    private func failures(_ history: BucketCall..., faults: [UInt64] = [], adjust: () -> Void = {}) -> Set<
        Violation.Kind
    > {
        let calls = [call(.createBucket)] + history
        for (number, call) in calls.enumerated() {
            (call.number, call.began) = (number, UInt64(10 * number) * Simulation.second)
            call.ended = call.began + Simulation.second
        }
        adjust()
        return Set(
            SnapshotModel(calls: calls, days: [0], disturbances: faults).violations(in: ["bucket", "fork"]).map(\.kind))
    }

    @Test func aSnapshotHasWhatCameBeforeItAndNothingLater() {
        #expect(failures(put(1), cut, put(2), get(1)) == [])
        #expect(failures(put(1), cut, put(2), get(2)).contains(.invented))
        #expect(failures(put(1), put(2), cut, get(1)) == [.revived])
        #expect(failures(put(1), cut, call(.delete, "a"), get(nil)) == [.hidden])
    }

    @Test func aSnapshotThatHasAWriteHasTheEarlierOnes() {
        func failures(_ first: Int?, _ second: Int?) -> Set<Violation.Kind> {
            let (cut, last) = (cut, put(2, "b"))
            return self.failures(cut, put(1), last, get(first), get(second, "b")) { cut.ended = last.ended }
        }
        for (first, second) in [(nil, nil), (1, nil), (1, 2)] { #expect(failures(first, second) == []) }
        #expect(failures(nil, 2) == [.hidden])
    }

    @Test func aSnapshotNeverChanges() {
        let failed = put(1)
        (failed.outcome, failed.status) = (.unknown, 503)
        #expect(failures(failed, cut, get(1), get(1)) == [])
        #expect(failures(failed, cut, get(nil), get(1)) == [.snapshotChanged])
        #expect(failures(failed, cut, get(nil), get(1), faults: [.max]) == [.drifted])
        #expect(failures(failed, cut, get(nil), get(1), faults: [15 * Simulation.second]) == [.snapshotChanged])
        #expect(failures(cut, put(1, in: Self.view)) == [.snapshotChanged])
        let (plain, tagged) = (get(2), get(2))
        (plain.shown, tagged.shown) = ("", "1 tag")
        #expect(failures(put(2), cut, plain, tagged) == [.snapshotChanged])
    }

    @Test func aSnapshotStaysUntilItIsDeleted() {
        let (delete, lock) = (call(.deleteSnapshot("s")), call(.lockSnapshot("s", untilDay: 1)))
        #expect(failures(put(1), cut, delete, get(nil), call(.listSnapshots)) == [])
        #expect(failures(cut, call(.listSnapshots)) == [.snapshotLost])
        #expect(failures(cut, call(.deleteBucket)) == [.snapshotLost])
        #expect(failures(put(1), cut, delete, get(1)) == [.snapshotRevived])
        #expect(failures(cut, lock, delete) == [.lockBroken])
    }

    @Test func aForkBeginsAsItsSnapshotAndGoesItsOwnWay() {
        #expect(failures(put(1), cut, put(2), fork, call(.delete, "a"), get(1, in: "fork")) == [])
        #expect(failures(put(1), cut, fork, get(nil, in: "fork")) == [.hidden])
        #expect(failures(put(1), cut, put(2), fork, get(2, in: "fork")) == [.invented])
        #expect(failures(put(1), cut, fork, call(.delete, "a", in: "fork"), get(1, in: "fork")) == [.revived])
        #expect(failures(cut, fork, put(1, in: "fork"), get(1, in: "bucket")) == [.invented])
        let failed = put(1)
        failed.outcome = .unknown
        #expect(failures(failed, cut, get(1), fork, get(nil, in: "fork")) == [.forkDiffers])
    }

    @Test func aRestoreBringsItsPrefixBack() {
        func restore(_ prefix: String = "") -> BucketCall { call(.restoreSnapshot("s", prefix: prefix)) }
        #expect(failures(put(1), cut, get(1), put(2), restore(), get(1, in: "bucket")) == [])
        #expect(failures(put(1), cut, get(1), put(2), restore(), get(2, in: "bucket")) == [.notRestored])
        #expect(failures(cut, get(nil), put(2), restore(), get(2, in: "bucket")) == [.notRestored])
        #expect(failures(put(1), cut, put(2), restore("b"), get(1, in: "bucket")) == [.revived])
        #expect(failures(put(1), cut, restore(), put(2), get(nil, in: "bucket")) == [.hidden])
    }
}
