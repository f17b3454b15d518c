import HTTPClient
import JSON
import LocalNode
import NIOCore
import S3Protocol

/// Whether strangers may use a bucket.
extension Bucket {
    /// Marks the statement of `--public on` in a bucket policy.
    private static let publicStatementID = "RingfortPublicRead"
    private static let ignoresACLs: StaticString = "IgnorePublicAcls"

    /// Whether the bucket's policy or an ACL of it allows anything to everyone; `nil` if the policy cannot be read.
    package func isPublic() throws -> Bool? {
        try S3Failure.ignoring(403, 501) {
            if try policy().statements.contains(where: Self.isPublic) { return true }
            let block = try S3Failure.ignoring(403, in: publicAccessBlock) ?? nil
            return try block?.string(Self.ignoresACLs) != "true" && hasPublicACL()
        }
    }

    /// Among the ACLs that these credentials can read.
    private func hasPublicACL() throws -> Bool {
        let acl = try S3Failure.ignoring(400, 403, 405, 501) { try client.send(request("GET", "acl")) }
        return try acl?.body.text.contains("/groups/global/AllUsers<") == true
            || BucketQuota(of: self)?.usage()?.isPublic == true
    }

    /// Lets everyone download objects, but not list them.
    package func makePublic() throws {
        let (members, statements) = try policy()
        let grant = JSONValue(fields: [
            "Sid": Self.publicStatementID, "Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
            "Resource": "arn:aws:s3:::\(name)/*",
        ])
        try setPolicy(members, statements.filter { $0["Sid"]?.string != Self.publicStatementID } + [grant])
    }

    /// Removes the policy's grants to everyone, and has the public ACLs of the bucket and of its objects ignored.
    ///
    /// - Parameter note: is given each statement that others had written, before it is removed.
    package func makePrivate(note: (String) -> Void) throws {
        let (members, statements) = try policy()
        let grants = statements.filter(Self.isPublic)
        for grant in grants where grant["Sid"]?.string != Self.publicStatementID {
            note("Removing from the policy: \(grant.text)")
        }
        if !grants.isEmpty { try setPolicy(members, statements.filter { !Self.isPublic($0) }) }
        var block = try publicAccessBlock() ?? XMLElement("PublicAccessBlockConfiguration", [])
        guard block.string(Self.ignoresACLs) != "true" else { return }
        block.children =
            block.children.filter { !$0.has(Self.ignoresACLs) } + [XMLElement("IgnorePublicAcls", text: "true")]
        do {
            try client.send(request("PUT", "publicAccessBlock").with(body: Array(block.written().readableBytesView)))
        } catch let failure as S3Failure {
            // MinIO has no such block, and no ACLs either.
            guard try !ImportSource(client).isMinIO else { return }
            throw CommandError("the policy of \(name) grants nothing to everyone, but ACLs still may: \(failure)")
        }
    }

    private func publicAccessBlock() throws -> XMLElement? {
        try client.configuration("publicAccessBlock", "PublicAccessBlockConfiguration", of: location)
    }

    func setPolicy(_ members: [JSONMember], _ statements: [JSONValue]) throws {
        let body = JSONValue.object(members + [JSONMember("Statement", .array(statements))]).encoded
        try client.send(statements.isEmpty ? request("DELETE", "policy") : request("PUT", "policy").with(body: body))
    }

    static func isPublic(_ statement: JSONValue) -> Bool {
        let principal = statement["Principal"]?["AWS"] ?? statement["Principal"]
        let isEveryone = principal?.string == "*" || principal?.array?.contains(.string("*")) == true
        return statement["Effect"]?.string == "Allow" && (isEveryone || statement["NotPrincipal"] != nil)
    }
}
