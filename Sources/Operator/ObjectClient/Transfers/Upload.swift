import HTTPClient
import LocalNode
import S3Protocol

/// Stores a file, or standard input, as an object.
struct Upload: Sendable {
    let target: S3Location
    let context: TransferContext

    private var contentType: String { context.settings.contentType ?? ContentType.guess(for: target.key) }
    private var put: S3Request { S3Request("PUT", target, headers: [HTTPField("Content-Type", contentType)]) }

    func send(_ source: LocalFile) throws {
        let file = try source.open()
        let status = try file.status()
        guard status.size <= context.settings.partSize(for: status.size) else { return try sendInParts(file, status) }
        guard status.size > 0 || (try? file.read(0..<1)) == nil else {
            throw CommandError("the file has content but no size. Pipe it to `ringfort cp - TARGET`")
        }
        let whole = 0..<status.size
        let payload: Payload = status.size <= OpenFile.chunkSize ? .bytes(try file.read(whole)) : .file(file, whole)
        try payload.send(put, context)
    }

    /// Holds one part in memory at a time. Returns the object's size.
    func sendStandardInput() throws -> Int64 {
        let partSize = Int(context.settings.partSize(for: 0))
        var bytes = try StandardStreams.read(partSize)
        var size = Int64(bytes.count)
        guard bytes.count == partSize else {
            try Payload.bytes(bytes).send(put, context)
            return size
        }
        let upload = try create()
        try upload.completeOrAbort {
            var parts: [StoredPart] = []
            while !bytes.isEmpty {
                guard parts.count < TransferSettings.maxParts else {
                    throw CommandError("the input has more than \(TransferSettings.maxParts) parts; raise --part-size")
                }
                parts.append(try Payload.bytes(bytes).send(upload.request(forPart: parts.count), context))
                bytes = []
                bytes = try StandardStreams.read(partSize)
                size += Int64(bytes.count)
            }
            return parts
        }
        return size
    }

    private func sendInParts(_ file: OpenFile, _ status: FileStatus) throws {
        let partSize = context.settings.partSize(for: status.size)
        let source = "\(status.revision) \(partSize) \(contentType) \(context.client.endpoint.acceptsChecksums)"
        let record = UploadRecord(for: target, at: context.client.endpoint)
        let (upload, stored) = try resume(record, source: source) ?? (create(), [:])
        let isRecorded = (try? record?.write(uploadID: upload.id, source: source)) != nil
        do {
            let parts = try context.mapParts(of: status.size, partSize: partSize) { index, range in
                try send(.file(file, range), upload.request(forPart: index), unless: stored[index])
            }
            guard try file.status().revision == status.revision else {
                throw CommandError("the file changed while it was uploaded")
            }
            try upload.complete(parts)
            record?.remove()
        } catch {
            if isRecorded, error is HTTPClientError || (error as? S3Failure)?.isTemporary == true {
                throw CommandError("\(error). Run the command again to resume.")
            }
            upload.abort()
            record?.remove()
            throw error
        }
    }

    private func send(_ payload: Payload, _ request: S3Request, unless stored: StoredPart?) throws -> StoredPart {
        guard let stored else { return try payload.send(request, context) }
        let crc = try payload.checksum(.crc32c).base64.text
        guard try stored.crc == crc || ObjectEntry.unquoted(stored.etag) == payload.checksum(.md5).hex else {
            return try payload.send(request, context)
        }
        context.progress.advance(bytes: payload.size)
        return stored
    }

    private func resume(_ record: UploadRecord?, source: String) throws -> (MultipartUpload, [Int: StoredPart])? {
        guard let saved = record?.read() else { return nil }
        let upload = MultipartUpload(client: context.client, target: target, id: saved.uploadID)
        guard saved.source == source, let parts = try S3Failure.ignoring(400, 403, 404, in: upload.storedParts) else {
            upload.abort()
            return nil
        }
        return (upload, parts)
    }

    private func create() throws -> MultipartUpload {
        let checksum = context.client.endpoint.acceptsChecksums ? MultipartUpload.checksumHeaders : []
        return try MultipartUpload.create(target, headers: put.headers + checksum, context.client)
    }
}
