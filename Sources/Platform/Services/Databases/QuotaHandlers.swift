import PlatformKit
import SQL
import ServiceAPI

/// What a project uses, counted from its rows, and whether more fits.
enum Usage {
    /// `volumes` is in GiB and `ram` in MiB.
    static let builtInLimits = ["instances": 10, "volumes": 40, "backups": 50, "ram": Quotas.unlimited]

    static func of(_ project: String, in rows: SQLConnection) throws -> [String: Int] {
        let own = "project_id = ? AND user_id NOT IN ('\(OperatorBackup.user)', '\(Backup.baseUser)')"
        var used = ["backups": try Backup.count(where: own, [.text(project)], in: rows)]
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
        let quotas = try Quotas(of: project, builtIn: builtInLimits, in: rows)
        let used = try of(project, in: rows)
        do { try quotas.require(requested, used: used) } catch {
            throw Fault(413, "Quota exceeded for resources: ['\(error.resource)'].")
        }
    }
}

/// One quota of a project.
struct QuotaView: Document {
    static let envelope: Envelope = "quota"

    var resource = ""
    var limit = 0
    var inUse = 0
    var reserved = 0
}

/// New limits by resource. The response repeats them.
struct QuotaChanges: Document {
    static let unknownMembers: UnknownMembers? = .ignored

    @Field([.keys(.oneOf(Usage.builtInLimits.keys.sorted())), .each(.range(Quotas.unlimited...Int(Int32.max)))])
    var quotas: [String: Int]
}

/// Shows and sets the quotas of projects.
struct QuotaHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let show = Rule("quota:show") { $1["id"] == $0.project?.id && Rule.reader("").allows($0, $1) }
        return [
            Route(.get, "/limits", .reader("limits:index"), run: limits),
            Route(.get, "/mgmt/quotas/{id}", show, run: self.show),
            Route(.put, "/mgmt/quotas/{id}", .admin("quota:update"), run: update),
        ]
    }

    private func limits(_ call: Call) throws -> [DatabaseLimitsView] {
        let quotas = try context.read { try Quotas(of: call.projectID, builtIn: Usage.builtInLimits, in: $0) }
        var view = DatabaseLimitsView()
        view.maxBackups = quotas["backups"]
        view.maxInstances = quotas["instances"]
        view.maxRAM = quotas["ram"]
        view.maxVolumes = quotas["volumes"]
        return [view]
    }

    private func show(_ call: Call) throws -> [QuotaView] {
        try context.read { rows in
            let quotas = try Quotas(of: call["id"], builtIn: Usage.builtInLimits, in: rows)
            let used = try Usage.of(call["id"], in: rows)
            return Usage.builtInLimits.keys.sorted().map {
                QuotaView(resource: $0, limit: quotas[$0], inUse: used[$0] ?? 0)
            }
        }
    }

    private func update(_ call: Call, _ request: QuotaChanges) throws -> QuotaChanges {
        let project = try FieldOption.troveName.check(call["id"], named: "project", in: .trove)
        try context.write { try Quotas.set(request.quotas, of: project, in: $0) }
        return request
    }
}
