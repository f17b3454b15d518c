import NIOCore
import Ring
import StorageWire

/// Writes rows to a majority of the replicas of the tables that hold their names now. Bound to its event loop.
final class RowDelivery {
    private let loop: ReplicaLoop
    private let batch: ForwardedRows
    private let completion: (StorageFailure?) -> Void
    private var rows: ArraySlice<TableRow>
    /// Without one, the rows go to the table that they came from.
    private var route: ShardRoute?
    private var refreshes = 0

    private static let maxRefreshes = 8

    private init(_ loop: ReplicaLoop, _ batch: ForwardedRows, completion: @escaping (StorageFailure?) -> Void) {
        self.loop = loop
        self.batch = batch
        self.completion = completion
        rows = batch.rows[...]
    }

    static func run(_ loop: ReplicaLoop, _ batch: ForwardedRows, then: @escaping (StorageFailure?) -> Void) {
        let delivery = RowDelivery(loop, batch, completion: then)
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

    private func send() {
        guard let first = rows.first else { return completion(nil) }
        let table = route?.table(of: first.name) ?? batch.table
        var bytes = 0
        let group = Array(
            rows.prefix(ShardRequest.maxRows).prefix { row in
                defer { bytes += row.name.count + row.value.readableBytes }
                return bytes < ShardRequest.maxBytes && route?.table(of: row.name) ?? table == table
            })
        var fenced: TableHead?
        let devices = loop.cluster.containers.devices(of: table)
        let timeout = batch.isPatient ? loop.limits.commitTimeout : loop.limits.readTimeout
        loop.askMajority(of: devices, timeout: timeout) { [batch] device in
            let address = TableAddress(device: device, kind: .container, hash: table)
            return .replication(.shard(.putRows(address, group, isPatient: batch.isPatient, batch.reserveAccess)))
        } check: { reply in
            if case .stored = reply { return nil }
            if case .table(let state) = reply { fenced = state.head.flatMap { try? TableHead(decoding: $0) } ?? fenced }
            return reply.asFailure
        } then: { [self] failure in
            if failure == nil {
                rows = rows.dropFirst(group.count)
                refreshes = 0
                return loop.eventLoop.assumeIsolated().execute { [self] in send() }
            }
            guard let fenced else { return completion(failure) }
            refreshes += 1
            guard refreshes <= Self.maxRefreshes else { return completion(.fenced) }
            loop.shards.refresh(loop, container(of: fenced), then: follow)
        }
    }
}
