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

    /// A backlog is counted up to this many entries.
    static let maxCounted = 100_000
    private static let countedPage = 1000
    private static let unknownPolicy = ReplicationFailure(.unavailable, "the bucket's storage policy is not known yet")

    /// `nil` unless an enabled rule of the bucket names the destination.
    init?(_ loop: ProxyLoop, _ facts: ContainerFacts, _ destination: RemoteDestination) {
        guard let rules = facts.replication, rules.isEnabled(destination) else { return nil }
        self.init(loop, facts, destination, rules: rules)
    }

    init(_ loop: ProxyLoop, _ facts: ContainerFacts, _ destination: RemoteDestination, rules: ReplicationRules) {
        self.loop = loop
        self.facts = facts
        self.destination = destination
        self.rules = rules
        start = ReplicationStarts(of: facts.head)[destination] ?? .never
        peer = facts.peers[destination]
        digest = Receipt.digest((facts.head.item(S3Item.replication) ?? []) + (peer.map { Array($0.utf8) } ?? []))
    }

    /// One link for each destination that has an enabled rule.
    static func all(_ loop: ProxyLoop, _ facts: ContainerFacts) -> [ReplicationLink] {
        (facts.replication?.remoteDestinations ?? []).compactMap { ReplicationLink(loop, facts, $0) }
    }

    /// Reads a bucket's links; `nil` if there is no such bucket.
    static func read(
        _ loop: ProxyLoop, _ account: [UInt8], _ bucket: [UInt8],
        then: @escaping ReplicationCallback<[ReplicationLink]?>
    ) {
        let table = TableTarget(cluster: loop.cluster, account: account, container: bucket)
        TableRead.run(loop, table) { outcome in
            switch outcome {
            case .unavailable(let failure): then(.failure(ReplicationFailure(failure)))
            case .state(let state):
                guard state.isLive, let head = state.head else { return then(.success(nil)) }
                then(.success(all(loop, ContainerFacts(of: table.hash, head: head))))
            }
        }
    }

    /// Whether a version has yet to reach a remote, or that cannot be told. Lifecycle rules must not delete it then.
    ///
    /// Disabled rules count, because they catch up when they are enabled again.
    static func isAwaited(
        _ loop: ProxyLoop, _ facts: ContainerFacts, _ key: [UInt8], _ id: VersionID, _ object: ObjectHead,
        then: @escaping (Bool) -> Void
    ) {
        let version = KeyHistory.Version(id: id, isMarker: object.contentType == DeletionMark.contentType)
        guard let rules = facts.replication else { return then(false) }
        let links = rules.remoteDestinations.map { ReplicationLink(loop, facts, $0, rules: rules) }
        var isAwaited = false
        loop.forEach(links[...]) { link, next in
            let isPaused = link.isPaused(version, of: key, object)
            guard isPaused || link.scope(of: key)?.includes(version) == true else { return next(.success(())) }
            link.state(of: key, id) { result in
                result.orFail(next) { state in
                    if state == .sending || (isPaused && state == .skipped) { isAwaited = true }
                    next(.success(()))
                }
            }
        } then: { result in
            if case .success = result { then(isAwaited) } else { then(true) }
        }
    }

    /// Whether a disabled rule would send the version.
    private func isPaused(_ version: KeyHistory.Version, of key: [UInt8], _ object: ObjectHead) -> Bool {
        let paused = rules.pausedRules(for: key, to: destination)
        return ReplicaHeaders.rule(for: object, among: paused) != nil && scope(under: paused)?.includes(version) == true
    }

    var table: TableTarget {
        TableTarget(cluster: loop.cluster, account: facts.head.account, container: facts.head.container)
    }

    var now: Timestamp { Timestamp(ticks: loop.timestamps.wallTicks()) }

    /// What policies forbid the rules' author to read.
    var denials: RuleDenials { RuleDenials(.replication, of: facts.head, policy: facts.policy, loop) }

    /// Why a change to what the remote has of a key must wait. Tags do not count, so that a copy follows those that
    /// close it.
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

    // MARK: Reading and writing

    /// Replication goes on while the store is full, because lifecycle rules wait for it before they delete.
    func target(_ name: [UInt8]) -> Result<ObjectTarget, ReplicationFailure> {
        guard var target = facts.target(name, in: loop.cluster) else { return .failure(Self.unknownPolicy) }
        target.reserveAccess = .limited
        return .success(target)
    }

    func list(_ query: ListTable, then: @escaping ReplicationCallback<TablePage>) {
        TablePage.read(loop, table, query) { then($0.mapError { ReplicationFailure($0) }) }
    }

    /// See `TablePage.readFew`.
    func listFew(_ query: ListTable, then: @escaping ReplicationCallback<[TableRow]>) {
        TablePage.readFew(loop, table, query) { then($0.mapError { ReplicationFailure($0) }) }
    }

    /// Yields `nil` if there is no such object.
    func find(_ name: [UInt8], then: @escaping ReplicationCallback<(reply: ObjectReply, head: ObjectHead)?>) {
        target(name).orFail(then) { place in
            ObjectRemoval.find(loop, place) { found in
                switch found {
                case .unavailable(let failure): then(.failure(ReplicationFailure(failure)))
                case .missing: then(.success(nil))
                case .found(let reply, let head): then(.success((reply, head)))
                }
            }
        }
    }

    func remove(_ name: [UInt8], then: @escaping ReplicationCallback<Void>) {
        target(name).orFail(then) { WaitingEvent.remove(loop, $0) { then(Result(storage: $0)) } }
    }

    func queue(_ key: [UInt8], isRepair: Bool = false, then: @escaping ReplicationCallback<Void>) {
        target(key).orFail(then) { object in
            BacklogEntry.add(loop, for: object, to: destination, isRepair: isRepair) { then(Result(storage: $0)) }
        }
    }

    /// Queues as many of the first keys as one write can hold, and yields their number.
    func queue(firstOf keys: ArraySlice<[UInt8]>, then: @escaping ReplicationCallback<Int>) {
        guard let first = keys.first else { return then(.success(0)) }
        target(first).orFail(then) { object in
            var group = BacklogGroup()
            guard BacklogGroup.isUsed(beside: object), group.append(first) else {
                return queue(first) { then($0.map { 1 }) }
            }
            for key in keys.dropFirst() {
                guard group.append(key) else { break }
            }
            let count = group.keys.count
            group.write(loop, beside: object, to: destination) { then(Result(storage: $0).map { count }) }
        }
    }

    func dissolve(_ group: OpenGroups.Dissolution, then: @escaping ReplicationCallback<Void>) {
        target(group.name).orFail(then) { place in
            BacklogGroup.dissolve(loop, place, keeping: group.unsent[...], in: destination) {
                then(Result(storage: $0))
            }
        }
    }

    /// Stores a receipt, or deletes it if it is `nil`.
    func store(_ receipt: Receipt?, of key: [UInt8], _ id: VersionID, then: @escaping ReplicationCallback<Void>) {
        let name = Receipt.name(key, id, in: destination)
        guard var receipt else { return remove(name, then: then) }
        // As if the rules had changed, so that every scan and repair tries the version again.
        if receipt.isDenied { receipt.rules = "" }
        target(name).orFail(then) { object in
            EmptyObject.write(loop, object.beside(name), ObjectMetadata(contentType: receipt.stored)) {
                then(Result(storage: $0))
            }
        }
    }

    /// The state of a version's receipt; `sending` also if it has none yet.
    func state(of key: [UInt8], _ id: VersionID, then: @escaping ReplicationCallback<Receipt.State>) {
        find(Receipt.name(key, id, in: destination)) { result in
            then(result.map { found in found.map { Receipt(stored: $0.head.contentType).state } ?? .sending })
        }
    }

    /// Stores what a check has found the destination to be.
    func record(peer id: String?, then: @escaping ReplicationCallback<Void>) {
        var peers = facts.peers
        peers[destination] = id
        TableChanges.update(
            loop, table, creates: false, policy: UpdateTable.anyPolicy, metadata: [peers.item(for: rules)]
        ) { outcome in
            guard case .unavailable(let failure) = outcome else { return then(.success(())) }
            then(.failure(ReplicationFailure(failure)))
        }
    }

    func history(of key: [UInt8], then: @escaping ReplicationCallback<KeyHistory>) {
        rows(of: key) { result in
            result.orFail(then) { rows, nullID in
                guard rows.name != nil else { return history(ofUnlisted: rows, then: then) }
                then(.success(KeyHistory(rows, nullID: nullID, now: now)))
            }
        }
    }

    /// A key's rows, and the id of the `null` version that is stored under it.
    func rows(of key: [UInt8], then: @escaping ReplicationCallback<(rows: KeyRows, nullID: VersionID?)>) {
        KeyCursor(self, key: key).next { result in
            result.orFail(then) { found in
                let rows = found.first ?? KeyRows(key: key)
                guard rows.versions.count <= KeyCursor.maxVersions else {
                    let reason = "the key has more than \(KeyCursor.maxVersions) versions"
                    return then(.failure(ReplicationFailure(.refused, reason)))
                }
                guard rows.name != nil, rows.currentID == nil else { return then(.success((rows, nil))) }
                find(key) { result in
                    let id = result.map { object in
                        object.flatMap {
                            $0.head.currentVersion == nil ? $0.head.nullID($0.reply) : nil
                        }
                    }
                    then(id.map { (rows, $0) })
                }
            }
        }
    }

    /// For a key without a row of its own. Only the key's tombstone tells since when it has had none.
    private func history(ofUnlisted rows: KeyRows, then: @escaping ReplicationCallback<KeyHistory>) {
        let history = KeyHistory(rows, now: now)
        guard history.versions.last?.isImpliedMarker == true else { return then(.success(history)) }
        target(rows.key).orFail(then) { place in
            ObjectRemoval.find(loop, place) { found in
                switch found {
                case .unavailable(let failure): then(.failure(ReplicationFailure(failure)))
                case .missing(let removed): then(.success(KeyHistory(rows, removed: removed, now: now)))
                // Its row is on the way.
                case .found: then(.success(KeyHistory(rows, removed: now, now: now)))
                }
            }
        }
    }

    /// The size of a backlog, and the time of its oldest entry.
    struct Backlog {
        var count = 0
        var oldest: Timestamp?
        /// All entries that were read, also those that do not count. Reading stops at `maxCounted`.
        var seen = 0
    }

    func countBacklog(
        after marker: [UInt8] = [], _ counted: Backlog = Backlog(),
        where counts: @escaping (BacklogEntry) -> Bool = { _ in true }, then: @escaping ReplicationCallback<Backlog>
    ) {
        let query = ListTable(
            table: table.address(0), limit: Self.countedPage, marker: marker,
            prefix: BacklogEntry.prefix(of: destination))
        list(query) { result in
            result.orFail(then) { page in
                let all = page.rows.flatMap { BacklogEntry.all(in: $0, of: destination) }
                let entries = all.filter(counts)
                let backlog = Backlog(
                    count: min(counted.count + entries.count, Self.maxCounted),
                    oldest: counted.oldest ?? entries.first?.time, seen: counted.seen + max(all.count, page.rows.count))
                guard let next = page.next, backlog.seen < Self.maxCounted else { return then(.success(backlog)) }
                loop.turns.take { countBacklog(after: next, backlog, where: counts, then: then) }
            }
        }
    }
}

extension ProxyLoop {
    /// Runs `body` for one item after another, until one fails. Connections have their turn in between.
    func forEach<Item>(
        _ items: ArraySlice<Item>, _ body: @escaping (Item, @escaping ReplicationCallback<Void>) -> Void,
        then: @escaping ReplicationCallback<Void>
    ) {
        guard let item = items.first else { return then(.success(())) }
        body(item) { [self] result in
            result.orFail(then) { turns.take { self.forEach(items.dropFirst(), body, then: then) } }
        }
    }
}
