import Access
import Daemon
import HTTPServer
import NIOCore
import S3Protocol

/// Metrics by operation, the server's access log, and failed sign-ins.
extension GatewayRequest {
    /// Records the request after its response has ended.
    func record(status: UInt16, nanoseconds: UInt64) {
        let metrics = operationMetrics(status: status)
        let sentBytes = head.method == .head ? 0 : exchange.sentBytes
        metrics.record(
            status: status, nanoseconds: nanoseconds, receivedBytes: exchange.receivedBytes, sentBytes: sentBytes)
        if status >= 400 { recordFailedSignIn(status: status, api: metrics.api) }
        guard let accessLog = gateway.metrics.recorder.accessLog else { return }
        var entry = AccessLogFile.Entry(
            api: metrics.api, operation: metrics.operation, status: status, nanoseconds: nanoseconds)
        entry.requestID = String(decoding: transactionID, as: UTF8.self)
        entry.client = exchange.clientAddress?.ipAddress
        entry.user = authenticatedUser(status: status).map { String(decoding: $0, as: UTF8.self) }
        entry.method = String(decoding: head.methodBytes, as: UTF8.self)
        entry.path = loggedPath
        entry.receivedBytes = exchange.receivedBytes
        entry.sentBytes = sentBytes
        accessLog.append(entry)
    }

    private func operationMetrics(status: UInt16) -> OperationMetrics {
        guard let s3 else {
            return gateway.metrics.metrics(of: RequestOperation(subject: subject, method: head.method))
        }
        if s3.address.bucket == nil, let call = self as? ServiceRequest {
            // The action is the client's text. These statuses show that it named a real one.
            let isKnown = status < 300 || status == 404 || status == 409
            return gateway.metrics.recorder.metrics(api: "iam", operation: isKnown ? call.action : "Other")
        }
        let subject: RequestOperation.Subject =
            s3.address.bucket == nil ? .s3Service : s3.address.key == nil ? .s3Bucket : .s3Object
        let isVariant =
            subject == .s3Object
            ? head.method == .put && head.first("x-amz-copy-source") != nil : s3.parameters.contains("list-type")
        return gateway.metrics.metrics(
            of: RequestOperation(
                subject: subject, method: head.method, isVariant: isVariant,
                subresource: S3Operation.part(s3.parameters)))
    }

    private var subject: RequestOperation.Subject {
        switch endpoint {
        case .account: return .swiftAccount
        case .container: return .swiftContainer
        case .object: return .swiftObject
        case .auth: return .swiftAuth
        case .healthcheck: return .healthcheck
        case .info:
            // Requests that match no endpoint have this one too.
            if self is PublicRequest { return .swiftInfo }
            if self is OperatorRequest { return .report }
            return head.withPathAndQuery { $0.equals("/metrics") } ? .metrics : .swiftOther
        }
    }

    private var v1User: [UInt8]? { head.value(of: "x-auth-user") ?? head.value(of: "x-storage-user") }

    private func authenticatedUser(status: UInt16) -> [UInt8]? {
        if case .auth = endpoint { return status == 200 ? v1User : nil }
        return s3?.identity?.user ?? identity?.user
    }

    /// The path without the query. A bucket named by the host is put in front of it.
    private var loggedPath: String {
        let path = String(decoding: head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }, as: UTF8.self)
        guard s3 != nil, let host = head.host, let settings = loop.settings,
            let bucket = settings.websiteDomains?.place(of: host)?.bucket
                ?? settings.bucketDomains?.place(of: host)?.bucket
        else { return path }
        return "/" + String(decoding: bucket, as: UTF8.self) + path
    }

    private func recordFailedSignIn(status: UInt16, api name: String) {
        let (reason, user): (String, [UInt8]?)
        if case .auth = endpoint, status == 401 {
            let known = v1User.flatMap { name in gateway.users.users(now: gateway.now()) { $0[name]?.qualifiedName } }
            (reason, user) = (known == nil ? "unknown user" : "wrong key", known)
        } else if let failure = s3?.authenticationFailure {
            (reason, user) = (failure.code.rawValue, failure.user)
        } else {
            return
        }
        gateway.metrics.recorder.signInFailed(
            api: name, client: exchange.clientAddress?.ipAddress,
            user: user.map { String(decoding: $0, as: UTF8.self) },
            reason: reason, requestID: String(decoding: transactionID, as: UTF8.self))
    }
}
