import Encoding
import HTTPClient
package import JSON
import LocalNode
import NIOCore
import S3Protocol
import TextFiles

/// Reads and changes a bucket's lifecycle rules, object lock, default encryption and policy.
package struct BucketConfiguration {
    /// Object lock is on. With a mode, new versions get that retention.
    package struct Lock {
        package let mode: String?
        package let days: Int?

        package init(mode: String?, days: Int?) {
            self.mode = mode
            self.days = days
        }
    }

    /// How new objects are encrypted.
    package struct Encryption {
        package let algorithm: String
        package let kmsKey: String?
    }

    private let bucket: Bucket

    private static let maxFileBytes = 1 << 20
    private static let defaultEncryption = "ApplyServerSideEncryptionByDefault"

    package init(of bucket: Bucket) { self.bucket = bucket }

    /// Reads a file with a policy or with lifecycle rules.
    package static func json(at path: String) throws -> JSONValue {
        guard let text = try TextFile.read(path, limit: maxFileBytes) else {
            throw CommandError("there is no such file")
        }
        do { return try JSONValue(parsing: text.utf8) } catch {
            throw CommandError("\(SavedText.position(of: error.offset, in: Array(text.utf8))): \(error.reason)")
        }
    }

    /// Runs `read`, unless the endpoint lacks that setting or these keys may not see it.
    package static func ifReadable(_ read: () throws -> Void) throws {
        // An endpoint that does not know a setting may respond with a listing, which is no valid document for it.
        do { _ = try S3Failure.ignoring(400, 403, 405, 501, in: read) } catch is CommandError {}
    }

    package func lifecycle() throws -> LifecycleDocument {
        var lifecycle = LifecycleDocument()
        lifecycle.rules = try read("lifecycle", "LifecycleConfiguration")?.all("Rule") ?? []
        return lifecycle
    }

    /// Replaces all rules.
    package func setLifecycle(_ lifecycle: LifecycleDocument) throws {
        guard !lifecycle.rules.isEmpty else { return try delete("lifecycle") }
        // This setting is not in the document, and a request without it would reset it.
        let current = try S3Failure.ignoring(403, 404) { try bucket.client.send(bucket.request("GET", "lifecycle")) }
        let kept = current?.headers.filter { $0.isNamed("x-amz-transition-default-minimum-object-size") }
        try write("lifecycle", lifecycle.document, headers: kept ?? [])
    }

    /// `nil` if object lock is off. A year counts as 365 days.
    package func lock() throws -> Lock? {
        guard let document = try read("object-lock", "ObjectLockConfiguration"),
            document.string("ObjectLockEnabled") == "Enabled"
        else { return nil }
        let retention = document.child("Rule")?.child("DefaultRetention")
        let days = retention?.string("Days").flatMap { Int($0) }
        let years = retention?.string("Years").flatMap { Int16($0) }
        return Lock(mode: retention?.string("Mode")?.lowercased(), days: days ?? years.map { Int($0) * 365 })
    }

    /// Also turns versioning on. Neither can be turned off afterwards.
    package func setLock(_ lock: Lock) throws {
        let hadVersioning = try bucket.versioning() == .on
        if !hadVersioning { try bucket.setVersioning(true) }
        var members = [XMLElement("ObjectLockEnabled", text: "Enabled")]
        if let mode = lock.mode, let days = lock.days {
            let retention = [XMLElement("Mode", text: mode.uppercased()), XMLElement("Days", text: String(days))]
            members.append(XMLElement("Rule", [XMLElement("DefaultRetention", retention)]))
        }
        do { try write("object-lock", XMLElement("ObjectLockConfiguration", members)) } catch  where !hadVersioning {
            throw CommandError("versioning is now on, but object lock could not be set: \(error)")
        }
    }

    package func encryption() throws -> Encryption? {
        let element = try encryptionRule().first { $0.name.text == Self.defaultEncryption }
        return element?.string("SSEAlgorithm").map {
            Encryption(algorithm: $0, kmsKey: element?.string("KMSMasterKeyID"))
        }
    }

    /// Turns on SSE-S3, or SSE-KMS with a key, or neither. The kinds of encryption that the bucket blocks stay blocked.
    package func setEncryption(_ isOn: Bool, kmsKey: String?) throws {
        var rule = try encryptionRule().filter {
            $0.has("BlockedEncryptionTypes") || (kmsKey != nil && $0.has("BucketKeyEnabled"))
        }
        if isOn {
            var members = [XMLElement("SSEAlgorithm", text: kmsKey == nil ? "AES256" : "aws:kms")]
            if let kmsKey { members.append(XMLElement("KMSMasterKeyID", text: kmsKey)) }
            rule.insert(XMLElement(Self.defaultEncryption, members), at: 0)
        }
        guard !rule.isEmpty else { return try delete("encryption") }
        try write("encryption", XMLElement("ServerSideEncryptionConfiguration", [XMLElement("Rule", rule)]))
    }

    package func policy() throws -> JSONValue? {
        let (members, statements) = try bucket.policy()
        return statements.isEmpty ? nil : .object(members + [JSONMember("Statement", .array(statements))])
    }

    package func setPolicy(_ policy: JSONValue?) throws {
        guard let policy else { return try delete("policy") }
        try bucket.client.send(bucket.request("PUT", "policy").with(body: policy.encoded))
    }

    private func encryptionRule() throws -> [XMLElement] {
        try read("encryption", "ServerSideEncryptionConfiguration")?.child("Rule")?.children ?? []
    }

    private func read(_ subresource: String, _ root: StaticString) throws -> XMLElement? {
        try S3Failure.ignoring(404) { try bucket.client.document(root, bucket.request("GET", subresource)) }
    }

    private func write(_ subresource: String, _ document: XMLElement, headers: [HTTPField] = []) throws {
        var request = bucket.request("PUT", subresource)
        request.headers = headers
        try bucket.client.send(request.with(body: Array(document.written().readableBytesView)))
    }

    private func delete(_ subresource: String) throws { try bucket.client.send(bucket.request("DELETE", subresource)) }
}
