import NIOCore
import Ring
import Storage
import StorageWire
import Testing

@testable import Proxy
@testable import Simulation

/// Bursts of small uploads to a bucket that is replicated to a second site.
struct SiteBacklogTests {
    private final class Sites {
        let world: World
        let home: BucketCluster
        let far: BucketCluster
        private let link: SimulatedSites

        init(seed: UInt64, shards: ShardLimits? = nil) throws {
            world = World(seed: seed)
            home = try BucketCluster(world, Timeline(world, nil), [.singleProxy], scale: shards.map { (3, $0) })
            link = try SimulatedSites(world, home, [])
            far = link.far
            Remains.keep(self)
            // Large enough that no compaction adds records.
            for node in home.nodes + far.nodes { node.segmentSize = 4 << 20 }
            for site in [home, far] { try site.start() }
            rest(seconds: 1)
            for site in [home, far] { try site.settle() }
            try home.insist(on: BucketCall(.createBucket))
            try link.connect()
            // The first scans end, so only the backlog leads to what is written from here on.
            rest(seconds: 15)
        }

        func end() {
            world.end()
            for site in [home, far] { site.destroy() }
        }

        func rest(seconds: UInt64) { world.run(until: world.now + seconds * Simulation.second) }

        /// Starts an upload for each key at the same moment.
        func send(_ keys: [String], to bucket: String = BucketCall.modelledBucket) -> [BucketCall] {
            let puts = keys.map { BucketCall(.put(100, nil, nil), $0, in: bucket) }
            for put in puts { home.send(put) }
            return puts
        }

        func upload(_ keys: [String], to bucket: String = BucketCall.modelledBucket) throws {
            let puts = send(keys, to: bucket)
            try home.wait(for: puts)
            #expect(puts.allSatisfy { $0.outcome == .done })
        }

        func replicas() throws -> Set<String> { Set(try far.insist(on: BucketCall(.list)).entries.map(\.key)) }

        /// As `ringfort replication status` shows it.
        func backlog() throws -> Int? {
            let process = try #require(home.serving.first)
            let proxy = try #require(process.proxy)
            var reports: [ReplicationReport]?
            world.after(0, in: process.life, on: process.loop) {
                proxy.spawn { reports = (try? await ReplicationReport.all(proxy)) ?? [] }
            }
            try home.wait(for: "the report") { reports != nil }
            return reports?.first?.backlog
        }

        func leases() throws -> Int? {
            let process = try #require(home.serving.first)
            let proxy = try #require(process.proxy)
            var (count, isDone): (Int?, Bool) = (nil, false)
            world.after(0, in: process.life, on: process.loop) {
                proxy.spawn {
                    let objects = OwnObjects(proxy, container: ReplicationLease.container, policy: 0)
                    count = try? await objects.list(prefix: "", after: "", limit: 10).count
                    isDone = true
                }
            }
            try home.wait(for: "the leases") { isDone }
            return count
        }

        func awaitBacklog(of count: Int) throws {
            try home.retry {
                let found = try backlog()
                return found == count ? nil : "the backlog is \(String(describing: found)), and not \(count)"
            }
        }
    }

    private static let keys = (0..<64).map { "key-\($0)" }

    /// Beyond its upload, an object needs a status and a receipt, which are 6 records each. An entry of its own in the
    /// backlog and its deletion would be 12 more. The margins are for groups, leases and the accounts' listings.
    @Test func smallObjectsShareTheRecordsOfTheBacklog() throws {
        let sites = try Sites(seed: 1)
        defer { sites.end() }
        func recordsPerObject(in bucket: String) throws -> (home: Int, far: Int) {
            let before = (home: sites.home.committedRecords, far: sites.far.committedRecords)
            try sites.upload(Self.keys, to: bucket)
            sites.rest(seconds: 8)
            let count = Self.keys.count
            return (
                (sites.home.committedRecords - before.home) / count, (sites.far.committedRecords - before.far) / count
            )
        }
        try sites.home.insist(on: BucketCall(.createBucket, in: BucketCall.otherBucket))
        try sites.home.insist(on: BucketCall(.versioning(isOn: true), in: BucketCall.otherBucket))
        let direct = try recordsPerObject(in: BucketCall.otherBucket)
        let replicated = try recordsPerObject(in: BucketCall.modelledBucket)
        #expect(try sites.replicas() == Set(Self.keys))
        #expect(try sites.backlog() == 0)
        #expect(replicated.home - direct.home <= 12 + 6)
        #expect(replicated.far <= 12 + 4)
    }

    /// A read of the version with its bytes asks one other node, and the check for its deletion both.
    @Test func aSmallVersionIsReadOnce() throws {
        let sites = try Sites(seed: 7)
        defer { sites.end() }
        func reads(in bucket: String) throws -> Int {
            let before = sites.home.network.objectReads
            try sites.upload(Self.keys, to: bucket)
            sites.rest(seconds: 8)
            return sites.home.network.objectReads - before
        }
        try sites.home.insist(on: BucketCall(.createBucket, in: BucketCall.otherBucket))
        try sites.home.insist(on: BucketCall(.versioning(isOn: true), in: BucketCall.otherBucket))
        let extra = try reads(in: BucketCall.modelledBucket) - reads(in: BucketCall.otherBucket)
        #expect(extra < Self.keys.count * 7 / 2, "\(extra) reads")
        #expect(try sites.replicas() == Set(Self.keys))
    }

    /// The sharder looks seldom, so the bucket's totals do not show the change soon either.
    @Test func aChangeInAnyStripeOfAnIdleBucketIsSentInTheNextPass() throws {
        var limits = ShardLimits(maxRows: 1_000, idleTime: .hours(1), interval: .seconds(30))
        limits.stripeEveryWrite(over: 3)
        let sites = try Sites(seed: 8, shards: limits)
        defer { sites.end() }
        sites.home.mayShard = true
        func layout() throws -> ShardLayout {
            try sites.home.nodes.layout(
                account: Array(BucketOwner.account.utf8), container: Array(BucketCall.modelledBucket.utf8),
                by: sites.home.nodes[0].rings.hasher)
        }
        try sites.home.retry {
            try sites.upload(Array(Self.keys.prefix(8)))
            return try layout().segments.last?.tables.count == 3 ? nil : "the bucket has no stripes"
        }
        try sites.awaitBacklog(of: 0)
        // The lease is handed over after 45 s, and the lane sleeps a minute later.
        sites.rest(seconds: 120)
        let striped = try layout()
        let key = try #require(
            Self.keys.dropFirst(8).first { key in
                let name = Array(key.utf8)
                return striped.table(of: name) != striped.segments[striped.index(of: name)].table
            })
        try sites.upload([key])
        sites.rest(seconds: 6)
        #expect(try sites.replicas().contains(key))
    }

    /// On its own, a key would take four listings, each from the two other nodes.
    @Test func neighboringKeysShareTheirListings() throws {
        let sites = try Sites(seed: 4)
        defer { sites.end() }
        var (running, mostRunning) = (0, 0)
        let before = sites.home.bucketReads.listings
        let (prefix, serve) = try #require(sites.home.outbound.first)
        let slow: BucketCluster.Server = { [unowned sites] request, then in
            running += 1
            mostRunning = max(mostRunning, running)
            sites.world.after(Simulation.second / 2, in: sites.home.outside) {
                running -= 1
                serve(request, then)
            }
        }
        sites.home.outbound.insert(("\(prefix)/key-", slow), at: 0)
        try sites.upload(Self.keys)
        try sites.home.wait(for: "the requests") { mostRunning > 0 && running == 0 }
        sites.rest(seconds: 1)
        let listings = sites.home.bucketReads.listings - before
        #expect(listings < 2 * Self.keys.count, "\(listings) listings")
        #expect(mostRunning > 32, "\(mostRunning) keys at once")
        try sites.awaitBacklog(of: 0)
        #expect(try sites.replicas() == Set(Self.keys))
    }

    @Test func anIdleBucketIsNotReadUntilItChanges() throws {
        let sites = try Sites(seed: 5)
        defer { sites.end() }
        sites.rest(seconds: 70)
        let before = sites.home.bucketReads
        sites.rest(seconds: 20)
        let after = sites.home.bucketReads
        #expect(after == before && before.states > 0, "\(before) before, \(after) after")
        try sites.upload(["key"])
        sites.rest(seconds: 6)
        #expect(try sites.replicas() == ["key"])
    }

    @Test func aSleepingLaneRemovesTheLeaseOfADeletedBucket() throws {
        let sites = try Sites(seed: 6)
        defer { sites.end() }
        sites.rest(seconds: 70)
        #expect(try sites.leases() == 1)
        try sites.home.insist(on: BucketCall(.deleteBucket))
        sites.rest(seconds: 10)
        #expect(try sites.leases() == 0)
    }

    @Test(arguments: [false, true])
    func keysThatAreRefusedOrHangStayInTheBacklogAlone(hangs: Bool) throws {
        let sites = try Sites(seed: 2)
        defer { sites.end() }
        let (prefix, serve) = try #require(sites.home.outbound.first)
        var held: [() -> Void] = []
        let obstacle: BucketCluster.Server = { request, then in
            guard hangs else { return then(OutboundReply(status: 403, fields: [], body: [])) }
            held.append { serve(request, then) }
        }
        sites.home.outbound.insert(("\(prefix)/key-1", obstacle), at: 0)
        let blocked = Set(Self.keys.filter { $0.starts(with: "key-1") })
        try sites.upload(Self.keys)
        try sites.awaitBacklog(of: blocked.count)
        #expect(try sites.replicas() == Set(Self.keys).subtracting(blocked))

        sites.home.outbound.removeFirst()
        for release in held { release() }
        try sites.awaitBacklog(of: 0)
        #expect(try sites.replicas() == Set(Self.keys))
    }

    /// The crash comes after the first acknowledgement, or when some of the replicas have arrived.
    @Test(arguments: [0, 20])
    func everyAcknowledgedUploadArrivesAfterACrash(replicas: Int) throws {
        let sites = try Sites(seed: 3)
        defer { sites.end() }
        let (prefix, serve) = try #require(sites.home.outbound.first)
        var arrived = 0
        let counter: BucketCluster.Server = { request, then in
            serve(request) { reply in
                arrived += 1
                then(reply)
            }
        }
        sites.home.outbound.insert(("\(prefix)/key-", counter), at: 0)
        let puts = sites.send(Self.keys)
        try sites.home.wait(for: "the moment of the crash") {
            arrived >= replicas && puts.contains { $0.outcome == .done }
        }
        for node in sites.home.nodes { sites.home.restart(node) }
        try sites.home.settle()
        let acknowledged = Set(puts.filter { $0.outcome == .done }.map(\.key))
        try sites.home.retry { try acknowledged.isSubset(of: sites.replicas()) ? nil : "replicas are missing" }
        try sites.awaitBacklog(of: 0)
    }
}
