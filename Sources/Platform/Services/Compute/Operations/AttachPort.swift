import PlatformKit
import SQL
import ServiceAPI

/// Gives a server a port while the request waits. If that stops waiting, the operation is undone.
struct AttachPort: ServerOperation {
    static let kind = "attachPort"
    static let names = OperationNames(
        task: nil, action: "attach_interface", step: "compute_attach_interface", event: "interface_attach")

    var header: OperationHeader
    let portID: PortID

    /// For the port to come up.
    private static let seconds = 30

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let plug = ServerStep(
            "plug port", common.ordering(.attachPort(portID)), undo: common.ordering(.detachPort(portID)))
        let steps = [
            bind(common), common.checkBindings(only: portID), plug.then { server, _ in server.markPlugged(portID) },
            common.awaitPorts(only: portID, seconds: Self.seconds),
            common.finish { _, change in try requireWanted(in: change.rows) }.failing(.undo),
        ]
        return steps.map { step in
            var guarded = step
            guarded.act = { server in
                try common.context.read(requireWanted)
                return try step.act(server)
            }
            return guarded
        }
    }

    /// Deletes the port if the request has made it, and otherwise gives it back.
    func cleanUp(_ server: Server, _ common: ServerSteps) throws -> ServerStep.Commit? {
        try common.releasing(port: portID)(server)
    }

    /// Throws if the request has stopped waiting, and has told its client that it failed.
    private func requireWanted(in rows: SQLConnection) throws {
        if let reason = try ServerAction.find(header.id, in: rows)?.problem { throw Fault.conflict(reason) }
    }

    private func bind(_ common: ServerSteps) -> ServerStep {
        ServerStep("bind port") { server in
            guard
                let bound = try common.resources.bind(
                    [portID], to: server.host, limits: server.flavor.portLimits, as: server.hostname
                ).first
            else {
                throw Fault.notFound("Port", portID)
            }
            return { server, _ in
                server.interfaces.update(where: { $0.portID == portID }) { interface in
                    interface.macAddress = bound.mac
                    interface.mtu = bound.mtu
                }
            }
        }
    }
}
