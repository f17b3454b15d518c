import NIOCore
import StorageWire

/// What uploads in parts have left in a container: those that never ended, and parts of objects that are gone. They keep nobody from deleting the container.
///
/// Clients may write meanwhile, so the order matters. A page of leftovers is listed first. Then all uploads are
/// aborted, so that no part on the page can still become an object. The page is deleted only if there is no object
/// after that.
struct UploadRemains {
    let request: GatewayRequest
    let table: TableTarget
    /// Gets whether the container is empty now.
    let completion: (Result<Bool, OperationError>) -> Void

    /// Under way at once.
    private static let width = 32

    private var loop: ProxyLoop { request.loop }

    /// Deletes what uploads have left, if there is nothing else in the container.
    func remove() { expectNoObjects(then: removePages) }

    private func expectNoObjects(then: @escaping () -> Void) {
        list(ListTable(table: table.address(0), limit: 1, marker: UploadName.end)) { page in
            if page.rows.isEmpty { then() } else { completion(.success(false)) }
        }
    }

    private func removePages() {
        list(ListTable(table: table.address(0), limit: ListTable.maximumLimit, endMarker: UploadName.end)) { page in
            guard !page.rows.isEmpty else { return completion(.success(true)) }
            abortUploads(after: []) { expectNoObjects { delete(page, then: removePages) } }
        }
    }

    private func abortUploads(after marker: [UInt8], then: @escaping () -> Void) {
        let uploads = ListTable(
            table: table.address(0), limit: ListTable.maximumLimit, marker: marker, prefix: UploadName.uploads)
        list(uploads) { page in
            var isCompleting = false
            // A transition only replaces an object that is there, so it cannot end in an empty container.
            let moves = Set(page.rows.filter { $0.storedType?.isMove == true }.map(\.name))
            forEachRow(of: page) { target, done in
                guard !moves.contains(target.object), let (key, id) = UploadName.decode(target.object) else {
                    return done(nil)
                }
                UploadAbort.run(loop, target.beside(key), id, now: request.gateway.now()) { outcome in
                    if case .isCompleting = outcome { isCompleting = true }
                    if case .unavailable(let failure) = outcome { done(failure) } else { done(nil) }
                }
            } then: {
                guard !isCompleting else { return completion(.success(false)) }
                if let next = page.next { abortUploads(after: next, then: then) } else { then() }
            }
        }
    }

    private func delete(_ page: TablePage, then: @escaping () -> Void) {
        forEachRow(of: page) { target, done in
            ObjectChanges.delete(loop, target) { outcome in
                if case .unavailable(let failure) = outcome { done(failure) } else { done(nil) }
            }
        } then: {
            then()
        }
    }

    private func list(_ query: ListTable, then: @escaping (TablePage) -> Void) {
        TablePage.read(loop, table, query) { result in
            guard !request.isGone else { return completion(.failure(OperationError(.unavailable))) }
            switch result {
            case .failure(let failure): fail(failure)
            case .success(let page): then(page)
            }
        }
    }

    private func forEachRow(
        of page: TablePage, _ work: @escaping (ObjectTarget, @escaping (StorageFailure?) -> Void) -> Void,
        then: @escaping () -> Void
    ) {
        guard !page.rows.isEmpty else { return then() }
        request.find(account: table.account, container: table.container) { found in
            guard case .success(let facts?) = found else { return completion(.failure(OperationError(.unavailable))) }
            var failure: StorageFailure?
            BoundedTasks.run(page.rows.count, width: Self.width, on: loop.eventLoop) { index in
                guard let target = facts.target(page.rows[index].name, in: loop.cluster) else {
                    failure = ObjectRequest.unknownPolicy
                    return loop.eventLoop.makeSucceededVoidFuture()
                }
                let promise = loop.eventLoop.makePromise(of: Void.self)
                work(target) { reason in
                    failure = failure ?? reason
                    promise.succeed()
                }
                return promise.futureResult
            }.assumeIsolated().whenComplete { _ in
                if let failure { fail(failure) } else { then() }
            }
        }
    }

    private func fail(_ failure: StorageFailure) {
        request.log(failure)
        completion(.failure(OperationError(.unavailable)))
    }
}
