package import Access
package import HTTPServer
package import JSON
package import NIOCore
package import SQL

/// A request to a service, taken apart.
package struct Call: Sendable {
    package let head: RequestHead
    /// What stands in the places of a route's path, decoded.
    package let parameters: [String: String]
    /// In the order they came, decoded.
    package let query: [(name: String, value: String)]
    /// `null` where there is none.
    package let body: JSONValue
    /// The body, where the route takes it while it comes.
    package let pipe: Inbox?
    /// `nil` on routes that are open to everybody.
    package private(set) var caller: Caller?
    /// The service as the client reaches it: `http://host:5000/identity`
    package let base: String
    /// What the client is told that this request is called.
    package let id: String
    /// What the answer is to be turned into; handlers know the newest version alone.
    package let version: Microversion?
    /// Whether a service makes the request for the caller (`X-Service-Token`).
    package internal(set) var isByService = false
    /// Only `LocalService` sets it, for routes that call `endIfDryRun`.
    var isDryRun = false
    /// Of the service.
    package internal(set) var dialect = Dialect()
    /// Of the client.
    package internal(set) var address: String?
    /// `Service.recordEvents` for this request, as the client has sent it.
    package private(set) var recordEvents: @Sendable (Reply, SQLConnection) throws -> Void = { _, _ in }
    /// Publishes an event that describes no change, and so has no transaction.
    package internal(set) var tell: @Sendable (Event) -> Void = { _ in }
    /// Tells the logs who has proved their password, on a route that needs no token and issues none.
    package internal(set) var noteUser: @Sendable (Caller.Named) -> Void = { _ in }
    /// Tells the audit log of a resource that the request does not name, or of a secret that its response holds.
    package internal(set) var noteTarget: @Sendable (AuditTarget) -> Void = { _ in }
    /// Gives the audit log its `changes`, in place of the switches that it finds in the body. They must hold no secret.
    package internal(set) var noteChanges: @Sendable (String) -> Void = { _ in }

    package init(
        head: RequestHead, parameters: [String: String] = [:], query: [(name: String, value: String)] = [],
        body: JSONValue = .null, pipe: Inbox? = nil, caller: Caller? = nil, base: String,
        id: String = "req-\(UUIDText.make())", version: Microversion? = nil
    ) {
        self.head = head
        self.parameters = parameters
        self.query = query
        self.body = body
        self.pipe = pipe
        self.caller = caller
        self.base = base
        self.id = id
        self.version = version
    }

    /// Takes on what the service does for all its requests.
    mutating func enter(_ route: Route, of service: Service) {
        dialect = service.dialect
        recordEvents = { [call = self, record = service.recordEvents] in try record(route, call, $0, $1) }
    }

    /// The same from the same caller, for something else.
    package func with(
        parameters: [String: String]? = nil, query: [(name: String, value: String)]? = nil, body: JSONValue? = nil
    ) -> Call {
        var call = Call(
            head: head, parameters: parameters ?? self.parameters, query: query ?? self.query, body: body ?? self.body,
            pipe: pipe, caller: caller, base: base, id: id, version: version)
        (call.isByService, call.address, call.tell) = (isByService, address, tell)
        call.dialect = dialect
        call.recordEvents = recordEvents
        call.noteUser = noteUser
        call.noteTarget = noteTarget
        call.noteChanges = noteChanges
        return call
    }

    /// This request as if its token were for another project. A restore uses it to give its result to the project that
    /// owns the source, which only an administrator can do. `nil` if that project does not exist.
    package func acting(in project: String, _ world: World) throws -> Call? {
        guard caller?.project?.id != project else { return self }
        guard let caller, caller.isAdmin else { throw Fault(403, "Only an administrator can act in another project.") }
        guard try world.projectState(project) != .deleted else { return nil }
        var call = self
        call.caller = Caller(
            user: caller.user, domain: caller.domain,
            scope: .project(Caller.Named(id: project, name: project), domain: caller.domain), roles: caller.roles,
            program: caller.program, trust: caller.trust, allowedRequests: caller.allowedRequests,
            credential: caller.credential)
        return call
    }

    /// What stands in a place of the path.
    package subscript(parameter: String) -> String { parameters[parameter] ?? "" }

    /// The first value of a query parameter.
    package func query(_ name: String) -> String? { query.first { $0.name == name }?.value }

    /// Whether a query parameter is there and does not say no: `?include_names` and `?include_names=1`.
    package func isWanted(_ name: String) -> Bool {
        query(name).map { !["0", "false", "no", "off"].contains($0.lowercased()) } ?? false
    }

    /// What was asked for, with other values for some of its parameters, or without those that have `nil`.
    package func url(with others: [(name: String, value: String?)] = []) -> String {
        let path = String(decoding: head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }, as: UTF8.self)
        let fields = query.filter { field in !others.contains { $0.name == field.name } }
        let parameters = (fields.map { ($0.name, $0.value) } + others).compactMap { name, value in
            value.map { "\(RequestTarget.encoded(name))=\(RequestTarget.encoded($0))" }
        }
        let origin = base.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false).prefix(3)
        return origin.joined(separator: "/") + path
            + (parameters.isEmpty ? "" : "?" + parameters.joined(separator: "&"))
    }

    /// As `url`, from the service on: `/v2/images?limit=20`
    package func path(with others: [(name: String, value: String?)]) -> String {
        String(url(with: others).dropFirst(base.count))
    }

    /// A header's value as text. An empty header counts as absent.
    package func header(_ name: StaticString) -> String? { head.string(name).flatMap { $0.isEmpty ? nil : $0 } }

    /// The object that the body has under this name.
    package func object(_ name: String) throws(Fault) -> JSONValue {
        guard let object = body[name], object.members != nil else {
            throw .invalid("Invalid input: '\(name)' is a required property")
        }
        return object
    }
}

/// What a service answers.
package struct Reply: Sendable {
    package var status: UInt16
    /// `nil`: there is none.
    package var body: JSONValue?
    /// Of the body.
    package var type = "application/json"
    package var headers: [(name: String, value: String)]
    /// Instead of a document: bytes that are sent while they are made.
    package var stream: Stream?
    /// Instead of a body; see `Direct`.
    var directView: (any Sendable)?

    package struct Stream: Sendable {
        /// Gets the client's connection too, if there is one, and may send bytes there in place of `write`.
        package typealias Send =
            @Sendable (_ write: @escaping (ByteBuffer) throws -> Void, _ output: ResponseOutput?) throws -> Void

        package let length: Int64
        let send: Send

        package init(
            length: Int64, produce: @escaping @Sendable (_ write: @escaping (ByteBuffer) throws -> Void) throws -> Void
        ) {
            self.init(length: length, sending: { write, _ in try produce(write) })
        }

        package init(length: Int64, sending send: @escaping Send) {
            self.length = length
            self.send = send
        }

        /// Hands all bytes on, piece by piece, and may block.
        package func produce(_ write: @escaping (ByteBuffer) throws -> Void) throws { try send(write, nil) }
    }

    package init(_ status: UInt16 = 200, _ body: JSONValue? = nil, headers: [(name: String, value: String)] = []) {
        self.status = status
        self.body = body
        self.headers = headers
    }

    /// 204
    package static let done = Reply(204)
}
