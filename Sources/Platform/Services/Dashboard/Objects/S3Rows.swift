import HTTPClient
import JSON
import PlatformKit
import S3Protocol

/// The S3 API's listings as the rows that the pages show, for a session that cannot use the Swift API.
struct S3Rows {
    let api: APIClient

    /// By which the Swift API's listings tell a delete marker.
    private static let markerType = "application/x-deleted;swift_versions_deleted=1"
    private static let maxNamedBuckets = 50

    /// Answers a panel's `GET rows:buckets` or `GET rows:versions?bucket=NAME&prefix=TEXT`; `nil` for another path.
    func rows(for path: String) throws -> [JSONValue]? {
        let name = path.prefix { $0 != "?" }
        let query = Fields(Array(path.utf8.dropFirst(name.utf8.count + 1)))
        switch name {
        case "rows:buckets":
            let rest = try buckets().filter { $0["name"]?.plain ?? "" > query["marker"] ?? "" }
            return Array(rest.prefix(Int(query["limit"] ?? "") ?? .max))
        case "rows:versions":
            return try page(of: query["bucket"] ?? "", "versions", prefix: query["prefix"] ?? "").rows.map(Self.row)
        default: return nil
        }
    }

    /// Up to `limit` objects after `marker`. Unless it `isFlat`, a folder is one row with only a `subdir`.
    func objects(in bucket: String, prefix: String, isFlat: Bool, limit: Int, after marker: String?) throws
        -> [JSONValue]
    {
        var position: [S3Parameter]? = marker.map { [("start-after", Array($0.utf8))] } ?? []
        var found: [(name: [UInt8], row: JSONValue)] = []
        while let current = position, found.count < limit {
            // One more, because the folder that is the marker can be listed again.
            let size = min(limit - found.count + 1, 1000)
            let options = ["list-type=2&max-keys=\(size)", isFlat ? "" : "delimiter=%2F", S3Escaping.query(current)]
            let page = try page(of: bucket, options.filter { !$0.isEmpty }.joined(separator: "&"), prefix: prefix)
            found += page.rows.map { ($0.key, Self.row($0)) }
            for folder in page.commonPrefixes where !folder.elementsEqual((marker ?? "").utf8) {
                found.append((folder, ["subdir": .string(String(decoding: folder, as: UTF8.self))]))
            }
            position = try page.next(after: current)
        }
        return found.sorted { $0.name.lexicographicallyPrecedes($1.name) }.prefix(limit).map(\.row)
    }

    private func page(of bucket: String, _ options: String, prefix: String) throws -> S3ListingPage {
        guard !bucket.isEmpty else { throw Fault(404, "There is no such bucket.") }
        let query = "?\(options)&encoding-type=url&prefix=\(RequestTarget.encoded(prefix))"
        let response = try api.send("GET", "s3:/" + RequestTarget.encoded(bucket) + query)
        return try S3ListingPage(try XMLElement.parse(response.body))
    }

    private static func row(_ row: S3ListingPage.Row) -> JSONValue {
        [
            "name": .string(String(decoding: row.key, as: UTF8.self)), "bytes": row.size.map { .integer($0) } ?? .null,
            "last_modified": JSONValue(row.lastModified), "version_id": JSONValue(row.versionID),
            "is_latest": .bool(row.isLatest ?? true), "content_type": JSONValue(row.isDeleteMarker ? markerType : nil),
        ]
    }

    /// Those that the user may list, and those that their policies name. With their usage if the user may see that.
    private func buckets() throws -> [JSONValue] {
        var created: [String: JSONValue] = [:]
        do {
            let list = try JSONValue(xml: try api.send("GET", "s3:/").body)
            for bucket in list.at(["ListAllMyBucketsResult", "Buckets", "Bucket"]).elements {
                created[bucket["Name"]?.plain ?? ""] = bucket["CreationDate"]
            }
        } catch let fault as Fault where fault.status == 403 {}
        let hints = api.session?.account?.hints
        let named = Set((hints?.folders ?? []).map(\.splitAtFirstSlash.0)).subtracting(created.keys).subtracting([""])
        for name in named.sorted().prefix(Self.maxNamedBuckets) where try exists(name) { created[name] = .some(.null) }
        let maySeeUsage = hints?.adminRights["DataUsageInfo"] != nil
        let usage = maySeeUsage ? (try? api.json("GET", "minio:datausageinfo"))?["bucketsUsageInfo"] : .none
        return created.sorted { $0.key < $1.key }.map { name, time in
            [
                "name": .string(name), "last_modified": time, "count": usage?[name]?["objectsCount"] ?? .null,
                "bytes": usage?[name]?["size"] ?? .null,
            ]
        }
    }

    /// Whether it is there, even if the user may not look at it.
    private func exists(_ bucket: String) throws -> Bool {
        do { try api.json("HEAD", "s3:/" + RequestTarget.encoded(bucket)) } catch let fault as Fault
            where [400, 403, 404].contains(fault.status)
        {
            return fault.status == 403
        }
        return true
    }
}
