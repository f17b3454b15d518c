import Access
import Daemon
import HTTPServer
import JSON
import NIOCore
import Proxy
import S3Protocol

/// A request for MinIO's admin API, in the account of whoever has signed it.
final class AdminCall: APICall {
    private static let maxBodyLength = 128 << 10
    private static let prefix = "/minio/admin/v3/"

    private var failedSignIn: FailedSignIn?
    private var isChange = false
    private var endsCredential = false
    /// The first action of IAM that the handler has asked for, which is what logs and metrics show.
    var form: IAMForm?
    /// Further names for the audit log, as `Field=value`.
    var auditedNames: [String] = []

    var api: API { .s3 }
    var serviceName: String { "iam" }

    nonisolated(nonsending) func handle(_ request: ProxyRequest) async throws -> ProxyResponse {
        // Nothing is sent anywhere: every function of the task runs on the request's event loop.
        nonisolated(unsafe) let (call, request) = (self, request)
        return try await call.serve(request)
    }

    private func serve(_ request: ProxyRequest) async throws -> ProxyResponse {
        let (signer, payload) = try authenticate(request)
        let route = try findRoute(of: request)
        isChange = request.head.method != .get
        guard !signer.isOfProject else {
            throw IAMError.denied("MinIO's admin API needs the key of a store user, such as admin:admin.")
        }
        var body = try await readBody(of: request, promised: payload)
        if route.sealing.coversRequest { body = try await transform(body, seals: false, for: signer, request) }
        let admin = AdminRequest(request, self, signer: signer, query: try QueryParameters(request.head), body: body)
        endsCredential = admin.onlyEndsCredential
        try await request.audit.waitIfRecorded()
        try await request.gate.confirmUnchanged()
        guard var result = try await route.run(admin) else { return request.response(route.status) }
        if route.sealing.coversResponse { result = try await transform(result, seals: true, for: signer, request) }
        let type: StaticString = route.sealing.coversResponse ? "application/octet-stream" : "application/json"
        return request.response(route.status, contentType: type, body: ByteBuffer(bytes: result))
    }

    private func authenticate(_ request: ProxyRequest) throws -> (Signer, PayloadPromise) {
        let (head, gateway) = (request.head, request.gateway)
        guard let signature = try S3Signature(SignableRequest(head), bucketOfHost: nil, now: gateway.now()),
            signature.scope != nil
        else { throw IAMError.denied("The request needs a signature of version 4.") }
        let token = head.value(of: "x-amz-security-token")
        do throws(Requester.Refusal) {
            request.gate.identify(
                as: try Requester(verifying: signature, token: token, from: request.exchange, gateway))
        } catch {
            failedSignIn = error.signIn
            throw error.error
        }
        guard let signer = request.requester.signer else { throw IAMError.accessDenied }
        return (signer, signature.payload)
    }

    private func findRoute(of request: ProxyRequest) throws(IAMError) -> AdminRoute {
        let path = String(decoding: request.path, as: UTF8.self)
        let method = String(decoding: request.head.methodBytes, as: UTF8.self)
        if path.hasPrefix(Self.prefix), let route = AdminRoute.table["\(method) \(path.dropFirst(Self.prefix.count))"] {
            return route
        }
        guard path.hasPrefix(Self.prefix) || !path.hasPrefix("/minio/admin/") else {
            // Newer clients then repeat the request with version 3.
            throw IAMError("XMinioAdminVersionMismatch", 426, "Ringfort has only version 3 of MinIO's admin API.")
        }
        throw .unsupported(
            "Ringfort does not support \(SavedText.quoted(request.path)). Of `mc admin` it has info, user, group, "
                + "policy, accesskey and config notify_webhook; see `ringfort --help` for the rest.")
    }

    private func readBody(of request: ProxyRequest, promised: PayloadPromise) async throws -> [UInt8] {
        let body = Array(try await request.readBody(limit: Self.maxBodyLength).readableBytesView)
        var digest = StreamingSHA256()
        digest.update(body)
        guard promised == .unsigned || promised == .sha256(Array(digest.hex.utf8)) else {
            throw IAMError("XAmzContentSHA256Mismatch", 400, "The body does not match x-amz-content-sha256.")
        }
        return body
    }

    /// Seals or opens a body, on the one thread that a node has for that.
    private func transform(_ body: [UInt8], seals: Bool, for signer: Signer, _ request: ProxyRequest) async throws
        -> [UInt8]
    {
        let (password, queue) = (String(decoding: signer.secret, as: UTF8.self), request.gateway.users.sealing)
        let isQuick = request.head.value(of: MinIOSealing.quickHeader) != nil
        let work: @Sendable () throws -> [UInt8] = {
            guard seals else { return try MinIOSealing.open(body, password: password) }
            return try MinIOSealing.seal(body, password: password, isQuick: isQuick)
        }
        let user = signer.identity.user
        let result: Result<[UInt8], any Error> = await request.waitForOtherThread { then in
            queue.submit(for: user, work, then: then)
        }
        do { return try result.get() } catch CryptographyError.openingFailed {
            throw IAMError("XMinioAdminConfigBadJSON", 400, "The body is not encrypted with the request's secret key.")
        }
    }

    func conditionValues(_ key: String, action: String, of request: ProxyRequest) -> [[UInt8]]? { nil }

    // MARK: Responses

    func beginHeaders(_ headers: inout ResponseHeaders, of request: ProxyRequest) {
        headers.append("x-amz-request-id", bytes: request.transactionID)
        // Without it, `mc` asks for a restart.
        if form?.action == AdminConfiguration.updateAction { headers.append("x-minio-config-applied", "true") }
    }

    func response(to request: ProxyRequest, for error: any Error) -> ProxyResponse {
        let error = translate(error, of: request)
        let body = JSONValue(fields: [
            "Code": error.code, "Message": error.message, "Resource": JSONValue(text: request.path),
            "RequestId": JSONValue(text: request.transactionID),
        ])
        var response = request.response(
            HTTPStatus(rawValue: error.status), contentType: "application/json", body: ByteBuffer(bytes: body.encoded))
        if error.status == 503 { response.headers.append("Retry-After", 1) }
        return response
    }

    private func translate(_ error: any Error, of request: ProxyRequest) -> IAMError {
        if let error = error as? S3Error { return IAMError(error.code.rawValue, UInt16(error.status), error.message) }
        if case UserStore.Failure.content(.inUse(let message)) = error { return .badArgument(message) }
        if let known = IAMError(translating: error) { return known }
        let failure = request.operationError(error)
        let kind = failure.kind
        if kind == .tooLarge {
            return IAMError("EntityTooLarge", 400, "A body has at most \(Self.maxBodyLength) bytes.")
        }
        if kind == .invalid { return .badArgument("The query has too many parameters.") }
        let message = failure.text.map { String(decoding: $0, as: UTF8.self) }
        return IAMError("ServiceUnavailable", 503, message ?? "The node cannot do this now. Try again.")
    }

    // MARK: Logs and metrics

    func metrics(of request: ProxyRequest, status: UInt16) -> OperationMetrics {
        request.gateway.metrics.recorder.metrics(api: "iam", operation: form?.action ?? "Other")
    }

    func failedSignIn(of request: ProxyRequest, status: UInt16) -> FailedSignIn? { failedSignIn }

    func changesConfiguration(_ request: ProxyRequest) -> Bool { isChange }

    func onlyEndsCredential(_ request: ProxyRequest) -> Bool { endsCredential }

    func complete(_ record: inout AuditRecord, of request: ProxyRequest) {
        let names = (form?.auditedNames ?? []) + auditedNames
        record.name(Array(names.joined(separator: " ").utf8), in: request.requester.home)
    }
}

/// Errors with the codes that MinIO's clients look at.
extension IAMError {
    static func badArgument(_ message: String) -> IAMError { IAMError("XMinioAdminInvalidArgument", 400, message) }
    static func unsupported(_ message: String) -> IAMError { IAMError("NotImplemented", 501, message) }

    static func unknown(_ kind: PrincipalKind) -> IAMError {
        IAMError("XMinioAdminNoSuch\(kind.noun)", 404, "There is no such \(kind.rawValue).")
    }
}
