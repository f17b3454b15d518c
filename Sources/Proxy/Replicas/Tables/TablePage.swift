import NIOCore
package import StorageWire

/// Rows of a container or an account, for workers that go through all of them.
package struct TablePage: Sendable {
    package var state: TableState
    package var rows: [TableRow]
    /// The marker of the next page; `nil` when this is the last one.
    package var next: [UInt8]?

    /// - Parameter query: without a delimiter.
    static func read(
        _ loop: ReplicaLoop, _ table: TableTarget, _ query: ListTable,
        completion: @escaping (Result<TablePage, StorageFailure>) -> Void
    ) {
        TableListing.run(loop, table, query) { outcome in
            completion(outcome.flatMap { decode($0, limit: query.limit) })
        }
    }

    static func decode(_ page: ListingPage, limit: Int) -> Result<TablePage, StorageFailure> {
        rows(page.count, in: page.encodedEntries).map {
            TablePage(state: page.state, rows: $0, next: page.count < limit ? nil : $0.last?.name)
        }
    }

    /// Reads a few rows of a container that is being written. Its replicas then hardly ever have the same digest, so
    /// this asks all of them for the rows at once.
    static func readFew(
        _ loop: ReplicaLoop, _ table: TableTarget, _ query: ListTable,
        completion: @escaping (Result<[TableRow], StorageFailure>) -> Void
    ) {
        func readShards() { read(loop, table, query) { completion($0.map(\.rows)) } }
        guard loop.shards[table.hash] == nil else { return readShards() }
        MergedListing.run(loop, [MergedListing.Table(table)], query) { result in
            if case .failure(.fenced) = result { return readShards() }
            completion(result.flatMap { rows($0.0, in: $0.1) })
        }
    }

    private static func rows(_ count: Int, in entries: ByteBuffer) -> Result<[TableRow], StorageFailure> {
        var rows: [TableRow] = []
        rows.reserveCapacity(count)
        let isReadable = ListingEntry.forEach(in: entries) { entry in
            if case .row(let row) = entry { rows.append(row) }
        }
        return isReadable ? .success(rows) : .failure(ListingPage.unreadable)
    }
}

extension ListingEntry {
    /// False when the entries can't be read.
    static func forEach(in entries: ByteBuffer, sharesMemory: Bool = false, _ body: (ListingEntry) -> Void) -> Bool {
        var reader = WireReader(entries)
        while reader.remaining > 0 {
            guard let entry = try? ListingEntry(from: &reader, sharesMemory: sharesMemory) else { return false }
            body(entry)
        }
        return true
    }
}
