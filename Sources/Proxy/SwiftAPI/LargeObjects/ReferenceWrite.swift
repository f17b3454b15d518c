import Access
import NIOCore
import Proxy
import StorageWire

/// Stores a manifest or a symlink. If the bucket's default retention locks it, what it refers to is retained too.
enum ReferenceWrite {
    static func run(
        _ permit: ObjectPermit, _ metadata: ObjectMetadata, body: [UInt8] = [], condition: WriteCondition?
    ) async throws -> Timestamp {
        let request = permit.request
        let signedTime = request.swift.signedTime
        try request.checkConnected()
        let writer = ObjectWriter(
            permit, metadata, length: Int64(body.count), condition: condition, timestamp: signedTime)
        if let upload = writer.upload {
            SegmentRetention.limit(upload, of: StoredType(metadata.contentType), to: permit.target, permit.loop)
            // A manifest has a limit of its own, so the writer's maximum object size does not apply.
            if !body.isEmpty { upload.write(ByteBuffer(bytes: body)) }
        }
        let stored = try await writer.finish()
        request.versionID = stored.version?.text

        let failure = await request.wait {
            SegmentRetention.runAfterWrite(permit.loop, permit.target, stored.version, then: $0)
        }
        // Container sync may bring a symlink's target later. The sweeper copies it then.
        guard let failure, signedTime == nil else { return stored.timestamp }
        request.log(failure)
        throw OperationError(.unavailable)
    }
}
