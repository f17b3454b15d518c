import Access
package import StorageWire

/// Extends a bucket's default encryption to the segments of its Swift large objects.
///
/// Clients upload segments before the manifest, so only a container's name can tell whose segments it holds.
/// `B_segments` and `B+segments` inherit the default of `B`. A manifest is refused if other segments are less protected.
package enum SegmentEncryption {
    private static let suffixes: [StaticString] = ["_segments", "+segments"]

    /// The containers that inherit a bucket's default.
    static func containers(of bucket: [UInt8]) -> [[UInt8]] { suffixes.map { bucket + "\($0)".utf8 } }

    /// Whether a container is the bucket itself, or inherits its default.
    package static func hasDefault(of bucket: [UInt8], _ container: [UInt8]) -> Bool {
        container == bucket || self.bucket(of: container) == bucket
    }

    /// The bucket whose default a container inherits.
    static func bucket(of container: [UInt8]) -> [UInt8]? {
        let suffix = suffixes.first {
            container.count > $0.utf8CodeUnitCount && container.suffix($0.utf8CodeUnitCount).equals($0)
        }
        return suffix.map { Array(container.dropLast($0.utf8CodeUnitCount)) }
    }

    /// Finds how new objects of a container are encrypted: by its own default, or by a stronger one that it inherits.
    static func findDefault(
        of container: TableTarget, own: Encryption?, _ loop: ProxyLoop,
        then: @escaping (Result<Encryption?, StorageFailure>) -> Void
    ) {
        guard let bucket = bucket(of: container.container) else { return then(.success(own)) }
        readDefault(of: TableTarget(cluster: loop.cluster, account: container.account, container: bucket), loop) {
            then($0.map { .ofCopy(from: $0, keepsKey: true, default: own) })
        }
    }

    /// Whether a static large object in a bucket with this default may have the segment.
    package static func allows(_ segment: ObjectHead, default demanded: Encryption?) -> Bool {
        segment.size == 0 || EncryptionStrength(segment.bodyLock?.method) >= EncryptionStrength(demanded)
    }

    /// Fails with a `WriteRefusal` unless future segments of a dynamic large object get the protection of its bucket.
    ///
    /// - Parameter manifest: the value of `X-Object-Manifest`.
    package static func check(
        manifest: [UInt8], in bucket: ContainerFacts, _ loop: ProxyLoop, then: @escaping (StorageFailure?) -> Void
    ) {
        let name = Array(PercentEncoding.decoded(manifest).prefix { $0 != UInt8(ascii: "/") })
        check(containers: [name], in: bucket, loop, then: then)
    }

    /// The same for a static manifest from container sync, whose segments may arrive after it.
    package static func check(
        syncedManifest: [UInt8], in bucket: ContainerFacts, _ loop: ProxyLoop, then: @escaping (StorageFailure?) -> Void
    ) {
        let segments = StaticSegments(syncedManifest)
        var names: Set<[UInt8]> = []
        while case .segment(let segment) = segments.next() {
            guard case .object(let object) = segment.content else {
                return then(WriteRefusal.unencryptedSegments.failure)
            }
            names.insert(object.container)
        }
        check(containers: names.sorted { $0.lexicographicallyPrecedes($1) }[...], in: bucket, loop, then: then)
    }

    private static func check(
        containers: ArraySlice<[UInt8]>, in bucket: ContainerFacts, _ loop: ProxyLoop,
        then: @escaping (StorageFailure?) -> Void
    ) {
        let others = containers.drop { $0 == bucket.head.container }
        guard bucket.encryption != nil, let name = others.first else { return then(nil) }
        let container = TableTarget(cluster: loop.cluster, account: bucket.head.account, container: name)
        func decide(_ result: Result<Encryption?, StorageFailure>) {
            switch result {
            case .failure(let failure): then(failure)
            case .success(let encryption) where EncryptionStrength(encryption) < EncryptionStrength(bucket.encryption):
                then(WriteRefusal.unencryptedSegments.failure)
            case .success: loop.afterOthers { check(containers: others.dropFirst(), in: bucket, loop, then: then) }
            }
        }
        readDefault(of: container, loop) { result in
            guard case .success(let own) = result else { return decide(result) }
            findDefault(of: container, own: own, loop, then: decide)
        }
    }

    private static func readDefault(
        of container: TableTarget, _ loop: ProxyLoop, then: @escaping (Result<Encryption?, StorageFailure>) -> Void
    ) {
        TableRead.run(loop, container, acceptsMinority: loop.cluster.acceptsMinority) { outcome in
            switch outcome {
            case .unavailable(let failure): then(.failure(failure))
            case .state(let state):
                let own = state.isLive ? state.head?.encryption : nil
                then(.success(own ?? loop.requiredEncryption(in: container.account)))
            }
        }
    }
}
