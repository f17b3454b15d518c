import JSON
package import PlatformKit

/// Whether the members of a server group must, or only should, be on one host or apart.
package enum ServerGroupPolicy: String, FieldChoice {
    case affinity
    case antiAffinity = "anti-affinity"
    case softAffinity = "soft-affinity"
    case softAntiAffinity = "soft-anti-affinity"
}

/// The settings of a server group's policy.
package struct ServerGroupRules: Document {
    @Field([.omitsNil, .int32(min: 1)]) package var maxServerPerHost: Int?

    package init() {}
}

/// Servers that are kept on one host, or apart.
package struct ServerGroupView: Document {
    package static let envelope: Envelope = "server_group"

    @Field package var id: ServerGroupID
    package var name = ""
    package var members: [ServerID] = []
    @Field(.until(63)) package var policies: [ServerGroupPolicy] = []
    @Field(.until(63)) package var metadata = EmptyDocument()
    @Field(.since(64)) package var policy: ServerGroupPolicy
    @Field(.since(64)) package var rules = ServerGroupRules()
    @Field(.since(13)) package var projectID: String
    @Field(.since(13)) package var userID: String

    package init() {}
}

/// `POST /os-server-groups`.
package struct CreateServerGroupRequest: Document {
    package static let envelope: Envelope = "server_group"

    @Field(.printableName) package var name: String
    @Field([.until(63), .count(1...1), .during(1...14, .each(.oneOf(["affinity", "anti-affinity"])))])
    private var policies: [ServerGroupPolicy]
    @Field(.since(64)) package var policy: ServerGroupPolicy
    @Field(.since(64)) package var rules: ServerGroupRules?

    package init() {}

    package mutating func validate(_ coding: Coding) throws {
        if let only = policies.first { policy = only }
        guard rules?.maxServerPerHost == nil || policy == .antiAffinity else {
            throw Fault.invalid("Only anti-affinity supports rules.")
        }
    }
}

extension ComputeClient {
    /// Those of the caller's project.
    package func serverGroups() throws -> [ServerGroupView] { try send("GET", ["os-server-groups"]).view() }

    package func createServerGroup(named name: String, policy: ServerGroupPolicy) throws -> ServerGroupView {
        var request = CreateServerGroupRequest()
        request.name = name
        request.policy = policy
        return try send("POST", ["os-server-groups"], body: request.requestBody()).view()
    }

    /// Deletes a server group, unless it is gone.
    package func delete(serverGroup id: ServerGroupID) throws {
        _ = try unlessMissing { try send("DELETE", ["os-server-groups", id.text]) }
    }
}
