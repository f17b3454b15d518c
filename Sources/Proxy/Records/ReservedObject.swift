import NIOCore
import StorageWire

/// A record that is reserved for one write, and what it holds meanwhile. Releasing it ends the reservation.
///
/// Under eventual consistency the record may only have been read. Bound to its event loop.
final class ReservedObject {
    let target: ObjectTarget
    /// The timestamp of the write to come.
    let timestamp: Timestamp
    /// The last change that a reserved replica has, even if that is a deletion. `.never` without a reservation.
    let lastChange: Timestamp
    private(set) var reservation: Reservation?
    private let found: RecordLookup?
    private let loop: ProxyLoop

    /// `nil` if nothing is stored. An object that has expired still has one.
    var reply: ObjectReply? { found?.reply }
    /// `nil` also if it has expired.
    var record: ObjectRecord? { found?.record }
    var expired: ObjectRecord? { found?.expired }
    /// For a key: the id of the null version that it holds in place of a pointer.
    var nullID: VersionID? { record?.nullID }

    init(_ loop: ProxyLoop, _ target: ObjectTarget, _ reservation: Reservation) {
        self.loop = loop
        self.target = target
        self.reservation = reservation
        timestamp = reservation.held.timestamp
        lastChange = reservation.held.lastChange
        found = RecordLookup(reservation.held.object, at: target, now: loop.timestamps)
    }

    /// Without a reservation, an object that has expired counts as nothing.
    init(_ loop: ProxyLoop, _ target: ObjectTarget, unreserved found: RecordLookup, timestamp: Timestamp) {
        self.loop = loop
        self.target = target
        self.timestamp = timestamp
        self.found = found.record == nil ? nil : found
        lastChange = .never
    }

    deinit { release() }

    func release() { reservation.take()?.release() }

    /// Deletes the record, and ends the reservation. Returns `nil` if that had lapsed, and another write has come.
    func delete() async throws(OperationError) -> Timestamp? {
        defer { release() }
        return try await loop.replicas.delete(target, under: reservation)
    }

    /// Replaces its head, and keeps the reservation. Returns whether it was reserved, and still held the same body.
    func update(to head: ObjectHead) async throws(OperationError) -> Bool {
        guard let reservation, let reply else { return false }
        let change = try await loop.replicas.replaceHead(
            of: target, with: head, base: reply.dataTimestamp, at: nil, under: reservation)
        return if case .stored = change { true } else { false }
    }

    /// Replaces the record with one that has no body, and ends the reservation.
    ///
    /// - Parameter checksBucket: whether the bucket's admission is checked after the write. A write that points a key
    ///   to an existing version needs no check, because a bucket that has a version cannot be deleted.
    @discardableResult
    func replace(withEmpty head: ObjectHead, checksBucket: Bool = false) async throws(OperationError) -> Timestamp {
        defer { release() }
        let upload = ObjectUpload(loop, to: checksBucket ? target : target.admitted(by: nil), length: 0)
        guard let time = try await upload.commit(head, under: reservation) else { throw Records.overtaken }
        return time
    }
}

extension Records {
    /// - Parameter needsMajority: whether to reserve it under eventual consistency too.
    func reserve(_ target: ObjectTarget, needsMajority: Bool = false) async throws(OperationError) -> ReservedObject {
        guard needsMajority || !target.isEventual else {
            let found = try await lookUp(target)
            let timestamp = loop.timestamps.next(after: found.lastChange)
            return ReservedObject(loop, target, unreserved: found, timestamp: timestamp)
        }
        return ReservedObject(loop, target, try await loop.replicas.reserve(target))
    }
}
