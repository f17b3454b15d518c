import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// GetBucketReplication.
final class S3ReplicationGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            guard let rules = bucket.replication else { return fail(S3Error(.replicationConfigurationNotFoundError)) }
            respond(rules.document.written())
        }
    }
}

/// PutBucketReplication. Both buckets keep versions, and belong to the same account.
final class S3ReplicationPut: S3DocumentRequest {
    override var longestBody: Int { 2 * CompressedItem.maxLength }

    override func received(_ document: XMLElement?) throws(S3Error) {
        // Whoever is only let in by this bucket's policy could write into others so.
        guard let account, owns(account) else { throw S3Error(.accessDenied) }
        let rules = try ReplicationRules(document)
        func check(_ rest: ArraySlice<ReplicationRules.Rule>) {
            guard let rule = rest.first else {
                let stored = Array(rules.document.written().readableBytesView)
                return change(S3Item.replication, stored) { [self] in respond(.ok, headers()) }
            }
            findBucket(rule.bucket) { [self] result in
                if case .failure(let error) = result { return fail(error) }
                guard case .success(let facts?) = result, rule.bucket != container else {
                    return fail(S3Error(.invalidRequest, "Destination bucket must exist, and be another one."))
                }
                guard facts.head.account == account else {
                    return fail(S3Error(.accessDenied, "The destination bucket belongs to another account"))
                }
                guard facts.versioning == .kept else {
                    return fail(S3Error(.invalidRequest, "Destination bucket must have versioning enabled."))
                }
                consultPolicy("s3:PutObject", facts, key: nil) { [self] verdict in
                    guard verdict != .denied else { return fail(S3Error(.accessDenied)) }
                    check(rest.dropFirst())
                }
            }
        }
        readBucket { [self] bucket in
            guard Versioning(bucket) == .kept else {
                return fail(
                    S3Error(
                        .invalidRequest,
                        "Versioning must be 'Enabled' on the bucket to apply a replication configuration"))
            }
            var buckets = Set<[UInt8]>()
            check(rules.rules.filter { buckets.insert($0.bucket).inserted }[...])
        }
    }
}

/// DeleteBucketReplication.
final class S3ReplicationDelete: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        change(S3Item.replication, []) { [self] in respond(.noContent, headers()) }
    }
}
