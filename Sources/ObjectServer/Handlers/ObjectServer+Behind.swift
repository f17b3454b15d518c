import DeviceLog
import NIOCore
import Ring
import StorageWire
import Synchronization

/// Reads and writes on a device that is behind in the partition: it belongs to it since lately and has not got everything yet, or it has lost records.
extension ObjectServer {
    /// The others of a partition whose word a device that is behind needs: with it, every acknowledged write is known, since each is on a
    /// majority.
    package static func othersNeeded(replicas: Int) -> Int { Quorum(replicas: replicas).witnesses }

    private static let timeout = TimeAmount.seconds(2)

    /// Asks the other replicas, and the device whose place this one took, brings what is newer there, and answers then.
    func readBehind(_ read: ReadObject, from log: DeviceLog, source: UInt16?, call: ServerCall) {
        askOthers(read.address, source: source, on: call.eventLoop) { [self] result in
            switch result {
            case .failure(let failure): call.reply(.failed(failure))
            case .success(let others):
                answerBehind(read, from: log, others.holdings, majority: others.majority, others.desk, call: call)
            }
        }
    }

    /// When the newest write of an object came that may have been acknowledged: what this device has does not tell. A majority with a device in it that knows
    /// nothing would take a write for the newest that is not.
    func newestElsewhere(
        _ address: ObjectAddress, source: UInt16?, stamp: ContainerEpoch?, on eventLoop: any EventLoop,
        then: @escaping (Result<Timestamp, StorageFailure>) -> Void
    ) {
        askOthers(address, source: source, stamp: stamp, on: eventLoop) { result in
            then(result.map { $0.holdings.compactMap(\.version?.timestamp).max() ?? .never })
        }
    }

    /// Whether the former holder of an object, if there is one, answers for it no more. Until then it is a majority by the old rings with one of the
    /// replicas that stay, and nobody would find there what this device and the other one have.
    private func hasLeft(_ source: UInt16?, _ address: ObjectAddress, on eventLoop: any EventLoop) -> EventLoopFuture<
        Bool
    > {
        guard let source, let node = nodes.node(ofDevice: source),
            let ring = fetchers.withLock({ $0 })?.rings()[address.policy],
            !ring.primaries(of: address.hash).contains(Int(source))
        else { return eventLoop.makeSucceededFuture(true) }
        let question = StorageRequest.hasLeft(
            source, UInt32(ring.partition(of: address.hash)), policy: address.policy, partPower: ring.partPower)
        return node.ask(question, within: Self.timeout, on: eventLoop).map {
            if case .failed = $0 { false } else { true }
        }
    }

    private struct Others {
        var holdings: [Holding]
        /// Of all replicas.
        var majority: Int
        var desk: FetchDesk
    }

    /// Asks so many others what they have of an object that every acknowledged write is among the answers. Fails until the former holder has left.
    ///
    /// - Parameter stamp: it also fails if one of them has a higher fence.
    private func askOthers(
        _ address: ObjectAddress, source: UInt16?, stamp: ContainerEpoch? = nil, on eventLoop: any EventLoop,
        then: @escaping (Result<Others, StorageFailure>) -> Void
    ) {
        guard let desk = fetchers.withLock({ $0 }), let ring = desk.rings()[address.policy] else {
            return then(.failure(StorageFailure(.closing, "the device is behind and no replicator is running")))
        }
        let others = ring.primaries(of: address.hash).deviceIDs.filter { $0 != address.device }
        let sources = source.map { others.contains($0) ? [] : [$0] } ?? []
        let isAlone = others.isEmpty && sources.allSatisfy { nodes.node(ofDevice: $0) == nil }
        let handover = hasLeft(source, address, on: eventLoop)
        let asked = (others + sources).map { other -> EventLoopFuture<Holding?> in
            guard let node = nodes.node(ofDevice: other) else { return eventLoop.makeSucceededFuture(nil) }
            let place = ObjectAddress(device: other, policy: address.policy, hash: address.hash)
            var question = ReadObject(address: place, wanted: .version, isOwn: true)
            question.stamp = stamp
            return node.ask(.readObject(question), within: Self.timeout, on: eventLoop).flatMapThrowing { reply in
                if case .failed(let failure) = reply, failure.reason == .closed { throw failure }
                return Holding(reply, of: address.hash, on: other)
            }
        }
        let heard = EventLoopFuture.whenAllSucceed(asked, on: eventLoop).and(handover)
        heard.assumeIsolated().whenFailure { then(.failure(StorageFailure(ofJob: $0))) }
        heard.assumeIsolated().whenSuccess { answers, hasLeft in
            guard hasLeft else { return then(.failure(.notHandedOver)) }
            let answers = answers.compactMap { $0 }
            // Whose place it took has what this device would have. Its copy may be damaged.
            let isEnough =
                answers.contains { sources.contains($0.device) }
                || answers.count >= Self.othersNeeded(replicas: others.count + 1) || isAlone
            guard isEnough else {
                let failure = StorageFailure(.unreachable, "the device is behind and too few others can be asked")
                return then(.failure(failure))
            }
            let majority = Quorum(replicas: others.count + 1).majority
            then(.success(Others(holdings: answers, majority: majority, desk: desk)))
        }
    }

    /// What one of the others has; no version: nothing.
    private struct Holding {
        var device: UInt16
        var version: ReplicaVersion?
        var reply: StorageReply

        init?(_ reply: StorageReply, of hash: PathHash, on device: UInt16) {
            switch reply {
            case .absent: version = nil
            case .tombstone(let timestamp):
                version = ReplicaVersion(hash: hash, timestamp: timestamp, kind: .tombstone)
            case .object(let object): version = ReplicaVersion(hash: hash, timestamp: object.timestamp, kind: .live)
            default: return nil
            }
            self.device = device
            self.reply = reply
        }

        static func best(of holdings: [Holding]) -> (version: ReplicaVersion, holding: Holding)? {
            var best: (version: ReplicaVersion, holding: Holding)?
            for holding in holdings {
                guard let version = holding.version else { continue }
                if let best, !VersionDifference.isBetter(version, than: best.version) { continue }
                best = (version, holding)
            }
            return best
        }
    }

    private func answerBehind(
        _ read: ReadObject, from log: DeviceLog, _ others: [Holding], majority: Int, _ desk: FetchDesk, call: ServerCall
    ) {
        let key = ObjectKey(policy: read.address.policy, hash: read.address.hash)
        let own = ReadObject(address: read.address, wanted: read.wanted, isOwn: true)
        guard let best = Holding.best(of: others) else { return self.read(own, call: call) }
        isBetter(best.version, thanOwn: key, in: log, on: call.eventLoop).whenSuccess { [self] isBetter in
            guard isBetter else { return self.read(own, call: call) }
            let isCommon = others.count { $0.version == best.version } >= majority
            bring(best.version, from: best.holding, isCommon: isCommon, for: own, to: log, desk, call: call)
        }
    }

    private func bring(
        _ version: ReplicaVersion, from holding: Holding, isCommon: Bool, for read: ReadObject, to log: DeviceLog,
        _ desk: FetchDesk, call: ServerCall
    ) {
        let key = ObjectKey(policy: read.address.policy, hash: read.address.hash)
        // Who asks counts this device among those that have it. As long as a majority has not, that must be true.
        if read.wanted == .version, isCommon { return call.reply(holding.reply) }
        let device = read.address.device
        let fetch = desk.eventLoop.flatSubmit {
            desk.fetcher.fetch(version, policy: key.policy, to: device, from: holding.device, isAwaited: true)
        }.hop(to: call.eventLoop)
        let newReplica = NewReplica(server: self, log: log, address: read.address, call: call)
        newReplica.limit(fetch).whenSuccess { [self] outcome in
            switch outcome {
            case .failed where newReplica.mayVote: call.reply(read.wanted == .version ? holding.reply : .failed(.notCopied))
            case .failed(let failure): call.reply(.failed(failure))
            case .stored, .nothing:
                // What the other one had may be gone from there meanwhile: somebody else has it, or something newer.
                isBetter(version, thanOwn: key, in: log, on: call.eventLoop).whenSuccess { [self] isBetter in
                    guard isBetter else { return self.read(read, call: call) }
                    call.reply(.failed(StorageFailure(.busy, "the newest version has not come yet")))
                }
            }
        }
    }
}

private func isBetter(
    _ version: ReplicaVersion, thanOwn key: ObjectKey, in log: DeviceLog, on eventLoop: any EventLoop
) -> EventLoopFuture<Bool> {
    let present =
        (try? log.version(of: key, mayBlock: false)).map { eventLoop.makeSucceededFuture($0) }
        ?? log.workers.run(on: eventLoop, inBackground: false) { try log.version(of: key) }
    return present.map { present in
        guard let kind = ReplicaVersion.Kind(present.kind) else { return true }
        let own = ReplicaVersion(hash: key.hash, timestamp: Timestamp(rawValue: present.timestamp), kind: kind)
        return VersionDifference.isBetter(version, than: own)
    }.recover { _ in true }
}
