import LocalNode
import S3Protocol

/// The part of `migrate --serve` that takes the place of copying objects: it makes the source the buckets' base.
struct ServedBuckets {
    let source: ImportSource
    let client: S3Client
    let account: String
    let sources: BucketSources
    let record: MigrationRecord
    let options: Migration.Options

    private static let unmeasured =
        "its source has not been measured yet. If no `ringfort migrate --serve` is running, run it again"

    /// Whether an earlier run has made the source its base. If it still is, it gets the present keys.
    func resume(_ bucket: S3Location) throws -> Bool {
        guard let attachment = try sources.attachment(of: bucket.bucket, in: account) else {
            guard record.served[bucket.bucket] != nil else { return false }
            guard try sources.findLoss(account, bucket.bucket, false) != nil else { return true }
            throw CommandError(
                "it was served, and the store no longer has that copy. If a client has deleted it, pass --skip-bucket "
                    + "\(bucket.bucket). "
                    + "Otherwise keep the source, and move it again with --bucket \(bucket.bucket) and a new --record")
        }
        guard attachment.source.store == source.identity else { throw CommandError("it fills from another store") }
        guard (attachment.source.endpoint == nil) == (source.client == nil) else {
            throw CommandError("it fills from \(source.client == nil ? "the running store" : "the store's drives")")
        }
        try sources.change(attachment, locate)
        record.served[bucket.bucket] = attachment.source.digest ?? ""
        try record.save()
        return true
    }

    private func locate(_ described: inout BucketSource) {
        described.endpoint = source.client.map { BucketSource.Endpoint($0.endpoint) }
        described.drives = (source.store as? any StoppedMinIO)?.drives.map(absolutePath) ?? []
    }

    private func describe(_ bucket: S3Location) throws -> BucketSource {
        let rule = try client.configuration("encryption", "ServerSideEncryptionConfiguration", of: bucket)?
            .child("Rule")?.child("ApplyServerSideEncryptionByDefault")
        var described = BucketSource(
            bucket: bucket.bucket, store: source.identity, isMinIO: source.isMinIO,
            hasVersions: try source.versioning(of: bucket) != .off,
            keepsVersions: try Bucket(bucket, client).versioning() != .off,
            hasRandomETags: options.skipped.contains(.etags),
            encryption: ["SSEAlgorithm", "KMSMasterKeyID"].compactMap { rule?.string($0) })
        locate(&described)
        described.revision = try (source.store as? any StoppedMinIO)?.revision() ?? ""
        described.obstacle = options.measures ? Self.unmeasured : nil
        return described
    }

    /// The bucket must be empty, and have its versioning and its encryption.
    func attach(_ bucket: S3Location) throws {
        try sources.attach(describe(bucket), in: account)
        do { if options.measures { _ = try client.hasVersions(in: bucket) } } catch {
            if let attachment = try sources.attachment(of: bucket.bucket, in: account) {
                try sources.detach(attachment)
            }
            throw CommandError(
                "the node cannot read the source itself (\(error)); its log says why. It needs to reach the address, "
                    + "and to read the drives or the file of --from-ca-file")
        }
        record.served[bucket.bucket] = ""
        try record.save()
    }

    struct Measurement {
        let keys: Int
        var isFilled = true
        var findings: [ImportFinding] = []
    }

    /// Walks the source. The first result is what later ones are compared with, and lets the fill begin.
    ///
    /// - Parameter due: what the buckets before it need room for.
    func measure(_ bucket: S3Location, besides due: inout ImportTotals, progress: ImportProgress) throws -> Measurement
    {
        let described = try sources.attachment(of: bucket.bucket, in: account)?.source ?? describe(bucket)
        let survey = try SourceBucket(described).survey(inPages: false, progress: progress)
        if record.served[bucket.bucket] == "" {
            record.served[bucket.bucket] = survey.digest
            try record.save()
        }
        var result = Measurement(keys: survey.keys)
        let hasChanged = record.served[bucket.bucket] != survey.digest
        if hasChanged {
            let reason = "the source has changed since clients were switched, and those changes may be missing here"
            result.findings.append(ImportFinding(kind: .outdated, name: "\(bucket)", reason: reason))
        }
        guard let attachment = try sources.attachment(of: bucket.bucket, in: account) else {
            if let lost = try sources.findLoss(account, bucket.bucket, true) {
                let reason = "the store has lost \(lost). Keep the source, and run `ringfort verify`"
                result.findings.append(ImportFinding(kind: .missing, name: "\(bucket)", reason: reason))
            }
            return result
        }
        result.isFilled = false
        var together = due
        together.add(survey.totals)
        let lack = attachment.source.obstacle == nil ? nil : options.lackOfRoom(for: together, from: source)
        try sources.change(attachment) { described in
            described.digest = described.digest ?? record.served[bucket.bucket]
            described.obstacle = lack.map { "\($0) Then run `ringfort migrate --serve` again" }
            if !hasChanged { described.revision = try (source.store as? any StoppedMinIO)?.revision() ?? "" }
        }
        if let lack {
            result.findings.append(
                ImportFinding(kind: .missing, name: "\(bucket)", reason: "it is served, but \(lack)"))
        } else {
            due = together
        }
        return result
    }
}
