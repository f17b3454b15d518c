import Daemon
import NIOCore
import Ring
import StorageWire

/// Writes rows to the tables that hold their names now: to a majority of the replicas, unless they have a
/// `ForwardedRows.sender`. Bound to its event loop.
final class RowDelivery {
    private let loop: ReplicaLoop
    private let batch: ForwardedRows
    private let completion: (StorageFailure?) -> Void
    /// Those that have not arrived yet, in the order of their names.
    private var rows: [TableRow]
    /// Without one, the rows go to the table that they came from.
    private var route: ShardRoute?
    private var refreshes = 0

    private static let maxRefreshes = 8

    private init(_ loop: ReplicaLoop, _ batch: ForwardedRows, completion: @escaping (StorageFailure?) -> Void) {
        self.loop = loop
        self.batch = batch
        self.completion = completion
        rows = batch.rows
    }

    /// - Parameter route: for rows without a head.
    static func run(
        _ loop: ReplicaLoop, _ batch: ForwardedRows, by route: ShardRoute? = nil,
        then: @escaping (StorageFailure?) -> Void
    ) {
        let delivery = RowDelivery(loop, batch, completion: then)
        delivery.route = route
        guard let head = batch.head else { return delivery.send() }
        let container = delivery.container(of: head)
        loop.shards.expect(
            head.sharding?.layoutVersion ?? 0, loop, account: head.account, container: head.container,
            hash: container.hash)
        loop.shards.find(loop, container, then: delivery.follow)
    }

    private func container(of head: TableHead) -> TableTarget {
        TableTarget(cluster: loop.cluster, account: head.account, container: head.container)
    }

    private func follow(_ result: Result<ShardRoute, StorageFailure>) {
        switch result {
        case .failure(let failure): completion(failure)
        case .success(let found):
            route = found
            send()
        }
    }

    /// Sends all rows, and then again those that a fence has refused.
    private func send() {
        let groups = groups()
        var refused: [TableRow] = []
        var fenced: TableHead?
        loop.runAll(groups.count) { [self] index, done in
            send(groups[index].rows, to: groups[index].table) { failure, head in
                guard failure != nil, let head else { return done(failure) }
                refused += groups[index].rows
                fenced = head
                done(nil)
            }
        } then: { [self] result in
            if case .failure(let failure) = result { return completion(failure) }
            guard let fenced else { return completion(nil) }
            refreshes = refused.count < rows.count ? 1 : refreshes + 1
            guard refreshes <= Self.maxRefreshes else { return completion(.fenced) }
            rows = refused.sorted { $0.name.lexicographicallyPrecedes($1.name) }
            loop.shards.refresh(loop, container(of: fenced), then: follow)
        }
    }

    /// The rows of each request.
    private func groups() -> [(table: PathHash, rows: [TableRow], bytes: Int)] {
        var groups: [(table: PathHash, rows: [TableRow], bytes: Int)] = []
        var unfilled: [PathHash: Int] = [:]
        for row in rows {
            let table = route?.table(of: row.name) ?? batch.table
            let index = unfilled[table] ?? groups.count
            if index == groups.count { groups.append((table, [], 0)) }
            groups[index].rows.append(row)
            groups[index].bytes += row.name.count + row.value.readableBytes
            let isFull =
                groups[index].rows.count == ShardRequest.maxRows || groups[index].bytes >= ShardRequest.maxBytes
            unfilled[table] = isFull ? nil : index
        }
        return groups
    }

    /// - Parameter then: also gets the head of a replica that is fenced, if any.
    private func send(_ group: [TableRow], to table: PathHash, then: @escaping (StorageFailure?, TableHead?) -> Void) {
        var fenced: TableHead?
        var devices = loop.cluster.containers.devices(of: table)
        if let sender = batch.sender, !devices.isEmpty {
            let place = loop.cluster.containers.devices(of: batch.table).firstIndex(of: sender) ?? Int(sender)
            devices = [devices[place % devices.count]]
        }
        let timeout = batch.isPatient ? loop.limits.commitTimeout : loop.limits.readTimeout
        let restores = batch.isRepair && loop.cluster.formats >= .release1Point1
        loop.askMajority(of: devices, timeout: timeout) { [batch] device in
            let address = TableAddress(device: device, kind: .container, hash: table)
            if restores { return .replication(.shard(.restoreRows(address, group))) }
            return .replication(.shard(.putRows(address, group, isPatient: batch.isPatient, batch.reserveAccess)))
        } check: { reply in
            if case .stored = reply { return nil }
            if case .table(let state) = reply { fenced = state.head.flatMap { try? TableHead(decoding: $0) } ?? fenced }
            return reply.asFailure
        } then: {
            then($0, fenced)
        }
    }
}
