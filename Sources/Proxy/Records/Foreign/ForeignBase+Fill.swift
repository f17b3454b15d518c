import Access
import StorageWire

extension ForeignBase {
    /// The result of filling some keys.
    struct FilledPage {
        var keys = 0
        /// Names the versions that cannot be read, and says why. They keep the base from being detached.
        var failures: [String] = []
        /// The last key; `nil` at the end of the source.
        var next: [UInt8]?
    }

    private static let keysPerPage = 256
    private static let parallelKeys = 8

    /// Hands the records of the next keys to `copy`, each after those that it refers to.
    ///
    /// It throws if the fill has to wait: for room, or because a store is unavailable. The failure says why.
    ///
    /// - Parameters:
    ///   - marker: the `next` of the last page; empty at first.
    ///   - place: any record of the bucket.
    ///   - copy: stores what `record` returns, unless the bucket has had that name.
    func fill(
        after marker: [UInt8], beside place: ObjectTarget,
        copy: @escaping (ObjectTarget) async throws(OperationError) -> Void
    ) async throws(OperationError) -> FilledPage {
        let (entries, acceptsLoss) = try await call(about: nil) { source in
            try source.requireFillable()
            var cursor = try source.keys(from: marker, under: [])
            var entries: [ForeignCache.Entry] = []
            while entries.count < Self.keysPerPage, let key = try cursor.next() {
                guard marker.lexicographicallyPrecedes(key.name) else { continue }
                entries.append(ForeignCache.Entry(key: key, keepsVersions: source.keepsVersions))
            }
            return (entries, source.acceptsLoss)
        }
        var page = FilledPage(
            keys: entries.count, next: entries.count < Self.keysPerPage ? nil : entries.last?.key.name)
        try await loop.executor.forEach(entries.count, width: Self.parallelKeys) { index in
            let failures = try await fill(entries[index], beside: place, copy)
            if !acceptsLoss { page.failures += failures }
        }
        return page
    }

    /// To be called after the last page, before the base is detached. Throws if the source has changed.
    func requireUnchanged() async throws(OperationError) {
        try await call(about: nil) { try $0.requireUnchanged() }
    }

    /// A key whose current version fails gets no pointer, so that an older one never takes its place.
    private func fill(
        _ entry: ForeignCache.Entry, beside place: ObjectTarget,
        _ copy: (ObjectTarget) async throws(OperationError) -> Void
    ) async throws(OperationError) -> [String] {
        let key = entry.key
        if let reason = key.failure ?? (key.isStorable ? nil : "its name is no valid key") {
            return [Self.error(about: key.name, ForeignProblem(reason)).asFailure.detail]
        }
        remember(entry)
        var failures = key.omission.map { [Self.error(about: key.name, ForeignProblem($0)).asFailure.detail] } ?? []
        for (index, version) in key.versions.enumerated() {
            do {
                let layout = try await detailed(
                    ForeignLayout(key: key.name, version: version, keepsVersions: entry.keepsVersions))
                if layout.ownETag == nil { try await fillParts(of: layout, beside: place, copy) }
                try await copy(place.beside(layout.name))
                if index == 0, entry.keepsVersions, !version.isDeleteMarker { try await copy(place.beside(key.name)) }
            } catch {
                guard let failure = error.failure, failure.reason == .corrupt, error.text != nil else { throw error }
                failures.append(failure.detail)
            }
        }
        return failures
    }

    /// The marker comes last, so that the sweeper finds all parts of an object that a client has deleted meanwhile.
    private func fillParts(
        of layout: ForeignLayout, beside place: ObjectTarget,
        _ copy: (ObjectTarget) async throws(OperationError) -> Void
    ) async throws(OperationError) {
        let parts = layout.partNames.map(place.beside)
        for part in parts { try await copy(part) }
        try await copy(place.beside(layout.markerName))
        guard layout.knowsParts, layout.version.details?.checksBytes == true else { return }
        var digests: [UInt8] = []
        for part in parts {
            // The sweeper has deleted it.
            guard let etag = try await loop.records.find(part)?.head.etag, etag != ForeignLayout.unknownETag else {
                return
            }
            digests += etag
        }
        let etag = layout.version.etag
        let whole = etag.contains(UInt8(ascii: "-")) ? BodyDigest.md5(digests) : digests
        guard etag.starts(with: ByteText.hex(whole)) else {
            throw Self.error(about: layout.key, ForeignProblem.mismatch)
        }
    }
}
