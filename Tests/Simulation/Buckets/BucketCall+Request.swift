import S3Protocol

extension BucketCall {
    /// The last day that a date in a request can name. Day 0 is 1 January 2026.
    static let lastDay = 30

    static func body(_ content: Content) -> [UInt8] {
        let pattern = Array("\(content);".utf8)
        return Array(repeatElement(pattern, count: content).joined().prefix(content))
    }

    /// The bytes that a client sends.
    ///
    /// - Parameter now: seconds since 1970.
    func request(now: Int64) -> [UInt8] {
        let (method, query, body) = parts
        let bucket = api == .s3 ? "/bucket" : "/v1/\(BucketOwner.account)/bucket"
        let target = bucket + (key.isEmpty ? "" : "/\(key)") + query
        var fields = headers.map { (name: Array($0.utf8), value: Array($1.utf8)) }
        if api == .s3 {
            fields = RequestSigner(accessKey: BucketOwner.accessKey, secretKey: BucketOwner.secret, region: "us-east-1")
                .sign(method: method, target: Array(target.utf8), headers: fields, now: now)
        }
        var head = "\(method) \(target) HTTP/1.1\r\nConnection: close\r\nContent-Length: \(body.count)\r\n"
        for (name, value) in fields { head += "\(text(name)): \(text(value))\r\n" }
        return Array("\(head)\r\n".utf8) + body
    }

    func text(_ bytes: some Collection<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }

    private var headers: [(String, String)] {
        var headers = [("Host", "store.invalid")]
        if api == .swift { headers.append(("X-Auth-Token", BucketOwner.token)) }
        if condition == .absent { headers.append(("If-None-Match", "*")) }
        if case .matches(_, let etag)? = condition { headers.append(("If-Match", etag)) }
        if lock == .hold { headers.append(("x-amz-object-lock-legal-hold", "ON")) }
        if case .compliance(let day)? = lock {
            let date = "2026-01-\(day < 9 ? "0" : "")\(day + 1)T00:00:00Z"
            headers += [("x-amz-object-lock-mode", "COMPLIANCE"), ("x-amz-object-lock-retain-until-date", date)]
        }
        return headers
    }

    private var parts: (method: String, query: String, body: [UInt8]) {
        switch action {
        case .put(let content, _, _): ("PUT", "", Self.body(content))
        case .get: ("GET", "", [])
        case .getVersion(let id): ("GET", "?versionId=\(id)", [])
        case .delete, .deleteBucket: ("DELETE", "", [])
        case .deleteVersion(let id): ("DELETE", "?versionId=\(id)", [])
        case .hold(let id, let isOn):
            ("PUT", "?legal-hold&versionId=\(id)", xml("LegalHold/Status", isOn ? "ON" : "OFF"))
        case .tag: ("PUT", "?tagging", xml("Tagging/TagSet/Tag", "<Key>call</Key><Value>\(number)</Value>"))
        case .beginUpload: ("POST", "?uploads", [])
        case .putPart(let content, let upload): ("PUT", "?partNumber=1&uploadId=\(upload)", Self.body(content))
        case .complete(_, _, let upload, let etag):
            (
                "POST", "?uploadId=\(upload)",
                xml("CompleteMultipartUpload/Part", "<PartNumber>1</PartNumber><ETag>\(etag)</ETag>")
            )
        case .abort(let upload): ("DELETE", "?uploadId=\(upload)", [])
        case .list: ("GET", api == .s3 ? "?list-type=2" : "?format=xml", [])
        case .listVersions: ("GET", "?versions", [])
        case .createBucket: ("PUT", "", [])
        case .versioning(let isOn):
            ("PUT", "?versioning", xml("VersioningConfiguration/Status", isOn ? "Enabled" : "Suspended"))
        case .enableLock: ("PUT", "?object-lock", xml("ObjectLockConfiguration/ObjectLockEnabled", "Enabled"))
        case .lifecycle(let rule?): ("PUT", "?lifecycle", document(of: rule))
        case .lifecycle(nil): ("DELETE", "?lifecycle", [])
        }
    }

    private func document(of rule: Rule) -> [UInt8] {
        let effect =
            switch rule.kind {
            case .pastDate: xml("Expiration/Date", "2020-01-01T00:00:00Z")
            case .current: xml("Expiration/Days", "\(rule.days)")
            case .noncurrent: xml("NoncurrentVersionExpiration/NoncurrentDays", "\(rule.days)")
            case .uploads: xml("AbortIncompleteMultipartUpload/DaysAfterInitiation", "\(rule.days)")
            }
        let fields = [xml("ID", "\(number)"), xml("Status", "Enabled"), xml("Filter/Prefix", rule.prefix), effect]
        return xml("LifecycleConfiguration/Rule", text(fields.joined()))
    }

    private func xml(_ path: String, _ inner: String) -> [UInt8] {
        Array(path.split(separator: "/").reversed().reduce(inner) { "<\($1)>\($0)</\($1)>" }.utf8)
    }
}
