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
    /// The same for fragments of an acknowledged write whose record is gone without a newer one.
    var lostRecordAge: TimeAmount

    package init(
        orphanAge: TimeAmount, lostRecordAge: TimeAmount,
        placement: @escaping @Sendable (_ policy: UInt8) -> PolicyPlacement?
    ) {
        self.lostRecordAge = lostRecordAge
        self.orphanAge = orphanAge
        self.placement = placement
    }
}

/// Puts one body's fragment on a device of this node in order: rebuilds it, confirms it, or deletes the body as garbage.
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
        var placement: FragmentPlacement
        var primaries: [UInt16]
        var own: ObjectVersion
        /// The object that the device's damaged fragment belongs to, if that can still be read.
        var ownerOfDamaged: ObjectKey?
        /// A device that wants to give up its copy.
        var leavingDevice: UInt16?
        var turn: FragmentLane.Turn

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
    private let rebuilds: RebuildGates
    /// Bodies whose fate depends on their age. The monotonic clock decides, so that clock skew deletes nothing.
    private var sightings: [ObjectKey: (first: NIODeadline, last: NIODeadline)] = [:]

    private var reported: Set<ObjectKey> = []
    /// Bodies that had too few fragments, and the objects that they belong to.
    private var incomplete: [ObjectKey: ObjectKey] = [:]

    private static let timeout = TimeAmount.seconds(10)
    private static let maximumSightings = 100_000

    init(
        _ server: ObjectServer, settings: FragmentSettings, now: @escaping @Sendable () -> Timestamp,
        rebuilds: RebuildGates
    ) {
        self.server = server
        self.settings = settings
        self.now = now
        eventLoop = rebuilds.eventLoop
        self.rebuilds = rebuilds
    }

    /// Never fails. `stored` means that the device needs nothing of this body from `source` any more.
    ///
    /// - Parameters:
    ///   - version: what `source` has. The maximum timestamp stands for a source that wants to hand its copy over.
    ///   - source: the device itself, if its own copy is damaged or may be garbage.
    func reconcile(
        _ version: ReplicaVersion, space: UInt8, on device: UInt16, _ log: DeviceLog, from source: UInt16,
        in turn: FragmentLane.Turn
    ) -> EventLoopFuture<ObjectFetch.Outcome> {
        guard let placement = Fragment.policy(ofSpace: space).flatMap(settings.placement)?.fragments else {
            return failed(.busy, "the storage policy is not known here yet")
        }
        let key = ObjectKey(policy: space, hash: version.hash)
        if version.kind == .tombstone { return write(.delete(key, timestamp: version.timestamp.rawValue), to: log) }
        let read = log.workers.run(on: eventLoop, as: .repair) { () -> (ObjectVersion, ByteBuffer?) in
            let own = (try? log.version(of: key)) ?? .absent
            return (own, own.kind == .quarantined ? try? log.quarantinedMetadata(key) : nil)
        }
        return read.assumeIsolated().flatMap { [self] own, damagedHead -> EventLoopFuture<Outcome> in
            let subject = Subject(
                key: key, device: device, log: log, placement: placement,
                primaries: placement.primaries(of: key.hash), own: own,
                ownerOfDamaged: damagedHead.flatMap(key.owner(inHead:)),
                leavingDevice: version.timestamp.rawValue == .max ? source : nil, turn: turn)
            if subject.leavingDevice != nil, own.kind == .tombstone || subject.hasOwnFragment {
                return done(.stored(bytes: 0))
            }
            let holders = placement.holders(of: key.hash).filter { !placement.removed.contains($0) }
            let devices = holders + Set([source, device]).subtracting(holders).sorted()
            return ask(devices, key, .head, isOwn: true).assumeIsolated().flatMap { [self] replies in
                let survey = FragmentSurvey(Array(zip(devices, replies)), scheme: placement.scheme)
                return examine(subject, survey, isSuspect: source == device)
            }.nonisolated()
        }.recover { _ in .failed(StorageFailure(.closing)) }.nonisolated()
    }

    /// Forgets bodies that have not come up for a long time.
    func endPass() {
        let oldest = eventLoop.now - settings.orphanAge * 4
        sightings = sightings.filter { $0.value.last > oldest }
        reported = reported.filter { sightings[$0] != nil }
    }

    private func examine(_ subject: Subject, _ survey: FragmentSurvey, isSuspect: Bool) -> EventLoopFuture<Outcome> {
        if survey.deletedAt != nil { return delete(subject, survey) }
        guard let record = survey.copies.first.flatMap({ subject.key.owner(inHead: $0.head) }) else {
            if survey.isComplete, let owner = subject.ownerOfDamaged { noteIncomplete(subject.key, of: owner) }
            return survey.isComplete ? giveUp(subject) : failed(.unreachable, "no fragment is reachable")
        }
        if !isSuspect, survey.confirmedAt != nil, subject.own.kind == .live || sources(subject, survey) != nil {
            return repair(subject, survey, confirmedAt: survey.confirmedAt, use: .unknown)
        }
        // The age is taken before the records are read: none can be sent after that if the body is old.
        let age = age(of: subject.key)
        guard let all = settings.placement(record.policy)?.replicas.primaries(of: record.hash).deviceIDs else {
            return repair(subject, survey, confirmedAt: survey.confirmedAt, use: .unknown)
        }
        let remaining = all.filter { !subject.placement.removed.contains($0) }
        // Removed devices never reply, so the others decide, as long as they are a majority.
        let replicas = Quorum(replicas: all.count).isMajority(remaining.count) ? remaining : all
        return ask(replicas, record, .body, isOwn: false).assumeIsolated().flatMap { [self] replies in
            let records = zip(replies, replicas).map { HeldObject($0, on: $1) }
            let use = BodyUse(of: subject.key.hash.low, records)
            if case .referenced = use {
                reportIfLost(subject, survey, of: record, records)
                if survey.confirmedAt != nil { resetAge(of: subject.key) }
            }
            if use.isGarbage(confirmedAt: survey.confirmedAt, age: age, settings) { return delete(subject, survey) }
            var confirmedAt = survey.confirmedAt
            if case .referenced(let recordedAt) = use, confirmedAt != nil || age >= settings.orphanAge {
                confirmedAt = max(confirmedAt ?? .never, recordedAt)
            }
            return repair(subject, survey, confirmedAt: confirmedAt, use: use)
        }.nonisolated()
    }

    private func age(of key: ObjectKey) -> TimeAmount {
        let now = eventLoop.now
        guard let first = sightings[key]?.first ?? (sightings.count < Self.maximumSightings ? now : nil) else {
            return .zero
        }
        sightings[key] = (first, now)
        return now - first
    }

    /// The grace for a vanished record counts from its loss. A reported body keeps its entry, so that it is logged once.
    private func resetAge(of key: ObjectKey) {
        sightings[key] = reported.contains(key) ? (eventLoop.now, eventLoop.now) : nil
    }

    /// The objects that still refer to a body that was found with too few fragments, and still has too few.
    func lostObjects() -> EventLoopFuture<[LostObject]> {
        let bodies = Array(incomplete)
        var lost: [LostObject] = []
        return BoundedTasks.run(bodies.count, width: RebuildGates.largeAtOnce, on: eventLoop) { [self] index in
            loss(of: bodies[index].key, of: bodies[index].value).assumeIsolated()
                .map { if let object = $0 { lost.append(object) } }.nonisolated()
        }.assumeIsolated().map { lost }.nonisolated()
    }

    private func loss(of body: ObjectKey, of object: ObjectKey) -> EventLoopFuture<LostObject?> {
        guard let placement = Fragment.policy(ofSpace: body.policy).flatMap(settings.placement)?.fragments,
            let replicas = settings.placement(object.policy)?.replicas.primaries(of: object.hash).deviceIDs
        else { return eventLoop.makeSucceededFuture(nil) }
        let holders = placement.holders(of: body.hash)
        let records = ask(replicas, object, .body, isOwn: false)
        return ask(holders, body, .head, isOwn: true).and(records).assumeIsolated().map { [self] fragments, records in
            let survey = FragmentSurvey(Array(zip(holders, fragments)), scheme: placement.scheme)
            let held = zip(records, replicas).map { HeldObject($0, on: $1) }
            switch BodyUse(of: body.hash.low, held) {
            case .referenced where Set(survey.copies.map(\.index)).count < placement.scheme.data:
                return LostObject(object.hash, head: held.lazy.compactMap { $0?.object?.head }.first)
            case .referenced, .unreferenced: incomplete[body] = nil
            case .unknown: break
            }
            return nil
        }.nonisolated()
    }

    private func noteIncomplete(_ body: ObjectKey, of object: ObjectKey) {
        if incomplete.count < LossSurvey.maxObjects { incomplete[body] = object }
    }

    private func reportIfLost(
        _ subject: Subject, _ survey: FragmentSurvey, of object: ObjectKey, _ records: [HeldObject?]
    ) {
        let found = Set(survey.copies.map(\.index)).count
        guard survey.isComplete, found < subject.placement.scheme.data else { return }
        noteIncomplete(subject.key, of: object)
        guard reported.count < Self.maximumSightings,
            let head = records.lazy.compactMap({ $0?.object.flatMap { try? ObjectHead(decoding: $0.head) } }).first,
            reported.insert(subject.key).inserted
        else { return }
        let name = [head.account, head.container, head.object].map { String(decoding: $0, as: UTF8.self) }
        server.logger.error(
            "An object is lost: too few of its fragments are left",
            metadata: ["object": "\(name.joined(separator: "/"))", "fragments": "\(found)"])
    }

    /// There is nothing to rebuild the fragment from. A damaged copy goes, so that it holds up no replication pass.
    private func giveUp(_ subject: Subject) -> EventLoopFuture<Outcome> {
        guard subject.own.kind == .quarantined else { return done(.nothing) }
        return write(.evict(subject.key, timestamp: subject.own.timestamp), to: subject.log).map { _ in .nothing }
    }

    private func sources(_ subject: Subject, _ survey: FragmentSurvey) -> [FragmentSurvey.Copy]? {
        subject.index.flatMap { survey.sources(of: $0, for: subject.device, needed: subject.placement.scheme.data) }
    }

    private func repair(
        _ subject: Subject, _ survey: FragmentSurvey, confirmedAt: Timestamp?, use: BodyUse
    ) -> EventLoopFuture<Outcome> {
        guard let index = subject.index else { return failed(.busy, "the partition is not this device's") }
        let sources = sources(subject, survey)
        guard let own = survey.copy(on: subject.device) else {
            if let sources, subject.own.kind == .quarantined {
                let damaged = Timestamp(rawValue: subject.own.timestamp)
                return replace(damaged, of: subject, index: index, from: sources, confirmedAt: confirmedAt)
            }
            if let sources { return rebuild(subject, index: index, from: sources, confirmedAt: confirmedAt) }
            // The leaving device has another primary's fragment, and keeps it until that one has it.
            if subject.leavingDevice.flatMap(survey.copy(on:)) != nil { return done(.stored(bytes: 0)) }
            if case .unreferenced = use { return giveUp(subject) }
            return survey.isComplete ? giveUp(subject) : failed(.unreachable, "too few fragments are reachable")
        }
        if own.index != index {
            // The device was a handoff or had another place in the ring. It keeps that fragment until its primary has it.
            let indexes = subject.primaries.map { survey.copy(on: $0)?.index }
            if indexes.dropFirst(own.index).first == own.index, confirmedAt != nil, let sources {
                return replace(own.timestamp, of: subject, index: index, from: sources, confirmedAt: confirmedAt)
            }
            guard Set(indexes.compactMap { $0 }).count == indexes.count else {
                return failed(.busy, "the device still holds another fragment")
            }
        }
        guard let confirmedAt, confirmedAt > own.timestamp else { return done(.stored(bytes: 0)) }
        let base = Fragment.dataTimestamp(index: own.index).rawValue
        return write(
            .updateMetadata(subject.key, timestamp: confirmedAt.rawValue, baseDataTimestamp: base, metadata: own.head),
            to: subject.log)
    }

    /// The log would not let a fragment with a lower index overwrite the present one, so that goes first.
    private func replace(
        _ present: Timestamp, of subject: Subject, index: Int, from sources: [FragmentSurvey.Copy],
        confirmedAt: Timestamp?
    ) -> EventLoopFuture<Outcome> {
        write(.evict(subject.key, timestamp: present.rawValue), to: subject.log).assumeIsolated().flatMap { [self] in
            guard case .stored = $0 else { return done($0) }
            return rebuild(subject, index: index, from: sources, confirmedAt: confirmedAt)
        }.nonisolated()
    }

    private func rebuild(
        _ subject: Subject, index: Int, from sources: [FragmentSurvey.Copy], confirmedAt: Timestamp?
    ) -> EventLoopFuture<Outcome> {
        // A damaged copy can only be replaced at its own time or later.
        let timestamp = max(
            confirmedAt ?? Fragment.dataTimestamp(index: index), Timestamp(rawValue: subject.own.timestamp))
        let (head, length, data) = (sources[0].head, sources[0].length, Fragment.dataTimestamp(index: index))
        return subject.log.workers.run(on: eventLoop, as: .repair) { [log = subject.log, key = subject.key] in
            log.twin(of: key, head: head, dataTimestamp: data, length: length)
        }.assumeIsolated().flatMap { [self] twin -> EventLoopFuture<Outcome> in
            if let twin {
                return write(
                    .restore(
                        subject.key, timestamp: timestamp.rawValue, dataTimestamp: data.rawValue, metadata: head,
                        body: twin),
                    to: subject.log)
            }
            return rebuilds.run(bytes: length * Int64(sources.count)) { [self] in
                let rebuild = FragmentRebuild(
                    subject.key, index: index, timestamp: timestamp, scheme: subject.placement.scheme, from: sources,
                    to: subject.log, server: server, turn: subject.turn, on: eventLoop)
                return subject.turn.task(for: rebuild.start())
            }
        }.nonisolated()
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
    ) -> EventLoopFuture<[StorageReply]> {
        let replies = devices.map { device in
            let address = ObjectAddress(device: device, policy: key.policy, hash: key.hash)
            let read = StorageRequest.readObject(
                ReadObject(address: address, wanted: wanted, isOwn: isOwn, isRepair: true))
            return server.nodes.node(ofDevice: device)?.ask(read, within: Self.timeout, on: eventLoop)
                ?? eventLoop.makeSucceededFuture(.failed(StorageFailure(.noDevice)))
        }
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
