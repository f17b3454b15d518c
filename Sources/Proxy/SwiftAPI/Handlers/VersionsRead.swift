import Access
import HTTPServer
import NIOCore
import StorageWire

/// GET of a container with `versions`: all versions of its objects, in JSON.
final class VersionsRead: GatewayRequest {
    override var mayGoOnUncertain: Bool { true }

    override func run() {
        guard let account, let container else { return fail(OperationError(.notFound)) }
        do throws(OperationError) {
            let parameters = try parameters()
            let isJSON =
                parameters.value(of: "format").map { $0.equalsIgnoringCase("json") || $0.isEmpty }
                ?? AcceptHeader.takesJSON(head.value(of: "accept"))
            guard isJSON else { throw OperationError(.notAcceptable) }
            let query = try ListingQuery(parameters, accept: nil, kind: .container, constraints: gateway.constraints)
            let marker = try marker(query, parameters.value(of: "version_marker"))
            // The names of versions end with a zero byte and digits.
            guard !query.delimiter.contains(where: { $0 == 0 || ASCII.isDigit($0) }) else {
                throw OperationError(.invalid, "invalid delimiter param")
            }
            list(TableTarget(cluster: loop.cluster, account: account, container: container), query, marker)
        } catch {
            fail(error)
        }
    }

    private func marker(
        _ query: ListingQuery, _ version: ArraySlice<UInt8>?
    ) throws(OperationError) -> VersionListing.Marker? {
        guard let version else { return query.marker.isEmpty ? nil : .name(query.marker) }
        guard !query.marker.isEmpty else { throw OperationError(.invalid, "version_marker param requires marker") }
        if version.equals("null") {
            // Nothing of the name is left behind that in a reversed listing.
            return query.isReversed ? .name(query.marker) : .unversioned(query.marker)
        }
        guard let id = VersionID(parsing: version) else {
            throw OperationError(.invalid, "invalid version_marker param")
        }
        return .version(query.marker, id)
    }

    private func list(_ table: TableTarget, _ query: ListingQuery, _ marker: VersionListing.Marker?) {
        let limit = min(query.limit, ListTable.maximumLimit - 1)
        let (names, versions) = VersionListing.questions(query.list(table), limit: limit, after: marker)
        read(table, names) { [self] state, entries in
            if let denial = state.head.flatMap({ denial(ofListing: "ListBucketVersions", $0, query) }) {
                return fail(denial)
            }
            let names = VersionListing.Page(names: entries, isPartial: entries.count > limit)
            VersionListing.readVersions(versions, beside: names) { [self] query, then in
                read(table, query) { then($1) }
            } then: { [self] versions in
                let listing = VersionListing(
                    names: names, versions: versions, limit: limit, isReversed: query.isReversed, marker: marker)
                answer(state, listing.items)
            }
        }
    }

    private func answer(_ state: TableState, _ items: [VersionListing.Item]) {
        guard let table = state.head else { return fail(OperationError(.notFound)) }
        var renderer = ListingRenderer(.container, named: table.container, format: .json)
        var body = ByteBuffer()
        body.reserveCapacity(64 + items.count * 256)
        renderer.begin(into: &body)
        for item in items {
            switch item {
            case .subdirectory(let name): renderer.subdir(name, into: &body)
            case .version(let row, let id, let isLatest):
                let value = try? ObjectRowValue(decoding: row.value)
                let type = StoredType(value?.contentType ?? [])
                let name = VersionName.decode(row.name)?.object ?? row.name
                let fields: [ListingRenderer.Field] = [
                    .text("version_id", id?.text ?? Array("null".utf8)), .flag("is_latest", isLatest),
                ]
                renderer.object(
                    name: name, hash: ByteText.hex(value?.etag ?? []),
                    bytes: UInt64(clamping: type.whole?.size ?? row.bytes), contentType: type.visible,
                    lastModified: row.timestamp.ticks, also: fields + type.listed(name, in: table), into: &body)
            }
        }
        renderer.end(into: &body)
        var headers = headers(of: table, state)
        headers.append("Content-Type", ListingFormat.json.contentType)
        respond(.ok, headers, body: body)
    }
}
