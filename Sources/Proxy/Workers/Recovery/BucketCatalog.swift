import JSON
package import NIOCore
import Ring
import StorageWire
import Synchronization

/// All accounts and buckets of a cluster, with their settings. Its calls block.
///
/// It asks the devices for the digests that they keep for the table replicator, and reads only the tables whose
/// digests have changed since the last call.
package final class BucketCatalog: Sendable {
    /// The lowest and the highest digest among a table's replicas. One that is unreachable changes neither.
    private struct Digests: Equatable {
        var low = UInt64.max
        var high = UInt64.min

        mutating func add(_ digest: UInt64) {
            low = min(low, digest)
            high = max(high, digest)
        }
    }

    private struct Sighting {
        let hash: PathHash
        let kind: TableKind
        let device: UInt16
        var head = Digests()
        var rows = Digests()
    }

    private struct Table {
        var head, rows: Digests
        /// `nil` for a shard, and in the store's own account.
        var name: BucketName?
        var isLive = false
        var isDeletedAccount = false
        /// A digest of its settings.
        var settings: UInt64 = 0
        /// Its `CatalogEntry.record`; empty beyond `maxCachedBytes`.
        var record: [UInt8] = []
    }

    private let loop: NIOLoopBound<ProxyLoop>
    private let tables = Mutex<[PathHash: Table]>([:])

    private static let maxCachedBytes = 64 << 20
    private static let (summariesPerPage, readsPerBatch) = (4_096, 256)
    private static let maxAttempts = 3

    package init(_ loop: NIOLoopBound<ProxyLoop>) { self.loop = loop }

    /// A number that changes with any name or setting, but not with objects; and how many tables there are.
    package func digest() throws -> (value: UInt64, tables: Int) {
        let known = try refresh(BlockingProxy(loop, maxAttempts: Self.maxAttempts), withCounts: false)
        return (known.values.reduce(0) { $0 &+ $1.settings }, known.count)
    }

    /// Visits each account, and then its buckets.
    package func forEach(_ visit: (CatalogEntry) throws -> Void) throws {
        let proxy = try BlockingProxy(loop, maxAttempts: Self.maxAttempts)
        let known = try refresh(proxy, withCounts: true).values
        let deleted = Set(known.filter(\.isDeletedAccount).compactMap { $0.name?.account })
        var live: [(name: BucketName, record: [UInt8])] = []
        for table in known where table.isLive {
            if let name = table.name, !deleted.contains(name.account) { live.append((name, table.record)) }
        }
        live.sort { $0.name < $1.name }
        for (name, record) in live {
            let entry =
                try record.isEmpty
                ? Self.read([name], proxy).first?.entry : CatalogEntry(record: JSONValue(parsing: record))
            if let entry { try visit(entry) }
        }
    }

    private func refresh(_ proxy: BlockingProxy, withCounts: Bool) throws -> [PathHash: Table] {
        try tables.withLock { known in
            var seen: [PathHash: Sighting] = [:]
            for kind in [TableKind.account, .container] { try Self.survey(kind, proxy, into: &seen) }
            known = known.filter { seen[$0.key] != nil }
            let changed = seen.values.filter { sighting in
                guard let table = known[sighting.hash] else { return true }
                let hasOtherCounts = withCounts && sighting.kind == .container && table.rows != sighting.rows
                return table.name != nil && (table.head != sighting.head || hasOtherCounts)
            }
            var cached = known.values.reduce(0) { $0 + $1.record.count }
            for first in stride(from: 0, to: changed.count, by: Self.readsPerBatch) {
                for (hash, read) in try Self.read(Array(changed[first...].prefix(Self.readsPerBatch)), proxy) {
                    var table = read
                    cached -= known[hash]?.record.count ?? 0
                    if cached + table.record.count > Self.maxCachedBytes { table.record = [] }
                    cached += table.record.count
                    known[hash] = table
                }
            }
            return known
        }
    }

    /// Throws unless a majority of each partition's devices responds, because a bucket could be missed.
    private static func survey(_ kind: TableKind, _ proxy: BlockingProxy, into seen: inout [PathHash: Sighting]) throws
    {
        let ring = kind == .account ? proxy.cluster.accounts : proxy.cluster.containers
        var silent: Set<UInt16> = []
        for device in ring.allDevices {
            var next: PathHash? = HashRange.all.first
            while let first = next {
                let range = HashRange(first: first, last: HashRange.all.last)
                let query = TableQuery(device: device, kind: kind, range: range, limit: summariesPerPage)
                guard case .replication(.tables(let page))? = try? proxy.ask(.replication(.tables(query)), of: device)
                else {
                    silent.insert(device)
                    break
                }
                for table in page.tables where table.head != 0 {
                    var sighting = seen[table.hash] ?? Sighting(hash: table.hash, kind: kind, device: device)
                    sighting.head.add(table.head)
                    sighting.rows.add(table.rows)
                    seen[table.hash] = sighting
                }
                next = page.isWhole ? nil : page.tables.last?.hash.successor
            }
        }
        for partition in 0..<(silent.isEmpty ? 0 : ring.partitionCount) {
            let devices = ring.devices(of: PathHash(high: UInt64(partition) << UInt64(64 - ring.partPower), low: 0))
            guard 2 * devices.count(where: silent.contains) < devices.count else {
                throw StorageFailure(.unreachable, "too many devices are unreachable to list all buckets")
            }
        }
    }

    /// One replica tells which table a hash is, and a majority what it holds.
    private static func read(_ sightings: [Sighting], _ proxy: BlockingProxy) throws -> [PathHash: Table] {
        let replies: [StorageReply] = try proxy.map(sightings) { loop, sighting in
            let table = TableAddress(device: sighting.device, kind: sighting.kind, hash: sighting.hash)
            return try await loop.replicas.reply(to: .replication(.head(table)), from: sighting.device)
        }
        var tables: [PathHash: Table] = [:]
        var named: [(hash: PathHash, name: BucketName)] = []
        for (sighting, reply) in zip(sightings, replies) {
            guard case .table(let table) = reply, let head = table.head.flatMap({ try? TableHead(decoding: $0) })
            else { throw StorageFailure(.busy, "a listing has moved while the buckets were read") }
            let isWanted = head.sharding?.isShard != true && head.account != LeftSegments.account
            let name = isWanted ? BucketName(account: head.account, container: head.container) : nil
            tables[sighting.hash] = Table(head: sighting.head, rows: sighting.rows, name: name)
            if let name { named.append((sighting.hash, name)) }
        }
        for (table, found) in zip(named, try read(named.map(\.name), proxy)) {
            tables[table.hash]?.isDeletedAccount = found.isDeletedAccount
            guard var entry = found.entry else { continue }
            tables[table.hash]?.isLive = true
            tables[table.hash]?.record = entry.record.encoded
            entry.objects = 0
            entry.bytes = 0
            var digest = Digest64()
            digest.add(entry.record.encoded)
            tables[table.hash]?.settings = digest.value
        }
        return tables
    }

    private static func read(_ names: [BucketName], _ proxy: BlockingProxy) throws -> [(
        entry: CatalogEntry?, isDeletedAccount: Bool
    )] {
        let cluster = proxy.cluster
        let index = BucketName(account: LeftSegments.account, container: Array(BucketIndexNames.container.utf8))
        let indexPolicy = names.isEmpty ? nil : try proxy.state(of: index.table(in: cluster)).head?.policy
        let states = try proxy.states(of: names.map { $0.table(in: cluster) })
        let owners: [[UInt8]?] = try proxy.map(names) { loop, name in
            guard let indexPolicy, !name.container.isEmpty,
                let place = ObjectTarget(
                    cluster: cluster, policy: indexPolicy, account: index.account, container: index.container,
                    object: name.container)
            else { return nil }
            return try await loop.records.find(place)?.head.item(BucketIndexNames.owner)
        }
        return zip(states, owners).map { state, owner in
            guard state.isLive, let head = state.head, !head.isRetired else {
                return (nil, state.head?.isDeletedAccount == true)
            }
            var entry = CatalogEntry(head)
            guard !entry.isAccount else { return (entry, false) }
            entry.policy = cluster.policyName(head.bodyPolicy)
            entry.objects = state.count
            entry.bytes = state.bytes
            entry.hasS3Name = owner == head.account
            entry.replicaID = ReplicaOrigin.id(of: entry.name.table(in: cluster).hash)
            return (entry, false)
        }
    }
}

extension BucketName {
    /// Without a container, that of the account.
    func table(in cluster: Cluster) -> TableTarget {
        container.isEmpty
            ? TableTarget(cluster: cluster, account: account)
            : TableTarget(cluster: cluster, account: account, container: container)
    }
}
