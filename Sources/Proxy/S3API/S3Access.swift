import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// Access control lists of the S3 API. Those of a bucket count for the bucket: to list it, and to write into it. Whether an object may be read is said by its own,
/// or by the container's lists of the Swift API, which open all of its objects. The owner of the account may do everything.
extension GatewayRequest {
    /// The grants that a request makes: `x-amz-acl`, or `x-amz-grant-…`; `nil` without any.
    func givenGrants(owner: [UInt8], bucketOwner: [UInt8]) throws(S3Error) -> AccessControlList? {
        guard head.contains(prefix: "x-amz-grant-") || head.contains(prefix: "x-amz-acl") else { return nil }
        return try givenGrants(head, canned: head.value(of: "x-amz-acl"), owner: owner, bucketOwner: bucketOwner)
    }

    /// The same of headers or of the fields of a form.
    func givenGrants(
        _ fields: some HeaderFields, canned: [UInt8]?, owner: [UInt8], bucketOwner: [UInt8]
    ) throws(S3Error) -> AccessControlList? {
        let permissions: [(header: StaticString, permission: AccessControlList.Permission)] = [
            ("x-amz-grant-read", .read), ("x-amz-grant-write", .write), ("x-amz-grant-read-acp", .readACL),
            ("x-amz-grant-write-acp", .writeACL), ("x-amz-grant-full-control", .fullControl),
        ]
        var grants: [AccessControlList.Grant] = []
        for (header, permission) in permissions {
            if let value = fields.value(of: header) {
                grants += try AccessControlList.grants(value, permission, emails: emails)
            }
        }
        try check(grants)
        var list = grants.isEmpty ? nil : AccessControlList(grants)
        if let name = canned {
            guard grants.isEmpty else {
                throw S3Error(.invalidRequest, "Specifying both Canned ACLs and Header Grants is not allowed")
            }
            list = try AccessControlList(canned: name, owner: owner, bucketOwner: bucketOwner)
            // It says the same as "private", and clients send it to be on the safe side.
            guard facts?.head.ownership != .bucketOwnerEnforced || name.equals("bucket-owner-full-control") else {
                throw S3Error(.accessControlListNotSupported)
            }
        }
        if let list { try facts?.head.check(new: list) }
        return list
    }

    private var emails: [[UInt8]: [UInt8]] { loop.settings?.emails ?? [:] }

    /// Nobody is given rights who is not known: it may be a mistake in writing.
    private func check(_ grants: [AccessControlList.Grant]) throws(S3Error) {
        for case .user(let id) in grants.map(\.grantee) {
            // Lists of objects name accounts only.
            let isOfBucket = s3.address.key == nil && !(self is S3FormPost)
            let isUser = isOfBucket && gateway.users.users(now: gateway.now()) { $0.principal(id: id)?.kind == .user }
            guard isUser || gateway.users.knows(storageAccount: id, now: gateway.now()) else {
                throw S3Error(
                    .invalidArgument, "Invalid id",
                    details: [
                        S3Error.Detail("ArgumentName", "CanonicalUser/ID".utf8), S3Error.Detail("ArgumentValue", id),
                    ])
            }
        }
    }

    /// The list that a request sends, in its body or its headers.
    ///
    /// - Parameter owner: of the bucket or the object.
    fileprivate func accessControlList(
        _ document: XMLElement?, owner: [UInt8], bucketOwner: [UInt8]
    ) throws(S3Error) -> AccessControlList {
        if let document {
            let (list, named) = try AccessControlList.parse(document, emails: emails)
            guard named == nil || named == owner else { throw S3Error(.accessDenied, "The owner can't be changed") }
            try check(list.grants)
            try facts?.head.check(new: list)
            return list
        }
        guard let list = try givenGrants(owner: owner, bucketOwner: bucketOwner) else {
            throw S3Error(.missingSecurityHeader)
        }
        return list
    }

    /// The places of an object that the caller may read: what the bucket keeps closed the object's own list may open, unless the policy forbids that.
    func reachReadable(_ place: ObjectName, then: @escaping (Result<ObjectTarget, OperationError>) -> Void) {
        reach(place, .read) { [self] result in
            var version: VersionID?
            if case .version(let id)? = s3.sourceVersion { version = id }
            switch result {
            case .failure(let error) where error.kind == .unauthenticated || error.kind == .forbidden: break
            // The container's lists of the Swift API open no versions.
            case .success where version != nil && !owns(place.account): break
            case .success, .failure: return then(result)
            }
            call.consultPolicies(on: place, .read, for: self) { [self, version] verdict in
                guard verdict == nil else { return then(result) }
                find(account: place.account, container: place.container) { [self] found in
                    guard case .success(let facts?) = found, let target = facts.target(place.object, in: loop.cluster)
                    else { return then(result) }
                    reachByOwnList(version.map(target.version) ?? target, facts) { [self] open in
                        guard let open else { return then(result) }
                        if case .failure = result, facts.auditsObjects { audit(reaching: place, to: .read) }
                        if version != nil { s3.alsoAllowed.insert("GetObjectVersion") }
                        then(.success(version == nil ? open : target))
                    }
                }
            }
        }
    }

    private func reachByOwnList(
        _ target: ObjectTarget, _ facts: ContainerFacts, then: @escaping (ObjectTarget?) -> Void
    ) {
        ObjectRemoval.find(loop, target) { [self] found in
            guard case .found(_, let object) = found else { return then(nil) }
            if let current = object.currentVersion, s3.sourceVersion == nil {
                return reachByOwnList(target.version(current), facts, then: then)
            }
            let hasOwnBytes = object.isPlain || StoredType(object.contentType).whole?.upload != nil
            then(hasOwnBytes && mayRead(object, in: facts.head) ? target : nil)
        }
    }

    /// Whether the bucket's list gives a permission to whoever asks.
    func isGranted(_ permission: AccessControlList.Permission, by stored: [UInt8]?, in bucket: TableHead?) -> Bool {
        guard let stored, let bucket else { return false }
        return bucket.counting(AccessControlList(stored: stored)).allows(permission, to: s3.canonicalIDs)
    }

    /// Whether the bucket's list lets somebody do what the container's lists of the Swift API don't.
    func isGranted(_ question: Authorization.Question, _ facts: ContainerFacts?) -> Bool {
        guard let bucket = facts?.head else { return false }
        let stored = bucket.item(S3Item.accessControlList)
        switch (question.action, question.target) {
        case (.read, .container): return isGranted(.read, by: stored, in: bucket)
        case (.write, .object): return isGranted(.write, by: stored, in: bucket)
        default: return false
        }
    }

    fileprivate func answer(_ stored: [UInt8]?, owner: [UInt8]) {
        var xml = XMLWriter("AccessControlPolicy")
        xml.add(stored.map { AccessControlList(stored: $0) } ?? .owned(by: owner), owner: owner)
        respond(xml.finish())
    }
}

extension S3Call {
    /// By which access control lists know whoever asks; `nil`: nobody has signed. What an account is given its owners have, and not all of its users.
    var canonicalIDs: [[UInt8]]? { identity?.ownedAccounts }
}

extension ObjectHead {
    /// Whose it is to the S3 API: its writer's, or that of the bucket's owner, who may do everything with it in any case.
    var owner: [UInt8] { item(S3Item.owner) ?? account }
}

extension GatewayRequest {
    /// Whose an object is that the request makes in a bucket of this account.
    ///
    /// Source: Amazon S3 User Guide, "Controlling ownership of objects and disabling ACLs for your bucket".
    func newOwner(inBucketOf account: [UInt8]) -> [UInt8] {
        guard let ids = s3.canonicalIDs, let writer = ids.first, !ids.contains(account) else { return account }
        return switch facts?.head.ownership {
        case .bucketOwnerEnforced: account
        case .bucketOwnerPreferred:
            head.value(of: "x-amz-acl")?.equals("bucket-owner-full-control") ?? false ? account : writer
        case .objectWriter, nil: writer
        }
    }

    /// Whether somebody may read an object though the bucket is closed to him.
    func mayRead(_ object: ObjectHead, in bucket: TableHead?) -> Bool {
        s3.canonicalIDs?.contains(object.owner) ?? false
            || isGranted(.read, by: object.item(S3Item.accessControlList), in: bucket)
    }
}

/// GetBucketAcl.
final class S3BucketACL: GatewayRequest {
    override func run() {
        readBucket { [self] bucket in
            let stored = bucket.item(S3Item.accessControlList)
            guard isOwner || isGranted(.readACL, by: stored, in: bucket) else { return fail(S3Error(.accessDenied)) }
            answer(stored, owner: bucket.account)
        }
    }
}

/// PutBucketAcl.
final class S3BucketACLPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        guard let account else { throw S3Error(.noSuchBucket) }
        let list = try accessControlList(document, owner: account, bucketOwner: account)
        readBucket { [self] bucket in
            guard isOwner || isGranted(.writeACL, by: bucket.item(S3Item.accessControlList), in: bucket) else {
                return fail(S3Error(.accessDenied))
            }
            change(S3Item.accessControlList, list.stored) { [self] in respond(.ok, headers()) }
        }
    }
}

/// GetObjectAcl.
final class S3ObjectACL: ObjectRequest {
    override func run() {
        readObject { [self] object in
            let stored = object.item(S3Item.accessControlList)
            let isOwn = isOwner || s3.canonicalIDs?.contains(object.owner) ?? false
            guard isOwn || isGranted(.readACL, by: stored, in: facts?.head) else { return fail(S3Error(.accessDenied)) }
            answer(stored, owner: object.owner)
        }
    }
}

/// PutObjectAcl.
final class S3ObjectACLPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        readObject { [self] object in
            let isOwn = isOwner || s3.canonicalIDs?.contains(object.owner) ?? false
            guard isOwn || isGranted(.writeACL, by: object.item(S3Item.accessControlList), in: facts?.head) else {
                return fail(S3Error(.accessDenied))
            }
            do throws(S3Error) {
                let list = try accessControlList(document, owner: object.owner, bucketOwner: object.account)
                changeObject(S3Item.accessControlList, list.stored) { [self] in
                    tell(.accessControlList) { [self] in respond(.ok, headers()) }
                }
            } catch {
                fail(error)
            }
        }
    }
}
