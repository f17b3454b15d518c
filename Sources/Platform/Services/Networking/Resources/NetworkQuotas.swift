import JSON
import PlatformKit
import SQL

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
    static func requireRoom(for type: any Resource.Type, in project: String, _ tx: Transaction) throws {
        guard let name = type.quota, tx.checksQuotas, !project.isEmpty else { return }
        let limit = try Quotas(of: project, builtIn: balancing[name] == nil ? networking : balancing, in: tx.rows)[name]
        guard limit != Quotas.unlimited, try tx.count(name, "project_id = ?", project) >= limit else { return }
        throw Fault.named(balancing[name] == nil ? 409 : 403, "OverQuota", "Quota exceeded for resources: ['\(name)'].")
    }

    /// Below `prefix`. Neutron and Octavia differ in the status of an update.
    func routes(_ prefix: String, updateStatus: UInt16) -> [Route] {
        let own = Rule("get_quota") { caller, call in caller.mayRead || caller.project?.id == call["project"] }
        return [
            Route("GET", prefix, .auditor("get_quota"), list),
            Route("GET", prefix + "/defaults", .anybody("get_quota")) { _ in Reply(200, ["quota": view(defaults)]) },
            Route("GET", prefix + "/{project}/default", own) { _ in Reply(200, ["quota": view(defaults)]) },
            Route("GET", prefix + "/{project}", own) { call in
                Reply(200, ["quota": view(try context.read(call) { try limits(of: call["project"], $0) })])
            },
            Route("GET", prefix + "/{project}/details", own, details),
            Route("PUT", prefix + "/{project}", Rule("update_quota")) { Reply(updateStatus, try update($0)) },
            Route("DELETE", prefix + "/{project}", Rule("delete_quota")) { call in
                try context.write(call, expecting: [Lock.project(call["project"])]) { tx in
                    for name in defaults.keys { try reset(name, of: call["project"], tx) }
                }
                return updateStatus == 202 ? Reply(202) : .done
            },
        ]
    }

    private func limits(of project: String, _ tx: Transaction) throws -> [String: Int] {
        let quotas = try Quotas(of: project, builtIn: defaults, in: tx.rows)
        return Dictionary(defaults.keys.map { ($0, quotas[$0]) }) { $1 }
    }

    private func view(_ limits: [String: Int]) -> JSONValue {
        let older = Self.aliases.compactMap { alias, name in limits[name].map { (key: alias, value: $0) } }
        return .object(
            (Array(limits) + older).sorted { $0.key < $1.key }.map { JSONMember($0.key, .integer($0.value)) })
    }

    private func list(_ call: Call) throws -> Reply {
        try context.read(call) { tx in
            let names = defaults.keys.map { "'\($0)'" }.joined(separator: ", ")
            let projects = try tx.texts(
                "SELECT DISTINCT project_id FROM quota WHERE resource IN (\(names)) ORDER BY project_id")
            let views = try projects.filter { call.query("project_id") ?? $0 == $0 }.map {
                view(try limits(of: $0, tx)).with([
                    JSONMember("project_id", .string($0)), JSONMember("tenant_id", .string($0)),
                ])
            }
            return Reply(200, ["quotas": .array(views)])
        }
    }

    private func details(_ call: Call) throws -> Reply {
        try context.read(call) { tx in
            let members = try limits(of: call["project"], tx).sorted { $0.key < $1.key }.map { name, limit in
                let used = try tx.count(name, "project_id = ?", call["project"])
                return JSONMember(name, ["limit": .integer(limit), "used": .integer(used), "reserved": 0])
            }
            return Reply(200, ["quota": .object(members)])
        }
    }

    private func update(_ call: Call) throws -> JSONValue {
        let body = try call.object("quota")
        let project = try ValueType.hostName.convert(.string(call["project"]), of: "the project").string ?? ""
        return try context.write(call, expecting: [Lock.project(call["project"])]) { tx in
            for member in body.members ?? [] where !["force", "check_limit"].contains(member.name) {
                let name = Self.aliases[member.name] ?? member.name
                guard defaults[name] != nil else {
                    throw Fault.named(400, "HTTPBadRequest", "Unrecognized attribute(s) '\(name.prefix(80))'")
                }
                let type = ValueType.nullable(.integer(-1...Int(Int32.max)))
                guard let limit = try type.convert(member.value, of: name).integer else {
                    try reset(name, of: project, tx)
                    continue
                }
                // Octavia accepts a limit below what is in use.
                let used = try Self.balancing[name] == nil ? tx.count(name, "project_id = ?", project) : 0
                guard limit < 0 || limit >= used || body["force"] == true || body["check_limit"] == false else {
                    throw Fault.badRequest(
                        "Quota limit \(limit) for \(name) is below the \(used) in use. Use force to set it.")
                }
                try Quotas.set([name: limit], of: project, in: tx.rows)
            }
            return ["quota": view(try limits(of: project, tx))]
        }
    }

    private func reset(_ name: String, of project: String, _ tx: Transaction) throws {
        try tx.rows.run("DELETE FROM quota WHERE project_id = ? AND resource = ?", [.text(project), .text(name)])
    }
}
