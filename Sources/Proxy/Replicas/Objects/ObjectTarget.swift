import Daemon
import ErasureCoding
import NIOCore
package import Ring
package import StorageWire

/// Lets a write take effect only in the container that has admitted it.
package protocol WriteAdmission: AnyObject, Sendable {
    /// Whether what was known of the container at the admission may be out of date by now.
    func needsCheck(on loop: ReplicaLoop) -> Bool
    func checkBeforeWrite(to object: [UInt8], on loop: ReplicaLoop) async throws(OperationError)
    func checkAfterWrite(to target: ObjectTarget, at time: Timestamp, size: Int64, on loop: ReplicaLoop)
        async throws(OperationError)
}

/// What is known of a container's snapshots and its base. Only the epoch means something to the replicas.
package protocol ContainerHistory: AnyObject, Sendable {
    var epoch: UInt64 { get }
}

/// A stored name, and the devices that hold its record and its row.
package struct ObjectTarget: Sendable {
    /// What keeps other writes from coming between the steps of a write. A `WritePlan` sets them for its key.
    struct Guards: OptionSet {
        let rawValue: UInt8
        /// A deletion that took its timestamp earlier may still be under way. After a replica's restart, only a durable
        /// reservation would refuse it.
        static let durableReservations = Guards(rawValue: 1)
        /// A change of the head reserves the record, so that it is never based on a head that another has replaced.
        static let reservedUpdates = Guards(rawValue: 2)
    }

    package let account: [UInt8]
    package let container: [UInt8]
    package let object: [UInt8]
    /// The storage policy of the record, which is mostly that of its container.
    package let policy: UInt8
    let containerPolicy: UInt8
    /// The storage policy of the container's large bodies, if it was converted.
    private var containerBodyPolicy: UInt8?
    /// Takes precedence for this record alone.
    private(set) var ownBodyPolicy: UInt8?
    package let hash: PathHash
    package let containerHash: PathHash
    /// The devices of the record's replicas.
    package let primaries: [UInt16]
    /// Whether its storage policy lets handoffs count.
    let isEventual: Bool
    /// Whether it is written, or repaired by a read, also on a full device.
    package private(set) var reserveAccess = ReserveAccess.none
    private(set) var admission: (any WriteAdmission)?
    private(set) var guards = Guards()
    /// `nil` for a plain container, and for a writer that has not read the container's head.
    private(set) var containerHistory: (any ContainerHistory)?
    private var isStamped = true
    /// Set if the upgrade was finished after the target was made, as during a long upload.
    private var hasSeenUpgrade = false
    /// The version of the container's shards, as far as it is known.
    private let layoutVersion: UInt64
    /// The table that gets its row. Any of the container's will do, because one that has been replaced forwards it.
    private var rowTable: PathHash
    /// An operation keeps its rings, even if others arrive meanwhile.
    private let cluster: Cluster

    private static let maxHandoffs = 16

    /// Returns `nil` if the policy has no ring.
    init?(
        cluster: Cluster, policy: UInt8, containerPolicy: UInt8, account: [UInt8], container: [UInt8],
        containerHash: PathHash, layoutVersion: UInt64, object: [UInt8]
    ) {
        guard let ring = cluster.objects[policy] else { return nil }
        self.cluster = cluster
        self.account = account
        self.container = container
        self.object = object
        self.policy = policy
        self.containerPolicy = containerPolicy
        self.containerHash = containerHash
        self.layoutVersion = layoutVersion
        hash = cluster.hasher.hash(account: account, container: container, object: object)
        rowTable = containerHash
        primaries = ring.devices(of: hash)
        isEventual = cluster.isEventual(policy)
    }

    /// Another record in the same container, with the same admission. It has no devices if the policy has no ring.
    init(beside other: ObjectTarget, object: [UInt8], policy: UInt8, hash: PathHash? = nil) {
        cluster = other.cluster
        account = other.account
        container = other.container
        self.object = object
        self.policy = policy
        containerPolicy = other.containerPolicy
        containerBodyPolicy = other.containerBodyPolicy
        containerHash = other.containerHash
        layoutVersion = other.layoutVersion
        self.hash = hash ?? cluster.hasher.hash(account: account, container: container, object: object)
        rowTable = containerHash
        primaries = cluster.objects[policy]?.devices(of: self.hash) ?? []
        isEventual = cluster.isEventual(policy)
        reserveAccess = other.reserveAccess
        admission = other.admission
        containerHistory = other.containerHistory
    }

    /// A link that holds a body. It has no name and no row.
    func link(_ hash: PathHash, in policy: UInt8) -> ObjectTarget {
        ObjectTarget(beside: self, object: [], policy: policy, hash: hash)
    }

    consuming func with(containerBodyPolicy: UInt8?) -> ObjectTarget {
        self.containerBodyPolicy = containerBodyPolicy
        return self
    }

    /// The same record, whose large body goes to this storage policy. With `nil` it stays as it is.
    consuming func with(bodyPolicy: UInt8?) -> ObjectTarget {
        if let bodyPolicy { ownBodyPolicy = bodyPolicy }
        return self
    }

    package consuming func with(reserveAccess: ReserveAccess) -> ObjectTarget {
        self.reserveAccess = reserveAccess
        return self
    }

    /// The same record for a deletion, whose markers, pointers and events are written also on a full device.
    package var forDeletion: ObjectTarget { with(reserveAccess: .essential) }

    package consuming func admitted(by admission: (any WriteAdmission)?) -> ObjectTarget {
        self.admission = admission
        return self
    }

    consuming func guarded(by guards: Guards) -> ObjectTarget {
        self.guards = guards
        return self
    }

    consuming func with(containerHistory: (any ContainerHistory)?) -> ObjectTarget {
        self.containerHistory = containerHistory
        return self
    }

    /// The same record for writes that pass every fence, because no snapshot can be changed by them.
    package consuming func unstamped() -> ObjectTarget {
        isStamped = false
        return self
    }

    /// What its writes tell the devices. A history proves that the upgrade is finished.
    var stamp: ContainerEpoch? {
        guard isStamped, cluster.formats >= .release1Point1 || hasSeenUpgrade || containerHistory != nil else {
            return nil
        }
        return ContainerEpoch(container: containerHash, epoch: containerHistory?.epoch ?? 0)
    }

    /// The admission, if it has to be checked at this moment.
    func expiredAdmission(on loop: ReplicaLoop) -> (any WriteAdmission)? {
        admission?.needsCheck(on: loop) == true ? admission : nil
    }

    /// The storage policy that a large body is written to. If that is not the record's, the body is a link there.
    var bodyPolicy: UInt8 { ownBodyPolicy ?? containerBodyPolicy ?? policy }
    var mayShareBodies: Bool { !isEventual && !cluster.isEventual(bodyPolicy) }
    var compresses: Bool { cluster.policies.contains { $0.index == bodyPolicy && $0.compresses } }
    /// Where its fragments go, if its storage policy uses erasure coding.
    var fragments: FragmentPlacement? { cluster.fragments.isEmpty ? nil : cluster.fragments[policy] }
}

// MARK: - Devices

extension ObjectTarget {
    package func address(_ index: Int) -> ObjectAddress {
        ObjectAddress(device: primaries[index], policy: policy, hash: hash)
    }

    /// The first handoff device for the primary `index`. Each primary has its own.
    package func handoff(index: Int) -> UInt16? {
        guard index < Self.maxHandoffs else { return nil }
        return cluster.objects[policy]?.handoffDevice(of: hash, place: index)
    }

    /// The devices that may have the record, in the order in which a read asks them: the nearest primary first.
    var holders: [UInt16] {
        let nearest = cluster.nearestFirst(primaries)
        guard isEventual, let ring = cluster.objects[policy] else { return nearest }
        let handoffs = ring.handoffs(of: ring.partition(of: hash)).prefix(Self.maxHandoffs)
        return nearest + handoffs.map { UInt16(truncatingIfNeeded: $0) }
    }

    /// Sends its row straight to its shard. All rows of one write must go to one table, so call it before the write.
    mutating func route(by loop: ReplicaLoop) {
        if cluster.formats < .release1Point1 { hasSeenUpgrade = loop.cluster.formats >= .release1Point1 }
        guard layoutVersion > 0 || !loop.shards.isEmpty else { return }
        loop.shards.expect(layoutVersion, loop, account: account, container: container, hash: containerHash)
        rowTable = loop.shards[containerHash]?.table(of: object) ?? containerHash
    }

    consuming func routed(by loop: ReplicaLoop) -> ObjectTarget {
        route(by: loop)
        return self
    }

    /// The table replica that the record's replica `index` writes its row to: the one on its own device, if any.
    /// Indices past the record's replicas are those of the extra rows; see `WriteQuorum`.
    package func row(_ index: Int) -> RowTarget? {
        guard !object.isEmpty else { return nil }
        let (containers, nodes) = (cluster.containers.primaries(of: rowTable), cluster.containers.nodes)
        let device =
            containers.partner(of: index, in: primaries, nodes: nodes)
            ?? containers.withoutPartner(in: primaries, nodes: nodes).dropFirst(max(0, index - primaries.count)).first
        return device.map { RowTarget(device: $0, container: rowTable) }
    }

    /// The row of the replica `index`, for when that replica cannot write it. `head` is `nil` for a deletion.
    func putRow(_ index: Int, _ head: ObjectHead?, _ timestamp: Timestamp) -> PutRow? {
        guard let target = row(index) else { return nil }
        let value = head.map { ObjectRowValue(etag: $0.etag, contentType: $0.contentType).encoded() } ?? ByteBuffer()
        return PutRow(
            table: TableAddress(device: target.device, kind: .container, hash: target.container),
            row: TableRow(
                name: object, timestamp: timestamp, deleted: head == nil, policy: policy,
                bytes: TableRow.bytes(ofObject: object, size: head?.size ?? 0),
                count: head == nil ? 0 : TableRow.count(ofObject: object), value: value),
            reserveAccess: reserveAccess)
    }

    /// A write to its replicas and their rows. A reservation has a timestamp of its own, which takes precedence.
    func writeShape(at timestamp: Timestamp? = nil, under held: ObjectReservation.Held? = nil) -> ReplicatedWrite.Shape
    {
        var shape = ReplicatedWrite.Shape(replicas: primaries.count)
        shape.admission = admission
        shape.object = object
        shape.isEventual = isEventual
        shape.timestamp = held?.timestamp ?? timestamp
        shape.reserved = held?.replicas
        shape.far = held?.far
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
}
