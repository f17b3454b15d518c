import Logging
import PlatformKit
import SQL
import ServiceAPI
import Synchronization

/// Asks guests how they are, and gives them the settings and roles that they have missed. Any node may do so.
struct Monitor: Sendable {
    /// In milliseconds: between two probes, the same while a client is watching, and between two repairs of a role.
    private static let (interval, watchedInterval, repairInterval) = (10_000, 2000, 60_000)

    let context: Context

    func probeAllDue() throws {
        let due = try context.read {
            try $0.rows(
                """
                SELECT id, project_id FROM instance
                WHERE probed_at < ? AND launched_at IS NOT NULL AND (task IS NULL OR task = 'backup') ORDER BY id
                """, [.integer(Int64(context.now - Self.interval))])
        }
        for row in due { try submit(row.value("id"), of: row.value("project_id")) }
    }

    /// Has an instance probed soon, because a client is looking at it.
    func refresh(_ instance: Instance) {
        guard instance.isServing, context.now - instance.probedAt > Self.watchedInterval else { return }
        submit(instance.id, of: instance.projectID)
    }

    private func submit(_ id: DatabaseInstanceID, of project: String) {
        guard context.probing.withLock({ $0.insert(id).inserted }) else { return }
        context.configuration.probes(project) { _ in
            defer { context.probing.withLock { _ = $0.remove(id) } }
            do { try probe(id) } catch {
                context.logger.debug("Failed to probe an instance", metadata: ["id": "\(id)", "reason": "\(error)"])
            }
        }
    }

    private func probe(_ id: DatabaseInstanceID) throws {
        guard let known = try context.read({ try Instance.find(id, in: $0) }), known.isServing else { return }
        let requestID = "req-\(context.world.newID())"
        let status = try? Guest(known, context, requestID).status()
        let isAwake = status?.state == .running || status?.state == .failed
        var needsSettings = false
        try context.start(in: known.projectID) { rows in
            // After any other change the response may be out of date.
            guard var instance = try Instance.find(id, in: rows), instance.updatedAt == known.updatedAt else {
                return []
            }
            instance.health.observe(status, at: context.now)
            instance.probedAt = context.now
            try instance.update(in: rows)
            needsSettings = try instance.settings(in: rows).text != instance.appliedSettings
            guard isAwake, instance.needsRole, instance.task == nil,
                context.now - instance.faultAt > Self.repairInterval
            else { return [] }
            let header = OperationHeader(for: instance, requestID, context.world)
            try instance.begin(header, as: .update, at: context.now, in: rows)
            return [AssumeRole(header: header, formerPrimary: nil)]
        }
        if isAwake, needsSettings { try Fence(context).applySettings(to: id, requestID) }
    }
}

extension Health {
    init(_ status: Agent.Status, at now: Int) {
        switch status.state {
        case .running: state = .healthy
        case .waiting, .busy: state = .starting
        case .stopped:
            state = .down
            message = "The database has been stopped."
        case .failed:
            state = .down
            message = status.problem
        }
        if status.isFull {
            state = .full
            message = "The data volume is full. Resize it."
        }
        usedBytes = status.usedBytes
        needsRestart = status.needsRestart
        isConnected = status.isConnected
        reportedAt = now
    }

    /// A busy guest can miss one probe, so it takes two to end a healthy state.
    fileprivate mutating func observe(_ status: Agent.Status?, at now: Int) {
        if state == .healthy, !isSuspect, status.map({ $0.state == .failed && !$0.isFull }) ?? true {
            isSuspect = true
        } else if let status {
            self = Health(status, at: now)
        } else {
            state = .unreachable
            message = "The guest does not respond."
            isConnected = false
        }
    }
}
