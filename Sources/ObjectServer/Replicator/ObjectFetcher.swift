import DeviceLog
import ErasureCoding
import NIOCore
import Ring
import StorageWire
import Synchronization

/// The fetches of a node: so many at once for each device and no more, and each object once at a time.
///
/// It passes the fetches of some devices on to fetchers on other event loops, always the same one for a device.
/// Unchecked: bound to its event loop.
final class ObjectFetcher: @unchecked Sendable {
    private struct Place: Hashable {
        var device: UInt16
        var key: ObjectKey
    }

    private struct Running {
        var version: ReplicaVersion
        var source: UInt16
        var outcome: EventLoopFuture<ObjectFetch.Outcome>
    }

    let server: ObjectServer
    let eventLoop: any EventLoop
    let rowTarget: ObjectServer.RowTargets
    let rings: @Sendable () -> [UInt8: Ring]
    /// Whether a storage policy acknowledges writes that are on handoffs alone.
    let isEventual: @Sendable (UInt8) -> Bool
    /// Whether no deletion after this time can have been purged yet.
    let isRecent: @Sendable (Timestamp) -> Bool
    /// Does for fragments what a fetch does for replicas.
    let reconstructor: Reconstructor?
    /// What is on its way, and what becomes of it.
    private var underWay: [Place: Running] = [:]
    /// The latest fetch among those whose hashes have the same first half.
    private var lastOfFamily: [Place: EventLoopFuture<ObjectFetch.Outcome>] = [:]
    /// Each device has its own, so that a slow one holds up no other.
    private var gates: [UInt16: Gates] = [:]
    private let others: [ObjectFetcher]
    /// The index in `others` of each device's fetcher; the one past the last stands for this one.
    private var assigned: [UInt16: Int] = [:]
    private let storedObjects = Atomic<Int64>(0)
    private let storedBytes = Atomic<Int64>(0)

    /// Since the start, by all fetchers.
    var objects: Int64 { others.reduce(storedObjects.load(ordering: .relaxed)) { $0 + $1.objects } }
    var bytes: Int64 { others.reduce(storedBytes.load(ordering: .relaxed)) { $0 + $1.bytes } }

    /// Bodies of this many objects are in memory: at most 256 KiB of each, or two pieces of a large one.
    private static let singlesAtOnce = 32
    /// And those of this many batches: of each one answer that is being written, and one that is on its way. They have a gate of their own, since they
    /// wait for fetches of single objects.
    private static let batchesAtOnce = 24
    /// Beyond this a fetch fails at once; whoever asks has a limit below it.
    private static let maximumSinglesWaiting = 65_536
    private static let maximumBatchesWaiting = 1024

    init(
        _ server: ObjectServer, rowTarget: @escaping ObjectServer.RowTargets,
        rings: @escaping @Sendable () -> [UInt8: Ring], isEventual: @escaping @Sendable (UInt8) -> Bool,
        isRecent: @escaping @Sendable (Timestamp) -> Bool, reconstructor: Reconstructor? = nil,
        others: [ObjectFetcher] = [], on eventLoop: any EventLoop
    ) {
        self.others = others
        self.isRecent = isRecent
        self.reconstructor = reconstructor
        self.server = server
        self.rowTarget = rowTarget
        self.rings = rings
        self.isEventual = isEventual
        self.eventLoop = eventLoop
    }

    private struct Gates {
        weak var log: DeviceLog?
        let singles, awaited, batches: TaskGate
        /// Work on fragments reads records, which can wait for `singles`, and clients must not wait behind rebuilds.
        let fragments: FragmentLane
    }

    private func gates(of device: UInt16, _ log: DeviceLog) -> Gates {
        if let known = gates[device], known.log === log { return known }
        let new = Gates(
            log: log,
            singles: TaskGate(width: Self.singlesAtOnce, maximumWaiting: Self.maximumSinglesWaiting, on: eventLoop),
            awaited: TaskGate(width: Self.singlesAtOnce, maximumWaiting: Self.maximumSinglesWaiting, on: eventLoop),
            batches: TaskGate(width: Self.batchesAtOnce, maximumWaiting: Self.maximumBatchesWaiting, on: eventLoop),
            fragments: FragmentLane(maximumWaiting: Self.maximumSinglesWaiting, on: eventLoop))
        gates[device] = new
        return new
    }

    /// The fetcher of a device, unless it is this one.
    private func other(for device: UInt16) -> ObjectFetcher? {
        guard !others.isEmpty else { return nil }
        let index = assigned[device] ?? assigned.count % (others.count + 1)
        assigned[device] = index
        return index < others.count ? others[index] : nil
    }

    /// Has all reconstructors forget the bodies that have not come up for a long time.
    func endPass() {
        reconstructor?.endPass()
        for other in others { other.eventLoop.execute { other.endPass() } }
    }

    /// As `Reconstructor.lostObjects`, of all reconstructors.
    func lostObjects() -> EventLoopFuture<[LostObject]> {
        let own = reconstructor?.lostObjects() ?? eventLoop.makeSucceededFuture([])
        let rest = others.map { other in other.eventLoop.flatSubmit { other.lostObjects() } }
        return own.fold(rest) { [eventLoop] in eventLoop.makeSucceededFuture($0 + $1) }
    }

    /// Brings `version` or something newer of an object to a device of this node; at once when it is there. On the event loop; never fails.
    ///
    /// - Parameter isAwaited: a client waits for it.
    func fetch(
        _ version: ReplicaVersion, policy: UInt8, to device: UInt16, from source: UInt16,
        reserveAccess: ReserveAccess = .none, isAwaited: Bool = false
    ) -> EventLoopFuture<ObjectFetch.Outcome> {
        if let other = other(for: device) {
            return other.eventLoop.flatSubmit {
                other.fetch(version, policy: policy, to: device, from: source, reserveAccess: reserveAccess, isAwaited: isAwaited)
            }.hop(to: eventLoop)
        }
        let place = Place(device: device, key: ObjectKey(policy: policy, hash: version.hash))
        if let known = underWay[place] {
            // Whether a source may give up its fragment depends on which one it has.
            let isOwnCase = Fragment.isSpace(policy) && version.timestamp.rawValue == .max && source != known.source
            guard isOwnCase || VersionDifference.isBetter(version, than: known.version) else { return known.outcome }
            // Something older comes, from another replica.
            return known.outcome.flatMap { [self] _ in
                self.fetch(version, policy: policy, to: device, from: source, reserveAccess: reserveAccess, isAwaited: isAwaited)
            }
        }
        guard let log = server.devices[device] else {
            return failed(.noDevice, "device \(device) is not on this node")
        }
        // Links come one after the other, so that they can share the file of the first again.
        let family = Place(device: device, key: ObjectKey(policy: policy, hash: PathHash(high: version.hash.high, low: 0)))
        let before = lastOfFamily[family] ?? eventLoop.makeSucceededFuture(.nothing)
        let fetch = before.flatMap { [self] _ -> EventLoopFuture<ObjectFetch.Outcome> in
            let gates = self.gates(of: device, log)
            let started =
                if Fragment.isSpace(policy) {
                    gates.fragments.run { [self] turn in
                        reconstructor?.reconcile(version, space: policy, on: device, log, from: source, in: turn)
                            ?? failed(.busy, "this node has no storage policy with erasure coding")
                    }
                } else {
                    (isAwaited ? gates.awaited : gates.singles).run { [self] in
                        start(version, place, log, source, reserveAccess, isAwaited)
                    }
                }
            return started ?? failed(.busy, "too many fetches wait")
        }
        let outcome = fetch.flatMapErrorThrowing { _ in .failed(StorageFailure(.closing)) }
        underWay[place] = Running(version: version, source: source, outcome: outcome)
        lastOfFamily[family] = outcome
        outcome.whenSuccess { [self, future = outcome] outcome in
            underWay[place] = nil
            if lastOfFamily[family] === future { lastOfFamily[family] = nil }
            if case .stored(let bytes) = outcome { count(bytes) }
        }
        return outcome
    }

    /// Brings many objects, all of which are newer there, as one would each; small ones together. On the event loop; one outcome for each, never fails.
    ///
    /// - Parameter versions: at most `ObjectsQuery.maximumHashes`.
    func fetch(
        _ versions: [ReplicaVersion], policy: UInt8, to device: UInt16, from source: UInt16,
        reserveAccess: ReserveAccess = .none, isAwaited: Bool = false
    ) -> EventLoopFuture<[ObjectFetch.Outcome]> {
        guard !versions.isEmpty else { return eventLoop.makeSucceededFuture([]) }
        if let other = other(for: device) {
            return other.eventLoop.flatSubmit {
                other.fetch(versions, policy: policy, to: device, from: source, reserveAccess: reserveAccess, isAwaited: isAwaited)
            }.hop(to: eventLoop)
        }
        if Fragment.isSpace(policy) || reserveAccess != .none || isAwaited {
            let outcomes = versions.map {
                self.fetch($0, policy: policy, to: device, from: source, reserveAccess: reserveAccess, isAwaited: isAwaited)
            }
            return EventLoopFuture.whenAllSucceed(outcomes, on: eventLoop)
        }
        guard let log = server.devices[device], let node = server.nodes.node(ofDevice: source) else {
            let failure = StorageFailure(.unreachable, "no node has device \(source), or this one not \(device)")
            return eventLoop.makeSucceededFuture(Array(repeating: .failed(failure), count: versions.count))
        }
        let fetch = gates(of: device, log).batches.run { [self] in
            ObjectBatch(
                versions, policy: policy, to: device, log, from: source, on: node, server: server, fetcher: self,
                eventLoop: eventLoop
            ).start()
        }
        let busy = ObjectFetch.Outcome.failed(StorageFailure(.busy, "too many fetches wait"))
        return fetch ?? eventLoop.makeSucceededFuture(Array(repeating: busy, count: versions.count))
    }

    /// Of an object that was stored.
    func count(_ bytes: Int64) {
        storedObjects.add(1, ordering: .relaxed)
        storedBytes.add(bytes, ordering: .relaxed)
    }

    private func start(
        _ version: ReplicaVersion, _ place: Place, _ log: DeviceLog, _ source: UInt16, _ reserveAccess: ReserveAccess,
        _ isAwaited: Bool
    ) -> EventLoopFuture<ObjectFetch.Outcome> {
        // What is not known at once is fetched: the device keeps the newer one.
        if let present = try? log.version(of: place.key, mayBlock: false), let kind = ReplicaVersion.Kind(present.kind)
        {
            let own = ReplicaVersion(
                hash: version.hash, timestamp: Timestamp(rawValue: present.timestamp), kind: kind)
            if !VersionDifference.isBetter(version, than: own), kind != .quarantined {
                return eventLoop.makeSucceededFuture(.stored(bytes: 0))
            }
        }
        guard let node = server.nodes.node(ofDevice: source) else {
            return failed(.unreachable, "no node has device \(source)")
        }
        return ObjectFetch(place.key, to: place.device, log, fetcher: self, isAwaited: isAwaited, reserveAccess: reserveAccess) {
            [self] outcome, object in
            settle(outcome, of: object, place.key, from: source, on: place.device, log)
        }.start(from: source, on: node)
    }

    private func failed(
        _ reason: StorageFailure.Reason, _ detail: String
    ) -> EventLoopFuture<ObjectFetch.Outcome> {
        eventLoop.makeSucceededFuture(.failed(StorageFailure(reason, detail)))
    }
}
