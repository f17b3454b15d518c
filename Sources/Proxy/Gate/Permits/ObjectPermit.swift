import Access
import HTTPServer
import NIOCore
package import S3Protocol
package import StorageWire

/// The right to do one thing with one object. Only the `Gate` makes it. Bound to its event loop.
package final class ObjectPermit {
    package let request: ProxyRequest
    /// The bucket as it was at the admission; see `BucketAdmission`.
    package let bucket: ContainerFacts
    /// The key's replicas, with the encryption, lock, quotas and events that a write obeys.
    package var target: ObjectTarget
    /// The version that the request names. In the S3 API, `null` is resolved to its id if it has one.
    package private(set) var version: VersionChoice?
    /// Whether the request names the version `null`.
    package let namesNullVersion: Bool
    private var grant: AccessDecision.Grant
    private let acceptsObjectACL: Bool

    init(
        _ request: ProxyRequest, _ access: AccessRequest, grant: AccessDecision.Grant, bucket: ContainerFacts,
        target: consuming ObjectTarget, namesNullVersion: Bool
    ) {
        self.request = request
        self.grant = grant
        self.bucket = bucket
        self.namesNullVersion = namesNullVersion
        version = access.version
        acceptsObjectACL = access.action.acceptsObjectACL
        let call = request.call
        target.bucket = bucket
        if bucket.quotas != nil, !request.isRead { target.quotaCheck = request.gate.quotaCheck }
        if access.action.effect == .read, request.opensExpired { target.opensExpired = true }
        target.isSuspended = bucket.hasVersions && bucket.versioning == .off && call.api == .s3
        target.replicaOrigin = call.replicaOrigin
        target.replica = call.replica
        let isWatched = request.loop.listeners?.watches(target.container, in: target.account) ?? false
        target.events = bucket.events(by: request.eventOrigin, isWatched: isWatched)
        target.agent = .client
        if request.requester.isRecovery {
            // In a bucket that is open already, a version that returns is neither announced nor sent back.
            target.events = nil
            if call.replica?.description.keepsEncryption == true {
                target.encryption = request.loop.requiredEncryption(in: access.account)
            }
        }
        self.target = consume target
    }

    /// What storage operations run on.
    package var loop: ProxyLoop { request.loop }
    package var key: [UInt8] { target.object }
    package var name: ObjectName {
        ObjectName(account: target.account, container: target.container, object: target.object)
    }
    /// Whether the requester acts as the account's owner, or a policy has allowed the action.
    package var isOwner: Bool { grant.isOwner }
    var isUnconditional: Bool { grant.isUnconditional }
    /// The listing of the bucket.
    package var table: TableTarget {
        TableTarget(cluster: loop.cluster, account: target.account, container: target.container)
    }

    /// Where the named version is, or else the key.
    package var place: ObjectTarget {
        if case .version(let id)? = version { target.version(id) } else { target }
    }

    // MARK: Rights

    /// Refuses an object whose own ACL has to allow the action, and does not.
    package func confirm(_ object: ObjectHead) throws(OperationError) {
        guard let permission = grant.objectMustGrant else { return }
        guard request.requester.isGranted(permission, by: object, in: bucket.head) else {
            throw OperationError(.forbidden)
        }
    }

    /// Whether a further action on the same object is allowed.
    package func allows(_ action: AccessAction) async throws -> Bool {
        try await request.gate.allows(action, in: bucket, key: key)
    }

    /// Whether the requester may be told that the key does not exist. What opens objects may not open their listing.
    package func mayLearnOfAbsence() async throws -> Bool {
        guard grant.isByPolicy || !grant.isUnconditional, !request.requester.owns(target.account) else { return true }
        if grant.isByPolicy, request.requester.policies?.followsMinIO == true, request.requester.home == target.account
        {
            return true
        }
        if grant.isByPolicy, bucket.dialect != .amazon, request.requester.principal == nil { return true }
        return try await request.gate.allows(.learnOfAbsence, in: bucket, conditions: ["s3:prefix": key])
    }

    /// Looks for the version `null` again, which can move to the other versions during a request. False if it is gone.
    package func relocateNullVersion() async throws -> Bool {
        guard let found = try await request.wait({ NullVersion.locate(loop, target, then: $0) }).get() else {
            return false
        }
        if case .version = found, !grant.isOwner {
            guard acceptsObjectACL else { throw OperationError(.forbidden) }
            grant.objectMustGrant = .read
        }
        version = found
        return true
    }

    // MARK: Before a write

    /// Applies quotas to a new object whose length the gate did not know.
    package func reserve(_ length: Int64) async throws {
        try loop.settings?.nameCheck?.refusal(of: name.path).check()
        request.destination = bucket
        try await checkRoom(for: UInt64(clamping: length))
    }

    /// Fails if a quota has no room for so many bytes.
    package func checkRoom(for length: UInt64) async throws {
        if let check = target.quotaCheck?.value {
            try await request.wait { check.admit(length, to: bucket, then: $0) }.check()
        }
        try request.checkConnected()
    }

    // MARK: Common operations

    /// The object that a replica describes, unless it has expired and the requester may not see that.
    package func live(_ reply: ObjectReply) -> ObjectHead? {
        guard let object = try? ObjectHead(decoding: reply.head),
            !object.isExpired(by: loop.timestamps) || request.opensExpired
        else { return nil }
        return object
    }

    /// Returns once those who subscribe to a change of the object are sure to be notified.
    package func notify(_ event: NotificationRules.Event) async throws {
        let subject = EventSource.Subject(version: request.versionID.flatMap { VersionID(parsing: $0) })
        try await request.wait { target.tell(event, about: subject, loop, then: $0) }.check()
    }

    /// Has a change replicated to other sites.
    package func queueForRemotes() async throws {
        try await request.wait { target.queueForRemotes(loop, then: $0) }.check()
    }
}

extension Gate {
    /// Applies quotas to the uploads of the request.
    var quotaCheck: NIOLoopBoundBox<QuotaCheck> {
        let check =
            request.quotaCheck
            ?? QuotaCheck.bound(
                to: request.loop, commits: request.gateway.quotaCommits,
                ignoresAccount: requester.identity?.isResellerAdmin ?? false)
        request.quotaCheck = check
        return check
    }
}

extension ProxyRequest {
    /// Whether expired objects are shown until they are removed: to owners who ask, where the operator allows it.
    fileprivate var opensExpired: Bool {
        guard loop.settings?.opensExpired == true, grant?.isOwner == true, head.method != .put else { return false }
        return head.value(of: "x-open-expired")?.isTrueValue ?? false
    }
}
