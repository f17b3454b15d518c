import HTTPServer
import NIOCore
import S3Protocol

/// Keeps a client waiting for a slow operation, as Amazon does: status 200 and the XML declaration go out early, then a
/// space at each interval, and at last the result or an `Error` document.
///
/// Bound to its event loop.
final class S3KeepAlive {
    /// Well below the read timeouts of SDKs and load balancers, which begin at 30 seconds.
    static let interval = TimeAmount.seconds(10)
    /// Intervals for which the headers are held back while the ID of a new version is not known.
    private static let maximumDelays = 1

    private weak var request: GatewayRequest?
    private let headers: () -> (headers: ResponseHeaders, isComplete: Bool)?
    private var timer: Scheduled<Void>?
    private var delays = 0
    private var hasBegun = false

    /// - Parameter headers: those of the response as far as they are known. Must not hold the request strongly.
    init(_ request: GatewayRequest, headers: @escaping () -> (headers: ResponseHeaders, isComplete: Bool)?) {
        self.request = request
        self.headers = headers
        schedule()
    }

    deinit { timer?.cancel() }

    /// Sends the document if the response has begun. `false`: it has not, and is to be sent in the usual way.
    func finish(with document: ByteBuffer?) -> Bool {
        timer?.cancel()
        timer = nil
        guard hasBegun, let exchange = request?.exchange else { return false }
        guard var document, document.readableBytesView.starts(with: XMLWriter.declaration.utf8) else {
            // An empty 200 would pass for success.
            exchange.abort()
            return true
        }
        document.moveReaderIndex(forwardBy: XMLWriter.declaration.utf8.count)
        exchange.write(document)
        exchange.finish()
        return true
    }

    private func schedule() {
        timer = request?.loop.eventLoop.assumeIsolated().scheduleTask(in: Self.interval) { [weak self] in
            guard let self else { return }
            beat()
        }
    }

    private func beat() {
        guard let request, !request.isAnswered, request.exchange.isActive else { return }
        schedule()
        guard !hasBegun else { return request.exchange.write(ByteBuffer(string: " ")) }
        guard var known = headers() else { return }
        guard known.isComplete || delays == Self.maximumDelays else { return delays += 1 }
        hasBegun = true
        known.headers.append("Content-Type", "application/xml")
        request.addS3CORS(to: &known.headers)
        request.exchange.start(.ok, headers: known.headers, contentLength: nil)
        request.exchange.write(ByteBuffer(string: XMLWriter.declaration))
    }
}

extension GatewayRequest {
    /// The headers for an early response to a request that creates an object.
    ///
    /// - Parameter pending: the version that is being written, if that is known yet.
    func earlyHeaders(pending: VersionID?) -> (headers: ResponseHeaders, isComplete: Bool) {
        var headers = headers()
        if versionID == nil, let pending { headers.append("x-amz-version-id", bytes: pending.s3Text) }
        return (headers, facts?.versioning != .kept || versionID != nil || pending != nil)
    }
}
