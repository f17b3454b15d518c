import StorageWire

/// What multipart uploads have left in a container: unfinished uploads, and parts of objects that are gone.
/// The records of deleted snapshots go with them.
///
/// They do not keep a container from being deleted. Clients may write meanwhile, so the order matters: a page of them
/// is listed first. Then all uploads are aborted, so that no part on the page can still become an object. The page is
/// deleted only if there is no object after that.
struct UploadRemains {
    /// How far a removal has come.
    enum Progress {
        case done
        /// The container's closure has run out, and writes may have gone on since the last check.
        case lapsed(deletedAny: Bool)
    }

    private let permit: BucketPermit
    private let isClosed: () -> Bool

    /// Operations at once.
    private static let width = 32

    private var request: ProxyRequest { permit.request }
    private var loop: ProxyLoop { permit.loop }
    private var address: TableAddress { permit.table.address(0) }

    /// - Parameter isClosed: whether writes still wait for this deletion.
    init(_ permit: BucketPermit, isClosed: @escaping () -> Bool) {
        self.permit = permit
        self.isClosed = isClosed
    }

    /// Deletes them. Fails with `conflict` if there is anything else in the container.
    func remove() async throws -> Progress {
        var deletedAny = false
        try await expectNoObjects()
        try await EventQueue.moveOut(of: permit.table, loop)
        while true {
            let page = try await list(
                ListTable(table: address, limit: ListTable.maximumLimit, endMarker: UploadName.end))
            guard !page.rows.isEmpty else { return .done }
            try await abortUploads()
            try await expectNoObjects()
            try await forEach(page.rows) { target, row in
                guard isClosed() else { return }
                if KeptName.isOne(row.name) || row.label.isWhiteout {
                    try await loop.records.discard(target)
                } else {
                    _ = try await loop.records.delete(target)
                }
                deletedAny = true
            }
            guard isClosed() else { return .lapsed(deletedAny: deletedAny) }
        }
    }

    /// For a bucket that has left its base, and has no snapshots. Clients may write meanwhile.
    func removeWhiteouts(of bucket: TableHead) async throws {
        var next: [UInt8]? = UploadName.end
        while let marker = next {
            let page = try await list(ListTable(table: address, limit: ListTable.maximumLimit, marker: marker))
            guard let head = page.state.head, head.generation == bucket.generation, head.base == .filled else { return }
            try await forEach(page.rows.filter(\.label.isWhiteout)) { target, row in
                try await loop.records.discard(target, at: row.timestamp.next)
            }
            next = page.next
        }
    }

    private func expectNoObjects() async throws {
        let page = try await list(ListTable(table: address, limit: 1, marker: UploadName.end))
        guard page.rows.isEmpty else { throw OperationError(.conflict) }
    }

    /// Fails with `conflict` if one is becoming an object.
    func abortUploads(includesBase: Bool = false) async throws {
        var next: [UInt8]? = []
        while let marker = next {
            let query = ListTable(
                table: address, limit: ListTable.maximumLimit, marker: marker, prefix: UploadName.uploads)
            let page = includesBase ? try await loop.listings.page(permit.table, query) : try await list(query)
            // A transition only replaces an object that is there, so it cannot end in an empty container.
            try await forEach(page.rows.filter { $0.storedType?.isMove != true }) { target, _ in
                guard let (key, id) = UploadName.decode(target.object) else { return }
                let now = request.gateway.now()
                switch try await MultipartUpload(loop, target.beside(key), id).abort(now: now) {
                case .done, .missing: break
                case .isObject, .isCompleting: throw OperationError(.conflict)
                }
            }
            next = page.next
        }
    }

    private func list(_ query: ListTable) async throws -> TablePage {
        let page = try await loop.replicas.page(permit.table, query)
        try request.checkConnected()
        return page
    }

    private func forEach(_ rows: [TableRow], _ work: @escaping (ObjectTarget, TableRow) async throws -> Void)
        async throws
    {
        guard !rows.isEmpty else { return }
        guard let facts = try await request.gate.container(permit.name, in: permit.account) else {
            throw OperationError.changedMeanwhile
        }
        try await request.forEach(rows.count, width: Self.width) { index in
            guard let target = facts.target(rows[index].name, in: loop.cluster) else {
                throw OperationError(.unknownPolicy)
            }
            try await work(target, rows[index])
        }
    }
}
