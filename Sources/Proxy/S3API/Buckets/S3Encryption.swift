import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// A bucket's default encryption, and the kinds of encryption that it blocks.
enum S3Encryption {
    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let bucket = try await permit.readHead()
        let blocked = bucket.item(S3Item.blockedEncryption)
        let encryption = permit.defaultEncryption(of: bucket)
        guard encryption != nil || blocked != nil else {
            throw S3Error(.serverSideEncryptionConfigurationNotFoundError)
        }
        var xml = XMLWriter("ServerSideEncryptionConfiguration")
        xml.add("Rule") { xml in
            if let encryption {
                xml.add("ApplyServerSideEncryptionByDefault") { xml in
                    guard case .named(let name) = encryption else { return xml.add("SSEAlgorithm", "AES256") }
                    xml.add("SSEAlgorithm", "aws:kms")
                    xml.add("KMSMasterKeyID", name)
                }
            }
            xml.add("BucketKeyEnabled", bucket.item(S3Item.bucketKey) != nil)
            if let blocked { xml.add("BlockedEncryptionTypes") { $0.add("EncryptionType", blocked) } }
        }
        return request.response(xml: xml.finish())
    }

    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let document = try await S3Document(of: request).xml(), document.has("ServerSideEncryptionConfiguration"),
            document.all("Rule").count == 1, let rule = document.child("Rule")
        else { throw S3Error(.malformedXML) }
        let (stored, encryption) = try defaultEncryption(in: rule)
        let blocked = try blockedType(in: rule)
        guard !stored.isEmpty || !blocked.isEmpty else { throw S3Error(.malformedXML) }
        let bucketKey = rule.child("BucketKeyEnabled")?.trimmedText ?? []
        let others = [
            ObjectHead.Header(name: S3Item.bucketKey, value: bucketKey.isTrueValue ? bucketKey : []),
            ObjectHead.Header(name: S3Item.blockedEncryption, value: blocked),
        ]
        do { try await permit.requireKey(for: encryption) } catch { throw S3Error(error) }
        try await permit.setItem(S3Item.encryption, stored, beside: others)
        return request.response(.ok)
    }

    static func delete(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try await permit.deleteItem(S3Item.encryption, beside: [.init(name: S3Item.blockedEncryption, value: [])])
    }

    /// The stored form is empty if the rule has no default.
    private static func defaultEncryption(in rule: XMLElement) throws(S3Error) -> (stored: [UInt8], Encryption?) {
        guard let element = rule.child("ApplyServerSideEncryptionByDefault") else { return ([], nil) }
        guard let method = element.child("SSEAlgorithm")?.trimmedText else { throw S3Error(.malformedXML) }
        let name = element.child("KMSMasterKeyID")?.trimmedText
        let stored = method + (name.map { [UInt8(ascii: " ")] + ByteText.hex($0) } ?? [])
        return (stored, try Encryption(method: method, name: name))
    }

    private static func blockedType(in rule: XMLElement) throws(S3Error) -> [UInt8] {
        let types = Set(rule.child("BlockedEncryptionTypes")?.all("EncryptionType").map(\.trimmedText) ?? [])
        guard types.count <= 1, types.allSatisfy({ $0.equals("SSE-C") || $0.equals("NONE") }) else {
            throw S3Error(.malformedXML)
        }
        return types.first ?? []
    }
}
