import Proxy
import S3Protocol
import StorageWire

/// Deletes an object or one of its versions as S3 does: what does not exist counts as deleted.
struct S3Deletion {
    struct Deleted {
        /// The version that is gone, or the delete marker that was created.
        var version: [UInt8]?
        var isMarker = false
    }

    let permit: ObjectPermit
    let condition: DeleteCondition

    private var request: ProxyRequest { permit.request }
    private var loop: ProxyLoop { permit.loop }
    private var target: ObjectTarget { permit.target.forDeletion }
    private var check: ReservedDeletion.Condition? {
        condition.isEmpty ? nil : { [condition, now = request.now] in condition.allows($0, $1, now: now) }
    }

    func run() async throws -> Deleted {
        do {
            switch permit.version {
            case nil: return try await removeCurrent()
            case .version(let id)?: return try await remove(.version(id))
            case .unversioned?:
                let hasVersions = try await request.wait { ObjectRemoval.findsVersions(loop, target, then: $0) }.get()
                return try await hasVersions ? remove(.null) : removeCurrent()
            }
        } catch let failure as StorageFailure {
            // Never a `WriteRefusal`, which is about new objects.
            request.log(failure)
            throw S3Error(.serviceUnavailable)
        }
    }

    private func remove(_ subject: VersionRemoval.Subject) async throws -> Deleted {
        let reason = VersionRemoval.Reason.client(
            isBypassing: try await S3ObjectLock.bypassesGovernance(permit), promotes: true)
        let removal = await request.wait {
            VersionRemoval.run(loop, target, subject, reason: reason, if: check, completion: $0)
        }
        try confirm(removal.outcome)
        return Deleted(version: removal.id?.text ?? VersionChoice.unversioned.text, isMarker: removal.wasMarker)
    }

    private func removeCurrent() async throws -> Deleted {
        let isReserved = !condition.isEmpty || target.isSuspended
        if isReserved, target.versioning.isArchive { return try await removeArchiving() }
        let outcome: ObjectRemoval.Outcome = await request.wait { then in
            guard isReserved else { return ObjectRemoval.run(loop, target, completion: then) }
            ReservedDeletion.run(loop, target, if: check, completion: then)
        }
        try confirm(outcome)
        switch outcome {
        case .removed(_, let marker?), .missing(let marker?): return Deleted(version: marker.s3Text, isMarker: true)
        case .missing where !condition.isEmpty && permit.version == nil: return try await applyConditionToAbsence()
        default: return Deleted(version: permit.version?.text)
        }
    }

    /// The object is copied to the archive first, which takes longer than it could be reserved.
    private func removeArchiving() async throws -> Deleted {
        guard let found = try await loop.find(target) else { return try await applyConditionToAbsence() }
        guard condition.allows(found.head, found.reply, now: request.now) else { throw S3Error(.preconditionFailed) }
        try confirm(await request.wait { ObjectRemoval.run(loop, target, completion: $0) })
        return Deleted(version: permit.version?.text)
    }

    /// No condition is true of a delete marker.
    private func applyConditionToAbsence() async throws -> Deleted {
        let newest = ListTable(table: permit.table.address(0), limit: 1, prefix: VersionName.prefix(of: permit.key))
        let page = try await request.wait { TablePage.read(loop, permit.table, newest, completion: $0) }.get()
        guard page.rows.first?.isDeletionMark != true else { throw S3Error(.preconditionFailed) }
        guard !condition.needsObject else { throw S3Error(.noSuchKey) }
        return Deleted()
    }

    private func confirm(_ outcome: ObjectRemoval.Outcome) throws {
        switch outcome {
        case .removed, .missing: break
        case .conditionFailed: throw S3Error(.preconditionFailed)
        case .refused(let error): throw error
        case .unavailable(let failure): throw failure
        }
    }
}
