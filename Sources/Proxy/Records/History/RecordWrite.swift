import StorageWire

/// What snapshots ask of one write without a reservation: keeping the old record, a label, and a repeat in the new
/// epoch if a fence refuses it. For a plain bucket it does nothing.
///
/// No reservation is needed. The fence lets only writes of the present epoch replace an older record, and each of
/// them keeps that record first.
struct RecordWrite {
    enum Kind {
        case body, head, deletion
        /// A change of the head at a given time that snapshots do not show. It keeps the label, and no copy.
        case status
    }

    private(set) var target: ObjectTarget
    /// The timestamp to send, if the caller has given one.
    private(set) var time: Timestamp?
    /// Whether the bucket shows the record of its base.
    private(set) var isInherited = false
    private let loop: ProxyLoop
    private let kind: Kind
    private let given: Timestamp?
    private var label: UInt64 = 0
    private var repeats = 0

    init(_ loop: ProxyLoop, _ kind: Kind, of target: ObjectTarget, at time: Timestamp?) {
        self.loop = loop
        self.kind = kind
        self.target = target
        self.time = time
        given = time
    }

    /// To be called before each attempt. Returns `false` if something is newer than the given timestamp.
    @inline(__always)
    mutating func prepare() async throws(OperationError) -> Bool {
        let history = try target.historyForWriting()
        // A fence is on all replicas if they are fewer than three.
        if target.primaries.count > 2, target.admission?.needsCheck(on: loop) != false {
            try await loop.histories.checkEpoch(of: target)
        }
        guard let history else { return true }
        return try await prepare(in: history)
    }

    private mutating func prepare(in history: BucketHistory) async throws(OperationError) -> Bool {
        label = history.epoch
        isInherited = false
        guard given != nil || !history.catalog.seesNothing || kind == .head && history.hasSource else { return true }
        let shown = try await loop.records.locate(target, .head)
        shown.end()
        isInherited = shown.isInherited
        if let given {
            if let last = shown.stored?.timestamp, last >= given {
                // The same write is sent again. Replicas that have one timestamp must have one label.
                (label, time) = (shown.label.epoch, given)
                return last == given && !isInherited && (kind != .deletion || shown.reply == nil)
            }
            // A replica that took an earlier attempt would keep its label. Rivals in one tick differ by 1.
            time = Timestamp(rawValue: given.rawValue + 2 * UInt64(repeats))
        }
        if kind == .status, !isInherited, history.sees(shown) {
            (label, target) = (shown.label.epoch, target.unstamped())
            return true
        }
        try await loop.records.keep(shown, at: target)
        return true
    }

    func labeled(_ head: ObjectHead) -> ObjectHead { label == 0 ? head : head.with(label: RecordLabel(epoch: label)) }

    /// Throws the error, unless it is a fence's and another attempt may follow.
    mutating func recover(from error: OperationError) async throws(OperationError) {
        target = try await loop.histories.target(target, after: error)
        repeats += 1
        guard repeats < loop.limits.maximumWriteRounds else { throw .contended }
    }
}

extension ObjectTarget {
    /// `nil` for a plain bucket, and for a record that is no part of snapshots and forks.
    @inline(__always)
    var frozenHistory: BucketHistory? { containerHistory != nil && KeptName.isFrozen(object) ? history : nil }

    /// The same, but it refuses a snapshot.
    @inline(__always)
    func historyForWriting() throws(OperationError) -> BucketHistory? {
        guard let history = frozenHistory else { return nil }
        guard history.view == nil else { throw OperationError(.forbidden, "A snapshot cannot be changed.") }
        return history
    }

    /// The head with the label of a write in the present epoch.
    func labeled(_ head: ObjectHead) -> ObjectHead {
        frozenHistory.map { head.with(label: RecordLabel(epoch: $0.epoch)) } ?? head
    }
}
