import JSON
import Messaging
import PlatformKit

/// What the agent of a host is asked to do. It reads everything else from the tables.
struct AgentCommand: StoredValue, Equatable {
    enum Method: String, StoredValue {
        // These change a guest for an operation. They run in the background, one at a time for each guest.
        case start, shutDown, powerOff, pause, unpause, suspend, remove, copyDisks
        case attachDisk, detachDisk, extendDisk, attachPort, detachPort, prepareIncoming, migrate, finishIncoming
        // These are done during the call.
        case uptime, status, isBusy, consoleLog, statistics, setPassword, abortMigration, forceMigration
        /// Only the agent gives itself this.
        case reconcile
    }

    let method: Method
    let server: String
    let job: String?
    let argument: String

    init(_ method: Method, server: String, job: String? = nil, argument: String = "") {
        (self.method, self.server, self.job, self.argument) = (method, server, job, argument)
    }
}

extension Context {
    static let hostDown = Fault.conflict("The server's compute host is down.")

    /// Gives the agent of a host a command, and returns its result.
    ///
    /// - Throws: `Wait` while an operation's command is running; repeating it then gets its result. A 503 `Fault`
    ///   while the host is unreachable, and `hostDown` once its heartbeat has stopped.
    @discardableResult
    func ask(_ host: String?, _ command: AgentCommand) throws -> JSONValue {
        guard let host, try read({ try Host.find(named: host, in: $0)?.isUp(at: world.now) ?? false }) else {
            throw Self.hostDown
        }
        let call = MethodCall("run", [JSONMember("command", command.stored)])
        let response: JSONValue
        if host == configuration.hostName, let agent {
            response = agent.handle(call)
        } else {
            do {
                response = try configuration.bus().call(ComputeService.topic, server: host, call, within: .seconds(10))
            } catch {
                throw Fault(503, "The server's compute host does not respond.", detail: "\(host): \(error)")
            }
        }
        if let status = response["status"]?.integer { throw Fault(UInt16(clamping: status), response.field("message")) }
        guard let result = response["result"] else {
            throw Wait(for: "host \(host)", until: .command(on: command.server, host: host))
        }
        return result
    }

    /// Whether the host that a signal names is still working on its guest.
    func isRunning(command signal: Signal) throws -> Bool {
        let server = signal.id.prefix { $0 != " " }
        let host = String(signal.id.dropFirst(server.count + 1))
        return try ask(host, AgentCommand(.isBusy, server: String(server))) == true
    }
}

extension Signal {
    static func command(on server: String, host: String) -> Signal { Signal(.command, "\(server) \(host)") }
}
