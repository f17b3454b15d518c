import Access
import S3Protocol
import StorageWire

/// The `Deny` statements of policies, as they apply in the Swift API. Documentation/guides/s3-access.md lists the actions.
extension AccessDecision {
    static func findDenial(_ access: AccessRequest, _ context: some AccessContext, _ facts: AccessFacts)
        throws(Missing) -> OperationError?
    {
        guard context.swiftEnforcesPolicies, access.action.name != nil else { return nil }
        let bucket = access.bucket == nil ? nil : try facts.need(facts.bucket, .bucket)
        guard bucket?.policy != nil || bucket?.versioning.isArchive == true || mayHavePolicies(context.requester) else {
            return nil
        }
        let denials = denials(access.account, access.bucket, bucket?.head, bucket?.policy, context)
        guard let key = access.key else { return access.name.flatMap { denial(of: $0, access, by: denials, context) } }
        for (name, version) in denials.isEmpty ? [] : objectActions(of: access) {
            var (access, denials) = (access, denials)
            if name.hasSuffix("Version") { access.conditions["s3:versionid"] = version?.s3Text ?? Array("null".utf8) }
            if let version, bucket != nil, denials.looks(at: "s3:versionid") {
                denials.sourceVersion = try facts.need(facts.sourceVersion, .sourceVersion(version))
            }
            let tags = denials.needsTags && bucket != nil ? try facts.tags(of: version.map { .version($0) }) : nil
            if let denial = denial(of: name, access, tags: tags, by: denials, context) { return denial }
        }
        guard case .archived(let name, let restores)? = bucket?.versioning,
            access.action.effect == .create || access.action.effect == .delete,
            let archive = try facts.need(facts.archive, .archive(name))
        else { return nil }

        // With `X-Versions-Location` or `X-History-Location`, a write or a delete copies between two containers.
        let isRestoring = restores && access.action.effect == .delete
        var archived = access
        archived.key = ArchivedVersions.prefix(of: key) + VersionID(context.now).text
        let ofArchive = self.denials(access.account, name, archive.head, archive.policy, context)
        func inArchive(_ name: String) -> OperationError? { denial(of: name, archived, by: ofArchive, context) }
        if let denial = isRestoring ? inArchive("GetObject") ?? inArchive("DeleteObject") : inArchive("PutObject") {
            return denial
        }
        // Nor may the archive let the requester read or write the object where its own bucket does not.
        let reverse = isRestoring ? "PutObject" : "GetObject"
        return inArchive(reverse) == nil ? denial(of: reverse, access, by: denials, context) : nil
    }

    /// The denial of an action on a container, given its head; `nil` for a container that does not exist.
    static func denial(of access: AccessRequest, _ head: TableHead?, _ context: some AccessContext) -> OperationError? {
        guard context.api == .swift, context.swiftEnforcesPolicies, let name = access.name,
            head?.storedItem(S3Item.policy) != nil || mayHavePolicies(context.requester)
        else { return nil }
        return denial(
            of: name, access, by: denials(access.account, access.bucket, head, head?.bucketPolicy, context), context)
    }

    private static func mayHavePolicies(_ requester: Requester) -> Bool {
        requester.pass != nil || requester.user?.identity.hasPolicies ?? false
    }

    private static func denials(
        _ account: [UInt8], _ bucket: [UInt8]?, _ head: TableHead?, _ policy: BucketPolicy?,
        _ context: some AccessContext
    ) -> PolicyDenials {
        PolicyDenials(
            subjects: context.subjects(in: account), account: account, bucket: bucket ?? [], head: head, policy: policy,
            now: context.now)
    }

    /// The S3 actions that a request for an object amounts to.
    private static func objectActions(of access: AccessRequest) -> [(name: String, version: VersionID?)] {
        func versioned(_ name: String) -> [(name: String, version: VersionID?)] {
            switch access.version {
            case nil: [(name, nil)]
            // `null` names what is under the object's own name, so it needs the plain action too.
            case .unversioned: [(name, nil), (name + "Version", nil)]
            case .version(let id): [(name + "Version", id)]
            }
        }
        if access.action.rule == .history { return [("GetObjectVersion", versioned("").last?.version)] }
        return switch access.action.effect {
        case .read, .none: versioned("GetObject")
        case .delete: versioned("DeleteObject")
        case .restore: [("PutObject", nil)] + versioned("GetObject")
        case .create, .update: [("PutObject", nil)] + (access.schedulesDeletion ? [("DeleteObject", nil)] : [])
        }
    }

    private static func denial(
        of name: String, _ access: AccessRequest, tags: TagSet? = nil, by denials: PolicyDenials,
        _ context: some AccessContext
    ) -> OperationError? {
        guard !denials.isEmpty else { return nil }
        let isDenied = denials.denies(name, key: access.key, tags: tags, budget: context.matchBudget) { key in
            access.conditions[key] ?? context.conditionValues(key, action: name, by: nil)?.first
        }
        guard isDenied else { return nil }
        guard context.requester.pass != nil || context.requester.user != nil else {
            return OperationError(.unauthenticated)
        }
        return OperationError(.forbidden, "A bucket or user policy denies s3:\(name)")
    }
}
