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
    private var check: DeleteCheck? {
        condition.isEmpty ? nil : { [condition, now = request.now] in condition.allows($0, now: now) }
    }

    func run() async throws -> Deleted {
        do {
            switch permit.version {
            case nil: return try await removeCurrent()
            case .version(.absent)?: return Deleted()
            case .version(let id)?: return try await remove(.version(id))
            case .unversioned?: return try await permit.deletion.mayHaveVersions() ? remove(.null) : removeCurrent()
            }
        } catch let error as OperationError {
            // Whatever the replicas report, a deletion that has failed gets 503.
            guard let failure = error.deletionFailure else { throw error }
            request.log(failure)
            throw error.asOutage
        }
    }

    private func remove(_ subject: VersionRemoval.Subject) async throws -> Deleted {
        let isBypassing = try await S3ObjectLock.bypassesGovernance(permit)
        let removal = permit.deletion.removal(
            of: subject, reason: .client(isBypassing: isBypassing, promotes: true), if: check)
        _ = try await removal.run()
        return Deleted(version: removal.id?.text ?? VersionChoice.unversioned.text, isMarker: removal.wasMarker)
    }

    private func removeCurrent() async throws -> Deleted {
        let isReserved = !condition.isEmpty || permit.plan.isSuspended
        if isReserved, permit.plan.versioning.isArchive { return try await removeArchiving() }
        switch try await isReserved ? permit.deletion.runReserved(if: check) : permit.deletion.run() {
        case .removed(_, let marker?), .missing(let marker?): return Deleted(version: marker.s3Text, isMarker: true)
        case .missing where !condition.isEmpty && permit.version == nil: return try await applyConditionToAbsence()
        case .removed, .missing: return Deleted(version: permit.version?.text)
        }
    }

    /// The object is copied to the archive first, which takes longer than it could be reserved.
    private func removeArchiving() async throws -> Deleted {
        guard let record = try await permit.deletion.find() else { return try await applyConditionToAbsence() }
        guard condition.allows(record, now: request.now) else { throw S3Error(.preconditionFailed) }
        _ = try await permit.deletion.run(ifChanged: condition.isEmpty ? nil : record.reply.timestamp)
        return Deleted(version: permit.version?.text)
    }

    /// No condition is true of a delete marker.
    private func applyConditionToAbsence() async throws -> Deleted {
        guard try await !permit.endsWithDeleteMarker() else { throw S3Error(.preconditionFailed) }
        guard !condition.needsObject else { throw S3Error(.noSuchKey) }
        return Deleted()
    }
}
