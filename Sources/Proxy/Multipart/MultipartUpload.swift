import NIOCore
import StorageWire

/// A multipart upload, whether a client's or one that the store makes for itself.
///
/// It consists of a record that exists while it is open, its parts, and the `CompletedUpload` that outlives it.
/// `UploadName` has their names.
package struct MultipartUpload {
    let loop: ProxyLoop
    /// For the key or version that the upload is to become.
    let plan: WritePlan
    let id: [UInt8]

    /// The content type of a part without a checksum, and of the record of an upload that the store makes.
    package static let defaultContentType = Array("binary/octet-stream".utf8)

    private static let concurrentChecks = 16
    private static let concurrentDeletions = 32

    init(_ loop: ProxyLoop, _ plan: WritePlan, _ id: [UInt8]) {
        self.loop = loop
        self.plan = plan
        self.id = id
    }

    /// For an upload whose changes nobody is notified of.
    init(_ loop: ProxyLoop, _ key: ObjectTarget, _ id: [UInt8]) { self.init(loop, WritePlan(key), id) }

    var key: ObjectTarget { plan.key }
    /// Where its record is, which holds the metadata of the future object.
    var record: ObjectTarget { key.beside(UploadName.upload(key.object, id)) }
    var table: TableTarget { key.listing(in: loop.cluster) }

    package var parts: UploadParts { UploadParts(upload: self) }
    package var completed: CompletedUpload { CompletedUpload(loop, key, id) }

    /// Its record; `nil` if it is not open.
    package func find() async throws(OperationError) -> ObjectRecord? { try await loop.records.find(record) }

    /// Removes its record once it has become an object.
    ///
    /// If that fails, the upload stays listed. It cannot be aborted while an object needs its parts.
    package func close() async throws(OperationError) { try await delete([record.object]) }

    /// Protects the parts that the store has written for itself, from now until `close`.
    ///
    /// A deletion of the bucket clears parts that have no upload, and may still be refused after that. It spares those
    /// of an upload that is being completed. So this first records the upload as being completed, and then fails
    /// unless all its parts are still there.
    func claim(parts: [[UInt8]], _ metadata: ObjectMetadata) async throws(OperationError) {
        var metadata = metadata
        metadata.items.append(MetadataItem(name: UploadCompletion.choiceItem, value: id))
        try await loop.records.putEmpty(at: record, metadata)
        try await loop.executor.forEach(parts.count, width: Self.concurrentChecks) { index in
            guard try await loop.records.find(key.beside(parts[index])) == nil else { return }
            throw OperationError(StorageFailure(.busy, "the bucket was being deleted"))
        }
    }

    /// Deletes hidden records of its bucket. It tries all of them before it reports a failure.
    func delete(_ names: [[UInt8]]) async throws(OperationError) {
        var failure: OperationError?
        await loop.runSteps(names.count, width: Self.concurrentDeletions) { index in
            do throws(OperationError) { try await loop.records.delete(key.beside(names[index])) } catch {
                failure = error
            }
        }
        try failure.check()
    }
}

extension StaticManifest.Entry {
    /// The entry for the whole of one part.
    ///
    /// - Parameter etag: as text.
    package init(part name: [UInt8], in container: [UInt8], etag: [UInt8], size: Int64, checksum: ObjectChecksum?) {
        let part = SegmentObject(
            container: container, object: name, etag: etag, size: size, range: 0..<size, isManifest: false)
        self.init(Segment(.object(part)))
        self.checksum = checksum?.stored ?? []
    }
}
