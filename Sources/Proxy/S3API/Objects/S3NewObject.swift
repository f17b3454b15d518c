import Access
import HTTPServer
import Proxy
import S3Protocol
import StorageWire

/// What a request says of a new object besides its bytes: in headers, or in the fields of a form.
enum S3NewObject {
    static let lackingLock = S3Error(.invalidRequest, "Bucket is missing Object Lock Configuration")

    /// The rights that it needs for that, besides the one to write.
    static func actions(of request: ProxyRequest, in bucket: ContainerFacts) -> [AccessAction] {
        let call = request.s3
        // Without policies, only a lock needs more.
        guard
            bucket.policy != nil || request.requester.policies != nil || call.headerGroups.hasLock || call.fields != nil
        else { return [] }
        func has(_ prefix: StaticString) -> Bool {
            call.fields?.contains { $0.name.hasPrefixIgnoringCase(prefix) } ?? request.head.contains(prefix: prefix)
        }
        var actions: [AccessAction] = []
        // These two grant nothing, and rclone sends the first one unasked.
        let canned = call.header("x-amz-acl", request).map {
            !$0.equals("private") && !$0.equals("bucket-owner-full-control")
        }
        if canned ?? false || has("x-amz-grant-"), !bucket.dialect.ignoresACLs { actions.append(.createWithACL) }
        if call.requestedTags(request) != nil { actions.append(.createWithTags) }
        if has("x-amz-object-lock-legal-hold") { actions.append(.putLegalHold) }
        if has("x-amz-object-lock-mode") || has("x-amz-object-lock-retain") { actions.append(.putRetention) }
        return actions
    }

    /// The metadata in the request's headers, with the object's owner, ACL and locks.
    static func metadata(_ request: ProxyRequest, _ permit: ObjectPermit) throws(S3Error) -> ObjectMetadata {
        let head = permit.bucket.dialect.isMinIO ? addingHeadersOfURL(request) : request.head
        var metadata = try ObjectMetadata(s3: head, in: permit.bucket, request.cluster)
        for item in try accessItems(request, permit) { metadata.items.set(item) }
        return metadata
    }

    /// At MinIO, a presigned URL can have the standard headers too. Only version 4 signs them.
    private static func addingHeadersOfURL(_ request: ProxyRequest) -> RequestHead {
        guard let signature = request.requester.signature, signature.isPresigned, signature.isVersion4 else {
            return request.head
        }
        let missing = (["Content-Type"] + ObjectMetadata.plain).filter { request.head.first($0) == nil }
        let fields = missing.compactMap { header in
            request.s3.parameters.all(from: header).first { $0.name.equalsIgnoringCase(header) }
        }
        return request.head.with(fields: fields.filter { $0.value.allSatisfy { $0 >= 32 && $0 != 127 } })
    }

    /// The owner, the ACL and the locks, by the request's headers.
    static func accessItems(_ request: ProxyRequest, _ permit: ObjectPermit) throws(S3Error) -> [MetadataItem] {
        let (account, owner) = (permit.bucket.head.account, owner(request, in: permit.bucket.head))
        var items = owner == account ? [] : [MetadataItem(name: S3Item.owner, value: owner)]
        if let list = try RequestedACL(request, bucket: permit.bucket.head).inHeaders(
            owner: owner, bucketOwner: account)
        {
            items.append(MetadataItem(name: S3Item.accessControlList, value: list.stored))
        }
        return request.s3.headerGroups.hasLock ? items + (try locks(request.head, permit)) : items
    }

    /// Source: Amazon S3 User Guide, "Controlling ownership of objects and disabling ACLs for your bucket".
    private static func owner(_ request: ProxyRequest, in bucket: TableHead) -> [UInt8] {
        guard let ids = request.requester.canonicalIDs, let writer = ids.first, !ids.contains(bucket.account),
            !bucket.dialect.ignoresACLs
        else { return bucket.account }
        return switch bucket.ownership {
        case .bucketOwnerEnforced: bucket.account
        case .bucketOwnerPreferred:
            request.head.value(of: "x-amz-acl")?.equals("bucket-owner-full-control") ?? false ? bucket.account : writer
        case .objectWriter, nil: writer
        }
    }

    /// The retention and the legal hold. The gate has checked the rights for them, from `actions`.
    static func locks(_ fields: some HeaderFields, _ permit: ObjectPermit) throws(S3Error) -> [MetadataItem] {
        let retention = try Retention(
            mode: fields.value(of: "x-amz-object-lock-mode"),
            until: fields.value(of: "x-amz-object-lock-retain-until-date"),
            now: Int64(clamping: permit.request.gateway.now()))
        let hold = fields.value(of: "x-amz-object-lock-legal-hold")
        guard retention != nil || hold != nil else { return [] }
        guard permit.bucket.lock != nil else { throw lackingLock }
        guard hold.map({ $0.equals("ON") || $0.equals("OFF") }) ?? true else {
            throw S3Error(.invalidArgument, "Legal Hold must be either of 'ON' or 'OFF'")
        }
        return [
            retention.map { MetadataItem(name: S3Item.retention, value: $0.stored) },
            hold.map { MetadataItem(name: S3Item.legalHold, value: $0) },
        ].compactMap { $0 }
    }
}

extension Retention {
    /// As headers.
    var fields: [MetadataItem] {
        [
            MetadataItem(name: Array("x-amz-object-lock-mode".utf8), value: Array(mode.rawValue.utf8)),
            MetadataItem(
                name: Array("x-amz-object-lock-retain-until-date".utf8), value: SwiftTimestamp.s3(seconds: until)),
        ]
    }
}
