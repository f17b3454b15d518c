import Access
import S3Protocol
import StorageWire
import Testing

@testable import Proxy

/// One way to stored data: a request that succeeds for its sender while no guard is set.
///
/// The buckets `main` and `other` each have an object `key`. A new object is `main/new`, a second one `other/key`.
struct Door: Sendable, CustomTestStringConvertible {
    enum Credential { case s3, s3Form, website, token, temporaryURL, swiftForm, sync }

    /// What has to exist first.
    enum Need { case emptyBucket, versions, lock, upload, part, manifest, symlink }

    /// What it creates: bytes from its body, from a form or from a source, or an object that names others.
    enum Creation { case upload, form, copy, completion, manifest, symlink, uploadRecord }

    let route: String
    let credential: Credential
    /// Method and target. `{version}`, `{upload}` and `{manifest}` stand for what `needs` has made, also elsewhere.
    let line: String
    var headers: [String: String] = [:]
    var body = ""
    var needs: [Need] = []
    /// Requests that the owner sends first.
    var after: [Door] = []
    var creates: Creation?
    /// Whether it reaches `other/key`, which is not in the bucket that it is about.
    var hasSecond = false
    var sender = TestProxy.User.owner
    var success = 200..<300

    static let payload = String(repeating: "0123456789", count: 10)
    static let etag = ByteText.hex(BodyDigest.md5(payload.bytes)).text
    /// For temporary URLs, forms and container sync.
    static let key = "key"

    var testDescription: String { "\(route) (\(credential): \(line))" }
    var method: String { String(line.prefix { $0 != " " }) }
    var isWrite: Bool { !["GET", "HEAD", "OPTIONS"].contains(method) }
    var isS3: Bool { route.hasPrefix("S3") }

    /// - Parameter user: `nil` is anonymous. Where a bucket's key signs, others than the owner have a wrong one.
    func request(by user: TestProxy.User?, values: [String: String] = [:], isChunked: Bool = false) -> String {
        func filled(_ text: String) -> String { values.reduce(text) { $0.replacing("{\($1.key)}", with: $1.value) } }
        func code(_ lines: String..., key: String) -> [UInt8] {
            KeyedDigest.sha1.code(of: lines.joined(separator: "\n").bytes, key: key.bytes)
        }
        var (target, body) = (filled(String(line.drop { $0 != "/" })), filled(body))
        var headers = headers.mapValues(filled)
        let (ticks, key, expires) = (Clock.ticks(skew: 0), user == .owner ? Self.key : "wrong", "4000000000")
        func setForm(_ fields: [(String, String)]) {
            let parts =
                fields.map { "name=\"\($0)\"\r\n\r\n\($1)" } + ["name=\"file\"; filename=\"new\"\r\n\r\n\(body)"]
            body = parts.map { "--edge\r\nContent-Disposition: form-data; \($0)\r\n" }.joined() + "--edge--\r\n"
            headers["Content-Type"] = "multipart/form-data; boundary=edge"
        }
        headers["Host"] = credential == .website ? "main.site.invalid" : "store.invalid"
        if !isS3 { target = "/v1/AUTH_owner" + (target == "/" ? "" : target) }
        switch credential {
        case .website: break
        case .token: headers["X-Auth-Token"] = user?.token
        case .s3:
            if !body.isEmpty { headers["Content-MD5"] = ByteText.base64(BodyDigest.md5(body.bytes)).text }
            guard let name = user?.rawValue.bytes else { break }
            let signed = RequestSigner(accessKey: name, secretKey: name, region: "us-east-1").sign(
                method: method, target: target.bytes, headers: headers.map { ($0.key.bytes, $0.value.bytes) },
                now: Int64(ticks / SwiftTimestamp.ticksPerSecond))
            headers = Dictionary(uniqueKeysWithValues: signed.map { ($0.name.text, $0.value.text) })
        case .s3Form:
            let terms = #"{"expiration": "2090-01-01T00:00:00Z", "conditions": [{"bucket": "main"}, {"key": "new"}]}"#
            let policy = ByteText.base64(terms.bytes).text
            let signature = (user?.rawValue).map {
                [
                    ("AWSAccessKeyId", $0), ("policy", policy),
                    ("signature", ByteText.base64(code(policy, key: $0)).text),
                ]
            }
            setForm([("key", "new")] + (signature ?? []))
        case .temporaryURL:
            let signature = ByteText.hex(code(method, expires, target, key: key)).text
            if user != nil { target += "?temp_url_sig=\(signature)&temp_url_expires=\(expires)" }
        case .swiftForm:
            let signature = user == nil ? "" : ByteText.hex(code(target, "", "1000", "1", expires, key: key)).text
            setForm([
                ("max_file_size", "1000"), ("max_file_count", "1"), ("expires", expires), ("signature", signature),
            ])
        case .sync:
            let time = VersionID(Timestamp(ticks: ticks + SwiftTimestamp.ticksPerSecond)).text.text
            let signature = ByteText.hex(code(method, target, time, "nonce", key, key: "secret")).text
            headers["X-Timestamp"] = time
            headers["X-Container-Sync-Auth"] = user == nil ? "none" : "realm nonce \(signature)"
        }
        if isChunked {
            headers["Transfer-Encoding"] = "chunked"
            body = "\(String(body.utf8.count, radix: 16))\r\n\(body)\r\n0\r\n\r\n"
        } else {
            headers["Content-Length"] = "\(body.utf8.count)"
        }
        let fields = headers.map { "\($0.key): \($0.value)\r\n" }.joined()
        return "\(method) \(target) HTTP/1.1\r\nConnection: close\r\n\(fields)\r\n\(body)"
    }

    /// A door of the S3 API, whose route's name follows from the request.
    static func s3(
        _ line: String, _ headers: [String: String] = [:], body: String = "", needs: [Need] = [], after: [Door] = [],
        creates: Creation? = nil
    ) -> Door {
        let words = line.split { " ?&=".contains($0) }
        let subject = ["service", "bucket", "object"][words[1].split(separator: "/").count]
        let isCopy = headers["x-amz-copy-source"] != nil
        return Door(
            route: "S3 \(words[0]) \(subject)\(words.count > 2 ? "?\(words[2])" : "")\(isCopy ? " copy" : "")",
            credential: .s3, line: line, headers: headers, body: body, needs: needs, after: after, creates: creates,
            hasSecond: isCopy)
    }

    static func swift(
        _ operation: String, _ line: String, _ headers: [String: String] = [:], by credential: Credential = .token,
        body: String = "", needs: [Need] = [], creates: Creation? = nil, hasSecond: Bool = false,
        sender: TestProxy.User = .owner, success: Range<Int> = 200..<300
    ) -> Door {
        Door(
            route: "Swift " + operation, credential: credential, line: line, headers: headers, body: body, needs: needs,
            creates: creates, hasSecond: hasSecond, sender: sender, success: success)
    }
}

// MARK: - All doors

extension Door {
    static let all = s3Buckets + s3Snapshots + s3Schedules + s3Configurations + s3Objects + swiftDoors + signedDoors

    static let versioning = xml("VersioningConfiguration/Status", "Enabled")
    static let lock = xml("ObjectLockConfiguration/ObjectLockEnabled", "Enabled")
    static let manifest = #"[{"path": "/other/key"}]"#
    private static let tags = xml("Tagging/TagSet/Tag", "<Key>a</Key><Value>b</Value>")
    private static let cors = xml(
        "CORSConfiguration/CORSRule", xml("AllowedOrigin", "*") + xml("AllowedMethod", "GET"))
    private static let website = xml("WebsiteConfiguration/IndexDocument/Suffix", "key")
    private static let color = ["X-Object-Meta-Color": "red"]

    /// A policy that gives each effect to everybody, for all actions on a bucket and its objects.
    static func policy(_ effects: String..., on bucket: String) -> String {
        let resources = #"["arn:aws:s3:::\#(bucket)", "arn:aws:s3:::\#(bucket)/*"]"#
        let all = effects.map {
            #"{"Effect": "\#($0)", "Principal": "*", "Action": "s3:*", "Resource": \#(resources)}"#
        }
        return #"{"Version": "2012-10-17", "Statement": [\#(all.joined(separator: ", "))]}"#
    }

    private static func xml(_ path: String, _ inner: String...) -> String {
        path.split(separator: "/").reversed().reduce(inner.joined()) { "<\($1)>\($0)</\($1)>" }
    }

    /// PUT, and after it GET and DELETE.
    private static func setting(
        _ target: String, _ body: String, _ headers: [String: String] = [:], needs: [Need] = [], deletes: Bool = true
    ) -> [Door] {
        let put = s3("PUT \(target)", headers, body: body, needs: needs)
        return [put]
            + (deletes ? ["GET", "DELETE"] : ["GET"]).map { s3("\($0) \(target)", needs: needs, after: [put]) }
    }

    /// It names no event, so the handler refuses what the gate admits. Otherwise the response would never end.
    private static func listener(_ line: String) -> Door {
        var door = s3(line)
        door.success = 400..<401
        return door
    }

    private static let s3Buckets: [Door] = [
        s3("GET /"), s3("GET /main"), s3("HEAD /main"), s3("PUT /fresh"), s3("DELETE /main", needs: [.emptyBucket]),
        s3("GET /main?versions"), s3("GET /main?uploads"), s3("GET /main?location"), s3("GET /main?accelerate"),
        listener("GET /main?events"), listener("GET /?events"),
        s3("GET /main?ringfort-usage"), s3("GET /?ringfort-usage"),
        s3("GET /main?policyStatus"), s3("POST /main?delete", body: xml("Delete/Object/Key", "key")),
        s3(
            "OPTIONS /main", ["Origin": "http://page.invalid", "Access-Control-Request-Method": "GET"],
            after: [s3("PUT /main?cors", body: cors)]),
        Door(route: "S3 POST bucket", credential: .s3Form, line: "POST /main", body: payload, creates: .form),
        Door(
            route: "S3 website", credential: .website, line: "GET /key",
            after: [s3("PUT /main?website", body: website), s3("PUT /main?policy", body: policy("Allow", on: "main"))]),
    ]

    private static let s3Snapshots: [Door] =
        [s3("PUT /main?snapshots")]
        + [
            "GET /main?snapshots", "POST /main?snapshots&name=one&lock-until=2090-01-01",
            "DELETE /main?snapshots&name=one", "GET /main?snapshot-diff&from=one",
            "POST /main?snapshot-restore&name=one",
        ].map { s3($0, after: [s3("PUT /main?snapshots&name=one")]) }

    private static let s3Schedules: [Door] = {
        let create = s3("PUT /main?snapshot-schedules&name=one&times=02%3A00&keep-last=1")
        return [create]
            + [
                "GET /main?snapshot-schedules", "POST /main?snapshot-schedules&name=one&run=true",
                "DELETE /main?snapshot-schedules&name=one",
            ].map { s3($0, after: [create]) }
    }()

    private static let s3Configurations: [Door] = [
        setting("/main?versioning", versioning, deletes: false),
        setting("/main?acl", "", ["x-amz-acl": "private"], deletes: false),
        [s3("PUT /main?ringfort-dialect", ["x-ringfort-dialect": "minio"])],
        setting("/main?ringfort-storage-policy", "", ["x-ringfort-storage-policy": "default"], deletes: false),
        setting("/main?tagging", tags), setting("/main?cors", cors), setting("/main?website", website),
        setting("/main?policy", policy("Deny", on: "main").replacing("s3:*", with: "s3:GetObject")),
        setting("/main?publicAccessBlock", xml("PublicAccessBlockConfiguration/BlockPublicAcls", "true")),
        setting("/main?ownershipControls", xml("OwnershipControls/Rule/ObjectOwnership", "BucketOwnerPreferred")),
        setting(
            "/main?lifecycle",
            xml(
                "LifecycleConfiguration/Rule", xml("ID", "a"), xml("Status", "Enabled"), xml("Filter/Prefix", "old"),
                xml("Expiration/Days", "1"))),
        setting("/main?object-lock", lock, needs: [.versions], deletes: false),
        setting(
            "/main?encryption",
            xml("ServerSideEncryptionConfiguration/Rule/ApplyServerSideEncryptionByDefault/SSEAlgorithm", "AES256")),
        setting("/main?logging", xml("BucketLoggingStatus"), deletes: false),
        setting("/main?notification", xml("NotificationConfiguration"), deletes: false),
        setting("/main?requestPayment", xml("RequestPaymentConfiguration/Payer", "BucketOwner"), deletes: false),
        setting(
            "/main?inventory&id=all",
            xml(
                "InventoryConfiguration", xml("Id", "all"), xml("IsEnabled", "true"),
                xml("Destination/S3BucketDestination", xml("Bucket", "arn:aws:s3:::other"), xml("Format", "CSV")),
                xml("Schedule/Frequency", "Daily"), xml("IncludedObjectVersions", "All"))),
        setting(
            "/main?replication",
            xml(
                "ReplicationConfiguration", xml("Role"),
                xml(
                    "Rule", xml("Status", "Enabled"), xml("Priority", "1"), xml("Filter"),
                    xml("DeleteMarkerReplication/Status", "Enabled"), xml("Destination/Bucket", "arn:aws:s3:::other"))),
            needs: [.versions]),
        setting("/main/key?acl", "", ["x-amz-acl": "private"], deletes: false), setting("/main/key?tagging", tags),
        setting("/main/key?legal-hold", xml("LegalHold/Status", "ON"), needs: [.versions, .lock], deletes: false),
        setting(
            "/main/key?retention",
            xml("Retention", xml("Mode", "GOVERNANCE"), xml("RetainUntilDate", "2030-01-01T00:00:00Z")),
            needs: [.versions, .lock], deletes: false),
    ].flatMap { $0 }

    private static let s3Objects: [Door] = {
        let (source, origin) = (["x-amz-copy-source": "/other/key"], ["x-ringfort-origin": "peer/{version} 2"])
        let (upload, replica) = ("/main/new?uploadId={upload}", "/main/key?ringfort-replica&versionId={version}")
        let parts = xml("CompleteMultipartUpload/Part", xml("PartNumber", "1"), xml("ETag", etag))
        var (large, link) = (s3("GET /main/large", needs: [.manifest]), s3("GET /main/link", needs: [.symlink]))
        (large.hasSecond, link.hasSecond) = (true, true)
        return [
            s3("GET /main/key"), s3("HEAD /main/key"), s3("DELETE /main/key"), large, link,
            s3("GET /main/key?attributes", ["x-amz-object-attributes": "ETag"]),
            s3("PUT /main/new", body: payload, creates: .upload), s3("PUT /main/new", source, creates: .copy),
            s3("POST /main/new?uploads", creates: .uploadRecord),
            s3("PUT \(upload)&partNumber=1", body: payload, needs: [.upload], creates: .upload),
            s3("PUT \(upload)&partNumber=1", source, needs: [.upload], creates: .copy),
            s3("GET \(upload)", needs: [.upload]), s3("DELETE \(upload)", needs: [.upload]),
            s3("POST \(upload)", body: parts, needs: [.upload, .part], creates: .completion),
            s3("POST \(replica)", origin, needs: [.versions]), s3("DELETE \(replica)", origin, needs: [.versions]),
        ]
    }()

    private static let swiftDoors: [Door] = {
        let (version, large) = ("/main/key?version-id={version}", "/main/large?multipart-manifest=delete")
        let (web, link) = (["X-Web-Mode": "true"], ["X-Symlink-Target": "other/key", "X-Symlink-Target-Etag": etag])
        return [
            swift("getAccount", "GET /"), swift("headAccount", "HEAD /"), swift("options", "OPTIONS /main/key"),
            swift("postAccount", "POST /", ["X-Account-Meta-Color": "red"]),
            swift("putAccount", "PUT /", ["X-Account-Meta-Color": "red"], sender: .reseller),
            swift("deleteAccount", "DELETE /", sender: .reseller),
            swift("getContainer", "GET /main"), swift("browseContainer", "GET /main", web),
            swift("putContainer", "PUT /main", ["X-Container-Meta-Color": "red"]),
            swift("postContainer", "POST /main", ["X-Container-Meta-Color": "red"]),
            swift("deleteContainer", "DELETE /main", needs: [.emptyBucket]),
            swift("listVersions", "GET /main?versions&format=json", needs: [.versions]),
            swift("getObject", "GET /main/key"), swift("browseObject", "GET /main/key", web),
            swift("getObject", "GET /main/large", needs: [.manifest], hasSecond: true),
            swift("getObject", "GET /main/link", needs: [.symlink], hasSecond: true),
            swift("putObject", "PUT /main/new", body: payload, creates: .upload),
            swift("putSymlink", "PUT /main/new", link, creates: .symlink, hasSecond: true),
            swift("postObject", "POST /main/key", color), swift("deleteObject", "DELETE /main/key"),
            swift("copyObject", "PUT /main/new", ["X-Copy-From": "other/key"], creates: .copy, hasSecond: true),
            swift("copyObject", "COPY /other/key", ["Destination": "main/new"], creates: .copy, hasSecond: true),
            swift("getVersion", "GET \(version)", needs: [.versions]),
            swift("restoreVersion", "PUT \(version)", needs: [.versions]),
            // Its handler refuses all that the gate admits.
            swift("postVersion", "POST \(version)", needs: [.versions], success: 400..<401),
            swift("deleteVersion", "DELETE \(version)", needs: [.versions]),
            swift(
                "putManifest", "PUT /main/new?multipart-manifest=put", body: manifest, creates: .manifest,
                hasSecond: true),
            swift("deleteManifest", "DELETE \(large)", needs: [.manifest], hasSecond: true),
            swift("deleteManifestLater", "DELETE \(large)&async=yes", needs: [.manifest], hasSecond: true),
            swift("bulkDelete", "POST /main?bulk-delete", body: "main/key\n"),
            swift("extractArchive", "PUT /main?extract-archive=tar", body: archive, creates: .upload),
        ]
    }()

    private static let signedDoors: [Door] = [
        swift("browseObject", "GET /main/key", by: .temporaryURL),
        swift("putObject", "PUT /main/new", by: .temporaryURL, body: payload, creates: .upload),
        swift("postObject", "POST /main/key", color, by: .temporaryURL),
        swift("deleteObject", "DELETE /main/key", by: .temporaryURL),
        swift("postForm", "POST /main", by: .swiftForm, body: payload, creates: .form),
        swift("syncHead", "HEAD /main/key", by: .sync), swift("syncDelete", "DELETE /main/key", by: .sync),
        swift("putObject", "PUT /main/new", by: .sync, body: payload, creates: .upload),
        swift("postObject", "POST /main/key", color, by: .sync),
        swift("putSymlink", "PUT /main/new", ["X-Symlink-Target": "main/key"], by: .sync, creates: .symlink),
        swift(
            "syncManifest", "PUT /main/new", ["X-Static-Large-Object": "true"], by: .sync, body: "{manifest}",
            needs: [.manifest], creates: .manifest),
    ]

    /// A tar archive with the file `new`.
    private static var archive: String {
        func padded(_ text: String, _ length: Int) -> String {
            text + String(repeating: "\0", count: length - text.utf8.count)
        }
        let start = padded("new", 100) + ["644", "0", "0"].map { padded($0, 8) }.joined()
        let sizeAndTime = padded(String(payload.count, radix: 8), 12) + padded("0", 12)
        let end = padded(padded("0", 101) + "ustar\u{0}00", 356)
        let sum = (start + sizeAndTime + end).utf8.reduce(8 * 32) { $0 + Int($1) }
        return start + sizeAndTime + padded(String(sum, radix: 8), 8) + end + padded(payload, 3 * 512)
    }
}
