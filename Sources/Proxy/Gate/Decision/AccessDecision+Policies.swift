import Access
import S3Protocol
import StorageWire

/// The policies of buckets, users and sessions, as they apply in the S3 API.
extension AccessDecision {
    private static let existingTag = "s3:existingobjecttag/"
    private static let encryption = "s3:x-amz-server-side-encryption"
    private static let encryptionKey = "s3:x-amz-server-side-encryption-aws-kms-key-id"

    static func policyVerdict(_ access: AccessRequest, _ context: some AccessContext, _ facts: AccessFacts)
        throws(Missing) -> PolicyVerdict
    {
        let requester = context.requester
        let bucket = access.action.precedesBucket ? nil : try facts.need(facts.bucket, .bucket)
        guard bucket?.policy != nil || requester.policies != nil, let name = access.name else { return .silent }
        if requester.isRecovery, bucket?.isOpen(toRecovery: true) == true { return .silent }
        if requester.isLinkedSite { return .silent }
        let conditions = try storedConditions(access, name, bucket, requester, facts)
        let action = (access.action.isPrivileged ? PolicyQuestion.privilegedPrefix : "s3:") + name
        func question(by principal: PolicyCaller?) -> PolicyQuestion { question(by: principal, about: action) }
        func question(by principal: PolicyCaller?, about action: String) -> PolicyQuestion {
            let resource = (access.bucket ?? []) + (access.key.map { [UInt8(ascii: "/")] + $0 } ?? [])
            var question = PolicyQuestion(action: action, resource: resource, caller: principal) { key in
                conditions(key) ?? context.conditionValues(key, action: name, by: principal)
            }
            question.budget = context.matchBudget
            if requester.policies != nil { question.formerNames = bucket?.head.formerNames(for: name) ?? [] }
            question.alias = access.action.alias
            question.substitute = access.action.substitute
            return question
        }
        guard !access.action.precedesBucket else {
            return requester.policies?.judge(question(by: requester.principal)) ?? .silent
        }
        let skipsBucket = access.action.outlastsPolicy && (access.action.isPrivileged || requester.owns(access.account))
        let verdict = combine(question, name, access.account, skipsBucket ? nil : bucket, requester)
        // Nor does it hide the snapshots from another user who may restore them.
        if verdict == .denied, access.action.outlastsPolicy, !skipsBucket,
            requester.policies?.judge(
                question(by: requester.principal, about: PolicyQuestion.privilegedPrefix + "RestoreSnapshot"))
                == .allowed,
            combine(question, name, access.account, nil, requester) == .allowed
        {
            return .allowed
        }
        let isRepair =
            access.action.repairsPolicy && requester.policies == nil && requester.owns(access.account)
            && bucket?.head.item(S3Item.policyBindsOwner) == nil
        return verdict == .denied && isRepair ? .silent : verdict
    }

    /// The condition keys that depend on what is stored. For any other the result is `nil`; `.some(nil)` is no value.
    private static func storedConditions(
        _ access: AccessRequest, _ name: String, _ bucket: ContainerFacts?, _ requester: Requester, _ facts: AccessFacts
    ) throws(Missing) -> (String) -> [[UInt8]]?? {
        func looks(at key: String) -> Bool {
            access.key != nil && bucket != nil
                && (bucket?.policy?.looks(at: key) ?? false || requester.policies?.looks(at: key) ?? false)
        }
        var ofUpload: Encryption??
        if let upload = access.upload, looks(at: encryption) {
            ofUpload = .some(try facts.need(facts.uploadEncryption, .uploadEncryption(upload)))
        }
        let tags = looks(at: existingTag) ? try facts.tags(of: access.version) : nil
        var versionIDs: [[UInt8]]?
        if case .version(let id)? = access.version, looks(at: "s3:versionid") {
            versionIDs = try facts.need(facts.sourceVersion, .sourceVersion(id)).map { [$0.text, id.text] }
        }
        return { key in
            if let versionIDs, key == "s3:versionid" { return versionIDs }
            if let value = access.conditions[key] { return [value] }
            if key == "s3:resourceaccount" || key == "aws:resourceaccount" { return [access.account] }
            if key.hasPrefix(existingTag) { return .some(tags?.values(named: key.dropFirst(existingTag.count))) }
            guard let ofUpload, key == encryption || key == encryptionKey else { return nil }
            switch ofUpload {
            case .store: return .some(key == encryption ? [Array("AES256".utf8)] : nil)
            case .named where key == encryption: return [Array("aws:kms".utf8)]
            case .named(let name): return .some(name == Encryption.ownKeyName ? nil : [name])
            case .customer, nil: return .some(nil)
            }
        }
    }

    /// What the requester's own policies and the bucket's say together.
    private static func combine(
        _ question: (PolicyCaller?) -> PolicyQuestion, _ name: String, _ account: [UInt8], _ bucket: ContainerFacts?,
        _ requester: Requester
    ) -> PolicyVerdict {
        var principal = requester.principal
        let isOwnAccount = principal?.belongs(to: account) ?? false
        // No member escapes a denial by way of IAM, unless they could just as well delete the policy.
        if requester.signer?.user?.isOfProject == true {
            principal?.mayBeAnyMember = !isOwnAccount || bucket?.head.item(S3Item.policyBindsOwner) != nil
        }
        let own = requester.policies?.judge(question(principal)) ?? .silent
        guard own != .denied else { return .denied }
        // A user has what others grant to their account only if that account lets them have it.
        if own == .allowed, let home = principal?.home { principal?.accounts.append(home) }
        var ofBucket = question(principal)
        ofBucket.formerNames = []
        ofBucket.isByOwner = bucket?.policy?.problem != nil && requester.owns(account)
        let verdict = bucket?.policy?.judge(ofBucket, asMinIO: bucket?.dialect != .amazon) ?? .silent
        if verdict == .allowed, !isOwnAccount {
            // The same holds for what others grant to them by name: without it, they have what anybody has.
            if principal?.accounts.isEmpty ?? false, principal?.isOfIdentityService == false,
                bucket?.policy?.judge(PolicyQuestion(question(principal), by: nil)) != .allowed
            {
                return .silent
            }
            if bucket?.publicAccess?.restrictsPolicy ?? false, bucket?.policy?.isPublic ?? false { return .silent }
        }
        guard verdict == .silent, own == .allowed else { return verdict }
        // Nobody's own policy opens what belongs to others.
        return isOwnAccount || isGrantedToHome(name, bucket?.head, requester) ? .allowed : .silent
    }

    /// Whether a bucket's ACL grants an action to the signer's account, or to the signer by id.
    ///
    /// Source: Amazon S3 User Guide, "Mapping of ACL permissions and access policy permissions".
    private static func isGrantedToHome(_ name: String, _ bucket: TableHead?, _ requester: Requester) -> Bool {
        let permissions: [String: AccessControlList.Permission] = [
            "ListBucket": .read, "PutObject": .write, "DeleteObject": .write, "GetBucketAcl": .readACL,
        ]
        guard let permission = permissions[name], let user = requester.signer?.user, !user.roles.contains(.admin),
            let bucket, let stored = bucket.item(S3Item.accessControlList),
            !requester.isGranted(permission, by: stored, in: bucket)
        else { return false }
        let ids = [StorageAccount.name(of: user.account), user.id]
        return bucket.counting(AccessControlList(stored: stored)).allows(permission, to: ids)
    }
}

extension TagSet {
    /// The values of the tags that the end of a condition key names, which is in lower case.
    package func values(named name: Substring) -> [[UInt8]] {
        tags.filter { $0.key.lazy.map(ASCII.lower).elementsEqual(name.utf8) }.map(\.value)
    }
}
