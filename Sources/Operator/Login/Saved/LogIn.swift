import Encoding
import Glibc
import HTTPClient
import JSON

/// `ringfort login`: exchanges a password for an application credential and an S3 key pair, and saves those.
package struct LogIn {
    /// What the login is saved as. It replaces one of that name.
    package var name: String?
    package var user: String?
    package var domain: String?
    package var project: String?
    /// A PEM file with the certificate authorities to trust.
    package var authorityFile: String?
    /// The SHA-256 digest that the cloud's certificate must have.
    package var fingerprint: String?
    /// Whether the password may go unencrypted to another machine.
    package var allowsHTTP = false

    private let url: HTTPURL
    private let log: ProgressLog

    package init(url: String, log: ProgressLog) throws {
        self.url = try IdentityEndpoint.url(from: url)
        self.log = log
    }

    /// The new login becomes the chosen one. A failure leaves the others as they were.
    package func run() throws -> CommandResult {
        guard user != nil || Prompt.isInteractive else { throw LaunchError("without a terminal, pass --user") }
        if let name = self.name { try LoginFolder.check(name: name) }
        let known = (LoginFolder.own?.logins ?? []).filter { $0.url == url.description }
        let preferred = self.name ?? (try? LoginFolder.own?.chosenName())
        let trust = CertificateTrust(url: url, log: log, allowsHTTP: allowsHTTP)
        let certificates = try trust.establish(
            authorityFile: authorityFile, fingerprint: fingerprint,
            knownFile: (known.first { $0.name == preferred } ?? known.first)?.caFile)
        let folder = LoginFolder(path: try SavedLogin.makeDirectory())
        let caFile = try certificates.map { try CertificateTrust.save($0, in: folder.path) }
        let earlierFiles = folder.logins.map(\.caFile)
        defer { CertificateTrust.removeUnused([caFile] + earlierFiles) }

        let identity = try IdentityEndpoint(url: url.description, caFile: caFile)
        let name = try user ?? Prompt.line("User: ")
        let home: JSONValue = domain.map { ["name": $0.stored] } ?? ["id": "default"]
        let password = try Prompt.secret("password", of: name)
        var token = try identity.signIn(["name": name.stored, "domain": home], named: name, password: password)
        var account = try project == nil ? identity.openAccount(of: name, key: password, as: token) : nil
        // A user of the store needs no project, and has no default one.
        if try account == nil || identity.projects(of: token).count == 1 {
            token = try identity.scope(token, to: project)
            if account?.isOwner == false { account = nil }
        }
        let (login, previous) = try create(identity, token, account, caFile: caFile, in: folder)
        if let previous {
            let isRevoked = previous.user.id == login.user.id && (try? identity.revoke(previous, as: token)) != nil
            let outcome = isRevoked ? "Links that were shared with it no longer work." : previous.revocationAdvice
            log.step("The previous login is replaced. \(outcome)")
        }
        if login.s3 == nil { log.step("The cloud gave \(name) no S3 key pair, so the object commands need other keys") }
        if login.projects?.isEmpty == false { log.step("This login has only buckets. \(login.projectAdvice)") }
        try folder.choose(login.name)
        return login.summary
    }

    private func create(
        _ identity: IdentityEndpoint, _ token: IdentityEndpoint.Token, _ account: IdentityEndpoint.AccountAccess?,
        caFile: String?, in folder: LoginFolder
    ) throws -> (login: SavedLogin, replaced: SavedLogin?) {
        let own = account.map { SavedLogin.Reference(id: $0.account, name: $0.account) }
        guard let project = token.view.project ?? own else {
            throw LaunchError("the cloud sent no token for a project")
        }
        let name = "ringfort-login-\(Self.hostName)-\(UUIDText.make().prefix(8))"
        var login = SavedLogin(
            url: url.description, user: token.view.user, project: project,
            credential: try token.view.project == nil ? nil : identity.createCredential(named: name, as: token),
            storeURL: account?.storeURL ?? token.view.storeURL, storeSession: account?.session, caFile: caFile)
        login.name = self.name ?? folder.name(forUser: login.user, inProject: project.id, at: login.url, host: url.host)
        let replaced = try? folder.login(named: login.name)
        if login.credential == nil {
            login.projects = try? identity.projects(of: token).compactMap(\.name).sorted()
        }
        do {
            if login.storeURL != nil, account == nil {
                login.keyPair = try identity.createKeyPair(in: project.id, as: token)
            }
            try folder.save(login)
        } catch {
            if (try? identity.revoke(login, as: token)) == nil { log.step(login.revocationAdvice) }
            throw error
        }
        return (login, replaced)
    }

    private static var hostName: String {
        var name = [UInt8](repeating: 0, count: 256)
        _ = gethostname(&name, name.count - 1)
        return String(decoding: name.prefix { $0 != 0 }, as: UTF8.self)
    }
}
