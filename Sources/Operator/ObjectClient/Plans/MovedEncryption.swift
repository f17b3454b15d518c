import HTTPClient
import LocalNode

/// Keeps the copy of an object as encrypted as its source, or says that it is not.
struct MovedEncryption: Sendable {
    private let kmsKey: String?

    private static let methodHeader = "x-amz-server-side-encryption"
    private static let keyHeader = "x-amz-server-side-encryption-aws-kms-key-id"

    /// `nil` if the source is not encrypted.
    init?(of source: ObjectHead) {
        guard source.response.header(Self.methodHeader) != nil else { return nil }
        kmsKey = source.response.header(Self.keyHeader)
    }

    /// What the copy has to ask for. Another bucket's own KMS key prevails, and no key exists at another endpoint.
    func headers(from source: S3Location, to target: S3Location, _ context: TransferContext) throws -> [HTTPField] {
        var kept: [HTTPField] = []
        if let kmsKey, !context.hasTwoEndpoints {
            kept = [HTTPField(Self.methodHeader, "aws:kms"), HTTPField(Self.keyHeader, kmsKey)]
            if source.bucket == target.bucket { return kept }
        }
        // A default that cannot be read may be none.
        let usual =
            try S3Failure.ignoring(403, 501) {
                try BucketConfiguration(of: Bucket(target, context.client)).encryption()
            } ?? nil
        guard let usual else { return kept.isEmpty ? [HTTPField(Self.methodHeader, "AES256")] : kept }
        return usual.kmsKey == nil ? kept : []
    }

    /// Why the copy does not count, if it does not.
    func refusal(of copy: ObjectHead) -> String? {
        guard Self(of: copy) == nil else { return nil }
        return
            "the copy is not encrypted, unlike the source. Turn on the bucket's encryption, or pass --allow-unencrypted"
    }

    /// - Parameter copy: `nil` for a file.
    func warning(about copy: ObjectHead?) -> String? {
        let new = copy?.response.header(Self.keyHeader)
        guard let kmsKey, new != kmsKey else { return nil }
        return "the copy has \(new.map { "the KMS key \($0)" } ?? "no KMS key"), and the source had \(kmsKey)"
    }
}

extension Copy {
    /// For `cp` and `sync`. Returns the number of bytes.
    func runKeepingEncryption(_ context: TransferContext) throws -> Int64 {
        guard context.settings.keepsEncryption, let from = source?.object, let to = targetLocation,
            from.location != to || context.hasTwoEndpoints,
            let encryption = MovedEncryption(of: try context.source.head(from))
        else { return try run(context) }
        let size = try run(context, encryptedWith: encryption.headers(from: from.location, to: to, context))
        // Some stores ignore the request. Their copy must not stay, or the next `sync` would take it for done.
        guard let head = try S3Failure.ignoring(403, in: { try context.client.head(ObjectEntry(location: to)) }),
            let refusal = encryption.refusal(of: head)
        else { return size }
        try context.client.send(
            S3Request("DELETE", ObjectEntry(location: to, versionID: head.response.header("x-amz-version-id"))))
        throw CommandError(refusal)
    }

    /// Returns the number of bytes.
    func run(_ context: TransferContext, encryptedWith headers: [HTTPField]) throws -> Int64 {
        var context = context
        context.encryptionHeaders = headers
        do { return try run(context) } catch let failure as S3Failure where failure.status == 501 && !headers.isEmpty {
            throw CommandError(
                "the source is encrypted, and the target cannot encrypt. To copy it all the same, pass --allow-unencrypted"
            )
        }
    }
}
