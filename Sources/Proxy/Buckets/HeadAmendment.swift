import NIOCore
import StorageWire

/// Changes items of a container that depend on their present values, such as one entry of a list.
///
/// It is a round of Paxos whose ballot is `TableHead.floor`: raise the floor on a majority, read those replicas, and
/// write the result together with the floor, at its time. A replica that has seen a later floor refuses that.
struct HeadAmendment {
    let loop: ProxyLoop
    let table: TableTarget

    private static let maxAttempts: Int64 = 12
    private static let ballot = ObjectHead.Header(name: TableHead.floorName, value: [])

    /// - Parameter change: see `BucketPermit.amend`.
    func run(after state: TableState, _ change: (TableHead, _ isRetry: Bool) throws -> [ObjectHead.Header]) async throws
    {
        var (state, hasWritten) = (state, false)
        for attempt in 1...Self.maxAttempts {
            let floor = try await raiseFloor(after: state)
            state = try await loop.replicas.read(table, floor: floor)
            guard state.isLive, let head = state.head else { throw OperationError(.notFound) }
            if state.agreedFloor >= floor, head.floor == floor {
                if try await write(change(head, hasWritten), at: floor) { return }
                hasWritten = true
            }
            // Rivals have other times, and so wait for different times.
            await loop.sleep(.milliseconds(attempt * Int64(5 + floor.ticks % 40)))
        }
        throw OperationError.contended
    }

    private func raiseFloor(after state: TableState) async throws(OperationError) -> Timestamp {
        let newest = state.head?.metadata.map(\.timestamp).max() ?? .never
        let change = try await ContainerChanges(loop, table).post(metadata: [Self.ballot], state: state, above: newest)
        guard let floor = change.timestamp else { throw OperationError(.notFound) }
        return floor
    }

    /// False if a rival has come in between. Some replicas may have the items all the same.
    private func write(_ items: [ObjectHead.Header], at floor: Timestamp) async throws(OperationError) -> Bool {
        try await loop.replicas.update(table, metadata: items + [Self.ballot], at: floor).timestamp != nil
    }
}
