import NIOCore
import Ring
import StorageWire

/// A record that is reserved for one write, and what it holds meanwhile. Releasing it ends the reservation.
///
/// Under eventual consistency the record may only have been read. Bound to its event loop.
final class ReservedObject {
    /// How a record is reserved; see `Replicas.reserve`.
    struct Terms {
        var predecessor: Timestamp?
        var condition: ((ObjectReply?) -> Bool)?
        var needsAllReplicas = false
        var operation: Operation?
    }

    /// Work whose writes depend on other records too. Where a record would have to be reserved again, its write fails
    /// with `interrupted`, and the work starts over.
    final class Operation {
        /// What its earlier attempts have kept, which a slow copy must not keep again.
        fileprivate var kept: [(record: PathHash, changed: Timestamp?, epoch: UInt64?)] = []
    }

    static let interrupted = OperationError(StorageFailure(.busy, "a snapshot has interrupted the write"))

    private(set) var target: ObjectTarget
    /// The timestamp of the write to come.
    private(set) var timestamp: Timestamp
    /// The last change that a reserved replica has, even if that is a deletion. `.never` without a reservation.
    private(set) var lastChange = Timestamp.never
    private(set) var reservation: Reservation?
    private var found: RecordLookup?
    private var shown = RecordRead.nothing
    /// `nil` if the record has only been read.
    private let terms: Terms?
    private let loop: ProxyLoop

    /// Well below the time after which replicas drop a reservation.
    private static let maxKeepingTime = TimeAmount.seconds(1)

    /// `nil` if nothing is stored. An object that has expired still has one.
    var reply: ObjectReply? { found?.reply }
    /// `nil` also if it has expired.
    var record: ObjectRecord? { found?.record }
    var expired: ObjectRecord? { found?.expired }
    /// For a key: the id of the null version that it holds in place of a pointer.
    var nullID: VersionID? { record?.nullID }

    /// - Parameter shown: what the reservation has found, or else the bucket's base has.
    fileprivate init(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ reservation: Reservation, _ terms: Terms, shown: RecordRead
    ) {
        self.loop = loop
        self.target = target
        self.reservation = reservation
        self.terms = terms
        self.shown = shown
        timestamp = reservation.held.timestamp
        lastChange = max(reservation.held.lastChange, shown.stored?.timestamp ?? .never)
        found = RecordLookup(shown.reply, at: target, now: loop.timestamps)
    }

    /// Without a reservation, an object that has expired counts as nothing.
    init(_ loop: ProxyLoop, _ target: ObjectTarget, unreserved found: RecordLookup, timestamp: Timestamp) {
        self.loop = loop
        self.target = target
        self.timestamp = timestamp
        self.found = found.record == nil ? nil : found
        terms = nil
    }

    deinit { release() }

    func release() { reservation.take()?.release() }

    /// Whether the record is that of the bucket's base.
    var isInherited: Bool { shown.isInherited }

    // MARK: Writing

    /// Deletes the record, and ends the reservation. Returns `nil` if that had lapsed, and another write has come.
    func delete() async throws(OperationError) -> Timestamp? {
        defer { release() }
        guard terms != nil else { return try await loop.records.delete(target) }
        return try await write { () async throws(OperationError) in
            let hidesBase = shown.isInherited ? true : try await loop.records.base.contains(target)
            guard hidesBase else { return try await loop.replicas.delete(target, under: reservation) }
            return try await ObjectUpload(loop, to: target.forDeletion, length: 0)
                .commit(target.labeled(.whiteout(at: target)), under: reservation)
        }
    }

    /// Replaces its head. Returns whether it was reserved, and still held the same body.
    func update(to head: ObjectHead) async throws(OperationError) -> Bool {
        guard terms != nil, let base = reply?.dataTimestamp else { return false }
        let time = try await write { () async throws(OperationError) in
            if shown.isInherited {
                release()
                return try await loop.records.base.copyUp(target, with: head, base: base, at: nil)
            }
            let change = try await loop.replicas.replaceHead(
                of: target, with: target.labeled(head), base: base, at: nil, under: reservation)
            return if case .stored(let time) = change { time } else { nil }
        }
        if let time { timestamp = time }
        return time != nil
    }

    /// Replaces the record with one that has no body, and ends the reservation.
    ///
    /// - Parameter checksBucket: whether the bucket's admission is checked after the write. A write that points a key
    ///   to an existing version needs no check, because a bucket that has a version cannot be deleted.
    @discardableResult
    func replace(withEmpty head: ObjectHead, checksBucket: Bool = false) async throws(OperationError) -> Timestamp {
        let upload = ObjectUpload(loop, to: checksBucket ? target : target.admitted(by: nil), length: 0)
        guard let time = try await replace(with: upload, head) else { throw Records.overtaken }
        return time
    }

    /// Commits an upload, and ends the reservation. Returns `nil` if another write has come first.
    ///
    /// - Parameter given: the timestamp of the write if the record has only been read.
    func replace(with upload: ObjectUpload, _ head: ObjectHead, at given: Timestamp? = nil)
        async throws(OperationError) -> Timestamp?
    {
        defer { release() }
        guard terms != nil else { return try await loop.records.commitUnreserved(upload, head, at: given) }
        return try await write { () async throws(OperationError) in
            if let history = target.containerHistory { upload.restamp(history) }
            return try await upload.commit(target.labeled(head), under: reservation)
        }
    }

    // MARK: Snapshots

    /// Keeps the record if a snapshot sees it, and sends the write. If a fence refuses that, or the copy was slow, the
    /// record is reserved again.
    private func write(_ send: () async throws(OperationError) -> Timestamp?) async throws(OperationError) -> Timestamp?
    {
        var isHeld = reservation != nil
        for _ in 0..<loop.limits.maximumWriteRounds {
            do throws(OperationError) {
                let state = (target.hash, shown.stored?.timestamp, target.containerHistory?.epoch)
                var isKept = target.frozenHistory?.catalog.seesNothing ?? true
                if !isKept, let operation = terms?.operation { isKept = operation.kept.contains { $0 == state } }
                if isHeld, !isKept {
                    let start = loop.eventLoop.now
                    isKept = try await keepWhileReserved()
                    isHeld = isKept && loop.eventLoop.now - start < Self.maxKeepingTime
                }
                if !isHeld {
                    release()
                    if !isKept { try await loop.records.keep(target) }
                    if let operation = terms?.operation {
                        operation.kept.append(state)
                        throw Self.interrupted
                    }
                    guard try await reserveAgain() else { return nil }
                }
                return try await send()
            } catch {
                guard error.failure?.fence != nil else { throw error }
                release()
                isHeld = false
                target = try await loop.histories.target(target, after: error)
            }
        }
        throw .contended
    }

    /// Returns `false` if it has failed, as it does if the record needs a repair that the reservation holds up.
    private func keepWhileReserved() async throws(OperationError) -> Bool {
        do {
            // Without all replicas, what is shown may be a failed write that no snapshot has seen.
            if reservation?.held.replicas.count == target.primaries.count {
                try await loop.records.keep(shown, at: target)
            } else {
                try await loop.records.keep(target)
            }
            return true
        } catch {
            guard error.failure?.reason == .unreachable else { throw error }
            return false
        }
    }

    /// Returns `false` if the write must not follow any more: the record has changed, and no condition accepts that.
    private func reserveAgain() async throws(OperationError) -> Bool {
        let attempt = timestamp
        var terms = terms ?? Terms()
        // A refused attempt may be on a replica, and a read may have spread it.
        terms.condition = terms.condition.map { holds in { $0?.timestamp == attempt || holds($0) } }
        let before = target
        let again = try await loop.records.reserve(before, terms)
        defer { again.release() }
        guard let held = again.reservation?.held, held.meetsCondition else { return false }
        // Whatever a later epoch sees has yet to be kept.
        guard again.target.history?.epoch == before.history?.epoch else {
            throw OperationError(StorageFailure.closed(fence: again.target.history?.epoch ?? 0))
        }
        if (again.shown.stored?.timestamp ?? held.lastChange) != attempt {
            let isSame = again.reply?.timestamp == reply?.timestamp && (!held.isOutranked || held.lastChange == attempt)
            guard isSame || terms.condition != nil else { return false }
            (found, lastChange) = (again.found, again.lastChange)
        }
        (shown, timestamp, reservation) = (again.shown, again.timestamp, again.reservation.take())
        return true
    }
}

extension Records {
    /// - Parameter needsMajority: whether to reserve it under eventual consistency too.
    func reserve(_ target: ObjectTarget, needsMajority: Bool = false, for operation: ReservedObject.Operation? = nil)
        async throws(OperationError) -> ReservedObject
    {
        guard needsMajority || !target.isEventual else {
            let found = try await lookUp(target)
            let timestamp = loop.timestamps.next(after: found.lastChange)
            return ReservedObject(loop, target, unreserved: found, timestamp: timestamp)
        }
        return try await reserve(target, ReservedObject.Terms(operation: operation))
    }

    /// Reserves a record on a majority, in the present epoch. The caller checks whether it meets the condition.
    func reserve(_ target: ObjectTarget, _ terms: ReservedObject.Terms) async throws(OperationError) -> ReservedObject {
        var target = target
        for _ in 0..<loop.limits.maximumWriteRounds {
            do { return try await reserveInKnownEpoch(target, terms) } catch {
                target = try await loop.histories.target(target, after: error)
            }
        }
        throw .contended
    }

    private func reserveInKnownEpoch(_ target: ObjectTarget, _ terms: ReservedObject.Terms)
        async throws(OperationError) -> ReservedObject
    {
        // The base never changes, and may be slow. Its failure counts only if the bucket has no record.
        var inherited = Result<RecordRead?, OperationError>.success(nil)
        if try target.historyForWriting()?.hasSource == true {
            inherited = await Result(awaiting: { () async throws(OperationError) in try await base.head(of: target) })
        }
        let fallback = (try? inherited.get()) ?? .nothing
        func shown(_ own: ObjectReply?) -> RecordRead { own == nil ? fallback : RecordRead(own) }
        let reservation = try await loop.replicas.reserve(
            target, after: terms.predecessor, condition: terms.condition.map { holds in { holds(shown($0).reply) } },
            needsAllReplicas: terms.needsAllReplicas)
        let reserved = ReservedObject(loop, target, reservation, terms, shown: shown(reservation.held.object))
        if reservation.held.object == nil, case .failure(let error) = inherited {
            reserved.release()
            throw error
        }
        return reserved
    }
}
