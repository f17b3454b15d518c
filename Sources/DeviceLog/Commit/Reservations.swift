internal import Daemon
internal import Ring

/// Objects that conditional writes have to themselves for a moment: nothing else is written to them.
/// See Documentation/design/consistency.md.
///
/// No reservation outlives a restart. Those that were persisted come back as abandoned writes (`ReservationFile`).
struct Reservations {
    /// By object: the time of the write for which it is reserved.
    private var times: [ObjectKey: UInt64] = [:]
    /// By object: the writes that were given up here, oldest first. They may have reached another device, and count one day: nothing older may come to be known before.
    private var floors: [ObjectKey: [UInt64]] = [:]
    /// Those of before, until there are as many new ones.
    private var olderFloors: [ObjectKey: [UInt64]] = [:]

    /// The entries of `times` that belong in the file.
    private var persisted: [ObjectKey: UInt64] = [:]
    private var isUnsaved = false

    /// Those that are over: whoever asks for one again, or only now, over a connection that was replaced, has nobody who would let go of it.
    private var released: Set<AwaitedWrite> = []
    /// The previous generation of `released`, dropped when the current one is full or spans `releaseSpan`.
    private var olderReleased: Set<AwaitedWrite> = []
    /// The timestamp of the first of `released`.
    private var releasedSince: UInt64 = 0

    /// Of the batch that is being made.
    private var fulfilled: [(ObjectKey, UInt64)] = []

    private static let most = 10_000
    private static let maxFloorsPerObject = 16
    /// In ticks. No request is under way for nearly so long.
    private static let releaseSpan = 300 * WallClock.ticksPerSecond

    init(abandoned: [AwaitedWrite] = []) {
        for write in abandoned { refuse(write.key, below: write.timestamp) }
        isUnsaved = false
    }

    var isEmpty: Bool { times.isEmpty }

    /// Whether the object is reserved for another write.
    func excludes(_ key: ObjectKey, _ timestamp: UInt64) -> Bool { times[key].map { $0 != timestamp } ?? false }

    /// - Parameter newest: the time of what the device has.
    mutating func add(_ key: ObjectKey, for timestamp: UInt64, newest: UInt64) -> WriteOutcome {
        if let held = times[key], held != timestamp { return .conditionFailed(newest: held) }
        let floor = max(newest, floor(of: key))
        guard timestamp > floor else { return .superseded(newest: floor) }
        let reservation = AwaitedWrite(key: key, timestamp: timestamp)
        guard !released.contains(reservation), !olderReleased.contains(reservation) else {
            return .superseded(newest: timestamp)
        }
        guard times.count < Self.most else { return .failed(.busy) }
        times[key] = timestamp
        return .missing
    }

    /// Whether the object is reserved for the write of this time.
    func holds(_ key: ObjectKey, for timestamp: UInt64) -> Bool { !times.isEmpty && times[key] == timestamp }

    /// Decides a write that changes nothing but a reservation.
    mutating func apply(_ write: Write) -> WriteOutcome {
        switch write {
        case .persistReservation(let key, let timestamp): return persist(key, for: timestamp)
        case .giveUp(let key, let timestamp): if giveUp(key, for: timestamp) { return .outdated(floor: timestamp) }
        case .release(let key, let timestamp): release(key, for: timestamp)
        case .forgetGivenUp(let key, let timestamp): forget(key, givenUpAt: timestamp)
        default: break
        }
        return .missing
    }

    mutating func persist(_ key: ObjectKey, for timestamp: UInt64) -> WriteOutcome {
        guard holds(key, for: timestamp) else { return .conditionFailed(newest: timestamp) }
        guard persisted.count < ReservationFile.maximumEntries / 2 else { return .failed(.busy) }
        persisted[key] = timestamp
        isUnsaved = true
        return .missing
    }

    /// What belongs in the file, if that has to be written: the persisted reservations and the newest abandoned writes.
    ///
    /// The end of a reservation alone is no reason to write it, because an entry too many does no harm.
    mutating func takeUnsaved() -> [AwaitedWrite]? {
        guard isUnsaved else { return nil }
        isUnsaved = false
        let abandoned = Self.newestFirst(olderFloors.merging(floors) { $1 })
        return Self.newestFirst(persisted.mapValues { [$0] })
            + abandoned.prefix(ReservationFile.maximumEntries - persisted.count)
    }

    mutating func noteFailedSave() { isUnsaved = true }

    /// In a total order, so that a simulation is repeatable.
    private static func newestFirst(_ writes: [ObjectKey: [UInt64]]) -> [AwaitedWrite] {
        writes.flatMap { key, times in times.map { AwaitedWrite(key: key, timestamp: $0) } }.sorted {
            ($0.timestamp, $0.key.hash.low, $0.key.policy) > ($1.timestamp, $1.key.hash.low, $1.key.policy)
        }
    }

    private mutating func end(_ key: ObjectKey) {
        times[key] = nil
        if !persisted.isEmpty { persisted[key] = nil }
    }

    /// The write will not come, and was sent to nobody.
    mutating func release(_ key: ObjectKey, for timestamp: UInt64) {
        if holds(key, for: timestamp) { end(key) }
        let isSpanOver = timestamp > releasedSince && timestamp - releasedSince > Self.releaseSpan
        if released.count >= Self.most || isSpanOver { (olderReleased, released) = (released, []) }
        if released.isEmpty { releasedSince = timestamp }
        released.insert(AwaitedWrite(key: key, timestamp: timestamp))
    }

    /// The write has come, and is in the batch that is being made.
    mutating func fulfil(_ key: ObjectKey, for timestamp: UInt64) {
        guard holds(key, for: timestamp) else { return }
        end(key)
        fulfilled.append((key, timestamp))
    }

    /// The end of a batch. What was lost with it may have reached others.
    mutating func endBatch(isDurable: Bool) {
        guard !fulfilled.isEmpty else { return }
        if !isDurable { for (key, timestamp) in fulfilled { refuse(key, below: timestamp) } }
        fulfilled.removeAll()
    }

    /// The write is not taken any more. Others may have it.
    ///
    /// - Returns: whether it was waited for.
    mutating func giveUp(_ key: ObjectKey, for timestamp: UInt64) -> Bool {
        guard holds(key, for: timestamp) else { return false }
        end(key)
        refuse(key, below: timestamp)
        return true
    }

    private mutating func refuse(_ key: ObjectKey, below timestamp: UInt64) {
        let times = Set(floors(of: key) + [timestamp]).sorted().suffix(Self.maxFloorsPerObject)
        if floors.count >= Self.most { (olderFloors, floors) = (floors, [:]) }
        olderFloors[key] = nil
        floors[key] = Array(times)
        isUnsaved = true
    }

    /// Nobody has the write, and nobody will. A full list stays, because it may have dropped a write that somebody has.
    mutating func forget(_ key: ObjectKey, givenUpAt timestamp: UInt64) {
        guard floors(of: key).contains(timestamp), floors(of: key).count < Self.maxFloorsPerObject else { return }
        let rest = floors(of: key).filter { $0 != timestamp }
        olderFloors[key] = nil
        floors[key] = rest.isEmpty ? nil : rest
        isUnsaved = true
    }

    private func floors(of key: ObjectKey) -> [UInt64] { floors[key] ?? olderFloors[key] ?? [] }

    /// What is older is not taken any more; 0 where everything is.
    func floor(of key: ObjectKey) -> UInt64 {
        floors.isEmpty && olderFloors.isEmpty ? 0 : floors(of: key).last ?? 0
    }
}

/// A write that met a reservation: it can be submitted again when that is over.
package final class ExcludedWrite: Sendable, Equatable {
    package let write: Write

    init(_ write: Write) { self.write = write }

    package static func == (left: ExcludedWrite, right: ExcludedWrite) -> Bool { left === right }
}

extension Write {
    /// The object that it changes, and its time; nil for what may happen to a reserved object.
    var change: (key: ObjectKey, timestamp: UInt64)? {
        switch self {
        case .put(let key, let timestamp, _, _, _), .delete(let key, let timestamp, _),
            .updateMetadata(let key, let timestamp, _, _), .renew(let key, _, let timestamp, _, _),
            .restore(let key, let timestamp, _, _, _):
            (key, timestamp)
        case .reserve, .persistReservation, .release, .giveUp, .forgetGivenUp, .evict, .row, .evictRow, .listed,
            .tableInfo, .pending, .pendingDone:
            nil
        }
    }
}
