import HTTPClient
import JSON
import LocalNode
import S3Protocol

/// The requests that create, delete and configure a bucket.
package struct Bucket {
    /// Versioning that has been on can only be suspended.
    package enum Versioning: String {
        case off, on, suspended

        init(_ configuration: XMLElement?) {
            self = configuration?.string("Status").map { $0 == "Enabled" ? .on : .suspended } ?? .off
        }
    }

    let location: S3Location
    let client: S3Client

    package init(_ location: S3Location, _ client: S3Client) {
        self.location = location.root
        self.client = client
    }

    package var name: String { location.bucket }

    /// Fails if the bucket exists. In `us-east-1` the request itself would succeed, and reset the bucket's ACL.
    ///
    /// - Parameter withLock: some endpoints turn on object lock only for a new bucket.
    /// - Parameter dialect: `nil` for the store's usual one.
    /// - Parameter storagePolicy: `nil` for the store's default. Another kind of store ignores it.
    package func create(withLock: Bool = false, dialect: Dialect? = nil, storagePolicy: String? = nil) throws {
        let lock = withLock ? [HTTPField("x-amz-bucket-object-lock-enabled", "true")] : []
        let own = [dialect?.header, storagePolicy.map(Self.header(storagePolicy:))].compactMap(\.self)
        try create(in: client.endpoint.region, headers: lock + own)
    }

    func create(in region: String, headers: [HTTPField], exceptAfter finalStatus: Int? = nil) throws {
        guard try S3Failure.ignoring(400, 403, 404, in: { try client.send(S3Request("HEAD", location)) }) == nil else {
            throw CommandError("the bucket \(name) already exists")
        }
        var request = S3Request("PUT", location, headers: headers)
        if region != S3Endpoint.defaultRegion {
            request = request.with(document: "CreateBucketConfiguration") {
                $0.add("LocationConstraint", Array(region.utf8))
            }
        }
        _ = try client.retrying(exceptAfter: finalStatus) { try client.sendOnce(request) }
    }

    package func exists() throws -> Bool {
        try S3Failure.ignoring(400, 404) { try client.send(S3Request("HEAD", location)) } != nil
    }

    /// Fails unless the bucket is empty.
    package func delete() throws {
        do { try client.send(S3Request("DELETE", location)) } catch let failure as S3Failure
            where failure.code == "BucketNotEmpty"
        {
            if let snapshots = try? SnapshotClient(location, client).overview().snapshots, !snapshots.isEmpty {
                let command = "ringfort bucket snapshot list \(Quoting.shell(name))"
                throw CommandError("the bucket \(name) has snapshots. Delete them first. See: \(command)")
            }
            let command = "ringfort rm -r --versions \(Quoting.shell(location.description))"
            throw CommandError("the bucket \(name) is not empty. To destroy all that it holds, run: \(command)")
        }
    }

    /// The bucket that this fork still reads from. `nil` also if that cannot be found out.
    package var parent: String? { try? SnapshotClient(location, client).overview().base?.bucket }

    /// False also if its versions cannot be listed.
    package var isKnownToBeEmpty: Bool {
        (try? HistoryCursor(location, at: client, listsVersions: true)).map { $0.key == nil } ?? false
    }

    /// An endpoint without versioning counts as `off`.
    package func versioning() throws -> Versioning {
        let document = try S3Failure.ignoring(501) {
            try client.document("VersioningConfiguration", request("GET", "versioning"))
        }
        return Versioning(document)
    }

    /// Turning it off keeps the existing versions.
    package func setVersioning(_ isOn: Bool) throws {
        guard try isOn || versioning() == .on else { return }
        let status = Array((isOn ? "Enabled" : "Suspended").utf8)
        try client.send(
            request("PUT", "versioning").with(document: "VersioningConfiguration") { $0.add("Status", status) })
    }

    /// The policy's statements, and its other members.
    func policy() throws -> (members: [JSONMember], statements: [JSONValue]) {
        guard let response = try S3Failure.ignoring(404, in: { try client.send(request("GET", "policy")) }) else {
            return ([JSONMember("Version", .string("2012-10-17"))], [])
        }
        guard let document = try? JSONValue(parsing: response.body), case .object(let members) = document,
            let statements = document["Statement"]
        else { throw S3Failure.malformed("expected a bucket policy") }
        return (members.filter { $0.name != "Statement" }, statements.array ?? [statements])
    }

    func request(_ method: String, _ subresource: String) -> S3Request {
        S3Request(method, location, query: [subresource: ""])
    }
}
