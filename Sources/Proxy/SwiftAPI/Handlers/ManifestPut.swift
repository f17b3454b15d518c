import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// PUT with `multipart-manifest=put`: makes a static large object of objects that are there.
final class ManifestPut: WholeBodyRequest {
    override var longestBody: Int { gateway.constraints.maxManifestSize }
    override var tooLong: OperationError {
        OperationError(.tooLarge, "Manifest File > \(gateway.constraints.maxManifestSize) bytes")
    }
    private var store: ManifestStore?

    override func run() {
        guard target() != nil else { return }
        guard !head.contains(.copyFrom) else {
            return fail(OperationError(.methodNotAllowed, "Multipart Manifest PUTs cannot be COPY requests"))
        }
        guard head.isChunked || head.contentLength != nil else {
            return fail(OperationError(.lengthRequired, "Missing Content-Length header."))
        }
        readBody()
    }

    override func disconnected(_ reason: DisconnectReason) {
        super.disconnected(reason)
        store?.cancel()
        store = nil
    }

    override func received(_ body: ByteBuffer) {
        guard let target = target() else { return }
        do throws(OperationError) {
            let name = ObjectName(account: target.account, container: target.container, object: target.object)
            let manifest = try ManifestRequest(
                parsing: Array(body.readableBytesView), own: name,
                maximumSegments: gateway.constraints.maxManifestSegments)
            let metadata = try ObjectMetadata(
                put: head, object: target.object, now: loop.timestamps.datingTicks, constraints: gateway.constraints,
                isManifest: true)
            let parameters = try parameters()
            let format = (try? AcceptHeader.bestFormat(head.value(of: "accept") ?? [])) ?? .text
            let isSlow = parameters.value(of: "heartbeat")?.isTrueValue ?? false
            let isNew = try Preconditions(head).requiresAbsence()
            let slow = isSlow ? SlowAnswer(self, format, begins: true) : nil
            let store = ManifestStore(
                self, target, metadata, expectedETag: head.value(of: "etag").map { Preconditions.unquoted($0) },
                condition: isNew ? { $0.flatMap { self.live($0) } == nil } : nil
            ) { [self] outcome in
                if let slow { slow.end(outcome.report) } else { answer(outcome, format) }
                self.store = nil
            }
            self.store = store
            store.run(manifest)
        } catch {
            fail(error)
        }
    }

    private func answer(_ outcome: ManifestStore.Outcome, _ format: ListingFormat) {
        switch outcome {
        case .stored(let timestamp, let etag):
            var headers = headers()
            headers.append("Content-Type", "text/html; charset=UTF-8")
            headers.append("Etag", bytes: Preconditions.quoted(etag))
            headers.append("Last-Modified", bytes: SwiftTimestamp.lastModified(timestamp.ticks))
            headers.append("X-Timestamp", bytes: SwiftTimestamp.header(timestamp.ticks))
            respond(.created, headers)
        case .failed(let error): fail(error)
        case .problems:
            var headers = headers()
            headers.append("Content-Type", format.contentType)
            respond(.badRequest, headers, body: outcome.report.render(format))
        }
    }
}

/// Makes a static large object: looks at each segment, and stores the manifest if all are as it says.
final class ManifestStore {
    enum Outcome {
        /// `etag`: of the whole, without quotes.
        case stored(Timestamp, etag: [UInt8])
        case failed(OperationError)
        /// Paths of segments, and what is wrong with them.
        case problems([(path: [UInt8], status: String)])

        /// For clients that wait for a long time, and for problems.
        var report: BulkReport {
            switch self {
            case .stored(let timestamp, let etag):
                var report = BulkReport(.upload, status: 201)
                let modified = SwiftTimestamp.lastModified(timestamp.ticks)
                report.lines = [
                    ("Etag", String(decoding: Preconditions.quoted(etag), as: UTF8.self)),
                    ("Last Modified", String(decoding: modified, as: UTF8.self)),
                ]
                return report
            case .failed(let error):
                var report = BulkReport(.upload, status: error.status)
                report.fail(error)
                return report
            case .problems(let problems):
                var report = BulkReport(.upload, status: 400)
                report.fail(OperationError(.invalid))
                report.errors = problems
                return report
            }
        }
    }

    /// Segments that are looked at at once.
    private static let width = 16
    private static let unprotected = "Not encrypted as the manifest's container requires"

    private let request: ObjectRequest
    private let target: ObjectTarget
    private let metadata: ObjectMetadata
    private let expectedETag: [UInt8]?
    private let condition: ObjectUpload.Condition?
    private var completion: ((Outcome) -> Void)?
    private var manifest: ManifestRequest?
    /// What was found under each path that the manifest names.
    private var found: [Result<Segment, OperationError>] = []
    private var reads: [Int: (read: LinkedRead, promise: EventLoopPromise<Void>)] = [:]
    private var upload: ObjectUpload?

    /// - Parameters:
    ///   - expectedETag: what the whole has to have, if the client says so.
    ///   - condition: what has to hold of the object that is replaced.
    init(
        _ request: ObjectRequest, _ target: ObjectTarget, _ metadata: ObjectMetadata, expectedETag: [UInt8]?,
        condition: ObjectUpload.Condition?, completion: @escaping (Outcome) -> Void
    ) {
        self.request = request
        self.target = target
        self.metadata = metadata
        self.expectedETag = expectedETag
        self.condition = condition
        self.completion = completion
    }

    func cancel() {
        completion = nil
        let reads = reads.values
        self.reads = [:]
        for (read, promise) in reads {
            read.end()
            promise.succeed()
        }
        upload?.cancel()
        upload = nil
    }

    private func end(_ outcome: Outcome) {
        let completion = completion
        cancel()
        completion?(outcome)
    }

    // MARK: Segments

    /// An object that the manifest names, perhaps more than once.
    private struct Found {
        var size: Int64
        var etag: [UInt8]
        var isManifest: Bool
        var contentType: [UInt8]
        var modified: UInt64
        /// Whether it is encrypted as the manifest's container demands.
        var isProtected: Bool
    }

    func run(_ manifest: ManifestRequest) {
        var places: [ObjectName: Int] = [:]
        var names: [ObjectName] = []
        for case .object(let part) in manifest.parts {
            let name = ObjectName(account: target.account, container: part.container, object: part.object)
            guard places[name] == nil else { continue }
            places[name] = names.count
            names.append(name)
        }
        var found = [Result<Found, OperationError>](
            repeating: .failure(OperationError(.unavailable)), count: names.count)
        let eventLoop = request.loop.eventLoop
        BoundedTasks.run(names.count, width: Self.width, on: eventLoop) { [self] index in
            let promise = eventLoop.makePromise(of: Void.self)
            guard completion != nil else {
                promise.succeed()
                return promise.futureResult
            }
            look(at: names[index], index, promise) { found[index] = $0 }
            return promise.futureResult
        }.assumeIsolated().whenComplete { [self] _ in
            guard completion != nil else { return }
            judge(manifest, places, found)
        }
    }

    /// - Parameter promise: kept when it is known, or nobody wants to know any more.
    private func look(
        at name: ObjectName, _ index: Int, _ promise: EventLoopPromise<Void>,
        then: @escaping (Result<Found, OperationError>) -> Void
    ) {
        let read = LinkedRead(request.loop, wanted: .head) { [request] in request.reach($0, .read, then: $1) }
        reads[index] = (read, promise)
        read.start(name) { [self] result in
            reads.removeValue(forKey: index)?.read.end()
            then(
                result.map { found in
                    let object = found.object
                    let type = StoredType(object.contentType)
                    return Found(
                        size: type.whole?.size ?? object.size, etag: type.whole?.etag ?? ByteText.hex(object.etag),
                        isManifest: type.whole != nil, contentType: Array(type.visible),
                        modified: found.reply.timestamp.ticks,
                        isProtected: SegmentEncryption.allows(object, default: target.encryption))
                })
            promise.succeed()
        }
    }

    private func judge(
        _ manifest: ManifestRequest, _ places: [ObjectName: Int], _ found: [Result<Found, OperationError>]
    ) {
        var problems: [(path: [UInt8], status: String)] = []
        var entries: [StaticManifest.Entry] = []
        var method = target.encryption
        entries.reserveCapacity(manifest.parts.count)
        for (index, part) in manifest.parts.enumerated() {
            switch part {
            case .bytes(let bytes):
                // A manifest is never encrypted.
                if target.encryption != nil { problems.append((Array("Index \(index)".utf8), Self.unprotected)) }
                entries.append(StaticManifest.Entry(Segment(.bytes(bytes))))
            case .object(let part):
                let name = ObjectName(account: target.account, container: part.container, object: part.object)
                let path = PercentEncoding.encoded(part.path)
                switch places[name].map({ found[$0] }) {
                case .success(let object)?:
                    let isLast = index == manifest.parts.count - 1
                    let range = part.resolved(size: object.size)
                    for problem in Self.problems(part, object, range, isLast: isLast) {
                        problems.append((path, problem))
                    }
                    if !object.isProtected {
                        // Such a segment is older than the default. The manifest then claims no encryption.
                        let isOwn = SegmentEncryption.hasDefault(of: target.container, part.container)
                        if isOwn { method = nil } else { problems.append((path, Self.unprotected)) }
                    }
                    let segment = SegmentObject(
                        container: part.container, object: part.object, etag: object.etag, size: object.size,
                        range: range, isManifest: object.isManifest)
                    entries.append(
                        StaticManifest.Entry(
                            Segment(.object(segment)), contentType: object.contentType, modified: object.modified))
                case .failure(let error)?: problems.append((path, BulkReport.text(error.status)))
                case nil: problems.append((path, BulkReport.text(404)))
                }
            }
        }
        guard problems.isEmpty else { return end(.problems(problems)) }
        guard let method else { return store(entries, lock: nil) }
        request.loop.makeManifestLock(for: method, in: target.account) { [self] result in
            guard completion != nil else { return }
            switch result {
            case .success(let lock): store(entries, lock: lock)
            case .failure(.refused(let refusal)): end(.failed(OperationError(.forbidden, refusal.message)))
            case .failure(let problem): end(.failed(request.error(for: problem.failure)))
            }
        }
    }

    private static func problems(
        _ part: ManifestRequest.ObjectPart, _ object: Found, _ range: Range<Int64>?, isLast: Bool
    ) -> [String] {
        var problems: [String] = []
        if range == nil { problems.append("Unsatisfiable Range") }
        if range?.isEmpty ?? false, !isLast { problems.append("Too small; each segment must be at least 1 byte.") }
        if let size = part.size, size != object.size { problems.append("Size Mismatch") }
        if let etag = part.etag, etag != object.etag { problems.append("Etag Mismatch") }
        return problems
    }

    // MARK: The manifest

    private func store(_ entries: [StaticManifest.Entry], lock: MetadataItem?) {
        guard let (text, whole) = StaticManifest.encode(entries) else {
            return end(.failed(OperationError(.invalid, "The segments are larger than any object may be")))
        }
        // With what segments say of themselves, which may be named more than once.
        guard text.count <= 2 * request.gateway.constraints.maxManifestSize else {
            return end(.failed(OperationError(.tooLarge)))
        }
        if let expectedETag, !expectedETag.isEmpty, expectedETag != whole.etag {
            return end(.failed(OperationError(.checksumMismatch)))
        }
        var metadata = metadata
        metadata.contentType = StoredType(visible: metadata.contentType[...], whole: whole).bytes
        metadata.items.set(MetadataItem(name: ObjectMetadata.staticLargeObject, value: Array("True".utf8)))
        metadata.items.removeAll { $0.name == S3Item.encryption }
        if let lock { metadata.items.append(lock) }
        metadata = metadata.recordingExpiry(at: target, request.loop)
        let upload = ObjectUpload.make(
            request.loop, target, metadata, condition: condition, expectedLength: Int64(text.count),
            completion: { [self] outcome, version in
                request.versionID = version?.text
                switch outcome {
                case .stored(let timestamp, _, _): retainSegments(of: version, .stored(timestamp, etag: whole.etag))
                case .conditionFailed, .refused: end(.failed(OperationError(.preconditionFailed)))
                case .unavailable(let failure): end(.failed(request.error(for: failure)))
                }
            })
        self.upload = upload
        SegmentRetention.limit(upload, of: StoredType(metadata.contentType), to: target, request.loop)
        upload.write(ByteBuffer(bytes: text))
        upload.finish()
    }

    private func retainSegments(of version: VersionID?, _ stored: Outcome) {
        SegmentRetention.runAfterWrite(request.loop, target, version) { [self] failure in
            guard let failure else { return end(stored) }
            request.log(failure)
            end(.failed(OperationError(.unavailable)))
        }
    }
}
