package import PlatformKit
import SQL

extension CloudBackups {
    /// What a recovery from these copies of the databases would not bring back.
    ///
    /// It is found now, because the databases of some services are not sent to backup targets.
    func leftOut(in directory: String) throws -> [StateTables.LeftOut] {
        var lines: [StateTables.LeftOut] = []
        for service in services where !service.tables.state.isEmpty {
            let rows = try SQLConnection.openCopy(service.member.file(in: directory))
            // A table can be missing until the upgrade is finished, which must not stop a backup.
            for tables in service.tables.state { lines += (try? tables.leftOut(in: rows)) ?? [] }
        }
        return lines
    }
}

extension Recovery {
    /// - Parameter lines: `nil` for a copy of an earlier release.
    package func note(leftOut lines: [StateTables.LeftOut]?) {
        guard let lines else {
            let kinds = "snapshots, aggregates, custom traits, alarms, measures and usage records"
            return note(.skipped, kinds, id: "", name: "", "a copy of an earlier release does not list them")
        }
        for line in lines {
            if let project = line.project, request.projects?.contains(project) == false { continue }
            note(.skipped, line.kind, id: "", name: line.name, line.detail)
        }
    }
}
