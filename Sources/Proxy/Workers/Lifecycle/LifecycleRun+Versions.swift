import S3Protocol
import StorageWire

/// The rules for versions and delete markers.
extension LifecycleRun {
    /// A version as the listing shows it.
    private struct ListedVersion {
        let id: VersionID
        let size: Int64
        let isDeleteMarker: Bool
        /// The storage policy that its bytes have moved to.
        let policy: UInt8?
        let changed: Timestamp
        /// When it became current; see `VersionStack`.
        let order: Timestamp
    }

    /// The versions of one key, the current one first.
    private struct History {
        let key: [UInt8]
        var versions: [ListedVersion] = []

        var sorted: History { History(key: key, versions: versions.sorted { $0.order > $1.order }) }

        func item(_ index: Int) -> LifecycleRules.Item {
            LifecycleRules.Item(key: key, size: versions[index].size, modified: versions[index].id.timestamp.seconds)
        }
    }

    /// A version that may have to be deleted.
    private struct Expiration {
        let key: [UInt8]
        let id: VersionID
        /// The version that has replaced it; `nil` for a lone delete marker.
        let successor: ListedVersion?
        /// Decides by its tags and the time when it was replaced, once they are known.
        let isDue: (TagSet, Timestamp) -> Bool
    }

    func applyToVersions() async {
        guard facts.hasVersions else { return }
        let query = ListTable(
            table: bucket.address(0), limit: Self.pageSize, marker: UploadName.end, endMarker: VersionName.end)
        for prefix in rules.prefixes(of: .versions) { await applyToVersions(in: query, prefix: prefix) }
    }

    private func applyToVersions(in query: ListTable, prefix: [UInt8]) async {
        // The last key of a page may go on in the next one. If that fails, its history is incomplete and is dropped.
        var last = History(key: [])
        await forEachPage(of: query, under: [0], prefixes: [prefix]) { page in
            var complete: [History] = []
            for row in page.rows {
                guard let (key, id) = VersionName.decode(row.name), !row.isPending else { continue }
                if key != last.key {
                    complete.append(last.sorted)
                    last = History(key: key)
                }
                last.versions.append(Self.version(id, listedAs: row))
            }
            if page.next == nil { complete.append(last.sorted) }
            let histories = await addingNullVersions(to: complete)
            for history in histories { noteDates(of: history) }
            let expired = histories.flatMap(expirations)
            // The deletions of one key take turns.
            let width = min(Self.wide, max(Self.narrow, Set(expired.map(\.key)).count))
            await change(expired, width: width, expire)
            await change(histories.flatMap(transitions), move)
        }
    }

    private func noteDates(of history: History) {
        for index in history.versions.indices {
            let since = index == 0 ? nil : history.versions[index - 1].order.seconds
            noteDue(at: rules.nextDate(for: history.item(index), since: since, after: now))
        }
    }

    private static func version(_ id: VersionID, listedAs row: TableRow) -> ListedVersion {
        let type = row.storedType
        return ListedVersion(
            id: id, size: type?.size(of: row.bytes) ?? row.bytes, isDeleteMarker: row.isDeleteMarker,
            policy: type?.policy, changed: row.timestamp, order: type?.order ?? id.timestamp)
    }

    /// While versioning is suspended, the current version may be stored under its key. All others are noncurrent then.
    private func addingNullVersions(to listed: [History]) async -> [History] {
        guard Versioning(facts.head) != .kept else { return listed }
        var histories = listed
        await forEach(Array(listed.indices), width: Self.wide) { [self] index in
            guard let newest = listed[index].versions.first, let plan = plan(for: listed[index].key),
                let object = try await loop.records.find(plan.key), let id = object.nullID,
                object.written > newest.id.timestamp
            else { return }
            let current = ListedVersion(
                id: id, size: object.head.size, isDeleteMarker: false, policy: nil, changed: id.timestamp,
                order: id.timestamp)
            histories[index].versions.insert(current, at: 0)
        }
        return histories
    }

    private func transitions(in history: History) -> [Transition] {
        history.versions.enumerated().compactMap { index, version in
            guard !version.isDeleteMarker else { return nil }
            let transition = Transition(key: history.key, version: version.id) { [rules, now] tags in
                guard index > 0 else { return rules.storageClass(of: history.item(0), tags: tags, now: now) }
                return rules.storageClass(
                    ofVersion: history.item(index), since: history.versions[index - 1].order.seconds, newer: index - 1,
                    tags: tags, now: now)
            }
            return destination(of: transition.storageClass(nil), from: version.policy) == nil ? nil : transition
        }
    }

    private func expirations(in history: History) -> [Expiration] {
        if history.versions.count == 1, let only = history.versions.first {
            guard only.isDeleteMarker, rules.removesMark(history.item(0), now: now) else { return [] }
            return [Expiration(key: history.key, id: only.id, successor: nil) { _, _ in true }]
        }
        return history.versions.indices.dropFirst().compactMap { index in
            let successor = history.versions[index - 1]
            let isDue = { [rules, now] (tags: TagSet?, replaced: Timestamp) in
                rules.removesVersion(
                    history.item(index), since: replaced.seconds, newer: index - 1, tags: tags, now: now)
            }
            guard isDue(nil, successor.order) else { return nil }
            return Expiration(key: history.key, id: history.versions[index].id, successor: successor, isDue: isDue)
        }
    }

    private func expire(_ expiration: Expiration) async throws(OperationError) {
        let (key, id) = (expiration.key, expiration.id)
        guard let plan = plan(for: key) else { return }
        let replaced = try await arrival(of: expiration.successor, at: plan.key)
        guard let version = try await loop.records.find(plan.key.version(id)) else { return }
        let tags = try version.head.readTags()
        guard expiration.isDue(tags, replaced), await !ReplicationLink.isAwaited(loop, facts, key, id, version.head),
            try await confirm(("DeleteObjectVersion", key, tags))
        else { return }
        let isUnchanged: DeleteCheck = { $0.reply.timestamp == version.reply.timestamp }
        _ = try await VersionRemoval(loop, plan, .version(id), reason: .noncurrent, if: isUnchanged).run()
        countChange()
    }

    /// When a version replaced its predecessor here. One that was replicated or imported has an id from before its
    /// arrival, which must not shorten the days of what it replaces.
    private func arrival(of version: ListedVersion?, at key: ObjectTarget) async throws(OperationError) -> Timestamp {
        guard let version else { return .never }
        let id = version.id
        guard version.changed.seconds > id.timestamp.seconds else { return version.order }
        guard let record = try await loop.records.find(key.version(id)) else {
            return max(version.changed, version.order)
        }
        return max(id.isNull && !record.head.isReplica ? id.timestamp : record.written, version.order)
    }
}
