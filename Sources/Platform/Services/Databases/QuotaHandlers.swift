import JSON
import PlatformKit
import SQL

/// What a project uses, counted from its rows, and whether more fits.
enum Usage {
    /// `volumes` is in GiB and `ram` in MiB.
    static let builtInLimits = ["instances": 10, "volumes": 40, "backups": 50, "ram": Quotas.unlimited]

    static func of(_ project: String, in rows: SQLConnection) throws -> [String: Int] {
        var used = ["backups": try Backup.count(where: "project_id = ?", [.text(project)], in: rows)]
        for instance in try Instance.all(where: "project_id = ?", [.text(project)], in: rows) where !instance.hasFailed
        {
            used["instances", default: 0] += 1
            used["volumes", default: 0] += max(instance.size, instance.reservedSize)
            used["ram", default: 0] += max(instance.flavor.ram, instance.reservedRAM)
        }
        return used
    }

    /// Throws 413 unless the amounts fit.
    static func require(_ requested: [String: Int], in project: String, _ rows: SQLConnection) throws {
        let (quotas, used) = (try Quotas(of: project, builtIn: builtInLimits, in: rows), try of(project, in: rows))
        do { try quotas.require(requested, used: used) } catch {
            throw Fault(413, "Quota exceeded for resources: ['\(error.resource)'].")
        }
    }
}

struct QuotaHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let show = Rule("quota:show") { $1["id"] == $0.project?.id && Rule.reader("").allows($0, $1) }
        return [
            Route("GET", "/limits", .reader("limits:index"), limits),
            Route("GET", "/mgmt/quotas/{id}", show, self.show),
            Route("PUT", "/mgmt/quotas/{id}", .admin("quota:update"), update),
        ]
    }

    private func limits(_ call: Call) throws -> Reply {
        let quotas = try context.read { try Quotas(of: call.projectID, builtIn: Usage.builtInLimits, in: $0) }
        let members = Usage.builtInLimits.keys.sorted().map { JSONMember("max_\($0)", .integer(quotas[$0])) }
        return call.list("limits", [.object([JSONMember("verb", "ABSOLUTE")] + members)])
    }

    private func show(_ call: Call) throws -> Reply {
        try context.read { rows in
            let quotas = try Quotas(of: call["id"], builtIn: Usage.builtInLimits, in: rows)
            let used = try Usage.of(call["id"], in: rows)
            let views = Usage.builtInLimits.keys.sorted().map { name -> JSONValue in
                [
                    "resource": name.stored, "limit": quotas[name].stored, "in_use": (used[name] ?? 0).stored,
                    "reserved": 0,
                ]
            }
            return call.list("quotas", views)
        }
    }

    private func update(_ call: Call) throws -> Reply {
        var limits: [String: Int] = [:]
        for member in try call.object("quotas").members ?? [] {
            guard Usage.builtInLimits[member.name] != nil else {
                throw Fault.invalid(member.name, "There is no such quota.")
            }
            limits[member.name] = try Validation.number(
                Validation.decode(member.value, member.name), member.name, in: Quotas.unlimited...Int(Int32.max))
        }
        try context.write { try Quotas.set(limits, of: Validation.name(call["id"], "project"), in: $0) }
        return Reply(200, ["quotas": .object(limits.sorted { $0.key < $1.key }.map { JSONMember($0, .integer($1)) })])
    }
}
