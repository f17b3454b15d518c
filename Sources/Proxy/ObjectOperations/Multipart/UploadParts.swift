import NIOCore
import StorageWire

/// All that was sent for an upload: of one part there may be any number of attempts. Bound to its event loop.
struct UploadParts {
    let loop: ProxyLoop
    /// Any object of their container.
    let target: ObjectTarget
    let id: [UInt8]

    /// One attempt of each part, in the order of their numbers.
    ///
    /// - Parameter isBetter: whether the first attempt is wanted rather than the second.
    func list(
        by isBetter: @escaping (TableRow, TableRow) -> Bool,
        then: @escaping (Result<[TableRow], StorageFailure>) -> Void
    ) {
        var best: [TableRow] = []
        walk { rows, next in
            for row in rows {
                guard let last = best.last, UploadName.number(ofPart: last.name) == UploadName.number(ofPart: row.name)
                else {
                    best.append(row)
                    continue
                }
                if isBetter(row, last) { best[best.count - 1] = row }
            }
            next(nil)
        } then: { failure in
            then(failure.map { .failure($0) } ?? .success(best))
        }
    }

    /// Deletes them, but for those that `stays` wants.
    func remove(except stays: @escaping (TableRow) -> Bool = { _ in false }, then: @escaping (StorageFailure?) -> Void)
    {
        walk(
            page: { rows, next in
                UploadAbort.remove(rows.filter { !stays($0) }.map(\.name), beside: target, loop, then: next)
            }, then: then)
    }

    private func walk(
        after marker: [UInt8] = [], page: @escaping ([TableRow], @escaping (StorageFailure?) -> Void) -> Void,
        then: @escaping (StorageFailure?) -> Void
    ) {
        let table = TableTarget(cluster: loop.cluster, account: target.account, container: target.container)
        let query = ListTable(
            table: table.address(0), limit: ListTable.maximumLimit, marker: marker, prefix: UploadName.parts(of: id))
        TablePage.read(loop, table, query) { result in
            switch result {
            case .failure(let failure): then(failure)
            case .success(let found):
                let rows = found.rows
                page(rows) { failure in
                    guard failure == nil, rows.count == query.limit, let last = rows.last else { return then(failure) }
                    walk(after: last.name, page: page, then: then)
                }
            }
        }
    }
}
