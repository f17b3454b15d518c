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
        let extraRows = (0..<target.writeShape.extraRows).compactMap {
            target.putRow(target.primaries.count + $0, nil, timestamp)
        }
        askAll(rows: extraRows) { [target] index in
            .deleteObject(
                DeleteObject(
                    address: target.address(index), timestamp: timestamp, row: target.row(index), name: target.object))
        } then: { [self] replies in
            let isRefused = replies.contains { if case .superseded = $0 { true } else { false } }
            let listed = replies.count { if case .stored(rowStored: true) = $0 { true } else { false } }
            if !isRefused, Quorum(replicas: replies.count).isMajority(listed) || target.isEventual { return end(.missing) }
            guard retries.allowsAnother(at: loop.eventLoop.now) else {
                let reason = "the object was deleted, and a listing may still show it"
                return end(.unavailable(StorageFailure(.busy, reason)))
            }
            loop.eventLoop.assumeIsolated().scheduleTask(in: isRefused ? .zero : Self.pause) { [self] in look() }
        }
    }

    /// - Parameter then: called when all have answered.
    private func askAll(rows: [PutRow] = [], _ make: (Int) -> StorageRequest, then: @escaping ([StorageReply]) -> Void) {
        var replies: [StorageReply] = []
        let fanOut = FanOut(loop) { [target] reply, index in
            if index >= target.primaries.count, case .superseded = reply {
                // A newer write of the name is listed already.
                replies.append(.stored(rowStored: true))
            } else {
                replies.append(reply)
            }
            if replies.count == target.primaries.count + rows.count { then(replies) }
        }
        self.fanOut?.end()
        self.fanOut = fanOut
        for index in target.primaries.indices {
            fanOut.ask(make(index), device: target.primaries[index], index: index, timeout: loop.limits.writeTimeout)
        }
        for (index, row) in zip(target.primaries.count..., rows) {
            fanOut.ask(.putRow(row), device: row.table.device, index: index, timeout: loop.limits.writeTimeout)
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
