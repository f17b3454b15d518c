import Access
import Daemon
import HTTPServer
import NIOCore
import Proxy
import S3Protocol

/// A request for IAM or STS: a form that names an action, in the account of whoever has signed it.
///
/// Source: AWS Identity and Access Management API Reference, AWS Security Token Service API Reference.
final class IAMCall: APICall {
    private static let maxBodyLength = 64 << 10

    private var service = SigningService.iam
    private var form = IAMForm()
    private var failedSignIn: FailedSignIn?

    var api: API { .s3 }
    var serviceName: String { "iam" }

    nonisolated(nonsending) func handle(_ request: ProxyRequest) async throws -> ProxyResponse {
        // Nothing is sent anywhere: every function of the task runs on the request's event loop.
        nonisolated(unsafe) let (call, request) = (self, request)
        return try await call.route(request)
    }

    private func route(_ request: ProxyRequest) async throws -> ProxyResponse {
        let body = Array(try await request.readBody(limit: Self.maxBodyLength).readableBytesView)
        if request.head.contains(.authorization) {
            try verifySignature(of: request, body: body)
            form = try IAMForm(body)
        } else {
            try readUnsignedForm(of: request, body: body)
        }
        try await request.audit.waitIfRecorded()
        let result = try await runAction(request)
        var xml = XMLWriter(root: form.action + "Response", namespace: namespace)
        xml.add(named: form.action + "Result", result.write)
        xml.add("ResponseMetadata") { $0.add("RequestId", request.transactionID) }
        return request.response(.ok, contentType: "text/xml", body: xml.finish())
    }

    private func verifySignature(of request: ProxyRequest, body: [UInt8]) throws {
        let (head, gateway) = (request.head, request.gateway)
        let signature = try S3Signature(SignableRequest(head), body: body, now: gateway.now())
        let token = head.value(of: "x-amz-security-token")
        do throws(Requester.Refusal) {
            request.gate.identify(
                as: try Requester(verifying: signature, token: token, from: request.exchange, gateway))
        } catch {
            failedSignIn = error.signIn
            throw error.error
        }
        service = signature.scope?.service ?? .iam
    }

    private func readUnsignedForm(of request: ProxyRequest, body: [UInt8]) throws {
        service = .sts
        let query = Array(request.head.pathAndQuery.dropFirst("/?".count))
        form = try IAMForm(query + [UInt8(ascii: "&")] + body)
        guard form.action == STSRoute.webIdentityAction else {
            throw IAMError("MissingAuthenticationToken", 403, "The request must be signed.")
        }
    }

    private func runAction(_ request: ProxyRequest) async throws -> IAMResult {
        if service == .sts {
            if let route = STSRoute.table[form.action] { return try await route.run(STSGate(request, form)) }
        } else {
            let gate = try IAMGate(request, form)
            if let route = IAMRoute.table[form.action] { return try await route.run(gate) }
        }
        throw IAMError("InvalidAction", 400, "There is no operation \(form.action) here.")
    }

    /// Policies that cover all actions can have conditions on the keys of S3.
    func conditionValues(_ key: String, action: String, of request: ProxyRequest) -> [[UInt8]]? {
        if key == "s3:objectcreationoperation" { return [Array("true".utf8)] }
        guard key.hasPrefix("s3:x-amz-") else { return nil }
        return Array(key.utf8.dropFirst(3)).withUnsafeBytes { request.head.first(name: $0).map { [Array($0)] } }
    }

    // MARK: Responses

    private var namespace: StaticString {
        service == .sts ? "https://sts.amazonaws.com/doc/2011-06-15/" : "https://iam.amazonaws.com/doc/2010-05-08/"
    }

    func beginHeaders(_ headers: inout ResponseHeaders, of request: ProxyRequest) {
        headers.append("x-amz-request-id", bytes: request.transactionID)
        headers.append("x-amz-id-2", bytes: request.transactionID)
    }

    func response(to request: ProxyRequest, for error: any Error) -> ProxyResponse {
        guard let error = IAMError(translating: error) else {
            return s3Response(to: request, for: request.operationError(error))
        }
        var xml = XMLWriter(root: "ErrorResponse", namespace: namespace)
        xml.add("Error") { xml in
            xml.add("Type", error.status < 500 ? "Sender" : "Receiver")
            xml.add("Code", error.code.utf8)
            xml.add("Message", error.message.utf8)
        }
        xml.add("RequestId", request.transactionID)
        return request.response(HTTPStatus(rawValue: error.status), contentType: "text/xml", body: xml.finish())
    }

    /// A body that is too long, or that the server has no room for, is refused before the service is known.
    private func s3Response(to request: ProxyRequest, for error: OperationError) -> ProxyResponse {
        let error = S3Error(
            error.kind == .tooLarge ? .entityTooLarge : .serviceUnavailable,
            error.text.map { String(decoding: $0, as: UTF8.self) })
        var response = request.response(
            HTTPStatus(rawValue: UInt16(error.status)), contentType: "application/xml",
            body: error.document(resource: request.path, requestID: request.transactionID))
        if error.status == 503 { response.headers.append("Retry-After", 1) }
        return response
    }

    // MARK: Logs and metrics

    func metrics(of request: ProxyRequest, status: UInt16) -> OperationMetrics {
        // The action is the client's string. These statuses show that it named a real one.
        let isKnown = status < 300 || status == 404 || status == 409
        return request.gateway.metrics.recorder.metrics(api: "iam", operation: isKnown ? form.action : "Other")
    }

    func bucketOfHost(_ request: ProxyRequest) -> [UInt8]? {
        guard let host = request.head.host, let settings = request.settings else { return nil }
        return settings.websiteDomains?.place(of: host)?.bucket ?? settings.bucketDomains?.place(of: host)?.bucket
    }

    func failedSignIn(of request: ProxyRequest, status: UInt16) -> FailedSignIn? { failedSignIn }

    /// GetSessionToken and GetFederationToken issue credentials.
    func changesConfiguration(_ request: ProxyRequest) -> Bool { form.action.hasSuffix("Token") || !form.isRead }

    func onlyEndsCredential(_ request: ProxyRequest) -> Bool {
        form.action == "DeleteAccessKey" || form.action == "UpdateAccessKey" && form["Status"] == "Inactive"
    }

    func complete(_ record: inout AuditRecord, of request: ProxyRequest) {
        if !form.action.isEmpty { record.action = form.action }
        // A sign-in belongs to the account of the role that has admitted it.
        let isAdmitted = record.result == .success && form.action.hasPrefix("AssumeRole")
        let roleAccount = isAdmitted ? try? StorageAccount.name(of: form.role().account) : nil
        // A project's reader owns no account.
        let home = request.identity?.accountOfGroups ?? request.requester.home
        record.name(Array(form.auditedNames.joined(separator: " ").utf8), in: roleAccount ?? home)
    }
}
