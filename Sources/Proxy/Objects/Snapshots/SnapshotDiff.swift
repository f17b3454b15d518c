import NIOCore
import StorageWire

/// Finds what differs between a snapshot and another one, or the live bucket.
package struct SnapshotDiff {
    /// The keys that are compared.
    package enum Selection {
        case prefix([UInt8])
        case key([UInt8])
    }

    package struct Change {
        package enum Kind: String { case added, deleted, modified, metadata }

        package let key: [UInt8]
        package let version: VersionID?
        package let kind: Kind
        /// The later size, or that of what was deleted.
        package let size: Int64
    }

    /// A stored name whose rows differ. Its records may still be equal to clients.
    struct Candidate {
        let name: [UInt8]
        let before: TableRow?
        let after: TableRow?
    }

    let loop: ProxyLoop
    /// The facts of a view, or of the live bucket.
    let before: ContainerFacts
    let after: ContainerFacts
    let selection: Selection

    package static let maxChanges = 1_000
    /// A page compares at most so many windows of so many rows.
    private static let maxWindows = 16
    private static let windowRows = 1_000
    private static let concurrentReads = 16

    /// Changes of current objects or of versions, by name. A page may be empty, although `next` is set.
    ///
    /// - Parameter marker: the `next` of the page before.
    func page(ofVersions: Bool, after marker: [UInt8], limit: Int) async throws(OperationError)
        -> (changes: [Change], next: [UInt8]?)
    {
        let (candidates, next) = try await candidates(ofVersions: ofVersions, after: marker, limit: limit)
        var changes = [Change?](repeating: nil, count: candidates.count)
        try await loop.executor.forEach(candidates.count, width: Self.concurrentReads) { index in
            changes[index] = try await change(of: candidates[index])
        }
        return (changes.compactMap(\.self), next)
    }

    private func change(of candidate: Candidate) async throws(OperationError) -> Change? {
        let rows = [candidate.before, candidate.after].compactMap(\.self)
        var kind: Change.Kind = candidate.before == nil ? .added : candidate.after == nil ? .deleted : .modified
        if rows.contains(where: \.isPending) || rows.count == 2 && rows[0].visibleETag == rows[1].visibleETag {
            let old = try await ComparedObject.find(before.place(of: candidate.name, loop), loop)
            let new = try await ComparedObject.find(after.place(of: candidate.name, loop), loop)
            switch (old, new) {
            case (nil, nil): return nil
            case (nil, _): kind = .added
            case (_, nil): kind = .deleted
            case (let old?, let new?):
                switch old.difference(to: new) {
                case .none: return nil
                case .metadata: kind = .metadata
                case .content: kind = .modified
                }
            }
        }
        let version = VersionName.decode(candidate.name)
        let size = rows.last.map { $0.storedType?.size(of: $0.bytes) ?? $0.bytes } ?? 0
        return Change(key: version?.object ?? candidate.name, version: version?.id, kind: kind, size: size)
    }

    // MARK: Rows

    func candidates(ofVersions: Bool, after marker: [UInt8], limit: Int) async throws(OperationError)
        -> (candidates: [Candidate], next: [UInt8]?)
    {
        let tables = [before, after].map {
            TableTarget(cluster: loop.cluster, account: $0.head.account, container: $0.head.container)
                .at(snapshot: $0.view?.number)
        }
        var query = query(of: tables[0], ofVersions: ofVersions).within(KeyRange(after: marker))
        var found: [Candidate] = []
        for _ in 0..<Self.maxWindows where found.count < limit {
            let old = try await loop.listings.page(tables[0], query)
            let new = try await loop.listings.page(tables[1], query.within(KeyRange(through: old.next ?? [])))
            let next = new.next ?? old.next
            let known = old.rows.prefix { row in next.map { !$0.lexicographicallyPrecedes(row.name) } ?? true }
            found += Self.differing(known, new.rows[...])
            guard found.count <= limit else { return (Array(found.prefix(limit)), found[limit - 1].name) }
            guard let next else { return (found, nil) }
            query.marker = next
            await loop.yield()
        }
        return (found, query.marker)
    }

    private func query(of table: TableTarget, ofVersions: Bool) -> ListTable {
        var query = ListTable(table: table.address(0), limit: Self.windowRows)
        switch selection {
        case .prefix(let prefix): query.prefix = ofVersions ? [0] + prefix : prefix
        case .key(let key) where ofVersions: query.prefix = VersionName.prefix(of: key)
        case .key(let key): (query.prefix, query.endMarker) = (key, key + [0])
        }
        query.marker = ofVersions ? UploadName.end : VersionName.end
        return query
    }

    private static func differing(_ before: ArraySlice<TableRow>, _ after: ArraySlice<TableRow>) -> [Candidate] {
        var (before, after) = (before, after)
        var found: [Candidate] = []
        while let name = [before.first?.name, after.first?.name].compactMap(\.self).min(by: {
            $0.lexicographicallyPrecedes($1)
        }) {
            let old = before.first?.name == name ? before.popFirst() : nil
            let new = after.first?.name == name ? after.popFirst() : nil
            if old != new, old?.unlabeled != new?.unlabeled {
                found.append(Candidate(name: name, before: old, after: new))
            }
        }
        return found
    }
}

extension ContainerFacts {
    func place(of name: [UInt8], _ loop: ProxyLoop) throws(OperationError) -> ObjectTarget {
        guard let target = target(name, in: loop.cluster) else { throw OperationError(.unknownPolicy) }
        return target
    }
}
