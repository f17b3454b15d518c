import HTTPServer
import NIOCore
import Proxy
import S3Protocol

/// Keeps a client waiting for a slow operation, as Amazon does: status 200 and the XML declaration go out early, then a
/// space at each interval, and at last the result or an `Error` document. Bound to its event loop.
final class S3KeepAlive {
    /// Well below the read timeouts of SDKs and load balancers, which begin at 30 seconds.
    static let interval = TimeAmount.seconds(10)

    private let request: ProxyRequest
    let pendingVersion: (() -> VersionID?)?
    private let addHeaders: (inout ResponseHeaders) -> Void
    private var timer: Scheduled<Void>?
    private var hasWaitedForVersion = false
    private var hasBegun = false

    /// Runs until the handler ends.
    ///
    /// - Parameters:
    ///   - pendingVersion: for a request that creates an object, its version once that is known. That one is sent.
    ///   - addHeaders: those of the response, as far as they are known.
    static func start(
        _ request: ProxyRequest, pendingVersion: (() -> VersionID?)? = nil,
        addHeaders: @escaping (inout ResponseHeaders) -> Void = { _ in }
    ) {
        request.s3.keepAlive = S3KeepAlive(request, pendingVersion, addHeaders)
    }

    private init(
        _ request: ProxyRequest, _ pendingVersion: (() -> VersionID?)?,
        _ addHeaders: @escaping (inout ResponseHeaders) -> Void
    ) {
        self.request = request
        self.pendingVersion = pendingVersion
        self.addHeaders = addHeaders
        schedule()
    }

    /// Sends the document if the response has begun. False if it has not, and is to be sent in the usual way.
    func finish(with document: ByteBuffer?) -> Bool {
        timer.take()?.cancel()
        guard hasBegun else { return false }
        guard var document, document.readableBytesView.starts(with: XMLWriter.declaration.utf8) else {
            // An empty 200 would pass for success.
            request.exchange.abort()
            return true
        }
        document.moveReaderIndex(forwardBy: XMLWriter.declaration.utf8.count)
        request.exchange.write(document)
        request.exchange.finish()
        return true
    }

    private func schedule() {
        timer?.cancel()
        timer = request.exchange.eventLoop.assumeIsolated().scheduleTask(in: Self.interval) { [weak self] in
            self?.beat()
        }
    }

    func beat() {
        guard !request.hasResponded, request.exchange.isActive else { return }
        schedule()
        guard !hasBegun else { return request.exchange.write(ByteBuffer(string: " ")) }
        var headers = request.headers()
        if let pendingVersion, request.versionID == nil {
            if let version = pendingVersion() {
                headers.append("x-amz-version-id", bytes: version.s3Text)
            } else if request.bucket?.versioning == .kept, !hasWaitedForVersion {
                return hasWaitedForVersion = true
            }
        }
        hasBegun = true
        addHeaders(&headers)
        headers.append("Content-Type", "application/xml")
        request.s3.finishHeaders(&headers, of: request)
        request.exchange.start(.ok, headers: headers, contentLength: nil)
        request.exchange.write(ByteBuffer(string: XMLWriter.declaration))
    }
}
