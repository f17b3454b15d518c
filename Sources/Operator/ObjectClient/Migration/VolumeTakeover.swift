import Daemon
package import LocalNode
package import MinIOStorage

/// MinIO's files on the drives of `minio server`: whether they are still what was copied, and their deletion.
///
/// Clients change the store after the copy, so the files are compared with the record, and the store with its listings.
package struct VolumeTakeover {
    package var record: TakeoverRecord

    package init(_ record: TakeoverRecord) { self.record = record }

    /// `nil` unless `minio server` has let clients in on these drives, or can no longer do so.
    package init?(drives: [String]) throws {
        guard let found = try TakeoverRecord.read(on: drives, clusterID: nil), found.isFinished || !found.hasSource
        else { return nil }
        record = found
        guard drives.count == found.drives.count,
            try TakeoverRecord.read(on: [drives[0]], clusterID: found.clusterID) != nil,
            ClusterDirectory.isRegularFile(drives[0] + "/.ringfort/cluster.json")
        else {
            throw CommandError("name the drives as `minio server` has them: \(found.drives.joined(separator: " "))")
        }
        record.drives = drives
    }

    /// Notes the state of all but the buckets, which takes no walk.
    package mutating func noteSystem(_ volume: MinIOVolume) throws {
        record.fingerprint = try volume.revision()
        // Identities that cannot be read are an omission of the migration, and no reason to stop it.
        record.digests = [TakeoverRecord.systemFolder: (try? volume.identityFingerprint()) ?? ""]
    }

    /// Walks the metadata of all buckets, and notes their state as that which is copied.
    private mutating func note(_ volume: MinIOVolume, progress: ImportProgress) throws {
        defer { progress.end() }
        let known = Set(record.digests.keys).union(record.filling)
        try noteSystem(volume)
        for bucket in try volume.buckets() {
            progress.begin("Reading MinIO's bucket \(bucket)")
            let survey = try volume.survey(of: bucket) { progress.advance(keys: $0) }
            // A start script may have made a folder since the copy.
            let isOnlyFolder = record.isFinished && !known.contains(bucket) && survey.versions + survey.unreadable == 0
            if !isOnlyFolder { record.digests[bucket] = survey.fingerprint }
        }
    }

    /// Records that clients can be let in, and what has been left out.
    package mutating func finish(with report: MigrationReport) throws {
        // The comparison finds again what has failed. The name of a version's failure includes its reason.
        let failed = report.failures.first.map { $0.name + ": " }
        let others = report.differences.first.filter { difference in
            let (plain, null) = (difference.name + ": ", difference.name + " null: ")
            return !failed.contains { $0.hasPrefix(plain) || $0.hasPrefix(null) }
        }
        let isCut = report.failures.count > report.failures.first.count
        let otherCount = max(isCut ? 0 : others.count, report.differences.count - report.failures.count)
        record.omissions = (report.failures.first + others).map(\.description) + report.notMoved
        record.omissionCount = report.failures.count + otherCount + report.notMoved.count
        record.incompleteBuckets = report.incompleteBuckets.sorted()
        record.isFinished = true
        try record.save()
    }

    /// Throws if MinIO has written since the copy. A MinIO that has only been started and read has not.
    ///
    /// - Parameter isThorough: whether to walk the drives even if no MinIO seems to have started on them.
    package mutating func requireUnchanged(_ volume: MinIOVolume, isThorough: Bool, progress: ImportProgress) throws {
        guard try isThorough || volume.revision() != record.fingerprint else { return }
        var present = self
        try present.note(volume, progress: progress)
        let changed = changes(to: present.record)
        guard changed.isEmpty else {
            let stores = record.drives.map { Quoting.shell($0 + "/.ringfort") }.joined(separator: " ")
            // What the store had not measured yet cannot be compared.
            let isCertain = !changed.allSatisfy { record.filling.contains($0) && record.digests[$0] == nil }
            throw CommandError(
                "MinIO \(isCertain ? "has" : "may have") written to these drives since Ringfort took them over, in "
                    + "\(changed.abridged). To go on with Ringfort's data, which may lack those changes, run \(record.command("--accept-loss")). To copy "
                    + "MinIO's data anew, and lose what clients have written to Ringfort, move these away: \(stores)")
        }
        record.fingerprint = present.record.fingerprint
    }

    private func changes(to present: TakeoverRecord) -> [String] {
        // An interrupted deletion explains a change only as long as no MinIO has run since.
        let deleting = present.fingerprint == record.fingerprint ? record.deleting : []
        return Set(record.digests.keys).union(present.digests.keys).subtracting(deleting)
            .filter { record.digests[$0] != present.digests[$0] }.sorted()
            .map { $0 == TakeoverRecord.systemFolder ? "the users or policies" : $0 }
    }

    /// Gives up what was not copied, and what MinIO has written since. Returns lines that say what that was.
    ///
    /// - Parameters:
    ///   - sources: `nil` if the store is not running.
    ///   - buckets: those whose files may be given up altogether, if they cannot be read.
    package mutating func acceptLoss(
        _ sources: BucketSources?, in buckets: [S3Location], progress: ImportProgress, confirm: (String) throws -> Void
    )
        throws -> [String]
    {
        var present = self
        // Drives that are beyond reading have nothing that could be compared.
        let volume = try? MinIOVolume(record.drives)
        if let volume { try present.note(volume, progress: progress) }
        let fills =
            try sources?.losses(
                among: buckets.isEmpty ? record.filling : buckets.map(\.bucket), in: record.account,
                mayAbandon: !buckets.isEmpty || !record.hasSource, progress: progress
            ) { $0.endpoint == nil } ?? []
        present.record.isAbandoned =
            !record.hasSource && (!record.isFinished || sources == nil && !record.filling.isEmpty)
        let changed = changes(to: present.record)
        var losses = changed.isEmpty ? [] : ["what MinIO has written to \(changed.abridged)"]
        if record.omissionCount > 0 {
            losses.append("\(record.omissionCount) object(s) or setting(s) that were not copied")
        }
        if present.record.isAbandoned { losses.append("what had not been copied when MinIO's files were removed") }
        losses += fills.map(\.description)
        guard !losses.isEmpty else {
            let rest = record.filling.isEmpty ? "" : " so far. `ringfort doctor` reports what the copy cannot read"
            return ["Nothing on MinIO's drives has been left out\(rest)."]
        }
        try confirm("Go on without \(losses.joined(separator: ", and "))?")
        record = present.record
        record.isFinished = true
        // The folder of a bucket that is given up must not become a bucket here.
        record.folders = Set(record.folders).union(record.digests.keys).subtracting([TakeoverRecord.systemFolder])
            .sorted()
        (record.omissions, record.omissionCount, record.incompleteBuckets) = ([], 0, [])
        try record.save()
        for loss in fills { try sources?.accept(loss) }
        return ["The store goes on without \(losses.joined(separator: ", and ")). No file has been deleted."]
    }

    /// Keeps a later run against a MinIO on these drives from following the deletion, if there has been such a run.
    private func noteFreed(_ buckets: [String], of volume: MinIOVolume) throws {
        guard let endpoint = try? S3Endpoint(.node(in: record.drives[0] + "/.ringfort")),
            let path = try? MigrationRecord.path(from: volume.deploymentID, to: endpoint),
            ClusterDirectory.isRegularFile(path)
        else { return }
        let runs = try MigrationRecord(path: path, source: volume.deploymentID, isDryRun: false)
        runs.freed.formUnion(buckets)
        try runs.save()
    }

    /// Deletes the files of the buckets that were copied whole, and the rest if nothing was left out.
    ///
    /// - Returns: lines that say what was done. Files remain if `record` has omissions, or buckets are filling.
    package mutating func deleteSource(
        _ sources: BucketSources?, progress: ImportProgress, confirm: (String) throws -> Void
    )
        throws -> [String]
    {
        guard record.hasSource else { return ["MinIO's files have been deleted already."] }
        guard let sources else {
            throw CommandError("the store is not running. Start it, and check your data there first")
        }
        let volume = try MinIOVolume(record.drives)
        try volume.requireStopped()
        guard record.filling.allSatisfy({ record.digests[$0] != nil }) else {
            throw CommandError("the store is still measuring MinIO's files, and has copied none yet")
        }
        record.filling = try record.filling.filter { try sources.attachment(of: $0, in: record.account) != nil }
        let isComplete = record.omissionCount == 0 && record.filling.isEmpty
        let kept =
            isComplete ? [] : Set(record.incompleteBuckets + record.filling).sorted() + [TakeoverRecord.systemFolder]
        var due = try Set(record.digests.keys).union(volume.buckets()).subtracting(kept)
        let buckets = due.filter { $0 != TakeoverRecord.systemFolder }.sorted()
        try confirm("Delete MinIO's files of \(buckets.count) bucket(s)? There is no way back to MinIO then.")
        try requireUnchanged(volume, isThorough: true, progress: progress)
        record.deleting = due.sorted()
        try record.save()
        let unformatted = record.drives.filter { drive in
            !volume.drives.contains(drive) && ClusterDirectory.isDirectory("\(drive)/\(TakeoverRecord.systemFolder)")
        }
        let removal = VolumeRemoval(volume, others: unformatted)
        var remaining: [String] = []
        for bucket in buckets {
            progress.say("Checking that the store still has \(bucket)")
            if record.served.contains(bucket), let lost = try sources.findLoss(record.account, bucket, true) {
                due.subtract([bucket, TakeoverRecord.systemFolder])
                record.noteLoss(of: lost, in: bucket)
                record.deleting = due.sorted()
                try record.save()
                continue
            }
            progress.say("Deleting MinIO's files of \(bucket)")
            try noteFreed([bucket], of: volume)
            remaining += try removal.remove(bucket: bucket)
        }
        if kept.isEmpty, record.omissionCount == 0 { remaining += try removal.removeSystemFiles() }
        record.digests = record.digests.filter { !due.contains($0.key) }
        record.served.removeAll(where: due.contains)
        record.deleting = []
        // A folder that a start script makes again is a new bucket.
        record.folders.removeAll { name in !record.drives.contains { ClusterDirectory.isDirectory("\($0)/\(name)") } }
        try record.save()
        var lines = ["Deleted MinIO's files of \(buckets.count(where: due.contains)) bucket(s)."]
        if !remaining.isEmpty { lines.append("These stay, because they hold other files: \(remaining.abridged).") }
        if !record.filling.isEmpty {
            lines.append(
                "Kept \(record.filling.abridged), which the store has not finished copying. See `ringfort doctor`.")
        }
        guard record.omissionCount > 0 else { return lines }
        let incomplete = record.incompleteBuckets + [TakeoverRecord.systemFolder]
        return lines + [
            "Kept \(incomplete.abridged), because \(record.omissionCount) object(s) or setting(s) were not copied. `ringfort "
                + "doctor` names them, and \(record.command("--accept-loss")) gives them up."
        ]
    }
}
