import LocalNode
import Login
import Monitoring

/// What `ringfort doctor` says about the data that MinIO has left on the drives of `minio server`.
enum TakeoverHealth {
    static func findings(in directory: ClusterDirectory) -> [Finding] {
        do { return try TakeoverRecord.read(in: directory).map { findings($0, in: directory) } ?? [] } catch {
            let fix = "Restart the node, which takes the copy on another drive."
            return [.problem("minio-record-unreadable", "\(error).", fix: fix)]
        }
    }

    private static func findings(_ record: TakeoverRecord, in directory: ClusterDirectory) -> [Finding] {
        guard record.isFinished else {
            return [
                .problem(
                    "minio-migration-unfinished",
                    "Clients get 503, because MinIO's buckets and users have not all been moved yet.",
                    fix: "Keep `minio server` running. Its log shows the progress.")
            ]
        }
        guard record.omissionCount == 0 else {
            let first = record.omissions.prefix(3).joined(separator: "; ").printable
            return [
                .problem(
                    "minio-data-left-out",
                    "\(record.omissionCount) object(s) or setting(s) on MinIO's drives were not copied: \(first).",
                    fix: "\(directory.file(TakeoverRecord.fileName)) names them. Copy those that you need from a "
                        + "MinIO that you start on the drives, and then run \(record.command("--accept-loss")).")
            ]
        }
        guard record.hasSource else { return [] }
        return [
            .note(
                "minio-files-remain",
                record.filling.isEmpty
                    ? "MinIO's files have been copied, and still take their space."
                    : "The store serves from MinIO's files until it has copied them.",
                fix: "When you will not go back to MinIO, run \(record.command("--delete-source")).")
        ]
    }
}
