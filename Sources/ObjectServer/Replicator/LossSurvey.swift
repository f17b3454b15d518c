import DeviceLog
import ErasureCoding
import NIOCore
package import Ring
import StorageWire

/// An object that no reachable device can serve.
package struct LostObject: Equatable, Sendable {
    package let hash: PathHash
    /// `ACCOUNT/CONTAINER/OBJECT`; `nil` if its metadata is damaged too.
    package let name: String?

    init(_ hash: PathHash, head: ByteBuffer?) {
        self.hash = hash
        name = head.flatMap { try? ObjectHead(decoding: $0) }.flatMap { head in
            let parts = [head.account, head.container, head.object].map { String(decoding: $0, as: UTF8.self) }
            return head.account.isEmpty ? nil : parts.joined(separator: "/")
        }
    }
}

/// Finds the quarantined replicas on this node that no other device can replace, and discards them on request.
///
/// Unchecked: bound to its event loop.
final class LossSurvey: @unchecked Sendable {
    private struct Damaged: Sendable {
        let key: ObjectKey
        let timestamp: Timestamp
        let head: ByteBuffer?
    }

    /// Of one device.
    static let maxObjects = 1000
    /// By one call, whose response names them.
    static let maxDiscarded = 100
    private static let objectsAtOnce = 16
    private static let timeout = TimeAmount.seconds(3)

    private let server: ObjectServer
    private let eventLoop: any EventLoop
    private let rings: @Sendable () -> [UInt8: Ring]
    /// Keys that were found damaged. As long as they explain a device's count, its index need not be searched.
    private var suspects: [UInt16: Set<ObjectKey>] = [:]
    private var running: EventLoopFuture<[LostObject]>?

    init(_ server: ObjectServer, on eventLoop: any EventLoop, rings: @escaping @Sendable () -> [UInt8: Ring]) {
        self.server = server
        self.eventLoop = eventLoop
        self.rings = rings
    }

    func noteDamage(of key: ObjectKey, on device: UInt16) {
        if suspects[device]?.count ?? 0 < Self.maxObjects { suspects[device, default: []].insert(key) }
    }

    /// Fails if a device with quarantined replicas cannot be searched. Callers share a survey that is under way.
    func run() -> EventLoopFuture<[LostObject]> {
        if let running { return running }
        let result = survey()
        running = result
        result.whenComplete { [self] _ in running = nil }
        return result
    }

    private func survey() -> EventLoopFuture<[LostObject]> {
        let spaces = rings().keys.sorted()
        let surveys = server.devices.filter { $1.recentStatistics.quarantined > 0 }.map { device, log in
            log.workers.run(on: eventLoop, inBackground: false) { [known = suspects[device] ?? []] in
                try Self.damaged(on: log, in: spaces, known: known)
            }.flatMap { [self] damaged in
                suspects[device] = Set(damaged.map(\.key))
                // The reconstructor judges fragments.
                return losses(among: damaged.filter { !Fragment.isSpace($0.key.policy) })
            }
        }
        return EventLoopFuture.whenAllSucceed(surveys, on: eventLoop).map { Array($0.joined()) }
    }

    /// Blocks.
    private static func damaged(on log: DeviceLog, in spaces: [UInt8], known: Set<ObjectKey>) throws -> [Damaged] {
        let wanted = min(Int(log.recentStatistics.quarantined), maxObjects)
        var found: [ObjectKey: UInt64] = [:]
        for key in known {
            let version = try log.version(of: key)
            if version.kind == .quarantined { found[key] = version.timestamp }
        }
        for space in spaces where found.count < wanted {
            try log.versions(policy: space, in: [.all]) { key, version in
                if version.kind == .quarantined { found[key] = version.timestamp }
                return found.count < wanted
            }
        }
        return found.map {
            Damaged(key: $0, timestamp: Timestamp(rawValue: $1), head: try? log.quarantinedMetadata($0))
        }
    }

    private func losses(among damaged: [Damaged]) -> EventLoopFuture<[LostObject]> {
        var lost: [LostObject] = []
        return BoundedTasks.run(damaged.count, width: Self.objectsAtOnce, on: eventLoop) { [self] index in
            loss(of: damaged[index]).assumeIsolated().map { if let object = $0 { lost.append(object) } }.nonisolated()
        }.assumeIsolated().map { lost }.nonisolated()
    }

    private func loss(of damaged: Damaged) -> EventLoopFuture<LostObject?> {
        let key = damaged.key
        guard let ring = rings()[key.policy] else { return eventLoop.makeSucceededFuture(nil) }
        let primaries = ring.primaries(of: key.hash).deviceIDs
        let held = ask(primaries + ring.keepers(of: key.hash) + ring.drainedIDs, key, .version)
        // A primary that is out of sync would say that it lacks what it has not received yet.
        return held.and(ask(primaries, key, .version, isOwn: false)).flatMap { [self] held, witnesses in
            let isReplaceable = held.contains { $0.timestamp >= damaged.timestamp }
            // If no majority can have had the version, it is of a write that failed, and `DamageRepair` discards it.
            let isDispensable = witnesses.count >= Quorum(replicas: primaries.count).witnesses
            guard !isReplaceable, !isDispensable else { return eventLoop.makeSucceededFuture(nil) }
            return named(damaged)
        }
    }

    /// A link holds the body of a record, which has the name. `nil` if that record is gone.
    private func named(_ damaged: Damaged) -> EventLoopFuture<LostObject?> {
        guard let head = damaged.head, BodyLink(head: head) != nil, let key = damaged.key.owner(inHead: head) else {
            return eventLoop.makeSucceededFuture(LostObject(damaged.key.hash, head: damaged.head))
        }
        return ask(rings()[key.policy]?.primaries(of: key.hash).deviceIDs ?? [], key, .head).map { held in
            held.max { $0.order < $1.order }?.object.map { LostObject(key.hash, head: $0.head) }
        }
    }

    /// Damaged and unreachable replicas are left out.
    private func ask(
        _ devices: [UInt16], _ key: ObjectKey, _ wanted: ReadObject.Wanted, isOwn: Bool = true
    ) -> EventLoopFuture<[HeldObject]> {
        let replies = devices.map { server.ask($0, key, wanted, isOwn: isOwn, within: Self.timeout, on: eventLoop) }
        return EventLoopFuture.whenAllSucceed(replies, on: eventLoop).map { $0.compactMap { $0 } }
    }

    // MARK: Accepting the loss

    /// Replaces each lost object of a device by the newest intact version that any device has, or else deletes it.
    ///
    /// Fails unless every device that may have a copy responds.
    func discard(on device: UInt16, with fetcher: ObjectFetcher) -> EventLoopFuture<[LostObject]> {
        guard let log = server.devices[device] else {
            return eventLoop.makeFailedFuture(StorageFailure(.noDevice, "the device is not open"))
        }
        let spaces = rings().keys.filter { !Fragment.isSpace($0) }.sorted()
        let found = log.workers.run(on: eventLoop, inBackground: false) {
            try Self.damaged(on: log, in: spaces, known: [])
        }
        return found.flatMap { [self] damaged in
            damaged.reduce(eventLoop.makeSucceededFuture([LostObject]())) { discarded, object in
                discarded.flatMap { [self] before in
                    guard before.count < Self.maxDiscarded else { return eventLoop.makeSucceededFuture(before) }
                    return discard(object, on: device, log, fetcher).and(named(object)).map { isDiscarded, lost in
                        isDiscarded ? before + [lost ?? LostObject(object.key.hash, head: object.head)] : before
                    }
                }
            }
        }
    }

    /// Returns `false` for an object that another device can replace.
    private func discard(
        _ damaged: Damaged, on device: UInt16, _ log: DeviceLog, _ fetcher: ObjectFetcher
    ) -> EventLoopFuture<Bool> {
        let key = damaged.key
        guard let ring = rings()[key.policy] else { return eventLoop.makeSucceededFuture(false) }
        let others = ring.deviceIDs.filter { $0 != device }
        return EventLoopFuture.whenAllSucceed(others.map { intactCopy(of: key, on: $0) }, on: eventLoop).flatMap {
            [self] copies in
            let newest = copies.compactMap { $0 }.max { $0.order < $1.order }
            let written = newest?.timestamp ?? .never
            guard written < damaged.timestamp else { return eventLoop.makeSucceededFuture(false) }
            return fetcher.replace(
                key, at: damaged.timestamp.overruled(by: written), on: device, log, by: newest?.object,
                from: newest?.device ?? device
            ).flatMap { [self] in
                log.workers.run(on: eventLoop, inBackground: false) {
                    guard try log.version(of: key).kind == .quarantined else { return true }
                    throw StorageFailure(.io, "the device cannot be written")
                }
            }
        }
    }

    /// `nil` if the copy is damaged, or the device has left the cluster.
    private func intactCopy(of key: ObjectKey, on device: UInt16) -> EventLoopFuture<HeldObject?> {
        guard let node = server.nodes.node(ofDevice: device) else { return eventLoop.makeSucceededFuture(nil) }
        let read = ReadObject(
            address: ObjectAddress(device: device, policy: key.policy, hash: key.hash), wanted: .head, isOwn: true)
        return node.ask(.readObject(read), within: Self.timeout, on: eventLoop).flatMapThrowing { reply in
            if case .failed(let failure) = reply, failure.reason != .corrupt {
                throw StorageFailure(failure.reason, "device \(device) may have an intact copy, and does not respond")
            }
            return HeldObject(reply, on: device)
        }
    }
}

extension Ring {
    /// They are no handoffs, but may still have a copy.
    fileprivate var drainedIDs: [UInt16] { deviceIDs.filter { devices[Int($0)]?.weight == 0 } }

    fileprivate var deviceIDs: [UInt16] { devices.compactMap { $0.map { UInt16(truncatingIfNeeded: $0.id) } } }
}
