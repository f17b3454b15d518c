import Daemon
import Glibc
package import Logging
import Membership
import MinIOStorage
package import Monitoring
import ObjectClient
import Proxy
import ProxyRouter

/// A start on drives that have MinIO's own data (decision 112).
extension MinIOStart {
    /// The value of one of MinIO's variables, wherever it is given.
    static func variable(_ name: String) -> String? {
        var variables = try? MinIOVariables(ProcessEnvironment.values, read: ProcessEnvironment.contentsIfPresent)
        return name.hasSuffix("_FILE") ? nil : try? variables?.take(name)
    }

    /// Records that a new store is to get MinIO's data. Throws if an older one has met some.
    package func checkSource(of member: Member, isNew: Bool) throws {
        let id = member.identity.clusterID
        guard let drive = volumes.sourceDrive, try TakeoverRecord.read(on: volumes.folders, clusterID: id) == nil else {
            return
        }
        guard isNew else { throw MinIOVolumes.sharedWithMinIO(drive) }
        for folder in volumes.folders { try ClusterDirectory.makeDirectory(folder + "/.ringfort") }
        var record = TakeoverRecord(clusterID: id, drives: volumes.folders)
        try record.save()
    }

    /// Takes over MinIO's data, unless that has been done. Returns `nil` if there has never been any.
    func takeOver(_ member: Member, port: Int, process: ServerProcess) throws -> TakeoverRecord? {
        guard let found = try TakeoverRecord.read(on: volumes.folders, clusterID: member.identity.clusterID) else {
            return nil
        }
        var takeover = VolumeTakeover(found)
        takeover.record.drives = Array(volumes.folders.prefix(found.drives.count))
        // All of this work outlasts a kill, and a comparison may take hours.
        let watch = Chore("stop-during-migration", everySeconds: 1) { _ in
            guard process.isAskedToStop else { return }
            process.logger.notice("Stopping; the next start goes on with MinIO's data")
            process.log.drain()
            _exit(0)
        }
        let tasks = try [watch].start(logger: process.logger)
        defer { for task in tasks { task.stop() } }
        let progress = ImportProgress(isQuiet: false)
        if !found.isFinished {
            try begin(&takeover, in: member, port: port, progress: progress)
        } else if takeover.record.hasSource, let volume = readableSource(takeover.record, logger: process.logger),
            try volume.revision() != takeover.record.fingerprint
        {
            gate.explain("The store is checking that MinIO has not written to its drives.")
            try takeover.requireUnchanged(volume, isThorough: false, progress: progress)
        }
        if takeover.record.lacksCopies { try process.logger.toleratingFullDisk { try takeover.record.save() } }
        // A store that has lost disks still starts, and `doctor` reports a bucket that does not find its source.
        do { try TakeoverFill(takeover.record, member, member.sources()).locateSources() } catch {
            process.logger.warning("Failed to update the sources of MinIO's buckets", metadata: ["error": "\(error)"])
        }
        return takeover.record
    }

    /// No MinIO can have written to drives that it cannot read.
    private func readableSource(_ record: TakeoverRecord, logger: Logger) -> MinIOVolume? {
        do { return try MinIOVolume(record.drives) } catch {
            logger.warning("MinIO's former files cannot be read", metadata: ["error": "\(error)"])
            return nil
        }
    }

    /// Moves all but the objects, which the buckets read from the drives until the store has copied them.
    private func begin(_ takeover: inout VolumeTakeover, in member: Member, port: Int, progress: ImportProgress) throws
    {
        gate.explain("The store is taking over the buckets and users that MinIO has left on its drives.")
        guard takeover.record.hasSource else {
            throw CommandError(
                "MinIO's files are gone, and their copy was not finished. Put them back. To go on with the part that "
                    + "was copied, which may lack objects, settings and users, run "
                    + takeover.record.command("--accept-loss"))
        }
        let volume = try MinIOVolume(takeover.record.drives, variable: Self.variable)
        // It fails if a MinIO is running, or starts from here on.
        let migration = try DriveMigration(
            drives: takeover.record.drives, recordPath: member.directory.file("minio-items.json"),
            variable: Self.variable)
        let (client, sources, buckets) = (
            try rootClient(port: port, maxAttempts: 8), try member.sources(), try volume.buckets()
        )
        progress.say("Found \(buckets.count) bucket(s) of MinIO. Its files stay as they are.")
        try takeover.noteSystem(volume)
        takeover.record.account = try client.account()
        // MinIO has deleted these since an interrupted start.
        for bucket in Set(takeover.record.filling).subtracting(buckets) {
            guard let attachment = try sources.attachment(of: bucket, in: takeover.record.account) else { continue }
            try sources.change(attachment) { $0.isAbandoned = true }
        }
        takeover.record.filling = buckets
        takeover.record.hasBegun = true
        try takeover.record.save()

        var options = Migration.Options()
        // No client has been here, so the store may follow whatever MinIO has done since an interrupted start.
        options.objects.maxDeletions = .max
        options.sources = sources
        options.measures = false
        let report = try migration.run(to: client, options: options, progress: progress)
        // It has last seen the buckets without their bases.
        member.proxy?.facts.removeAll()
        takeover.record.folders = Set(volumes.bucketFolders.map(\.name)).union(buckets).sorted()
        let account = takeover.record.account
        let served = try buckets.compactMap { try sources.attachment(of: $0, in: account)?.source }
        takeover.record.served = served.map(\.bucket)
        for source in served { takeover.record.sources[source.bucket] = source.plainText }
        try takeover.finish(with: report)
        for line in takeover.record.summary { progress.say(line) }
    }

    /// Starts what the copy of MinIO's objects needs besides the store's workers. The caller stops the tasks.
    package func startFill(of member: Member, logger: Logger) throws -> [PeriodicTask] {
        guard let record = try TakeoverRecord.read(on: volumes.folders, clusterID: member.identity.clusterID),
            !record.filling.isEmpty, member.proxy != nil
        else { return [] }
        let fill = TakeoverFill(record, member, try member.sources())
        return try [Chore("minio-files", everySeconds: 2) { try fill.pass($0) }].start(logger: logger)
    }
}

extension Member {
    fileprivate func sources() throws -> BucketSources {
        guard let loop = proxy?.loops.first?.proxy else { throw CommandError("this node has no proxy") }
        let buckets = ForeignBuckets(loop)
        return BucketSources(
            key: identity.accessKey, read: { try buckets.base(account: $0, bucket: $1) },
            write: { try buckets.replaceBase(account: $0, bucket: $1, old: $2, new: $3) },
            findLoss: { try buckets.loss(account: $0, bucket: $1, readsObjects: $2) })
    }
}

extension TakeoverRecord {
    /// What the owner is told when clients are let in.
    fileprivate var summary: [String] {
        let gaps =
            "\(omissionCount) bucket(s) or setting(s) were not copied. `ringfort doctor` reports them until you have "
            + "dealt with them."
        // Failures have been shown as they happened.
        return omissions.filter { !$0.hasPrefix("failed: ") }.map { "Not copied: \($0)" }
            + (omissionCount == 0 ? [] : [gaps]) + [
                "The store serves the objects from MinIO's files, and copies them in the background.",
                "MinIO still starts on these drives, but going back to it loses all that is written from now on.",
                "To free the space of the files that have been copied, run \(command("--delete-source")).",
            ]
    }
}
