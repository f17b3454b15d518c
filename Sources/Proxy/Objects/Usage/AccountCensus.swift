import Ring
import StorageWire

/// All accounts that devices have a listing of, with one request for each device and 4,096 accounts.
struct AccountCensus {
    /// What the replicas of one account's listing have.
    struct Sighting {
        fileprivate var digests: Set<UInt64> = []

        /// It changes with the account's head and with any of its rows.
        var digest: UInt64 { digests.reduce(0, &+) }
    }

    private let loop: ProxyLoop
    private(set) var sightings: [PathHash: Sighting] = [:]

    private static let pageSize = 4_096

    /// Fails if all replicas of some partition are unreachable, because an account could be missed.
    init(_ loop: ProxyLoop) async throws(OperationError) {
        self.loop = loop
        let ring = loop.cluster.accounts
        let devices = ring.devices.compactMap { $0.map { UInt16(truncatingIfNeeded: $0.id) } }
        var found: [PathHash: Sighting] = [:]
        var silent: Set<UInt16> = []
        await loop.runSteps(devices.count, width: 16) { index in
            let device = devices[index]
            let isWhole = await Self.visitAccounts(on: device, loop) { table in
                guard ring.devices(of: table.hash).contains(device) else { return }
                found[table.hash, default: Sighting()].digests.insert(table.rows &* 31 &+ table.head)
            }
            if !isWhole { silent.insert(device) }
        }
        for partition in 0..<(silent.isEmpty ? 0 : ring.partitionCount)
        where ring.primaries(of: partition).deviceIDs.allSatisfy(silent.contains) {
            throw OperationError(StorageFailure(.unreachable, "too many devices are unreachable to list all accounts"))
        }
        sightings = found
    }

    private static func visitAccounts(on device: UInt16, _ loop: ProxyLoop, _ visit: (TableSummary) -> Void) async
        -> Bool
    {
        var next: PathHash? = HashRange.all.first
        while let first = next {
            let range = HashRange(first: first, last: HashRange.all.last)
            let query = TableQuery(device: device, kind: .account, range: range, limit: pageSize)
            let reply = await loop.replicas.ask(
                .replication(.tables(query)), device: device, timeout: loop.limits.readTimeout)
            guard case .replication(.tables(let page)) = reply else { return false }
            page.tables.forEach(visit)
            next = page.isWhole ? nil : page.tables.last?.hash.successor
        }
        return true
    }

    /// Reads the names of some of the accounts. Those that are deleted are left out.
    func names(of hashes: [PathHash]) async throws(OperationError) -> [[UInt8]] {
        var names: [[UInt8]] = []
        try await loop.executor.forEach(hashes.count, width: 16) { index in
            let table = TableTarget(cluster: loop.cluster, accountHash: hashes[index])
            let state = try await loop.replicas.readUnchecked(table)
            if state.isLive, let head = state.head { names.append(head.account) }
        }
        return names.sorted { $0.lexicographicallyPrecedes($1) }
    }
}
