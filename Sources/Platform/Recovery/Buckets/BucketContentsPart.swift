import Access
import CloudBackups
import JSON
import LocalNode
import NIOCore
import ObjectClient
import PlatformKit
import Proxy
import S3Protocol
import Synchronization

/// Fills the buckets that a `BucketsPart` has left closed from their replicas, and opens each when it is full,
/// or lacks only versions whose SSE-KMS keys cannot be used.
///
/// The buckets themselves say what is left to do, so it has no records.
struct BucketContentsPart: CopyPart {
    let name = "bucket-contents"
    let title = "contents of buckets"
    let stage = CopyPartStage.afterServers
    let buckets: BucketsPart

    /// What the replicas of one bucket have brought.
    private struct Outcome {
        var details: [String] = []
        /// What a repetition may not fix, and `--skip-damaged` does without.
        var hasLosses = false
        var hasFailed = false
        var awaitedKeys: Set<String> = []
    }

    /// The others are only printed while they occur.
    private static let maxNamedFailures = 10
    /// For the names of the awaited keys, which the bucket's head stores. With more, the bucket stays closed.
    private static let maxKeyBytes = 4_096
    private static let progressInterval = TimeAmount.seconds(10)

    func changeMark() -> String { "" }
    func export(for place: PartPlace, write: (JSONValue) throws -> Void) {}
    func plan(_ copy: PartCopy, _ recovery: Recovery) {}

    func apply(_ copy: PartCopy, _ recovery: Recovery) throws -> [PartResult] {
        let store = try BucketRecovery(buckets.loop)
        var results: [PartResult] = []
        var hasOpened = false
        try buckets.catalog.forEach { entry in
            guard let mark = entry.mark else { return }
            var outcome = Outcome()
            if recovery.request.readsReplicas {
                for destination in entry.sources { fill(entry, mark, from: destination, store, &outcome) }
            } else {
                outcome = Outcome(details: ["give --again and --contact remotes"], hasFailed: true)
            }
            if entry.sources.isEmpty { outcome = Outcome(details: ["its rules name no remote"], hasLosses: true) }
            if outcome.awaitedKeys.reduce(0, { $0 + $1.utf8.count }) > Self.maxKeyBytes { outcome.hasLosses = true }
            let isStuck = outcome.hasFailed || outcome.hasLosses && !recovery.request.skipsDamaged
            let keys = recovery.request.skipsDamaged ? [] : outcome.awaitedKeys.sorted()
            if isStuck {
                let state = mark.awaitedKeys.isEmpty ? "stays closed to clients" : "still lacks versions"
                let step = outcome.hasFailed ? "remove the remote and give --skip-damaged" : "give --skip-damaged"
                outcome.details.append("it \(state). To do without what is missing, \(step)")
            } else {
                let count = try store.objectCount(of: entry.name)
                let shortfall =
                    count < mark.objects
                    ? "it has \(count) object(s), and had \(mark.objects) at the time of the copy" : nil
                // With `--at`, the recovery itself may have disabled a rule.
                let isPaused = mark.until != nil && (entry.replication?.rules ?? []).contains { !$0.isEnabled }
                // First, because no later run looks at an open bucket.
                if keys.isEmpty, entry.isReplicatedWhole || isPaused {
                    try copy.recordShortfall(entry.name.path, shortfall)
                }
                _ = try store.open(entry.name, awaiting: keys)
                hasOpened = true
                if !keys.isEmpty {
                    outcome.details.append(
                        "clients can use the rest. Repeat the command once a key works again, or give --skip-damaged "
                            + "to do without those versions")
                } else if let shortfall {
                    outcome.details.append(shortfall)
                }
            }
            let detail = outcome.details.joined(separator: "; ")
            results.append(
                PartResult("bucket", name: entry.name.path, hasFailed: isStuck || !keys.isEmpty, detail: detail))
        }
        if hasOpened { try store.waitForProxies() }
        guard buckets.isUnfinished.load(ordering: .relaxed) else { return results }
        return results + [PartResult(title, name: "", hasFailed: true, detail: "some buckets have yet to be created")]
    }

    private func fill(
        _ entry: CatalogEntry, _ mark: RecoveryMark, from destination: RemoteDestination, _ store: BucketRecovery,
        _ outcome: inout Outcome
    ) {
        var failures: [String] = []
        do {
            guard let source = try source(of: entry, mark, at: destination) else {
                outcome.hasLosses = true
                return outcome.details.append("there is no remote \(destination.remote) that its account may use")
            }
            Terminal.say("Filling the bucket \(entry.name.path) from \(destination)".escapedForTerminal)
            var lastShown = NIODeadline.now()
            let result = try source.run { failure in
                Terminal.say("  \(failure)".escapedForTerminal)
                if failures.count < Self.maxNamedFailures { failures.append(failure) }
            } onBatch: { versions, totals in
                let fetched = versions.map {
                    BucketRecovery.Fetched(
                        key: $0.key, id: $0.id, copy: $0.copy, etag: $0.etag, isCurrent: $0.isCurrent)
                }
                try store.record(fetched, of: entry, at: destination)
                guard NIODeadline.now() - lastShown >= Self.progressInterval else { return }
                lastShown = .now()
                Terminal.say("  \(totals.imported + totals.present) versions, \(Terminal.size(totals.bytes))")
            }
            let report = result.report
            outcome.details.append("\(report.imported + report.present) version(s) from \(destination)")
            for (key, wait) in report.waiting.sorted(by: { $0.key < $1.key }) {
                outcome.awaitedKeys.insert(key)
                let name = key.isEmpty ? "its default key" : "the key \(key)"
                outcome.details.append("\(wait.count) version(s) need \(name): \(wait.reason)")
            }
            if report.leftOut > 0, mark.awaitedKeys.isEmpty {
                outcome.details.append("\(report.leftOut) left out, as duplicates, too new, or of other buckets")
            }
            if result.foreign > 0, !source.isShared {
                outcome.hasLosses = true
                outcome.details.append(
                    "\(result.foreign) there are not marked as its copies, and may be another account's. To fetch "
                        + "them, limit the remote to this account with `remote add --replace --account`")
            }
            switch result.lockGap {
            case .replicaHasNoLock?: outcome.details.append("\(destination) has no object lock, so it brought no locks")
            case .denied?:
                outcome.hasLosses = true
                outcome.details.append("the remote's key needs s3:GetObjectRetention and s3:GetObjectLegalHold")
            case nil: break
            }
            guard report.failed > 0 else { return }
            outcome.hasLosses = true
            outcome.details.append("\(report.failed) failed, such as \(failures.joined(separator: ", "))")
        } catch is ReplicaImport.Missing {
            outcome.hasLosses = true
            outcome.details.append("\(destination) does not exist")
        } catch {
            outcome.hasFailed = true
            outcome.details.append("\(destination): \(error)")
        }
    }

    /// `nil` if the bucket's account has no such remote.
    private func source(of entry: CatalogEntry, _ mark: RecoveryMark, at destination: RemoteDestination) throws
        -> ReplicaImport?
    {
        guard let remote = try buckets.remotes()[destination.remote], remote.allows(entry.account) else { return nil }
        let clusterKey = try buckets.directory.open().accessKey
        guard let credentials = remote.credentials(ObjectKeys(clusterKey: clusterKey)) else {
            throw CommandError("the remote's credentials cannot be decrypted")
        }
        var there = EndpointSettings()
        there.url = remote.url
        there.region = remote.region
        let here = try EndpointSettings.node(in: buckets.directory.path)
        var source = try ReplicaImport(
            destination.bucket, at: there.signing(with: credentials),
            into: String(decoding: entry.bucket, as: UTF8.self),
            at: here.signing(with: BucketRecoveryKeys(clusterKey: clusterKey).pair(for: entry.account)))
        source.bucketIDs = entry.formerReplicaIDs + [entry.replicaID]
        source.prefixes = (entry.replication?.rules ?? []).filter { $0.remoteDestination == destination }.map(\.prefix)
        source.isShared = mark.shared.contains(destination.description)
        source.mayBeOfOthers = remote.accounts?.count != 1
        source.keepsLocks = entry.hasLock
        source.until = mark.until
        source.encryptedSince = entry.encryptedSince
        source.awaitedKeys = Set(mark.awaitedKeys)
        return source
    }
}

extension CatalogEntry {
    /// Ringforts first, because only they have the ids of delete markers.
    fileprivate var sources: [RemoteDestination] {
        remoteDestinations.filter(isPeer) + remoteDestinations.filter { !isPeer($0) }
    }
}

extension EndpointSettings {
    fileprivate func signing(with pair: (accessKey: [UInt8], secretKey: [UInt8])) -> EndpointSettings {
        var settings = self
        settings.accessKey = String(decoding: pair.accessKey, as: UTF8.self)
        settings.secretKey = String(decoding: pair.secretKey, as: UTF8.self)
        return settings
    }
}
