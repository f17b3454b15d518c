import Daemon
import DeviceLog
import ErasureCoding
import Logging
package import NIOCore
package import Ring
import StorageWire

/// What the replicator needs to know to look after fragments.
package struct FragmentSettings: Sendable {
    /// The placement of a storage policy with erasure coding, as of now.
    var placement: @Sendable (_ policy: UInt8) -> PolicyPlacement?
    /// How long fragments without a record are kept. It must be well above the proxies' `recordWindow`.
    var orphanAge: TimeAmount

    package init(orphanAge: TimeAmount, placement: @escaping @Sendable (_ policy: UInt8) -> PolicyPlacement?) {
        self.orphanAge = orphanAge
        self.placement = placement
    }
}

/// Puts one body's fragment on a device of this node in order: rebuilds it, seals it, or deletes the body as garbage.
///
/// The replicator compares fragments as it compares replicas, and calls this where it would fetch a replica.
/// Unchecked: bound to its event loop.
final class Reconstructor: @unchecked Sendable {
    private typealias Outcome = ObjectFetch.Outcome

    /// One fragment on one device.
    private struct Subject {
        var key: ObjectKey
        var device: UInt16
        var log: DeviceLog
        /// The storage policy, not the key space.
        var policy: UInt8
        var records: Ring
        var placement: FragmentPlacement
        var primaries: [UInt16]
        var own: ObjectVersion

        /// The index of the fragment that belongs on the device; `nil` if it is not a primary.
        var index: Int? { primaries.firstIndex(of: device) }

        var hasOwnFragment: Bool {
            own.kind == .live && index.map { Fragment.dataTimestamp(index: $0).rawValue } == own.dataTimestamp
        }
    }

    private let server: ObjectServer
    private let settings: FragmentSettings
    private let now: @Sendable () -> Timestamp
    private let eventLoop: any EventLoop
    private let rebuilds: TaskGate
    /// Bodies whose fate depends on their age. The monotonic clock decides, so that clock skew deletes nothing.
    private var sightings: [ObjectKey: (first: NIODeadline, last: NIODeadline)] = [:]

    private static let timeout = TimeAmount.seconds(5)
    private static let maximumSightings = 100_000
    /// Each holds a piece of every source in memory.
    private static let rebuildsAtOnce = 4

    init(
        _ server: ObjectServer, settings: FragmentSettings, now: @escaping @Sendable () -> Timestamp,
        on eventLoop: any EventLoop
    ) {
        self.server = server
        self.settings = settings
        self.now = now
        self.eventLoop = eventLoop
        rebuilds = TaskGate(width: Self.rebuildsAtOnce, maximumWaiting: 1024, on: eventLoop)
    }

    /// Never fails. `stored` means that the device needs nothing of this body from `source` any more.
    ///
    /// - Parameters:
    ///   - version: what `source` has. The maximum timestamp stands for a source that wants to hand its copy over.
    ///   - source: the device itself, if its own copy is damaged or may be garbage.
    func reconcile(
        _ version: ReplicaVersion, space: UInt8, on device: UInt16, _ log: DeviceLog, from source: UInt16
    ) -> EventLoopFuture<ObjectFetch.Outcome> {
        guard let policy = Fragment.policy(ofSpace: space), let whole = settings.placement(policy),
            let placement = whole.fragments
        else { return failed(.busy, "the storage policy is not known here yet") }
        let key = ObjectKey(policy: space, hash: version.hash)
        if version.kind == .tombstone { return write(.delete(key, timestamp: version.timestamp.rawValue), to: log) }
        let read = server.workers.run(on: eventLoop, inBackground: false) { (try? log.version(of: key)) ?? .absent }
        return read.assumeIsolated().flatMap { [self] own -> EventLoopFuture<Outcome> in
            let subject = Subject(
                key: key, device: device, log: log, policy: policy, records: whole.replicas, placement: placement,
                primaries: placement.primaries(of: key.hash), own: own)
            if version.timestamp.rawValue == .max, own.kind == .tombstone || subject.hasOwnFragment {
                return done(.stored(bytes: 0))
            }
            let holders = placement.holders(of: key.hash)
            let devices = holders + Set([source, device]).subtracting(holders).sorted()
            return ask(devices, key, .head, isOwn: true).assumeIsolated().flatMap { [self] replies in
                let survey = FragmentSurvey(replies.compactMap { $0 }, scheme: placement.scheme)
                return examine(subject, survey, isSuspect: source == device)
            }.nonisolated()
        }.recover { _ in .failed(StorageFailure(.closing)) }.nonisolated()
    }

    /// Forgets bodies that have not come up for a long time.
    func endPass() {
        let oldest = eventLoop.now - settings.orphanAge * 4
        sightings = sightings.filter { $0.value.last > oldest }
    }

    private func examine(_ subject: Subject, _ survey: FragmentSurvey, isSuspect: Bool) -> EventLoopFuture<Outcome> {
        if survey.deletedAt != nil { return delete(subject, survey) }
        guard let object = survey.copies.first.flatMap({ Fragment.object(ofHead: $0.head) }) else {
            // A damaged copy is of no use to anybody, and there is nothing to rebuild it from.
            guard subject.own.kind == .quarantined, isOld(subject.key) else { return done(.nothing) }
            return write(.evict(subject.key, timestamp: subject.own.timestamp), to: subject.log)
        }
        if !isSuspect, survey.sealedAt != nil, subject.own.kind == .live || sources(subject, survey) != nil {
            return repair(subject, survey, sealedAt: survey.sealedAt, use: .unknown)
        }
        // The age is taken before the records are read: none can be sent after that if the body is old.
        let isOld = isOld(subject.key)
        let record = ObjectKey(policy: subject.policy, hash: object)
        let replies = ask(subject.records.primaries(of: object).deviceIDs, record, .body, isOwn: false)
        return replies.assumeIsolated().flatMap { [self] replies in
            let use = BodyUse(of: subject.key.hash.low, replies)
            if use.isGarbage(sealedAt: survey.sealedAt, isOld: isOld) { return delete(subject, survey) }
            var sealedAt = survey.sealedAt
            if case .referenced(let recordedAt) = use, sealedAt != nil || isOld {
                sealedAt = max(sealedAt ?? .never, recordedAt)
            }
            return repair(subject, survey, sealedAt: sealedAt, use: use)
        }.nonisolated()
    }

    private func isOld(_ key: ObjectKey) -> Bool {
        let now = eventLoop.now
        guard let first = sightings[key]?.first ?? (sightings.count < Self.maximumSightings ? now : nil) else {
            return false
        }
        sightings[key] = (first, now)
        return now - first >= settings.orphanAge
    }

    private func sources(_ subject: Subject, _ survey: FragmentSurvey) -> [FragmentSurvey.Copy]? {
        subject.index.flatMap { survey.sources(of: $0, for: subject.device, needed: subject.placement.scheme.data) }
    }

    private func repair(
        _ subject: Subject, _ survey: FragmentSurvey, sealedAt: Timestamp?, use: BodyUse
    ) -> EventLoopFuture<Outcome> {
        guard let index = subject.index else { return failed(.busy, "the partition is not this device's") }
        let sources = sources(subject, survey)
        guard let own = survey.copy(on: subject.device) else {
            if let sources { return rebuild(subject, index: index, from: sources, sealedAt: sealedAt) }
            if case .unreferenced = use { return done(.nothing) }
            if case .referenced = use {
                server.logger.error(
                    "Too few fragments of an object are reachable to rebuild the others",
                    metadata: ["hash": "\(subject.key.hash.hex)", "reachable": "\(survey.copies.count)"])
            }
            return failed(.unreachable, "too few fragments are reachable")
        }
        if own.index != index {
            // The device was a handoff or had another place in the ring. It keeps that fragment until its primary has it.
            let indexes = subject.primaries.map { survey.copy(on: $0)?.index }
            if indexes.dropFirst(own.index).first == own.index, sealedAt != nil, let sources {
                let eviction = write(.evict(subject.key, timestamp: own.timestamp.rawValue), to: subject.log)
                return eviction.assumeIsolated().flatMap { [self] outcome in
                    guard case .stored = outcome else { return done(outcome) }
                    return rebuild(subject, index: index, from: sources, sealedAt: sealedAt)
                }.nonisolated()
            }
            guard Set(indexes.compactMap { $0 }).count == indexes.count else {
                return failed(.busy, "the device still holds another fragment")
            }
        }
        guard let sealedAt, sealedAt > own.timestamp else { return done(.stored(bytes: 0)) }
        let base = Fragment.dataTimestamp(index: own.index).rawValue
        return write(
            .updateMetadata(subject.key, timestamp: sealedAt.rawValue, baseDataTimestamp: base, metadata: own.head),
            to: subject.log)
    }

    private func rebuild(
        _ subject: Subject, index: Int, from sources: [FragmentSurvey.Copy], sealedAt: Timestamp?
    ) -> EventLoopFuture<Outcome> {
        // A damaged copy can only be replaced at its own time or later.
        let timestamp = max(
            sealedAt ?? Fragment.dataTimestamp(index: index), Timestamp(rawValue: subject.own.timestamp))
        let outcome = rebuilds.run { [self] in
            FragmentRebuild(
                subject.key, index: index, timestamp: timestamp, scheme: subject.placement.scheme, from: sources,
                to: subject.log, server: server, on: eventLoop
            ).start()
        }
        return outcome ?? failed(.busy, "too many fragments wait to be rebuilt")
    }

    /// Devices that miss this get the tombstone from the others.
    private func delete(_ subject: Subject, _ survey: FragmentSurvey) -> EventLoopFuture<Outcome> {
        sightings[subject.key] = nil
        let newest = (survey.copies.map(\.timestamp) + [Timestamp(rawValue: subject.own.timestamp)]).max() ?? .never
        let timestamp = max(survey.deletedAt ?? now(), newest)
        for device in Set(subject.primaries + survey.copies.map(\.device)).sorted() where device != subject.device {
            let address = ObjectAddress(device: device, policy: subject.key.policy, hash: subject.key.hash)
            let deletion = DeleteObject(address: address, timestamp: timestamp, row: nil, name: [], isPatient: true)
            _ = server.nodes.node(ofDevice: device)?.ask(.deleteObject(deletion), within: Self.timeout, on: eventLoop)
        }
        return write(.delete(subject.key, timestamp: timestamp.rawValue), to: subject.log)
    }

    private func ask(
        _ devices: [UInt16], _ key: ObjectKey, _ wanted: ReadObject.Wanted, isOwn: Bool
    ) -> EventLoopFuture<[HeldObject?]> {
        let replies = devices.map { server.ask($0, key, wanted, isOwn: isOwn, within: Self.timeout, on: eventLoop) }
        return EventLoopFuture.whenAllSucceed(replies, on: eventLoop)
    }

    private func write(_ write: Write, to log: DeviceLog) -> EventLoopFuture<Outcome> {
        let promise = eventLoop.makePromise(of: Outcome.self)
        server.submit(write, to: log, on: eventLoop, isPatient: true) { outcome in
            if case .stored(let position) = outcome { log.confirm(position) }
            promise.succeed(Outcome(outcome, bytes: 0))
        }
        return promise.futureResult
    }

    private func done(_ outcome: Outcome) -> EventLoopFuture<Outcome> { eventLoop.makeSucceededFuture(outcome) }

    private func failed(_ reason: StorageFailure.Reason, _ detail: String) -> EventLoopFuture<Outcome> {
        done(.failed(StorageFailure(reason, detail)))
    }
}
