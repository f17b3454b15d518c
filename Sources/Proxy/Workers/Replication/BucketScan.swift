import NIOCore
import StorageWire

/// Finds the keys that need work and are in no backlog: existing objects, and writes whose proxy died before it queued
/// them. It compares listings only, and does not contact the remote. Bound to its event loop.
final class BucketScan {
    private let link: ReplicationLink
    private let cursor: KeyCursor
    private let onFailure: ([UInt8], String) -> Void
    private var due: ArraySlice<[UInt8]> = []
    private(set) var isComplete = false

    /// - Parameter onFailure: gets each key that has a `KeyHistory.failure`.
    init(_ link: ReplicationLink, keys: KeyRange, onFailure: @escaping (_ key: [UInt8], _ reason: String) -> Void) {
        self.link = link
        self.onFailure = onFailure
        cursor = KeyCursor(link, keys: keys)
    }

    /// Queues up to `limit` keys, and stops early at the deadline. After a failure it continues where it was.
    ///
    /// - Returns: what is left of the limit.
    func advance(limit: Int, until deadline: NIODeadline) async throws(ReplicationFailure) -> Int {
        var room = limit
        while room > 0, link.loop.eventLoop.now < deadline {
            if due.isEmpty {
                let keys = try await cursor.next()
                isComplete = keys.isEmpty
                if isComplete { break }
                due = keys.filter(needsWork).map(\.key)[...]
            } else {
                let count = try await link.queue(firstOf: due.prefix(room))
                due.removeFirst(count)
                room -= count
            }
            await link.loop.takeTurn()
        }
        return room
    }

    private func needsWork(_ rows: KeyRows) -> Bool {
        guard let scope = link.scope(of: rows.key) else { return false }
        guard link.peer == nil else {
            let history = PeerHistory(rows)
            if let reason = history.versions.compactMap({ $0.receipt?.failure }).last { onFailure(rows.key, reason) }
            return history.needsWork(scope)
        }
        let history = KeyHistory(rows, now: link.now)
        if let reason = history.failure(in: scope) { onFailure(rows.key, reason) }
        return history.hasUnsettled || history.nextStep(scope) != nil
            || history.receipts.contains(where: \.receipt.lacksLock)
    }
}
