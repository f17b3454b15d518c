import NIOCore
import StorageWire

/// Deletes a container that has no objects: closes it, checks that it is still empty, clears what interrupted writes
/// have left, and deletes it. If it is not empty after all, it is reopened.
///
/// Keeps itself until it is done. Bound to its event loop.
final class ContainerDeletion {
    private let request: GatewayRequest
    private let table: TableTarget
    private let refusal: ((TableHead) -> OperationError?)?
    private let completion: (Result<Void, OperationError>) -> Void
    private var closure: (time: Timestamp, began: NIODeadline)?
    private var attempts = 0

    private static let maxAttempts = 4
    private static let page = 100

    private var loop: ProxyLoop { request.loop }

    private init(
        _ request: GatewayRequest, _ table: TableTarget, _ refusal: ((TableHead) -> OperationError?)?,
        _ completion: @escaping (Result<Void, OperationError>) -> Void
    ) {
        self.request = request
        self.table = table
        self.refusal = refusal
        self.completion = completion
    }

    /// Fails with `conflict` if the container is not empty.
    ///
    /// - Parameter refusal: sees the container before anything is changed.
    static func run(
        _ request: GatewayRequest, _ table: TableTarget, unless refusal: ((TableHead) -> OperationError?)? = nil,
        completion: @escaping (Result<Void, OperationError>) -> Void
    ) {
        ContainerDeletion(request, table, refusal, completion).start()
    }

    private func start() {
        attempts += 1
        guard attempts <= Self.maxAttempts else { return fail(StorageFailure(.busy, "the deletion was too slow")) }
        listPending { [self] head, _ in
            // Its writes do not ask a majority whether it is closed.
            guard !loop.cluster.isEventual(head.policy) else { return delete(clearsUploads: true) }
            guard let other = head.closure, other != closure?.time else { return close() }
            BucketClosure.awaitEnd(loop, table) { [self] result in
                if case .failure(let failure) = result { fail(failure) } else { start() }
            }
        }
    }

    /// Goes on only if the container has no object, version or delete marker.
    private func listPending(then: @escaping (TableHead, [TableRow]) -> Void) {
        let query = ListTable(table: table.address(0), limit: Self.page, marker: UploadName.end)
        TablePage.read(loop, table, query) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(let page):
                guard page.state.isLive, let head = page.state.head else { return end(OperationError(.notFound)) }
                if let error = refusal?(head) { return reopen(error) }
                if page.rows.allSatisfy(\.isPending) {
                    then(head, page.rows)
                } else {
                    reopen(OperationError(.conflict))
                }
            }
        }
    }

    private func close() {
        let began = loop.eventLoop.now
        BucketClosure.close(loop, table) { [self] result in
            request.gateway.facts.remove(table.hash)
            switch result {
            // Deleting is how the owner makes room, and no write can succeed meanwhile.
            case .failure(let failure) where failure.reason == .full: clearVersions()
            case .failure(let failure): fail(failure)
            case .success(nil): end(OperationError(.notFound))
            case .success(let time?):
                closure = (time, began)
                loop.afterCachesExpire { [self] in clearVersions() }
            }
        }
    }

    private func clearVersions() {
        listPending { [self] head, rows in
            guard !rows.isEmpty else { return delete(clearsUploads: true) }
            clear(rows[...], of: ContainerFacts(of: table.hash, head: head))
        }
    }

    private func clear(_ rows: ArraySlice<TableRow>, of bucket: ContainerFacts) {
        guard let row = rows.first else { return clearVersions() }
        PendingVersion.settle(row, in: bucket, loop) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(true): clear(rows.dropFirst(), of: bucket)
            case .success(false): reopen(OperationError(.conflict))
            }
        }
    }

    private func delete(clearsUploads: Bool) {
        var hasLapsed = false
        let isClosed = { [self] (head: TableHead) -> Bool in
            hasLapsed =
                closure.map { head.closure != $0.time || loop.eventLoop.now - $0.began > BucketClosure.validity }
                ?? false
            return !hasLapsed
        }
        ContainerChanges.remove(loop, table, if: isClosed) { [self] outcome in
            guard !hasLapsed else { return start() }
            switch outcome {
            case .stored: end(nil)
            case .missing, .deleted: end(OperationError(.notFound))
            case .notEmpty where clearsUploads:
                UploadRemains(request: request, table: table) { [self] result in
                    switch result {
                    case .failure(let error): reopen(error)
                    case .success(false): reopen(OperationError(.conflict))
                    case .success(true): delete(clearsUploads: false)
                    }
                }.remove()
            case .notEmpty, .policyConflict: reopen(OperationError(.conflict))
            case .unavailable(let failure):
                // It stays closed, because some replicas may have the deletion. The next write undoes both.
                closure = nil
                fail(failure)
            }
        }
    }

    private func fail(_ failure: StorageFailure) {
        request.log(failure)
        reopen(OperationError(.unavailable))
    }

    private func reopen(_ error: OperationError) {
        guard let closure else { return end(error) }
        BucketClosure.reopen(loop, table, closure.time) { [self] in end(error) }
    }

    private func end(_ error: OperationError?) {
        request.gateway.facts.remove(table.hash)
        completion(error.map { .failure($0) } ?? .success(()))
    }
}
