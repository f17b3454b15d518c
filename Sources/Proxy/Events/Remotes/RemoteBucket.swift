import Access
import HTTPClient
import NIOCore
import Ring
import S3Protocol
import StorageWire

/// Sends signed, path-style S3 requests to one bucket at a remote. Bound to its event loop.
final class RemoteBucket {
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
        /// The caller adds their digest.
        case bytes([UInt8])
        case stream(length: Int64, open: StreamOpener)
    }

    typealias StreamOpener = (_ onChunk: @escaping (ByteBuffer) -> Void, _ onEnd: @escaping (Bool) -> Void) ->
        any BodyStream

    let remote: Remote
    /// Asked before each request.
    var isOpen: () -> Bool = { true }
    var budget: RemoteBudget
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

    private init(_ loop: ProxyLoop, _ remote: Remote, _ signer: RequestSigner, name: String) {
        self.loop = loop
        self.remote = remote
        self.signer = signer
        self.name = name
        budget = RemoteBudget(loop.executor)
    }

    /// The copy of a bucket at the linked site.
    convenience init(_ loop: ProxyLoop, _ link: SiteLink, account: [UInt8], bucket: [UInt8], id: [UInt8]) {
        let pair = link.secret.pair(account: account, bucketID: id)
        let signer = RequestSigner(accessKey: pair.accessKey, secretKey: pair.secretKey, region: link.remote.region)
        self.init(loop, link.remote, signer, name: S3Escaping.path(bucket))
    }

    convenience init(
        _ loop: ProxyLoop, _ destination: RemoteDestination, of bucket: TableHead, in remotes: [String: Remote]
    )
        throws(ReplicationFailure)
    {
        guard destination.isLinkedSite else {
            try self.init(loop, destination, for: bucket.account, in: remotes)
            return
        }
        guard let link = SiteLink(among: remotes, loop.objectKeys), let id = bucket.siteID else {
            throw ReplicationFailure(.unavailable, "this site is not linked")
        }
        self.init(loop, link, account: bucket.account, bucket: bucket.container, id: id)
    }

    convenience init(
        _ loop: ProxyLoop, _ destination: RemoteDestination, for account: [UInt8], in remotes: [String: Remote]
    ) throws(ReplicationFailure) {
        // One message for both, so that an account cannot find out which remotes others have.
        guard let remote = remotes[destination.remote], remote.allows(account) else {
            throw ReplicationFailure(.unavailable, "there is no remote \(destination.remote) that this account may use")
        }
        guard let signer = remote.signer(loop.objectKeys) else {
            throw ReplicationFailure(.unavailable, "the remote's credentials cannot be decrypted")
        }
        self.init(loop, remote, signer, name: destination.bucket)
    }

    /// Brings `encryption` up to date, if `isNeeded`. A remote that refuses the request counts as having no default.
    func readEncryption(if isNeeded: Bool) async throws(ReplicationFailure) {
        guard isNeeded, !remote.allowsUnencrypted, loop.eventLoop.now >= encryptionExpiry else { return }
        var lifetime = Self.encryptionLifetime
        do throws(ReplicationFailure) {
            let request = Request(method: "GET", query: [("encryption", [])], timeout: Self.checkTimeout)
            encryption = RemoteEncryption.kmsDefault(in: try await fetch(request).document)
        } catch {
            if error.kind == .unavailable, error != .invalidResponse { throw error }
            encryption = nil
            if error.status == 403 { lifetime = Self.refusalLifetime }
        }
        encryptionExpiry = loop.eventLoop.now + lifetime
    }

    /// Succeeds if the bucket exists, accepts the credentials, keeps versions and is not `source` itself.
    ///
    /// Returns its id if it is a peer; see `ReplicationPeers`.
    func check(from source: PathHash) async throws(ReplicationFailure) -> String? {
        let request = Request(method: "GET", query: [("versioning", [])], timeout: Self.checkTimeout)
        let (document, response) = try await fetch(request)
        let own = ReplicaOrigin.id(of: source)
        let ids = response.header("x-ringfort-buckets")?.split(separator: " ").map(String.init) ?? []
        guard document.has("VersioningConfiguration"),
            ids.allSatisfy({ $0.utf8.count == own.utf8.count && $0.allSatisfy(\.isHexDigit) })
        else { throw .invalidResponse }
        guard ids.first != own else { throw .sameBucket }
        replicatesBack = ids.contains(own)
        guard document.child("Status")?.trimmedText.equals("Enabled") == true else { throw .notVersioned }
        return ids.first
    }

    /// Deletes a version or an upload of our own. If the remote refuses, as for a locked version, it stays.
    func discard(_ parameter: String, _ id: String, of key: [UInt8]) async throws(ReplicationFailure) {
        guard !id.isEmpty else { return }
        do throws(ReplicationFailure) {
            try await send(Request(method: "DELETE", key: key, query: [(parameter, Array(id.utf8))]))
        } catch {
            if error.kind != .refused { throw error }
        }
    }

    /// Sends a request whose response is a document. S3 can report an error in one with the status 200.
    func fetch(
        _ request: Request
    ) async throws(ReplicationFailure) -> (document: XMLElement, response: HTTPClientResponse) {
        let response = try await send(request)
        let body = S3ResponseBody(response.body)
        guard let document = body.root else { throw .invalidResponse }
        guard !body.isError else { throw ReplicationFailure(status: response.status, body: response.body) }
        return (document, response)
    }

    /// Any status but 2xx is a failure.
    @discardableResult
    func send(_ request: Request) async throws(ReplicationFailure) -> HTTPClientResponse {
        guard isOpen() else { throw Self.closed }
        requestCount += 1
        let number = requestCount
        var stream: (any BodyStream)?
        var isBodyBroken = false
        let outcome = await loop.executor.wait { then in
            let outbound = OutboundRequest(
                head(of: request), body: request.body.outbound, timeout: request.timeout, on: loop.eventLoop,
                completion: then)
            running[number] = outbound
            guard case .stream(let length, let open) = request.body, length > 0 else { return }
            let end = { (isWhole: Bool) in
                isBodyBroken = !isWhole
                outbound.finish(isWhole: isWhole)
            }
            stream = paced(open, onChunk: outbound.write, onEnd: end)
            outbound.onPause = { $0 ? stream?.pause() : stream?.resume() }
            stream?.open { $0 ? stream?.resume() : end(false) }
        }
        running[number] = nil
        stream?.cancel()
        stream = nil
        switch outcome {
        case .success(let response) where response.isSuccess: return response
        case .success(let response): throw ReplicationFailure(status: response.status, body: response.body)
        case .failure(let error): throw isBodyBroken ? Self.unreadableBody : ReplicationFailure(error)
        }
    }

    /// Opens a body that keeps to the remote's rate limit, if it has one.
    private func paced(
        _ open: StreamOpener, onChunk: @escaping (ByteBuffer) -> Void, onEnd: @escaping (Bool) -> Void
    ) -> any BodyStream {
        guard let rate = remote.rateLimit else { return open(onChunk, onEnd) }
        return PacedStream(open, rate: rate, on: loop.eventLoop, onChunk: onChunk, onEnd: onEnd) {
            [pace = budget.pace, loop] in
            pace.reserve($0, rate: rate, now: loop.eventLoop.now)
        }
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
        case .document(let bytes), .bytes(let bytes): .bytes(bytes)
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
