import JSON
package import PlatformKit

/// The compute API at its newest microversion, as other services use it. Calls block.
package struct ComputeClient: Sendable {
    private let service: LocalService
    private let caller: Caller
    private let requestID: String

    package init(_ service: LocalService, as caller: Caller, requestID: String) {
        self.service = service
        self.caller = caller
        self.requestID = requestID
    }

    /// `nil` if there is none, or the caller may not see it.
    package func find(server id: String) throws -> ServerView? {
        try unlessMissing { try send("GET", ["servers", id]).read(ServerView.self, "server") }
    }

    /// Starts an action, such as `os-stop`.
    package func act(on server: String, _ action: String, _ arguments: some Encodable = JSONValue.null) throws {
        try send(
            "POST", ["servers", server, "action"], body: [action: ValueEncoder.encode(arguments, omittingNil: true)])
    }

    /// Starts to delete a server, unless it is gone.
    package func delete(server id: String) throws { _ = try unlessMissing { try send("DELETE", ["servers", id]) } }

    /// Has a server's guest see that one of its volumes has grown. Only for services.
    package func report(extended volume: String, of server: String) throws {
        let event: JSONValue = ["name": "volume-extended", "server_uuid": .string(server), "tag": .string(volume)]
        try send("POST", ["os-server-external-events"], body: ["events": [event]])
    }

    @discardableResult
    func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [], body: JSONValue = .null
    ) throws -> Reply {
        try service.send(method, ["v2.1"] + path, query: query, body: body, as: caller, requestID: requestID)
    }
}
