package import Access
import Daemon
package import NIOCore
package import Ring
package import StorageWire
package import S3Protocol
import Synchronization
import Throttling

/// What requests for objects have to know of their container.
package final class ContainerFacts: Sendable {
    package let hash: PathHash
    package let head: TableHead
    package let readACL: ContainerACL?
    package let writeACL: ContainerACL?
    /// `nil` when the container allows no origin.
    package let cors: CORS?
    /// `nil` when there are none, as mostly.
    let quotas: Quotas?
    /// What the owner has set; `nil` for no limit.
    let trafficLimit: TrafficLimit?
    package let versioning: Versioning
    /// Whether ETags of objects are in quotes, where the container or its account says so.
    package let quotesETags: Bool?
    /// What the S3 API asks before it lets anybody do anything.
    package let policy: BucketPolicy?
    let publicAccess: PublicAccessBlock?
    package let dialect: BucketDialect
    /// See `TableHead.bodyPolicy`.
    let bodyPolicy: UInt8
    package let lock: LockConfiguration?
    package var lifecycle: LifecycleRules? { lifecycleItem?.value }
    package var corsRules: CORSRules? { corsItem?.value }
    package var website: WebsiteConfiguration? { websiteItem?.value }
    /// How new objects are encrypted if nobody says so.
    package let encryption: Encryption?
    /// Where requests are written down, if anywhere.
    package let logging: LoggingConfiguration?
    /// Whether the audit log records the reads and writes of objects.
    package let auditsObjects: Bool
    /// Who hears of what happens to objects; `nil`: nobody.
    var notifications: NotificationRules? { notificationsItem?.value }
    /// To which other buckets new objects are copied.
    var replication: ReplicationRules? { replicationItem?.value }
    let peers: ReplicationPeers
    /// True at one of two buckets that are each other's peer.
    let isSecondSite: Bool
    /// Whether versions may be there, if none are kept any more.
    package let hasVersions: Bool
    /// Whether others than the owner pay for what they ask.
    let isRequesterPays: Bool
    /// See `TransferMark`.
    let isInTransfer: Bool
    /// See `RecoveryMark`.
    package let isBeingRecovered: Bool
    /// `nil` unless the bucket has a base, or has had a snapshot.
    package let history: BucketHistory?
    package var snapshots: SnapshotCatalog { history?.catalog ?? SnapshotCatalog() }
    package var base: BucketBase? { history?.base }
    /// The snapshot that `BUCKET--at-NAME` shows. All else, also the name in `head`, is the live bucket's.
    package var view: Snapshot? { history?.view }
    package let isSnapshot: Bool
    private let account: TableHead?
    /// By snapshot number.
    private let views = Mutex<[UInt64: ContainerFacts]>([:])
    /// The same by what follows `--at-`, where no container has that name.
    private let addressedViews = Mutex<[String: ContainerFacts]>([:])
    private let lifecycleItem: ParsedOnce<LifecycleRules>?
    private let corsItem: ParsedOnce<CORSRules>?
    private let websiteItem: ParsedOnce<WebsiteConfiguration>?
    private let notificationsItem: ParsedOnce<NotificationRules>?
    private let replicationItem: ParsedOnce<ReplicationRules>?
    /// The end of the lease, in nanoseconds of uptime.
    fileprivate let leaseEnd = Atomic<UInt64>(0)
    fileprivate let isOutdated = Atomic(false)

    convenience package init(of hash: PathHash, head: TableHead) {
        self.init(of: hash, head: head, account: nil, quotas: nil, encryption: head.encryption)
    }

    /// - Parameter encryption: the default, which may be inherited; see `SegmentEncryption`.
    init(
        of hash: PathHash, head: TableHead, account: TableHead?, quotas: Quotas?, encryption: Encryption?,
        view: Snapshot? = nil
    ) {
        self.account = account
        isSnapshot = view != nil
        history = BucketHistory(of: head, view: view)
        let flag =
            head.value(of: "X-Container-Rfc-Compliant-Etags") ?? account?.value(of: "X-Account-Rfc-Compliant-Etags")
        quotesETags = flag?.isTrueValue
        self.hash = hash
        isBeingRecovered = head.isBeingRecovered
        self.quotas = isBeingRecovered ? nil : quotas
        self.head = head
        let limit = TrafficLimit(
            requests: head.value(of: TrafficLimit.requestsHeader)?.decimal.map { Int(clamping: $0) },
            bytes: head.value(of: TrafficLimit.bytesHeader)?.decimal.map { Int(clamping: $0) })
        trafficLimit = limit.isEmpty ? nil : limit
        versioning = Versioning(head)
        policy = head.bucketPolicy
        publicAccess = head.publicAccess
        dialect = head.dialect
        bodyPolicy = head.bodyPolicy
        lock = head.lock
        lifecycleItem = ParsedOnce(S3Item.lifecycle, of: head) { $0.lifecycle }
        corsItem = ParsedOnce(S3Item.cors, of: head) { $0.corsRules }
        websiteItem = ParsedOnce(S3Item.website, of: head) { $0.website }
        self.encryption = encryption
        logging = head.logging
        auditsObjects = head.value(of: "X-Container-Meta-Audit-Objects")?.isTrueValue ?? false
        notificationsItem = ParsedOnce(S3Item.notifications, of: head) { $0.notifications }
        replicationItem =
            ParsedOnce(S3Item.siteLink, of: head) { $0.appliedReplication }
            ?? ParsedOnce(S3Item.replication, of: head) { $0.replication }
        peers = ReplicationPeers(of: head)
        isSecondSite = peers.precede(hash)
        hasVersions = head.value(of: "X-Versions-Enabled") != nil
        isRequesterPays = head.item(S3Item.payer) != nil
        isInTransfer = TransferMark(of: head) != nil
        let readACL = head.value(of: "X-Container-Read").map { ContainerACL(stored: $0, for: .read) }
        self.readACL = publicAccess?.ignoresACLs ?? false ? readACL?.withoutReferrers : readACL
        writeACL = head.value(of: "X-Container-Write").map { ContainerACL(stored: $0, for: .write) }
        cors =
            head.value(of: "X-Container-Meta-Access-Control-Allow-Origin") == nil
            ? nil : CORS(containerMetadata: head.items)
    }
}

extension ContainerFacts {
    /// For a user's own policies, which still bind the `SegmentCopies` of objects whose container is gone.
    convenience init(missing object: ObjectName, _ loop: ProxyLoop) {
        let head = TableHead(
            account: object.account, container: object.container, policy: 0, created: .never, put: .never)
        self.init(of: loop.hash(account: object.account, container: object.container), head: head)
    }

    /// The same bucket at one of its snapshots, visible or not.
    package func viewing(_ snapshot: Snapshot) -> ContainerFacts {
        if let known = views.withLock({ $0[snapshot.number] }) { return known }
        let facts = ContainerFacts(
            of: hash, head: head, account: account, quotas: nil, encryption: encryption, view: snapshot)
        views.withLock { views in
            facts.leaseEnd.store(leaseEnd.load(ordering: .sequentiallyConsistent), ordering: .sequentiallyConsistent)
            views.updateValue(facts, forKey: snapshot.number)?.endLease()
        }
        return facts
    }

    /// See `SnapshotCatalog.snapshot(addressedAs:)`.
    func view(addressedAs name: String) -> ContainerFacts? {
        guard let view = snapshots.snapshot(addressedAs: name).map(viewing) else { return nil }
        addressedViews.withLock { $0[name] = view }
        return view
    }

    func knownView(addressedAs name: String) -> ContainerFacts? { addressedViews.withLock { $0[name] } }

    /// Whether they are still cached. Until then, no deletion of the container can have found it empty.
    func isLeased(at now: NIODeadline) -> Bool {
        now.uptimeNanoseconds < leaseEnd.load(ordering: .sequentiallyConsistent)
    }

    /// The head of a sharded container whose lease shows that it exists, so that a listing need not read it.
    func leasedShardedHead(on loop: ReplicaLoop) -> TableHead? {
        // With eventual consistency, a deletion does not wait for leases.
        guard head.isSharded, head.put > head.deleted, !loop.cluster.isEventual(head.policy) else { return nil }
        return isLeased(at: loop.eventLoop.now) ? head : nil
    }

    /// Has the cache forget them, because a device has refused their epoch.
    func markOutdated() {
        isOutdated.store(true, ordering: .relaxed)
        endLease()
    }

    fileprivate func endLease() {
        leaseEnd.store(0, ordering: .sequentiallyConsistent)
        if history != nil { views.withLock { $0.values.forEach { $0.endLease() } } }
    }

    /// The places of an object in the container; `nil` when the container's storage policy is not known here yet.
    func target(_ object: [UInt8], in cluster: Cluster) -> ObjectTarget? {
        ObjectTarget(
            cluster: cluster, policy: head.policy, account: head.account, container: head.container,
            containerHash: hash, layoutVersion: head.sharding?.layoutVersion ?? 0, object: object
        )?.with(history: history).with(containerBodyPolicy: bodyPolicy)
    }
}

extension TableHead {
    /// The metadata that is there, as the rules of the API take it.
    package var items: [MetadataItem] {
        metadata.filter { !$0.value.isEmpty && $0.name != Self.syncPointName && !S3Item.isOne($0.name) }.map {
            MetadataItem(name: $0.name, value: $0.value)
        }
    }

    /// Whether it is the same container, and clients have set the same for it. What workers note there doesn't count.
    func hasSettings(of other: TableHead, ignoring ignored: [UInt8]? = nil) -> Bool {
        func settings(_ head: TableHead) -> Set<[[UInt8]]> {
            let given = head.metadata.filter {
                !$0.value.isEmpty && $0.name != Self.syncPointName && $0.name != S3Item.inventoryDays
                    && ![BucketClosure.item, SnapshotSpace.item, FillProgress.item, ignored].contains($0.name)
                    && !Self.historyItems.contains($0.name) && $0.name != SnapshotSchedule.item
                    && !ConversionItems.all.contains($0.name)
            }
            return Set(given.map { [$0.name, $0.value] })
        }
        return created == other.created && (metadata == other.metadata || settings(self) == settings(other))
    }
}

/// Containers, and accounts that are not deleted, which were looked up a moment ago. Writes through this proxy take them out at once; those through others are seen when
/// the entry is too old.
package final class ContainerFactsCache: Sendable {
    private struct State {
        var entries = ExpiringEntries<ContainerFacts>(capacity: ContainerFactsCache.maximumEntries)
        /// Accounts that are not deleted.
        var accounts = ExpiringEntries<TableHead?>(capacity: ContainerFactsCache.maximumEntries)
        var generation: UInt64 = 0
    }

    private let state = Mutex(State())
    /// What each event loop has used. An entry counts only during its lease, which ends when `state` drops it.
    private let recent = PerLoop { ExpiringEntries<ContainerFacts>(capacity: ContainerFactsCache.maxEntriesPerLoop) }

    /// The look-ups that are under way.
    let lookups = SharedLookups()

    /// How long another proxy's change may go unseen.
    package static let lifetime = TimeAmount.seconds(2)
    private static let maximumEntries = 10_000
    private static let maxEntriesPerLoop = 1_000

    package init() {}

    package func facts(of container: PathHash, now: NIODeadline) -> ContainerFacts? {
        if let facts = recent.withValue({ $0.value(for: container, at: now) }), facts.isLeased(at: now) { return facts }
        guard let facts = state.withLock({ $0.entries.value(for: container, at: now) }),
            !facts.isOutdated.load(ordering: .relaxed)
        else { return nil }
        recent.withValue { $0.insert(facts, for: container, at: now, until: now + Self.lifetime) }
        return facts
    }

    /// To be taken before a look-up and given to `insert` after it.
    package var generation: UInt64 { state.withLock { $0.generation } }

    /// Keeps what was found, unless something was written since `generation`.
    ///
    /// - Parameter now: when the look-up began.
    package func insert(_ facts: ContainerFacts, generation: UInt64, now: NIODeadline) {
        state.withLock { state in
            guard state.generation == generation else { return }
            let expires = now + Self.lifetime
            state.entries.insert(facts, for: facts.hash, at: now, until: expires) { $0.endLease() }
            guard facts.head.closure == nil else { return }
            facts.leaseEnd.store(expires.uptimeNanoseconds, ordering: .sequentiallyConsistent)
        }
    }

    /// The head of an account that is known not to be deleted: it has none before its first container. `nil`: nothing is known.
    package func head(ofAccount account: PathHash, now: NIODeadline) -> TableHead?? {
        state.withLock { $0.accounts.value(for: account, at: now) }
    }

    /// Keeps that an account is not deleted, unless something was written since `generation`.
    package func insert(account: PathHash, head: TableHead?, generation: UInt64, now: NIODeadline) {
        state.withLock { state in
            guard state.generation == generation else { return }
            state.accounts.insert(head, for: account, at: now, until: now + Self.lifetime)
        }
    }

    /// An account was changed or deleted: which of the containers are its own is not known here.
    package func removeAll() {
        state.withLock { state in
            state.generation += 1
            state.entries.removeAll { $0.endLease() }
            state.accounts.removeAll()
        }
    }

    package func remove(_ container: PathHash) {
        state.withLock { state in
            state.generation += 1
            state.entries.remove(container)?.endLease()
        }
    }
}
