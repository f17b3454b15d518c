import Access
import Daemon
import HTTPServer
import NIOCore

/// Metrics by operation, the server's access log, and failed sign-ins.
extension GatewayRequest {
    /// Records the request after its response has ended.
    func record(status: UInt16, nanoseconds: UInt64) {
        let metrics = call.metrics(of: self, status: status)
        let sentBytes = head.method == .head ? 0 : exchange.sentBytes
        metrics.record(
            status: status, nanoseconds: nanoseconds, receivedBytes: exchange.receivedBytes, sentBytes: sentBytes)
        throttle?.finish(self, status: status, sentBytes: sentBytes)
        if let capacity = loop.settings?.measuredBuckets, capacity > 0 {
            gateway.metrics.buckets.count(self, status: status, sentBytes: sentBytes, capacity: capacity)
        }
        if status < 400, head.method != .options, let account {
            gateway.metrics.accounts.count(
                account, isRead: head.method == .get || head.method == .head, receivedBytes: exchange.receivedBytes,
                sentBytes: sentBytes)
        }
        if status >= 400, let (reason, user) = call.failedSignIn(of: self, status: status) {
            gateway.metrics.recorder.signInFailed(
                api: metrics.api, client: exchange.clientAddress?.ipAddress,
                user: user.map { String(decoding: $0, as: UTF8.self) },
                reason: reason, requestID: String(decoding: transactionID, as: UTF8.self))
        }
        guard let accessLog = gateway.metrics.recorder.accessLog else { return }
        var entry = AccessLogFile.Entry(
            api: metrics.api, operation: metrics.operation, status: status, nanoseconds: nanoseconds)
        entry.requestID = String(decoding: transactionID, as: UTF8.self)
        entry.client = exchange.clientAddress?.ipAddress
        entry.user = call.loggedUser(of: self, status: status).map { String(decoding: $0, as: UTF8.self) }
        entry.method = String(decoding: head.methodBytes, as: UTF8.self)
        entry.path = loggedPath
        entry.receivedBytes = exchange.receivedBytes
        entry.sentBytes = sentBytes
        accessLog.append(entry)
    }

    /// The path without the query. A bucket named by the host is put in front of it.
    private var loggedPath: String {
        let path = String(decoding: head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }, as: UTF8.self)
        guard let bucket = call.bucketOfHost(self) else { return path }
        return "/" + String(decoding: bucket, as: UTF8.self) + path
    }
}
