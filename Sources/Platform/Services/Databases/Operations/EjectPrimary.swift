import PlatformKit
import ServiceAPI

/// Cuts off a primary that has failed, and makes the most advanced replica the primary.
struct EjectPrimary: InstanceOperation {
    static let kind = "eject"

    let header: OperationHeader
    let previousAccess: DatabaseAccess

    /// For how long a replica that does not respond is waited for.
    private static let silence = Duration.seconds(60)

    var steps: [InstanceStep] {
        let isolate = InstanceStep(
            "fence", { try $0.resources().admitClients() }, undo: { try $0.restore(previousAccess) })
        let choose = InstanceStep("choose", seconds: 180) { work in
            // An earlier attempt may have switched the rows already.
            let replicas = try work.context.read(header.members).filter { $0.replicaOf == header.instanceID }
            guard !replicas.isEmpty else { return }
            let best = try mostAdvanced(of: replicas, work)
            try work.fence.write { try work.makePrimary(best.id, ejecting: (header.instanceID, previousAccess), $0) }
        }
        return [isolate, choose] + InstanceStep.roles(formerPrimary: header.instanceID)
    }

    /// Of the replicas that answer, one that has all the changes that any other has.
    private func mostAdvanced(of replicas: [Instance], _ work: InstanceWork) throws -> Instance {
        var running: [(replica: Instance, position: Agent.Position)] = []
        for replica in replicas {
            guard let status = try? work.guest(replica).status(), status.state == .running else { continue }
            running.append((replica, status.position))
        }
        // A silent replica may be the one that has the most.
        guard running.count == replicas.count || work.attempt.elapsed(since: "silence") >= Self.silence
        else {
            throw Wait(for: "all replicas to respond")
        }
        for (replica, _) in running
        where try running.allSatisfy({ try $0.replica.id == replica.id || work.hasReached($0.position, replica) }) {
            return replica
        }
        throw Wait(for: "a replica that can take over")
    }
}
