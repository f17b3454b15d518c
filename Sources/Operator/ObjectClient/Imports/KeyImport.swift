import HTTPClient
import LocalNode
import S3Protocol

/// Brings one key up to date, apart from deletions, which wait for the end of the bucket's listing.
struct KeyImport {
    struct Outcome: Sendable {
        var totals = ImportTotals()
        var findings: [ImportFinding] = []
        /// Our own copies that the source no longer has, oldest first.
        var leftovers: [ObjectEntry] = []
        /// Whether the source lists nothing under the key.
        var isGone = false
    }

    private let pass: ImportPass
    private let there: ObjectHistory
    private let here: ObjectHistory
    private let original: S3Location
    private let origin: String
    /// The versions on MinIO's drives for which a bucket without versioning has no place.
    private let surplus: Int
    private var outcome = Outcome()

    private var client: S3Client { pass.copier.client }
    private var source: any SourceStore { pass.copier.source }
    private var isDryRun: Bool { pass.options.isDryRun }

    init(_ key: ObjectKey, there: ObjectHistory, here: ObjectHistory, _ pass: ImportPass) {
        self.pass = pass
        // Versioning may have been turned on at the source since the pass began.
        let entries = pass.keepsVersions ? there.entries : there.current.map { [$0] } ?? []
        self.there = ObjectHistory(entries: entries, failure: there.failure)
        let isCut = pass.source.client == nil && !pass.keepsVersions
        surplus = isCut ? there.entries.count(where: { $0.kind == .object }) - entries.count : 0
        self.here = here
        original = pass.copier.from.appending(key)
        origin = ImportMark.origin(store: pass.source.identity, original)
    }

    /// Throws only if other keys would fail too.
    mutating func run() throws -> Outcome {
        do { try bringUpToDate() } catch  where !error.isOutage {
            fail("\(original)", "\(error)")
        }
        // What is older stays until its successor is here.
        if outcome.totals.failed > 0 { outcome.leftovers = [] }
        outcome.isGone = there.entries.isEmpty
        return outcome
    }

    private mutating func fail(_ name: String, _ reason: String?) {
        outcome.totals.failed += 1
        outcome.findings.append(ImportFinding(kind: .failed, name: name, reason: reason))
    }

    private mutating func bringUpToDate() throws {
        if let failure = there.failure {
            outcome.totals.unattributed = try here.entries.count { try !isOwn($0) }
            return fail("\(original)", failure)
        }
        if surplus > 0 {
            fail("\(original)", "its \(surplus) earlier version(s) need versioning, which the bucket does not have")
        }
        outcome.totals.unattributed = here.entries.count
        var match = try KeyMatch(there, here: here.entries, mark: mark)
        outcome.totals.unattributed = match.extra.count
        for (index, version) in match.versions.enumerated() where pass.options.checksAttributes {
            if let copy = version.copy, copy.kind == .object, try !updateAttributes(of: copy, version) {
                match.discardCopy(at: index)
            }
        }
        let own = try match.extra.filter { try isOwn($0) || isExpiration($0) }
        outcome.totals.unattributed = 0
        let missing = match.versions.filter { $0.copy == nil }
        outcome.totals.present += match.versions.count - missing.count
        if !pass.keepsVersions, let version = missing.first, let standing = match.extra.first {
            return try replace(standing, isOwn: !own.isEmpty, by: version)
        }
        outcome.totals.foreign += match.extra.count - own.count
        try copy(missing, condition: pass.keepsVersions ? nil : [HTTPField("If-None-Match", "*")])
        if missing.isEmpty, own.isEmpty { try checkCurrent(match) }
        guard try own.isEmpty || !there.entries.isEmpty || !checkUnlisted() else { return }
        outcome.leftovers = own
    }

    // MARK: Copying

    private func transfer(_ version: KeyMatch.Version, condition: [HTTPField]? = nil) -> VersionImport {
        var transfer = pass.copier.version(version.original, as: version.id.text)
        transfer.marked = VersionImport.Marked(
            origin: origin, flags: pass.flags, condition: condition, progress: pass.progress,
            countsTags: pass.source.isMinIO, isUnlisted: version.copy == nil, randomETags: pass.options.randomETags,
            threads: pass.source.isMinIO ? pass.threads : nil)
        return transfer
    }

    private mutating func copy(_ versions: [KeyMatch.Version], condition: [HTTPField]?) throws {
        guard !isDryRun else {
            outcome.totals.imported += versions.count
            outcome.totals.bytes += versions.reduce(0) { $0 &+ $1.original.size }
            outcome.findings += versions.map { ImportFinding(.missing, $0.original) }
            return
        }
        let transfers = versions.map { transfer($0, condition: condition) }
        for result in try pass.copier.copy(transfers) {
            switch result {
            case .imported(let version):
                outcome.totals.imported += 1
                outcome.totals.bytes += version.entry.size
            case .present: outcome.totals.present += 1
            case .failed(let message): fail(message, nil)
            case .waiting(let refusal): fail("\(original)", refusal.reason)
            }
        }
        // A lifecycle rule may have removed the delete marker while it had no versions below it.
        if transfers.count > 1, let newest = transfers.last, newest.entry.kind == .deleteMarker { _ = try newest.run() }
    }

    /// In a bucket without versions.
    private mutating func replace(_ standing: ObjectEntry, isOwn: Bool, by version: KeyMatch.Version) throws {
        if isOwn { return try copy([version], condition: standing.condition("If-Match")) }
        guard !standing.hasListedContent(of: version.original) else { return outcome.totals.present += 1 }
        outcome.totals.foreign += 1
        outcome.findings.append(ImportFinding(.conflict, standing, ImportFinding.byOthers))
    }

    /// For a key that has all its versions here.
    private mutating func checkCurrent(_ match: KeyMatch) throws {
        guard let newest = match.versions.last else { return }
        let expected = newest.original.kind == .object ? newest.copy : nil
        guard expected?.versionID != here.current?.versionID else { return }
        guard !match.extra.contains(where: \.isLatest) else {
            guard let expected, here.current?.hasListedContent(of: expected) != true else { return }
            return outcome.findings.append(ImportFinding(.conflict, newest.original, ImportFinding.byOthers))
        }
        if isDryRun {
            outcome.findings.append(ImportFinding(.outdated, newest.original, "another version is current here"))
        } else if newest.copy?.isNullVersion == false {
            // This completes a write that was interrupted.
            _ = try transfer(newest).run()
        }
    }

    // MARK: Tags and locks

    /// Follows changes of tags and locks. Returns false if that needs a new copy.
    private mutating func updateAttributes(of copy: ObjectEntry, _ version: KeyMatch.Version) throws -> Bool {
        // Either may have been deleted since it was listed.
        guard let head = try S3Failure.ignoring(404, in: { try source.head(version.original) }),
            let stored = try storedHead(of: copy)
        else { return true }
        // Only MinIO is known to count the tags in every response.
        let mayHaveTags =
            !pass.source.isMinIO || [head, stored].contains { $0.response.bytes(of: "x-amz-tagging-count") != nil }
        let tags = mayHaveTags ? try source.tagQuery(of: version.original) : ""
        let releasesHold = try stored.isHeld && !head.isHeld && pass.options.deletes && isReleased(version.original)
        func tagsHere(_ stored: ObjectHead) throws -> String {
            stored.response.bytes(of: "x-amz-tagging-count") == nil ? "" : try client.tagQuery(of: copy)
        }
        func differs(_ stored: ObjectHead) throws -> Bool {
            if stored.lacksRetention(of: head) || (stored.isHeld ? releasesHold : head.isHeld) { return true }
            return try tagsHere(stored) != tags
        }
        guard try differs(stored) else { return true }
        if copy.isNullVersion {
            let mark = ImportMark(stored.response)
            if try mark?.tags == ImportMark.digest(Array(tagsHere(stored).utf8)) { return false }
        } else if isDryRun {
            outcome.totals.updated += 1
            outcome.findings.append(ImportFinding(.outdated, version.original, "its tags or its lock differ"))
            return true
        } else {
            try transfer(version).update(from: head, tags: tags, releasesHold: releasesHold)
            if try storedHead(of: copy).map(differs) != true {
                outcome.totals.updated += 1
                return true
            }
        }
        outcome.findings.append(ImportFinding(.conflict, copy, "somebody else has changed its tags or its lock here"))
        return true
    }

    /// `HEAD` also omits a legal hold that the key may not read.
    private func isReleased(_ entry: ObjectEntry) throws -> Bool {
        guard let source = pass.source.client else { return true }
        var request = S3Request("GET", entry)
        request.query["legal-hold"] = ""
        let hold = try S3Failure.ignoring(400, 404, 501) { try source.document("LegalHold", request) }
        return hold?.string("Status") == "OFF"
    }

    // MARK: What may be deleted

    private func storedHead(of copy: ObjectEntry) throws -> ObjectHead? {
        var request = S3Request("HEAD", copy)
        request.query[StoredVersion.parameter] = ""
        return try S3Failure.ignoring(400, 404, 405) { try ObjectHead(client.send(request), of: copy) }
    }

    private func mark(_ copy: ObjectEntry) throws -> ImportMark? {
        guard copy.kind == .deleteMarker else { return try storedHead(of: copy).flatMap { ImportMark($0.response) } }
        guard let id = copy.versionID, !copy.isNullVersion else { return nil }
        let request = S3Request(
            "POST", copy.location, query: ["ringfort-replica": "", "versionId": id],
            headers: [HTTPField("x-ringfort-origin", "import/\(id) 2")])
        return try S3Failure.ignoring(400, 409) { try client.send(request) }.flatMap { ImportMark($0) }
    }

    private func isOwn(_ copy: ObjectEntry) throws -> Bool { try mark(copy)?.isOf(copy, from: origin) == true }

    /// Whether it is the delete marker of a lifecycle rule that was due for our copy. It could hide a newer version
    /// that the source had by then.
    private func isExpiration(_ marker: ObjectEntry) throws -> Bool {
        guard marker.kind == .deleteMarker, let rules = pass.rules, let time = marker.modified,
            let below = here.entries.drop(while: { $0.versionID != marker.versionID }).dropFirst().first,
            below.kind == .object, let modified = below.modified, try isOwn(below)
        else { return false }
        let item = LifecycleRules.Item(key: below.location.key.bytes, size: below.size, modified: modified.seconds)
        let tags = try TagSet(query: Array(client.tagQuery(of: below).utf8))
        return rules.expiration(of: item, tags: tags).map { $0.date <= time.seconds } ?? false
    }

    /// Returns whether the source has the key although it does not list it, as MinIO has `a/b` beside an object `a`.
    private mutating func checkUnlisted() throws -> Bool {
        guard pass.source.client != nil else { return false }
        let found: ObjectEntry
        do { found = try source.head(ObjectEntry(location: original)).entry } catch let failure as S3Failure
            where [400, 404].contains(failure.status)
        {
            return failure.status == 400
        }
        if let current = here.current {
            if current.hasListedContent(of: found) { return true }
            if try mark(current)?.content == ImportMark.content(of: found) { return true }
        }
        let step = pass.keepsVersions ? "Remove its versions here, and migrate" : "Migrate"
        let reason = "the source has changed it, and does not list it. \(step) with --source-drive"
        outcome.findings.append(ImportFinding(.outdated, found, reason))
        return true
    }
}
