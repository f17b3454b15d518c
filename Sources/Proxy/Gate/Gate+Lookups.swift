import Access
import HTTPServer
import NIOCore
package import S3Protocol
import StorageWire

/// What has to be read before a request can be admitted. None of it returns a user's objects.
extension Gate {
    var lookup: ContainerLookup { ContainerLookup(request) }

    /// The settings of a container; `nil` if it does not exist.
    package func container(_ name: [UInt8], in account: [UInt8]) async throws -> ContainerFacts? {
        try await lookup.container(name, in: account)
    }

    /// Looks up the container of the path ahead of the admission, so that every response has its CORS headers.
    package func findContainerOfPath() async throws -> ContainerFacts? {
        guard let account = request.endpoint.account, let name = request.endpoint.container else { return nil }
        request.bucket = try await lookup.containerOrSnapshot(name, in: account)
        return request.bucket
    }

    /// The bucket of a name in the S3 API: the requester's own container, or else that of whoever has the name.
    package func bucket(named name: [UInt8]) async throws -> ContainerFacts? {
        if let home = requester.home, let own = try await lookup.container(name, in: home) { return own }
        guard S3BucketName.isValid(name), let entry = try await BucketIndex(request).find(name) else { return nil }
        return try await lookup.container(name, in: entry.account)
    }

    /// The same without waiting, if it is the requester's own and is cached.
    package func cachedBucket(named name: [UInt8]) -> ContainerFacts? {
        requester.home.flatMap { lookup.cachedContainer(name, in: $0) }
    }

    /// Enters a bucket of the S3 API, or an object in it.
    ///
    /// - Parameter isForm: whether the signature is still to come; call `requirePayer` after it.
    package func enter(_ bucket: ContainerFacts, key: [UInt8]?, isForm: Bool = false) throws {
        let (account, name) = (bucket.head.account, bucket.head.container)
        if let expected = request.head.first("x-amz-expected-bucket-owner"), !expected.elementsEqual(account) {
            throw S3Error(.accessDenied)
        }
        if !isForm { try requirePayer(of: bucket) }
        request.bucket = bucket
        try enter(
            key.map { .object(account: account, container: name, object: $0) }
                ?? .container(account: account, container: name))
    }

    /// Nobody is charged here. Others than the owner have to agree to pay, as at Amazon, so that tools work alike.
    ///
    /// Source: Amazon S3 User Guide, "Using Requester Pays buckets".
    package func requirePayer(of bucket: ContainerFacts) throws(S3Error) {
        guard bucket.isRequesterPays, !requester.owns(bucket.head.account) else { return }
        guard requester.user != nil, request.head.value(of: "x-amz-request-payer")?.equals("requester") ?? false else {
            throw S3Error(.accessDenied, "The bucket is Requester Pays: send x-amz-request-payer")
        }
    }

    /// The keys for temporary URLs and forms: the account's, which open all of it, and the container's.
    package func signingKeys(ofContainer name: [UInt8], in account: [UInt8]) async throws -> [SigningKey] {
        guard !request.gateway.users.isSuspended(storageAccount: account, now: request.gateway.now()) else { return [] }
        let ofAccount = try await request.loop.replicas.read(TableTarget(cluster: request.cluster, account: account))
            .head
        let ofContainer = try await lookup.containerOrSnapshot(name, in: account)?.head
        let name = ofContainer?.container ?? name
        return LinkKeySlot.ofAccount.compactMap {
            $0.key(of: ofAccount, opening: Pass(account: account, container: nil), request.gateway.users)
        }
            + LinkKeySlot.ofContainer.compactMap {
                $0.key(of: ofContainer, opening: Pass(account: account, container: name), request.gateway.users)
            }
    }

    /// The key with which another store syncs into a container.
    package func syncKey(of container: ContainerFacts) -> SigningKey? {
        let pass = Pass(account: container.head.account, container: container.head.container)
        return LinkKeySlot.sync.key(of: container.head, opening: pass, request.gateway.users)
    }

    // MARK: For decisions

    func lookUp(_ fact: AccessFacts.Missing, for access: AccessRequest, _ facts: inout AccessFacts) async throws {
        let loop = request.loop
        let bucket = facts.bucket ?? nil
        switch fact {
        case .bucket:
            facts.bucket = .some(try await lookup.containerOrSnapshot(access.bucket ?? [], in: access.account))
        case .archive(let name): facts.archive = .some(try await lookup.container(name, in: access.account))
        case .accountACL:
            let head = try await loop.replicas.read(TableTarget(cluster: loop.cluster, account: access.account)).head
            facts.accountACL = .some(head?.value(of: "X-Account-Access-Control").map { AccountACL(stored: $0) })
        case .acceptsNames(let account):
            try await request.learn(.namesInAccount(account))
            facts.acceptsNames = request.gateway.users.acceptsNames(in: account, now: request.gateway.now())
        case .tags(let version): facts.tags.append((version, try await findObject(version, access, bucket)?.tagSet))
        case .sourceVersion(let id):
            facts.sourceVersion = .some(try await findObject(.version(id), access, bucket)?.sourceVersion)
        case .uploadEncryption(let id):
            facts.uploadEncryption = .some(nil)
            guard UploadName.isID(id), let target = try target(of: access, in: bucket) else { return }
            let upload = try await loop.records.find(target.beside(UploadName.upload(target.object, id)))
            facts.uploadEncryption = .some(upload?.head.bodyLock?.method)
        }
    }

    /// The head of a version, or for `nil` of the current one.
    func findObject(_ version: VersionChoice?, _ access: AccessRequest, _ bucket: ContainerFacts?) async throws
        -> ObjectHead?
    {
        guard let target = try target(of: access, in: bucket) else { return nil }
        if case .version(let id)? = version { return try await request.loop.records.find(target.version(id))?.head }
        let object = try await request.loop.records.find(target)?.head
        guard let current = object?.currentVersion else { return object }
        return version == nil ? try await request.loop.records.find(target.version(current))?.head : nil
    }

    /// In the S3 API, the version `null` may have moved from its key to the other versions.
    func resolve(_ version: VersionChoice?, of access: AccessRequest, _ facts: inout AccessFacts) async throws
        -> VersionChoice?
    {
        guard version == .unversioned, api == .s3 else { return version }
        if facts.bucket == nil { try await lookUp(.bucket, for: access, &facts) }
        guard let bucket = facts.bucket ?? nil, bucket.hasVersions, let key = access.key else { return version }
        guard let plan = bucket.plan(for: key, in: request.cluster) else { throw OperationError(.unknownPolicy) }
        return try await NullVersion(request.loop, plan).locate(in: bucket.dialect) ?? .unversioned
    }

    private func target(of access: AccessRequest, in bucket: ContainerFacts?) throws -> ObjectTarget? {
        guard let bucket, let key = access.key else { return nil }
        guard let target = bucket.target(key, in: request.loop.cluster) else { throw OperationError(.unknownPolicy) }
        return target
    }
}

extension ProxyRequest {
    /// Asks the identity service, if that runs on another node and its response is not cached.
    func learn(_ question: IdentityQuestion) async throws(OperationError) {
        guard let service = gateway.users.distantIdentity, !service.knows(question, now: gateway.now()) else { return }
        let isReachable: Bool = await waitForOtherThread { service.ask(question, now: gateway.now(), then: $0) }
        guard isReachable else {
            throw OperationError.noIdentityService
                .caused(by: .storage(StorageFailure(.unreachable, "the identity service is unreachable")))
        }
    }
}

extension SourceVersion {
    /// The id of the version that it names; `nil` if there is none.
    package func find(_ key: [UInt8], in bucket: ContainerFacts, for request: ProxyRequest) async throws -> VersionID? {
        guard bucket.hasVersions, key.count <= request.constraints.maxObjectNameLength, !key.contains(0) else {
            return nil
        }
        guard let plan = bucket.plan(for: key, in: request.cluster) else { throw OperationError(.unknownPolicy) }
        return try await VersionedKey(request.loop, plan).find(self)
    }
}
