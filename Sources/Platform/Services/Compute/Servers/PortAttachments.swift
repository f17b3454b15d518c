import Addressing
import PlatformKit
import SQL
import ServiceAPI

/// Attaches and detaches ports. As with volumes, these operations set no task state and queue behind each other.
struct PortAttachments: Sendable {
    /// Without a request, or without a body, the port is made on the project's only network.
    private struct Body: Document {
        static let unknownMembers: UnknownMembers? = .ignored

        @Field("interfaceAttachment") var request = AttachPortRequest()
    }

    private static let portStates: [Server.State] = [.active, .paused, .stopped]
    /// Seconds that a request to attach a port waits for the server's earlier operations, and then for its own.
    private static let queueTimeout = 20
    private static let attachTimeout = 45

    let context: Context

    var routes: [Route] {
        let path = "/servers/{id}/os-interface"
        return [
            Route(.get, path, .reader("os-attach-interfaces:list"), run: list),
            Route(.post, path, .writer("os-attach-interfaces:create"), run: attach),
            Route(.get, path + "/{port}", .reader("os-attach-interfaces:show"), run: show),
            Route(.delete, path + "/{port}", .writer("os-attach-interfaces:delete"), 202, run: detach),
        ]
    }

    private func list(_ call: Call) throws -> [ServerPortView] {
        let server = try context.server(call)
        let ports = try context.networks(call.id).list(PortView.self, where: \.id, in: server.portIDs)
        return server.interfaces.compactMap { interface in
            guard let port = ports.first(where: { $0.id == interface.portID }) else { return nil }
            var view = ServerPortView()
            view.portID = port.id
            view.netID = interface.networkID
            view.tag = interface.tag
            view.macAddress = port.macAddress.description
            view.portState = port.status.rawValue
            view.fixedIPs = port.fixedIPs
            return view
        }
    }

    private func show(_ call: Call) throws -> ServerPortView { try view(of: call.pathID("port"), call) }

    private func view(of id: PortID, _ call: Call) throws -> ServerPortView {
        guard let view = try list(call).first(where: { $0.portID == id }) else { throw Fault.notFound("Port", id) }
        return view
    }

    private func attach(_ call: Call, _ body: Body?) throws -> ServerPortView {
        let request = body?.request ?? AttachPortRequest()
        let known = try context.server(call)
        try known.require(Self.portStates, to: "attach_interface", call)
        let plan = NetworkPlan(context: context, call: call, project: known.projectID)
        var wanted = CreateServerRequest.Network()
        wanted.uuid = request.portID == nil ? try request.netID ?? plan.defaultNetwork(allocates: false) : nil
        wanted.port = request.portID
        wanted.fixedIP = request.fixedIPs?.first?.ipAddress
        wanted.tag = request.tag
        var interface = try plan.interface(wanted, missing: 404)
        let client = context.networks(as: try call.user, call.id)
        let port =
            try interface.portID
            ?? client.create(NetworkPlan.port(for: interface, of: known, groups: [])).id
        (interface.portID, interface.isInGuest) = (port, false)
        let id: String
        var predecessor: String?
        do {
            id = try context.start(call) { server, header, change in
                try server.require(Self.portStates, to: "attach_interface", call)
                try Server.requireUnused(port, in: server.projectID, change.rows)
                guard server.interfaces.count < ServerLimits.maxInterfaces else {
                    throw Fault.invalid("A server can have at most \(ServerLimits.maxInterfaces) interfaces.")
                }
                server.interfaces.append(interface)
                predecessor = server.lastJobID
                return AttachPort(header: header, portID: port)
            }
        } catch let fault as Fault {
            if !interface.isPreexisting { try? client.delete(PortView.self, port) }
            throw fault
        }
        try awaitAttachment(id, of: port, to: known.id, behind: predecessor)
        return try view(of: port, call)
    }

    /// Clients expect the guest to have the port when the request returns. So an operation that takes too long is
    /// withdrawn, and undoes itself.
    private func awaitAttachment(
        _ operation: String, of port: PortID, to serverID: ServerID, behind predecessor: String?
    )
        throws
    {
        func ends(_ id: String?, within seconds: Int) throws -> Bool {
            try context.world.block(on: .operation, upTo: .seconds(seconds)) {
                try context.read { try !ServerAction.isRunning(id, in: $0) }
            }
        }
        let hasBegun = try ends(predecessor, within: Self.queueTimeout)
        let hasEnded = try hasBegun && ends(operation, within: Self.attachTimeout)
        if !hasEnded {
            let cause = hasBegun ? "it took too long" : "the server is busy with an earlier operation"
            try context.write(locking: [.server(serverID)]) { change in
                try change.rows.run(
                    "UPDATE server_action SET problem = ? WHERE id = ? AND finished_at IS NULL",
                    [.text("The port was not attached: \(cause)."), .text(operation)])
            }
            context.operations.wake(operation)
        }
        guard let problem = try context.read({ try ServerAction.find(operation, in: $0)?.problem }) else { return }
        guard let server = try context.read({ try Server.find(serverID, in: $0) }), server.deletedAt == nil,
            server.taskState != .deleting
        else { throw Fault.conflict("The port was not attached: the server is being deleted.") }
        // An operation keeps only the message of its fault. As in Nova, a host that fails to plug the port gives 500.
        let refusals = [Fault.notFound("Port", port), ServerResources.inUse(port: port), Context.hostDown]
        throw refusals.first { $0.message == problem } ?? Fault(hasEnded ? 500 : 409, problem)
    }

    private func detach(_ call: Call) throws -> NoContent {
        let port: PortID = try call.pathID("port")
        try context.start(call) { server, header, _ in
            guard let interface = server.interfaces.first(where: { $0.portID == port }) else {
                throw Fault.notFound("Port", port)
            }
            try server.require([.active, .stopped], to: "detach_interface", call)
            guard interface.isInGuest else {
                throw Fault.conflict("The port is being attached or detached.").with(ServerFault.busy)
            }
            server.interfaces.update(where: { $0.portID == interface.portID }) { $0.isInGuest = false }
            return DetachPort(header: header, portID: port)
        }
        return .done
    }
}
