import CloudBackups
import PlatformKit
import SQL
import VolumeBackups

extension CloudRecovery {
    /// The ids of the lost cloud's projects with these names or ids.
    package func projects(named names: [String], in source: Source) throws -> Set<String> {
        try ScratchFolder.use(backups.scratch) { folder in
            let (lost, empty) = (try folder.part("restored"), try folder.part("present"))
            try archive.read(source.entry, source.manifest, to: lost)
            var found: [String: [String]] = [:]
            for service in backups.recoverable {
                guard let find = service.tables.recovery?.findProjects else { continue }
                let merge = try open(service, in: lost, beside: empty)
                for name in names { found[name] = try find(name, merge) }
            }
            var ids: Set<String> = []
            for name in names {
                let matches = found[name] ?? []
                guard matches.count == 1 else {
                    throw BackupError.refused(
                        matches.isEmpty
                            ? "The lost cloud has no project \(name)."
                            : "Several projects are named \(name). Give an id: \(matches.joined(separator: ", ")).")
                }
                ids.formUnion(matches)
            }
            return ids
        }
    }

    /// Adds the last cloud that has taken the source's place and has copies at the target, other than this cluster.
    package func findingSuccessor(of source: Source, besides own: String) throws -> Source {
        let (lost, takeovers) = (source.entry.cloud, try Takeovers(in: archive.endpoint.repository()))
        let others = try archive.entries().filter { $0.cloud != lost && $0.cloud != own }
        let connected = takeovers.clouds(connectedTo: lost)
        var successors: [OffsiteArchive.Entry] = []
        for newest in Dictionary(grouping: others, by: \.cloud).values.compactMap(\.last)
        where takeovers.rank(of: newest.cloud) >= takeovers.rank(of: lost) {
            do {
                // An earlier release has recorded no takeover.
                if try connected.contains(newest.cloud) && takeovers.rank(of: newest.cloud) > 0
                    || archive.manifest(of: newest).predecessors.contains(lost)
                {
                    successors.append(newest)
                }
            } catch BackupError.damaged {} catch BackupError.refused {}
        }
        var result = source
        result.successor = successors.max {
            (takeovers.rank(of: $0.cloud), $0.sequence) < (takeovers.rank(of: $1.cloud), $1.sequence)
        }
        return result
    }

    /// A successor's copies cannot be compared: what they lack may have been revoked, or never recovered.
    func checkSuccessor(of source: Source, _ recovery: Recovery) throws {
        guard let successor = source.successor else { return }
        let (id, time) = (String(successor.cloud.prefix(8)), Moment.text(successor.name.time))
        guard recovery.request.latest == .max || recovery.request.liftsRevocations else {
            throw BackupError.refused(
                "The cloud \(id) has taken the place of \(source.entry.cloud.prefix(8)), and has copies up to \(time). "
                    + "This recovery would undo what has been revoked there. Recover that cloud with --cloud \(id) "
                    + "and a later --at, or none. Or give --lift-revocations, and then repeat the revocations that "
                    + "the plan names, and those of \(id).")
        }
        recovery.note(
            .skipped, "later cloud", id: "", name: id,
            "it has taken this one's place, and what it has revoked up to \(time) is undone")
    }

    /// Applies the revocations that the newest copy knows of to the rows of an older one.
    func applyLaterRevocations(to lost: String, of source: Source, in folder: ScratchFolder, _ recovery: Recovery)
        throws
    {
        guard recovery.request.latest != .max else { return }
        let later = try archive.entries().filter { $0.cloud == source.entry.cloud }.reversed()
            .prefix { $0 != source.entry }
        for entry in later where !source.damaged.contains(entry.name) {
            func note(_ detail: String) {
                recovery.note(.skipped, "backup of the database", id: "", name: "\(entry.name)", detail)
            }
            do {
                let directory = try folder.part("later")
                try archive.read(entry, archive.manifest(of: entry), to: directory)
                try revoke(in: lost, asIn: directory, recovery)
                return note("it is later than --at, and only its revocations count")
            } catch BackupError.damaged {
            } catch is DatabaseArchive.Failure {
            } catch {
                // An intruder can have added the copy, so there must be a way past it.
                guard recovery.request.liftsRevocations else {
                    throw BackupError.refused(
                        "The revocations in the later backup \(entry.name) cannot be read: \(PartFile.reason(error)) "
                            + "Try again, or give --lift-revocations.")
                }
            }
            note("it cannot be read, so revocations that only it knows of are undone")
        }
    }

    private func revoke(in lost: String, asIn later: String, _ recovery: Recovery) throws {
        for service in backups.recoverable.reversed() {
            guard let revoke = service.tables.recovery?.revoke else { continue }
            let merge = try open(service, in: lost, beside: later)
            try revoke(merge, recovery)
            _ = try merge.finish()
        }
    }

    private func open(_ service: CloudBackups.Service, in lost: String, beside other: String) throws -> TableMerge {
        let member = service.member
        return try TableMerge(
            backup: member.file(in: lost), present: member.file(in: other), migrations: member.migrations)
    }
}
