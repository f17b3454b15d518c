import Access
import Daemon
import HTTPClient
import HTTPServer
import JSON
import PlatformKit

/// Sessions that have only the buckets of one account: a store user's, or that of an administrator or owner who has opened it.
struct AccountSessions {
    let visit: Visit

    /// As for a token of the identity service.
    private static let maxIdleSeconds: Int64 = 3600
    private static let renewalSeconds: Int64 = 300

    private var configuration: DashboardConfiguration { visit.dashboard.configuration }
    private var now: Int64 { WallClock.system.seconds }

    /// `nil` unless the form has the name and the password of a user of the store who is in no project, or an access key.
    func signIn() throws -> Credentials? {
        let form = visit.request.form
        guard let entered = form["user"], let password = form["password"], form["domain"] ?? "Default" == "Default"
        else { return nil }
        defer { visit.api.accountKeys = nil }
        var token: String?
        if let name = configuration.aliases[entered] {
            token = try swiftToken(of: name, password)
        } else {
            if entered.utf8.contains(UInt8(ascii: ":")) {
                guard try !configuration.hasProjects(entered) else { return nil }
                token = try swiftToken(of: entered, password)
            }
            if token == nil { token = try keySession(of: entered, password) }
        }
        guard let token, let user = configuration.store.user(token) else { return nil }
        return Credentials(
            user: RequestTarget.encoded(user.name), token: token, began: now,
            csrfToken: visit.dashboard.cookies.digest(of: token), account: .own(usedAt: now))
    }

    /// The store checks the secret as it does any signature, with its limit on guesses and its audit log.
    private func keySession(of name: String, _ secret: String) throws -> String? {
        guard let key = configuration.store.key(name) else { return nil }
        let given = Array(secret.utf8)
        visit.api.accountKeys = AccountKeys(token: nil, accessKey: key.accessKey, secret: given)
        do { try visit.api.json("POST", "sts:GetCallerIdentity") } catch let fault as Fault where fault.status == 403 {
            guard fault.message.hasPrefix("Too many wrong passwords") else { return nil }
            throw Fault(429, fault.message)
        }
        // The secret may have changed since the key was looked up.
        return given == key.secret ? try configuration.store.beginKeySession(key) : nil
    }

    private func swiftToken(of name: String, _ password: String) throws -> String? {
        let api = visit.api
        let response: HTTPClientResponse
        do {
            response = try api.send("GET", "/auth/v1.0", headers: [("X-Auth-User", name), ("X-Auth-Key", password)])
        } catch let fault as Fault where fault.status == 400 || fault.status == 401 {
            return nil
        }
        guard let token = response.header("x-auth-token"), let user = configuration.store.user(token) else {
            return nil
        }
        api.accountKeys = user.keys
        do {
            try api.json("HEAD", "/v1/AUTH_" + RequestTarget.encoded(user.account))
        } catch let fault as Fault where fault.status == 403 {
            if configuration.store.isMinIO() { return nil }
            throw Fault(403, "The dashboard needs the role .admin in the account. Use an S3 client instead.")
        }
        return token
    }

    /// The session of a user of the store, unless it has been idle for too long or the user has changed.
    func resume(token: String, usedAt: Int64) -> Session? {
        guard now - usedAt < Self.maxIdleSeconds, let user = configuration.store.user(token) else { return nil }
        visit.api.accountKeys = user.keys
        var account = Session.Account(id: user.account, name: user.account, origin: storeOrigin, isOwn: true)
        account.hasOnlyS3 = user.keys.token == nil
        if configuration.store.isMinIO() { account.hints = PolicyHints(signer: user.signer, request: visit.request) }
        let login =
            account.hasOnlyS3
            ? String(decoding: EscapedName.decode(user.signer.accessKey), as: UTF8.self)
            : configuration.aliases.first { $0.value == user.name }?.key
        let details: JSONValue = [
            "user": ["name": .string(user.name), "login": JSONValue(login)],
            "expires_at": .string(Moment.text(usedAt + Self.maxIdleSeconds)),
        ]
        return Session(token: token, details: details, account: account)
    }

    /// The cookie that notes a store user's request, if one is due.
    func renewal(of credentials: Credentials, usedAt: Int64) -> APIClient.Headers {
        guard now - usedAt >= Self.renewalSeconds else { return [] }
        var renewed = credentials
        renewed.account = .own(usedAt: now)
        return (try? [visit.dashboard.cookies.header(renewed, for: visit.request)]) ?? []
    }

    /// The cookie that takes a user into an account. Forms of the pages before it stop working.
    func open(_ account: String, with credentials: Credentials) throws -> APIClient.Headers {
        let cookies = visit.dashboard.cookies
        let opened = Credentials(
            user: credentials.user, token: credentials.token, began: credentials.began,
            csrfToken: cookies.csrfToken(for: credentials.token, in: .opened(account)), account: .opened(account))
        return [try cookies.header(opened, for: visit.request)]
    }

    /// The session of an administrator or an owner within an account; `nil` once they are neither.
    func resume(_ session: Session, in account: String) throws -> Session? {
        do {
            visit.api.accountKeys = try configuration.store.grant(session.token, account)
        } catch let fault as Fault where fault.status == 403 {
            return nil
        }
        let path = "/identity/v3/projects/" + RequestTarget.encoded(account)
        let name = account[...].isIdentifier ? try? visit.api.json("GET", path).at(["project", "name"]).string : nil
        // Without its project and roles, the session is offered no page of the cloud.
        let kept = (session.details.members ?? []).filter { ["user", "expires_at"].contains($0.name) }
        return Session(
            token: session.token, details: .object(kept),
            account: Session.Account(id: account, name: name ?? account, origin: storeOrigin, isOwn: false))
    }

    /// The public URL, or else the client port of the host that the browser has reached.
    private var storeOrigin: String {
        if let origin = configuration.storeOrigin { return origin }
        var host = visit.request.host[...]
        if !host.hasSuffix("]"), let colon = host.lastIndex(of: ":") { host = host[..<colon] }
        let scheme = configuration.http.encryption == nil ? "http" : "https"
        return "\(scheme)://\(host)" + (configuration.store.port.map { ":\($0)" } ?? "")
    }
}
