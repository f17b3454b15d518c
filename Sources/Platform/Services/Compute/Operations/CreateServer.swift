import PlatformKit
import ServiceAPI

/// Builds a server: its host, ports, disks and guest. A failure releases them all.
struct CreateServer: ServerOperation {
    static let kind = "create"
    static let names = OperationNames(
        task: .scheduling, action: "create", step: "compute__do_build_and_run_instance", event: "create")

    var header: OperationHeader
    /// The host that an administrator has asked for.
    let host: String?
    /// All of its volumes.
    let staged: [VolumeID]
    var restoration: ServerRestoration?

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let staysOff = restoration?.staysOff == true
        let launch = common.finish { server, change in
            server.settle(as: staysOff ? .stopped : .active)
            server.launchedAt = change.now
        }
        var steps = [
            schedule(common).then(showing(.networking)), createPorts(common).then(showing(.blockDeviceMapping)),
            common.checkBindings(),
        ]
        if let trash = restoration?.trash { steps.append(trash.takeOut(common)) }
        steps += [common.createDisks(staged).then(showing(.spawning)), common.swapDisks(staged)]
        if !staysOff { steps.append(common.boot) }
        steps += [common.completeAttachments(staged), common.awaitPorts()]
        if let trash = restoration?.trash { steps += trash.adopt(common) }
        return steps + [launch]
    }

    func cleanUp(_ server: Server, _ common: ServerSteps) throws -> ServerStep.Commit? {
        try restoration?.cleanUp(server, common)
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) {
        server.fail(with: problem, at: change.now)
        server.giveUp(staged: staged)
        server.cores = 0
        server.ram = 0
        server.host = nil
    }

    private func showing(_ task: Server.Task) -> ServerSteps.Recording {
        { server, _ in
            if server.jobID == header.id { server.taskState = task }
        }
    }

    /// The row forgets ports and disks only once they are released.
    private func schedule(_ common: ServerSteps) -> ServerStep {
        common.schedule(on: host) { server in
            try common.resources.releasePorts(of: server)
            let forgetDisks = try common.drop(server.disks(among: staged))
            return { server, change in
                server.host = nil
                server.interfaces = []
                try forgetDisks?(&server, change)
            }
        }
    }

    private func createPorts(_ common: ServerSteps) -> ServerStep {
        ServerStep("create ports") { server in
            try restoration?.prepare(server, common)
            let interfaces = try common.resources.createPorts(of: server)
            return { server, _ in server.interfaces = interfaces }
        } undo: { server in
            try common.resources.releasePorts(of: server)
            return nil
        }
    }
}
