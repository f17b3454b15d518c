import NIOCore
import Ring
package import StorageWire

extension Replicas {
    /// The state of an account or a container, from a majority of its replicas.
    ///
    /// - Parameter acceptsMinority: decides whether a minority's state will do when no majority can be reached.
    package func read(_ table: TableTarget, acceptsMinority: ((TableState) -> Bool)? = nil)
        async throws(OperationError) -> TableState
    {
        try await result { TableRead.run(loop, table, acceptsMinority: acceptsMinority, completion: $0) }
    }

    /// Waits for the majority that has acknowledged this `TableHead.floor`, even if other replicas reply sooner.
    func read(_ table: TableTarget, floor: Timestamp) async throws(OperationError) -> TableState {
        try await result { TableRead.run(loop, table, floor: floor, completion: $0) }
    }

    /// What the table's own replicas hold, even if it is a `LostListing`.
    func readUnchecked(_ table: TableTarget) async throws(OperationError) -> TableState {
        try await result { TableRead.runUnchecked(loop, table, completion: $0) }
    }

    /// A page of a listing that a majority vouches for. The query's device is filled in here.
    ///
    /// - Parameter sharded: see `TableListing.run`.
    package func list(
        _ table: TableTarget, _ query: ListTable, acceptsMinority: ((TableState) -> Bool)? = nil,
        sharded: TableHead? = nil
    ) async throws(OperationError) -> ListingPage {
        try await result {
            TableListing.run(loop, table, query, acceptsMinority: acceptsMinority, sharded: sharded, completion: $0)
        }
    }

    /// Whether the merged listing has no rows.
    func isEmpty(_ table: TableTarget) async throws(OperationError) -> Bool {
        try await list(table, ListTable(table: table.address(0), limit: 1)).count == 0
    }

    /// A page of decoded rows. The query must not have a delimiter.
    package func page(_ table: TableTarget, _ query: ListTable) async throws(OperationError) -> TablePage {
        try await result { TablePage.read(loop, table, query, completion: $0) }
    }

    /// The page of rows after a marker.
    package func page(_ table: TableTarget, after marker: [UInt8], limit: Int, includesDeleted: Bool = false)
        async throws(OperationError) -> TablePage
    {
        try await page(
            table, ListTable(table: table.address(0), limit: limit, marker: marker, includesDeleted: includesDeleted))
    }

    /// A few rows of a container that is being written; see `TablePage.readFew`.
    func fewRows(_ table: TableTarget, _ query: ListTable) async throws(OperationError) -> [TableRow] {
        try await result { TablePage.readFew(loop, table, query, completion: $0) }
    }

    /// A page that is merged from the rows of all replicas of these tables.
    func mergedRows(_ tables: [MergedListing.Table], _ query: ListTable, within range: KeyRange = KeyRange())
        async throws(OperationError) -> (count: Int, entries: ByteBuffer)
    {
        let page: (Int, ByteBuffer) = try await result {
            MergedListing.run(loop, tables, query, within: range, completion: $0)
        }
        return page
    }

    /// The container's row in its account, even if that is a deletion.
    func accountRow(of container: TableTarget) async throws(OperationError) -> TableRow? {
        try await result { LostListing.accountRow(loop, of: container, then: $0) }
    }

    /// Whether an earlier primary replies. The workers of its node then look after the table, even if an operator has
    /// paused them.
    func isHeld(_ table: TableTarget, before place: Int) async -> Bool {
        let replies = table.primaries.prefix(place).compactMap { device in
            loop.cluster.nodes.node(ofDevice: device)?.ask(
                .readTable(table.address(device)), within: loop.limits.readTimeout, on: loop.eventLoop)
        }
        let result = await loop.executor.wait {
            EventLoopFuture.whenAllSucceed(replies, on: loop.eventLoop).assumeIsolated().whenComplete($0)
        }
        // A call that fails ends with a reply too.
        guard case .success(let replies) = result else { return true }
        return replies.contains { if case .table = $0 { true } else { false } }
    }

    /// Starts a state machine and waits for its result.
    func result<Value>(of start: (@escaping (Result<Value, StorageFailure>) -> Void) -> Void)
        async throws(OperationError) -> Value
    {
        switch await loop.executor.wait(start) {
        case .success(let value): return value
        case .failure(let failure): throw OperationError(failure)
        }
    }
}
