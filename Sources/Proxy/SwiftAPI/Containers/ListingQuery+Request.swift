import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// What the listings of accounts and containers have in common.
extension ListingQuery {
    init(of request: ProxyRequest, kind: Kind) throws(OperationError) {
        let accept = request.head.value(of: "accept")
        try self.init(request.swift.parameters, accept: accept, kind: kind, constraints: request.constraints)
    }

    /// The request to the replicas of a table.
    func list(_ table: TableTarget) -> ListTable {
        var list = ListTable(
            table: table.address(table.primaries.first ?? 0), limit: limit, marker: marker, endMarker: endMarker,
            prefix: prefix, delimiter: delimiter, reverse: isReversed)
        if let path {
            // The legacy style: what is directly below `path`, without the subdirectories.
            list.prefix = path.isEmpty || path.last == UInt8(ascii: "/") ? path : path + [UInt8(ascii: "/")]
            list.delimiter = [UInt8(ascii: "/")]
            list.omitsSubdirectories = true
        }
        return table.kind == .container ? list.withoutVersions : list
    }

    /// The values of the condition keys in policies. A key has one only if the request has its parameter.
    func conditions(given parameters: QueryParameters) -> [String: [UInt8]] {
        var values: [String: [UInt8]] = [:]
        if path != nil || parameters.contains("prefix") { values["s3:prefix"] = effectivePrefix }
        if path != nil || parameters.contains("delimiter") { values["s3:delimiter"] = effectiveDelimiter }
        if parameters.contains("limit") { values["s3:max-keys"] = Array("\(limit)".utf8) }
        return values
    }

    func responseToHead(_ headers: consuming ResponseHeaders) -> ProxyResponse {
        headers.append("Content-Type", format.contentType)
        return ProxyResponse(.noContent, headers)
    }

    func response(_ headers: consuming ResponseHeaders, body: ByteBuffer, isEmpty: Bool) -> ProxyResponse {
        headers.append("Content-Type", format.contentType)
        if variesWithAccept { headers.append("Vary", "Accept") }
        let status = ListingRenderer.status(format: format, isEmpty: isEmpty)
        return ProxyResponse(HTTPStatus(rawValue: UInt16(status)), headers, body: status == 204 ? nil : body)
    }
}

extension StoredType {
    /// The further fields that a listing has for large objects, symlinks and objects with versions.
    ///
    /// - Parameter meant: see `BucketPermit.inheritedLinks`.
    func listed(_ name: [UInt8], in container: TableHead, meant: ObjectKind.Link?) -> [ListingRenderer.Field] {
        guard manifest != nil || link != nil || pointer != nil else { return [] }
        var fields: [ListingRenderer.Field] = []
        if let etag = manifest?.etag ?? link?.largeETag ?? pointer?.largeETag {
            fields.append(.text("slo_etag", Preconditions.quoted(etag)))
        }
        if let id = pointer.flatMap({ VersionID(parsing: $0.id) }) {
            let path = id.location(account: container.account, container: container.container, object: name)
            fields.append(.text("symlink_path", path))
            fields.append(.flag("version_symlink", true))
        }
        if let link {
            fields.append(.text("symlink_path", (meant ?? link).location(from: container.account)))
            if let etag = link.etag { fields.append(.text("symlink_etag", etag)) }
            if let size = link.size { fields.append(.number("symlink_bytes", size)) }
        }
        return fields
    }
}
