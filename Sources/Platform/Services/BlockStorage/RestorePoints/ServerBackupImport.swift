import JSON
import PlatformKit
import SQL
import ServiceAPI
import VolumeBackups

/// Adds the server backups at a target that this cloud does not know. No quota holds that up.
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
                let owner = try owner(madeBy: known.archive?.project ?? known.projectID, request, call)
                if isWanted, known.projectID != owner { result.inOtherProjects.append(id) }
                continue
            }
            do {
                let record = try ServerBackupRecord.read(id, from: records)
                guard request.sourceProjectID ?? record.projectID == record.projectID else { continue }
                let lockEnd = try records.lockEnd(of: id.text)
                try insert(record, lockEnd: lockEnd, request, call)
                result.imported.append(id)
            } catch BackupError.damaged(let problem) { result.problems.append(problem) }
        }
        return result
    }

    private func location(_ request: BackupImportRequest, project: String) -> ArchiveLocation {
        ArchiveLocation(target: request.target, policy: nil, project: project, isEncrypted: true)
    }

    /// A backup returns to the project that made it. The caller's gets it if that is not in this cloud, or if the
    /// request asks for that project's backups.
    private func owner(madeBy project: String, _ request: BackupImportRequest, _ call: Call) throws -> String {
        try request.sourceProjectID == nil && context.world.projectState(project) != .deleted ? project : call.projectID
    }

    private func insert(_ record: ServerBackupRecord, lockEnd: Int64?, _ request: BackupImportRequest, _ call: Call)
        throws
    {
        let project = try owner(madeBy: record.projectID, request, call)
        let archive = location(request, project: record.projectID)
        try context.write(expecting: [RestorePoint.lock(record.id)]) { change in
            guard try RestorePoint.find(record.id, in: change) == nil else { return }
            let point = record.point(of: call.userID, in: project, at: archive, lockEnd: lockEnd, now: change.now)
            try point.insert(in: change.rows)
            try change.notify("import.end", of: point)
        }
    }
}
