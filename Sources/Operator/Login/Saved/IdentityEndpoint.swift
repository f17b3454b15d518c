import HTTPClient
import JSON

/// The calls to the identity service that create and revoke a login's credentials.
struct IdentityEndpoint {
    /// A token, and what the service says about it.
    struct Token {
        let text: String
        let view: TokenView
    }

    struct TokenView: Decodable {
        struct Service: Decodable {
            let type: String
            let endpoints: [Endpoint]
        }

        struct Endpoint: Decodable {
            let interface, url: String
        }

        let user: SavedLogin.Reference
        let project: SavedLogin.Reference?
        let catalog: [Service]?

        /// The S3 API is at the root of the object store.
        var storeURL: String? { Self.storeURL(in: catalog) }

        static func storeURL(in catalog: [Service]?) -> String? {
            let endpoint = catalog?.first { $0.type == "object-store" }?.endpoints.first { $0.interface == "public" }
            return endpoint?.url.split(separator: "/v1/").first.map(String.init)
        }
    }

    /// What a user of the store gets for their own account.
    struct AccountAccess {
        let session: SavedLogin.StoreSession
        let account: String
        let isOwner: Bool
        let storeURL: String?
    }

    private static let defaultPort = 5000

    private let url: String
    private let client: HTTPClient

    /// Fails unless a trusted identity service responds, so that nothing else is sent a password.
    init(url: String, caFile: String?) throws {
        self.url = url
        client = HTTPClient(HTTPClientConfiguration(caFile: caFile))
        var version: Identified?
        do {
            let response = try exchange("GET", "")
            version = try? CloudSession.document(response).decoded("version")
        } catch let refusal as CloudSession.Refusal where refusal.status < 500 {}
        guard version != nil else {
            throw LaunchError("there is no identity service at \(url); give the cloud port, as in the dashboard's URL")
        }
    }

    /// The service's URL from what a user types: a host, or the URL of the cloud, its dashboard or the service.
    static func url(from text: String) throws -> HTTPURL {
        let isBareHost = !text.contains("/") && (!text.contains(":") || text.hasSuffix("]"))
        let absolute = text.contains("://") ? text : "https://\(text)" + (isBareHost ? ":\(defaultPort)" : "")
        if let given = HTTPURL(absolute) {
            let isRoot = given.path == "/" || given.path.hasPrefix("/dashboard")
            let path = isRoot ? "/identity" : given.path.withoutFinalSlash
            let origin = String(given.description.dropLast(given.path.count))
            if let url = HTTPURL(origin + path + (path.hasSuffix("/v3") ? "" : "/v3")) { return url }
        }
        throw LaunchError("the URL must be like https://cloud.example:5000, without a user or a password in it")
    }

    // MARK: Tokens

    /// Asks for the password unless it is given, and for a one-time code if the user needs one.
    ///
    /// - Parameter user: its id, or its name and domain.
    func signIn(_ user: JSONValue, named name: String, password given: String? = nil) throws -> Token {
        let password = JSONMember("password", try (given ?? Prompt.secret("password", of: name)).stored)
        let proof: JSONValue = ["user": user.with([password])]
        do {
            return try token(["identity": ["methods": ["password"], "password": proof]])
        } catch let refusal as CloudSession.Refusal where refusal.status == 401 {
            guard refusal.needsSecondFactor else { throw LaunchError("cannot sign in as \(name): \(refusal)") }
        }
        let code = JSONMember("passcode", try Prompt.secret("one-time code", of: name).filter { $0 != " " }.stored)
        return try token([
            "identity": ["methods": ["password", "totp"], "password": proof, "totp": ["user": user.with([code])]]
        ])
    }

    /// A token for the project with this name or id; without one, for the user's default or only project.
    func scope(_ first: Token, to wanted: String?) throws -> Token {
        if wanted == nil, first.view.project != nil { return first }
        let projects = try projects(of: first)
        guard !projects.isEmpty else { throw LaunchError("\(first.view.user.name) has no role in any project") }
        guard wanted != nil || projects.count == 1 else {
            throw LaunchError("choose a --project: \(projects.compactMap(\.name).sorted().joined(separator: ", "))")
        }
        let id = try CloudSession.choose(wanted ?? projects[0].id, among: projects.map { ($0.id, $0.name) }, "project")
        return try token([
            "identity": ["methods": ["token"], "token": ["id": first.text.stored]],
            "scope": ["project": ["id": id.stored]],
        ])
    }

    func projects(of token: Token) throws -> [Named] {
        try send("GET", "/auth/projects", as: token).decoded("projects")
    }

    private func token(_ request: JSONValue) throws -> Token {
        let response = try exchange("POST", "/auth/tokens", ["auth": request])
        guard let text = response.header("X-Subject-Token") else { throw LaunchError("\(url) sent no token") }
        return Token(text: text, view: try CloudSession.document(response).decoded("token"))
    }

    // MARK: Credentials

    func createCredential(named name: String, as token: Token) throws -> SavedLogin.ApplicationCredential {
        let body: JSONValue = ["application_credential": ["name": name.stored]]
        return try send("POST", "/users/\(token.view.user.id)/application_credentials", body, as: token)
            .decoded("application_credential")
    }

    /// `nil` if the user may have none, as a reader.
    func createKeyPair(in project: String, as token: Token) throws -> SavedLogin.KeyPair? {
        let path = "/users/\(token.view.user.id)/credentials/OS-EC2"
        do {
            return try send("POST", path, ["tenant_id": project.stored], as: token).decoded("credential")
        } catch let refusal as CloudSession.Refusal where refusal.status == 403 {
            return nil
        }
    }

    /// `nil` unless the token is that of a user of the store.
    func openAccount(of name: String, key: String, as token: Token) throws -> AccountAccess? {
        guard name.contains(":"),
            try send("GET", "/users/\(token.view.user.id)", as: token)["user"]?["store_user"] != nil
        else { return nil }
        let body = try CloudSession.document(
            exchange("POST", "/store_sessions", ["name": name.stored, "key": key.stored]))
        guard let view = body["store_session"], let account = view["account"]?.string else {
            throw LaunchError("\(url) sent no session")
        }
        let catalog: [TokenView.Service] = try body.decoded("catalog")
        return AccountAccess(
            session: try body.decoded("store_session"), account: account, isOwner: view["is_owner"]?.bool == true,
            storeURL: TokenView.storeURL(in: catalog))
    }

    private func endSession(of login: SavedLogin) throws {
        guard let session = login.storeSession else { return }
        let body: JSONValue = [
            "access": session.access.stored, "secret": session.secret.stored, "token": session.token.stored,
        ]
        _ = try exchange("POST", "/store_sessions/revoke", body)
    }

    /// Has a login's credentials revoke themselves. Asks for the password only if the cloud refuses that.
    func revoke(_ login: SavedLogin) throws {
        try endSession(of: login)
        guard let credential = login.credential else { return }
        let proof: JSONValue = ["id": credential.id.stored, "secret": credential.secret.stored]
        let pair = login.keyPair.map { pair -> JSONValue in
            ["access": pair.access.stored, "secret": pair.secret.stored]
        }
        do {
            let own = try token(["identity": ["methods": ["application_credential"], "application_credential": proof]])
            _ = try send(
                "POST", "/users/\(login.user.id)/application_credentials/\(credential.id)/revoke",
                ["secret": credential.secret.stored, "key_pair": pair ?? .null], as: own)
        } catch let refusal as CloudSession.Refusal where [401, 403, 404, 405].contains(refusal.status) {
            // The key pair outlives a deleted application credential, and other clouds lack the route.
            try revoke(login, as: signIn(["id": login.user.id.stored], named: login.user.name))
        }
    }

    /// Deletes what is left of a login's credentials.
    func revoke(_ login: SavedLogin, as token: Token) throws {
        try endSession(of: login)
        let pairs = login.keyPair.map { ["credentials/OS-EC2/\($0.access)"] } ?? []
        for path in pairs + (login.credential.map { ["application_credentials/\($0.id)"] } ?? []) {
            do {
                _ = try send("DELETE", "/users/\(login.user.id)/\(path)", as: token)
            } catch let refusal as CloudSession.Refusal where refusal.status == 404 {}
        }
    }

    private func send(_ method: String, _ path: String, _ body: JSONValue? = nil, as token: Token) throws -> JSONValue {
        try CloudSession.document(exchange(method, path, body, headers: [("X-Auth-Token", token.text)]))
    }

    private func exchange(
        _ method: String, _ path: String, _ body: JSONValue? = nil, headers: [(name: String, value: String)] = []
    ) throws -> HTTPClientResponse {
        var request = try HTTPClientRequest(method, url: url + path, headers: headers)
        request.headers.append(HTTPField("Content-Type", "application/json"))
        return try CloudSession.exchange(request, body.map { .bytes($0.encoded) } ?? .none, client)
    }
}
