import PlatformKit
import SQL
import ServiceAPI

extension InstanceStep {
    /// The end of a change of roles. Once the rows name a new primary, an operation only goes forward, and the monitor
    /// completes what it could not. So two members of a set are never writable at once.
    static func roles(formerPrimary: DatabaseInstanceID?) -> [InstanceStep] {
        let steps = [
            InstanceStep("address", seconds: 120, { try $0.moveEndpoint() }).afterUpgrade,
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

    /// The endpoint goes to the new primary, and with it who may connect. `ejecting` has what its instance had admitted.
    func makePrimary(
        _ id: DatabaseInstanceID, ejecting: (id: DatabaseInstanceID, access: DatabaseAccess)? = nil,
        _ rows: SQLConnection
    ) throws {
        let members = try header.members(in: rows)
        let holder = members.first { $0.endpoint != nil }
        for var member in members {
            member.endpoint = nil
            if member.id == id, let holder {
                member.endpoint = holder.endpoint
                member.endpoint?.isRouted = false
                member.access = ejecting?.access ?? holder.access
            }
            if member.id != ejecting?.id {
                member.replicaOf = member.id == id ? nil : id
                member.needsRole = true
            } else if holder != nil {
                member.access.isPublic = member.publicAddress != nil
            }
            try member.save(at: context.now, in: rows)
        }
    }

    /// Leads the endpoint to the member that holds it. A former primary that is public gets an address of its own.
    func moveEndpoint() throws {
        guard let holder = try context.read(header.members).first(where: { $0.endpoint != nil }) else { return }
        try resources(holder.id).createEndpoint(preferring: nil)
        try resources(holder.id).applyAccess(preferring: holder.endpoint?.publicAddress)
        for member in try context.read(header.members) where member.access.isPublic && member.id != holder.id {
            try resources(member.id).applyAccess()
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
