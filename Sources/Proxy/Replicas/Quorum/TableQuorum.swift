import Ring
package import StorageWire

/// Puts together what the replicas of a table say of it: done when two of a majority agree on the rows, or when all have spoken.
///
/// A value without I/O.
package struct TableQuorum: Sendable {
    package enum Action: Equatable, Sendable {
        case wait
        case done
        case fail
    }

    private var replies: [TableReply?]
    private var hasFailed: [Bool]
    let majority: Int
    /// A majority need not wait for those that are silent.
    private var isLate = false
    private let floor: Timestamp

    /// - Parameter floor: a `TableHead.floor` that a majority has acknowledged. The read waits for that majority.
    package init(replicas: Int, floor: Timestamp = .never) {
        self.floor = floor
        replies = Array(repeating: nil, count: replicas)
        hasFailed = Array(repeating: false, count: replicas)
        majority = Quorum(replicas: replicas).majority
    }

    package mutating func receive(_ reply: TableReply, from index: Int) -> Action {
        guard index < replies.count else { return .wait }
        replies[index] = reply
        hasFailed[index] = false
        return decide()
    }

    package mutating func receiveFailure(from index: Int) -> Action {
        guard index < replies.count else { return .wait }
        // What it said before still holds.
        hasFailed[index] = replies[index] == nil
        return decide()
    }

    /// The replicas take longer than they use to: what a majority says counts as if the silent ones had failed.
    package mutating func receiveSilence() -> Action {
        isLate = true
        return decide()
    }

    func progress(of index: Int) -> ReplicaProgress {
        replies[index] != nil ? .replied : hasFailed[index] ? .failed : .awaited
    }

    /// Whether nobody is left who could answer.
    var isComplete: Bool { replies.indices.allSatisfy { replies[$0] != nil || hasFailed[$0] } }

    /// What those say who have answered; `nil` when nobody has.
    func minorityState() -> TableState? { replies.contains { $0 != nil } ? try? state() : nil }

    /// The reply whose rows a majority shares; without one, that of the newest row.
    package var agreed: TableReply? {
        let present = replies.compactMap { $0 }
        let shared = present.first { reply in present.count { $0.hasRows(of: reply) } >= majority }
        // The new one of two replicas can have the newest row and no other, which would let uploads pass a quota.
        if shared == nil, replies.count == 2 {
            return present.max { ($0.liveRows, $0.lastChange) < ($1.liveRows, $1.lastChange) }
        }
        return shared ?? present.max { $0.lastChange < $1.lastChange }
    }

    /// A replica that has the agreed rows and is not among these.
    package func holder(except excluded: Set<Int>) -> Int? {
        guard let agreed, agrees(with: agreed) else { return nil }
        return replies.indices.first { !excluded.contains($0) && replies[$0]?.hasRows(of: agreed) ?? false }
    }

    /// Whether a majority holds the same rows as `reply`.
    package func agrees(with reply: TableReply) -> Bool {
        replies.count { $0?.hasRows(of: reply) ?? false } >= majority
    }

    /// The newest of all heads, item by item.
    package func head() throws(WireError) -> TableHead? {
        var merged: TableHead?
        for encoded in replies.compactMap({ $0?.head }) {
            let head = try TableHead(decoding: encoded)
            if merged == nil { merged = head } else { merged?.merge(head) }
        }
        merged?.forgetMetadataOfDeletedContainer()
        return merged
    }

    /// What is agreed: the newest of all heads, and the rows of a majority.
    func state() throws(WireError) -> TableState {
        let head = try head()
        var state = TableState(head: head, sums: agreed?.sums ?? [], lastChange: agreed?.lastChange ?? .never)
        state.areSumsAgreed = majority == 1 || agreed.map { agrees(with: $0) } ?? false
        if let totals = head?.shardTotals {
            state.sums = totals.sums
            state.lastChange = max(state.lastChange, totals.lastChange)
        }
        if state.isSharded { state.areSumsAgreed = false }
        let reopening = head?.closure == nil ? head?.closureItem : nil
        let versioning = head?.versioningItem
        let base = head?.baseItem
        // The new one of two replicas votes before it has the head, and a change needs both.
        let hasStart = head.map { $0.start != nil || reopening != nil || replies.count == 2 && $0.put > $0.deleted }
        if let head, hasStart == true || versioning != nil || base != nil {
            let heads = try replies.compactMap { $0?.head }.map { encoded throws(WireError) in
                try TableHead(decoding: encoded)
            }
            state.isStartKnown =
                hasStart != true
                || heads.count { $0.start == head.start && (reopening == nil || $0.closureItem == reopening) } >= majority
            state.isVersioningKnown =
                (versioning == nil || heads.count { $0.versioningItem == versioning } >= majority)
                && (base == nil || heads.count { $0.baseItem == base } >= majority)
        }
        if floor > .never { state.agreedFloor = agreedFloor }
        return state
    }

    private var agreedFloor: Timestamp {
        let floors = replies.compactMap { $0?.head }.compactMap { try? TableHead(decoding: $0).floor }
        return floors.sorted(by: >).dropFirst(majority - 1).first ?? .never
    }

    private func decide() -> Action {
        let present = replies.count { $0 != nil }
        let failed = hasFailed.count { $0 }
        if present + failed == replies.count { return present >= majority ? .done : .fail }
        if failed > replies.count - majority { return .fail }
        guard present >= majority, let agreed, floor == .never || agreedFloor >= floor else { return .wait }
        return isLate || agrees(with: agreed) ? .done : .wait
    }
}

extension TableHead {
    private static let versioningName = Array("X-Versions-Enabled".utf8)

    fileprivate var versioningItem: Item? { metadata.first { $0.name == Self.versioningName } }

    /// A proxy that knows of a base's end leaves no whiteouts, so no other may go on reading from that base.
    fileprivate var baseItem: Item? { metadata.first { $0.name.equals("s3-base") && !$0.value.isEmpty } }
}

extension TableReply {
    fileprivate var liveRows: Int64 { sums.reduce(0) { $0 &+ $1.rows } }

    /// Same rows, deleted ones included; never while rows are being written under a page.
    package func hasRows(of other: TableReply) -> Bool {
        guard digest != ListingReply.unsettledDigest || sums.isEmpty && lastChange == .never else { return false }
        return digest == other.digest && sums == other.sums && lastChange == other.lastChange
    }
}
