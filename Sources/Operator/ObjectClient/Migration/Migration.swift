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
        case dialect
        /// The keys that MinIO has and does not list.
        case unlistedKeys = "unlisted-keys"
        /// What the source has and no migration moves, such as notifications.
        case unmovable
    }

    /// The user's choices.
    package struct Options {
        package var objects = ImportPass.Options()
        /// All of them if this is empty.
        package var buckets: [S3Location] = []
        package var skipped: Set<Part> = []
        /// The buckets that get the source's settings even where those act on the objects of others.
        package var adopted: Set<S3Location> = []
        package var recordPath: String?
        /// Directories with MinIO's data, in which to look for keys that it does not list.
        package var sourceDrives: [String] = []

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
    private var isComparing = false

    private var isDryRun: Bool { options.objects.isDryRun }
    private var writes: Bool { !isDryRun && !isComparing }

    /// Throws if either store is unreachable or unsuitable. Nothing has been changed then.
    package init(from other: S3Client, to client: S3Client, options: Options, progress: ImportProgress) throws {
        guard other.endpoint.url != client.endpoint.url else {
            throw CommandError("the source is the destination itself")
        }
        let listing = try client.send(S3Request("GET", nil))
        guard listing.header("X-Trans-Id") != nil,
            let account = S3ResponseBody(listing.body).root?.child("Owner")?.value(of: "ID")
        else { throw ImportPass.unsuitableTarget }
        self.account = account
        do { source = try ImportSource(other) } catch { throw CommandError("the source cannot be read: \(error)") }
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
        try forEach(buckets, "Copying") { migration, bucket in
            try migration.prepare(bucket)
            try migration.copyObjects(of: bucket)
        }
        try deleteBuckets(besides: buckets)
        try moveIdentities()
        try forEach(buckets, "Configuring") { try $0.configure($1) }
        if !isDryRun { try compareObjects() }
        try forEach(buckets, "Configuring") { try $0.sync([.lifecycle], of: $1) }
        guard !isDryRun else { return try finish() }
        try forEach(buckets.filter(suspended.contains), "Configuring") { migration, bucket in
            try Bucket(bucket, migration.client).setVersioning(false)
            migration.record.entries[Self.versioningEntry(of: bucket)] = nil
            try migration.record.save()
        }
        isComparing = true
        try forEach(buckets, "Comparing") { try $0.sync(Part.allCases, of: $1) }
        try moveIdentities()
        return try finish()
    }

    /// Adds what clients would miss although the run has written all that it meant to.
    private mutating func finish() throws -> MigrationReport {
        if source.isMinIO, moves(.unlistedKeys), !listedKeys.isEmpty {
            progress.begin("Comparing MinIO's counts")
            let counts = MinIOCounts(admin: MinIOAdmin(source.client), listed: listedKeys)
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
        report.acceptsNotMoved = !moves(.unmovable)
        let skipped = Part.allCases.filter { options.skipped.contains($0) && $0 != .unmovable }.map(\.rawValue)
        if !skipped.isEmpty { report.unchecked.append("what was skipped (\(skipped.joined(separator: ", ")))") }
        if !options.buckets.isEmpty { report.unchecked.append("other buckets, users and keys") }
        if !options.objects.checksAttributes { report.unchecked.append("the tags and locks of objects that were here") }
        return report
    }

    private func sourceBuckets(_ source: ImportSource) throws -> [S3Location] {
        guard options.buckets.isEmpty else { return options.buckets }
        guard let buckets = source.buckets else {
            throw CommandError(
                "the source does not list its buckets. Check its keys, and that the address is that of S3 and not of "
                    + "the console. If the key may not list buckets, name them with --bucket.")
        }
        return buckets.map(\.location)
    }

    /// Goes on after the failure of one bucket, unless a store is unreachable.
    private mutating func forEach(
        _ buckets: [S3Location], _ activity: String, _ body: (inout Migration, S3Location) throws -> Void
    ) throws {
        for (index, bucket) in buckets.enumerated() where !abandoned.contains(bucket) {
            progress.begin("\(activity) \(bucket.bucket) (\(index + 1) of \(buckets.count))")
            do { try body(&self, bucket) } catch  where !(error is HTTPClientError) {
                abandoned.insert(bucket)
                note(ImportFinding(kind: .failed, name: "\(bucket)", reason: "\(error)"))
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

    // MARK: Buckets

    /// Creates the bucket with what its objects need: versioning, object lock and encryption.
    private mutating func prepare(_ bucket: S3Location) throws {
        let versioning = try Bucket(bucket, source.client).versioning()
        let here = Bucket(bucket, client)
        let isNew = !bucketsHere.contains(bucket)
        if isNew {
            if isDryRun {
                note(ImportFinding(kind: .missing, name: "\(bucket)"))
            } else {
                try here.create(dialect: dialect(of: bucket))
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

    private func dialect(of bucket: S3Location) throws -> Bucket.Dialect? {
        try moves(.dialect) ? items(of: bucket).sourceDialect() : nil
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
        if foreignVersions[bucket] == nil {
            var objects = options.objects
            (objects.isDryRun, objects.checksAttributes) = (true, false)
            _ = try walk(bucket, objects) { _, _ in }
        }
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
        if isComparing {
            objects.checksAttributes = false
            objects.maxDeletions = .max
        }
        let drives =
            try existsThere && !options.sourceDrives.isEmpty
            ? MinIODrives(options.sourceDrives, bucket: bucket.bucket) : nil
        objects.unlisted = drives?.unlisted.sorted() ?? []
        if try !objects.unlisted.isEmpty && Bucket(bucket, source.client).versioning() != .off {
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
        let buckets = try sourceBuckets(ImportSource(source.client))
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
            .filter { bucketsHere.contains($0) && !present.contains($0) }
        try forEach(gone, "Deleting") { migration, bucket in try migration.delete(bucket, hasOthers: !present.isEmpty) }
    }

    private mutating func delete(_ bucket: S3Location, hasOthers: Bool) throws {
        // A key with fewer rights lists fewer buckets.
        guard try S3Failure.ignoring(404, in: { try source.client.send(S3Request("HEAD", bucket)) }) == nil else {
            return
        }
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
            } catch  where !(error is HTTPClientError) {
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
        let hasBlock = try moves(.publicAccessBlock) && items(of: bucket).restrictsPolicy(at: source.client) == true
        try sync(hasBlock ? [.publicAccessBlock] : settings, of: bucket)
        try sync(hasBlock ? settings : [.publicAccessBlock], of: bucket)
        report.notMoved += try items(of: bucket).notes() + (moves(.policy) ? items(of: bucket).changedMeanings() : [])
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
        guard source.isMinIO else {
            if !isComparing { report.unchecked.append("users and keys, which only a MinIO gives out") }
            return
        }
        progress.begin("Users")
        do {
            let admin = MinIOAdmin(source.client)
            let (archive, endpoint) = (try ZipArchive(admin.send("GET", "export-iam")), source.client.endpoint)
            let identities = try MinIOIdentities(
                exportedBy: endpoint.sessionToken == nil ? endpoint.accessKey : nil, now: .now,
                describe: { try admin.readIfAvailable("info-service-account", ["accessKey": $0], isSealed: true) },
                file: archive.file)
            let items = try IdentityItems(identities, from: endpoint, to: client, record: record)
            let lost = items.deletedUsers.count
            guard !identities.users.isEmpty || lost <= options.objects.maxDeletions ?? 1 else {
                throw CommandError("the source has no users. If that is right, pass --max-delete \(lost)")
            }
            let inUse = bucketsInUse().map(\.bucket)
            try sync(items.phases) { _, item in
                let opened = try item.newlyOpened(among: inUse)
                guard let first = opened.first else { return nil }
                return "held back, because it would give access to others' objects in \(opened.abridged). To allow "
                    + "that, pass --adopt \(first)\(opened.count > 1 ? " and the others" : ""). Otherwise pass "
                    + "--skip users, or migrate into another account."
            }
            guard !isComparing else { return }
            report.foreignUsers = try items.foreignUsers()
            report.notMoved += identities.notes + identities.changedMeanings + (try Self.serverNotes(admin))
        } catch  where !(error is HTTPClientError) {
            let isRefused = (error as? MinIOAdmin.Failure)?.status == 403
            let reason =
                "\(error)" + (isRefused ? " (Use an administrator's key at both stores, or --skip users.)" : "")
            note(ImportFinding(kind: .failed, name: "users", reason: reason))
        }
    }

    /// The buckets here that may hold objects of others, and that the user has not adopted.
    private func bucketsInUse() -> [S3Location] {
        bucketsHere.subtracting(options.adopted).sorted { $0.bucket < $1.bucket }.filter { bucket in
            foreignVersions[bucket].map { $0 > 0 } ?? (try? client.hasVersions(in: bucket)) ?? true
        }
    }

    /// Names what the server itself is configured with.
    private static func serverNotes(_ admin: MinIOAdmin) throws -> [String] {
        func read(_ route: String, isSealed: Bool = false) throws -> JSONValue? {
            try admin.readIfAvailable(route, isSealed: isSealed)
        }
        func hasProvider(_ type: String) throws -> Bool {
            try read("idp-config/" + type, isSealed: true)?.array?.contains { $0["enabled"] == .bool(true) } == true
        }
        let features = try [
            ("the sign-in through LDAP", hasProvider("ldap")), ("the sign-in through OpenID", hasProvider("openid")),
            ("remote tiers", read("tier")?.array?.isEmpty == false),
            ("site replication", read("site-replication/info")?["enabled"] == .bool(true)),
        ]
        return features.filter(\.1).map(\.0)
    }
}
