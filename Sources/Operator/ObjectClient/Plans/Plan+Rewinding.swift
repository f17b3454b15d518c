import HTTPClient
import LocalNode

extension Plan {
    /// Makes a bucket, or a folder in it, look as it did at `time`. It only adds versions and delete markers.
    package static func rewind(_ location: S3Location, to time: ObjectTime, _ context: TransferContext) throws -> Plan {
        // While versioning is suspended, a write or a delete destroys the null version.
        guard try Bucket(location, context.client).versioning() == .on else {
            throw CommandError("versioning is not on in the bucket \(location.bucket), so it cannot be rewound")
        }
        let rewind = KeyRewind(folder: location.asFolder, time: time, client: context.client)
        var plan = Plan()
        plan.removalsNeedCopies = false
        var batch: [ObjectHistory] = []
        var changesETags = false
        func planBatch() throws {
            let steps = try context.threads.map(count: batch.count) { [batch] in try rewind.step(for: batch[$0]) }
            for step in steps {
                if case .dependent(let version) = step { try plan.dependents.appendWithinLimit(version) }
                if case .restore(let version, _) = step, version.mayChangeETag { changesETags = true }
                try plan.add(step)
            }
            batch = []
        }
        try context.client.histories(under: location.asFolder) { history in
            batch.append(history)
            if batch.count == KeyRewind.batchSize { try planBatch() }
        }
        try planBatch()
        if !changesETags { plan.dependents = [] }
        return plan
    }

    private mutating func add(_ step: KeyRewind.Step) throws {
        switch step {
        case .absent: break
        case .unchanged, .dependent: unchangedCount += 1
        case .remove(let object): try removals.appendWithinLimit(.object(object))
        case .fail(let failure): try failures.appendWithinLimit(failure)
        case .restore(let version, let remarks):
            try copies.appendWithinLimit(.restore(version))
            notes += remarks.map { "Note: \(version.entry.location): \($0)" }
        }
    }
}

/// Decides what a rewind does with one key.
private struct KeyRewind: Sendable {
    enum Step: Sendable {
        case absent, unchanged
        /// Unchanged, but it names other objects by their ETags.
        case dependent(Restoration)
        case remove(ObjectEntry)
        case restore(Restoration, notes: [String])
        case fail(Failure)
    }

    let folder: S3Location
    let time: ObjectTime
    let client: S3Client
    let now = ObjectTime.now

    /// Keys whose histories are in memory while their versions are looked up.
    static let batchSize = 256
    private static let missing = CommandError(
        "it is listed but cannot be read, so it has just expired or is lost. `ringfort verify` finds lost objects.")

    /// Throws only what is likely to concern every key.
    func step(for history: ObjectHistory) throws -> Step {
        do {
            if let entry = history.version(at: time), entry.isLatest { return try decide(current: entry) }
            return try decide(history.corrected(for: time) { try StoredVersion($0, client) })
        } catch {
            if (error as? S3Failure)?.mayConcernAllObjects ?? (error is HTTPClientError) { throw error }
            return .fail(Failure(name: history.entries[0].location.description, reason: "\(error)"))
        }
    }

    private func decide(_ history: ObjectHistory) throws -> Step {
        guard let entry = history.version(at: time) else { return removal(of: history) }
        guard !entry.isLatest else { return try decide(current: entry) }
        let past = try StoredVersion(entry, client)
        if let expiry = past.expiry, expiry <= time { return removal(of: history) }
        // The key has ended without a delete marker, and nothing tells whether that was before the time or after it.
        if past.expiry == nil, entry.versionID == history.entries[0].versionID,
            !history.entries.contains(where: \.isLatest)
        {
            throw CommandError(
                "it expired or was removed at an unknown time, and stays absent. "
                    + "Its last version is \(entry.versionID ?? "null").")
        }
        let restoration = Restoration(past, listedAs: entry, now: now)
        if let current = history.current, try isRestored(restoration, past, as: current) {
            return past.needsTargets ? .dependent(restoration) : .unchanged
        }
        return .restore(restoration, notes: notes(on: past))
    }

    /// A key that has expired is listed as current until the expirer has removed it.
    private func decide(current entry: ObjectEntry) throws -> Step {
        guard entry.secondsOfID != nil else { return .unchanged }
        let found: StoredVersion?
        do { found = try S3Failure.ignoring(404) { try StoredVersion(entry, client) } } catch is CommandError {
            guard try hasKey(of: entry, kind: .plain) else { throw Self.missing }
            return .unchanged
        }
        guard let version = found else { throw Self.missing }
        guard let expiry = version.expiry, expiry <= now else {
            guard try hasKey(of: entry, kind: version.kind) else { throw Self.missing }
            return version.needsTargets ? .dependent(Restoration(version, listedAs: entry, now: now)) : .unchanged
        }
        if expiry <= time { return .absent }
        return .restore(Restoration(version, listedAs: entry, now: now), notes: notes(on: version))
    }

    /// Whether the key leads anywhere. Its versions can outlive its own record.
    private func hasKey(of entry: ObjectEntry, kind: StoredVersion.Kind) throws -> Bool {
        var key = entry
        key.versionID = nil
        // A HEAD would follow these, and their targets may be missing.
        let isFollowed = kind == .symlink || kind == .dynamicManifest
        var request = S3Request(isFollowed ? "GET" : "HEAD", key)
        if isFollowed { request.query["tagging"] = "" }
        do { try client.send(request) } catch let failure as S3Failure where (400..<500).contains(failure.status) {
            return failure.status != 404
        }
        return true
    }

    private func removal(of history: ObjectHistory) -> Step {
        guard var current = history.current else { return .absent }
        // A delete without a version id adds a marker.
        current.versionID = nil
        return .remove(current)
    }

    /// Lets an interrupted rewind continue without copying everything again.
    private func isRestored(_ wanted: Restoration, _ past: StoredVersion, as entry: ObjectEntry) throws -> Bool {
        guard entry.etag != nil, wanted.entry.etag == entry.etag, wanted.entry.size == entry.size else { return false }
        let current: StoredVersion
        do {
            guard let found = try S3Failure.ignoring(404, in: { try StoredVersion(entry, client) }) else {
                return false
            }
            current = found
        } catch is CommandError { return false }
        return try past.head.metadata == current.head.metadata && wanted.storageHeaders == current.head.storageHeaders
            && past.pointer == current.pointer && wanted.expiry == current.expiry
            && client.tagHeader(of: wanted.entry) == client.tagHeader(of: entry)
            && hasKey(of: entry, kind: current.kind)
            && Restoration(current, listedAs: entry, now: now).hasTargets(client)
    }

    private func notes(on version: StoredVersion) -> [String] {
        var notes: [String] = []
        if let expiry = version.expiry, expiry <= now { notes.append("it expired at \(expiry), and now has no expiry") }
        if version.kind == .lockableManifest { notes.append("this large object becomes one object, with another ETag") }
        let target = version.target
        if version.isPointer, version.kind != .staticManifest,
            target.map({ $0.bucket == folder.bucket && $0.key.starts(with: folder.key) }) != true
        {
            notes.append("it points to \(target?.description ?? "another account"), which this rewind does not cover")
        }
        return notes
    }
}
