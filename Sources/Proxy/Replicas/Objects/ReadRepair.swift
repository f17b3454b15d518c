import NIOCore
import StorageWire

/// Brings replicas that a read found behind up to what it answers.
///
/// What only a minority has, because the write is under way or was cut off, is shown to nobody before a majority has it: who reads afterwards must not
/// find something older. What a majority has is repaired beside the answer; there, large bodies and changed heads are left to the replicator.
struct ReadRepair {
    enum Newest {
        /// That the replica of this index has.
        case tombstone(Timestamp, from: Int)
        /// What the replica of this index has.
        case object(ObjectReply, from: Int)

        var version: ReadQuorum.Version {
            switch self {
            case .tombstone(let timestamp, _): .tombstone(timestamp)
            case .object(let reply, _): reply.version
            }
        }

        var source: Int {
            switch self {
            case .tombstone(_, let index), .object(_, let index): index
            }
        }
    }

    enum Outcome {
        case done
        /// A replica has something else by now: metadata that came for an older body, or a later write. If that one was conditional, it may have succeeded only
        /// because nobody was shown what was to be repaired.
        case refused
        case failed
    }

    let loop: ReplicaLoop
    let target: ObjectTarget
    let newest: Newest

    private static let fenceTimeout = TimeAmount.milliseconds(500)

    /// - Parameters:
    ///   - stale: replicas that are behind.
    ///   - needed: how many of them have to be repaired before it is over.
    ///   - completion: may be called before this returns.
    func run(_ stale: [Int], needed: Int, completion: @escaping (Outcome) -> Void) {
        guard stale.count >= needed else { return completion(.failed) }
        guard needed > 0, target.containerHistory == nil, target.primaries.count > 2, let stamp = target.stamp else {
            return send(stale, needed: needed, hasFence: target.containerHistory != nil, completion)
        }
        // The reader knows of no snapshot. A replica that has missed the fence would not refuse the repair.
        let source = target.address(newest.source)
        loop.executor.spawn {
            var read = ReadObject(address: source, wanted: .version, isOwn: true)
            read.stamp = stamp
            let reply = await loop.replicas.ask(.readObject(read), device: source.device, timeout: Self.fenceTimeout)
            let hasFence = if case .failed(let failure) = reply { failure.reason == .closed } else { false }
            send(stale, needed: needed, hasFence: hasFence, completion)
        }
    }

    private func send(_ stale: [Int], needed: Int, hasFence: Bool, _ completion: @escaping (Outcome) -> Void) {
        var needed = needed
        var unanswered = stale.count
        var isRefused = false
        var completion: ((Outcome) -> Void)? = completion
        weak var asked: FanOut?
        func end(_ outcome: Outcome) {
            let told = completion
            completion = nil
            told?(outcome)
        }
        if needed == 0 { end(.done) }
        let fanOut = FanOut(loop) { reply, index in
            func ask(_ request: StorageRequest) {
                asked?.ask(request, device: target.primaries[index], index: index, timeout: loop.limits.readTimeout)
            }
            if completion != nil, mayBeNewer(reply) {
                return ask(.readObject(ReadObject(address: target.address(index), wanted: .version)))
            }
            // It has given up a later write. When it is to fetch what counts, it has that written again.
            if completion != nil, case .conditionFailed = reply { return ask(fetch(to: index)) }
            if completion != nil, case .failed(let failure) = reply, failure.reason == .closed {
                return ask(fetch(to: index))
            }
            unanswered -= 1
            switch outcome(of: reply) {
            case .done: needed -= 1
            case .refused: isRefused = true
            case .failed: break
            }
            if needed == 0 { end(.done) } else if unanswered < needed { end(isRefused ? .refused : .failed) }
            if unanswered == 0 { asked?.end() }
        }
        asked = fanOut
        for index in stale {
            guard let request = request(index, isAwaited: completion != nil, hasFence: hasFence) else { continue }
            fanOut.ask(
                request, device: target.primaries[index], index: index, timeout: loop.limits.readTimeout)
        }
        // Its closure keeps what has to be known until the last answer.
        if completion == nil { fanOut.detach() }
    }

    private func request(_ index: Int, isAwaited: Bool, hasFence: Bool) -> StorageRequest? {
        // What is not on a majority may be a failed write. A device that fetches it checks that against its fence.
        if isAwaited, hasFence { return fetch(to: index) }
        let stamp = isAwaited ? target.stamp : nil
        switch newest {
        case .tombstone(let timestamp, _):
            return .deleteObject(
                DeleteObject(
                    address: target.address(index), timestamp: timestamp, row: target.row(index), name: target.object,
                    stamp: stamp))
        case .object(let object, _):
            if let body = object.body, object.timestamp == object.dataTimestamp {
                return .putObject(
                    PutObject(
                        address: target.address(index), timestamp: object.timestamp, condition: .none,
                        row: target.row(index), head: object.head, body: body, reserveAccess: target.reserveAccess,
                        stamp: stamp))
            }
            return isAwaited ? fetch(to: index) : nil
        }
    }

    private func fetch(to index: Int) -> StorageRequest {
        let fetch = FetchObjects(
            device: target.primaries[index], source: target.primaries[newest.source], policy: target.policy,
            hashes: [target.hash], reserveAccess: target.reserveAccess)
        return .replication(.fetch(fetch))
    }

    /// Whether the replica says no more than that it has this or something newer.
    private func mayBeNewer(_ reply: StorageReply) -> Bool {
        switch reply {
        case .superseded, .replication(.fetched([true])): true
        default: false
        }
    }

    private func outcome(of reply: StorageReply) -> Outcome {
        switch reply {
        case .stored, .superseded, .replication(.fetched([true])): .done
        case .replication(.fetched): .refused
        case .object(let object): object.version.hasBody(of: newest.version) ? .done : .refused
        case .tombstone(let timestamp): .tombstone(timestamp) == newest.version ? .done : .refused
        default: .failed
        }
    }
}
