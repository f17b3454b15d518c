import Access
import HTTPServer
import Proxy
import S3Protocol
import StorageWire

/// Reads the ACL that a request sets for a bucket or an object, and checks that the bucket accepts it.
struct RequestedACL {
    private let request: ProxyRequest
    private let bucket: TableHead?

    private static let headers: [(name: StaticString, permission: AccessControlList.Permission)] = [
        ("x-amz-grant-read", .read), ("x-amz-grant-write", .write), ("x-amz-grant-read-acp", .readACL),
        ("x-amz-grant-write-acp", .writeACL), ("x-amz-grant-full-control", .fullControl),
    ]

    /// - Parameter bucket: `nil` for a new one.
    init(_ request: ProxyRequest, bucket: TableHead?) {
        self.request = request
        self.bucket = bucket
    }

    /// From `x-amz-acl` or `x-amz-grant-…`; `nil` without any.
    func inHeaders(owner: [UInt8], bucketOwner: [UInt8]) throws(S3Error) -> AccessControlList? {
        let head = request.head
        guard head.contains(prefix: "x-amz-grant-") || head.contains(prefix: "x-amz-acl") else { return nil }
        return try inFields(head, canned: head.value(of: "x-amz-acl"), owner: owner, bucketOwner: bucketOwner)
    }

    /// The same from the fields of a form.
    func inFields(_ fields: some HeaderFields, canned: [UInt8]?, owner: [UInt8], bucketOwner: [UInt8]) throws(S3Error)
        -> AccessControlList?
    {
        guard bucket?.dialect.ignoresACLs != true else { return nil }
        return try parse(fields, canned: canned, owner: owner, bucketOwner: bucketOwner)
    }

    private func parse(_ fields: some HeaderFields, canned: [UInt8]?, owner: [UInt8], bucketOwner: [UInt8])
        throws(S3Error) -> AccessControlList?
    {
        var grants: [AccessControlList.Grant] = []
        for (name, permission) in Self.headers {
            if let value = fields.value(of: name) {
                grants += try AccessControlList.grants(value, permission, emails: emails)
            }
        }
        try checkGrantees(grants)
        var list = grants.isEmpty ? nil : AccessControlList(grants)
        if let canned {
            guard grants.isEmpty else {
                throw S3Error(.invalidRequest, "Specifying both Canned ACLs and Header Grants is not allowed")
            }
            list = try AccessControlList(canned: canned, owner: owner, bucketOwner: bucketOwner)
            // That one means the same as "private", and clients send it to be safe.
            // A fork has that ownership unasked, so clients that always send "private" work there too.
            let isHarmless =
                canned.equals("bucket-owner-full-control") || canned.equals("private") && bucket?.isFork == true
            guard bucket?.ownership != .bucketOwnerEnforced || isHarmless else {
                throw S3Error(.accessControlListNotSupported)
            }
        }
        if let list { try checkAgainstBucket(list) }
        return list
    }

    /// From the document, or without one from the headers.
    ///
    /// - Parameter owner: of the bucket or the object.
    func inDocument(_ document: XMLElement?, owner: [UInt8], bucketOwner: [UInt8]) throws(S3Error) -> AccessControlList
    {
        guard let document else {
            let canned = request.head.value(of: "x-amz-acl")
            guard let list = try parse(request.head, canned: canned, owner: owner, bucketOwner: bucketOwner) else {
                throw S3Error(.missingSecurityHeader)
            }
            return list
        }
        let (list, named) = try AccessControlList.parse(document, emails: emails)
        guard named == nil || named == owner else { throw S3Error(.accessDenied, "The owner can't be changed") }
        try checkGrantees(list.grants)
        try checkAgainstBucket(list)
        return list
    }

    private var emails: [[UInt8]: [UInt8]] { request.settings?.emails ?? [:] }

    /// An unknown grantee may be a typing error.
    private func checkGrantees(_ grants: [AccessControlList.Grant]) throws(S3Error) {
        let (users, now) = (request.gateway.users, request.gateway.now())
        // The ACLs of objects name only accounts.
        let isOfBucket = request.s3.address.key == nil && !request.s3.isForm
        for case .user(let id) in grants.map(\.grantee) {
            let isUser = isOfBucket && users.users(now: now) { $0.principal(id: id)?.kind == .user }
            guard isUser || users.knows(storageAccount: id, now: now) else {
                throw S3Error(
                    .invalidArgument, "Invalid id",
                    details: [
                        S3Error.Detail("ArgumentName", "CanonicalUser/ID".utf8), S3Error.Detail("ArgumentValue", id),
                    ])
            }
        }
    }

    private func checkAgainstBucket(_ list: AccessControlList) throws(S3Error) {
        guard let bucket else { return }
        // Like MinIO, this does not pretend to have done what a request is only about.
        guard !bucket.dialect.ignoresACLs || list.grants.allSatisfy({ $0.grantee == .user(bucket.account) }) else {
            throw S3Error(.notImplemented, "This bucket has MinIO's dialect, so only its policy can grant access.")
        }
        guard bucket.ownership != .bucketOwnerEnforced || list == .owned(by: bucket.account) else {
            throw S3Error(.accessControlListNotSupported)
        }
        guard !list.isPublic || bucket.publicAccess?.blocksACLs != true else {
            throw S3Error(.accessDenied, "Public access lists are blocked by the BlockPublicAcls setting")
        }
    }
}
