import Access
import HTTPClient
import NIOCore
import StorageWire

/// Sends one object, or its deletion, to the destination of a container sync.
///
/// The destination is asked first what it has, because between two containers that are synced to each other most
/// objects have come from there.
struct ObjectSync {
    enum Failure: Error {
        /// Other objects may succeed.
        case failed(String)
        /// Every other object would fail too.
        case blocked(String)
    }

    let loop: ProxyLoop
    let target: ObjectTarget
    let line: SyncLine
    let denials: SyncDenials?

    /// Returns when the destination has what the object's row says, or something newer.
    func send(_ row: TableRow) async throws(Failure) {
        guard !row.deleted else { return try await delete(at: row.timestamp) }
        guard try await isOutdated(by: row.timestamp) else { return }
        let found: Records.Opening
        do throws(OperationError) {
            found = try await loop.records.opening(target, wantsBody: true, newest: true)
        } catch {
            throw .failed(error.summary)
        }
        let stored: OpenRecord
        switch found {
        case .found(let record): stored = record
        case .absent(.never): return
        // The deletion of an expired object has the object's date, so the sync point may pass its row unseen.
        case .absent(let deletion): return try await delete(at: deletion)
        case .unreadable: throw .failed(Records.invalidHead.summary)
        }
        defer { stored.close() }
        guard stored.head.currentVersion == nil else { return }
        let (object, time) = (stored.head, stored.reply.timestamp)
        // The other store may still have what it has replaced. Like any deletion, this needs no right to read.
        guard !object.isExpired(by: loop.timestamps) else { return try await delete(at: time) }
        guard denials?.denies("GetObject", of: object) != true else {
            throw .failed("a bucket or user policy denies s3:GetObject")
        }
        guard object.item(S3Item.encryption) == nil else {
            throw .failed("it is encrypted, and only this store can read it")
        }
        let response = object.upload == nil ? try await put(stored) : try await putParts(of: stored)
        guard response.isSuccess else { throw Self.failure(of: response) }
    }

    /// Whether the destination lacks the object, or has an older one.
    private func isOutdated(by time: Timestamp) async throws(Failure) -> Bool {
        let response = try await request(line.request("HEAD", target.object, at: time))
        guard response.status != 404 else { return true }
        guard response.isSuccess else { throw Self.failure(of: response) }
        let newest = response.bytes(of: "X-Timestamp").flatMap { VersionID(parsing: $0) }?.timestamp ?? .never
        return newest.ticks < time.ticks
    }

    private func delete(at time: Timestamp) async throws(Failure) {
        let response = try await request(line.request("DELETE", target.object, at: time))
        // 409 means that something newer is there.
        guard response.isSuccess || [404, 409].contains(response.status) else { throw Self.failure(of: response) }
    }

    private func put(_ stored: OpenRecord) async throws(Failure) -> HTTPClientResponse {
        let (object, reply) = (stored.head, stored.reply)
        let head = line.request("PUT", target.object, at: reply.timestamp, fields: Self.fields(of: object))
        if reply.body != nil || object.size == 0 {
            return try await request(head, body: .bytes(reply.body.map { Array($0.readableBytesView) } ?? []))
        }
        return try await stream(head, length: object.size) { onChunk, onEnd in
            stored.stream(0..<object.size, onChunk: onChunk, onEnd: onEnd)
        }
    }

    /// The parts of a multipart upload are not synced as objects of their own, so the destination gets them joined.
    private func putParts(of stored: OpenRecord) async throws(Failure) -> HTTPClientResponse {
        guard let manifest = await stored.readAll() else { throw .failed("its manifest can't be read") }
        var whole = stored.head
        whole.size = stored.record.type.size(of: whole.size)
        whole.headers.removeAll { $0.name == ObjectMetadata.staticLargeObject }
        let fields = Self.fields(of: whole).filter { !$0.name.equals("Etag") }
        let head = line.request("PUT", target.object, at: stored.reply.timestamp, fields: fields)
        return try await stream(head, length: whole.size) { [target] onChunk, onEnd in
            SegmentStream(
                loop, manifest: Array(manifest.readableBytesView), of: target.account,
                places: { $0.container == target.container ? target.beside($0.object) : nil }, onChunk: onChunk,
                onEnd: onEnd)
        }
    }

    // MARK: Requests

    private func request(
        _ head: OutboundRequest.Head, body: OutboundRequest.Body = .none
    ) async throws(Failure) -> HTTPClientResponse {
        try response(in: await OutboundRequest.send(head, body: body, on: loop))
    }

    private func stream(
        _ head: OutboundRequest.Head, length: Int64, open: RemoteBucket.StreamOpener
    ) async throws(Failure) -> HTTPClientResponse {
        var body: (any BodyStream)?
        let outcome = await loop.executor.wait { then in
            let upload = OutboundRequest(head, body: .streamed(length: length), on: loop.eventLoop, completion: then)
            let source = open(upload.write, upload.finish)
            body = source
            upload.onPause = { $0 ? source.pause() : source.resume() }
            source.open { $0 ? source.resume() : upload.finish(isWhole: false) }
        }
        body?.cancel()
        return try response(in: outcome)
    }

    private func response(in outcome: OutboundRequest.Outcome) throws(Failure) -> HTTPClientResponse {
        switch outcome {
        case .success(let response): return response
        case .failure(let error) where error.kind == .unreachable:
            throw .blocked("\(line.destination.url.authority) can't be reached (\(error))")
        case .failure(let error): throw .failed(error.description)
        }
    }

    private static func failure(of response: HTTPClientResponse) -> Failure {
        switch response.status {
        case 401: .blocked("the other store does not accept the keys (401)")
        // A policy there may deny this object only.
        case 403: .failed("the other store denies access (403)")
        case 404: .blocked("the container is not there")
        default: .failed("the remote store responded with \(response.status)")
        }
    }

    /// The headers of the object as it is stored. The destination resolves a manifest or a symlink itself.
    static func fields(of object: ObjectHead) -> [MetadataItem] {
        var fields = [
            MetadataItem("Content-Length", String(object.size)),
            MetadataItem(name: Array("Etag".utf8), value: ByteText.hex(object.etag)),
            MetadataItem(name: Array("Content-Type".utf8), value: Array(object.storedType.visible)),
        ]
        if object.deleteAt > 0 { fields.append(MetadataItem("X-Delete-At", String(object.deleteAt))) }
        return fields + object.headers.map { MetadataItem(name: $0.name, value: $0.value) }
    }
}
