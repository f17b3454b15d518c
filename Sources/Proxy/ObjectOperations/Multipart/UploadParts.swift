import NIOCore
package import StorageWire

/// All that was sent for an upload: of one part there may be any number of attempts. Bound to its event loop.
package struct UploadParts {
    let loop: ProxyLoop
    /// Any object of their container.
    let target: ObjectTarget
    let id: [UInt8]

    package init(loop: ProxyLoop, target: ObjectTarget, id: [UInt8]) {
        self.loop = loop
        self.target = target
        self.id = id
    }

    /// One attempt of each part, in the order of their numbers.
    ///
    /// - Parameters:
    ///   - number: only the parts after this one are wanted.
    ///   - limit: only the first parts are wanted; `nil` for all.
    ///   - isBetter: whether the first attempt is wanted rather than the second.
    package func list(
        after number: Int = 0, limit: Int? = nil, by isBetter: @escaping (TableRow, TableRow) -> Bool,
        then: @escaping (Result<[TableRow], StorageFailure>) -> Void
    ) {
        var best: [TableRow] = []
        // No name has the byte 255, so this follows all attempts of that part.
        let marker = number > 0 ? UploadName.part(number, of: id) + [255] : []
        // Only a row of the next part shows that all attempts of a part have been seen.
        let wanted = limit.map { $0 + 1 } ?? .max
        walk(after: marker, pageSize: min(wanted, ListTable.maximumLimit), isDone: { best.count >= wanted }) {
            rows, next in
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
            then(failure.map { .failure($0) } ?? .success(Array(best.prefix(limit ?? .max))))
        }
    }

    /// Deletes them, but for those that `stays` wants.
    package func remove(
        except stays: @escaping (TableRow) -> Bool = { _ in false }, then: @escaping (StorageFailure?) -> Void
    ) {
        walk(
            page: { rows, next in
                UploadAbort.remove(rows.filter { !stays($0) }.map(\.name), beside: target, loop, then: next)
            }, then: then)
    }

    private func walk(
        after marker: [UInt8] = [], pageSize: Int = ListTable.maximumLimit, isDone: @escaping () -> Bool = { false },
        page: @escaping ([TableRow], @escaping (StorageFailure?) -> Void) -> Void,
        then: @escaping (StorageFailure?) -> Void
    ) {
        let table = TableTarget(cluster: loop.cluster, account: target.account, container: target.container)
        let query = ListTable(
            table: table.address(0), limit: pageSize, marker: marker, prefix: UploadName.parts(of: id))
        TablePage.read(loop, table, query) { result in
            switch result {
            case .failure(let failure): then(failure)
            case .success(let found):
                let rows = found.rows
                page(rows) { failure in
                    guard failure == nil, rows.count == pageSize, !isDone(), let last = rows.last else {
                        return then(failure)
                    }
                    let larger = min(pageSize * 2, ListTable.maximumLimit)
                    walk(after: last.name, pageSize: larger, isDone: isDone, page: page, then: then)
                }
            }
        }
    }
}
