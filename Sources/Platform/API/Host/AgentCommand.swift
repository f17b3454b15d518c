package import JSON
package import PlatformKit

/// What the agent of a host is asked to do. It gets everything else from its `ControlPlane`.
package struct AgentCommand: StoredValue, Equatable {
    package enum Method: String, StoredValue {
        // These change a guest for an operation. They run in the background, one at a time for each guest.
        case start, shutDown, powerOff, pause, unpause, suspend, remove, copyDisks
        case attachDisk, detachDisk, extendDisk, attachPort, detachPort, prepareIncoming, migrate, finishIncoming
        // These are done during the call.
        case uptime, status, isBusy, consoleLog, statistics, setPassword, abortMigration, forceMigration
        /// Only the agent gives itself this.
        case reconcile
    }

    package let method: Method
    package let server: String
    /// The id of the operation.
    package let job: String?
    package let argument: String

    package init(_ method: Method, server: String, job: String? = nil, argument: String = "") {
        self.method = method
        self.server = server
        self.job = job
        self.argument = argument
    }
}

/// What has become of a command.
package enum AgentResponse: Sendable {
    /// Repeating the command gets its result later.
    case running
    case done(JSONValue)
    case failed(Fault)

    package init(json: JSONValue) {
        if let status = json["status"]?.integer {
            self = .failed(Fault(UInt16(clamping: status), json["message"]?.string ?? "The compute host has failed."))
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
