import NIOCore
import StorageWire
import Testing

@testable import Proxy

@Suite struct KeyHistoryTests {
    private let all = KeyHistory.Scope()

    private func id(_ number: Int) -> VersionID { VersionID(time(number)) }
    private func time(_ seconds: Int) -> Timestamp { Timestamp(ticks: UInt64(seconds) * SwiftTimestamp.ticksPerSecond) }
    private func origin(_ id: VersionID) -> String { "here/\(id.timestamp.seconds)" }

    private func version(_ number: Int, _ receipt: Receipt? = nil, isMarker: Bool = false) -> KeyHistory.Version {
        KeyHistory.Version(id: id(number), isMarker: isMarker, receipt: receipt)
    }

    private func copied(_ sequence: UInt64) -> Receipt {
        Receipt(state: .copied, copy: "c\(sequence)", sequence: sequence)
    }

    private func undeleted(_ sequence: UInt64) -> Receipt {
        var receipt = copied(sequence)
        receipt.isUndeleted = true
        return receipt
    }

    /// Carries out the steps as a remote that accepts everything would, and names them.
    private func transcript(_ start: KeyHistory, _ scope: KeyHistory.Scope = KeyHistory.Scope()) -> [String] {
        var (history, steps) = (start, [String]())
        while steps.count < 20, let step = history.nextStep(scope) {
            switch step {
            case .send(let version):
                steps.append("send \(version.id.timestamp.seconds)")
                var receipt = copied(history.nextSequence)
                receipt.replaced = version.receipt?.copy ?? ""
                receipt.changed = version.changed
                history.set(receipt, of: version.id)
            case .update(let version):
                steps.append("update \(version.id.timestamp.seconds)")
                var receipt = version.receipt
                receipt?.changed = version.changed
                history.set(receipt, of: version.id)
            case .deleteReplaced(let id, var receipt):
                steps.append("delete \(receipt.replaced)")
                receipt.replaced = ""
                history.set(receipt, of: id)
            case .forget(let id, _):
                steps.append("forget \(id.timestamp.seconds)")
                history.set(nil, of: id)
            }
        }
        return steps
    }

    @Test func versionsAreSentOldestFirst() {
        let history = KeyHistory(versions: [version(1, copied(1)), version(2), version(3, isMarker: true), version(4)])
        #expect(transcript(history) == ["send 2", "send 3", "send 4"])
        #expect(transcript(history, KeyHistory.Scope(includesMarkers: false)) == ["send 2", "send 4"])
        #expect(transcript(history, KeyHistory.Scope(since: time(4))) == ["send 4"])
    }

    @Test func aLateVersionIsPutBelowNewerOnes() {
        let history = KeyHistory(versions: [version(1, copied(1)), version(2), version(3, copied(2))])
        #expect(transcript(history) == ["send 2", "send 3", "delete c2"])
    }

    @Test func removingTheNewestVersionMakesTheOneBeforeCurrent() {
        let undeleted = KeyHistory(versions: [version(1, copied(1))], orphans: [id(2): copied(2)])
        #expect(transcript(undeleted) == ["send 1", "delete c1", "forget 2"])
        let expired = KeyHistory(versions: [version(2, copied(2))], orphans: [id(1): copied(1)])
        #expect(transcript(expired) == ["forget 1"])
        // What the other site has written is current there already.
        let replica = version(2, Receipt(state: .skipped))
        let shared = KeyHistory(versions: [version(1, copied(1)), replica], orphans: [id(3): copied(2)])
        #expect(transcript(shared) == ["forget 3"])
    }

    @Test func onlyAPurgedKeyThatWasDeletedGetsAnotherMarker() {
        let purged = KeyHistory(versions: [], orphans: [id(1): undeleted(3)])
        let (copy, marker) = (RemoteVersion(id: "c3", isLatest: true), RemoteVersion(id: "m", isMarker: true))
        #expect(purged.isRevived(in: [copy, marker]))
        // The marker may be the remote's own, or older than the last write.
        #expect(!KeyHistory(versions: [], orphans: [id(1): copied(3)]).isRevived(in: [copy, marker]))
        let rewritten = KeyHistory(versions: [], orphans: [id(1): undeleted(3), id(2): copied(4)])
        #expect(!rewritten.isRevived(in: [copy, marker]))
        #expect(!purged.isRevived(in: [RemoteVersion(id: "theirs", isLatest: true), RemoteVersion(id: "c3"), marker]))
        #expect(!purged.isRevived(in: [RemoteVersion(id: "new", isMarker: true, isLatest: true), marker]))
        #expect(!KeyHistory(versions: [version(2)], orphans: purged.orphans).isRevived(in: [copy, marker]))
    }

    @Test func aReceiptRemembersTheMarkerThatItsCopyHasReplaced() {
        func undeletes(_ receipt: Receipt?, after orphan: Receipt) -> Bool {
            KeyHistory(versions: [version(1, receipt)], orphans: [id(2): orphan]).undeletes(version(1, receipt))
        }
        var marker = copied(2)
        marker.isMarker = true
        #expect(undeletes(copied(1), after: marker))
        #expect(undeletes(copied(1), after: undeleted(2)))
        #expect(!undeletes(copied(1), after: copied(2)))
        #expect(!undeletes(undeleted(1), after: copied(2)))
        // A first copy, one above the marker, a repair, and a repeated attempt.
        #expect(!undeletes(nil, after: marker))
        #expect(!undeletes(copied(3), after: marker))
        #expect(!undeletes(copied(0), after: marker))
        #expect(undeletes(Receipt(state: .sending, isUndeleted: true), after: marker))
        #expect(Receipt(stored: undeleted(1).stored) == undeleted(1))
    }

    @Test func aSkippedVersionIsLookedAtAgainOnlyAfterAChange() {
        var history = KeyHistory(versions: [version(1, Receipt(state: .skipped)), version(2, Receipt(state: .failed))])
        #expect(transcript(history).isEmpty)
        #expect(transcript(history, KeyHistory.Scope(rules: "new")) == ["send 1", "send 2"])
        history.versions[0].changed = 5
        #expect(history.nextStep(all) == .send(history.versions[0]))
        history.set(copied(1), of: id(1))
        #expect(transcript(history) == ["update 1"])
    }

    @Test func anInterruptedAttemptIsRecognizedByItsOrigin() {
        let history = KeyHistory(versions: [version(1, copied(1)), version(2, Receipt(state: .sending, etag: "e"))])
        let foreign = RemoteVersion(id: "x", isLatest: true, etag: "e", origin: "elsewhere/2")
        let own = RemoteVersion(id: "y", etag: "e", origin: "here/2")
        #expect(history.arrivals(in: [foreign, RemoteVersion(id: "c1")], origin: origin).isEmpty)
        let found = history.arrivals(in: [foreign, own, RemoteVersion(id: "c1")], origin: origin).map(\.receipt)
        #expect(found == [Receipt(state: .copied, copy: "y", sequence: 2, etag: "e")])
    }

    @Test func aCopyThatNeverBecameCurrentIsReplaced() {
        let history = KeyHistory(versions: [version(1, copied(1)), version(2, Receipt(state: .sending, etag: "e"))])
        let own = RemoteVersion(id: "y", etag: "e", origin: "here/2")
        let wanted = Receipt(state: .sending, etag: "e", replaced: "y", replacedETag: "e")
        for remote in [[own], [own, RemoteVersion(id: "c1", isLatest: true)]] {
            let found = history.arrivals(in: remote, origin: origin).map(\.receipt)
            #expect(found == [wanted])
        }
    }

    @Test func aDeleteMarkerThatMayBeOursIsKeptButNeverDeleted() {
        let intent = Receipt(state: .sending, isMarker: true)
        let history = KeyHistory(versions: [version(1, copied(1), isMarker: true), version(2, intent, isMarker: true)])
        let earlier = RemoteVersion(id: "c1", isMarker: true, isLatest: true)
        #expect(history.arrivals(in: [earlier], origin: origin).isEmpty)
        let found = history.arrivals(in: [RemoteVersion(id: "m", isMarker: true, isLatest: true)], origin: origin)
        #expect(found.map(\.receipt.copy) == ["m"])
        #expect(found.map(\.receipt.isOwn) == [false])
    }

    @Test func onlyOurOwnSecondCopyIsADuplicate() {
        let history = KeyHistory(versions: [version(1, copied(1))])
        let others = [
            RemoteVersion(id: "late", origin: "here/1"), RemoteVersion(id: "theirs"),
            RemoteVersion(id: "other site", origin: "elsewhere/1"), RemoteVersion(id: "deleted here", origin: "here/7"),
        ]
        #expect(history.duplicates(in: others + [RemoteVersion(id: "c1")], origin: origin).map(\.copy) == ["late"])
        #expect(history.duplicates(in: others, origin: origin).isEmpty)
    }

    @Test func aDynamicObjectKeepsACopyWithOtherBytes() {
        let intent = Receipt(state: .sending, replaced: "full", isDynamic: true, replacedETag: "e")
        #expect(Receipt(stored: intent.stored) == intent)
        var (same, changed) = (intent, intent)
        same.arrive(as: "new", etag: "e", sequence: 2)
        changed.arrive(as: "new", etag: "empty", sequence: 2)
        #expect(same.replaced == "full")
        #expect(changed.replaced.isEmpty)
        let remote = [
            RemoteVersion(id: "new", etag: "empty"), RemoteVersion(id: "late", etag: "empty", origin: "here/1"),
            RemoteVersion(id: "full", etag: "e", origin: "here/1"),
        ]
        let history = KeyHistory(versions: [version(1, changed)])
        #expect(history.duplicates(in: remote, origin: origin).map(\.copy) == ["late"])
    }

    @Test func aReplicaIsComparedWithTheCurrentVersionAtTheRemote() {
        let replica = ReceivedReplica(id: id(1), etag: "e", origin: "there/v")
        let other = RemoteVersion(id: "x", isLatest: true, etag: "other")
        #expect(replica.isCurrent(in: [RemoteVersion(id: "v", isLatest: true, etag: "large")]))
        #expect(replica.isCurrent(in: [RemoteVersion(id: "restored", isLatest: true, etag: "e")]))
        #expect(!replica.isCurrent(in: []))
        #expect(!replica.isCurrent(in: [other, RemoteVersion(id: "v", etag: "e")]))
        let marker = ReceivedReplica(id: id(2), isMarker: true)
        #expect(marker.isCurrent(in: []))
        #expect(!marker.isCurrent(in: [other]))
    }

    @Test func aRepairSendsWhatIsMissingOrMisplaced() {
        func repair(_ ids: [String]) -> [String] {
            var history = KeyHistory(versions: [version(1, copied(1)), version(2, copied(2))])
            let remote = ids.map { RemoteVersion(id: $0, isLatest: $0 == ids.first) }
            let differences = history.differences(from: remote, all, origin: origin).map(\.difference.rawValue)
            for (id, receipt) in history.corrections(for: remote) { history.set(receipt, of: id) }
            return differences + transcript(history)
        }
        #expect(repair(["c2", "c1", "theirs"]).isEmpty)
        #expect(repair(["c2"]) == ["missing", "send 1", "send 2", "delete c2"])
        #expect(repair(["c1", "c2"]) == ["out of order", "send 2", "delete c2"])
        #expect(repair(["theirs", "c2", "c1"]) == ["not current", "send 2", "delete c2"])
    }

    private func row(_ name: [UInt8], at seconds: Int, type: [UInt8] = []) -> TableRow {
        let value = ObjectRowValue(etag: [UInt8](repeating: 0, count: 16), contentType: type).encoded()
        return TableRow(
            name: name, timestamp: time(seconds), deleted: false, policy: 0, bytes: 0, count: 0, value: value)
    }

    private func rows(_ written: [(id: Int, at: Int)], current: (id: Int, at: Int)) -> KeyRows {
        let pointer = StoredType(visible: [], pointer: ObjectKind.Pointer(id: id(current.id).text, etag: [], size: 0))
        return KeyRows(
            key: [97], name: row([97], at: current.at, type: pointer.bytes),
            versions: written.map { row(VersionName.encode([97], id($0.id)), at: $0.at) })
    }

    @Test func theCurrentVersionGoesLastEvenIfItsUploadBeganFirst() {
        let history = KeyHistory(rows([(2, 3), (1, 5)], current: (1, 6)), now: time(7))
        #expect(history.versions.map(\.id) == [id(2), id(1)])
    }

    @Test func aVersionWaitsUntilItsKeyPointsToIt() {
        let rows = rows([(3, 3), (1, 1)], current: (1, 2))
        let early = KeyHistory(rows, now: time(4))
        #expect(early.hasUnsettled && early.versions.map(\.id) == [id(1)])
        let late = KeyHistory(rows, now: time(60))
        #expect(!late.hasUnsettled && late.versions.map(\.id) == [id(3), id(1)])
    }

    @Test func aKeyWithoutACurrentVersionGetsADeleteMarker() {
        let rows = KeyRows(key: [97], versions: [row(VersionName.encode([97], id(3)), at: 3)])
        let history = KeyHistory(rows, now: time(60))
        #expect(transcript(history) == ["send 3", "send 0"])
        #expect(transcript(history, KeyHistory.Scope(includesMarkers: false)) == ["send 3"])
        #expect(transcript(history, KeyHistory.Scope(since: time(4))).isEmpty)
        let recent = KeyHistory(rows, removed: time(59), now: time(60))
        #expect(recent.hasUnsettled)
        #expect(transcript(recent) == ["send 3"])
    }

    @Test func aReceiptKeepsAnyIDAndItsFormat() {
        let odd = Receipt(state: .copied, copy: "a&b=c;swift_bytes=1 ü", isOwn: false, sequence: 3, upload: "%41")
        #expect(Receipt(stored: odd.stored) == odd)
        #expect(!odd.stored.contains(UInt8(ascii: ";")))
        #expect(copied(2).stored == Array("state=copied&copy=c2&sequence=2&changed=0".utf8))
        #expect(Receipt(stored: Array("nonsense".utf8)).state == .sending)
    }
}
