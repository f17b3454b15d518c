import Testing

@testable import DeviceLog

struct WriteAdmissionTests {
    private static let wait = WriteAdmission.maximumWait

    /// Each costs 1,000 bytes with its header.
    private static func write(_ id: UInt64) -> QueuedOperation {
        QueuedOperation(operation: .write(.pendingDone(id: id)), completion: nil, size: 1000 - RecordHeader.size)
    }

    private func due(_ admission: inout WriteAdmission, now: UInt64) -> [UInt64] {
        var ids: [UInt64] = []
        while case .write(.pendingDone(let id))? = admission.takeDue(now: now)?.operation { ids.append(id) }
        return ids
    }

    /// Writes 1 to 6, of which none was admitted.
    private func makeWaiting() -> WriteAdmission {
        var admission = WriteAdmission()
        admission.grant(garbage: 0, now: 0)
        let held = (1...6).map { admission.hold(Self.write($0), now: $0) }
        #expect(!held.contains(false))
        return admission
    }

    @Test func writesAreAdmittedInOrderForFourFifthsOfTheGarbage() {
        var admission = makeWaiting()
        #expect(due(&admission, now: 10) == [])
        admission.grant(garbage: 2500, now: 10)
        #expect(due(&admission, now: 10) == [1, 2])
        admission.grant(garbage: 1 << 30, now: 11)
        let overtakes = !admission.hold(Self.write(7), now: 11)
        #expect(!overtakes)
        #expect(due(&admission, now: 11) == [3, 4, 5, 6, 7])
        #expect(admission.bytes == 0 && admission.deadline == nil)
        let passed = (0..<10_000).count { !admission.hold(Self.write($0), now: 12) }
        #expect((4000...4200).contains(passed))
    }

    @Test func aWriteThatHasWaitedLongGoesAheadAndIsPaidForLater() {
        var admission = makeWaiting()
        admission.grant(garbage: 0, now: Self.wait)
        #expect(admission.deadline == Self.wait + 1)
        #expect(due(&admission, now: Self.wait + 2) == [1, 2])
        admission.grant(garbage: 3750, now: Self.wait + 2)
        #expect(due(&admission, now: Self.wait + 2) == [3])
    }

    @Test func theRowUpdateOfAStoredObjectDoesNotWaitAgain() {
        var admission = makeWaiting()
        let update = QueuedOperation(operation: .write(.pending(payload: bytes("row"))), completion: nil, size: 3)
        let isHeld = admission.hold(update, now: 7)
        #expect(!isHeld)
    }

    @Test func aPausedCompactionHoldsUpWritesOnlyOnce() {
        var admission = makeWaiting()
        #expect(due(&admission, now: Self.wait + 1) == [1, 2, 3, 4, 5, 6])
        #expect(!admission.isLimiting)
    }

    @Test(.timeLimit(.minutes(1)), arguments: [10_000, nil] as [Int?]) func theCommitThreadIsWoken(garbage: Int?) {
        let queue = WriteQueue(maximumWrites: 10, maximumBytes: 10_000)
        queue.admitWrites(garbage: 0)
        let thread = DeviceThread(name: "commit") { _ = queue.wait() }
        #expect(queue.append(Self.write(1)) == nil)
        queue.admitWrites(garbage: garbage)
        thread.join()
        #expect(queue.count == 1)
    }

    @Test(.timeLimit(.minutes(1))) func theCommitThreadWakesItselfForAWriteThatIsDue() {
        let queue = WriteQueue(maximumWrites: 10, maximumBytes: 10_000)
        queue.admitWrites(garbage: 0)
        #expect(queue.append(Self.write(1)) == nil)
        #expect(queue.count == 0)
        #expect(queue.wait() && queue.count == 1)
    }
}
