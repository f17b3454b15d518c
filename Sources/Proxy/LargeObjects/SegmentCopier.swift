import Access
import NIOCore
import StorageWire

/// Copies all that a reader of one version would open in its account; see `SegmentRetention`. Bound to its event loop.
final class SegmentCopier {
    /// An object that a reader of the version would open.
    private struct Reference {
        let name: ObjectName
        /// Whether an object is the one that is meant, behind any symlinks.
        let accepts: (ObjectHead) -> Bool
        let isManifest: Bool
        /// The name of its copy.
        let copy: [UInt8]
        let locator: ObjectLocator
        /// The number of manifests above it. Zero for the target of a locked symlink.
        let depth: Int
        /// The number of symlinks that have led to it.
        let links: Int

        func isMet(by object: ObjectHead) -> Bool {
            guard let link = object.link else { return accepts(object) }
            // A static symlink leads only through static ones.
            return links < LinkWalk.longest && (depth > 0 || link.hasFixedBytes)
        }
    }

    /// Of one version, including those of nested manifests.
    private static let maxSegments = 1_000_000
    private static let maxConcurrentCopies = 16

    private let loop: ProxyLoop
    private let plan: WritePlan
    private let id: [UInt8]
    /// Copying needs no permission, because each reader of a copy needs it.
    private let originals: ObjectLocator
    private var segmentCount = 0
    private var isComplete = true
    private var account: [UInt8] { plan.key.account }

    init(_ loop: ProxyLoop, _ plan: WritePlan, id: [UInt8]) {
        self.loop = loop
        self.plan = plan
        self.id = id
        let objects = AccountObjects(loop, account: plan.key.account)
        originals = ObjectLocator { name async throws(OperationError) in
            // Only its own multipart object may lead to a part.
            guard name.object.first != 0 else { throw OperationError(.notFound) }
            return try await objects.locate(name)
        }
    }

    /// Returns false if some segments had been deleted or replaced already. The others are copied.
    func run(_ version: StoredVersion, source: SegmentRetention.Source?) async throws(OperationError) -> Bool {
        let originals = originals.renaming(for: version.head)
        let locator = source.map { originals.preferringCopies($0.copies, at: $0.place, loop) } ?? originals
        guard let link = version.head.link else {
            try await retainSegments(of: version.head, at: version.place, as: nil, locator)
            return isComplete
        }
        let name = link.target(from: account)
        // A lock does not keep another account from deleting its data.
        guard name.account == account else { return true }
        try await retain(
            Reference(
                name: name, accepts: link.accepts, isManifest: link.largeETag != nil,
                copy: SegmentCopies(id: id, holder: version.place.object).name(of: name),
                locator: locator.preferringCopies(id, at: version.place, loop), depth: 0, links: 1))
        return isComplete
    }

    /// Copies an object after all that it refers to, because readers use a copy as soon as it exists.
    ///
    /// Returns false if the object, or the target of a symlink, is missing or has changed.
    @discardableResult
    private func retain(_ reference: Reference) async throws(OperationError) -> Bool {
        guard let (object, place) = try await find(reference) else {
            isComplete = false
            return false
        }
        let originals = originals.renaming(for: object)
        if object.isStaticManifest {
            try await retainSegments(of: object, at: place, as: reference, originals)
        } else if let target = object.link?.target(from: account), target.account == account {
            let next = Reference(
                name: target, accepts: reference.accepts, isManifest: reference.isManifest,
                copy: SegmentCopies(id: id, holder: reference.copy).name(of: target),
                locator: originals.preferringCopies(object.segmentCopies, at: place, loop), depth: reference.depth,
                links: reference.links + 1)
            // Readers would prefer the copy of a dangling symlink to its repaired original.
            guard try await retain(next) else { return false }
        }
        try await copy(object, at: place, as: reference)
        return true
    }

    private func find(_ reference: Reference) async throws(OperationError) -> (ObjectHead, ObjectTarget)? {
        var read = LinkedRead(
            loop, reference.locator, wantsBody: false, newest: true, walk: LinkWalk(stopsAtLinks: true))
        let result = await Result(awaiting: { () async throws(OperationError) in try await read.open(reference.name) })
        await loop.yield()
        switch result {
        case .success(let found) where reference.isMet(by: found.head):
            return (found.head.unmodified(since: found.reply.timestamp), found.target)
        case .failure(let error) where error.kind != .notFound:
            throw OperationError(StorageFailure(.unreachable, "a segment cannot be read"))
        case .success, .failure: return nil
        }
    }

    /// Encrypted bytes stay as they are, so this needs no key.
    private func copy(_ object: ObjectHead, at source: ObjectTarget, as reference: Reference)
        async throws(OperationError)
    {
        guard source.object != reference.copy || source.container != plan.key.container else { return }
        // A manifest has the ETag of what a symlink among its segments leads to.
        var type = object.storedType.asSegmentCopy(keepsLinkETag: reference.depth == 0)
        if type.manifest != nil || type.link?.target(from: account).account == account {
            type = type.with(segmentCopies: id)
        }
        let needed = [
            ObjectMetadata.staticLargeObject, ObjectMetadata.linkTarget, S3Item.encryption, ObjectHead.renamedItem,
        ]
        let place = plan.beside(reference.copy)
        let isCopied = try await ObjectTransfer(loop, from: source).copy(
            to: { $0.head.etag == object.etag && $0.head.link == object.link ? place : nil },
            amend: { [type] head in
                head.contentType = type.bytes
                head.deleteAt = 0
                // The readers of a symlink get its target's metadata.
                head.headers.removeAll { !needed.contains($0.name) && (reference.depth > 0 || S3Item.isOne($0.name)) }
            },
            sharesBody: type.manifest == nil)
        guard isCopied else { throw .contended }
    }

    // MARK: Manifests

    /// - Parameter parent: `nil` for the version's own manifest.
    private func retainSegments(
        of manifest: ObjectHead, at place: ObjectTarget, as parent: Reference?, _ original: ObjectLocator
    ) async throws(OperationError) {
        let depth = (parent?.depth ?? 0) + 1
        // No reader gets further.
        guard depth <= SegmentStream.maxDepth else { return }
        let locator = original.includingParts(of: manifest.upload, at: place)
            .preferringCopies(manifest.segmentCopies, at: place, loop)
        let copies = SegmentCopies(id: id, holder: parent?.copy ?? place.object)
        var seen: Set<ObjectName> = []
        let references = try await readSegments(of: manifest, at: place).compactMap { segment -> Reference? in
            let name = segment.name(in: account)
            guard seen.insert(name).inserted else { return nil }
            return Reference(
                name: name, accepts: segment.isMet, isManifest: segment.isManifest, copy: copies.name(of: name),
                locator: locator, depth: depth, links: 0)
        }
        segmentCount += references.count
        guard segmentCount <= Self.maxSegments else {
            throw OperationError(
                StorageFailure(.busy, "a locked large object has more than \(Self.maxSegments) segments"))
        }
        let plain = references.filter { !$0.isManifest }
        try await loop.executor.forEach(plain.count, width: Self.maxConcurrentCopies) {
            try await self.retain(plain[$0])
        }
        // Nested manifests go one at a time, or the number of transfers would multiply with each level.
        for nested in references where nested.isManifest { try await retain(nested) }
    }

    private func readSegments(of manifest: ObjectHead, at place: ObjectTarget) async throws(OperationError)
        -> [SegmentObject]
    {
        var text: ByteBuffer?
        if let stored = try? await loop.records.open(place, wantsBody: true), stored.head.etag == manifest.etag {
            text = await stored.readAll()
        }
        await loop.yield()
        guard let text, let segments = LeftSegments.objects(in: Array(text.readableBytesView)) else {
            throw OperationError(StorageFailure(.unreachable, "a manifest cannot be read"))
        }
        return segments
    }
}
