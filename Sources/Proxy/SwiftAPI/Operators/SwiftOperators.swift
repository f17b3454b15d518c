import Access
import Daemon
import HTTPServer
import NIOCore
import Proxy
import Ring
import StorageWire

/// What only operators may see: the locations of replicas, and reports on this node.
///
/// It takes a reseller admin's token, or an address that operators have allowed. Localhost is not trusted, because a
/// load balancer or a TLS terminator may run there.
enum SwiftOperators {
    private static let reportPrefix = Array("/recon/".utf8)

    static func isMeant(by head: RequestHead) -> Bool {
        head.withPathAndQuery { $0.starts(with: reportPrefix) || $0.starts(with: EndpointPath.start) }
    }

    static func get(_ request: ProxyRequest, reports: @escaping SwiftEntry.Reports) async throws -> ProxyResponse {
        guard request.head.method == .get else { throw OperationError(.methodNotAllowed) }
        guard isFromOperator(request) else {
            throw OperationError(request.identity == nil ? .unauthenticated : .forbidden)
        }
        let json: [UInt8]?
        if request.path.starts(with: EndpointPath.start) {
            json = try await locate(EndpointPath(parsing: request.path), request)
        } else {
            let name = String(decoding: request.path.dropFirst(reportPrefix.count), as: UTF8.self)
            json = try await request.onWorker { reports(name) }
        }
        guard let json else { throw OperationError(.notFound) }
        return request.response(.ok, contentType: "application/json", body: ByteBuffer(bytes: json))
    }

    private static func isFromOperator(_ request: ProxyRequest) -> Bool {
        if request.identity?.isResellerAdmin ?? false { return true }
        guard let settings = request.settings, let address = request.exchange.remoteAddress?.ipAddress else {
            return false
        }
        return settings.operators.contains { $0.contains(address) }
    }

    /// The replicas of a path as JSON; `nil` for an object whose container does not exist.
    private static func locate(_ path: EndpointPath, _ request: ProxyRequest) async throws -> [UInt8]? {
        let (cluster, account) = (request.cluster, path.account)
        guard let container = path.container else {
            return render(path, cluster.accounts, cluster.hasher.hash(account: account))
        }
        guard let object = path.object else {
            return render(path, cluster.containers, cluster.hasher.hash(account: account, container: container))
        }
        guard let policy = try await request.gate.container(container, in: account)?.head.policy else { return nil }
        guard let ring = request.cluster.objects[policy] else { throw OperationError(.unknownPolicy) }
        let hash = cluster.hasher.hash(account: account, container: container, object: object)
        return render(path, ring, hash, policy: policy)
    }

    private static func render(_ path: EndpointPath, _ ring: Ring, _ hash: PathHash, policy: UInt8? = nil) -> [UInt8] {
        let partition = ring.partition(of: hash)
        let names = [path.account, path.container, path.object].compactMap { $0 }
        let name = names.map { "/" + String(decoding: PercentEncoding.encoded($0), as: UTF8.self) }.joined()
        let urls = ring.devices(of: hash).compactMap { ring.devices[Int($0)] }.map { device in
            ByteCursor.quoted("http://\(device.ip):\(device.port)/\(device.device)/\(partition)\(name)")
        }
        let list = "[" + urls.joined(separator: ", ") + "]"
        guard path.version == 2 else { return Array(list.utf8) }
        let headers = policy.map { "\"X-Backend-Storage-Policy-Index\": \"\($0)\"" } ?? ""
        return Array("{\"endpoints\": \(list), \"headers\": {\(headers)}}".utf8)
    }
}
