import Access
import NIOCore
import StorageWire

/// Deletes objects and containers by name, many at once, and notes what becomes of each. Bound to its event loop.
final class BulkDeletion {
    /// Something to delete, as the client wrote it.
    struct Item {
        /// Decoded, without leading slashes: `container/object`, or `container` for one that is empty by then.
        var path: [UInt8]
        /// What keeps it from being deleted, if that is known already.
        var problem: OperationError?
        /// Only this version of the object.
        var version: VersionID?

        init(path: [UInt8]) { self.path = path }

        init(_ name: ObjectName) { path = name.container + [UInt8(ascii: "/")] + name.object }

        var isContainer: Bool { !path.trimmingSlashes.contains(UInt8(ascii: "/")) }
    }

    /// Under way at once.
    private static let width = 32

    private let request: GatewayRequest
    private let account: [UInt8]
    private(set) var report = BulkReport(.delete, status: 200)
    private var deleted = 0
    private var missing = 0
    private var hasServerError = false

    init(_ request: GatewayRequest, account: [UInt8]) {
        self.request = request
        self.account = account
    }

    /// Stops when the client has gone away, or when too many could not be deleted.
    func run(_ items: [Item], then: @escaping () -> Void) {
        let eventLoop = request.loop.eventLoop
        BoundedTasks.run(items.count, width: Self.width, on: eventLoop) { [self] index in
            let promise = eventLoop.makePromise(of: Void.self)
            guard !request.isGone, report.errors.count < request.gateway.constraints.maxFailedDeletes else {
                promise.succeed()
                return promise.futureResult
            }
            delete(items[index]) { [self] result in
                note(result, items[index])
                promise.succeed()
            }
            return promise.futureResult
        }.assumeIsolated().whenComplete { _ in then() }
    }

    private func delete(_ item: Item, then: @escaping (Result<Void, OperationError>) -> Void) {
        if let problem = item.problem { return then(.failure(problem)) }
        guard item.path.isUTF8, !item.path.contains(0) else {
            return then(.failure(OperationError(.preconditionFailed)))
        }
        let constraints = request.gateway.constraints
        if item.isContainer { return deleteContainer(Array(item.path.trimmingSlashes), then: then) }
        let names = item.path.split(separator: UInt8(ascii: "/"), maxSplits: 1, omittingEmptySubsequences: false)
        guard names[0].count <= constraints.maxContainerNameLength, names[1].count <= constraints.maxObjectNameLength
        else { return then(.failure(OperationError(.invalid))) }
        let name = ObjectName(account: account, container: Array(names[0]), object: Array(names[1]))
        request.reach(name, .write, as: .delete(item.version.map { .version($0) })) { [request] result in
            switch result {
            case .failure(let error): then(.failure(error))
            case .success(let target):
                func end(_ outcome: ObjectRemoval.Outcome) { then(Self.result(outcome, request)) }
                guard let version = item.version else {
                    return ObjectRemoval.run(request.loop, target, completion: end)
                }
                ObjectRemoval.run(request.loop, target, version) { outcome, _ in end(outcome) }
            }
        }
    }

    private static func result(
        _ outcome: ObjectRemoval.Outcome, _ request: GatewayRequest
    ) -> Result<Void, OperationError> {
        switch outcome {
        case .removed: return .success(())
        case .missing: return .failure(OperationError(.notFound))
        case .conditionFailed: return .failure(OperationError(.preconditionFailed))
        case .refused(let error): return .failure(error)
        case .unavailable(let failure):
            request.log(failure)
            return .failure(OperationError(.unavailable))
        }
    }

    private func deleteContainer(_ name: [UInt8], then: @escaping (Result<Void, OperationError>) -> Void) {
        let question = Authorization.Question(action: .write, target: .container, account: account)
        request.reach(question, container: name) { [self] result in
            switch result {
            case .failure(let error): then(.failure(error))
            case .success(let facts):
                if let denial = request.denial(of: "DeleteBucket", in: facts) { return then(.failure(denial)) }
                request.waitForTurn(.containers(of: account)) { [self] error in
                    if let error { return then(.failure(error)) }
                    let target = TableTarget(cluster: request.loop.cluster, account: account, container: name)
                    ContainerDeletion.run(request, target, completion: then)
                }
            }
        }
    }

    private func note(_ result: Result<Void, OperationError>, _ item: Item) {
        let status = if case .failure(let error) = result { UInt16(error.status) } else { UInt16(204) }
        if item.isContainer && status != 404 || status == 401 || status == 403 {
            request.audit(part: item.path, status: status, isObject: !item.isContainer)
        }
        switch result {
        case .success: deleted += 1
        case .failure(let error) where error.kind == .notFound: missing += 1
        case .failure(let error):
            if error.status >= 500 { hasServerError = true }
            report.errors.append((PercentEncoding.encoded(item.path), BulkReport.text(error.status)))
        }
    }

    /// What is to be told at the end.
    func finish() -> BulkReport {
        report.counts = [("Number Deleted", deleted), ("Number Not Found", missing)]
        if report.errors.count >= request.gateway.constraints.maxFailedDeletes {
            report.fail(OperationError(.invalid, "Max delete failures exceeded"))
        } else if !report.errors.isEmpty {
            report.status = BulkReport.text(hasServerError ? 502 : 400)
        } else if deleted + missing == 0 {
            report.fail(OperationError(.invalid, "Invalid bulk delete."))
        }
        return report
    }
}

extension [UInt8] {
    /// Without the slashes at both ends.
    fileprivate var trimmingSlashes: ArraySlice<UInt8> {
        let slash = UInt8(ascii: "/")
        guard let first = firstIndex(where: { $0 != slash }), let last = lastIndex(where: { $0 != slash }) else {
            return []
        }
        return self[first...last]
    }
}
