import DeviceLog
import NIOCore
import Ring
import StorageWire

/// Brings many objects from another device to one of this node: small ones with each other in one answer, large ones by themselves.
///
/// Unchecked: bound to its event loop.
final class ObjectBatch: @unchecked Sendable {
    private let versions: [ReplicaVersion]
    private let policy: UInt8
    private let device: UInt16
    private let source: UInt16
    private let log: DeviceLog
    private let node: any StorageNode
    private let server: ObjectServer
    private let fetcher: ObjectFetcher
    private let eventLoop: any EventLoop
    private let promise: EventLoopPromise<[ObjectFetch.Outcome]>
    /// By the place in `versions`.
    private var outcomes: [ObjectFetch.Outcome]
    private var left: Int
    /// How many of them were asked for and answered.
    private var answered = 0

    private static let timeout = TimeAmount.seconds(15)

    /// - Parameter versions: at most `ObjectsQuery.maximumHashes`, and not none.
    init(
        _ versions: [ReplicaVersion], policy: UInt8, to device: UInt16, _ log: DeviceLog, from source: UInt16,
        on node: any StorageNode, server: ObjectServer, fetcher: ObjectFetcher, eventLoop: any EventLoop
    ) {
        self.versions = versions
        self.policy = policy
        self.device = device
        self.log = log
        self.source = source
        self.node = node
        self.server = server
        self.fetcher = fetcher
        self.eventLoop = eventLoop
        promise = eventLoop.makePromise()
        outcomes = Array(repeating: .nothing, count: versions.count)
        left = versions.count
    }

    /// On the event loop. One outcome for each version; never fails.
    func start() -> EventLoopFuture<[ObjectFetch.Outcome]> {
        askNext()
        return promise.futureResult
    }

    private func askNext() { log.scheduler.whenDue(.repair, on: eventLoop, ask) }

    private func ask() {
        let first = answered
        let query = ObjectsQuery(device: source, policy: policy, hashes: versions[first...].map(\.hash))
        node.ask(.replication(.objects(query)), within: Self.timeout, on: eventLoop).assumeIsolated().whenSuccess {
            [self] reply in
            guard case .replication(.objects(let objects)) = reply, !objects.isEmpty,
                objects.count <= versions.count - first
            else { return fetchRest() }
            answered += objects.count
            // The next answer is on its way while this one is written.
            if answered < versions.count { askNext() }
            FenceExchange(server: server, log: log, eventLoop: eventLoop).learn(fromSource: source) { [self] failure in
                guard let failure else { return store(objects, from: first) }
                for index in first..<first + objects.count { end(index, .failed(failure)) }
            }
        }
    }

    /// What cannot be had with the others may be had by itself.
    private func fetchRest() {
        let rest = answered..<versions.count
        answered = versions.count
        for index in rest { fetchAlone(index) }
    }

    private func fetchAlone(_ index: Int) {
        fetcher.fetch(versions[index], policy: policy, to: device, from: source).assumeIsolated().whenSuccess {
            [self] in end(index, $0, isCounted: true)
        }
    }

    private func store(_ objects: [ReplicaObject], from first: Int) {
        var deletions: [(index: Int, deletion: ObjectFetcher.Deletion)] = []
        for (index, object) in zip(first..., objects) {
            switch object {
            case .absent:
                fetcher.overruleGivenUp(key(index), of: source, on: device, log)
                end(index, .nothing)
            case .failed(let reason): end(index, .failed(StorageFailure(reason)))
            case .tombstone(let timestamp):
                deletions.append((index, ObjectFetcher.Deletion(key: key(index), timestamp: timestamp)))
            case .object(let object): store(object, at: index)
            }
        }
        store(deletions)
    }

    private func store(_ deletions: [(index: Int, deletion: ObjectFetcher.Deletion)]) {
        var (passed, waiting) = (Array(deletions.prefix(0)), deletions.count)
        for entry in deletions {
            fetcher.screen(.init(entry.deletion, from: source), on: device, log) { [self] refusal in
                if let refusal { end(entry.index, .failed(refusal)) } else { passed.append(entry) }
                waiting -= 1
                guard waiting == 0 else { return }
                fetcher.store(passed.map(\.deletion), on: device, log, isPatient: true) { [self, passed] in
                    written(passed[$0].index, $1, object: nil)
                }
            }
        }
    }

    private func store(_ object: ObjectReply, at index: Int) {
        guard let body = object.body else { return fetchAlone(index) }
        guard Int64(body.readableBytes) == object.bodyLength else {
            return end(index, .failed(StorageFailure(.malformed, "a body of another length than was said")))
        }
        fetcher.screen(.init(object, of: key(index), from: source), on: device, log) { [self] refusal in
            if let refusal { end(index, .failed(refusal)) } else { write(object, body, at: index) }
        }
    }

    private func write(_ object: ObjectReply, _ body: ByteBuffer, at index: Int) {
        let key = key(index)
        if let error = ExpiryIndex.note(object.head, of: key, timestamp: object.timestamp.rawValue, in: log, .none) {
            return written(index, .failed(error), object: object)
        }
        let write = Write.restore(
            key, timestamp: object.timestamp.rawValue, dataTimestamp: object.dataTimestamp.rawValue,
            metadata: object.head, body: .inline(body))
        server.submit(write, to: log, on: eventLoop, isPatient: true) { [self] in written(index, $0, object: object) }
    }

    private func key(_ index: Int) -> ObjectKey { ObjectKey(policy: policy, hash: versions[index].hash) }

    /// - Parameter object: nil for a tombstone.
    private func written(_ index: Int, _ outcome: WriteOutcome, object: ObjectReply?) {
        fetcher.settle(outcome, of: object, key(index), from: source, on: device, log)
        end(index, ObjectFetch.Outcome(outcome, bytes: object?.bodyLength ?? 0))
    }

    /// - Parameter isCounted: whether the fetcher has it in its figures.
    private func end(_ index: Int, _ outcome: ObjectFetch.Outcome, isCounted: Bool = false) {
        outcomes[index] = outcome
        if !isCounted, case .stored(let bytes) = outcome { fetcher.count(bytes) }
        left -= 1
        if left == 0 { promise.succeed(outcomes) }
    }
}
