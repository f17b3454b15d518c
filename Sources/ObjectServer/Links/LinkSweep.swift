import Daemon
import DeviceLog
import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// Deletes the links of copies that have been replaced or deleted, by the same rules as unused fragments.
///
/// A partition's first primary does it. Each pass goes on through the index for a while. Unchecked: bound to its event loop.
final class LinkSweep: @unchecked Sendable {
    private struct Space: Hashable {
        var device: UInt16
        var keys: UInt8
    }

    /// One walk through a key space.
    private struct Cycle {
        var next = PathHash(high: 0, low: 0)
        var passes = 0
        var steps = 0
        var hasLinks = false
        /// Whether the current step has deleted one.
        var hasGarbage = false
        /// Passes to skip before it begins.
        var rest = 0
        /// Since when links have had no record or no seal: those that this cycle has met, and the one before.
        var sightings: [PathHash: NIODeadline] = [:]
        var earlier: [PathHash: NIODeadline] = [:]
    }

    private struct Link: Sendable {
        var key: ObjectKey
        var owner: PathHash
        var object: StoredObject

        var sealedAt: Timestamp? { [Timestamp(rawValue: object.timestamp)].first(where: Fragment.isSealed) }
    }

    private let server: ObjectServer
    private let settings: FragmentSettings
    private let now: @Sendable () -> Timestamp
    private let eventLoop: any EventLoop
    private var cycles: [Space: Cycle] = [:]

    private static let timePerPass = TimeAmount.seconds(3)
    /// While it finds garbage, which is recognized at once only as long as the copies' tombstones are there.
    private static let extraTime = TimeAmount.seconds(60)
    private static let timeout = TimeAmount.seconds(5)
    /// Index entries and links of one step.
    private static let (maxEntries, maxLinks) = (65_536, 64)
    private static let width = 16
    /// After a cycle that found no link, it rests so many times as many passes as that went on for.
    private static let restFactor = 20
    private static let maxSightings = 100_000

    init(
        _ server: ObjectServer, settings: FragmentSettings, now: @escaping @Sendable () -> Timestamp,
        on eventLoop: any EventLoop
    ) {
        self.server = server
        self.settings = settings
        self.now = now
        self.eventLoop = eventLoop
    }

    /// Never fails.
    func run(_ device: UInt16, _ log: DeviceLog, keys: UInt8, _ ring: Ring) -> EventLoopFuture<Void> {
        let space = Space(device: device, keys: keys)
        guard cycles[space, default: Cycle()].rest == 0 else {
            cycles[space]?.rest -= 1
            return eventLoop.makeSucceededVoidFuture()
        }
        return step(space, log, ring, until: eventLoop.now + Self.timePerPass).recover { _ in }
    }

    private func step(_ space: Space, _ log: DeviceLog, _ ring: Ring, until end: NIODeadline) -> EventLoopFuture<Void> {
        let first = cycles[space, default: Cycle()].next
        return log.workers.run(on: eventLoop) { try Self.links(space, log, ring, from: first) }.flatMap {
            [self] links, next in
            BoundedTasks.run(links.count, width: Self.width, on: eventLoop) { [self] in
                examine(links[$0], space, ring)
            }.flatMap { [self] in
                var cycle = cycles.removeValue(forKey: space) ?? Cycle()
                cycle.hasLinks = cycle.hasLinks || !links.isEmpty
                let goesOn = next != nil && eventLoop.now < (cycle.hasGarbage ? end + Self.extraTime : end)
                cycle.hasGarbage = false
                if let next {
                    cycle.next = next
                    cycle.steps += 1
                    if !goesOn { cycle.passes += 1 }
                } else {
                    // An index that fits into one pass may still take seconds of each.
                    let rest = max(Self.restFactor * cycle.passes, min(4 * cycle.steps, Self.restFactor))
                    cycle = Cycle(rest: cycle.hasLinks ? 0 : rest, earlier: cycle.sightings)
                }
                cycles[space] = cycle
                return goesOn ? step(space, log, ring, until: end) : eventLoop.makeSucceededVoidFuture()
            }
        }
    }

    /// Blocks.
    private static func links(
        _ space: Space, _ log: DeviceLog, _ ring: Ring, from first: PathHash
    ) throws -> ([Link], next: PathHash?) {
        var (keys, entries, next) = ([ObjectKey](), 0, PathHash?.none)
        try log.versions(policy: space.keys, from: first, through: HashRange.all.last) { key, version in
            guard entries < maxEntries, keys.count < maxLinks else {
                next = key.hash
                return false
            }
            entries += 1
            if BodyLink.mayBe(key.hash), version.kind == .live,
                ring.primaries(of: key.hash).deviceIDs.first == space.device
            {
                keys.append(key)
            }
            return true
        }
        let links = keys.compactMap { key -> Link? in
            guard case .live(var object)? = try? log.object(key, body: .none, mayBlock: true),
                // `FragmentScan` leaves all fragments whose keys look like links' to this sweep.
                Fragment.isSpace(space.keys) || BodyLink(head: object.metadata) != nil,
                let owner = Fragment.object(ofHead: object.metadata)
            else { return nil }
            object.body = .inline(ByteBuffer())
            return Link(key: key, owner: owner, object: object)
        }
        return (links, next)
    }

    private func examine(_ link: Link, _ space: Space, _ ring: Ring) -> EventLoopFuture<Void> {
        let record = ObjectKey(policy: Fragment.policy(ofSpace: space.keys) ?? space.keys, hash: link.owner)
        let replicas = settings.placement(record.policy)?.replicas.primaries(of: link.owner).deviceIDs ?? []
        guard let first = replicas.first else { return eventLoop.makeSucceededVoidFuture() }
        let version = server.ask(first, record, .version, within: Self.timeout, on: eventLoop).flatMap { [self] held in
            guard held == nil, let last = replicas.last else { return eventLoop.makeSucceededFuture(held) }
            return server.ask(last, record, .version, within: Self.timeout, on: eventLoop)
        }
        return version.flatMap { [self] held in
            // Its index is enough to tell that nothing has changed.
            guard let held, held.object == nil || held.order.body != link.sealedAt else {
                return eventLoop.makeSucceededVoidFuture()
            }
            // The age is taken before the records are read: none can be sent after that if the link is old.
            let age = age(of: link.key.hash, in: space)
            let records = replicas.map { server.ask($0, record, .body, within: Self.timeout, on: eventLoop) }
            return EventLoopFuture.whenAllSucceed(records, on: eventLoop).flatMap { [self] records in
                act(on: Self.use(of: link, records), link, age: age, space, ring)
            }
        }
    }

    /// A majority with a newer version is enough. Waiting for a node that is down could outlast the tombstones.
    private static func use(of link: Link, _ records: [HeldObject?]) -> BodyUse {
        let use = BodyUse(of: link.key.hash.low, records)
        guard use == .unknown, let sealedAt = link.sealedAt else { return use }
        let newer = records.compactMap { $0?.order.body }.filter { $0 > sealedAt }
        return newer.count > records.count / 2 ? .unreferenced(newer[0]) : use
    }

    private func act(on use: BodyUse, _ link: Link, age: TimeAmount, _ space: Space, _ ring: Ring) -> EventLoopFuture<
        Void
    > {
        func address(_ device: UInt16) -> ObjectAddress {
            ObjectAddress(device: device, policy: space.keys, hash: link.key.hash)
        }
        var requests: [(device: UInt16, request: StorageRequest)] = []
        if use.isGarbage(sealedAt: link.sealedAt, age: age, settings) {
            cycles[space, default: Cycle()].hasGarbage = true
            let timestamp = max(now(), Timestamp(rawValue: link.object.timestamp).next)
            requests = ring.primaries(of: link.key.hash).deviceIDs.map {
                (
                    $0,
                    .deleteObject(
                        DeleteObject(address: address($0), timestamp: timestamp, row: nil, name: [], isPatient: true))
                )
            }
        } else if case .referenced(let recordedAt) = use, link.sealedAt != nil || age >= settings.orphanAge {
            cycles[space]?.sightings[link.key.hash] = nil
            let seal = UpdateObject(
                address: address(space.device), timestamp: recordedAt,
                base: Timestamp(rawValue: link.object.dataTimestamp),
                row: nil, head: link.object.metadata)
            // The replicator brings it to the others.
            if recordedAt.rawValue > link.object.timestamp { requests = [(space.device, .updateObject(seal))] }
        }
        let replies = requests.compactMap {
            server.nodes.node(ofDevice: $0.device)?.ask($0.request, within: Self.timeout, on: eventLoop)
        }
        return EventLoopFuture.andAllSucceed(replies, on: eventLoop)
    }

    private func age(of hash: PathHash, in space: Space) -> TimeAmount {
        let first = cycles[space]?.earlier[hash] ?? eventLoop.now
        if cycles[space, default: Cycle()].sightings.count < Self.maxSightings {
            cycles[space, default: Cycle()].sightings[hash] = first
        }
        return eventLoop.now - first
    }
}
