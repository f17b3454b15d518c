import Access
import Daemon
import HTTPServer
import Logging
import NIOCore
import S3Protocol
import StorageWire

/// What one request leaves in metrics, in the server's logs and in its bucket's access log.
struct RequestLog {
    private let request: ProxyRequest

    init(_ request: ProxyRequest) {
        self.request = request
    }

    /// Adds a line to the bucket's access log, if it has one. Call it while the connection is still known.
    ///
    /// - Parameter bytes: of the response's body.
    func addToBucketLog(status: UInt16, bytes: Int64) {
        guard let bucket = request.bucket, let logging = bucket.logging else { return }
        let now = Int64(clamping: request.gateway.now())
        let key = AccessLog.Key(
            account: bucket.head.account, bucket: bucket.head.container, logging: logging,
            day: logging.format == .eventTime ? now / 86_400 : nil)
        let line = AccessRecord.line(of: request, in: bucket, status: status, bytes: isHead ? 0 : bytes, now: now)
        request.gateway.accessLog.add(line, to: key, now: request.loop.eventLoop.now)
    }

    /// Records the request after its response has ended.
    func finish(status: UInt16) {
        let (exchange, shared) = (request.exchange, request.gateway.metrics)
        let nanoseconds = UInt64(clamping: (request.loop.eventLoop.now - request.began).nanoseconds)
        let metrics = request.call.metrics(of: request, status: status)
        let sentBytes = isHead ? 0 : exchange.sentBytes
        shared.answered(request.head.method, status: status, nanoseconds: nanoseconds)
        metrics.record(
            status: status, nanoseconds: nanoseconds, receivedBytes: exchange.receivedBytes, sentBytes: sentBytes)
        request.throttle?.finish(request, status: status, sentBytes: sentBytes)
        if let capacity = request.loop.settings?.measuredBuckets, capacity > 0 {
            shared.buckets.count(request, status: status, sentBytes: sentBytes, capacity: capacity)
        }
        if status < 400, request.head.method != .options, let account = request.endpoint.account {
            shared.accounts.count(
                account, isRead: request.isRead, receivedBytes: exchange.receivedBytes, sentBytes: sentBytes)
        }
        if status >= 400, let failure = request.call.failedSignIn(of: request, status: status) {
            shared.recorder.signInFailed(
                api: metrics.api, client: exchange.clientAddress?.ipAddress, user: failure.user.map(Self.text),
                reason: failure.reason, requestID: requestID)
        }
        if let accessLog = shared.recorder.accessLog {
            var entry = AccessLogFile.Entry(
                api: metrics.api, operation: metrics.operation, status: status, nanoseconds: nanoseconds)
            describe(in: &entry, status: status)
            entry.sentBytes = sentBytes
            accessLog.append(entry)
        }
        guard request.gateway.logsRequests else { return }
        request.gateway.logger.debug(
            "Request",
            metadata: [
                "trans_id": "\(requestID)", "method": "\(Self.text(request.head.methodBytes))",
                "path": "\(Self.text(request.path))", "status": "\(status)", "microseconds": "\(nanoseconds / 1000)",
            ])
    }

    func warn(of failure: StorageFailure) {
        request.gateway.logger.warning(
            "A request could not be served",
            metadata: ["trans_id": "\(requestID)", "reason": "\(failure.reason)", "detail": "\(failure.detail)"])
    }

    private func describe(in entry: inout AccessLogFile.Entry, status: UInt16) {
        entry.requestID = requestID
        entry.client = request.exchange.clientAddress?.ipAddress
        entry.user = request.call.loggedUser(of: request, status: status).map(Self.text)
        entry.method = Self.text(request.head.methodBytes)
        // A bucket that the host names goes before the path.
        entry.path = (request.call.bucketOfHost(request).map { "/" + Self.text($0) } ?? "") + Self.text(request.path)
        entry.receivedBytes = request.exchange.receivedBytes
    }

    private var isHead: Bool { request.head.method == .head }
    private var requestID: String { Self.text(request.transactionID) }

    private static func text(_ bytes: some Collection<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }
}
