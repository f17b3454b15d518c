import S3Protocol

extension BucketCall {
    /// Takes the outcome from what the server has sent. It stays unknown if the response is cut off.
    ///
    /// Throws if the response is wrong whatever the bucket holds.
    func read(response bytes: [UInt8]) throws {
        guard let response = Response(bytes) else { return }
        let document = try? XMLElement(parsing: response.body, maxElements: 100_000)
        // A completion that takes long reports its error after the status.
        status = response.status == 200 && document?.has("Error") == true ? 503 : response.status
        guard status != 503 else { return }
        guard status < 300 || expectedErrors.contains(status) else {
            throw Simulation.Failure(description: "\(self) gets \(status): \(text(response.body))")
        }
        outcome = status < 300 ? .done : .refused
        let id = response.headers[api == .s3 ? "x-amz-version-id" : "x-object-version-id"]
        switch action {
        case .get, .getVersion:
            if status != 409 { outcome = .done }
            guard status == 200 else { break }
            guard response.body == Self.body(response.body.count) else {
                throw Simulation.Failure(description: "\(self) gets bytes that nobody wrote")
            }
            entries = [Entry(key: key, content: response.body.count, version: id)]
        case .list, .listVersions:
            outcome = .done
            entries = document?.children.compactMap(entry) ?? []
        // The Swift API deletes, or writes a marker, even if it finds no object.
        case .delete where api == .swift && status == 404: outcome = id == nil ? .unknown : .done
        default: break
        }
        guard outcome == .done else { return }
        if replacesCurrent { version = id ?? "null" }
        etag = document?.value(of: "ETag").map(text) ?? response.headers["etag"]
        upload = document?.value(of: "UploadId").map(text)
    }

    private func entry(_ element: XMLElement) -> Entry? {
        guard let name = element.value(of: api == .s3 ? "Key" : "name") else { return nil }
        return Entry(
            key: text(name), content: element.value(of: api == .s3 ? "Size" : "bytes").flatMap { Int(text($0)) },
            version: element.value(of: "VersionId").map(text))
    }

    /// Any other error fails the run, so that a request which the store never accepts is noticed.
    private var expectedErrors: [Int] {
        switch action {
        case .put: [404] + (condition == nil ? [] : [409, 412]) + (lock == nil ? [] : [400])
        case .complete: [400, 404, 409, 412]
        case .getVersion: [404, 405, 409]
        case .tag: [404, 405]
        case .deleteVersion: [403, 404, 409]
        case .hold: [400, 404, 405]
        case .get, .delete, .abort, .createBucket, .deleteBucket, .versioning, .enableLock: [404, 409]
        case .beginUpload, .putPart, .list, .listVersions, .lifecycle: [404]
        }
    }
}

private struct Response {
    var status: Int
    /// By their names in lower case.
    var headers: [String: String] = [:]
    var body: [UInt8] = []

    /// `nil` unless it is complete.
    init?(_ bytes: [UInt8]) {
        var rest = bytes[...]
        func line() -> String? {
            guard let end = rest.firstIndex(of: UInt8(ascii: "\n")) else { return nil }
            defer { rest = rest[(end + 1)...] }
            return String(decoding: rest[..<end].dropLast(), as: UTF8.self)
        }
        guard let first = line(), let status = Int(first.dropFirst("HTTP/1.1 ".count).prefix(3)) else { return nil }
        self.status = status
        while let field = line(), let colon = field.firstIndex(of: ":") {
            headers[field[..<colon].lowercased()] = String(field[colon...].dropFirst(2))
        }
        guard headers["transfer-encoding"] == "chunked" else {
            guard headers["content-length"].flatMap({ Int($0) }) ?? rest.count == rest.count else { return nil }
            body = Array(rest)
            return
        }
        while let size = line().flatMap({ Int($0, radix: 16) }) {
            if size == 0 { return }
            body += rest.prefix(size)
            rest = rest.dropFirst(size + 2)
        }
        return nil
    }
}
