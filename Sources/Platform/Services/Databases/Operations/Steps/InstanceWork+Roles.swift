import PlatformKit
import SQL
import ServiceAPI

extension InstanceStep {
    /// The end of a change of roles. Once the rows name a new primary, an operation only goes forward, and the monitor
    /// completes what it could not. So two members of a set are never writable at once.
    static func roles(formerPrimary: DatabaseInstanceID?) -> [InstanceStep] {
        let steps = [
            InstanceStep("promote", seconds: 300, { try $0.sendRoles(toReplicas: false) }),
            InstanceStep("await primary", seconds: 300, { try $0.confirmRoles(ofReplicas: false) }),
            InstanceStep("follow", seconds: 120, { try $0.sendRoles(toReplicas: true) }),
            InstanceStep("await replicas", seconds: 300, { try $0.confirmRoles(ofReplicas: true) }),
            InstanceStep("admit", seconds: 120) { work in
                let members = try work.context.read(work.header.members).map(\.id)
                for id in members + [formerPrimary ?? work.header.instanceID] {
                    try ignoring(404) { try work.resources(id).admitClients() }
                }
            },
        ]
        return steps.map(\.optional) + [.finish()]
    }
}

extension InstanceWork {
    func hasReached(_ position: Agent.Position, _ replica: Instance) throws -> Bool {
        try guest(replica).send(Agent.hasReached, position).reached.value == true
    }

    func makePrimary(_ id: DatabaseInstanceID, except ejected: DatabaseInstanceID? = nil, _ rows: SQLConnection) throws
    {
        for var member in try header.members(in: rows) where member.id != ejected {
            member.replicaOf = member.id == id ? nil : id
            member.needsRole = true
            try member.save(at: context.now, in: rows)
        }
    }

    /// Runs `body` for each member that has yet to take its role. One that fails holds up no other.
    private func forEachUnsettled(replicas: Bool, _ body: (Instance) throws -> Void) throws {
        var failure: (any Error)?
        for member in try context.read(header.members) where member.needsRole && (member.replicaOf != nil) == replicas {
            do { try body(member) } catch  where error is Wait || !error.isInterruption { failure = failure ?? error }
        }
        if let failure { throw failure }
    }

    func sendRoles(toReplicas: Bool) throws {
        try forEachUnsettled(replicas: toReplicas) { member in
            guard let primary = member.replicaOf else {
                try guest(member).send(Agent.promote)
                return
            }
            // While others are retried, a replica that has been told is left to connect.
            let timer = "\(member.id) follows"
            guard !attempt.isRunning(timer: timer) else { return }
            try guest(member).send(Agent.follow, Agent.Primary(primary: instance(primary).address))
            attempt.elapsed(since: timer)
        }
    }

    func confirmRoles(ofReplicas: Bool) throws {
        try forEachUnsettled(replicas: ofReplicas) { member in
            try awaitEngine(member, needsPrimary: true)
            try fence.update(member.id) { $0.needsRole = false }
        }
    }
}
