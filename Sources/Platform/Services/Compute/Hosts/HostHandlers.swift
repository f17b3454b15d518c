import PlatformKit
import SQL
import ServiceAPI

/// `os-services`.
struct HostHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let rule = Rule.admin("os-services")
        return [
            Route(.get, "/os-services", rule, run: list),
            Route(.put, "/os-services/{id}", rule, .since(53), run: update),
            Route(.put, "/os-services/{id}", rule, .until(52), run: updateByName),
            Route(.delete, "/os-services/{id}", rule, run: delete),
        ]
    }

    private func list(_ call: Call, _ query: HostServiceQuery) throws -> [HostServiceView] {
        guard query.binary == Host.binary else { return [] }
        let (hosts, zones) = try context.read { (try Host.allByNumber(in: $0), try Zones(in: $0)) }
        let chosen = hosts.filter { query.host == nil || $0.name == query.host }
        return chosen.map { HostServiceView($0, zones, at: context.world.now) }
    }

    private func update(_ call: Call, _ changes: HostServiceChanges) throws -> HostServiceView {
        try apply(changes, call) { try Host.find(inPathOf: call, $0) }
    }

    /// The path names an action, and the body the host.
    private func updateByName(_ call: Call, _ body: Deferred<HostActionRequest>) throws -> HostActionView {
        guard let action = HostActionRequest.Action(rawValue: call["id"]), action != .forceDown || call.minor >= 11
        else { throw Fault.notFound("Action", call["id"]) }
        let request = try body.decode()
        var view = HostActionView()
        view.host = request.host
        view.changes = try request.changes(for: action)
        _ = try apply(view.changes, call) { rows in
            guard request.binary == Host.binary, let host = try Host.find(named: request.host, in: rows) else {
                throw Fault.notFound("Service on host", request.host)
            }
            return host
        }
        return view
    }

    private func apply(_ changes: HostServiceChanges, _ call: Call, to find: (SQLConnection) throws -> Host) throws
        -> HostServiceView
    {
        let (host, zones) = try context.write { change in
            var host = try find(change.rows)
            if let status = changes.status {
                host.isDisabled = status == .disabled
                host.disabledReason = changes.disabledReason
            }
            host.isForcedDown = changes.forcedDown ?? host.isForcedDown
            try host.update(in: change.rows)
            return (host, try Zones(in: change.rows))
        }
        let trait = ["COMPUTE_STATUS_DISABLED"]
        try context.placement(call.id).changeTraits(of: host.id) {
            $0 = host.isDisabled ? $0.union(trait) : $0.subtracting(trait)
        }
        return HostServiceView(host, zones, at: context.world.now)
    }

    private func delete(_ call: Call) throws -> NoContent {
        let host = try context.read { rows in
            let host = try Host.find(inPathOf: call, rows)
            let condition = "deleted_at IS NULL AND (host = ?1 OR other_host = ?1)"
            guard try Server.count(where: condition, [.text(host.name)], in: rows) == 0 else {
                throw Fault.conflict("The host still has servers. Migrate or delete them first.")
            }
            return host
        }
        // Placement refuses this if a server has claimed the host meanwhile.
        try context.placement(call.id).deleteProvider(host.id)
        try context.write { change in
            for var aggregate in try Aggregate.all(in: change.rows) where aggregate.hosts.contains(host.name) {
                aggregate.hosts.removeAll { $0 == host.name }
                try aggregate.update(in: change.rows)
            }
            try host.delete(in: change.rows)
        }
        return .done
    }
}

/// `GET /os-services`.
struct HostServiceQuery: Query {
    static let unknownMembers: UnknownMembers? = .refusedSince(75)

    var host: String?
    var binary = Host.binary
}

/// `PUT /os-services/{id}`.
struct HostServiceChanges: Document {
    @Field(.omitsNil) var status: HostStatus?
    @Field([.omitsNil, .text]) var disabledReason: String?
    @Field(.omitsNil) var forcedDown: Bool?

    func validate(_ coding: Coding) throws {
        guard status != nil || forcedDown != nil else { throw Fault.invalid("No updates were requested.") }
        guard disabledReason == nil || status == .disabled else {
            throw Fault.invalid("A disabled_reason needs the status disabled.")
        }
    }
}

/// The same before microversion 2.53.
struct HostActionRequest: Document {
    /// The end of the path.
    enum Action: String {
        case enable, disable
        case disableWithReason = "disable-log-reason"
        case forceDown = "force-down"
    }

    @Field var host: String
    @Field var binary: String
    var disabledReason: String?
    @Field(.since(11)) var forcedDown: Bool?

    func changes(for action: Action) throws -> HostServiceChanges {
        var changes = HostServiceChanges()
        switch action {
        case .enable: changes.status = .enabled
        case .disable: changes.status = .disabled
        case .disableWithReason:
            guard let disabledReason else { throw InvalidField(.missing("disabled_reason")) }
            changes.status = .disabled
            changes.disabledReason = try FieldOption.text.check(disabledReason, named: "disabled_reason")
        case .forceDown:
            guard let forcedDown else { throw InvalidField(.missing("forced_down")) }
            changes.forcedDown = forcedDown
        }
        return changes
    }
}

/// What a `HostActionRequest` has set.
struct HostActionView: Document {
    static let envelope: Envelope = "service"

    var host = ""
    var binary = Host.binary
    @Field(.inline) var changes: HostServiceChanges
}
