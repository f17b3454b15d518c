import S3Protocol
import StorageWire

/// The rules for current objects.
extension LifecycleRun {
    func applyToObjects() async {
        let query = ListTable(table: bucket.address(0), limit: Self.pageSize).withoutVersions
        await forEachPage(of: query, prefixes: rules.prefixes(of: .objects)) { page in
            let expired = page.rows.filter { row in
                let item = LifecycleRules.Item(row)
                noteDue(at: rules.nextDate(for: item, after: now))
                return hasExpired(item, tags: nil)
            }
            let transitions = page.rows.compactMap(transition)
            await change(expired, width: Versioning(facts.head).isArchive ? Self.narrow : Self.wide, expire)
            await change(transitions, move)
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

    private func expire(_ row: TableRow) async throws(OperationError) {
        let key = row.name
        guard let plan = plan(for: key), try await !expireAsListed(row, plan),
            let object = try await loop.records.find(plan.key),
            plan.versioning == .kept || !object.head.isLocked(by: loop.timestamps),
            let tags = try await tags(of: object)
        else { return }
        let changed = object.reply.timestamp
        guard hasExpired(LifecycleRules.Item(key, object), tags: tags), try await confirm(("DeleteObject", key, tags))
        else { return }
        do {
            try await delete(plan.forDeletion.replacingNullVersion, ifChanged: changed)
            countChange()
        } catch {
            // If only its metadata has changed, it is still due.
            if error.isFailedCondition { retryInNextPass() }
            throw error
        }
    }

    /// Deletes a plain object that is still as it was listed, and needs no read but that of its reservation. Returns
    /// whether nothing is left to do.
    private func expireAsListed(_ row: TableRow, _ plan: WritePlan) async throws(OperationError) -> Bool {
        // Where a rule needs tags, many objects may stay, and a read is cheaper than a reservation.
        guard plan.versioning == .off, !facts.hasVersions, !plan.key.isEventual, denial == nil,
            hasExpired(LifecycleRules.Item(row), tags: ObjectHead.noTags)
        else { return false }
        guard try await confirm() else { return true }
        do {
            let deletion = try await ObjectDeletion(loop, plan.forDeletion.replacingNullVersion).runReserved {
                [self] object in
                guard object.reply.timestamp == row.timestamp, object.head.currentVersion == nil,
                    let tags = object.head.tagSet
                else { return false }
                return hasExpired(LifecycleRules.Item(row.name, object), tags: tags)
                    && allows(("DeleteObject", row.name, tags))
            }
            if case .removed = deletion { countChange() }
            return true
        } catch {
            guard error.isFailedCondition else { throw error }
            return false
        }
    }

    /// A key's tags are those of its current version. Returns `nil` if that has been deleted.
    private func tags(of object: ObjectRecord) async throws(OperationError) -> TagSet? {
        guard let current = object.head.currentVersion else { return try object.head.readTags() }
        return try await loop.records.find(object.target.version(current))?.head.readTags()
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

extension ObjectHead {
    fileprivate static let noTags = try? TagSet(query: [])

    func readTags() throws(OperationError) -> TagSet {
        guard let tagSet else { throw OperationError(StorageFailure(.corrupt, "an object's tags cannot be read")) }
        return tagSet
    }
}

extension LifecycleRules.Item {
    fileprivate init(_ key: [UInt8], _ object: ObjectRecord) {
        self.init(
            key: key, size: object.type.size(of: object.head.size),
            modified: object.head.modified(object.reply.timestamp).seconds)
    }

    init(_ row: TableRow) {
        let type = row.storedType
        self.init(
            key: row.name, size: type?.size(of: row.bytes) ?? row.bytes,
            modified: (type?.modified ?? row.timestamp).seconds)
    }
}
