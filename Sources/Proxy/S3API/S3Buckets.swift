import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// ListBuckets: those in the account of whoever asks.
final class S3BucketList: GatewayRequest {
    private static let mostBuckets = 10_000
    private static let bucketsAtOnce = 16

    override func run() {
        guard let account else { return fail(OperationError(.notFound)) }
        let parameters = s3.parameters
        let target = TableTarget(cluster: loop.cluster, account: account)
        var limit = Self.mostBuckets
        if let given = parameters.value(of: "max-buckets") {
            guard let number = given.decimal, 1...UInt64(Self.mostBuckets) ~= number else {
                return fail(S3Error(.invalidArgument, "max-buckets is a number from 1 to \(Self.mostBuckets)"))
            }
            limit = Int(number)
        }
        var marker: [UInt8] = []
        if let token = parameters.value(of: "continuation-token") {
            guard let name = ByteText.bytes(base64URL: token) else {
                return fail(S3Error(.invalidArgument, "The continuation token provided is incorrect"))
            }
            marker = name
        }
        let prefix = Array(parameters.value(of: "prefix") ?? [])
        let query = ListTable(
            table: target.address(0), limit: min(limit + 1, Self.mostBuckets), marker: marker, prefix: prefix)
        TableListing.run(loop, target, query) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): fail(failure)
            case .page(_, _, let entries): take(entries, of: account, prefix, limit)
            }
        }
    }

    private func take(_ entries: ByteBuffer, of account: [UInt8], _ prefix: [UInt8], _ limit: Int) {
        var rows: [TableRow] = []
        let isReadable = ListingEntry.forEach(in: entries) { if case .row(let row) = $0 { rows.append(row) } }
        guard isReadable else { return fail(StorageFailure(.corrupt, "a listing can't be read")) }
        let last = rows.count > limit ? rows[limit - 1].name : nil
        // Others can't be asked for by this API's clients.
        let buckets = rows.prefix(limit).filter { S3Address.isBucketName($0.name) }
        guard let region = s3.parameters.value(of: "bucket-region").map({ Array($0) }), !region.isEmpty else {
            return answer(account, buckets, prefix, region: nil, last: last)
        }
        choose(buckets, of: account, in: region) { [self] in answer(account, $0, prefix, region: region, last: last) }
    }

    /// Only a bucket itself knows its region. So a page may have fewer than were asked for, though it is not the last.
    private func choose(
        _ buckets: [TableRow], of account: [UInt8], in region: [UInt8], then: @escaping ([TableRow]) -> Void
    ) {
        var chosen: Set<[UInt8]> = []
        BoundedTasks.run(buckets.count, width: Self.bucketsAtOnce, on: loop.eventLoop) { [self] index in
            guard !isAnswered, !isGone else { return loop.eventLoop.makeSucceededVoidFuture() }
            let promise = loop.eventLoop.makePromise(of: Void.self)
            find(account: account, container: buckets[index].name) { [self] result in
                switch result {
                case .failure(let failure): if !isAnswered { fail(failure) }
                case .success(let facts): if facts?.head.region == region { chosen.insert(buckets[index].name) }
                }
                promise.succeed()
            }
            return promise.futureResult
        }.assumeIsolated().whenComplete { [self] _ in
            if !isAnswered, !isGone { then(buckets.filter { chosen.contains($0.name) }) }
        }
    }

    /// - Parameter last: the name that the next page begins behind, if there is one.
    private func answer(_ account: [UInt8], _ buckets: [TableRow], _ prefix: [UInt8], region: [UInt8]?, last: [UInt8]?)
    {
        var xml = XMLWriter("ListAllMyBucketsResult")
        xml.addOwner(account)
        xml.add("Buckets") { xml in
            for row in buckets {
                let put = (try? ContainerRowValue(decoding: row.value))?.put ?? row.timestamp
                xml.add("Bucket") { xml in
                    xml.add("Name", row.name)
                    xml.add("CreationDate", SwiftTimestamp.s3(put.ticks))
                    if let region { xml.add("BucketRegion", region) }
                }
            }
        }
        if !prefix.isEmpty { xml.add("Prefix", prefix) }
        if let last { xml.add("ContinuationToken", ByteText.base64URL(last)) }
        respond(xml.finish())
    }
}

extension TableHead {
    /// The one that the bucket was made for.
    fileprivate var region: [UInt8] { item(S3Item.region) ?? Array("\(S3Region.name)".utf8) }
}

extension XMLWriter {
    /// Who has a bucket, and all that is in it: an account.
    mutating func addOwner(_ account: [UInt8]) {
        add("Owner") { xml in
            xml.add("ID", account)
            xml.add("DisplayName", account)
        }
    }
}

/// All buckets are in the same place, which is called as whoever made one has called it.
enum S3Region {
    static let name = S3Item.defaultRegion

    /// The one that CreateBucket names; `nil` for the usual one.
    static func named(in document: XMLElement?) throws(S3Error) -> [UInt8]? {
        guard let text = document?.child("LocationConstraint")?.trimmedText, !text.isEmpty, !text.equals(name) else {
            return nil
        }
        guard text.count <= 64, text.allSatisfy({ ASCII.isLetter($0) || ASCII.isDigit($0) || "-_".utf8.contains($0) })
        else {
            throw S3Error(.invalidLocationConstraint)
        }
        return Array(text)
    }
}

/// HeadBucket.
final class S3BucketHead: GatewayRequest {
    override func run() {
        guard let account, let container else { return fail(OperationError(.notFound)) }
        find(account: account, container: container) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(nil): fail(OperationError(.notFound))
            case .success(let facts?):
                var headers = headers()
                headers.append("x-amz-bucket-region", bytes: facts.head.region)
                headers.append("Content-Type", "application/xml")
                respond(.ok, headers)
            }
        }
    }
}

/// GetBucketLocation: the first region is called by no name.
final class S3BucketLocation: GatewayRequest {
    override func run() {
        readBucket { [self] bucket in
            var xml = XMLWriter("LocationConstraint")
            xml.add(text: bucket.item(S3Item.region) ?? [])
            respond(xml.finish())
        }
    }
}

/// CreateBucket.
final class S3BucketPut: S3DocumentRequest {
    private var grants: AccessControlList?
    private var ownership: ObjectOwnership?
    private var tags: TagSet?
    private var storedTags: [UInt8]?
    private var region: [UInt8]?

    private var isLocking: Bool {
        head.value(of: "x-amz-bucket-object-lock-enabled")?.equalsIgnoringCase("true") ?? false
    }

    override func run() {
        guard S3Address.isBucketName(container ?? []), !S3Address.isReserved(container ?? []) else {
            return fail(S3Error(.invalidBucketName, details: [S3Error.Detail("BucketName", container ?? [])]))
        }
        guard let account, let container, S3Address.isPage(container) else { return readBody() }
        // Clients that create their bucket before each upload keep working with one that exists.
        find(account: account, container: container) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(_?): readBody()
            case .success(nil):
                let details = [S3Error.Detail("BucketName", container)]
                fail(S3Error(.invalidBucketName, "The name is reserved for a page of this server.", details: details))
            }
        }
    }

    override func received(_ document: XMLElement?) throws(S3Error) {
        guard let account, let container else { throw S3Error(.noSuchBucket) }
        guard document?.has("CreateBucketConfiguration") ?? true else { throw S3Error(.malformedXML) }
        region = try S3Region.named(in: document)
        grants = try givenGrants(owner: account, bucketOwner: account)
        if let text = head.value(of: "x-amz-object-ownership") {
            guard let ownership = ObjectOwnership(text) else {
                throw S3Error(
                    .invalidArgument, "Invalid x-amz-object-ownership header: \(String(decoding: text, as: UTF8.self))")
            }
            guard ownership != .bucketOwnerEnforced || grants == nil || grants == .owned(by: account) else {
                throw S3Error(.invalidBucketAclWithObjectOwnership)
            }
            self.ownership = ownership
        }
        if let list = document?.child("Tags") { tags = try TagSet(list: list, most: TagSet.mostOfBucket) }
        if let tags { storedTags = try Self.stored(configuration: tags.query) }
        if let grants, grants != .owned(by: account) { try expectRight("PutBucketAcl", in: account) }
        if isLocking { try expectRight("PutBucketObjectLockConfiguration", in: account) }
        BucketIndex.find(container, for: self) { [self] result in
            switch result {
            case .failure(let error): fail(error)
            case .success(let entry?) where entry.account != account: challenge(entry, account, container)
            case .success(_?): make(account, container)
            case .success(nil): claim(nil, account, container)
            }
        }
    }

    /// Whom a policy lets make buckets can't have them made as he could not change them.
    private func expectRight(_ action: StaticString, in account: [UInt8]) throws(S3Error) {
        let verdict = ownVerdict(on: action)
        guard verdict == .allowed || verdict == .silent && (owns(account) || !s3.isLetIn) else {
            throw S3Error(.accessDenied)
        }
    }

    /// Somebody else has the name: unless nothing came of it.
    private func challenge(_ entry: BucketIndex.Entry, _ account: [UInt8], _ container: [UInt8]) {
        find(account: entry.account, container: container) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(nil) where BucketIndex.isAbandoned(entry, now: gateway.now()):
                claim(entry, account, container)
            case .success: fail(S3Error(.bucketAlreadyExists, details: [S3Error.Detail("BucketName", container)]))
            }
        }
    }

    private func claim(_ entry: BucketIndex.Entry?, _ account: [UInt8], _ container: [UInt8]) {
        BucketIndex.claim(container, by: account, insteadOf: entry, for: self) { [self] result in
            switch result {
            case .failure(let error): fail(error)
            case .success(true): make(account, container)
            case .success(false): fail(S3Error(.operationAborted))
            }
        }
    }

    private func make(_ account: [UInt8], _ container: [UInt8]) {
        let target = TableTarget(cluster: loop.cluster, account: account, container: container)
        TableRead.run(loop, target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): fail(failure)
            // Made again by its owner it stays as it is, which has to be what he wants.
            case .state(let state) where state.isLive:
                let usual = AccessControlList.owned(by: account).stored
                guard state.head?.item(S3Item.accessControlList) ?? usual == grants?.stored ?? usual else {
                    return fail(S3Error(.bucketAlreadyExists, "The bucket is there, with other rights."))
                }
                guard !isLocking || state.head?.lock != nil,
                    ownership == nil || ownership == state.head?.ownership ?? .objectWriter,
                    tags == nil || state.head?.item(S3Item.tags) ?? [] == tags?.query
                else {
                    return fail(
                        S3Error(.bucketAlreadyOwnedByYou, "The bucket is there, without that lock, ownership or tags."))
                }
                created(container)
            case .state(let state):
                var metadata =
                    grants.map { [ObjectHead.Header(name: S3Item.accessControlList, value: $0.stored)] } ?? []
                if let storedTags { metadata.append(.init(name: S3Item.tags, value: storedTags)) }
                if let region { metadata.append(.init(name: S3Item.region, value: region)) }
                if isLocking {
                    metadata.append(.init(name: S3Item.lock, value: LockConfiguration().stored))
                    metadata.append(.init(name: Array("X-Versions-Enabled".utf8), value: Array("True".utf8)))
                }
                if let ownership {
                    metadata.append(.init(name: S3Item.ownership, value: Array(ownership.rawValue.utf8)))
                }
                makeContainer(target, policy: UpdateTable.anyPolicy, metadata: metadata, state: state) {
                    [self] result in
                    switch result {
                    case .failure(let error): fail(error)
                    case .success: created(container)
                    }
                }
            }
        }
    }

    private func created(_ container: [UInt8]) {
        var headers = headers()
        headers.append("Location", bytes: [UInt8(ascii: "/")] + container)
        respond(.ok, headers)
    }
}

/// DeleteBucket.
final class S3BucketDelete: GatewayRequest {
    override func run() {
        guard let account, let container else { return fail(OperationError(.notFound)) }
        let target = TableTarget(cluster: loop.cluster, account: account, container: container)
        ContainerDeletion.run(self, target) { [self] result in
            switch result {
            case .failure(let error) where error.kind == .conflict: fail(S3Error(.bucketNotEmpty))
            case .failure(let error): fail(error)
            case .success: free(container, account)
            }
        }
    }

    private func free(_ container: [UInt8], _ account: [UInt8]) {
        BucketIndex.find(container, for: self) { [self] result in
            switch result {
            case .failure(let error): fail(error)
            case .success(let entry) where entry?.account != account: respond(.noContent, headers())
            case .success:
                BucketIndex.free(container, for: self) { [self] error in
                    if let error { fail(error) } else { respond(.noContent, headers()) }
                }
            }
        }
    }
}

// MARK: Versioning

/// GetBucketVersioning.
final class S3VersioningGet: GatewayRequest {
    override func run() {
        guard let account, let container else { return fail(OperationError(.notFound)) }
        find(account: account, container: container) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(nil): fail(OperationError(.notFound))
            case .success(let facts?):
                var xml = XMLWriter("VersioningConfiguration")
                if facts.hasVersions { xml.add("Status", facts.versioning == .kept ? "Enabled" : "Suspended") }
                // By this another Ringfort recognizes a peer, and whether it replicates back.
                let ids = [ReplicaOrigin.id(of: facts.hash)] + facts.peerIDs
                var headers = headers()
                headers.append("x-ringfort-buckets", bytes: Array(ids.joined(separator: " ").utf8))
                headers.append("Content-Type", "application/xml")
                respond(.ok, headers, body: xml.finish())
            }
        }
    }
}

/// PutBucketVersioning.
final class S3VersioningPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        let status = document?.child("Status")?.trimmedText ?? []
        let keepsVersions = status.equals("Enabled")
        guard let document, document.has("VersioningConfiguration"), keepsVersions || status.equals("Suspended") else {
            throw S3Error(.malformedXML)
        }
        guard document.child("MfaDelete")?.trimmedText.equals("Enabled") != true else {
            throw S3Error(.notImplemented, "Deletion with a second factor is not supported.")
        }
        let value = Array((keepsVersions ? "True" : "False").utf8)
        change([ObjectHead.Header(name: Array("X-Versions-Enabled".utf8), value: value)], keepsVersions)
    }

    private func change(_ metadata: [ObjectHead.Header], _ keepsVersions: Bool) {
        guard let account, let container else { return fail(OperationError(.notFound)) }
        let target = TableTarget(cluster: loop.cluster, account: account, container: container)
        TableRead.run(loop, target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): fail(failure)
            case .state(let state) where !state.isLive: fail(OperationError(.notFound))
            case .state(let state):
                guard state.head.map({ Versioning($0).isArchive }) != true else {
                    return fail(S3Error(.invalidBucketState, "The container keeps its versions in another one."))
                }
                guard state.head?.lock == nil || keepsVersions else {
                    return fail(
                        S3Error(
                            .invalidBucketState,
                            "An Object Lock configuration is present on this bucket, so the versioning state cannot be changed."
                        ))
                }
                ContainerChanges.post(loop, target, metadata: metadata, state: state) { [self] outcome in
                    switch changed(outcome, target) {
                    case .failure(let error): fail(error)
                    case .success: loop.afterCachesExpire { [self] in respond(.ok, headers()) }
                    }
                }
            }
        }
    }
}
