import JSON
import PlatformKit
import SQL
import ServiceAPI
import VolumeBackups

/// Gives the caller's project the server backups at a target that this cloud does not know. No quota holds that up.
struct ServerBackupImport: Sendable {
    /// Records that one request reads.
    private static let pageSize = 100

    let context: Context

    func run(_ call: Call, _ request: BackupImportRequest) throws -> BackupImport {
        do { return try importPage(request, call) } catch let error as BackupError {
            throw DiskWork.fault(error)
        }
    }

    private func importPage(_ request: BackupImportRequest, _ call: Call) throws -> BackupImport {
        let records = try context.archive(at: location(request, project: "")).serverRecords
        let marker = request.marker ?? ""
        let all = try ServerBackupRecord.ids(in: records) { try context.archive(at: location(request, project: $0)) }
        let ids = all.filter { $0 > marker }.sorted().prefix(Self.pageSize)
        var result = BackupImport()
        result.marker = ids.last
        for id in ids.map({ RestorePointID($0) }) {
            if let known = try context.read({ try RestorePoint.find(id, in: $0) }) {
                let isWanted = request.sourceProjectID.map { $0 == known.archive?.project } ?? true
                if isWanted, try known.projectID != call.projectID { result.inOtherProjects.append(id) }
                continue
            }
            do {
                let record = try ServerBackupRecord.read(id, from: records)
                guard request.sourceProjectID ?? record.projectID == record.projectID else { continue }
                let lockEnd = try records.lockEnd(of: id.text)
                try insert(record, at: location(request, project: record.projectID), lockEnd: lockEnd, call)
                result.imported.append(id)
            } catch BackupError.damaged(let problem) { result.problems.append(problem) }
        }
        return result
    }

    private func location(_ request: BackupImportRequest, project: String) -> ArchiveLocation {
        ArchiveLocation(target: request.target, policy: nil, project: project, isEncrypted: true)
    }

    private func insert(_ record: ServerBackupRecord, at archive: ArchiveLocation, lockEnd: Int64?, _ call: Call) throws
    {
        try context.write(expecting: [RestorePoint.lock(record.id)]) { change in
            guard try RestorePoint.find(record.id, in: change) == nil else { return }
            let point = record.point(
                of: call.userID, in: try call.projectID, at: archive, lockEnd: lockEnd, now: change.now)
            try point.insert(in: change.rows)
            try change.notify("import.end", of: point)
        }
    }
}
