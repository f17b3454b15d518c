import Access
import Proxy
import S3Protocol

/// The actions of IAM on the inline policies of users, groups and roles.
enum IAMInlinePolicies {
    static func list(_ permit: IAMPermit, _ owner: UserFile.User) throws -> IAMResult {
        try .list("PolicyNames", owner.policies, permit.form, by: \.name) { $0.add(text: $1.name) }
    }

    static func get(_ permit: IAMPermit, _ owner: UserFile.User) throws -> IAMResult {
        let name = try permit.form.required("PolicyName")
        guard let policy = owner.policies.first(where: { $0.name == name }) else { throw IAMError(.noSuchPolicy) }
        return IAMResult { xml in
            xml.add(owner.kind.field, owner.shortName)
            xml.add("PolicyName", name)
            xml.add("PolicyDocument", PercentEncoding.encoded(policy.document))
        }
    }

    static func put(_ permit: IAMPermit, _ owner: UserFile.User) async throws -> IAMResult {
        let form = permit.form
        let policy = NamedPolicy(name: try form.required("PolicyName"), document: try form.required("PolicyDocument"))
        if owner.kind == .role {
            try checkWithClaims(policy.document, permit)
        } else {
            try UserPolicy.check(policy.document)
        }
        try await permit.edit { users, now throws(UserFile.Failure) in
            try users.setPolicy(policy, account: owner.account, name: owner.name, now: now)
        }
        return .empty
    }

    static func delete(_ permit: IAMPermit, _ owner: UserFile.User) async throws -> IAMResult {
        let name = try permit.form.required("PolicyName")
        try await permit.edit { users, now throws(UserFile.Failure) in
            try users.removePolicy(name, account: owner.account, name: owner.name, now: now)
        }
        return .empty
    }

    /// Checks a document that can apply to the session of a web identity: each claim needs its provider.
    static func checkWithClaims(_ document: [UInt8], _ permit: IAMPermit) throws(S3Error) {
        let keys = try UserPolicy(document).claimKeys.filter { !$0.hasPrefix(WebIdentity.anyIssuer) }
        guard !keys.isEmpty else { return }
        let providers = permit.entries(.provider).compactMap { entry in
            entry.provider.map { FederatedPrincipal(account: entry.account, name: $0.name) }
        }
        for key in keys.sorted() where !providers.contains(where: { $0.claim(in: key) != nil }) {
            let shown = SavedText.quoted(Array(key.utf8))
            throw S3Error(.malformedPolicy, "This account has no OpenID Connect provider for the claim \(shown)")
        }
    }
}
