package import JSON
package import PlatformKit

/// What the agent of a host is asked to do. It gets everything else from its `ControlPlane`.
package enum AgentCommand: Equatable, Sendable {
    /// Changes a guest for the operation with the id `job`. It runs in the background, one at a time for each guest.
    case change(GuestChange, of: ServerID, job: String)
    /// Is done before the agent responds.
    case call(GuestRequest, on: ServerID)
    /// Returns the host's uptime and load.
    case uptime
    /// Brings a guest into line with its server. Only the agent gives itself this.
    case reconcile(ServerID)

    /// The id of the guest; empty for a command on the host.
    package var server: String {
        switch self {
        case .change(_, let server, _), .call(_, let server), .reconcile(let server): server.text
        case .uptime: ""
        }
    }

    /// The id of the operation that waits for the result.
    package var job: String? {
        if case .change(_, _, let job) = self { job } else { nil }
    }
}

/// A step of an operation that a host takes.
package enum GuestChange: Equatable, Sendable {
    case start, shutDown, powerOff, pause, unpause, suspend, remove
    case prepareIncoming, migrate, finishIncoming
    /// Copies the disks as the operation with this stored input says. The agent hands the input back unread.
    case copyDisks(input: String)
    case attachDisk(VolumeID), detachDisk(VolumeID), extendDisk(VolumeID)
    case attachPort(PortID), detachPort(PortID)
}

/// A request about a guest that a host can answer at once.
package enum GuestRequest: Equatable, Sendable {
    case status, isBusy, consoleLog, statistics, abortMigration, forceMigration
    case setPassword(String)
}

/// What has become of a command.
package enum AgentResponse: Sendable {
    /// Repeating the command gets its result later.
    case running
    case done(JSONValue)
    case failed(Fault)

    package init(json: JSONValue) throws {
        let object = try json.read(as: JSONObject.self)
        if object.has("status") {
            self = .failed(Fault(try object["status"], try object["message"] as String))
        } else {
            self = json["result"].map { .done($0) } ?? .running
        }
    }

    /// As it is sent between nodes.
    package var json: JSONValue {
        switch self {
        case .running: [:]
        case .done(let result): ["result": result]
        case .failed(let fault): ["status": .integer(Int(fault.status)), "message": .string(fault.message)]
        }
    }
}

extension Signal {
    /// A host has finished a command on a server's guest.
    package static func command(on server: String, host: String) -> Signal { Signal(.command, "\(server) \(host)") }
}
