package import Access
import JSON
import S3Protocol
import StorageWire

/// Makes an `AccessReport`: puts everybody who can sign in, every link key and a stranger before the gate.
///
/// It does no I/O, but can take minutes, so it does not run on an event loop.
package struct AccessSurvey {
    private typealias Principal = AccessReport.Principal

    package private(set) var report: AccessReport

    private let bucket: ReportedBucket
    private let facts: RightsProbe.Facts
    private let directory: UserDirectory
    private let subjects: PolicySubjects
    private let users: UserFile
    private let now: UInt64
    /// Sessions and share links that have not expired, by their holder or their account.
    private let sessions, shareLinks: [String: [CredentialRecord]]
    /// What any user has. Those who have no more are not listed.
    private var common: Set<AccessReport.Grant> = []
    private var parsed: [[UInt8]: UserPolicy] = [:]

    package static let maxPrincipals = 5000
    private static let maxCredentials = 100
    /// With any of these, somebody can get the rights of another user of their account.
    private static let takeovers = [
        "iam:CreateAccessKey", "iam:UpdateUser", "iam:AddUserToGroup", "iam:RemoveUserFromGroup", "iam:PutUserPolicy",
        "iam:PutGroupPolicy", "iam:PutRolePolicy", "iam:AttachUserPolicy", "iam:AttachGroupPolicy",
        "iam:AttachRolePolicy",
        "iam:DetachUserPolicy", "iam:DeleteUserPolicy", "iam:UpdateAssumeRolePolicy", "iam:CreatePolicyVersion",
        "iam:SetDefaultPolicyVersion", "sts:AssumeRole", "admin:CreateUser", "admin:CreatePolicy",
        "admin:AddUserToGroup",
        "admin:AttachUserOrGroupPolicy", "admin:UpdatePolicyAssociation", "admin:CreateServiceAccount",
        "admin:UpdateServiceAccount",
    ]

    /// Begins with strangers and links.
    ///
    /// - Parameters:
    ///   - acceptsNames: see `IdentityProvider.acceptsNames(in:now:)`.
    ///   - temporary: the records of sessions and share links.
    package init(
        _ bucket: ReportedBucket, _ directory: UserDirectory, acceptsNames: Bool, temporary: [CredentialRecord]
    ) {
        let now = UInt64(clamping: bucket.now.seconds)
        self.bucket = bucket
        self.directory = directory
        self.now = now
        facts = RightsProbe.Facts(bucket, acceptsNames: acceptsNames)
        subjects = PolicySubjects(directory)
        users = directory.users(now: now) { $0 }
        let live = temporary.filter { $0.expires ?? 0 > now }
        sessions = Dictionary(grouping: live.filter { $0.kind == "session" }) { $0.user ?? "" }
        shareLinks = Dictionary(grouping: live.filter { $0.kind == "share link" }) { $0.project ?? "" }
        report = AccessReport(
            account: text(bucket.head.account), bucket: text(bucket.head.container), outlets: bucket.outlets,
            unchecked: bucket.uncheckedObjects.map { [$0] } ?? [], notes: Self.notes(on: bucket))

        add(
            Principal(
                kind: "strangers", name: "anybody, without signing in",
                grants: probe(.anonymous).grants(through: [.s3, .swift])))
        let anyUser = probe(requester(.standInForAnyUser(in: users))).grants(through: [.s3, .swift])
        add(Principal(kind: "all users", name: "anybody who has signed in, unless a policy denies it", grants: anyUser))
        addLinks()
        addServices()
        common = Set(anyUser)
    }

    private static func notes(on bucket: ReportedBucket) -> [String] {
        var notes = [
            "A presigned URL has at most the rights of the key that signed it. The store cannot know which exist.",
            "Symlinks and large objects in other containers give clients no access: they need the right here too.",
            "Replication, sync, inventories and archives of the account's other buckets can write here, or copy segments from here, "
                + "unless a policy denies it. Run this for those buckets to see who can set them up.",
            "Whoever manages an account's users can act as any of them, and whoever has a node's data directory as anybody.",
        ]
        if !bucket.swiftEnforcesPolicies { notes.append("In this cluster, Deny statements do not bind the Swift API.") }
        if bucket.facts.isRequesterPays { notes.append("In the S3 API, others than the owner must agree to pay.") }
        return notes
    }

    package mutating func addUnchecked(_ what: String) { report.unchecked.append(what) }

    private var isFull: Bool { report.principals.count >= Self.maxPrincipals }

    private mutating func add(_ principal: Principal, isNotable: Bool = false) {
        guard isNotable || !common.isSuperset(of: principal.grants), !isFull else { return }
        var principal = principal
        let surplus = principal.credentials.count - Self.maxCredentials
        if surplus > 0 { principal.credentials[Self.maxCredentials...] = ["and \(surplus) more"] }
        report.principals.append(principal)
        if isFull { addUnchecked("Everybody after the first \(Self.maxPrincipals) who have access.") }
    }

    // MARK: Requesters

    private func probe(_ requester: Requester, openKeys: Set<String> = []) -> RightsProbe {
        let subjects =
            requester.pass == nil
            ? [subjects.subject(of: requester.identity, now: now)]
            : subjects.keyHolders(of: bucket.head.account, now: now)
        return RightsProbe(facts, requester, subjects: subjects, openKeys: openKeys)
    }

    /// A policy that cannot be read is left out. The gate refuses such a signer, so this only shows too much.
    private mutating func requester(_ signer: Signer) -> Requester {
        func read(_ document: [UInt8], as name: String, isLimit: Bool = true) -> UserPolicy? {
            var policy = parsed[document] ?? (try? UserPolicy(stored: document))
            parsed[document] = policy
            policy?.label = (name, isLimit)
            return policy
        }
        let own = (signer.user.map(users.policiesWithOrigins) ?? []).compactMap { policy, group, _ in
            read(
                policy.document, as: "policy \(text(policy.name))" + (group.map { " of the group \($0)" } ?? ""),
                isLimit: false)
        }
        let policies = CallerPolicies(
            own, limits: signer.sessionPolicies.compactMap { read($0, as: "policy of the key") },
            denials: signer.denials.compactMap { read($0.document, as: "policy \(text($0.name))") }.filter(\.hasDenials)
        )
        var identity = signer.identity
        identity.hasPolicies = policies != nil || !signer.denials.isEmpty
        let entry = identity.storeUser.flatMap { users[$0] }
        return Requester(
            Requester.User(identity, signer: signer, policies: policies, storeEntry: entry.map { ($0.arn, $0.id) }))
    }

    // MARK: Links

    private mutating func addLinks() {
        let slots =
            LinkKeySlot.ofAccount.map { ($0, bucket.account) }
            + (LinkKeySlot.ofContainer + [.sync]).map { ($0, bucket.head) }
        for (slot, head) in slots {
            guard let head, let key = slot.read(in: head, directory) else { continue }
            let (chain, isValid) = directory.check(key, now: now)
            guard isValid else { continue }
            var requester = Requester.anonymous
            requester.pass = Pass(account: head.account, container: head.container.isEmpty ? nil : head.container)
            let isSync = slot.name == LinkKeySlot.sync.name
            var principal = Principal(
                kind: isSync ? "sync key" : "link key", name: text(slot.name), credentials: [chain.id])
            principal.grants = probe(requester).grants(through: [.swift]).filter { !isSync || $0.right != .list }
            if let maker = chain.holder { principal.notes.append("Set by \(maker).") }
            if !isSync {
                principal.notes.append("Signs temporary URLs, forms and share links.")
                let links = shareLinks[StorageAccount.project(of: head.account)] ?? []
                principal.credentials += links.map(\.id)
                if !links.isEmpty { principal.notes.append("The share links are those of the whole account.") }
            }
            add(principal)
        }
    }

    /// The parts of the store that deliver other buckets' access logs and inventories.
    private mutating func addServices() {
        let (head, logging) = (bucket.head, "logging.s3.amazonaws.com")
        let list = head.item(S3Item.accessControlList).map { head.counting(AccessControlList(stored: $0)) }
        for name in [logging, "s3.amazonaws.com"] {
            let objects = PolicyProbe.Scope(resource: head.container + [UInt8(ascii: "/")], isPrefix: true)
            let statement = bucket.facts.policy.flatMap { policy in
                Self.source(ofAny: ["s3:PutObject"], on: objects.arn, by: PolicyCaller(service: name)) {
                    policy.judge($0)
                }
            }
            let isByACL = name == logging && list?.grants.contains { $0.grantee == .logDelivery } == true
            let sources = [statement, isByACL ? "S3 ACL of the bucket" : nil].compactMap { $0 }
            guard !sources.isEmpty else { continue }
            let grant = AccessReport.Grant(
                right: .write, operations: ["s3:PutObject"], prefix: "",
                conditions: ["for the logs or inventories of the buckets that this admits"], sources: sources)
            add(Principal(kind: "service", name: name, grants: [grant]))
        }
    }

    // MARK: The store's users

    /// Adds the users, keys, roles and groups of all accounts, beginning with the bucket's.
    ///
    /// - Parameter mayGoOn: is called before each of them, with the number done.
    package mutating func addUsers(mayGoOn: (Int) -> Bool) {
        let home = Array(StorageAccount.project(of: bucket.head.account).utf8)
        var count = 0
        for account in [home]
            + users.accountsWithPrincipals.subtracting([home]).sorted(by: { $0.lexicographicallyPrecedes($1) })
        {
            var found: [(principal: Principal, manages: String?)] = []
            for entry in PrincipalKind.identities.flatMap({ users.principals($0, of: account) }) {
                guard !isFull else { return }
                guard mayGoOn(count) else {
                    return addUnchecked(
                        "The users of the account \(text(account)) and those after it: the time was up.")
                }
                count += 1
                found += principals(of: entry)
            }
            // Managing an account's users opens the bucket only if it is theirs, or one of them has access.
            let hasAccess = account == home || found.contains { !common.isSuperset(of: $0.principal.grants) }
            for (var principal, manages) in found {
                if hasAccess, let manages {
                    principal.notes.append("May manage or act as other users of the account: \(manages).")
                }
                add(principal, isNotable: hasAccess && manages != nil)
            }
        }
        for (index, identity) in SiteIdentities(users).keyPairs.enumerated() where !isFull {
            guard mayGoOn(count + index) else { return addUnchecked("The linked site's key pairs: the time was up.") }
            guard let signer = Signer.standIn(for: identity, in: users), let id = identity.credential?.id else {
                continue
            }
            add(
                Principal(
                    kind: "key pair", name: id, grants: probe(requester(signer)).grants(through: [.s3]),
                    notes: ["Of \(identity.displayName) at the linked site."]))
        }
    }

    private mutating func principals(of entry: UserFile.User) -> [(principal: Principal, manages: String?)] {
        let name = text(entry.qualifiedName)
        let requester = requester(.standIn(for: entry, in: users))
        var own = Principal(kind: entry.kind.rawValue, name: name, credentials: (sessions[name] ?? []).map(\.id))
        guard entry.kind != .group else {
            let members = users.dependents(of: entry).map { text($0.name) }
            let grants = probe(requester, openKeys: ["aws:username", "aws:userid", "aws:principalarn"]).grants(
                through: [.s3])
            own.grants = grants.filter { $0.sources.contains { $0.hasPrefix("policy ") } }
            own.notes = ["Members: \(members.isEmpty ? "none" : members.joined(separator: ", "))."]
            return [(own, nil)]
        }
        guard entry.kind != .role else {
            own.grants = probe(requester, openKeys: ["aws:userid"]).grants(through: [.s3])
            own.notes = Self.trusted(by: entry)
            return [(own, management(by: requester))]
        }
        let ownProbe = probe(requester)
        own.grants = ownProbe.grants(through: [.s3, .swift])
        if UserLocks.isDisabled(entry, in: users) || users.isSuspendedAtAnySite(entry.account) {
            own.notes = ["Disabled or suspended: these rights return when that ends."]
        }
        var others: [Principal] = []
        for key in entry.accessKeys where key.isActive && now < key.terms?.expiry ?? .max {
            guard key.terms?.policy.isEmpty == false else {
                own.credentials.append(text(key.id))
                continue
            }
            let grants = probe(self.requester(.standIn(for: entry, key: key.id, in: users))).grants(through: [.s3])
            others.append(
                Principal(
                    kind: "service account", name: text(key.id), grants: grants,
                    notes: ["A key of \(name)."] + own.notes))
        }
        // The session in which a user is assumed has another `aws:userid`.
        if ownProbe.hasUsedUserID {
            let grants = probe(requester, openKeys: ["aws:userid"]).grants(through: [.s3])
            others.append(Principal(kind: "named sessions", name: name, grants: grants, notes: own.notes))
        }
        return [(own, management(by: requester))] + others.map { ($0, nil) }
    }

    /// Who can assume a role, also from outside, in the words of its trust policy.
    private static func trusted(by role: UserFile.User) -> [String] {
        let document = role.terms?.trust ?? []
        guard let statements = (try? JSONValue(parsing: document))?["Statement"] else {
            return ["Trusts \(text(document))"]
        }
        return (statements.array ?? [statements]).filter { $0["Effect"] != "Deny" }.map { statement in
            "Can be assumed by \(statement["Principal"]?.text ?? "")"
                + (statement["Condition"].map { " if \($0.text)" } ?? "")
        }
    }

    /// What may let somebody take over other users of their account; `nil` if nothing does.
    private func management(by requester: Requester) -> String? {
        guard let principal = requester.principal else { return nil }
        if requester.owns(principal.home) { return "as its owner" }
        guard let policies = requester.policies else { return nil }
        return Self.source(ofAny: Self.takeovers, on: Array("arn:aws:iam::".utf8), by: principal, policies.judge)
    }

    /// A statement that may allow one of some actions on something that begins with `arn`.
    private static func source(
        ofAny actions: [String], on arn: [UInt8], by caller: PolicyCaller, _ judge: (PolicyQuestion) -> PolicyVerdict
    ) -> String? {
        let probe = PolicyProbe(assuming: PolicyProbe.Assumption.all[0], isPrefix: true, allowsExceptions: false) { _ in
            false
        }
        let isAllowed = actions.contains { action in
            var question = PolicyQuestion(action: action, arn: arn, caller: caller) { _ in nil }
            question.isAdminAction = action.hasPrefix("admin:")
            question.budget = MatchBudget(probe: probe)
            return judge(question) == .allowed
        }
        return isAllowed ? probe.matches.last { !$0.isDenial }?.source : nil
    }

    // MARK: The identity service's users

    package mutating func add(_ holder: TokenHolders.Holder, as identity: Identity) {
        guard !isFull, let signer = Signer.standIn(for: identity, in: users) else { return }
        let probe = probe(requester(signer))
        var principal = Principal(kind: holder.kind, name: holder.name)
        principal.grants = probe.grants(through: holder.hasKeyPairs ? [.s3, .swift] : [.swift])
        if holder.hasKeyPairs {
            principal.credentials = (sessions[identity.displayName] ?? []).filter { $0.project == identity.projectID }
                .map(\.id)
        }
        if identity.allowedRequests != nil { principal.notes.append("Its access rules allow only some requests.") }
        if holder.isAdministrator {
            principal.notes.append("Administers the cloud, and so can become an owner of any account.")
        }
        add(principal, isNotable: holder.isAdministrator)
    }

    /// Call it once if the cluster has an identity service.
    package mutating func noteIdentityService() {
        report.notes.append(
            "Key pairs have their user's rights in their project. A directory's or identity provider's users are listed "
                + "with the groups of their last sign-in, and not before their first.")
    }
}

private func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
