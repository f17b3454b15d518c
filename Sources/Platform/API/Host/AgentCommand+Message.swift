import PlatformKit

// Nodes of two releases exchange commands during an upgrade, so neither the members nor the names may change.

extension AgentCommand: StoredValue {
    /// A command as it is sent between nodes.
    private struct Message: Codable {
        let method: String
        let server: String
        let job: String?
        let argument: String
    }

    /// The command's name. Unlike its description, this is safe to log: it has no password in it.
    package var name: String { spelling.name }

    private var spelling: (name: String, argument: String) {
        switch self {
        case .change(let change, _, _): change.spelling
        case .call(let call, _): call.spelling
        case .uptime: ("uptime", "")
        case .reconcile: ("reconcile", "")
        }
    }

    package func encode(to encoder: any Encoder) throws {
        try Message(method: name, server: server, job: job, argument: spelling.argument).encode(to: encoder)
    }

    package init(from decoder: any Decoder) throws {
        let message = try Message(from: decoder)
        let server = ServerID(message.server)
        let candidates: [AgentCommand] =
            if let job = message.job {
                GuestChange.all(with: message.argument).map { .change($0, of: server, job: job) }
            } else {
                GuestRequest.all(with: message.argument).map { .call($0, on: server) } + [.uptime, .reconcile(server)]
            }
        guard let command = candidates.first(where: { $0.name == message.method }) else {
            throw DecodingError.dataCorrupted(.init(codingPath: [], debugDescription: "The command is not known."))
        }
        self = command
    }
}

extension GuestChange {
    /// The change's name in messages. Stored operations also name their steps by it.
    package var name: String { spelling.name }

    fileprivate var spelling: (name: String, argument: String) {
        switch self {
        case .start: ("start", "")
        case .shutDown: ("shutDown", "")
        case .powerOff: ("powerOff", "")
        case .pause: ("pause", "")
        case .unpause: ("unpause", "")
        case .suspend: ("suspend", "")
        case .remove: ("remove", "")
        case .prepareIncoming: ("prepareIncoming", "")
        case .migrate: ("migrate", "")
        case .finishIncoming: ("finishIncoming", "")
        case .copyDisks(let input): ("copyDisks", input)
        case .attachDisk(let volume): ("attachDisk", volume.text)
        case .detachDisk(let volume): ("detachDisk", volume.text)
        case .extendDisk(let volume): ("extendDisk", volume.text)
        case .attachPort(let port): ("attachPort", port.text)
        case .detachPort(let port): ("detachPort", port.text)
        }
    }

    /// Every change that a message with this argument can mean.
    fileprivate static func all(with argument: String) -> [GuestChange] {
        let (volume, port) = (VolumeID(argument), PortID(argument))
        return [
            .start, .shutDown, .powerOff, .pause, .unpause, .suspend, .remove, .prepareIncoming, .migrate,
            .finishIncoming, .copyDisks(input: argument), .attachDisk(volume), .detachDisk(volume), .extendDisk(volume),
            .attachPort(port), .detachPort(port),
        ]
    }
}

extension GuestRequest {
    fileprivate var spelling: (name: String, argument: String) {
        switch self {
        case .status: ("status", "")
        case .isBusy: ("isBusy", "")
        case .consoleLog: ("consoleLog", "")
        case .statistics: ("statistics", "")
        case .abortMigration: ("abortMigration", "")
        case .forceMigration: ("forceMigration", "")
        case .setPassword(let password): ("setPassword", password)
        }
    }

    /// Every call that a message with this argument can mean.
    fileprivate static func all(with argument: String) -> [GuestRequest] {
        [.status, .isBusy, .consoleLog, .statistics, .abortMigration, .forceMigration, .setPassword(argument)]
    }
}
