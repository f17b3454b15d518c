import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

extension S3Listings {
    /// ListObjectVersions.
    static func listVersions(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let parameters = request.s3.parameters
        let query = try S3ListQuery(parameters)
        var marker = try await versionMarker(in: parameters, query, permit)
        var writer = VersionWriter(permit, query.encoding)
        // The page begins among a key's versions, so that key's version `null` may have been on an earlier one.
        if let key = marker?.interrupted {
            let isValid = key.count <= request.constraints.maxObjectNameLength && !key.contains(0)
            let null = isValid ? try await permit.nullVersion(of: key) : .unversioned
            writer.null = (key, null)
            if case .unversioned? = marker, case .version(let id) = null { marker = .version(key, id) }
        }

        let items = try await readVersions(query, after: marker, permit)
        if S3ListedDetails.areWanted(by: request) {
            var rows: [(name: [UInt8], version: VersionChoice?)] = []
            for case .version(let row, let id, _) in items.prefix(query.limit) where !row.isDeleteMarker {
                rows.append((row.name, id.map { VersionChoice.version($0) } ?? .unversioned))
            }
            try await writer.details.read(rows, permit)
        }

        let isTruncated = items.count > query.limit && query.limit > 0
        var xml = XMLWriter("ListVersionsResult", capacity: 1024 + items.count * 400)
        xml.add("Name", request.s3.address.bucket ?? permit.name)
        xml.add("Prefix", query.encoding(query.prefix))
        xml.add("KeyMarker", query.encoding(parameters.value(of: "key-marker") ?? []))
        xml.add("VersionIdMarker", parameters.value(of: "version-id-marker") ?? [])
        xml.add("MaxKeys", query.limit)
        if !query.delimiter.isEmpty { xml.add("Delimiter", query.encoding(query.delimiter)) }
        query.encoding.add(to: &xml)
        xml.add("IsTruncated", isTruncated)
        for item in items.prefix(query.limit) { writer.add(item, to: &xml) }
        if isTruncated { writer.addNextMarkers(after: items[query.limit - 1], to: &xml) }
        return request.response(xml: xml.finish())
    }

    private static func versionMarker(in parameters: QueryParameters, _ query: S3ListQuery, _ permit: BucketPermit)
        async throws -> VersionListing.Marker?
    {
        let key = Array(parameters.value(of: "key-marker") ?? [])
        guard let text = parameters.value(of: "version-id-marker"), !text.isEmpty else {
            return key.isEmpty ? nil : .name(query.start(after: key))
        }
        guard !key.isEmpty else {
            throw S3Error(.invalidArgument, "A version-id marker cannot be specified without a key marker.")
        }
        guard let bucket = permit.facts else { throw OperationError(.notFound) }
        // After an unknown UUID the listing goes on with the key's newest version, as at MinIO.
        switch try await RequestedVersion(parsing: text)?.resolved(for: key, in: bucket, permit.request) {
        case .unversioned?: return .unversioned(key)
        case .version(let id)?: return .version(key, id)
        case nil: throw S3Error(.invalidArgument, "Invalid version id specified")
        }
    }

    /// Returns one item more than the limit, if there are as many.
    private static func readVersions(_ query: S3ListQuery, after marker: VersionListing.Marker?, _ permit: BucketPermit)
        async throws -> [VersionListing.Item]
    {
        let limit = query.limit + 1
        let wanted = ListTable(
            table: permit.table.address(0), limit: limit, prefix: query.prefix, delimiter: query.delimiter
        ).withoutVersions
        let queries = VersionListing.queries(wanted, limit: limit, after: marker)
        let entries = try await permit.list(queries.names).entries()
        let names = VersionListing.Page(names: entries, isPartial: entries.count > limit)
        let versions = try await VersionListing.readVersions(queries.versions, beside: names) {
            try await permit.list($0).entries()
        }
        return VersionListing(names: names, versions: versions, limit: limit, isReversed: false, marker: marker).items
    }
}

/// Writes the items of a listing of versions, in their order.
private struct VersionWriter {
    /// The last key that is known to have a version `null`, and which version that is.
    var null: (key: [UInt8], version: VersionChoice)?
    var details = S3ListedDetails()
    private let owner: [UInt8]
    private let encoding: S3NameEncoding
    private var objects: S3ListedObjects

    init(_ permit: BucketPermit, _ encoding: S3NameEncoding) {
        owner = permit.account
        self.encoding = encoding
        objects = S3ListedObjects(permit.request)
    }

    mutating func add(_ item: VersionListing.Item, to xml: inout XMLWriter) {
        switch item {
        case .subdirectory(let name): xml.add("CommonPrefixes") { $0.add("Prefix", encoding(name)) }
        case .version(let row, let id, let isLatest):
            let key = VersionName.decode(row.name)?.object ?? row.name
            let isDeleteMarker = row.isDeleteMarker
            xml.add(isDeleteMarker ? "DeleteMarker" : "Version") { xml in
                xml.add("Key", encoding(key))
                xml.add("VersionId", name(of: id, key))
                xml.add("IsLatest", isLatest)
                if isDeleteMarker {
                    xml.add("LastModified", ObjectDate(id?.timestamp ?? row.timestamp, now: objects.now).s3)
                } else {
                    objects.add(row, to: &xml)
                    details.add(row, to: &xml)
                }
                xml.addOwner(owner)
            }
        }
    }

    func addNextMarkers(after last: VersionListing.Item, to xml: inout XMLWriter) {
        switch last {
        case .subdirectory(let name): xml.add("NextKeyMarker", encoding(name))
        case .version(let row, let id, _):
            xml.add("NextKeyMarker", encoding(VersionName.decode(row.name)?.object ?? row.name))
            xml.add("NextVersionIdMarker", id?.text ?? Array("null".utf8))
        }
    }

    /// Only a key's newest `NullVersion` is called `null`; older ones go by their ids.
    private mutating func name(of id: VersionID?, _ key: [UInt8]) -> [UInt8] {
        if let id, !id.isNull { return id.text }
        let version = id.map { VersionChoice.version($0) } ?? .unversioned
        if null?.key != key { null = (key, version) }
        return null?.version == version ? VersionChoice.unversioned.text : version.text
    }
}
