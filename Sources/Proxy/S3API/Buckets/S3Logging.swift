import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// Where a bucket's access log goes.
enum S3Logging {
    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        var xml = XMLWriter("BucketLoggingStatus")
        if let logging = try await permit.readHead().logging { xml.add(logging) }
        return request.response(xml: xml.finish())
    }

    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let document = try await S3Document(of: request).xml()
        guard var logging = try LoggingConfiguration.parse(document, owner: permit.account) else {
            try await permit.setItem(S3Item.logging, [])
            return request.response(.ok)
        }
        // Each log object would be another request to log.
        guard logging.bucket != permit.name else { throw S3Error(.invalidArgument, "A bucket can't take its own log") }
        let author = try permit.authorsItem(.logging)
        guard let target = try await request.gate.bucket(named: logging.bucket) else {
            throw S3Error(.invalidTargetBucketForLogging)
        }
        logging.account = target.head.account
        guard target.logging == nil else {
            throw S3Error(.invalidArgument, "The bucket that takes the log has one itself")
        }
        guard target.head.takesLog(logging, ofBucket: permit.name, account: permit.account) else {
            throw S3Error(
                .accessDenied, "The policy of the target bucket does not let logging.s3.amazonaws.com put objects there"
            )
        }
        try await permit.setItem(S3Item.logging, logging.stored, beside: [author])
        return request.response(.ok)
    }
}
