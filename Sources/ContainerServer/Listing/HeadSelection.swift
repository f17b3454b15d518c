import DeviceLog
import NIOCore
import Ring
import StorageWire

/// The accounts or containers of a device that a worker has something to do for.
///
/// The device remembers which they are, so that a pass costs nothing for the others.
struct HeadSelection: Sendable {
    typealias Page = (tables: [TableHead], next: PathHash?)

    private let isOfAccounts: Bool
    private let select: @Sendable (ByteBuffer, TableStats) -> TableHead?
    private let tables: IndexSelection<Void>

    /// - Parameters:
    ///   - name: tells it from all selections of other tables.
    ///   - select: returns the head of a table that is wanted.
    ///   - confirm: a further condition that may read the table's rows. It is checked only after a change.
    init(
        _ name: String, of kind: StorageWire.TableKind = .container,
        select: @escaping @Sendable (ByteBuffer, TableStats) -> TableHead?,
        confirm: @escaping @Sendable (DeviceLog, TableKey, TableHead) throws -> Bool = { _, _, _ in true }
    ) {
        isOfAccounts = kind == .account
        self.select = select
        tables = IndexSelection(name, tables: isOfAccounts ? .account : .container) { log, table, info, stats in
            guard let info, let head = select(info, stats), try confirm(log, table, head) else { return nil }
            return ()
        }
    }

    /// At most `limit` heads, in the order of their hashes. A device that is not on this node (`nil`) has none.
    func page(of log: DeviceLog?, from first: PathHash, limit: Int, on eventLoop: any EventLoop) -> EventLoopFuture<
        Page
    > {
        guard let log else { return eventLoop.makeSucceededFuture(([], nil)) }
        return log.workers.run(on: eventLoop) {
            let page = try tables.page(of: log, from: first, limit: limit)
            return (try page.entries.compactMap { try head(of: $0.hash, in: log) }, page.next)
        }
    }

    /// The first `limit` tables. Blocks.
    func first(_ limit: Int, in log: DeviceLog) throws -> [(hash: PathHash, head: TableHead)] {
        var hashes: [PathHash] = []
        try tables.forEach(in: log, from: HashRange.all.first) { hash, _ in
            hashes.append(hash)
            return hashes.count < limit
        }
        return try hashes.compactMap { hash in try head(of: hash, in: log).map { (hash, $0) } }
    }

    /// `nil` if the table has just changed, and is no longer wanted.
    private func head(of hash: PathHash, in log: DeviceLog) throws -> TableHead? {
        let (info, stats) = try log.tableInfo(TableKey(kind: isOfAccounts ? .account : .container, hash: hash))
        return info.flatMap { select($0, stats) }
    }
}
