import HTTPClient
import JSON
import LocalNode
import NIOCore
import S3Protocol

/// Turns the settings of a bucket at the source into items that read and write them here.
struct BucketItems {
    let bucket: S3Location
    let source: ImportSource
    let client: S3Client
    /// That of the buckets here.
    let account: [UInt8]
    /// False in the dry run for a bucket that has yet to be created.
    var existsHere = true
    /// Whether the source's public access block counts as in place here, as when a dry run would write it.
    var assumesBlock = false
    /// Whether a block that cannot be read counts as none.
    var skipsBlock = false

    static func name(_ part: Migration.Part, of bucket: S3Location) -> String { "\(bucket) \(part.rawValue)" }

    /// `nil` for a part that is no setting of this source's buckets.
    func item(_ part: Migration.Part) throws -> MigrationItem? {
        switch part {
        case .users, .unlistedKeys, .unmovable, .etags, .room, .notifications: return nil
        case .dialect: return try dialect()
        case .policy: return try policy()
        case .publicAccessBlock: return try block()
        case .quota: return try source.minIO.map(quota)
        case .retention: return try retention()
        case .lifecycle:
            return try setting(part, "lifecycle", "LifecycleConfiguration") { MovableLifecycle($0).document }
        case .encryption: return try encryption()
        case .tags: return try setting(part, "tagging", "Tagging")
        case .cors: return try setting(part, "cors", "CORSConfiguration")
        case .website: return try setting(part, "website", "WebsiteConfiguration")
        }
    }

    /// Names what the bucket has at the source and will lack here.
    func notes() throws -> [String] {
        func has(_ subresource: String, _ root: StaticString, _ test: (XMLElement) -> Bool) throws -> Bool {
            let found = try S3Failure.ignoring(403) { try source.store.configuration(subresource, root, of: bucket) }
            if case let document?? = found { return test(document) }
            return false
        }
        func isSet(_ document: XMLElement) -> Bool { !document.canonicalConfiguration.isEmpty }
        let features = try [
            ("replication rules", has("replication", "ReplicationConfiguration", isSet)),
            ("access logging", has("logging", "BucketLoggingStatus", isSet)),
            ("ACL", has("acl", "AccessControlPolicy") { $0.child("AccessControlList")?.children.count ?? 0 > 1 }),
            ("policy's Allow statements, which wait for the public access block", lacksBlock()),
            (
                "policy's Allow statements, which the account may block (if not, pass --skip public-access-block),",
                source.isAmazon
                    && mayBeBlockedByAccount(S3Failure.ignoring(403) { try source.store.policy(of: bucket) } ?? nil)
            ),
            (
                "lifecycle transitions",
                has("lifecycle", "LifecycleConfiguration") {
                    $0.all("Rule").flatMap(\.children).contains(where: MovableLifecycle.isTransition)
                }
            ),
            (
                "exclusions from versioning",
                has("versioning", "VersioningConfiguration") {
                    $0.child("ExcludedPrefixes") != nil || $0.string("ExcludeFolders") == "true"
                }
            ),
        ]
        return features.filter(\.1).map { "the \($0.0) of the bucket \(bucket.bucket)" }
    }

    /// Whether only the source has object lock. If its key may not tell, the item for the retention reports that.
    func lacksLock() throws -> Bool {
        let hasLock = try S3Failure.ignoring(403) { try Self.lock(of: bucket, at: source.store) != nil }
        return try hasLock == true && Self.lock(of: bucket, at: client) == nil
    }

    // MARK: Settings

    private func item(
        _ part: Migration.Part, wanted: String?, read: @escaping () throws -> String?,
        write: @escaping () throws -> Void
    ) -> MigrationItem {
        MigrationItem(
            name: Self.name(part, of: bucket), wanted: wanted, read: { try existsHere ? read() : nil }, write: write)
    }

    private static func state(_ document: XMLElement?) -> String? {
        document.map(\.canonicalConfiguration).flatMap { $0.isEmpty ? nil : $0 }
    }

    private func setting(
        _ part: Migration.Part, _ subresource: String, _ root: StaticString,
        _ adapt: (XMLElement) -> XMLElement = { $0 }
    ) throws -> MigrationItem {
        let wanted = try source.store.configuration(subresource, root, of: bucket).map(adapt)
        return item(part, wanted: Self.state(wanted)) {
            try Self.state(client.configuration(subresource, root, of: bucket))
        } write: {
            try put(subresource, Self.state(wanted) == nil ? nil : wanted.map { Array($0.written().readableBytesView) })
        }
    }

    /// `nil` deletes the setting.
    private func put(_ subresource: String, _ body: [UInt8]?) throws {
        var request = S3Request(body == nil ? "DELETE" : "PUT", bucket, query: [subresource: ""])
        // An encryption rule may name a key that the store has yet to create.
        request.headers = subresource == "encryption" ? [HTTPField("x-ringfort-import", "true")] : []
        try client.send(body.map { request.with(body: $0) } ?? request)
    }

    func sourceDialect() throws -> Bucket.Dialect {
        try source.isMinIO ? .minio : source.client.flatMap { try Bucket(bucket, $0).dialect() } ?? .s3
    }

    /// `nil` if the source has Amazon's, to which no bucket can be changed.
    private func dialect() throws -> MigrationItem? {
        let wanted = try sourceDialect()
        guard wanted != .s3 else { return nil }
        return item(.dialect, wanted: wanted.rawValue) {
            try Bucket(bucket, client).dialect() == wanted ? wanted.rawValue : nil
        } write: {
            try Bucket(bucket, client).setDialect(wanted)
        }
    }

    private func encryption() throws -> MigrationItem {
        var item = try setting(.encryption, "encryption", "ServerSideEncryptionConfiguration", Self.withKeyNames)
        item.restrictions = item.wanted.map { [$0] } ?? []
        return item
    }

    private func block(at client: any SourceStore) throws -> XMLElement? {
        try client.configuration("publicAccessBlock", "PublicAccessBlockConfiguration", of: bucket)
    }

    private func block() throws -> MigrationItem {
        let flags = try setting(.publicAccessBlock, "publicAccessBlock", "PublicAccessBlockConfiguration")
        var item = item(.publicAccessBlock, wanted: flags.wanted, read: flags.read) {
            let opens = try restrictsPolicy(at: client) != false && restrictsPolicy(at: source.store) != true
            if opens, case let policy = try policy(), try policy.read() != policy.wanted {
                throw CommandError("the policy that it limits is not the source's")
            }
            try flags.write()
        }
        item.restrictions = try block(at: source.store)?.children.compactMap(Self.state) ?? []
        item.mayDeleteInUse = false
        return item
    }

    /// Whether a block keeps strangers from what the policy grants; `nil` if it cannot be read.
    func restrictsPolicy(at client: any SourceStore) throws -> Bool? {
        try S3Failure.ignoring(403) { try block(at: client)?.string("RestrictPublicBuckets") == "true" }
    }

    private func lacksBlock() throws -> Bool {
        guard !assumesBlock, !source.isMinIO, try restrictsPolicy(at: source.store) ?? !skipsBlock else {
            return false
        }
        return try !existsHere || restrictsPolicy(at: client) != true
    }

    /// Amazon has a public access block for a whole account too, which S3 does not show.
    private func mayBeBlockedByAccount(_ policy: JSONValue?) throws -> Bool {
        guard source.isAmazon, !skipsBlock, let policy,
            (try? BucketPolicy(stored: policy.encoded, bucket: Array(bucket.bucket.utf8)))?.isPublic == true
        else { return false }
        return try restrictsPolicy(at: source.store) != true
    }

    /// A policy can be older than the source's `BlockPublicPolicy`. The copy of that is lifted while it is written.
    private func put(policy: [UInt8]?) throws {
        do { try put("policy", policy) } catch let refusal as S3Failure where refusal.status == 403 {
            guard let present = try block(at: client), present.string("BlockPublicPolicy") == "true",
                try Self.state(present) == Self.state(block(at: source.store))
            else { throw refusal }
            var lifted = present
            lifted.children.removeAll { $0.has("BlockPublicPolicy") }
            try put("publicAccessBlock", Array(lifted.written().readableBytesView))
            let result = Result { try put("policy", policy) }
            try put("publicAccessBlock", Array(present.written().readableBytesView))
            try result.get()
        }
    }

    /// Names the lifecycle rules and actions that cannot be set here.
    func lostRules() throws -> [String] {
        let rules = try S3Failure.ignoring(403) {
            try source.store.configuration("lifecycle", "LifecycleConfiguration", of: bucket)
        }
        guard case let document?? = rules else { return [] }
        return MovableLifecycle(document).losses.map { "\($0) of the bucket \(bucket.bucket)" }
    }

    /// Names the points in which MinIO's policy of the bucket allows less here.
    func changedMeanings() throws -> [String] {
        guard source.isMinIO,
            let policy = try S3Failure.ignoring(403, in: { try source.store.policy(of: bucket) }) ?? nil
        else { return [] }
        return MinIOPolicy.differences(in: policy.encoded, ofUser: false).map {
            "the meaning of the policy of the bucket \(bucket.bucket): \($0)"
        }
    }

    private func policy() throws -> MigrationItem {
        let wanted = try source.store.policy(of: bucket).flatMap { policy -> JSONValue? in
            guard source.isMinIO else {
                return try lacksBlock() || mayBeBlockedByAccount(policy)
                    ? PolicyStatements(policy: policy).denying : policy
            }
            let fidelity: MinIOPolicy.Fidelity =
                try source.versioning(of: bucket) == .off ? .anonymous : .withVersions
            return try JSONValue(
                parsing: MinIOPolicy.translate(bucketPolicy: policy.encoded, account: account, fidelity))
        }
        var policy = item(.policy, wanted: wanted?.canonicalPolicy) {
            try client.policy(of: bucket)?.canonicalPolicy
        } write: {
            try put(policy: wanted?.encoded)
        }
        let statements = wanted.map(PolicyStatements.init)
        policy.restrictions = statements?.denials ?? []
        // Otherwise access that was revoked at the source would remain here.
        policy.mayUpdateInUse = {
            try client.policy(of: bucket).flatMap { statements?.allowsNoMore(than: PolicyStatements(policy: $0)) }
                ?? false
        }
        return policy
    }

    private func quota(at minIO: any MinIOSource) throws -> MigrationItem {
        func access() throws -> BucketQuota {
            guard let access = try BucketQuota(of: Bucket(bucket, client)) else {
                throw CommandError("only --data or a login can set a quota")
            }
            return access
        }
        let quota = try minIO.quota(of: bucket)
        let wanted = [quota?["size"]?.integer, quota?["quota"]?.integer].compactMap { $0 }.first { $0 > 0 }
        return item(.quota, wanted: wanted.map { String($0) }) {
            try access().usage()?.maxBytes.map { String($0) }
        } write: {
            try access().set(.bytes, to: wanted.map { Int64($0) })
        }
    }

    private func retention() throws -> MigrationItem {
        let wanted = try Self.lock(of: bucket, at: source.store)?.child("Rule")
        return item(.retention, wanted: Self.state(wanted)) {
            try Self.state(Self.lock(of: bucket, at: client)?.child("Rule"))
        } write: {
            try setLock(rule: Self.state(wanted) == nil ? nil : wanted)
        }
    }

    private static func lock(of bucket: S3Location, at client: any SourceStore) throws -> XMLElement? {
        let document = try client.configuration("object-lock", "ObjectLockConfiguration", of: bucket)
        return document?.string("ObjectLockEnabled") == "Enabled" ? document : nil
    }

    /// Also turns on object lock, which cannot be undone.
    func setLock(rule: XMLElement?) throws {
        var enabled = XMLElement(Array("ObjectLockEnabled".utf8))
        enabled.text = Array("Enabled".utf8)
        var document = XMLElement(Array("ObjectLockConfiguration".utf8))
        document.children = [enabled] + (rule.map { [$0] } ?? [])
        try put("object-lock", Array(document.written().readableBytesView))
    }

    // MARK: Adapting

    private static func withKeyNames(_ element: XMLElement) -> XMLElement {
        var adapted = element
        adapted.children = element.children.map(withKeyNames)
        if element.has("KMSMasterKeyID") { adapted.text = ImportSource.keyName(element.trimmedText) }
        return adapted
    }
}
