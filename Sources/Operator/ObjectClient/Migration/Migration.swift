import Glibc
import HTTPClient
import JSON
import LocalNode
import S3Protocol

/// Moves the buckets of another store here, and from a MinIO also its identities. It can be repeated at any time.
///
/// See `Documentation/getting-started/migrate-from-minio.md`.
package struct Migration {
    /// What can be left out. The raw values are those of `--skip`.
    package enum Part: String, CaseIterable, Sendable {
        case users, policy, lifecycle, retention, encryption, tags, cors, website, quota
        case publicAccessBlock = "public-access-block"
        case dialect, notifications
        /// The keys that MinIO has and does not list.
        case unlistedKeys = "unlisted-keys"
        /// What the source has and no migration moves, such as notifications.
        case unmovable
        /// The refusal of an object whose ETag looks like an MD5 and is not that of its bytes.
        case etags
        /// The check that the objects fit.
        case room

        /// Whether skipping it leaves something of the source behind.
        var isContent: Bool { ![.unmovable, .etags, .room].contains(self) }
    }

    package typealias Key = (accessKey: String, secretKey: String)

    /// The user's choices.
    package struct Options {
        package var objects = ImportPass.Options()
        /// All of them if this is empty.
        package var buckets: [S3Location] = []
        package var skippedBuckets: Set<S3Location> = []
        package var skipped: Set<Part> = []
        /// The buckets that get the source's settings even where those act on the objects of others.
        package var adopted: Set<S3Location> = []
        package var recordPath: String?
        /// Directories with MinIO's data, in which to look for keys that it does not list.
        package var sourceDrives: [String] = []
        /// That of the root user of a stopped MinIO, whose drives do not have it.
        package var rootKey: Key?
        /// How many bytes of objects the store here can take, if that is known.
        package var freeBytes: Int64?
        /// Set if the store is to serve the objects from the source at once, and to copy them itself.
        package var sources: BucketSources?
        /// With `sources`: whether the run walks the source, for which the store's copying waits.
        package var measures = true

        package init() {}
    }

    private let source: ImportSource
    private let client: S3Client
    private let account: [UInt8]
    private let options: Options
    private let progress: ImportProgress
    private let record: MigrationRecord
    private var report: MigrationReport
    private var bucketsHere: Set<S3Location>
    /// The buckets that could not be prepared or walked, and so get no settings.
    private var abandoned: Set<S3Location> = []
    /// The buckets whose versioning is on only while versions are copied.
    private var suspended: Set<S3Location> = []
    /// How many keys the source has listed in each bucket whose drives have not shown all of them.
    private var listedKeys: [String: Int] = [:]
    /// The versioned buckets with keys that MinIO does not list.
    private var withUnlistedVersions: Set<String> = []
    /// How many versions others have written in each bucket, as of its last pass.
    private var foreignVersions: [S3Location: Int] = [:]
    /// The bytes that each bucket has yet to get, where they have been measured.
    private var dueBytes: [S3Location: Int64] = [:]
    private let randomETags = RandomETags()
    private var isComparing = false

    private var isDryRun: Bool { options.objects.isDryRun }
    private var writes: Bool { !isDryRun && !isComparing }

    /// Throws if either store is unreachable or unsuitable. Nothing has been changed then.
    package init(from other: S3Client, to client: S3Client, options: Options, progress: ImportProgress) throws {
        guard other.endpoint.url != client.endpoint.url else {
            throw CommandError("the source is the destination itself")
        }
        let source: ImportSource
        do { source = try ImportSource(other) } catch { throw CommandError("the source cannot be read: \(error)") }
        try self.init(from: source, to: client, options: options, progress: progress)
    }

    init(from source: ImportSource, to client: S3Client, options: Options, progress: ImportProgress) throws {
        account = Array(try client.account().utf8)
        self.source = source
        self.client = client
        self.options = options
        self.progress = progress
        let path = try options.recordPath ?? MigrationRecord.path(from: source.identity, to: client.endpoint)
        record = try MigrationRecord(path: path, source: source.identity, isDryRun: options.objects.isDryRun)
        report = MigrationReport(isDryRun: options.objects.isDryRun)
        let here = Set(try client.buckets().map(\.location))
        bucketsHere = here
        // The destination has been set up anew since a trial.
        if !record.buckets.isEmpty, !record.buckets.keys.contains(where: { here.contains(S3Location(bucket: $0)) }) {
            record.entries = [:]
            record.buckets = [:]
            record.freed = []
            record.served = [:]
        }
    }

    /// Users get access only once the objects are here, and lifecycle rules begin only after the comparison.
    package mutating func run() throws -> MigrationReport {
        defer { progress.end() }
        let buckets = try sourceBuckets(source)
        if let stray = options.adopted.subtracting(bucketsHere).subtracting(buckets).first {
            throw CommandError("--adopt names \(stray.bucket), which is neither here nor among the buckets to move")
        }
        report.buckets = buckets.count
        let served = options.sources.map {
            ServedBuckets(
                source: source, client: client, account: account.text, sources: $0, record: record, options: options)
        }
        if let served {
            try forEach(buckets, "Creating") { try $0.serve($1, served) }
            // For so long, a proxy may still know a bucket without its base.
            if options.measures, record.served.values.contains("") { sleep(2) }
        } else {
            try copy(buckets)
        }
        try moveIdentities()
        try forEach(buckets, "Configuring") { try $0.configure($1) }
        if !isDryRun, served == nil { try compareObjects() }
        try forEach(buckets, "Configuring") { try $0.sync([.lifecycle], of: $1) }
        if moves(.notifications) { try moveNotifications(of: buckets) }
        guard !isDryRun else {
            if let lack = options.lackOfRoom(for: report.objects, from: source) {
                note(ImportFinding(kind: .failed, name: "room", reason: lack))
            }
            return try finish()
        }
        try forEach(buckets.filter(suspended.contains), "Configuring") { try $0.suspend($1) }
        isComparing = true
        try forEach(buckets, "Comparing") { try $0.sync(Part.allCases, of: $1) }
        try moveIdentities()
        if let served, options.measures { try measure(buckets, served) }
        report.verifiedBuckets = Set(buckets.map(\.bucket)).subtracting(report.incompleteBuckets)
            .subtracting(report.filling ?? [])
        return try finish()
    }

    private mutating func copy(_ buckets: [S3Location]) throws {
        if let bucket = buckets.first(where: { record.served[$0.bucket] != nil }) {
            throw CommandError(
                "clients have been switched to \(bucket.bucket), and a copy would bring back what they have deleted. "
                    + "Pass --serve again, or --skip-bucket \(bucket.bucket)")
        }
        if !isDryRun { try requireRoom(for: buckets) }
        try forEach(buckets, "Copying") { migration, bucket in
            try migration.prepare(bucket)
            try migration.copyObjects(of: bucket)
        }
        try deleteBuckets(besides: buckets)
    }

    private mutating func suspend(_ bucket: S3Location) throws {
        try Bucket(bucket, client).setVersioning(false)
        suspended.remove(bucket)
        record.entries[Self.versioningEntry(of: bucket)] = nil
        try record.save()
    }

    // MARK: Serving

    /// What clients write there from now on is the source's users', so it holds no setting back.
    private mutating func serve(_ bucket: S3Location, _ served: ServedBuckets) throws {
        if try served.resume(bucket) {
            // Clients have deleted it.
            if !bucketsHere.contains(bucket) { abandoned.insert(bucket) }
            return foreignVersions[bucket] = 0
        }
        guard try !bucketsHere.contains(bucket) || !client.hasVersions(in: bucket) else {
            throw CommandError(
                "--serve needs a bucket that is empty here. Go on without it, with --bucket \(bucket.bucket)")
        }
        foreignVersions[bucket] = 0
        try prepare(bucket)
        if suspended.contains(bucket) { try suspend(bucket) }
        try served.attach(bucket)
    }

    private mutating func measure(_ buckets: [S3Location], _ served: ServedBuckets) throws {
        if report.failures.count == 0 { progress.say("Clients can use the store now. Measuring the source.") }
        var due = ImportTotals()
        report.filling = []
        try forEach(buckets, "Measuring") { migration, bucket in
            let found = try served.measure(bucket, besides: &due, progress: migration.progress)
            if migration.source.client != nil { migration.listedKeys[bucket.bucket] = found.keys }
            if !found.isFilled { migration.report.filling?.append(bucket.bucket) }
            for finding in found.findings { migration.note(finding) }
        }
    }

    /// Adds what clients would miss although the run has written all that it meant to.
    private mutating func finish() throws -> MigrationReport {
        if source.isMinIO, let live = source.client, moves(.unlistedKeys), !listedKeys.isEmpty {
            progress.begin("Comparing MinIO's counts")
            let counts = MinIOCounts(admin: MinIOAdmin(live), listed: listedKeys)
            let waits = !isDryRun && report.failures.count + report.differences.count == 0
            for finding in try counts.differences(waits: waits) { report.differences.add(finding) }
            let buckets = listedKeys.keys.sorted().abridged
            report.unchecked.append(
                "keys such as a/b beside an object a, which MinIO does not list, in \(buckets) (see --source-drive)")
        }
        if !withUnlistedVersions.isEmpty {
            report.unchecked.append(
                "the earlier versions of the keys that MinIO does not list in \(withUnlistedVersions.sorted().abridged)"
            )
        }
        if !source.isMinIO {
            report.unchecked.append(
                "quotas, limits, the ACLs of objects, and the public access block of the whole account")
        }
        if randomETags.count > 0 {
            report.unchecked.append(
                "the bytes of \(randomETags.count) version(s) whose ETags at the source are not MD5s, and have changed")
        }
        report.acceptsNotMoved = !moves(.unmovable)
        let skipped = Part.allCases.filter { options.skipped.contains($0) && $0.isContent }.map(\.rawValue)
        if !skipped.isEmpty { report.unchecked.append("what was skipped (\(skipped.joined(separator: ", ")))") }
        report.coversServer = skipped.isEmpty && options.buckets.isEmpty
        if !options.skippedBuckets.isEmpty {
            report.unchecked.append("the skipped buckets (\(options.skippedBuckets.map(\.bucket).abridged))")
        }
        if !options.buckets.isEmpty { report.unchecked.append("other buckets, users and keys") }
        if !options.objects.checksAttributes { report.unchecked.append("the tags and locks of objects that were here") }
        return report
    }

    private func sourceBuckets(_ source: ImportSource) throws -> [S3Location] {
        guard options.buckets.isEmpty else {
            if source.client == nil, let absent = try options.buckets.first(where: { try !source.has($0) }) {
                throw CommandError("the drives have no bucket \(absent.bucket)")
            }
            return options.buckets
        }
        guard let buckets = source.buckets else {
            throw CommandError(
                "the source does not list its buckets. Check its keys, and that the address is that of S3 and not of "
                    + "the console. If the key may not list buckets, name them with --bucket.")
        }
        return buckets.map(\.location).filter { !options.skippedBuckets.contains($0) }
    }

    /// Whether an error ends the run. With drives as the source, any outage is one of the store here.
    private func endsRun(_ error: any Error) -> Bool {
        error.isOutage && (source.client == nil || error is HTTPClientError)
    }

    /// Goes on after the failure of one bucket, unless a store is unreachable.
    private mutating func forEach(
        _ buckets: [S3Location], _ activity: String, _ body: (inout Migration, S3Location) throws -> Void
    ) throws {
        for (index, bucket) in buckets.enumerated() where !abandoned.contains(bucket) {
            progress.begin("\(activity) \(bucket.bucket) (\(index + 1) of \(buckets.count))", total: dueBytes[bucket])
            let findings = report.failures.count + report.differences.count
            do { try body(&self, bucket) } catch  where !endsRun(error) {
                abandoned.insert(bucket)
                note(ImportFinding(kind: .failed, name: "\(bucket)", reason: "\(error)"))
            }
            if report.failures.count + report.differences.count > findings {
                report.incompleteBuckets.insert(bucket.bucket)
            }
        }
    }

    private mutating func note(_ finding: ImportFinding) {
        if isComparing || isDryRun && finding.kind != .failed {
            report.differences.add(finding)
        } else if finding.kind == .failed {
            report.failures.add(finding)
            progress.say(finding.description)
        }
    }

    // MARK: Room

    /// A running source's bucket is measured only before its first copy, so that the last run stays short.
    private mutating func requireRoom(for buckets: [S3Location]) throws {
        guard options.freeBytes != nil, moves(.room) else { return }
        var due = ImportTotals()
        for bucket in buckets where source.client == nil || record.buckets[bucket.bucket] == nil {
            progress.begin("Measuring \(bucket.bucket)")
            // The copy names a bucket that cannot be read.
            do {
                let totals = try survey(bucket)
                dueBytes[bucket] = totals.bytes
                due.add(totals)
            } catch  where !endsRun(error) {}
        }
        if let lack = options.lackOfRoom(for: due, from: source) { throw CommandError("nothing was copied: \(lack)") }
    }

    /// Counts what a copy would do, from the listings.
    private mutating func survey(_ bucket: S3Location) throws -> ImportTotals {
        var objects = options.objects
        objects.isDryRun = true
        objects.checksAttributes = false
        return try walk(bucket, objects) { _, _ in }
    }

    // MARK: Buckets

    /// Creates the bucket with what its objects need: versioning, object lock and encryption.
    private mutating func prepare(_ bucket: S3Location) throws {
        let versioning = try source.versioning(of: bucket)
        let isNew = !bucketsHere.contains(bucket)
        if isNew {
            if isDryRun {
                note(ImportFinding(kind: .missing, name: "\(bucket)"))
            } else {
                try create(bucket)
            }
            if !isDryRun { bucketsHere.insert(bucket) }
            report.itemsWritten += 1
            foreignVersions[bucket] = 0
            for part in Part.allCases { record.entries[BucketItems.name(part, of: bucket)] = nil }
            record.entries[BucketItems.name(.dialect, of: bucket)] = .pending
            // A cluster that requires encryption gives each bucket a default.
            if !options.skipped.contains(.encryption), (try? items(of: bucket).item(.encryption))?.wanted != nil {
                record.entries[BucketItems.name(.encryption, of: bucket)] = .pending
            }
        }
        record.buckets[bucket.bucket] = isNew || record.buckets[bucket.bucket] == true
        try record.save()
        if !isNew { try requireRestrictions(of: bucket) }
        if bucketsHere.contains(bucket) { try prepareVersions(of: bucket, sourceVersioning: versioning) }
        try sync([.dialect, .encryption], of: bucket)
    }

    private func create(_ bucket: S3Location) throws {
        // With this header the store takes the names that it reserves, such as `info`.
        var headers = [HTTPField(ImportMark.header, "true")]
        if moves(.dialect) { headers.append(try items(of: bucket).sourceDialect().header) }
        let region = try source.region(of: bucket) ?? client.endpoint.region
        do { try Bucket(bucket, client).create(in: region, headers: headers) } catch let failure as S3Failure
            where ["InvalidBucketName", "BucketAlreadyExists"].contains(failure.code)
        {
            throw CommandError(
                "\(failure). Copy it from the running source under another name with `ringfort bucket import NAME "
                    + "--from-profile SOURCE --from-bucket \(bucket.bucket)`, and pass --skip-bucket \(bucket.bucket).")
        }
    }

    /// Users may have access already, so no object is copied without the settings that protect it.
    private mutating func requireRestrictions(of bucket: S3Location) throws {
        for part in [Part.publicAccessBlock, .policy, .encryption] where moves(part) {
            let recorded = record.entries[BucketItems.name(part, of: bucket)]
            // A setting that cannot be read may be a restriction.
            if (try? items(of: bucket).item(part)?.lacksRestriction(recorded: recorded)) != false {
                try requireConsent(to: "the source's \(part.rawValue)", in: bucket)
            }
        }
    }

    /// Throws if the copies need a setting that is held back.
    private mutating func requireConsent(to setting: String, in bucket: S3Location) throws {
        guard let cause = try objection(to: bucket) else { return }
        // The bucket is left out from here on, but a policy of an earlier run still follows the source.
        try sync([.policy], of: bucket)
        throw CommandError("nothing was copied, because that needs \(setting). It is \(cause)")
    }

    /// Turns on versioning and object lock, and decides whether versioning is suspended afterwards.
    private mutating func prepareVersions(of bucket: S3Location, sourceVersioning: Bucket.Versioning) throws {
        let here = Bucket(bucket, client)
        let (present, lacksLock) = (try here.versioning(), try items(of: bucket).lacksLock())
        var wanted = sourceVersioning == .off ? present : sourceVersioning
        let entry = Self.versioningEntry(of: bucket)
        if present == .on, wanted == .suspended {
            let isOwn = record.entries[entry] != nil || options.adopted.contains(bucket)
            let cause = isOwn ? try objection(to: bucket) : Self.heldBack(bucket, "somebody else has turned it on here")
            if let cause {
                report.differences.add(ImportFinding(kind: .conflict, name: entry, reason: cause))
                wanted = .on
            }
        }
        if lacksLock || wanted != present {
            let name = lacksLock ? "object lock" : "versioning"
            try requireConsent(to: name, in: bucket)
            note(ImportFinding(kind: lacksLock || present == .off ? .missing : .outdated, name: "\(bucket) \(name)"))
        }
        guard !isDryRun else { return }
        // Versions can be imported only while it is on.
        let turnsOn = present != .on && wanted != .off
        if turnsOn || sourceVersioning == .on {
            record.entries[entry] = .pending
            try record.save()
        }
        if turnsOn { try here.setVersioning(true) }
        if wanted == .suspended { suspended.insert(bucket) }
        if lacksLock { try items(of: bucket).setLock(rule: nil) }
    }

    /// The record has it while versioning is on because of the migration.
    private static func versioningEntry(of bucket: S3Location) -> String { "\(bucket) versioning" }

    /// Why the bucket may get no setting: each would also act on the objects that others have written there.
    private mutating func objection(to bucket: S3Location) throws -> String? {
        guard !options.adopted.contains(bucket) else { return nil }
        if foreignVersions[bucket] == nil { _ = try survey(bucket) }
        guard let count = foreignVersions[bucket], count > 0 else { return nil }
        return Self.heldBack(bucket, "the bucket has \(count) version(s) that this migration has not written")
    }

    private static func heldBack(_ bucket: S3Location, _ cause: String) -> String {
        "held back, because \(cause). To apply the source's settings all the same, pass --adopt \(bucket.bucket)."
    }

    private mutating func walk(
        _ bucket: S3Location, _ objects: ImportPass.Options, existsThere: Bool = true,
        onFinding: (inout Migration, ImportFinding) -> Void
    ) throws -> ImportTotals {
        let pass = try ImportPass(
            migrating: bucket, at: source, to: client, exists: (existsThere, bucketsHere.contains(bucket)),
            options: objects, progress: progress)
        let totals = try pass.run { onFinding(&self, $0) }
        foreignVersions[bucket] = totals.foreign + totals.unattributed
        return totals
    }

    private mutating func copyObjects(of bucket: S3Location, existsThere: Bool = true) throws {
        var objects = options.objects
        objects.deletes = true
        objects.isDryRun = !writes
        objects.ignoresLeftovers = record.freed.contains(bucket.bucket)
        if source.isMinIO || !moves(.etags) { objects.randomETags = randomETags }
        if isComparing {
            objects.checksAttributes = false
            objects.maxDeletions = .max
        }
        let drives =
            try existsThere && !options.sourceDrives.isEmpty
            ? MinIODrives(options.sourceDrives, bucket: bucket.bucket) : nil
        objects.unlisted = drives?.unlisted.sorted() ?? []
        if try !objects.unlisted.isEmpty && source.versioning(of: bucket) != .off {
            withUnlistedVersions.insert(bucket.bucket)
        }
        let totals = try walk(bucket, objects, existsThere: existsThere) { migration, finding in
            // The comparison does not look at tags and locks again.
            if finding.kind == .conflict, migration.writes, finding.reason != ImportFinding.byOthers {
                migration.report.differences.add(finding)
            } else {
                migration.note(finding)
            }
        }
        // Drives that lack listed keys are not all, or are out of date.
        let isCovered = !existsThere || drives.map { $0.listedCount >= totals.keysThere } == true
        listedKeys[bucket.bucket] = isCovered ? nil : totals.keysThere
        if !isComparing { report.objects.add(totals) }
    }

    /// Lists the source's buckets again, because clients may have created one meanwhile.
    private mutating func compareObjects() throws {
        isComparing = true
        defer { isComparing = false }
        let buckets = try sourceBuckets(source.client.map(ImportSource.init) ?? source)
        for bucket in buckets where !bucketsHere.contains(bucket) || abandoned.contains(bucket) {
            note(ImportFinding(kind: bucketsHere.contains(bucket) ? .outdated : .missing, name: "\(bucket)"))
        }
        let present = buckets.filter(bucketsHere.contains)
        try forEach(present, "Comparing") { try $0.copyObjects(of: $1) }
    }

    /// Follows the deletion of buckets. One that the migration has not created only loses the copies in it.
    private mutating func deleteBuckets(besides present: [S3Location]) throws {
        guard options.buckets.isEmpty else { return }
        let gone = record.buckets.keys.sorted().map { S3Location(bucket: $0) }
            .filter { bucketsHere.contains($0) && !present.contains($0) && !record.freed.contains($0.bucket) }
            .filter { record.served[$0.bucket] == nil }
        try forEach(gone, "Deleting") { migration, bucket in try migration.delete(bucket, hasOthers: !present.isEmpty) }
    }

    private mutating func delete(_ bucket: S3Location, hasOthers: Bool) throws {
        guard try !options.skippedBuckets.contains(bucket) && !source.has(bucket) else { return }
        guard hasOthers || options.objects.maxDeletions != nil else {
            throw CommandError(
                "it was not deleted, because the source has no buckets. If that is right, pass --max-delete.")
        }
        let failures = report.failures.count
        try copyObjects(of: bucket, existsThere: false)
        guard report.failures.count == failures else { return }
        if record.buckets[bucket.bucket] == true {
            if isDryRun {
                note(ImportFinding(kind: .leftover, name: "\(bucket)"))
            } else if try S3Failure.ignoring(409, in: { try client.send(S3Request("DELETE", bucket)) }) == nil {
                return report.differences.add(
                    ImportFinding(kind: .conflict, name: "\(bucket)", reason: "it is not empty"))
            }
            if !isDryRun { bucketsHere.remove(bucket) }
            report.itemsDeleted += 1
        }
        record.buckets[bucket.bucket] = nil
        record.entries[Self.versioningEntry(of: bucket)] = nil
        for part in Part.allCases { record.entries[BucketItems.name(part, of: bucket)] = nil }
        try record.save()
    }

    // MARK: Settings and identities

    private func items(of bucket: S3Location) -> BucketItems {
        let isNew = record.entries[BucketItems.name(.publicAccessBlock, of: bucket)] == nil
        let wouldBlock = isDryRun && isNew && moves(.publicAccessBlock) && foreignVersions[bucket] ?? 0 == 0
        return BucketItems(
            bucket: bucket, source: source, client: client, account: account, existsHere: bucketsHere.contains(bucket),
            assumesBlock: wouldBlock || !moves(.policy), skipsBlock: !moves(.publicAccessBlock))
    }

    private mutating func sync(_ parts: [Part], of bucket: S3Location) throws {
        var found: [MigrationItem] = []
        for part in parts where moves(part) {
            do {
                if let item = try items(of: bucket).item(part) { found.append(item) }
            } catch  where !endsRun(error) {
                let reason =
                    "it cannot be read at the source: \(error). To do without it, pass --skip \(part.rawValue)."
                note(ImportFinding(kind: .failed, name: BucketItems.name(part, of: bucket), reason: reason))
            }
        }
        try sync([found]) { migration, _ in try migration.objection(to: bucket) }
    }

    /// A public access block comes before the policy that it limits, and goes after it.
    private mutating func configure(_ bucket: S3Location) throws {
        let settings = Part.allCases.filter { ![.dialect, .encryption, .lifecycle, .publicAccessBlock].contains($0) }
        let hasBlock = try moves(.publicAccessBlock) && items(of: bucket).restrictsPolicy(at: source.store) == true
        try sync(hasBlock ? [.publicAccessBlock] : settings, of: bucket)
        try sync(hasBlock ? settings : [.publicAccessBlock], of: bucket)
        var notes = try items(of: bucket).notes() + (moves(.policy) ? items(of: bucket).changedMeanings() : [])
        if moves(.lifecycle) { notes += try items(of: bucket).lostRules() }
        leaveBehind(notes, of: bucket)
    }

    /// `--delete-source` would destroy the only copy of those settings.
    private mutating func leaveBehind(_ notes: [String], of bucket: S3Location) {
        report.notMoved += notes
        if !notes.isEmpty, moves(.unmovable) { report.incompleteBuckets.insert(bucket.bucket) }
    }

    /// They come after the objects, which would otherwise be announced as new.
    private mutating func moveNotifications(of buckets: [S3Location]) throws {
        let move = NotificationMove(client: client, record: record, isDryRun: isDryRun)
        let volume = source.store as? any StoppedMinIO
        do { report.notMoved += try volume.map(move.moveTargets) ?? [] } catch  where !endsRun(error) {
            note(ImportFinding(kind: .failed, name: "notification targets", reason: "\(error)"))
        }
        try forEach(buckets, "Configuring") { migration, bucket in
            let found = try S3Failure.ignoring(403) {
                try migration.source.store.configuration("notification", "NotificationConfiguration", of: bucket)
            }
            guard case let rules?? = found, !rules.canonicalConfiguration.isEmpty else { return }
            let isMovable = try volume != nil && migration.objection(to: bucket) == nil
            let lost = isMovable ? try move.moveRules(rules, of: bucket) : nil
            migration.leaveBehind(lost ?? ["the notifications of the bucket \(bucket.bucket)"], of: bucket)
        }
    }

    /// MinIO has no public access blocks, and without the policy there is nothing to block.
    private func moves(_ part: Part) -> Bool {
        !options.skipped.contains(part) && (part != .publicAccessBlock || !source.isMinIO && moves(.policy))
    }

    private mutating func sync(
        _ phases: [[MigrationItem]], objection: (inout Migration, MigrationItem) throws -> String?
    ) throws {
        var sync = ItemSync(record, isDryRun: !writes)
        for items in phases { try sync.run(items, objection: { try objection(&self, $0) }, onFinding: { note($0) }) }
        guard !isComparing else { return }
        report.itemsWritten += sync.written
        report.itemsDeleted += sync.deleted
    }

    private mutating func moveIdentities() throws {
        guard options.buckets.isEmpty, !options.skipped.contains(.users) else { return }
        guard let minIO = source.minIO else { return try moveUsersOfRingfort() }
        progress.begin("Users")
        do {
            let identities = try minIO.identities()
            let key = source.client.map { ($0.endpoint.accessKey, $0.endpoint.secretKey) } ?? options.rootKey
            let items = try IdentityItems(identities, key: key, to: client, record: record)
            for (name, reason) in identities.unreadable.sorted(by: <) {
                note(ImportFinding(kind: .failed, name: name, reason: reason))
            }
            let lost = items.deletedUsers.count
            guard !identities.users.isEmpty || lost <= options.objects.maxDeletions ?? 1 else {
                throw CommandError("the source has no users. If that is right, pass --max-delete \(lost)")
            }
            try sync(identities: items.phases)
            guard !isComparing else { return }
            report.foreignUsers = try items.foreignUsers()
            report.notMoved += identities.notes + identities.changedMeanings + (try minIO.serverNotes())
        } catch  where !endsRun(error) {
            let isRefused = (error as? MinIOAdmin.Failure)?.status == 403
            let reason =
                "\(error)" + (isRefused ? " (Use an administrator's key at both stores, or --skip users.)" : "")
            note(ImportFinding(kind: .failed, name: "users", reason: reason))
        }
    }

    private mutating func moveUsersOfRingfort() throws {
        do {
            let users = try RingfortIdentities(from: source, to: client, record: record, options.objects.maxDeletions)
            try sync(identities: users?.phases ?? [])
            if !isComparing { report.unchecked += users?.unchecked ?? [RingfortIdentities.unavailable] }
        } catch  where !endsRun(error) {
            note(ImportFinding(kind: .failed, name: "users", reason: "\(error)"))
        }
    }

    private mutating func sync(identities phases: [[MigrationItem]]) throws {
        let inUse = phases.isEmpty ? [] : bucketsInUse().map(\.bucket)
        try sync(phases) { _, item in try item.objection(toOpening: inUse) }
    }

    /// The buckets here that may hold objects of others, and that the user has not adopted.
    private func bucketsInUse() -> [S3Location] {
        bucketsHere.subtracting(options.adopted).sorted { $0.bucket < $1.bucket }.filter { bucket in
            if let count = foreignVersions[bucket] { return count > 0 }
            let isMoved = record.freed.contains(bucket.bucket) && record.buckets[bucket.bucket] == true
            return !isMoved && (try? client.hasVersions(in: bucket)) != false
        }
    }
}
