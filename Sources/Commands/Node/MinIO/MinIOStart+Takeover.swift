import ClusterMap
import Daemon
import DeviceLog
import Glibc
import Logging
import Membership
import MinIOStorage
import Monitoring
import ObjectClient
import ProxyRouter
import Ring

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

    /// Copies MinIO's data, unless that has been done. Returns `nil` if there has never been any.
    func takeOver(_ member: Member, port: Int, process: ServerProcess) throws -> TakeoverRecord? {
        guard let found = try TakeoverRecord.read(on: volumes.folders, clusterID: member.identity.clusterID) else {
            return nil
        }
        var takeover = VolumeTakeover(found)
        takeover.record.drives = Array(volumes.folders.prefix(found.drives.count))
        // All of this work outlasts a kill, and may take hours.
        let watch = Chore("stop-during-migration", everySeconds: 1) { _ in
            guard process.isAskedToStop else { return }
            process.logger.notice("Stopping; the next start goes on with MinIO's data")
            process.log.drain()
            _exit(0)
        }
        let tasks = try [watch].start(logger: process.logger)
        defer { for task in tasks { task.stop() } }
        let progress = ImportProgress(isQuiet: false)
        guard found.isFinished else {
            try copy(&takeover, to: member, port: port, progress: progress)
            return takeover.record
        }
        if takeover.record.hasSource, let volume = readableSource(takeover.record, logger: process.logger),
            try volume.revision() != takeover.record.fingerprint
        {
            gate.explain("The store is checking that MinIO has not written to its drives.")
            try takeover.requireUnchanged(volume, isThorough: false, progress: progress)
        }
        if takeover.record.lacksCopies { try process.logger.toleratingFullDisk { try takeover.record.save() } }
        return takeover.record
    }

    /// The store does not need MinIO's files any more, and no MinIO can have written to drives that it cannot read.
    private func readableSource(_ record: TakeoverRecord, logger: Logger) -> MinIOVolume? {
        do { return try MinIOVolume(record.drives) } catch {
            logger.warning("MinIO's former files cannot be read", metadata: ["error": "\(error)"])
            return nil
        }
    }

    private func copy(_ takeover: inout VolumeTakeover, to member: Member, port: Int, progress: ImportProgress) throws {
        gate.explain("The store is copying the data that MinIO has left on its drives. Its log shows the progress.")
        guard takeover.record.hasSource else {
            throw CommandError(
                "MinIO's files are gone, and their copy was not finished. Put them back. To go on with the part that "
                    + "was copied, which may lack objects, settings and users, run "
                    + takeover.record.command("--accept-loss"))
        }
        let volume = try MinIOVolume(takeover.record.drives, variable: Self.variable)
        try volume.requireStopped()
        // It fails if a MinIO starts from here on.
        let migration = try DriveMigration(
            drives: takeover.record.drives, recordPath: member.directory.file("minio-items.json"),
            variable: Self.variable)
        progress.say(
            "Found MinIO's data. Clients get 503 until it is copied into the store, and MinIO's files stay as they are."
        )
        let surveys = try takeover.note(volume, progress: progress)
        if !takeover.record.hasBegun { try checkRoom(for: surveys, in: member) }
        takeover.record.hasBegun = true
        try takeover.record.save()
        let (versions, bytes) = (surveys.reduce(0) { $0 + $1.versions }, surveys.reduce(0) { $0 + $1.bytes })
        progress.say("Copying \(versions) version(s) in \(surveys.count) bucket(s), \(Terminal.size(bytes)).")

        var options = Migration.Options()
        // No client has been here, so the store may follow whatever MinIO has done since an interrupted start.
        options.objects.maxDeletions = .max
        let report = try migration.run(to: rootClient(port: port, maxAttempts: 8), options: options, progress: progress)
        takeover.record.folders = try Set(volumes.bucketFolders.map(\.name)).union(volume.buckets()).sorted()
        try takeover.finish(with: report)
        for line in takeover.record.summary { progress.say(line) }
    }

    /// Throws unless each file system has room for its share of the copy.
    private func checkRoom(for surveys: [VolumeSurvey], in member: Member) throws {
        guard let map = member.map.map, let index = map.policies.firstIndex(where: \.isDefault) else { return }
        let ring = map.builders.objects[index].ring()
        let code = map.policies[index].erasure
        let copies = code.map { Double($0.replicas) } ?? ring.replicaCount
        let needed = surveys.reduce(0.0) { sum, survey in
            // Each copy of a record has a head, an entry of the index and a row of the listing.
            let replicated = Double(survey.smallBytes) + 1024 * Double(survey.versions)
            let large = Double(survey.bytes - survey.smallBytes)
            return sum + replicated * copies + large * ring.replicaCount / Double(code?.data ?? 1)
        }
        let shares = ring.partitionCounts().map { Double($0) / Double(ring.partitionCount) / ring.replicaCount }
        var disks: [dev_t: (path: String, bytes: Double)] = [:]
        for device in member.localDevices(map) where shares.indices.contains(Int(device.id)) {
            var facts = stat()
            guard stat(device.directory, &facts) == 0 else { continue }
            disks[facts.st_dev, default: (device.directory, 0)].bytes += needed * shares[Int(device.id)]
        }
        for (path, bytes) in disks.values.sorted(by: { $0.path < $1.path }) {
            guard let space = DiskSpace(at: path) else { continue }
            let wanted = Int64(min(bytes, 0x1p62)) + SpaceGauge.defaultReserve(total: Int64(space.totalBytes))
            guard wanted > space.freeBytes else { continue }
            throw CommandError(
                "the copy of MinIO's data needs \(Terminal.size(wanted)) on the disk of \(path), which has "
                    + "\(Terminal.size(Int64(space.freeBytes))) free. Nothing was copied, and MinIO still starts on "
                    + "these drives. Make room, or start on other drives and name the old ones to `ringfort migrate`")
        }
    }
}

extension TakeoverRecord {
    /// What the owner is told once the copy is finished.
    fileprivate var summary: [String] {
        let gaps =
            "\(omissionCount) object(s) or setting(s) were not copied. `ringfort doctor` reports them until you have "
            + "dealt with them."
        return omissions.map { "Not copied: \($0)" } + [
            omissionCount == 0 ? "All of MinIO's data has been copied." : gaps,
            "MinIO still starts on these drives, but going back to it loses all that is written from now on.",
            "To free the space of MinIO's files, run \(command("--delete-source")).",
        ]
    }
}
