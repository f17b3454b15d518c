import Encoding
import JSON
import PlatformKit
import SQL
import VolumeBackups
import ServiceAPI

/// Exports and imports the records by which another cloud finds a backup. A record holds no credentials.
struct BackupRecords: Sendable {
    let context: Context

    /// Clients expect the name of a Cinder driver.
    private static let service = "cinder.backup.drivers.ringfort"

    private struct Contents: StoredValue {
        /// The id that the importing cloud gives the backup.
        let id: String
        let manifest: String
        let archive: ArchiveLocation
        /// Identifies a remote target, whatever the importing cloud calls it.
        let bucket: String?
    }

    func export(_ call: Call) throws -> Reply {
        let backup = try context.read { try call.find(Backup.self, in: $0) }
        try backup.require(.available, to: "export its record")
        let bucket = try context.backupTargets.all().first { $0.name == backup.archive.target }?.endpoint.bucket
        let contents = Contents(id: backup.id, manifest: backup.id, archive: backup.archive, bucket: bucket)
        let url = String(decoding: ByteText.base64(contents.stored.encoded), as: UTF8.self)
        return Reply(200, ["backup-record": ["backup_service": .string(Self.service), "backup_url": .string(url)]])
    }

    func `import`(_ call: Call) throws -> Reply {
        let contents = try Self.contents(of: call)
        let (location, manifest) = try locate(contents)
        // A record with a new id has the manifest copied, which must not replace that of another backup.
        guard try contents.id == contents.manifest || self.manifest(of: contents.id, at: location) == nil else {
            throw Fault.invalid("Invalid backup: The backup target has another backup with id \(contents.id).")
        }
        let details = try BackupDetails.read(manifest.details)
        let size = try Validation.size(Int((manifest.size + 1.gibibytes - 1) >> 30))
        return try context.start { change in
            try change.locks.require(Backup.lock(contents.id))
            guard try Backup.find(contents.id, in: change) == nil else {
                throw Fault.invalid("Invalid backup: Backup already exists in database.")
            }
            try Usage.require(["backups": 1, "backup_gigabytes": size], in: call.projectID, change)
            var backup = Backup(
                id: contents.id, projectID: try call.projectID, userID: call.userID,
                name: try Validation.text(details.name, "name"),
                description: try Validation.text(details.description, "description"),
                volumeID: try Validation.uuid(details.volumeID, "volume_id"), size: size,
                container: location.target ?? "local",
                archive: location, objectCount: manifest.chunkCount,
                metadata: try Validation.metadata(details.metadata),
                dataTimestamp: min(max(0, details.dataTimestamp), change.now), createdAt: change.now)
            let operation = ImportBackup(
                header: OperationHeader(for: backup, call, change), backupID: contents.manifest, archive: location)
            backup.jobID = operation.header.id
            try backup.insert(in: change.rows)
            return (operation, Reply(201, ["backup": backup.summary(call)]))
        }
    }

    private static func contents(of call: Call) throws -> Contents {
        struct Request: Decodable { let backupService, backupURL: String }
        let request: Request = try call.decode("backup-record")
        guard request.backupService == service,
            let bytes = ByteText.bytes(base64: request.backupURL.utf8.filter { $0 > 32 }),
            let contents = try? ValueDecoder.decode(
                Contents.self, from: JSONValue(parsing: bytes), named: "backup_url"),
            UUIDText.isOne(contents.id), UUIDText.isOne(contents.manifest),
            (1...64).contains(contents.archive.project.count),
            contents.archive.project.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") })
        else { throw Fault.invalid("Invalid input received: This is not the record of a Ringfort backup.") }
        return contents
    }

    private func manifest(of backup: String, at location: ArchiveLocation) throws -> BackupManifest? {
        do { return try context.archive(at: location).manifest(of: backup) } catch {
            throw DiskWork.fault(error)
        }
    }

    /// Looks for the backup in this store, or at each target that has the record's bucket.
    private func locate(_ contents: Contents) throws -> (ArchiveLocation, BackupManifest) {
        let project = contents.archive.project
        let isEncrypted = contents.archive.isEncrypted == true ? true : nil
        let candidates =
            contents.bucket == nil
            ? context.configuration.policies().filter { $0.number == contents.archive.policy }
                .map { ArchiveLocation(target: nil, policy: $0.number, project: project) }
            : try context.backupTargets.all().filter { $0.endpoint.bucket == contents.bucket }
                .map { ArchiveLocation(target: $0.name, policy: nil, project: project, isEncrypted: isEncrypted) }
        for location in candidates {
            if let manifest = try manifest(of: contents.manifest, at: location) { return (location, manifest) }
        }
        let advice = contents.bucket.map { " Add bucket \($0.prefix(63)) with `ringfort volume backup-target add`." }
        throw Fault.invalid("Invalid backup: The backup of this record was not found.\(advice ?? "")")
    }
}
