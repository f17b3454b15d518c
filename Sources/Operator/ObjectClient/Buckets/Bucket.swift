import HTTPClient
import JSON
import LocalNode
import S3Protocol

/// The requests that create, delete and configure a bucket.
package struct Bucket {
    /// Versioning that has been on can only be suspended.
    package enum Versioning: String {
        case off, on, suspended
    }

    let location: S3Location
    let client: S3Client

    /// Marks our statement in a bucket policy, so that the others are left alone.
    private static let publicStatementID = "RingfortPublicRead"

    package init(_ location: S3Location, _ client: S3Client) {
        self.location = location.root
        self.client = client
    }

    package var name: String { location.bucket }

    /// Fails if the bucket exists. In `us-east-1` the request itself would succeed, and reset the bucket's ACL.
    ///
    /// - Parameter withLock: some endpoints turn on object lock only for a new bucket.
    package func create(withLock: Bool = false) throws {
        guard try S3Failure.ignoring(400, 403, 404, in: { try client.send(S3Request("HEAD", location)) }) == nil else {
            throw CommandError("the bucket \(name) already exists")
        }
        var request = S3Request("PUT", location)
        if withLock { request.headers = [HTTPField("x-amz-bucket-object-lock-enabled", "true")] }
        if client.endpoint.region != S3Endpoint.defaultRegion {
            request = request.with(document: "CreateBucketConfiguration") {
                $0.add("LocationConstraint", Array(client.endpoint.region.utf8))
            }
        }
        try client.send(request)
    }

    /// Fails unless the bucket is empty.
    package func delete() throws {
        do { try client.send(S3Request("DELETE", location)) } catch let failure as S3Failure
            where failure.code == "BucketNotEmpty"
        {
            let command = "ringfort rm -r --versions \(Quoting.shell(location.description))"
            throw CommandError("the bucket \(name) is not empty. To destroy all that it holds, run: \(command)")
        }
    }

    /// False also if its versions cannot be listed.
    package var isKnownToBeEmpty: Bool {
        (try? HistoryCursor(location, at: client, listsVersions: true)).map { $0.key == nil } ?? false
    }

    /// An endpoint without versioning counts as `off`.
    package func versioning() throws -> Versioning {
        let document = try S3Failure.ignoring(501) {
            try client.document("VersioningConfiguration", request("GET", "versioning"))
        }
        guard let status = document?.string("Status") else { return .off }
        return status == "Enabled" ? .on : .suspended
    }

    /// Turning it off keeps the existing versions.
    package func setVersioning(_ isOn: Bool) throws {
        guard try isOn || versioning() == .on else { return }
        let status = Array((isOn ? "Enabled" : "Suspended").utf8)
        try client.send(
            request("PUT", "versioning").with(document: "VersioningConfiguration") { $0.add("Status", status) })
    }

    /// Whether the bucket's policy or an ACL of it allows anything to everyone; `nil` if the policy cannot be read.
    package func isPublic() throws -> Bool? {
        try S3Failure.ignoring(403, 501) {
            try policy().statements.contains(where: Self.isPublic) || publicACL() != nil
        }
    }

    /// Names an ACL that grants something to everyone, among those that these credentials can read.
    private func publicACL() throws -> String? {
        let acl = try S3Failure.ignoring(400, 403, 405, 501) { try client.send(request("GET", "acl")) }
        if acl?.body.text.contains("/groups/global/AllUsers<") == true { return "its S3 ACL" }
        return try BucketQuota(of: self)?.usage()?.isPublic == true
            ? "its Swift ACL, which the dashboard can change" : nil
    }

    /// Lets everyone download objects, but not list them, or takes that back.
    package func setPublic(_ isPublic: Bool) throws {
        var (members, statements) = try policy()
        statements.removeAll { $0["Sid"]?.string == Self.publicStatementID }
        if isPublic {
            statements.append(
                .fields([
                    "Sid": .string(Self.publicStatementID), "Effect": .string("Allow"), "Principal": .string("*"),
                    "Action": .string("s3:GetObject"), "Resource": .string("arn:aws:s3:::\(name)/*"),
                ]))
        }
        members.append(JSONMember("Statement", .array(statements)))
        let body = JSONValue.object(members).encoded
        try client.send(statements.isEmpty ? request("DELETE", "policy") : request("PUT", "policy").with(body: body))
        guard !isPublic else { return }
        let other = statements.contains(where: Self.isPublic) ? "a policy statement that this command did not add" : nil
        if let cause = try other ?? publicACL() {
            throw CommandError("the bucket \(name) is still public, by \(cause)")
        }
    }

    private static func isPublic(_ statement: JSONValue) -> Bool {
        let principal = statement["Principal"]?["AWS"] ?? statement["Principal"]
        let isEveryone = principal?.string == "*" || principal?.array?.contains(.string("*")) == true
        return statement["Effect"]?.string == "Allow" && (isEveryone || statement["NotPrincipal"] != nil)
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
