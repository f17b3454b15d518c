import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// Deletes objects and containers by name, many at once, and records the result of each. Bound to its event loop.
final class BulkDeletion {
    /// Something to delete, as the client wrote it.
    struct Item {
        /// Decoded, without leading slashes: `container/object`, or `container` for one that is empty by then.
        var path: [UInt8]
        /// Why it cannot be deleted, if that is known already.
        var problem: OperationError?
        /// Only this version of the object.
        var version: VersionID?

        init(path: [UInt8]) { self.path = path }

        init(_ name: ObjectName) { path = name.container + [UInt8(ascii: "/")] + name.object }

        var isContainer: Bool { !path.trimmingSlashes.contains(UInt8(ascii: "/")) }
    }

    private static let maxConcurrentDeletions = 32

    private let request: ProxyRequest
    private let account: [UInt8]
    private(set) var report = BulkReport(.delete, status: 200)
    private var deleted = 0
    private var missing = 0
    private var hasServerError = false

    init(_ request: ProxyRequest, account: [UInt8]) {
        self.request = request
        self.account = account
    }

    private var hasTooManyFailures: Bool { report.errors.count >= request.constraints.maxFailedDeletes }

    /// Stops when the client has gone away, or after too many failures.
    func run(_ items: [Item]) async {
        try? await request.forEach(items.count, width: Self.maxConcurrentDeletions) { [self] index in
            guard !request.isGone, !hasTooManyFailures else { return }
            do {
                try await delete(items[index])
                record(items[index], nil)
            } catch {
                record(items[index], request.operationError(error))
            }
            // A refusal may need no I/O, and many in a row must not hold up other connections.
            await request.wait(until: { request.exchange.eventLoop.assumeIsolated().execute($0) })
        }
    }

    /// The final report.
    func finish() -> BulkReport {
        report.counts = [("Number Deleted", deleted), ("Number Not Found", missing)]
        if hasTooManyFailures {
            report.fail(OperationError(.invalid, "Max delete failures exceeded"))
        } else if !report.errors.isEmpty {
            report.status = BulkReport.text(hasServerError ? 502 : 400)
        } else if deleted + missing == 0 {
            report.fail(OperationError(.invalid, "Invalid bulk delete."))
        }
        return report
    }

    private func delete(_ item: Item) async throws {
        try item.problem.check()
        guard item.path.isUTF8, !item.path.contains(0) else { throw OperationError(.preconditionFailed) }
        if item.isContainer {
            let name = Array(item.path.trimmingSlashes)
            return try await request.gate.permit(.deleteBucket, onBucket: name, in: account).delete()
        }
        let names = item.path.split(separator: UInt8(ascii: "/"), maxSplits: 1, omittingEmptySubsequences: false)
        guard names[0].count <= request.constraints.maxContainerNameLength,
            names[1].count <= request.constraints.maxObjectNameLength
        else { throw OperationError(.invalid) }
        let name = ObjectName(account: account, container: Array(names[0]), object: Array(names[1]))
        try await deleteObject(name, version: item.version)
    }

    private func deleteObject(_ name: ObjectName, version: VersionID?) async throws {
        if let shared = SharedSegments.container(ofAlias: name.container) {
            _ = try await request.gate.permit(.getObject, on: ObjectName(name.account, shared, name.object))
            return
        }
        let permit = try await request.gate.permit(.deleteObject, on: name, version: version.map { .version($0) })
        let deletion: Deletion
        do {
            deletion =
                if let version { try await permit.deletion.run(version: version) } else {
                    try await permit.deletion.run()
                }
        } catch {
            guard let failure = error.deletionFailure else { throw error }
            request.log(failure)
            throw error.asOutage
        }
        if case .missing = deletion { throw OperationError(.notFound) }
    }

    private func record(_ item: Item, _ error: OperationError?) {
        let status = error?.status ?? 204
        if item.isContainer && status != 404 || status == 401 || status == 403 {
            request.audit.record(part: item.path, status: UInt16(status), isObject: !item.isContainer)
        }
        guard let error else { return deleted += 1 }
        guard error.kind != .notFound else { return missing += 1 }
        if status >= 500 { hasServerError = true }
        report.errors.append((PercentEncoding.encoded(item.path), BulkReport.text(status)))
    }
}

extension [UInt8] {
    /// Without the slashes at both ends.
    fileprivate var trimmingSlashes: ArraySlice<UInt8> { trimming { $0 == UInt8(ascii: "/") } }
}
