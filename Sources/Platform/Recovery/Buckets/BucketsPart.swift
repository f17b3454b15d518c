import Access
import ClusterMap
import CloudBackups
import Daemon
package import JSON
package import LocalNode
package import NIOCore
package import PlatformKit
package import Proxy
import S3Protocol
import Synchronization

/// The accounts and buckets in a copy at a backup target, with their settings and without their objects.
///
/// A recovery creates them before any server starts, which could otherwise create one of them afresh. Those with a
/// replica stay closed until the `BucketContentsPart` has filled them.
package final class BucketsPart: CopyPart {
    package let name = "buckets"
    package let title = "buckets"

    let directory: ClusterDirectory
    let loop: NIOLoopBound<ProxyLoop>
    let catalog: BucketCatalog
    /// Whether `apply` has begun in this process, and has not got through all buckets.
    let isUnfinished = Atomic(false)
    private let lastMark = Mutex<(text: String, expiry: NIODeadline)?>(nil)
    /// By the name of a target: the buckets with objects and no replica in this node's last copy there.
    private let unreplicated = Mutex<[String: (names: [String], expiry: NIODeadline)]>([:])

    /// Copies are hourly, so after this time another node is making them.
    private static let findingLifetime = TimeAmount.hours(3)
    /// The pause between two looks for changes grows with their cost: 100,000 buckets get one in 50 minutes.
    static let pausePerTable = TimeAmount.milliseconds(30)
    private static let batchSize = 256

    private init(_ directory: ClusterDirectory, _ loop: NIOLoopBound<ProxyLoop>) {
        self.directory = directory
        self.loop = loop
        catalog = BucketCatalog(loop)
    }

    /// This part, and the one that fills the buckets. Both need the users and the remotes to be back.
    package static func parts(of directory: ClusterDirectory, through loop: NIOLoopBound<ProxyLoop>) -> [any CopyPart] {
        let buckets = BucketsPart(directory, loop)
        return [buckets, BucketContentsPart(buckets: buckets)]
    }

    package func changeMark() throws -> String {
        if let last = lastMark.withLock({ $0 }), loop.eventLoop.now < last.expiry { return last.text }
        let (digest, tables) = try catalog.digest()
        let expiry = loop.eventLoop.now + Self.pausePerTable * tables
        lastMark.withLock { $0 = ("\(digest)", expiry) }
        return "\(digest)"
    }

    package func export(for place: PartPlace, write: (JSONValue) throws -> Void) throws {
        let (users, now) = try readUsers()
        var names: [String] = []
        try catalog.forEach { found in
            if !found.isAccount, found.objects > 0, found.remoteDestinations.isEmpty { names.append(found.name.path) }
            var entry = found
            entry.detachLinkKeys(from: users, now: now)
            try write(entry.record)
        }
        let expiry = loop.eventLoop.now + Self.findingLifetime
        unreplicated.withLock { [names] in $0[place.target] = (names, expiry) }
    }

    /// No schedule backs buckets up. A linked site has them all, and checks of its own.
    package func lag(at place: PartPlace) throws -> Finding? {
        guard let last = unreplicated.withLock({ $0[place.target] }), !last.names.isEmpty,
            loop.eventLoop.now < last.expiry, try remotes().values.allSatisfy({ $0.site == nil })
        else { return nil }
        return Finding.note(
            "buckets-not-copied",
            "These buckets have no replica, so a recovery from \(place.target) would lose their objects: "
                + "\(Finding.list(last.names)).",
            fix: "Link a second site (`ringfort site link`), or give those that matter a replication rule."
        ).about([place.target])
    }

    package func plan(_ copy: PartCopy, _ recovery: Recovery) throws {
        let plan: BucketPlan = try recovery.fetch(name) {
            var plan = BucketPlan(recovery.request)
            try catalog.forEach { plan.add(present: $0) }
            try forEachEntry(of: copy, recovery) { plan.add(lost: $0, narrowed: $1, copied: $2) }
            return plan
        }
        recovery.count(plan.added, as: "buckets")
        recovery.count(plan.filled, as: "buckets with the contents of their replicas")
        for note in plan.notes {
            recovery.note(note.outcome, note.kind, id: "", name: note.name, note.detail)
        }
    }

    package func apply(_ copy: PartCopy, _ recovery: Recovery) throws -> [PartResult] {
        isUnfinished.store(true, ordering: .relaxed)
        let (store, request) = (try BucketRecovery(loop), recovery.request)
        let shared = try SharedReplicas(copy, remotes: remotes())
        var batch: [(entry: CatalogEntry, mark: RecoveryMark?)] = []
        var refused: Set<[UInt8]> = []
        try forEachEntry(of: copy, recovery) { lost, _, _ in
            guard !lost.isAccount else {
                if try !store.create(account: lost) { refused.insert(lost.account) }
                return
            }
            guard !refused.contains(lost.account) else { return }
            var entry = lost
            var mark: RecoveryMark?
            if request.readsReplicas, !entry.remoteDestinations.isEmpty {
                mark = RecoveryMark(objects: entry.mark?.objects ?? entry.objects)
                mark?.until = request.latest == .max ? nil : request.latest / Moment.second
                mark?.shared = entry.remoteDestinations.filter(shared.contains).map(\.description)
                mark?.isDrill = request.isDrill
            } else if request.isDrill {
                entry.removeOutgoingRules()
            }
            batch.append((entry, mark))
            guard batch.count == Self.batchSize else { return }
            try store.create(buckets: batch)
            batch = []
        }
        try store.create(buckets: batch)
        if request.isDrill, request.readsReplicas { try store.waitForProxies() }
        isUnfinished.store(!refused.isEmpty, ordering: .relaxed)
        let detail = "it has been deleted in this cloud, and can be created again a week after that"
        return refused.map { String(decoding: $0, as: UTF8.self) }.sorted().map {
            PartResult("account", name: $0, hasFailed: true, detail: detail)
        }
    }

    func remotes() throws -> [String: Remote] { try Remote.all(in: directory.storedMap()?.settings ?? [:]) }

    /// Visits those that the recovery is for, as this cloud is to have them, with what a later copy has narrowed.
    private func forEachEntry(
        of copy: PartCopy, _ recovery: Recovery,
        _ visit: (CatalogEntry, _ narrowed: [String], _ copied: CatalogEntry) throws -> Void
    ) throws {
        let (users, now) = try readUsers()
        let formats = try directory.open().formats
        let later: [BucketName: CatalogEntry]? = try copy.readLater(for: recovery.request) { newest in
            var entries: [BucketName: CatalogEntry] = [:]
            try newest.forEach { record in
                if let entry = try? CatalogEntry(record: record) { entries[entry.name] = entry }
            }
            return entries
        }
        try copy.forEach { record in
            var entry: CatalogEntry
            do { entry = try CatalogEntry(record: record) } catch {
                throw CommandError("the copy of the buckets is damaged: \(error)")
            }
            // Beside `AUTH_PROJECT`, services can keep an account for a project under another prefix.
            let owner = String(decoding: entry.account.drop { $0 != UInt8(ascii: "_") }.dropFirst(), as: UTF8.self)
            guard recovery.request.projects?.contains(owner) ?? true else { return }
            let copied = entry
            var narrowed = entry
            let titles = later.map { narrowed.narrow(to: $0[entry.name]) } ?? []
            if !recovery.request.liftsRevocations { entry = narrowed }
            try entry.adopt(renaming: recovery.renamed, users: users, formats: formats, now: now)
            try visit(entry, titles, copied)
        }
    }

    private func readUsers() throws -> (users: UserDirectory, now: UInt64) {
        let (identity, now) = (try directory.open(), UInt64(clamping: ClockFile(directory).clock.seconds))
        return (try UserDirectory(store: directory.users(identity), clusterKey: identity.accessKey, now: now), now)
    }
}
