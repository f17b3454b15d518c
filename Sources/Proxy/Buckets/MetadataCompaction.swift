import Daemon
import NIOCore
import StorageWire

/// Makes a table forget its removed custom metadata before that fills its head.
///
/// It sets a floor on a majority, which ends all changes below that. A read of those replicas then has every
/// acknowledged one, and is written back as complete up to the floor.
struct MetadataCompaction {
    private let loop: ProxyLoop
    private let table: TableTarget

    private static let maxReads = 5

    init(_ loop: ProxyLoop, _ table: TableTarget) {
        self.loop = loop
        self.table = table
    }

    /// Call it before a client's change of metadata, which must not be made if this throws.
    ///
    /// - Parameter state: what the table was a moment before.
    func runIfDue(_ state: TableState) async throws(OperationError) {
        guard state.isLive, let latest = state.head?.dueHorizon else { return }
        let item = ObjectHead.Header(name: TableHead.floorName, value: [])
        guard let floor = try await loop.replicas.update(table, metadata: [item], above: latest).timestamp else {
            return
        }
        for _ in 0..<Self.maxReads {
            let state = try await loop.replicas.read(table, floor: floor)
            guard state.isLive, var head = state.head, head.dueHorizon != nil else { return }
            if state.agreedFloor >= floor {
                head.forgetRemovals(through: floor)
                try await loop.replicas.restore(table, head, undoing: head.deleted)
                return
            }
            await loop.sleep(TableChange.retryInterval)
        }
        throw OperationError(StorageFailure(.busy, "replicas are out of sync"))
    }
}
