import JSON
import PlatformKit
import ServiceAPI

/// Takes all disks of a server at one instant, into a restore point that the request has created.
protocol RestorePointOperation: ServerOperation {
    var pointID: RestorePointID { get }
    init(header: OperationHeader, pointID: RestorePointID)
}

extension RestorePointOperation {
    func steps(_ common: ServerSteps) -> [ServerStep] {
        let take = ServerStep("copy disks") { server in
            // A shelved server has no guest to pause.
            guard server.host == nil else { return try common.ordering(.copyDisks(input: input.text))(server) }
            try common.volumes().perform(.take, on: pointID)
            return nil
        }
        return [take, common.keep(restorePoint: pointID), common.finish()]
    }

    func cleanUp(_ server: Server, _ common: ServerSteps) throws -> ServerStep.Commit? {
        try common.volumes().perform(.abandon, on: pointID)
        return nil
    }
}

extension ServerSteps {
    /// From here on the restore point stays, whatever becomes of the operation.
    func keep(restorePoint id: RestorePointID) -> ServerStep {
        ServerStep("keep snapshot") { _ in
            try volumes().perform(.complete, on: id)
            return nil
        }
    }
}
