import S3Protocol
import StorageWire

/// The rules for current objects.
extension LifecycleRun {
    func applyToObjects() async {
        await forEachPage(of: ListTable(table: bucket.address(0), limit: Self.pageSize).withoutVersions) { page in
            let expired = page.rows.filter { hasExpired(LifecycleRules.Item($0), tags: nil) }
            let transitions = page.rows.compactMap(transition)
            await forEach(expired.map(\.name), expire)
            await forEach(transitions, move)
        }
    }

    private func hasExpired(_ item: LifecycleRules.Item, tags: TagSet?) -> Bool {
        rules.expiration(of: item, tags: tags).map { $0.date <= now } ?? false
    }

    private func transition(of row: TableRow) -> Transition? {
        guard let type = row.storedType else { return nil }
        // This is `ObjectHead.isMovable`, as far as a listing shows it.
        let isMovable =
            switch type.kind {
            case .plain, .deleteMarker: row.bytes > 0
            case .manifest(let manifest): row.bytes > 0 && manifest.upload != nil
            case .pointer(let version): version.size > 0
            case .link: false
            }
        guard isMovable else { return nil }
        let transition = Transition(key: row.name, isPointer: type.pointer != nil) { [rules, now] tags in
            rules.storageClass(of: LifecycleRules.Item(row), tags: tags, now: now)
        }
        return destination(of: transition.storageClass(nil), from: type.policy) == nil ? nil : transition
    }

    private func expire(_ key: [UInt8]) async throws(OperationError) {
        guard let plan = plan(for: key), let object = try await loop.records.find(plan.key),
            plan.versioning == .kept || !object.head.isLocked(by: loop.timestamps), let tags = await tags(of: object)
        else { return }
        let changed = object.reply.timestamp
        let item = LifecycleRules.Item(
            key: key, size: object.type.size(of: object.head.size), modified: object.head.modified(changed).seconds)
        guard hasExpired(item, tags: tags), try await confirm(("DeleteObject", key, tags)) else { return }
        do {
            try await delete(plan.forDeletion.replacingNullVersion, ifChanged: changed)
            countChange()
        } catch {
            // If only its metadata has changed, it is still due.
            if error.isFailedCondition { retryInNextPass() }
            throw error
        }
    }

    /// A key's tags are those of its current version. Returns `nil` if they cannot be read.
    private func tags(of object: ObjectRecord) async -> TagSet? {
        guard let current = object.head.currentVersion else { return object.head.tagSet }
        return try? await loop.records.find(object.target.version(current))?.head.tagSet
    }

    /// Deletes only the object that was last changed at that time.
    private func delete(_ plan: WritePlan, ifChanged changed: Timestamp) async throws(OperationError) {
        if plan.versioning.isArchive {
            _ = try await ObjectDeletion(loop, plan).run(ifChanged: changed)
        } else if plan.key.isEventual, !facts.hasVersions {
            // This needs no majority: whatever is written meanwhile is newer than the tombstone, and stays.
            try await ObjectEvents(loop, plan).announce(.deletion, at: changed.next)
            try await loop.records.delete(plan.key, at: changed.next)
        } else {
            _ = try await ObjectDeletion(loop, plan).runReserved(if: { $0.reply.timestamp == changed })
        }
    }
}

extension LifecycleRules.Item {
    init(_ row: TableRow) {
        let type = row.storedType
        self.init(
            key: row.name, size: type?.size(of: row.bytes) ?? row.bytes,
            modified: (type?.modified ?? row.timestamp).seconds)
    }
}
