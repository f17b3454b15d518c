import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire

extension SwiftVersions {
    /// GET of a container with `versions`: all versions of its objects, in JSON.
    static func list(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let (query, marker) = try parseListing(request)
        let conditions = query.conditions(given: request.swift.parameters)
        let limit = min(query.limit, ListTable.maximumLimit - 1)
        let queries = VersionListing.queries(query.list(permit.table), limit: limit, after: marker)

        let page = try await permit.list(queries.names, conditions: conditions)
        guard let head = page.state.head else { throw OperationError(.notFound) }
        let entries = try page.entries()
        let names = VersionListing.Page(names: entries, isPartial: entries.count > limit)
        let versions = try await VersionListing.readVersions(queries.versions, beside: names) {
            try await permit.list($0, conditions: conditions).entries()
        }
        let listing = VersionListing(
            names: names, versions: versions, limit: limit, isReversed: query.isReversed, marker: marker)

        var headers = SwiftContainers.headers(of: head, page.state, permit)
        headers.append("Content-Type", ListingFormat.json.contentType)
        var links: [[UInt8]: ObjectKind.Link] = [:]
        if head.isFork {
            let rows = listing.items.compactMap { if case .version(let row, _, _) = $0 { row } else { nil } }
            links = try await permit.inheritedLinks(among: rows, of: head)
        }
        return ProxyResponse(.ok, headers, body: render(listing.items, of: head, links: links, now: permit.request.now))
    }

    private static func parseListing(_ request: ProxyRequest) throws -> (ListingQuery, VersionListing.Marker?) {
        let parameters = request.swift.parameters
        let isJSON =
            parameters.value(of: "format").map { $0.equalsIgnoringCase("json") || $0.isEmpty }
            ?? AcceptHeader.takesJSON(request.head.value(of: "accept"))
        guard isJSON else { throw OperationError(.notAcceptable) }
        let query = try ListingQuery(parameters, accept: nil, kind: .container, constraints: request.constraints)
        let marker = try marker(of: query, version: parameters.value(of: "version_marker"))
        // The stored names of versions end with a zero byte and digits.
        guard !query.delimiter.contains(where: { $0 == 0 || ASCII.isDigit($0) }) else {
            throw OperationError(.invalid, "invalid delimiter param")
        }
        return (query, marker)
    }

    private static func marker(of query: ListingQuery, version: ArraySlice<UInt8>?) throws -> VersionListing.Marker? {
        guard let version else { return query.marker.isEmpty ? nil : .name(query.marker) }
        guard !query.marker.isEmpty else { throw OperationError(.invalid, "version_marker param requires marker") }
        // In a reversed listing, `null` is the last entry of its name.
        if version.equals("null") { return query.isReversed ? .name(query.marker) : .unversioned(query.marker) }
        guard let id = VersionID(parsing: version) else {
            throw OperationError(.invalid, "invalid version_marker param")
        }
        return .version(query.marker, id)
    }

    private static func render(
        _ items: [VersionListing.Item], of head: TableHead, links: [[UInt8]: ObjectKind.Link], now: Timestamp
    ) -> ByteBuffer {
        var renderer = ListingRenderer(.container, named: head.container, format: .json)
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
                    bytes: UInt64(clamping: type.manifest?.size ?? row.bytes), contentType: type.visible,
                    lastModified: ObjectDate(row.timestamp, now: now).ticks,
                    also: fields + type.listed(name, in: head, meant: links[row.name]), into: &body)
            }
        }
        renderer.end(into: &body)
        return body
    }
}
