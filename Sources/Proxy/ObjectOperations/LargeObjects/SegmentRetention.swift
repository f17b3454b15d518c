import Access
import Daemon
import NIOCore
import Ring
import S3Protocol
package import StorageWire

/// Gives a locked static large object or symlink its `SegmentCopies`, so that deleting an original does not harm it.
///
/// The version names the copies before they exist, so a second run continues the first. The sweeper's marker says when
/// all are there. Keeps itself until it is done. Bound to its event loop.
package final class SegmentRetention {
    package enum Outcome {
        /// Also for a version that needs no copies.
        case complete
        /// Some segments had been deleted or replaced already. The others are copied.
        case incomplete
        /// Nothing more was copied.
        case overQuota
    }

    /// The version of which this one is a replica or a restored copy.
    package struct Source {
        let place: ObjectTarget
        /// The id of its copies. With them, this version needs its own even without a lock: the originals may be gone.
        let copies: [UInt8]?

        package init(place: ObjectTarget, copies: [UInt8]?) {
            self.place = place
            self.copies = copies
        }
    }

    /// An object that a reader of the version would open.
    private struct Step {
        var name: ObjectName
        /// Whether an object is what it has to be, or to lead to if it is a symlink.
        var accepts: (ObjectHead) -> Bool
        var isManifest: Bool
        var copy: [UInt8]
        var find: LinkedRead.Finder
        /// The number of manifests above it. Zero for the target of a locked symlink.
        var depth: Int
        var links = 0
        /// Tells the symlinks that have led here.
        var onMissing: (() -> Void)?

        func isMet(by object: ObjectHead) -> Bool {
            guard let link = object.link else { return accepts(object) }
            // A static symlink leads only through static ones.
            return links < LinkWalk.longest && (depth > 0 || link.hasFixedBytes)
        }
    }

    /// Of one version, with those of nested manifests.
    private static let maxSegments = 1_000_000

    private let loop: ProxyLoop
    private let key: ObjectTarget
    private let version: StoredVersion
    private let id: [UInt8]
    private var segmentCount = 0
    private var outcome = Outcome.complete
    /// Copying needs no permission, because each reader of a copy does.
    private let findOriginal: LinkedRead.Finder

    private init(_ loop: ProxyLoop, _ key: ObjectTarget, _ version: StoredVersion, id: [UInt8]) {
        self.loop = loop
        self.key = key
        self.version = version
        self.id = id
        let objects = AccountObjects(loop, account: key.account)
        // Only its own multipart object may lead to a part.
        findOriginal = { name, then in
            if name.object.first == 0 {
                then(.failure(OperationError(.notFound)))
            } else {
                objects.find(name, then: then)
            }
        }
    }

    package static func isNeeded(for head: ObjectHead, source: Source? = nil, _ loop: ProxyLoop) -> Bool {
        StoredType(head.contentType).hasNamedSegments
            && (source?.copies != nil || head.isLocked(bypassing: false, now: loop.timestamps.trustedSeconds))
    }

    package static func run(
        _ loop: ProxyLoop, _ key: ObjectTarget, _ versionID: VersionID, source: Source? = nil, round: Int = 0,
        then: @escaping StorageCallback<Outcome>
    ) {
        guard round < loop.limits.maximumWriteRounds else { return then(.failure(.contended)) }
        StoredVersion.find(loop, key, versionID) { result in
            result.orFail(then) { found in
                guard let version = found.version, isNeeded(for: version.head, source: source, loop) else {
                    return then(.success(.complete))
                }
                if let id = version.head.segmentCopies {
                    return SegmentRetention(loop, key, version, id: id).resume(source: source, then: then)
                }
                assignID(to: version, of: key, source: source, loop) { failure in
                    if let failure { return then(.failure(failure)) }
                    run(loop, key, versionID, source: source, round: round + 1, then: then)
                }
            }
        }
    }

    /// For a new version, which the bucket's default retention may have locked.
    package static func runAfterWrite(
        _ loop: ProxyLoop, _ key: ObjectTarget, _ version: VersionID?, then: @escaping (StorageFailure?) -> Void
    ) {
        guard let version, key.lock?.retention != nil else { return then(nil) }
        run(loop, key, version) { result in
            switch result {
            case .success(.complete): then(nil)
            case .success: then(StorageFailure(.busy, "a segment or the quota has changed during the request"))
            case .failure(let failure): then(failure)
            }
        }
    }

    /// - Parameter name: under which the version was found; the key itself for a `null` version.
    package static func run(
        _ loop: ProxyLoop, _ key: ObjectTarget, storedAs name: [UInt8], then: @escaping StorageCallback<Outcome>
    ) {
        findID(loop, key, storedAs: name) { result in
            result.orFail(then) { id in
                if let id { run(loop, key, id, then: then) } else { then(.success(.complete)) }
            }
        }
    }

    /// Whether a run would have nothing to do. Reads no segment.
    static func isComplete(
        _ loop: ProxyLoop, _ key: ObjectTarget, storedAs name: [UInt8], then: @escaping StorageCallback<Bool>
    ) {
        func check(_ version: StoredVersion?) {
            guard let head = version?.head, isNeeded(for: head, loop) else { return then(.success(true)) }
            guard let id = head.segmentCopies else { return then(.success(false)) }
            StoredHead.read(loop, key.beside(UploadName.completed(key.object, id))) { result in
                then(result.map { $0.flatMap { CompletedUpload.holder(in: $0.head) } != nil })
            }
        }
        findID(loop, key, storedAs: name) { result in
            result.orFail(then) { id in
                guard let id else { return then(.success(true)) }
                StoredVersion.find(loop, key, id) { found in found.orFail(then) { check($0.version) } }
            }
        }
    }

    private static func findID(
        _ loop: ProxyLoop, _ key: ObjectTarget, storedAs name: [UInt8], then: @escaping StorageCallback<VersionID?>
    ) {
        if let version = VersionName.decode(name) { return then(.success(version.id)) }
        ObjectRemoval.find(loop, key) { found in
            if case .unavailable(let failure) = found { return then(.failure(failure)) }
            if case .found(let reply, let head) = found, head.currentVersion == nil {
                return then(.success(head.nullID(reply)))
            }
            NullVersion.locate(loop, key) { result in
                then(result.map { if case .version(let id)? = $0 { id } else { nil } })
            }
        }
    }

    package static func newID(for key: ObjectTarget, _ loop: ProxyLoop) -> [UInt8] {
        ByteText.hex(BodyDigest.md5(Array("segments/\(loop.timestamps.next().rawValue)/".utf8) + key.object))
    }

    private static func assignID(
        to version: StoredVersion, of key: ObjectTarget, source: Source?, _ loop: ProxyLoop,
        then: @escaping (StorageFailure?) -> Void
    ) {
        let id = newID(for: key, loop)
        func change(_ reply: ObjectReply) -> ObjectHead? {
            guard var head = ObjectHead(live: reply, loop), isNeeded(for: head, source: source, loop) else {
                return nil
            }
            var type = StoredType(head.contentType)
            type.segmentCopies = type.segmentCopies ?? id
            head.contentType = type.bytes
            return head.unmodified(since: reply.timestamp)
        }
        ObjectChanges.update(loop, version.place, change: change) { outcome in
            if case .unavailable(let failure) = outcome { return then(failure) }
            // Receipts go by the time of the last change.
            key.queueForRemotes(loop, then: then)
        }
    }

    private func resume(source: Source?, then: @escaping StorageCallback<Outcome>) {
        StoredHead.read(loop, key.beside(UploadName.completed(key.object, id))) { [self] result in
            result.orFail(then) { marker in
                if let marker, CompletedUpload.holder(in: marker.head) != nil { return then(.success(.complete)) }
                guard marker != nil else { return begin(copied: 0, source: source, then: then) }
                let bucket = TableTarget(cluster: loop.cluster, account: key.account, container: key.container)
                let query = ListTable(
                    table: bucket.address(0), limit: ListTable.maximumLimit, prefix: UploadName.parts(of: id))
                TablePage.read(loop, bucket, query) { [self] result in
                    result.orFail(then) { page in
                        // So many copies show that the quota had room for the rest.
                        let copied = page.next == nil ? page.rows.reduce(0) { $0 + $1.bytes } : .max
                        begin(copied: copied, source: source, then: then)
                    }
                }
            }
        }
    }

    private func begin(copied: Int64, source: Source?, then: @escaping StorageCallback<Outcome>) {
        Self.reserveRoom(for: StoredType(version.head.contentType), copied: copied, in: key, loop) { [self] failure in
            guard let failure else { return announce(source: source, then: then) }
            then(WriteRefusal(failure) == nil ? .failure(failure) : .success(.overQuota))
        }
    }

    private func announce(source: Source?, then: @escaping StorageCallback<Outcome>) {
        CompletedUpload.announce(loop, key, id) { [self] failure in
            if let failure { return then(.failure(failure)) }
            let find = source.map { SegmentCopies.finder($0.copies, at: $0.place, loop, original: findOriginal) }
            copyAll(find ?? findOriginal) { [self] failure in
                if let failure { then(.failure(failure)) } else { finish(then: then) }
            }
        }
    }

    private func finish(then: @escaping StorageCallback<Outcome>) {
        guard outcome == .complete else { return then(.success(outcome)) }
        CompletedUpload.write(loop, key, id, etag: version.head.visibleETag, nil, version: version.id.text) {
            then(Result(unless: $0).map { .complete })
        }
    }

    // MARK: Copying

    private func copyAll(_ find: @escaping LinkedRead.Finder, then: @escaping (StorageFailure?) -> Void) {
        guard let link = version.head.link else {
            return copySegments(of: version.head, at: version.place, as: nil, find, then: then)
        }
        let name = link.target(from: key.account)
        // A lock does not keep another account from deleting its data.
        guard name.account == key.account else { return then(nil) }
        let step = Step(
            name: name, accepts: link.accepts, isManifest: link.largeETag != nil,
            copy: SegmentCopies(id: id, holder: version.place.object).name(of: name),
            find: SegmentCopies.finder(id, at: version.place, loop, original: find), depth: 0, links: 1)
        take(step, then: then)
    }

    /// Nested manifests go one at a time, or the number of transfers would multiply with each level.
    private func take(_ steps: [Step], then: @escaping (StorageFailure?) -> Void) {
        segmentCount += steps.count
        guard segmentCount <= Self.maxSegments else {
            return then(StorageFailure(.busy, "a locked large object has more than \(Self.maxSegments) segments"))
        }
        func takeNested(_ rest: ArraySlice<Step>) {
            guard let step = rest.first else { return then(nil) }
            take(step) { failure in
                if let failure { then(failure) } else { takeNested(rest.dropFirst()) }
            }
        }
        let plain = steps.filter { !$0.isManifest }
        loop.runAll(plain.count) { [self] index, done in
            take(plain[index], then: done)
        } then: { result in
            if case .failure(let failure) = result { return then(failure) }
            takeNested(steps.filter(\.isManifest)[...])
        }
    }

    private func take(_ step: Step, then: @escaping (StorageFailure?) -> Void) {
        let read = LinkedRead(loop, wanted: .head, newest: true, walk: LinkWalk(stopsAtLinks: true), find: step.find)
        read.start(step.name) { [self] result in
            loop.afterOthers { [self] in
                read.end()
                switch result {
                case .success(let found) where step.isMet(by: found.object):
                    var (next, isDangling) = (step, false)
                    next.onMissing = {
                        isDangling = true
                        step.onMissing?()
                    }
                    // Readers use a copy at once, so what it refers to comes first. They would prefer the copy of a
                    // wrong symlink to its repaired original.
                    follow(found.object, at: found.read.target, next) { [self] failure in
                        guard failure == nil, !isDangling else { return then(failure) }
                        copy(
                            found.object.unmodified(since: found.reply.timestamp), at: found.read.target, step,
                            then: then)
                    }
                case .failure(let error) where error.kind != .notFound:
                    then(StorageFailure(.unreachable, "a segment cannot be read"))
                case .success, .failure:
                    outcome = .incomplete
                    step.onMissing?()
                    then(nil)
                }
            }
        }
    }

    /// Encrypted bytes stay as they are, so this needs no key.
    private func copy(
        _ object: ObjectHead, at source: ObjectTarget, _ step: Step, then: @escaping (StorageFailure?) -> Void
    ) {
        guard source.object != step.copy || source.container != key.container else { return then(nil) }
        let stored = StoredType(object.contentType)
        var type = StoredType(visible: stored.visible, whole: stored.whole, link: stored.link)
        type.whole?.upload = nil
        type.modified = stored.modified
        // The manifest has the ETag of what the link leads to.
        if step.depth > 0 { type.link?.etag = nil }
        if type.whole != nil || type.link?.target(from: key.account).account == key.account { type.segmentCopies = id }
        let needed = [ObjectMetadata.staticLargeObject, ObjectMetadata.linkTarget, S3Item.encryption]
        let place = key.beside(step.copy)
        ObjectTransfer.run(
            loop, source, to: { head, _ in head.etag == object.etag && head.link == object.link ? place : nil },
            amend: { [type] head in
                head.contentType = type.bytes
                head.deleteAt = 0
                // The readers of a symlink get its target's metadata.
                head.headers.removeAll { !needed.contains($0.name) && (step.depth > 0 || S3Item.isOne($0.name)) }
            },
            sharesBody: type.whole == nil,
            completion: { outcome in
                switch outcome {
                case .copied: then(nil)
                case .missing: then(.contended)
                case .unavailable(let failure): then(failure)
                }
            })
    }

    // MARK: Finding the segments

    private func follow(
        _ object: ObjectHead, at place: ObjectTarget, _ step: Step, then: @escaping (StorageFailure?) -> Void
    ) {
        if object.isStaticManifest { return copySegments(of: object, at: place, as: step, findOriginal, then: then) }
        guard let target = object.link?.target(from: key.account), target.account == key.account else {
            return then(nil)
        }
        var next = step
        next.name = target
        next.copy = SegmentCopies(id: id, holder: step.copy).name(of: target)
        next.find = SegmentCopies.finder(object.segmentCopies, at: place, loop, original: findOriginal)
        next.links += 1
        take(next, then: then)
    }

    /// - Parameter step: `nil` for the version's own manifest.
    private func copySegments(
        of manifest: ObjectHead, at place: ObjectTarget, as step: Step?, _ original: @escaping LinkedRead.Finder,
        then: @escaping (StorageFailure?) -> Void
    ) {
        let withParts = LinkedRead.finder(partsOf: manifest.upload, at: place, otherwise: original)
        let find = SegmentCopies.finder(manifest.segmentCopies, at: place, loop, original: withParts)
        let copies = SegmentCopies(id: id, holder: step?.copy ?? place.object)
        let depth = (step?.depth ?? 0) + 1
        // No reader gets further.
        guard depth <= SegmentStream.deepest else { return then(nil) }
        var read: ObjectRead?
        func end(_ text: ByteBuffer?) {
            loop.afterOthers { [self] in
                read.take()?.end()
                guard let text, let segments = LeftSegments.objects(in: Array(text.readableBytesView)) else {
                    return then(StorageFailure(.unreachable, "a manifest cannot be read"))
                }
                var seen: Set<ObjectName> = []
                let found = segments.compactMap { segment -> Step? in
                    let name = segment.name(in: key.account)
                    guard seen.insert(name).inserted else { return nil }
                    return Step(
                        name: name, accepts: segment.isMet, isManifest: segment.isManifest,
                        copy: copies.name(of: name), find: find, depth: depth)
                }
                take(found, then: then)
            }
        }
        read = ObjectRead(loop, target: place, wanted: .body) { outcome in
            guard case .found(let reply) = outcome, (try? ObjectHead(decoding: reply.head))?.etag == manifest.etag
            else { return end(nil) }
            read?.gather(reply, then: end)
        }
        read?.start()
    }
}
