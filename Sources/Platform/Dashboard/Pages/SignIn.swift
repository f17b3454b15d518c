import JSON
import HTTPClient
import PlatformKit

/// Begins, continues and ends sessions. A session is a token of the identity service, and ends with it.
struct SignIn {
    let visit: Visit

    private static let tokens = "/identity/v3/auth/tokens"
    private var request: WebRequest { visit.request }
    private var api: APIClient { visit.api }

    /// The session of the request's cookie, if its token is still valid.
    func resume() throws -> Session? {
        guard let token = visit.dashboard.cookies.credentials(in: request)?.token else { return nil }
        api.token = token
        do {
            let response = try api.json("GET", Self.tokens, headers: [("X-Subject-Token", token)])
            return Session(token: token, details: response["token"] ?? .null)
        } catch let fault as Fault where fault.status == 401 || fault.status == 404 {
            return nil
        }
    }

    func required() -> WebResponse {
        guard !request.isScripted else { return .text(Fault(401, "Your session has ended. Sign in again.")) }
        let isPage = request.method == "GET" && !request.name.isEmpty
        return .redirect(Address.of("sign-in", [("next", isPage ? Address.local(request.target) : nil)]))
    }

    func respond() throws -> WebResponse {
        var response: WebResponse
        do {
            response = request.method == "POST" ? try signIn() : try form(nil)
        } catch let fault as Fault {
            response = try form(fault)
        }
        response.operation = "Sign in"
        return response
    }

    func signOut(_ session: Session) throws -> WebResponse {
        try revoke(session.token)
        var response = try visit.proceed(to: Address.of("sign-in"))
        response.headers.append(try visit.dashboard.cookies.header(.session, nil, for: request))
        return response
    }

    /// Replaces the token with one for another project or a domain.
    func switchScope(_ session: Session) throws -> WebResponse {
        let kind = request.query["domain"] == nil ? "project" : "domain"
        return try begin(try exchange(session, kind, JSONValue(request.query[kind])), at: Address.root)
    }

    private func form(_ fault: Fault?) throws -> WebResponse {
        let isWrong = fault?.message == Fault.unauthorized.message
        let view: View = [
            "title": "Sign in", "error": isWrong ? "The user name or password is wrong." : fault?.message,
            "user": request.form["user"], "domain": request.form["domain"] ?? "Default",
            "next": Address.local(request.form["next"] ?? request.query["next"]),
            "isOpen": (request.form["domain"] ?? "Default") != "Default" || request.form["code"] != nil
                || fault != nil && !isWrong,
        ]
        return try visit.site.assets.render(
            "sign-in", view, status: fault.map { $0.status == 401 ? 403 : $0.status } ?? 200)
    }

    private func signIn() throws -> WebResponse {
        guard let name = request.form["user"], let password = request.form["password"] else {
            throw Fault.invalid("Enter your user name and password.")
        }
        let user: JSONValue = ["name": .string(name), "domain": ["name": .string(request.form["domain"] ?? "Default")]]
        var methods = [JSONMember("password", ["user": user.with([JSONMember("password", .string(password))])])]
        if let code = request.form["code"] {
            methods.append(JSONMember("totp", ["user": user.with([JSONMember("passcode", .string(code))])]))
        }
        var session = try issue(methods, scope: nil)
        // Without a default project the token has no scope yet.
        for kind in ["project", "domain"] where session.project == nil {
            api.token = session.token
            let choices = try api.json("GET", "/identity/v3/auth/\(kind)s")["\(kind)s"]?.elements ?? []
            let choice = choices.first { $0["name"]?.string == name } ?? choices.first
            if let id = choice?["id"] { session = try exchange(session, kind, id) }
        }
        return try begin(session, at: Address.local(request.form["next"]) ?? Address.root)
    }

    private func exchange(_ session: Session, _ kind: String, _ id: JSONValue) throws -> Session {
        let next = try issue(
            [JSONMember("token", ["id": .string(session.token)])], scope: .object([JSONMember(kind, ["id": id])]))
        try revoke(session.token)
        return next
    }

    private func issue(_ methods: [JSONMember], scope: JSONValue?) throws -> Session {
        let identity = JSONValue.object([JSONMember("methods", .array(methods.map { .string($0.name) }))] + methods)
        let auth = [JSONMember("identity", identity)] + (scope.map { [JSONMember("scope", $0)] } ?? [])
        let response = try api.send("POST", Self.tokens, body: ["auth": .object(auth)])
        guard let token = response.header("x-subject-token") else { throw Fault.unauthorized }
        return Session(token: token, details: try JSONValue(parsing: response.body)["token"] ?? .null)
    }

    private func revoke(_ token: String) throws {
        try api.json("DELETE", Self.tokens, headers: [("X-Subject-Token", token)])
    }

    private func begin(_ session: Session, at address: String) throws -> WebResponse {
        var response = try visit.proceed(to: address)
        let cookie = "\(session.userID)\n\(session.token)"
        response.headers.append(try visit.dashboard.cookies.header(.session, cookie, for: request))
        return response
    }
}
