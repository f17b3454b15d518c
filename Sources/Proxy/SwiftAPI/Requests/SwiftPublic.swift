import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire
import Throttling

/// Requests that need no token: `/info`, `/healthcheck`, signing in, and `OPTIONS`.
enum SwiftPublic {
    /// For a path without an account.
    static func respond(to request: ProxyRequest) async throws -> ProxyResponse {
        if request.endpoint == .info, request.head.method == .options {
            var headers = infoHeaders(request)
            headers.append("Allow", "HEAD, GET, OPTIONS")
            headers.append("Content-Type", "text/html; charset=UTF-8")
            return ProxyResponse(.ok, headers)
        }
        guard request.isRead else { throw OperationError(.methodNotAllowed) }
        switch request.endpoint {
        case .info:
            var headers = infoHeaders(request)
            headers.append("Content-Type", "application/json; charset=UTF-8")
            let document = request.gateway.infoDocument(request.cluster, request.settings)
            return ProxyResponse(.ok, headers, body: ByteBuffer(bytes: document))
        case .healthcheck: return request.response(.ok, contentType: "text/plain", body: ByteBuffer(string: "OK"))
        case .auth: return try await signIn(request)
        case .account, .container, .object: throw OperationError(.notFound)
        }
    }

    /// Lists the allowed methods, or responds to a CORS preflight request.
    static func options(_ request: ProxyRequest) async throws -> ProxyResponse {
        let items = try await request.gate.admitOptions()?.head.items ?? []
        let policy = request.endpoint.container == nil ? nil : CORS(containerMetadata: items)
        let methods: [StaticString] =
            switch request.endpoint {
            case .object: ["GET", "HEAD", "PUT", "POST", "DELETE", "COPY", "OPTIONS"]
            case .container: ["GET", "HEAD", "PUT", "POST", "DELETE", "OPTIONS"]
            case .account, .info, .healthcheck, .auth: ["GET", "HEAD", "POST", "OPTIONS"]
            }
        let result = CORS.options(request.head, policy: policy, methods: methods)
        var headers = request.headers()
        headers.append("Content-Type", "text/plain; charset=UTF-8")
        for item in result.headers { headers.append(item) }
        return ProxyResponse(HTTPStatus(rawValue: UInt16(result.status)), headers)
    }

    /// The user that a request for v1 authentication names.
    static func user(signingInWith head: RequestHead) -> [UInt8]? {
        head.value(of: "x-auth-user") ?? head.value(of: "x-storage-user")
    }

    /// v1 authentication: exchanges a user and a key for a token and a storage URL.
    private static func signIn(_ request: ProxyRequest) async throws -> ProxyResponse {
        let (head, gateway) = (request.head, request.gateway)
        guard let user = user(signingInWith: head),
            let key = head.value(of: "x-auth-key") ?? head.value(of: "x-storage-pass")
        else { throw OperationError(.unauthenticated) }
        switch await signInToProject(request, user, key) {
        case .token(let token, let project, let expiry):
            let account = StorageAccount.name(of: project.utf8)
            return response(to: request, Array(token.utf8), lifetime: expiry - min(expiry, gateway.now()), account)
        case .wait(let seconds): return response(to: request, SignInThrottle.Refusal(seconds: seconds))
        case .refused: throw OperationError(.unauthenticated)
        case .unavailable:
            // A wrong name in one of the store's accounts is wrong whether or not the cloud responds.
            let account = Array(user.prefix { $0 != UInt8(ascii: ":") })
            guard gateway.users.users(now: gateway.now(), { $0.hasPrincipals(account) }) else {
                throw OperationError.noIdentityService
            }
        case .unknown: break
        }
        let result = Result {
            try gateway.signIns.attempt(user: user, password: key, from: request.exchange.clientAddress?.ipAddress) {
                gateway.users.authenticate(qualifiedName: user, key: key, now: gateway.now())
            }
        }
        if case .failure(let refusal as SignInThrottle.Refusal) = result { return response(to: request, refusal) }
        guard case .success(let token?) = result else { throw OperationError(.unauthenticated) }
        return response(to: request, token.text, lifetime: token.lifetime, token.storageAccount)
    }

    /// Asks the identity service about a name that the store does not have.
    private static func signInToProject(_ request: ProxyRequest, _ name: [UInt8], _ key: [UInt8]) async
        -> ProjectSignIn.Outcome
    {
        let users = request.gateway.users
        guard users.users(now: request.gateway.now(), { $0[name] == nil }), let service = users.projectSignIn,
            let signIn = ProjectSignIn(name: name, password: key, address: request.exchange.clientAddress?.ipAddress)
        else { return .unknown }
        return await request.waitForOtherThread { service.ask(signIn, $0) }
    }

    private static func response(to request: ProxyRequest, _ refusal: SignInThrottle.Refusal) -> ProxyResponse {
        var headers = request.headers()
        headers.append("Content-Type", "text/plain; charset=UTF-8")
        headers.append("Retry-After", refusal.seconds)
        return ProxyResponse(HTTPStatus(rawValue: 429), headers, body: ByteBuffer(string: refusal.message))
    }

    private static func response(to request: ProxyRequest, _ token: [UInt8], lifetime: UInt64, _ account: [UInt8])
        -> ProxyResponse
    {
        var headers = request.headers()
        headers.append("Content-Type", "text/plain; charset=UTF-8")
        headers.append("X-Auth-Token", bytes: token)
        headers.append("X-Storage-Token", bytes: token)
        headers.append("X-Auth-Token-Expires", lifetime)
        let path = Array("/v1/".utf8) + PercentEncoding.encoded(account)
        headers.append("X-Storage-Url", bytes: (request.gateway.publicURL ?? request.baseURL) + path)
        return ProxyResponse(.ok, headers)
    }

    /// `/info` is public, so pages of any origin may read it, as in OpenStack Swift.
    private static func infoHeaders(_ request: ProxyRequest) -> ResponseHeaders {
        var headers = request.headers()
        guard let origin = request.head.value(of: "origin"), !origin.isEmpty else { return headers }
        headers.append("Access-Control-Allow-Origin", bytes: origin)
        headers.append("Access-Control-Expose-Headers", "x-trans-id")
        headers.append("Vary", "Origin")
        return headers
    }
}
