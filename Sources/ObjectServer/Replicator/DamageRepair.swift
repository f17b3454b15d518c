import DeviceLog
import ErasureCoding
import Logging
import NIOCore
import Ring
import StorageWire

/// Replaces damaged objects by what other replicas have.
///
/// A damaged copy may be the newest one: the only one of a write that failed. Nobody was told that it is stored, but by its time it would stay the newest
/// for good. Once no such write can be on its way any more, what the others have is written again just above it.
///
/// Unchecked: bound to its event loop.
final class DamageRepair: @unchecked Sendable {
    private struct Shelf: Hashable {
        var device: UInt16
        var policy: UInt8
    }

    private let fetcher: ObjectFetcher
    private let server: ObjectServer
    private let eventLoop: any EventLoop
    private let logger: Logger
    private let rings: @Sendable () -> [UInt8: Ring]
    /// From a write at one replica until it can't reach another one any more.
    private let settling: TimeAmount
    /// Damaged copies that some other replica could not replace, and since when that is known.
    private var irreplaceable: [Shelf: [PathHash: NIODeadline]] = [:]

    private static let timeout = TimeAmount.seconds(15)
    /// Of one device that are tried again with a pass.
    private static let maximumAtOnce = 1000

    init(
        _ fetcher: ObjectFetcher, settling: TimeAmount, logger: Logger, rings: @escaping @Sendable () -> [UInt8: Ring]
    ) {
        self.fetcher = fetcher
        server = fetcher.server
        eventLoop = fetcher.eventLoop
        self.settling = settling
        self.logger = logger
        self.rings = rings
    }

    /// Brings a damaged object from another replica. On the event loop; never fails.
    @discardableResult
    func repair(_ key: ObjectKey, on device: UInt16) -> EventLoopFuture<Bool> {
        tryOthers(key, on: device).map { [logger] isRepaired in
            if !isRepaired { Self.note(key, logger) }
            return isRepaired
        }
    }

    private static func note(_ key: ObjectKey, _ logger: Logger) {
        logger.error("A damaged object has no reachable intact replica", metadata: ["hash": "\(key.hash.hex)"])
    }

    /// Tries again what a pass has found: all damaged copies of a device, of which some may have been replaced since.
    func retry(_ damaged: Set<PathHash>, policy: UInt8, on device: UInt16) -> EventLoopFuture<Void> {
        let shelf = Shelf(device: device, policy: policy)
        let known = irreplaceable[shelf] ?? [:]
        let now = eventLoop.now
        irreplaceable[shelf] = Dictionary(uniqueKeysWithValues: damaged.map { ($0, known[$0] ?? now) })
        let keys = damaged.sorted().prefix(Self.maximumAtOnce).map { ObjectKey(policy: policy, hash: $0) }
        return BoundedTasks.run(keys.count, width: 1, on: eventLoop) { [self] index in
            let key = keys[index]
            return tryOthers(key, on: device).assumeIsolated().flatMap { [self] isRepaired in
                guard !isRepaired, let since = irreplaceable[shelf]?[key.hash] else {
                    return eventLoop.makeSucceededVoidFuture()
                }
                if since == now { Self.note(key, logger) }
                guard !Fragment.isSpace(policy) else { return eventLoop.makeSucceededVoidFuture() }
                return eventLoop.now - since < settling ? eventLoop.makeSucceededVoidFuture() : settle(key, on: device)
            }.nonisolated()
        }
    }

    private func tryOthers(_ key: ObjectKey, on device: UInt16) -> EventLoopFuture<Bool> {
        if Fragment.isSpace(key.policy) { return fetch(key, to: device, from: device) }
        guard let ring = rings()[key.policy] else { return eventLoop.makeSucceededFuture(false) }
        return bring(key, to: device, from: ring.primaries(of: key.hash).deviceIDs.filter { $0 != device }[...])
    }

    /// From the first that has something as new.
    private func bring(
        _ key: ObjectKey, to device: UInt16, from sources: ArraySlice<UInt16>
    ) -> EventLoopFuture<Bool> {
        guard let source = sources.first else { return eventLoop.makeSucceededFuture(false) }
        return version(of: key, on: device).flatMap { [self] damaged in
            guard let damaged else { return eventLoop.makeSucceededFuture(false) }
            // Somebody else was faster.
            guard damaged.kind == .quarantined else { return eventLoop.makeSucceededFuture(true) }
            return server.ask(source, key, .version, on: eventLoop).flatMap { [self] held in
                // Large bodies don't travel for nothing.
                guard let held, held.timestamp.rawValue >= damaged.timestamp else {
                    return eventLoop.makeSucceededFuture(false)
                }
                return fetch(key, to: device, from: source)
            }.flatMap { [self] isRepaired in
                isRepaired ? eventLoop.makeSucceededFuture(true) : bring(key, to: device, from: sources.dropFirst())
            }
        }
    }

    private func fetch(_ key: ObjectKey, to device: UInt16, from source: UInt16) -> EventLoopFuture<Bool> {
        let wanted = ReplicaVersion(hash: key.hash, timestamp: .never, kind: .live)
        return fetcher.fetch(wanted, policy: key.policy, to: device, from: source).flatMap {
            [self] outcome -> EventLoopFuture<ObjectVersion?> in
            guard case .stored = outcome else { return eventLoop.makeSucceededFuture(nil) }
            return version(of: key, on: device)
        }.map { [logger] version in
            guard let version, version.kind != .quarantined else { return false }
            logger.notice(
                "Repaired a damaged object from another replica",
                metadata: ["hash": "\(key.hash.hex)", "device": "\(device)", "from": "\(source)"])
            return true
        }
    }

    /// What the device's index has, read by a worker: the event loop has clients too. Nil when it can't be read.
    private func version(of key: ObjectKey, on device: UInt16) -> EventLoopFuture<ObjectVersion?> {
        guard let log = server.devices[device] else { return eventLoop.makeSucceededFuture(nil) }
        return log.workers.run(on: eventLoop) { try? log.version(of: key) }.recover { _ in nil }
    }

    // MARK: What only a damaged copy tells of

    /// Only when all others that may have the write have answered that they don't, and every majority includes one of them.
    private func settle(_ key: ObjectKey, on device: UInt16) -> EventLoopFuture<Void> {
        version(of: key, on: device).flatMap { [self] damaged in
            guard let damaged, damaged.kind == .quarantined else { return eventLoop.makeSucceededVoidFuture() }
            return settle(key, damagedAt: Timestamp(rawValue: damaged.timestamp), on: device)
        }
    }

    private func settle(_ key: ObjectKey, damagedAt time: Timestamp, on device: UInt16) -> EventLoopFuture<Void> {
        let nothing = eventLoop.makeSucceededVoidFuture()
        guard let log = server.devices[device], let ring = rings()[key.policy] else { return nothing }
        let primaries = ring.primaries(of: key.hash).deviceIDs
        let others = (primaries + ring.keepers(of: key.hash)).filter { $0 != device }
        guard primaries.count(where: { $0 != device }) >= Quorum(replicas: primaries.count).witnesses else { return nothing }
        // A primary that is behind says what it would have.
        let asked = others.map { server.ask($0, key, .head, isOwn: !primaries.contains($0), on: eventLoop) }
        return EventLoopFuture.whenAllSucceed(asked, on: eventLoop).flatMap { [self] answers in
            let held = answers.compactMap { $0 }
            guard held.count == others.count, let newest = held.max(by: { $0.order < $1.order }) else { return nothing }
            let void = max(newest.timestamp, time)
            logger.notice(
                "Discarding a damaged object left by a failed write",
                metadata: ["hash": "\(key.hash.hex)", "device": "\(device)"])
            return fetcher.replace(
                key, at: void.overruled(by: newest.timestamp), on: device, log, by: newest.object, from: newest.device)
        }
    }
}
