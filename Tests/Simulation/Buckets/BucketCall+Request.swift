import S3Protocol

extension BucketCall {
    /// The last day that a date in a request can name. Day 0 is 1 January 2026.
    static let lastDay = 30
    /// The bucket of the sources of copies and links, and of copies of the model's objects.
    static let otherBucket = "other"
    /// The destinations of inventories and of container sync.
    static let reportBucket = "reports"
    static let mirrorBucket = "mirror"
    /// The bucket that gets every kind of setting.
    static let settingsBucket = "settings"
    /// The bucket whose base is outside the store.
    static let servedBucket = "served"

    static func body(_ content: Content) -> [UInt8] {
        let pattern = Array("\(content);".utf8)
        return Array(repeatElement(pattern, count: content).joined().prefix(content))
    }

    /// Its key in the other bucket.
    static func source(of content: Content) -> String { "source-\(content)" }

    /// Where a `get` by means of a copy leaves the object.
    var copyKey: String { "copy-\(number)" }

    /// The bytes that a client sends.
    ///
    /// - Parameter now: seconds since 1970.
    func request(now: Int64) -> [UInt8] {
        let (method, path, body) = parts
        let target = (api == .s3 ? "" : "/v1/\(BucketOwner.account)") + path
        var fields = headers.map { (name: Array($0.utf8), value: Array($1.utf8)) }
        if api == .s3 {
            if means == .batch { fields.append((Array("Content-MD5".utf8), ContentDigest.base64(of: body))) }
            fields = RequestSigner(accessKey: BucketOwner.accessKey, secretKey: BucketOwner.secret, region: "us-east-1")
                .sign(method: method, target: Array(target.utf8), headers: fields, now: now)
        }
        return Self.bytes(method, Array(target.utf8), fields, body)
    }

    static func bytes(
        _ method: String, _ target: [UInt8], _ fields: [(name: [UInt8], value: [UInt8])], _ body: [UInt8]
    ) -> [UInt8] {
        var head = Array("\(method) ".utf8) + target
        head += " HTTP/1.1\r\nConnection: close\r\nContent-Length: \(body.count)\r\n".utf8
        for (name, value) in fields { head += name + Array(": ".utf8) + value + [13, 10] }
        return head + [13, 10] + body
    }

    func text(_ bytes: some Collection<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }

    private static func date(_ day: Int) -> String { "2026-01-\(day < 9 ? "0" : "")\(day + 1)T00:00:00Z" }

    /// The object in the other bucket that has its bytes.
    private var source: String {
        if case .putPart(let content, _) = action { return "\(Self.otherBucket)/\(Self.source(of: content))" }
        return "\(Self.otherBucket)/\(Self.source(of: content ?? 0))"
    }

    private var headers: [(String, String)] {
        var headers = [("Host", "store.invalid")]
        if api == .swift { headers.append(("X-Auth-Token", BucketOwner.token)) }
        if condition == .absent { headers.append(("If-None-Match", "*")) }
        if case .matches(_, let etag)? = condition { headers.append(("If-Match", etag)) }
        switch lock {
        case nil: break
        case .hold: headers.append(("x-amz-object-lock-legal-hold", "ON"))
        case .compliance(let day), .governance(let day):
            headers.append(("x-amz-object-lock-mode", lock == .compliance(untilDay: day) ? "COMPLIANCE" : "GOVERNANCE"))
            headers.append(("x-amz-object-lock-retain-until-date", Self.date(day)))
        }
        switch means {
        case .plain, .manifest, .batch: break
        case .copy where action == .get: headers.append(("x-amz-copy-source", "/\(bucket)/\(key)"))
        case .copy: headers.append((api == .s3 ? "x-amz-copy-source" : "X-Copy-From", "/\(source)"))
        case .symlink:
            let etag = ContentDigest.hex(of: Self.body(content ?? 0))
            headers += [("X-Symlink-Target", source), ("X-Symlink-Target-Etag", text(etag))]
        case .storageClass: headers.append(("x-amz-storage-class", "COLD"))
        case .expiring(let day): headers.append(("X-Delete-At", "\(1_767_225_600 + day * 86_400)"))
        case .bypass: headers.append(("x-amz-bypass-governance-retention", "true"))
        }
        if case .configure(let setting, let value) = action { headers += setting.headers(for: value) }
        if action == .dialect { headers.append(("x-ringfort-dialect", "minio")) }
        if case .convert(let policy) = action { headers.append(("x-ringfort-storage-policy", policy)) }
        if case .fork(let parent, let snapshot) = action {
            headers.append(("x-tigris-fork-source-bucket", parent))
            if let snapshot { headers.append(("x-tigris-fork-source-bucket-snapshot", snapshot)) }
        }
        if action == .metadata { headers.append(("X-Object-Meta-Call", "\(number)")) }
        if action == .sync { headers.append(("X-Container-Sync-Key", "key")) }
        if action == .sync, bucket == Self.modelledBucket {
            headers.append(("X-Container-Sync-To", "//realm/home/\(BucketOwner.account)/\(Self.mirrorBucket)"))
        }
        return headers
    }

    private var parts: (method: String, path: String, body: [UInt8]) {
        if action == .get, means == .copy { return ("PUT", "/\(Self.otherBucket)/\(copyKey)", []) }
        if case .show(let setting) = action { return ("GET", setting.path(in: bucket), []) }
        if case .configure(let setting, let value) = action {
            let (method, body) = setting.message(for: value, in: bucket)
            return (method, setting.path(in: bucket), Array(body.utf8))
        }
        if means == .batch {
            let version = deletedVersion.map { "<VersionId>\($0)</VersionId>" } ?? ""
            return ("POST", "/\(bucket)?delete", xml("Delete/Object", "<Key>\(key)</Key>\(version)"))
        }
        let (method, query, body) = message
        return (method, "/\(bucket)" + (key.isEmpty ? "" : "/\(key)") + query, body)
    }

    private var message: (method: String, query: String, body: [UInt8]) {
        switch action {
        case .put where means == .manifest: ("PUT", "?multipart-manifest=put", Array(#"[{"path":"/\#(source)"}]"#.utf8))
        case .put(let content, _, _): ("PUT", "", means == .copy || means == .symlink ? [] : Self.body(content))
        case .get, .show: ("GET", "", [])
        case .getVersion(let id): ("GET", "?versionId=\(id)", [])
        case .delete, .deleteBucket: ("DELETE", "", [])
        case .deleteVersion(let id): ("DELETE", api == .s3 ? "?versionId=\(id)" : "?version-id=\(id)", [])
        case .restore(let id): ("PUT", "?version-id=\(id)", [])
        case .hold(let id, let isOn):
            ("PUT", "?legal-hold&versionId=\(id)", xml("LegalHold/Status", isOn ? "ON" : "OFF"))
        case .retain(let id, let day):
            (
                "PUT", "?retention&versionId=\(id)",
                xml("Retention", "<Mode>COMPLIANCE</Mode><RetainUntilDate>\(Self.date(day))</RetainUntilDate>")
            )
        case .tag: ("PUT", "?tagging", xml("Tagging/TagSet/Tag", "<Key>call</Key><Value>\(number)</Value>"))
        case .untag: ("DELETE", "?tagging", [])
        case .metadata, .sync, .configure: ("POST", "", [])
        case .beginUpload: ("POST", "?uploads", [])
        case .putPart(let content, let upload):
            ("PUT", "?partNumber=1&uploadId=\(upload)", means == .copy ? [] : Self.body(content))
        case .complete(_, _, let upload, let etag):
            (
                "POST", "?uploadId=\(upload)",
                xml("CompleteMultipartUpload/Part", "<PartNumber>1</PartNumber><ETag>\(etag)</ETag>")
            )
        case .abort(let upload): ("DELETE", "?uploadId=\(upload)", [])
        case .listParts(let upload): ("GET", "?uploadId=\(upload)", [])
        case .list: ("GET", api == .s3 ? "?list-type=2" : "?format=xml", [])
        case .listVersions: ("GET", "?versions", [])
        case .createBucket, .fork: ("PUT", "", [])
        case .snapshot(let name): ("PUT", "?snapshots&name=\(name)", [])
        case .lockSnapshot(let name, let day):
            ("POST", "?snapshots&name=\(name)&lock-until=\(Self.date(day).replacing(":", with: "%3A"))", [])
        case .deleteSnapshot(let name): ("DELETE", "?snapshots&name=\(name)", [])
        case .restoreSnapshot(let name, let prefix):
            ("POST", "?snapshot-restore&name=\(name)" + (prefix.isEmpty ? "" : "&prefix=\(prefix)"), [])
        case .listSnapshots: ("GET", "?snapshots", [])
        case .versioning(let isOn):
            ("PUT", "?versioning", xml("VersioningConfiguration/Status", isOn ? "Enabled" : "Suspended"))
        case .dialect: ("PUT", "?ringfort-dialect", [])
        case .convert: ("PUT", "?ringfort-storage-policy", [])
        case .enableLock: ("PUT", "?object-lock", xml("ObjectLockConfiguration/ObjectLockEnabled", "Enabled"))
        case .lifecycle(let rule?): ("PUT", "?lifecycle", document(of: rule))
        case .lifecycle(nil): ("DELETE", "?lifecycle", [])
        case .replication: ("PUT", "?replication", replicationDocument)
        case .notifications: ("PUT", "?notification", notificationDocument)
        case .inventory: ("PUT", "?inventory&id=all", inventoryDocument)
        }
    }

    private func document(of rule: Rule) -> [UInt8] {
        let effect =
            switch rule.kind {
            case .pastDate: xml("Expiration/Date", "2020-01-01T00:00:00Z")
            case .current: xml("Expiration/Days", "\(rule.days)")
            case .noncurrent: xml("NoncurrentVersionExpiration/NoncurrentDays", "\(rule.days)")
            case .uploads: xml("AbortIncompleteMultipartUpload/DaysAfterInitiation", "\(rule.days)")
            case .transition:
                xml("Transition", "<Date>2020-01-01T00:00:00Z</Date><StorageClass>COLD</StorageClass>")
                    + xml(
                        "NoncurrentVersionTransition",
                        "<NoncurrentDays>1</NoncurrentDays><StorageClass>COLD</StorageClass>")
            }
        let fields = [xml("ID", "\(number)"), xml("Status", "Enabled"), xml("Filter/Prefix", rule.prefix), effect]
        return xml("LifecycleConfiguration/Rule", text(fields.joined()))
    }

    private var replicationDocument: [UInt8] {
        let fields = [
            xml("Status", "Enabled"), xml("Priority", "1"), xml("Filter", ""),
            xml("DeleteMarkerReplication/Status", "Enabled"),
            xml("Destination/Bucket", "arn:ringfort:replication::\(SimulatedSites.remote):\(bucket)"),
        ]
        return xml("ReplicationConfiguration", text(xml("Role", "") + xml("Rule", text(fields.joined()))))
    }

    private var notificationDocument: [UInt8] {
        let fields = [
            xml("Id", "all"), xml("Topic", "arn:aws:sns:us-east-1:owner:hook"), xml("Event", "s3:ObjectCreated:*"),
            xml("Event", "s3:ObjectRemoved:*"),
        ]
        return xml("NotificationConfiguration/TopicConfiguration", text(fields.joined()))
    }

    private var inventoryDocument: [UInt8] {
        let destination = xml("Bucket", "arn:aws:s3:::\(Self.reportBucket)") + xml("Format", "CSV")
        let fields = [
            xml("Id", "all"), xml("IsEnabled", "true"), xml("Destination/S3BucketDestination", text(destination)),
            xml("Schedule/Frequency", "Daily"), xml("IncludedObjectVersions", "All"),
        ]
        return xml("InventoryConfiguration", text(fields.joined()))
    }

    private func xml(_ path: String, _ inner: String) -> [UInt8] { Array(Self.element(path, inner).utf8) }

    /// Nested XML elements, whose names are separated by slashes.
    static func element(_ path: String, _ inner: String) -> String {
        path.split(separator: "/").reversed().reduce(inner) { "<\($1)>\($0)</\($1)>" }
    }
}
