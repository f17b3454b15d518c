import JSON
import Proxy
import S3Protocol

/// Our subresource `?ringfort-usage`: space by term, with its history.
enum S3Usage {
    static func getOfBucket(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try requireUpgrade(request)
        // They would satisfy a policy that lets somebody list only a part of the bucket.
        let limits: [StaticString] = ["prefix", "delimiter", "max-keys"]
        guard limits.allSatisfy({ request.s3.parameters.value(of: $0) == nil }) else {
            throw S3Error(
                .invalidArgument, "Usage is that of the whole bucket, and takes no prefix, delimiter or max-keys.")
        }
        guard permit.table.snapshot == nil else {
            throw S3Error(.invalidRequest, "The space of a snapshot is counted with its bucket.")
        }
        return request.response(json: try await permit.usageReport().json())
    }

    static func getOfAccount(_ request: ProxyRequest, _ permit: AccountPermit) async throws -> ProxyResponse {
        try requireUpgrade(request)
        return request.response(json: try await permit.usageReport().json(parts: ["buckets"]))
    }

    private static func requireUpgrade(_ request: ProxyRequest) throws(S3Error) {
        guard UsageMeter.isAvailable(in: request.cluster) else {
            throw S3Error(.invalidRequest, UsageMeter.unfinishedUpgrade)
        }
    }
}
