import Access
package import StorageWire

extension ObjectHead {
    /// A fork has none of its parent's locks, grants, expiry times or state of replication.
    private static let notInherited = [
        S3Item.retention, S3Item.legalHold, deletionIntentItem, S3Item.accessControlList, S3Item.owner, S3Item.expiry,
        S3Item.replication, S3Item.replicaOrigin, S3Item.sourceKey, S3Item.removedMarker, S3Item.arrival,
    ]

    /// The head of a snapshot's record, as that of a fork. What had expired at the snapshot's time stays expired.
    func forked(into fork: ObjectTarget, of parent: BucketBase.Parent) -> ObjectHead {
        var head = moved(to: fork)
        head.headers.removeAll { Self.notInherited.contains($0.name) }
        if deleteAt > parent.time.seconds { head.deleteAt = 0 }
        let moves =
            [(container, fork.container)]
            + parent.segments.map { ($0.name(of: container), $0.name(of: fork.container)) }
        func forked(_ name: [UInt8]) -> [UInt8]? { moves.first { $0.0 == name }?.1 }
        if let path = dynamicManifest.map({ PercentEncoding.decoded($0) }), link == nil, !isStaticManifest {
            let segments = Array(path.prefix { $0 != Self.slash })
            // A pair that changes nothing notes that they are shared; see `SharedSegments`.
            guard let own = forked(segments) else {
                return head.with(Self.renamedItem, segments + [Self.slash] + segments)
            }
            let moved = own + path.dropFirst(segments.count)
            head = head.with(ObjectMetadata.manifest, PercentEncoding.encoded(moved))
        }
        guard link != nil || isStaticManifest && upload == nil else { return head }
        let pairs = renamed.map { [$0.old, forked($0.new) ?? $0.new] } + moves.map { [$0.0, $0.1] }
        let names = pairs.prefix(Self.maxRenamed).flatMap { $0 }
        return head.with(Self.renamedItem, Array(names.joined(separator: [Self.slash])))
    }

    /// The same head under another name.
    func moved(to target: ObjectTarget) -> ObjectHead {
        var head = self
        (head.account, head.container, head.object) = (target.account, target.container, target.object)
        return head
    }
}

/// A fork's inherited symlinks and static manifests still name the parent. An item says what they mean instead, so that
/// this outlasts every rewrite of the record.
extension ObjectHead {
    /// Pairs of containers, the one that is named and the one that is meant, with slashes between all.
    package static let renamedItem = Array("s3-renamed".utf8)
    private static let maxRenamed = 32
    private static let slash = UInt8(ascii: "/")

    /// Whether it is a symlink or a manifest that a fork has inherited.
    package var hasInheritedLinks: Bool { item(Self.renamedItem) != nil }

    private var renamed: [(old: [UInt8], new: [UInt8])] {
        let names = item(Self.renamedItem)?.split(separator: Self.slash) ?? []
        return (0..<names.count / 2).map { (Array(names[2 * $0]), Array(names[2 * $0 + 1])) }
    }

    /// What one of its segments' names, or its target's, means.
    func meaning(of name: ObjectName) -> ObjectName {
        guard name.account == account, let pair = renamed.first(where: { $0.old == name.container }) else {
            return name
        }
        return ObjectName(account: account, container: pair.new, object: name.object)
    }

    /// Of an inherited static manifest: whether its segments in a container are also those of the parent.
    package func sharesSegments(in name: [UInt8]) -> Bool {
        guard hasInheritedLinks, name != container else { return false }
        return SegmentContainer.split(name)?.bucket != container || !renamed.contains { $0.new == name }
    }

    /// Its symlink as clients are to see it.
    package var meantLink: ObjectKind.Link? {
        guard let link, hasInheritedLinks else { return link }
        let target = meaning(of: link.target(from: account))
        return ObjectKind.Link(
            path: PercentEncoding.encoded(target.container + [Self.slash] + target.object), account: link.account,
            etag: link.etag, size: link.size, largeETag: link.largeETag)
    }

    /// Its `X-Object-Manifest` as clients are to see it.
    package var shownDynamicManifest: [UInt8]? {
        guard let path = dynamicManifest.map({ PercentEncoding.decoded($0) }) else { return nil }
        let segments = Array(path.prefix { $0 != Self.slash })
        guard segments != container, renamed.contains(where: { $0.old == segments && $0.new == segments }) else {
            return dynamicManifest
        }
        return PercentEncoding.encoded(SharedSegments.alias(of: segments) + path.dropFirst(segments.count))
    }

    /// `meaning(of:)` for the text of its static manifest.
    func meaning(ofManifest text: [UInt8]) -> [UInt8] {
        renamed.reduce(text) { StaticManifest.moving($0, from: $1.old, to: $1.new) }
    }
}
