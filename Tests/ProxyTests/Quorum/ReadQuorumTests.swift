import StorageWire
import Testing

@testable import Proxy

struct ReadQuorumTests {
    private static func time(_ value: UInt64) -> Timestamp { Timestamp(rawValue: value) }

    private enum Copy: Equatable { case lost, holds(ReadQuorum.Version) }

    private static let copies: [Copy] = [
        .lost, .holds(.absent), .holds(.tombstone(time(2))), .holds(.live(time(1))), .holds(.live(time(3))),
    ]

    @Test func theNewestOfAMajorityIsFetched() {
        var read = ReadQuorum(replicas: 3)
        let begin = read.begin()
        #expect(begin.full == 0 && begin.versions == 1..<2)
        #expect(read.receive(.live(Self.time(1)), full: true, from: 0) == .wait)
        #expect(read.receive(.live(Self.time(2)), full: false, from: 1) == .askVersion(2))
        #expect(read.receive(.live(Self.time(2)), full: false, from: 2) == .askAll(1))
        #expect(read.receive(.live(Self.time(2)), full: true, from: 1) == .answer(from: 1, stale: [0]))
    }

    @Test(arguments: [true, false])
    func twoDamagedReplicasAreAwaitedOnlyIfTheThirdIsIntact(isIntact: Bool) {
        var read = ReadQuorum(replicas: 3)
        _ = read.begin()
        #expect(read.receiveFailure(from: 0, isDamaged: true) == .askAll(2))
        #expect(read.receiveFailure(from: 1, isDamaged: true) == .wait)
        if isIntact {
            #expect(read.receive(.live(Self.time(1)), full: true, from: 2) == .awaitRepair)
        } else {
            #expect(read.receiveFailure(from: 2, isDamaged: true) == .fail)
        }
    }

    @Test func newMetadataOfAnOldBodyIsNotTheNewest() {
        var read = ReadQuorum(replicas: 3, asksAll: true)
        _ = read.begin()
        #expect(read.receive(.live(Self.time(9), body: Self.time(1)), full: true, from: 0) == .wait)
        #expect(read.receive(.live(Self.time(5)), full: false, from: 1) == .wait)
        #expect(read.receive(.live(Self.time(5)), full: false, from: 2) == .askAll(1))
        #expect(read.receive(.live(Self.time(5)), full: true, from: 1) == .answer(from: 1, stale: [0]))
        #expect(ReadQuorum.Version.live(Self.time(9), body: Self.time(1)) < .tombstone(Self.time(2)))
    }

    @Test func metadataOfAReplacedBodyIsFoundByItsTime() {
        var read = ReadQuorum(replicas: 3, asksAll: true)
        _ = read.begin()
        _ = read.receive(.live(Self.time(5)), full: true, from: 0)
        _ = read.receive(.live(Self.time(9), body: Self.time(1)), full: false, from: 1)
        #expect(
            read.receive(.live(Self.time(8), body: Self.time(1)), full: false, from: 2)
                == .answer(from: 0, stale: [1, 2]))
        #expect(read.holder(of: .live(Self.time(5))) == 0)
        #expect(read.holderOfVoid(above: .live(Self.time(5))) == 1)
        #expect(read.holderOfVoid(above: .live(Self.time(9), body: Self.time(1))) == nil)
    }

    @Test func whatAMinorityHasIsToldFromWhatAMajorityHas() {
        var read = ReadQuorum(replicas: 3)
        _ = read.begin()
        #expect(read.receive(.live(Self.time(2)), full: true, from: 0) == .wait)
        #expect(read.receive(.live(Self.time(1)), full: false, from: 1) == .askVersion(2))
        #expect(read.receive(.live(Self.time(1)), full: false, from: 2) == .answer(from: 0, stale: [1, 2]))
        #expect(read.lacking(.live(Self.time(2))) == 1)
        #expect(read.lacking(.live(Self.time(1))) == 0)
    }

    @Test func aDeletionThatAMinorityHasIsAskedForElsewhere() {
        var read = ReadQuorum(replicas: 3)
        _ = read.begin()
        #expect(read.receive(.live(Self.time(1)), full: true, from: 0) == .wait)
        #expect(read.receive(.tombstone(Self.time(2)), full: false, from: 1) == .askVersion(2))
        #expect(read.receive(.tombstone(Self.time(2)), full: false, from: 2) == .notFound(.tombstone(Self.time(2))))
        #expect(read.lacking(.tombstone(Self.time(2))) == 0)
    }

    @Test func aSilentReplicaIsJoinedByAnother() {
        var read = ReadQuorum(replicas: 3)
        _ = read.begin()
        #expect(read.receive(.live(Self.time(1)), full: false, from: 1) == .wait)
        #expect(read.receiveSilence() == .askAll(2))
        #expect(read.receive(.live(Self.time(1)), full: true, from: 2) == .answer(from: 2, stale: []))
    }

    @Test func aSilentVersionIsJoinedByAnotherVersion() {
        var read = ReadQuorum(replicas: 3)
        _ = read.begin()
        #expect(read.receive(.live(Self.time(1)), full: true, from: 0) == .wait)
        #expect(read.receiveSilence() == .askVersion(2))
        #expect(read.receive(.live(Self.time(1)), full: false, from: 2) == .answer(from: 0, stale: []))
    }

    @Test func aMajorityThatDiffersIsTakenAtItsWordWhenTheRestIsSilent() {
        var read = ReadQuorum(replicas: 3)
        _ = read.begin()
        #expect(read.receive(.live(Self.time(1)), full: true, from: 0) == .wait)
        #expect(read.receive(.live(Self.time(2)), full: false, from: 1) == .askVersion(2))
        #expect(read.receiveSilence() == .askAll(1))
        #expect(read.receive(.live(Self.time(2)), full: true, from: 1) == .answer(from: 1, stale: [0]))
    }

    @Test func aMinorityIsNeverTakenAtItsWord() {
        var read = ReadQuorum(replicas: 3)
        _ = read.begin()
        #expect(read.receive(.live(Self.time(1)), full: true, from: 0) == .wait)
        #expect(read.receiveSilence() == .askVersion(2))
        for _ in 0..<3 { #expect(read.receiveSilence() == .wait) }
        #expect(read.receiveFailure(from: 1) == .wait)
        #expect(read.receiveFailure(from: 2) == .fail)
    }

    @Test func whereConsistencyIsEventualHandoffsAnswerToo() {
        var read = ReadQuorum(replicas: 6, eventualPrimaries: 3)
        let begin = read.begin()
        #expect(begin.full == 0 && begin.versions == 1..<2)
        #expect(read.receiveFailure(from: 0) == .wait)
        #expect(read.receive(.absent, full: false, from: 1) == .askAll(2))
        #expect(read.receive(.live(Self.time(1)), full: true, from: 2) == .askVersion(3))
        #expect(read.receive(.live(Self.time(2)), full: false, from: 3) == .askAll(3))
        #expect(read.receive(.live(Self.time(2)), full: true, from: 3) == .answer(from: 3, stale: []))
    }

    @Test func whereConsistencyIsEventualNobodyWaitsForTheSilent() {
        var read = ReadQuorum(replicas: 6, eventualPrimaries: 3)
        _ = read.begin()
        #expect(read.receiveSilence() == .askAll(2))
        #expect(read.receive(.live(Self.time(1)), full: true, from: 2) == .wait)
        #expect(read.receiveSilence() == .answer(from: 2, stale: []))
    }

    @Test func enoughThatHaveNothingAreBelieved() {
        var read = ReadQuorum(replicas: 6, eventualPrimaries: 1)
        _ = read.begin()
        #expect(read.receive(.absent, full: true, from: 0) == .askAll(1))
        #expect(read.receiveFailure(from: 1) == .askAll(2))
        #expect(read.receive(.absent, full: true, from: 2) == .notFound(.absent))

        var dead = ReadQuorum(replicas: 2, eventualPrimaries: 1)
        _ = dead.begin()
        #expect(dead.receiveFailure(from: 0) == .askAll(1))
        #expect(dead.receiveFailure(from: 1) == .fail)

        var deleted = ReadQuorum(replicas: 6, eventualPrimaries: 1)
        _ = deleted.begin()
        let tombstone = ReadQuorum.Version.tombstone(Self.time(2))
        #expect(deleted.receive(tombstone, full: true, from: 0) == .notFound(tombstone))
    }

    /// A write went to the first three of five places that could be reached, and two of them have it: as long as the same ones can be reached, whoever reads
    /// sees it, whatever the third has and in whatever order they answer.
    @Test(arguments: [ReadQuorum.Version.live(Self.time(2)), .tombstone(Self.time(2))])
    func whatWasWrittenIsReadWhereConsistencyIsEventual(written: ReadQuorum.Version) {
        let behind: [ReadQuorum.Version] = [.absent, .live(Self.time(1)), .tombstone(Self.time(1))]
        for away in 0..<(1 << 5) where away.nonzeroBitCount <= 2 {
            let reached = (0..<5).filter { away >> $0 & 1 == 0 }
            for late in 0..<3 {
                for old in behind {
                    var copies = [ReadQuorum.Version?](repeating: nil, count: 5)
                    for (place, index) in reached.enumerated() {
                        copies[index] = place == late ? old : place < 3 ? written : .absent
                    }
                    for lastFirst in [false, true] { check(written, copies, lastFirst: lastFirst) }
                }
            }
        }
    }

    /// - Parameters:
    ///   - copies: `nil` where nobody answers.
    ///   - lastFirst: who was asked last answers first.
    private func check(_ written: ReadQuorum.Version, _ copies: [ReadQuorum.Version?], lastFirst: Bool) {
        var read = ReadQuorum(replicas: copies.count, eventualPrimaries: 3)
        let begin = read.begin()
        var open = [(begin.full, true)] + begin.versions.map { ($0, false) }
        while !open.isEmpty {
            let (index, full) = lastFirst ? open.removeLast() : open.removeFirst()
            let action =
                copies[index].map { read.receive($0, full: full, from: index) } ?? read.receiveFailure(from: index)
            switch action {
            case .wait: break
            case .askVersion(let next): open.append((next, false))
            case .askAll(let next): open.append((next, true))
            case .answer(let from, _):
                #expect(copies[from] == written, "\(copies)")
                return
            case .notFound(let version):
                #expect(version == written, "\(copies)")
                return
            case .fail, .awaitRepair:
                Issue.record("no answer from \(copies)")
                return
            }
        }
        Issue.record("no end for \(copies)")
    }

    @Test func whoWantsTheNewestHearsAll() {
        var read = ReadQuorum(replicas: 3, asksAll: true)
        _ = read.begin()
        #expect(read.receive(.live(Self.time(1)), full: true, from: 0) == .wait)
        #expect(read.receive(.live(Self.time(1)), full: false, from: 1) == .wait)
        for _ in 0..<3 { #expect(read.receiveSilence() == .wait) }
        #expect(read.receive(.tombstone(Self.time(2)), full: false, from: 2) == .notFound(.tombstone(Self.time(2))))
    }

    /// Whatever the replicas hold and in whatever order they answer: one end, the newest of those who answered, of a majority at least.
    @Test(arguments: [1, 2, 3], [false, true]) func everyTranscriptEndsOnce(replicas: Int, asksAll: Bool) {
        for combination in 0..<power(Self.copies.count, replicas) {
            let copies = (0..<replicas).map {
                Self.copies[combination / power(Self.copies.count, $0) % Self.copies.count]
            }
            for order in permutations(Array(0..<replicas)) { check(copies, answering: order, asksAll: asksAll) }
        }
    }

    private func check(_ copies: [Copy], answering order: [Int], asksAll: Bool) {
        var read = ReadQuorum(replicas: copies.count, asksAll: asksAll)
        let begin = read.begin()
        var asked = [begin.full: true]
        for index in begin.versions { asked[index] = false }
        var ends: [ReadQuorum.Action] = []
        var heard: Set<Int> = []
        while let index = order.first(where: { asked[$0] != nil }), let full = asked.removeValue(forKey: index) {
            let action: ReadQuorum.Action
            switch copies[index] {
            case .lost: action = read.receiveFailure(from: index)
            case .holds(let version):
                heard.insert(index)
                action = read.receive(version, full: full, from: index)
            }
            switch action {
            case .wait: break
            case .askVersion(let next): asked[next] = false
            case .askAll(let next): asked[next] = true
            case .answer, .notFound, .fail, .awaitRepair: ends.append(action)
            }
            guard ends.isEmpty else { break }
        }
        let sound = copies.count { $0 != .lost }
        #expect(ends.count == 1, "\(copies) \(order)")
        #expect((ends.first == .fail) == (sound <= copies.count / 2), "\(copies) \(order)")
        guard let end = ends.first, end != .fail else { return }
        let newest = heard.map { index -> Timestamp in
            if case .holds(let version) = copies[index] { version.timestamp } else { .never }
        }.max()
        #expect(heard.count > copies.count / 2)
        switch end {
        case .answer(let from, _): #expect(copies[from] == .holds(.live(newest ?? .never)), "\(copies) \(order)")
        case .notFound(let version): #expect(version.timestamp == newest)
        default: break
        }
    }
}
