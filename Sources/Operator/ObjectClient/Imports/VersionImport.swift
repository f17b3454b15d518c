import Encoding
import HTTPClient
import LocalNode
import S3Protocol

/// Copies one version or delete marker under a given id; see `Documentation/formats/replica.md`.
struct VersionImport {
    let entry: ObjectEntry
    let source: S3Client
    let id: String
    let target: S3Location
    let client: S3Client

    /// The bytes that are in memory at a time.
    private static let pieceSize: Int64 = 8 << 20
    /// For an object that is too large for one request, and whose parts are not known.
    private static let partSize: Int64 = 5 << 30

    private var origin: HTTPField { HTTPField("x-ringfort-origin", "import/\(id) 2") }

    /// Returns whether it was missing.
    func run() throws -> Bool {
        guard entry.kind != .deleteMarker else {
            guard try state([origin]) == "missing" else { return false }
            try client.send(S3Request("DELETE", target, query: ["ringfort-replica": ""], headers: [origin]))
            return true
        }
        guard let head = try S3Failure.ignoring(400, in: { try source.head(entry) }) else {
            throw CommandError("it cannot be read; it may be encrypted with a client's key (SSE-C)")
        }
        let identity = [origin] + (try Self.lock(of: head))
        var found = try state(identity)
        let isMissing = found == "missing"
        if isMissing {
            // A repeated request finds the version that the first one made.
            _ = try S3Failure.ignoring(412) { try upload(head, identity) }
            found = try state(identity)
        }
        guard found != "unlocked" else {
            throw CommandError("it was copied without its lock; turn on object lock for the bucket and import again")
        }
        guard found != "missing" else { throw CommandError("it changed while it was copied; import again") }
        return isMissing
    }

    private func state(_ identity: [HTTPField]) throws -> String {
        let request = S3Request("POST", target, query: ["ringfort-replica": "", "versionId": id], headers: identity)
        guard let state = try client.send(request).header("x-ringfort-replica") else {
            throw S3Failure.malformed("it lacks x-ringfort-replica")
        }
        return state
    }

    private static func lock(of head: ObjectHead) throws -> [HTTPField] {
        var fields: [HTTPField] = []
        // Dated before any change that a client makes here.
        var changes = ["retention=1"]
        if let mode = head.response.header("x-amz-object-lock-mode"), !mode.isEmpty {
            guard
                let until = head.response.bytes(of: "x-amz-object-lock-retain-until-date").flatMap(
                    ObjectTime.init(listed:))
            else { throw S3Failure.malformed("a retention has no date") }
            fields.append(HTTPField("x-ringfort-retention", "\(mode) \(until.seconds)"))
        }
        if head.response.header("x-amz-object-lock-legal-hold") == "ON" {
            fields.append(HTTPField("x-ringfort-legal-hold", "ON"))
            changes.append("hold=1")
        }
        return fields.isEmpty ? [] : fields + [HTTPField("x-ringfort-changes", changes.joined(separator: " "))]
    }

    private func attributes(of head: ObjectHead) throws -> [HTTPField] {
        var fields = head.metadata.map { HTTPField($0.key, $0.value) }
        fields += head.storageHeaders.filter { !$0.isNamed("x-amz-storage-class") }
        var request = S3Request("GET", entry)
        request.query["tagging"] = ""
        let tags = try S3Failure.ignoring(501) { try source.document("Tagging", request) }
        let query = (tags?.child("TagSet")?.all("Tag") ?? []).map { tag in
            [tag.value(of: "Key"), tag.value(of: "Value")]
                .map { S3Escaping.component($0 ?? []) }.joined(separator: "=")
        }
        return query.isEmpty ? fields : fields + [HTTPField("x-amz-tagging", query.joined(separator: "&"))]
    }

    // MARK: The bytes

    /// Checks the bytes against the source's ETag before the version exists, if that ETag is made of MD5s.
    private func upload(_ head: ObjectHead, _ identity: [HTTPField]) throws {
        let object = head.entry
        var headers = identity + (try attributes(of: head))
        let digest = head.etagDigest
        let known = try partSizes(of: object)
        guard known != nil || object.size > Self.partSize else {
            if let digest, digest.partCount == nil {
                headers.append(HTTPField("Content-MD5", digest.value.base64.text))
            }
            try send(S3Request("PUT", target, headers: headers), 0..<object.size, of: object)
            return
        }
        let sizes =
            known
            ?? stride(from: 0, to: object.size, by: Int(Self.partSize)).map { min(Self.partSize, object.size - $0) }
        let upload = try MultipartUpload.create(target, headers: headers, client)
        try upload.completeOrAbort(headers: identity) {
            var offset: Int64 = 0
            let parts = try sizes.enumerated().map { index, size in
                defer { offset += size }
                return StoredPart(
                    etag: try send(upload.request(forPart: index), offset..<offset + size, of: object), crc: nil)
            }
            let sums = parts.flatMap { ByteText.bytes(hex: ObjectEntry.unquoted($0.etag).utf8) ?? [] }
            if let digest, known != nil, digest.value.value != Checksum(.md5, of: sums).value {
                throw ContentCheck.mismatch
            }
            return parts
        }
    }

    /// `nil` unless it was a multipart upload, and the source tells where its parts end.
    private func partSizes(of object: ObjectEntry) throws -> [Int64]? {
        guard let count = object.etag?.split(separator: "-").dropFirst().first.flatMap({ Int($0) }),
            1...TransferSettings.maxParts ~= count
        else { return nil }
        let sizes = try (1...count).map {
            try source.head(object, part: $0)?.header("Content-Length").map(ObjectEntry.size) ?? 0
        }
        return sizes.reduce(0, &+) == object.size ? sizes : nil
    }

    /// Returns the ETag.
    @discardableResult
    private func send(_ request: S3Request, _ range: Range<Int64>, of object: ObjectEntry) throws -> String {
        let response = try client.send(request) {
            var offset = range.lowerBound
            return .stream(length: Int64(range.count)) {
                guard offset < range.upperBound else { return nil }
                var piece: [UInt8] = []
                try source.read(
                    object, range: offset..<min(offset + Self.pieceSize, range.upperBound), receive: { piece += $0 })
                offset += Int64(piece.count)
                return piece
            }
        }
        guard let etag = response.header("ETag") else { throw S3Failure.malformed("it lacks an ETag") }
        return etag
    }
}
