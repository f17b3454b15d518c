import Access
import S3Protocol
import StorageWire

/// Operations of IAM on the policies of users, groups and roles.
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
        do throws(S3Error) { try UserPolicy.check(policy.document) } catch { throw ServiceError(error) }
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

    // MARK: Managed policies

    func listManagedPolicies() throws(ServiceError) {
        try allow(on: [UInt8(ascii: "*")])
        var policies =
            self["Scope"] == "Local" || !["", "/"].contains(self["PathPrefix"]) ? [] : ManagedPolicy.allCases
        if self["OnlyAttached"] == "true" {
            let owners = PrincipalKind.identities.flatMap { users.principals($0, of: place.account) }
            policies = policies.filter(Set(owners.flatMap(\.attached)).contains)
        }
        try list("Policies", policies, arnIn: "Arn")
    }

    func listAttached(_ kind: PrincipalKind) throws(ServiceError) {
        try list("AttachedPolicies", try subject(kind).attached, arnIn: "PolicyArn")
    }

    private func list(_ name: String, _ policies: [ManagedPolicy], arnIn field: StaticString) throws(ServiceError) {
        try list(name, policies, by: { Array($0.rawValue.utf8) }) { xml, policy in
            xml.add("PolicyName", policy.rawValue.utf8)
            xml.add(field, policy.arn.utf8)
        }
    }

    func setAttached(_ isAttached: Bool, _ kind: PrincipalKind) throws(ServiceError) {
        let owner = try subject(kind, changes: true)
        guard let policy = ManagedPolicy.allCases.first(where: { $0.arn == self["PolicyArn"] }) else {
            throw ServiceError("NoSuchEntity", 404, "There is no such policy: ListPolicies shows which there are.")
        }
        change(owner) { owner throws(UserFile.Failure) in
            guard isAttached || owner.attached.contains(policy) else { throw .noSuchPolicy }
            owner.attached = owner.attached.filter { $0 != policy } + (isAttached ? [policy] : [])
        }
    }
}
