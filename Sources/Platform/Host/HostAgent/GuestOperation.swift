import Daemon
import Glibc
import Hypervisor
import JSON
import PlatformKit
import ServiceAPI

/// One command, translated into calls of the hypervisor's driver.
struct GuestOperation {
    let agent: HostAgent
    let command: AgentCommand

    private var control: any ControlPlane { agent.control }
    private var driver: any HypervisorDriver { agent.driver }
    private var id: String { command.server }

    func run() throws -> JSONValue {
        switch command.method {
        case .uptime: return try uptime().stored
        case .status: return (try driver.status(of: id)?.state.rawValue).stored
        case .isBusy: return agent.isBusy(with: id).stored
        case .consoleLog: return try driver.consoleLog(of: id).stored
        case .statistics:
            return try GuestDiagnostics(driver.statistics(of: id), hypervisor: driver.resources().virtType).stored
        case .abortMigration: try driver.abortMigration(of: id)
        case .forceMigration: try driver.forceMigration(of: id)
        case .reconcile: try Reconciler.reconcile(id, agent)
        default:
            guard let guest = try control.assignment(of: id, for: command.job) else { throw Fault.cancelled }
            try change(guest)
        }
        return .null
    }

    private func change(_ guest: GuestAssignment) throws {
        switch command.method {
        case .start: try driver.start(control.specification(of: guest))
        case .prepareIncoming: try driver.prepareIncoming(control.specification(of: guest))
        case .shutDown: try driver.stop(id, grace: .seconds(guest.shutdownSeconds))
        case .powerOff: try driver.stop(id, grace: .zero)
        case .pause: try driver.pause(id)
        case .unpause: try driver.unpause(id)
        case .suspend: try driver.suspend(id)
        case .remove: try driver.remove(id)
        case .finishIncoming: try driver.finishIncoming(id)
        case .migrate: try migrate()
        case .copyDisks:
            let copy = try control.prepareCopy(of: id, input: command.argument)
            guard try driver.status(of: id) != nil else { return try copy() }
            try driver.whileQuiesced(id, requiringFreeze: guest.requiresFreeze, copy)
        case .setPassword: try driver.setPassword(command.argument, of: guest.adminUser, in: id)
        default:
            // A stopped server has no guest on a host that it has just moved to.
            if try driver.status(of: id) != nil { try changeDevices(guest) }
        }
    }

    private func changeDevices(_ guest: GuestAssignment) throws {
        let device = command.argument
        switch command.method {
        case .attachDisk: for disk in guest.disks where disk.volumeID == device { try driver.attach(disk, to: id) }
        case .attachPort: for port in guest.interfaces where port.portID == device { try driver.attach(port, to: id) }
        case .detachDisk: try driver.detach(volume: device, from: id)
        case .extendDisk: try driver.extend(volume: device, of: id, toBytes: control.size(ofVolume: device))
        case .detachPort: try driver.detach(port: device, from: id)
        default: throw Fault(501, "The compute host does not know this command.")
        }
    }

    private func migrate() throws {
        let status = try driver.status(of: id)
        // A migration that an earlier process has started goes on by itself.
        guard status?.isMigrating != true else { throw Wait(for: "a migration") }
        let target = try control.migrationTarget(of: id)
        if status?.state != .migrated {
            guard target.isWanted else { throw Fault.cancelled }
            try driver.migrate(id, to: target.address)
        }
        // The operation does this too, but only after several more steps.
        try? control.activatePorts(of: id, on: target.host)
    }

    /// In the format of `uptime`, which clients parse. Signed-in users are not counted.
    private func uptime() throws -> String {
        var (boot, loads) = (timespec(), [Double](repeating: 0, count: 3))
        guard clock_gettime(CLOCK_BOOTTIME, &boot) == 0, getloadavg(&loads, 3) == 3 else {
            throw Fault(500, "The host's uptime is not available.")
        }
        let (time, minutes) = (Moment.text(agent.world.clock.seconds).dropFirst(11).dropLast(), boot.tv_sec / 60)
        let load = loads.map { "\(($0 * 100).rounded() / 100)" }.joined(separator: ", ")
        return " \(time) up \(minutes / 1440) days, \(minutes % 1440) min,  0 users,  load average: \(load)"
    }
}
