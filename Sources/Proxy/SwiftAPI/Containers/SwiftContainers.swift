import Access
import HTTPServer
import NIOCore
import Proxy
import Ring
import S3Protocol
import StorageWire

/// Requests for a container.
enum SwiftContainers {
    /// GET and HEAD.
    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let query = try ListingQuery(of: request, kind: .container)
        guard request.head.method != .head else {
            let state = try await permit.recount(permit.readState(acceptsMinority: true))
            guard state.isLive, let head = state.head else { throw OperationError(.notFound) }
            var described = headers(of: head, state, permit)
            if permit.isOwner, request.swift.parameters.value(of: "x-ringfort-access") != nil {
                described.append("X-Ringfort-Access", head.isPublic ? "public" as StaticString : "private")
                if ConversionProgress(of: head) != nil { described.append("X-Ringfort-Converting", "true") }
            }
            return query.responseToHead(described)
        }
        let conditions = query.conditions(given: request.swift.parameters)
        let page = try await permit.list(query.list(permit.table), conditions: conditions)
        let state = try await permit.recount(page.state)
        guard state.isLive, let head = state.head else { throw OperationError(.notFound) }
        var links: [[UInt8]: ObjectKind.Link] = [:]
        if head.isFork {
            let rows = try page.entries().compactMap { if case .row(let row) = $0 { row } else { nil } }
            links = try await permit.inheritedLinks(among: rows, of: head)
        }
        let body = try render(page, of: head, links: links, as: query.format, now: request.now)
        return query.response(headers(of: head, state, permit), body: body, isEmpty: page.count == 0)
    }

    /// PUT and POST.
    static func write(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let turn = try await permit.takeTurn()
        defer { withExtendedLifetime(turn) {} }
        let isPut = request.head.method == .put
        let rights = MetadataUpdate.Rights(of: request, isOwner: permit.isOwner)
        let update = try MetadataUpdate(container: request.head, rights: rights, constraints: request.constraints)
        if let destination = update.syncDestination {
            _ = try SyncDestination(destination, request.settings?.sync ?? .none)
        }
        let policy = try storagePolicy(named: isPut ? update.storagePolicy : nil, in: request.cluster)
        guard !permit.name.contains(UInt8(ascii: "/")) else { throw OperationError(.invalid) }

        let state = try await permit.readState()
        let head = state.isLive ? state.head : nil
        try refuseIfDenied(update, head, permit)
        try validate(update, against: head, permit)
        let metadata = try request.linkKeys.stored(update.stored, permit.table, replacing: head)
        var isNew = false
        if isPut {
            let dialect = head == nil ? permit.items(for: permit.standardDialect) : []
            // A converted container answers to the policy of its bodies, and keeps that of its records.
            let policy = policy == head?.bodyPolicy ? UpdateTable.anyPolicy : policy
            if let head, policy == head.policy {
                let name = request.cluster.policyName(head.bodyPolicy)
                throw OperationError(.conflict, "Container has storage policy '\(name)'")
            }
            isNew = try await permit.create(policy: policy, metadata: metadata + dialect, after: state)
        } else {
            try await permit.update(metadata, after: state)
        }
        // Until their caches expire, other proxies may take the container for unversioned, and would lose versions.
        if update.changesVersions, request.cluster.hasOtherProxies { await request.sleep(ContainerFactsCache.lifetime) }
        return MetadataUpdate.response(to: request, isNew: isNew)
    }

    /// Deletes a container that is empty.
    static func delete(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try await permit.delete()
        return ProxyResponse(.noContent, request.htmlHeaders())
    }

    // MARK: Reading

    /// The headers that describe a container. The response will also have its CORS headers.
    static func headers(of head: TableHead, _ state: TableState, _ permit: BucketPermit) -> ResponseHeaders {
        permit.useSettings(of: head)
        var headers = permit.request.headers(capacity: 768)
        headers.append("X-Container-Object-Count", state.count)
        headers.append("X-Container-Bytes-Used", state.bytes)
        headers.append("X-Timestamp", bytes: SwiftTimestamp.header(head.created.ticks))
        headers.append("X-Put-Timestamp", bytes: SwiftTimestamp.header(head.put.ticks))
        // The progress that background workers record does not count as a modification.
        let progress = [TableHead.syncPointName, S3Item.inventoryDays]
        let changes = head.metadata.lazy.filter { !progress.contains($0.name) }.map(\.timestamp)
        let modified = max(head.put, changes.max() ?? .never)
        headers.append("Last-Modified", bytes: SwiftTimestamp.containerModified(modified.ticks))
        headers.append("X-Storage-Policy", permit.request.cluster.policyName(head.bodyPolicy))
        headers.append("Accept-Ranges", "bytes")
        for item in permit.request.linkKeys.visibleItems(of: head)
        where permit.isOwner || !OwnerHeaders.contains(item.name) { headers.append(item) }
        return headers
    }

    private static func render(
        _ page: ListingPage, of head: TableHead, links: [[UInt8]: ObjectKind.Link], as format: ListingFormat,
        now: Timestamp
    ) throws -> ByteBuffer {
        var renderer = ListingRenderer(.container, named: head.container, format: format)
        var body = ByteBuffer()
        body.reserveCapacity(64 + page.count * 192)
        renderer.begin(into: &body)
        try page.forEach { entry in
            switch entry {
            case .subdirectory(let name): renderer.subdir(name, into: &body)
            case .row(let row):
                let value = try? ObjectRowValue(decoding: row.value)
                let type = StoredType(value?.contentType ?? [])
                renderer.object(
                    name: row.name, hash: type.pointer?.etag ?? ByteText.hex(value?.etag ?? []),
                    bytes: UInt64(clamping: type.size(of: row.bytes)), contentType: type.visible,
                    lastModified: ObjectDate(row.timestamp, now: now).ticks,
                    also: type.listed(row.name, in: head, meant: links[row.name]), into: &body)
            }
        }
        renderer.end(into: &body)
        return body
    }

    // MARK: Changing

    private static func storagePolicy(named name: [UInt8]?, in cluster: Cluster) throws(OperationError) -> UInt8 {
        guard let name else { return UpdateTable.anyPolicy }
        guard let policy = cluster.policy(named: name) else {
            throw OperationError(.invalid, text: Array("Invalid X-Storage-Policy '".utf8) + name + Array("'".utf8))
        }
        guard !policy.isDeprecated else {
            throw OperationError(.invalid, "Storage Policy '\(policy.name)' is deprecated")
        }
        return policy.index
    }

    /// - Parameter head: `nil` if the container does not exist.
    private static func validate(_ update: MetadataUpdate, against head: TableHead?, _ permit: BucketPermit) throws {
        let request = permit.request
        let stored = head.map(request.linkKeys.visibleItems) ?? []
        _ = try update.applied(to: stored, constraints: request.constraints)
        guard head != nil || request.head.method == .put else { throw OperationError(.notFound) }
        guard !update.mixesVersions(with: stored) else {
            throw OperationError(
                .invalid,
                "Cannot enable object versioning on a container that is already using the legacy versioned writes "
                    + "feature.")
        }
        try update.problemOfSync(with: stored).check()
        guard !permit.sharesRoom || head?.hasSharedRoom(for: update.stored) ?? true else {
            throw OperationError(.invalid, "Total metadata too large, with what is set through the S3 API")
        }
        guard !update.changesVersions || head?.lock == nil else {
            throw OperationError(.conflict, "The versions of this container are locked.")
        }
    }

    /// Applies `BlockPublicAcls` and the `Deny` statements of policies to each changed header.
    private static func refuseIfDenied(_ update: MetadataUpdate, _ head: TableHead?, _ permit: BucketPermit) throws {
        guard permit.swiftEnforcesPolicies else { return }
        for change in update.changes {
            let opensAccess = accessHeaders.contains { change.name.hasPrefixIgnoringCase($0) }
            let isWrite = change.name.equals("X-Container-Write")
            var conditions: [String: [UInt8]] = [:]
            if opensAccess, let acl = change.value, ContainerACL(stored: acl, for: isWrite ? .write : .read).isPublic {
                guard head?.publicAccess?.blocksACLs != true else {
                    throw OperationError(.forbidden, "Public ACLs are blocked by the BlockPublicAcls setting")
                }
                conditions["s3:x-amz-acl"] = Array((isWrite ? "public-read-write" : "public-read").utf8)
            }
            let action = opensAccess ? .putBucketACL : action(configuring: change.name)
            try permit.refuseIfDenied(action, head, conditions: conditions)
        }
    }

    /// The prefixes of the headers that count as `PutBucketAcl`.
    private static let accessHeaders: [StaticString] = [
        "X-Container-Read", "X-Container-Write", "X-Container-Meta-Temp-Url-Key",
    ]

    private static let configurationActions: [(headerPrefix: StaticString, action: AccessAction)] = [
        ("X-Container-Sync-", .putReplication), ("X-Versions-", .putBucketVersioning),
        ("X-History-", .putBucketVersioning), ("X-Container-Meta-Access-Control-", .putBucketCORS),
        ("X-Container-Meta-Web-", .putWebsite),
    ]

    /// The S3 action that configures the same thing as a header.
    private static func action(configuring header: [UInt8]) -> AccessAction {
        configurationActions.first { header.hasPrefixIgnoringCase($0.headerPrefix) }?.action ?? .putBucketTagging
    }
}
