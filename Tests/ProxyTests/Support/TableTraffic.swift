import NIOCore
import Ring
import StorageWire
import Synchronization
import Testing

@testable import Proxy

/// Counts what a proxy reads of tables.
final class TableTraffic: NodeDirectory {
    struct Counts {
        /// Requests for the state or a page of a table, to each of its replicas.
        var requests: [TableAddress: Int] = [:]
        var listedBytes = 0
        var requestsForEvidence = 0

        /// The requests to a table's busiest replica. A read need not ask all of them.
        func reads(of table: PathHash) -> Int { requests.filter { $0.key.hash == table }.values.max() ?? 0 }
    }

    private let nodes: any NodeDirectory
    private let counts = Mutex(Counts())

    fileprivate init(_ nodes: any NodeDirectory) { self.nodes = nodes }

    func node(ofDevice device: UInt16) -> (any StorageNode)? {
        nodes.node(ofDevice: device).map { Node(node: $0, traffic: self) }
    }

    /// The counts since the last call.
    func take() -> Counts {
        counts.withLock { counts in
            defer { counts = Counts() }
            return counts
        }
    }

    private final class Node: StorageNode {
        let node: any StorageNode
        let traffic: TableTraffic

        init(node: any StorageNode, traffic: TableTraffic) { (self.node, self.traffic) = (node, traffic) }

        func call(
            _ request: StorageRequest, deadline: NIODeadline, on eventLoop: any EventLoop, receiver: any CallReceiver,
            tag: Int
        ) -> any StorageCall {
            var receiver = receiver
            if case .readTable(let table) = request {
                traffic.counts.withLock { $0.requests[table, default: 0] += 1 }
            } else if case .listTable(let list) = request {
                traffic.counts.withLock {
                    $0.requests[list.table, default: 0] += 1
                    if list.includesEvidence { $0.requestsForEvidence += 1 }
                }
                receiver = Receiver(receiver, traffic)
            }
            return node.call(request, deadline: deadline, on: eventLoop, receiver: receiver, tag: tag)
        }
    }

    private final class Receiver: CallReceiver {
        private let receiver: any CallReceiver
        private let traffic: TableTraffic

        init(_ receiver: any CallReceiver, _ traffic: TableTraffic) {
            (self.receiver, self.traffic) = (receiver, traffic)
        }

        func received(_ reply: StorageReply, tag: Int) {
            if case .listing(let page) = reply {
                traffic.counts.withLock { $0.listedBytes += page.entries.readableBytes }
            }
            receiver.received(reply, tag: tag)
        }
    }
}

extension TestCluster {
    /// Starts to count the first proxy's reads of tables.
    func countTableReads() async -> TableTraffic {
        await run { loop, done in
            let (old, traffic) = (loop.cluster, TableTraffic(loop.cluster.nodes))
            loop.cluster = Cluster(
                hasher: old.hasher, accounts: old.accounts, containers: old.containers, objects: old.objects,
                policies: old.policies, nodes: traffic, hasOtherProxies: old.hasOtherProxies, formats: old.formats)
            // No replica counts as late, which would make the counts depend on the machine's load.
            for _ in 0..<1_000 { loop.listingTimes.note(.seconds(1)) }
            done(traffic)
        }
    }

    /// Writes rows, or their deletions, to some of a table's replicas.
    func writeRows(_ names: [String], deleted: Bool = false, to table: TableTarget, replicas: [Int] = [0, 1, 2])
        async throws
    {
        for start in stride(from: 0, to: names.count, by: 100) {
            let replies = names[start...].prefix(100).flatMap { name in
                let row = TableRow(
                    name: name.bytes, timestamp: Timestamp(ticks: deleted ? 2 : 1), deleted: deleted, policy: 0,
                    bytes: 1, count: deleted ? 0 : 1, value: ObjectRowValue(etag: [], contentType: []).encoded())
                return replicas.map { table.primaries[$0] }.map { device in
                    let (node, put) = (nodes[Int(device)], PutRow(table: table.address(device), row: row))
                    return eventLoop.flatSubmit { [eventLoop] in
                        node.ask(.putRow(put), within: .seconds(10), on: eventLoop)
                    }
                }
            }
            for reply in try await EventLoopFuture.whenAllSucceed(replies, on: eventLoop).get() {
                if case .failed(let failure) = reply { Issue.record("\(failure)") }
            }
        }
    }

    /// Gives an empty container two shards, and returns them. The second has the names after `bound`.
    func splitEmpty(_ container: TableTarget, at bound: String) async throws -> [TableTarget] {
        var directory = ShardState(table: ShardLayout.directory)
        directory.decided = ShardLayout().splitting(0, at: [bound.bytes], into: [[10], [11]]).copied
        let shards = [10, 11].map { (table: UInt64) in
            var state = ShardState(table: table)
            state.activated = Timestamp(ticks: 1)
            return state
        }
        let states = shards + [directory, ShardState(table: ShardLayout.root, stage: .retired)]
        try await run { try await $0.replicas.shards.merge(states, of: container) }
        return shards.map { container.table($0.table, in: cluster) }
    }
}
