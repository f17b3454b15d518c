import Access
import HTTPClient
import NIOCore
import StorageWire

/// Brings one object, or its deletion, to the container that its own is synced to.
///
/// First the other store is asked what it has: where two containers are synced to each other most things come from there. Keeps itself until it is done. Bound to its event loop.
final class ObjectSync {
    enum Outcome: Sendable {
        /// The other container has it, or something newer.
        case done
        case failed(String)
        /// It would be the same with every other object.
        case blocked(String)
    }

    private let loop: ProxyLoop
    private let target: ObjectTarget
    private let row: TableRow
    private let line: SyncLine
    private var completion: ((Outcome) -> Void)?
    private var read: ObjectRead?
    private var transfer: (any BodyStream)?
    private var denials: SyncDenials?

    private init(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ row: TableRow, _ line: SyncLine,
        completion: @escaping (Outcome) -> Void
    ) {
        self.loop = loop
        self.target = target
        self.row = row
        self.line = line
        self.completion = completion
    }

    /// - Parameter row: the object in the listing of its container.
    static func run(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ row: TableRow, _ line: SyncLine, denials: SyncDenials? = nil,
        completion: @escaping (Outcome) -> Void
    ) {
        let sync = ObjectSync(loop, target, row, line, completion: completion)
        sync.denials = denials
        if row.deleted { sync.remove(at: row.timestamp) } else { sync.look() }
    }

    private func end(_ outcome: Outcome) {
        let completion = completion
        self.completion = nil
        transfer?.cancel()
        transfer = nil
        read?.end()
        read = nil
        completion?(outcome)
    }

    @discardableResult
    private func ask(
        _ head: OutboundRequest.Head, body: OutboundRequest.Body = .none, then: @escaping (HTTPClientResponse) -> Void
    ) -> OutboundRequest {
        OutboundRequest(head, body: body, on: loop.eventLoop) { [self] outcome in
            transfer?.cancel()
            transfer = nil
            switch outcome {
            case .success(let response): then(response)
            case .failure(let error) where error.kind == .unreachable:
                end(.blocked("\(line.destination.url.authority) can't be reached (\(error))"))
            case .failure(let error): end(.failed(error.description))
            }
        }
    }

    private func refused(_ answer: HTTPClientResponse) {
        switch answer.status {
        case 401: end(.blocked("the other store does not accept the keys (\(answer.status))"))
        // A policy there may deny this object only.
        case 403: end(.failed("the other store denies access (403)"))
        case 404: end(.blocked("the container is not there"))
        default: end(.failed("the remote store responded with \(answer.status)"))
        }
    }

    private func remove(at timestamp: Timestamp) {
        ask(line.request("DELETE", row.name, at: timestamp)) { [self] answer in
            switch answer.status {
            // 409: something newer is there.
            case 200..<300, 404, 409: end(.done)
            default: refused(answer)
            }
        }
    }

    private func look() {
        ask(line.request("HEAD", row.name, at: row.timestamp)) { [self] answer in
            switch answer.status {
            case 200..<300:
                let newest = answer.bytes(of: "X-Timestamp").flatMap { VersionID(parsing: $0) }?.timestamp ?? .never
                if newest.ticks >= row.timestamp.ticks { end(.done) } else { find() }
            case 404: find()
            default: refused(answer)
            }
        }
    }

    private func find() {
        let read = ObjectRead(loop, target: target, wanted: .body, newest: true) { [self] outcome in
            switch outcome {
            // Its deletion has a row of its own.
            case .notFound: end(.done)
            case .unavailable(let failure): end(.failed("\(failure.reason) \(failure.detail)"))
            case .found(let reply):
                guard let object = try? ObjectHead(decoding: reply.head), object.currentVersion == nil else {
                    return end(.done)
                }
                // The other store may still have what it has replaced. Like any deletion, this needs no right to read.
                guard !object.isExpired(by: loop.timestamps) else { return remove(at: reply.timestamp) }
                guard denials?.denies("GetObject", of: object) != true else {
                    return end(.failed("a bucket or user policy denies s3:GetObject"))
                }
                guard object.item(S3Item.encryption) == nil else {
                    return end(.failed("it is encrypted, and only this store can read it"))
                }
                if object.upload == nil {
                    put(object, reply)
                } else {
                    putParts(object, reply)
                }
            }
        }
        self.read = read
        read.start()
    }

    private func put(_ object: ObjectHead, _ reply: ObjectReply) {
        let request = line.request("PUT", row.name, at: reply.timestamp, fields: Self.fields(of: object))
        if reply.body != nil || object.size == 0 {
            ask(request, body: .bytes(reply.body.map { Array($0.readableBytesView) } ?? []), then: stored)
            return
        }
        guard let read else { return }
        let upload = ask(request, body: .streamed(length: Int64(object.size)), then: stored)
        let transfer = read.pull(
            0..<object.size, of: reply, onChunk: { upload.write($0) }, onEnd: { upload.finish(isWhole: $0) })
        send(transfer, as: upload)
    }

    /// Parts are no objects, which would come by themselves: the other store gets what they are together.
    private func putParts(_ object: ObjectHead, _ reply: ObjectReply) {
        read?.gather(reply) { [self] manifest in
            guard let manifest else { return end(.failed("its manifest can't be read")) }
            var whole = object
            whole.size = StoredType(object.contentType).size(of: object.size)
            whole.headers.removeAll { $0.name == ObjectMetadata.staticLargeObject }
            let fields = Self.fields(of: whole).filter { !$0.name.equals("Etag") }
            let request = line.request("PUT", row.name, at: reply.timestamp, fields: fields)
            let upload = ask(request, body: .streamed(length: Int64(whole.size)), then: stored)
            let parts = SegmentStream(
                loop, manifest: Array(manifest.readableBytesView), of: target.account,
                places: { [target] in $0.container == target.container ? target.beside($0.object) : nil },
                onChunk: { upload.write($0) }, onEnd: { upload.finish(isWhole: $0) })
            send(parts, as: upload)
        }
    }

    private func stored(_ answer: HTTPClientResponse) {
        if (200..<300).contains(answer.status) { end(.done) } else { refused(answer) }
    }

    private func send(_ transfer: any BodyStream, as upload: OutboundRequest) {
        self.transfer = transfer
        upload.onPause = { $0 ? transfer.pause() : transfer.resume() }
        transfer.open { $0 ? transfer.resume() : upload.finish(isWhole: false) }
    }

    /// The object as it is stored: what it stands for is the other store's to find.
    static func fields(of object: ObjectHead) -> [MetadataItem] {
        var fields = [
            MetadataItem("Content-Length", String(object.size)),
            MetadataItem(name: Array("Etag".utf8), value: ByteText.hex(object.etag)),
            MetadataItem(name: Array("Content-Type".utf8), value: Array(StoredType(object.contentType).visible)),
        ]
        if object.deleteAt > 0 { fields.append(MetadataItem("X-Delete-At", String(object.deleteAt))) }
        return fields + object.headers.map { MetadataItem(name: $0.name, value: $0.value) }
    }
}
