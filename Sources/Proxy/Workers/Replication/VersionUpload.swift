import HTTPClient
import S3Protocol

/// Streams one version to a remote, whole or as a multipart upload that a later attempt resumes. Bound to its event loop.
struct VersionUpload {
    /// The new version at the remote.
    struct Copy {
        var id: String
        var etag: String

        private static let maxIDLength = 1024

        /// Fails if the remote has not made a version, except where MinIO never does: it keeps no versions of a key
        /// that ends with a slash, and makes no delete marker for a key that it does not have.
        init(_ response: HTTPClientResponse, key: [UInt8], etag: [UInt8]?, isMarker: Bool = false, isNull: Bool = false)
            throws(ReplicationFailure)
        {
            let id = response.header("x-amz-version-id") ?? ""
            if id.isEmpty || id == Receipt.unversioned && !isNull {
                guard key.last == UInt8(ascii: "/") || isMarker && id.isEmpty else { throw .notVersioned }
            }
            guard id.utf8.count <= Self.maxIDLength else { throw .invalidResponse }
            self.id = id.isEmpty ? Receipt.unversioned : id
            self.etag = RemoteVersion.etag(etag)
        }
    }

    /// Stores the id of a new multipart upload.
    typealias Recorder = (String) async throws(ReplicationFailure) -> Void

    private let bucket: RemoteBucket
    private let key: [UInt8]
    private let body: VersionBody
    private let layout: PartLayout
    private let headers: [MetadataItem]
    /// For a peer.
    private let replica: ReplicaDescription?
    /// See `ReplicaHeaders.losesKey`.
    private let losesKey: Bool

    private static let maxUploadIDLength = 1024

    init(
        _ bucket: RemoteBucket, key: [UInt8], _ body: VersionBody, headers: [MetadataItem],
        replica: ReplicaDescription? = nil, losesKey: Bool
    ) {
        self.bucket = bucket
        self.key = key
        self.body = body
        layout = body.layout
        self.headers = headers
        self.replica = replica
        self.losesKey = losesKey
    }

    /// - Parameter upload: the multipart upload of an earlier attempt, or empty.
    func run(resuming upload: String, record: Recorder) async throws(ReplicationFailure) -> Copy {
        do throws(ReplicationFailure) {
            if layout.isMultipart { return try await sendParts(resuming: Array(upload.utf8), record: record) }
            let request = RemoteBucket.Request(method: "PUT", key: key, headers: headers, makesVersion: replica == nil)
            let response = try await send(part: 0, in: request)
            return try copy(in: response, etag: response.bytes(of: "ETag"))
        } catch {
            if error == RemoteBucket.unreadableBody { try await body.checkReadable() }
            throw error
        }
    }

    private func send(part index: Int, in request: RemoteBucket.Request) async throws(ReplicationFailure)
        -> HTTPClientResponse
    {
        let part = layout.parts[index]
        let streams = part.range.count > RemoteBudget.maxBufferedBody ? bucket.budget.streams : nil
        await streams?.acquire(1)
        defer { streams?.release(1) }
        guard bucket.isOpen() else { throw RemoteBucket.closed }
        var request = request
        request.headers += replicaHeaders(try await body.ciphertext(ofPart: index, part))
        // A stream passes between the event loop and the HTTP client's thread several times. Only a stream is paced.
        if streams == nil, bucket.remote.rateLimit == nil {
            let bytes = try await body.bytes(of: part)
            request.headers.append(.contentMD5(body.knownMD5(of: part) ?? BodyDigest.md5(bytes)))
            request.body = .bytes(bytes)
        } else {
            request.headers.append(.contentMD5(try await body.md5(of: part)))
            request.body = .stream(length: Int64(part.range.count), open: body.stream(part.range))
        }
        return try await bucket.send(request)
    }

    private func replicaHeaders(_ ciphertext: Ciphertext?) -> [MetadataItem] {
        var replica = replica
        replica?.ciphertext = ciphertext
        return replica?.headers ?? []
    }

    private func copy(in response: HTTPClientResponse, etag: [UInt8]?) throws(ReplicationFailure) -> Copy {
        // The remote may have applied a default key that we cannot read.
        if losesKey, response.header("x-amz-server-side-encryption")?.hasPrefix("aws:kms") != true {
            bucket.lacksKey = true
        }
        return try Copy(response, key: key, etag: etag, isNull: replica?.id.isNull ?? false)
    }

    // MARK: Multipart uploads

    private func sendParts(resuming earlier: [UInt8], record: Recorder) async throws(ReplicationFailure) -> Copy {
        let resumed = earlier.isEmpty ? nil : try await listParts(of: earlier)
        let upload = resumed == nil ? try await create(record: record) : earlier
        var stored = resumed ?? [:]
        for number in 1..<layout.parts.count + 1 where stored[number] == nil {
            let query = [(name: "partNumber", value: Array("\(number)".utf8)), (name: "uploadId", value: upload)]
            let response = try await send(
                part: number - 1, in: RemoteBucket.Request(method: "PUT", key: key, query: query))
            guard let etag = response.header("ETag") else { throw .invalidResponse }
            stored[number] = StoredPart(etag: etag)
        }
        return try await complete(upload, parts: stored.sorted { $0.key < $1.key }.map(\.value))
    }

    /// The whole parts that the remote has, by their number; `nil` if the upload is gone, or we may not list its parts.
    private func listParts(of upload: [UInt8]) async throws(ReplicationFailure) -> [Int: StoredPart]? {
        var stored: [Int: StoredPart] = [:]
        var next: Int? = 0
        while let marker = next {
            let query = [
                (name: "uploadId", value: upload), (name: "part-number-marker", value: Array("\(marker)".utf8)),
            ]
            let page: StoredPartsPage
            do {
                let reply = try await bucket.fetch(RemoteBucket.Request(method: "GET", key: key, query: query))
                page = StoredPartsPage(reply.document, after: marker)
            } catch {
                guard error.kind == .refused else { throw error }
                return nil
            }
            for row in page.rows where row.number <= layout.parts.count {
                let isWhole = row.size == layout.parts[row.number - 1].range.count
                if isWhole { stored[row.number] = StoredPart(etag: row.part.etag) }
            }
            next = page.nextMarker
        }
        return stored
    }

    private func create(record: Recorder) async throws(ReplicationFailure) -> [UInt8] {
        let request = RemoteBucket.Request(
            method: "POST", key: key, query: [("uploads", [])], headers: headers + replicaHeaders(body.ciphertext))
        let document = try await bucket.fetch(request).document
        guard let id = document.value(of: "UploadId"), (1...Self.maxUploadIDLength).contains(id.count) else {
            throw .invalidResponse
        }
        try await record(String(decoding: id, as: UTF8.self))
        return id
    }

    private func complete(_ upload: [UInt8], parts: [StoredPart]) async throws(ReplicationFailure) -> Copy {
        let request = RemoteBucket.Request(
            method: "POST", key: key, query: [("uploadId", upload)],
            headers: replica?.headers ?? headers.filter { $0.name.elementsEqual(ReplicaOrigin.header.utf8) },
            body: .document(StoredPart.completion(of: parts)), makesVersion: true)
        let (document, response) = try await bucket.fetch(request)
        return try copy(in: response, etag: document.value(of: "ETag"))
    }
}
