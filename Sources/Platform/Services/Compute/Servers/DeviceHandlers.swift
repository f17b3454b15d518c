import Hypervisor
import JSON
import ServiceAPI
import PlatformKit
import SQL

/// Attaches and detaches volumes and ports. These operations set no task state; they queue behind each other.
/// Detaching needs the guest to let go, which a paused one cannot.
struct DeviceHandlers: Sendable {
    let context: Context

    private static let volumeStates: [Server.State] = [.active, .paused, .stopped, .resized]
    private static let portStates: [Server.State] = [.active, .paused, .stopped]
    private static let ideDrives = 4
    private static let swapRule = Rule.admin("os-volumes-attachments:swap")
    /// Seconds that a request to attach a port waits for the server's earlier operations, and then for its own.
    private static let queueTimeout = 20
    private static let attachTimeout = 45

    var routes: [Route] {
        let (volumes, ports) = ("/servers/{id}/os-volume_attachments", "/servers/{id}/os-interface")
        return [
            Route("GET", volumes, .reader("os-volumes-attachments:index")) { call in
                let disks = try call.slice(Array(context.server(call).disks.filter { !$0.isLocal }))
                return call.list("volumeAttachments", disks.map { view($0, call) })
            },
            Route("POST", volumes, .writer("os-volumes-attachments:create"), attachVolume),
            Route("GET", volumes + "/{volume}", .reader("os-volumes-attachments:show")) { call in
                Reply(200, ["volumeAttachment": view(try disk(of: context.server(call), call), call)])
            },
            Route("PUT", volumes + "/{volume}", Self.swapRule, in: 1...84, refuseSwap),
            Route(
                "PUT", volumes + "/{volume}", .writer("os-volumes-attachments:update"), in: 85...latest, updateVolume),
            Route("DELETE", volumes + "/{volume}", .writer("os-volumes-attachments:delete"), detachVolume),
            Route("GET", ports, .reader("os-attach-interfaces:list")) {
                $0.list("interfaceAttachments", try portViews($0))
            },
            Route("POST", ports, .writer("os-attach-interfaces:create"), attachPort),
            Route("GET", ports + "/{port}", .reader("os-attach-interfaces:show")) { try showPort($0["port"], $0) },
            Route("DELETE", ports + "/{port}", .writer("os-attach-interfaces:delete"), detachPort),
        ]
    }

    // MARK: Volumes

    private func disk(of server: Server, _ call: Call) throws -> ServerDisk {
        guard let disk = server.disks.first(where: { !$0.isLocal && $0.volumeID == call["volume"] }) else {
            throw Fault.notFound("Attachment of volume", call["volume"])
        }
        return disk
    }

    private func view(_ disk: ServerDisk, _ call: Call, isNew: Bool = false) -> JSONValue {
        let view: JSONValue = [
            "id": disk.volumeID.stored, "volumeId": disk.volumeID.stored, "serverId": call["id"].stored,
            "device": disk.device.stored, "tag": disk.tag.stored,
            "delete_on_termination": disk.deletesWithServer.stored,
            "attachment_id": disk.attachmentID.stored, "bdm_uuid": disk.volumeID.stored,
        ]
        var members: Call.Members = ["tag": 70...latest, "delete_on_termination": 79...latest]
        // The response to an attach request did not change in 2.89.
        for name in isNew || call.minor < 89 ? ["attachment_id", "bdm_uuid"] : ["id"] { members[name] = 0...0 }
        return call.versioned(view, members)
    }

    private func attachVolume(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let volumeId: String
            /// As with Nova's libvirt driver, the response says which device the volume has got instead.
            let device, tag: String?
            let deleteOnTermination: Bool?
        }
        let request: Request = try call.request(
            "volumeAttachment", ["tag": 49...latest, "delete_on_termination": 79...latest])
        let disk = try attach(
            Validation.uuid(request.volumeId, "volumeId"), as: .data, tag: request.tag,
            deletesWithServer: request.deleteOnTermination ?? false, call)
        return Reply(200, ["volumeAttachment": view(disk, call, isNew: true)])
    }

    /// Starts to attach one of the project's volumes to the call's server, as a data disk or a CD.
    func attach(_ id: String, as role: ServerDisk.Role, tag: String? = nil, deletesWithServer: Bool, _ call: Call)
        throws -> ServerDisk
    {
        let known = try context.server(call)
        let states = Self.volumeStates + (call.minor >= 20 ? [.shelved] : [])
        try known.require(states, to: "attach_volume", call)
        let volume = try DiskPlan(context: context, call: call).find(volume: id, for: known, missing: 404)
        // A volume that has just been detached shows as available a moment before its server forgets it.
        _ = try context.world.block(on: .operation, upTo: .seconds(2)) {
            try context.read { (try? Server.requireUnused(id, column: "disks", in: known.projectID, $0)) != nil }
        }
        var disk = ServerDisk(
            volumeID: id, role: role, source: .existing, isLocal: false, deletesWithServer: deletesWithServer,
            tag: try Validation.tag(tag), isReadOnly: volume.isReadOnly)
        try context.start(call) { server, header, change in
            try server.require(states, to: "attach_volume", call)
            try Server.requireUnused(id, column: "disks", in: server.projectID, change.rows)
            disk.device = try DiskPlan.freeDevice(among: server.disks, isCD: role == .cdrom)
            disk.bus = role == .cdrom ? Self.busOfNewCD(in: server) : Self.busOfNewVolume(in: server)
            return AttachVolume(header: header, staged: server.stage([disk], change))
        }
        return disk
    }

    private static func busOfNewCD(in server: Server) -> String {
        let bus = GuestOptions.model("hw_cdrom_bus", in: server.image.properties)
        return bus == "ide" && !hasRoomOnIDE(server) ? "sata" : bus
    }

    private static func hasRoomOnIDE(_ server: Server) -> Bool {
        GuestOptions.model("hw_machine_type", in: server.image.properties) != "q35"
            && server.disks.count + (server.hasConfigDrive ? 1 : 0) < ideDrives
    }

    /// The server's own bus where that is possible: SATA and IDE take no disk while the guest runs.
    private static func busOfNewVolume(in server: Server) -> String {
        let isOff = [.stopped, .shelved].contains(server.vmState)
        switch server.image.properties["hw_disk_bus"] {
        case "scsi": return "scsi"
        case "sata" where isOff: return "sata"
        case "ide" where isOff && hasRoomOnIDE(server): return "ide"
        default: return "virtio"
        }
    }

    private func refuseSwap(_ call: Call) throws -> Reply {
        try Self.swapRule.authorize(call.user, call)
        _ = try disk(of: context.server(call), call)
        throw Fault(501, "Swapping volumes is not supported.")
    }

    private func updateVolume(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let volumeId: String
            let id, serverId, device, tag: String?
            let deleteOnTermination: Bool?
        }
        let request: Request = try call.request("volumeAttachment")
        guard try Validation.uuid(request.volumeId, "volumeId") == call["volume"].lowercased() else {
            return try refuseSwap(call)
        }
        try context.write(locking: [.server(call["id"])]) { change in
            var server = try call.server(in: change.rows)
            let disk = try disk(of: server, call)
            try server.requireUnlocked(call)
            let fixed: [(given: String?, actual: String?)] = [
                (request.id, disk.volumeID), (request.serverId, server.id), (request.device, disk.device),
                (request.tag, disk.tag),
            ]
            guard fixed.allSatisfy({ $0.given == nil || $0.given == $0.actual }) else {
                throw Fault.invalid("Only delete_on_termination of an attachment can be changed.")
            }
            guard server.taskState != .deleting, [.staged, .attached].contains(disk.state) else {
                throw Fault.conflict("The volume is being detached, or its server deleted.")
            }
            guard let deletes = request.deleteOnTermination else { return }
            server.disks.update(where: { $0.volumeID == disk.volumeID }) { $0.deletesWithServer = deletes }
            try change.save(&server, event: "update")
        }
        return .accepted
    }

    private func detachVolume(_ call: Call) throws -> Reply {
        try context.start(call) { server, header, _ in
            let disk = try disk(of: server, call)
            guard disk.device != DiskPlan.rootDevice, disk.role != .root else {
                throw Fault.invalid("Cannot detach a root device volume")
            }
            // Nova refuses it in ERROR too, which keeps the volume from its owner, and a stack from being deleted.
            try server.require(
                [.active, .stopped, .resized, .error] + (call.minor >= 20 ? [.shelved] : []), to: "detach_volume", call)
            guard disk.state == .attached else {
                throw Fault.invalid("Invalid volume: It is being attached or detached.").with(ServerFault.busy)
            }
            server.disks.update(where: { $0.volumeID == disk.volumeID }) { $0.state = .detaching }
            return DetachVolume(header: header, replaced: [disk.volumeID])
        }
        return .accepted
    }

    // MARK: Ports

    private func portViews(_ call: Call, only id: String? = nil) throws -> [JSONValue] {
        let server = try context.server(call)
        let ports = try context.networks(call.id).list(PortView.self, where: "id", in: server.portIDs)
        return server.interfaces.filter { id == nil || $0.portID == id }.compactMap { interface -> JSONValue? in
            guard let port = ports.first(where: { $0.id == interface.portID }) else { return .none }
            let view: JSONValue = [
                "port_id": interface.portID.stored, "net_id": interface.networkID.stored, "tag": interface.tag.stored,
                "mac_addr": port.macAddress.stored, "port_state": port.status.stored,
                "fixed_ips": port.fixedIPs.stored,
            ]
            return call.versioned(view, ["tag": 70...latest])
        }
    }

    private func showPort(_ id: String, _ call: Call) throws -> Reply {
        guard let view = try portViews(call, only: id).first else {
            throw Fault.notFound("Port", id)
        }
        return Reply(200, ["interfaceAttachment": view])
    }

    private func attachPort(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let portID, netID, tag: String?
            let fixedIps: JSONValue?
        }
        let request: Request = try call.request(
            call.body["interfaceAttachment"] ?? [:], named: "interfaceAttachment", ["tag": 49...latest])
        let address = request.fixedIps?.array?.first?["ip_address"]?.string
        guard request.portID == nil || request.netID == nil else {
            throw Fault.invalid("Name a network or a port, not both.")
        }
        guard request.fixedIps?.array?.count ?? 1 == 1,
            request.fixedIps?.text == nil || address != nil && request.netID != nil
        else { throw Fault.invalid("fixed_ips", "It must have one ip_address, and needs net_id.") }
        let known = try context.server(call)
        try known.require(Self.portStates, to: "attach_interface", call)
        let plan = NetworkPlan(context: context, call: call, project: known.projectID)
        let network = request.portID == nil ? try request.netID ?? plan.defaultNetwork(allocates: false) : nil
        var interface = try plan.interface(
            network: network, port: request.portID, address: address, tag: request.tag, missing: 404)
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
                try Server.requireUnused(port, column: "interfaces", in: server.projectID, change.rows)
                try Validation.number(
                    server.interfaces.count + 1, "number of interfaces", max: NetworkPlan.maxInterfaces)
                server.interfaces.append(interface)
                predecessor = server.lastJobID
                return AttachPort(header: header, portID: port)
            }
        } catch let fault as Fault {
            if !interface.isPreexisting { try? client.delete(PortView.self, port) }
            throw fault
        }
        try awaitAttachment(id, of: port, to: known.id, behind: predecessor)
        return try showPort(port, call)
    }

    /// Clients expect the guest to have the port when the request returns. So an operation that takes too long is
    /// withdrawn, and undoes itself.
    private func awaitAttachment(_ operation: String, of port: String, to serverID: String, behind predecessor: String?)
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

    private func detachPort(_ call: Call) throws -> Reply {
        try context.start(call) { server, header, _ in
            guard let interface = server.interfaces.first(where: { $0.portID == call["port"] }) else {
                throw Fault.notFound("Port", call["port"])
            }
            try server.require([.active, .stopped], to: "detach_interface", call)
            guard interface.isInGuest else {
                throw Fault.conflict("The port is being attached or detached.").with(ServerFault.busy)
            }
            server.interfaces.update(where: { $0.portID == interface.portID }) { $0.isInGuest = false }
            return DetachPort(header: header, portID: call["port"])
        }
        return .accepted
    }
}
