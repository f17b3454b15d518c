import StorageWire

/// A key in a bucket that may have versions: finds its versions, and writes its delete markers.
struct VersionedKey {
    let loop: ProxyLoop
    let plan: WritePlan

    /// How many of the newest rows are read, because a row can outlast its version for a moment.
    private static let maxCandidates = 16
    /// A `SourceVersion` is looked for among the oldest versions: in this many pages of this size.
    private static let sourceSearch = (maxPages: 100, pageSize: 1000)

    init(_ loop: ProxyLoop, _ plan: WritePlan) {
        self.loop = loop
        self.plan = plan
    }

    // MARK: Reading

    /// Also finds a `null` version that is still stored under the key itself.
    func find(_ id: VersionID) async throws(OperationError) -> StoredVersion.Lookup {
        if id.isNull, let record = try await loop.records.find(plan.key), record.nullID == id {
            return .found(StoredVersion(id: id, record: record))
        }
        let found = try await loop.records.lookUp(plan.key.version(id))
        guard let record = found.record else { return found.lastChange == .never ? .missing : .deleted }
        return .found(StoredVersion(id: id, record: record))
    }

    /// The id of the version that was migrated with this UUID; `nil` if there is none.
    func find(_ source: SourceVersion) async throws(OperationError) -> VersionID? {
        let (table, tieBreak) = (table, source.tieBreak)
        var query = query(table, limit: Self.sourceSearch.pageSize)
        query.reverse = true
        // A row that has outlasted its version. A deletion that is repeated removes it.
        var deleted: VersionID?
        for _ in 0..<Self.sourceSearch.maxPages {
            let page = try await loop.listings.page(table, query)
            for row in page.rows {
                guard let id = VersionName.split(row.name)?.id, id.tieBreak == tieBreak else { continue }
                switch try await find(id) {
                case .found(let version): if version.head.sourceVersion == source { return id }
                case .deleted: deleted = id
                case .missing: continue
                }
            }
            guard let next = page.next else { return deleted }
            query.marker = next
            await loop.yield()
        }
        throw OperationError(.invalid, "The key has too many versions to find one by MinIO's id; use its listed id")
    }

    /// The highest listed ids, in descending order.
    func newestIDs() async throws(OperationError) -> [VersionID] {
        let table = table
        let hasBase = plan.key.history?.base != nil
        let rows = try await loop.listings.fewRows(table, query(table, limit: Self.maxCandidates), hasBase: hasBase)
        return rows.compactMap { VersionName.decode($0.name)?.id }
    }

    /// The rows of its versions and delete markers, by descending id.
    func page(after marker: [UInt8] = [], limit: Int, includesDeleted: Bool = false) async throws(OperationError)
        -> TablePage
    {
        let table = table
        var query = query(table, limit: limit, after: marker)
        query.includesDeleted = includesDeleted
        return try await loop.listings.page(table, query)
    }

    /// Another node can write a version before this one knows that versioning is on, so the key itself is asked.
    func mayHaveVersions() async throws(OperationError) -> Bool {
        if plan.hasVersions { return true }
        if try await loop.records.find(plan.key)?.head.currentVersion != nil { return true }
        return plan.key.isEventual ? false : try await !newestIDs().isEmpty
    }

    private var table: TableTarget { plan.key.listing(in: loop.cluster) }

    private func query(_ table: TableTarget, limit: Int, after marker: [UInt8] = []) -> ListTable {
        ListTable(
            table: table.address(0), limit: limit, marker: marker, prefix: VersionName.prefix(of: plan.key.object))
    }

    // MARK: Delete markers

    /// The id of a new delete marker. It is above the versions that came from a site whose clock is ahead, because the
    /// highest id becomes current again whenever a version is deleted by its id.
    ///
    /// - Parameter current: what the key points to. Only a bucket with peers pays for a look at the other versions.
    func newMarkerID(at time: Timestamp, over current: VersionID?) async throws(OperationError) -> VersionID {
        var others = [current]
        if plan.events?.deletionDestinations(of: plan.key.object).isEmpty == false {
            let listed = try await newestIDs()
            // A write that has begun here meanwhile stays above the marker.
            let now = loop.timestamps.next().ticks
            others.append(listed.first { $0.timestamp.ticks > now })
        }
        let own = plan.newVersionID(at: time)
        guard let last = others.compactMap({ $0?.timestamp }).max(), last >= own.timestamp else { return own }
        return VersionID(VersionID(last.next).isNull ? last.next.next : last.next)
    }

    /// Stores a delete marker among the versions, and leaves the key as it is.
    ///
    /// - Parameter replaced: see `S3Item.replaces`.
    func writeMarker(_ id: VersionID, replacing replaced: Timestamp? = nil) async throws(OperationError) {
        try await loop.records.putEmpty(at: plan.key.version(id), markerMetadata(replacing: replaced))
    }

    func markerMetadata(replacing replaced: Timestamp? = nil) -> ObjectMetadata {
        var metadata = ObjectMetadata(contentType: StoredType.deleteMarker)
        if let replaced {
            metadata.items.append(MetadataItem(name: S3Item.replaces, value: Array("\(replaced.rawValue)".utf8)))
        }
        if let origin = plan.replicaOrigin { ReplicaOrigin.mark(&metadata, origin) }
        return metadata
    }

    // MARK: Unlinking

    /// Deletes the key without a delete marker, and keeps all its versions. An object that is stored under the key
    /// becomes a version first. The key is reserved from the check to the deletion.
    ///
    /// - Parameters:
    ///   - version: the key stays if it points to anything else; `nil`: it is deleted in any case.
    ///   - orHolding: whether `version` may also be the `NullVersion` that is stored under the key.
    /// - Returns: the version that the key points to afterwards.
    @discardableResult
    func unlink(ifPointingTo version: VersionID?, orHolding: Bool = false) async throws(OperationError) -> VersionID? {
        var preserved = Timestamp.never
        for _ in 0..<loop.limits.maximumWriteRounds {
            let key = try await loop.records.reserve(plan.key)
            defer { key.release() }
            let current = key.record?.head.currentVersion
            if let version, current ?? (orHolding ? key.nullID : nil) != version { return current }
            if key.nullID != nil, preserved != key.reply?.timestamp {
                key.release()
                preserved = try await NullVersion(loop, plan).preserve() ?? .never
            } else if try await key.delete() != nil {
                await PendingVersion.publishReplaced(key.reply, of: plan.key, loop)
                return nil
            }
        }
        throw .contended
    }

    // MARK: Pending versions

    /// Ends the pending state of a listed version: publishes it if it is committed, and deletes it otherwise.
    ///
    /// - Returns: whether it is gone.
    func settle(_ row: TableRow) async throws(OperationError) -> Bool {
        guard let id = VersionName.decode(row.name)?.id else { return false }
        // The read publishes a version that is committed.
        if try await loop.records.find(plan.key.version(id)) != nil {
            try await ObjectEvents(loop, plan).queueForRemotes()
            return false
        }
        do {
            _ = try await VersionRemoval(loop, plan, .version(id), reason: .abandoned(written: row.timestamp)).run()
            return true
        } catch {
            guard error.failure == nil else { throw error }
            return false
        }
    }

    /// The same for a row of any key of a bucket.
    static func settle(_ row: TableRow, in bucket: ContainerFacts, _ loop: ProxyLoop) async throws(OperationError)
        -> Bool
    {
        guard let name = VersionName.decode(row.name)?.object else { return false }
        guard let plan = bucket.ownPlan(for: name, in: loop.cluster) else { throw OperationError(.unknownPolicy) }
        return try await VersionedKey(loop, plan).settle(row)
    }
}

extension WritePlan {
    /// Two sites number their nodes alike. So one of them sets the bit of the tie-break that no clock sets.
    func newVersionID(at time: Timestamp) -> VersionID {
        let flagged = VersionID(Timestamp(rawValue: time.rawValue | 1 << (Timestamp.tieBreakBits - 1)))
        return isSecondSite && !flagged.isNull ? flagged : VersionID(time)
    }
}
