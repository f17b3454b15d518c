import HTTPClient
import LocalNode
import S3Protocol
import Synchronization

/// Fills a bucket that is being recovered from one of its replicas, which it only reads.
///
/// It is a `BucketImport` in which versions get back their ids and their SSE-KMS keys.
package struct ReplicaImport: Sendable {
    /// A version or delete marker that is here now, and its copy at the replica.
    package struct Version: Sendable {
        package let key: [UInt8]
        package let id, copy, etag: String
        package let isCurrent: Bool
    }

    package struct Outcome {
        package let report: BucketImport.Report
        /// The versions that were left out because they do not name the bucket as their origin.
        package let foreign: Int
        package let lockGap: LockGap?
    }

    /// Why the versions of a bucket with object lock have come without their locks.
    package enum LockGap { case replicaHasNoLock, denied }

    /// The bucket at the remote does not exist.
    package struct Missing: Error {}

    /// The ids that the bucket has had, which its copies name as their origin.
    package var bucketIDs: [String] = []
    /// The keys that were replicated. Anything else there is not the bucket's, unless it was replicated back.
    package var prefixes: [[UInt8]] = [[]]
    /// Whether other buckets were replicated there too. Then only copies that name this one count.
    package var isShared = false
    /// Whether other accounts may use the remote. The same holds then, unless it was replicated back: a rule lets its
    /// author write to any bucket there, and must not let them read what others have stored in it.
    package var mayBeOfOthers = false
    package var keepsLocks = true
    /// Later versions are left out. In seconds since 1970.
    package var until: Int64?

    /// When the bucket's default encryption was set, in the ticks of a `VersionStamp`.
    package var encryptedSince: Int64?
    /// The keys that an earlier run has left versions waiting for. If there are any, nothing else is fetched, because
    /// clients may have deleted it since.
    package var awaitedKeys: Set<String> = []

    private let source: S3Client
    private let copier: BucketImport
    private let refusedKeys = RefusedKeys()

    /// The heads of a key's further versions are not kept, but read again.
    private static let maxKeptHeads = 100

    package init(_ replica: String, at remote: EndpointSettings, into bucket: String, at node: EndpointSettings) throws
    {
        var remote = remote
        remote.operatorHeaders = [("x-ringfort-accept-ciphertext", "true")]
        source = S3Client(try S3Endpoint(remote)).asSource
        copier = BucketImport(
            S3Location(bucket: replica), at: source, into: S3Location(bucket: bucket),
            at: S3Client(try S3Endpoint(node)))
    }

    /// Goes on after the failure of one version, and throws if others would fail too.
    ///
    /// - Parameter onBatch: gets versions that are here now, and the totals so far.
    package func run(onFailure: (String) -> Void, onBatch: ([Version], BucketImport.Report) throws -> Void) throws
        -> Outcome
    {
        let request = S3Request("GET", copier.from, query: ["versioning": ""])
        guard let response = try S3Failure.ignoring(404, in: { try source.send(request) }) else {
            throw Missing()
        }
        let ids = response.header("x-ringfort-buckets")?.split(separator: " ").map(String.init) ?? []
        let keepsIDs = !ids.isEmpty
        let isMutual = ids.dropFirst().contains(where: bucketIDs.contains)
        let needsOrigin = isShared || mayBeOfOthers && !isMutual
        let wanted = Set(isMutual ? [[]] : prefixes)
        let outermost = wanted.filter { prefix in !wanted.contains { $0 != prefix && prefix.starts(with: $0) } }
        let foreign = Atomic(0)
        var sample: ObjectEntry?
        let report = try copier.copy(
            under: outermost.map { ObjectKey(bytes: $0) }.sorted().map { copier.from.appending($0) },
            at: source, onFailure: onFailure,
            onBatch: { versions, report in
                sample = sample ?? versions.first { $0.entry.kind == .object }?.entry
                try onBatch(versions.map { Version($0, keepsIDs: keepsIDs) }, report)
            },
            select: { history in
                try select(history, keepsIDs: keepsIDs, needsOrigin: needsOrigin) {
                    foreign.add(1, ordering: .relaxed)
                }
            })
        let gap = try keepsLocks ? sample.flatMap(lockGap) : nil
        return Outcome(report: report, foreign: foreign.load(ordering: .relaxed), lockGap: gap)
    }

    /// `HEAD` omits a lock that the key may not read, and reports no error.
    private func lockGap(at version: ObjectEntry) throws -> LockGap? {
        for resource in ["retention", "legal-hold"] {
            var request = S3Request("GET", version)
            request.query[resource] = ""
            do { _ = try source.send(request) } catch let failure as S3Failure
                where !failure.isTemporary
            {
                if failure.status == 403 { return .denied }
                if failure.code == "InvalidRequest" || failure.status == 501 { return .replicaHasNoLock }
            }
        }
        return nil
    }

    private func select(_ listed: ObjectHistory, keepsIDs: Bool, needsOrigin: Bool, onForeign: () -> Void) throws
        -> [VersionImport]
    {
        var history = ObjectHistory()
        var heads: [String: ObjectHead] = [:]
        var originals: [String: VersionStamp] = [:]
        var unnamed: Set<String> = []
        var sourceKeys: [String: String?] = [:]
        for entry in listed.entries {
            if let until, entry.milliseconds / 1000 + (entry.followsListedSecond ? 1 : 0) > until { continue }
            let copy = entry.versionID ?? "null"
            // A version that cannot be read fails when it is copied.
            if entry.kind == .object,
                let head = try S3Failure.ignoring(400, 403, 404, in: { try source.head(entry) })
            {
                let origin = head.origin
                guard !needsOrigin || origin.map({ bucketIDs.contains($0.bucket) }) == true else {
                    onForeign()
                    continue
                }
                originals[copy] = origin?.id
                sourceKeys.updateValue(head.sourceKey, forKey: copy)
                if !keepsIDs, origin == nil, head.leavesNoRoomForOrigin { unnamed.insert(copy) }
                if heads.count < Self.maxKeptHeads { heads[copy] = head }
            }
            history.entries.append(entry)
        }
        guard let first = history.entries.first, !needsOrigin || history.entries.contains(where: { $0.kind == .object })
        else { return [] }
        // What has been left out may have been current.
        if listed.entries.contains(where: \.isLatest), !history.entries.contains(where: \.isLatest),
            let newest = history.entries.indices.max(by: {
                (history.entries[$0].milliseconds, -$0) < (history.entries[$1].milliseconds, -$1)
            })
        {
            history.entries[newest].isLatest = true
        }
        let placesMarkers = !keepsIDs && history.entries.contains { $0.kind == .deleteMarker }
        let target = copier.bucket.appending(first.location.key)
        let present = try placesMarkers || !unnamed.isEmpty ? copier.client.history(of: target).entries : []
        let matched = ReplicaHistory.match(unnamed, in: history, besides: originals, to: present)
        let markers = present.filter { $0.kind == .deleteMarker }
            .compactMap { marker in marker.versionID.flatMap { VersionStamp(parsing: $0) } }
        let original = ReplicaHistory(
            history, keepsIDs: keepsIDs, originals: originals.merging(matched) { named, _ in named }, markers: markers)
        return due(among: original.versions, sourceKeys: sourceKeys).map { version in
            let isNewest = version.id == original.versions.last?.id
            var copy = copier.version(version.entry, as: version.id.text)
            let isDated = keepsIDs && version.entry.kind == .object
            copy.recovered = VersionImport.Recovered(
                head: heads[version.entry.versionID ?? "null"],
                modified: isDated ? VersionStamp(ticks: version.entry.milliseconds * 100).text : nil,
                pointer: isNewest ? original.pointer : nil, keepsLock: keepsLocks, isNewest: isNewest,
                predatesDefault: predatesDefault(version.id), refusedKeys: refusedKeys)
            return copy
        }
    }

    /// With `awaitedKeys`, the last version that may need one of them, and those that it may have held back.
    ///
    /// - Parameter sourceKeys: what the copies that could be read have noted, by their ids.
    func due(among versions: [ReplicaHistory.Version], sourceKeys: [String: String?]) -> [ReplicaHistory.Version] {
        guard !awaitedKeys.isEmpty else { return versions }
        let last = versions.lastIndex { version in
            guard version.entry.kind == .object else { return false }
            guard let noted = sourceKeys[version.entry.versionID ?? "null"] else { return true }
            return Self.neededKey(noted, predatesDefault: predatesDefault(version.id)).map(awaitedKeys.contains) == true
        }
        return last.map { Array(versions[...$0]) } ?? []
    }

    /// The SSE-KMS key that a version may need: its own, or "" for the bucket's default.
    static func neededKey(_ noted: String?, predatesDefault: Bool) -> String? { noted ?? (predatesDefault ? nil : "") }

    private func predatesDefault(_ id: VersionStamp) -> Bool { encryptedSince.map { id.ticks < $0 } ?? false }
}

extension ReplicaImport.Version {
    fileprivate init(_ version: VersionImport, keepsIDs: Bool) {
        let copy = version.entry.versionID ?? "null"
        self.init(
            key: version.entry.location.key.bytes, id: version.id, copy: keepsIDs && copy == "null" ? version.id : copy,
            etag: version.entry.etag ?? "", isCurrent: version.entry.isLatest)
    }
}

/// What replication has noted with a copy; see `Documentation/formats/replica.md`.
extension ObjectHead {
    private static let notes = [
        "x-amz-meta-ringfort-origin", "x-amz-meta-ringfort-source-key", "x-amz-meta-ringfort-source-version",
    ]

    fileprivate var origin: (bucket: String, id: VersionStamp?)? {
        guard let text = response.header("x-ringfort-origin") ?? response.header(Self.notes[0]) else { return nil }
        let parts = text.prefix { $0 != " " }.split(separator: "/")
        return parts.count == 2 ? (String(parts[0]), VersionStamp(parsing: parts[1])) : nil
    }

    /// S3 allows 2,048 bytes of user metadata, and the note takes fewer than 128.
    fileprivate var leavesNoRoomForOrigin: Bool {
        metadata.map { $0.key.utf8.count + $0.value.utf8.count }.reduce(0, +) > 2_048 - 128
    }

    /// The name of the original's SSE-KMS key.
    var sourceKey: String? {
        let noted = response.bytes(of: "x-ringfort-source-key") ?? response.bytes(of: Self.notes[1])
        return noted.flatMap(S3Escaping.decoded)?.text
    }

    /// The id that the original had at MinIO.
    var sourceVersion: String? { response.header("x-ringfort-source-version") ?? response.header(Self.notes[2]) }

    /// The copy's headers without those notes, and with the original's encryption in place of the remote's.
    ///
    /// Where no key is noted, the bucket's default key takes precedence, unless the version is older than that.
    func asOriginal(_ fields: [HTTPField]) -> [HTTPField] {
        let (method, keyID) = ("x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id")
        let kept = fields.filter { field in !(Self.notes + [method, keyID]).contains(where: field.isNamed) }
        if let key = sourceKey { return kept + [HTTPField(method, "aws:kms"), HTTPField(keyID, key)] }
        return response.bytes(of: method) == nil ? kept : kept + [HTTPField(method, "AES256")]
    }
}
