import Ring
import StorageWire

/// Reads the head of every object of a storage policy, from the devices and without any listing.
///
/// It merges the devices' indices by hash, so it holds one page of each, and reads each head from one replica.
struct ObjectScan {
    private struct Cursor {
        let device: UInt16
        var versions: ArraySlice<ReplicaVersion> = []
        /// Where the next page begins; `nil` after the last.
        var next: PathHash? = HashRange.all.first
    }

    private struct Entry: Sendable {
        let hash: PathHash
        /// The devices with a sound replica.
        let holders: [UInt16]
    }

    private enum Reading: Sendable {
        case head(StoredHead)
        case gone
        case damaged
    }

    private let proxy: BlockingProxy
    private let policy: UInt8
    private let pageSize: Int
    private var cursors: [Cursor]
    /// The share of all hashes that is done.
    private(set) var progress = 0.0
    /// Objects whose names are unknown, because no replica can be read.
    private(set) var damaged = 0

    init(_ proxy: BlockingProxy, policy: UInt8, pageSize: Int) {
        self.proxy = proxy
        self.policy = policy
        self.pageSize = pageSize
        cursors = (proxy.cluster.objects[policy]?.allDevices ?? []).map { Cursor(device: $0) }
    }

    /// The next objects, as one replica has them; `nil` at the end.
    ///
    /// - Parameter limit: for a sample. Further objects of the batch are skipped.
    mutating func next(limit: Int = .max) throws -> [StoredHead]? {
        guard progress < 1 else { return nil }
        let entries = Array(try nextEntries().prefix(limit))
        let readings: [Reading] = try proxy.map(entries) { [policy] loop, entry, done in
            Self.read(loop, policy, entry.hash, from: entry.holders[...], isDamaged: entry.holders.isEmpty, done)
        }
        var heads: [StoredHead] = []
        for reading in readings {
            switch reading {
            // The links to shared bodies have no names, and no rows.
            case .head(let stored): if !stored.head.account.isEmpty { heads.append(stored) }
            case .damaged: damaged += 1
            case .gone: break
            }
        }
        return heads
    }

    private mutating func nextEntries() throws -> [Entry] {
        for index in cursors.indices where cursors[index].versions.isEmpty { try refill(index) }
        let end = cursors.filter { $0.next != nil }.compactMap(\.versions.last?.hash).min()
        var holders: [PathHash: [UInt16]] = [:]
        for index in cursors.indices {
            let taken = cursors[index].versions.prefix { version in end.map { version.hash <= $0 } ?? true }
            cursors[index].versions.removeFirst(taken.count)
            for version in taken where version.kind != .tombstone {
                holders[version.hash, default: []] += version.kind == .live ? [cursors[index].device] : []
            }
        }
        progress = end.map { min(Double($0.high) / Double(UInt64.max), 0.999) } ?? 1
        return holders.map { Entry(hash: $0.key, holders: $0.value) }.sorted { $0.hash < $1.hash }
    }

    private mutating func refill(_ index: Int) throws {
        guard let first = cursors[index].next else { return }
        let range = HashRange(first: first, last: HashRange.all.last)
        let query = RangeQuery(device: cursors[index].device, policy: policy, range: range, limit: pageSize)
        let reply = try proxy.ask(.replication(.range(query)), of: query.device)
        guard case .replication(.versions(let page)) = reply else { throw reply.asFailure }
        cursors[index].versions = page.versions[...]
        cursors[index].next = page.isWhole ? nil : page.versions.last?.hash.successor
    }

    private static func read(
        _ loop: ProxyLoop, _ policy: UInt8, _ hash: PathHash, from holders: ArraySlice<UInt16>, isDamaged: Bool,
        _ done: @escaping StorageCallback<Reading>
    ) {
        guard let device = holders.first else { return done(.success(isDamaged ? .damaged : .gone)) }
        func readNext(isDamaged: Bool) {
            read(loop, policy, hash, from: holders.dropFirst(), isDamaged: isDamaged, done)
        }
        let address = ObjectAddress(device: device, policy: policy, hash: hash)
        loop.ask(.readObject(ReadObject(address: address, wanted: .head, isOwn: true)), of: device) { result in
            switch result {
            case .success(.object(let reply)):
                guard let head = try? ObjectHead(decoding: reply.head) else { return readNext(isDamaged: true) }
                done(.success(.head(StoredHead(head: head, timestamp: reply.timestamp))))
            case .success: readNext(isDamaged: isDamaged)
            case .failure(let failure) where failure.reason == .corrupt: readNext(isDamaged: true)
            case .failure(let failure): done(.failure(failure))
            }
        }
    }
}
