import Access
import HTTPClient
import NIOCore
package import Ring
package import S3Protocol
import StorageWire

/// Sends signed, path-style S3 requests to one bucket at a remote. Bound to its event loop.
package final class RemoteBucket {
    struct Request {
        var method: String
        /// Empty for the bucket itself.
        var key: [UInt8] = []
        var query: [S3Parameter] = []
        var headers: [MetadataItem] = []
        var body = Body.none
        /// Whether a second copy of the request would make a second version.
        var makesVersion = false
        /// Without one, a request fails after a minute without progress.
        var timeout: Duration?
    }

    enum Body {
        case none
        case document([UInt8])
        case stream(length: Int64, open: StreamOpener)
    }

    typealias StreamOpener = (_ onChunk: @escaping (ByteBuffer) -> Void, _ onEnd: @escaping (Bool) -> Void) ->
        any BodyStream

    let remote: Remote
    /// Asked before each request.
    var isOpen: () -> Bool = { true }
    /// Shared by all buckets that this node sends to the remote.
    var pace = TransferPace()
    /// Whether the bucket is a peer that replicates to ours, as of the last `check`.
    private(set) var replicatesBack = false
    /// Its default encryption if that is SSE-KMS, as of the last `readEncryption`.
    private(set) var encryption: RemoteEncryption?
    /// Whether it has stored the replica of an SSE-KMS object without SSE-KMS.
    var lacksKey = false
    private var encryptionExpiry = NIODeadline.distantPast
    private let loop: ProxyLoop
    private let name: String
    private let signer: RequestSigner
    private var running: [Int: OutboundRequest] = [:]
    private var requestCount = 0

    static let closed = ReplicationFailure(.unavailable, "replication was interrupted")
    static let unreadableBody = ReplicationFailure(.refused, "the object's data cannot be read")
    private static let encryptionLifetime = TimeAmount.seconds(2)
    /// Each refused request is a record in the remote's audit log.
    private static let refusalLifetime = TimeAmount.minutes(10)
    private static let checkTimeout = Duration.seconds(15)

    package init(
        _ loop: ProxyLoop, _ destination: RemoteDestination, for account: [UInt8], in remotes: [String: Remote]
    ) throws(ReplicationFailure) {
        // One message for both, so that an account cannot find out which remotes others have.
        guard let remote = remotes[destination.remote], remote.allows(account) else {
            throw ReplicationFailure(.unavailable, "there is no remote \(destination.remote) that this account may use")
        }
        guard let signer = remote.signer(loop.objectKeys) else {
            throw ReplicationFailure(.unavailable, "the remote's credentials cannot be decrypted")
        }
        self.loop = loop
        self.remote = remote
        self.signer = signer
        name = destination.bucket
    }

    /// Brings `encryption` up to date, if `isNeeded`. A remote that refuses the request counts as having no default.
    func readEncryption(if isNeeded: Bool, then: @escaping ReplicationCallback<Void>) {
        guard isNeeded, !remote.allowsUnencrypted, loop.eventLoop.now >= encryptionExpiry else {
            return then(.success(()))
        }
        fetch(Request(method: "GET", query: [("encryption", [])], timeout: Self.checkTimeout)) { [self] result in
            if case .failure(let failure) = result, failure.kind == .unavailable, failure != .invalidResponse {
                return then(.failure(failure))
            }
            encryption = (try? result.get()).flatMap { document, _ in RemoteEncryption.kmsDefault(in: document) }
            var lifetime = Self.encryptionLifetime
            if case .failure(let failure) = result, failure.status == 403 { lifetime = Self.refusalLifetime }
            encryptionExpiry = loop.eventLoop.now + lifetime
            then(.success(()))
        }
    }

    /// Succeeds if the bucket exists, accepts the credentials, keeps versions and is not `source` itself.
    ///
    /// Yields its id if it is a peer; see `ReplicationPeers`.
    package func check(from source: PathHash, then: @escaping ReplicationCallback<String?>) {
        fetch(Request(method: "GET", query: [("versioning", [])], timeout: Self.checkTimeout)) { [self] result in
            result.orFail(then) { document, response in
                let own = ReplicaOrigin.id(of: source)
                let ids = response.header("x-ringfort-buckets")?.split(separator: " ").map(String.init) ?? []
                guard document.has("VersioningConfiguration"),
                    ids.allSatisfy({ $0.utf8.count == own.utf8.count && $0.allSatisfy(\.isHexDigit) })
                else { return then(.failure(.invalidResponse)) }
                guard ids.first != own else { return then(.failure(.sameBucket)) }
                replicatesBack = ids.contains(own)
                let isEnabled = document.child("Status")?.trimmedText.equals("Enabled") ?? false
                then(isEnabled ? .success(ids.first) : .failure(.notVersioned))
            }
        }
    }

    /// Deletes a version or an upload of our own. If the remote refuses, as for a locked version, it stays.
    func discard(_ parameter: String, _ id: String, of key: [UInt8], then: @escaping ReplicationCallback<Void>) {
        guard !id.isEmpty else { return then(.success(())) }
        send(Request(method: "DELETE", key: key, query: [(parameter, Array(id.utf8))])) { result in
            if case .failure(let failure) = result, failure.kind != .refused { return then(.failure(failure)) }
            then(.success(()))
        }
    }

    /// Sends a request whose response is a document. S3 can report an error in one with the status 200.
    func fetch(_ request: Request, then: @escaping ReplicationCallback<(XMLElement, HTTPClientResponse)>) {
        send(request) { result in
            result.orFail(then) { response in
                let body = S3ResponseBody(response.body)
                guard let document = body.root else { return then(.failure(.invalidResponse)) }
                guard !body.isError else {
                    return then(.failure(ReplicationFailure(status: response.status, body: response.body)))
                }
                then(.success((document, response)))
            }
        }
    }

    /// Any status but 2xx is a failure.
    func send(_ request: Request, then: @escaping ReplicationCallback<HTTPClientResponse>) {
        guard isOpen() else { return then(.failure(Self.closed)) }
        requestCount += 1
        let number = requestCount
        var stream: (any BodyStream)?
        var isBodyBroken = false
        let outbound = OutboundRequest(
            head(of: request), body: request.body.outbound, timeout: request.timeout, on: loop.eventLoop
        ) { [self] outcome in
            running[number] = nil
            stream?.cancel()
            stream = nil
            switch outcome {
            case .success(let response) where response.isSuccess: then(.success(response))
            case .success(let response):
                then(.failure(ReplicationFailure(status: response.status, body: response.body)))
            case .failure(let error): then(.failure(isBodyBroken ? Self.unreadableBody : ReplicationFailure(error)))
            }
        }
        running[number] = outbound
        guard case .stream(let length, let open) = request.body, length > 0 else { return }
        let end = { (isWhole: Bool) in
            isBodyBroken = !isWhole
            outbound.finish(isWhole: isWhole)
        }
        if let rate = remote.rateLimit {
            stream = PacedStream(open, rate: rate, on: loop.eventLoop, onChunk: outbound.write, onEnd: end) {
                [pace, loop] in pace.reserve($0, rate: rate, now: loop.eventLoop.now)
            }
        } else {
            stream = open(outbound.write, end)
        }
        outbound.onPause = { $0 ? stream?.pause() : stream?.resume() }
        stream?.open { $0 ? stream?.resume() : end(false) }
    }

    /// Closes the connections of running requests, which then fail.
    func cancel() {
        for request in running.values { request.finish(isWhole: false) }
    }

    private func head(of request: Request) -> OutboundRequest.Head {
        var target = Array("/\(name)".utf8)
        if !request.key.isEmpty { target += "/\(S3Escaping.path(request.key))".utf8 }
        if !request.query.isEmpty { target += "?\(S3Escaping.query(request.query))".utf8 }
        var headers = request.headers + [MetadataItem("Host", remote.server.authority)]
        if case .document(let bytes) = request.body { headers.append(.contentMD5(BodyDigest.md5(bytes))) }
        let signed = signer.sign(
            method: request.method, target: target, headers: headers.map { ($0.name, Array($0.value.trimmed)) },
            now: Timestamp(ticks: loop.timestamps.wallTicks()).seconds)
        return OutboundRequest.Head(
            method: request.method, server: remote.server, path: target,
            fields: signed.map { MetadataItem(name: $0.name, value: $0.value) }, isRepeatable: !request.makesVersion)
    }
}

extension RemoteBucket.Body {
    fileprivate var outbound: OutboundRequest.Body {
        switch self {
        case .none: .none
        case .document(let bytes): .bytes(bytes)
        case .stream(let length, _): length > 0 ? .streamed(length: length) : .bytes([])
        }
    }
}

extension MetadataItem {
    /// - Parameter digest: 16 bytes.
    static func contentMD5(_ digest: [UInt8]) -> MetadataItem {
        MetadataItem(name: Array("Content-MD5".utf8), value: ByteText.base64(digest))
    }
}
