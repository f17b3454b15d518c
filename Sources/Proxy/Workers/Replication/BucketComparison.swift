import NIOCore
import S3Protocol
import StorageWire

/// Compares a bucket with its remote destinations, by merging the listings of both sides. Bound to its event loop.
///
/// It never writes to a remote. To repair a key it queues it for the worker, which holds the lease.
package final class BucketComparison {
    package struct Finding: Sendable {
        package var key: String
        /// Empty for a delete marker that only the remote needs.
        package var version: String
        package var difference: ReplicationDifference
        /// Why the version has failed; empty otherwise.
        package var reason: String
    }

    package struct Summary: Sendable {
        /// `REMOTE/BUCKET`
        package var destination: String
        /// Versions and delete markers here that the rules cover.
        package var versions = 0
        /// Those at the remote that are no copy of one here. They are left alone.
        package var onlyAtRemote = 0
        package var differences = 0
        /// The differences that no repair can remove.
        package var failed = 0
        /// The first `maxFindings` differences.
        package var findings: [Finding] = []
        package var queuedKeys = 0
    }

    private let link: ReplicationLink
    private let bucket: RemoteBucket
    private let repairs: Bool
    private var summary: Summary

    private static let maxFindings = 1000

    private init(_ link: ReplicationLink, _ bucket: RemoteBucket, repairs: Bool) {
        self.link = link
        self.bucket = bucket
        self.repairs = repairs
        summary = Summary(destination: link.destination.title)
    }

    /// - Parameter only: the name of the one remote to compare with; `nil` for all.
    package static func run(
        _ loop: ProxyLoop, account: [UInt8], bucket: [UInt8], remotes: [String: Remote], only: String?, repairs: Bool
    ) async throws(ReplicationFailure) -> [Summary] {
        guard let all = try await ReplicationLink.read(loop, account, bucket) else {
            throw ReplicationFailure(.permanent, "there is no such bucket")
        }
        let links = all.filter { only == nil || $0.destination.remote == only }
        guard !links.isEmpty else {
            throw ReplicationFailure(.permanent, "no enabled rule names \(only ?? "a remote")")
        }
        var summaries: [Summary] = []
        for link in links {
            do {
                let other = try RemoteBucket(loop, link.destination, of: link.facts.head, in: remotes)
                summaries.append(try await BucketComparison(link, other, repairs: repairs).run())
            } catch {
                let hint = links.count > 1 ? "; choose another remote with --remote" : ""
                throw ReplicationFailure(error.kind, "\(link.destination.title): \(error)\(hint)")
            }
            await loop.takeTurn()
        }
        return summaries
    }

    private func run() async throws(ReplicationFailure) -> Summary {
        // The check finds out whether the peer replicates back.
        if link.peer != nil { _ = try await bucket.check(from: link.facts.hash) }
        let (cursor, listing) = (KeyCursor(link), RemoteListing(bucket))
        // The rest of each side's page; `nil` after the last page.
        var local: ArraySlice<KeyRows>? = []
        var remote: ArraySlice<RemoteListing.Key>? = []
        while true {
            if local?.isEmpty == true {
                let page = try await cursor.next()
                local = page.isEmpty ? nil : page[...]
                await link.loop.takeTurn()
            }
            if remote?.isEmpty == true {
                let page = try await listing.next()
                remote = page.isEmpty ? nil : page[...]
                await link.loop.takeTurn()
            }
            let heads = [local?.first?.key, remote?.first?.key].compactMap { $0 }
            guard let key = heads.min(by: { $0.lexicographicallyPrecedes($1) }) else { return summary }
            let rows = (local?.first?.key == key ? local?.popFirst() : nil) ?? KeyRows(key: key)
            let theirs = (remote?.first?.key == key ? remote?.popFirst()?.versions : nil) ?? []
            guard let scope = link.scope(of: key) else { continue }
            if link.peer == nil {
                try await compare(rows, with: theirs, scope)
            } else {
                try await compareAtPeer(rows, with: theirs, scope)
            }
        }
    }

    // MARK: A peer

    private func compareAtPeer(_ rows: KeyRows, with theirs: [RemoteVersion], _ scope: KeyHistory.Scope)
        async throws(ReplicationFailure)
    {
        let estimate = PeerComparison(estimating: PeerHistory(rows), theirs, scope)
        guard !estimate.differences.isEmpty else { return count(estimate) }
        let peer = PeerKey(link: link, bucket: bucket, plan: try link.plan(rows.key), scope: scope)
        let comparison = try await PeerComparison(examining: peer)
        count(comparison)
        try await report(rows.key, comparison.differences)
        await link.loop.takeTurn()
    }

    private func count(_ comparison: PeerComparison) {
        summary.versions += comparison.versions
        summary.onlyAtRemote += comparison.onlyAtRemote
    }

    // MARK: Another S3 store

    private func compare(_ rows: KeyRows, with theirs: [RemoteVersion], _ scope: KeyHistory.Scope)
        async throws(ReplicationFailure)
    {
        let history = KeyHistory(rows, now: link.now)
        guard !isClearlyEqual(history, theirs, scope) else { return count(history, theirs, scope) }
        try await examine(rows.key, scope)
        await link.loop.takeTurn()
    }

    private func isClearlyEqual(_ history: KeyHistory, _ theirs: [RemoteVersion], _ scope: KeyHistory.Scope) -> Bool {
        let (claimed, etags) = (history.claimed, Set(history.receipts.map(\.receipt.etag)))
        let mayHaveDuplicate = theirs.contains { !$0.isMarker && !claimed.contains($0.id) && etags.contains($0.etag) }
        guard possibleReplica(in: history, scope) == nil, unlocked(in: history).isEmpty else { return false }
        return !mayHaveDuplicate && history.differences(from: theirs, scope, origin: link.origin).isEmpty
    }

    private func unlocked(in history: KeyHistory) -> [VersionID] {
        history.versions.filter { $0.receipt?.lacksLock == true }.map(\.id)
    }

    /// The current version, if the rules cover it and yet it has not been sent.
    private func possibleReplica(in history: KeyHistory, _ scope: KeyHistory.Scope) -> KeyHistory.Version? {
        guard let current = history.versions.last, scope.includes(current) else { return nil }
        let state: Receipt.State = current.receipt?.state ?? .skipped
        return state == .skipped ? current : nil
    }

    /// Returns `nil` unless the current version came from another site.
    private func findReplica(_ key: [UInt8], _ history: KeyHistory, _ scope: KeyHistory.Scope)
        async throws(ReplicationFailure) -> ReceivedReplica?
    {
        guard let version = possibleReplica(in: history, scope),
            let object = try await link.find(version.name(of: key))?.head,
            let origin = object.item(S3Item.replicaOrigin)
        else { return nil }
        return ReceivedReplica(
            id: version.id, isMarker: version.isMarker, etag: RemoteVersion.etag(object.visibleETag),
            origin: String(decoding: origin, as: UTF8.self))
    }

    private func count(_ history: KeyHistory, _ theirs: [RemoteVersion], _ scope: KeyHistory.Scope) {
        let copies = Set(history.versions.compactMap { $0.receipt?.copy })
        summary.versions += history.versions.count {
            !$0.isImpliedMarker && (history.isDue($0, scope) || ($0.receipt?.state ?? .skipped) != .skipped)
        }
        summary.onlyAtRemote += theirs.count { !copies.contains($0.id) }
    }

    /// Reads both sides of one key again, because the two listings were not taken at the same moment.
    private func examine(_ key: [UInt8], _ scope: KeyHistory.Scope) async throws(ReplicationFailure) {
        let history = try await wantedHistory(of: key, scope)
        let theirs = try await RemoteListing.versions(of: key, in: bucket, claimed: history.claimed)
        let replica = try await findReplica(key, history, scope)
        count(history, theirs, scope)
        var differences = history.differences(from: theirs, scope, origin: link.origin)
        differences += unlocked(in: history).map { (id: $0, difference: .lockMissing) }
        if let replica, !replica.isCurrent(in: theirs) {
            differences.append((id: replica.id, difference: .replicaNotCurrent))
        }
        let reasons = Dictionary(history.receipts.map { ($0.id, $0.receipt.reason) }) { first, _ in first }
        try await report(key, differences.map { ($0.id, $0.difference, reasons[$0.id, default: ""]) })
    }

    /// A key's history, in which the versions that the worker would skip count as skipped. Only a version's metadata
    /// shows that it is a replica or that its tags match no rule.
    private func wantedHistory(of key: [UInt8], _ scope: KeyHistory.Scope) async throws(ReplicationFailure)
        -> KeyHistory
    {
        var history = try await link.history(of: key)
        let unseen = history.versions.filter {
            !$0.isImpliedMarker && history.isDue($0, scope) && $0.receipt?.state != .sending
        }
        for version in unseen {
            let object = try await link.find(version.name(of: key))?.head
            if object.flatMap({ ReplicaHeaders.rule(for: $0, among: link.matchingRules(key)) }) == nil {
                history.set(Receipt(state: .skipped, changed: version.changed, rules: scope.rules), of: version.id)
            }
            await link.loop.takeTurn()
        }
        return history
    }

    // MARK: Findings

    private func report(
        _ key: [UInt8], _ differences: [(id: VersionID, difference: ReplicationDifference, reason: String)]
    ) async throws(ReplicationFailure) {
        let failed = differences.count { !$0.difference.isRepairable }
        summary.differences += differences.count
        summary.failed += failed
        for (id, difference, reason) in differences.prefix(Self.maxFindings - summary.findings.count) {
            let version = id == KeyHistory.Version.impliedMarkerID ? [] : id.s3Text
            summary.findings.append(
                Finding(
                    key: String(decoding: key, as: UTF8.self), version: String(decoding: version, as: UTF8.self),
                    difference: difference, reason: reason))
        }
        guard repairs, differences.count > failed else { return }
        summary.queuedKeys += 1
        try await link.queue(key, isRepair: true)
    }
}
