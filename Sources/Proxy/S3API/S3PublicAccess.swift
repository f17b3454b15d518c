import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

extension TableHead {
    /// Whether somebody may set a list in the bucket.
    ///
    /// - Throws: `AccessControlListNotSupported`, or `AccessDenied` for one that opens something to everybody where that is blocked.
    func check(new list: AccessControlList) throws(S3Error) {
        guard ownership != .bucketOwnerEnforced || list == .owned(by: account) else {
            throw S3Error(.accessControlListNotSupported)
        }
        guard !list.isPublic || publicAccess?.blocksACLs != true else {
            throw S3Error(.accessDenied, "Public access lists are blocked by the BlockPublicAcls setting")
        }
    }
}

/// GetPublicAccessBlock.
final class S3PublicAccessGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            guard var xml = bucket.publicAccess?.document else {
                return fail(S3Error(.noSuchPublicAccessBlockConfiguration))
            }
            respond(xml.finish())
        }
    }
}

/// PutPublicAccessBlock.
final class S3PublicAccessPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        let block = try PublicAccessBlock(document)
        change(S3Item.publicAccess, block.stored) { [self] in respond(.ok, headers()) }
    }
}

/// DeletePublicAccessBlock.
final class S3PublicAccessDelete: GatewayRequest {
    override func run() { change(S3Item.publicAccess, []) { [self] in respond(.noContent, headers()) } }
}

/// GetBucketOwnershipControls.
final class S3OwnershipGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            guard let ownership = bucket.ownership else { return fail(S3Error(.ownershipControlsNotFoundError)) }
            var xml = XMLWriter("OwnershipControls")
            xml.add("Rule") { $0.add("ObjectOwnership", ownership.rawValue.utf8) }
            respond(xml.finish())
        }
    }
}

/// PutBucketOwnershipControls.
final class S3OwnershipPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        guard let document, document.has("OwnershipControls"), document.all("Rule").count == 1,
            let ownership = document.child("Rule")?.value(of: "ObjectOwnership").flatMap({ ObjectOwnership($0) })
        else { throw S3Error(.malformedXML) }
        readBucket { [self] bucket in
            let list = bucket.item(S3Item.accessControlList).map { AccessControlList(stored: $0) }
            guard ownership != .bucketOwnerEnforced || list == nil || list == .owned(by: bucket.account) else {
                return fail(S3Error(.invalidBucketAclWithObjectOwnership))
            }
            change(S3Item.ownership, Array(ownership.rawValue.utf8)) { [self] in respond(.ok, headers()) }
        }
    }
}

/// DeleteBucketOwnershipControls.
final class S3OwnershipDelete: GatewayRequest {
    override func run() { change(S3Item.ownership, []) { [self] in respond(.noContent, headers()) } }
}

/// DeleteBucketPolicy.
final class S3PolicyDelete: GatewayRequest {
    override func run() { change(S3Item.policy, []) { [self] in respond(.noContent, headers()) } }
}
