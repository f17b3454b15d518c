import NIOCore
import Ring
import StorageWire

/// Asks a majority for the state of a container or account.
///
/// Keeps itself until it has answered. Bound to its event loop.
package final class TableRead: DeadlineQueue.Entry {
    typealias Outcome = Result<TableState, StorageFailure>

    private let loop: ReplicaLoop
    private let target: TableTarget
    private let begun: NIODeadline
    private var quorum: TableQuorum
    private var fanOut: FanOut?
    private var completion: ((Outcome) -> Void)?
    private var lastFailure = StorageFailure(.unreachable)
    private let acceptsMinority: ((TableState) -> Bool)?
    private var isChecked = true

    private init(
        _ loop: ReplicaLoop, _ target: TableTarget, acceptsMinority: ((TableState) -> Bool)?, floor: Timestamp = .never,
        completion: @escaping (Outcome) -> Void
    ) {
        self.loop = loop
        self.target = target
        begun = loop.eventLoop.now
        self.acceptsMinority = acceptsMinority
        quorum = TableQuorum(replicas: target.primaries.count, floor: floor)
        self.completion = completion
    }

    /// - Parameter acceptsMinority: asked when no majority can be reached, whether what the others say will do.
    static func run(
        _ loop: ReplicaLoop, _ target: TableTarget, acceptsMinority: ((TableState) -> Bool)? = nil,
        completion: @escaping (Outcome) -> Void
    ) {
        let read = TableRead(
            loop, target, acceptsMinority: acceptsMinority, completion: completion)
        read.start()
    }

    /// Waits for the majority that has acknowledged this `TableHead.floor`, even if others reply sooner.
    static func run(
        _ loop: ReplicaLoop, _ target: TableTarget, floor: Timestamp, completion: @escaping (Outcome) -> Void
    ) {
        TableRead(loop, target, acceptsMinority: nil, floor: floor, completion: completion).start()
    }

    /// Gives what the table's own replicas hold, even if it is lost.
    static func runUnchecked(_ loop: ReplicaLoop, _ target: TableTarget, completion: @escaping (Outcome) -> Void) {
        let read = TableRead(loop, target, acceptsMinority: nil, completion: completion)
        read.isChecked = false
        read.start()
    }

    private func start() {
        let fanOut = FanOut(loop) { reply, index in self.receive(reply, from: index) }
        self.fanOut = fanOut
        loop.watch(self, for: loop.tableTimes.patience)
        for (index, device) in target.primaries.enumerated() where completion != nil {
            fanOut.ask(
                .readTable(target.address(device)), device: device, index: index, timeout: loop.limits.readTimeout)
        }
    }

    package override func expired() {
        act(on: quorum.receiveSilence())
        if completion != nil { loop.watch(self, for: loop.tableTimes.patience) }
    }

    private func receive(_ reply: StorageReply, from index: Int) {
        loop.tableTimes.note(loop.eventLoop.now - begun)
        let action: TableQuorum.Action
        switch reply {
        case .table(let table): action = quorum.receive(table, from: index)
        case .failed(let failure):
            lastFailure = failure
            action = quorum.receiveFailure(from: index)
        default: action = quorum.receiveFailure(from: index)
        }
        act(on: action)
    }

    private func act(on action: TableQuorum.Action) {
        switch action {
        case .wait:
            // A far minority could only settle a disagreement, and callers can do without that.
            guard
                loop.cluster.hasNearQuorum(quorum.majority, of: target.primaries, progress: { quorum.progress(of: $0) })
            else { return }
            // A read with a floor may still need the far replicas.
            let next = quorum.receiveSilence()
            if next != .wait { act(on: next) }
        case .fail:
            if let acceptsMinority {
                // One that still answers may be enough.
                guard quorum.isComplete else { return }
                if let state = quorum.minorityState(), acceptsMinority(state) { return finish(.success(state)) }
            }
            finish(.failure(lastFailure))
        case .done:
            do throws(WireError) {
                finish(.success(try quorum.state()))
            } catch {
                finish(.failure(StorageFailure(.corrupt, "\(error)")))
            }
        }
    }

    private func finish(_ outcome: Outcome) {
        let completion = completion
        self.completion = nil
        loop.unwatch(self)
        fanOut?.end()
        fanOut = nil
        guard let completion else { return }
        guard isChecked, case .success(let stored) = outcome else { return completion(outcome) }
        let state = loop.addingImpliedSettings(to: stored)
        guard state.wasCreated, !state.isSharded else { return examine(state, completion) }
        // A container that was lost with all its shards is rebuilt without any.
        loop.shards.forget(target.hash)
        completion(.success(state))
    }

    /// For a table that may be lost, or whose rows are in shards.
    private func examine(_ state: TableState, _ completion: @escaping (Outcome) -> Void) {
        let outcome = Outcome.success(state)
        guard state.wasCreated, let head = state.head else {
            return LostListing.check(loop, target, state) { completion($0.map { .failure($0) } ?? outcome) }
        }
        loop.shards.expect(
            head.sharding?.layoutVersion ?? 0, loop, account: target.account, container: target.container,
            hash: target.hash)
        guard head.put <= head.deleted else { return completion(outcome) }
        // A deleted container lives on if it has objects, and the totals may not know yet.
        ShardedListing.run(loop, target, ListTable(table: target.address(0), limit: 1)) { result in
            switch result {
            case .failure(let failure): completion(.failure(failure))
            case .success(let (count, _)):
                var state = state
                if count == 0 { state.sums = [] }
                if count > state.rows { state.sums = [TableSum(policy: head.policy, rows: 1, bytes: 0, count: 1)] }
                completion(.success(state))
            }
        }
    }
}
