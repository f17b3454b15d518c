import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// A bucket's public access block.
enum S3PublicAccess {
    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard var xml = try await permit.readHead().publicAccess?.document else {
            throw S3Error(.noSuchPublicAccessBlockConfiguration)
        }
        return request.response(xml: xml.finish())
    }

    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let block = try await PublicAccessBlock(S3Document(of: request).xml())
        try await permit.setItem(S3Item.publicAccess, block.stored)
        return request.response(.ok)
    }

    static func delete(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try await permit.deleteItem(S3Item.publicAccess)
    }
}

/// A bucket's ownership controls.
enum S3Ownership {
    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let ownership = try await permit.readHead().ownership else {
            throw S3Error(.ownershipControlsNotFoundError)
        }
        var xml = XMLWriter("OwnershipControls")
        xml.add("Rule") { $0.add("ObjectOwnership", ownership.rawValue.utf8) }
        return request.response(xml: xml.finish())
    }

    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let document = try await S3Document(of: request).xml(), document.has("OwnershipControls"),
            document.all("Rule").count == 1,
            let ownership = document.child("Rule")?.value(of: "ObjectOwnership").flatMap({ ObjectOwnership($0) })
        else { throw S3Error(.malformedXML) }
        let acl = try await permit.readHead().item(S3Item.accessControlList).map { AccessControlList(stored: $0) }
        guard ownership != .bucketOwnerEnforced || acl == nil || acl == .owned(by: permit.account) else {
            throw S3Error(.invalidBucketAclWithObjectOwnership)
        }
        try await permit.setItem(S3Item.ownership, Array(ownership.rawValue.utf8))
        return request.response(.ok)
    }

    static func delete(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try await permit.deleteItem(S3Item.ownership)
    }
}

/// Whether a bucket is Requester Pays; see `Gate.requirePayer`.
enum S3RequestPayment {
    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let bucket = try await permit.readHead()
        var xml = XMLWriter("RequestPaymentConfiguration")
        xml.add("Payer", bucket.item(S3Item.payer) ?? Array("BucketOwner".utf8))
        return request.response(xml: xml.finish())
    }

    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let document = try await S3Document(of: request).xml(), document.has("RequestPaymentConfiguration"),
            let payer = document.child("Payer")?.trimmedText, payer.equals("Requester") || payer.equals("BucketOwner")
        else { throw S3Error(.malformedXML) }
        try await permit.setItem(S3Item.payer, payer.equals("Requester") ? payer : [])
        return request.response(.ok)
    }
}
