import NIOCore
package import Ring
import StorageWire

/// Where the replicas of an object are.
package struct ObjectPlace: Sendable {
    let hash: PathHash
    let primaries: [UInt16]

    /// By the storage policy and the account, container and object names; `nil` if rows of that policy are not checked.
    package typealias Locate = @Sendable (UInt8, [UInt8], [UInt8], [UInt8]) -> ObjectPlace?

    package init(hash: PathHash, primaries: [UInt16]) {
        self.hash = hash
        self.primaries = primaries
    }
}

/// Keeps the row of a failed write from spreading without its object (decision 99).
///
/// Such a write may have reached one replica of the object and one of the listing. So a replica of the listing takes
/// a row from another only when two replicas have its object. If none has, the disk with the only copy has been lost,
/// and a row that describes the object takes its place.
///
/// Unchecked: bound to its event loop.
final class RowCheck: @unchecked Sendable {
    private struct Copy {
        var timestamp = Timestamp.never
        /// `nil` if the object is deleted or absent.
        var head: ByteBuffer?
    }

    private let nodes: any NodeDirectory
    private let locate: ObjectPlace.Locate
    private let eventLoop: any EventLoop
    /// How long a write may still be on its way to the other replicas.
    private let settling: TimeAmount
    /// Since when no replica has had the object of a row, by the row's timestamp.
    private var orphans: [Timestamp: NIODeadline] = [:]

    private static let maxSettling = TimeAmount.seconds(60)
    private static let maxOrphans = 10_000
    private static let timeout = TimeAmount.seconds(10)
    private static let width = 32

    init(
        _ nodes: any NodeDirectory, locate: @escaping ObjectPlace.Locate, settling: TimeAmount,
        on eventLoop: any EventLoop
    ) {
        self.nodes = nodes
        self.locate = locate
        self.eventLoop = eventLoop
        self.settling = min(settling, Self.maxSettling)
    }

    /// The rows to store in place of these. It leaves out those that have to wait for a later pass. Never fails.
    func run(_ rows: [TableRow], of table: TableHead) -> EventLoopFuture<[TableRow]> {
        var checked: [TableRow] = []
        return BoundedTasks.run(rows.count, width: Self.width, on: eventLoop) { [self] index in
            check(rows[index], of: table).assumeIsolated().map { if let row = $0 { checked.append(row) } }.nonisolated()
        }.assumeIsolated().map { checked }.nonisolated()
    }

    private func check(_ row: TableRow, of table: TableHead) -> EventLoopFuture<TableRow?> {
        guard let place = locate(row.policy, table.account, table.container, row.name) else {
            return eventLoop.makeSucceededFuture(row)
        }
        let copies = place.primaries.map { copy(on: ObjectAddress(device: $0, policy: row.policy, hash: place.hash)) }
        return EventLoopFuture.whenAllSucceed(copies, on: eventLoop).map { [self] in decide(row, $0) }
    }

    /// - Parameter replies: `nil` for a replica that has not responded.
    private func decide(_ row: TableRow, _ replies: [Copy?]) -> TableRow? {
        let copies = replies.compactMap { $0 }
        let holders = copies.filter { $0.timestamp >= row.timestamp }
        if holders.count >= min(2, replies.count) {
            // A damaged copy that was discarded may not have had its name any more.
            guard !row.deleted, holders.allSatisfy({ $0.head == nil }), let deleted = holders.map(\.timestamp).min()
            else { return row }
            return TableRow(removed: row.name, policy: row.policy, timestamp: deleted)
        }
        guard copies.count == replies.count, let newest = copies.max(by: { $0.timestamp < $1.timestamp }) else {
            return nil
        }
        // The tombstone may have been purged, or be on its way.
        if row.deleted, copies.allSatisfy({ $0.head == nil }) { return row }
        guard holders.isEmpty else { return nil }
        var actual =
            newest.head.flatMap { TableRow(head: $0, policy: row.policy, timestamp: row.timestamp) }
            ?? TableRow(removed: row.name, policy: row.policy, timestamp: row.timestamp)
        guard actual != row else { return row }
        guard hasSettled(row), copies.allSatisfy({ $0.timestamp == newest.timestamp }) else { return nil }
        actual.timestamp = row.timestamp.overruled(by: newest.timestamp)
        return actual
    }

    private func hasSettled(_ row: TableRow) -> Bool {
        let now = eventLoop.now
        if orphans.count >= Self.maxOrphans { orphans = orphans.filter { now - $0.value < .hours(1) } }
        guard let since = orphans[row.timestamp] else {
            if orphans.count < Self.maxOrphans { orphans[row.timestamp] = now }
            return false
        }
        return now - since >= settling
    }

    /// A replica that is out of sync asks the others first.
    private func copy(on address: ObjectAddress) -> EventLoopFuture<Copy?> {
        guard let node = nodes.node(ofDevice: address.device) else { return eventLoop.makeSucceededFuture(nil) }
        return node.ask(.readObject(ReadObject(address: address, wanted: .head)), within: Self.timeout, on: eventLoop)
            .map {
                switch $0 {
                case .absent: Copy()
                case .tombstone(let timestamp): Copy(timestamp: timestamp)
                case .object(let object): Copy(timestamp: object.timestamp, head: object.head)
                default: nil
                }
            }
    }
}
