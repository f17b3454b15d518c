import Access
import Cryptography
import Encoding
import Glibc
import HTTPClient
import HTTPServer
import JSON
import NIOCore
import PlatformKit
import S3Protocol

/// Calls this node's public APIs with the user's token, for one request to the dashboard.
///
/// `/info` and paths below `/v1/` are the Swift API, those that begin with `s3:` the S3 API, and others the cloud's.
/// See also `IAMCall`, `MinIOAdminCall` and `S3Rows`.
final class APIClient {
    typealias Headers = [(name: String, value: String)]

    var session: Session?
    var token: String?
    /// Used for the store in place of the token and the user's access key.
    var accountKeys: AccountKeys?
    /// Whether this request had to create an access key for the user.
    private(set) var hasCreatedKey = false
    /// The last response that was not a success.
    private(set) var refusal: HTTPClientResponse?
    private let site: Site
    private let store: StoreAccess
    private let request: WebRequest
    /// Responses to GETs, until something is changed.
    private var cache: [String: JSONValue] = [:]

    /// Every response of this request, in which the names for ids are looked up.
    private(set) var responses: [JSONValue] = []

    static let missingKey = Fault(
        409, "This setting belongs to the S3 API. Create an access key under API access first.")
    private static let maxResponses = 100
    private static let timeout = Duration.seconds(60)
    private static let maxWait = Duration.seconds(10)

    init(site: Site, store: StoreAccess, request: WebRequest) {
        self.site = site
        self.store = store
        self.request = request
    }

    /// Makes a call from a panel file. `query` is added to its own.
    func perform(_ call: APICall, in scope: Scope, query: String? = nil) throws -> JSONValue {
        if session?.hasOnlyS3 == true, let other = call.inS3.first {
            return try perform(other, in: scope, query: query)
        }
        var path = try call.path.url(in: scope)
        if let query { path += (path.contains("?") ? "&" : "?") + query }
        let headers: Headers = call.headers.compactMap { header in
            let value = header.template.value(in: scope)
            return value == .null ? nil : (header.label, value.plain)
        }
        let response: JSONValue
        do {
            let body = (call.body?.value(in: scope)).map { call.isXML ? JSONValue.string($0.xml) : $0 }
            let received = try json(call.method, path, body: body, headers: headers)
            response = call.isXML && !received.isEmpty ? try JSONValue(xml: Array(received.plain.utf8)) : received
        } catch let fault as Fault {
            guard call.ignoredStatuses.contains(Int(fault.status)), fault.message.hasPrefix(call.ignoredMessage) else {
                throw fault
            }
            return .null
        }
        if let message = call.conflict { throw Fault.conflict(message) }
        return response.at(call.key[...])
    }

    /// Repeats a call until its response is not empty, or for ten seconds.
    func performUntilFound(_ call: APICall, in scope: Scope) throws -> JSONValue {
        let deadline = ContinuousClock.now + Self.maxWait
        while true {
            let response = try perform(call, in: scope)
            guard response.isEmpty, ContinuousClock.now < deadline else { return response }
            usleep(100_000)
            cache = [:]
        }
    }

    /// The response as JSON: the headers for HEAD, and a string for a body of another type. A string is sent as it is.
    @discardableResult
    func json(_ method: String, _ path: String, body: JSONValue? = nil, headers: Headers = []) throws -> JSONValue {
        if method != "GET" { cache = [:] }
        if let known = cache[path] { return known }
        if let result = try indirectResult(method, path, body: body) {
            if method == "GET" { cache[path] = result }
            return result
        }
        let response = try send(method, path, body: body, headers: headers)
        let value: JSONValue
        if method == "HEAD" {
            value = .object(
                response.headers.map {
                    JSONMember(
                        String(decoding: $0.name, as: UTF8.self).lowercased(),
                        .string(String(decoding: $0.value, as: UTF8.self)))
                })
        } else if !path.hasPrefix("s3:") || path.contains("?snapshot") || path.contains("?ringfort-"),
            !response.body.isEmpty, response.header("content-type")?.contains("json") == true
        {
            value = try JSONValue(parsing: response.body, depthLimit: 64)
        } else {
            // A slow copy has sent its status before it fails.
            if method == "PUT", path.hasPrefix("s3:"), let message = S3ResponseBody(response.body).errorMessage {
                throw Fault(503, message)
            }
            value = .string(String(decoding: response.body, as: UTF8.self))
        }
        if method == "GET" { cache[path] = value }
        if responses.count < Self.maxResponses { responses.append(value) }
        return value
    }

    /// `nil` for a path that is requested as it is.
    private func indirectResult(_ method: String, _ path: String, body: JSONValue?) throws -> JSONValue? {
        if let call = IAMCall(path, body: body) { return try call.result { try send(form: $0, to: call.service) } }
        if let call = MinIOAdminCall(path) { return try perform(call, method, body: body) }
        if let rows = try S3Rows(api: self).rows(for: path) { return .array(rows) }
        guard path == "/store/v1/status", let account = session?.account,
            account.id.utf8.elementsEqual(MinIORootUser.account)
        else {
            return .none
        }
        // That route takes no credentials of the store, so the store is asked whether they allow `mc admin info`.
        try json("GET", "minio:info")
        // Findings can name weak passwords and open buckets.
        return .object((try store.status().members ?? []).filter { $0.name != "findings" || !account.hasOnlyS3 })
    }

    private func perform(_ admin: MinIOAdminCall, _ method: String, body: JSONValue?) throws -> JSONValue {
        guard session?.account?.hints != nil, let secret = accountKeys?.secret else {
            throw Fault(403, "This is only for the users of a store that `minio server` runs.")
        }
        let bytes = try body.map { try admin.encode($0, secret: secret) }
        var call = try prepare(method, admin.path, [])
        // Otherwise it would be about an object in a bucket named `minio`.
        call.signing?.region = ""
        call.deadline = .now + Self.timeout
        let response = try checked { try site.loopback.client.send(call, body: bytes.map { .bytes($0) } ?? .none) }
        return try admin.decode(response, secret: secret)
    }

    /// Throws a `Fault` with the API's message unless the call succeeds.
    func send(
        _ method: String, _ path: String, body: JSONValue? = nil, headers: Headers = []
    ) throws -> HTTPClientResponse {
        var headers = headers
        let bytes = body.map { $0.string.map { Array($0.utf8) } ?? $0.encoded }
        if let bytes, path.hasPrefix("s3:") {
            let digest = SeriesMD5()
            bytes.withUnsafeBytes(digest.update)
            headers.append(("Content-MD5", String(decoding: ByteText.base64(digest.finish()), as: UTF8.self)))
        } else if bytes != nil, !headers.contains(where: { $0.name == "Content-Type" }) {
            headers.append(("Content-Type", "application/json"))
        }
        var call = try prepare(method, path, headers)
        call.deadline = .now + Self.timeout
        return try checked {
            let response = try site.loopback.client.send(call, body: bytes.map { .bytes($0) } ?? .none)
            // Orchestration redirects from a stack's id to its full path. The host in it is the public one.
            guard method == "GET", response.status == 302,
                let target = response.header("location").flatMap({ HTTPURL($0) })
            else { return response }
            return try site.loopback.client.send(try prepare(method, target.path, headers))
        }
    }

    /// IAM and STS share the S3 API's endpoint and keys, but their signatures must cover the body.
    private func send(form: String, to service: String) throws -> HTTPClientResponse {
        let body = Array(form.utf8)
        var digest = StreamingSHA256()
        digest.update(body)
        let headers: Headers = [
            ("Content-Type", "application/x-www-form-urlencoded"), ("x-amz-content-sha256", digest.hex),
        ]
        var call = try prepare("POST", "s3:/", headers)
        call.signing?.service = service
        call.deadline = .now + Self.timeout
        return try checked { try site.loopback.client.send(call, body: .bytes(body)) }
    }

    /// Passes the body of the browser's PUT on.
    func upload(to path: String, headers: Headers) throws -> HTTPClientResponse {
        guard let inbox = request.upload, let length = request.head.contentLength else {
            throw Fault(411, "The upload needs a Content-Length.")
        }
        let call = try prepare("PUT", path, headers)
        let body = HTTPClientBody.stream(length: length) { try inbox.next().map { Array($0.readableBytesView) } }
        return try checked { try site.loopback.client.send(call, body: body) }
    }

    /// A successful GET whose body has not been read yet.
    func open(_ path: String, headers: Headers) throws -> HTTPResponseStream {
        let stream = try site.loopback.client.open(try prepare("GET", path, headers))
        _ = try checked {
            var response = stream.head
            // The body of an error says why, as for an object whose key is disabled.
            if !response.isSuccess { response.body = try stream.next() ?? [] }
            return response
        }
        return stream
    }

    private func prepare(_ method: String, _ path: String, _ headers: Headers) throws -> HTTPClientRequest {
        let isS3 = path.hasPrefix("s3:")
        let isForStore = isS3 || path.hasPrefix("/v1/") || path == "/info" || path == "/auth/v1.0"
        var headers = headers + site.loopback.headers(for: request, toStore: isForStore)
        if !isS3 {
            headers.append(("Accept", "application/json"))
            let token = isForStore ? accountKeys?.token ?? token : token
            if let token { headers.append(("X-Auth-Token", token)) }
            let service = String(path.dropFirst().prefix { $0 != "/" })
            if let version = site.panels.versions[service] { headers.append(("OpenStack-API-Version", version)) }
        }
        guard
            var call = try? HTTPClientRequest(
                method, url: site.loopback.origin + path.dropFirst(isS3 ? 3 : 0), headers: headers)
        else { throw Fault.invalid("The name is too long.") }
        // A page that merely updates itself creates nothing.
        let isAction =
            request.method == "POST" || request.isScripted && (request.isTransfer || request.query["action"] != nil)
        if isS3 { call.signing = try accessKey(createsIfMissing: isAction) }
        return call
    }

    /// The S3 API takes no tokens, so its calls are signed with the user's access key for the project.
    private func accessKey(createsIfMissing: Bool) throws -> HTTPClientRequest.AWSSigning {
        if let keys = accountKeys {
            return HTTPClientRequest.AWSSigning(accessKey: keys.accessKey, secretKey: keys.secret, region: "us-east-1")
        }
        guard let session, let project = session.project else { throw Fault(403, "Choose a project first.") }
        let path = "/identity/v3/users/\(RequestTarget.encoded(session.userID))/credentials/OS-EC2"
        var key = try json("GET", path)["credentials"]?.elements.first {
            $0["tenant_id"]?.string == project && $0["trust_id"]?.isEmpty != false
        }
        if key == nil, createsIfMissing {
            key = try json("POST", path, body: ["tenant_id": .string(project)])["credential"]
            hasCreatedKey = true
        }
        guard let access = key?["access"]?.string, let secret = key?["secret"]?.string else {
            throw Self.missingKey
        }
        return HTTPClientRequest.AWSSigning(accessKey: access, secretKey: secret, region: "us-east-1")
    }

    private func checked(_ send: () throws -> HTTPClientResponse) throws -> HTTPClientResponse {
        let response: HTTPClientResponse
        do { response = try send() } catch let error as HTTPClientError {
            guard error.kind != .invalidRequest else {
                throw Fault.invalid("A value has a character that is not allowed.")
            }
            throw Fault(503, "The service did not respond: \(error.description).")
        }
        guard !response.isSuccess else { return response }
        refusal = response
        let status = UInt16(clamping: response.status)
        let message = Self.message(in: response.body) ?? Self.message(for: status)
        // The Swift API reports an unusable key with 403, though no right is missing.
        let isAboutKey = status == 403 && KeyRefusal.allCases.contains { $0.message == message }
        throw Fault(isAboutKey ? 409 : status, message)
    }

    /// Each API has its own error format.
    private static func message(in body: [UInt8]) -> String? {
        if let json = try? JSONValue(parsing: body) {
            let holders = [json] + (json.members ?? []).flatMap(\.value.elements)
            let names = ["message", "Message", "faultstring", "detail", "description"]
            return names.flatMap { name in holders.compactMap { $0[name]?.string } }.first
        }
        let text = String(decoding: body.prefix(4096), as: UTF8.self)
        return text.hasPrefix("<") ? S3ResponseBody(body).errorMessage : text.isEmpty ? nil : text
    }

    private static func message(for status: UInt16) -> String {
        switch status {
        case 403: "You are not allowed to do this."
        case 404: "It does not exist, or it has been deleted."
        case 409: "It is not empty, or it is in use."
        default: "The request was refused: \(HTTPStatus(rawValue: status).reason)."
        }
    }
}
