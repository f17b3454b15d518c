import HTTPClient
import S3Protocol

/// Streams one version to a remote, whole or as a multipart upload that a later attempt resumes. Bound to its event loop.
final class VersionUpload {
    /// The new version at the remote.
    struct Copy {
        var id: String
        var etag: String

        private static let maxIDLength = 1024

        /// Fails if the remote has not made a version, except where MinIO never does: it keeps no versions of a key
        /// that ends with a slash, and makes no delete marker for a key that it does not have.
        static func of(
            _ response: HTTPClientResponse, key: [UInt8], etag: [UInt8]?, isMarker: Bool = false, isNull: Bool = false
        ) -> Result<Copy, ReplicationFailure> {
            let id = response.header("x-amz-version-id") ?? ""
            if id.isEmpty || id == Receipt.unversioned && !isNull {
                guard key.last == UInt8(ascii: "/") || isMarker && id.isEmpty else { return .failure(.notVersioned) }
                return .success(Copy(id: Receipt.unversioned, etag: RemoteVersion.etag(etag)))
            }
            guard id.utf8.count <= maxIDLength else { return .failure(.invalidResponse) }
            return .success(Copy(id: id, etag: RemoteVersion.etag(etag)))
        }
    }

    /// Stores the id of a new multipart upload.
    typealias Recorder = (String, @escaping ReplicationCallback<Void>) -> Void

    private let bucket: RemoteBucket
    private let key: [UInt8]
    private let body: VersionBody
    private let layout: PartLayout
    private let headers: [MetadataItem]
    /// For a peer.
    private let replica: ReplicaDescription?
    /// See `ReplicaHeaders.losesKey`.
    private let losesKey: Bool
    private let record: Recorder
    private let completion: ReplicationCallback<Copy>
    /// The parts that the remote has, by their number.
    private var stored: [Int: StoredPart] = [:]

    private static let maxUploadIDLength = 1024

    init(
        _ bucket: RemoteBucket, key: [UInt8], _ body: VersionBody, headers: [MetadataItem],
        replica: ReplicaDescription? = nil, losesKey: Bool, record: @escaping Recorder,
        completion: @escaping ReplicationCallback<Copy>
    ) {
        self.bucket = bucket
        self.key = key
        self.body = body
        layout = body.layout
        self.headers = headers
        self.replica = replica
        self.losesKey = losesKey
        self.record = record
        self.completion = completion
    }

    /// - Parameter upload: the multipart upload of an earlier attempt, or empty.
    func start(resuming upload: String) {
        if layout.isMultipart { return upload.isEmpty ? create() : listParts(of: Array(upload.utf8), after: 0) }
        put(0, RemoteBucket.Request(method: "PUT", key: key, headers: headers, makesVersion: replica == nil)) {
            [self] in completion(copy(in: $0, etag: $0.bytes(of: "ETag")))
        }
    }

    private func copy(in response: HTTPClientResponse, etag: [UInt8]?) -> Result<Copy, ReplicationFailure> {
        // The remote may have applied a default key that we cannot read.
        if losesKey, response.header("x-amz-server-side-encryption")?.hasPrefix("aws:kms") != true {
            bucket.lacksKey = true
        }
        return Copy.of(response, key: key, etag: etag, isNull: replica?.id.isNull ?? false)
    }

    private func replicaHeaders(_ ciphertext: Ciphertext?) -> [MetadataItem] {
        var replica = replica
        replica?.ciphertext = ciphertext
        return replica?.headers ?? []
    }

    private func put(_ index: Int, _ request: RemoteBucket.Request, then: @escaping (HTTPClientResponse) -> Void) {
        body.ciphertext(ofPart: index, layout.parts[index]) { [self] result in
            result.orFail(completion) { ciphertext in
                var request = request
                request.headers += replicaHeaders(ciphertext)
                stream(layout.parts[index], request, then: then)
            }
        }
    }

    private func stream(
        _ part: PartLayout.Part, _ request: RemoteBucket.Request, then: @escaping (HTTPClientResponse) -> Void
    ) {
        body.md5(of: part) { [self] result in
            result.orFail(completion) { md5 in
                var request = request
                request.headers.append(.contentMD5(md5))
                request.body = .stream(length: Int64(part.range.count), open: body.stream(part.range))
                bucket.send(request) { [completion] in $0.orFail(completion, then) }
            }
        }
    }

    private func create() {
        let headers = headers + replicaHeaders(body.ciphertext)
        bucket.fetch(RemoteBucket.Request(method: "POST", key: key, query: [("uploads", [])], headers: headers)) {
            [self] result in
            result.orFail(completion) { document, _ in
                guard let id = document.value(of: "UploadId"), (1...Self.maxUploadIDLength).contains(id.count) else {
                    return completion(.failure(.invalidResponse))
                }
                record(String(decoding: id, as: UTF8.self)) { [self] in $0.orFail(completion) { sendPart(1, of: id) } }
            }
        }
    }

    private func listParts(of upload: [UInt8], after marker: Int) {
        let query = [(name: "uploadId", value: upload), (name: "part-number-marker", value: Array("\(marker)".utf8))]
        bucket.fetch(RemoteBucket.Request(method: "GET", key: key, query: query)) { [self] result in
            // The upload is gone, or the key may not list its parts.
            if case .failure(let failure) = result, failure.kind == .refused {
                stored = [:]
                return create()
            }
            result.orFail(completion) { document, _ in
                let page = StoredPartsPage(document, after: marker)
                for row in page.rows where row.number <= layout.parts.count {
                    let isWhole = row.size == layout.parts[row.number - 1].range.count
                    if isWhole { stored[row.number] = StoredPart(etag: row.part.etag) }
                }
                if let next = page.nextMarker { listParts(of: upload, after: next) } else { sendPart(1, of: upload) }
            }
        }
    }

    private func sendPart(_ first: Int, of upload: [UInt8]) {
        guard let number = (first..<layout.parts.count + 1).first(where: { stored[$0] == nil }) else {
            return complete(upload)
        }
        let query = [(name: "partNumber", value: Array("\(number)".utf8)), (name: "uploadId", value: upload)]
        put(number - 1, RemoteBucket.Request(method: "PUT", key: key, query: query)) { [self] response in
            guard let etag = response.header("ETag") else { return completion(.failure(.invalidResponse)) }
            stored[number] = StoredPart(etag: etag)
            sendPart(number + 1, of: upload)
        }
    }

    private func complete(_ upload: [UInt8]) {
        let parts = stored.sorted { $0.key < $1.key }.map(\.value)
        let request = RemoteBucket.Request(
            method: "POST", key: key, query: [("uploadId", upload)],
            headers: replica?.headers ?? headers.filter { $0.name.elementsEqual(ReplicaOrigin.header.utf8) },
            body: .document(StoredPart.completion(of: parts)), makesVersion: true)
        bucket.fetch(request) { [self] result in
            completion(
                result.flatMap { document, response in copy(in: response, etag: document.value(of: "ETag")) })
        }
    }
}
