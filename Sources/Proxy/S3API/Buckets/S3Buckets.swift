import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// Lists, describes and deletes buckets.
enum S3Buckets {
    private static let maxBuckets = 10_000
    private static let concurrentLookups = 16

    /// ListBuckets: those of the requester's account.
    static func list(_ request: ProxyRequest, _ permit: AccountPermit) async throws -> ProxyResponse {
        let parameters = request.s3.parameters
        let limit = try limit(in: parameters)
        let marker = try S3ListQuery.continuation(in: parameters)
        let prefix = Array(parameters.value(of: "prefix") ?? [])
        let region = Array(parameters.value(of: "bucket-region") ?? [])

        // Filtered before the page is cut, because the continuation token is a name.
        let rowLimit = permit.isFiltered ? maxBuckets : min(limit + 1, maxBuckets)
        let query = ListTable(table: permit.table.address(0), limit: rowLimit, marker: marker, prefix: prefix)
        var rows: [TableRow] = []
        try await permit.listUnqueued(query).forEach { if case .row(let row) = $0 { rows.append(row) } }
        if permit.isFiltered {
            var shown: [TableRow] = []
            for row in rows where shown.count <= limit && S3BucketName.isValid(row.name) {
                if try await permit.shows(row.name) { shown.append(row) }
            }
            guard !shown.isEmpty || !marker.isEmpty || !prefix.isEmpty else { throw S3Error(.accessDenied) }
            rows = shown
        }
        // S3 clients cannot address the other containers.
        var buckets = rows.prefix(limit).filter { S3BucketName.isValid($0.name) }
        if !region.isEmpty { buckets = try await select(buckets, in: region, permit) }

        var xml = XMLWriter("ListAllMyBucketsResult")
        xml.addOwner(permit.account)
        xml.add("Buckets") { xml in
            for row in buckets {
                let created = (try? ContainerRowValue(decoding: row.value))?.put ?? row.timestamp
                xml.add("Bucket") { xml in
                    xml.add("Name", row.name)
                    xml.add("CreationDate", permit.request.date(of: created).s3)
                    if !region.isEmpty { xml.add("BucketRegion", region) }
                }
            }
        }
        if !prefix.isEmpty { xml.add("Prefix", prefix) }
        if rows.count > limit { xml.add("ContinuationToken", ByteText.base64URL(rows[limit - 1].name)) }
        return request.response(xml: xml.finish())
    }

    private static func limit(in parameters: QueryParameters) throws(S3Error) -> Int {
        guard let given = parameters.value(of: "max-buckets") else { return maxBuckets }
        guard let number = given.decimal, 1...UInt64(maxBuckets) ~= number else {
            throw S3Error(.invalidArgument, "max-buckets is a number from 1 to \(maxBuckets)")
        }
        return Int(number)
    }

    /// Only a bucket itself knows its region, so a page may be short though it is not the last.
    private static func select(_ buckets: [TableRow], in region: [UInt8], _ permit: AccountPermit) async throws
        -> [TableRow]
    {
        let request = permit.request
        var selected: Set<[UInt8]> = []
        try await request.forEach(buckets.count, width: concurrentLookups) { index in
            try request.checkConnected()
            let name = buckets[index].name
            if try await request.gate.container(name, in: permit.account)?.head.region == region {
                selected.insert(name)
            }
        }
        return buckets.filter { selected.contains($0.name) }
    }

    /// HeadBucket.
    static func head(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let bucket = permit.facts else { throw OperationError(.notFound) }
        var headers = request.headers()
        headers.append("x-amz-bucket-region", bytes: bucket.head.region)
        headers.append("Content-Type", "application/xml")
        TigrisHeaders.describe(bucket, in: &headers, request)
        return ProxyResponse(.ok, headers)
    }

    /// GetBucketLocation, which is empty for the default region.
    static func getLocation(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let bucket = try await permit.readHead()
        var xml = XMLWriter("LocationConstraint")
        xml.add(text: bucket.item(S3Item.region) ?? [])
        return request.response(xml: xml.finish())
    }

    /// GetBucketAccelerateConfiguration. There is none, but clients that manage buckets ask for it.
    static func getAcceleration(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        var xml = XMLWriter("AccelerateConfiguration")
        return request.response(xml: xml.finish())
    }

    /// DeleteBucket.
    static func delete(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        do { try await permit.delete() } catch let error as OperationError where error.kind == .conflict {
            throw S3Error(.bucketNotEmpty, error.text.map { String(decoding: $0, as: UTF8.self) })
        }
        try await permit.index.release(permit.name, of: permit.account)
        return request.response(.noContent)
    }
}

extension TableHead {
    /// All buckets are in the same place. Each reports the region that its creator named.
    fileprivate var region: [UInt8] { item(S3Item.region) ?? Array("\(S3Item.defaultRegion)".utf8) }
}
