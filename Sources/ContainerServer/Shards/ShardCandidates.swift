import DeviceLog
package import NIOCore
package import Ring
package import StorageWire

/// Finds the containers that the sharder has to look at: those that are large or busy, or have been sharded.
package struct ShardCandidates: Sendable {
    private let server: ContainerServer
    private let rows: Int64
    private let busyRate: Int64
    private let window: TimeAmount
    private let selection: HeadSelection

    /// - Parameters:
    ///   - busyRate: in writes a second.
    ///   - window: the shortest time over which writes are counted. Asking for a first page ends each count.
    package init(
        _ server: ContainerServer, withMoreRowsThan rows: Int64, orRate busyRate: Int64, over window: TimeAmount
    ) {
        self.server = server
        self.rows = rows
        self.busyRate = busyRate
        self.window = window
        selection = HeadSelection("sharded, or over \(rows) rows") { info, stats in
            guard stats.total.rows > rows || ShardState.isIn(info), let head = try? TableHead(decoding: info),
                head.sharding?.table ?? ShardLayout.root == ShardLayout.root
            else { return nil }
            return head
        }
    }

    /// A page of those on a device. The first one also has the containers that are only busy.
    package func page(on device: UInt16, from first: PathHash, limit: Int, eventLoop: any EventLoop) -> EventLoopFuture<
        (tables: [TableHead], next: PathHash?)
    > {
        let log = server.devices[device]
        let page = selection.page(of: log, from: first, limit: limit, on: eventLoop)
        guard first == HashRange.all.first, let log else { return page }
        server.writeRates.update(from: server.changes, at: eventLoop.now, window: window)
        let busy = server.writeRates.tables(on: device, withRate: busyRate, limit: limit)
        guard !busy.isEmpty else { return page }
        let small = log.workers.run(on: eventLoop) { [rows] in
            try busy.compactMap { table -> TableHead? in
                let (info, stats) = try log.tableInfo(table.key)
                guard stats.total.rows <= rows, !ShardState.isIn(info) else { return nil }
                return info.flatMap { try? TableHead(decoding: $0) }
            }
        }
        return page.and(small).map { page, small in (tables: small + page.tables, next: page.next) }
    }
}
