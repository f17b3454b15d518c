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
        let id: BackupID
        let manifest: BackupID
        let archive: ArchiveLocation
        /// Identifies a remote target, whatever the importing cloud calls it.
        let bucket: String?
    }

    func export(_ call: Call) throws -> BackupRecord {
        let backup = try context.read { try call.find(Backup.self, in: $0) }
        try backup.require(.available, to: "export its record")
        let bucket = try context.backupTargets.all().first { $0.name == backup.archive.target }?.endpoint.bucket
        let contents = Contents(id: backup.id, manifest: backup.id, archive: backup.archive, bucket: bucket)
        let url = String(decoding: ByteText.base64(contents.stored.encoded), as: UTF8.self)
        return BackupRecord(backupService: Self.service, backupURL: url)
    }

    func `import`(_ call: Call, _ record: BackupRecord) throws -> BackupSummary {
        let contents = try Self.contents(of: record)
        let (location, manifest) = try locate(contents)
        // A record with a new id has the manifest copied, which must not replace that of another backup.
        guard try contents.id == contents.manifest || self.manifest(of: contents.id, at: location) == nil else {
            throw Fault.invalid("Invalid backup: The backup target has another backup with id \(contents.id).")
        }
        let details = try BackupDetails.read(manifest.details)
        let size = try FieldOption.volumeSize.check(Int((manifest.size + 1.gibibytes - 1) >> 30), named: "size")
        return try context.start { change in
            try change.locks.require(Backup.lock(contents.id))
            guard try Backup.find(contents.id, in: change) == nil else {
                throw Fault.invalid("Invalid backup: Backup already exists in database.")
            }
            try Usage.require(["backups": 1, "backup_gigabytes": size], in: call.projectID, change)
            var backup = Backup(
                id: contents.id, projectID: try call.projectID,
                userID: details.isOperators == true ? OperatorBackup.user : call.userID,
                name: try FieldOption.volumeText.check(details.name, named: "name"),
                description: try FieldOption.volumeText.check(details.description, named: "description"),
                volumeID: try FieldOption.uuid.check(details.volumeID, named: "volume_id"), size: size,
                container: location.target ?? "local",
                archive: location, objectCount: manifest.chunkCount,
                metadata: try FieldOption.volumeMetadata.check(details.metadata, named: "metadata"),
                dataTimestamp: min(max(0, details.dataTimestamp), change.now), createdAt: change.now)
            let operation = ImportBackup(
                header: OperationHeader(for: backup, call, change), backupID: contents.manifest, archive: location)
            backup.encryptedTypeID = details.encryptedTypeID
            backup.jobID = operation.header.id
            try backup.insert(in: change.rows)
            return (operation, BackupSummary(backup, call))
        }
    }

    private static func contents(of request: BackupRecord) throws -> Contents {
        guard request.backupService == service,
            let bytes = ByteText.bytes(base64: request.backupURL.utf8.filter { $0 > 32 }),
            let contents = try? ValueDecoder.decode(
                Contents.self, from: JSONValue(parsing: bytes), named: "backup_url"),
            UUIDText.isOne(contents.id.text), UUIDText.isOne(contents.manifest.text),
            (1...64).contains(contents.archive.project.count),
            contents.archive.project.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") })
        else { throw Fault.invalid("Invalid input received: This is not the record of a Ringfort backup.") }
        return contents
    }

    private func manifest(of backup: BackupID, at location: ArchiveLocation) throws -> BackupManifest? {
        do { return try context.archive(at: location).manifest(of: backup.text) } catch {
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
                .map {
                    ArchiveLocation(target: nil, policy: $0.number, project: project, keyID: contents.archive.keyID)
                }
            : try context.backupTargets.all().filter { $0.endpoint.bucket == contents.bucket }
                .map { ArchiveLocation(target: $0.name, policy: nil, project: project, isEncrypted: isEncrypted) }
        for location in candidates {
            if let manifest = try manifest(of: contents.manifest, at: location) { return (location, manifest) }
        }
        let advice = contents.bucket.map { " Add bucket \($0.prefix(63)) with `ringfort volume backup-target add`." }
        throw Fault.invalid("Invalid backup: The backup of this record was not found.\(advice ?? "")")
    }
}

/// A record as clients carry it from one cloud to another.
struct BackupRecord: Document {
    static let envelope: Envelope = "backup-record"

    @Field(.required) var backupService = ""
    @Field(.required) var backupURL = ""
}
