import Access
import S3Protocol

/// Rules that keep a caller from gaining rights through IAM, whatever actions their policies allow.
extension ServiceRequest {
    /// Refuses a change of entries that have a store role which the caller lacks, or that are not the caller's project's.
    ///
    /// An entry that an operator or a user of the store has created works without the project, and Swift's ACLs can
    /// name it.
    func expectMayChange(_ entries: [UserFile.User]) throws(ServiceError) {
        let signer = try signer
        guard entries.allSatisfy({ $0.roles.isSubset(of: signer.roles) }) else { throw .accessDenied }
        guard !signer.isOfProject || entries.allSatisfy(\.isOfProject) else {
            throw ServiceError(
                "AccessDenied", 403, "This was not created by the project. Sign as a user of the store to change it.")
        }
    }

    /// Whether the caller has `AdministratorAccess`, and no `Deny` or session policy.
    var hasEveryRight: Bool {
        (try? signer)?.policies.contains(ManagedPolicy.administrator.policy) == true
            && s3.policies?.hasRestrictions == false
    }

    /// Lets a project's IAM user or role change IAM only if it has every right that it could give away.
    func expectMayGrant() throws(ServiceError) {
        let signer = try signer
        guard let user = signer.user, user.isOfProject, !action.hasPrefix("Get"), !action.hasPrefix("List") else {
            return
        }
        let isAboutOwnKey =
            action.hasSuffix("AccessKey") && signer.session == nil && optional("UserName") ?? user.name == user.name
        guard isAboutOwnKey || hasEveryRight else {
            throw ServiceError(
                "AccessDenied", 403,
                "A project's IAM user or role can change IAM only with AdministratorAccess, and without a Deny or a "
                    + "session policy.")
        }
    }
}
