import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

extension S3Buckets {
    /// CreateBucket.
    static func create(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try await checkName(permit)
        let bucket = try await NewBucket(S3Document(of: request).xml(), permit)
        try await permit.require(bucket.actions)
        let parent = try await TigrisHeaders.parent(of: permit)
        let forkItems = parent == nil ? [] : try bucket.itemsOfFork()
        try await claimName(permit)
        let state = try await permit.readState()
        if let parent {
            let isNew = try await S3Snapshots.translatingErrors {
                try await permit.createFork(of: parent.permit, snapshot: parent.snapshot, metadata: forkItems)
            }
            guard isNew else { throw S3Error(.bucketAlreadyOwnedByYou) }
        } else if state.isLive {
            guard state.head?.dialect.ignoresACLs != true else { throw S3Error(.bucketAlreadyOwnedByYou) }
            try bucket.checkMatches(state.head)
        } else {
            try await permit.create(
                policy: bucket.storagePolicy ?? UpdateTable.anyPolicy, metadata: bucket.metadata, after: state)
        }
        var headers = request.headers()
        headers.append("Location", bytes: [UInt8(ascii: "/")] + permit.name)
        return ProxyResponse(.ok, headers)
    }

    private static func checkName(_ permit: BucketPermit) async throws {
        let name = permit.name
        let details = [S3Error.Detail("BucketName", name)]
        guard S3BucketName.isValid(name) else { throw S3Error(.invalidBucketName, details: details) }
        if SnapshotName.split(name) != nil, try await permit.request.gate.container(name, in: permit.account) == nil {
            do { try await permit.requireOrdinaryName() } catch let error as OperationError where error.kind == .invalid
            {
                throw S3Error(.invalidBucketName, String(decoding: error.text ?? [], as: UTF8.self), details: details)
            }
        }
        // The clients of a bucket that is migrated know it by this name.
        guard !permit.request.isCopyFromOtherStore else { return }
        guard !S3Address.isReserved(name) else { throw S3Error(.invalidBucketName, details: details) }
        // Clients that create their bucket before each upload keep working with one that exists.
        if S3Address.isPage(name), try await permit.request.gate.container(name, in: permit.account) == nil {
            throw S3Error(.invalidBucketName, "The name is reserved for a page of this server.", details: details)
        }
    }

    /// Gets the name for the account, unless another account has that bucket or may be about to create it.
    private static func claimName(_ permit: BucketPermit) async throws {
        let (request, name) = (permit.request, permit.name)
        let entry = try await permit.index.find(name)
        if let entry {
            guard entry.account != permit.account else { return }
            guard try await request.gate.container(name, in: entry.account) == nil,
                entry.isAbandoned(now: request.gateway.now())
            else { throw S3Error(.bucketAlreadyExists, details: [S3Error.Detail("BucketName", name)]) }
        }
        guard try await permit.index.claim(name, by: permit.account, insteadOf: entry) else {
            throw S3Error(.operationAborted)
        }
    }
}

/// The settings that CreateBucket asks for.
private struct NewBucket {
    private let privateACL: AccessControlList
    private let acl: AccessControlList?
    private let ownership: ObjectOwnership?
    private let tags: TagSet?
    private let hasLock: Bool
    /// Whether its creator asks for ACLs where they are usually ignored.
    private let enablesACLs: Bool
    let storagePolicy: UInt8?
    private(set) var metadata: [ObjectHead.Header] = []

    init(_ document: XMLElement?, _ permit: BucketPermit) throws(S3Error) {
        let (head, account) = (permit.request.head, permit.account)
        guard document?.has("CreateBucketConfiguration") ?? true else { throw S3Error(.malformedXML) }
        let region = try Self.region(in: document)
        privateACL = .owned(by: account)
        storagePolicy = try S3StoragePolicies.named(by: permit.request)?.index
        let standard = permit.standardDialect
        let dialect = try S3Dialects.named(by: permit.request) ?? standard
        enablesACLs = standard.ignoresACLs && !dialect.ignoresACLs
        let requested = RequestedACL(permit.request, bucket: permit.facts?.head)
        acl = dialect.ignoresACLs ? nil : try requested.inHeaders(owner: account, bucketOwner: account)
        ownership = try Self.ownership(in: head)
        guard ownership != .bucketOwnerEnforced || acl == nil || acl == privateACL else {
            throw S3Error(.invalidBucketAclWithObjectOwnership)
        }
        tags = try document?.child("Tags").map { list throws(S3Error) in
            try TagSet(list: list, most: TagSet.mostOfBucket)
        }
        hasLock = head.value(of: "x-amz-bucket-object-lock-enabled")?.equalsIgnoringCase("true") ?? false

        metadata += permit.items(for: dialect)
        if let acl { metadata.append(.init(name: S3Item.accessControlList, value: acl.stored)) }
        if let tags { metadata.append(try .init(name: S3Item.tags, configuration: tags.query)) }
        if let region { metadata.append(.init(name: S3Item.region, value: region)) }
        if hasLock {
            metadata += [
                .init(name: S3Item.lock, value: LockConfiguration().stored), S3Versioning.item(isEnabled: true),
            ]
        }
        if let ownership { metadata.append(.init(name: S3Item.ownership, value: Array(ownership.rawValue.utf8))) }
    }

    /// A policy that lets a user create buckets does not let them choose settings that they could not change later.
    var actions: [AccessAction] {
        let isPrivate = (acl == nil || acl == privateACL) && !enablesACLs
        return (isPrivate ? [] : [.createBucketWithACL]) + (hasLock ? [.createBucketWithLock] : [])
    }

    /// A fork has all other settings from its parent.
    func itemsOfFork() throws(S3Error) -> [ObjectHead.Header] {
        guard acl ?? privateACL == privateACL, !hasLock, ownership ?? .bucketOwnerEnforced == .bucketOwnerEnforced
        else {
            throw S3Error(.invalidArgument, "A fork starts without ACLs and object lock. Set them afterwards.")
        }
        guard storagePolicy == nil else {
            throw S3Error(.invalidArgument, "A fork starts with its parent's storage policy. Change it afterwards.")
        }
        return metadata.filter { $0.name == S3Item.tags || $0.name == S3Item.region }
    }

    /// A bucket that its owner creates again stays as it is, so it has to have these settings already.
    func checkMatches(_ existing: TableHead?) throws(S3Error) {
        let present = existing?.dialect.ignoresACLs == true ? nil : existing?.item(S3Item.accessControlList)
        guard present ?? privateACL.stored == (acl ?? privateACL).stored else {
            throw S3Error(.bucketAlreadyExists, "The bucket is there, with other rights.")
        }
        guard storagePolicy == nil || storagePolicy == existing?.bodyPolicy else {
            throw S3Error(.bucketAlreadyOwnedByYou, "The bucket is there, with another storage policy.")
        }
        guard !hasLock || existing?.lock != nil, ownership == nil || ownership == existing?.ownership ?? .objectWriter,
            tags == nil || existing?.item(S3Item.tags) ?? [] == tags?.query
        else { throw S3Error(.bucketAlreadyOwnedByYou, "The bucket is there, without that lock, ownership or tags.") }
    }

    /// `nil` for the default region.
    private static func region(in document: XMLElement?) throws(S3Error) -> [UInt8]? {
        guard let name = document?.child("LocationConstraint")?.trimmedText, !name.isEmpty,
            !name.equals(S3Item.defaultRegion)
        else { return nil }
        guard name.count <= 64, name.allSatisfy({ ASCII.isLetter($0) || ASCII.isDigit($0) || "-_".utf8.contains($0) })
        else { throw S3Error(.invalidLocationConstraint) }
        return Array(name)
    }

    private static func ownership(in head: RequestHead) throws(S3Error) -> ObjectOwnership? {
        guard let value = head.value(of: "x-amz-object-ownership") else { return nil }
        guard let ownership = ObjectOwnership(value) else {
            throw S3Error(
                .invalidArgument, "Invalid x-amz-object-ownership header: \(String(decoding: value, as: UTF8.self))")
        }
        return ownership
    }
}
