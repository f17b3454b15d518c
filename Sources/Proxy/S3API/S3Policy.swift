import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// Policies of buckets and of users, which are asked before everything else that gives rights. They count in the S3 API.
extension GatewayRequest {
    /// What policies say of the request. Goes on unless they forbid it; what is allowed needs no other right.
    func consultPolicy(_ action: StaticString?, then: @escaping () -> Void) {
        guard let facts, let action, facts.policy != nil || s3.policies != nil else { return then() }
        let name = s3.versionedAction(action)
        consultPolicy(name, facts, key: s3.address.key) { [self] verdict in
            // Or nobody could mend a policy that shuts everybody out.
            let isMended =
                s3.policies == nil && name.hasSuffix("BucketPolicy") && owns(facts.head.account)
                && facts.head.item(S3Item.policyBindsOwner) == nil
            follow(verdict == .denied && isMended ? .silent : verdict, then)
        }
    }

    /// The same once its document is read, which conditions may look at: for the owner, and for whom a policy lets in.
    func consultPolicyAsOwner(_ action: StaticString, then: @escaping () -> Void) {
        consultPolicy(action) { [self] in
            guard isOwner || s3.isLetIn else { return fail(S3Error(.accessDenied)) }
            isOwner = true
            then()
        }
    }

    /// What the sender's own policies say of a request that is about no bucket yet.
    func consultOwnPolicies(_ action: StaticString?, then: () -> Void) {
        follow(action.map(ownVerdict) ?? .silent, then)
    }

    /// The same of anything else that he does with the bucket of that name.
    func ownVerdict(on action: StaticString) -> PolicyVerdict {
        guard let policies = s3.policies else { return .silent }
        let caller = s3.caller
        var question = PolicyQuestion(
            action: "s3:\(action)", resource: s3.address.bucket ?? [], caller: caller,
            values: { [self] in conditionValues($0, caller, nil) })
        question.budget = s3.matchBudget
        return policies.judge(question)
    }

    private func follow(_ verdict: PolicyVerdict, _ then: () -> Void) {
        if verdict == .denied { return fail(S3Error(.accessDenied)) }
        if verdict == .allowed { s3.isLetIn = true }
        then()
    }

    /// What policies say of anything that the caller does in a bucket.
    ///
    /// - Parameters:
    ///   - action: such as `s3:GetObject`.
    ///   - version: of the object, where the request does not name it.
    func consultPolicy(
        _ action: String, _ facts: ContainerFacts, key: [UInt8]?, version: VersionChoice? = nil,
        then: @escaping (PolicyVerdict) -> Void
    ) {
        guard facts.policy != nil || s3.policies != nil else { return then(.silent) }
        func looks(at condition: String) -> Bool {
            facts.policy?.looks(at: condition) ?? false || s3.policies?.looks(at: condition) ?? false
        }
        let looksAtTags = looks(at: S3Call.existingTag)
        let isPart = s3.uploadEncryption == nil && s3.parameters.contains("uploadId")
        let looksAtUpload = isPart && looks(at: S3Call.encryption)
        guard let key, looksAtTags || looksAtUpload, let target = facts.target(key, in: loop.cluster) else {
            return then(judge(action, facts, key: key, version: version, tags: nil))
        }
        if looksAtUpload {
            return findUploadEncryption(target) { [self] in
                consultPolicy(action, facts, key: key, version: version, then: then)
            }
        }
        guard looksAtTags else { return then(judge(action, facts, key: key, version: version, tags: nil)) }
        func end(_ object: ObjectHead?) { then(judge(action, facts, key: key, version: version, tags: object?.tagSet)) }
        func look(at id: VersionID) {
            ObjectRemoval.find(loop, target.version(id)) { found in
                if case .found(_, let version) = found { end(version) } else { end(nil) }
            }
        }
        let named = try? s3.version
        let wanted = action.contains("Version") ? version ?? s3.sourceVersion ?? named : nil
        if case .version(let id)? = wanted { return look(at: id) }
        ObjectRemoval.find(loop, target) { found in
            guard case .found(_, let object) = found else { return end(nil) }
            guard let current = object.currentVersion else { return end(object) }
            if wanted == nil { look(at: current) } else { end(nil) }
        }
    }

    /// Clients say how an object is encrypted when they begin its upload, and not with each part.
    private func findUploadEncryption(_ target: ObjectTarget, then: @escaping () -> Void) {
        let id = Array(s3.parameters.value(of: "uploadId") ?? [])
        s3.uploadEncryption = [:]
        guard UploadName.isID(id) else { return then() }
        ObjectRemoval.find(loop, target.beside(UploadName.upload(target.object, id))) { [self] found in
            if case .found(_, let upload) = found {
                switch upload.bodyLock?.method {
                case .store: s3.uploadEncryption = [S3Call.encryption: Array("AES256".utf8)]
                case .named(let name):
                    s3.uploadEncryption = [S3Call.encryption: Array("aws:kms".utf8)]
                    if name != Encryption.ownKeyName { s3.uploadEncryption?[S3Call.encryptionKey] = name }
                case .customer, nil: break
                }
            }
            then()
        }
    }

    /// What is said of a new object beside its bytes needs rights of its own. Answers the request without them.
    func consultPolicyOnRest(of facts: ContainerFacts, key: [UInt8]?, then: @escaping () -> Void) {
        func isSaid(_ names: StaticString...) -> Bool {
            names.contains { name in
                s3.fields.map { fields in fields.contains { $0.name.hasPrefixIgnoringCase(name) } }
                    ?? head.contains(prefix: name)
            }
        }
        var wanted: [String] = []
        // These give nobody anything, and rclone sends the first one unasked.
        let canned = header(Array("x-amz-acl".utf8)).map {
            !$0.equals("private") && !$0.equals("bucket-owner-full-control")
        }
        if canned ?? false || isSaid("x-amz-grant-") { wanted.append("PutObjectAcl") }
        if requestedTags != nil { wanted.append("PutObjectTagging") }
        if isSaid("x-amz-object-lock-legal-hold") { wanted.append("PutObjectLegalHold") }
        if isSaid("x-amz-object-lock-mode", "x-amz-object-lock-retain") { wanted.append("PutObjectRetention") }
        func next(_ rest: ArraySlice<String>) {
            guard let action = rest.first else { return then() }
            consultPolicy("s3:" + action, facts, key: key) { [self] verdict in
                let isSilent = verdict == .silent && (owns(facts.head.account) || !s3.isLetIn)
                guard verdict == .allowed || isSilent else { return fail(S3Error(.accessDenied)) }
                if verdict == .allowed { s3.alsoAllowed.insert(action) }
                next(rest.dropFirst())
            }
        }
        next(wanted[...])
    }

    /// Finds out whether the sender wants to end what governance locks, and may.
    func askToBypassGovernance(_ facts: ContainerFacts, key: [UInt8]?, then: @escaping (Bool) -> Void) {
        guard head.value(of: "x-amz-bypass-governance-retention")?.equalsIgnoringCase("true") ?? false else {
            return then(false)
        }
        consultPolicy("s3:BypassGovernanceRetention", facts, key: key) { [self] verdict in
            then(verdict == .allowed || verdict == .silent && owns(facts.head.account))
        }
    }

    private func judge(
        _ action: String, _ facts: ContainerFacts, key: [UInt8]?, version: VersionChoice?, tags: TagSet?
    ) -> PolicyVerdict {
        var caller = s3.caller
        let isOwn = caller?.belongs(to: facts.head.account) ?? false
        // No member escapes a denial by way of IAM, unless they could just as well delete the policy.
        if s3.signer?.user?.isOfProject == true {
            caller?.mayBeAnyMember = !isOwn || facts.head.item(S3Item.policyBindsOwner) != nil
        }
        func question() -> PolicyQuestion {
            var question = PolicyQuestion(
                action: action, resource: facts.head.container + (key.map { [UInt8(ascii: "/")] + $0 } ?? []),
                caller: caller,
                values: { [self, caller] name in
                    if name == "s3:versionid", case .version(let id)? = version { return [id.s3Text] }
                    if name == "s3:versionid", let version { return [version.text] }
                    if name == "s3:resourceaccount" || name == "aws:resourceaccount" { return [facts.head.account] }
                    return conditionValues(name, caller, tags)
                })
            question.budget = s3.matchBudget
            return question
        }
        let own = s3.policies?.judge(question()) ?? .silent
        guard own != .denied else { return .denied }
        // What others give to his account he has if that lets him have it.
        if own == .allowed, let home = caller?.home { caller?.accounts.append(home) }
        var bucketQuestion = question()
        bucketQuestion.isByOwner = facts.policy?.problem != nil && owns(facts.head.account)
        let verdict = facts.policy?.judge(bucketQuestion) ?? .silent
        if verdict == .allowed, !isOwn, caller?.accounts.isEmpty ?? false, caller?.isOfIdentityService == false {
            // The same for what they give to him by his name: here he has what anybody has.
            let anybody = PolicyQuestion(question(), by: nil)
            if facts.policy?.judge(anybody) != .allowed { return .silent }
        }
        if verdict == .allowed, !isOwn, facts.publicAccess?.restrictsPolicy ?? false, facts.policy?.isPublic ?? false {
            return .silent
        }
        guard verdict == .silent, own == .allowed else { return verdict }
        // Nobody opens to himself what belongs to others.
        return isOwn || isGrantedToHome(action, facts.head) ? .allowed : .silent
    }

    /// Whether the list of a bucket lets the sender's account, or himself by his id, do something.
    ///
    /// Source: Amazon S3 User Guide, "Mapping of ACL permissions and access policy permissions".
    private func isGrantedToHome(_ action: String, _ bucket: TableHead) -> Bool {
        let permissions: [String: AccessControlList.Permission] = [
            "s3:ListBucket": .read, "s3:PutObject": .write, "s3:DeleteObject": .write, "s3:GetBucketAcl": .readACL,
        ]
        guard let permission = permissions[action], let user = s3.signer?.user, !user.roles.contains(.admin),
            let stored = bucket.item(S3Item.accessControlList), !isGranted(permission, by: stored, in: bucket)
        else { return false }
        let ids = [StorageAccount.name(of: user.account), user.id]
        return bucket.counting(AccessControlList(stored: stored)).allows(permission, to: ids)
    }

    func owns(_ account: [UInt8]) -> Bool {
        let question = Authorization.Question(action: .write, target: .object, account: account)
        return Authorization.decideWithoutACLs(question, identity: identity) == .allow(owner: true)
    }

    /// What conditions of policies look at; each key is one of `ConditionKeys`.
    ///
    /// Source: Service Authorization Reference, "Condition keys for Amazon S3"; AWS global condition context keys.
    func conditionValues(_ key: String, _ caller: PolicyCaller?, _ tags: TagSet?) -> [[UInt8]]? {
        func one(_ value: some Sequence<UInt8>) -> [[UInt8]] { [Array(value)] }
        let parameters = s3.parameters
        switch key {
        case "aws:sourceip": return exchange.remoteAddress?.ipAddress.map { one($0.utf8) }
        case "aws:referer": return head.value(of: "referer").map { [$0] }
        case "aws:useragent": return head.value(of: "user-agent").map { [$0] }
        case "aws:securetransport": return one((isEncrypted ? "true" : "false").utf8)
        case "aws:currenttime": return [SwiftTimestamp.s3(timestampNow.ticks)]
        case "aws:epochtime": return one("\(gateway.now())".utf8)
        // With its path and without, as among principals.
        case "aws:principalarn":
            return caller.map { $0.conditionARNs(first: s3.signer?.user?.arn ?? $0.projectARN ?? $0.arn) }
        case "aws:principalaccount": return caller.map { [s3.home ?? $0.projectAccount ?? $0.home] }
        case "aws:username": return caller.flatMap { $0.isRole ? nil : [$0.conditionName] }
        case "aws:principaltype": return one((caller.map { $0.isRole ? "AssumedRole" : "User" } ?? "Anonymous").utf8)
        case "s3:prefix": return s3.lookedFor.map { [$0] } ?? parameters.value(of: "prefix").map { one($0) }
        case "s3:delimiter": return parameters.value(of: "delimiter").map { one($0) }
        case "s3:max-keys": return parameters.value(of: "max-keys").map { one($0) }
        case "s3:versionid": return parameters.value(of: "versionId").map { one($0) }
        case "s3:authtype":
            if self is S3FormPost { return s3.signed.map { _ in one("POST".utf8) } }
            return s3.signed.map { one(($0.isPresigned ? "REST-QUERY-STRING" : "REST-HEADER").utf8) }
        case "s3:signatureversion":
            return s3.signed.map { one(($0.isVersion4 ? "AWS4-HMAC-SHA256" : "AWS").utf8) }
        case "s3:x-amz-copy-source":
            return head.value(of: "x-amz-copy-source").map { source in
                let decoded = CopySource.decoded(source)
                return [decoded.first == UInt8(ascii: "/") ? Array(decoded.dropFirst()) : decoded]
            }
        case "s3:requestobjecttagkeys": return requestedTags.map { $0.tags.map(\.key) }
        case "s3:object-lock-remaining-retention-days":
            let date = header(Array("x-amz-object-lock-retain-until-date".utf8))
            return date.flatMap { remainingRetentionDays(until: Retention.zoned($0)) }.map { [$0] }
        case "s3:object-lock-retain-until-date":
            return header(Array("x-amz-object-lock-retain-until-date".utf8)).map { [Retention.zoned($0)] }
        default: if let value = requestConditionValue(key, caller) { return [value] }
        }
        func value(in tags: TagSet?, after prefix: String) -> [[UInt8]]? {
            let name = Array(key.dropFirst(prefix.count).utf8)
            return tags?.tags.filter { $0.key.map(ASCII.lower) == name }.map(\.value)
        }
        if key.hasPrefix(S3Call.existingTag) { return value(in: tags, after: S3Call.existingTag) }
        if key.hasPrefix(S3Call.requestTag) { return value(in: requestedTags, after: S3Call.requestTag) }
        if key == S3Call.encryption || key == S3Call.encryptionKey, let known = s3.uploadEncryption {
            return known[key].map { [$0] }
        }
        if key.hasPrefix("s3:x-amz-") { return header(Array(key.utf8.dropFirst(3))).map { [$0] } }
        if key.hasPrefix("s3:object-lock-") { return header(Array(("x-amz-" + key.dropFirst(3)).utf8)).map { [$0] } }
        return nil
    }

    private func header(_ wanted: [UInt8]) -> [UInt8]? {
        if let fields = s3.fields {
            let name = wanted.equals("x-amz-acl") ? Array("acl".utf8) : wanted
            return fields.first { $0.name.map(ASCII.lower) == name }?.value
        }
        var found: [UInt8]?
        head.forEachField { name, value in
            if found == nil, name.count == wanted.count, zip(name, wanted).allSatisfy({ ASCII.lower($0) == $1 }) {
                found = Array(value)
            }
        }
        return found
    }

    private var requestedTags: TagSet? {
        s3.newTags ?? header(Array("x-amz-tagging".utf8)).flatMap { try? TagSet(query: $0) }
    }
}

extension S3Call {
    static let existingTag = "s3:existingobjecttag/"
    static let requestTag = "s3:requestobjecttag/"
    static let encryption = "s3:x-amz-server-side-encryption"
    static let encryptionKey = "s3:x-amz-server-side-encryption-aws-kms-key-id"

    /// Whoever has signed, as policies know him.
    var caller: PolicyCaller? {
        identity.map { PolicyCaller($0) }
    }

    /// What policies call an operation: another name where it is about one version.
    func versionedAction(_ action: StaticString) -> String {
        let name = "\(action)"
        // A new object is no version that could be named.
        guard parameters.contains("versionId"), name != "PutObject" else { return "s3:" + name }
        for verb in ["GetObject", "PutObject", "DeleteObject"] where name.hasPrefix(verb) {
            let rest = String(name.dropFirst(verb.count))
            if ["", "Acl", "Tagging", "Attributes"].contains(rest) { return "s3:\(verb)Version\(rest)" }
        }
        return "s3:" + name
    }
}

/// PutBucketPolicy.
final class S3PolicyPut: S3DocumentRequest {
    override var longestBody: Int { 256 << 10 }

    override func received(text: [UInt8]) throws(S3Error) {
        guard let container else { throw S3Error(.noSuchBucket) }
        let policy = try BucketPolicy(text, bucket: container)
        check(principals: policy.named) { [self] error in
            if let error { fail(error) } else { store(policy, as: BucketPolicy.storedText(text)) }
        }
    }

    private func store(_ policy: BucketPolicy, as stored: [UInt8]) {
        readBucket { [self] bucket in
            guard isOwner else { return fail(S3Error(.accessDenied)) }
            guard !policy.isPublic || bucket.publicAccess?.blocksPolicy != true else {
                return fail(S3Error(.accessDenied, "Public policies are blocked by the BlockPublicPolicy setting"))
            }
            let binds = head.value(of: "x-amz-confirm-remove-self-bucket-access")?.isTrueValue ?? false
            let consent = ObjectHead.Header(name: S3Item.policyBindsOwner, value: binds ? Array("True".utf8) : [])
            change(S3Item.policy, stored, beside: [consent]) { [self] in respond(.noContent, headers()) }
        }
    }
}

/// GetBucketPolicy.
final class S3PolicyGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            guard let stored = bucket.item(S3Item.policy) else { return fail(S3Error(.noSuchBucketPolicy)) }
            var headers = headers()
            headers.append("Content-Type", "application/json")
            respond(.ok, headers, body: ByteBuffer(bytes: stored))
        }
    }
}

/// GetBucketPolicyStatus: whether the policy of a bucket or its access control list opens it to everybody.
final class S3PolicyStatus: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            let list = bucket.item(S3Item.accessControlList).map { bucket.counting(AccessControlList(stored: $0)) }
            var xml = XMLWriter("PolicyStatus")
            xml.add("IsPublic", bucket.bucketPolicy?.isPublic ?? false || list?.isPublic ?? false)
            respond(xml.finish())
        }
    }
}
