import DeviceLog
import NIOCore
package import Ring
package import StorageWire

/// Where the other replicas of an object are, and which container replica each of them tells.
package struct ObjectReplica: Equatable, Sendable {
    package var device: UInt16
    /// The device of the container replica.
    package var container: UInt16

    package init(device: UInt16, container: UInt16) {
        self.device = device
        self.container = container
    }
}

extension ObjectServer {
    /// Which container replica the object replica on a device tells, by the object's head and its storage policy.
    package typealias RowTargets = @Sendable (ObjectHead, _ policy: UInt8, _ device: UInt16) -> RowTarget?
    /// All replicas of an object, by its hash, its storage policy and the hash of its container.
    package typealias Replicas = @Sendable (PathHash, _ policy: UInt8, _ container: PathHash) -> [ObjectReplica]
}

/// Ends the writes that a crash caught between object and row: the row is told, and the replicas that did not get the write get it.
/// Otherwise a listing could show for good what a majority of the replicas does not have, or the other way round.
///
/// Writes are idempotent: whoever has something newer keeps it. Bodies that don't travel in one message are fetched. Bound to its event loop.
final class RestartRepair: @unchecked Sendable {
    // Unchecked: everything happens on `eventLoop`.
    private let server: ObjectServer
    private let eventLoop: any EventLoop
    private let places: Places
    private let device: UInt16
    private let log: DeviceLog
    private var waiting: [ObjectKey]
    private var next = 0
    private var underWay = 0

    struct Places: Sendable {
        var rowTarget: ObjectServer.RowTargets
        var replicas: ObjectServer.Replicas
    }

    /// Objects that are asked about at once.
    private static let maximumUnderWay = 64

    /// Together longer than a link waits between two probes.
    private static let fetchTries = 25
    private static let fetchPause = TimeAmount.milliseconds(200)

    private let onEnd: () -> Void

    init(
        _ server: ObjectServer, _ device: UInt16, _ log: DeviceLog, _ eventLoop: any EventLoop, _ places: Places,
        onEnd: @escaping () -> Void
    ) {
        self.onEnd = onEnd
        self.server = server
        self.eventLoop = eventLoop
        self.places = places
        self.device = device
        self.log = log
        var known: Set<ObjectKey> = []
        waiting = log.takeUnconfirmedAfterRestart().filter { known.insert($0).inserted }
    }

    func start() {
        goOn()
    }

    private func goOn() {
        // Others have their turn on the loop between two objects.
        while underWay < Self.maximumUnderWay, next < waiting.count {
            let key = waiting[next]
            next += 1
            underWay += 1
            eventLoop.execute { [self] in repair(key) }
        }
        guard next == waiting.count, underWay == 0 else { return }
        waiting = []
        next = 0
        log.confirmRestart()
        onEnd()
    }

    private func repair(_ key: ObjectKey) {
        log.workers.run(on: eventLoop, inBackground: false) { [self] in newest(key, device, log) }.whenComplete { [self] result in
            switch result {
            case .success(let found): repair(key, found)
            // The next start finds them again.
            case .failure where server.devices[device] !== log: return
            case .failure: eventLoop.scheduleTask(in: .seconds(1)) { [self] in repair(key) }
            }
        }
    }

    private func repair(_ key: ObjectKey, _ found: Newest?) {
        let calls = Calls { [self] in
            underWay -= 1
            goOn()
        }
        calls.begin()
        if let found {
            announce(found.row, log, calls)
            for replica in places.replicas(key.hash, key.policy, found.row.table.hash) where replica.device != device {
                compare(replica, key, found, device, log, calls)
            }
        }
        calls.end()
    }

    // MARK: The row

    private func announce(_ row: PutRow, _ log: DeviceLog, _ calls: Calls) {
        guard let node = server.nodes.node(ofDevice: row.table.device) else { return keep(row, calls) }
        send(.putRow(row), to: node, calls) { [self] reply in
            if case .failed = reply { keep(row, calls) }
        }
    }

    /// Leaves a row to the updater. Until that is durable, the next start has to find the write again.
    private func keep(_ row: PutRow, _ calls: Calls) {
        calls.begin()
        server.submit(.pending(payload: PendingUpdate(row).encoded()), to: log, on: eventLoop) { [self] outcome in
            if case .stored = outcome { return calls.end() }
            eventLoop.assumeIsolated().scheduleTask(in: .seconds(1)) { [self] in
                guard server.devices[device] === log else { return }
                announce(row, log, calls)
                calls.end()
            }
        }
    }

    // MARK: The other replicas

    /// Sends the write to a replica that has something older.
    private func compare(
        _ replica: ObjectReplica, _ key: ObjectKey, _ found: Newest, _ device: UInt16, _ log: DeviceLog,
        _ calls: Calls
    ) {
        guard let node = server.nodes.node(ofDevice: replica.device) else { return }
        let address = ObjectAddress(device: replica.device, policy: key.policy, hash: key.hash)
        let read = ReadObject(address: address, wanted: found.isDeleted ? .head : .version, isOwn: true)
        send(.readObject(read), to: node, calls) { [self] reply in
            let known: Timestamp
            var container = found.row.table.hash
            switch reply {
            case .object(let object):
                known = object.timestamp
                // A tombstone's row may name a shard.
                if let head = try? ObjectHead(decoding: object.head) {
                    container = places.rowTarget(head, key.policy, device)?.container ?? container
                }
            case .tombstone(let timestamp): known = timestamp
            case .absent: known = .never
            default: return
            }
            guard known < found.timestamp else { return }
            let row = RowTarget(device: replica.container, container: found.row.table.hash)
            // If either device has a fence, the replica fetches it, and so makes sure that no snapshot changes.
            guard log.fences.fence(of: container) == 0,
                let write = write(found, at: address, row, server.fenceHooks?.stamp(for: container))
            else { return bring(key, found, in: container, to: replica, on: node, calls) }
            send(write, to: node, calls) { [self, container] reply in
                guard case .failed(let failure) = reply, failure.reason == .closed else { return }
                bring(key, found, in: container, to: replica, on: node, calls)
            }
        }
    }

    private func bring(
        _ key: ObjectKey, _ found: Newest, in container: PathHash, to replica: ObjectReplica, on node: any StorageNode,
        _ calls: Calls
    ) {
        let fetch = FetchObjects(device: replica.device, source: device, policy: key.policy, hashes: [key.hash])
        // What is fetched tells no rows.
        var told = found.row
        told.table.device = replica.container
        self.fetch(fetch, by: node, tries: Self.fetchTries, calls) { [self, told] isUncertain in
            // A snapshot would list a failed write whose row is on a majority.
            if !isUncertain || log.fences.fence(of: container) == 0 { announce(told, log, calls) }
        }
    }

    /// Has a replica fetch what it lacks. It may not have found its way back to this node yet, so it is asked again for a while; then the replicator sees
    /// to it, and `then` is called all the same.
    private func fetch(
        _ fetch: FetchObjects, by node: any StorageNode, tries: Int, _ calls: Calls,
        then: @escaping (_ isUncertain: Bool) -> Void
    ) {
        send(.replication(.fetch(fetch)), to: node, calls) { [self] reply in
            switch reply {
            case .replication(.fetched([true])): return then(false)
            // A long body is still on its way.
            case .failed(let failure) where failure.reason == .deadline: return then(true)
            default: if tries == 1 { return then(true) }
            }
            calls.begin()
            eventLoop.assumeIsolated().scheduleTask(in: Self.fetchPause) { [self] in
                self.fetch(fetch, by: node, tries: tries - 1, calls, then: then)
                calls.end()
            }
        }
    }

    private func write(_ found: Newest, at address: ObjectAddress, _ row: RowTarget, _ stamp: ContainerEpoch?)
        -> StorageRequest?
    {
        if found.isDeleted {
            return .deleteObject(
                DeleteObject(
                    address: address, timestamp: found.timestamp, row: row, name: found.row.row.name, stamp: stamp))
        }
        guard let (head, body) = found.small else { return nil }
        return .putObject(
            PutObject(
                address: address, timestamp: found.timestamp, condition: .none, row: row, head: head,
                body: body, stamp: stamp))
    }

    private func send(
        _ request: StorageRequest, to node: any StorageNode, _ calls: Calls,
        _ receive: @escaping (StorageReply) -> Void
    ) {
        calls.begin()
        node.ask(request, within: ObjectServer.rowTimeout, on: eventLoop).assumeIsolated().whenSuccess { reply in
            receive(reply)
            calls.end()
        }
    }

    // MARK: What this device has

    private struct Newest {
        var timestamp: Timestamp
        var isDeleted: Bool
        var row: PutRow
        /// Set if the whole write fits into one message.
        var small: (head: ByteBuffer, body: ByteBuffer)?
    }

    /// The newest record of an object; nil when it is no business of a listing's. Blocks.
    private func newest(_ key: ObjectKey, _ device: UInt16, _ log: DeviceLog) -> Newest? {
        if let metadata = try? log.tombstoneMetadata(key) {
            guard metadata.readableBytes > 0, let update = try? PendingUpdate(decoding: metadata) else { return nil }
            return Newest(timestamp: update.putRow.row.timestamp, isDeleted: true, row: update.putRow)
        }
        guard case .live(let object) = try? log.object(key, body: .none, mayBlock: true),
            let head = try? ObjectHead(decoding: object.metadata),
            let target = places.rowTarget(head, key.policy, device)
        else { return nil }
        let timestamp = Timestamp(rawValue: object.timestamp)
        let row = PutRow(TableRow(object: head, policy: key.policy, timestamp: timestamp), to: target)
        var found = Newest(timestamp: timestamp, isDeleted: false, row: row)
        if object.timestamp == object.dataTimestamp, case .live(let whole) = try? log.object(key, mayBlock: true),
            whole.timestamp == object.timestamp, case .inline(let body) = whole.body
        {
            found.small = (whole.metadata, body)
        }
        return found
    }

    /// Calls back once when all that began has ended.
    private final class Calls {
        private var count = 0
        private let onEnd: () -> Void

        init(onEnd: @escaping () -> Void) { self.onEnd = onEnd }

        func begin() { count += 1 }

        func end() {
            count -= 1
            if count == 0 { onEnd() }
        }
    }
}
