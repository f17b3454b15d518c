import Access
import StorageWire

@testable import Proxy

/// One of two linked sites in memory: two nodes with their users files, one bucket, and the link's ledger.
///
/// Clients use the first node. The link runs on either, with the product's own steps.
final class SimulatedSite: SiteRows {
    struct Crash: Error {}

    /// What a backup has.
    struct Contents {
        var nodes: [UserFile]
        var head: TableHead
        var rows: [String: (row: SiteRow, version: Int)] = [:]
    }

    var contents: Contents
    /// In ticks. It can be set back.
    var clock: UInt64
    /// Called before and after each write. It may throw, or let a client act.
    var interrupt: () throws -> Void = {}
    private let directory: UserDirectory
    private var writes = 0

    static let account = Array("photos".utf8)
    static let bucketName = "bucket"

    init(_ name: String, clock: UInt64) throws {
        let key = ClusterKey(secret: Array(name.utf8))
        self.clock = clock
        directory = try UserDirectory(
            store: UserStore(path: "/nonexistent-ringfort/users", clusterKey: key), clusterKey: key, now: 0)
        var file = UserFile(clusterKey: key)
        try file.setSiteHorizon(0, now: clock)
        contents = Contents(
            nodes: [file, file],
            head: TableHead(
                account: Self.account, container: Array("albums".utf8), policy: 0, created: .never, put: .never))
    }

    var users: UserFile {
        get { contents.nodes[0] }
        set { contents.nodes[0] = newValue }
    }

    func now() -> UInt64 {
        clock += 7
        return clock
    }

    func gossip(to node: Int) throws {
        let page = contents.nodes[1 - node].page(differingFrom: contents.nodes[node].digests, after: [], limit: 1 << 20)
        try contents.nodes[node].merge(page.lines)
    }

    func setting(_ name: String) -> String? {
        contents.head.storedItem(Array(name.utf8)).map { String(decoding: $0, as: UTF8.self) }
    }

    /// As a client does: see `Replicas.update`.
    func set(_ name: String, to value: String) {
        let known = contents.head.siteFloor.ticks
        contents.head.merge(
            TableHead.Item(
                name: Array(name.utf8), value: Array(value.utf8), timestamp: Timestamp(ticks: max(now(), known + 1))))
    }

    var settings: SiteFields? { Bucket(site: self).read(SiteRecord(), names: []).fields }

    // MARK: The link

    func load(_ name: String) -> (row: SiteRow, version: Int)? { contents.rows[name] }

    func store(_ row: SiteRow, as name: String, replacing version: Int?) throws -> Bool {
        try interrupt()
        guard contents.rows[name]?.version == version else { return false }
        writes += 1
        contents.rows[name] = (row, writes)
        try interrupt()
        return true
    }

    func index(on node: Int) -> SiteIndex {
        var index = SiteIndex()
        index.update(to: contents.nodes[node])
        return index
    }

    @discardableResult
    func step(_ name: String, on node: Int = 0, merging record: SiteRecord? = nil) async throws -> SiteOutcome {
        guard let entry = SharedEntry(name: name) else { return try await advance(Bucket(site: self), merging: record) }
        let user = SiteUser(
            entry: entry, users: { [self] in contents.nodes[node] },
            edit: { [self] change in
                try interrupt()
                try change(&contents.nodes[node])
                try interrupt()
            }, isDeleted: { [self] in contents.rows[$0.name]?.row.record.isDeleted ?? false }, now: now())
        return try await advance(user, merging: record)
    }

    /// The names that differ, in the order in which the worker takes them.
    func differences(from other: SimulatedSite, on node: Int = 0, _ otherNode: Int = 0) -> [String] {
        let theirs = Dictionary(uniqueKeysWithValues: other.index(on: otherNode).buckets.enumerated().map { ($0, $1) })
        return index(on: node).differences(from: theirs).sorted { $0.phase < $1.phase }.map(\.entry.name)
    }

    /// Exchanges everything without faults, and returns the conflicts that are left.
    @discardableResult
    func settle(with other: SimulatedSite) async throws -> [String] {
        var problems: [String] = []
        for _ in 0..<4 {
            for site in [self, other] { for node in 0..<2 { try site.gossip(to: node) } }
            problems = []
            for name in differences(from: other) + [Self.bucketName] {
                let theirs = try await other.step(name, merging: step(name).record)
                problems += try await [theirs.problem, step(name, merging: theirs.record).problem].compactMap { $0 }
            }
        }
        return problems
    }

    private final class Bucket: SiteItem {
        let site: SimulatedSite
        /// As it was read last.
        private var head: TableHead
        let name = SimulatedSite.bucketName
        let remembersDeletion = false
        var now: UInt64 { site.clock }

        init(site: SimulatedSite) { (self.site, head) = (site, site.contents.head) }

        func title(_ record: SiteRecord) -> String { name }

        func resolve(_ field: String, _ later: [UInt8]?, _ earlier: [UInt8]?) -> [UInt8]? {
            SiteSettings.stricter(of: site.contents.head.container, field, later, earlier)
        }

        func read(_ record: SiteRecord, names: [[UInt8]]) -> SiteState {
            head = site.contents.head
            return SiteSettings.state(of: head, isPresent: true, site.directory, now: 0)
        }

        func fit(_ fields: SiteFields) -> SiteFit {
            SiteSettings.fit(fields, into: site.contents.head, site.directory, now: 0)
        }

        func write(_ write: SiteWrite, over state: SiteState) throws {
            let items = try SiteSettings.items(of: write, over: state, in: site.contents.head, site.directory, now: 0)
            let time = head.timeOfSiteWrite(attempt: write.attempt)
            try site.interrupt()
            // A replica refuses a write that is not above the items that it changes.
            let present = site.contents.head.metadata
            guard !present.contains(where: { old in old.timestamp >= time && items.contains { $0.name == old.name } })
            else { return }
            for item in items {
                site.contents.head.merge(TableHead.Item(name: item.name, value: item.value, timestamp: time))
            }
            try site.interrupt()
        }
    }
}
