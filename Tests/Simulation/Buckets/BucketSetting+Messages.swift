import S3Protocol

/// How clients write and read a setting.
extension BucketSetting {
    func path(in bucket: String) -> String {
        switch self {
        case .accountMetadata: ""
        case .metadata, .readACL: "/\(bucket)"
        case .tags: "/\(bucket)?tagging"
        case .publicAccess: "/\(bucket)?publicAccessBlock"
        case .notifications: "/\(bucket)?notification"
        case .ownership: "/\(bucket)?ownershipControls"
        case .payer: "/\(bucket)?requestPayment"
        case .lock: "/\(bucket)?object-lock"
        case .inventory(let id): "/\(bucket)?inventory&id=list\(id)"
        case .cors, .website, .policy, .lifecycle, .encryption, .versioning: "/\(bucket)?\(self)"
        }
    }

    /// - Parameter value: `nil` removes the setting.
    func message(for value: Value?, in bucket: String) -> (method: String, body: String) {
        guard api == .s3 else { return ("POST", "") }
        if let value { return ("PUT", document(of: value, in: bucket)) }
        return switch self {
        case .notifications: ("PUT", xml("NotificationConfiguration", ""))
        case .payer: ("PUT", xml("RequestPaymentConfiguration/Payer", "BucketOwner"))
        case .lock: ("PUT", xml("ObjectLockConfiguration/ObjectLockEnabled", "Enabled"))
        case .versioning: ("PUT", xml("VersioningConfiguration/Status", "Enabled"))
        default: ("DELETE", "")
        }
    }

    func headers(for value: Value?) -> [(String, String)] {
        guard self != .notifications else { return [("x-amz-skip-destination-validation", "true")] }
        let text = value.map { appearance(of: $0) + (self == .readACL ? padding(min($0.size, 8_000)) : "") }
        return headerNames.map { ($0, text ?? "") }
    }

    /// The `appearance` of the value in a response; `nil` if none is set.
    func shown(in response: HTTPResponse, _ document: XMLElement?) -> String? {
        func text(_ path: String) -> String? {
            let element = path.split(separator: "/").reduce(document) { parent, name in
                parent?.children.first { $0.name.elementsEqual(name.utf8) }
            }
            return element.map { String(decoding: $0.trimmedText, as: UTF8.self) }
        }
        switch self {
        case .publicAccess: return text("BlockPublicAcls")
        case .encryption: return text("Rule/BucketKeyEnabled")
        case .ownership: return text("Rule/ObjectOwnership")
        case .payer: return text("Payer") == "Requester" ? "Requester" : nil
        case .lock: return response.status == 200 ? text("Rule/DefaultRetention/Days") : BucketCall.notEnabled
        case .versioning: return text("Status") == "Enabled" ? nil : BucketCall.notEnabled
        case .metadata, .accountMetadata, .readACL:
            let marks = Set(headerNames.map { response.headers[$0].flatMap { Self.mark(in: Array($0.utf8)) } })
            return marks.count == 1 ? marks[marks.startIndex] : "a mixture"
        default: return Self.mark(in: response.body)
        }
    }

    private static func mark(in text: [UInt8]) -> String? {
        guard let start = text.firstRange(of: Array("mark".utf8)) else { return nil }
        let digits = text[start.upperBound...].prefix { $0 != UInt8(ascii: "e") }
        return "mark\(String(decoding: digits, as: UTF8.self))end"
    }

    private var headerNames: [String] {
        switch self {
        case .metadata(let group): (0..<Self.groupSize).map { "x-container-meta-\(group)-\($0)" }
        case .accountMetadata(let group): (0..<Self.groupSize).map { "x-account-meta-\(group)-\($0)" }
        case .readACL: ["x-container-read"]
        default: []
        }
    }

    private func document(of value: Value, in bucket: String) -> String {
        let mark = appearance(of: value)
        // Rules of about a kilobyte, whose prefixes no key has.
        func rules(_ rule: (_ id: String, _ prefix: String) -> String) -> String {
            (0...value.size / 1_100).map { rule("\(mark)\($0)", "\($0)/\(padding(900))") }.joined()
        }
        switch self {
        case .cors:
            let origin = xml("AllowedOrigin", mark + padding(value.size))
            return xml("CORSConfiguration/CORSRule", origin + xml("AllowedMethod", "GET"))
        case .website:
            let rest = value.size < Self.excessiveSize ? padding(value.size) : Self.noise
            return xml("WebsiteConfiguration/IndexDocument/Suffix", mark + rest)
        case .tags:
            let tags = (0...min(value.size / 300, 49)).map { xml("Key", "\(mark)\($0)") + xml("Value", padding(256)) }
            return xml("Tagging/TagSet", tags.map { xml("Tag", $0) }.joined())
        case .policy:
            return """
                {"Version":"2012-10-17","Statement":[{"Sid":"\(mark)\(padding(min(value.size, 20_000)))",\
                "Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::\(bucket)/none"}]}
                """
        case .lifecycle:
            let rest = xml("Status", "Enabled") + xml("Expiration/Days", "1")
            return xml("LifecycleConfiguration", rules { xml("Rule", xml("ID", $0) + xml("Filter/Prefix", $1) + rest) })
        case .notifications:
            let rest = xml("Topic", "arn:aws:sns:us-east-1:owner:hook") + xml("Event", "s3:ObjectCreated:*")
            let topics = rules { id, prefix in
                let filter = xml("Filter/S3Key/FilterRule", xml("Name", "prefix") + xml("Value", prefix))
                return xml("TopicConfiguration", xml("Id", id) + rest + filter)
            }
            return xml("NotificationConfiguration", topics)
        case .inventory(let id):
            let destination = xml("Bucket", "arn:aws:s3:::\(bucket)") + xml("Format", "CSV") + xml("Prefix", mark)
            let fields = [
                xml("Id", "list\(id)"), xml("IsEnabled", "false"), xml("Destination/S3BucketDestination", destination),
                xml("Schedule/Frequency", "Daily"), xml("IncludedObjectVersions", "All"),
            ]
            return xml("InventoryConfiguration", fields.joined())
        case .publicAccess: return xml("PublicAccessBlockConfiguration/BlockPublicAcls", mark)
        case .encryption:
            let method = xml("ApplyServerSideEncryptionByDefault/SSEAlgorithm", "AES256")
            return xml("ServerSideEncryptionConfiguration/Rule", method + xml("BucketKeyEnabled", mark))
        case .ownership: return xml("OwnershipControls/Rule/ObjectOwnership", mark)
        case .payer: return xml("RequestPaymentConfiguration/Payer", mark)
        case .lock:
            let rule = xml("Rule/DefaultRetention", xml("Mode", "GOVERNANCE") + xml("Days", mark))
            return xml("ObjectLockConfiguration", xml("ObjectLockEnabled", "Enabled") + rule)
        case .versioning, .metadata, .accountMetadata, .readACL: return ""
        }
    }

    private func padding(_ count: Int) -> String { String(repeating: "x", count: count) }

    /// Letters and digits that are too many even when compressed.
    private static let noise = {
        var random = SeededGenerator(seed: 1)
        return (0..<excessiveSize / 12).map { _ in String(random.next(), radix: 36, uppercase: true) }.joined()
    }()

    private func xml(_ path: String, _ inner: String) -> String { BucketCall.element(path, inner) }
}
