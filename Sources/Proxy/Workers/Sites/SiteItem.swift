import Access

/// What a site can have of a record's fields, and why that is not all. Without fields it can have nothing.
typealias SiteFit = (fields: SiteFields?, problem: String?)

/// A user, a bucket or an account, as a site link reads and writes it at this site.
protocol SiteItem {
    /// The same at both sites.
    var name: String { get }
    /// Whether its row stays after its deletion, so that no restored site brings it back.
    var remembersDeletion: Bool { get }
    /// In 10-microsecond ticks since 1970.
    var now: UInt64 { get }

    /// For people.
    func title(_ record: SiteRecord) -> String
    func resolve(_ field: String, _ later: [UInt8]?, _ earlier: [UInt8]?) -> [UInt8]?
    /// - Parameter names: see `SiteRow.names`.
    func read(_ record: SiteRecord, names: [[UInt8]]) async throws -> SiteState
    /// For the state that was read last.
    func fit(_ fields: SiteFields) async throws -> SiteFit
    /// It may write nothing, as when a client has changed the item meanwhile.
    func write(_ write: SiteWrite, over state: SiteState) async throws
}

/// Where a site keeps its `SiteRow`s.
protocol SiteRows {
    /// What `store` compares.
    associatedtype Version

    func load(_ name: String) async throws -> (row: SiteRow, version: Version)?
    /// Returns false if the row has changed since it was loaded.
    func store(_ row: SiteRow, as name: String, replacing version: Version?) async throws -> Bool
}

/// How far one site has come with an item.
struct SiteOutcome {
    var record = SiteRecord()
    /// Whether this site has the item.
    var isPresent = false
    /// Why it is not as the record says.
    var problem: String?
}

extension SiteRows {
    /// The one step of a site link: notes what clients have changed, merges the other site's record, and writes the result.
    ///
    /// Any number of nodes may take it at once, and it may be interrupted anywhere.
    func advance(_ item: some SiteItem, merging incoming: SiteRecord? = nil) async throws -> SiteOutcome {
        // A write is followed by a round that confirms it, and a rival costs another.
        for _ in 0..<5 {
            let stored = try await load(item.name)
            var row = stored?.row ?? SiteRow()
            let state = try await item.read(
                incoming.flatMap { $0.fields == nil ? nil : $0 } ?? row.record, names: row.names)
            row.absorb(state, item.resolve)
            if let incoming { row.record.merge(incoming, item.resolve) }
            var fit: SiteFit = (nil, nil)
            if let fields = row.record.fields { fit = try await item.fit(fields) }
            let write = row.plan(fit.fields, over: state, now: Int(clamping: item.now))
            let outcome = SiteOutcome(record: row.record, isPresent: state.fields != nil, problem: fit.problem)
            let isWorthless =
                row.record.fields == nil && state.fields == nil && !(row.record.isDeleted && item.remembersDeletion)
            if row != stored?.row, stored != nil || !isWorthless {
                guard try await store(row, as: item.name, replacing: stored?.version) else { continue }
            }
            // A bucket is deleted by a request of the other site, because that can be refused.
            guard let write, write.fields != nil || item.remembersDeletion else { return outcome }
            try await item.write(write, over: state)
        }
        throw OperationError.contended
    }
}

/// An entry of the users file.
struct SiteUser: SiteItem {
    typealias Edit = @Sendable (inout UserFile) throws(UserFile.Failure) -> Void

    let entry: SharedEntry
    let users: () -> UserFile
    let edit: (@escaping Edit) async throws -> Void
    /// Whether the record of a group or a policy says that it is deleted.
    let isDeleted: (SharedEntry) async throws -> Bool
    let now: UInt64

    var name: String { entry.name }
    var remembersDeletion: Bool { true }

    func title(_ record: SiteRecord) -> String { entry.title(record) }

    func resolve(_ field: String, _ later: [UInt8]?, _ earlier: [UInt8]?) -> [UInt8]? {
        UserFile.User.stricter(field, later, earlier)
    }

    func read(_ record: SiteRecord, names: [[UInt8]]) -> SiteState { entry.state(in: users(), record, names: names) }

    func fit(_ fields: SiteFields) async throws -> SiteFit {
        var isWaiting = false
        for part in entry.missingParts(of: fields, in: users()) where !isWaiting {
            isWaiting = try await !isDeleted(part)
        }
        return entry.fit(fields, into: users(), isWaiting: isWaiting)
    }

    func write(_ write: SiteWrite, over state: SiteState) async throws {
        try await edit { [entry, now] file throws(UserFile.Failure) in
            _ = try entry.apply(write, over: state, to: &file, now: now)
        }
    }
}
