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

    /// The servers of the caller's project that have a tag.
    package func servers(tagged tag: String) throws -> [ServerView] {
        try send("GET", ["servers", "detail"], query: [("tags", tag)]).read([ServerView].self, "servers")
    }

    /// Starts to build a server, in a server group if one is given.
    package func create(_ server: NewServer, in group: String?) throws {
        let body: JSONValue = ["server": ValueEncoder.encode(server, omittingNil: true)]
        let hints = group.map { [JSONMember("os:scheduler_hints", ["group": .string($0)])] } ?? []
        try send("POST", ["servers"], body: body.with(hints))
    }

    /// A server's action log, newest first.
    package func actions(of server: String) throws -> [ServerActionView] {
        try send("GET", ["servers", server, "os-instance-actions"]).read([ServerActionView].self, "instanceActions")
    }

    /// Starts to attach a volume.
    package func attach(volume: String, to server: String) throws {
        let body: JSONValue = ["volumeAttachment": ["volumeId": .string(volume)]]
        try send("POST", ["servers", server, "os-volume_attachments"], body: body)
    }

    /// Starts to detach a volume.
    package func detach(volume: String, from server: String) throws {
        try send("DELETE", ["servers", server, "os-volume_attachments", volume])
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

    /// `nil` if there is none, or the caller may not see it.
    package func find(flavor id: String) throws -> FlavorView? {
        guard !id.isEmpty, id != "detail" else { return nil }
        return try unlessMissing { try send("GET", ["flavors", id]).read(FlavorView.self, "flavor") }
    }

    /// The first page of the flavors that the caller may see.
    package func flavors() throws -> [FlavorView] {
        try send("GET", ["flavors", "detail"]).read([FlavorView].self, "flavors")
    }

    package func zones() throws -> [ComputeZoneView] {
        try send("GET", ["os-availability-zone"]).read([ComputeZoneView].self, "availabilityZoneInfo")
    }

    /// Those of the caller's project.
    package func serverGroups() throws -> [ServerGroupView] {
        try send("GET", ["os-server-groups"]).read([ServerGroupView].self, "server_groups")
    }

    package func createServerGroup(named name: String, policy: String) throws -> ServerGroupView {
        let body: JSONValue = ["server_group": ["name": .string(name), "policy": .string(policy)]]
        return try send("POST", ["os-server-groups"], body: body).read(ServerGroupView.self, "server_group")
    }

    /// Deletes a server group, unless it is gone.
    package func delete(serverGroup id: String) throws {
        _ = try unlessMissing { try send("DELETE", ["os-server-groups", id]) }
    }

    /// Lets a project have any number of servers and server groups.
    package func liftQuotas(of project: String) throws {
        let limits = unlimited("instances", "cores", "ram", "server_groups", "server_group_members")
        try send("PUT", ["os-quota-sets", project], body: ["quota_set": limits])
    }

    @discardableResult
    func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [], body: JSONValue = .null
    ) throws -> Reply {
        try service.send(method, ["v2.1"] + path, query: query, body: body, as: caller, requestID: requestID)
    }
}
