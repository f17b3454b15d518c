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
        switch command {
        case .uptime: return try uptime().stored
        case .call(let call, _): return try respond(to: call)
        case .change(let change, _, _): try apply(change, to: assignment())
        case .reconcile: try Reconciler.reconcile(id, agent)
        }
        return .null
    }

    private func respond(to call: GuestRequest) throws -> JSONValue {
        switch call {
        case .status: return (try driver.status(of: id)?.state.rawValue).stored
        case .isBusy: return agent.isBusy(with: id).stored
        case .consoleLog: return try driver.consoleLog(of: id).stored
        case .statistics:
            return try GuestDiagnostics(driver.statistics(of: id), hypervisor: driver.resources().virtType).stored
        case .abortMigration: try driver.abortMigration(of: id)
        case .forceMigration: try driver.forceMigration(of: id)
        case .setPassword(let password): try driver.setPassword(password, of: assignment().adminUser, in: id)
        }
        return .null
    }

    private func apply(_ change: GuestChange, to guest: GuestAssignment) throws {
        switch change {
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
        case .copyDisks(let input):
            let copy = try control.prepareCopy(of: id, input: input)
            guard try driver.status(of: id) != nil else { return try copy() }
            try driver.whileQuiesced(id, requiringFreeze: guest.requiresFreeze, copy)
        case .attachDisk(let volume):
            try ifPresent {
                for disk in guest.disks where disk.volumeID == volume.text { try driver.attach(disk, to: id) }
            }
        case .detachDisk(let volume): try ifPresent { try driver.detach(volume: volume.text, from: id) }
        case .extendDisk(let volume):
            try ifPresent {
                try driver.extend(volume: volume.text, of: id, toBytes: control.size(ofVolume: volume.text))
            }
        case .attachPort(let port):
            try ifPresent {
                for interface in guest.interfaces where interface.portID == port.text {
                    try driver.attach(interface, to: id)
                }
            }
        case .detachPort(let port): try ifPresent { try driver.detach(port: port.text, from: id) }
        }
    }

    /// What the guest should be like. Throws if the command's operation no longer owns the server.
    private func assignment() throws -> GuestAssignment {
        guard let guest = try control.assignment(of: id, for: command.job) else { throw Fault.cancelled }
        return guest
    }

    /// Changes the guest's devices, if there is a guest: a stopped server has none on a host that it has just moved to.
    private func ifPresent(_ change: () throws -> Void) throws {
        if try driver.status(of: id) != nil { try change() }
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
