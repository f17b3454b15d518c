import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// The one way from a request to stored data: it hands out the permits that all operations take.
///
/// A permit has passed, in this order: the operator's restrictions (`enter`), `AccessDecision`, the rate limits, the
/// quotas and the audit log. It carries what a write has to obey later: the bucket's generation, key, lock and quota.
package struct Gate {
    typealias Grant = AccessDecision.Grant

    let request: ProxyRequest

    init(_ request: ProxyRequest) {
        self.request = request
    }

    // MARK: Who asks

    /// For a signature that is in the request's body.
    package func identify(as requester: Requester) {
        request.requester = requester
        request.noteCredentialUse()
    }

    // MARK: What the path names

    /// Notes what the path names, unless the operator's settings refuse the request at once.
    ///
    /// - Parameters:
    ///   - destination: the object that the request creates, if that is not the one in its path.
    ///   - deletesInBulk: whether it deletes many objects, whatever its method.
    package func enter(_ endpoint: GatewayEndpoint, destination: ObjectName? = nil, deletesInBulk: Bool = false)
        throws(OperationError)
    {
        request.endpoint = endpoint
        guard let settings = request.loop.settings, let account = endpoint.account else { return }
        let (written, method) = (destination?.account ?? account, request.head.method)
        if let limits = settings.rateLimits, limits.denies(written) || limits.denies(account) {
            throw RateLimits.denial
        }
        if settings.readOnly?.refuses(method, to: written, isBulkDelete: deletesInBulk) == true {
            throw ReadOnlyMode.refusal
        }
        guard let nameCheck = settings.nameCheck, destination != nil || method == .put else { return }
        let names = [Array("/v1".utf8), account, endpoint.container, endpoint.object].compactMap { $0 }
        try nameCheck.refusal(of: destination?.path ?? Array(names.joined(separator: [UInt8(ascii: "/")]))).check()
    }

    /// Admits an action on the account of the path.
    package func admitAccount(_ action: AccessAction) async throws -> AccountPermit {
        var facts = AccessFacts()
        let access = try accessToPath(action)
        let grant = try await admit(access, &facts)
        return AccountPermit(request, account: access.account, grant: grant)
    }

    /// Admits an action on the bucket of the path, which may not exist.
    package func admitBucket(_ action: AccessAction) async throws -> BucketPermit {
        var facts = factsOfPath
        var access = try accessToPath(action)
        access.defersDenials = true
        let grant = try await decide(access, &facts)
        try request.bucket?.requireWritable(for: action, request)
        var isAccountCertain = true
        if request.bucket == nil {
            // A container's listing may be eventual, and then its account need not be certain.
            let account = try await lookup.account(access.account, acceptsMinority: action.effect == .read)
            guard account.isUsable else { throw OperationError(.notFound) }
            isAccountCertain = account.isCertain
        }
        try await waitForLimits()
        return BucketPermit(request, access, grant: grant, facts: request.bucket, isAccountCertain: isAccountCertain)
    }

    /// Admits an action on the object of the path.
    ///
    /// - Parameters:
    ///   - others: further actions that all have to be allowed, such as setting an ACL on a new object.
    ///   - upload: the multipart upload that the request continues.
    ///   - length: the size that a PUT announces for its object; 0 if it announces none.
    package func admitObject(
        _ action: AccessAction, version: VersionChoice? = nil, with others: [AccessAction] = [],
        upload: [UInt8]? = nil, length: UInt64 = 0
    ) async throws -> ObjectPermit {
        if version == nil, others.isEmpty, let permit = try admitWithoutWaiting(action) { return permit }
        return try await admitWithLookups(action, version: version, with: others, upload: upload, length: length)
    }

    /// Most requests need no lookup and no turn, and each async call would cost them 300 instructions.
    @inline(never)
    private func admitWithoutWaiting(_ action: AccessAction) throws -> ObjectPermit? {
        let access = try accessToPath(action)
        if request.bucket == nil { request.bucket = lookup.cachedContainer(access.bucket ?? [], in: access.account) }
        guard let bucket = request.bucket, bucket.policy == nil, requester.user?.policies == nil, !hasLimits,
            !bucket.isSnapshot, bucket.quotas == nil || request.isRead
        else { return nil }
        var facts = AccessFacts(bucket: bucket)
        guard let grant = try (try? AccessDecision.decide(access, self, &facts))?.get() else { return nil }
        request.grant = grant
        request.matchBudget = nil
        try request.checkConnected()
        return try makePermit(access, grant, facts, namedVersion: nil)
    }

    @inline(never)
    private func admitWithLookups(
        _ action: AccessAction, version: VersionChoice?, with others: [AccessAction], upload: [UInt8]?, length: UInt64
    ) async throws -> ObjectPermit {
        var facts = factsOfPath
        var access = try accessToPath(action)
        access.upload = upload
        if version != nil, action.takesVersion { access.version = try await resolve(version, of: access, &facts) }
        let grant = try await admit(access, with: others, &facts)
        let permit = try makePermit(access, grant, facts, namedVersion: version)
        if request.head.method == .put, action.effect != .none, permit.bucket.quotas != nil {
            try await permit.checkRoom(for: length)
        }
        return permit
    }

    /// Applies the limits to a request whose rights depend on its body, or that needs none.
    package func admitPending() async throws -> PendingPermit {
        guard let bucket = request.bucket else { throw OperationError(.notFound) }
        try bucket.requireWritable(for: nil, request)
        if requester.owns(bucket.head.account) { request.grant = Grant(isOwner: true) }
        try await waitForLimits()
        return PendingPermit(request, bucket: bucket)
    }

    /// Admits `OPTIONS` in the Swift API, and returns the container if there is one.
    package func admitOptions() async throws -> ContainerFacts? {
        guard let account = request.endpoint.account, let name = request.endpoint.container else {
            _ = try await admitAccount(.options)
            return nil
        }
        if request.endpoint.object == nil {
            _ = try await admitBucket(.options)
            return try await lookup.containerOrSnapshot(name, in: account)
        }
        var facts = AccessFacts()
        _ = try await admit(try accessToPath(.options), &facts)
        return request.bucket
    }

    private var factsOfPath: AccessFacts { AccessFacts(bucket: request.bucket.map { .some($0) }) }

    private func accessToPath(_ action: AccessAction) throws(OperationError) -> AccessRequest {
        let endpoint = request.endpoint
        guard let account = endpoint.account else { throw OperationError(.notFound) }
        var access = AccessRequest(action: action, account: account, bucket: endpoint.container, key: endpoint.object)
        access.schedulesDeletion = schedulesDeletion(action)
        return access
    }

    private func admit(_ access: AccessRequest, with others: [AccessAction] = [], _ facts: inout AccessFacts)
        async throws -> Grant
    {
        let grant = try await decide(access, &facts)
        if !others.isEmpty { try await require(others, accompanying: access, grant, facts) }
        if access.key != nil, facts.bucket == nil {
            try await lookUp(.bucket, for: access, &facts)
            request.bucket = facts.bucket ?? nil
        }
        if hasLimits || access.key == nil { try await waitForLimits() }
        try request.checkConnected()
        return grant
    }

    private func decide(_ access: AccessRequest, _ facts: inout AccessFacts) async throws -> Grant {
        // Also a refusal has the bucket's CORS headers, and goes to its logs.
        defer { if let bucket = facts.bucket ?? nil { request.bucket = bucket } }
        let grant = try await decision(on: access, &facts).get()
        request.grant = grant
        return grant
    }

    // MARK: Other objects and buckets

    /// Admits an action on any object: the other end of a copy, a segment, a symlink's target, a file of a form or of
    /// an archive. Fails with `notFound` if its bucket does not exist.
    ///
    /// - Parameters:
    ///   - others: as for `admitObject`.
    ///   - length: of a new object, if that is known already; otherwise call `ObjectPermit.reserve` later.
    ///   - expires: whether a new object has an expiry that is not in the request's headers.
    package func permit(
        _ action: AccessAction, on name: ObjectName, version: VersionChoice? = nil, with others: [AccessAction] = [],
        length: Int64? = nil, expires: Bool = false
    ) async throws -> ObjectPermit {
        if length != nil { try request.loop.settings?.nameCheck?.refusal(of: name.path).check() }
        var facts = AccessFacts(bucket: lookup.cachedContainer(name.container, in: name.account).map { .some($0) })
        var access = AccessRequest(action: action, account: name.account, bucket: name.container, key: name.object)
        access.schedulesDeletion = expires || schedulesDeletion(action)
        if version != nil, action.takesVersion { access.setVersion(try await resolve(version, of: access, &facts)) }
        let grant = try await decision(on: access, &facts).get()
        try await require(others, accompanying: access, grant, facts)
        if facts.bucket == nil { try await lookUp(.bucket, for: access, &facts) }
        // The permit keeps the condition, because the object can be replaced before it is read.
        if let permission = grant.objectMustGrant { try await require(permission, ofObjectIn: access, facts) }
        let permit = try makePermit(access, grant, facts, namedVersion: version)
        try await waitForLimits(in: permit.bucket, isWrite: action.effect != .read)
        if permit.bucket.auditsObjects || request.audit.isAdministratorVisiting(name.account) {
            request.audit.record(accessTo: name, isWrite: action.effect != .read)
        }
        if let length { try await permit.reserve(length) }
        return permit
    }

    /// Admits an action on any bucket. Fails with `notFound` if it does not exist, unless the action creates it.
    ///
    /// - Parameter conditions: the values of condition keys such as `s3:prefix`.
    package func permit(
        _ action: AccessAction, onBucket name: [UInt8], in account: [UInt8], conditions: [String: [UInt8]] = [:]
    ) async throws -> BucketPermit {
        var facts = AccessFacts()
        let access = AccessRequest(action: action, account: account, bucket: name, conditions: conditions)
        let grant = try await decision(on: access, &facts).get()
        if facts.bucket == nil { try await lookUp(.bucket, for: access, &facts) }
        let bucket = facts.bucket ?? nil
        guard bucket != nil || action.effect == .create else { throw OperationError(.notFound) }
        try bucket?.requireWritable(for: action, request)
        if let bucket { try await waitForLimits(in: bucket, isWrite: false) }
        if action.effect == .create { try await request.audit.waitForBudget(isAboutObject: false) }
        return BucketPermit(request, access, grant: grant, facts: bucket, isAccountCertain: true)
    }

    /// Whether an action is allowed that needs no permit of its own, such as bypassing governance.
    package func allows(
        _ action: AccessAction, in bucket: ContainerFacts, key: [UInt8]? = nil, version: VersionChoice? = nil,
        conditions: [String: [UInt8]] = [:], upload: [UInt8]? = nil
    ) async throws -> Bool {
        var facts = AccessFacts(bucket: bucket)
        var access = AccessRequest(
            action: action, account: bucket.head.account, bucket: bucket.head.container, key: key, version: version,
            conditions: conditions, upload: upload)
        access.accompaniesPolicy = request.grant?.isByPolicy ?? false
        guard case .success(let grant) = try await decision(on: access, &facts) else { return false }
        return grant.isUnconditional
    }

    /// Fails if a policy denies an action on any of these keys, in a container whose Swift ACLs have allowed it.
    package func refuseIfDenied(_ action: AccessAction, onKeys keys: [[UInt8]], in bucket: ContainerFacts) async throws
    {
        let hasPolicies = bucket.policy != nil || requester.pass != nil || requester.identity?.hasPolicies == true
        guard swiftEnforcesPolicies, hasPolicies || bucket.versioning.isArchive else { return }
        var facts = AccessFacts(bucket: bucket)
        for key in keys {
            let access = AccessRequest(
                action: action, account: bucket.head.account, bucket: bucket.head.container, key: key)
            (facts.tags, facts.verdict) = ([], nil)
            _ = try await decision(on: access, &facts).get()
            await request.yield()
            try request.checkConnected()
        }
    }

    /// Fails with 503, which clients retry, unless the bucket and the signer are as they were at the admission.
    ///
    /// A client may take hours over its body. Its rights may have ended meanwhile, and what it would destroy may be
    /// locked.
    package func confirmUnchanged() async throws {
        guard request.loop.eventLoop.now - request.began > Self.quickBody else { return }
        if let signer = requester.signer, !request.gateway.users.isUnchanged(signer, now: request.gateway.now()) {
            let failure = StorageFailure(.busy, "the key or the rights of the user have changed during the request")
            throw OperationError(failure)
        }
        if let known = request.bucket?.head,
            try await lookup.container(known.container, in: known.account)?.head.hasSettings(
                of: known, ignoring: SnapshotCatalog.item) != true
        {
            throw OperationError(StorageFailure(.busy, "the container has changed during the request"))
        }
        try request.checkConnected()
    }

    /// What was found at the beginning of a request holds for this long without another look.
    private static let quickBody = TimeAmount.milliseconds(250)

    // MARK: Deciding

    /// Asks `AccessDecision`, and looks up what it needs. Throws only if a lookup fails.
    func decision(on access: AccessRequest, _ facts: inout AccessFacts) async throws -> Result<Grant, OperationError> {
        if SnapshotAccess.mayApply(access, facts) { return try await SnapshotAccess(request).decide(access, &facts) }
        while true {
            do throws(AccessFacts.Missing) {
                let decision = try AccessDecision.decide(access, self, &facts)
                // A bulk request can meet many denials without giving up the event loop, so those share one budget.
                if case .success = decision, request.matchBudget != nil, api == .swift { request.matchBudget = nil }
                return decision
            } catch {
                try await lookUp(error, for: access, &facts)
            }
        }
    }

    func require(_ others: [AccessAction], accompanying main: AccessRequest, _ grant: Grant, _ facts: AccessFacts)
        async throws
    {
        var (access, facts) = (main, facts)
        access.accompaniesPolicy = grant.isByPolicy
        for action in others {
            access.action = action
            facts.verdict = nil
            _ = try await decision(on: access, &facts).get()
        }
    }

    /// Only an object with bytes of its own counts: its ACL does not open what a link or a manifest names.
    private func require(
        _ permission: AccessControlList.Permission, ofObjectIn access: AccessRequest, _ facts: AccessFacts
    ) async throws {
        guard let bucket = facts.bucket ?? nil, let object = try await findObject(access.version, access, bucket),
            object.isPlain || object.storedType.manifest?.upload != nil,
            requester.isGranted(permission, by: object, in: bucket.head)
        else { throw OperationError(.forbidden) }
    }

    func makePermit(_ access: AccessRequest, _ grant: Grant, _ facts: AccessFacts, namedVersion: VersionChoice?) throws
        -> ObjectPermit
    {
        guard let bucket = facts.bucket ?? nil, let key = access.key else { throw OperationError(.notFound) }
        try bucket.requireState(for: access.action, on: key, request)
        guard let target = bucket.target(key, in: request.loop.cluster) else { throw OperationError(.unknownPolicy) }
        return ObjectPermit(
            request, access, grant: grant, bucket: bucket, target: target,
            namesNullVersion: access.action.takesVersion && namedVersion == .unversioned)
    }

    private func schedulesDeletion(_ action: AccessAction) -> Bool {
        (action.effect == .create || action.effect == .update) && swiftEnforcesPolicies && api == .swift
            && (request.head.first("x-delete-at") != nil || request.head.first("x-delete-after") != nil)
    }
}

extension AccessRequest {
    /// Sets a version that is not the one in the request's query.
    mutating func setVersion(_ version: VersionChoice?) {
        self.version = version
        if case .version(let id)? = version { return conditions["s3:versionid"] = id.s3Text }
        conditions["s3:versionid"] = version?.text
    }
}

extension ContainerFacts {
    /// Throws if the bucket takes no such request now, whoever sends it.
    fileprivate func requireState(for action: AccessAction, on key: [UInt8], _ request: ProxyRequest) throws {
        guard isOpen(toRecovery: request.requester.isRecovery) else { throw recoveryRefusal }
        if isSnapshot { try requireWritable(for: action, request) }
        if isInTransfer, !request.isRead, action.effect != .read { throw TransferMark.refusal }
        if dialect.hides(key), action.effect == .create {
            throw OperationError(.invalid, "In a container with MinIO's dialect, no name begins with a slash")
        }
    }
}
