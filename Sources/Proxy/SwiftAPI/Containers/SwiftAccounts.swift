import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// Requests for an account.
enum SwiftAccounts {
    /// GET and HEAD. To its owner, an account that was never written is an empty one.
    static func get(_ request: ProxyRequest, _ permit: AccountPermit) async throws -> ProxyResponse {
        let query = try ListingQuery(of: request, kind: .account)
        let page = request.head.method == .head ? nil : try await permit.list(query.list(permit.table))
        let state = if let page { page.state } else { try await permit.readState() }
        guard !state.isRefusedAccount(at: request.now) else { return recentlyDeleted(.gone, request) }
        let headers = headers(of: try await permit.recount(state), permit)
        guard let page else { return query.responseToHead(headers) }

        var renderer = ListingRenderer(.account, named: permit.account, format: query.format)
        var body = ByteBuffer()
        body.reserveCapacity(64 + page.count * 160)
        renderer.begin(into: &body)
        try page.forEach { entry in
            switch entry {
            case .subdirectory(let name): renderer.subdir(name, into: &body)
            case .row(let row):
                let put = (try? ContainerRowValue(decoding: row.value))?.put ?? row.timestamp
                renderer.container(
                    name: row.name, count: UInt64(clamping: row.count), bytes: UInt64(clamping: row.bytes),
                    lastModified: put.ticks, policy: Array(request.cluster.policyName(row.policy).utf8), into: &body)
            }
        }
        renderer.end(into: &body)
        return query.response(headers, body: body, isEmpty: page.count == 0)
    }

    /// PUT and POST change the metadata, and create the account if necessary.
    static func write(_ request: ProxyRequest, _ permit: AccountPermit) async throws -> ProxyResponse {
        let turn = try await permit.takeTurn()
        defer { withExtendedLifetime(turn) {} }
        let rights = MetadataUpdate.Rights(of: request, isOwner: permit.isOwner)
        let update = try MetadataUpdate(account: request.head, rights: rights, constraints: request.constraints)
        let refusal: HTTPStatus = request.head.method == .put ? .forbidden : .notFound

        let state = try await permit.readState()
        guard !state.isRefusedAccount(at: request.now) else { return recentlyDeleted(refusal, request) }
        try await permit.compactMetadata(state)
        _ = try update.applied(
            to: state.head.map(request.linkKeys.visibleItems) ?? [], constraints: request.constraints)
        guard state.head?.hasRoom(forCustom: update.stored) ?? true else {
            throw OperationError(.invalid, "Too many metadata items and quotas")
        }
        request.audit.note(changes: update.stored)
        let metadata = try request.linkKeys.stored(update.stored, permit.table, replacing: state.head)
        switch try await permit.update(metadata) {
        case .stored(_, let isNew): return MetadataUpdate.response(to: request, isNew: isNew)
        case .deleted: return recentlyDeleted(refusal, request)
        case .missing, .notEmpty, .policyConflict: throw OperationError(.notFound)
        }
    }

    /// Deletes the account with all its contents, which are inaccessible at once. The reaper removes them later.
    static func delete(_ request: ProxyRequest, _ permit: AccountPermit) async throws -> ProxyResponse {
        // As in OpenStack Swift: a DELETE with a query was meant to do something less drastic.
        guard SwiftPath.query(of: request.head.pathAndQuery).isEmpty else { throw OperationError(.invalid) }
        let state = try await permit.readState()
        guard !state.isRefusedAccount(at: request.now) else { return recentlyDeleted(.notFound, request) }
        guard state.isLive else { throw OperationError(.notFound) }
        // The reaper keeps locked versions, but in a deleted account nobody could read them or lift their holds.
        if let name = try await permit.firstBucketWithLock().map({ String(decoding: $0, as: UTF8.self) }) {
            throw OperationError(
                .conflict, "The container \(name) has object lock or a locked version. Delete it first.")
        }

        try await permit.delete()
        return ProxyResponse(.noContent, request.htmlHeaders())
    }

    private static func headers(of state: TableState, _ permit: AccountPermit) -> ResponseHeaders {
        let request = permit.request
        var headers = request.headers(capacity: 768)
        headers.append("X-Account-Container-Count", state.rows)
        headers.append("X-Account-Object-Count", state.count)
        headers.append("X-Account-Bytes-Used", state.bytes)
        let created = state.head?.created ?? request.timestamps.next()
        headers.append("X-Timestamp", bytes: SwiftTimestamp.header(created.ticks))
        headers.append("X-Put-Timestamp", bytes: SwiftTimestamp.header((state.head?.put ?? created).ticks))
        headers.append("Accept-Ranges", "bytes")
        // OpenStack Swift stores what the project's first token said. A project never changes its domain.
        if let domain = request.identity?.projectDomain, request.identity?.accountOfGroups == permit.account {
            headers.append(MetadataItem("X-Account-Project-Domain-Id", String(decoding: domain, as: UTF8.self)))
        }
        for sum in state.sums {
            let prefix = "X-Account-Storage-Policy-" + request.cluster.policyName(sum.policy) + "-"
            headers.append(MetadataItem(prefix + "Container-Count", "\(sum.rows)"))
            headers.append(MetadataItem(prefix + "Object-Count", "\(sum.count)"))
            headers.append(MetadataItem(prefix + "Bytes-Used", "\(sum.bytes)"))
        }
        let items = state.head.map { request.linkKeys.visibleItems(of: $0) } ?? []
        for item in items where permit.isOwner || !OwnerHeaders.contains(item.name) {
            headers.append(item)
        }
        return headers
    }

    /// For a deleted account that cannot be created again yet. The status depends on the method, as in OpenStack Swift.
    private static func recentlyDeleted(_ status: HTTPStatus, _ request: ProxyRequest) -> ProxyResponse {
        var headers = request.headers()
        headers.append("Content-Type", "text/plain; charset=UTF-8")
        headers.append("X-Account-Status", "Deleted")
        return ProxyResponse(status, headers, body: ByteBuffer(string: "Recently deleted"))
    }
}
