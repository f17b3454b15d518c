import Access
import Cryptography
import Daemon
import HTTPClient
import JSON
import PlatformKit
import S3Protocol

/// Objects and the folders that their names suggest. The id of either is `bucket/key`; a folder's ends with a slash.
struct ObjectBrowser {
    let page: Page

    /// A request has deleted or restored as many objects as it may.
    struct Unfinished: Error {
        let lastKey: String?
    }

    static let panel = "objects"
    /// Types that a browser shows without running anything. SVG is not one of them.
    static let mediaTypes: Set = [
        "image/png", "image/jpeg", "image/gif", "image/webp", "image/avif", "video/mp4", "video/webm", "audio/mpeg",
        "audio/ogg", "audio/wav",
    ]
    private static let maxPreviewBytes = 64 << 10
    /// In one request. The page's script repeats its requests, and shows the progress between them.
    private static let (maxDeleted, maxDeletedByScript) = (10_000, 200)
    private static let maxKeyBytes = 1024
    private static let slash = UInt8(ascii: "/")

    private var hasOnlyS3: Bool { page.session.hasOnlyS3 }

    /// The path of a bucket, or of an object in it, in the API that the session uses.
    func path(_ bucket: String, _ key: String = "") throws -> String {
        guard let account = page.scope["$account"].string, !bucket.isEmpty else {
            throw Fault(404, "There is no such bucket.")
        }
        return (hasOnlyS3 ? "s3:" : "/v1/\(RequestTarget.encoded(account))") + Self.encoded(bucket, key)
    }

    static func encoded(_ bucket: String, _ key: String) -> String {
        "/" + RequestTarget.encoded(bucket)
            + (key.isEmpty ? "" : "/" + RequestTarget.encoded(key).replacing("%2F", with: "/"))
    }

    func item(_ id: String) throws -> JSONValue {
        let (bucket, key) = id.splitAtFirstSlash
        guard key.utf8.count <= Self.maxKeyBytes else { throw Fault.invalid("The name is too long.") }
        let item = Self.entry(bucket, key).with(try snapshot(shownBy: bucket))
        guard item["is_folder"] == false else {
            // A request about the bucket could need a right that the user lacks. The listing tells if it is missing.
            if hasOnlyS3 { return item }
            let headers = try page.api.json("HEAD", try path(bucket) + "?x-ringfort-access=1")
            return item.with([JSONMember("bucket_headers", headers)])
        }
        let head: JSONValue
        do { head = try page.api.json("HEAD", try path(bucket, key)) } catch let fault as Fault
            where hasOnlyS3 && [400, 403].contains(fault.status)
        {
            // They may still be allowed to delete it. 400 means that the client has the key of its encryption.
            return item.with([JSONMember("refusal", .string(fault.message))])
        }
        let prefix = hasOnlyS3 ? "x-amz-meta-" : "x-object-meta-"
        let metadata = (head.members ?? []).filter { $0.name.hasPrefix(prefix) }.map {
            JSONMember(String($0.name.dropFirst(prefix.count)), $0.value)
        }
        let modified =
            head["x-timestamp"].flatMap { Int64($0.plain.prefix { $0 != "." }) }
            ?? head["last-modified"].flatMap { InternetDate.seconds(Array($0.plain.utf8)[...]) }
        return head.with(
            (item.members ?? []) + [
                JSONMember("metadata", .object(metadata)),
                JSONMember("last_modified", modified.map { .integer(Int($0)) } ?? .null),
            ])
    }

    /// For `BUCKET--at-NAME`, the members `live_bucket` and `snapshot`. A migrated bucket can have such a name too.
    private func snapshot(shownBy bucket: String) throws -> [JSONMember] {
        guard let separator = bucket.ranges(of: "--at-").last, separator.lowerBound > bucket.startIndex else {
            return []
        }
        let live = String(bucket[..<separator.lowerBound])
        do { try page.api.json("HEAD", try path(live)) } catch let fault as Fault where fault.status < 500 {
            if fault.status == 404 { return [] }
        }
        return [
            JSONMember("live_bucket", .string(live)),
            JSONMember("snapshot", .string(String(bucket[separator.upperBound...]))),
        ]
    }

    static func entry(_ bucket: String, _ key: String) -> JSONValue {
        let isFolder = key.isEmpty || key.utf8.last == slash
        let last =
            Array(key.utf8).dropLast(isFolder ? 1 : 0).split(separator: slash, omittingEmptySubsequences: false).last
            ?? []
        let name = key.isEmpty ? bucket : last.isEmpty ? "/" : String(decoding: last, as: UTF8.self)
        return [
            "id": .string("\(bucket)/\(key)"), "bucket": .string(bucket), "key": .string(key), "name": .string(name),
            "is_folder": .bool(isFolder), "$icon": isFolder ? "folder" : "file",
        ]
    }

    /// The list of buckets and the folders above an object.
    static func crumbs(_ id: String) -> [(title: String, href: String)] {
        var (crumbs, prefix) = ([(title: "Buckets", href: Address.of("buckets"))], "")
        for part in Array(id.utf8).dropLast().split(separator: slash, omittingEmptySubsequences: false).dropLast() {
            let name = String(decoding: part, as: UTF8.self)
            prefix += name + "/"
            crumbs.append((name.isEmpty ? "/" : name, Address.of(panel, [("id", prefix)])))
        }
        return crumbs
    }

    /// One page of a folder, or of the names in it that begin with the search.
    func folder(_ item: JSONValue) throws -> View {
        let (id, query) = (item["id"]?.plain ?? "", page.request.query)
        let (bucket, prefix) = id.splitAtFirstSlash
        let (search, size) = (query["q"], page.pageSize)
        let start = prefix + (search ?? "")
        var (listing, isRefused): ([JSONValue], Bool) = ([], false)
        do {
            listing = try list(bucket, prefix: start, isFlat: false, limit: size + 2, after: query["marker"])
        } catch let fault as Fault where hasOnlyS3 && fault.status == 403 {
            (listing, isRefused) = (namedFolders(in: bucket, beginningWith: start, after: query["marker"]), true)
        }
        let inherited = (item.members ?? []).filter { ["live_bucket", "snapshot"].contains($0.name) }
        let all = listing.compactMap { row -> JSONValue? in
            let key = (row["subdir"] ?? row["name"])?.plain ?? ""
            // An empty folder exists as an object with its name.
            return key.utf8.count == prefix.utf8.count
                ? .none : row.with((Self.entry(bucket, key).members ?? []) + inherited)
        }
        let kept = [("id", id), ("q", search)]
        let resources = Resources(page: page, panel: try page.panel(Self.panel), scope: page.scope)
        var table = resources.table(Array(all.prefix(size)))
        let filter: View = ["text": search, "id": id, "hint": "Search by prefix"]
        table.set("search", all.isEmpty && search == nil ? nil : filter)
        table.set("isSearch", search != nil && !isRefused)
        if isRefused {
            table.set("emptyTitle", "You are not allowed to list this folder")
            table.set("emptyHelp", nil)
        }
        if !inherited.isEmpty { table.set("emptyHelp", nil) }
        table.set("first", query["marker"] == nil ? nil : Address.of(Self.panel, kept))
        table.set(
            "next", all.count > size ? Address.of(Self.panel, kept + [("marker", all[size - 1]["key"]?.string)]) : nil)
        return [
            "template": "folder", "id": "\(bucket)/\(prefix)", "table": table,
            "canUpload": page.scope["$member"].isTrue && inherited.isEmpty, "isPartial": isRefused && !all.isEmpty,
        ]
    }

    /// In place of a listing that is refused: the way to the folders that the user's policies name.
    private func namedFolders(in bucket: String, beginningWith start: String, after marker: String?) -> [JSONValue] {
        let keys = (page.session.account?.hints?.folders ?? []).map(\.splitAtFirstSlash).filter { $0.0 == bucket }
        let folders = keys.map { Array($0.1.utf8) }.filter { $0.starts(with: start.utf8) }.compactMap { key in
            key.dropFirst(start.utf8.count).firstIndex(of: Self.slash).map {
                String(decoding: key[...$0], as: UTF8.self)
            }
        }
        return Set(folders).filter { $0 > marker ?? "" }.sorted().map { ["subdir": .string($0)] }
    }

    /// Up to `limit` objects after `marker`. Unless it `isFlat`, a folder is one row with only a `subdir`.
    func list(_ bucket: String, prefix: String, isFlat: Bool, limit: Int, after marker: String?) throws -> [JSONValue] {
        if hasOnlyS3 {
            return try S3Rows(api: page.api).objects(
                in: bucket, prefix: prefix, isFlat: isFlat, limit: limit, after: marker)
        }
        let options = (isFlat ? "" : "delimiter=/&") + "limit=\(limit)"
        let start = marker.map { "&marker=\(RequestTarget.encoded($0))" } ?? ""
        let query = "?format=json&\(options)&prefix=\(RequestTarget.encoded(prefix))\(start)"
        return try page.api.json("GET", try path(bucket) + query).elements
    }

    /// Pictures, sound and video are played; anything that is text, such as HTML, is shown as text.
    func preview(_ item: JSONValue) throws -> View? {
        let (id, type) = (item["id"]?.plain ?? "", item["content-type"]?.plain ?? "")
        if Self.mediaTypes.contains(type) {
            var view: View = [
                "template": "preview", "href": Address.of("download", [("id", id)]), "name": item["name"]?.string,
            ]
            view.set(String(type.prefix { $0 != "/" }), true)
            return view
        }
        guard let size = item["content-length"]?.quantity, size > 0 else { return nil }
        let (bucket, key) = id.splitAtFirstSlash
        let bytes = try page.api.send(
            "GET", try path(bucket, key), headers: [("Range", "bytes=0-\(Self.maxPreviewBytes - 1)")]
        ).body
        guard !bytes.contains(0) else { return nil }
        return [
            "template": "preview", "text": String(decoding: bytes, as: UTF8.self), "isCut": size > Double(bytes.count),
        ]
    }

    /// Deletes an object, or what follows `marker` in a folder.
    func delete(_ item: JSONValue, after marker: String?) throws {
        let allowed = (page.request.isScripted ? Self.maxDeletedByScript : Self.maxDeleted) - page.changedObjects
        guard allowed > 0 else { throw Unfinished(lastKey: marker) }
        let (bucket, key) = (item["id"]?.plain ?? "").splitAtFirstSlash
        var keys = [key]
        if item["is_folder"] == true {
            keys = try list(bucket, prefix: key, isFlat: true, limit: allowed, after: marker).compactMap {
                $0["name"]?.string
            }
        }
        page.changedObjects += keys.count
        for key in keys {
            do { try page.api.json("DELETE", try path(bucket, key)) } catch let fault as Fault where fault.status == 404
            {}
        }
        if item["is_folder"] == true, keys.count >= allowed { throw Unfinished(lastKey: keys.last) }
    }

    /// A temporary URL, bound to its maker and to the bucket's key, which the first link creates.
    func share(_ item: JSONValue, seconds: JSONValue?) throws -> JSONValue {
        let (bucket, key) = (item["id"]?.plain ?? "").splitAtFirstSlash
        if hasOnlyS3 { return try presignedURL(Self.encoded(bucket, key), seconds: Int(seconds?.plain ?? "") ?? 0) }
        let header = "x-container-meta-temp-url-key"
        var secret = try page.api.json("HEAD", try path(bucket))[header]?.plain ?? ""
        if secret.isEmpty {
            secret = String(hex: try RandomBytes.make(32))
            try page.api.json("POST", try path(bucket), headers: [(header, secret)])
        }
        let expiry = WallClock.system.seconds + (Int64(seconds?.plain ?? "") ?? 0)
        let signed = "GET\n\(expiry)\n/v1/\(page.scope["$account"].plain)/\(bucket)/\(key)"
        let (store, linkKey) = (page.visit.dashboard.configuration.store, Array(secret.utf8))
        let share = try store.share(page.session.token, page.scope["$account"].plain, linkKey, Int(expiry))
        let signature = String(hex: KeyedDigest.sha256.code(of: Array(signed.utf8), key: share.key))
        let url = page.visit.dashboard.configuration.shareable(page.scope["$store"].plain) + Self.encoded(bucket, key)
        return .string("\(url)?temp_url_sig=\(signature)&temp_url_expires=\(expiry)&temp_url_maker=\(share.maker)")
    }

    /// The store checks the rights of the link's maker whenever it is used.
    private func presignedURL(_ path: String, seconds: Int) throws -> JSONValue {
        let configuration = page.visit.dashboard.configuration
        let origin = Address.normalized(configuration.shareable(page.scope["$s3"].plain))
        guard let signer = page.session.account?.hints?.signer, let host = HTTPURL(origin)?.authority else {
            throw Fault(503, "The store's address is not known.")
        }
        let keys = try configuration.store.linkKeys(signer, seconds)
        let query = RequestSigner(accessKey: keys.accessKey, secretKey: keys.secret, region: "us-east-1")
            .presignedQuery(
                host: host, path: path, sessionToken: keys.sessionToken, lifetime: seconds,
                now: WallClock.system.seconds)
        return .string("\(origin)\(path)?\(query)")
    }
}
