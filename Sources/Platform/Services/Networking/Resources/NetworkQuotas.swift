import PlatformKit
import SQL
import ServiceAPI

/// The quota APIs of networking and load balancing. A quota is named after the table whose rows it counts.
struct NetworkQuotas: Sendable {
    let context: Context
    let defaults: [String: Int]

    static let networking = [
        "network": 100, "subnet": 100, "port": 500, "router": 10, "floatingip": 50, "security_group": 10,
        "security_group_rule": 100, "subnetpool": 1000, "rbac_policy": 10, "trunk": -1, "address_group": 100,
    ]
    static let balancing = [
        "loadbalancer": 50, "listener": 100, "pool": 100, "member": 500, "healthmonitor": 100, "l7policy": 500,
        "l7rule": 2000,
    ]
    /// Octavia's older names, which its clients still use.
    private static let aliases = ["load_balancer": "loadbalancer", "health_monitor": "healthmonitor"]

    /// Throws unless the project may have one more. The service's own ports have no project.
    static func requireRoom(for name: String, in project: String, _ tx: Transaction) throws {
        guard tx.checksQuotas, !project.isEmpty else { return }
        let limit = try Quotas(of: project, builtIn: balancing[name] == nil ? networking : balancing, in: tx.rows)[name]
        guard limit != Quotas.unlimited, try tx.count(name, "project_id = ?", project) >= limit else { return }
        throw Fault.named(balancing[name] == nil ? 409 : 403, "OverQuota", "Quota exceeded for resources: ['\(name)'].")
    }

    /// Below `prefix`. Neutron and Octavia differ in the status of an update.
    func routes(_ prefix: String, updateStatus: UInt16) -> [Route] {
        let own = Rule("get_quota") { caller, call in caller.mayRead || caller.project?.id == call["project"] }
        let project = prefix + "/{project}"
        return [
            Route(.get, prefix, .auditor("get_quota"), run: list),
            Route(.get, prefix + "/defaults", .anybody("get_quota"), run: showDefaults),
            Route(.get, project + "/default", own, run: showDefaults),
            Route(.get, project, own, run: show),
            Route(.get, project + "/details", own, .returns("quota"), run: details),
            Route(.put, project, Rule("update_quota"), RouteOption(integerLiteral: updateStatus), run: update),
            Route(.delete, project, Rule("delete_quota"), updateStatus == 202 ? 202 : 204, run: delete),
        ]
    }

    private func list(_ call: Call, _ query: QuotaQuery) throws -> [QuotaView] {
        try context.read(call) { tx in
            let names = defaults.keys.map { "'\($0)'" }.joined(separator: ", ")
            let projects = try tx.texts(
                "SELECT DISTINCT project_id FROM quota WHERE resource IN (\(names)) ORDER BY project_id")
            return try projects.filter { query.projectID ?? $0 == $0 }.map { project in
                var view = view(try limits(of: project, tx))
                view.projectID = project
                view.tenantID = project
                return view
            }
        }
    }

    private func showDefaults(_ call: Call) -> QuotaView { view(defaults) }

    private func show(_ call: Call) throws -> QuotaView {
        view(try context.read(call) { try limits(of: call["project"], $0) })
    }

    private func details(_ call: Call) throws -> [String: QuotaUsageView] {
        try context.read(call) { tx in
            var usage: [String: QuotaUsageView] = [:]
            for (name, limit) in try limits(of: call["project"], tx) {
                usage[name] = QuotaUsageView(limit: limit, used: try tx.count(name, "project_id = ?", call["project"]))
            }
            return usage
        }
    }

    private func update(_ call: Call, _ body: Submitted<NetworkQuotaRequest>) throws -> QuotaView {
        let request = try body.get()
        let project = try FieldOption.plainName.check(call["project"], named: "the project", in: .neutron)
        return try context.write(call, expecting: [Lock.project(project)]) { tx in
            // An older name sorts before the newer one, which therefore wins.
            for (given, limit) in request.limits.sorted(by: { $0.key < $1.key }) {
                let name = Self.aliases[given] ?? given
                guard defaults[name] != nil else { throw InvalidField(.unknown([name])) }
                guard let limit else {
                    try reset(name, of: project, tx)
                    continue
                }
                // Octavia accepts a limit below what is in use.
                let used = try Self.balancing[name] == nil ? tx.count(name, "project_id = ?", project) : 0
                guard limit < 0 || limit >= used || request.isForced else {
                    throw Fault.badRequest(
                        "Quota limit \(limit) for \(name) is below the \(used) in use. Use force to set it.")
                }
                try Quotas.set([name: limit], of: project, in: tx.rows)
            }
            return view(try limits(of: project, tx))
        }
    }

    private func delete(_ call: Call) throws -> NoContent {
        try context.write(call, expecting: [Lock.project(call["project"])]) { tx in
            for name in defaults.keys { try reset(name, of: call["project"], tx) }
        }
        return .done
    }

    private func limits(of project: String, _ tx: Transaction) throws -> [String: Int] {
        let quotas = try Quotas(of: project, builtIn: defaults, in: tx.rows)
        return Dictionary(defaults.keys.map { ($0, quotas[$0]) }) { $1 }
    }

    private func view(_ limits: [String: Int]) -> QuotaView {
        let older = Self.aliases.compactMapValues { limits[$0] }
        return QuotaView { view in view.limits = limits.merging(older) { $1 } }
    }

    private func reset(_ name: String, of project: String, _ tx: Transaction) throws {
        try tx.rows.run("DELETE FROM quota WHERE project_id = ? AND resource = ?", [.text(project), .text(name)])
    }
}

/// Narrows the list of quotas to one project.
struct QuotaQuery: Query {
    var projectID: String?
}

/// A project's limits. Only a list names the project.
struct QuotaView: Document {
    static let envelope: Envelope = "quota"

    @Field(.others) var limits: [String: Int] = [:]
    @Field(.omitsNil) var projectID: String?
    @Field(.omitsNil) var tenantID: String?
}

/// One limit, and how much of it is in use.
struct QuotaUsageView: Document {
    var limit = 0
    var used = 0
    var reserved = 0
}
