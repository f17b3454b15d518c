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
    package func find(server id: ServerID) throws -> ServerView? {
        try unlessMissing { try send("GET", ["servers", id.text]).view(ServerView.self) }
    }

    /// For how many seconds a server's guest has been running. It asks the host. For administrators.
    package func uptime(of id: ServerID) throws -> Int? {
        try send("GET", ["servers", id.text, "diagnostics"]).view(GuestDiagnostics.self).uptime
    }

    /// The servers of the caller's project that have a tag.
    package func servers(tagged tag: String) throws -> [ServerView] {
        try send("GET", ["servers", "detail"], query: ServerQuery { $0.tags = [tag] }.parameters).view()
    }

    /// Starts to build a server, in a server group if one is given.
    package func create(_ server: CreateServerRequest, in group: ServerGroupID?) throws {
        try send("POST", ["servers"], body: CreateServerBody(server, in: group).requestBody())
    }

    /// A server's action log, newest first.
    package func actions(of server: ServerID) throws -> [ServerActionView] {
        try send("GET", ["servers", server.text, "os-instance-actions"]).view()
    }

    /// Starts to attach a volume.
    package func attach(volume: VolumeID, to server: ServerID) throws {
        let request = AttachServerVolumeRequest { $0.volumeID = volume }
        try send("POST", ["servers", server.text, "os-volume_attachments"], body: request.requestBody())
    }

    /// Starts to detach a volume.
    package func detach(volume: VolumeID, from server: ServerID) throws {
        try send("DELETE", ["servers", server.text, "os-volume_attachments", volume.text])
    }

    /// Starts an action.
    package func act(on server: ServerID, _ action: some ServerActionRequest) throws {
        try send("POST", ["servers", server.text, "action"], body: action.requestBody())
    }

    package func act(on server: ServerID, _ action: BareServerAction) throws {
        try send("POST", ["servers", server.text, "action"], body: action.requestBody())
    }

    /// Starts to delete a server, unless it is gone.
    package func delete(server id: ServerID) throws {
        _ = try unlessMissing { try send("DELETE", ["servers", id.text]) }
    }

    /// Has a server's guest see that one of its volumes has grown. Only for services.
    package func report(extended volume: VolumeID, of server: ServerID) throws {
        var event = ExternalServerEvent()
        event.name = .volumeExtended
        event.serverID = server
        event.tag = volume.text
        try send("POST", ["os-server-external-events"], body: [event].requestBody())
    }

    @discardableResult
    func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [], body: JSONValue = .null
    ) throws -> Reply {
        try service.send(method, ["v2.1"] + path, query: query, body: body, as: caller, requestID: requestID)
    }
}
