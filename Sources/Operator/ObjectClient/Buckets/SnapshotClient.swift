import HTTPClient
package import JSON
import LocalNode
import S3Protocol

/// The requests about a bucket's snapshots, forks and schedules. See Documentation/reference/snapshots-api.md.
package struct SnapshotClient {
    /// A snapshot in a response.
    package struct Snapshot: Decodable {
        package let name, bucket, time, origin: String
        package let schedule, lockedUntil: String?
        package let objects, bytes, uniqueBytes: Int64?
        package let notIncluded: [String]?
    }

    /// The response to `GET ?snapshots`.
    package struct Overview: Decodable {
        package struct Fork: Decodable {
            package let bucket: String
            package let snapshot: String?
        }

        package struct Base: Decodable {
            package let bucket, time: String?
        }

        package let snapshots: [Snapshot]
        package let forks: [Fork]
        package let base: Base?
        package let space: Int64
        package let notIncluded: [String]?
    }

    /// One difference between two states of a bucket.
    package struct Change: Codable {
        package let key, change: String
        package let versionId: String?
        package let size: Int64
    }

    /// Of a taken name or a limit. Its code, `OperationAborted`, otherwise asks for another attempt.
    private static let refusal = 409

    private let bucket: Bucket
    /// The `Overview` when this was made.
    package let document: JSONValue

    /// Fails at a store without snapshots, which could take the other requests for CreateBucket and DeleteBucket.
    package init(_ location: S3Location, _ client: S3Client) throws {
        bucket = Bucket(location, client)
        let request = bucket.request("GET", "snapshots")
        guard let response = try S3Failure.ignoring(501, in: { try client.send(request) }),
            let document = try? JSONValue(parsing: response.body), document["snapshots"] != nil
        else { throw CommandError("this store has no snapshots of buckets. They need Ringfort 1.1 or later") }
        self.document = Self.renamed(document)
    }

    package var name: String { bucket.name }

    package func overview() throws -> Overview { try document.read() }

    package func snapshot(named name: String) throws -> Snapshot {
        guard let snapshot = try overview().snapshots.first(where: { $0.name == name }) else {
            let list = "ringfort bucket snapshot list \(Quoting.shell(bucket.name))"
            throw CommandError("the bucket \(bucket.name) has no snapshot \(name). See: \(list)")
        }
        return snapshot
    }

    /// Whether neither the bucket nor the snapshot has this key, or one with this prefix. False if that is not known.
    package func lacks(_ key: String, isPrefix: Bool, alsoIn snapshot: Snapshot) -> Bool {
        [name, snapshot.bucket].allSatisfy { name in
            let query = ["prefix": key, "max-keys": "1"]
            let request = S3Request("GET", S3Location(bucket: name), query: query)
            guard let page = try? bucket.client.document("ListBucketResult", request) else { return false }
            guard let first = page.child("Contents") else { return page.string("IsTruncated") != "true" }
            return !isPrefix && first.child("Key")?.text.elementsEqual(key.utf8) == false
        }
    }

    /// Leaves out the parameters that are `nil`. An empty response is null.
    @discardableResult
    package func send(_ method: String, _ subresource: String, _ parameters: [String: String?] = [:]) throws
        -> JSONValue
    {
        var request = bucket.request(method, subresource)
        request.query.merge(parameters.compactMapValues { $0 }) { $1 }
        let body = try bucket.client.retrying(exceptAfter: Self.refusal) { try bucket.client.sendOnce(request) }.body
        guard !body.isEmpty else { return .null }
        guard let document = try? JSONValue(parsing: body) else { throw S3Failure.malformed("expected JSON") }
        return Self.renamed(document)
    }

    /// With names in snake case, as all commands print them.
    private static func renamed(_ value: JSONValue) -> JSONValue {
        if let elements = value.array { return .array(elements.map(renamed)) }
        guard let members = value.members else { return value }
        return .object(members.map { JSONMember(MemberName.snakeCase($0.name), renamed($0.value)) })
    }

    /// Repeats a request until its response names no next page.
    package func forEachPage(
        _ method: String, _ subresource: String, _ parameters: [String: String?], _ body: (JSONValue) throws -> Void
    ) throws {
        var parameters = parameters
        while true {
            let page = try send(method, subresource, parameters)
            try body(page)
            guard let next = page["next"]?.string else { return }
            parameters["continuation-token"] = next
        }
    }

    /// - Parameter snapshot: `nil` for the present moment.
    package func fork(as name: S3Location, snapshot: String?) throws {
        var headers = [HTTPField("x-tigris-fork-source-bucket", bucket.name)]
        if let snapshot {
            headers.append(HTTPField("x-tigris-fork-source-bucket-snapshot", try self.snapshot(named: snapshot).name))
        }
        try Bucket(name, bucket.client).create(
            in: bucket.client.endpoint.region, headers: headers, exceptAfter: Self.refusal)
    }

    /// For the snapshot that undoes one restore. A request that is sent again finds it by this name.
    package static func newUndoName() -> String {
        let digits = ObjectTime.now.description.filter(\.isNumber)
        let suffix = String(UInt32.random(in: 0x1000_0000...UInt32.max), radix: 16)
        return "before-restore-\(digits.prefix(8))-\(digits.suffix(6))-\(suffix)"
    }

    package static func isDenial(_ error: any Error) -> Bool { (error as? S3Failure)?.status == 403 }
}
