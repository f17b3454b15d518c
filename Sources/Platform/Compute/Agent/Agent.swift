import Hypervisor
import JSON
import Logging
import Messaging
import PlatformClients
import PlatformKit
import SQL
import Synchronization

/// The compute agent of this host: registers it, reports that it is alive, and runs commands on its guests.
final class Agent: Sendable {
    /// A command that is running, or whose response nobody has fetched yet.
    private struct Running {
        let command: AgentCommand
        var response: JSONValue?
    }

    /// Commands that can run at once. Most of the time they wait for a guest.
    private static let threads = 24
    private static let cpuAllocationRatio = 4.0

    let context: Context
    let driver: any HypervisorDriver
    private let pool: any TaskPool
    /// By server.
    private let commands = Mutex<[String: Running]>([:])
    /// Whether the driver has reported a change that the reconciler has not looked at.
    let hasNews = Mutex(true)

    init(context: Context, driver: any HypervisorDriver) {
        self.context = context
        self.driver = driver
        pool = context.world.executor.makePool(named: "compute agent", threads: Self.threads)
    }

    /// A new reconciler's, and the heartbeat.
    var chores: [Chore] {
        let reconciler = Reconciler(agent: self)
        return [
            Chore("compute-heartbeat", everySeconds: 5) { [self] _ in try heartbeat() },
            Chore("compute-reconciler", everySeconds: 1) { _ in try reconciler.runIfDue() },
        ]
    }

    var name: String { context.configuration.hostName }

    /// MiB that are left for the host: 1 GiB for the system, the node, OVN and libvirt, and a tenth for what grows with
    /// the guests: their QEMU processes and exports, and the store's buffers.
    static func reservedMemory(of total: Int) -> Int { min(1024 + total / 10, total / 2) }

    func open() throws {
        try pool.start()
        driver.observe { [weak self] _ in self?.hasNews.withLock { $0 = true } }
        try register()
    }

    func close() {
        pool.close()
        driver.close()
    }

    // MARK: The host

    func heartbeat() throws {
        let changed = try context.write { change in
            try change.rows.run(
                "UPDATE compute_host SET updated_at = ? WHERE name = ? AND node_id = ?",
                [.integer(change.now), .text(name), .text(context.configuration.nodeID)])
        }
        if changed == 0 { try register() }
    }

    private func register() throws {
        let (resources, configuration) = (try driver.resources(), context.configuration)
        var host = try context.write { change in
            let known = try Host.find(named: name, in: change.rows)
            guard known == nil || known?.nodeID == configuration.nodeID || known?.isUp(at: change.now) == false else {
                throw Fault.conflict("Another node is running as compute host \(name). Choose another --host-name.")
            }
            if let known { return known }
            let host = Host(id: change.newID(), number: try change.nextNumber(of: Host.table), name: name)
            try host.insert(in: change.rows)
            return host
        }
        // A total that an operator has set stays until that part of the hardware changes.
        var changed: [String: PlacementClient.Inventory] = [:]
        if host.vcpus != resources.vcpus {
            changed["VCPU"] = .init(total: resources.vcpus, allocationRatio: Self.cpuAllocationRatio)
        }
        if host.ram != resources.memoryMiB {
            let total = resources.memoryMiB
            changed["MEMORY_MB"] = .init(total: total, reserved: Self.reservedMemory(of: total))
        }
        if !changed.isEmpty { try context.placement("").ensureProvider(host.id, name: name, totals: changed) }
        try context.write { change in
            host = try Host.find(host.id, in: change.rows) ?? host
            (host.nodeID, host.ipAddress, host.address) = (
                configuration.nodeID, configuration.address, resources.address
            )
            (host.vcpus, host.ram, host.virtType) = (resources.vcpus, resources.memoryMiB, resources.virtType)
            (host.architecture, host.cpuModel) = (resources.architecture, resources.cpuModel)
            (host.hypervisorVersion, host.updatedAt) = (resources.hypervisorVersion, change.now)
            try host.update(in: change.rows)
        }
    }

    // MARK: Commands

    /// The response has a `result`, or the `status` and `message` of a failure, or nothing while the command runs.
    func handle(_ call: MethodCall) -> JSONValue {
        guard let command = try? ValueDecoder.decode(AgentCommand.self, from: call["command"], named: "command") else {
            return ["status": 501, "message": "The compute host runs another version of Ringfort."]
        }
        guard command.job != nil else { return respond(to: command) }
        begin(command)
        return commands.withLock { commands in
            guard let last = commands[command.server], last.command == command, let response = last.response else {
                return [:]
            }
            commands[command.server] = nil
            return response
        }
    }

    func isBusy(with server: String) -> Bool { commands.withLock { $0[server].map { $0.response == .none } ?? false } }

    /// Starts a command, unless another one is running on the guest or the same one has a response waiting.
    func begin(_ command: AgentCommand) {
        let isFree = commands.withLock { commands in
            if let last = commands[command.server], last.response == .none || last.command == command { return false }
            commands[command.server] = Running(command: command)
            return true
        }
        guard isFree else { return }
        pool.submit { [self] in
            let response = respond(to: command)
            commands.withLock {
                $0[command.server] = command.job == nil ? nil : Running(command: command, response: response)
            }
            context.world.signals.raise(.command(on: command.server, host: name))
        }
    }

    /// Forgets responses that no operation is going to fetch.
    func dropResponses(keeping busy: Set<String>) {
        commands.withLock { $0 = $0.filter { $0.value.response == .none || busy.contains($0.key) } }
    }

    private func respond(to command: AgentCommand) -> JSONValue {
        do { return ["result": try GuestOperation(agent: self, command: command).run()] } catch {
            let fault = Self.fault(error)
            if fault.status == 500 || command.method == .reconcile {
                context.logger.warning(
                    "A command on a guest has failed",
                    metadata: ["server": "\(command.server)", "command": "\(command.method)", "reason": "\(error)"])
            }
            return ["status": .integer(Int(fault.status)), "message": fault.message.stored]
        }
    }

    private static func fault(_ error: any Error) -> Fault {
        if error.isInterruption {
            return Fault(503, "The compute host is busy or cannot reach the database.")
        }
        guard let failure = error as? HypervisorError else {
            return error as? Fault ?? Fault(500, "An unexpected error occurred.")
        }
        switch failure {
        case .noSuchGuest, .wrongState, .refused: return Fault(409, failure.description)
        case .invalid: return Fault(400, failure.description)
        case .unsupported: return Fault(501, failure.description)
        case .unavailable:
            return Fault(503, HostDetail.added(failure.description, to: "The hypervisor is unavailable."))
        case .failed: return Fault(500, HostDetail.added(failure.description, to: "The hypervisor has failed."))
        }
    }
}
