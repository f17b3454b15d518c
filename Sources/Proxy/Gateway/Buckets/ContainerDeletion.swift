import Access
import NIOCore
import Ring
import StorageWire

/// Deletes a container that has no objects: closes it, checks that it is still empty, clears what interrupted writes
/// have left, and deletes it. If it is not empty after all, it is reopened.
///
/// One that forks still use is only retired. A worker deletes it after their fill.
final class ContainerDeletion {
    private let permit: BucketPermit
    private var closure: (time: Timestamp, began: NIODeadline)?
    /// Those in a row that have cleared nothing.
    private var attempts = 0

    private static let maxAttempts = 4
    private static let page = 100
    private static let siteTimeout = TimeAmount.seconds(20)
    private static let hasSnapshots = OperationError(.conflict, "The bucket has snapshots. Delete them first.")

    private var request: ProxyRequest { permit.request }
    private var loop: ProxyLoop { permit.loop }
    private var table: TableTarget { permit.table }

    init(_ permit: BucketPermit) {
        self.permit = permit
    }

    /// Fails with `conflict` if the container is not empty.
    func run() async throws {
        defer { request.gateway.facts.remove(table.hash) }
        do {
            while attempts < Self.maxAttempts {
                attempts += 1
                if try await attempt() { return }
            }
            throw OperationError(StorageFailure(.busy, "the deletion was too slow"))
        } catch {
            if let closure { await BucketClosure(loop, table).reopen(closure.time) }
            throw error
        }
    }

    /// False if it has to begin again.
    private func attempt() async throws -> Bool {
        let (head, pending) = try await listPending()
        if closure == nil { try await awaitLinkedSite(of: head) }
        if head.base != nil, pending.isEmpty, closure == nil { try await leaveBase(head) }
        // The writes to an eventual container do not ask a majority whether it is closed.
        if !loop.cluster.isEventual(head.policy) {
            if let other = head.closure, other != closure?.time {
                _ = try await BucketClosure(loop, table).awaitEnd()
                return false
            }
            try await close()
            let closed = try await clearPendingVersions()
            if Self.isShared(closed.snapshots, closed), let isRetired = try await retire() { return isRetired }
        }
        return try await delete(clearsUploads: true)
    }

    /// Fails if the container has an object, a version, a delete marker or a snapshot.
    private func listPending() async throws -> (head: TableHead, rows: [TableRow]) {
        let query = ListTable(table: table.address(0), limit: Self.page, marker: UploadName.end)
        let page = try await loop.listings.page(table, query)
        guard page.state.isLive, let head = page.state.head else { throw gone() }
        try permit.confirm(page.state)
        guard head.snapshots.visible.isEmpty else { throw Self.hasSnapshots }
        guard page.rows.allSatisfy(\.isPending) else { throw OperationError(.conflict) }
        return (head, page.rows)
    }

    /// The backlog ends with the bucket. If the linked site has not deleted the last versions, the bucket comes back.
    private func awaitLinkedSite(of head: TableHead) async throws {
        guard let destination = head.siteDestination, head.storedItem(S3Item.sitePeer) != nil,
            request.requester.signer?.siteBucket == nil
        else { return }
        let query = ListTable(table: table.address(0), limit: 1, prefix: BacklogEntry.prefix(of: destination))
        let deadline = loop.eventLoop.now + Self.siteTimeout
        while loop.eventLoop.now < deadline, try await !loop.replicas.page(table, query).rows.isEmpty {
            await loop.sleep(.milliseconds(100))
            try request.checkConnected()
        }
    }

    private func close() async throws {
        let began = loop.eventLoop.now
        do throws(OperationError) {
            defer { request.gateway.facts.remove(table.hash) }
            guard let time = try await BucketClosure(loop, table).close() else { throw gone() }
            closure = (time, began)
        } catch {
            // Deleting is how the owner makes room, and no write can succeed meanwhile.
            guard error.failure?.reason == .full else { throw error }
            return
        }
        await loop.waitForCaches()
    }

    /// Returns the head of the empty container.
    private func clearPendingVersions() async throws -> TableHead {
        while true {
            let (head, rows) = try await listPending()
            guard !rows.isEmpty else { return head }
            let bucket = ContainerFacts(of: table.hash, head: head)
            for row in rows {
                guard try await VersionedKey.settle(row, in: bucket, loop) else { throw OperationError(.conflict) }
            }
        }
    }

    // MARK: Forks

    /// An empty fork needs nothing of its base, also if it is not deleted after all.
    private func leaveBase(_ head: TableHead) async throws {
        guard head.snapshots.seesNothing else { return }
        if head.base?.parent != nil {
            // An inherited upload could still become an object whose parts are in the base.
            try await UploadRemains(permit) { true }.abortUploads(includesBase: true)
            guard try await listPending().rows.isEmpty else { return }
        }
        if head.base != .filled { try await BucketSnapshots(loop, table).detach(head) }
        request.gateway.facts.remove(table.hash)
        // For a parent, `detach` has waited.
        if head.base?.parent == nil { await loop.waitForCaches() }
        try await UploadRemains(permit) { true }.removeWhiteouts(of: head)
    }

    private static func isShared(_ catalog: SnapshotCatalog, _ head: TableHead) -> Bool {
        !catalog.snapshots.isEmpty || catalog.isUnreadable || head.base.map { $0 != .filled } ?? false
    }

    /// False if the closure has lapsed; `nil` if the container can be deleted at once after all.
    private func retire() async throws -> Bool? {
        var hasLapsed = false
        let catalog: SnapshotCatalog
        do throws(OperationError) {
            catalog = try await BucketSnapshots(loop, table).amend { catalog, head in
                guard catalog.visible.isEmpty else { throw Self.hasSnapshots }
                hasLapsed = isOverdue || head.closure != closure?.time
                var used = catalog
                used.snapshots.removeAll { $0.forks.isEmpty }
                guard !hasLapsed, Self.isShared(used, head) else { return }
                catalog.isRetired = true
                for index in catalog.snapshots.indices { catalog.snapshots[index].isReleased = true }
            }
        } catch {
            // It stays closed, because some replicas may have the change. The next write has that decided.
            if error.kind == .unavailable { closure = nil }
            throw error
        }
        guard catalog.isRetired else { return hasLapsed ? false : nil }
        if let closure = closure.take() { await BucketClosure(loop, table).reopen(closure.time) }
        let account = TableTarget(cluster: loop.cluster, account: table.account)
        try await loop.replicas.putRow(
            of: table.container, policy: 0, in: account, at: loop.timestamps.next(), deleted: true)
        return true
    }

    // MARK: Deleting

    private var isOverdue: Bool { closure.map { loop.eventLoop.now - $0.began > BucketClosure.validity } ?? false }

    /// False if the closure has lapsed.
    private func delete(clearsUploads: Bool) async throws -> Bool {
        var hasLapsed = false
        let isClosed = { [self] (head: TableHead) -> Bool in
            hasLapsed = isOverdue || closure.map { head.closure != $0.time } ?? false
            return !hasLapsed
        }
        let change: TableChange
        do { change = try await ContainerChanges(loop, table).remove(if: isClosed) } catch {
            // It stays closed, because some replicas may have the deletion. The next write undoes both.
            closure = nil
            throw error
        }
        guard !hasLapsed else { return false }
        switch change {
        case .stored: return true
        case .missing, .deleted: throw gone()
        case .notEmpty where clearsUploads:
            let progress = try await UploadRemains(permit) { [self] in !isOverdue }.remove()
            guard case .lapsed(let deletedAny) = progress else { return try await delete(clearsUploads: false) }
            if deletedAny { attempts = 0 }
            return false
        case .notEmpty, .policyConflict: throw OperationError(.conflict)
        }
    }

    /// There is nothing left to reopen.
    private func gone() -> OperationError {
        closure = nil
        return OperationError(.notFound)
    }
}
