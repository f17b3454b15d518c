import NIOCore
import Ring
import StorageWire
import Testing

@testable import ContainerServer

/// The life of a table's head: made, changed, deleted, made anew.
struct TableTransitionTests {
    private func update(
        _ info: ByteBuffer?, at ticks: UInt64, creates: Bool = true, policy: UInt8 = UpdateTable.anyPolicy,
        rows: Int64 = 0, metadata: [ObjectHead.Header] = [], container: [UInt8] = [2]
    ) throws -> TableTransition {
        let table = TableAddress(device: 0, kind: .container, hash: PathHash(high: 1, low: 2))
        let update = UpdateTable(
            table: table, timestamp: Timestamp(ticks: ticks), creates: creates, account: [1],
            container: container, policy: policy, metadata: metadata)
        return try TableTransition.update(info, rows: rows, by: update)
    }

    private func head(_ transition: TableTransition) throws -> TableHead {
        guard case .replaced(let head, _) = transition else { throw Refused() }
        return head
    }

    private struct Refused: Error {}

    @Test func aTableIsMadeDeletedAndMadeAnewWithoutItsMetadata() throws {
        let item = ObjectHead.Header(name: [7], value: [8])
        let made = try update(nil, at: 1, policy: 3, metadata: [item])
        guard case .replaced(let first, created: true) = made else { throw Refused() }
        #expect(first.policy == 3 && first.metadata.count == 1)
        let deleted = try head(TableTransition.delete(first.encoded(), rows: 0, at: Timestamp(ticks: 2)))
        #expect(!deleted.isLive(rows: 0))
        guard case .replaced(let second, created: true) = try update(deleted.encoded(), at: 3) else { throw Refused() }
        #expect(second.policy == 0 && second.metadata.isEmpty && second.isLive(rows: 0))
    }

    @Test func aReplicaRefusesCustomItemsBeyondTheirRoom() throws {
        func items(_ names: Range<Int>, _ value: [UInt8] = [1]) -> [ObjectHead.Header] {
            names.map { ObjectHead.Header(name: Array("X-Container-Meta-\($0)".utf8), value: value) }
        }
        var merged = try head(update(nil, at: 1, metadata: items(0..<192)))
        #expect(throws: Refused.self) { try head(update(merged.encoded(), at: 2, metadata: items(192..<193))) }
        for replica in 1..<5 {
            merged.merge(try head(update(nil, at: 1, metadata: items(replica * 192..<(replica + 1) * 192))))
        }
        #expect(try TableHead(decoding: merged.encoded()).metadata.count == 5 * 192)
        // Other settings have their own room, and a removal needs none.
        let changes = items(0..<1, []) + [ObjectHead.Header(name: Array("X-Container-Read".utf8), value: [1])]
        #expect(try head(update(merged.encoded(), at: 2, metadata: changes)).value(of: "X-Container-Read") == [1])
    }

    @Test(arguments: [1, 2] as [UInt64])
    func aCreationCountsAlthoughTheReplicatorWasFirst(at ticks: UInt64) throws {
        let replicated = try head(update(nil, at: 1))
        guard case .replaced(_, let created) = try update(replicated.encoded(), at: ticks) else { throw Refused() }
        #expect(created == (ticks == 1))
    }

    /// What was written while a deletion was tried, which then could not be carried through, outlives both.
    @Test func aDeletionIsTakenBack() throws {
        let before = try head(update(nil, at: 1, metadata: [ObjectHead.Header(name: [7], value: [1])]))
        let changed = try head(update(before.encoded(), at: 3, metadata: [ObjectHead.Header(name: [7], value: [2])]))
        let deleted = try head(TableTransition.delete(changed.encoded(), rows: 0, at: Timestamp(ticks: 4)))
        let table = TableAddress(device: 0, kind: .container, hash: PathHash(high: 1, low: 2))
        func restore(_ info: ByteBuffer?, undoing ticks: UInt64) throws -> TableTransition {
            try TableTransition.restore(
                info, rows: 0, by: RestoreTable(table: table, undone: Timestamp(ticks: ticks), head: before))
        }
        for present in [deleted, changed] {
            let restored = try head(restore(present.encoded(), undoing: 4))
            #expect(restored.isLive(rows: 0) && restored.metadata.map(\.value) == [[2]])
        }
        #expect(try head(restore(nil, undoing: 4)).metadata.map(\.value) == [[1]])
        // Somebody else's deletion stands, also on a replica that hears of it later.
        guard case .refused(.absent) = try restore(deleted.encoded(), undoing: 3) else { throw Refused() }
        var late = try head(restore(changed.encoded(), undoing: 3))
        late.merge(deleted)
        #expect(!late.isLive(rows: 0))
        // Somebody has made it anew, and deleted that: there is nothing to take back.
        let anew = try head(update(deleted.encoded(), at: 6))
        let gone = try head(TableTransition.delete(anew.encoded(), rows: 0, at: Timestamp(ticks: 7)))
        #expect(try !head(restore(gone.encoded(), undoing: 4)).isLive(rows: 0))
    }

    /// Two that make it anew at once may both have seen that it was deleted: neither voids what the other has written.
    @Test func madeAnewByTwoAtOnce() throws {
        let old = ObjectHead.Header(name: [6], value: [1])
        let before = try head(update(nil, at: 1, metadata: [old]))
        let deleted = try head(TableTransition.delete(before.encoded(), rows: 0, at: Timestamp(ticks: 4)))
        let anew = TableHead.madeAnew(after: deleted.deleted)
        let named = [anew, ObjectHead.Header(name: [7], value: [2])]
        // Also on a replica that has not heard of the deletion.
        for replica in [before, deleted] {
            let one = try head(update(replica.encoded(), at: 5, metadata: named))
            let both = try head(update(one.encoded(), at: 6, metadata: [anew]))
            let reversed = try head(
                update(head(update(replica.encoded(), at: 6, metadata: [anew])).encoded(), at: 5, metadata: named))
            for result in [both, reversed] {
                #expect(result.metadata.filter { !$0.name.isEmpty }.map(\.value) == [[2]])
                #expect(result.start == deleted.deleted.next)
            }
        }
    }

    @Test func aSettingFromAClockThatIsBehindTheDeletionIsNotDroppedInSilence() throws {
        let deleted = try head(TableTransition.delete(head(update(nil, at: 1)).encoded(), rows: 0, at: Timestamp(ticks: 4)))
        let anew = try head(update(deleted.encoded(), at: 5, metadata: [TableHead.madeAnew(after: deleted.deleted)]))
        let change = try update(anew.encoded(), at: 3, creates: false, metadata: [ObjectHead.Header(name: [7], value: [1])])
        guard case .refused(.superseded(let floor)) = change else { throw Refused() }
        #expect(floor == anew.start)
    }

    /// A replica that was away since before the first deletion may bring back what it had.
    @Test func madeAnewTwice() throws {
        let item = ObjectHead.Header(name: [7], value: [1])
        let before = try head(update(nil, at: 1, metadata: [item]))
        let deleted = try head(TableTransition.delete(before.encoded(), rows: 0, at: Timestamp(ticks: 2)))
        let anew = try head(
            update(deleted.encoded(), at: 3, metadata: [TableHead.madeAnew(after: deleted.deleted)]))
        let again = try head(TableTransition.delete(anew.encoded(), rows: 0, at: Timestamp(ticks: 4)))
        // By somebody who had seen it alive.
        var last = try head(update(again.encoded(), at: 5))
        last.merge(before)
        #expect(last.metadata.filter { !$0.name.isEmpty }.isEmpty)
    }

    @Test func whatIsOlderIsSuperseded() throws {
        let first = try head(update(nil, at: 5))
        guard
            case .refused(.superseded(first.put)) = try TableTransition.delete(
                first.encoded(), rows: 0, at: Timestamp(ticks: 4))
        else { throw Refused() }
        let deleted = try head(TableTransition.delete(first.encoded(), rows: 0, at: Timestamp(ticks: 6)))
        guard case .refused(.superseded(deleted.deleted)) = try update(deleted.encoded(), at: 5) else {
            throw Refused()
        }
    }

    /// The only replica that took a deletion may be the only one of a majority that knows when the container was made.
    @Test func aDeletionOnceMoreIsAboveWhatWasDeleted() throws {
        let first = try head(update(nil, at: 5))
        let deleted = try head(TableTransition.delete(first.encoded(), rows: 0, at: Timestamp(ticks: 7))).encoded()
        guard
            case .refused(.superseded(first.put)) = try TableTransition.delete(
                deleted, rows: 0, at: Timestamp(ticks: 4))
        else { throw Refused() }
        #expect(
            try head(TableTransition.delete(deleted, rows: 0, at: Timestamp(ticks: 6))).deleted == Timestamp(ticks: 7))
    }

    @Test func conflictsAreRefused() throws {
        guard case .refused(.absent) = try update(nil, at: 1, creates: false) else { throw Refused() }
        let first = try head(update(nil, at: 1, policy: 3)).encoded()
        guard case .refused(.policyConflict(3)) = try update(first, at: 2, policy: 1) else { throw Refused() }
        guard case .refused(.notEmpty) = try TableTransition.delete(first, rows: 1, at: Timestamp(ticks: 2)) else {
            throw Refused()
        }
    }

    /// A replica that was away when the container was made has rows of it, and no say in its storage policy.
    @Test func rowsThatCameBeforeTheirTableTakeItsPolicy() throws {
        #expect(try head(update(nil, at: 2, policy: 3, rows: 5)).policy == 3)
        #expect(try head(update(nil, at: 2, rows: 5)).policy == 0)
    }

    private func delete(account info: ByteBuffer?, at ticks: UInt64) throws -> TableTransition {
        let table = TableAddress(device: 0, kind: .account, hash: PathHash(high: 1, low: 2))
        let delete = DeleteAccount(table: table, timestamp: Timestamp(ticks: ticks), account: [1])
        return try TableTransition.delete(account: info, by: delete)
    }

    private static let second: UInt64 = 100_000
    private static let rest = UInt64(TableHead.accountRest) * second

    /// A majority has to know of a deletion: a replica that was away when the account was made is one of it.
    @Test func anAccountThatWasNeverHeardOfIsDeletedAllTheSame() throws {
        let deleted = try head(delete(account: nil, at: 5))
        #expect(deleted.account == [1])
        var known = try head(update(nil, at: 4, container: []))
        known.merge(deleted)
        #expect(!known.isLive(rows: 0) && known.isDeletedAccount)
        #expect(try head(delete(account: deleted.encoded(), at: 9)).deleted == Timestamp(ticks: 9))
        #expect(try head(delete(account: deleted.encoded(), at: 3)).deleted == Timestamp(ticks: 5))
    }

    @Test func anAccountIsDeletedWhateverItLists() throws {
        let made = try head(update(nil, at: 1, metadata: [ObjectHead.Header(name: [7], value: [8])], container: []))
        let deleted = try head(delete(account: made.encoded(), at: 2))
        #expect(deleted.isDeletedAccount && !deleted.isLive(rows: 9) && deleted.metadata.isEmpty)
        guard case .refused(.superseded(made.put)) = try delete(account: made.encoded(), at: 1) else { throw Refused() }
        // A replica that hears of it late gives up the metadata too, and brings it back to nobody.
        var (late, known) = (made, deleted)
        late.merge(deleted)
        known.merge(made)
        #expect(late == known && late.metadata.isEmpty && late.digest == known.digest)
    }

    @Test func aDeletedAccountIsMadeAgainWhenItIsEmptyAndHasRested() throws {
        let deletion = 3 * Self.second
        let deleted = try head(delete(account: head(update(nil, at: 1, container: [])).encoded(), at: deletion))
        for (ticks, rows) in [(deletion + 1, 0), (deletion + Self.rest - Self.second, 0), (deletion + Self.rest, 1)] {
            guard
                case .refused(.tombstone(deleted.deleted)) = try update(
                    deleted.encoded(), at: ticks, rows: Int64(rows), container: [])
            else { throw Refused() }
        }
        guard case .refused(.absent) = try update(deleted.encoded(), at: 1, creates: false, rows: 1, container: [])
        else { throw Refused() }
        let again = try update(deleted.encoded(), at: deletion + Self.rest, container: [])
        guard case .replaced(let head, created: true) = again else { throw Refused() }
        #expect(head.isLive(rows: 0) && !head.isDeletedAccount)
        // The reaper's word for the old deletion changes nothing.
        guard case .refused(.superseded) = try delete(account: head.encoded(), at: deletion) else { throw Refused() }
    }
}
