import Hypervisor
import ServiceAPI
import PlatformKit

/// The steps that work on ports. With `only`, they leave the server's other ports alone.
extension ServerSteps {
    /// A port has not come up.
    static let portDown = FaultCode("compute.portDown")
    /// For ports to come up: Nova's `vif_plugging_timeout`.
    static let portSeconds = 300

    /// Fails the operation before the guest starts or moves, if its new host cannot carry one of the ports.
    func checkBindings(only port: PortID? = nil, on host: @escaping @Sendable (Server) -> String? = { $0.host })
        -> ServerStep
    {
        ServerStep("check bindings") { server in
            guard let host = host(server), try hasNetwork(host) else { return nil }
            let client = context.networks(header.requestID)
            for port in ports(of: server, only: port) where try client.hasFailedBinding(of: port, on: host) {
                throw Fault.conflict("Binding failed for port \(port): the chosen host does not reach its network.")
            }
            return nil
        }
    }

    /// Waits for the ports, so that an `ACTIVE` server can be reached.
    ///
    /// `undo` puts the guest away gently, because it has been running on its disks for minutes by then.
    func awaitPorts(only port: PortID? = nil, seconds: Int = portSeconds, else undo: GuestChange? = nil)
        -> ServerStep
    {
        ServerStep("await ports") { server in
            if let port, try context.networks(header.requestID).find(PortView.self, port) == nil {
                throw Fault.notFound("Port", port)
            }
            try requireUp(ports(of: server, only: port), of: server, seconds: seconds)
            try? NetworkCache(context: context).refresh(id: server.id)
            return nil
        } undo: { server in
            try undo.flatMap { change in try ordering(change)(server) }
        }
    }

    /// Throws `Wait` while a port is down.
    @Sendable func requirePortsUp(_ server: Server) throws {
        try requireUp(ports(of: server, only: nil), of: server, seconds: Self.portSeconds)
    }

    private func requireUp(_ ports: [PortID], of server: Server, seconds: Int) throws {
        guard let down = try firstPortDown(among: ports, of: server) else { return }
        let fault = Fault.conflict("Port \(down) did not become ACTIVE within \(seconds) seconds.").with(Self.portDown)
        throw Wait(for: "port \(down)", until: Signal(.port, down.text)).limited(to: .seconds(seconds), else: fault)
    }

    /// A port that is administratively down, or whose network is, is as it should be.
    func firstPortDown(among ports: [PortID], of server: Server) throws -> PortID? {
        guard !ports.isEmpty, let host = server.host, try hasNetwork(host) else { return nil }
        // A guest that is stopped, or has powered itself off, has no tap devices. One that has crashed is started again
        // by the reconciler, which waits for this operation to end.
        guard let state = try powerState(on: host), state != .shutOff, state != .crashed else { return nil }
        let client = context.networks(header.requestID)
        return try client.list(PortView.self, where: \.id, in: ports).first { port in
            try port.status != .active && port.adminStateUp
                && client.find(NetworkView.self, port.networkID)?.adminStateUp != false
        }?.id
    }

    private func ports(of server: Server, only port: PortID?) -> [PortID] {
        port.map { [$0] } ?? server.interfaces.filter(\.isInGuest).compactMap(\.portID)
    }

    /// A host with libvirt's test driver has no OVN, so its ports stay down.
    private func hasNetwork(_ host: String) throws -> Bool {
        try context.read { try Host.find(named: host, in: $0) }?.virtType != "test"
    }

    /// Deletes a port that was made for the server, or gives the user's own back.
    func releasing(port: PortID) -> Work {
        { server in
            try resources.releasePorts(of: server, only: port)
            return { server, _ in server.interfaces.removeAll { $0.portID == port } }
        }
    }
}
