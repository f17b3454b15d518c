import NIOCore
import Ring
import S3Protocol
import StorageWire

/// A bucket, one of its remote destinations, and the rules between them at one moment. Bound to its event loop.
struct ReplicationLink {
    let loop: ProxyLoop
    let facts: ContainerFacts
    let destination: RemoteDestination
    let rules: ReplicationRules
    private let start: Timestamp
    /// The id of the destination, if it is a peer.
    let peer: String?
    /// Changes with the rules and the peer.
    let digest: String
    /// Whether the linked site has yet to get settings of the bucket, which may restrict what is sent after them.
    let awaitsSettings: Bool

    /// A backlog is counted up to this many entries.
    static let maxCounted = 100_000
    private static let countedPage = 1000
    private static let unknownPolicy = ReplicationFailure(.unavailable, "the bucket's storage policy is not known yet")

    /// `nil` unless an enabled rule of the bucket names the destination, or the linked site has the bucket.
    init?(_ loop: ProxyLoop, _ facts: ContainerFacts, _ destination: RemoteDestination) {
        guard let rules = facts.replication, rules.isEnabled(destination) else { return nil }
        guard !destination.isLinkedSite || facts.peers[destination] != nil else { return nil }
        self.init(loop, facts, destination, rules: rules)
    }

    init(_ loop: ProxyLoop, _ facts: ContainerFacts, _ destination: RemoteDestination, rules: ReplicationRules) {
        self.loop = loop
        self.facts = facts
        self.destination = destination
        self.rules = rules
        start = ReplicationStarts(of: facts.head)[destination] ?? .never
        peer = facts.peers[destination]
        awaitsSettings =
            destination.isLinkedSite && facts.head.storedItem(S3Item.siteSent) != SiteSettings.digest(of: facts.head)
        digest = Receipt.digest((facts.head.item(S3Item.replication) ?? []) + (peer.map { Array($0.utf8) } ?? []))
    }

    /// One link for each destination that has an enabled rule.
    static func all(_ loop: ProxyLoop, _ facts: ContainerFacts) -> [ReplicationLink] {
        (facts.replication?.remoteDestinations ?? []).compactMap { ReplicationLink(loop, facts, $0) }
    }

    /// Reads a bucket's links; `nil` if there is no such bucket.
    static func read(_ loop: ProxyLoop, _ account: [UInt8], _ bucket: [UInt8]) async throws(ReplicationFailure)
        -> [ReplicationLink]?
    {
        let table = TableTarget(cluster: loop.cluster, account: account, container: bucket)
        let state: TableState
        do { state = try await loop.replicas.read(table) } catch { throw ReplicationFailure(error) }
        guard state.isLive, let head = state.head else { return nil }
        return all(loop, ContainerFacts(of: table.hash, head: head))
    }

    /// Whether a version has yet to reach a remote, or its receipt cannot be read. Lifecycle rules must not delete it then.
    ///
    /// Disabled rules count, because they catch up when they are enabled again.
    static func isAwaited(
        _ loop: ProxyLoop, _ facts: ContainerFacts, _ key: [UInt8], _ id: VersionID, _ object: ObjectHead
    ) async -> Bool {
        guard let rules = facts.replication else { return false }
        let version = KeyHistory.Version(id: id, isMarker: object.isDeleteMarker)
        var isAwaited = false
        for link in rules.remoteDestinations.map({ ReplicationLink(loop, facts, $0, rules: rules) }) {
            let isPaused = link.isPaused(version, of: key, object)
            if isPaused || link.scope(of: key)?.includes(version) == true {
                guard let state = try? await link.state(of: key, id) else { return true }
                if state == .sending || (isPaused && state == .skipped) { isAwaited = true }
            }
            await loop.takeTurn()
        }
        return isAwaited
    }

    /// Whether a disabled rule would send the version.
    private func isPaused(_ version: KeyHistory.Version, of key: [UInt8], _ object: ObjectHead) -> Bool {
        let paused = rules.pausedRules(for: key, to: destination)
        return ReplicaHeaders.rule(for: object, among: paused) != nil && scope(under: paused)?.includes(version) == true
    }

    var table: TableTarget {
        TableTarget(cluster: loop.cluster, account: facts.head.account, container: facts.head.container)
    }

    /// When the rules were stored.
    var rulesTime: Timestamp? { facts.head.metadata.first { $0.name == S3Item.replication }?.timestamp }

    var now: Timestamp { Timestamp(ticks: loop.timestamps.wallTicks()) }

    /// What policies forbid the rules' author to read.
    var denials: RuleDenials {
        guard !destination.isLinkedSite else { return RuleDenials(unboundIn: facts.head, now: now) }
        return RuleDenials(.replication, of: facts.head, policy: facts.policy, loop)
    }

    /// Why a change to the remote's copies of a key must wait. Tags are ignored, so that a copy still gets the tags that
    /// restrict access to it.
    func refusal(toChange key: [UInt8], _ version: VersionID? = nil) -> ReplicationFailure? {
        denials.denial(toRead: key, version: version, tags: nil).map { ReplicationFailure($0, hasCopy: true) }
    }

    func origin(of version: VersionID) -> String { ReplicaOrigin.text(bucket: facts.hash, version: version) }

    /// The rules for a key, the highest priority first.
    func matchingRules(_ key: [UInt8]) -> [ReplicationRules.Rule] {
        rules.remoteRules(for: key).filter { $0.remoteDestination == destination }
    }

    /// `nil` if no rule covers the key.
    func scope(of key: [UInt8]) -> KeyHistory.Scope? { scope(under: matchingRules(key)) }

    private func scope(under rules: [ReplicationRules.Rule]) -> KeyHistory.Scope? {
        guard let first = rules.first else { return nil }
        return KeyHistory.Scope(
            since: rules.contains(where: \.copiesExisting) ? .never : start, includesMarkers: first.copiesMarks,
            rules: digest)
    }

    // MARK: The bucket's objects

    /// Replication may use reserved space, because in a full store lifecycle rules wait for it before they delete.
    func plan(_ name: [UInt8]) throws(ReplicationFailure) -> WritePlan {
        guard let plan = facts.plan(for: name, in: loop.cluster) else { throw Self.unknownPolicy }
        return plan.with(reserveAccess: .limited)
    }

    func target(_ name: [UInt8]) throws(ReplicationFailure) -> ObjectTarget { try plan(name).key }

    func find(_ name: [UInt8]) async throws(ReplicationFailure) -> ObjectRecord? {
        let target = try target(name)
        do { return try await loop.records.find(target) } catch { throw ReplicationFailure(error) }
    }

    func remove(_ name: [UInt8]) async throws(ReplicationFailure) {
        let target = try target(name)
        do { try await loop.records.delete(target) } catch { throw ReplicationFailure(error) }
    }

    func page(_ query: ListTable) async throws(ReplicationFailure) -> TablePage {
        do { return try await loop.listings.page(table, query) } catch { throw ReplicationFailure(error) }
    }

    func fewRows(_ query: ListTable) async throws(ReplicationFailure) -> [TableRow] {
        do { return try await loop.listings.fewRows(table, query, hasBase: facts.base != nil) } catch {
            throw ReplicationFailure(error)
        }
    }

    /// Stores the destination's peer id in the bucket's metadata, or removes it.
    func record(peer id: String?) async throws(ReplicationFailure) {
        // The sites tell each other their ids, and nothing goes to a server that poses as the other.
        guard !destination.isLinkedSite else { throw .invalidResponse }
        var peers = facts.peers
        peers[destination] = id
        let item = peers.item(for: rules)
        do { try await loop.replicas.update(table, metadata: [item]) } catch { throw ReplicationFailure(error) }
    }

    // MARK: Receipts

    /// Stores a receipt, or deletes it if it is `nil`.
    func store(_ receipt: Receipt?, of key: [UInt8], _ id: VersionID) async throws(ReplicationFailure) {
        let name = Receipt.name(key, id, in: destination)
        guard var receipt else { return try await remove(name) }
        // As if the rules had changed, so that every scan and repair tries the version again.
        if receipt.isDenied { receipt.rules = "" }
        let target = try target(name)
        do {
            try await loop.records.putEmpty(at: target, ObjectMetadata(contentType: receipt.stored))
        } catch {
            throw ReplicationFailure(error)
        }
    }

    /// The state of a version's receipt; `sending` also if it has none yet.
    func state(of key: [UInt8], _ id: VersionID) async throws(ReplicationFailure) -> Receipt.State {
        guard let found = try await find(Receipt.name(key, id, in: destination)) else { return .sending }
        return Receipt(stored: found.head.contentType).state
    }

    // MARK: Keys

    func history(of key: [UInt8], listed: KeyRows? = nil) async throws(ReplicationFailure) -> KeyHistory {
        let (rows, nullID) = try await rows(of: key, listed: listed)
        let history = KeyHistory(rows, nullID: nullID, now: now)
        guard rows.name == nil, history.versions.last?.isImpliedMarker == true else { return history }
        // Only the key's tombstone shows since when it has had no row. If the key exists, its row is on the way.
        let target = try target(key)
        let found: RecordLookup
        do { found = try await loop.records.lookUp(target) } catch { throw ReplicationFailure(error) }
        return KeyHistory(rows, removed: found.record == nil ? found.lastChange : now, now: now)
    }

    /// A key's rows, and the id of the `null` version that is stored under it.
    ///
    /// - Parameter listed: the rows, if a `RowPrefetch` has read them.
    func rows(of key: [UInt8], listed: KeyRows?) async throws(ReplicationFailure) -> (rows: KeyRows, nullID: VersionID?)
    {
        let rows =
            if let listed { listed } else { try await KeyCursor(self, key: key).next().first ?? KeyRows(key: key) }
        guard rows.versions.count <= KeyCursor.maxVersions else {
            throw ReplicationFailure(.refused, "the key has more than \(KeyCursor.maxVersions) versions")
        }
        guard rows.name != nil, rows.currentID == nil, let found = try await find(key), found.head.currentVersion == nil
        else { return (rows, nil) }
        return (rows, found.head.nullID(found.reply))
    }

    /// Whether the listing has no version of a key. Returns `false` if it cannot be read.
    ///
    /// - Parameter last: a version that was listed. While no replica has its tombstone, its row is still there.
    func lacksVersions(of key: [UInt8], last: VersionID?) async -> Bool {
        if let last, let place = try? target(VersionName.encode(key, last)),
            (try? await loop.records.newestHead(place)) != nil
        {
            return false
        }
        let query = ListTable(table: table.address(0), limit: 1, prefix: VersionName.prefix(of: key))
        return (try? await fewRows(query))?.isEmpty == true
    }

    // MARK: The backlog

    /// The size of a backlog, and the time of its oldest entry.
    struct BacklogSize {
        var count = 0
        var oldest: Timestamp?
        /// All entries that were read, also those that do not count. Reading stops at `maxCounted`.
        var seen = 0
    }

    private var backlog: Backlog { Backlog(loop, of: destination) }

    func queue(_ key: [UInt8], isRepair: Bool = false) async throws(ReplicationFailure) {
        let target = try target(key)
        do { try await backlog.add(target, isRepair: isRepair) } catch { throw ReplicationFailure(error) }
    }

    /// Queues as many of the first keys as one write can hold, and returns their number.
    func queue(firstOf keys: ArraySlice<[UInt8]>) async throws(ReplicationFailure) -> Int {
        guard let first = keys.first else { return 0 }
        let target = try target(first)
        var group = BacklogGroup()
        guard BacklogGroup.isUsed(beside: target), group.append(first) else {
            try await queue(first)
            return 1
        }
        for key in keys.dropFirst() {
            guard group.append(key) else { break }
        }
        do { try await backlog.add(group, beside: target) } catch { throw ReplicationFailure(error) }
        return group.keys.count
    }

    func dissolve(_ group: OpenGroups.Dissolution) async throws(ReplicationFailure) {
        let target = try target(group.name)
        do { try await backlog.dissolve(target, keeping: group.unsent) } catch { throw ReplicationFailure(error) }
    }

    func backlogPage(after marker: [UInt8], limit: Int) async throws(ReplicationFailure) -> TablePage {
        let prefix = BacklogEntry.prefix(of: destination)
        return try await page(ListTable(table: table.address(0), limit: limit, marker: marker, prefix: prefix))
    }

    func countBacklog(where counts: (BacklogEntry) -> Bool = { _ in true }) async throws(ReplicationFailure)
        -> BacklogSize
    {
        var size = BacklogSize()
        var marker: [UInt8] = []
        while true {
            let page = try await backlogPage(after: marker, limit: Self.countedPage)
            let all = page.rows.flatMap { BacklogEntry.all(in: $0, of: destination) }
            let entries = all.filter(counts)
            size.count = min(size.count + entries.count, Self.maxCounted)
            size.oldest = size.oldest ?? entries.first?.time
            size.seen += max(all.count, page.rows.count)
            guard let next = page.next, size.seen < Self.maxCounted else { return size }
            marker = next
            await loop.takeTurn()
        }
    }
}

extension ProxyLoop {
    /// Lets the loop serve its connections between two steps of replication; see `BackgroundTurns`.
    func takeTurn() async { await executor.wait(until: turns.take) }
}
