package import JSON
package import PlatformKit

/// The agent in a server's guest, on any host. See `Documentation/formats/database-agent.md`.
package struct GuestAgentClient: Sendable {
    private static let maxMessageCharacters = 500
    private static let statuses: [String: UInt16] = [
        "invalid": 400, "not_found": 404, "exists": 409, "wrong_state": 422, "unsupported": 501,
    ]

    private let service: LocalService
    private let server, requestID: String
    private let world: World

    /// `service` is the compute service. Acts with a service's rights: the caller has authorized the work.
    package init(_ service: LocalService, server: String, requestID: String, world: World) {
        (self.service, self.server, self.requestID, self.world) = (service, server, requestID, world)
    }

    /// Returns the result, which is an object without NUL characters and otherwise untrusted. Blocks.
    ///
    /// - Throws: a `Fault`. After a 503 the request may still take effect.
    @discardableResult
    package func send(_ method: String, _ arguments: JSONValue, seconds: Int) throws -> JSONValue {
        let request: JSONValue = ["id": .string(world.newID()), "method": .string(method), "arguments": arguments]
        let response: JSONValue?
        do {
            response = try service.send(
                "POST", ["v2.1", "servers", server, "guest-channel"],
                body: ["request": request, "seconds": .integer(seconds)],
                as: .service("guest-agent-client", in: "service"),
                requestID: requestID
            ).body?["response"]
        } catch let fault as Fault where fault.status == 404 {
            throw Fault(503, "The server does not exist.")
        }
        if let code = response?["error"]?["code"]?.string, let message = response?["error"]?["message"]?.string {
            let parts = message.unicodeScalars.prefix(Self.maxMessageCharacters).map {
                $0.properties.generalCategory == .control ? " " : String($0)
            }
            throw Fault(Self.statuses[code] ?? 502, parts.joined())
        }
        guard let result = response?["result"], result.members != nil, Self.isStorable(result) else {
            throw Fault(502, "The guest's agent has sent a malformed response.")
        }
        return result
    }

    private static func isStorable(_ value: JSONValue) -> Bool {
        value.string?.utf8.contains(0) != true && (value.array ?? []).allSatisfy(isStorable)
            && (value.members ?? []).allSatisfy { !$0.name.utf8.contains(0) && isStorable($0.value) }
    }
}
