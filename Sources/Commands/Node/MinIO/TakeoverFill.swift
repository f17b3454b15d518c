import ClusterMap
import Daemon
import DeviceLog
import Glibc
import Membership
import MinIOStorage
import ObjectClient
import Ring

/// Measures MinIO's buckets while the store serves from them, and lets each fill as soon as there is room for it.
final class TakeoverFill: @unchecked Sendable {
    // Unchecked: one pass runs at a time.

    private let member: Member
    private let sources: BucketSources
    private let progress = ImportProgress(isQuiet: false)
    private var record: TakeoverRecord
    private var surveys: [String: VolumeSurvey] = [:]

    private struct Stopped: Error {}

    init(_ record: TakeoverRecord, _ member: Member, _ sources: BucketSources) {
        self.record = record
        self.member = member
        self.sources = sources
    }

    /// Tells the buckets where the drives are at this start, and what their owner has accepted since the last.
    func locateSources() throws {
        for source in record.filling.compactMap({ record.sources[$0] }) {
            try sources.restore(source, in: record.account)
        }
        let attached = try attachments()
        for attachment in attached {
            try sources.change(attachment) { source in
                source.drives = record.drives
                source.revision = record.fingerprint
                source.isAbandoned = source.isAbandoned || record.isAbandoned
                if source.digest != nil { source.digest = record.digests[source.bucket] ?? source.digest }
            }
        }
        // Before a client can create a lost bucket again.
        try noteEnded(besides: attached)
    }

    func pass(_ goesOn: () -> Bool) throws {
        guard !record.filling.isEmpty else { return }
        try update { _ in }
        let attached = try attachments()
        let waiting = attached.filter { $0.source.digest == nil || $0.source.obstacle != nil }.filter {
            !$0.source.isAbandoned
        }
        var failures: [String: String] = [:]
        // A bucket that could not be created is measured too, so that a start notices if MinIO has changed it.
        let due =
            record.filling.filter { record.digests[$0] == nil } + (waiting.isEmpty ? [] : attached.map(\.source.bucket))
        for bucket in due where surveys[bucket] == nil && !record.isAbandoned {
            do { try measure(bucket, goesOn) } catch is Stopped { return } catch { failures[bucket] = "\(error)" }
        }
        try admit(waiting, besides: attached.map(\.source).filter { $0.digest != nil && $0.obstacle == nil }, failures)
        try noteEnded(besides: attached)
        guard attached.isEmpty else { return }
        try update { $0.filling = [] }
        guard record.omissionCount == 0 else { return progress.say("The store no longer reads MinIO's files.") }
        progress.say("The store has copied MinIO's objects, and no longer reads its files.")
    }

    /// A bucket without its base has been filled or deleted, or was lost with the store's disks. Then its files stay.
    private func noteEnded(besides attached: [BucketSources.Attachment]) throws {
        let ended = Set(record.filling).subtracting(attached.map(\.source.bucket))
        let lost = try ended.intersection(record.isAbandoned ? [] : record.served).sorted().compactMap { bucket in
            try sources.findLoss(record.account, bucket, false).map { (bucket: bucket, subject: $0) }
        }
        // Its deletion is forgotten after a while. The last ones are left to `pass`.
        let done = attached.isEmpty ? [] : ended.filter { record.digests[$0] != nil }
        guard !lost.isEmpty || !done.isEmpty else { return }
        try update { record in
            for loss in lost { record.noteLoss(of: loss.subject, in: loss.bucket) }
            record.filling.removeAll(where: done.contains)
        }
        for loss in lost { progress.say("The store has lost \(loss.subject). MinIO's files of it stay.") }
    }

    private func attachments() throws -> [BucketSources.Attachment] {
        try record.filling.compactMap { try sources.attachment(of: $0, in: record.account) }
    }

    /// Commands change the record too.
    private func update(_ change: (inout TakeoverRecord) -> Void) throws {
        var present = try TakeoverRecord.read(on: record.drives, clusterID: record.clusterID) ?? record
        let saved = present
        change(&present)
        if present != saved { try present.save() }
        record = present
    }

    private func measure(_ bucket: String, _ goesOn: () -> Bool) throws {
        let volume = try MinIOVolume(record.drives)
        try volume.requirePresent(bucket)
        let survey = try volume.survey(of: bucket) { _ in if !goesOn() { throw Stopped() } }
        let revision = try volume.revision()
        try update {
            if $0.fingerprint == revision, $0.digests[bucket] == nil { $0.digests[bucket] = survey.fingerprint }
        }
        surveys[bucket] = survey
    }

    /// The smallest first. When their files are deleted, there may be room for the others.
    private func admit(
        _ waiting: [BucketSources.Attachment], besides filling: [BucketSource], _ failures: [String: String]
    )
        throws
    {
        var admitted = filling.compactMap { surveys[$0.bucket] }
        func size(_ attachment: BucketSources.Attachment) -> Int64 { surveys[attachment.source.bucket]?.bytes ?? 0 }
        for attachment in waiting.sorted(by: { size($0) < size($1) }) {
            let bucket = attachment.source.bucket
            let obstacle = failures[bucket] ?? surveys[bucket].flatMap { lackOfRoom(for: admitted + [$0]) }
            // The free space in its text changes all the time.
            guard obstacle == nil || attachment.source.obstacle == nil else { continue }
            if let obstacle {
                progress.say("The bucket \(bucket) is served from MinIO's files, and not copied: \(obstacle).")
            }
            if obstacle == nil, let survey = surveys[bucket] { admitted.append(survey) }
            try sources.change(attachment) { source in
                source.digest = source.digest ?? record.digests[bucket]
                source.obstacle = obstacle
            }
        }
    }

    /// `nil` if each file system has room for its share of the copy.
    private func lackOfRoom(for surveys: [VolumeSurvey]) -> String? {
        guard let map = member.map.map, let index = map.policies.firstIndex(where: \.isDefault) else { return nil }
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
            guard bytes > 0, wanted > space.freeBytes else { continue }
            return "the copy needs \(Terminal.size(wanted)) on the disk of \(path), which has "
                + "\(Terminal.size(Int64(space.freeBytes))) free. Make room, or free the buckets that have been copied "
                + "with \(record.command("--delete-source"))"
        }
        return nil
    }
}
