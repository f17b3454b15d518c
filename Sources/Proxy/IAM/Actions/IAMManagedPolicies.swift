import Access
import Proxy
import S3Protocol

/// The actions of IAM on managed policies and their versions.
///
/// Source: AWS Identity and Access Management User Guide, "Managed policies and inline policies".
enum IAMManagedPolicies {
    static func create(_ permit: IAMPermit, _ new: NewEntry) async throws -> IAMResult {
        let versions = PolicyVersions(
            document: try document(named: new.name, permit), description: try permit.form.description() ?? [],
            now: permit.now)
        let entry = try await new.add(permit) { $0.versions = versions }
        return IAMResult { xml in xml.add("Policy") { $0.addFields(of: .custom(entry, versions), attachments: 0) } }
    }

    static func get(_ permit: IAMPermit, _ policy: AttachablePolicy) -> IAMResult {
        let count = permit.users.identities(of: permit.account).count(where: policy.isAttached)
        return IAMResult { xml in xml.add("Policy") { $0.addFields(of: policy, attachments: count) } }
    }

    static func list(_ permit: IAMPermit) throws -> IAMResult {
        let (form, scope, prefix) = (permit.form, permit.form["Scope"], permit.form.pathPrefix)
        guard ["", "All", "AWS", "Local"].contains(scope) else { throw IAMError.invalid("Scope is All, AWS or Local.") }
        var policies: [AttachablePolicy] = scope == "Local" ? [] : ManagedPolicy.allCases.map { .builtIn($0) }
        if scope != "AWS" { policies += permit.entries(.policy).compactMap(AttachablePolicy.init) }
        var counts: [[UInt8]: Int] = [:]
        for owner in permit.users.identities(of: permit.account) {
            for key in owner.attached.map({ AttachablePolicy.builtIn($0).sortKey }) + owner.attachedCustom {
                counts[key, default: 0] += 1
            }
        }
        policies = form.listsBoundaries ? [] : policies.filter { $0.path.starts(with: prefix) }
        if form["OnlyAttached"] == "true" { policies = policies.filter { counts[$0.sortKey] != nil } }
        return try .list("Policies", policies, form, by: \.sortKey) { xml, policy in
            xml.addFields(of: policy, attachments: counts[policy.sortKey] ?? 0)
        }
    }

    static func delete(_ permit: IAMPermit, _ entry: UserFile.User) async throws -> IAMResult {
        try await permit.edit { users, now throws(UserFile.Failure) in
            guard users.dependents(of: entry).isEmpty else {
                throw .inUse("The policy is attached to users, groups or roles. Detach it first.")
            }
            guard try users.user(entry.account, entry.name).versions?.all.count == 1 else {
                throw .inUse("The policy has versions besides its default. Delete them first.")
            }
            try users.remove(account: entry.account, name: entry.name, now: now)
        }
        return .empty
    }

    private static func document(named name: [UInt8], _ permit: IAMPermit) throws -> [UInt8] {
        let document = NamedPolicy.storedText(try permit.form.required("PolicyDocument"))
        guard NamedPolicy(name: name, document: []).isSound else { throw IAMError(.badPolicy) }
        guard document.count <= NamedPolicy.limit else {
            throw IAMError(.limit("A managed policy has at most \(NamedPolicy.limit) bytes, without white space."))
        }
        try IAMInlinePolicies.checkWithClaims(document, permit)
        return document
    }

    // MARK: Versions

    static func createVersion(_ permit: IAMPermit, _ entry: UserFile.User) async throws -> IAMResult {
        let document = try document(named: entry.shortName, permit)
        let isDefault = permit.form["SetAsDefault"] == "true"
        let version = try await permit.edit { users, now throws(UserFile.Failure) in
            guard var versions = try users.user(entry.account, entry.name).versions else { throw .noSuchPolicy }
            let version = try versions.add(document, now: now)
            if isDefault { try versions.setDefault(version.number) }
            try users.change(entry.account, entry.name, now: now) { $0.versions = versions }
            return version
        }
        return IAMResult { xml in xml.add("PolicyVersion") { $0.addFields(of: version, isDefault: isDefault) } }
    }

    static func getVersion(_ permit: IAMPermit, _ policy: AttachablePolicy) throws -> IAMResult {
        let versions = policy.versions
        guard let version = versions[try versionNumber(permit.form)] else { throw IAMError(.noSuchVersion) }
        return IAMResult { xml in
            xml.add("PolicyVersion") { xml in
                xml.addFields(of: version, isDefault: version == versions.current)
                xml.add("Document", PercentEncoding.encoded(version.document))
            }
        }
    }

    /// Newest first, as at Amazon.
    static func listVersions(_ permit: IAMPermit, _ policy: AttachablePolicy) throws -> IAMResult {
        let versions = policy.versions
        return try .list("Versions", versions.all, permit.form, by: { Array("\(UInt64.max - $0.number)".utf8) }) {
            $0.addFields(of: $1, isDefault: $1 == versions.current)
        }
    }

    static func setDefaultVersion(_ permit: IAMPermit, _ entry: UserFile.User) async throws -> IAMResult {
        let number = try versionNumber(permit.form)
        return try await permit.change(entry) { entry throws(UserFile.Failure) in try entry.versions?.setDefault(number)
        }
    }

    static func deleteVersion(_ permit: IAMPermit, _ entry: UserFile.User) async throws -> IAMResult {
        let number = try versionNumber(permit.form)
        return try await permit.change(entry) { entry throws(UserFile.Failure) in try entry.versions?.remove(number) }
    }

    private static func versionNumber(_ form: IAMForm) throws(IAMError) -> UInt64 {
        let id = try form.required("VersionId")
        guard id.first == UInt8(ascii: "v"), let number = id.dropFirst().decimal else {
            throw .invalid("VersionId is v and a number.")
        }
        return number
    }
}

extension XMLWriter {
    fileprivate mutating func addFields(of policy: AttachablePolicy, attachments: Int) {
        let versions = policy.versions
        add("PolicyName", policy.name)
        add("PolicyId", policy.entry?.id ?? Array("RFMANAGED".utf8) + policy.name)
        add("Arn", policy.arn)
        add("Path", policy.path)
        add("DefaultVersionId", "v\(versions.current.number)".utf8)
        add("AttachmentCount", attachments)
        add("PermissionsBoundaryUsageCount", 0)
        add("IsAttachable", true)
        if !versions.description.isEmpty { add("Description", versions.description) }
        add("CreateDate", SwiftTimestamp.s3(policy.entry?.created ?? 0))
        add("UpdateDate", SwiftTimestamp.s3(policy.entry?.changed ?? 0))
    }

    fileprivate mutating func addFields(of version: PolicyVersions.Version, isDefault: Bool) {
        add("VersionId", "v\(version.number)".utf8)
        add("IsDefaultVersion", isDefault)
        add("CreateDate", SwiftTimestamp.s3(version.created))
    }
}
