import JSON
import PlatformKit
import SQL

/// Changes of roles. Once the rows name a new primary, a job only goes forward, and the monitor completes what it could
/// not. So two members of a set are never writable at once.
extension JobRunner {
    private static let silenceSeconds = 60

    var promoteSteps: [Step] {
        let catchUp = Step("catch up", timeout: 120) {
            let primary = try guest(instance(job.formerPrimary))
            let status = try primary.status()
            guard status.state == .running, status.isReplica else {
                // A guest that has crashed since it accepted the request comes back writable.
                if status.state == .running { try primary.send("demote") }
                throw Pending("the primary to become read-only")
            }
            for replica in try context.read(members) where replica.id != job.formerPrimary {
                guard try hasReached(status.position, replica) else {
                    throw Pending("replica \(replica.id) to catch up")
                }
            }
        }
        return [
            Step("begin", undo: { try confirmRoles(ofReplicas: false) }),
            Step(
                "demote", timeout: 120, { try guest(instance(job.formerPrimary)).send("demote") },
                undo: { try sendRoles(toReplicas: false) }),
            catchUp.then { try makePrimary(job.instanceID, $0) },
        ] + roleSteps
    }

    var ejectSteps: [Step] {
        let choose = Step("choose", timeout: 180) {
            // An earlier attempt may have switched the rows already.
            let replicas = try context.read(members).filter { $0.replicaOf == job.instanceID }
            guard !replicas.isEmpty else { return }
            let best = try mostAdvanced(of: replicas)
            try fence.write { try makePrimary(best.id, except: job.instanceID, $0) }
        }
        let isolate = Step("fence", { try resources().admitClients() }, undo: restoreAccess)
        return [isolate, choose] + roleSteps
    }

    var roleSteps: [Step] {
        let steps = [
            Step("promote", timeout: 300) { try sendRoles(toReplicas: false) },
            Step("await primary", timeout: 300) { try confirmRoles(ofReplicas: false) },
            Step("follow", timeout: 120) { try sendRoles(toReplicas: true) },
            Step("await replicas", timeout: 300) { try confirmRoles(ofReplicas: true) },
            Step("admit", timeout: 120) {
                for id in try context.read(members).map(\.id) + [job.formerPrimary ?? job.instanceID] {
                    try ignoring(404) { try resources(id).admitClients() }
                }
            },
        ]
        return steps.map(\.optional) + [finish()]
    }

    private func hasReached(_ position: JSONValue, _ replica: Instance) throws -> Bool {
        try guest(replica).send("has_reached", ["position": position], seconds: 20)["reached"] == true
    }

    /// Of the replicas that answer, one that has all the changes that any other has.
    private func mostAdvanced(of replicas: [Instance]) throws -> Instance {
        var running: [(replica: Instance, position: JSONValue)] = []
        for replica in replicas {
            guard let status = try? guest(replica).status(), status.state == .running else { continue }
            running.append((replica, status.position))
        }
        // A silent replica may be the one that has the most.
        guard running.count == replicas.count || context.seconds(since: "\(job.id) silent") >= Self.silenceSeconds
        else {
            throw Pending("all replicas to respond")
        }
        for (replica, _) in running
        where try running.allSatisfy({ try $0.replica.id == replica.id || hasReached($0.position, replica) }) {
            return replica
        }
        throw Pending("a replica that can take over")
    }

    private func makePrimary(_ id: String, except ejected: String? = nil, _ rows: SQLConnection) throws {
        for var member in try members(in: rows) where member.id != ejected {
            (member.replicaOf, member.needsRole) = (member.id == id ? nil : id, true)
            try member.save(in: rows)
        }
    }

    /// Runs `body` for each member that has yet to take its role. One that fails holds up no other.
    private func forEachUnsettled(replicas: Bool, _ body: (Instance) throws -> Void) throws {
        var failure: (any Error)?
        for member in try context.read(members) where member.needsRole && (member.replicaOf != nil) == replicas {
            do { try body(member) } catch  where !Workflow.isInterruption(error) { failure = failure ?? error }
        }
        if let failure { throw failure }
    }

    private func sendRoles(toReplicas: Bool) throws {
        try forEachUnsettled(replicas: toReplicas) { member in
            guard let primary = member.replicaOf else {
                try guest(member).send("promote")
                return
            }
            // While others are retried, a replica that has been told is left to connect.
            let timer = "\(job.id) \(member.id) follows"
            guard !context.isRunning(timer: timer) else { return }
            try guest(member).send("follow", ["primary": instance(primary).address.stored])
            _ = context.seconds(since: timer)
        }
    }

    private func confirmRoles(ofReplicas: Bool) throws {
        try forEachUnsettled(replicas: ofReplicas) { member in
            try awaitEngine(member, needsPrimary: true)
            try fence.update(member.id) { $0.needsRole = false }
        }
    }
}
