import JSON
import PlatformKit
import SQL
import Synchronization

/// The rights and the budget of one request or operation, and its calls to other services.
final class Session: Sendable {
    private static let tokenLifetime = 600 * microsecondsPerSecond
    /// Responses must keep their shape when the compute service gains microversions.
    static let versions = ["compute": Microversion(2, 67)]

    enum Rights: Sendable {
        case caller(Caller)
        /// The trust of a root stack.
        case stack(rootID: String)
    }

    let engine: Engine
    private let rights: Rights
    private let requestID: String
    /// `nil` for a request.
    private let operation: (stack: Stack, lease: StackLease)?
    private let spent = Atomic<Int>(0)
    private let ids = Mutex<[[String]: String]>([:])
    private let missingName = Mutex<String?>(nil)
    private let latestToken = Mutex<(text: String, time: Int)?>(nil)

    var store: Store { engine.store }

    init(
        _ engine: Engine, _ rights: Rights, requestID: String? = nil,
        running operation: (stack: Stack, lease: StackLease)? = nil
    ) {
        self.engine = engine
        self.rights = rights
        self.requestID = requestID ?? "req-\(engine.world.newID())"
        self.operation = operation
    }

    /// A transaction. That of an operation commits only under the stack's lease.
    func write(_ body: (SQLConnection) throws -> Void) throws {
        guard let operation else { return try store.database.write(body) }
        try operation.lease.write(body)
    }

    /// Makes a request of another service. An operation changes something there only under the stack's lease.
    func request<Response>(_ method: String, _ path: [String], isDryRun: Bool = false, _ send: () throws -> Response)
        throws -> Response
    {
        guard let operation, method != "GET", method != "HEAD", !isDryRun else { return try send() }
        try operation.lease.requireForRequest()
        let step = "\(method) \(path.joined(separator: "/"))"
        try engine.world.checkpoint(operation.stack.checkpoint(at: step, hasActed: false))
        let response = try send()
        try engine.world.checkpoint(operation.stack.checkpoint(at: step, hasActed: true))
        return response
    }

    /// Counts computed values against the limit, which bounds both memory and time.
    func spend(_ size: Int) throws {
        guard spent.add(size, ordering: .relaxed).newValue <= Limits.totalValueSize else {
            throw Fault(
                400, "The templates compute more than \(Limits.totalValueSize >> 20) MiB of values.",
                type: "RequestLimitExceeded")
        }
    }

    func has(_ service: String) -> Bool { service == "object-store" || engine.configuration.service(service) != nil }

    /// Who acts. A trust is checked at every call, so revoking it takes effect at once.
    func caller() throws -> Caller {
        if case .caller(let caller) = rights { return caller }
        for _ in 0..<2 {
            if let caller = try engine.configuration.caller(token(rootID: nil)) { return caller }
            // A change of password revokes tokens, but not the trust.
            latestToken.withLock { $0 = nil }
        }
        throw Self.revoked
    }

    /// A token from the trust of the session's stack, or else of `rootID`.
    func token(rootID fallback: String?) throws -> String {
        let now = store.now
        if let known = latestToken.withLock({ $0 }), now - known.time < Self.tokenLifetime { return known.text }
        let rootID = if case .stack(let id) = rights { id } else { fallback ?? "" }
        guard let trust = try store.database.read({ try Stack.find(rootID, in: $0)?.trustID }),
            let token = try engine.configuration.trustToken(trust)
        else { throw Self.revoked }
        latestToken.withLock { $0 = (token, now) }
        return token
    }

    private static let revoked = Fault(
        403, "The stack's trust is no longer valid. Update or delete the stack to renew it.")

    @discardableResult
    func send(
        _ method: String, _ collection: APICollection, _ path: [String] = [],
        query: [(name: String, value: String)] = [],
        version: Microversion? = nil, body: JSONValue = .null, isDryRun: Bool = false
    ) throws -> JSONValue {
        guard let service = engine.configuration.service(collection.service) else {
            throw Fault(503, "The \(collection.service) service is not running.")
        }
        // The image service takes a patch without its media type only from a service, which grants nothing else there.
        let isImagePatch = method == "PATCH" && collection.service == APICollection.images.service
        // The compute service finds an entry of a server's action log by its request id.
        let isAction = method != "GET" && collection.service == APICollection.servers.service
        return try request(method, collection.path + path, isDryRun: isDryRun) {
            try service.send(
                method, collection.path + path, query: query, version: version ?? Self.versions[collection.service],
                body: body, as: caller(), requestID: isAction ? "req-\(engine.world.newID())" : requestID,
                isByService: isImagePatch, isDryRun: isDryRun)
        }.body ?? .null
    }

    /// The same, but what does not exist is no error.
    @discardableResult
    func sendUnlessGone(
        _ method: String, _ collection: APICollection, _ path: [String], version: Microversion? = nil,
        body: JSONValue = .null
    ) throws
        -> JSONValue?
    {
        do { return .some(try send(method, collection, path, version: version, body: body)) } catch let fault as Fault
            where fault.status == 404
        {
            return .none
        }
    }

    func show(_ id: String, in collection: APICollection) throws -> JSONValue? {
        try sendUnlessGone("GET", collection, [id]).map { $0[collection.singular] ?? $0 }
    }

    /// The items whose fields have exactly these values.
    func list(_ collection: APICollection, where fields: [(name: String, value: String)]) throws -> [JSONValue] {
        let items =
            try send("GET", collection, query: collection.filters ? fields : [])[collection.plural]?.elements ?? []
        return items.filter { item in fields.allSatisfy { item[$0.name]?.plainText == $0.value } }
    }

    /// The id of what a template names by id or by name.
    func id(of reference: String, in collection: APICollection) throws -> String {
        let key = collection.path + [reference]
        if let known = ids.withLock({ $0[key] }) { return known }
        try spend(Limits.totalValueSize / (8 * Limits.resources))
        var found = try reference.isEmpty ? [] : show(reference, in: collection).map { [$0] } ?? []
        if found.isEmpty, !reference.isEmpty { found = try list(collection, where: [("name", reference)]) }
        guard found.count == 1, let id = found[0][collection.idField]?.plainText else {
            missingName.withLock { $0 = reference }
            let problem =
                found.isEmpty
                ? "No \(collection.singular) has the name or id" : "Several \(collection.plural) have the name"
            throw Fault.invalid("\(problem) \"\(reference.prefix(255))\".")
        }
        ids.withLock { $0[key] = id }
        return id
    }

    /// The name that `id(of:in:)` has last failed on, once.
    func takeMissingName() -> String? { missingName.withLock { $0.take() } }
}
