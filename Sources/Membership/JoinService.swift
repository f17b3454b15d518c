package import Access
import ClusterMap
package import Daemon
package import HTTPServer
package import NIOCore
package import Ring
import Synchronization

/// Lets nodes in that show a token of this cluster: answers `POST /ringfort/v1/join`.
///
/// It hands out the secrets, sealed; the node becomes a member, and the token used, with the change of the map that it asks for next.
package final class JoinService: Sendable {
    /// What a new node receives. The closures may block.
    package struct Secrets: Sendable {
        var identity: JSONValue
        var clusterKey: ClusterKey
        /// A second key that signs tokens: that of `--peer-secret`.
        var peerKey: ClusterKey?
        var usersFile: @Sendable () throws -> [UInt8]
        var firstKey: @Sendable () throws -> [UInt8]?

        package init(
            identity: JSONValue, clusterKey: ClusterKey, peerKey: ClusterKey? = nil,
            usersFile: @escaping @Sendable () throws -> [UInt8],
            firstKey: @escaping @Sendable () throws -> [UInt8]?
        ) {
            self.identity = identity
            self.clusterKey = clusterKey
            self.peerKey = peerKey
            self.usersFile = usersFile
            self.firstKey = firstKey
        }
    }

    package enum Response: Sendable {
        case sealed([UInt8])
        case refused(status: UInt16, String)
    }

    private let secrets: Secrets
    private let map: MapService
    private let workers: WorkerPool
    private let failures = Mutex(JoinFailures())

    /// Bytes. A node that is told of no users gets them as all others do, when it is in.
    private static let maximumUsers = 1 << 19

    package init(secrets: Secrets, map: MapService, workers: WorkerPool) {
        self.secrets = secrets
        self.map = map
        self.workers = workers
    }

    package func accept(_ head: RequestHead, _ exchange: HTTPExchange) -> any HTTPRequestHandler {
        guard String(decoding: head.pathAndQuery, as: UTF8.self) == JoinRequest.path else {
            Self.answer(exchange, 404, "there is no such page")
            return DiscardingRequestHandler.shared
        }
        guard head.method == .post else {
            Self.answer(exchange, 405, "POST a join request (ringfort join does)")
            return DiscardingRequestHandler.shared
        }
        let address = exchange.remoteAddress?.ipAddress ?? ""
        guard failures.withLock({ $0.mayTry(address, now: map.surroundings.uptime.nanoseconds) }) else {
            Self.answer(exchange, 429, "too many requests with wrong tokens: wait a minute")
            return DiscardingRequestHandler.shared
        }
        return Body(exchange) { [self] body in
            decide(body, from: address, on: exchange.eventLoop) { Self.answer(exchange, $0) }
        }
    }

    /// Handles the body of a request. `respond` is called on `eventLoop`, as this is.
    package func decide(
        _ body: [UInt8], from address: String, on eventLoop: any EventLoop,
        respond: @escaping @Sendable (Response) -> Void
    ) {
        guard let request = try? JoinRequest(body: body) else {
            return respond(.refused(status: 400, "this is not a join request in a supported version"))
        }
        let keys = [secrets.clusterKey, secrets.peerKey].compactMap { $0 }
        guard let token = keys.map({ JoinToken(request.claim, clusterKey: $0) }).first(where: request.isProven) else {
            failures.withLock { $0.note(address, now: map.surroundings.uptime.nanoseconds) }
            return respond(.refused(status: 403, "the token was not issued by this cluster"))
        }
        guard request.claim.expiry > UInt64(map.surroundings.clock.seconds) else {
            return respond(.refused(status: 403, "the token has expired: create another with `ringfort token create`"))
        }
        guard let map = map.map else { return respond(.refused(status: 503, "this node has no cluster map yet")) }
        let id = String(decoding: ByteText.hex(request.claim.id), as: UTF8.self)
        if let used = map.usedTokens.first(where: { $0.id == id }), used.node != request.node {
            return respond(.refused(status: 403, "the token has been used: create another with `ringfort token create`"))
        }
        // The file of the users is on a disk.
        workers.submit { [self] state in
            guard case .active = state else { return }
            let response: Response
            do { response = .sealed(try sealed(request, token, map)) } catch {
                response = .refused(status: 500, "cannot build the response: \(error)")
            }
            eventLoop.execute { respond(response) }
        }
    }

    private func sealed(_ request: JoinRequest, _ token: JoinToken, _ map: ClusterMap) throws -> [UInt8] {
        let file = try secrets.usersFile()
        let users = file.count > Self.maximumUsers ? UserFile(clusterKey: secrets.clusterKey).serialized() : file
        let first = map.nodes.filter { $0.id == self.map.nodeID }
        let others = map.nodes.filter { $0.id != self.map.nodeID }
        let answer = JoinAnswer(
            identity: secrets.identity, users: users, firstKey: try secrets.firstKey(),
            members: (first + others).map { JoinAnswer.Member(host: $0.host, port: $0.storagePort) })
        return try answer.sealed(
            for: request, token: token, nonce: try self.map.surroundings.random.bytes(JoinToken.nonceLength))
    }

    private static func answer(_ exchange: HTTPExchange, _ response: Response) {
        switch response {
        case .sealed(let body):
            var headers = ResponseHeaders(capacity: 64)
            headers.append("Content-Type", "application/json")
            exchange.respond(.ok, headers: headers, body: ByteBuffer(bytes: body))
        case .refused(let status, let reason): answer(exchange, status, reason)
        }
    }

    private static func answer(_ exchange: HTTPExchange, _ status: UInt16, _ reason: String) {
        var headers = ResponseHeaders(capacity: 64)
        headers.append("Content-Type", "text/plain; charset=utf-8")
        exchange.respond(HTTPStatus(rawValue: status), headers: headers, body: ByteBuffer(string: reason + "\n"))
    }

    /// Gathers a small body.
    private final class Body: HTTPRequestHandler {
        private let exchange: HTTPExchange
        private let whole: ([UInt8]) -> Void
        private var bytes: [UInt8] = []
        private var isOver = false

        init(_ exchange: HTTPExchange, whole: @escaping ([UInt8]) -> Void) {
            self.exchange = exchange
            self.whole = whole
        }

        func body(_ chunk: ByteBuffer) {
            guard !isOver else { return }
            guard bytes.count + chunk.readableBytes <= JoinRequest.maximumBody else {
                isOver = true
                return JoinService.answer(exchange, 413, "a join request has at most \(JoinRequest.maximumBody) bytes")
            }
            bytes.append(contentsOf: chunk.readableBytesView)
        }

        func bodyEnded() {
            guard !isOver else { return }
            isOver = true
            whole(bytes)
        }

        func writabilityChanged(_ writable: Bool) {}
        func disconnected(_ reason: DisconnectReason) { isOver = true }
    }
}

/// Counts wrong tokens by address, so that nobody guesses in a hurry. Addresses share a fixed number of counters.
struct JoinFailures {
    private struct Counter {
        var failures = 0
        /// Nanoseconds, when the counter began.
        var began: UInt64 = 0
    }

    private var counters = [Counter](repeating: Counter(), count: 256)

    static let limit = 10
    static let period: UInt64 = 60_000_000_000

    func mayTry(_ address: String, now: UInt64) -> Bool {
        let counter = counters[Self.index(address)]
        return counter.failures < Self.limit || now - counter.began >= Self.period
    }

    mutating func note(_ address: String, now: UInt64) {
        let index = Self.index(address)
        if counters[index].failures == 0 || now - counters[index].began >= Self.period {
            counters[index] = Counter(failures: 0, began: now)
        }
        counters[index].failures += 1
    }

    private static func index(_ address: String) -> Int {
        address.utf8.reduce(0) { ($0 &* 31 &+ Int($1)) & 255 }
    }
}
