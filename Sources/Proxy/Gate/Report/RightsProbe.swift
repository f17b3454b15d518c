import Access
import S3Protocol
import StorageWire

/// Finds what one requester may do in a bucket, by putting questions to `AccessDecision`. Does no I/O.
final class RightsProbe {
    private typealias Scope = PolicyProbe.Scope

    /// What holds in one scope, where something is allowed.
    private struct Outcome: Equatable {
        var conditions, sources: [String]
    }

    /// A request of which only the requester, the API and the referrer are known.
    private struct Context: AccessContext {
        let requester: Requester
        let api: API
        let swiftEnforcesPolicies: Bool
        let referrer: [UInt8]?
        let now: Timestamp
        let matchBudget: MatchBudget
        let subjects: [PolicySubject]

        func service(keeping account: [UInt8]) -> Authorization.Service? { nil }
        func subjects(in account: [UInt8]) -> [PolicySubject] { subjects }

        func conditionValues(_ key: String, action: String, by principal: PolicyCaller?) -> [[UInt8]]? {
            api == .s3 ? requester.conditionValues(key, as: principal) : nil
        }
    }

    /// What the gate knows, and the same with each kind of ACL alone.
    struct Facts {
        fileprivate let bucket: ReportedBucket
        fileprivate let all: AccessFacts
        fileprivate let byACL: [(name: String, facts: AccessFacts)]
        /// No referrer, and one for each entry of the read ACL that names a host.
        fileprivate let referrers: [[UInt8]?]
    }

    /// Whether a policy has looked at `aws:userid`.
    private(set) var hasUsedUserID = false

    private let facts: Facts
    private let requester: Requester
    private let subjects: [PolicySubject]
    private let knownKeys: Set<String>
    private var bucket: ReportedBucket { facts.bucket }

    /// For one operation. Beyond it, the statements for further prefixes become conditions.
    private static let maxScopes = 200

    /// - Parameter openKeys: those of `Requester.principalKeys` that differ between the requester's requests.
    init(_ facts: Facts, _ requester: Requester, subjects: [PolicySubject], openKeys: Set<String> = []) {
        self.facts = facts
        self.requester = requester
        self.subjects = subjects
        knownKeys = Requester.principalKeys.subtracting(openKeys).union(["aws:resourceaccount", "s3:resourceaccount"])
    }

    func grants(through apis: [API]) -> [AccessReport.Grant] {
        let isNameable = bucket.isIndexed || requester.home == bucket.head.account
        var grants: [AccessReport.Grant] = []
        // By the grant without its operations.
        var places: [AccessReport.Grant: Int] = [:]
        for operation in ReportedOperation.all where requester.pass == nil || operation.isSignable {
            for api in operation.apis where apis.contains(api) && (api == .swift || isNameable) {
                for grant in self.grants(of: operation, api) {
                    let place = places[grant] ?? grants.count
                    places[grant] = place
                    if place == grants.count { grants.append(grant) }
                    grants[place].operations.append((api == .s3 ? "s3:" : "swift:") + operation.name)
                }
            }
        }
        return grants
    }

    // MARK: Prefixes

    private func scope(_ key: [UInt8], isPrefix: Bool) -> Scope {
        Scope(resource: bucket.head.container + [UInt8(ascii: "/")] + key, isPrefix: isPrefix)
    }

    /// Probes the whole bucket, and then each part that a statement singles out.
    private func grants(of operation: ReportedOperation, _ api: API) -> [AccessReport.Grant] {
        var scopes = [scope([], isPrefix: true)]
        var outcomes: [Outcome?] = []
        while outcomes.count < scopes.count {
            let next = scopes[outcomes.count]
            var (outcome, exceptions) = probe(operation, api, next, allowsExceptions: true)
            // A fork's former names are other spellings of its keys.
            var new = Set(exceptions.map { scope($0.key, isPrefix: $0.isPrefix) }).subtracting(scopes)
            new.remove(scope([], isPrefix: false))
            if scopes.count + new.count > Self.maxScopes {
                (outcome, new) = (probe(operation, api, next, allowsExceptions: false).outcome, [])
            }
            outcomes.append(outcome)
            scopes += new
        }
        return merge(Array(zip(scopes, outcomes)), into: operation.right)
    }

    /// Leaves out each part that is no different from the prefix around it.
    private func merge(_ parts: [(Scope, Outcome?)], into right: AccessReport.Right) -> [AccessReport.Grant] {
        let sorted = parts.sorted {
            $0.0.arn == $1.0.arn ? $0.0.isPrefix : $0.0.arn.lexicographicallyPrecedes($1.0.arn)
        }
        var kept: [(scope: Scope, outcome: Outcome?, grant: AccessReport.Grant)] = []
        for (scope, outcome) in sorted {
            let name = String(decoding: scope.key, as: UTF8.self)
            if let parent = kept.lastIndex(where: { $0.scope.isPrefix && scope.arn.starts(with: $0.scope.arn) }) {
                guard kept[parent].outcome != outcome else { continue }
                if scope.isPrefix {
                    kept[parent].grant.exceptPrefixes.append(name)
                } else {
                    kept[parent].grant.exceptKeys.append(name)
                }
            }
            let grant = AccessReport.Grant(
                right: right, prefix: scope.isPrefix ? name : nil, key: scope.isPrefix ? nil : name,
                conditions: outcome?.conditions ?? [], sources: outcome?.sources ?? [])
            kept.append((scope, outcome, grant))
        }
        return kept.filter { $0.outcome != nil }.map(\.grant)
    }

    // MARK: One scope

    /// Asks the gate under each assumption about what is open. The outcome is `nil` if all of them are refused.
    private func probe(_ operation: ReportedOperation, _ api: API, _ scope: Scope, allowsExceptions: Bool)
        -> (outcome: Outcome?, exceptions: Set<Scope>)
    {
        let access = AccessRequest(
            action: operation.action, account: bucket.head.account,
            bucket: operation.subject == .account ? nil : bucket.head.container,
            key: operation.isAboutKeys ? scope.key : nil, version: operation.version)
        var (exceptions, matches): (Set<Scope>, Set<PolicyProbe.Match>) = ([], [])
        var (conditions, sources): (Set<String>, Set<String>) = ([], [])
        var (isEverAllowed, isAlwaysAllowed, isByPolicy) = (false, true, false)
        for assumption in PolicyProbe.Assumption.all {
            func decide(_ referrer: [UInt8]?, by known: AccessFacts) -> (AccessDecision.Grant?, PolicyProbe) {
                let probe = PolicyProbe(
                    assuming: assumption, isPrefix: operation.isAboutKeys && scope.isPrefix,
                    allowsExceptions: allowsExceptions, isKnown: isKnown)
                return (self.decide(access, api, referrer, known, probe), probe)
            }
            var answers: Set<Bool> = []
            for referrer in facts.referrers {
                let (grant, probe) = decide(referrer, by: facts.all)
                exceptions.formUnion(probe.exceptions)
                // In the Swift API, policies only deny.
                matches.formUnion(probe.matches.filter { api == .s3 || $0.isDenial })
                answers.insert(grant?.isUnconditional == true)
                if probe.isExhausted {
                    conditions.insert("the policies are too complex to tell")
                    isEverAllowed = true
                } else if let permission = grant?.objectMustGrant {
                    guard let objects = objects(granting: permission) else { continue }
                    conditions.insert(objects)
                    sources.insert("object ACL")
                    isEverAllowed = true
                } else if let grant {
                    isEverAllowed = true
                    isByPolicy = isByPolicy || grant.isByPolicy
                    guard !grant.isByPolicy else { continue }
                    sources.formUnion(
                        ownSources ?? facts.byACL.filter { decide(referrer, by: $0.facts).0 == grant }.map(\.name))
                }
            }
            if answers.count > 1 { conditions.insert("depending on the Referer header, which a client can choose") }
            if answers.contains(false) { isAlwaysAllowed = false }
            if matches.allSatisfy(\.conditions.isEmpty) { break }
        }
        guard isEverAllowed else { return (nil, exceptions) }
        for match in matches where !isAlwaysAllowed || match.conditions.isEmpty {
            if isByPolicy, !match.isDenial, !match.isLimit { sources.insert(match.source) }
            guard !match.conditions.isEmpty else { continue }
            conditions.insert(
                "\(match.isDenial ? "unless" : "if") \(match.conditions.joined(separator: " and ")) (\(match.source))")
        }
        return (Outcome(conditions: isAlwaysAllowed ? [] : conditions.sorted(), sources: sources.sorted()), exceptions)
    }

    private func isKnown(_ key: String) -> Bool {
        if key == "aws:userid" { hasUsedUserID = true }
        return knownKeys.contains(key)
    }

    private func decide(
        _ access: AccessRequest, _ api: API, _ referrer: [UInt8]?, _ known: AccessFacts, _ probe: PolicyProbe
    )
        -> AccessDecision.Grant?
    {
        let context = Context(
            requester: requester, api: api, swiftEnforcesPolicies: bucket.swiftEnforcesPolicies, referrer: referrer,
            now: bucket.now, matchBudget: MatchBudget(probe: probe), subjects: subjects)
        var known = known
        let decision: Result<AccessDecision.Grant, OperationError>
        do { decision = try AccessDecision.decide(access, context, &known) } catch {
            // `Facts` has all that the gate asks for. Should it ask for more, the report must not say "refused".
            return AccessDecision.Grant()
        }
        guard case .success(let grant) = decision else { return nil }
        // A POST in the Swift API, in which only owners can set ACLs and keys.
        guard access.name == nil else { return grant }
        var change = access
        change.action = .putBucketACL
        let isDenied = access.bucket != nil && AccessDecision.denial(of: change, bucket.head, context) != nil
        return grant.isOwner && !isDenied ? grant : nil
    }

    // MARK: Sources

    /// Set for those who need no ACL.
    private var ownSources: [String]? {
        if let pass = requester.pass { return [pass.container == nil ? "key of the account" : "key of the container"] }
        if requester.identity?.isResellerAdmin == true { return ["administrator of the store"] }
        return requester.owns(bucket.head.account) ? ["owner of the account"] : nil
    }

    /// Names the objects whose owner or ACL gives a permission; `nil` if there are none.
    private func objects(granting permission: AccessControlList.Permission) -> String? {
        let groups = bucket.objectGroups.filter { requester.isGranted(permission, by: $0.sample, in: bucket.head) }
        guard !groups.isEmpty else { return nil }
        let count = groups.reduce(0) { $0 + $1.count }
        let names = groups.flatMap(\.names).prefix(ReportedBucket.maxNamedObjects)
        let more = count > names.count ? " and \(count - names.count) more" : ""
        return "for the objects whose own ACL allows it: \(names.joined(separator: ", "))\(more)"
    }
}

extension RightsProbe.Facts {
    /// - Parameter acceptsNames: see `AccessFacts.Missing.acceptsNames`.
    init(_ bucket: ReportedBucket, acceptsNames: Bool) {
        let accountACL = bucket.account?.value(of: "X-Account-Access-Control").map { AccountACL(stored: $0) }
        // Conditions on objects stay open, so their values play no part. An archive could only deny more.
        let versions = [nil] + ReportedOperation.all.compactMap(\.version)
        let all = AccessFacts(
            bucket: bucket.facts, accountACL: .some(accountACL), acceptsNames: acceptsNames,
            tags: versions.map { ($0, nil) }, uploadEncryption: .some(nil), sourceVersion: .some(nil),
            archive: .some(nil))
        let (swift, s3) = (
            [Array("X-Container-Read".utf8), Array("X-Container-Write".utf8)], [S3Item.accessControlList]
        )
        func facts(without items: [[UInt8]], accountACL: AccountACL? = nil) -> AccessFacts {
            var (head, facts) = (bucket.head, all)
            head.metadata.removeAll { items.contains($0.name) }
            facts.bucket = ContainerFacts(of: bucket.facts.hash, head: head)
            facts.accountACL = .some(accountACL)
            return facts
        }
        let hosts = (bucket.facts.readACL?.text ?? []).split(separator: UInt8(ascii: ",")).filter {
            $0.starts(with: ".r:".utf8)
        }
        .map { $0.dropFirst(".r:".utf8.count).drop { $0 == UInt8(ascii: "-") } }.filter { !$0.elementsEqual("*".utf8) }
        self.init(
            bucket: bucket, all: all,
            byACL: [
                ("Swift ACL of the container", facts(without: s3)), ("S3 ACL of the bucket", facts(without: swift)),
                ("Swift ACL of the account", facts(without: swift + s3, accountACL: accountACL)),
            ], referrers: [nil] + hosts.map { Array(($0.first == UInt8(ascii: ".") ? "//unnamed" : "//").utf8) + $0 })
    }
}
