import Access
import HTTPServer
import Proxy
import S3Protocol

/// One operation of the S3 API: the requests that mean it, what they need from the gate, and their handler.
final class S3Route: Sendable {
    typealias Function<Permit> = @Sendable (ProxyRequest, Permit) async throws -> ProxyResponse

    enum Handler: Sendable {
        /// For the signer's own account.
        case account(AccessAction, Function<AccountPermit>)
        /// For a bucket in the signer's own account, which may not exist.
        case newBucket(AccessAction, Function<BucketPermit>)
        case bucket(AccessAction, Function<BucketPermit>)
        case object(AccessAction, Function<ObjectPermit>)
        /// The handler gets its permit once it has read the body.
        case pending(Function<PendingPermit>)
    }

    /// Whether another site's replication may use it to set the id of a version.
    enum ReplicaUse: Sendable {
        case none, withBody, withoutBody
    }

    let method: HTTPMethod
    let subresource: StaticString?
    /// Whether it has `x-amz-copy-source`, where that makes a difference.
    let isCopy: Bool
    /// Whether its signature is in the body.
    let isForm: Bool
    let inputs: S3Inputs.Operations
    let replica: ReplicaUse
    let handler: Handler

    init(
        _ method: HTTPMethod, _ subresource: StaticString?, _ handler: Handler, inputs: S3Inputs.Operations = .other,
        isCopy: Bool = false, isForm: Bool = false, replica: ReplicaUse = .none
    ) {
        self.method = method
        self.subresource = subresource
        self.handler = handler
        self.inputs = inputs
        self.isCopy = isCopy
        self.isForm = isForm
        self.replica = replica
    }

    /// Such as `S3 PUT object?tagging`.
    var name: String {
        let subject =
            Self.objectRoutes.contains { $0 === self }
            ? "object" : Self.serviceRoutes.contains { $0 === self } ? "service" : "bucket"
        return "S3 \("\(method)".uppercased()) \(subject)\(subresource.map { "?\($0)" } ?? "")\(isCopy ? " copy" : "")"
    }

    // MARK: Finding

    /// `nil` for a request about the bucket or the object itself.
    static func subresource(in parameters: QueryParameters) -> StaticString? {
        parameters.isEmpty ? nil : S3Inputs.subresources.first { parameters.contains($0) }
    }

    /// - Throws: `NotImplemented` or `MethodNotAllowed`.
    static func find(_ head: RequestHead, _ address: S3Address, _ parameters: QueryParameters) throws(S3Error)
        -> S3Route
    {
        let subresource = subresource(in: parameters)
        let hasSource = head.method == .put && head.first("x-amz-copy-source") != nil
        if subresource == nil, !parameters.isEmpty, let name = unknownSubresource(head, parameters, isCopy: hasSource) {
            throw S3Error(.notImplemented, details: [S3Error.Detail("Parameter", name)])
        }
        if head.method == .options, address.bucket != nil { return preflight }
        // For an object, `events` is a parameter like any other.
        let listens = address.key == nil && head.method == .get && parameters.contains("events")
        let isTigris = address.key == nil && TigrisHeaders.meansSnapshots(head)
        let name = subresource?.description ?? (listens ? "events" : isTigris ? "snapshots" : nil)
        let isCopy = hasSource && address.key != nil && (name == nil || name == "uploadId")
        let routes = address.bucket == nil ? serviceRoutes : address.key == nil ? bucketRoutes : objectRoutes
        if let route = routes.first(where: {
            $0.method == head.method && $0.isCopy == isCopy && $0.subresource?.description == name
        }) {
            return route
        }
        guard let name else { throw S3Error(.methodNotAllowed) }
        throw S3Error(.notImplemented, details: [S3Error.Detail("Parameter", name.utf8)])
    }

    /// A write with an unknown subresource would change the object itself. A read may have any parameter, as those
    /// that bypass caches do.
    private static func unknownSubresource(_ head: RequestHead, _ parameters: QueryParameters, isCopy: Bool)
        -> ArraySlice<UInt8>?
    {
        guard [.put, .post, .delete].contains(head.method) else { return nil }
        return parameters.names.first {
            !$0.isEmpty && !$0.equals("versionId") && !$0.hasPrefixIgnoringCase("x-amz-")
                && !(isCopy && $0.equals(S3StoredVersion.parameter))
        }
    }

    // MARK: Running

    /// Takes the request through the gate to its handler.
    @inline(__always)
    func run(_ request: ProxyRequest, _ call: S3Call) async throws -> ProxyResponse {
        let gate = request.gate
        switch handler {
        case .account(let action, let handler):
            try gate.enter(.account(try home(of: request)))
            return try await handler(request, gate.admitAccount(action))
        case .newBucket(let action, let handler):
            try gate.enter(.container(account: try home(of: request), container: call.address.bucket ?? []))
            return try await handler(request, gate.admitBucket(action))
        case .bucket(let action, let handler):
            _ = try await enterBucket(request, call)
            return try await handler(request, gate.admitBucket(action))
        case .pending(let handler):
            _ = try await enterBucket(request, call)
            return try await handler(request, gate.admitPending())
        case .object(let action, let handler):
            let bucket = try await enterBucket(request, call)
            let upload = call.parameters.value(of: "uploadId").map { Array($0) }
            let createsObject = action.effect == .create && upload == nil
            let namesVersion = action.takesVersion && call.parameters.contains("versionId")
            let permit = try await gate.admitObject(
                action, version: namesVersion ? (try? call.version) ?? .unversioned : nil,
                with: createsObject ? S3NewObject.actions(of: request, in: bucket) : [], upload: upload,
                length: createsObject || upload != nil ? call.announcedLength(request.head) : 0)
            // An invalid version is reported only to those who have access.
            if namesVersion { _ = try call.version }
            return try await handler(request, permit)
        }
    }

    private func home(of request: ProxyRequest) throws(S3Error) -> [UInt8] {
        guard let home = request.requester.home, !request.requester.isRecovery, !request.requester.isLinkedSite else {
            throw S3Error(.accessDenied)
        }
        return home
    }

    @inline(__always)
    private func enterBucket(_ request: ProxyRequest, _ call: S3Call) async throws -> ContainerFacts {
        let name = call.address.bucket ?? []
        var found = request.gate.cachedBucket(named: name)
        if found == nil { found = try await SnapshotAccess(request).bucket(named: name) }
        guard var bucket = found, request.requester.mayEnter(bucket) else { throw OperationError(.notFound) }
        if call.headerGroups.namesSnapshot { bucket = try await TigrisHeaders.view(of: bucket, for: request) }
        call.bucketForCORS = bucket
        // Ahead of any decision, so that another site's replication waits, and takes no refusal for final.
        guard bucket.isOpen(toRecovery: request.requester.isRecovery) else {
            throw bucket.isBeingRecovered ? S3Error(.serviceUnavailable, RecoveryMark.message) : S3Error(.accessDenied)
        }
        if bucket.dialect.isMinIO { call.parameters.removeIfEmpty("versionId") }
        if bucket.dialect == .minio, let key = call.address.key {
            // At its source, the key without the slash is another object.
            guard !bucket.dialect.hides(key) || !request.isCopyFromOtherStore else {
                throw S3Error(.invalidObjectName)
            }
            call.address.key = try bucket.dialect.requireKey(key)
        }
        try request.gate.enter(bucket, key: call.address.key, isForm: isForm)
        if !call.parameters.isEmpty, let key = call.address.key,
            let source = call.parameters.value(of: "versionId").flatMap({ SourceVersion(parsing: $0) })
        {
            let version = try await RequestedVersion.source(source).resolved(for: key, in: bucket, request)
            call.sourceVersion = version.map { (source, $0) }
        }
        if bucket.hasVersions, let origin = request.head.value(of: "x-ringfort-origin"),
            bucket.versioning == .kept || ReplicaOrigin.keepsID(origin)
        {
            try await ReplicaAdmission(request: request, bucket: bucket, use: replica).admit(origin: origin)
        } else if replica != .none, !bucket.hasVersions, request.head.first("x-ringfort-import") != nil {
            try await ReplicaAdmission(request: request, bucket: bucket, use: replica).admitUnversionedImport()
        }
        return bucket
    }
}
