import Daemon
import Glibc
import JSON
import PlatformKit

extension SavedLogin {
    /// Who is logged in where, without any secret.
    package var summary: CommandResult {
        let document: JSONValue = [
            "url": url.stored, "user": user.name.stored, "project": project.name.stored,
            "project_id": project.id.stored, "application_credential_id": credential.id.stored,
            "s3_endpoint": JSONValue(s3?.endpoint), "s3_access_key": JSONValue(s3?.accessKey), "ca_file": caFile.stored,
        ]
        return CommandResult(document, "Logged in to \(url) as \(user.name), in the project \(project.name).")
    }

    var revocationAdvice: String {
        let pair = keyPair.map { " and the S3 key \($0.access)" } ?? ""
        return "To end its access, delete the application credential \(credential.name)\(pair) in the dashboard."
    }

    /// Signs in with the last token, or else with the application credential.
    package func signIn() throws -> CloudSession {
        var variables = [
            "OS_AUTH_URL": url, "OS_APPLICATION_CREDENTIAL_ID": credential.id,
            "OS_APPLICATION_CREDENTIAL_SECRET": credential.secret,
        ]
        variables["OS_CACERT"] = caFile
        do {
            let earlier = CachedToken.read(for: self)
            let session = try CloudSession(CloudCredentials { variables[$0] }, reusing: earlier)
            if session.tokenText != earlier {
                CachedToken(credentialID: credential.id, token: session.tokenText).save()
            }
            return session
        } catch let error as LaunchError {
            let cause = error.isTemporary ? "If the cloud has a new certificate" : "To renew the login"
            throw LaunchError("\(error) (\(cause), run: ringfort login \(url))", isTemporary: error.isTemporary)
        }
    }

    /// Removes the login's files.
    ///
    /// - Parameter revoking: first deletes its credentials in the cloud.
    package static func logOut(revoking: Bool) throws -> CommandResult {
        guard let path = existingPath else { return CommandResult(["revoked": false], "You are not logged in.") }
        let login = revoking ? try current() : try? current()
        if revoking, let login {
            do {
                try IdentityEndpoint(url: login.url, caFile: login.caFile).revoke(login)
            } catch {
                throw LaunchError("\(error) (To forget the login without revoking it, pass --local.)")
            }
        }
        guard unlink(path) == 0 else { throw FileError(operation: "remove", path: path, code: errno) }
        CachedToken.remove()
        CertificateTrust.removeUnused([login?.caFile])
        guard !revoking else { return CommandResult(["revoked": true], "Logged out. The credentials are revoked.") }
        let advice = login?.revocationAdvice ?? "Its credentials stay valid."
        return CommandResult(["revoked": false], "The login is forgotten. \(advice)")
    }
}
