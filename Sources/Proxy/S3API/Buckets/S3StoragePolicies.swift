import HTTPServer
import JSON
import Proxy
import S3Protocol
import StorageWire

/// Our subresource `?ringfort-storage-policy`. See Documentation/guides/erasure-coding.md.
enum S3StoragePolicies {
    private static let header: StaticString = "x-ringfort-storage-policy"

    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let state = try await permit.readState()
        guard state.isLive, let head = state.head else { throw OperationError(.notFound) }
        let total = state.bytesWithSnapshots
        let conversion = ConversionProgress(of: head).map { progress -> JSONValue in
            [
                "bytes": .integer(Int(progress.hasMovedAll ? total : min(progress.bytes, total))),
                "totalBytes": .integer(Int(total)), "hasMovedAll": .bool(progress.hasMovedAll),
                "problem": progress.problem.isEmpty ? .null : .string(progress.problem),
            ]
        }
        return request.response(json: [
            "storagePolicy": .string(request.cluster.policyName(head.bodyPolicy)),
            "recordPolicy": .string(request.cluster.policyName(head.policy)), "conversion": conversion ?? .null,
        ])
    }

    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let policy = try named(by: request) else { throw S3Error(.invalidArgument, "\(header) is missing.") }
        do { try await permit.convert(to: policy) } catch let error as OperationError
            where error.kind == .conflict
        {
            // Clients would repeat the request after the usual code, OperationAborted.
            throw S3Error(.invalidBucketState, String(decoding: error.text ?? [], as: UTF8.self))
        }
        return request.response(.ok)
    }

    /// `nil` if the request names none.
    static func named(by request: ProxyRequest) throws(S3Error) -> StoragePolicy? {
        guard let name = request.head.value(of: header) else { return nil }
        guard let policy = request.cluster.policy(named: Array(name)), !policy.isDeprecated else {
            let names = request.cluster.policies.filter { !$0.isDeprecated }.map(\.name).joined(separator: ", ")
            throw S3Error(.invalidArgument, "There is no such storage policy. Choose one of: \(names).")
        }
        return policy
    }
}
