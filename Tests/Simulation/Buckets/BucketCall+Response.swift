import S3Protocol

extension BucketCall {
    /// Some of those that no request may change in a snapshot.
    private static let frozenHeaders = [
        "etag", "last-modified", "x-amz-tagging-count", "x-amz-meta-call", "x-object-meta-call",
        "x-amz-storage-class", "x-amz-object-lock-legal-hold",
    ]

    /// Takes the outcome from what the server has sent. It stays unknown if the response is cut off.
    ///
    /// Throws if the response is wrong whatever the bucket holds.
    func read(response bytes: [UInt8]) throws {
        guard let response = HTTPResponse(bytes) else { return }
        let document = try? XMLElement(parsing: response.body, maxElements: 100_000)
        status = status(of: response, document)
        guard status != 503, status != 507 else { return }
        // Until the upgrade is finished, the other settings can leave no room for one more.
        let lacksRoom = status == 400 && text(response.body).contains("settings are too long together")
        guard status < 300 || expectedErrors.contains(status) || expectsRefusal && status == 403 || lacksRoom else {
            throw Simulation.Failure(description: "\(self) gets \(status): \(text(response.body))")
        }
        // A symlink takes the metadata, and names its target in a redirection.
        outcome = status < 300 || status == 307 ? .done : .refused
        var id = response.headers[api == .s3 ? "x-amz-version-id" : "x-object-version-id"]
        switch action {
        case .get, .getVersion:
            if status != 409 { outcome = .done }
            guard status == 200, means != .copy else { break }
            guard response.body == Self.body(response.body.count) else {
                throw Simulation.Failure(description: "\(self) gets bytes that nobody wrote")
            }
            entries = [Entry(key: key, content: response.body.count, version: id)]
            // A node whose clock is behind gives the present time for a later one.
            guard isToView, response.headers["last-modified"] != response.headers["date"] else { break }
            shown = Self.frozenHeaders.compactMap { response.headers[$0] }.joined(separator: " ")
        case .listSnapshots:
            outcome = .done
            entries = json(response).split(separator: #""name":""#).dropFirst().map {
                Entry(key: String($0.prefix { $0 != "\"" }))
            }
        case .restoreSnapshot where status == 200:
            let isWhole = json(response).contains(#""failed":[]"#) && !json(response).contains(#""next":""#)
            if !isWhole { outcome = .unknown }
        case .list, .listVersions:
            outcome = .done
            entries = document?.children.compactMap(entry) ?? []
        case .show(let setting):
            outcome = .done
            shown = setting.shown(in: response, document)
        // The Swift API deletes, or writes a marker, even if it finds no object.
        case .delete where api == .swift && status == 404: outcome = id == nil ? .unknown : .done
        case .deleteVersion where api == .swift && status == 404: outcome = .unknown
        case .delete where means == .batch:
            id = document?.child("Deleted")?.value(of: "DeleteMarkerVersionId").map(text)
        default: break
        }
        guard outcome == .done else { return }
        if replacesCurrent { version = id ?? "null" }
        etag = document?.value(of: "ETag").map(text) ?? response.headers["etag"]
        upload = document?.value(of: "UploadId").map(text)
    }

    /// A request that takes long, or that deletes several keys, reports its error after the status.
    private func status(of response: HTTPResponse, _ document: XMLElement?) -> Int {
        // A manifest's report names the segments that could not be read.
        if means == .manifest, response.status == 400 {
            if text(response.body).hasSuffix(", 503 Service Unavailable\n") { return 503 }
            // As for the source of a copy: a bucket can seem missing after the loss of its own table.
            // See Documentation/design/consistency.md.
            if text(response.body).hasSuffix(", 404 Not Found\n") { return 404 }
        }
        guard response.status == 200, let document else { return response.status }
        guard means == .batch, let error = document.child("Error") else { return document.has("Error") ? 503 : 200 }
        return error.value(of: "Code").map(text) == "AccessDenied" ? 403 : 503
    }

    private func json(_ response: HTTPResponse) -> String { text(response.body).filter { !$0.isWhitespace } }

    private func entry(_ element: XMLElement) -> Entry? {
        guard let name = element.value(of: api == .s3 ? "Key" : "name") else { return nil }
        return Entry(
            key: text(name), content: element.value(of: api == .s3 ? "Size" : "bytes").flatMap { Int(text($0)) },
            version: element.value(of: "VersionId").map(text))
    }

    /// Any other error fails the run, so that a request which the store never accepts is noticed.
    private var expectedErrors: [Int] {
        switch action {
        case _ where isToView && !isRead: [404, 405]
        case .snapshot, .restoreSnapshot, .fork: [404, 409]
        case .lockSnapshot: [400, 403, 404, 409]
        case .deleteSnapshot: [403, 404]
        case .put: [404] + (condition == nil ? [] : [409, 412]) + (lock == nil ? [] : [400])
        case .complete: [400, 404, 409, 412]
        case .getVersion: [404, 405, 409]
        case .tag, .untag: [404, 405]
        case .metadata: [307, 404]
        case .delete: [404, 409] + (condition == nil ? [] : [412])
        case .deleteVersion: [403, 404, 409] + (api == .swift ? [400] : [])
        case .hold: [400, 404, 405]
        case .retain: [400, 403, 404, 405]
        case .restore, .replication: [400, 404]
        case .get, .abort, .createBucket, .deleteBucket, .versioning, .enableLock, .dialect, .convert: [404, 409]
        case .beginUpload, .putPart, .listParts, .list, .listVersions, .listSnapshots, .lifecycle, .show: [404]
        case .configure: [400, 404, 409]
        case .notifications, .inventory, .sync: []
        }
    }
}
