import Access
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// Stores a manifest or a symlink. If the bucket's default retention locks it, what it refers to is retained too.
enum ReferenceWrite {
    /// - Parameter isCopy: whether its event is that of a copy.
    static func run(
        _ permit: ObjectPermit, _ metadata: ObjectMetadata, body: [UInt8] = [], condition: WriteCondition?,
        isCopy: Bool = false
    ) async throws -> Timestamp {
        let request = permit.request
        let signedTime = request.swift.signedTime
        let retention = permit.segmentRetention
        try request.checkConnected()
        let writer = try await ObjectWriter(
            permit, plan: isCopy ? permit.plan.creating(.copy) : nil, metadata, length: Int64(body.count),
            condition: condition, timestamp: signedTime)
        // A manifest has a limit of its own, so the writer's maximum object size does not apply.
        writer.upload.write(ByteBuffer(bytes: body))
        let stored = try await writer.finish { _ in
            try await retention.reserveRoomBeforeWrite(of: metadata.storedType)
        }
        request.versionID = stored.version?.text

        do { try await retention.runAfterWrite(of: stored.version) } catch {
            // Container sync may bring a symlink's target later. The sweeper copies it then.
            guard signedTime == nil else { return stored.timestamp }
            request.log(error.asFailure)
            throw error.asOutage
        }
        return stored.timestamp
    }
}
