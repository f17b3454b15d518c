package import Ring

/// The places of versions, parts and other records of a container, which follow from their names.
extension ObjectTarget {
    /// Returns `nil` if the policy has no ring.
    ///
    /// - Parameter policy: of the container. The name of a part can choose another.
    package init?(
        cluster: Cluster, policy: UInt8, account: [UInt8], container: [UInt8], containerHash: PathHash? = nil,
        layoutVersion: UInt64 = 0, object: [UInt8]
    ) {
        let named = UploadName.policy(of: object)
        self.init(
            cluster: cluster, policy: named ?? policy, containerPolicy: policy,
            account: account, container: container,
            containerHash: containerHash ?? cluster.hasher.hash(account: account, container: container),
            layoutVersion: layoutVersion, object: object)
        if named != nil { self = with(bodyPolicy: named) }
    }

    /// Another record of the same container.
    package func beside(_ name: [UInt8]) -> ObjectTarget {
        let named = UploadName.policy(of: name)
        return ObjectTarget(beside: self, object: name, policy: named ?? containerPolicy).with(bodyPolicy: named)
    }

    /// Where a version of this key is stored.
    package func version(_ id: VersionID) -> ObjectTarget { beside(VersionName.encode(object, id)) }

    /// The key that clients know, of which this may be a version.
    var named: ObjectTarget { VersionName.decode(object).map { beside($0.object) } ?? self }

    /// Whether clients could have given its name. The names of versions, uploads and parts begin with a zero byte.
    var isKey: Bool { object.first != 0 }
}
