import Encoding
import HTTPClient
import LocalNode
import S3Protocol

/// Stores a file, or a stream of bytes, as an object.
struct Upload: Sendable {
    let target: S3Location
    let context: TransferContext

    private var objectHeaders: [HTTPField] {
        let key = target.key.bytes
        let suffix = key.lastIndex(of: UInt8(ascii: ".")).map { key[($0 + 1)...].text.lowercased() }
        let guess = suffix.flatMap { MediaTypes.byExtension[$0] } ?? "application/octet-stream"
        return [HTTPField("Content-Type", context.settings.contentType ?? guess)] + context.settings.uploadHeaders
    }

    /// Of a file that grows meanwhile, it stores the bytes that it had at the start.
    func send(_ source: LocalFile) throws {
        let file = try source.open()
        let status = try file.status()
        let headers = objectHeaders + (context.settings.preservesAttributes ? FileAttributes(status).headers : [])
        let isLarge = status.size > context.settings.partSize(for: status.size)
        let (etag, crc) = try isLarge ? sendInParts(file, status, headers) : sendWhole(file, status, headers)
        if let receipts = context.receipts, let crc, try file.status().revision == status.revision {
            receipts.record(target, etag: etag, holds: .file(status, crc: crc))
        }
    }

    /// Returns the object's size.
    func sendStandardInput() throws -> Int64 {
        let partSize = Int(context.settings.partSize(for: 0))
        return try sendStream(headers: objectHeaders, partSize: partSize) { try StandardStreams.read(partSize) }.size
    }

    /// Holds one part in memory at a time. `nextPart` returns fewer than `partSize` bytes only at the end.
    func sendStream(headers: [HTTPField], partSize: Int, nextPart: () throws -> [UInt8]) throws
        -> (size: Int64, etag: String?)
    {
        var bytes = try nextPart()
        var size = Int64(bytes.count)
        guard bytes.count == partSize else {
            return (size, try Payload.bytes(bytes).send(S3Request("PUT", target, headers: headers), context).etag)
        }
        let upload = try create(headers)
        let etag = try upload.completeOrAbort {
            var parts: [StoredPart] = []
            while !bytes.isEmpty {
                guard parts.count < TransferSettings.maxParts else {
                    throw CommandError("the input has more than \(TransferSettings.maxParts) parts; raise --part-size")
                }
                parts.append(try Payload.bytes(bytes).send(upload.request(forPart: parts.count), context))
                bytes = []
                bytes = try nextPart()
                size += Int64(bytes.count)
            }
            return parts
        }
        return (size, etag)
    }

    private func sendWhole(_ file: OpenFile, _ status: FileStatus, _ headers: [HTTPField]) throws
        -> (etag: String?, crc: Checksum?)
    {
        // A file that has grown since has a size by now.
        guard try status.size > 0 || (try? file.read(0..<1)) == nil || file.status().size > 0 else {
            throw CommandError("the file has content but no size. Pipe it to `ringfort cp - TARGET`")
        }
        let whole = 0..<status.size
        let payload: Payload = status.size <= OpenFile.chunkSize ? .bytes(try file.read(whole)) : .file(file, whole)
        let crc = try payload.checksum(.crc32c)
        return (try payload.send(S3Request("PUT", target, headers: headers), context, crc: crc).etag, crc)
    }

    private func sendInParts(_ file: OpenFile, _ status: FileStatus, _ headers: [HTTPField]) throws
        -> (etag: String?, crc: Checksum?)
    {
        let partSize = context.settings.partSize(for: status.size)
        let values = headers.map(\.value.text).joined(separator: " ")
        let source = "\(status.revision) \(partSize) \(values) \(context.client.endpoint.acceptsChecksums)"
        let record = UploadRecord(for: target, at: context.client.endpoint)
        let (upload, stored) = try resume(record, source: source) ?? (create(headers), [:])
        let isRecorded = (try? record?.write(uploadID: upload.id, source: source)) != nil
        do {
            let sent = try context.mapParts(of: status.size, partSize: partSize) { index, range in
                let payload = Payload.file(file, range)
                let crc = try payload.checksum(.crc32c)
                let part = try send(payload, crc: crc, upload.request(forPart: index), unless: stored[index])
                return (part: part, crc: crc, length: UInt64(range.count))
            }
            try requireSameBytes(in: file, since: status, partSize: partSize, crcs: sent.map { $0.crc })
            let etag = try upload.complete(sent.map { $0.part })
            record?.remove()
            return (etag, Checksum.fullObject(sent.map { (checksum: $0.crc, length: $0.length) }))
        } catch {
            let failure = error as? S3Failure
            if isRecorded, error is HTTPClientError || failure?.isTemporary == true || failure?.needsNewKeys == true {
                throw CommandError("\(error). Run the command again to resume.")
            }
            upload.abort()
            record?.remove()
            throw error
        }
    }

    /// Accepts a file that has only been appended to, such as a log.
    private func requireSameBytes(in file: OpenFile, since status: FileStatus, partSize: Int64, crcs: [Checksum]) throws
    {
        let current = try file.status()
        guard current.revision != status.revision else { return }
        if current.size > status.size {
            let found = try context.mapParts(of: status.size, partSize: partSize) { _, range in
                try Payload.file(file, range).checksum(.crc32c)
            }
            if found == crcs { return }
        }
        throw CommandError("the file changed while it was uploaded")
    }

    private func send(_ payload: Payload, crc: Checksum, _ request: S3Request, unless stored: StoredPart?) throws
        -> StoredPart
    {
        guard let stored,
            try stored.crc == crc.base64.text || ObjectEntry.unquoted(stored.etag) == payload.checksum(.md5).hex
        else { return try payload.send(request, context, crc: crc) }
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

    private func create(_ headers: [HTTPField]) throws -> MultipartUpload {
        try context.client.uploadChecksums.attempt { addsChecksum in
            let checksum = addsChecksum ? MultipartUpload.checksumHeaders : []
            return try MultipartUpload.create(target, headers: headers + checksum, context.client)
        }
    }
}
