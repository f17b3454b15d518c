import Daemon
import JSON
import PlatformKit
import ServiceAPI

/// The commands for database instances. Each returns when its work is done.
package struct DatabaseInstances {
    private let session: CloudSession

    package init(_ session: CloudSession) { self.session = session }

    package func certificate(of instance: String) throws -> CommandResult {
        let path = "/instances/\(try find(instance).id)/certificate"
        let certificate = try session.get(DatabaseCertificateView.self, .database, path)
        return CommandResult(certificate.stored, lines: certificate.pem.split(separator: "\n").map { String($0) })
    }

    /// Calls `confirm` before it lowers the number of days.
    package func archive(of name: String, days: Int?, confirm: (String) throws -> Void) throws -> CommandResult {
        let instance = try find(name)
        guard var archive = instance.archive else { throw LaunchError("\(name) does not archive its log") }
        if let days {
            if days < archive.days { try confirm("Delete the log of \(name) that is older than \(days) days?") }
            let request = ArchiveDatabaseInstanceRequest { $0.days = days }
            try session.submit(.database, "POST", "/instances/\(instance.id)/action", request)
            archive.days = days
        }
        guard archive.days > 0 else { return CommandResult(["days": 0], "\(name) does not archive its log.") }
        var lines = ["\(name) keeps its log for \(archive.days) days."]
        if let from = archive.restorableFrom, let until = archive.restorableUntil {
            lines.append("It can be restored from \(from.text(.secondsWithZone)) to \(until.text(.secondsWithZone)).")
        } else {
            lines.append("It cannot be restored to a time yet.")
        }
        if let problem = archive.problem { lines.append("Archiving has stalled: \(problem).") }
        return CommandResult(archive.stored, lines: lines)
    }

    /// With `newName` it makes another instance. Otherwise it calls `confirm`, and replaces the data.
    package func restore(
        _ name: String, time: String?, backup: String?, as newName: String?, confirm: (String) throws -> Void
    ) throws -> CommandResult {
        let instance = try find(name)
        let (time, backupID) = (time.map(RewindClient.absolute), try backup.map { try find(backup: $0, of: instance) })
        let source = time ?? "the backup \(backup ?? "")"
        var id = instance.id
        if let newName {
            var request = CreateDatabaseInstanceRequest()
            request.name = newName
            request.flavorRef = instance.flavor.id.text
            request.volume = CreateDatabaseInstanceRequest.Volume { $0.size = instance.volume.size }
            let network = instance.addresses?.compactMap(\.network).first
            request.nics = [CreateDatabaseInstanceRequest.NIC { $0.networkID = network }]
            request.access = instance.access
            request.configuration = instance.configuration?.id
            request.restorePoint = CreateDatabaseInstanceRequest.RestorePoint {
                $0.backupRef = backupID?.text
                $0.instance = time == nil ? nil : instance.id
                $0.time = time
            }
            id = try session.submit(.database, "POST", "/instances", request).view(DatabaseInstanceView.self).id
        } else {
            try confirm("Take \(name) back to \(source)?")
            let request = RestoreDatabaseInstanceRequest {
                $0.backup = backupID
                $0.time = time
            }
            try session.submit(.database, "POST", "/instances/\(id)/action", request)
        }
        ProgressLog().step("Restoring \(name) to \(source).")
        let result = try session.wait { () -> Received<DatabaseInstanceView>? in
            let shown = try session.get(Received<DatabaseInstanceView>.self, .database, "/instances/\(id)")
            return ["BUILD", "RESTORING"].contains(shown.view.status) ? nil : shown
        }
        let problem = result.view.fault?.message
        guard let launched = result.view.launchedAt, launched != instance.launchedAt else {
            throw LaunchError(problem ?? "the restore has failed")
        }
        if let problem { ProgressLog().step(problem) }
        let addresses = (result.view.ip ?? []).joined(separator: ", ")
        return CommandResult(result.document, "\(result.view.name) has the data of \(source), at \(addresses).")
    }

    private func find(_ name: String) throws -> DatabaseInstanceView {
        guard !UUIDText.isOne(name) else {
            return try session.get(DatabaseInstanceView.self, .database, "/instances/\(name.lowercased())")
        }
        let path = session.scope == .own ? "/instances" : "/mgmt/instances"
        var all: [DatabaseInstanceView] = []
        repeat {
            let page = try session.get(
                [DatabaseInstanceView].self, .database, path, PageQuery { $0.marker = all.last?.id.text })
            all += page
            if page.count < DatabaseLimits.page { break }
        } while true
        let visible = all.filter { session.scope.includes($0.tenantID) }
        return try find(
            session.choose(name, among: visible.map { ($0.id, $0.name, $0.tenantID) }, "database instance").text)
    }

    private func find(backup name: String, of instance: DatabaseInstanceView) throws -> DatabaseBackupID {
        guard !UUIDText.isOne(name) else { return DatabaseBackupID(name.lowercased()) }
        let backups = try session.get([DatabaseBackupView].self, .database, "/instances/\(instance.id)/backups")
        return try CloudSession.choose(name, among: backups.map { ($0.id, $0.name) }, "backup")
    }
}
