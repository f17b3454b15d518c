import Hypervisor
import JSON
import PlatformClients
import PlatformKit

/// The steps that work on ports.
extension JobRunner {
    /// The name of the fault for a port that has not come up.
    static let portDown = "PortDown"
    /// Seconds that ports get to come up: Nova's `vif_plugging_timeout`, and less while a request waits.
    private var portTimeout: Int64 { job.kind == .attachPort ? 30 : 300 }

    var createPorts: Step {
        Step("create ports") { server in
            let interfaces = try resources.createPorts(of: server)
            return { server, _ in
                server.interfaces = StoredList(interfaces)
                report(.blockDeviceMapping, &server)
            }
        } undo: { server in
            try resources.releasePorts(of: server)
            return nil
        }
    }

    /// Fails the job before the guest starts or moves, if its new host cannot carry one of the ports.
    var checkBindings: Step {
        Step("check bindings") { server in
            guard let host = job.kind == .liveMigrate ? server.otherHost : server.host, try hasNetwork(host) else {
                return nil
            }
            let client = context.networks(job.requestID)
            for port in ports(of: server) where try client.hasFailedBinding(of: port, on: host) {
                throw Fault.conflict("Binding failed for port \(port): the chosen host does not reach its network.")
            }
            return nil
        }
    }

    /// Waits for the ports, so that an `ACTIVE` server can be reached.
    var awaitPorts: Step { awaitPorts(else: nil) }

    /// `undo` puts the guest away gently, because it has been running on its disks for minutes by then.
    func awaitPorts(else undo: AgentCommand.Method?) -> Step {
        Step("await ports") { server in
            try requirePortsUp(server)
            try? NetworkCache(context: context).refresh(id: server.id)
            return nil
        } undo: { server in
            try undo.flatMap { method in try ordering(method)(server) }
        }
    }

    /// Throws `Workflow.Wait` while a port is down, and a `Fault` when its time is over.
    @Sendable func requirePortsUp(_ server: Server) throws {
        guard !ports(of: server).isEmpty, let host = server.host, try hasNetwork(host) else { return }
        // A guest that is stopped, or has powered itself off, has no tap devices. One that has crashed is started again
        // by the reconciler, which waits for this job to end.
        guard let state = try powerState(of: server), state != .shutOff, state != .crashed else { return }
        var down: String?
        _ = try Timestamp.poll(seconds: pollSeconds()) {
            down = try firstPortDown(of: server)
            return down == nil
        }
        guard let down else { return }
        guard try timeInStep() >= portTimeout * Timestamp.second else {
            throw Workflow.Wait(for: "port \(down)", maxPause: 1)
        }
        var fault = Fault.conflict("Port \(down) did not become ACTIVE within \(portTimeout) seconds.")
        fault.name = Self.portDown
        throw fault
    }

    /// `nil` if the server's host has no such guest.
    func powerState(of server: Server) throws -> PowerState? {
        try context.ask(server.host, AgentCommand(.status, server: server.id)).string.flatMap(PowerState.init)
    }

    /// The ports that the job answers for.
    private func ports(of server: Server) -> [String] {
        job.portID.map { [$0] } ?? server.interfaces.filter(\.isInGuest).compactMap(\.portID)
    }

    /// A simulated host has no OVN, so its ports stay down.
    private func hasNetwork(_ host: String) throws -> Bool {
        try context.read { try Host.find(named: host, in: $0) }?.virtType != "test"
    }

    /// A port that is administratively down, or whose network is, is as it should be.
    private func firstPortDown(of server: Server) throws -> String? {
        let client = context.networks(job.requestID)
        let found = try client.list(.port, where: "id", in: ports(of: server))
        if let port = job.portID, found.isEmpty { throw Fault.notFound("Port", port) }
        return try found.first { port in
            try port.field("status") != "ACTIVE" && port["admin_state_up"]?.bool != false
                && client.find(.network, port.field("network_id"))?["admin_state_up"]?.bool != false
        }?.field("id")
    }

    var refreshAddresses: Step {
        Step("refresh addresses") { server in
            try NetworkCache(context: context).refresh(id: server.id)
            return nil
        }.optional
    }

    var bindPort: Step {
        Step("bind port") { server in
            guard let bound = try resources.bind([job.portID ?? ""], to: server.host, as: server.hostname).first else {
                throw Fault.notFound("Port", job.portID ?? "")
            }
            return { server, _ in
                server.interfaces.update(where: { $0.portID == job.portID }) {
                    ($0.macAddress, $0.mtu) = (bound.mac, bound.mtu)
                }
            }
        } undo: {
            try releasePort.act($0)
        }
    }

    private var markingPlugged: Commit {
        { server, _ in server.interfaces.update(where: { $0.portID == job.portID }) { $0.isInGuest = true } }
    }

    var plugPort: Step {
        Step(
            "plug port", { try ordering(.attachPort, job.portID ?? "")($0) ?? markingPlugged },
            undo: ordering(.detachPort, job.portID ?? ""))
    }

    /// Takes back what the request has recorded, even if the guest cannot be reached. The reconciler then plugs the port.
    var keepPort: Step { Step("keep port", { _ in nil }, undo: { _ in markingPlugged }) }

    var unplugPort: Step {
        Step("unplug port", ordering(.detachPort, job.portID ?? ""), undo: ordering(.attachPort, job.portID ?? ""))
    }

    var releasePort: Step {
        Step("release port") { server in
            try resources.releasePorts(of: server, only: job.portID)
            return { server, _ in server.interfaces.removeAll { $0.portID == job.portID } }
        }
    }
}
