package import NIOCore
import Ring
import StorageWire

/// What a large object or a symlink needs besides its own record.
extension ObjectPermit {
    /// For the versions of the permit's key.
    package var segmentRetention: SegmentRetention { SegmentRetention(loop, plan) }

    /// The least encryption that the operator demands in the permit's account.
    package var requiredEncryption: Encryption? { loop.requiredEncryption(in: target.account) }

    /// The item by which a new manifest says how its segments are encrypted.
    package func manifestLock(for method: Encryption) async throws -> MetadataItem {
        try request.checkConnected()
        do { return try await loop.keys.manifestLock(for: method, in: target.account, by: request) } catch {
            throw OperationError(writingWith: error)
        }
    }

    /// Has the reaper delete the segments of a manifest, also after a restart.
    package func queueSegments(of manifest: ByteBuffer) async throws {
        let container = try await ContainerCreation.own(LeftSegments.container, for: request)
        try request.checkConnected()
        guard
            let note = ObjectTarget(
                cluster: request.cluster, policy: container.head.policy, account: LeftSegments.account,
                container: LeftSegments.container, containerHash: container.hash,
                object: Array("\(request.now.ticks)-\(target.hash.hex)".utf8))
        else { throw OperationError(StorageFailure.unknownPolicy) }
        try await loop.records.put(
            manifest, at: note.with(reserveAccess: .limited), LeftSegments.metadata(of: target.account))
    }
}
