package import StorageWire

/// Everything that was sent for an upload. Each attempt to send a part is a record of its own.
package struct UploadParts {
    let upload: MultipartUpload

    /// Lists one attempt of each part, in the order of their numbers.
    ///
    /// - Parameters:
    ///   - number: only the parts after this one are listed.
    ///   - limit: the maximum number of parts.
    ///   - isBetter: whether the first attempt counts rather than the second.
    package func list(after number: Int = 0, limit: Int? = nil, by isBetter: (TableRow, TableRow) -> Bool)
        async throws(OperationError) -> [TableRow]
    {
        // No name has the byte 255, so this follows all attempts of that part.
        var marker = number > 0 ? UploadName.part(number, of: upload.id) + [255] : []
        // Only a row of the next part shows that all attempts of a part have been seen.
        let wanted = limit.map { $0 + 1 } ?? .max
        var pageSize = min(wanted, ListTable.maximumLimit)
        var best: [TableRow] = []
        while true {
            let rows = try await page(after: marker, limit: pageSize)
            for row in rows {
                if let last = best.last, UploadName.number(ofPart: last.name) == UploadName.number(ofPart: row.name) {
                    if isBetter(row, last) { best[best.count - 1] = row }
                } else {
                    best.append(row)
                }
            }
            guard rows.count == pageSize, best.count < wanted, let last = rows.last else {
                return Array(best.prefix(limit ?? .max))
            }
            marker = last.name
            pageSize = min(pageSize * 2, ListTable.maximumLimit)
        }
    }

    /// Deletes all attempts except those that `stays` chooses.
    package func remove(except stays: (TableRow) -> Bool = { _ in false }) async throws(OperationError) {
        var marker: [UInt8] = []
        while true {
            let rows = try await page(after: marker, limit: ListTable.maximumLimit)
            try await upload.delete(rows.filter { !stays($0) }.map(\.name))
            guard rows.count == ListTable.maximumLimit, let last = rows.last else { return }
            marker = last.name
        }
    }

    private func page(after marker: [UInt8], limit: Int) async throws(OperationError) -> [TableRow] {
        let table = upload.table
        let prefix = UploadName.parts(of: upload.id)
        let query = ListTable(table: table.address(0), limit: limit, marker: marker, prefix: prefix)
        return try await upload.loop.listings.page(table, query).rows
    }
}
