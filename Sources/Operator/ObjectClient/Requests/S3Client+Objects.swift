import HTTPClient
import LocalNode
import S3Protocol

extension S3Client {
    /// S3's limit for one `DeleteObjects`.
    static let maxDeletionsPerRequest = 1000

    /// Finds one object: the current version, the one with an id, or the one that was current at a time.
    package func find(_ location: S3Location, at time: ObjectTime? = nil, versionID: String? = nil) throws
        -> ObjectHead
    {
        guard !location.key.isEmpty else { throw CommandError("\(location) is a bucket, not an object") }
        var wanted = ObjectEntry(location: location, versionID: versionID)
        if let time {
            try requireHistory(of: location)
            guard let version = try history(of: location).readableVersion(at: time, self) else {
                throw CommandError("\(location) did not exist at \(time)")
            }
            wanted = version
        }
        if let found = try S3Failure.ignoring(404, 405, in: { try explainedHead(wanted) }) { return found }
        if let versionID { throw CommandError("\(location) has no version \(versionID) with content") }
        let isFolder = try S3Failure.ignoring(403) { try !firstEntries(in: location.asFolder, count: 1).isEmpty }
        throw CommandError("\(location) " + (isFolder == true ? "is a folder, not an object" : "does not exist"))
    }

    func head(_ object: ObjectEntry) throws -> ObjectHead {
        try downloadChecksums.attempt { asksForChecksum in
            var request = S3Request("HEAD", object)
            request.headers = asksForChecksum ? Self.checksumMode : []
            return try ObjectHead(send(request), of: object)
        }
    }

    /// A response to HEAD has no message. A GET says why it was refused, such as for the lack of an SSE-C key.
    private func explainedHead(_ object: ObjectEntry) throws -> ObjectHead {
        do { return try head(object) } catch let failure as S3Failure where failure.status == 400 {
            var request = S3Request("GET", object)
            request.headers = [HTTPField("Range", "bytes=0-0")]
            _ = try S3Failure.ignoring(416) { try send(request) }
            throw failure
        }
    }

    /// With the size and ETag that a read would have. Swift's symlinks and dynamic large objects are listed as empty.
    func resolved(_ object: ObjectEntry) throws -> ObjectEntry {
        object.size == 0 && !object.location.key.isFolder ? try head(object).entry : object
    }

    /// Passes each byte of an object, or of a range, to `receive` once. A broken response continues where it ended.
    ///
    /// - Parameters:
    ///   - begin: called before the first byte of a whole object.
    ///   - finalStatus: an error response after which there is no further attempt.
    func read(
        _ object: ObjectEntry, range: Range<Int64>? = nil, finalStatus: Int? = nil,
        begin: (ObjectHead) throws -> Void = { _ in },
        receive: ([UInt8]) throws -> Void
    ) throws {
        var object = object
        var offset = range?.lowerBound ?? 0
        var end: Int64 { range?.upperBound ?? object.size }
        func readRest(_ checksumMode: [HTTPField]) throws {
            var request = S3Request("GET", object)
            let isWhole = range == nil && offset == 0
            request.headers =
                isWhole
                ? checksumMode : [HTTPField("Range", "bytes=\(offset)-\(end - 1)")] + object.sameContent
            var isFirst = true
            try stream(request) { response, chunk in
                if isFirst, isWhole {
                    let head = try ObjectHead(response, of: object)
                    object = head.entry
                    try begin(head)
                } else if isFirst, response.header("Content-Range") != "bytes \(offset)-\(end - 1)/\(object.size)" {
                    throw S3Failure.malformed("it has another range than the requested one")
                }
                isFirst = false
                guard Int64(chunk.count) <= end - offset else { throw S3Failure.malformed("its body is too long") }
                try receive(chunk)
                offset += Int64(chunk.count)
            }
            guard offset == end else { throw HTTPClientError(.interrupted, "the response ended early") }
        }
        try downloadChecksums.attempt { asksForChecksum in
            try retrying(about: object.location, exceptAfter: finalStatus) {
                try readRest(asksForChecksum ? Self.checksumMode : [])
            }
        }
    }

    /// Deletes up to `maxDeletionsPerRequest` objects of one bucket. Returns those that the endpoint did not confirm.
    func deleteTogether(_ objects: [ObjectEntry]) throws -> Set<ObjectKey> {
        // XML cannot carry control characters, or U+FFFE and U+FFFF. A replacement would name another object.
        let sendable = objects.filter { object in
            object.location.key.description.unicodeScalars.allSatisfy {
                $0.value >= 32 && !(0xFFFD...0xFFFF ~= $0.value)
            }
        }
        var remaining = Set(objects.map(\.location.key))
        guard sendable.count > 1 else { return remaining }
        let request = S3Request("POST", sendable[0].location.root, query: ["delete": ""]).with(document: "Delete") {
            xml in
            for object in sendable {
                xml.add("Object") { element in
                    element.add("Key", object.location.key.bytes)
                    if let id = object.versionID { element.add("VersionId", Array(id.utf8)) }
                }
            }
        }
        guard let result = try S3Failure.ignoring(405, 501, in: { try document("DeleteResult", request) }) else {
            return remaining
        }
        remaining.subtract(result.all("Deleted").compactMap { $0.value(of: "Key") }.map { ObjectKey(bytes: $0) })
        return remaining.union(result.all("Error").compactMap { $0.value(of: "Key") }.map { ObjectKey(bytes: $0) })
    }

    private static let checksumMode = [HTTPField("x-amz-checksum-mode", "ENABLED")]
}
