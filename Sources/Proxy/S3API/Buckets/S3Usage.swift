import JSON
import Proxy
import S3Protocol

/// Our subresource `?ringfort-usage`: space by term, with its history.
enum S3Usage {
    static func getOfBucket(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try requireUpgrade(request)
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
