import Access
import Daemon
import HTTPServer
import NIOCore
import StorageWire

/// The part of a request that depends on its API. The gateway calls these methods and never asks which API it serves.
///
/// Each API has one subclass. It is a member of the request and not its superclass because the handlers of both APIs
/// inherit from the same `ObjectGet`, `ObjectPut` and `ObjectCopy`. Bound to its event loop.
class APICall {
    // MARK: Rights

    /// The caller's identity; `nil` for an anonymous request.
    func identity(of request: GatewayRequest) -> Identity? { nil }

    /// Whether the credentials that admitted the request have changed since.
    func hasStaleCredentials(_ gateway: Gateway) -> Bool { false }

    /// Whether a policy allows the request, so that ownership and ACLs do not matter.
    var isAllowedByPolicy: Bool { false }

    /// Whether a policy or an ACL has opened the old versions of the object that is read.
    var mayReadVersions: Bool { false }

    /// Evaluates policies for an object that the request reaches. The result is `nil` if none applies.
    func consultPolicies(
        on place: ObjectName, _ action: Authorization.Action, for request: GatewayRequest,
        then: @escaping (Result<ContainerFacts, OperationError>?) -> Void
    ) { then(nil) }

    /// Whether the API's own ACLs allow what those of the container do not.
    func grants(_ question: Authorization.Question, _ facts: ContainerFacts?, to request: GatewayRequest) -> Bool {
        false
    }

    /// What the request does with the object in its path, if policies are applied to that after the ACLs.
    func objectUse(of request: GatewayRequest) -> ObjectUse? { nil }

    /// Looks for a policy that denies what the ACLs have allowed. An API that evaluates policies first finds none.
    func findDenial(
        of use: ObjectUse, _ object: [UInt8], in facts: ContainerFacts, for request: GatewayRequest,
        then: @escaping (OperationError?) -> Void
    ) { then(nil) }

    /// The same for listing the segments of a dynamic large object.
    func denial(ofListing prefix: [UInt8], in facts: ContainerFacts, for request: GatewayRequest) -> OperationError? {
        nil
    }

    // MARK: What is requested

    /// Set if the request comes from another site's replication; see `ReplicaOrigin`.
    var replicaOrigin: [UInt8]?
    var replica: IncomingReplica?

    /// How links and large objects are read.
    func readOptions(of request: GatewayRequest) -> ReadOptions { ReadOptions() }

    /// The version to read; `nil` for the current one.
    func sourceVersion(of request: GatewayRequest) throws(OperationError) -> VersionChoice? { nil }

    /// The object that the request creates, if that is not the one in its path.
    func copyDestination(of request: GatewayRequest) -> ObjectName? { nil }

    /// The size that the request announces for its object; 0 if it announces none.
    func announcedLength(of request: GatewayRequest) -> UInt64 { UInt64(clamping: request.head.contentLength ?? 0) }

    /// Whether the request writes a part of a multipart upload, which replaces no object.
    var isAboutPart: Bool { false }

    /// Whether a write replaces the version `null` while a container's versioning is suspended.
    var replacesNullVersion: Bool { false }

    // MARK: Responses

    /// Adds the headers that every response begins with.
    func beginHeaders(_ headers: inout ResponseHeaders, of request: GatewayRequest) {}

    /// Makes the last changes before the headers are sent, such as those for CORS.
    func finishHeaders(_ headers: inout ResponseHeaders, of request: GatewayRequest) {}

    /// Sends the body of a response whose head went out early. Returns false if there is no such response.
    func finishEarlyResponse(with body: ByteBuffer?) -> Bool { false }

    /// Responds with an error in the API's format.
    func fail(_ request: GatewayRequest, with error: OperationError) {
        request.respond(.internalServerError, request.headers())
    }

    /// The key manager has refused the request, which S3 reports with 400.
    var isKeyRefused = false

    /// Responds that an object cannot be decrypted.
    func fail(_ request: GatewayRequest, with problem: EncryptionProblem) {
        if case .refused(let refusal) = problem {
            return fail(request, with: OperationError(.forbidden, refusal.message))
        }
        fail(request, with: OperationError(problem == .unavailable ? .unavailable : .forbidden))
    }

    /// The modification time that clients see, given the time of the last write.
    func lastModified(of object: ObjectHead, written: Timestamp) -> Timestamp { written }

    // MARK: Logs and metrics

    /// The caller's name in events and bucket access logs, if that is not the user's name.
    var principal: [UInt8]? { nil }

    /// The series that the request is counted in.
    func metrics(of request: GatewayRequest, status: UInt16) -> OperationMetrics {
        request.gateway.metrics.recorder.metrics(api: "other", operation: "Other")
    }

    /// The user's name for the server's access log.
    func loggedUser(of request: GatewayRequest, status: UInt16) -> [UInt8]? { request.identity?.user }

    /// The bucket that the host name stands for, which the server's access log puts before the path.
    func bucketOfHost(_ request: GatewayRequest) -> [UInt8]? { nil }

    /// Why the request's credentials were refused, and whose they claimed to be.
    func failedSignIn(of request: GatewayRequest, status: UInt16) -> (reason: String, user: [UInt8]?)? { nil }

    /// Whether the request signs in, or changes anything but objects. The audit log records all of those.
    func changesConfiguration(_ request: GatewayRequest) -> Bool { false }

    /// Adds what only the API knows to an audit record.
    func complete(_ record: inout AuditRecord, of request: GatewayRequest) {}

    /// The API's fields in a bucket's access log.
    var accessDetails: AccessDetails { AccessDetails() }
}

/// What a read asks for besides the object's content.
struct ReadOptions {
    /// A symbolic link itself, not its target.
    var wantsLink = false
    /// The manifest of a large object, not its segments.
    var wantsManifest = false
    /// A symlink or a dynamic large object as it is stored, also in a copy; see `S3StoredVersion`.
    var keepsPointer = false
    /// That manifest in the form in which clients upload it.
    var isRaw = false
    /// The number of one part of a large object, not yet validated.
    var partNumber: ArraySlice<UInt8>?
}

/// The fields of a bucket's access log that only an API knows.
struct AccessDetails {
    /// The query holds a signature, so it must not be logged.
    var hidesQuery = false
    var subresource: String?
    var errorCode: String?
    var signatureVersion: String?
    var authenticationType: String?
}
