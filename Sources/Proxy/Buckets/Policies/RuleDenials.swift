import Access
import S3Protocol
import StorageWire

/// An action that a rule's worker must not take, because a policy denies it to the rule's author.
package struct RuleDenial: Equatable {
    /// What `text` begins with.
    package static let prefix = "a policy denies "

    /// Without its prefix, such as `GetObject`.
    let action: String
    let text: String
}

/// What policies forbid the worker of one rule. Only a `Deny` counts, and the limits of a session. Does no I/O.
///
/// A worker has no connection and no headers, so a statement that depends on them does not apply. The exception is an
/// author who could not remove the policy: they are judged by the connection on which they made the rule.
struct RuleDenials {
    private let kind: RuleKind
    private let source: TableHead
    private let sourcePolicy: BucketPolicy?
    private let author: RuleAuthor
    /// `nil` if nothing binds the rule.
    private let subject: PolicySubject?
    private let now: Timestamp

    /// Lifecycle rules and access logs are the bucket's own work, as at Amazon. A `Deny` for everyone does not stop
    /// them; one that singles out their author does.
    private var sparesOwner: Bool { kind == .lifecycle || kind == .logging }

    private static let reads = ["GetObject", "GetObjectVersion", "GetObjectVersionForReplication"]
    private static let encryptionKey = "s3:x-amz-server-side-encryption"

    /// - Parameters:
    ///   - id: of an inventory.
    ///   - source: the bucket that has the rule.
    ///   - findUser: returns an author with the policies that are attached to them now.
    init(
        _ kind: RuleKind, id: [UInt8] = [], of source: TableHead, policy: BucketPolicy?, now: Timestamp,
        findUser: (RuleAuthor) -> PolicySubject
    ) {
        let recorded = RuleAuthors(kind, of: source).byID[id]
        let author = recorded ?? .owner(of: source.account)
        self.kind = kind
        self.source = source
        self.author = author
        self.now = now
        sourcePolicy = policy
        guard recorded != nil || kind == .replication || kind == .inventory else {
            subject = nil
            return
        }
        var subject = findUser(author)
        subject.formerUser = author.storeUser
        subject.sessionName = author.sessionName
        let session = author.sessionPolicies.compactMap { try? UserPolicy(stored: $0) }
        if session.count < author.sessionPolicies.count || author.hadDenials && subject.user == nil {
            subject.hasUnreadablePolicy = true
        }
        // A session that may only configure a bucket gains no data by the other kinds, so only its denials count.
        let limits = kind == .replication ? session : []
        subject.policies = CallerPolicies(
            subject.denials + session.filter(\.hasDenials), limits: limits, claims: author.claims)
        self.subject = subject
    }

    init(_ kind: RuleKind, id: [UInt8] = [], of source: TableHead, policy: BucketPolicy?, _ loop: ProxyLoop) {
        let now = Timestamp(ticks: loop.timestamps.wallTicks())
        self.init(kind, id: id, of: source, policy: policy, now: now) { author in
            loop.policySubjects?.subject(ofAuthor: author, now: UInt64(clamping: now.seconds))
                ?? PolicySubject(caller: author.identity.map { PolicyCaller($0) })
        }
    }

    /// For a site link. It is the operator's, and takes the policies along.
    init(unboundIn source: TableHead, now: Timestamp) {
        (kind, self.source, self.now) = (.replication, source, now)
        (author, sourcePolicy, subject) = (.owner(of: source.account), nil, nil)
    }

    /// The first of some actions that is denied.
    ///
    /// - Parameters:
    ///   - bucket: `nil` for the one that has the rule.
    ///   - tags: of the existing object. Without them, statements that look at them do not apply.
    ///   - values: of the request's condition keys that are known; an empty one is absent.
    func denial(
        of actions: [String], in bucket: ContainerFacts? = nil, key: [UInt8]? = nil, tags: TagSet? = nil,
        values: [String: [UInt8]] = [:], sourceVersion: SourceVersion? = nil
    ) -> RuleDenial? {
        guard var subject else { return nil }
        let (head, policy) = bucket.map { ($0.head, $0.policy) } ?? (source, sourcePolicy)
        if subject.isOfProject {
            let isOwn = subject.caller?.belongs(to: head.account) ?? false
            subject.caller?.mayBeAnyMember = !isOwn || head.item(S3Item.policyBindsOwner) != nil
        }
        guard subject.hasPolicies || policy?.hasDenials == true else { return nil }
        var known = values
        for name in RuleAuthor.connectionKeys { known[name] = author.connection.map { $0[name] ?? [] } }
        func denies(_ action: String, to subject: PolicySubject, by policy: BucketPolicy?) -> Bool {
            var denials = PolicyDenials([subject], in: head, policy: policy, now: now)
            denials.sourceVersion = sourceVersion
            denials.ignoresKey = { [known] name in
                known[name] == nil && PolicyDenials.describesRequest(name, tags != nil)
            }
            return denials.denies(action, key: key, tags: tags) { [known] name in
                known[name].flatMap { $0.isEmpty ? nil : $0 }
            }
        }
        let denied = actions.first { action in
            guard sparesOwner else { return denies(action, to: subject, by: policy) }
            let owner = PolicySubject(caller: RuleAuthor.owner(of: head.account).identity.map { PolicyCaller($0) })
            return denies(action, to: subject, by: denies(action, to: owner, by: policy) ? nil : policy)
        }
        return denied.map { action in
            let place = String(decoding: head.container, as: UTF8.self).debugDescription
            let text = "s3:\(action) in \(place) to \(author.name), as whom the \(kind.rawValue) configuration acts"
            return RuleDenial(action: action, text: RuleDenial.prefix + text)
        }
    }

    /// Whether reading an object of this bucket can depend on its tags.
    func needsTags(in bucket: ContainerFacts) -> Bool {
        subject.map { PolicyDenials([$0], in: bucket.head, policy: bucket.policy, now: now).needsTags } ?? false
    }

    // MARK: Replication

    /// - Parameter tags: `nil` if the object's data is not read, as for a delete marker.
    func denial(
        toRead key: [UInt8], version: VersionID? = nil, or source: SourceVersion? = nil,
        in bucket: ContainerFacts? = nil, tags: TagSet?
    ) -> RuleDenial? {
        let values = version.map { ["s3:versionid": $0.s3Text] } ?? [:]
        return denial(of: Self.reads, in: bucket, key: key, tags: tags, values: values, sourceVersion: source)
    }

    /// A replica needs what a client would need to write the same.
    ///
    /// - Parameter existing: the replica, if it is there already and only follows a change.
    func denial(toWrite replica: ObjectHead, over existing: ObjectHead?, key: [UInt8], in bucket: ContainerFacts)
        -> RuleDenial?
    {
        guard !replica.isDeleteMarker else {
            return denial(of: ["DeleteObject", "ReplicateDelete"], in: bucket, key: key)
        }
        func list(of object: ObjectHead?) -> AccessControlList? {
            let list = object?.item(S3Item.accessControlList).map { AccessControlList(stored: $0) }
            return list == .owned(by: bucket.head.account) ? nil : list
        }
        var actions = ["PutObject", "ReplicateObject"]
        if replica.item(S3Item.tags) ?? [] != existing?.item(S3Item.tags) ?? [] {
            actions += ["PutObjectTagging", "ReplicateTags"]
        }
        if list(of: replica) != list(of: existing) { actions.append("PutObjectAcl") }
        if existing == nil, replica.retention != nil { actions.append("PutObjectRetention") }
        if existing == nil, replica.isHeld { actions.append("PutObjectLegalHold") }
        var values = Self.values(of: (existing ?? replica).bodyLock?.method)
        if list(of: replica)?.isPublic == true { values["s3:x-amz-acl"] = Array("public-read".utf8) }
        return denial(of: actions, in: bucket, key: key, tags: existing?.tagSet, values: values)
    }

    /// The headers with which a client would ask for this encryption.
    private static func values(of encryption: Encryption?) -> [String: [UInt8]] {
        let (keyID, customer) = (encryptionKey + "-aws-kms-key-id", encryptionKey + "-customer-algorithm")
        var values: [String: [UInt8]] = [encryptionKey: [], keyID: [], customer: []]
        switch encryption {
        case nil: break
        case .store: values[encryptionKey] = Array("AES256".utf8)
        case .customer: values[customer] = Array("AES256".utf8)
        case .named(let name):
            values[encryptionKey] = Array("aws:kms".utf8)
            if name != Encryption.ownKeyName { values[keyID] = name }
        }
        return values
    }

    // MARK: Access logs

    /// A log shows the names of objects.
    static func denial(toLog bucket: TableHead, _ loop: ProxyLoop) -> RuleDenial? {
        RuleDenials(.logging, of: bucket, policy: bucket.bucketPolicy, loop)
            .denial(of: ["ListBucket"], values: ["s3:prefix": []])
    }

    // MARK: Inventories

    /// Another account's bucket admits the service by its policy, so there the author is not the writer.
    func denial(toWrite inventory: InventoryConfiguration, in destination: ContainerFacts) -> RuleDenial? {
        let lists = inventory.hasVersions ? ["ListBucket", "ListBucketVersions"] : ["ListBucket"]
        if let denial = denial(of: lists, values: ["s3:prefix": inventory.prefix]) { return denial }
        guard destination.head.account == source.account else { return nil }
        return denial(of: ["PutObject"], in: destination, key: inventory.place(ofBucket: source.container))
    }
}
