import Access
import HTTPServer
import NIOCore
import StorageWire

/// PUT with `X-Symlink-Target`: makes a name lead to another object.
final class SymlinkPut: WholeBodyRequest {
    override var longestBody: Int { 0 }
    override var tooLong: OperationError { OperationError(.invalid, "Symlink requests require a zero byte body") }
    private var store: SymlinkStore?

    override func run() {
        if target() != nil { readBody() }
    }

    override func disconnected(_ reason: DisconnectReason) {
        super.disconnected(reason)
        store?.cancel()
        store = nil
    }

    override func received(_ body: ByteBuffer) {
        guard let target = target() else { return }
        do throws(OperationError) {
            let link = try LinkRequest(head, own: target, constraints: gateway.constraints)
            var metadata = try ObjectMetadata(
                put: head, object: target.object, now: loop.timestamps.datingTicks, constraints: gateway.constraints)
            if head.value(of: "content-type")?.isEmpty ?? true { metadata.contentType = [] }
            let isNew = try Preconditions(head).requiresAbsence() && signedTime == nil
            let store = SymlinkStore(
                self, target, metadata, condition: isNew ? { $0.flatMap { self.live($0) } == nil } : nil
            ) { [self] result in
                self.store = nil
                switch result {
                case .failure(let error): fail(error)
                case .success(let timestamp):
                    var headers = headers()
                    headers.append("Content-Type", "text/html; charset=UTF-8")
                    headers.append("Etag", bytes: SymlinkStore.emptyETag)
                    headers.append("Last-Modified", bytes: SwiftTimestamp.lastModified(timestamp.ticks))
                    headers.append("X-Timestamp", bytes: SwiftTimestamp.header(timestamp.ticks))
                    respond(.created, headers)
                }
            }
            self.store = store
            store.run(link)
        } catch {
            fail(error)
        }
    }
}

/// Where a symbolic link is to lead.
struct LinkRequest: Equatable {
    var target: ObjectName
    /// Whether the account was named: if not, it is always the one that the link is in.
    var namesAccount: Bool
    /// Of the very object that is meant.
    var etag: [UInt8]?

    /// From `X-Symlink-Target`, `-Target-Account` and `-Target-Etag`.
    init(_ headers: some HeaderFields, own: ObjectTarget, constraints: Constraints) throws(OperationError) {
        target = try ObjectName.linkTarget(headers, account: own.account, constraints: constraints)
        namesAccount = headers.value(of: "x-symlink-target-account") != nil
        etag = headers.value(of: "x-symlink-target-etag").map { Preconditions.unquoted($0) }.flatMap {
            $0.isEmpty ? nil : $0
        }
        if let etag, etag.contains(where: { [UInt8(ascii: ";"), UInt8(ascii: "\""), UInt8(ascii: "\\")].contains($0) })
        {
            throw OperationError(.invalid, "Bad X-Symlink-Target-Etag format")
        }
        guard target != ObjectName(account: own.account, container: own.container, object: own.object) else {
            throw OperationError(.invalid, "Symlink cannot target itself")
        }
    }

    /// A copy of a link, which leads to the same name of the account that it comes into, unless another one is named.
    init(copying link: StoredType.Link, to own: ObjectTarget, account: [UInt8]?) {
        var link = link
        link.account = account.map { PercentEncoding.encoded($0) } ?? link.account
        target = link.target(from: own.account)
        namesAccount = link.account != nil
        etag = link.etag
    }
}

/// Stores a symbolic link; one to a very object only if that is there.
final class SymlinkStore {
    private let request: ObjectRequest
    private let target: ObjectTarget
    private let metadata: ObjectMetadata
    private let condition: ObjectUpload.Condition?
    private var completion: ((Result<Timestamp, OperationError>) -> Void)?
    private var read: LinkedRead?
    private var upload: ObjectUpload?

    /// Of no bytes, which is what every link has.
    static let emptyETag = Array("d41d8cd98f00b204e9800998ecf8427e".utf8)

    /// - Parameters:
    ///   - metadata: without a content type it gets that of the target, or says that it is a link.
    ///   - condition: what has to hold of the object that is replaced.
    init(
        _ request: ObjectRequest, _ target: ObjectTarget, _ metadata: ObjectMetadata,
        condition: ObjectUpload.Condition?, completion: @escaping (Result<Timestamp, OperationError>) -> Void
    ) {
        self.request = request
        self.target = target
        self.metadata = metadata
        self.condition = condition
        self.completion = completion
    }

    func cancel() {
        completion = nil
        read?.end()
        read = nil
        upload?.cancel()
        upload = nil
    }

    private func end(_ result: Result<Timestamp, OperationError>) {
        let completion = completion
        cancel()
        completion?(result)
    }

    func run(_ link: LinkRequest) {
        let path = PercentEncoding.encoded(link.target.container + [UInt8(ascii: "/")] + link.target.object)
        var stored = StoredType.Link(path: path)
        if link.namesAccount { stored.account = PercentEncoding.encoded(link.target.account) }
        guard let etag = link.etag else {
            return store(stored, type: Array("application/symlink".utf8))
        }
        guard request.signedTime == nil else {
            // It was there where the link was made, and may come later.
            stored.etag = etag
            stored.size = request.head.value(of: "x-symlink-target-bytes")?.decimal.map { Int64(clamping: $0) }
            return store(stored, type: Array("application/symlink".utf8))
        }
        let walk = LinkWalk(expected: etag, stopsAtNames: true)
        let read = LinkedRead(request.loop, wanted: .head, walk: walk) { [request] in request.reach($0, .read, then: $1)
        }
        self.read = read
        read.start(link.target) { [self] result in
            switch result {
            case .failure(let error):
                request.contentLocation = read.walk.location ?? stored.location(from: target.account)
                end(
                    .failure(
                        error.kind == .notFound ? OperationError(.conflict, "X-Symlink-Target does not exist") : error))
            case .success(let found):
                let type = StoredType(found.object.contentType)
                stored.etag = etag
                stored.size = type.whole?.size ?? found.object.size
                stored.largeETag = type.whole?.etag
                store(stored, type: Array(type.visible))
            }
        }
    }

    private func store(_ link: StoredType.Link, type: [UInt8]) {
        var metadata = metadata
        let visible = metadata.contentType.isEmpty ? type : metadata.contentType
        metadata.contentType = StoredType(visible: visible[...], link: link).bytes
        func set(_ name: [UInt8], _ value: [UInt8]?) {
            if let value { metadata.items.set(MetadataItem(name: name, value: value)) }
        }
        set(ObjectMetadata.linkTarget, link.path)
        set(ObjectMetadata.linkAccount, link.account)
        set(ObjectMetadata.linkETag, link.etag)
        set(ObjectMetadata.linkBytes, link.size.map { Array(String($0).utf8) })
        metadata = metadata.recordingExpiry(at: target, request.loop)
        let upload = ObjectUpload.make(
            request.loop, target, metadata, condition: condition, expectedLength: 0,
            completion: { [self] outcome, version in
                request.versionID = version?.text
                switch outcome {
                case .stored(let timestamp, _, _): retainTarget(of: version, written: timestamp)
                case .conditionFailed, .refused: end(.failure(request.contradiction))
                case .unavailable(let failure): end(.failure(request.error(for: failure)))
                }
            })
        upload.timestamp = request.signedTime
        SegmentRetention.limit(upload, of: StoredType(metadata.contentType), to: target, request.loop)
        self.upload = upload
        upload.finish()
    }

    private func retainTarget(of version: VersionID?, written timestamp: Timestamp) {
        SegmentRetention.runAfterWrite(request.loop, target, version) { [self] failure in
            // Container sync may bring the target later. The sweeper copies it then.
            guard let failure, request.signedTime == nil else { return end(.success(timestamp)) }
            request.log(failure)
            end(.failure(OperationError(.unavailable)))
        }
    }
}
