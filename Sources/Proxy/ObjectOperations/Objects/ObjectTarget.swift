package import NIOCore
package import Ring
package import S3Protocol
package import StorageWire

/// An object's name and the places that it belongs to.
package struct ObjectTarget {
    package let account: [UInt8]
    package let container: [UInt8]
    package let object: [UInt8]
    /// Whether the reader sees it after it has expired, until it is removed.
    var opensExpired = false
    /// Whether the reader sees a `PendingVersion` as it is stored.
    var showsPending = false
    /// The bucket that has admitted a write to it; see `BucketAdmission`.
    var bucket: ContainerFacts?
    /// Set if a client's upload to it is bound by the quotas of `bucket`.
    package var quotaCheck: NIOLoopBoundBox<QuotaCheck>?
    /// Whether a write brings back one of its versions as it was stored.
    package var isRestore = false
    /// Of its container, but for parts that have left it (`UploadName.policy`).
    package let policy: UInt8
    private let containerPolicy: UInt8
    package let hash: PathHash
    package let containerHash: PathHash
    /// The table that gets its row. Any of the container's will do, because one that has been replaced forwards it.
    private var rowTable: PathHash
    /// Of the container's shards, as far as it is known.
    var layoutVersion: UInt64 = 0
    /// The rings that the operation works with, also if others come meanwhile.
    private let cluster: Cluster
    /// Devices of the object's primaries.
    package let primaries: [UInt16]
    /// Whether its storage policy lets handoffs count.
    let isEventual: Bool
    /// What becomes of the object when another one takes its name.
    package var versioning = Versioning.off
    /// Whether the container may have versions, also if it keeps no new ones.
    var hasVersions = false
    /// Whether writes and deletions replace its `NullVersion`: those of the S3 API, where versions are not kept any more.
    package var isSuspended = false
    /// How its body is to be encrypted; `nil`: not at all.
    package var encryption: Encryption?
    /// Who needs the right to the key of `encryption`; `nil` if the store itself writes.
    package var keyUser: NIOLoopBound<any KeyUser>?
    /// What an `ObjectTransfer` to it has to be protected with at least; `nil`: the body stays as it is stored.
    var transferEncryption: Encryption?
    /// That versions can be locked, if the container wants that.
    package var lock: LockConfiguration?
    /// Whether it is written, or repaired by a read, also on a full device.
    package var reserveAccess = ReserveAccess.none
    /// Who hears of what becomes of it; `nil`: nobody.
    /// Setting it to `nil` hides a change from listeners too.
    package var events: EventSource? { didSet { if events == nil { agent = nil } } }
    /// `nil` if listeners do not hear of it.
    var agent: Agent?
    /// Set if another site's replication writes it; see `ReplicaOrigin`.
    package var replicaOrigin: [UInt8]?
    /// Set if that site also says which version it is.
    package var replica: IncomingReplica?
    /// See `newVersionID`.
    var isSecondSite = false
    /// What it is called when the object is made.
    package var creation = NotificationRules.Event.put

    /// Handoffs that are asked at most.
    private static let mostHandoffs = 16

    /// - Parameter containerHash: when it is known.
    /// - Returns: `nil` when the policy has no ring.
    package init?(
        cluster: Cluster, policy: UInt8, account: [UInt8], container: [UInt8], containerHash: PathHash? = nil,
        object: [UInt8]
    ) {
        containerPolicy = policy
        let policy = UploadName.policy(of: object) ?? policy
        guard let ring = cluster.objects[policy] else { return nil }
        self.cluster = cluster
        self.account = account
        self.container = container
        self.object = object
        self.policy = policy
        hash = cluster.hasher.hash(account: account, container: container, object: object)
        self.containerHash = containerHash ?? cluster.hasher.hash(account: account, container: container)
        rowTable = self.containerHash
        primaries = ring.devices(of: hash)
        isEventual = cluster.isEventual(policy)
    }

    /// Where a version of the object is kept.
    package func version(_ id: VersionID) -> ObjectTarget {
        var version = ObjectTarget(self, object: VersionName.encode(object, id))
        version.replicaOrigin = replicaOrigin
        return version
    }

    /// An object of the same container of which no versions are kept.
    package func beside(_ name: [UInt8]) -> ObjectTarget {
        var target = ObjectTarget(self, object: name)
        target.versioning = .off
        return target
    }

    /// A link in the same storage policy. It has no name and no row.
    func link(_ hash: PathHash) -> ObjectTarget { ObjectTarget(self, object: [], link: hash) }

    var mayShareBodies: Bool { !isEventual }

    var compresses: Bool { cluster.policies.contains { $0.index == policy && $0.compresses } }

    /// Another object of the same container.
    private init(_ other: ObjectTarget, object: [UInt8], link: PathHash? = nil) {
        cluster = other.cluster
        account = other.account
        container = other.container
        self.object = object
        containerPolicy = other.containerPolicy
        policy = link == nil ? UploadName.policy(of: object) ?? containerPolicy : other.policy
        hash = link ?? cluster.hasher.hash(account: account, container: container, object: object)
        containerHash = other.containerHash
        rowTable = containerHash
        layoutVersion = other.layoutVersion
        primaries = cluster.objects[policy]?.devices(of: hash) ?? []
        isEventual = cluster.isEventual(policy)
        opensExpired = other.opensExpired
        reserveAccess = other.reserveAccess
        bucket = other.bucket
        quotaCheck = other.quotaCheck
        transferEncryption = other.transferEncryption
        keyUser = other.keyUser
    }

    /// Where its fragments go, if its storage policy uses erasure coding.
    var fragments: FragmentPlacement? { cluster.fragments.isEmpty ? nil : cluster.fragments[policy] }

    package func address(_ index: Int) -> ObjectAddress {
        ObjectAddress(device: primaries[index], policy: policy, hash: hash)
    }

    /// Sends its row straight to its shard. Not during a write: all its rows have to go to one table.
    mutating func route(by loop: ProxyLoop) {
        guard layoutVersion > 0 || !loop.shards.isEmpty else { return }
        loop.shards.expect(layoutVersion, loop, account: account, container: container, hash: containerHash)
        rowTable = loop.shards[containerHash]?.table(of: object) ?? containerHash
    }

    func routed(by loop: ProxyLoop) -> ObjectTarget {
        var target = self
        target.route(by: loop)
        return target
    }

    /// The container replica that the object replica `index` writes its row to: that of its own device, where there is one.
    /// Indices past the object's replicas are those of the extra rows; see `WriteQuorum`.
    package func row(_ index: Int) -> RowTarget? {
        guard !object.isEmpty else { return nil }
        let containers = cluster.containers.primaries(of: rowTable)
        let device =
            containers.partner(of: index, in: primaries, nodes: cluster.containers.nodes)
            ?? containers.withoutPartner(in: primaries, nodes: cluster.containers.nodes).dropFirst(
                max(0, index - primaries.count)
            ).first
        return device.map { RowTarget(device: $0, container: rowTable) }
    }

    /// A write to its replicas and their rows.
    var writeShape: ReplicatedWrite.Shape {
        var shape = ReplicatedWrite.Shape(replicas: primaries.count)
        (shape.bucket, shape.object) = (bucket, object)
        let containers = cluster.containers.primaries(of: rowTable)
        if primaries.count > containers.count {
            shape.rowDevices = primaries.indices.compactMap {
                containers.partner(of: $0, in: primaries, nodes: cluster.containers.nodes)
            }
        } else if !object.isEmpty {
            shape.extraRows = containers.count - primaries.count
        }
        return shape
    }

    /// The row that the object replica `index` writes, for when it can't: `head` is `nil` for a deletion.
    func putRow(_ index: Int, _ head: ObjectHead?, _ timestamp: Timestamp) -> PutRow? {
        guard let target = row(index) else { return nil }
        let value = head.map { ObjectRowValue(etag: $0.etag, contentType: $0.contentType).encoded() } ?? ByteBuffer()
        return PutRow(
            table: TableAddress(device: target.device, kind: .container, hash: target.container),
            row: TableRow(
                name: object, timestamp: timestamp, deleted: head == nil, policy: policy, bytes: head?.size ?? 0,
                count: head == nil ? 0 : TableRow.count(ofObject: object), value: value),
            reserveAccess: reserveAccess)
    }

    /// The first handoff device for the primary `index`; each primary has its own.
    package func handoff(index: Int) -> UInt16? {
        guard index < Self.mostHandoffs else { return nil }
        return cluster.objects[policy]?.handoffDevice(of: hash, place: index)
    }

    /// The devices that may have the object, in the order in which they are asked for it: primaries first, and of those the nearest.
    var holders: [UInt16] {
        let nearest = cluster.nearestFirst(primaries)
        guard isEventual, let ring = cluster.objects[policy] else { return nearest }
        let handoffs = ring.handoffs(of: ring.partition(of: hash)).prefix(Self.mostHandoffs)
        return nearest + handoffs.map { UInt16(truncatingIfNeeded: $0) }
    }
}

extension ObjectTarget {
    /// The object by the name that clients know, of which this may be a version.
    var named: ObjectTarget { VersionName.decode(object).map { beside($0.object) } ?? self }

    /// Whether it is a version, or a key that may hold the null version.
    var mayBeVersion: Bool { versioning == .kept || VersionName.decode(object) != nil }

    /// The same object for a delete. Its markers, pointers and events are written also on a full device.
    package var forDeletion: ObjectTarget {
        var target = self
        target.reserveAccess = .essential
        return target
    }

    /// The same object for a reader who sees it after it has expired.
    var withExpired: ObjectTarget {
        var target = self
        target.opensExpired = true
        return target
    }
}
