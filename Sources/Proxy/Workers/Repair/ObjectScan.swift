import Ring
import StorageWire

/// Reads the head of every object of a storage policy, from the devices and without any listing.
///
/// It merges the devices' indices by hash, so it holds one page of each, and reads each head from one replica.
struct ObjectScan {
    struct Object: Sendable {
        let head: ObjectHead
        let timestamp: Timestamp

        var bucket: BucketName { BucketName(account: head.account, container: head.container) }
    }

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
        case head(Object)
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
    mutating func next(limit: Int = .max) throws -> [Object]? {
        guard progress < 1 else { return nil }
        let entries = Array(try nextEntries().prefix(limit))
        let policy = policy
        let readings: [Reading] = try proxy.map(entries) { loop, entry in
            try await Self.read(entry, policy: policy, loop)
        }
        var heads: [Object] = []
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

    /// Asks one holder after the other, until one has a readable head.
    private static func read(_ entry: Entry, policy: UInt8, _ loop: ProxyLoop) async throws(OperationError) -> Reading {
        var isDamaged = entry.holders.isEmpty
        for device in entry.holders {
            let address = ObjectAddress(device: device, policy: policy, hash: entry.hash)
            let request = StorageRequest.readObject(ReadObject(address: address, wanted: .head, isOwn: true))
            do {
                guard case .object(let reply) = try await loop.replicas.reply(to: request, from: device) else {
                    continue
                }
                if let head = try? ObjectHead(decoding: reply.head) {
                    return .head(Object(head: head, timestamp: reply.timestamp))
                }
            } catch {
                guard error.failure?.reason == .corrupt else { throw error }
            }
            isDamaged = true
        }
        return isDamaged ? .damaged : .gone
    }
}
