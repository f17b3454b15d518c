import Access
import HTTPServer
import NIOCore
import S3Protocol
package import StorageWire

/// The right to do one thing with one object. Only the `Gate` makes it. Bound to its event loop.
package final class ObjectPermit {
    package let request: ProxyRequest
    /// The bucket as it was at the admission; see `WriteAdmission`.
    package let bucket: ContainerFacts
    /// The key, with the encryption, lock, quotas and events that a write obeys.
    package let plan: WritePlan
    /// The version that the request names. In the S3 API, `null` is resolved to its id if it has one.
    package private(set) var version: VersionChoice?
    /// Whether the request names the version `null`.
    package let namesNullVersion: Bool
    private var grant: AccessDecision.Grant
    private let acceptsObjectACL: Bool
    /// Whether a read sees an object that has expired, until it is removed.
    let opensExpired: Bool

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
        opensExpired = access.action.effect == .read && request.opensExpired
        let (call, loop) = (request.call, request.loop)
        // In a bucket that is open already, a version that a recovery brings back is neither announced nor sent back.
        let isRecovery = request.requester.isRecovery
        // The linked site has admitted its changes, and announced them.
        let isLinkedSite = (bucket.quotas != nil || bucket.replication != nil) && request.requester.isLinkedSite
        let isWatched = loop.listeners?.watches(target.container, in: target.account) ?? false
        let keepsEncryption = isRecovery && call.replica?.description.keepsEncryption == true
        plan = WritePlan(
            target, admittedBy: bucket, isS3: call.api == .s3,
            encryption: keepsEncryption ? loop.requiredEncryption(in: access.account) : bucket.encryption,
            quotaCheck: bucket.quotas != nil && !request.isRead && !isLinkedSite ? request.sharedQuotaCheck() : nil,
            events: isRecovery
                ? nil : bucket.events(by: request.eventOrigin, isWatched: isWatched, notifies: !isLinkedSite),
            notifiesListeners: !isRecovery, replicaOrigin: call.replicaOrigin, replica: call.replica,
            actor: bucket.hasVersions ? request : nil)
    }

    /// What storage operations run on. The APIs do not get it, so they reach only what they have a permit for.
    var loop: ProxyLoop { request.loop }
    package var target: ObjectTarget { plan.key }
    package var key: [UInt8] { target.object }
    package var name: ObjectName {
        ObjectName(account: target.account, container: target.container, object: target.object)
    }
    /// Whether the requester acts as the account's owner, or a policy has allowed the action.
    package var isOwner: Bool { grant.isOwner }
    var isUnconditional: Bool { grant.isUnconditional }
    /// The listing of the bucket.
    package var table: TableTarget { target.listing(in: loop.cluster) }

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
        guard let found = try await NullVersion(loop, plan).locate() else {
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

    /// Whether this store has no key for that encryption.
    package func lacksKey(for encryption: Encryption?) -> Bool { loop.keys.lacksKey(for: encryption) }

    package var hasManagedKeys: Bool { loop.keys.hasManagedKeys }

    /// Applies quotas to a new object whose length the gate did not know.
    package func reserve(_ length: Int64) async throws {
        try loop.settings?.nameCheck?.refusal(of: name.path).check()
        request.destination = bucket
        try await checkRoom(for: UInt64(clamping: length))
    }

    /// Fails if a quota has no room for so many bytes.
    package func checkRoom(for length: UInt64) async throws {
        try await plan.quotaCheck?.admit(length, to: bucket)
        try request.checkConnected()
    }
}

extension ProxyRequest {
    /// Applies quotas to all uploads of the request.
    fileprivate func sharedQuotaCheck() -> QuotaCheck {
        let ignoresAccount = requester.identity?.isResellerAdmin ?? false
        let check = quotaCheck ?? QuotaCheck(loop, commits: gateway.quotaCommits, ignoresAccount: ignoresAccount)
        quotaCheck = check
        return check
    }

    /// Whether expired objects are shown until they are removed: to owners who ask, where the operator allows it.
    var opensExpired: Bool {
        guard loop.settings?.opensExpired == true, grant?.isOwner == true, head.method != .put else { return false }
        return head.value(of: "x-open-expired")?.isTrueValue ?? false
    }
}
