import Cryptography
import NIOCore
import S3Protocol

/// Moves the webhooks of a stopped MinIO, and its buckets' rules for them.
///
/// Those of a running one stay behind, because each later run would announce its copies and deletions a second time.
struct NotificationMove {
    let client: S3Client
    let record: MigrationRecord
    let isDryRun: Bool

    private static let webhook = "notify_webhook"

    /// Returns the names of the targets that are not here.
    func moveTargets(of volume: any StoppedMinIO) throws -> [String] {
        var lost: [String] = []
        for (kind, targets) in try volume.serverConfiguration() where kind.hasPrefix("notify_") {
            for (target, values) in targets where values["enable"] != "off" {
                let name = "the notification target \(kind):\(target)"
                guard kind == Self.webhook, values["client_cert"] == nil else {
                    lost.append(name)
                    continue
                }
                guard let endpoint = values["endpoint"] else { continue }
                if let reason = try move(target, endpoint: endpoint, token: values["auth_token"] ?? "") {
                    lost.append("\(name) (\(reason))")
                }
            }
        }
        return lost.sorted()
    }

    /// Returns why it was not moved.
    private func move(_ name: String, endpoint: String, token: String) throws -> String? {
        // As at MinIO, a variable comes before the stored setting.
        let variable = "MINIO_NOTIFY_WEBHOOK_ENDPOINT" + (name == "_" ? "" : "_" + name)
        guard environmentVariable(variable) == nil, !isDryRun else { return nil }
        guard !(name + endpoint + token).contains(where: { $0 == "\"" || $0.isNewline }) else {
            return "it has a quotation mark or a line break"
        }
        let line = "\(Self.webhook):\(name) enable=on endpoint=\"\(endpoint)\" auth_token=\"\(token)\""
        let entry = MigrationRecord.Entry(source: MigrationItem.digest(line), target: "")
        guard record.entries["webhook \(name)"] != entry else { return nil }
        let sealed = try MinIOSealing.seal(Array(line.utf8), password: client.endpoint.secretKey, isQuick: true)
        do { try MinIOAdmin(client).send("PUT", "set-config-kv", body: sealed) } catch let failure as MinIOAdmin.Failure
        {
            return failure.status == 501
                ? "add it with `ringfort settings set notifications.targets \(name)=URL`" : failure.description
        }
        record.entries["webhook \(name)"] = entry
        try record.save()
        return nil
    }

    /// Returns the names of the rules that are not here. Rules that somebody else has set here stay.
    func moveRules(_ wanted: XMLElement, of bucket: S3Location) throws -> [String] {
        func present() throws -> String {
            try client.configuration("notification", "NotificationConfiguration", of: bucket)?.canonicalConfiguration
                ?? ""
        }
        guard !isDryRun else { return [] }
        let (name, found) = (BucketItems.name(.notifications, of: bucket), try present())
        let recorded = record.entries[name]
        guard found.isEmpty || recorded == .pending || recorded?.target == MigrationItem.digest(found) else {
            return ["the notifications of the bucket \(bucket.bucket), which has others here"]
        }
        record.entries[name] = .pending
        try record.save()
        var lost: [String] = []
        if try refusal(of: wanted.children, in: bucket) != nil {
            var accepted: [XMLElement] = []
            for rule in wanted.children {
                guard let reason = try refusal(of: accepted + [rule], in: bucket) else {
                    accepted.append(rule)
                    continue
                }
                let target = rule.string("Queue") ?? rule.string("Topic") ?? rule.string("CloudFunction") ?? "nobody"
                lost.append("the notification of \(target) by the bucket \(bucket.bucket) (\(reason))")
            }
        }
        record.entries[name] = MigrationRecord.Entry(source: "", target: MigrationItem.digest(try present()))
        try record.save()
        return lost
    }

    /// Sets the rules, or returns why the store refuses them.
    private func refusal(of rules: [XMLElement], in bucket: S3Location) throws -> String? {
        let body = Array(XMLElement("NotificationConfiguration", rules).written().readableBytesView)
        do { try client.send(S3Request("PUT", bucket, query: ["notification": ""]).with(body: body)) } catch let failure
            as S3Failure where !failure.isOutage
        {
            return failure.description
        }
        return nil
    }
}
