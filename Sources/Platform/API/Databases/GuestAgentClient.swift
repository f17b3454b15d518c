import JSON
package import PlatformKit

/// The agent in a server's guest, on any host. See `Documentation/formats/database-agent.md`.
package struct GuestAgentClient: Sendable {
    /// One line to the agent.
    private struct Request<Arguments: Document>: Document {
        var id = ""
        var method = ""
        var arguments = Arguments()
    }

    /// One line from the agent.
    private struct Response: Document {
        /// Why it has refused a request.
        struct Failure: Document {
            var code, message: String?
        }

        static let envelope: Envelope = "response"

        var result: JSONValue?
        var error: Failure?
    }

    package static let malformed = Fault(502, "The guest's agent has sent a malformed response.")

    private static let coding = Coding(.response, dialect: Dialect { $0.hasStrictTypes = true })
    private static let maxMessageCharacters = 500
    private static let statuses: [String: UInt16] = [
        "invalid": 400, "not_found": 404, "exists": 409, "wrong_state": 422, "unsupported": 501,
    ]

    private let service: LocalService
    private let server: ServerID
    private let requestID: String
    private let world: World

    /// `service` is the compute service. Acts with a service's rights: the caller has authorized the work.
    package init(_ service: LocalService, server: ServerID, requestID: String, world: World) {
        self.service = service
        self.server = server
        self.requestID = requestID
        self.world = world
    }

    /// Returns the result, which has no NUL characters and is otherwise untrusted. Blocks.
    ///
    /// - Throws: a `Fault`. After a 503 the request may still take effect.
    package func send<Result: Document>(_ method: String, _ arguments: some Document, seconds: Int) throws -> Result {
        var exchange = GuestChannelRequest()
        exchange.request = Request(id: world.newID(), method: method, arguments: arguments).requestBody()
        exchange.seconds = seconds
        let reply: Reply
        do {
            reply = try service.send(
                "POST", ["v2.1", "servers", server.text, "guest-channel"], body: exchange.requestBody(),
                as: .service("guest-agent-client", in: "service"), requestID: requestID)
        } catch let fault as Fault where fault.status == 404 {
            throw Fault(503, "The server does not exist.")
        }
        guard let response = try? reply.view(Response.self) else { throw Self.malformed }
        if let code = response.error?.code, let message = response.error?.message {
            let parts = message.unicodeScalars.prefix(Self.maxMessageCharacters).map {
                $0.properties.generalCategory == .control ? " " : String($0)
            }
            throw Fault(Self.statuses[code] ?? 502, parts.joined())
        }
        guard let json = response.result, Self.isStorable(json), let result = try? Result(json: json, Self.coding)
        else { throw Self.malformed }
        return result
    }

    private static func isStorable(_ value: JSONValue) -> Bool {
        value.string?.utf8.contains(0) != true && (value.array ?? []).allSatisfy(isStorable)
            && (value.members ?? []).allSatisfy { !$0.name.utf8.contains(0) && isStorable($0.value) }
    }
}
