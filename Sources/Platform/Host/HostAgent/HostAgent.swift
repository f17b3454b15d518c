package import Hypervisor
package import JSON
package import Logging
package import PlatformKit
package import ServiceAPI
import Synchronization

/// The compute agent of a host: registers it, reports that it is alive, and runs commands on its guests.
package final class HostAgent: Sendable {
    /// A command that is running, or whose response nobody has fetched yet.
    private struct Running {
        let command: AgentCommand
        var response: AgentResponse?
    }

    /// Commands that can run at once. Most of the time they wait for a guest.
    private static let threads = 24
    /// For so long after its turn has come, the driver may still report that a guest is down.
    private static let startTime = Duration.seconds(20).microseconds

    let name: String
    let driver: any HypervisorDriver
    let control: any ControlPlane
    let world: World
    let logger: Logger
    let isolation: Isolation
    let strays: StrayGuests
    private let pool: any TaskPool
    /// By server.
    private let commands = Mutex<[String: Running]>([:])
    /// Whether the driver has reported a change that the reconciler has not looked at.
    let hasNews = Mutex(true)
    /// When each guest last had to wait for others to start.
    let queuedAt = Mutex<[String: Int64]>([:])

    /// `isDiscarded` says whether the operator has asked for the removal of a guest that has no server.
    package init(
        name: String, driver: any HypervisorDriver, control: any ControlPlane, cluster: any ClusterView, world: World,
        logger: Logger, isDiscarded: @escaping @Sendable (_ guest: String) -> Bool = { _ in false }
    ) {
        strays = StrayGuests(driver: driver, isDiscarded: isDiscarded)
        isolation = Isolation(driver: driver, cluster: cluster, world: world, logger: logger)
        self.name = name
        self.driver = driver
        self.control = control
        self.world = world
        self.logger = logger
        pool = world.executor.makePool(named: "compute agent", threads: Self.threads)
    }

    /// A new reconciler's, and the heartbeat.
    package var chores: [Chore] {
        let reconciler = Reconciler(agent: self)
        return [
            Chore("compute-heartbeat", everySeconds: 5) { [self] _ in
                try isolation.noting {
                    if try !control.heartbeat(load()) { try control.register(driver.resources()) }
                }
            },
            Chore("compute-isolation", everySeconds: 1) { [self] _ in try isolation.isolateIfCutOff() },
            Chore("compute-reconciler", everySeconds: 1) { _ in try reconciler.runIfDue() },
        ]
    }

    /// The driver cannot tell a guest that waits for its turn from one that has crashed.
    private func load() -> HostLoad {
        var load = driver.load
        let now = world.now
        queuedAt.withLock { times in
            times = times.filter { abs(now - $0.value) < Self.startTime }
            for id in times.keys where load.conditions?[id] == .crashed { load.conditions?[id] = .queued }
        }
        return load
    }

    /// Guests that have no server.
    package var healthCheck: HealthCheck { strays.healthCheck }

    /// Registers the host. Call `close` even if it throws.
    package func open() throws {
        try pool.start()
        driver.observe { [weak self] _ in self?.hasNews.withLock { $0 = true } }
        try isolation.noting { try control.register(driver.resources()) }
    }

    /// Ends the agent's work and closes its driver. Guests keep running.
    package func close() {
        pool.close()
        driver.close()
    }

    /// Runs a command, or for an operation starts it. Each response of a started command is given out once.
    package func handle(_ command: AgentCommand) -> AgentResponse {
        guard command.job != nil else { return respond(to: command) }
        begin(command)
        return commands.withLock { commands in
            guard let last = commands[command.server], last.command == command, let response = last.response else {
                return .running
            }
            commands[command.server] = nil
            return response
        }
    }

    /// The same for a command from another node.
    package func receive(command: JSONValue) -> JSONValue {
        guard let command = try? ValueDecoder.decode(AgentCommand.self, from: command, named: "command") else {
            return AgentResponse.failed(Fault(501, "The compute host runs another version of Ringfort.")).json
        }
        return handle(command).json
    }

    func isBusy(with server: String) -> Bool { commands.withLock { $0[server].map { $0.response == nil } ?? false } }

    /// Starts a command, unless another one is running on the guest or the same one has a response waiting.
    func begin(_ command: AgentCommand) {
        let isFree = commands.withLock { commands in
            if let last = commands[command.server], last.response == nil || last.command == command { return false }
            commands[command.server] = Running(command: command)
            return true
        }
        guard isFree else { return }
        pool.submit { [self] in
            let response = respond(to: command)
            commands.withLock {
                $0[command.server] = command.job == nil ? nil : Running(command: command, response: response)
            }
            world.signals.raise(.command(on: command.server, host: name))
        }
    }

    /// Forgets responses that no operation is going to fetch.
    func dropResponses(keeping busy: Set<String>) {
        commands.withLock { $0 = $0.filter { $0.value.response == nil || busy.contains($0.key) } }
    }

    private func respond(to command: AgentCommand) -> AgentResponse {
        do { return .done(try GuestOperation(agent: self, command: command).run()) } catch {
            let fault = Self.fault(error)
            if fault.status == 500 || command == .reconcile(ServerID(command.server)) {
                logger.warning(
                    "A command on a guest has failed",
                    metadata: ["server": "\(command.server)", "command": "\(command.name)", "reason": "\(error)"])
            }
            return .failed(Fault(fault.status, fault.message))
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
