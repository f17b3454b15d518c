import JSON
import Monitoring

extension SavedLogin {
    /// Who is logged in where, without any secret.
    package var summary: CommandResult {
        let document: JSONValue = [
            "url": url.stored, "user": user.name.stored, "project": project.name.stored,
            "project_id": project.id.stored, "application_credential_id": JSONValue(credential?.id),
            "s3_endpoint": JSONValue(s3?.endpoint), "s3_access_key": JSONValue(s3?.accessKey), "ca_file": caFile.stored,
            "name": name.stored,
        ]
        let place = credential == nil ? "the account" : "the project"
        let buckets = credential != nil && storeSession != nil ? ", with the buckets of your own account" : ""
        let line = "Logged in to \(url) as \(user.name), in \(place) \(project.name)\(buckets)."
        return CommandResult(document, Self.names.count > 1 ? "\(line) This is the login \(name)." : line)
    }

    /// All logins. One that cannot be read is listed with the reason.
    package static func list() -> CommandResult {
        let chosen = try? LoginFolder.own?.chosenName()
        var (table, documents): ([[String]], [JSONValue]) = ([["", "NAME", "USER", "PROJECT", "URL"]], [])
        for name in names {
            let (mark, choice) = (name == chosen ? "*" : "", JSONMember("chosen", .bool(name == chosen)))
            do {
                let login = try named(name)
                table.append([mark, name, login.user.name, login.project.name, login.url])
                documents.append(login.summary.document.with([choice]))
            } catch {
                table.append([mark, name, "-", "-", "\(error)"])
                documents.append(
                    .object([JSONMember("name", name.stored), JSONMember("error", "\(error)".stored), choice]))
            }
        }
        let document: JSONValue = ["logins": .array(documents)]
        guard !documents.isEmpty else { return CommandResult(document, "You are not logged in.") }
        return CommandResult(document, table: table, notes: [])
    }

    /// Makes this the login that commands use.
    package func choose() throws { try LoginFolder.own?.choose(name) }

    var revocationAdvice: String {
        let pair = keyPair.map { " and the S3 key \($0.access)" } ?? ""
        let session = storeSession.map {
            "An administrator can end its session: ringfort user revoke \($0.access) --keep-applications"
        }
        let own = credential.map {
            "To end its access, delete the application credential \($0.name)\(pair) in the dashboard."
        }
        return [own, session].compactMap { $0 }.joined(separator: " ")
    }

    /// How a login without a project gets one.
    var projectAdvice: String {
        let command = "ringfort login \(url) --project NAME"
        guard let projects, !projects.isEmpty else { return "With a role in a project, run: \(command)" }
        return "For one of your projects (\(Finding.list(projects).printable)), run: \(command)"
    }

    /// For when the store refuses the keys.
    package var renewalAdvice: String { "To renew the login, run: ringfort login \(url)" }

    /// Signs in with the last token, or else with the application credential.
    package func signIn() throws -> CloudSession {
        guard let credential else { throw LaunchError("this login has only buckets. \(projectAdvice)") }
        var variables = [
            "OS_AUTH_URL": url, "OS_APPLICATION_CREDENTIAL_ID": credential.id,
            "OS_APPLICATION_CREDENTIAL_SECRET": credential.secret,
        ]
        variables["OS_CACERT"] = caFile
        do {
            let earlier = CachedToken.read(for: self)
            let session = try CloudSession(CloudCredentials { variables[$0] }, reusing: earlier)
            if session.tokenText != earlier {
                CachedToken(credentialID: credential.id, token: session.tokenText).save(for: self)
            }
            return session
        } catch let error as LaunchError {
            let cause = error.isTemporary ? "If the cloud has a new certificate" : "To renew the login"
            throw LaunchError("\(error) (\(cause), run: ringfort login \(url))", isTemporary: error.isTemporary)
        }
    }

    /// Removes the files of the login with this name, or else of the chosen one.
    ///
    /// - Parameter revoking: first deletes its credentials in the cloud.
    package static func logOut(named given: String?, revoking: Bool) throws -> CommandResult {
        guard let folder = LoginFolder.own, let name = try given ?? folder.chosenName() else {
            return CommandResult(["revoked": false], "You are not logged in.")
        }
        try folder.require(name)
        let login: SavedLogin? = revoking ? try folder.login(named: name) : try? folder.login(named: name)
        if revoking, let login {
            do {
                try IdentityEndpoint(url: login.url, caFile: login.caFile).revoke(login)
            } catch {
                throw LaunchError("\(error) (To forget the login without revoking it, pass --local.)")
            }
        }
        try folder.remove(name)
        CertificateTrust.removeUnused([login?.caFile])
        guard !revoking else { return CommandResult(["revoked": true], "Logged out. The credentials are revoked.") }
        let advice = login?.revocationAdvice ?? "Its credentials stay valid."
        return CommandResult(["revoked": false], "The login is forgotten. \(advice)")
    }
}
