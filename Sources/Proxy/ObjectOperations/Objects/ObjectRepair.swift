import NIOCore
import Ring
import StorageWire

/// Brings every replica to what a read finds of an object, when new metadata for it was refused: a put that only a minority had taken when it was cut off, or
/// a deletion that came between the reading of the object and the writing of its metadata.
///
/// Both keep their timestamps, so that they win over nothing newer. Bound to its event loop.
final class ObjectRepair {
    enum Outcome {
        /// Something is there, which can be read again.
        case found
        /// Nothing is there, and no listing shows it.
        case missing
        case unavailable(StorageFailure)
    }

    private let loop: ProxyLoop
    private let target: ObjectTarget
    private var read: ObjectRead?
    private var fanOut: FanOut?
    private var completion: ((Outcome) -> Void)?
    private var retries: RetryWindow

    private static let patience = TimeAmount.seconds(2)
    private static let pause = TimeAmount.milliseconds(50)

    private init(_ loop: ProxyLoop, _ target: ObjectTarget, completion: @escaping (Outcome) -> Void) {
        self.loop = loop
        self.target = target
        self.completion = completion
        retries = RetryWindow(Self.patience, from: loop.eventLoop.now)
    }

    static func run(_ loop: ProxyLoop, _ target: ObjectTarget, completion: @escaping (Outcome) -> Void) {
        ObjectRepair(loop, target, completion: completion).look()
    }

    private func look() {
        read?.end()
        // The closures keep the repair until its end.
        let read = ObjectRead(loop, target: target, wanted: .head, newest: true) { [self] found in
            switch found {
            // A majority has it now: the read has seen to that.
            case .found where !target.isEventual: end(.found)
            case .found: copy()
            case .notFound(let timestamp): if timestamp == .never { end(.missing) } else { delete(timestamp) }
            case .unavailable(let failure): end(.unavailable(failure))
            }
        }
        self.read = read
        read.start()
    }

    /// Where the first answer counts, nobody else may have it.
    private func copy() {
        guard let source = read?.sourceDevice else { return end(.found) }
        askAll { [target] index in
            .replication(
                .fetch(
                    FetchObjects(
                        device: target.primaries[index], source: source, policy: target.policy, hashes: [target.hash])))
        } then: { [self] _ in
            end(.found)
        }
    }

    /// A replica that hears of the deletion only now may have taken metadata of a later time a moment before: then a read finds that, and has the deletion
    /// written above it. Listings go by a majority, so that is how many have to have taken it.
    private func delete(_ timestamp: Timestamp) {
        askAll { [target] index in
            .deleteObject(
                DeleteObject(
                    address: target.address(index), timestamp: timestamp, row: target.row(index), name: target.object))
        } then: { [self] replies in
            if target.isEventual { return list(timestamp, besides: replies) { [self] _ in end(.missing) } }
            if replies.contains(where: { if case .superseded = $0 { true } else { false } }) { return retry(in: .zero) }
            let stored = replies.count { if case .stored = $0 { true } else { false } }
            guard Quorum(replicas: replies.count).isMajority(stored) else { return retry(in: Self.pause) }
            list(timestamp, besides: replies) { [self] isListed in
                if isListed { end(.missing) } else { retry(in: Self.pause) }
            }
        }
    }

    /// Writes the extra rows of the deletion and, if too few replicas have written theirs, those of the replicas that
    /// have failed.
    ///
    /// - Parameter then: gets whether a majority of all rows is stored.
    private func list(_ timestamp: Timestamp, besides replies: [StorageReply], then: @escaping (Bool) -> Void) {
        let extra = replies.count..<replies.count + target.writeShape.extraRows
        let quorum = Quorum(replicas: extra.upperBound)
        var listed = replies.count { if case .stored(rowStored: true) = $0 { true } else { false } }
        let failed = replies.indices.filter { if case .failed = replies[$0] { true } else { false } }
        let rows = (Array(extra) + (quorum.isMajority(listed) ? [] : failed)).compactMap {
            target.putRow($0, nil, timestamp)
        }
        ask(rows.map { (.putRow($0), $0.table.device) }) { replies in
            for (index, reply) in replies.enumerated() {
                if case .stored = reply { listed += 1 }
                // A newer write of the name is listed already. A failed replica's row may be of the refused metadata.
                if case .superseded = reply, index < extra.count { listed += 1 }
            }
            then(quorum.isMajority(listed))
        }
    }

    private func retry(in pause: TimeAmount) {
        guard retries.allowsAnother(at: loop.eventLoop.now) else {
            return end(.unavailable(StorageFailure(.busy, "the object was deleted, and a listing may still show it")))
        }
        loop.eventLoop.assumeIsolated().scheduleTask(in: pause) { [self] in look() }
    }

    private func askAll(_ make: (Int) -> StorageRequest, then: @escaping ([StorageReply]) -> Void) {
        ask(target.primaries.indices.map { (make($0), target.primaries[$0]) }, then: then)
    }

    /// - Parameter then: gets all replies, in the order of the requests.
    private func ask(_ requests: [(StorageRequest, device: UInt16)], then: @escaping ([StorageReply]) -> Void) {
        guard !requests.isEmpty else { return then([]) }
        var replies = [StorageReply?](repeating: nil, count: requests.count)
        let fanOut = FanOut(loop) { reply, index in
            replies[index] = reply
            let arrived = replies.compactMap(\.self)
            if arrived.count == replies.count { then(arrived) }
        }
        self.fanOut?.end()
        self.fanOut = fanOut
        for (index, (request, device)) in requests.enumerated() {
            fanOut.ask(request, device: device, index: index, timeout: loop.limits.writeTimeout)
        }
    }

    private func end(_ outcome: Outcome) {
        let completion = completion
        self.completion = nil
        read?.end()
        read = nil
        fanOut?.end()
        fanOut = nil
        completion?(outcome)
    }
}
