import JSON
import PlatformKit
import ServiceAPI

extension Context {
    static let hostDown = Fault.conflict("The server's compute host is down.")

    /// Gives the agent of a host a command, and returns its result.
    ///
    /// - Throws: `Wait` while an operation's command is running; repeating it then gets its result. A 503 `Fault`
    ///   while the host is unreachable, and `hostDown` once its heartbeat has stopped.
    @discardableResult
    func ask(_ host: String?, _ command: AgentCommand) throws -> JSONValue {
        guard let host, let row = try read({ try Host.find(named: host, in: $0) }), row.isUp(at: world.now) else {
            throw Self.hostDown
        }
        switch try send(command, to: row) {
        case .done(let result): return result
        case .failed(let fault): throw fault
        case .running: throw Wait(for: "host \(host)", until: .command(on: command.server, host: host))
        }
    }

    private func send(_ command: AgentCommand, to host: Host) throws -> AgentResponse {
        if host.name == configuration.hostName, let agent { return agent(command) }
        do { return try AgentResponse(json: configuration.agents(command.stored, host.name, host.address)) } catch {
            throw Fault(503, "The server's compute host does not respond.", detail: "\(host.name): \(error)")
        }
    }

    /// Whether the host that a signal names is still working on its guest.
    func isRunning(command signal: Signal) throws -> Bool {
        let server = signal.id.prefix { $0 != " " }
        let host = String(signal.id.dropFirst(server.count + 1))
        return try ask(host, .call(.isBusy, on: ServerID(String(server)))) == true
    }
}
