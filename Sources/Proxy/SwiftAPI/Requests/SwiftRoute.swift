import HTTPServer
import Proxy

/// One operation of the Swift API: the requests that mean it, what they need from the gate, and their handler.
final class SwiftRoute: Sendable {
    typealias Function<Permit> = @Sendable (ProxyRequest, Permit) async throws -> ProxyResponse
    typealias Condition = @Sendable (RequestHead, QueryParameters) -> Bool

    enum Subject: Sendable {
        case account, container, object, anyPath
    }

    enum Operation: String, Sendable {
        case getAccount, headAccount, putAccount, postAccount, deleteAccount, options
        case getContainer, browseContainer, putContainer, postContainer, deleteContainer, listVersions
        case getObject, browseObject, putObject, putSymlink, postObject, deleteObject, copyObject
        case getVersion, restoreVersion, postVersion, deleteVersion
        case putManifest, deleteManifest, deleteManifestLater
        case bulkDelete, extractArchive, postForm
        case syncHead, syncManifest, syncDelete

        var name: String { "Swift " + rawValue }
    }

    enum Handler: Sendable {
        case account(AccessAction, Function<AccountPermit>)
        case container(AccessAction, Function<BucketPermit>)
        case object(AccessAction, Function<ObjectPermit>)
        /// The handler asks the gate itself, for each name that it uses.
        case own(@Sendable (ProxyRequest) async throws -> ProxyResponse)
    }

    let subject: Subject
    let methods: [HTTPMethod]
    let operation: Operation
    let handler: Handler
    private let condition: Condition?

    init(
        _ subject: Subject, _ methods: [HTTPMethod], _ operation: Operation, _ handler: Handler,
        if condition: Condition? = nil
    ) {
        self.subject = subject
        self.methods = methods
        self.operation = operation
        self.handler = handler
        self.condition = condition
    }

    static func find(in routes: [SwiftRoute], _ head: RequestHead, _ subject: Subject, _ parameters: QueryParameters)
        -> SwiftRoute?
    {
        routes.first {
            ($0.subject == subject || $0.subject == .anyPath) && $0.methods.contains(head.method)
                && $0.condition?(head, parameters) ?? true
        }
    }

    /// Takes the request through the gate to its handler.
    @inline(__always)
    func run(_ request: ProxyRequest, _ call: SwiftCall) async throws -> ProxyResponse {
        let gate = request.gate
        switch handler {
        case .own(let handler): return try await handler(request)
        case .account(let action, let handler): return try await handler(request, gate.admitAccount(action))
        case .container(let action, let handler): return try await handler(request, gate.admitBucket(action))
        case .object(let action, let handler):
            let version = action.takesVersion ? try? call.version : nil
            let length = UInt64(clamping: request.head.contentLength ?? 0)
            let permit = try await gate.admitObject(action, version: version, length: length)
            // An invalid version is reported only to those who have access.
            if action.takesVersion, version == nil { _ = try call.version }
            return try await handler(request, permit)
        }
    }
}
