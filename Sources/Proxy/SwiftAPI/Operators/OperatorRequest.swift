import Access
import Daemon
import HTTPServer
import NIOCore
import Ring
import StorageWire

/// What only operators may see: where replicas are, and how this node is.
///
/// For the token of a reseller admin, or for addresses that operators have set. That a request comes from this machine says nothing: what
/// balances the load or ends TLS may run here.
final class OperatorRequest: GatewayRequest {
    /// Tells of this node by the last part of a path, as JSON; `nil` for what it does not know. May block.
    typealias Reports = @Sendable (_ name: String) -> [UInt8]?

    private static let reportStart = Array("/recon/".utf8)

    /// Set before it runs.
    var reports: Reports?

    static func isMeant(by head: RequestHead) -> Bool {
        head.withPathAndQuery { $0.starts(with: reportStart) || $0.starts(with: EndpointPath.start) }
    }

    override func run() {
        guard head.method == .get else { return fail(OperationError(.methodNotAllowed)) }
        guard mayAsk else { return fail(OperationError(identity == nil ? .unauthenticated : .forbidden)) }
        let path = Array(head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") })
        guard path.starts(with: EndpointPath.start) else {
            return report(String(decoding: path.dropFirst(Self.reportStart.count), as: UTF8.self))
        }
        do throws(OperationError) { try locate(try EndpointPath(parsing: path)) } catch { fail(error) }
    }

    private var mayAsk: Bool {
        if identity?.isResellerAdmin ?? false { return true }
        guard let settings = loop.settings, let address = exchange.remoteAddress?.ipAddress else { return false }
        return settings.operators.contains { $0.contains(address) }
    }

    private func answer(_ json: [UInt8]) {
        var headers = headers()
        headers.append("Content-Type", "application/json")
        respond(.ok, headers, body: ByteBuffer(bytes: json))
    }

    private func report(_ name: String) {
        guard let reports else { return fail(OperationError(.notFound)) }
        let bound = NIOLoopBound(self, eventLoop: loop.eventLoop)
        loop.workers.submit { activity in
            let json = activity == .active ? reports(name) : nil
            bound.eventLoop.execute {
                if let json { bound.value.answer(json) } else { bound.value.fail(OperationError(.notFound)) }
            }
        }
    }

    // MARK: Where replicas are

    private func locate(_ path: EndpointPath) throws(OperationError) {
        let hasher = loop.cluster.hasher
        guard let container = path.container else {
            return tell(path, loop.cluster.accounts, hasher.hash(account: path.account))
        }
        guard let object = path.object else {
            return tell(path, loop.cluster.containers, hasher.hash(account: path.account, container: container))
        }
        find(account: path.account, container: container) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(nil): fail(OperationError(.notFound))
            case .success(let facts?):
                guard let ring = loop.cluster.objects[facts.head.policy] else {
                    return fail(ObjectRequest.unknownPolicy)
                }
                let hash = hasher.hash(account: path.account, container: container, object: object)
                tell(path, ring, hash, policy: facts.head.policy)
            }
        }
    }

    private func tell(_ path: EndpointPath, _ ring: Ring, _ hash: PathHash, policy: UInt8? = nil) {
        let partition = ring.partition(of: hash)
        let names = [path.account, path.container, path.object].compactMap { $0 }
        let name = names.map { "/" + String(decoding: PercentEncoding.encoded($0), as: UTF8.self) }.joined()
        let places = ring.devices(of: hash).compactMap { ring.devices[Int($0)] }.map { device in
            ByteCursor.quoted("http://\(device.ip):\(device.port)/\(device.device)/\(partition)\(name)")
        }
        let list = "[" + places.joined(separator: ", ") + "]"
        guard path.version == 2 else { return answer(Array(list.utf8)) }
        let headers = policy.map { "\"X-Backend-Storage-Policy-Index\": \"\($0)\"" } ?? ""
        answer(Array("{\"endpoints\": \(list), \"headers\": {\(headers)}}".utf8))
    }
}
