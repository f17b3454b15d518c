import Access
import S3Protocol
import StorageWire

/// Operations of IAM on the inline policies of users, groups and roles.
extension ServiceRequest {
    func listPolicies(_ kind: PrincipalKind) throws(ServiceError) {
        try list("PolicyNames", try subject(kind).policies, by: \.name) { $0.add(text: $1.name) }
    }

    func getPolicy(_ kind: PrincipalKind) throws(ServiceError) {
        let (owner, name) = (try subject(kind), try required("PolicyName"))
        guard let policy = owner.policies.first(where: { $0.name == name }) else { throw ServiceError(.noSuchPolicy) }
        answer { xml in
            xml.add(kind.field, owner.shortName)
            xml.add("PolicyName", name)
            xml.add("PolicyDocument", PercentEncoding.encoded(policy.document))
        }
    }

    func putPolicy(_ kind: PrincipalKind) throws(ServiceError) {
        let (owner, now) = (try subject(kind, changes: true), gateway.timestamps.wallTicks())
        let policy = NamedPolicy(name: try required("PolicyName"), document: try required("PolicyDocument"))
        try check(document: policy.document, allowsClaims: kind == .role)
        edit { users throws(UserFile.Failure) in
            try users.setPolicy(policy, account: owner.account, name: owner.name, now: now)
        }
    }

    func deletePolicy(_ kind: PrincipalKind) throws(ServiceError) {
        let (owner, now) = (try subject(kind, changes: true), gateway.timestamps.wallTicks())
        let name = try required("PolicyName")
        edit { users throws(UserFile.Failure) in
            try users.removePolicy(name, account: owner.account, name: owner.name, now: now)
        }
    }

    /// Refuses a document that could not work as it is written.
    ///
    /// - Parameter allowsClaims: whether it can apply to a session of a web identity.
    func check(document: [UInt8], allowsClaims: Bool) throws(ServiceError) {
        do throws(S3Error) {
            guard allowsClaims else { return try UserPolicy.check(document) }
            let keys = try UserPolicy(document).claimKeys.filter { !$0.hasPrefix(Self.anyIssuer) }
            guard !keys.isEmpty else { return }
            let providers = users.principals(.provider, of: place.account).compactMap { entry in
                entry.provider.map { FederatedPrincipal(account: entry.account, name: $0.name) }
            }
            for key in keys.sorted() where !providers.contains(where: { $0.claim(in: key) != nil }) {
                let shown = SavedText.quoted(Array(key.utf8))
                throw S3Error(.malformedPolicy, "This account has no OpenID Connect provider for the claim \(shown)")
            }
        } catch { throw ServiceError(error) }
    }
}
