import Hypervisor
import Logging
import PlatformKit
import SQL
import ServiceAPI
import Synchronization

/// Asks guests how they are, and gives them the settings, certificates and roles that they have missed. Any node may do so.
struct Monitor: Sendable {
    /// In milliseconds: between two probes, the same while a client is watching, and between two repairs of a role.
    private static let (interval, watchedInterval, repairInterval) = (10_000, 2000, 60_000)

    /// For so long after its start, a guest that has not responded yet is booting.
    private static let maxBootSeconds = InstanceStep.usualSeconds

    let context: Context

    func probeAllDue() throws {
        // A probe in the future is from a wrong clock. Waiting for that time would stop the archiving of the log.
        let recent = [context.now - Self.interval, context.now + Self.interval].map { SQLValue.integer(Int64($0)) }
        let due = try context.read {
            try $0.rows(
                """
                SELECT id, project_id FROM instance
                WHERE (probed_at < ? OR probed_at > ?) AND launched_at IS NOT NULL AND (task IS NULL OR task = 'backup')
                ORDER BY id
                """, recent)
        }
        for row in due { try submit(row.value("id"), of: row.value("project_id")) }
    }

    /// Shows what hosts say about the guests, which is known sooner than a probe fails, and publishes each change.
    func followConditions() throws {
        let conditions = try context.configuration.conditions()
        guard !conditions.isEmpty || context.mayShowConditions.withLock({ $0 }) else { return }
        let changed = try context.read { try Instance.all(where: "launched_at IS NOT NULL ORDER BY id", in: $0) }
            .filter { $0.health.condition != $0.serverID.flatMap { id in conditions[id] } }
        context.mayShowConditions.withLock { $0 = !conditions.isEmpty || !changed.isEmpty }
        for known in changed {
            try context.write(in: known.projectID) { rows in
                guard var instance = try Instance.find(known.id, in: rows) else { return }
                let condition = instance.serverID.flatMap { conditions[$0] }
                guard condition != instance.health.condition else { return }
                instance.health.show(condition)
                if condition == nil { instance.probedAt = context.now - Self.interval }
                try instance.save(at: context.now, in: rows)
                var event = try instance.notification(in: rows)
                event.condition = condition?.rawValue ?? "none"
                try context.notify("instance.condition", event, in: rows)
            }
        }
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
        let isBooting = status == nil && (try? isBooting(known, requestID)) == true
        let archiver = Archiver(context: context)
        var needsSettings = false
        try context.start(in: known.projectID) { rows in
            // After any other change the response may be out of date.
            guard var instance = try Instance.find(id, in: rows), instance.updatedAt == known.updatedAt else {
                return []
            }
            instance.health.observe(status, isBooting: isBooting, at: context.now)
            instance.probedAt = context.now
            try instance.update(in: rows)
            needsSettings = try instance.settings(in: rows).text != instance.appliedSettings
            let archive = try status.flatMap { try archiver.observe($0, of: instance, in: rows) }
            if instance.task == nil, try instance.lacksEndpoint(in: rows) {
                instance.endpoint = Endpoint(id: context.world.newID())
            }
            guard isAwake, instance.isUnsettled, instance.task == nil,
                context.now - instance.faultAt > Self.repairInterval
            else {
                guard let archive, let base = try archiver.beginBase(of: archive, instance, requestID, in: rows) else {
                    return []
                }
                return [base]
            }
            let header = OperationHeader(for: instance, requestID, context.world)
            try instance.begin(header, as: .update, at: context.now, in: rows)
            return [AssumeRole(header: header, formerPrimary: nil)]
        }
        if status?.hasArchiveFiles == true, known.has(.archive) { archiver.fetch(from: known) }
        guard isAwake else { return }
        let present = try context.instance(id)
        // Neither's failure holds up the other.
        let settings = Result { if needsSettings { try Fence(context).applySettings(to: id, requestID) } }
        if present.updatedAt == known.updatedAt {
            try Provision.update(present, having: status?.provisionLabel, context, requestID)
        }
        try settings.get()
    }

    /// Whether a silent guest has been started since its last report, as after a reboot of its host.
    private func isBooting(_ instance: Instance, _ requestID: String) throws -> Bool {
        guard let server = instance.serverID, instance.health.condition == nil,
            let uptime = try context.cloud(for: instance.projectID, requestID).compute.uptime(of: server)
        else { return false }
        return (1..<Self.maxBootSeconds).contains(uptime) && instance.health.reportedAt < context.now - uptime * 1000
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
        provision = status.provisionLabel
        archive = status.archiveProgress?.label
    }

    /// A condition that is certain decides the state. Once it is over, the next probe does.
    fileprivate mutating func show(_ new: GuestCondition?) {
        if condition?.isCertain == true || new?.isCertain == true {
            state = new == .outOfSpace ? .full : new == .panicked ? .unreachable : .starting
            message = nil
            isSuspect = false
        }
        condition = new
    }

    /// A busy guest can miss one probe, so it takes two to end a healthy state.
    mutating func observe(_ status: Agent.Status?, isBooting: Bool, at now: Int) {
        let known = condition
        defer { condition = known }
        if known?.isCertain == true {
            return
        } else if isBooting {
            state = .starting
            message = nil
            isSuspect = false
        } else if state == .healthy || state == .starting && status == nil, !isSuspect,
            status.map({ $0.state == .failed && !$0.isFull }) ?? true
        {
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
