import Access
import HTTPServer
import NIOCore
import Proxy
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
            case .privateKey: S3Error(.accessDenied, EncryptionProblem.privateKeyMessage)
            case .noStoreKey: S3Error(.notImplemented, EncryptionProblem.noStoreKeyMessage)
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

extension Encryption {
    /// The encryption that the client asks for a new object; `nil` if it names none.
    ///
    /// - Throws: `InvalidArgument`; `AccessDenied` if the bucket blocks it.
    static func requested(by fields: some HeaderFields, _ permit: ObjectPermit) throws(S3Error) -> Encryption? {
        let encryption = try Encryption(fields)
        guard !permit.bucket.head.blocks(encryption) else {
            throw S3Error(.accessDenied, "This bucket has blocked upload requests that specify SSE-C.")
        }
        guard !permit.lacksKey(for: encryption) else { throw S3Error(EncryptionProblem.noStoreKey) }
        guard let encryption, permit.plan.replica?.description.keepsEncryption != true else { return encryption }
        guard permit.plan.replicaOrigin == nil else { return encryption.ofReplica(in: permit.bucket) }
        // Without a key manager, the bucket's key is no safer than the cluster key.
        return permit.hasManagedKeys ? encryption.atLeast(permit.bucket.encryption) : encryption
    }
}
