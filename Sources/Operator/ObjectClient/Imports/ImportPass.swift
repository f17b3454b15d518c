import HTTPClient
import LocalNode
import S3Protocol

/// Walks a bucket at any S3 endpoint and its copy at a Ringfort side by side, and brings the copy up to date.
///
/// It keeps no state: a copy's id follows from its original, and its `ImportMark` says who wrote it.
package struct ImportPass: Sendable {
    /// The user's choices.
    package struct Options: Sendable {
        /// Whether the copy also follows deletions and released legal holds.
        package var deletes = false
        /// See `Leftovers.objection`.
        package var maxDeletions: Int?
        /// Whether tags and locks are compared, which takes two requests or more for each version.
        package var checksAttributes = true
        package var isDryRun = false
        /// Keys that the source has and does not list. The current version of each is copied.
        var unlisted: [ObjectKey] = []
        /// Set if a version is copied although its ETag only looks like the MD5 of its bytes.
        var randomETags: RandomETags?
        /// Whether the copies that the source lacks are kept without a word.
        var ignoresLeftovers = false
        /// Keys at a time.
        package var parallelism = BucketImport.parallelKeys

        package init() {}
    }

    let source: ImportSource
    let copier: BucketImport
    let options: Options
    let progress: ImportProgress
    /// Keys and their parts share it.
    let threads: ThreadBudget
    /// Whether the bucket here has versioning.
    private(set) var keepsVersions = false
    /// For `x-ringfort-flags`.
    private(set) var flags: [String] = []
    /// Those of the bucket here.
    private(set) var rules: LifecycleRules?
    /// `nil` if the key may not read it.
    private var sourceVersioning: Bucket.Versioning?
    private var existsThere = true
    private var existsHere = true

    /// Reads the settings of both buckets, and throws if the one here cannot take the other.
    package init(
        _ from: S3Location, at source: ImportSource, into bucket: S3Location, at client: S3Client, options: Options,
        progress: ImportProgress
    ) throws {
        self.init(from, at: source, into: bucket, at: client, options, progress)
        try inspect(enablesVersioning: false)
    }

    /// The same for a migration. Its dry run has created no bucket, and has turned on no versioning.
    init(
        migrating bucket: S3Location, at source: ImportSource, to client: S3Client, exists: (there: Bool, here: Bool),
        options: Options, progress: ImportProgress
    ) throws {
        self.init(bucket, at: source, into: bucket, at: client, options, progress)
        existsThere = exists.there
        existsHere = exists.here
        try inspect(enablesVersioning: true)
    }

    private init(
        _ from: S3Location, at source: ImportSource, into bucket: S3Location, at client: S3Client, _ options: Options,
        _ progress: ImportProgress
    ) {
        self.source = source
        var options = options
        // MinIO checks each block against a checksum of its own as it reads it.
        if source.isMinIO, options.randomETags == nil { options.randomETags = RandomETags() }
        self.options = options
        self.progress = progress
        threads = ThreadBudget(options.parallelism)
        copier = BucketImport(from, at: source.store, into: bucket, at: client)
    }

    private mutating func inspect(enablesVersioning: Bool) throws {
        let (from, bucket, client, other) = (copier.from, copier.bucket, copier.client, copier.source)
        func versioning(of bucket: S3Location, at client: S3Client) throws -> HTTPClientResponse {
            try client.send(S3Request("GET", bucket.root, query: ["versioning": ""]))
        }
        func id(_ response: HTTPClientResponse?) -> Substring? {
            response?.header("x-ringfort-buckets")?.split(separator: " ").first
        }
        sourceVersioning = try existsThere ? S3Failure.ignoring(403) { try source.versioning(of: from) } : .off
        keepsVersions = sourceVersioning != .off
        guard existsHere else { return }
        let own = try versioning(of: bucket, at: client)
        guard id(own) != nil else { throw Self.unsuitableTarget }
        if let live = source.client,
            try id(S3Failure.ignoring(403, 404, 501) { try versioning(of: from, at: live) }) == id(own)
        {
            throw CommandError("the source is the bucket \(bucket.bucket) itself")
        }
        let state = try Bucket(bucket, client).versioning()
        keepsVersions = keepsVersions || state != .off
        guard state == .on || enablesVersioning || !keepsVersions else {
            throw CommandError("the bucket \(bucket.bucket) needs versioning; turn it on first")
        }
        guard own.header("x-ringfort-imports") != nil || keepsVersions && !options.deletes else {
            throw CommandError("to follow deletions, or to import without versioning, upgrade the destination")
        }
        if options.deletes { flags.append("repair") }
        let lock = try S3Failure.ignoring(403) {
            try other.configuration("object-lock", "ObjectLockConfiguration", of: from)
        }
        // Without object lock at the source, the default retention here is meant for these objects.
        if lock??.string("ObjectLockEnabled") == "Enabled" { flags.append("exact") }
        let lifecycle = try S3Failure.ignoring(403) {
            try client.configuration("lifecycle", "LifecycleConfiguration", of: bucket)
        }
        if case let document?? = lifecycle { rules = LifecycleRules(stored: document) }
    }

    static var unsuitableTarget: any Error {
        CommandError("the destination cannot keep the times of versions: it must be a current Ringfort")
    }

    /// Goes on after the failure of one key, and throws if others would fail too. Nothing is deleted then.
    package func run(onFinding: (ImportFinding) -> Void) throws -> ImportTotals {
        var totals = ImportTotals()
        var leftovers = Leftovers()
        var batch: [(key: ObjectKey, there: ObjectHistory, here: ObjectHistory)] = []
        var listed = 0
        let unlisted = Set(options.unlisted)
        func flush() throws {
            let outcomes = try threads.map(count: batch.count) { [batch] index in
                var key = KeyImport(batch[index].key, there: batch[index].there, here: batch[index].here, self)
                defer { progress.advance(keys: 1) }
                return try key.run()
            }
            for outcome in outcomes {
                totals.add(outcome.totals)
                outcome.findings.forEach(onFinding)
                if !options.ignoresLeftovers { try leftovers.add(outcome.leftovers, isGone: outcome.isGone) }
            }
            batch = []
            listed = 0
        }
        let late = try walk { key, there, here in
            if !there.entries.isEmpty || there.failure != nil, !unlisted.contains(key) { totals.keysThere += 1 }
            if !here.entries.isEmpty { leftovers.keysHere += 1 }
            batch.append((key, there, here))
            listed += max(1, there.entries.count + here.entries.count)
            if listed >= BucketImport.batchSize { try flush() }
        }
        try flush()
        leftovers.isSourceEmpty = totals.keysThere == 0
        leftovers.spare(late)
        totals.add(try delete(leftovers, onFinding))
        return totals
    }

    // MARK: Listing

    /// Visits each key of either bucket. Returns those that the source has listed out of order.
    private func walk(_ visit: (ObjectKey, _ there: ObjectHistory, _ here: ObjectHistory) throws -> Void) throws
        -> Set<ObjectKey>
    {
        var there = existsThere ? try listSource() : nil
        var here = existsHere ? try HistoryCursor(copier.bucket, at: copier.client, listsVersions: true) : nil
        var last: ObjectKey?
        var late: [ObjectKey] = []
        while let key = [there?.key, here?.key].compactMap({ $0 }).min() {
            let original = try (there?.key == key ? there?.take() : nil) ?? ObjectHistory()
            var copy = try (here?.key == key ? here?.take() : nil) ?? ObjectHistory()
            if let last, key <= last {
                try late.appendWithinLimit(key)
                if existsHere { copy = try copier.client.history(of: copier.bucket.appending(key)) }
            } else {
                last = key
            }
            try visit(key, original, copy)
        }
        for key in options.unlisted {
            let copy = existsHere ? try copier.client.history(of: copier.bucket.appending(key)) : ObjectHistory()
            let original = ObjectEntry(location: copier.from.appending(key))
            // Only its current version is known, so the copies of earlier ones would pass for leftovers.
            guard !keepsVersions || copy.entries.isEmpty,
                let head = try S3Failure.ignoring(404, in: { try copier.source.head(original) })
            else { continue }
            var entry = head.entry
            guard let modified = entry.modified else { throw S3Failure.malformed("it lacks Last-Modified") }
            entry.milliseconds = modified.seconds * 1000
            entry.versionID = head.response.header("x-amz-version-id") ?? "null"
            try visit(key, ObjectHistory(entries: [entry]), copy)
        }
        return Set(late)
    }

    /// Garage and R2 have no listing of versions, and some stores respond to it with a listing of objects.
    private func listSource() throws -> any KeyCursor {
        do { return try copier.source.keys(in: copier.from, listsVersions: true) } catch
            where sourceVersioning == .off && !error.isOutage
        {
            return try copier.source.keys(in: copier.from, listsVersions: false)
        }
    }

    // MARK: Deleting

    private func delete(_ leftovers: Leftovers, _ onFinding: (ImportFinding) -> Void) throws
        -> ImportTotals
    {
        var totals = ImportTotals()
        let created = source.buckets?.first { $0.location == copier.from }?.modified
        let objection = options.deletes ? leftovers.objection(maximum: options.maxDeletions, created: created) : nil
        let count = leftovers.count
        if let objection {
            let reason =
                "\(count) version(s) that the source lacks were not deleted, because \(objection). "
                + "If the source is right, pass --max-delete \(count)."
            totals.failed = 1
            totals.leftover = count
            onFinding(ImportFinding(kind: .failed, name: "\(copier.bucket)", reason: reason))
        } else if !options.deletes || options.isDryRun {
            totals.deleted = options.deletes ? count : 0
            totals.leftover = count - totals.deleted
            for entry in leftovers.keys.lazy.flatMap(\.versions) { onFinding(ImportFinding(.leftover, entry)) }
        } else {
            let keys = leftovers.keys.map(\.versions)
            for (deleted, failure) in try threads.map(count: keys.count, { try delete(keys[$0]) }) {
                totals.deleted += deleted
                guard let failure else { continue }
                totals.failed += 1
                onFinding(failure)
            }
            totals.leftover = count - totals.deleted
        }
        return totals
    }

    /// Stops at the first failure, so that a version which stays does not lose the delete marker above it.
    private func delete(_ versions: [ObjectEntry]) throws -> (deleted: Int, failure: ImportFinding?) {
        for (index, entry) in versions.enumerated() {
            var request = keepsVersions ? S3Request("DELETE", entry) : S3Request("DELETE", entry.location)
            if entry.isNullVersion, let time = entry.modified {
                request.headers = entry.condition("If-Match")
                request.headers.append(HTTPField("x-amz-if-match-last-modified-time", time.description))
            }
            do { _ = try S3Failure.ignoring(404) { try copier.client.send(request) } } catch let failure as S3Failure
                where !failure.isTemporary
            {
                return (index, ImportFinding(.failed, entry, "it could not be deleted: \(failure)"))
            }
        }
        progress.advance(keys: 1)
        return (versions.count, nil)
    }
}
