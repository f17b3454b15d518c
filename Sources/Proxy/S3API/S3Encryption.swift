import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// The headers that speak of encryption.
extension Encryption {
    /// How a new object is to be encrypted; `nil` when the client says nothing.
    ///
    /// - Throws: `InvalidArgument`
    init?(_ fields: some HeaderFields) throws(S3Error) {
        let customer = try CustomerKey(
            algorithm: fields.value(of: "x-amz-server-side-encryption-customer-algorithm"),
            key: fields.value(of: "x-amz-server-side-encryption-customer-key"),
            digest: fields.value(of: "x-amz-server-side-encryption-customer-key-MD5"))
        let method = fields.value(of: "x-amz-server-side-encryption")
        let name = fields.value(of: "x-amz-server-side-encryption-aws-kms-key-id")
        if let customer {
            guard method == nil, name == nil else {
                throw S3Error(
                    .invalidArgument,
                    "Server Side Encryption with Customer provided key is incompatible with the encryption method specified"
                )
            }
            self = .customer(customer)
            return
        }
        guard let method else {
            guard name == nil else {
                throw S3Error(.invalidArgument, "A key id needs x-amz-server-side-encryption: aws:kms")
            }
            return nil
        }
        try self.init(method: method, name: name)
    }
}

extension CustomerKey {
    /// `nil` without any of the three.
    init?(algorithm: [UInt8]?, key: [UInt8]?, digest: [UInt8]?) throws(S3Error) {
        guard algorithm != nil || key != nil || digest != nil else { return nil }
        guard let algorithm, algorithm.equals("AES256") else {
            throw S3Error(
                .invalidArgument,
                "Requests specifying Server Side Encryption with Customer provided keys must provide a valid encryption algorithm."
            )
        }
        guard let key, let bytes = ByteText.bytes(base64: key), bytes.count == ObjectKeys.length else {
            throw S3Error(.invalidArgument, "The secret key was invalid for the specified algorithm.")
        }
        guard let digest, digest == ByteText.base64(BodyDigest.md5(bytes)) else {
            throw S3Error(
                .invalidArgument, "The calculated MD5 hash of the key did not match the hash that was provided.")
        }
        self.init(key: bytes, digest: digest)
    }
}

extension S3Error {
    init(_ problem: EncryptionProblem) {
        self =
            switch problem {
            case .needsKey:
                S3Error(
                    .invalidRequest,
                    "The object was stored using a form of Server Side Encryption. The correct parameters must be provided to retrieve the object."
                )
            case .wrongKey:
                S3Error(.invalidRequest, "The encryption parameters are not applicable to this object.")
            case .unavailable: S3Error(.serviceUnavailable, KeyRefusal.unavailable.message)
            case .refused(let refusal):
                S3Error(
                    refusal == .disabled ? .keyDisabled : refusal == .pendingDeletion ? .keyInvalidState : .keyNotFound,
                    refusal.message)
            }
    }
}

extension ResponseHeaders {
    /// Tells how a new object is encrypted, with what its client has said for a key service.
    mutating func add(_ encryption: Encryption?, askedBy head: RequestHead) {
        add(encryption, nil)
        guard case .named = encryption else { return }
        let echoed: [StaticString] = [
            "x-amz-server-side-encryption-context", "x-amz-server-side-encryption-bucket-key-enabled",
        ]
        for name in echoed { if let value = head.value(of: name) { append(name, bytes: value) } }
    }

    /// Tells how an object is encrypted.
    ///
    /// - Parameter customer: the key that the client has sent.
    mutating func add(_ encryption: Encryption?, _ customer: CustomerKey?) {
        switch encryption {
        case nil: break
        case .store: append("x-amz-server-side-encryption", "AES256")
        case .named(let name):
            append("x-amz-server-side-encryption", "aws:kms")
            append("x-amz-server-side-encryption-aws-kms-key-id", bytes: name)
        case .customer(let own):
            append("x-amz-server-side-encryption-customer-algorithm", "AES256")
            if let digest = (own ?? customer)?.digest {
                append("x-amz-server-side-encryption-customer-key-MD5", bytes: digest)
            }
        }
    }
}

extension GatewayRequest {
    /// How the client wants what he writes to be encrypted; `nil` when he says nothing.
    ///
    /// - Throws: `InvalidArgument`; `AccessDenied` where the bucket does not take that.
    func givenEncryption(_ fields: some HeaderFields) throws(S3Error) -> Encryption? {
        let encryption = try Encryption(fields)
        guard facts?.head.blocks(encryption) != true else {
            throw S3Error(.accessDenied, "This bucket has blocked upload requests that specify SSE-C.")
        }
        return call.replicaOrigin == nil ? encryption : encryption?.ofReplica(in: facts)
    }
}

/// GetBucketEncryption.
final class S3EncryptionGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            let blocked = bucket.item(S3Item.blockedEncryption)
            guard bucket.encryption != nil || blocked != nil else {
                return fail(S3Error(.serverSideEncryptionConfigurationNotFoundError))
            }
            var xml = XMLWriter("ServerSideEncryptionConfiguration")
            xml.add("Rule") { xml in
                if let encryption = bucket.encryption {
                    xml.add("ApplyServerSideEncryptionByDefault") { xml in
                        guard case .named(let name) = encryption else { return xml.add("SSEAlgorithm", "AES256") }
                        xml.add("SSEAlgorithm", "aws:kms")
                        xml.add("KMSMasterKeyID", name)
                    }
                }
                xml.add("BucketKeyEnabled", bucket.item(S3Item.bucketKey) != nil)
                if let blocked { xml.add("BlockedEncryptionTypes") { $0.add("EncryptionType", blocked) } }
            }
            respond(xml.finish())
        }
    }
}

/// PutBucketEncryption.
final class S3EncryptionPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        guard let document, document.has("ServerSideEncryptionConfiguration"), document.all("Rule").count == 1,
            let rule = document.child("Rule")
        else { throw S3Error(.malformedXML) }
        let ((method, encryption), blocked) = (try Self.method(rule), try Self.blocked(rule))
        guard !method.isEmpty || !blocked.isEmpty else { throw S3Error(.malformedXML) }
        let flag = rule.child("BucketKeyEnabled")?.trimmedText ?? []
        let others = [
            ObjectHead.Header(name: S3Item.bucketKey, value: flag.isTrueValue ? flag : []),
            ObjectHead.Header(name: S3Item.blockedEncryption, value: blocked),
        ]
        guard let account else { return fail(OperationError(.notFound)) }
        loop.findKey(for: encryption, in: account) { [self] key in
            if case .failure(let problem) = key { return fail(S3Error(problem)) }
            change(S3Item.encryption, method, beside: others) { [self] in respond(.ok, headers()) }
        }
    }

    /// As it is stored; empty without a default.
    private static func method(_ rule: XMLElement) throws(S3Error) -> ([UInt8], Encryption?) {
        guard let element = rule.child("ApplyServerSideEncryptionByDefault") else { return ([], nil) }
        guard let method = element.child("SSEAlgorithm")?.trimmedText else { throw S3Error(.malformedXML) }
        let name = element.child("KMSMasterKeyID")?.trimmedText
        return (method + (name.map { [32] + ByteText.hex($0) } ?? []), try Encryption(method: method, name: name))
    }

    private static func blocked(_ rule: XMLElement) throws(S3Error) -> [UInt8] {
        let types = Set(rule.child("BlockedEncryptionTypes")?.all("EncryptionType").map(\.trimmedText) ?? [])
        guard types.count <= 1, types.allSatisfy({ $0.equals("SSE-C") || $0.equals("NONE") }) else {
            throw S3Error(.malformedXML)
        }
        return types.first ?? []
    }
}

/// DeleteBucketEncryption.
final class S3EncryptionDelete: GatewayRequest {
    override func run() {
        let blocked = ObjectHead.Header(name: S3Item.blockedEncryption, value: [])
        change(S3Item.encryption, [], beside: [blocked]) { [self] in respond(.noContent, headers()) }
    }
}
