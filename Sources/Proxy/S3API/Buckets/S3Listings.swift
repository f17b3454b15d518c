import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// Lists a bucket's objects and their versions.
enum S3Listings {
    /// ListObjects and ListObjectsV2.
    static func listObjects(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let parameters = request.s3.parameters
        let query = try S3ListQuery(parameters)
        let isV2 = parameters.value(of: "list-type")?.equals("2") ?? false
        var marker = isV2 ? try S3ListQuery.continuation(in: parameters) : []
        if marker.isEmpty { marker = Array(parameters.value(of: isV2 ? "start-after" : "marker") ?? []) }
        let showsOwner = !isV2 || parameters.value(of: "fetch-owner")?.equals("true") ?? false

        // `max-keys` keeps the page small.
        let page = try await permit.listUnqueued(query.table(permit.table, after: marker))
        var details = S3ListedDetails()
        if S3ListedDetails.areWanted(by: request) {
            var rows: [(name: [UInt8], version: VersionChoice?)] = []
            for case .row(let row) in try page.entries().prefix(query.limit) { rows.append((row.name, nil)) }
            try await details.read(rows, permit)
        }

        let encoding = query.encoding
        var xml = XMLWriter("ListBucketResult", capacity: 1024 + page.encodedEntries.readableBytes * 4)
        xml.add("Name", request.s3.address.bucket ?? permit.name)
        xml.add("Prefix", encoding(query.prefix))
        xml.add("MaxKeys", query.limit)
        if !query.delimiter.isEmpty { xml.add("Delimiter", encoding(query.delimiter)) }
        encoding.add(to: &xml)
        let (count, last) = try addEntries(of: page, to: &xml, query, permit, details, showsOwner: showsOwner)
        let isTruncated = count > query.limit && query.limit > 0
        xml.add("IsTruncated", isTruncated)
        if isV2 {
            xml.add("KeyCount", min(count, query.limit))
            if let token = parameters.value(of: "continuation-token") { xml.add("ContinuationToken", token) }
            if let start = parameters.value(of: "start-after") { xml.add("StartAfter", encoding(start)) }
            if isTruncated { xml.add("NextContinuationToken", ByteText.base64URL(last)) }
        } else {
            xml.add("Marker", encoding(marker))
            let namesNext = !query.delimiter.isEmpty || request.bucket?.dialect.isMinIO == true
            if isTruncated, namesNext { xml.add("NextMarker", encoding(last)) }
        }
        return request.response(xml: xml.finish())
    }

    /// Writes entries up to the limit. Returns how many the page has, and the last name that was written.
    private static func addEntries(
        of page: ListingPage, to xml: inout XMLWriter, _ query: S3ListQuery, _ permit: BucketPermit,
        _ details: S3ListedDetails, showsOwner: Bool
    ) throws -> (count: Int, last: [UInt8]) {
        var count = 0
        var last: [UInt8] = []
        var prefixes: [[UInt8]] = []
        var objects = S3ListedObjects(permit.request)
        try page.forEach { entry in
            count += 1
            guard count <= query.limit else { return }
            switch entry {
            case .subdirectory(let name):
                last = name
                prefixes.append(name)
            case .row(let row):
                last = row.name
                xml.add("Contents") { xml in
                    xml.add("Key", query.encoding(row.name))
                    objects.add(row, to: &xml)
                    details.add(row, to: &xml)
                    if showsOwner { xml.addOwner(permit.account) }
                }
            }
        }
        for prefix in prefixes { xml.add("CommonPrefixes") { $0.add("Prefix", query.encoding(prefix)) } }
        return (count, last)
    }
}
