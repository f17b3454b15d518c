package import Ring
package import S3Protocol
import StorageWire

/// A key, and all that a write or a deletion of it has to obey. The gate makes it for a request, and a bucket's facts
/// for a worker.
package struct WritePlan {
    package private(set) var key: ObjectTarget
    /// The bucket that has admitted the write; `nil` if the write does not check that the bucket is still the same.
    private(set) var bucket: ContainerFacts?
    /// What becomes of the object when another one takes its key.
    package private(set) var versioning = Versioning.off
    /// Whether the bucket may have versions, even if it keeps no new ones.
    private(set) var hasVersions = false
    /// Whether writes and deletions replace the null version, as in the S3 API while versioning is suspended.
    package private(set) var isSuspended = false
    package private(set) var lock: LockConfiguration?
    /// See `newVersionID`.
    private(set) var isSecondSite = false
    /// How a new body is encrypted.
    package private(set) var encryption: Encryption?
    /// Who needs the right to the key of `encryption`; `nil` if the store itself writes.
    package private(set) var keyUser: (any KeyUser)?
    /// The least encryption that an `ObjectTransfer` to the key has; `nil` if the body stays as it is stored.
    private(set) var transferEncryption: Encryption?
    /// Set if the quotas of `bucket` bind the write.
    package private(set) var quotaCheck: QuotaCheck?
    /// Whether the write brings back one of the key's versions as it was stored.
    package private(set) var isRestore = false
    /// The bucket's rules for notifications and replication; `nil` if nobody subscribes to the change.
    package private(set) var events: EventSource?
    /// Who makes the change; `nil` if listeners are not notified.
    private(set) var agent: EventAgent?
    /// Whom the audit log names for a version that is destroyed; `nil` for the store itself.
    private(set) var actor: (any AuditedActor)?
    /// The event of a new object.
    package private(set) var creation = NotificationRules.Event.put
    /// Set if another site's replication writes it.
    package private(set) var replicaOrigin: [UInt8]?
    /// Set if that site also says which version it is.
    package private(set) var replica: IncomingReplica?

    /// For a record of which no versions are kept, and whose changes nobody is notified of.
    package init(_ key: ObjectTarget) { self.key = key }

    fileprivate init(_ key: consuming ObjectTarget, in bucket: ContainerFacts) {
        self.key = key
        versioning = bucket.versioning
        hasVersions = bucket.hasVersions
        lock = bucket.lock
        isSecondSite = bucket.isSecondSite
        encryption = bucket.encryption
        updateGuards()
    }

    /// For a client's request.
    init(
        _ key: consuming ObjectTarget, admittedBy bucket: ContainerFacts, isS3: Bool, encryption: Encryption?,
        quotaCheck: QuotaCheck?, events: EventSource?, notifiesListeners: Bool, replicaOrigin: [UInt8]?,
        replica: IncomingReplica?, actor: (any AuditedActor)? = nil
    ) {
        self.init(key.admitted(by: bucket), in: bucket)
        self.bucket = bucket
        isSuspended = isS3 && hasVersions && versioning == .off
        self.encryption = encryption
        self.quotaCheck = quotaCheck
        self.events = events
        agent = notifiesListeners ? .client : nil
        self.replicaOrigin = replicaOrigin
        self.replica = replica
        self.actor = actor
        if events != nil { updateGuards() }
    }

    /// A deletion takes its timestamp before its event is stored, and a version's lock is a part of its head.
    private mutating func updateGuards() {
        let guards: ObjectTarget.Guards =
            versioning == .kept ? .reservedUpdates : events != nil ? .durableReservations : []
        if guards != key.guards { key = key.guarded(by: guards) }
    }

    private func changed(_ change: (inout WritePlan) -> Void) -> WritePlan {
        var plan = self
        change(&plan)
        plan.updateGuards()
        return plan
    }
}

// MARK: - Derived plans

extension WritePlan {
    /// For another record of the bucket, such as a part. It has no versions, no events and no default encryption.
    package func beside(_ name: [UInt8]) -> WritePlan {
        var plan = WritePlan(key.beside(name))
        plan.bucket = bucket
        plan.quotaCheck = quotaCheck
        plan.transferEncryption = transferEncryption
        plan.keyUser = keyUser
        return plan
    }

    /// For the record of one of the key's versions.
    package func version(_ id: VersionID) -> WritePlan {
        beside(VersionName.encode(key.object, id)).changed { $0.replicaOrigin = replicaOrigin }
    }

    /// Hides the change from subscribers and listeners.
    package var silent: WritePlan { changed { ($0.events, $0.agent) = (nil, nil) } }

    /// Its markers, pointers and events are written also on a full device.
    package var forDeletion: WritePlan { with(reserveAccess: .essential) }

    /// For a change that treats suspended versioning as the S3 API does.
    var replacingNullVersion: WritePlan { changed { $0.isSuspended = hasVersions && versioning == .off } }

    package var restoring: WritePlan { changed { $0.isRestore = true } }

    package func with(reserveAccess: ReserveAccess) -> WritePlan {
        changed { $0.key = key.with(reserveAccess: reserveAccess) }
    }

    package func admitted(by bucket: ContainerFacts?) -> WritePlan {
        changed { ($0.key, $0.bucket) = (key.admitted(by: bucket), bucket) }
    }

    package func encrypting(with encryption: Encryption?) -> WritePlan { changed { $0.encryption = encryption } }

    package func encryptingTransfers(with encryption: Encryption?) -> WritePlan {
        changed { $0.transferEncryption = encryption }
    }

    /// Encrypts the object if one whose bytes are copied to it is encrypted.
    ///
    /// Only a copy that shows its key, in the source's own bucket, keeps that key. Users rely on any other copy to
    /// outlive it.
    func protecting(_ source: ObjectHead, isPart: Bool) -> WritePlan {
        let isSameBucket = source.account == key.account && source.container == key.container
        // Container sync would skip an encrypted copy.
        guard isSameBucket || bucket?.head.value(of: "X-Container-Sync-To") == nil else { return self }
        let lock = source.bodyLock
        let keepsKey = isSameBucket && !isPart && lock?.keyID != nil
        return encrypting(with: .ofCopy(from: lock?.method, keepsKey: keepsKey, default: encryption))
    }

    func audited(as actor: any AuditedActor) -> WritePlan { changed { $0.actor = actor } }

    func limited(by quotaCheck: QuotaCheck) -> WritePlan { changed { $0.quotaCheck = quotaCheck } }

    package func usingKeys(of user: any KeyUser) -> WritePlan { changed { $0.keyUser = user } }

    package func creating(_ event: NotificationRules.Event) -> WritePlan { changed { $0.creation = event } }

    func announcing(to events: EventSource?, by agent: EventAgent?) -> WritePlan {
        changed { ($0.events, $0.agent) = (events, agent) }
    }

    func replicating(from origin: [UInt8]?, as replica: IncomingReplica? = nil) -> WritePlan {
        changed { ($0.replicaOrigin, $0.replica) = (origin, replica) }
    }
}

extension ContainerFacts {
    /// The bucket's settings for a key, without admission or events. `nil` if its storage policy is not known here yet.
    func plan(for name: [UInt8], in cluster: Cluster) -> WritePlan? {
        target(name, in: cluster).map { WritePlan($0, in: self) }
    }

    /// For an object that the store itself writes or removes.
    func ownPlan(for name: [UInt8], in cluster: Cluster, isLifecycle: Bool = false) -> WritePlan? {
        plan(for: name, in: cluster)?.admitted(by: self)
            .announcing(to: events(by: .own(isLifecycle: isLifecycle)), by: isLifecycle ? .lifecycle : .store)
    }
}
