import Access
import NIOCore
package import StorageWire

/// The one way to destroy a version or delete marker.
///
/// The version is reserved from the check of its lock to its deletion, so no lock comes in between. Its key is moved on
/// first, and is reserved during the deletion, so it never points to a version that is gone.
package final class VersionRemoval {
    package enum Subject: Equatable {
        case version(VersionID)
        /// The `NullVersion`, wherever it is.
        case null
        /// The same, but only while it is stored under the key.
        case underKey
    }

    package enum Reason: Equatable, Sendable {
        /// `promotes`: whether the version below becomes current, as in S3. In Swift the key is left without one.
        case client(isBypassing: Bool, promotes: Bool)
        /// A lifecycle rule, or a newer null version. Its condition fails if the key's current state would change.
        case noncurrent
        /// A `PendingVersion` that was not committed. Its condition fails for anything else.
        case abandoned(written: Timestamp)

        /// A client of the Swift API, or a peer.
        package static let withoutPromotion = client(isBypassing: false, promotes: false)
    }

    /// What has to happen to the key before the version can be deleted.
    private enum KeyChange {
        case unchanged
        /// `nil` deletes the key.
        case point(to: StoredVersion?)
    }

    /// `nil` if no version was found, or it was stored under the key.
    package private(set) var id: VersionID?
    package private(set) var wasMarker = false
    /// What the key pointed to when it was last reserved. It is known also after a failure.
    package private(set) var current: VersionID?

    private let loop: ProxyLoop
    private let plan: WritePlan
    private let subject: Subject
    private let reason: Reason
    private let check: DeleteCheck?
    private let operation = ReservedObject.Operation()
    private var reservedKey: ReservedObject?
    private var reservedVersion: ReservedObject?
    private var attemptStart = NIODeadline.distantPast
    private var keyReservations = 0
    /// Whether it has passed the checks and has been announced, so that a refusal would no longer be true.
    private var isAnnounced = false
    /// The version that has passed the checks, and whether that took a bypass of governance.
    private var admitted: (id: VersionID, wasLocked: Bool)?
    private var isDestroyed = false
    private var hasRenewed = false
    private var isFull = false
    /// Whether it has taken the version off the top of the key's stack.
    private var hasPopped = false
    /// Whether a delete marker is to take the version's place.
    private var uncoversMarker = false
    /// The time of the change with which it has stored `ObjectHead.deletionIntentItem`.
    private var intentTime: Timestamp?

    /// Well below the time after which replicas drop a reservation.
    private static let renewalAge = TimeAmount.seconds(1)

    /// - Parameter check: what must hold of the version.
    init(_ loop: ProxyLoop, _ plan: WritePlan, _ subject: Subject, reason: Reason, if check: DeleteCheck? = nil) {
        self.loop = loop
        self.plan = if case .abandoned = reason { plan.forDeletion.silent } else { plan.forDeletion }
        self.subject = subject
        self.reason = reason
        self.check = check
    }

    /// Fails with `conditionFailed`, with `locked`, or with a failure of storage.
    package func run() async throws(OperationError) -> Deletion {
        if case .client = reason { try await DestructionAudit(loop, plan).waitForBudget() }
        do {
            let deletion = try await repeatAttempts()
            // Where nothing was written, nothing has noticed that the bucket is gone.
            if case .missing = deletion, case .client = reason { try await loop.records.checkAdmission(of: plan.key) }
            // An attempt that seemed to fail may have destroyed what the last one has missed.
            await audit(.success)
            return deletion
        } catch {
            await audit(isDestroyed ? .success : .unknown)
            throw error
        }
    }

    private func audit(_ result: AuditRecord.Outcome) async {
        if case .abandoned = reason { return }
        guard let admitted else { return }
        let notes = (wasMarker ? ["delete marker"] : []) + (admitted.wasLocked ? ["governance bypassed"] : [])
        await DestructionAudit(loop, plan).record(admitted.id, result: result, notes: notes)
    }

    private func repeatAttempts() async throws(OperationError) -> Deletion {
        // Each attempt reserves the key, and `reserveKey` limits how often.
        while true {
            defer { release() }
            attemptStart = loop.eventLoop.now
            do {
                if let deletion = try await attempt() { return deletion }
            } catch {
                guard error == ReservedObject.interrupted else { throw error }
            }
        }
    }

    /// Here and below, `nil` asks for another attempt, with new reservations.
    private func attempt() async throws(OperationError) -> Deletion? {
        if case .version(let id) = subject, !id.isNull { return try await removeAmongVersions(id) }
        let key = try await reserveKey()
        if let id = key.nullID, subject == .null || subject == .underKey || subject == .version(id) {
            return try await removeUnderKey(id, key)
        }
        if subject == .null, let expired = key.expired, expired.head.currentVersion == nil {
            try await key.deleteOrFail()
            return nil
        }
        // An earlier deletion may have ended before the row was gone.
        if subject == .underKey, key.record == nil { try await key.deleteOrFail() }
        release()
        switch subject {
        case .version(let id): return try await removeAmongVersions(id)
        case .underKey: return .missing()
        case .null:
            guard let id = try await NullVersion(loop, plan).newest() else { return .missing() }
            return try await removeAmongVersions(id)
        }
    }

    private func removeUnderKey(_ id: VersionID, _ key: ReservedObject) async throws(OperationError) -> Deletion? {
        guard case .client = reason else { throw refusal(.conditionFailed) }
        guard try await admit(key, as: nil), !needsRenewal() else { return nil }
        // A write that is about to replace it may have copied it to the versions already.
        guard try await loop.records.delete(plan.key.version(id)) != nil else { throw .contended }
        if promotes { try await VersionStack(loop, plan).pop(id, from: key) } else { try await key.deleteOrFail() }
        isDestroyed = true
        try await ObjectEvents(loop, plan).queueForRemotes(deleted: id)
        return .removed(key.timestamp)
    }

    // MARK: Among the versions

    private func removeAmongVersions(_ id: VersionID) async throws(OperationError) -> Deletion? {
        self.id = id
        let version = try await loop.records.reserve(plan.key.version(id), needsMajority: needsMajority, for: operation)
        reservedVersion = version
        let isPending = version.record?.type.isPending ?? false
        // A write to the key ends its reservation, so the key is reserved and examined again after each one.
        while true {
            let key = try await reserveKey()
            if case .abandoned(let written) = reason {
                // The row has a later time than the body if a `FailedWrite` has got a new label.
                let isAbandoned = version.reply.map { isPending && $0.dataTimestamp <= written } ?? true
                guard isAbandoned && current != id else { throw .conditionFailed }
                return try await destroy(id, version)
            }
            if isPending {
                // One that is not committed belongs to its writer, or to the sweeper.
                guard current == id else { return .missing() }
                // Only a published version can change.
                try await releaseAndRead(version.target)
                return nil
            }
            guard case .point(let successor) = try await change(of: key, before: version, id) else {
                return try await admit(version, as: id) ? destroy(id, version) : nil
            }
            guard reason != .noncurrent else { throw refusal(.conditionFailed) }
            guard try await admit(version, as: id), !needsRenewal() else { return nil }
            try await key.point(to: successor)
        }
    }

    private func change(of key: ReservedObject, before version: ReservedObject, _ id: VersionID)
        async throws(OperationError) -> KeyChange
    {
        let stack = VersionStack(loop, plan)
        if current == id {
            guard promotes else { return .point(to: nil) }
            let below = try await stack.top(without: id)
            hasPopped = true
            uncoversMarker = below?.head.isDeleteMarker == true
            return .point(to: below?.ifPromotable)
        }
        if key.expired?.head.currentVersion == id, reason != .noncurrent { return .point(to: nil) }
        // The marker at which a pop has stopped may have been deleted since, while this version still hid the rest.
        guard hasPopped || version.record?.head.isDeleteMarker == true, key.record == nil,
            promotes || reason == .noncurrent, let below = try await stack.top(without: id), !below.head.isDeleteMarker
        else { return .unchanged }
        let isHalfDeleted = below.head.hasDeletionIntent && below.head.keyExpiry == nil
        let isUncovered = hasPopped ? below.ifPromotable != nil : below.order < id.timestamp || isHalfDeleted
        return isUncovered ? .point(to: below) : .unchanged
    }

    /// Writes a tombstone also where nothing is, because an earlier deletion may have ended before the row was gone.
    private func destroy(_ id: VersionID, _ version: ReservedObject) async throws(OperationError) -> Deletion? {
        guard !needsRenewal() else { return nil }
        try await version.deleteOrFail()
        isDestroyed = true
        release()
        try await ObjectEvents(loop, plan).queueForRemotes(deleted: id)
        return version.record == nil ? .missing() : .removed(version.timestamp)
    }

    // MARK: Checks

    /// Checks the condition and the lock, stores the intent where that is needed, and announces the deletion.
    ///
    /// - Returns: `false` if another attempt has to follow.
    private func admit(_ reserved: ReservedObject, as id: VersionID?) async throws(OperationError) -> Bool {
        guard let record = reserved.record else { return true }
        wasMarker = record.head.isDeleteMarker
        guard intentTime == record.reply.timestamp || check?(record) ?? true else { throw refusal(.conditionFailed) }
        let isBypassing = if case .client(let isBypassing, _) = reason { isBypassing } else { false }
        guard !record.head.isLocked(bypassing: isBypassing, by: loop.timestamps) else { throw refusal(.locked) }
        // The intent of another deletion may be on one replica only.
        let hasOwnIntent = intentTime != nil && record.head.hasDeletionIntent
        // A lock on a base's version is a new record, which no earlier whiteout outranks.
        let mayGetLock = plan.lock != nil && !reserved.isInherited
        let needsIntent = (mayGetLock || uncoversMarker) && !plan.key.isEventual && !wasMarker && !hasOwnIntent
        if needsIntent, !isFull, try await storeIntent(on: record, reserved) { return false }
        if !isAnnounced {
            let time = id == nil ? reserved.timestamp : nil
            try await ObjectEvents(loop, plan).announceDeletion(of: record, version: id, at: time)
            isAnnounced = true
        }
        admitted = (id ?? record.head.nullID(record.reply), isBypassing && record.head.isLocked(by: loop.timestamps))
        return true
    }

    /// Returns `false` if the devices are full. The deletion then goes on without it, because it is how the owner makes
    /// room. Otherwise the version has changed, by this write or by another one.
    private func storeIntent(on record: ObjectRecord, _ reserved: ReservedObject) async throws(OperationError) -> Bool {
        let head = record.head.unmodified(since: record.reply.timestamp)
        let isStored: Bool
        do {
            isStored = try await reserved.update(to: head.with(ObjectHead.deletionIntentItem, Array("1".utf8)))
        } catch {
            guard error.failure?.reason == .full else { throw error }
            isFull = true
            return false
        }
        if isStored { intentTime = reserved.timestamp } else { try await releaseAndRead(reserved.target) }
        return true
    }

    private func refusal(_ error: OperationError) -> OperationError { isAnnounced ? .contended : error }

    private var promotes: Bool { if case .client(_, let promotes) = reason { promotes } else { false } }

    // MARK: Reservations

    /// Also under eventual consistency, a lock or a condition is not checked against a minority of the replicas.
    private var needsMajority: Bool { plan.lock != nil || check != nil }

    private func reserveKey() async throws(OperationError) -> ReservedObject {
        keyReservations += 1
        guard keyReservations <= loop.limits.maximumWriteRounds else { throw .contended }
        let key = try await loop.records.reserve(plan.key, needsMajority: needsMajority, for: operation)
        reservedKey = key
        current = key.record?.head.currentVersion
        return key
    }

    /// Whether the reservations may lapse before the next write. They are renewed only once.
    private func needsRenewal() -> Bool {
        guard !hasRenewed, loop.eventLoop.now - attemptStart > Self.renewalAge else { return false }
        hasRenewed = true
        return true
    }

    /// A read brings a record to a majority of its replicas, and publishes a pending version that is current.
    private func releaseAndRead(_ place: ObjectTarget) async throws(OperationError) {
        release()
        _ = try await loop.records.find(place)
    }

    private func release() {
        reservedKey.take()?.release()
        reservedVersion.take()?.release()
    }
}
