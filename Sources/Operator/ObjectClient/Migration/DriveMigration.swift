import LocalNode
import MinIOStorage

/// Moves a stopped MinIO here by reading its drives, and deletes its files on request.
package struct DriveMigration {
    private let volume: any StoppedMinIO
    private let recordPath: String?
    /// Of the drives when they were opened.
    private let revision: String

    /// Opens the drives, and changes nothing.
    ///
    /// - Parameters:
    ///   - recordPath: `nil` for the default place of the migration's record.
    ///   - variable: returns one of MinIO's variables; `nil` stands for those of this process.
    package init(drives: [String], recordPath: String?, variable: ((String) -> String?)? = nil) throws {
        volume = try DriveSource(MinIOVolume(drives, variable: variable))
        revision = try volume.revision()
        self.recordPath = recordPath
    }

    /// Copies and compares. It throws if the store here is at fault, and continues when it is run again.
    package func run(to client: S3Client, options: Migration.Options, progress: ImportProgress) throws
        -> MigrationReport
    {
        for warning in volume.warnings { progress.say(warning) }
        var options = options
        options.recordPath = recordPath
        var migration = try Migration(from: ImportSource(volume), to: client, options: options, progress: progress)
        let report = try migration.run()
        try requireUnchanged()
        return report
    }

    /// Deletes the buckets that a run has verified. MinIO's users and settings go only when nothing else is left.
    package func deleteSource(after report: inout MigrationReport, to client: S3Client) throws {
        let kept = volume.buckets.map(\.location.bucket).filter { !report.verifiedBuckets.contains($0) }
        let path = try recordPath ?? MigrationRecord.path(from: volume.deploymentID, to: client.endpoint)
        var foreign = try free(report.verifiedBuckets.sorted(), recordPath: path)
        let isComplete = kept.isEmpty && report.isSuccess && report.coversServer
        if isComplete { foreign += try volume.removeSystemFiles() }
        report.sourceDeletion = MigrationReport.SourceDeletion(
            deleted: report.verifiedBuckets.sorted(), kept: kept, foreign: foreign, isComplete: isComplete)
    }

    /// Deletes the files of buckets, so that no later run takes that for a deletion which it has to follow.
    ///
    /// Returns the directories that stay because they hold files that are not MinIO's.
    package func free(_ buckets: [String], recordPath: String) throws -> [String] {
        let record = try MigrationRecord(path: recordPath, source: volume.deploymentID, isDryRun: false)
        return try buckets.flatMap { bucket in
            try requireUnchanged()
            record.freed.insert(bucket)
            try record.save()
            return try volume.remove(bucket: bucket)
        }
    }

    private func requireUnchanged() throws {
        guard try volume.revision() == revision else {
            throw CommandError("MinIO has run on the drives meanwhile. Stop it, and run the migration again")
        }
    }
}
