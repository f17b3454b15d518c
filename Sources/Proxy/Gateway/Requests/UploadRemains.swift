import NIOCore
import StorageWire

/// What uploads in parts have left in a container: those that never ended, and parts of objects that are gone. They keep nobody from deleting the container.
extension GatewayRequest {
    /// Under way at once.
    private static let width = 32

    /// Deletes what uploads have left, if there is nothing else in the container.
    ///
    /// - Parameter then: whether the container is empty now.
    func removeUploads(of table: TableTarget, then: @escaping (Result<Bool, OperationError>) -> Void) {
        list(table, after: UploadName.end, limit: 1) { [self] result in
            switch result {
            case .failure(let error): then(.failure(error))
            case .success(let others) where !others.isEmpty: then(.success(false))
            case .success: removePages(of: table, then: then)
            }
        }
    }

    private func removePages(of table: TableTarget, then: @escaping (Result<Bool, OperationError>) -> Void) {
        list(table, after: [], limit: ListTable.maximumLimit) { [self] result in
            guard !isGone else { return }
            switch result {
            case .failure(let error): then(.failure(error))
            case .success(let rows) where rows.isEmpty: then(.success(true))
            case .success(let rows):
                find(account: table.account, container: table.container) { [self] found in
                    guard case .success(let facts?) = found else { return then(.failure(OperationError(.unavailable))) }
                    remove(rows, facts) { [self] failure in
                        guard let failure else { return removePages(of: table, then: then) }
                        log(failure)
                        then(.failure(OperationError(.unavailable)))
                    }
                }
            }
        }
    }

    private func list(
        _ table: TableTarget, after marker: [UInt8], limit: Int,
        then: @escaping (Result<[[UInt8]], OperationError>) -> Void
    ) {
        let query = ListTable(table: table.address(0), limit: limit, marker: marker)
        TableListing.run(loop, table, query) { [self] outcome in
            switch outcome {
            case .unavailable(let failure):
                log(failure)
                then(.failure(OperationError(.unavailable)))
            case .page(_, _, let entries):
                var names: [[UInt8]] = []
                let isReadable = ListingEntry.forEach(in: entries) {
                    if case .row(let row) = $0 { names.append(row.name) }
                }
                then(isReadable ? .success(names) : .failure(OperationError(.unavailable)))
            }
        }
    }

    private func remove(_ names: [[UInt8]], _ facts: ContainerFacts, then: @escaping (StorageFailure?) -> Void) {
        var failure: StorageFailure?
        let eventLoop = loop.eventLoop
        BoundedTasks.run(names.count, width: Self.width, on: eventLoop) { [loop] index in
            let promise = eventLoop.makePromise(of: Void.self)
            guard let target = facts.target(names[index], in: loop.cluster) else {
                failure = ObjectRequest.unknownPolicy
                promise.succeed()
                return promise.futureResult
            }
            ObjectChanges.delete(loop, target) { outcome in
                if case .unavailable(let reason) = outcome { failure = reason }
                promise.succeed()
            }
            return promise.futureResult
        }.assumeIsolated().whenComplete { _ in then(failure) }
    }
}
