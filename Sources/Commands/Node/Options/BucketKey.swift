import Access
import ArgumentParser

/// An application's S3 key pair in a new store, which gives access to one of the administrator's buckets.
struct BucketKey {
    let id: [UInt8]
    let secret: [UInt8]
    private let bucket: Substring

    static let maxCount = 100

    /// Parses `BUCKET:ACCESS_KEY:SECRET_KEY`. Errors do not quote it, because any part may be a misplaced secret.
    init(_ text: String) throws {
        let parts = text.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
        guard parts.count == 3, (3...63).contains(parts[0].count),
            parts[0].allSatisfy({ $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-" || $0 == ".") })
        else { throw ValidationError("--bucket-key is BUCKET:ACCESS_KEY:SECRET_KEY, with a valid bucket name") }
        bucket = parts[0]
        id = Array(parts[1].utf8)
        secret = Array(parts[2].utf8)
    }

    /// Adds a user who is named after the access key.
    func add(to users: inout UserFile, account: [UInt8], now: UInt64) throws(UserFile.Failure) {
        let document = """
            {"Version": "2012-10-17", "Statement": {"Effect": "Allow",
             "Action": ["s3:ListBucket*", "s3:GetBucketLocation", "s3:GetObject*", "s3:PutObject",
              "s3:PutObjectTagging", "s3:DeleteObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"],
             "Resource": ["arn:aws:s3:::\(bucket)", "arn:aws:s3:::\(bucket)/*"]}}
            """
        let policy = NamedPolicy(name: Array("bucket-key".utf8), document: Array(document.utf8))
        // Not the secret key, so that removing the pair ends the application's access.
        guard let password = try? RandomBytes.makeKeyText() else { throw .badKey }
        try users.add(account: account, name: id, key: password, roles: [], now: now)
        try users.importAccessKey(id: id, secret: secret, account: account, name: id, now: now)
        try users.setPolicy(policy, account: account, name: id, now: now)
    }
}
