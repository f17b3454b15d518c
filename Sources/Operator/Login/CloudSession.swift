import Faults
package import HTTPClient
package import JSON

/// Calls a cloud's public APIs with a project's token. Blocks.
package final class CloudSession {
    /// By their types in the service catalog.
    package enum Service: String {
        case identity, image, network, compute, database
        case volume = "block-storage"
        case store = "object-store"
        case keyManager = "key-manager"
        /// Not in the catalog: it is beside the identity service.
        case administration

        /// The second number of the microversion that every request asks for.
        package var minor: Int? { self == .compute ? computeMinor : self == .volume ? volumeMinor : nil }
    }

    /// A response that is no success.
    package struct Refusal: Error, CustomStringConvertible {
        package let status: Int
        /// The networking service's name for the error.
        package let type: String?
        package let description: String
        /// The password was right, but is not enough.
        let needsSecondFactor: Bool
    }

    private struct Token {
        let text: String
        let project: String
        let catalog: [JSONValue]
        let roles: [String]
    }

    private let credentials: CloudCredentials
    private let client: HTTPClient
    private var token: Token

    private static let computeMinor = 79
    private static let volumeMinor = 67
    private static let signInTimeout = Duration.seconds(20)
    /// By default, longer than the image service takes to read a publisher's index and checksums.
    package var idleTimeout = Duration.seconds(120)
    /// Where names are looked up and lists are taken from. The token stays that of `project`.
    package var scope = ProjectScope.own

    /// Signs in.
    ///
    /// - Parameter earlier: a token of the same credentials, which is used if it is still valid. Checking it is much
    ///   quicker than checking a secret.
    package init(_ credentials: CloudCredentials, reusing earlier: String? = nil) throws {
        let client = HTTPClient(HTTPClientConfiguration(caFile: credentials.caFile))
        self.credentials = credentials
        self.client = client
        token = try earlier.flatMap { try Self.validate($0, credentials, client) } ?? Self.signIn(credentials, client)
    }

    /// The id of the token's project.
    package var project: String { token.project }
    var tokenText: String { token.text }
    /// Only for early and clear errors. The services decide what is allowed.
    package var isAdministrator: Bool { token.roles.contains("admin") }
    package var caFile: String? { credentials.caFile }

    /// Returns the body of the response, or null if it has none.
    @discardableResult
    package func send(
        _ service: Service, _ method: String, _ path: String, _ body: JSONValue? = nil, headers: [HTTPField] = []
    ) throws -> JSONValue {
        try Self.document(response(service, method, path, body, headers: headers))
    }

    /// Sends a request, and returns the id that the service has given it.
    package func requestID(_ service: Service, _ method: String, _ path: String, _ body: JSONValue?) throws -> String {
        guard let id = try response(service, method, path, body, headers: []).header("X-OpenStack-Request-ID") else {
            throw LaunchError(
                "the \(service.rawValue) service has accepted the request, but sent no id to follow it by")
        }
        return id
    }

    private func response(
        _ service: Service, _ method: String, _ path: String, _ body: JSONValue?, headers: [HTTPField]
    ) throws -> HTTPClientResponse {
        func attempt() throws -> HTTPClientResponse {
            var request = try self.request(service, method, path)
            request.headers += headers + (body == nil ? [] : [HTTPField("Content-Type", "application/json")])
            let bytes: HTTPClientBody = body.map { .bytes($0.encoded) } ?? .none
            return try Self.exchange(request, bytes, client)
        }
        do { return try attempt() } catch let refusal as Refusal where refusal.status == 401 {
            // A long download can outlast a token.
            token = try Self.signIn(credentials, client)
            return try attempt()
        }
    }

    /// Sends `length` bytes, which `next` returns piece by piece.
    package func upload(_ service: Service, _ path: String, length: Int64, next: @escaping () throws -> [UInt8]?) throws
    {
        var request = try request(service, "PUT", path)
        request.headers.append(HTTPField("Content-Type", "application/octet-stream"))
        _ = try Self.exchange(request, .stream(length: length, next: next), client)
    }

    /// The resources that the identity or image service lists under `key`.
    package func list<Resource: Decodable>(
        _ service: Service, _ path: String, _ key: String, where query: KeyValuePairs<String, String> = [:]
    ) throws -> [Resource] {
        guard let elements = try send(service, "GET", Self.target(path, query.map { ($0.key, $0.value) }))[key]?.array
        else {
            throw LaunchError("the \(service.rawValue) service sent no list of \(key)")
        }
        return try elements.map { try $0.decoded() }
    }

    /// The token, and the URL of the project's account in the Swift API.
    package func swiftAccess() throws -> (token: String, accountURL: String) { (token.text, try url(of: .store)) }

    /// The cloud port at which the session has signed in.
    package var origin: String { credentials.origin }

    private func url(of service: Service) throws -> String {
        guard service != .administration else { return origin + "/store" }
        let endpoints = token.catalog.filter { $0["type"]?.string == service.rawValue }
            .flatMap { $0["endpoints"]?.array ?? [] }
        let endpoint = endpoints.first { endpoint in
            endpoint["interface"]?.string == credentials.interface
                && (credentials.region == nil || endpoint["region_id"]?.string == credentials.region)
        }
        guard let base = endpoint?["url"]?.string else {
            throw LaunchError("the cloud's catalog has no \(credentials.interface) \(service.rawValue) endpoint")
        }
        return base.withoutFinalSlash
    }

    private func request(_ service: Service, _ method: String, _ path: String) throws -> HTTPClientRequest {
        var headers = [(name: "X-Auth-Token", value: token.text), (name: "Accept", value: "application/json")]
        headers += credentials.operatorHeaders
        if service == .compute { headers.append(("OpenStack-API-Version", "compute 2.\(Self.computeMinor)")) }
        if service == .volume { headers.append(("OpenStack-API-Version", "volume 3.\(Self.volumeMinor)")) }
        var request = try HTTPClientRequest(method, url: url(of: service) + path, headers: headers)
        request.idleTimeout = idleTimeout
        return request
    }

    private static func signIn(_ credentials: CloudCredentials, _ client: HTTPClient) throws -> Token {
        guard let url = HTTPURL(credentials.tokenURL) else { throw LaunchError("OS_AUTH_URL is not a valid URL") }
        var request = HTTPClientRequest("POST", url, headers: [HTTPField("Content-Type", "application/json")])
        request.headers += credentials.operatorHeaders.map { HTTPField($0.name, $0.value) }
        request.idleTimeout = signInTimeout
        let response: HTTPClientResponse
        do { response = try exchange(request, .bytes(credentials.request.encoded), client) } catch let error as Refusal
        {
            throw LaunchError("cannot sign in at \(url.authority): \(error)", isTemporary: error.status == 503)
        }
        return try token(in: response, from: url)
    }

    /// `nil` if the token has expired or is revoked.
    private static func validate(_ text: String, _ credentials: CloudCredentials, _ client: HTTPClient) throws -> Token?
    {
        var request = try HTTPClientRequest(
            "GET", url: credentials.tokenURL, headers: [("X-Auth-Token", text), ("X-Subject-Token", text)])
        request.idleTimeout = signInTimeout
        do { return try token(in: exchange(request, .none, client), from: request.url) } catch is Refusal { return nil }
    }

    private static func token(in response: HTTPClientResponse, from url: HTTPURL) throws -> Token {
        let token = try document(response)["token"]
        guard let text = response.header("X-Subject-Token"), let project = token?["project"]?["id"]?.string,
            let catalog = token?["catalog"]?.array
        else { throw LaunchError("\(url.authority) sent no token for a project") }
        let roles = (token?["roles"]?.array ?? []).compactMap { $0["name"]?.string }
        return Token(text: text, project: project, catalog: catalog, roles: roles)
    }

    static func exchange(_ request: HTTPClientRequest, _ body: HTTPClientBody, _ client: HTTPClient) throws
        -> HTTPClientResponse
    {
        let response: HTTPClientResponse
        do { response = try client.send(request, body: body) } catch let error as HTTPClientError {
            let hint = error.kind == .unreachable ? ". Is the node running?" : ""
            throw LaunchError("\(request.method) \(request.url) has failed: \(error)\(hint)", isTemporary: true)
        }
        guard !response.isSuccess else { return response }
        // Each service wraps its message in a member of another name.
        let fault = try? document(response)
        let message =
            (fault?["message"] ?? fault?["description"])?.string
            ?? fault?.members?.compactMap { $0.value["message"]?.string }.first
        let fallback = "\(request.method) \(request.url) has failed with status \(response.status)"
        let type = fault?["NeutronError"]?["type"]?.string
        throw Refusal(
            status: response.status, type: type, description: (message ?? fallback).printable,
            needsSecondFactor: response.header("Openstack-Auth-Receipt") != nil)
    }

    static func document(_ response: HTTPClientResponse) throws -> JSONValue {
        guard !response.body.isEmpty else { return .null }
        do { return try JSONValue(parsing: response.body) } catch {
            throw LaunchError("the cloud sent a response that is not JSON")
        }
    }
}

extension JSONValue {
    /// This resource, or the one under `key`, as a typed value.
    package func decoded<Resource: Decodable>(_ key: String? = nil) throws -> Resource {
        let value = key.map { self[$0] ?? JSONValue.null } ?? self
        do {
            return try ValueDecoder.decode(Resource.self, from: value, named: key ?? "body", source: .lenientRequest)
        } catch let fault as Fault {
            throw LaunchError("the cloud sent an unexpected response: \(fault.message)")
        }
    }
}

/// A resource of which only the id matters.
package struct Identified: Decodable {
    package let id: String
}

/// A project or an image in a list.
package struct Named: Decodable {
    package let id: String
    package let name: String?
}
