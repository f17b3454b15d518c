import StorageWire

/// The far replicas that a reservation has not waited for. Bound to its event loop.
///
/// One that turns out to be reserved, and to have nothing newer than the majority, joins the write. So it can still
/// take the place of a near replica that fails.
final class FarReservations {
    /// Indices of the primaries.
    let replicas: [Int]
    /// Those that have failed, and so need a handoff.
    private(set) var failed: Set<Int> = []
    private let version: ReadQuorum.Version
    private var results: [Int: Bool] = [:]
    private var observer: ((Int, Bool) -> Void)?

    /// - Parameter version: what the reserved majority has.
    init(_ replicas: [Int], version: ReadQuorum.Version) {
        self.replicas = replicas
        self.version = version
    }

    /// Takes a replica's reply to the reservation.
    func receive(_ reply: StorageReply, from index: Int) {
        let mayJoin =
            switch reply {
            case .absent: true
            case .tombstone(let timestamp): .tombstone(timestamp) <= version
            case .object(let object): object.version <= version
            default: false
            }
        if case .failed = reply { failed.insert(index) }
        results[index] = mayJoin
        observer?(index, mayJoin)
    }

    /// Tells of each replica once whether it may join: at once if it has replied, and otherwise when it does.
    func observe(_ observer: @escaping (_ index: Int, _ mayJoin: Bool) -> Void) {
        let known = results
        self.observer = observer
        for index in replicas { if let mayJoin = known[index] { observer(index, mayJoin) } }
    }
}
