import Access
package import StorageWire

/// Extends a bucket's default encryption to the segments of its Swift large objects.
///
/// Clients upload segments before the manifest, so only a container's name can tell whose segments it holds.
/// `B_segments` and `B+segments` inherit the default of `B`. A manifest is refused if other segments are less protected.
package enum SegmentEncryption {
    /// The containers that inherit a bucket's default.
    static func containers(of bucket: [UInt8]) -> [[UInt8]] { SegmentContainer.allCases.map { $0.name(of: bucket) } }

    /// Whether a container is the bucket itself, or inherits its default.
    package static func hasDefault(of bucket: [UInt8], _ container: [UInt8]) -> Bool {
        container == bucket || self.bucket(of: container) == bucket
    }

    /// The bucket whose default a container inherits.
    static func bucket(of container: [UInt8]) -> [UInt8]? { SegmentContainer.split(container)?.bucket }

    /// Finds how new objects of a container are encrypted: by its own default, or by a stronger one that it inherits.
    static func findDefault(of container: TableTarget, own: Encryption?, _ loop: ProxyLoop)
        async throws(OperationError) -> Encryption?
    {
        guard let name = bucket(of: container.container) else { return own }
        let bucket = TableTarget(cluster: loop.cluster, account: container.account, container: name)
        return .ofCopy(from: try await readDefault(of: bucket, loop), keepsKey: true, default: own)
    }

    /// Whether a static large object in a bucket with this default may have the segment.
    package static func allows(_ segment: ObjectHead, default demanded: Encryption?) -> Bool {
        segment.size == 0 || EncryptionStrength(segment.bodyLock?.method) >= EncryptionStrength(demanded)
    }

    /// Throws `unencryptedSegments` unless future segments of a dynamic large object get the protection of its bucket.
    ///
    /// - Parameter manifest: the value of `X-Object-Manifest`.
    package static func check(manifest: [UInt8], in bucket: ContainerFacts, _ loop: ProxyLoop)
        async throws(OperationError)
    {
        let name = Array(PercentEncoding.decoded(manifest).prefix { $0 != UInt8(ascii: "/") })
        try await check(containers: [name], in: bucket, loop)
    }

    /// The same for a static manifest from container sync, whose segments may arrive after it.
    package static func check(syncedManifest: [UInt8], in bucket: ContainerFacts, _ loop: ProxyLoop)
        async throws(OperationError)
    {
        let segments = StaticSegments(syncedManifest)
        var names: Set<[UInt8]> = []
        while case .segment(let segment) = segments.next() {
            guard case .object(let object) = segment.content else { throw .unencryptedSegments }
            names.insert(object.container)
        }
        try await check(containers: names.sorted { $0.lexicographicallyPrecedes($1) }, in: bucket, loop)
    }

    private static func check(containers: [[UInt8]], in bucket: ContainerFacts, _ loop: ProxyLoop)
        async throws(OperationError)
    {
        guard bucket.encryption != nil else { return }
        for name in containers where name != bucket.head.container {
            let container = TableTarget(cluster: loop.cluster, account: bucket.head.account, container: name)
            let own = try await readDefault(of: container, loop)
            let encryption = try await findDefault(of: container, own: own, loop)
            guard EncryptionStrength(encryption) >= EncryptionStrength(bucket.encryption) else {
                throw .unencryptedSegments
            }
            await loop.yield()
        }
    }

    private static func readDefault(of container: TableTarget, _ loop: ProxyLoop) async throws(OperationError)
        -> Encryption?
    {
        let state = try await loop.replicas.read(container, acceptsMinority: loop.cluster.acceptsMinority)
        let own = state.isLive ? state.head?.encryption : nil
        return own ?? loop.requiredEncryption(in: container.account)
    }
}
