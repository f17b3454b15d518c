import PlatformKit

/// Restarts an instance's engine with its present settings.
struct RestartEngine: InstanceOperation {
    static let kind = "restart"

    let header: OperationHeader

    var steps: [InstanceStep] {
        // Puts back what an operation whose undo has failed may have left missing.
        let repair = InstanceStep("repair") { work in
            try work.resources().replaceMissingServer(marker: header.id)
            try work.resources().attachVolume()
        }
        let settings = InstanceStep("settings", seconds: 4) { work in
            try work.fence.applySettings(to: header.instanceID, header.requestID)
        }
        return [repair, settings.optional, InstanceStep("restart", { try restartEngine($0) }), .startEngine, .finish()]
    }

    /// A guest that does not respond is reset.
    private func restartEngine(_ work: InstanceWork) throws {
        let instance = try work.instance()
        guard let status = try ignoring(409, 502, 503, body: { try work.guest(instance).status(seconds: 60) }) else {
            return try work.resources().reboot()
        }
        if status.state != .stopped, status.state != .waiting { try work.guest(instance).send(Agent.restart) }
    }
}
