package import CloudBackups
package import Cryptography
import Encoding
package import PlatformKit
import SQL
import VolumeBackups

/// Adds the rows of a lost cloud, from the copy of its database at a backup target, to those of this one.
package struct CloudRecovery {
    /// The copy that is recovered.
    package struct Source {
        package let entry: OffsiteArchive.Entry
        package let manifest: OffsiteArchive.Manifest
        /// The newer ones that are damaged.
        let damaged: [BackupName]
        /// The newest copy of the last cloud that has taken this one's place.
        var successor: OffsiteArchive.Entry?
    }

    let backups: CloudBackups
    let archive: OffsiteArchive
    let parts: [any CopyPart]
    private let clusterKey: ClusterKey

    package init(
        _ backups: CloudBackups, from archive: OffsiteArchive, clusterKey: ClusterKey, parts: [any CopyPart] = []
    ) {
        self.parts = parts
        self.backups = backups
        self.archive = archive
        self.clusterKey = clusterKey
    }

    /// The copies of one lost cloud up to a time, newest first.
    ///
    /// - Parameters:
    ///   - wanted: the beginning of that cloud's id. Without it, the target must have only one that lacks a successor.
    ///   - own: the id of this cluster.
    package func candidates(of wanted: String?, besides own: String, until seconds: Int64) throws
        -> [OffsiteArchive.Entry]
    {
        let all = try archive.entries()
        let clouds = Dictionary(grouping: all.filter { $0.cloud != own && $0.name.time <= seconds }, by: \.cloud)
        var chosen = Set(clouds.keys.filter { $0.hasPrefix(wanted ?? "") })
        let takeovers = try Takeovers(in: archive.endpoint.repository())
        for newest in clouds.values.compactMap(\.last) where wanted == nil && clouds.count > 1 {
            do {
                // One that has taken its backups back may have the newer ones.
                let predecessors = try archive.manifest(of: newest).predecessors
                chosen.subtract(predecessors.filter { takeovers.rank(of: $0) <= takeovers.rank(of: newest.cloud) })
            } catch BackupError.damaged {}
        }
        if let only = chosen.first, chosen.count == 1 { return clouds[only, default: []].reversed() }
        if chosen.count > 1 {
            let names = chosen.sorted().compactMap { clouds[$0]?.last }.map {
                "\($0.cloud.prefix(8)) (last at \(Moment.text($0.name.time)))"
            }
            throw BackupError.refused(
                "The target has backups of several clouds: \(names.joined(separator: ", ")). Choose one with --cloud.")
        }
        guard !all.isEmpty else {
            throw BackupError.refused(
                "The target has no backup of a cloud's database, which 0.11 and earlier did not send. "
                    + "`ringfort server backup import` finds the backups of servers.")
        }
        guard all.contains(where: { $0.cloud != own }) else {
            throw BackupError.refused(
                "The target has only this cloud's own backups of a database. Recover on a new cloud, or use "
                    + "`ringfort cloud restore`. `ringfort server backup import` finds other clouds' servers.")
        }
        let spans = Dictionary(grouping: all.filter { $0.cloud != own }, by: \.cloud).map { cloud, entries in
            "\(cloud.prefix(8)) since \(Moment.text(entries.map(\.name.time).min() ?? 0))"
        }
        throw BackupError.refused(
            "The target has no backup of that cloud and time. It has those of \(spans.sorted().joined(separator: ", "))."
        )
    }

    /// The first of these that is not damaged.
    package func choose(among candidates: [OffsiteArchive.Entry]) throws -> Source {
        try ScratchFolder.use(backups.scratch) { folder in
            var damaged: [BackupName] = []
            for entry in candidates {
                do {
                    let manifest = try archive.manifest(of: entry)
                    try archive.read(entry, manifest, to: folder.part("restored"))
                    for file in manifest.parts ?? [] { try archive.copy(of: file, in: entry).forEach { _ in } }
                    return Source(entry: entry, manifest: manifest, damaged: damaged)
                } catch BackupError.damaged {} catch is DatabaseArchive.Failure {}
                damaged.append(entry.name)
            }
            throw BackupError.damaged("All backups of the cloud's database at the target are damaged.")
        }
    }

    /// What `addRows` would do. Changes nothing.
    package func plan(_ source: Source, _ request: Recovery.Request) throws -> RecoveryRecord {
        try withCopy(of: source, request) { lost, present, recovery in
            try databases.copy(to: present)
            try merge(lost, with: present, recovery)
        }
    }

    /// Adds the rows, after a backup of the present ones. Writes wait meanwhile. Safe to repeat.
    package func addRows(_ source: Source, _ request: Recovery.Request) throws -> RecoveryRecord {
        try backups.create(.beforeRestore)
        let shortfalls = try RecoveryRecord.read(from: backups.archive)?.shortfalls
        var record = try withCopy(of: source, request) { lost, present, recovery in
            try databases.replace(copyingTo: present) {
                try merge(lost, with: present, recovery)
                return (lost, [:])
            }
        }
        record.shortfalls = shortfalls
        try record.write(to: backups.archive)
        return record
    }

    private var databases: DatabaseSet { DatabaseSet(backups.recoverable.map(\.member)) }

    func makeRecovery(of source: Source, _ given: Recovery.Request) -> Recovery {
        var request = given
        request.formerTarget = source.manifest.target.name
        request.unstarted = Set(source.manifest.unstarted)
        request.copiedAt = source.entry.name.time * Moment.second
        request.formerKeys = source.manifest.keys.mapValues { $0.compactMap { ByteText.bytes(hex: $0.utf8) } }
        request.parts = Set((source.manifest.parts ?? []).filter { $0.failure == nil }.map(\.name))
        return Recovery(request, clusterKey: clusterKey, world: backups.world)
    }

    private func withCopy(
        of source: Source, _ request: Recovery.Request,
        _ body: (_ lost: String, _ present: String, Recovery) throws -> Void
    ) throws -> RecoveryRecord {
        let recovery = makeRecovery(of: source, request)
        for name in source.damaged {
            recovery.note(.skipped, "backup of the database", id: "", name: "\(name)", "it is damaged")
        }
        try checkSuccessor(of: source, recovery)
        try prepareParts(of: source, recovery)
        try ScratchFolder.use(backups.scratch) { folder in
            let lost = try folder.part("restored")
            try archive.read(source.entry, source.manifest, to: lost)
            try applyLaterRevocations(to: lost, of: source, in: folder, recovery)
            recovery.scratch = try folder.part("files")
            try body(lost, folder.part("present"), recovery)
        }
        let progress = try planParts(of: source, recovery)
        return RecoveryRecord(
            target: request.target, cloud: source.entry.cloud, backup: "\(source.entry.name)", isDrill: request.isDrill,
            plan: recovery.plan, earlierClouds: source.manifest.predecessors,
            addedAt: backups.world.latest / Moment.second, parts: progress,
            projects: request.projects == nil ? nil : request.projectNames, contacts: request.contacts.sorted())
    }

    private func merge(_ lost: String, with present: String, _ recovery: Recovery) throws {
        let services = try backups.recoverable.compactMap { service in
            try service.tables.recovery.map { steps in
                let member = service.member
                let merge = try TableMerge(
                    backup: member.file(in: lost), present: member.file(in: present), migrations: member.migrations)
                return (steps: steps, merge: merge)
            }
        }
        for (steps, merge) in services.reversed() { try steps.prepare(merge, recovery) }
        for (steps, merge) in services { try recovery.applyRenames(to: steps.tables, in: merge) }
        for (steps, merge) in services { try steps.select(merge, recovery) }
        for (steps, merge) in services {
            try merge.usePresent(merge.tables().filter { !steps.tables.contains($0) })
            for table in steps.tables { try merge.take(table) }
            try steps.finish(merge, recovery)
            _ = try merge.finish()
        }
    }
}

extension CloudBackups {
    /// The services that take part in a recovery, each before those that it uses.
    var recoverable: [Service] { services.filter { $0.tables.recovery != nil } }
}
