import HTTPServer
package import JSON
package import NIOCore

/// Calls the public API of a service in this process, on the calling thread. Routes and rules are the same as for a
/// request from the network. No pool is involved, so services cannot wait for each other in a cycle.
package struct LocalService: Sendable {
    private let service: Service
    private let router: Router
    private let publish: @Sendable (Event) -> Void

    package init(_ service: Service, publish: @escaping @Sendable (Event) -> Void) {
        self.service = service
        self.publish = publish
        router = Router(service.routes)
    }

    /// Makes a request as `caller`, and throws the service's `Fault` if it is refused.
    ///
    /// - Parameters:
    ///   - method: the HTTP method.
    ///   - path: its segments, not encoded.
    ///   - query: its parameters, not encoded.
    ///   - version: the microversion of the request and the response; `nil`: the newest.
    ///   - body: a JSON body.
    ///   - upload: or a source of bytes, which returns `nil` after the last.
    ///   - caller: whose rights apply.
    ///   - requestID: of the request that has caused this one.
    ///   - isByService: false for a request that may do no more than one from the caller's own client.
    ///   - isDryRun: checks the request and changes nothing. Only for updates of routers and ports, and rebuilds.
    /// - Returns: the response. Its `stream` has not been read yet.
    package func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [],
        version: Microversion? = nil, body: JSONValue = .null, upload: (() throws -> ByteBuffer?)? = nil,
        as caller: Caller, requestID: String, isByService: Bool = true, isDryRun: Bool = false
    ) throws -> Reply {
        try send(
            method, path, query: query, version: version, body: body, upload: upload, caller: caller, address: nil,
            requestID: requestID, isByService: isByService, isDryRun: isDryRun)
    }

    /// Passes a client's request on to a route that is open to everybody.
    package func sendWithoutToken(_ method: String, _ path: [String], body: JSONValue, from address: String?) throws
        -> Reply
    {
        try send(
            method, path, query: [], version: nil, body: body, upload: nil, caller: nil, address: address,
            requestID: "req-\(UUIDText.make())", isByService: false, isDryRun: false)
    }

    private func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)], version: Microversion?,
        body: JSONValue, upload: (() throws -> ByteBuffer?)?, caller: Caller?, address: String?, requestID: String,
        isByService: Bool, isDryRun: Bool
    ) throws -> Reply {
        var parser = HTTPRequestParser()
        let target = ([service.name] + path).map { "/" + RequestTarget.encoded($0) }.joined()
        let type = upload == nil ? "application/json" : "application/octet-stream"
        parser.feed(
            ByteBuffer(string: "\(method) \(target) HTTP/1.1\r\nHost: localhost\r\nContent-Type: \(type)\r\n\r\n"))
        guard case .head(let head)? = parser.next(),
            case .found(let route, let parameters) = router.find(method, service.path(path), in: version)
        else { throw Fault(404, "The resource could not be found.") }
        guard !body.hasNUL, !(path + query.map(\.value)).contains(where: { $0.utf8.contains(0) }) else {
            throw Fault.invalid("Text cannot contain NUL characters.")
        }
        let feeder = upload.map(Feeder.init)
        var call = Call(
            head: head, parameters: parameters, query: query, body: body, pipe: feeder?.open(), caller: caller,
            base: "http://localhost/\(service.name)", id: requestID, version: version)
        (call.isByService, call.tell) = (isByService, publish)
        call.isDryRun = isDryRun
        call.address = address
        call.enter(route, of: service)
        guard caller != nil || route.rule.isOpen else { throw Fault.unauthorized }
        if let caller { try route.rule.authorize(caller, call) }
        defer { withExtendedLifetime(feeder) {} }
        do {
            return try route.handler(call)
        } catch is Call.DryRunEnd {
            return Reply(204)
        } catch {
            throw feeder?.error ?? error
        }
    }

    /// Refills an inbox whenever its reader has drained it. Unchecked: only the reading thread touches it.
    private final class Feeder: @unchecked Sendable {
        private let next: () throws -> ByteBuffer?
        private var inbox: Inbox?
        private(set) var error: (any Error)?

        init(_ next: @escaping () throws -> ByteBuffer?) { self.next = next }

        func open() -> Inbox {
            let inbox = Inbox(isPaused: true) { [weak self] in self?.fill() }
            self.inbox = inbox
            return inbox
        }

        private func fill() {
            do {
                while let bytes = try next() { if inbox?.push(bytes) ?? true { return } }
                inbox?.end()
            } catch {
                self.error = error
                inbox?.end(.invalid("The upload was interrupted."))
            }
        }
    }
}

extension Caller {
    /// A service that finishes work which it has already authorized for a project. Operations act as this caller,
    /// because they outlive tokens and must not store any.
    package static func service(_ name: String, in project: String) -> Caller {
        let domain = Named(id: "default", name: "Default")
        return Caller(
            user: Named(id: name, name: name), domain: domain,
            scope: .project(Named(id: project, name: project), domain: domain),
            roles: ["admin", "member", "reader", "service"])
    }
}
