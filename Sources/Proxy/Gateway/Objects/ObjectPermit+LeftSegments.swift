package import NIOCore
import Ring
import StorageWire

extension ObjectPermit {
    /// Has the reaper delete the segments of a manifest, also after a restart.
    package func queueSegments(of manifest: ByteBuffer) async throws {
        let container = try await ContainerCreation.own(LeftSegments.container, for: request)
        try request.checkConnected()
        guard
            var note = ObjectTarget(
                cluster: request.cluster, policy: container.head.policy, account: LeftSegments.account,
                container: LeftSegments.container, containerHash: container.hash,
                object: Array("\(request.now.ticks)-\(target.hash.hex)".utf8))
        else { throw StorageFailure.unknownPolicy }
        note.reserveAccess = .limited
        var upload: ObjectUpload?
        defer { withExtendedLifetime(upload) {} }
        let outcome: ObjectUpload.Outcome = await request.wait { [note] then in
            upload = ObjectUpload(
                loop, target: note, expectedLength: Int64(manifest.readableBytes),
                seal: { LeftSegments.head(note, etag: $0, size: $1, of: self.target.account) }, completion: then)
            upload?.write(manifest)
            upload?.finish()
        }
        switch outcome {
        case .stored: return
        case .unavailable(let failure): throw failure
        case .conditionFailed, .refused: throw OperationError(.unavailable)
        }
    }
}
