import Access
import Daemon
import JSON
import Proxy

/// Ringfort's own routes, by which `ringfort migrate` carries an account's users from one Ringfort to another.
enum AdminMigration {
    static func export(_ request: AdminRequest) async throws -> JSONValue? {
        let (permit, caller) = try permit("ListUsers", request)
        let (entries, hidden) = MovedEntry.all(in: permit.users, for: caller)
        return JSONValue(fields: ["entries": entries, "hidden": hidden])
    }

    static func write(_ request: AdminRequest) async throws -> JSONValue? {
        let (permit, caller) = try permit("CreateUser", request)
        guard let entry = try? request.json().read(as: MovedEntry.self) else {
            throw IAMError.badArgument("The body is not an entry of the users file.")
        }
        guard request.proxy.cluster.formats >= .release1Point1 else {
            throw IAMError.badArgument("Users can be moved here after `ringfort upgrade finish`.")
        }
        request.audit("Entry", [Array(entry.name.prefix { $0 != "#" }.utf8)])
        try await permit.edit { users, now throws(UserFile.Failure) in
            try entry.write(to: &users, for: caller, now: now)
        }
        return nil
    }

    /// They carry secrets, so no policy can grant them, and any policy that limits the caller refuses them.
    private static func permit(_ action: String, _ request: AdminRequest) throws -> (IAMPermit, UserFile.User) {
        let signer = request.signer
        let permit = try request.gate(action, or: []).permit(onAll: .user)
        guard let caller = signer.user, MovedEntry.mayBeMoved(by: caller), signer.session == nil,
            signer.keyTerms?.isRestrictive != true,
            !signer.policies.contains(where: { NamedPolicy.mentionsDenial($0.document) })
        else { throw IAMError.denied("Moving users needs an unrestricted key of the account's root user.") }
        return (permit, caller)
    }
}
