import Access
import S3Protocol
import StorageWire

/// Decides whether a request is allowed, for every API. Does no I/O: it names the fact that it lacks, and is asked
/// again.
///
/// In the S3 API policies come first, and can allow or deny. In the Swift API they come last, and can only deny.
/// Documentation/guides/s3-access.md describes both.
enum AccessDecision {
    /// How far an allowed request may go.
    struct Grant: Equatable {
        /// Whether the requester acts as the account's owner.
        var isOwner = false
        /// Whether a policy has allowed it, whoever owns what.
        var isByPolicy = false
        /// Set if it is allowed only for an object whose own ACL gives this permission.
        var objectMustGrant: AccessControlList.Permission?
        /// See `AccountPermit.isFiltered`.
        var isFiltered = false

        var isUnconditional: Bool { objectMustGrant == nil }
    }

    typealias Missing = AccessFacts.Missing

    static func decide(_ access: AccessRequest, _ context: some AccessContext, _ facts: inout AccessFacts)
        throws(Missing) -> Result<Grant, OperationError>
    {
        if context.api == .s3 {
            let verdict = if let known = facts.verdict { known } else { try policyVerdict(access, context, facts) }
            facts.verdict = verdict
            if access.action.acceptsFilter, verdict != .allowed, context.requester.policies?.followsMinIO == true {
                let whole = verdict == .denied ? nil : try applyRule(access, context, facts)
                return .success(whole ?? Grant(isFiltered: true))
            }
            if verdict == .denied { return .failure(OperationError(.forbidden)) }
            if verdict == .allowed { return .success(Grant(isOwner: true, isByPolicy: true)) }
        }
        let ignoresACLs = facts.bucket??.dialect.ignoresACLs == true
        let acceptsObjectACL = context.api == .s3 && access.action.acceptsObjectACL && !ignoresACLs
        guard let grant = try applyRule(access, context, facts) else {
            return acceptsObjectACL ? .success(Grant(objectMustGrant: .read)) : .failure(refusal(context))
        }
        if context.api == .swift, !access.defersDenials, let denial = try findDenial(access, context, facts) {
            return .failure(denial)
        }
        guard grant.isOwner || !needsOwner(forVersionOf: access, context.api) else {
            return acceptsObjectACL ? .success(Grant(objectMustGrant: .read)) : .failure(refusal(context))
        }
        return .success(grant)
    }

    /// Versions are the owner's, whoever else may read or delete the current one.
    private static func needsOwner(forVersionOf access: AccessRequest, _ api: API) -> Bool {
        switch access.version {
        case nil: false
        case .version: true
        // In the Swift API this only removes the name, and every version stays.
        case .unversioned: api == .s3 && access.action.effect == .delete
        }
    }

    private static func refusal(_ context: some AccessContext) -> OperationError {
        let requester = context.requester
        return OperationError(requester.user == nil || requester.pass != nil ? .unauthenticated : .forbidden)
    }

    // MARK: Owners and ACLs

    private static func applyRule(_ access: AccessRequest, _ context: some AccessContext, _ facts: AccessFacts)
        throws(Missing) -> Grant?
    {
        func bucketGrants(_ permission: AccessControlList.Permission?) throws(Missing) -> Bool {
            guard let permission, let head = try facts.need(facts.bucket, .bucket)?.head else { return false }
            return context.requester.isGranted(permission, by: head.item(S3Item.accessControlList), in: head)
        }
        var owner: Grant? { context.requester.owns(access.account) ? Grant(isOwner: true) : nil }
        switch access.action.rule {
        case .acl(let action): return try applyACLs(action, access, context, facts)
        case .admin(let action, let permission):
            guard let grant = try applyACLs(action, access, context, facts) else { return nil }
            if grant.isOwner { return grant }
            return try bucketGrants(permission) ? grant : nil
        case .owner(let permission):
            if let owner { return owner }
            return try bucketGrants(permission) ? Grant() : nil
        case .history:
            let grant = try applyACLs(.read, access, context, facts)
            return grant?.isOwner == true || context.requester.pass != nil ? grant : nil
        case .objectOwner(let permission): return owner ?? Grant(objectMustGrant: permission)
        case .accompanying: return owner ?? (access.accompaniesPolicy ? nil : Grant())
        case .anyone: return owner ?? Grant()
        }
    }

    /// Begins with what needs the fewest lookups: who owns the account, the container's ACLs, then the account's.
    private static func applyACLs(
        _ action: Authorization.Action, _ access: AccessRequest, _ context: some AccessContext, _ facts: AccessFacts
    ) throws(Missing) -> Grant? {
        let requester = context.requester
        if let pass = requester.pass { return pass.opens(access.account, access.bucket) ? Grant() : nil }
        let target: Authorization.Target =
            access.key != nil || access.action.isAboutAnyObject ? .object : access.bucket != nil ? .container : .account
        let effect = access.action.effect
        var question = Authorization.Question(
            action: action, target: target,
            managesAccount: target == .account && (effect == .create || effect == .delete),
            account: access.account)
        question.service = context.service(keeping: access.account)
        func grant(_ decision: Authorization) -> Grant? {
            if case .allow(let isOwner) = decision { Grant(isOwner: isOwner) } else { nil }
        }
        let identity = requester.identity
        if let early = Authorization.decideWithoutACLs(question, identity: identity) { return grant(early) }

        question.referrer = context.referrer
        let bucket = target == .account ? nil : try facts.need(facts.bucket, .bucket)
        func decide(_ question: Authorization.Question, accountACL: AccountACL? = nil) -> Grant? {
            grant(
                Authorization.decide(
                    question, identity: identity, containerRead: bucket?.readACL, containerWrite: bucket?.writeACL,
                    accountACL: accountACL))
        }
        if let byContainer = decide(question) { return byContainer }
        // The S3 ACL of a bucket is for listing it and for writing into it. Each object has its own for reading.
        if context.api == .s3, let head = bucket?.head,
            (action, target) == (.read, .container) || (action, target) == (.write, .object),
            requester.isGranted(action == .read ? .read : .write, by: head.item(S3Item.accessControlList), in: head)
        {
            return Grant()
        }
        var withNames = question
        withNames.acceptsNames = true
        if identity?.accountOfGroups != nil, decide(withNames) != nil,
            try facts.need(facts.acceptsNames, .acceptsNames(question.service?.account ?? access.account))
        {
            return Grant()
        }
        // An account's ACL names only users.
        guard identity != nil else { return nil }
        return decide(question, accountACL: try facts.need(facts.accountACL, .accountACL))
    }
}
