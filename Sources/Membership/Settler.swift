package import ClusterMap
import Logging
import NIOCore
package import StorageWire
import Synchronization

/// Notices when the data has followed the rings, and has the map say so: then what rested may move, until nothing is left to.
///
/// One node does it, the first of the map that is active and answers; the others see that it does and wait. It asks all nodes for the state of
/// their devices every few seconds while the map waits for data, a few at a time. While a node or a device is absent, the rest can settle: see `PartialSettling`.
package final class Settler: Sendable {
    /// Asks a node, which may be this one, whether it has caught up. `then` may be called on any thread.
    package typealias Confirm =
        @Sendable (_ node: String, PartialSettling, _ then: @escaping @Sendable (Bool) -> Void) -> Void

    private struct State {
        var isBusy = false
        /// No check before it.
        var due = NIODeadline.distantPast
        var pause = Settler.interval
    }

    private let map: MapService
    private let confirm: Confirm
    private let ownStatus: @Sendable () -> NodeStatus
    private let eventLoop: any EventLoop
    private let state = Mutex(State())

    private static let interval = TimeAmount.seconds(1)
    /// Between two checks while a node does not answer.
    private static let longestPause = TimeAmount.seconds(10)
    /// For each node of a large cluster, so that asking them all costs little.
    private static let pausePerNode = TimeAmount.milliseconds(20)
    /// Nodes that are asked at once.
    private static let width = 8

    package init(_ map: MapService, confirm: @escaping Confirm, ownStatus: @escaping @Sendable () -> NodeStatus) {
        self.map = map
        self.confirm = confirm
        self.ownStatus = ownStatus
        eventLoop = map.eventLoop
    }

    package func start() {
        eventLoop.scheduleRepeatedTask(initialDelay: Self.interval, delay: Self.interval) { [weak self] _ in
            self?.check()
        }
    }

    private func check() {
        guard let map = map.map, map.previous != nil, let own = map.node(self.map.nodeID),
            state.withLock({ state in
                guard !state.isBusy, state.due <= eventLoop.now else { return false }
                state.isBusy = true
                return true
            })
        else { return }
        let order = map.nodes.filter { $0.state == .active } + map.nodes.filter { $0.state != .active }
        passTurn(order.prefix { $0.id != own.id }, map)
    }

    /// Leaves the work to the first of these nodes that answers, and does it when none does.
    private func passTurn(_ before: ArraySlice<MapNode>, _ map: ClusterMap) {
        guard let first = before.first else { return askAll(map) }
        guard let peer = self.map.peers[first.id] else { return passTurn(before.dropFirst(), map) }
        self.map.ask(peer.remote, .readMap(newerThan: .max), on: eventLoop) { [self] reply in
            if case .mapStanding = reply { end(isComplete: true, map) } else { passTurn(before.dropFirst(), map) }
        }
    }

    private func askAll(_ map: ClusterMap) {
        let statuses = NIOLoopBoundBox([String: NodeStatus](), eventLoop: eventLoop)
        let isComplete = NIOLoopBoundBox(true, eventLoop: eventLoop)
        let isRaisingQuorum = ReplicaGrowth(map).isRaisingQuorum
        BoundedTasks.run(map.nodes.count, width: Self.width, on: eventLoop) { [self] index in
            let node = map.nodes[index]
            return status(of: node).map { status in
                statuses.value[node.id] = status
                if status == nil { isComplete.value = false }
            }
        }.assumeIsolated().whenComplete { [self] _ in
            if isRaisingQuorum, Settling(map, statuses: statuses.value).lacksDevice {
                return undoReplicaStep(map)
            }
            guard Settling(map, statuses: statuses.value).isSettled else {
                guard let partial = PartialSettling(map, statuses: statuses.value) else {
                    return end(isComplete: isComplete.value, map)
                }
                return settle(partial, with: statuses.value.keys.sorted())
            }
            settle(map)
        }
    }

    /// - Parameter nodes: the ids of those that have responded.
    private func settle(_ partial: PartialSettling, with nodes: [String]) {
        let haveCaughtUp = NIOLoopBoundBox(true, eventLoop: eventLoop)
        BoundedTasks.run(nodes.count, width: Self.width, on: eventLoop) { [self] index in
            guard haveCaughtUp.value else { return eventLoop.makeSucceededVoidFuture() }
            let promise = eventLoop.makePromise(of: Bool.self)
            confirm(nodes[index], partial) { promise.succeed($0) }
            return promise.futureResult.map { if !$0 { haveCaughtUp.value = false } }
        }.assumeIsolated().whenComplete { [self] _ in
            guard haveCaughtUp.value else { return end(isComplete: false, partial.map) }
            map.propose(partial.change) { [self] result in
                if case .success(let result) = result {
                    map.logger.notice(
                        "Replication has caught up where absent devices have no part; those partitions can move again",
                        metadata: ["version": "\(result.version)", "moved": "\(result.moved.reduce(0, +))"])
                }
                end(isComplete: false, partial.map)
            }
        }
    }

    private func status(of node: MapNode) -> EventLoopFuture<NodeStatus?> {
        let promise = eventLoop.makePromise(of: NodeStatus?.self)
        if node.id == map.nodeID {
            promise.succeed(ownStatus())
        } else if let peer = map.peers[node.id] {
            map.ask(peer.remote, .status, on: eventLoop) { reply in
                if case .status(let status) = reply { promise.succeed(status) } else { promise.succeed(nil) }
            }
        } else {
            promise.succeed(nil)
        }
        return promise.futureResult
    }

    private func settle(_ map: ClusterMap) {
        self.map.propose(.settle(version: map.version)) { [self] result in
            switch result {
            case .success(let result):
                self.map.logger.notice(
                    "Replication has caught up with the rings; waiting partitions can move again",
                    metadata: [
                        "version": "\(result.version)", "moved": "\(result.moved.reduce(0, +))",
                        "still_on_draining": "\(result.unmoved.reduce(0, +))",
                    ])
            case .failure(let error):
                // Another change came first, or no majority answers: the next check sees what is.
                self.map.logger.info(
                    "The data has settled, but the cluster map cannot be updated right now", metadata: ["reason": "\(error)"])
            }
            end(isComplete: true, map)
        }
    }

    /// The earlier replicas may have a majority where the present ones do not.
    private func undoReplicaStep(_ map: ClusterMap) {
        self.map.propose(.rebalance(settled: false)) { [self] result in
            if case .success = result {
                self.map.logger.notice("A device is unavailable; the next replica is added when it is back")
            }
            end(isComplete: false, map)
        }
    }

    private func end(isComplete: Bool, _ map: ClusterMap) {
        state.withLock { state in
            let least = max(Self.interval, Self.pausePerNode * map.nodes.count)
            state.pause = isComplete ? least : min(max(least, state.pause * 2), Self.longestPause)
            state.due = eventLoop.now + state.pause
            state.isBusy = false
        }
    }
}
