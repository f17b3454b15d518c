import Access
import HTTPServer
import NIOCore
import Throttling

/// What needs no token: `/info`, `/healthcheck`, and the way to a token.
final class PublicRequest: GatewayRequest {
    override func run() {
        if case .info = endpoint, head.method == .options {
            var headers = infoHeaders()
            headers.append("Allow", "HEAD, GET, OPTIONS")
            headers.append("Content-Type", "text/html; charset=UTF-8")
            return respond(.ok, headers)
        }
        guard head.method == .get || head.method == .head else { return fail(OperationError(.methodNotAllowed)) }
        switch endpoint {
        case .info:
            var headers = infoHeaders()
            headers.append("Content-Type", "application/json; charset=UTF-8")
            respond(.ok, headers, body: ByteBuffer(bytes: gateway.infoDocument(loop.cluster, loop.settings)))
        case .healthcheck:
            var headers = headers()
            headers.append("Content-Type", "text/plain")
            respond(.ok, headers, body: ByteBuffer(string: "OK"))
        case .auth: authenticate()
        case .account, .container, .object: fail(OperationError(.notFound))
        }
    }

    /// `/info` is public, so pages of any origin may read it; same as OpenStack Swift.
    private func infoHeaders() -> ResponseHeaders {
        var headers = headers()
        guard let origin = head.value(of: "origin"), !origin.isEmpty else { return headers }
        headers.append("Access-Control-Allow-Origin", bytes: origin)
        headers.append("Access-Control-Expose-Headers", "x-trans-id")
        headers.append("Vary", "Origin")
        return headers
    }

    private func postpone(_ refusal: SignInThrottle.Refusal) {
        var headers = headers()
        headers.append("Content-Type", "text/plain; charset=UTF-8")
        headers.append("Retry-After", refusal.seconds)
        respond(HTTPStatus(rawValue: 429), headers, body: ByteBuffer(string: refusal.message))
    }

    /// v1 authentication: user and key in, token and storage URL out.
    private func authenticate() {
        let user = head.value(of: "x-auth-user") ?? head.value(of: "x-storage-user")
        let key = head.value(of: "x-auth-key") ?? head.value(of: "x-storage-pass")
        guard let user, let key else { return fail(OperationError(.unauthenticated)) }
        let result = Result {
            try gateway.signIns.attempt(user: user, password: key, from: exchange.clientAddress?.ipAddress) {
                gateway.users.authenticate(qualifiedName: user, key: key, now: gateway.now())
            }
        }
        if case .failure(let refusal as SignInThrottle.Refusal) = result { return postpone(refusal) }
        guard case .success(let token?) = result else { return fail(OperationError(.unauthenticated)) }
        var headers = headers()
        headers.append("Content-Type", "text/plain; charset=UTF-8")
        headers.append("X-Auth-Token", bytes: token.text)
        headers.append("X-Storage-Token", bytes: token.text)
        headers.append("X-Auth-Token-Expires", token.lifetime)
        let path = Array("/v1/".utf8) + PercentEncoding.encoded(token.storageAccount)
        headers.append("X-Storage-Url", bytes: (gateway.publicURL ?? baseURL) + path)
        respond(.ok, headers)
    }
}

/// OPTIONS: what may be done, and the preflight of browsers.
final class OptionsRequest: GatewayRequest {
    override func run() {
        guard let account, let container else { return answer(nil) }
        find(account: account, container: container) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(let facts): answer(CORS(containerMetadata: facts?.head.items ?? []))
            }
        }
    }

    private func answer(_ policy: CORS?) {
        let methods: [StaticString] =
            switch endpoint {
            case .object: ["GET", "HEAD", "PUT", "POST", "DELETE", "COPY", "OPTIONS"]
            case .container: ["GET", "HEAD", "PUT", "POST", "DELETE", "OPTIONS"]
            case .account, .info, .healthcheck, .auth: ["GET", "HEAD", "POST", "OPTIONS"]
            }
        let answer = CORS.options(head, policy: policy, methods: methods)
        var headers = headers()
        headers.append("Content-Type", "text/plain; charset=UTF-8")
        for item in answer.headers { headers.append(item) }
        respond(HTTPStatus(rawValue: UInt16(answer.status)), headers)
    }
}
