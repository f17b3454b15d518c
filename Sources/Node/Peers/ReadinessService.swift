package import ClusterMap
package import Daemon
import Diagnostics
import JSON
package import Logging
import Membership
package import NIOCore
import RemoteCalls
package import StorageWire
import Synchronization

/// Gathers what `Readiness` needs from the other nodes. It sends nothing until somebody asks.
///
/// All who ask within `maxAge` share one round, so a flood of probes costs no more than a single client's.
package final class ReadinessService: Sendable {
    private struct Links: StoredValue {
        let phase: String
        let unreached: [String]
    }

    private struct Decision {
        let mapVersion: UInt64
        let conditions: [String: NodeCondition]
        let readiness: Readiness
    }

    /// Together they stay below the two seconds that HAProxy gives a check.
    private static let pingTimeout = TimeAmount.seconds(1)
    private static let linksCall = NodeCall<Nothing, Links>("node.links", timeout: .milliseconds(1700))

    private let map: MapService
    private let calls: NodeCalls
    private let workers: WorkerPool
    private let logger: Logger
    private let ownStatus: @Sendable () -> NodeStatus
    private let startedAt = NIODeadline.now()
    private let isStopping = Atomic(false)
    /// Not taken from `last`, which may be about an earlier outage.
    private let hasNoQuorum = Atomic(false)
    private let pings = RecentResult<[String]>()
    private let rounds = RecentResult<Readiness>()
    private let last = Mutex<Decision?>(nil)

    package init(
        _ member: MemberContext, workers: WorkerPool, logger: Logger, ownStatus: @escaping @Sendable () -> NodeStatus
    ) {
        map = member.map
        calls = member.calls
        self.workers = workers
        self.logger = logger
        self.ownStatus = ownStatus
        calls.own.serveLater(Self.linksCall) { [weak self] _, respond in
            guard let self else { return respond(.success(Links(phase: "stopping", unreached: []))) }
            unreached().whenSuccess { respond(.success(Links(phase: self.phase.rawValue, unreached: $0))) }
        }
        calls.own.serveLater(NodeReadiness.call) { [weak self] _, respond in
            guard let self else { return respond(.failure(StorageFailure(.closing))) }
            readiness().whenSuccess {
                respond(.success(NodeReadiness(reason: $0.obstacle?.reason, whyNeeded: $0.whyNeeded)))
            }
        }
    }

    /// Never fails. Any thread may call it.
    package func readiness() -> EventLoopFuture<Readiness> {
        rounds.value(maxAge: maxAge, on: map.eventLoop, round).map { [self] known in
            var readiness = known
            if isStopping.load(ordering: .relaxed) { readiness.noteStop() }
            return readiness
        }
    }

    /// By the last round, for a caller that asks every second. It starts none while all nodes are up.
    package var lacksQuorum: Bool {
        if map.probes.values.contains(where: { !$0.isUp }) {
            readiness().whenSuccess { [self] in hasNoQuorum.store($0.obstacle == .noQuorum, ordering: .relaxed) }
        } else {
            hasNoQuorum.store(false, ordering: .relaxed)
        }
        return hasNoQuorum.load(ordering: .relaxed)
    }

    /// Makes the node unready for good, and keeps the others from counting on it.
    package func announceStop() { isStopping.store(true, ordering: .relaxed) }

    /// Longer in a large cluster, where every node asks every other.
    private var maxAge: TimeAmount { max(.seconds(1), .milliseconds(20 * Int64(map.peers.count))) }

    /// At first, the others' reports may be about this node's previous process and address.
    private var phase: NodeCondition.Phase {
        if isStopping.load(ordering: .relaxed) { return .stopping }
        return !map.peers.isEmpty && NIODeadline.now() - startedAt < maxAge ? .starting : .serving
    }

    private func round() -> EventLoopFuture<Readiness> {
        let phase = self.phase
        let asked = map.peers.map { id, peer in condition(of: id, peer).map { (id, $0) } }
        return EventLoopFuture.whenAllSucceed(asked, on: map.eventLoop).and(unreached()).flatMap {
            [self] others, missed in
            workers.run(on: map.eventLoop, inBackground: false) { [self] () -> Readiness in
                var conditions = [map.nodeID: NodeCondition(ownStatus(), phase: phase, unreached: Set(missed))]
                for (id, condition) in others { conditions[id] = condition }
                return decide(conditions)
            }
        }.recover { _ in .stopped }
    }

    /// May walk the rings.
    private func decide(_ conditions: [String: NodeCondition]) -> Readiness {
        guard let current = map.map else { return .stopped }
        let before = last.withLock { $0 }
        if let before, before.mapVersion == current.version, before.conditions == conditions { return before.readiness }
        let readiness = Readiness(of: map.nodeID, in: current, conditions: conditions)
        last.withLock { $0 = Decision(mapVersion: current.version, conditions: conditions, readiness: readiness) }
        guard readiness.obstacle != before?.readiness.obstacle else { return readiness }
        if let obstacle = readiness.obstacle {
            logger.notice("The node is not ready", metadata: ["reason": "\(obstacle.reason)"])
        } else {
            logger.notice("The node is ready")
        }
        return readiness
    }

    /// `nil` if the node does not respond, or has yet to open its devices.
    private func condition(of id: String, _ peer: MapService.Peer) -> EventLoopFuture<NodeCondition?> {
        let response = map.eventLoop.makePromise(of: CallResponse?.self)
        calls.send(Self.linksCall.message(Nothing()), to: id, timeout: Self.linksCall.timeout) { response.succeed($0) }
        return ask(peer, .status, on: map.eventLoop).and(response.futureResult).map { reply, response in
            guard case .status(let status) = reply, let response, let links = try? Self.linksCall.read(response)
            else { return nil }
            let phase = NodeCondition.Phase(rawValue: links.phase) ?? .starting
            return NodeCondition(status, phase: phase, unreached: Set(links.unreached))
        }
    }

    /// The ids of the nodes that some event loop cannot reach. Each loop has connections of its own.
    private func unreached() -> EventLoopFuture<[String]> {
        pings.value(maxAge: maxAge, on: map.eventLoop) {
            var misses: [EventLoopFuture<String?>] = []
            for (id, peer) in map.peers {
                for eventLoop in map.group.makeIterator() {
                    let miss = ask(peer, .readMap(newerThan: .max), on: eventLoop).map { reply -> String? in
                        guard case .mapStanding(let standing) = reply else { return id }
                        return standing.node == Array(id.utf8) ? nil : id
                    }
                    misses.append(miss)
                }
            }
            return EventLoopFuture.whenAllSucceed(misses, on: map.eventLoop).map { Set($0.compactMap { $0 }).sorted() }
        }
    }

    private func ask(_ peer: MapService.Peer, _ request: StorageRequest, on eventLoop: any EventLoop)
        -> EventLoopFuture<StorageReply>
    {
        let reply = eventLoop.makePromise(of: StorageReply.self)
        map.ask(peer.remote, request, on: eventLoop, timeout: Self.pingTimeout) { reply.succeed($0) }
        return reply.futureResult
    }
}

/// The result of work that callers share while it is recent. Its age counts from the start of the work.
private final class RecentResult<Value: Sendable>: Sendable {
    private struct Entry {
        let startedAt: NIODeadline
        let result: EventLoopFuture<Value>
    }

    private let entry = Mutex<Entry?>(nil)

    func value(maxAge: TimeAmount, on eventLoop: any EventLoop, _ work: () -> EventLoopFuture<Value>)
        -> EventLoopFuture<Value>
    {
        let now = NIODeadline.now()
        let (result, promise) = entry.withLock { entry -> (EventLoopFuture<Value>, EventLoopPromise<Value>?) in
            if let entry, now - entry.startedAt < maxAge { return (entry.result, nil) }
            let promise = eventLoop.makePromise(of: Value.self)
            entry = Entry(startedAt: now, result: promise.futureResult)
            return (promise.futureResult, promise)
        }
        if let promise { work().cascade(to: promise) }
        return result
    }
}
