import Access
import HTTPServer
import NIOCore
import Ring
import StorageWire

/// GET and HEAD of a container.
final class ContainerRead: GatewayRequest {
    override var mayGoOnUncertain: Bool { true }

    override func run() { readContainer() }
}

extension GatewayRequest {
    /// Answers with the listing of a container, or with what is known of it.
    func readContainer() {
        guard let account, let container else { return fail(OperationError(.notFound)) }
        let target = TableTarget(cluster: loop.cluster, account: account, container: container)
        do throws(OperationError) {
            let query = try ListingQuery(
                try parameters(), accept: head.value(of: "accept"), kind: .container, constraints: gateway.constraints)
            if head.method == .head { return readState(target, query) }
            TableListing.runForClient(
                loop, target, query.list(target), acceptsMinority: loop.cluster.acceptsMinority,
                reserve: exchange.reserveDocument
            ) { [self] outcome in
                switch outcome {
                case .unavailable(let failure): fail(failure)
                case .page(let state, let count, let entries):
                    recount(target, state) { [self] in list($0, count, entries, query) }
                }
            }
        } catch {
            fail(error)
        }
    }

    private func readState(_ target: TableTarget, _ query: ListingQuery) {
        TableRead.run(loop, target, acceptsMinority: loop.cluster.acceptsMinority) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): fail(failure)
            case .state(let state):
                recount(target, state) { [self] state in
                    guard isCertain(of: state.head) else { return fail(Self.uncertainAccount) }
                    guard state.isLive, let table = state.head else { return fail(OperationError(.notFound)) }
                    if let denial = denial(ofListing: "ListBucket", table, nil) { return fail(denial) }
                    var headers = headers(of: table, state)
                    headers.append("Content-Type", query.format.contentType)
                    respond(.noContent, headers)
                }
            }
        }
    }

    private func list(_ state: TableState, _ count: Int, _ entries: ByteBuffer, _ query: ListingQuery) {
        guard isCertain(of: state.head) else { return fail(Self.uncertainAccount) }
        guard state.isLive, let table = state.head else { return fail(OperationError(.notFound)) }
        if let denial = denial(ofListing: "ListBucket", table, query) { return fail(denial) }
        var renderer = ListingRenderer(.container, named: table.container, format: query.format)
        var body = ByteBuffer()
        body.reserveCapacity(64 + count * 192)
        renderer.begin(into: &body)
        let readable = ListingEntry.forEach(in: entries) { entry in
            switch entry {
            case .subdirectory(let name): renderer.subdir(name, into: &body)
            case .row(let row):
                let value = try? ObjectRowValue(decoding: row.value)
                let type = StoredType(value?.contentType ?? [])
                renderer.object(
                    name: row.name, hash: type.version?.etag ?? ByteText.hex(value?.etag ?? []),
                    bytes: UInt64(clamping: type.size(of: row.bytes)), contentType: type.visible,
                    lastModified: row.timestamp.ticks, also: type.listed(row.name, in: table), into: &body)
            }
        }
        guard readable else { return fail(StorageFailure(.corrupt, "a listing can't be read")) }
        renderer.end(into: &body)
        var headers = headers(of: table, state)
        headers.append("Content-Type", query.format.contentType)
        if query.variesWithAccept { headers.append("Vary", "Accept") }
        let status = ListingRenderer.status(format: query.format, isEmpty: count == 0)
        respond(HTTPStatus(rawValue: UInt16(status)), headers, body: status == 204 ? nil : body)
    }

    func headers(of table: TableHead, _ state: TableState) -> ResponseHeaders {
        facts = ContainerFacts(
            of: loop.cluster.hasher.hash(account: table.account, container: table.container), head: table)
        var headers = headers(capacity: 768)
        headers.append("X-Container-Object-Count", state.count)
        headers.append("X-Container-Bytes-Used", state.bytes)
        headers.append("X-Timestamp", bytes: SwiftTimestamp.header(table.created.ticks))
        headers.append("X-Put-Timestamp", bytes: SwiftTimestamp.header(table.put.ticks))
        // What workers note is no change.
        let notes = [TableHead.syncPointName, S3Item.inventoryDays]
        let changes = table.metadata.lazy.filter { !notes.contains($0.name) }.map(\.timestamp)
        let changed = max(table.put, changes.max() ?? .never)
        headers.append("Last-Modified", bytes: SwiftTimestamp.lastModified(changed.ticks))
        headers.append("X-Storage-Policy", loop.cluster.policyName(table.policy))
        headers.append("Accept-Ranges", "bytes")
        for item in table.items where isOwner || !OwnerHeaders.contains(item.name) { headers.append(item) }
        return headers
    }
}

extension StoredType {
    /// What a listing tells of large objects, symbolic links and objects with versions.
    func listed(_ name: [UInt8], in container: TableHead) -> [ListingRenderer.Field] {
        guard whole != nil || link != nil || version != nil else { return [] }
        var fields: [ListingRenderer.Field] = []
        if let etag = whole?.etag ?? link?.largeETag ?? version?.largeETag {
            fields.append(.text("slo_etag", Preconditions.quoted(etag)))
        }
        if let id = version.flatMap({ VersionID(parsing: $0.id) }) {
            let path = id.location(account: container.account, container: container.container, object: name)
            fields.append(.text("symlink_path", path))
            fields.append(.flag("version_symlink", true))
        }
        if let link {
            fields.append(.text("symlink_path", link.location(from: container.account)))
            if let etag = link.etag { fields.append(.text("symlink_etag", etag)) }
            if let size = link.size { fields.append(.number("symlink_bytes", size)) }
        }
        return fields
    }
}

/// PUT and POST of a container.
final class ContainerWrite: GatewayRequest {
    /// Some proxies may still believe that the container keeps no versions, and would lose some.
    private var hasToBeKnown = false
    private var turn: MetadataTurns.Turn?

    override func run() {
        guard let account, let container else { return fail(OperationError(.notFound)) }
        let target = TableTarget(cluster: loop.cluster, account: account, container: container)
        takeTurn(target.hash) { [self] turn in
            self.turn = turn
            change(target)
        }
    }

    private func change(_ target: TableTarget) {
        do throws(OperationError) {
            let rights = MetadataUpdate.Rights(
                isOwner: isOwner, isResellerAdmin: identity?.isResellerAdmin ?? false)
            let update = try MetadataUpdate(container: head, rights: rights, constraints: gateway.constraints)
            if let destination = update.syncDestination {
                _ = try SyncDestination(destination, loop.settings?.sync ?? .none)
            }
            var policy = UpdateTable.anyPolicy
            if let name = update.storagePolicy, head.method == .put {
                guard let named = loop.cluster.policy(named: name) else {
                    throw OperationError(
                        .invalid, text: Array("Invalid X-Storage-Policy '".utf8) + name + Array("'".utf8))
                }
                guard !named.isDeprecated else {
                    throw OperationError(.invalid, "Storage Policy '\(named.name)' is deprecated")
                }
                policy = named.index
            }
            guard !target.container.contains(UInt8(ascii: "/")) else { throw OperationError(.invalid) }
            TableRead.run(loop, target) { [self] outcome in
                switch outcome {
                case .unavailable(let failure): fail(failure)
                case .state(let state): apply(update, policy, to: target, state)
                }
            }
        } catch {
            fail(error)
        }
    }

    private func apply(_ update: MetadataUpdate, _ policy: UInt8, to target: TableTarget, _ state: TableState) {
        do throws(OperationError) {
            if let denial = denial(of: update, target.container, state.isLive ? state.head : nil) { throw denial }
            let stored = state.isLive ? state.head?.items ?? [] : []
            _ = try update.applied(to: stored, constraints: gateway.constraints)
            if head.method == .post, !state.isLive { throw OperationError(.notFound) }
            guard !update.mixesVersions(with: stored) else {
                throw OperationError(
                    .invalid,
                    "Cannot enable object versioning on a container that is already using the legacy versioned writes "
                        + "feature.")
            }
            if let problem = update.problemOfSync(with: stored) { throw problem }
            guard !state.isLive || state.head?.hasRoom(for: update.stored) ?? true else {
                throw OperationError(.invalid, "Total metadata too large, with what is set through the S3 API")
            }
            guard !update.changesVersions || !state.isLive || state.head?.lock == nil else {
                throw OperationError(.conflict, "The versions of this container are locked.")
            }
            hasToBeKnown = update.changesVersions && loop.cluster.hasOtherProxies
            guard head.method == .put else { return change(update, target, state) }
            makeContainer(target, policy: policy, metadata: update.stored, state: state) { [self] in
                end($0) { $0 ? .created : .accepted }
            }
        } catch {
            fail(error)
        }
    }

    private func change(_ update: MetadataUpdate, _ target: TableTarget, _ state: TableState) {
        ContainerChanges.post(loop, target, metadata: update.stored, state: state) { [self] in
            end(changed($0, target)) { _ in .noContent }
        }
    }

    private func end(_ result: Result<Bool, OperationError>, _ status: (_ created: Bool) -> HTTPStatus) {
        switch result {
        case .failure(let error): fail(error)
        case .success(let created):
            let status = status(created)
            guard hasToBeKnown else { return done(status) }
            // By then every proxy looks anew.
            loop.eventLoop.assumeIsolated().scheduleTask(in: ContainerFactsCache.lifetime) { [self] in done(status) }
        }
    }

    private func done(_ status: HTTPStatus) {
        // The next change need not wait for this one's audit record.
        turn = nil
        var headers = headers()
        headers.append("Content-Type", "text/html; charset=UTF-8")
        let text = status == .accepted ? SwiftErrorBody.html(202) : []
        respond(status, headers, body: status == .noContent ? nil : ByteBuffer(bytes: text))
    }
}

/// DELETE of a container that is empty.
final class ContainerDelete: GatewayRequest {
    override func run() {
        guard let account, let container else { return fail(OperationError(.notFound)) }
        let target = TableTarget(cluster: loop.cluster, account: account, container: container)
        let refusal = { [self] (table: TableHead) in denial(of: "DeleteBucket", onContainer: container, table) }
        ContainerDeletion.run(self, target, unless: refusal) { [self] result in
            switch result {
            case .failure(let error): fail(error)
            case .success:
                var headers = headers()
                headers.append("Content-Type", "text/html; charset=UTF-8")
                respond(.noContent, headers)
            }
        }
    }
}
