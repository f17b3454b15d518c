import HTTPServer
import S3Protocol
import StorageWire

/// Validates a peer's request and finds out what its credential may set. It already has the right to replicate.
struct ReplicaAdmission {
    let request: GatewayRequest
    let bucket: ContainerFacts

    private typealias Right = (action: String, attributes: [ChangeTimes.Attribute])

    /// Beside the right to replicate, each attribute needs the right that any client would need to change it.
    private static let rights: [Right] = [
        ("s3:PutObject", [.metadata, .pointer]), ("s3:DeleteObject", [.pointer]), ("s3:ReplicateDelete", [.pointer]),
        ("s3:PutObjectVersionTagging", [.tags]), ("s3:PutObjectRetention", [.retention]),
        ("s3:PutObjectLegalHold", [.hold]),
    ]

    /// Responds instead if the request is not valid.
    func run(origin: [UInt8], then: @escaping () -> Void) {
        do throws(S3Error) {
            let description = try ReplicaDescription(origin: origin, request.head)
            try check(description)
            let hold = description.legalHold.map {
                [MetadataItem(name: Array("x-amz-object-lock-legal-hold".utf8), value: $0)]
            }
            // Conditions see the lock as if S3's own headers had it.
            var fields = (description.retention?.fields ?? []) + (hold ?? [])
            request.head.forEachField { name, value in
                guard !name.hasPrefixIgnoringCase("x-amz-object-lock-") else { return }
                fields.append(MetadataItem(name: name.map(ASCII.lower), value: Array(value)))
            }
            request.s3.fields = fields
            consult(Self.rights[...], allowed: Set(ChangeTimes.Attribute.allCases)) { allowed in
                request.s3.fields = nil
                request.call.replicaOrigin = description.isImport ? nil : description.origin
                request.call.replica = IncomingReplica(
                    description, allowed: bucket.lock == nil ? allowed.subtracting([.retention, .hold]) : allowed,
                    sharesDeletes: bucket.sharesDeletes(
                        of: request.s3.address.key ?? [], with: description.sender,
                        among: request.loop.settings?.remotes ?? [:]))
                then()
            }
        } catch {
            request.fail(error)
        }
    }

    private func check(_ description: ReplicaDescription) throws(S3Error) {
        let hasBody = request is S3ObjectPut || request is S3UploadCreate
        guard hasBody || (request is S3UploadComplete || request is S3ReplicaChange) && description.ciphertext == nil,
            !Preconditions(request.head).hasTags, request.head.first("x-amz-storage-class") == nil
        else { throw S3Error(.invalidRequest, "This request cannot set the id of a version.") }
        guard bucket.versioning == .kept else {
            throw S3Error(.invalidBucketState, "Versioning must be enabled on a bucket that receives replicas.")
        }
        guard !description.isFromFuture(now: request.seconds) else {
            throw S3Error(.invalidArgument, "The version is dated more than 15 minutes in the future.")
        }
        guard description.ciphertext == nil || !bucket.head.blocks(.customer(nil)) else {
            throw S3Error(.accessDenied, "This bucket has blocked upload requests that specify SSE-C.")
        }
    }

    private func consult(
        _ rights: ArraySlice<Right>, allowed: Set<ChangeTimes.Attribute>,
        then: @escaping (Set<ChangeTimes.Attribute>) -> Void
    ) {
        guard let right = rights.first else { return then(allowed) }
        request.consultPolicy(right.action, bucket, key: request.s3.address.key) { verdict in
            let isAllowed = verdict == .allowed || verdict == .silent && request.owns(bucket.head.account)
            consult(
                rights.dropFirst(), allowed: isAllowed ? allowed : allowed.subtracting(right.attributes), then: then)
        }
    }
}

/// `?ringfort-replica`: POST merges a version's attributes, DELETE adds a delete marker or deletes `versionId`.
final class S3ReplicaChange: ObjectRequest {
    override func run() {
        guard let target = target() else { return }
        do throws(S3Error) {
            guard let replica = call.replica else { throw S3Error(.invalidArgument, "Invalid x-ringfort-origin.") }
            // Policies have looked at the parameter.
            let version = try s3.version
            guard version == .version(replica.description.id) || version == nil && head.method == .delete else {
                throw S3Error(.invalidArgument, "versionId must name the version in x-ringfort-origin.")
            }
            let change = ReplicaChange(loop, target, replica)
            guard head.method == .delete else { return change.merge(try givenMetadata(head), then: finish) }
            guard version == nil else {
                guard isOwner else { throw S3Error(.accessDenied) }
                return change.delete { [self] result in finish(result.map { ($0, nil) }) }
            }
            ReplicaWrite(loop: loop, target: target.forDeletion, replica: replica, isMarker: true).writeMarker {
                [self] result in
                guard case .success(false) = result else { return finish(result.map { _ in (.stored, nil) }) }
                change.merge(ObjectMetadata(contentType: DeletionMark.contentType), then: finish)
            }
        } catch {
            fail(error)
        }
    }

    private func finish(_ result: Result<(ReplicaState, ObjectHead?), StorageFailure>) {
        switch result {
        case .failure(let failure): fail(failure)
        case .success(let (state, version)):
            var headers = headers()
            headers.append("x-ringfort-replica", bytes: Array(state.rawValue.utf8))
            if let version, !version.isMarker {
                headers.append("ETag", bytes: Preconditions.quoted(version.visibleETag))
            }
            respond(.noContent, headers)
        }
    }
}
