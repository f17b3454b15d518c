import ServiceAPI
import PlatformKit
import SQL

/// The small parts of a server: addresses, password, security groups and lock.
struct ServerDetails: Sendable {
    let context: Context

    var routes: [Route] {
        let password = "/servers/{id}/os-server-password"
        return [
            Route(.get, "/servers/{id}/ips", .reader("ips:index"), .returns("addresses"), run: listAddresses),
            Route(.get, "/servers/{id}/ips/{network}", .reader("ips:show"), run: showAddresses),
            Route(.get, password, .reader("os-server-password:show"), .returns("password"), run: showPassword),
            Route(.delete, password, .writer("os-server-password:clear"), run: clearPassword),
            Route(.get, "/servers/{id}/os-security-groups", .reader("os-security-groups:list"), run: listGroups),
            Route(.get, "/servers/{id}/topology", .reader("server-topology"), .since(78), run: showTopology),
        ]
    }

    var actions: [RouteAction] {
        let lockRule = Rule.writer("os-lock-server:lock")
        return [
            RouteAction("lock", lockRule, [202, .until(72)]) { (call: Call) in try lock(call, LockRequest()) },
            RouteAction("lock", lockRule, [202, .since(73)], run: lock),
            RouteAction("unlock", .writer("os-lock-server:unlock"), 202, run: unlock),
            RouteAction("os-resetState", .admin("os-admin-actions:reset_state"), 202, run: resetState),
            RouteAction("addSecurityGroup", .writer("os-security-groups:add"), 202) { call, request in
                try changeGroups(call, request, adds: true)
            },
            RouteAction("removeSecurityGroup", .writer("os-security-groups:remove"), 202) { call, request in
                try changeGroups(call, request, adds: false)
            },
        ]
    }

    private func listAddresses(_ call: Call) throws -> AddressList {
        try? NetworkCache(context: context).refresh(id: context.server(call).id)
        return try context.server(call).addresses.brief
    }

    private func showAddresses(_ call: Call) throws -> AddressList {
        let found = try listAddresses(call).entries.filter { $0.name == call["network"] }
        guard !found.isEmpty else { throw Fault(404, "Instance is not a member of specified network") }
        return AddressList(found)
    }

    private func showPassword(_ call: Call) throws -> String { try context.server(call).postedPassword ?? "" }

    private func clearPassword(_ call: Call) throws -> NoContent {
        try context.update(call) { server, _ in server.postedPassword = nil }
        return .done
    }

    private func showTopology(_ call: Call) throws -> TopologyView {
        _ = try context.server(call)
        return TopologyView()
    }

    // MARK: Actions

    private func lock(_ call: Call, _ request: LockRequest) throws -> NoContent {
        try context.update(call, event: "lock") { server, change in
            guard server.lockedBy != "admin" || call.isAdmin else { return }
            let isOwner = server.projectID == call.caller?.project?.id
            server.lockedBy = isOwner ? "owner" : "admin"
            server.lockedReason = request.lockedReason
            try ServerAction.record("lock", of: server, call, change)
        }
        return .done
    }

    private func unlock(_ call: Call) throws -> NoContent {
        try context.update(call, event: "unlock") { server, change in
            guard server.lockedBy != "admin" || call.isAdmin else {
                throw Fault.forbidden("os_compute_api:os-lock-server:unlock:unlock_override")
            }
            (server.lockedBy, server.lockedReason) = (nil, nil)
            try ServerAction.record("unlock", of: server, call, change)
        }
        return .done
    }

    /// A job cannot get stuck, so one that is running is left to finish, and keeps its task state.
    private func resetState(_ call: Call, _ request: ResetStateRequest) throws -> NoContent {
        try context.update(call) { server, _ in
            guard ![.resized, .shelved].contains(server.vmState) else {
                throw Fault.conflict("Confirm or revert the resize, or unshelve the server, first.")
            }
            server.vmState = request.state == .active ? .active : .error
        }
        return .done
    }

    private func changeGroups(_ call: Call, _ request: SecurityGroupChoice, adds: Bool) throws -> NoContent {
        let (server, client) = (try context.server(call), context.networks(as: try call.user, call.id))
        try server.requireUnlocked(call)
        let plan = NetworkPlan(context: context, call: call, project: server.projectID)
        let group = try plan.securityGroup(request.name, missing: 404)
        let ports = try client.list(PortView.self, where: \.id, in: server.portIDs)
        let changed = ports.filter { $0.securityGroups.contains(group) != adds }
        guard adds || !changed.isEmpty else { throw Fault(404, "The server does not have that security group.") }
        guard !ports.isEmpty, changed.allSatisfy(\.portSecurityEnabled) else {
            throw Fault.invalid("Security groups need ports with port security.")
        }
        for port in changed {
            let groups = port.securityGroups.filter { $0 != group } + (adds ? [group] : [])
            try client.update(port.id, PortView { $0.securityGroups = groups })
        }
        try NetworkCache(context: context).refresh(id: server.id)
        return .done
    }

    private func listGroups(_ call: Call) throws -> [ProxySecurityGroupView] {
        let client = context.networks(as: try call.user, call.id)
        let ports = try client.list(PortView.self, where: \.id, in: context.server(call).portIDs)
        let groups = try client.list(SecurityGroupView.self, where: \.id, in: ports.flatMap(\.securityGroups))
        return try groups.map { try SecurityGroupViews(client: client).group($0) }
    }
}

/// Keeps all but administrators from changing a server.
private struct LockRequest: Document {
    @Field(.text) var lockedReason: String?
}

/// Overwrites a server's state.
private struct ResetStateRequest: Document {
    enum State: String, FieldChoice { case active, error }

    @Field var state: State
}

/// A security group to add or remove, by its name or id.
private struct SecurityGroupChoice: Document {
    @Field(.printableName) var name: String
}

/// Guests have no NUMA nodes and no memory page size of their own.
private struct TopologyView: Document {
    var nodes: [EmptyDocument] = []
    var pagesizeKB = Null()
}
