import CloudBackups
package import PlatformKit
import VolumeBackups

extension CloudRecovery {
    /// What the parts of a recovery need once its rows are there, and which of them are still to be applied.
    struct PartProgress: StoredValue {
        /// Of the copy.
        let sequence: Int64
        let renamed: [String: String]
        let projects: [String]
        let chosenProjects: [String]?
        /// As in the request of the first run, because a repeated command need not give its options again.
        let latest: Int64?
        let liftsRevocations: Bool
        var pending: [String]
    }

    func prepareParts(of source: Source, _ recovery: Recovery) throws {
        for file in source.manifest.parts ?? [] where file.failure == nil {
            try parts.first { $0.name == file.name }?.prepare(archive.copy(of: file, in: source.entry), recovery)
        }
    }

    /// Adds the parts to the plan, and names those that the copy lacks or that this version does not know.
    func planParts(of source: Source, _ recovery: Recovery) throws -> PartProgress {
        recovery.note(leftOut: source.manifest.leftOut)
        let (files, hasLimit) = (source.manifest.parts ?? [], recovery.request.latest != .max)
        var pending: [String] = []
        for part in parts {
            let file = files.first { $0.name == part.name }
            guard let file, file.failure == nil else {
                let reason = file?.failure.map { "could not be copied: \($0)" } ?? "not in a copy of an earlier release"
                recovery.note(.skipped, part.title, id: "", name: "", reason)
                continue
            }
            try part.plan(copy(of: file, in: source.entry, withLater: hasLimit), recovery)
            pending.append(part.name)
        }
        for file in files where !parts.contains(where: { $0.name == file.name }) {
            recovery.note(.skipped, "part", id: "", name: file.name, "only a later version of Ringfort recovers it")
        }
        return PartProgress(
            sequence: source.entry.sequence, renamed: recovery.renamed, projects: recovery.projects.sorted(),
            chosenProjects: recovery.request.projects?.sorted(), latest: hasLimit ? recovery.request.latest : nil,
            liftsRevocations: recovery.request.liftsRevocations, pending: pending)
    }

    private func copy(of file: PartFile, in entry: OffsiteArchive.Entry, withLater: Bool) -> PartCopy {
        var result = archive.copy(of: file, in: entry)
        if withLater { result.later = { [archive] in try archive.copy(of: file.name, after: entry) } }
        return result
    }

    /// Applies the pending parts of a stage, and records each that has succeeded. One that fails stops no other.
    package func applyParts(_ stage: CopyPartStage, of record: inout RecoveryRecord, _ given: Recovery.Request) throws
        -> [PartResult]
    {
        guard let progress = record.parts, let name = BackupName(record.backup) else { return [] }
        let due = parts.filter { $0.stage == stage && progress.pending.contains($0.name) }
        guard !due.isEmpty else { return [] }
        let entry = OffsiteArchive.Entry(cloud: record.cloud, sequence: progress.sequence, name: name)
        let manifest: OffsiteArchive.Manifest
        do { manifest = try archive.manifest(of: entry) } catch let error as BackupError {
            let detail = "\(error.message) If the copy has expired, give --again."
            return due.map { PartResult($0.title, name: "", hasFailed: true, detail: detail) }
        }
        var request = given
        request.projects = progress.chosenProjects.map { Set($0) }
        request.latest = progress.latest ?? .max
        request.liftsRevocations = progress.liftsRevocations
        request.contacts = Set(record.contacts ?? [])
        let recovery = makeRecovery(of: Source(entry: entry, manifest: manifest, damaged: []), request)
        recovery.plan = record.plan
        recovery.renamed = progress.renamed
        recovery.projects = Set(progress.projects)
        var all: [PartResult] = []
        for part in due {
            guard let file = manifest.parts?.first(where: { $0.name == part.name }) else { continue }
            let results: [PartResult]
            var contents = copy(of: file, in: entry, withLater: progress.latest != nil)
            var current = record
            contents.recordShortfall = { [backups] bucket, detail in
                if current.setShortfall(of: bucket, to: detail) { try current.write(to: backups.archive) }
            }
            do { results = try part.apply(contents, recovery) } catch {
                results = [PartResult(part.title, name: "", hasFailed: true, detail: PartFile.reason(error))]
            }
            record = current
            all += results
            guard !results.contains(where: \.hasFailed) else { continue }
            record.parts?.pending.removeAll { $0 == part.name }
            try record.write(to: backups.archive)
        }
        return all
    }
}

extension PartFile {
    static func reason(_ error: any Error) -> String {
        (error as? BackupError)?.message ?? (error as? Fault)?.message ?? "\(error)"
    }
}
