import Access
package import NIOCore
package import StorageWire

/// The multipart uploads to the permit's key.
extension ObjectPermit {
    package func multipartUpload(_ id: [UInt8]) -> MultipartUpload { MultipartUpload(loop, plan, id) }

    /// Returns `nil` if the system has no random bytes.
    package func makeUploadID() -> [UInt8]? { try? ByteText.hex(loop.makeUploadID()) }

    /// Returns `nil` if the system has no random bytes.
    package func makeOpaqueETag() -> OpaqueETag? { try? OpaqueETag(loop.makeUploadID()) }

    /// Writes the record of a new upload, even if the client disconnects meanwhile.
    ///
    /// - Parameter encryption: of all its parts.
    package func createUpload(_ id: [UInt8], _ metadata: ObjectMetadata, encryption: Encryption?)
        async throws(OperationError) -> Timestamp
    {
        let record = plan.beside(UploadName.upload(key, id)).encrypting(with: encryption).usingKeys(of: request)
            .replicating(from: nil, as: plan.replica)
        return try await ObjectWrite.put(loop, ByteBuffer(), record, metadata).timestamp
    }

    /// For a part that another site sends as it has encrypted it.
    package func planForCiphertext(ofPart name: [UInt8]) -> WritePlan {
        plan.beside(name).replicating(from: nil, as: plan.replica)
    }

    /// Reads the parts that a manifest names.
    package func readParts(of manifest: [UInt8], key: CustomerKey?, _ onChunk: @escaping (ByteBuffer) -> Void)
        async throws
    {
        var stream: SegmentStream?
        defer { stream.take()?.cancel() }
        let isWhole: Bool = try await request.waitWhileConnected { then in
            stream = SegmentStream(
                loop, manifest: manifest, of: target.account, places: { [target] in target.beside($0.object) },
                key: key, onChunk: onChunk, onEnd: then)
            stream?.open { isThere in if isThere { stream?.resume() } else { then(false) } }
        }
        guard isWhole else {
            throw OperationError(StorageFailure(.busy, "a part cannot be read: \(stream?.problem ?? "unknown")"))
        }
    }

    /// Where versions are archived, copies the object that an upload is about to replace, unless it has come from that.
    package func archiveObject(before upload: [UInt8]) async throws {
        guard case .archived(let archive, _) = plan.versioning else { return }
        try await ArchivedVersions(loop, plan, archive).keep(before: upload)
        try request.checkConnected()
    }
}
