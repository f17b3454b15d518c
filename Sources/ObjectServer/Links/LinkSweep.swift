import Daemon
import DeviceLog
import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// Deletes the links of objects that have been replaced or deleted, by the same rules as unused fragments.
///
/// A partition's first primary does it. The device remembers its links, and each pass goes on through them for a while.
/// A copy's record is looked up only if the digest around it has changed. Unchecked: bound to its event loop.
final class LinkSweep: @unchecked Sendable {
    private struct Space: Hashable {
        var device: UInt16
        var keys: UInt8
    }

    /// One walk through a key space.
    private struct Cycle {
        var next = PathHash(high: 0, low: 0)
        /// Whether the current step has deleted one.
        var hasGarbage = false
        /// Since when links have had no record or no confirmation: those that this cycle has met, and the one before.
        var sightings: [PathHash: NIODeadline] = [:]
        var earlier: [PathHash: NIODeadline] = [:]
    }

    /// What is kept from one cycle to the next, until the ring changes or a day has passed.
    private struct Knowledge {
        var ring: Ring
        var end: NIODeadline
        /// The links that were in use when they were last examined.
        var inUse: [PathHash: Evidence] = [:]
    }

    /// As long as both stay the same, so does the record that a link was found to belong to.
    private struct Evidence: Equatable {
        var confirmedAt: Timestamp?
        /// Of the hashes around the record, on its first replica.
        var digest: UInt64
    }

    /// What the device remembers of a link.
    private struct Summary: Sendable {
        /// `nil` if the link could not be read.
        var owner: ObjectKey?
        var confirmedAt: Timestamp?
    }

    private struct Link: Sendable {
        var key: ObjectKey
        var owner: ObjectKey
        var object: StoredObject

        var confirmedAt: Timestamp? { [Timestamp(rawValue: object.timestamp)].first(where: Fragment.isConfirmed) }
    }

    private let server: ObjectServer
    private let settings: FragmentSettings
    private let now: @Sendable () -> Timestamp
    private let eventLoop: any EventLoop
    private var cycles: [Space: Cycle] = [:]
    private var knowledge: [Space: Knowledge] = [:]

    private static let timePerPass = TimeAmount.seconds(3)
    /// While it finds garbage, which is recognized at once only as long as the copies' tombstones are there.
    private static let extraTime = TimeAmount.seconds(60)
    private static let timeout = TimeAmount.seconds(5)
    private static let linksPerStep = 128
    private static let width = 16
    private static let knowledgeLifetime = TimeAmount.hours(24)
    /// The finest digests that devices have in memory.
    private static let digestPower = 16
    /// Of one key space of a device. Further links have their records looked up in every cycle.
    private static let maxInUse = 65_536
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
        if knowledge[space].map({ $0.ring !== ring || $0.end < eventLoop.now }) ?? true {
            knowledge[space] = Knowledge(ring: ring, end: eventLoop.now + Self.knowledgeLifetime)
            Self.links(space, ring).reset(in: log)
        }
        return step(space, log, ring, until: eventLoop.now + Self.timePerPass).recover { _ in }
    }

    private func step(_ space: Space, _ log: DeviceLog, _ ring: Ring, until end: NIODeadline) -> EventLoopFuture<Void> {
        let first = cycles[space, default: Cycle()].next
        let page = log.workers.run(on: eventLoop) {
            try Self.links(space, ring).page(of: log, from: first, limit: Self.linksPerStep)
        }
        return page.flatMap { [self] links, next in
            digests(around: links.compactMap(\.value.owner)).flatMap { [self] digests in
                BoundedTasks.run(links.count, width: Self.width, on: eventLoop) { [self] in
                    let (hash, link) = links[$0]
                    return isInUse(hash, link, digest: link.owner.flatMap { digests[$0] }, space).flatMap { [self] in
                        $0 ? eventLoop.makeSucceededVoidFuture() : examine(hash, space, log, ring)
                    }
                }
            }.flatMap { [self] in
                var cycle = cycles.removeValue(forKey: space) ?? Cycle()
                let goesOn = next != nil && eventLoop.now < (cycle.hasGarbage ? end + Self.extraTime : end)
                cycle.hasGarbage = false
                if let next { cycle.next = next } else { cycle = Cycle(earlier: cycle.sightings) }
                cycles[space] = cycle
                return goesOn ? step(space, log, ring, until: end) : eventLoop.makeSucceededVoidFuture()
            }
        }
    }

    /// The links that the device is the first primary of.
    private static func links(_ space: Space, _ ring: Ring) -> IndexSelection<Summary> {
        IndexSelection("swept", linksIn: space.keys) { log, key in
            guard ring.primaries(of: key.hash).deviceIDs.first == space.device else { return nil }
            do {
                return try link(key, in: log).map { Summary(owner: $0.owner, confirmedAt: $0.confirmedAt) }
            } catch {
                return Summary()
            }
        }
    }

    /// Blocks.
    private static func link(_ key: ObjectKey, in log: DeviceLog) throws -> Link? {
        guard case .live(var object) = try log.object(key, body: .none, mayBlock: true),
            // `FragmentScan` leaves all fragments whose keys look like links' to this sweep.
            Fragment.isSpace(key.policy) || BodyLink(head: object.metadata) != nil,
            let owner = key.owner(inHead: object.metadata)
        else { return nil }
        object.body = .inline(ByteBuffer())
        return Link(key: key, owner: owner, object: object)
    }

    private func replicas(of record: ObjectKey) -> [UInt16] {
        settings.placement(record.policy)?.replicas.primaries(of: record.hash).deviceIDs ?? []
    }

    /// For each record, the digest of the hashes around it on its first replica, if that replies. Never fails.
    private func digests(around owners: [ObjectKey]) -> EventLoopFuture<[ObjectKey: UInt64]> {
        var bySpace: [Space: [ObjectKey]] = [:]
        for owner in owners {
            guard let device = replicas(of: owner).first else { continue }
            bySpace[Space(device: device, keys: owner.policy), default: []].append(owner)
        }
        let groups = bySpace.sorted { ($0.key.device, $0.key.keys) < ($1.key.device, $1.key.keys) }
        let replies = groups.compactMap { space, owners in
            let ranges = owners.map { UInt32($0.hash.partition(partPower: Self.digestPower)) }
            let query = DigestQuery(
                device: space.device, policy: space.keys, partPower: UInt8(Self.digestPower),
                partitions: Set(ranges).sorted())
            let reply = server.nodes.node(ofDevice: space.device)?
                .ask(.replication(.digests(query)), within: Self.timeout, on: eventLoop)
            return reply?.map { reply -> [(ObjectKey, UInt64)] in
                guard case .replication(.digests(let digests)) = reply else { return [] }
                let byRange = Dictionary(uniqueKeysWithValues: zip(query.partitions, digests))
                return zip(owners, ranges).compactMap { owner, range in byRange[range].map { (owner, $0) } }
            }
        }
        return EventLoopFuture.whenAllSucceed(replies, on: eventLoop).map {
            Dictionary($0.joined()) { first, _ in first }
        }
    }

    /// Whether the record has the body that the link was confirmed for. If no replica replies, it is taken to.
    ///
    /// - Parameter digest: was taken before this call, so that any later change of the record changes it.
    private func isInUse(_ hash: PathHash, _ link: Summary, digest: UInt64?, _ space: Space) -> EventLoopFuture<Bool> {
        let evidence = digest.flatMap { $0 == 0 ? nil : Evidence(confirmedAt: link.confirmedAt, digest: $0) }
        if let evidence, knowledge[space]?.inUse[hash] == evidence { return eventLoop.makeSucceededFuture(true) }
        knowledge[space]?.inUse[hash] = nil
        guard let record = link.owner else { return eventLoop.makeSucceededFuture(false) }
        let replicas = replicas(of: record)
        guard let first = replicas.first else { return eventLoop.makeSucceededFuture(true) }
        let version = server.ask(first, record, .version, within: Self.timeout, on: eventLoop).flatMap { [self] held in
            guard held == nil, let last = replicas.last else { return eventLoop.makeSucceededFuture(held) }
            return server.ask(last, record, .version, within: Self.timeout, on: eventLoop)
        }
        return version.map { [self] held in
            guard let held else { return true }
            // Its index is enough to tell that nothing has changed.
            if held.object == nil || held.order.body != link.confirmedAt { return false }
            if held.device == first, knowledge[space]?.inUse.count ?? 0 < Self.maxInUse {
                knowledge[space]?.inUse[hash] = evidence
            }
            return true
        }
    }

    /// Decides by the link and the records as they are now, never by what is remembered.
    private func examine(_ hash: PathHash, _ space: Space, _ log: DeviceLog, _ ring: Ring) -> EventLoopFuture<Void> {
        let key = ObjectKey(policy: space.keys, hash: hash)
        return log.workers.run(on: eventLoop) { try? Self.link(key, in: log) }.flatMap { [self] link in
            guard let link, case let replicas = replicas(of: link.owner), !replicas.isEmpty else {
                return eventLoop.makeSucceededVoidFuture()
            }
            // The age is taken before the records are read: none can be sent after that if the link is old.
            let age = age(of: link.key.hash, in: space)
            let records = replicas.map { server.ask($0, link.owner, .body, within: Self.timeout, on: eventLoop) }
            return EventLoopFuture.whenAllSucceed(records, on: eventLoop).flatMap { [self] records in
                act(on: Self.use(of: link, records), link, age: age, space, ring)
            }
        }
    }

    /// A majority with a newer version is enough. Waiting for a node that is down could outlast the tombstones.
    private static func use(of link: Link, _ records: [HeldObject?]) -> BodyUse {
        let use = BodyUse(of: link.key.hash.low, records)
        guard use == .unknown, let confirmedAt = link.confirmedAt else { return use }
        let newer = records.compactMap { $0?.order.body }.filter { $0 > confirmedAt }
        return newer.count > records.count / 2 ? .unreferenced(newer[0]) : use
    }

    private func act(on use: BodyUse, _ link: Link, age: TimeAmount, _ space: Space, _ ring: Ring) -> EventLoopFuture<
        Void
    > {
        func address(_ device: UInt16) -> ObjectAddress {
            ObjectAddress(device: device, policy: space.keys, hash: link.key.hash)
        }
        var requests: [(device: UInt16, request: StorageRequest)] = []
        if use.isGarbage(confirmedAt: link.confirmedAt, age: age, settings) {
            cycles[space, default: Cycle()].hasGarbage = true
            let timestamp = max(now(), Timestamp(rawValue: link.object.timestamp).next)
            requests = ring.primaries(of: link.key.hash).deviceIDs.map {
                (
                    $0,
                    .deleteObject(
                        DeleteObject(address: address($0), timestamp: timestamp, row: nil, name: [], isPatient: true))
                )
            }
        } else if case .referenced(let recordedAt) = use, link.confirmedAt != nil || age >= settings.orphanAge {
            cycles[space]?.sightings[link.key.hash] = nil
            let confirmation = UpdateObject(
                address: address(space.device), timestamp: recordedAt,
                base: Timestamp(rawValue: link.object.dataTimestamp),
                row: nil, head: link.object.metadata)
            // The replicator brings it to the others.
            if recordedAt.rawValue > link.object.timestamp { requests = [(space.device, .updateObject(confirmation))] }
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
