import HTTPServer
import S3Protocol
import StorageWire

/// GetBucketLogging.
final class S3LoggingGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            var xml = XMLWriter("BucketLoggingStatus")
            if let logging = bucket.logging { xml.add(logging) }
            respond(xml.finish())
        }
    }
}

/// PutBucketLogging.
final class S3LoggingPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        guard let account, let container else { throw S3Error(.noSuchBucket) }
        guard isOwner else { throw S3Error(.accessDenied) }
        guard var logging = try LoggingConfiguration.parse(document, owner: account) else {
            return change(S3Item.logging, []) { [self] in respond(.ok, headers()) }
        }
        // Each log would be another request to write down.
        guard logging.bucket != container else {
            throw S3Error(.invalidArgument, "A bucket can't take its own log")
        }
        let author = try s3.authorsItem(.logging, buckets: facts.map { [$0.head] } ?? [], of: self)
        findBucket(logging.bucket) { [self] result in
            guard case .success(let facts?) = result else {
                if case .failure(let error) = result { return fail(error) }
                return fail(S3Error(.invalidTargetBucketForLogging))
            }
            logging.account = facts.head.account
            guard facts.logging == nil else {
                return fail(S3Error(.invalidArgument, "The bucket that takes the log has one itself"))
            }
            guard facts.head.takesLog(logging, ofBucket: container, account: account) else {
                return fail(
                    S3Error(
                        .accessDenied,
                        "The policy of the target bucket does not let logging.s3.amazonaws.com put objects there"))
            }
            change(S3Item.logging, logging.stored, beside: [author]) { [self] in respond(.ok, headers()) }
        }
    }
}
