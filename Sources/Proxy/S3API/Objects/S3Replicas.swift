import HTTPServer
import Proxy
import S3Protocol
import StorageWire

/// `?ringfort-replica`: POST merges a version's attributes, DELETE adds a delete marker or deletes `versionId`.
enum S3Replicas {
    static func change(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let (state, version) = try await apply(request, permit)
        var headers = request.headers()
        headers.append("x-ringfort-replica", bytes: Array(state.rawValue.utf8))
        if let version, !version.isDeleteMarker {
            headers.append("ETag", bytes: Preconditions.quoted(version.visibleETag))
        }
        if let mark = version?.item(S3Item.importMark) { headers.append("x-ringfort-import", bytes: mark) }
        return ProxyResponse(.noContent, headers)
    }

    private static func apply(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> (
        ReplicaState, ObjectHead?
    ) {
        guard let replica = request.s3.replica else { throw S3Error(.invalidArgument, "Invalid x-ringfort-origin.") }
        // Policies have looked at the parameter, not at the header.
        let (version, isDelete) = (try permit.version ?? request.s3.version, request.head.method == .delete)
        guard version == .version(replica.description.id) || version == nil && isDelete else {
            throw S3Error(.invalidArgument, "versionId must name the version in x-ringfort-origin.")
        }
        let change = permit.change(by: replica)
        guard isDelete else {
            return try await change.merge(ObjectMetadata(s3: request.head, in: permit.bucket, request.cluster))
        }
        guard version == nil else { return (try await change.delete(), nil) }
        if try await permit.writeMarker(of: replica) { return (.stored, nil) }
        return try await change.merge(ObjectMetadata(contentType: StoredType.deleteMarker))
    }
}

/// Validates a request from another site's replication, and finds out what its credential may set.
///
/// It runs before the request gets its permit, whose plan carries the result.
struct ReplicaAdmission {
    let request: ProxyRequest
    let bucket: ContainerFacts
    let use: S3Route.ReplicaUse

    /// Besides the right to replicate, each attribute needs the right that any client would need to change it.
    private static let rights: [(action: AccessAction, attributes: [ChangeTimes.Attribute])] = [
        (.replicateMetadata, [.metadata, .pointer]), (.replicatePointer, [.pointer]), (.replicateDelete, [.pointer]),
        (.replicateTags, [.tags]), (.putRetention, [.retention]), (.putLegalHold, [.hold]),
    ]

    private var call: S3Call { request.s3 }

    /// - Parameter origin: `x-ringfort-origin`.
    func admit(origin: [UInt8]) async throws {
        try await requireRightToReplicate()
        guard ReplicaOrigin.keepsID(origin) else {
            guard ReplicaOrigin.isValid(origin) else { throw S3Error(.invalidArgument, "Invalid x-ringfort-origin.") }
            return call.replicaOrigin = origin
        }
        let description = try ReplicaDescription(origin: origin, request.head)
        try check(description)
        let allowed = try await allowedAttributes(description)
        var skipsDefault = false
        if description.keepsRetention, bucket.lock?.retention != nil, allowed.contains(.retention) {
            // Only for somebody who could remove the default anyway.
            skipsDefault = try await request.gate.allows(.putObjectLock, in: bucket)
        }
        call.replicaOrigin = description.isImport ? nil : description.origin
        call.replica = IncomingReplica(
            description, allowed: bucket.lock == nil ? allowed.subtracting([.retention, .hold]) : allowed,
            sharesDeletes: bucket.sharesDeletes(
                of: call.address.key ?? [], with: description.sender, among: request.settings?.remotes ?? [:]),
            skipsDefaultRetention: skipsDefault)
    }

    /// An import into a bucket without versions is an ordinary write, apart from its time and its mark.
    func admitUnversionedImport() async throws {
        try await requireRightToReplicate()
        let description = try ReplicaDescription(
            origin: request.head.value(of: "x-ringfort-origin") ?? [], request.head)
        guard description.isImport, description.ciphertext == nil, !call.parameters.contains("ringfort-replica") else {
            throw S3Error(.invalidBucketState, "Versioning must be enabled on a bucket that receives replicas.")
        }
        guard !description.isFromFuture(now: Int64(clamping: request.gateway.now())) else {
            throw S3Error(.invalidArgument, "The object is dated more than 15 minutes in the future.")
        }
        call.unversionedImport = IncomingReplica(description, allowed: [], sharesDeletes: false)
    }

    private func requireRightToReplicate() async throws {
        // Without a key, only DeleteObjects can create a replica.
        let isDelete = request.head.method == .delete && !call.parameters.contains("tagging") || call.address.key == nil
        guard try await allows(isDelete ? .replicateDelete : .replicateObject), request.identity != nil,
            request.requester.signature?.isPresigned != true
        else {
            let action = isDelete ? "s3:ReplicateDelete" : "s3:ReplicateObject"
            throw S3Error(.accessDenied, "Only the bucket's owner, or a user with \(action), can write replicas.")
        }
    }

    private func check(_ description: ReplicaDescription) throws(S3Error) {
        guard use == .withBody || use == .withoutBody && description.ciphertext == nil,
            !description.isRecovery || request.requester.isRecovery,
            !Preconditions(request.head).hasTags, request.head.first("x-amz-storage-class") == nil
        else { throw S3Error(.invalidRequest, "This request cannot set the id of a version.") }
        guard bucket.versioning == .kept else {
            throw S3Error(.invalidBucketState, "Versioning must be enabled on a bucket that receives replicas.")
        }
        guard !description.isFromFuture(now: Int64(clamping: request.gateway.now())) else {
            throw S3Error(.invalidArgument, "The version is dated more than 15 minutes in the future.")
        }
        guard description.ciphertext == nil || !bucket.head.blocks(.customer(nil)) else {
            throw S3Error(.accessDenied, "This bucket has blocked upload requests that specify SSE-C.")
        }
    }

    private func allowedAttributes(_ description: ReplicaDescription) async throws -> Set<ChangeTimes.Attribute> {
        // Conditions see the replica's lock as if S3's own headers had it.
        var fields = description.retention?.fields ?? []
        if let hold = description.legalHold {
            fields.append(MetadataItem(name: Array("x-amz-object-lock-legal-hold".utf8), value: hold))
        }
        request.head.forEachField { name, value in
            guard !name.hasPrefixIgnoringCase("x-amz-object-lock-") else { return }
            fields.append(MetadataItem(name: name.map(ASCII.lower), value: Array(value)))
        }
        call.fields = fields
        defer { call.fields = nil }
        var allowed = Set(ChangeTimes.Attribute.allCases)
        for (action, attributes) in Self.rights {
            // Only the action for tags is about a version in policies.
            let version = attributes == [.tags] ? try? call.version : nil
            if try await !allows(action, version: version) { allowed.subtract(attributes) }
        }
        return allowed
    }

    private func allows(_ action: AccessAction, version: VersionChoice? = nil) async throws -> Bool {
        let upload = call.parameters.value(of: "uploadId").map { Array($0) }
        return try await request.gate.allows(
            action, in: bucket, key: call.address.key, version: version, upload: upload)
    }
}
