package import StorageWire

/// Lists what a bucket has: its own rows over those of its base, or what the snapshot `TableTarget.snapshot` sees.
///
/// Kept records and whiteouts are never listed. `Replicas` lists the rows as they are stored.
package struct Listings {
    let loop: ProxyLoop

    package func list(
        _ table: TableTarget, _ query: ListTable, acceptsMinority: ((TableState) -> Bool)? = nil,
        sharded: TableHead? = nil
    ) async throws(OperationError) -> ListingPage {
        try await loop.replicas.list(table, query, acceptsMinority: acceptsMinority, sharded: sharded)
    }

    package func page(_ table: TableTarget, _ query: ListTable) async throws(OperationError) -> TablePage {
        try await loop.replicas.page(table, query)
    }

    package func page(_ table: TableTarget, after marker: [UInt8], limit: Int) async throws(OperationError) -> TablePage
    {
        try await page(table, ListTable(table: table.address(0), limit: limit, marker: marker))
    }

    func fewRows(_ table: TableTarget, _ query: ListTable, hasBase: Bool) async throws(OperationError) -> [TableRow] {
        try await loop.replicas.fewRows(table, query)
    }
}

extension ProxyLoop {
    package var listings: Listings { Listings(loop: self) }
}
