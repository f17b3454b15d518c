import Daemon
import Glibc
import Hypervisor
import JSON
import NIOCore
import PlatformClients
import PlatformKit
import SQL

/// One command, translated into calls of the hypervisor's driver.
struct GuestOperation {
    /// Seconds that a guest gets to shut down, unless its image has `os_shutdown_timeout`; and the most it can get.
    private static let shutdownTimeout = 60
    private static let maxShutdownTimeout = 600
    /// Seconds for which a guest is held still while its disks are cloned.
    private static let maxQuiesce = 30

    let agent: Agent
    let command: AgentCommand

    private var context: Context { agent.context }
    private var driver: any HypervisorDriver { agent.driver }
    private var id: String { command.server }

    func run() throws -> JSONValue {
        switch command.method {
        case .uptime: return try uptime().stored
        case .status: return (try driver.status(of: id)?.state.rawValue).stored
        case .isBusy: return agent.isBusy(with: id).stored
        case .consoleLog: return try driver.consoleLog(of: id).stored
        case .statistics: return try diagnostics()
        case .abortMigration: try driver.abortMigration(of: id)
        case .forceMigration: try driver.forceMigration(of: id)
        case .reconcile: try Reconciler.reconcile(id, agent)
        default:
            // A message can arrive after its operation has given up.
            let server = try context.read { rows in
                try command.job == nil || ServerAction.isRunning(command.job, in: rows)
                    ? Server.find(id, in: rows) : nil
            }
            guard let server else { throw Fault.cancelled }
            try change(server)
        }
        return .null
    }

    private func change(_ server: Server) throws {
        switch command.method {
        case .start: try driver.start(GuestPlan(context: context, server: server).specification())
        case .prepareIncoming: try driver.prepareIncoming(GuestPlan(context: context, server: server).specification())
        case .shutDown:
            let seconds = Int(server.image.properties["os_shutdown_timeout"] ?? "") ?? Self.shutdownTimeout
            try driver.stop(id, grace: .seconds(min(max(0, seconds), Self.maxShutdownTimeout)))
        case .powerOff: try driver.stop(id, grace: .zero)
        case .pause: try driver.pause(id)
        case .unpause: try driver.unpause(id)
        case .suspend: try driver.suspend(id)
        case .remove: try driver.remove(id)
        case .finishIncoming: try driver.finishIncoming(id)
        case .migrate: try migrate(server)
        case .copyDisks: try copyDisks(server)
        case .setPassword:
            try driver.setPassword(command.argument, of: server.image.properties["os_admin_user"] ?? "root", in: id)
        default:
            // A stopped server has no guest on a host that it has just moved to.
            if try driver.status(of: id) != nil { try changeDevices(server) }
        }
    }

    private func changeDevices(_ server: Server) throws {
        let (plan, device) = (GuestPlan(context: context, server: server), command.argument)
        switch command.method {
        case .attachDisk:
            for disk in server.disks where disk.volumeID == device { try driver.attach(plan.guestDisk(disk), to: id) }
        case .attachPort:
            for port in server.interfaces where port.portID == device {
                try driver.attach(plan.guestInterface(port), to: id)
            }
        case .detachDisk: try driver.detach(volume: device, from: id)
        case .extendDisk: try extend(volume: device)
        case .detachPort: try driver.detach(port: device, from: id)
        default: throw Fault(501, "The compute host does not know this command.")
        }
    }

    private func extend(volume: String) throws {
        guard let size = try context.volumes(as: .nova, "").find(.volume, volume)?["size"]?.integer else {
            throw Fault.notFound("Volume", volume)
        }
        try driver.extend(volume: volume, of: id, toBytes: size << 30)
    }

    private func migrate(_ server: Server) throws {
        let (host, migration) = try context.read { rows in
            (try Host.find(named: server.otherHost, in: rows), try Migration.find(server.migrationID ?? "", in: rows))
        }
        let status = try driver.status(of: id)
        // A migration that an earlier process has started goes on by itself.
        guard status?.isMigrating != true else { throw Wait(for: "a migration") }
        guard let host else { throw Context.hostDown }
        if status?.state != .migrated {
            guard migration?.status == .running else { throw Fault.cancelled }
            try driver.migrate(id, to: host.address)
        }
        // The operation does this too, but only after several more steps.
        for port in server.portIDs { try? context.networks("").activateBinding(of: port, on: host.name) }
    }

    /// Clones the root disk or takes snapshots of the volumes, all of one moment.
    private func copyDisks(_ server: Server) throws {
        let input = try JSONValue(parsing: Array(command.argument.utf8))
        guard let operation = try ServerOperations.read(input) as? any ImageOperation else {
            throw Fault(501, "The compute host does not know this command.")
        }
        let header = operation.header
        let resources = ServerResources(context: context, header)
        let volumes = try context.volumes(as: header.caller, header.requestID)
        let clones = server.disks(among: operation.copy.staged)
        let name = try context.images(as: .nova, header.requestID).find(operation.copy.imageID)?.fields["name"] ?? ""
        func areTaken() throws -> Bool {
            let statuses = try operation.copy.snapshots.map { volume, snapshot in
                let fields: JSONValue = [
                    "volume_id": volume.stored,
                    "name": .string("snapshot for \(String(name.unicodeScalars.prefix(200)))"), "force": true,
                ]
                return try volumes.ensure(.snapshot, snapshot, fields).field("status")
            }
            guard !statuses.contains("error") else { throw Fault.conflict("A volume snapshot has failed.") }
            return try resources.firstUnready(of: clones) == nil && !statuses.contains("creating")
        }
        func copy() throws {
            try resources.create(clones)
            guard try context.world.block(on: .volume, upTo: .seconds(Self.maxQuiesce), until: areTaken) else {
                throw Fault.conflict("The block storage service took too long to copy the server's disks.")
            }
        }
        let mustFreeze = server.image.properties["os_require_quiesce"].flatMap(ValueDecoder.boolean) ?? false
        try driver.status(of: id) == nil ? copy() : driver.whileQuiesced(id, requiringFreeze: mustFreeze, copy)
    }

    private func diagnostics() throws -> JSONValue {
        let counters = try driver.statistics(of: id)
        let disks: [JSONValue] = counters.disks.map {
            [
                "read_bytes": $0.readBytes.stored, "read_requests": $0.readRequests.stored,
                "errors_count": $0.errors.stored,
                "write_bytes": $0.writeBytes.stored, "write_requests": $0.writeRequests.stored,
            ]
        }
        let interfaces: [JSONValue] = counters.interfaces.map {
            [
                "mac_address": $0.macAddress.stored, "rx_octets": $0.receivedBytes.stored, "rx_rate": .null,
                "rx_packets": $0.receivedPackets.stored, "rx_errors": $0.receiveErrors.stored, "tx_rate": .null,
                "rx_drop": $0.receiveDrops.stored, "tx_octets": $0.sentBytes.stored, "tx_drop": $0.sendDrops.stored,
                "tx_packets": $0.sentPackets.stored, "tx_errors": $0.sendErrors.stored,
            ]
        }
        return [
            "uptime": counters.uptimeSeconds.stored, "hypervisor": try driver.resources().virtType.stored,
            "num_cpus": counters.vcpus.stored, "num_disks": disks.count.stored, "num_nics": interfaces.count.stored,
            "memory_details": ["maximum": counters.memoryMiB.stored, "used": counters.usedMemoryMiB.stored],
            "cpu_details": [["id": .null, "time": counters.cpuNanoseconds.stored, "utilisation": .null]],
            "disk_details": .array(disks), "nic_details": .array(interfaces),
        ]
    }

    /// In the format of `uptime`, which clients parse. Signed-in users are not counted.
    private func uptime() throws -> String {
        var (boot, loads) = (timespec(), [Double](repeating: 0, count: 3))
        guard clock_gettime(CLOCK_BOOTTIME, &boot) == 0, getloadavg(&loads, 3) == 3 else {
            throw Fault(500, "The host's uptime is not available.")
        }
        let (time, minutes) = (Moment.text(context.world.clock.seconds).dropFirst(11).dropLast(), boot.tv_sec / 60)
        let load = loads.map { "\(($0 * 100).rounded() / 100)" }.joined(separator: ", ")
        return " \(time) up \(minutes / 1440) days, \(minutes % 1440) min,  0 users,  load average: \(load)"
    }
}

/// What a server's row says that its guest should be.
struct GuestPlan {
    let context: Context
    let server: Server

    func specification() throws -> GuestSpecification {
        var guest = GuestSpecification(
            id: server.id, name: server.name, number: server.number, vcpus: server.flavor.vcpus,
            memoryMiB: server.flavor.ram)
        let firmware = server.disks.filter { $0.isInGuest && $0.role == .firmware }
        let disks = server.disks.filter { $0.isInGuest && $0.role != .firmware }
            .sorted { $0.device.last ?? " " < $1.device.last ?? " " }
        let rescue = disks.filter { $0.role == .rescue }
        guest.disks = (rescue + disks.filter { $0.role != .rescue }).map(guestDisk)
        // The rescue disk becomes the first, and the only one to boot from.
        for (index, letter) in zip(guest.disks.indices, "abcdefghijklmnopqrstuvwxyz") where !rescue.isEmpty {
            (guest.disks[index].device, guest.disks[index].bootIndex) = ("vd\(letter)", index == 0 ? 0 : nil)
        }
        guest.disks += firmware.map(guestDisk)
        guest.interfaces = server.interfaces.filter(\.isInGuest).map(guestInterface)
        let image = rescue.isEmpty ? server.image : server.rescueImage ?? server.image
        let images = try context.images(as: .nova, "")
        func file(_ id: String) -> BootFile { BootFile(imageID: id) { try images.download(id, $0) } }
        (guest.kernel, guest.ramdisk) = (image.kernelID.map(file), image.ramdiskID.map(file))
        (guest.imageProperties, guest.extraSpecs) = (image.properties, server.flavor.specs)
        guest.options = GuestProperties(image: image.properties, flavor: server.flavor).options
        guest.options.isRescue = !rescue.isEmpty
        // A rescue image can ask for a TPM that the server does not have.
        if firmware.isEmpty { guest.options.tpm = nil }
        if server.hasConfigDrive {
            guest.configDrive = try MetadataDocuments(context: context, server: server).configDrive()
        }
        return guest
    }

    func guestDisk(_ disk: ServerDisk) -> GuestDisk {
        GuestDisk(
            volumeID: disk.volumeID, attachmentID: disk.attachmentID, device: disk.device, bootIndex: disk.bootIndex,
            isCDROM: disk.role == .cdrom, isReadOnly: disk.isReadOnly, bus: bus(of: disk))
    }

    /// `nil` for that of the image which the guest boots.
    private func bus(of disk: ServerDisk) -> String? {
        switch disk.role {
        case .root, .data, .ephemeral, .swap: disk.bus ?? server.image.diskBus
        case .cdrom: server.image.cdromBus
        case .rescue: server.rescueImage?.properties["hw_disk_bus"] ?? server.image.diskBus
        case .copy, .firmware: nil
        }
    }

    func guestInterface(_ interface: ServerInterface) -> GuestInterface {
        GuestInterface(portID: interface.portID ?? "", macAddress: interface.macAddress, mtu: interface.mtu)
    }
}
