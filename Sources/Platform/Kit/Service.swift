package import Access
import Cryptography
package import Daemon
package import HTTPServer
package import JSON
package import Logging
import NIOCore
package import SQL

/// A service of the cloud behind a listener: finds the route, asks who is calling, has a worker thread do it, answers.
package struct Service: Sendable {
    /// What its paths begin with: `identity`.
    package let name: String
    package var routes: [Route]
    /// Who has a token; `nil`: nobody, or not any more. Called by worker threads.
    package let caller: @Sendable (_ token: String) throws -> Caller?
    /// Who had a token that has expired, for whom another service goes on (`X-Service-Token`); `nil`: nobody.
    package var formerCaller: @Sendable (_ token: String) throws -> Caller? = { _ in nil }
    /// What a client is told that has no token (RFC 9110 11.6.1); `base`: of the service.
    package let challenge: @Sendable (_ base: String) -> String
    /// Whether `/v2/images/` is something else than `/v2/images`: the image with no id, which there is none of.
    package var countsLastSlash: Bool
    /// Whether an error is a page for whoever takes any document: a service's own client may understand nothing else.
    package var errorsArePages = false
    /// What a path stands for, behind the name of the service.
    package var path: @Sendable ([String]) -> [String] = { $0 }
    /// How deeply a request body may be nested.
    package var maxBodyDepth = JSONValue.depthLimit
    /// `nil`: there is one version of everything.
    package var versions: Microversions?
    /// Threads of its own for requests; `nil`: those that the services share.
    package var workers: WorkerPool?
    /// Moves an authorized request that will wait for a remote server to threads of its own; `nil`: it stays.
    package var slowQueue: @Sendable (Route, Call) throws -> RequestQueue? = { _, _ in nil }
    /// Records the events that follow from a request's route and response. `Database.write(for:)` calls it.
    package var recordEvents: @Sendable (Route, Call, Reply, SQLConnection) throws -> Void = { _, _, _, _ in }
    /// Whether the audit log records a route's requests even if they are not refused.
    package var isAudited: @Sendable (Route) -> Bool = { $0.method != "GET" && $0.method != "HEAD" }
    /// Whose resources requests are about: by the path segment before an id, or by a field that holds one.
    package var owners: [String: ResourceOwner] = [:]
    /// The keys of `owners` whose resources members of other projects can use. The owner's log shows when they do.
    package var shared: Set<String> = []
    /// How its documents are read and written.
    package internal(set) var dialect = Dialect()
    /// Of what `render` returns, where it is known.
    package internal(set) var faultSchema: JSONSchema?
    /// Statuses with which many of its routes fail, beyond the usual ones; see `RouteOption.errors`.
    package var errors: [UInt16] = []
    /// The body of an error.
    package let render: @Sendable (_ fault: Fault, _ title: String) -> JSONValue

    package init(
        name: String, routes: [Route], caller: @escaping @Sendable (_ token: String) throws -> Caller?,
        challenge: @escaping @Sendable (_ base: String) -> String, countsLastSlash: Bool = false,
        render: @escaping @Sendable (_ fault: Fault, _ title: String) -> JSONValue
    ) {
        self.name = name
        self.routes = routes
        self.caller = caller
        self.challenge = challenge
        self.countsLastSlash = countsLastSlash
        self.render = render
    }
}

/// All services of a process, on one listener.
package final class ServiceApplication: HTTPApplication {
    private let services: [String: (service: Service, router: Router)]
    private let isEncrypted: Bool
    private let movers: WorkerPool
    private let logger: Logger
    private let tell: @Sendable (Event, _ service: String) -> Void
    let recorder: RequestRecorder?
    private let responseLog: ResponseLog?
    private let audit: (any AuditSink)?
    private let ledger: CredentialLedger?
    private let publicURL: String?
    /// By service. Requests that need no token or have no route wait apart, so that they cannot crowd out the others.
    private let queues: [String: (signedIn: RequestQueue, open: RequestQueue)]
    private let transfers = Transfers()

    /// Bytes of a body; what is larger has a route of its own kind.
    static let largestBody = 1 << 20
    /// Of a query: each may become a condition of a statement.
    private static let mostParameters = 200

    /// - Parameters:
    ///   - isEncrypted: whether clients come by TLS.
    ///   - movers: `Transfers.most` threads, for bodies that are taken or sent piece by piece.
    ///   - publicURL: the origin in links; `nil`: the one that each client came by.
    ///   - clock: measures how long requests wait.
    ///   - tell: receives the events that describe no change, such as sign-ins.
    package init(
        _ services: [Service], isEncrypted: Bool, workers: WorkerPool, movers: WorkerPool, logger: Logger,
        recorder: RequestRecorder? = nil, publicURL: String? = nil, clock: MonotonicClock = .system,
        responseLog: ResponseLog? = nil, audit: (any AuditSink)? = nil, ledger: CredentialLedger? = nil,
        tell: @escaping @Sendable (Event, _ service: String) -> Void = { _, _ in }
    ) {
        self.tell = tell
        self.recorder = recorder
        self.responseLog = responseLog
        self.audit = audit
        self.ledger = ledger
        self.publicURL = publicURL
        self.movers = movers
        self.isEncrypted = isEncrypted
        self.services = Dictionary(uniqueKeysWithValues: services.map { ($0.name, ($0, Router($0.routes))) })
        queues = self.services.mapValues { service, _ in
            let workers = service.workers ?? workers
            return (RequestQueue(workers, clock: clock), RequestQueue(workers, clock: clock))
        }
        self.logger = logger
    }

    package func accept(_ head: RequestHead, exchange: HTTPExchange) -> any HTTPRequestHandler {
        ServiceRequest(self, head, exchange)
    }

    /// Whether a handler takes the body while it comes.
    func isStreaming(_ head: RequestHead) -> Bool { !head.hasTooManyMarks && route(of: head)?.isStreaming ?? false }

    private func route(of head: RequestHead) -> Route? {
        let target = RequestTarget(head)
        guard let name = target.path.first, let (service, router) = services[name] else { return nil }
        return try? find(head, target, service, router).route
    }

    /// - Returns: the route, what stands in the places of its path, and the version that the client speaks.
    private func find(
        _ head: RequestHead, _ target: RequestTarget, _ service: Service, _ router: Router
    ) throws(Fault) -> (route: Route, parameters: [String: String], version: Microversion?) {
        let version = Result { () throws(Fault) in try service.versions?.asked(by: head) }
        let method = String(decoding: head.methodBytes, as: UTF8.self)
        let path = service.path(Array(target.path.dropFirst()))
        switch router.find(method, path, in: (try? version.get()) ?? nil) {
        case .found(let route, let parameters):
            // Whoever asks which versions there are may speak any.
            return (route, parameters, route.rule.isOpen ? nil : try version.get())
        case .otherMethods: throw Fault(405, "The method is not allowed for the requested URL.")
        case .nothing: throw Fault(404, "The resource could not be found.")
        }
    }

    /// Has a thread answer a request.
    ///
    /// - Parameters:
    ///   - body: all of it.
    ///   - pipe: or what it comes through.
    func answer(
        _ head: RequestHead, _ body: [UInt8], pipe: Inbox? = nil, from address: SocketAddress? = nil,
        trace: RequestTrace? = nil,
        then: @escaping @Sendable (Response) -> Void
    ) {
        guard !head.hasTooManyMarks else { return then(Response(.tooManyMarks, nil)) }
        let route = route(of: head)
        if let name = RequestTarget(head).path.first, services[name] != nil { trace?.note(service: name) }
        if let route { trace?.note(route) }
        let target = RequestTarget(head)
        guard let name = target.path.first, let (service, router) = services[name], let queue = queues[name] else {
            return then(Response(Fault(404, "The resource could not be found."), nil))
        }
        let then: @Sendable (Response) -> Void = { [responseLog, audit, ledger, then] response in
            if let route { responseLog?.append(response, to: head, by: route, of: service) }
            guard let audit, audit.isEnabled, let route, let trace else { return then(response) }
            var records = trace.auditRecords(of: response, to: head, at: target, by: route, of: service)
            for index in records.indices {
                records[index].address = address?.ipAddress
                trace.nameCredential(in: &records[index], of: response, to: head, ledger)
            }
            guard let record = records.popLast() else { return then(response) }
            for earlier in records { audit.add(earlier) }
            // Only a success waits for its record, and that comes from a worker thread.
            audit.add(record, mayBlock: true) { then(response) }
        }
        let refuse: @Sendable (any Error) -> Void = { [self] in then(refusal($0, head, target, service)) }
        // Where no token is needed passwords are proved, which takes long: few threads do that, and the others go on.
        let isOpen = route?.rule.isOpen ?? true
        (isOpen ? queue.open : queue.signedIn).submit(inBackground: isOpen, refuse: refuse) { [self] turn in
            guard let (route, call) = try prepare(head, target, body, pipe, from: address, service, router, trace, turn)
            else { return }
            if pipe == nil, let slow = try service.slowQueue(route, call) {
                return slow.submit(refuse: refuse) { [self] _ in
                    then(try response(to: call, by: route, of: service, trace))
                }
            }
            guard pipe != nil else { return then(try response(to: call, by: route, of: service, trace)) }
            let transfer = try transfers.begin(for: call.caller)
            movers.submit { [self] activity in
                defer { transfer.end() }
                do {
                    guard case .active = activity else { throw Fault.ending }
                    then(try response(to: call, by: route, of: service, trace))
                } catch {
                    refuse(error)
                }
            }
        }
    }

    /// Sends the body of an answer.
    func send(
        _ stream: (body: Reply.Stream, transfer: Transfer), to output: ResponseOutput,
        then: @escaping @Sendable (_ isWhole: Bool) -> Void
    ) {
        movers.submit { [logger] activity in
            defer { stream.transfer.end() }
            guard case .active = activity else { return then(false) }
            do {
                try stream.body.send(output.write, output)
                then(true)
            } catch {
                if (error as? Fault)?.status != 400 {
                    logger.error("A response was interrupted", metadata: ["reason": "\(error)"])
                }
                then(false)
            }
        }
    }

    private func response(
        to call: Call, by route: Route, of service: Service, _ trace: RequestTrace?
    ) throws -> Response {
        let auditing = ServiceAudit(audit, trace, logger: logger)
        try auditing?.admit(call, by: route, of: service) { services[$0]?.service }
        var reply = try route.handler(call)
        auditing?.note(reply, to: call, by: route, of: service)
        trace?.note(reply)
        if let versions = service.versions, let version = call.version {
            reply.headers += versions.headers(version)
        }
        var response = Response(reply)
        response.id = call.id
        if let stream = reply.stream { response.stream = (stream, try transfers.begin(for: call.caller)) }
        return response
    }

    private func refusal(
        _ error: any Error, _ head: RequestHead, _ target: RequestTarget, _ service: Service
    ) -> Response {
        guard let fault = error as? Fault ?? Self.fault(of: error) else {
            logger.error("A request has failed", metadata: ["reason": "\(error)", "service": "\(service.name)"])
            return Response(
                Fault(500, "An unexpected error prevented the server from fulfilling your request."), service,
                for: head)
        }
        if let detail = fault.detail { logger.error("A request has failed", metadata: ["reason": "\(detail)"]) }
        var response = Response(fault, service, for: head)
        if let versions = service.versions, let version = try? versions.asked(by: head) {
            response.headers += versions.headers(version)
        }
        if fault == RequestQueue.busy || fault == ServiceAudit.overBudget {
            response.headers.append(("Retry-After", "1"))
        }
        if fault.status == 401 {
            response.headers.append(("WWW-Authenticate", service.challenge(base(head, target, service))))
        }
        return response
    }

    /// What the database has to say that clients can do something about.
    private static func fault(of error: any Error) -> Fault? {
        if error as? CryptographyError == .openingFailed { return .undecryptable }
        guard let failure = error as? SQLFailure else { return nil }
        switch failure.kind {
        case .unreachable: return Fault(503, "The database can't be reached. Try again later.", detail: failure.message)
        case .busy: return Fault(503, "The database is busy. Try again later.", detail: failure.message)
        case .tooLong: return .invalid("A name or value is too long.")
        case .unique, .reference, .other: return Fault.fullDatabase(failure)
        }
    }

    private func base(_ head: RequestHead, _ target: RequestTarget, _ service: Service) -> String {
        if let publicURL { return "\(publicURL)/\(service.name)" }
        return "\(target.scheme(head) ?? (isEncrypted ? "https" : "http"))://\(target.host(head))/\(service.name)"
    }

    /// Finds out what is asked for, and whether he may who asks. `nil`: the request waits for its project's turn.
    private func prepare(
        _ head: RequestHead, _ target: RequestTarget, _ body: [UInt8], _ pipe: Inbox?, from address: SocketAddress?,
        _ service: Service,
        _ router: Router, _ trace: RequestTrace?, _ turn: RequestQueue.Turn
    ) throws -> (Route, Call)? {
        guard !service.countsLastSlash || !target.endsWithSlash || target.path.count < 3 else {
            throw Fault(404, "The resource could not be found.")
        }
        let (route, parameters, version) = try find(head, target, service, router)
        guard target.query.count <= Self.mostParameters else {
            throw Fault.invalid("A query has \(Self.mostParameters) parameters at most.")
        }
        let (caller, isByService) = try route.rule.isOpen ? (nil, false) : identify(head, target, service)
        trace?.note(caller)
        // Before parsing: a waiting body is counted in the buffer budget, and its parsed values would not be.
        if let caller, try !turn.begin(for: caller.project?.id ?? caller.user.id) { return nil }
        let json: JSONValue
        do throws(JSONError) {
            json = body.isEmpty ? .null : try JSONValue(parsing: body, depthLimit: service.maxBodyDepth)
        } catch {
            throw Fault.invalid("The body is not valid JSON: \(error)")
        }
        guard !json.hasTooManyMarks else { throw Fault.tooManyMarks }
        // Databases and clients take it for the end of a text.
        guard !json.hasNUL,
            !(parameters.values + target.query.flatMap { [$0.name, $0.value] }).contains(where: { $0.utf8.contains(0) })
        else { throw Fault.invalid("Texts can't have NUL in them.") }
        var call = Call(
            head: head, parameters: parameters, query: target.query, body: json, pipe: pipe, caller: caller,
            base: base(head, target, service), version: version)
        call.isByService = isByService
        call.address = address?.ipAddress
        call.enter(route, of: service)
        call.tell = { [tell, name = service.name] in
            trace?.note($0)
            tell($0, name)
        }
        call.noteUser = { trace?.note(provenUser: $0) }
        call.noteTarget = { trace?.note(target: $0) }
        call.noteChanges = { trace?.note(changes: $0) }
        trace?.note(body: json, for: route)
        if let caller { try route.rule.authorize(caller, call) }
        return (route, call)
    }

    /// Who is calling, and whether a service does it for him. Throws where it is nobody.
    private func identify(
        _ head: RequestHead, _ target: RequestTarget, _ service: Service
    ) throws -> (caller: Caller?, isByService: Bool) {
        func isAllowed(_ caller: Caller) -> Bool {
            guard let rules = caller.allowedRequests else { return true }
            // With the part that is the service's own, and without.
            let paths = [target.path, Array(target.path.dropFirst())].map { "/" + $0.joined(separator: "/") }
            return rules.contains { rule in
                paths.contains { rule.allows(service.name, method: head.methodBytes, path: Array($0.utf8)) }
            }
        }
        let second = try head.string("x-service-token").flatMap(service.caller)
        let isByService = second.map { $0.isService && isAllowed($0) } ?? false
        guard let token = head.string("x-auth-token"),
            let caller = try service.caller(token) ?? (isByService ? service.formerCaller(token) : nil),
            isAllowed(caller)
        else { throw Fault.unauthorized }
        return (caller, isByService)
    }
}

/// Path and query of a request, decoded.
package struct RequestTarget: Sendable {
    /// Without empty parts.
    let path: [String]
    let endsWithSlash: Bool
    let query: [(name: String, value: String)]

    init(_ head: RequestHead) {
        let target = String(decoding: head.pathAndQuery, as: UTF8.self)
        let parts = target.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
        endsWithSlash = parts[0].hasSuffix("/")
        let segments = parts[0].split(separator: "/").map { Self.decoded($0, plusIsBlank: false) }
        // Clients that are set up for Keystone expect it at the root of its port: `http://host:5000/v3`.
        path = segments.isEmpty || segments.first == "v3" ? ["identity"] + segments : segments
        query = (parts.count > 1 ? parts[1] : "").split(separator: "&").map { field in
            let sides = field.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            return (
                Self.decoded(sides[0], plusIsBlank: true),
                sides.count > 1 ? Self.decoded(sides[1], plusIsBlank: true) : ""
            )
        }
    }

    /// Whoever stands in between tells how the client has come.
    func scheme(_ head: RequestHead) -> String? {
        head.string("x-forwarded-proto").flatMap { ["http", "https"].contains($0) ? $0 : nil }
    }

    func host(_ head: RequestHead) -> String { head.host.map { String(decoding: $0, as: UTF8.self) } ?? "localhost" }

    /// Everything but unreserved characters is encoded.
    package static func encoded(_ text: String) -> String {
        String(decoding: PercentEncoding.encoded(text.utf8, keepsSlashes: false), as: UTF8.self)
    }

    /// - Parameter plusIsBlank: as in forms.
    package static func decoded(_ text: Substring, plusIsBlank: Bool) -> String {
        String(decoding: PercentEncoding.decoded(text.utf8, plusIsBlank: plusIsBlank), as: UTF8.self)
    }
}
