package import Cryptography
package import JSON
package import PlatformKit
package import ServiceAPI
package import VirtualDisk

/// What the block storage service needs from the node that runs it.
package struct BlockStorageConfiguration: Sendable {
    /// A file, or a schema on a PostgreSQL server.
    let database: String
    /// For the `file` driver and for images that are being converted.
    let directory: String
    let nodeID: String
    let hostName: String
    let clusterKey: ClusterKey
    let policies: @Sendable () -> [BulkPlace]
    /// The objects of virtual disks, by storage policy.
    let disks: @Sendable (_ policy: Int) -> any DiskStore
    /// The objects of backups, by storage policy.
    let backups: @Sendable (_ policy: Int) -> any DiskStore
    let images: LocalService
    /// `nil` until the compute service has started, which it does after this one.
    let compute: @Sendable () -> LocalService?
    let caller: @Sendable (_ token: String) throws -> Caller?
    /// Returns true once the broker has taken the notification.
    let publish: @Sendable (JSONValue) -> Bool
    /// Threads for operations that take a moment, and for those that copy data.
    let work, copying: LongWork
    /// The threads for one backup target, by its name. Without it, such operations use `work`.
    package var workAtTarget: (@Sendable (_ target: String) -> LongWork)?
    let world: World
    /// The free share of the fullest device in the store. Blocks.
    package var freeShare: @Sendable () throws -> Double = { 1 }
    /// Names this cloud at backup targets.
    package var clusterID = ""
    /// Whether the upgrade from 1.0 is unfinished.
    package var hasRelease1Nodes: @Sendable () -> Bool = { false }
    /// The other services' parts of the trash.
    package var otherBins: [TrashBin] = []
    /// Returns `nil` for a user who has been deleted.
    package var userName: @Sendable (_ id: String) throws -> String? = { _ in nil }
    /// `nil` until the database service has started.
    package var databases: @Sendable () -> LocalService? = { nil }
    /// `nil` until the key manager has started.
    package var keys: @Sendable () -> (any KeyService)? = { nil }
    /// Whether all new volumes of a project have to be encrypted. Does not block.
    package var requiresEncryption: @Sendable (_ project: String) -> Bool = { _ in false }

    package init(
        database: String, directory: String, nodeID: String, hostName: String, clusterKey: ClusterKey,
        policies: @escaping @Sendable () -> [BulkPlace], disks: @escaping @Sendable (Int) -> any DiskStore,
        backups: @escaping @Sendable (Int) -> any DiskStore, images: LocalService,
        compute: @escaping @Sendable () -> LocalService? = { nil },
        caller: @escaping @Sendable (String) throws -> Caller?, publish: @escaping @Sendable (JSONValue) -> Bool,
        work: @escaping LongWork, copying: LongWork? = nil, world: World
    ) {
        self.database = database
        self.directory = directory
        self.nodeID = nodeID
        self.hostName = hostName
        self.compute = compute
        self.copying = copying ?? work
        self.clusterKey = clusterKey
        self.policies = policies
        self.disks = disks
        self.backups = backups
        self.images = images
        self.caller = caller
        self.publish = publish
        self.work = work
        self.world = world
    }

    static func fileDirectory(in directory: String) -> String { "\(directory)/volumes" }

    var fileDirectory: String { Self.fileDirectory(in: directory) }
    var scratchDirectory: String { "\(directory)/scratch" }
}
