import JSON
import ServiceAPI
import PlatformKit
import SQL

/// The small parts of a server: metadata, tags, addresses, password, security groups and lock.
struct ServerDetails: Sendable {
    let context: Context

    var routes: [Route] { metadata + tags + others }

    var actions: [Action] {
        [
            Action("lock", .writer("os-lock-server:lock"), lock),
            Action("unlock", .writer("os-lock-server:unlock"), unlock),
            Action("os-resetState", .admin("os-admin-actions:reset_state"), resetState),
            Action("addSecurityGroup", .writer("os-security-groups:add")) { try changeGroups($0, adds: true) },
            Action("removeSecurityGroup", .writer("os-security-groups:remove")) { try changeGroups($0, adds: false) },
        ]
    }

    @discardableResult
    private func change(_ call: Call, event: String = "update", _ body: (inout Server, Change) throws -> Void) throws
        -> Server
    {
        try context.write(locking: [.server(call["id"])]) { change in
            var server = try call.server(in: change.rows)
            try body(&server, change)
            try change.save(&server, event: event)
            return server
        }
    }

    /// Changes metadata or tags, which is possible during any task.
    @discardableResult
    private func label(_ call: Call, _ body: (inout Server) throws -> Void) throws -> Server {
        try change(call) { server, change in
            let (tasks, before) = (server.taskState.map { [$0] } ?? [], server.metadata.count)
            try server.require([.active, .paused, .suspended, .stopped], to: "update", call, during: tasks)
            try body(&server)
            guard server.metadata.count > before else { return }
            try Usage.require("metadata_items", total: server.metadata.count, in: server.projectID, change.rows)
            try Validation.metadata(server.metadata)
        }
    }

    private var metadata: [Route] {
        let (path, read, write) = (
            "/servers/{id}/metadata", Rule.reader("server-metadata:show"), Rule.writer("server-metadata:update")
        )
        @Sendable func items(_ call: Call, _ name: String) throws -> [String: String] {
            try Validation.metadata(call.decode(name, as: [String: String].self))
        }
        return [
            Route("GET", path, read) { Reply(200, ["metadata": try context.server($0).metadata.stored]) },
            Route("POST", path, write) { call in
                let server = try label(call) { $0.metadata.merge(try items(call, "metadata")) { $1 } }
                return Reply(200, ["metadata": server.metadata.stored])
            },
            Route("PUT", path, write) { call in
                Reply(200, ["metadata": try label(call) { $0.metadata = try items(call, "metadata") }.metadata.stored])
            },
            Route("GET", path + "/{key}", read) { call in
                guard let value = try context.server(call).metadata[call["key"]] else {
                    throw Fault.notFound("Metadata item", call["key"])
                }
                return Reply(200, ["meta": [call["key"]: value.stored]])
            },
            Route("PUT", path + "/{key}", write) { call in
                let item = try items(call, "meta")
                guard Array(item.keys) == [call["key"]] else { throw Fault.invalid("Request body and URI mismatch") }
                try label(call) { $0.metadata.merge(item) { $1 } }
                return Reply(200, ["meta": item.stored])
            },
            Route("DELETE", path + "/{key}", write) { call in
                try label(call) { server in
                    guard server.metadata.removeValue(forKey: call["key"]) == nil else { return }
                    throw Fault.notFound("Metadata item", call["key"])
                }
                return .done
            },
        ]
    }

    private var tags: [Route] {
        let (path, read, write) = (
            "/servers/{id}/tags", Rule.reader("os-server-tags:show"), Rule.writer("os-server-tags:update")
        )
        let minors = 26...latest
        return [
            Route("GET", path, read, in: minors) { Reply(200, ["tags": try context.server($0).tags.stored]) },
            Route("PUT", path, write, in: minors) { call in
                let tags = try Validation.tags(call.decode("tags"))
                return Reply(200, ["tags": try label(call) { $0.tags = tags }.tags.stored])
            },
            Route("DELETE", path, write, in: minors) { call in
                try label(call) { $0.tags.removeAll() }
                return .done
            },
            Route("GET", path + "/{tag}", read, in: minors) { call in
                guard try context.server(call).tags.contains(call["tag"]) else {
                    throw Fault.notFound("Tag", call["tag"])
                }
                return .done
            },
            Route("PUT", path + "/{tag}", write, in: minors) { call in
                var isNew = false
                try label(call) { server in
                    isNew = !server.tags.contains(call["tag"])
                    if isNew { server.tags = try Validation.tags(Array(server.tags) + [call["tag"]]) }
                }
                return isNew ? Reply(201, headers: [("Location", call.url())]) : .done
            },
            Route("DELETE", path + "/{tag}", write, in: minors) { call in
                try label(call) { server in
                    guard server.tags.contains(call["tag"]) else { throw Fault.notFound("Tag", call["tag"]) }
                    server.tags.removeAll { $0 == call["tag"] }
                }
                return .done
            },
        ]
    }

    private var others: [Route] {
        [
            Route("GET", "/servers/{id}/ips", .reader("ips:index")) {
                Reply(200, ["addresses": .object(try addresses($0))])
            },
            Route("GET", "/servers/{id}/ips/{network}", .reader("ips:show")) { call in
                let found = try addresses(call).filter { $0.name == call["network"] }
                guard !found.isEmpty else { throw Fault(404, "Instance is not a member of specified network") }
                return Reply(200, .object(found))
            },
            Route("GET", "/servers/{id}/os-server-password", .reader("os-server-password:show")) {
                Reply(200, ["password": (try context.server($0).postedPassword ?? "").stored])
            },
            Route("DELETE", "/servers/{id}/os-server-password", .writer("os-server-password:clear")) { call in
                try change(call) { server, _ in server.postedPassword = nil }
                return .done
            },
            Route("GET", "/servers/{id}/os-security-groups", .reader("os-security-groups:list"), listGroups),
            // Guests have no NUMA nodes and no memory page size of their own.
            Route("GET", "/servers/{id}/topology", .reader("server-topology"), in: 78...latest) { call in
                _ = try context.server(call)
                return Reply(200, ["nodes": [], "pagesize_kb": .null])
            },
        ]
    }

    private func addresses(_ call: Call) throws -> [JSONMember] {
        try? NetworkCache(context: context).refresh(id: context.server(call).id)
        return ServerViews.brief(addresses: try context.server(call).addresses.stored)
    }

    // MARK: Actions

    private func lock(_ call: Call) throws -> Reply {
        struct Request: Decodable { let lockedReason: String? }
        let reason = call.minor >= 73 ? try (call.request("lock") as Request).lockedReason : nil
        try change(call, event: "lock") { server, change in
            guard server.lockedBy != "admin" || call.isAdmin else { return }
            let isOwner = server.projectID == call.caller?.project?.id
            (server.lockedBy, server.lockedReason) = (
                isOwner ? "owner" : "admin", try Validation.length(reason, "locked_reason")
            )
            try ServerAction.record("lock", of: server, call, change)
        }
        return .accepted
    }

    private func unlock(_ call: Call) throws -> Reply {
        try change(call, event: "unlock") { server, change in
            guard server.lockedBy != "admin" || call.isAdmin else {
                throw Fault.forbidden("os_compute_api:os-lock-server:unlock:unlock_override")
            }
            (server.lockedBy, server.lockedReason) = (nil, nil)
            try ServerAction.record("unlock", of: server, call, change)
        }
        return .accepted
    }

    /// A job cannot get stuck, so one that is running is left to finish, and keeps its task state.
    private func resetState(_ call: Call) throws -> Reply {
        enum State: String, Decodable { case active, error }
        struct Request: Decodable { let state: State }
        let request: Request = try call.request("os-resetState")
        try change(call) { server, _ in
            guard ![.resized, .shelved].contains(server.vmState) else {
                throw Fault.conflict("Confirm or revert the resize, or unshelve the server, first.")
            }
            server.vmState = request.state == .active ? .active : .error
        }
        return .accepted
    }

    private func changeGroups(_ call: Call, adds: Bool) throws -> Reply {
        struct Request: Decodable { let name: String }
        let request: Request = try call.request(adds ? "addSecurityGroup" : "removeSecurityGroup")
        let (server, client) = (try context.server(call), context.networks(as: try call.user, call.id))
        try server.requireUnlocked(call)
        let plan = NetworkPlan(context: context, call: call, project: server.projectID)
        let group = try plan.securityGroup(Validation.name(request.name), missing: 404)
        let ports = try client.list(PortView.self, where: "id", in: server.portIDs)
        let changed = ports.filter { $0.securityGroups.contains(group) != adds }
        guard adds || !changed.isEmpty else { throw Fault(404, "The server does not have that security group.") }
        guard !ports.isEmpty, changed.allSatisfy(\.portSecurityEnabled) else {
            throw Fault.invalid("Security groups need ports with port security.")
        }
        for port in changed {
            let groups = port.securityGroups.filter { $0 != group } + (adds ? [group] : [])
            try client.update(port.id, PortFields(securityGroups: groups))
        }
        try NetworkCache(context: context).refresh(id: server.id)
        return .accepted
    }

    private func listGroups(_ call: Call) throws -> Reply {
        let client = context.networks(as: try call.user, call.id)
        let ports = try client.list(PortView.self, where: "id", in: context.server(call).portIDs)
        let groups = try client.list(SecurityGroupView.self, where: "id", in: ports.flatMap(\.securityGroups))
        return call.list("security_groups", try groups.map { try SecurityGroupViews(client: client).group($0) })
    }
}
