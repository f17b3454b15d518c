import Ring

/// The reservations of one event loop that compete for an object, in the order of their arrival.
///
/// Only the first of a queue asks the replicas. If all did, they would split the replicas among them in every attempt.
/// A queue exists only after an attempt has met a rival. Its entries give up five seconds after they began.
struct ReservationQueues {
    private var queues: [PathHash: ArraySlice<ObjectReservation>] = [:]

    func hasQueue(for object: PathHash) -> Bool { !queues.isEmpty && queues[object] != nil }

    mutating func append(_ reservation: ObjectReservation, for object: PathHash) {
        queues[object, default: []].append(reservation)
    }

    /// Removes the first reservation, and returns the one that is first now.
    mutating func advance(for object: PathHash) -> ObjectReservation? {
        guard let rest = queues.removeValue(forKey: object)?.dropFirst(), !rest.isEmpty else { return nil }
        // A slice keeps the entries before it alive.
        queues[object] = rest.startIndex > rest.count ? ArraySlice(Array(rest)) : rest
        return rest.first
    }
}
