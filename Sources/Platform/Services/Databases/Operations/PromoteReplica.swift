import PlatformKit
import ServiceAPI

/// Makes a replica the primary, once all replicas have all that the former one has written.
struct PromoteReplica: InstanceOperation {
    static let kind = "promote"

    let header: OperationHeader
    let formerPrimary: DatabaseInstanceID

    var steps: [InstanceStep] {
        let switchOver = [
            InstanceStep("begin", { _ in }, undo: { try $0.confirmRoles(ofReplicas: false) }),
            InstanceStep(
                "demote", seconds: 120, { try $0.guest($0.instance(formerPrimary)).send(Agent.demote) },
                undo: { try $0.sendRoles(toReplicas: false) }),
            InstanceStep("catch up", seconds: 120, { try catchUp($0) }).then { work, rows in
                try work.makePrimary(header.instanceID, rows)
            },
        ]
        return switchOver + InstanceStep.roles(formerPrimary: formerPrimary)
    }

    private func catchUp(_ work: InstanceWork) throws {
        let primary = try work.guest(work.instance(formerPrimary))
        let status = try primary.status()
        guard status.state == .running, status.isReplica else {
            // A guest that has crashed since it accepted the request comes back writable.
            if status.state == .running { try primary.send(Agent.demote) }
            throw Wait(for: "the primary to become read-only")
        }
        for replica in try work.context.read(header.members) where replica.id != formerPrimary {
            guard try work.hasReached(status.position, replica) else {
                throw Wait(for: "replica \(replica.id) to catch up")
            }
        }
    }
}
