import Access
import NIOCore
import Ring
import S3Protocol
import StorageWire

/// A bucket or an account, for one exchange with the linked site. Bound to its event loop.
final class SiteBucket: SiteItem {
    /// What a site tells about its own copy of a bucket.
    struct Copy: Codable {
        /// See `ReplicaOrigin.id`.
        let peer: String
        /// The name of its storage policy.
        let policy: String
        let hasS3Name: Bool
        /// Whether all proxies queue its changes.
        let isReady: Bool
    }

    let name: String
    let table: TableTarget
    /// Empty for an account.
    let id: [UInt8]
    /// The other site's copy, once that is known.
    var other: Copy?
    private let loop: ProxyLoop
    private let users: UserDirectory
    private var found: TableState?

    let remembersDeletion = false

    /// `bucket ACCOUNT CONTAINER ID`, or `bucket ACCOUNT`
    static func name(_ account: [UInt8], _ container: [UInt8], id: [UInt8]) -> String {
        let words = [account, container, id].filter { !$0.isEmpty }
        return "bucket " + words.map { String(decoding: ByteText.hex($0), as: UTF8.self) }.joined(separator: " ")
    }

    init?(name: String, _ loop: ProxyLoop, _ users: UserDirectory) {
        let words = name.utf8.split(separator: 32).dropFirst().compactMap { ByteText.bytes(hex: $0) }
        guard words.count == 1 || words.count == 3, words[0] != LeftSegments.account,
            words.allSatisfy({ $0.count <= 1024 && $0.isUTF8 && !$0.contains(0) && !$0.contains(UInt8(ascii: "/")) })
        else { return nil }
        let (container, id) = words.count == 3 ? (words[1], words[2]) : ([], [])
        guard name == Self.name(words[0], container, id: id) else { return nil }
        self.name = name
        self.id = id
        self.loop = loop
        self.users = users
        table = BucketName(account: words[0], container: container).table(in: loop.cluster)
    }

    private var seconds: UInt64 { loop.timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond }
    private var isAccount: Bool { id.isEmpty }

    /// As it was read last, if it is this bucket.
    var head: TableHead? {
        guard let found, found.isLive, let head = found.head, !head.isRetired, head.siteID ?? [] == id else {
            return nil
        }
        return head
    }

    private var headOrBlank: TableHead {
        head ?? TableHead(account: table.account, container: table.container, policy: 0, created: .never, put: .never)
    }

    var now: UInt64 { loop.timestamps.wallTicks() }

    func title(_ record: SiteRecord) -> String {
        isAccount ? "account \(String(decoding: table.account, as: UTF8.self))" : "bucket \(table.path)"
    }

    func resolve(_ field: String, _ later: [UInt8]?, _ earlier: [UInt8]?) -> [UInt8]? {
        SiteSettings.stricter(of: table.container, field, later, earlier)
    }

    func read(_ record: SiteRecord, names: [[UInt8]]) async throws -> SiteState {
        let state = try await loop.replicas.read(table)
        // Its settings are held back, and would count as removed.
        guard !state.isLive || state.head?.isBeingRecovered != true else { throw RecoveryMark.refusal }
        found = state
        return SiteSettings.state(of: state.head, isPresent: head != nil, users, now: seconds)
    }

    func fit(_ fields: SiteFields) async throws -> SiteFit {
        if head == nil {
            let account = try await loop.replicas.read(TableTarget(cluster: loop.cluster, account: table.account))
            guard !account.isRefusedAccount(at: loop.timestamps.next()) else {
                return (nil, "its account has been deleted at this site")
            }
            guard found?.isLive != true else {
                return (nil, "this site has another bucket of that name. Delete one of them")
            }
            guard isAccount || other != nil else { return (nil, nil) }
            if other?.hasS3Name == true, let owner = try await ownerOfName(), owner != table.account,
                try await loop.replicas.read(
                    TableTarget(cluster: loop.cluster, account: owner, container: table.container)
                ).isLive
            {
                return (
                    nil,
                    "\(String(decoding: owner, as: UTF8.self)) has a bucket of that name at this site. Delete one of them"
                )
            }
        }
        return SiteSettings.fit(fields, into: headOrBlank, users, now: seconds)
    }

    func write(_ write: SiteWrite, over state: SiteState) async throws {
        let items = try SiteSettings.items(of: write, over: state, in: headOrBlank, users, now: seconds)
        guard let head else { return try await create(with: items) }
        try await loop.replicas.update(table, metadata: items, at: head.timeOfSiteWrite(attempt: write.attempt))
    }

    /// The bucket has all its settings from the first moment.
    private func create(with settings: [ObjectHead.Header]) async throws {
        let account = TableTarget(cluster: loop.cluster, account: table.account)
        if try await !loop.replicas.read(account).isLive {
            try await loop.replicas.update(account, creates: true, metadata: isAccount ? settings : [])
        }
        guard !isAccount, let other else { return }
        if other.hasS3Name { try await BucketRecovery.claimName(table.container, for: table.account, loop) }
        // The first copy is filled by the other site's scan. A later one needs a comparison there.
        let own: [([UInt8], String)] = [
            (S3Item.siteID, String(decoding: id, as: UTF8.self)), (S3Item.siteLink, "1"), (S3Item.sitePeer, other.peer),
            (S3Item.versioning, "True"), (S3Item.siteCopy, "\(loop.timestamps.next().rawValue)"),
        ]
        let items = settings.filter { $0.name != S3Item.siteCopy } + own.map { .init(name: $0, value: Array($1.utf8)) }
        let state = try await loop.replicas.read(table)
        guard !state.isLive else { return }
        // Proxies may still know a deleted namesake, and where that had its objects.
        if state.head != nil { await loop.waitForCaches() }
        let policy = loop.cluster.policy(namedOrDefault: other.policy)
        try await ContainerChanges(loop, table).put(policy: policy, metadata: items, state: state)
    }

    private func ownerOfName() async throws -> [UInt8]? {
        try await BucketRecovery.place(ofName: table.container, loop).owner
    }

    // MARK: Objects

    /// For the other site; `nil` for an account, or if this site lacks the bucket.
    func describeCopy() async throws -> Copy? {
        guard !isAccount, let head else { return nil }
        return Copy(
            peer: ReplicaOrigin.id(of: table.hash), policy: loop.cluster.policyName(head.bodyPolicy),
            hasS3Name: try await ownerOfName() == table.account, isReady: isReady(head))
    }

    /// A scan that began earlier would miss the writes of proxies that have not heard of the link.
    private func isReady(_ head: TableHead) -> Bool {
        guard let link = head.metadata.first(where: { $0.name == S3Item.siteLink && !$0.value.isEmpty }) else {
            return false
        }
        let age = abs(Int64(clamping: loop.timestamps.wallTicks()) - Int64(clamping: link.timestamp.ticks))
        return link.timestamp <= head.created || !loop.cluster.hasOtherProxies
            || age * 10_000 > ContainerFactsCache.lifetime.nanoseconds * 3 / 2
    }

    /// Notes that the other site has the settings that were read last.
    func noteSettingsSent() async throws {
        guard !isAccount, let head else { return }
        let digest = SiteSettings.digest(of: head)
        guard head.storedItem(S3Item.siteSent) != digest else { return }
        try await loop.replicas.update(table, metadata: [.init(name: S3Item.siteSent, value: digest)])
    }

    /// Lets the bucket's changes be sent, if both copies are ready. Returns whether they are.
    func connect() async throws -> Bool {
        guard let head, let other, other.isReady, isReady(head) else { return false }
        let peer = Array(other.peer.utf8)
        guard head.storedItem(S3Item.sitePeer) != peer else { return true }
        try await loop.replicas.update(table, metadata: [.init(name: S3Item.sitePeer, value: peer)])
        return true
    }
}
