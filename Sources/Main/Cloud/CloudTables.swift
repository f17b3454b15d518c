import NIOCore
import BlockStorage
import CloudBackups
import ClusterMap
import Compute
import Cryptography
import Daemon
import Databases
import Identity
import Images
import KeyManager
import Metering
import Networking
import Orchestration
import Placement
import PlatformKit
import Proxy
import SQL
import StorageWire
import VirtualDisk

/// The databases of all services of a node, in files or on a server.
struct CloudTables: Sendable {
    /// The storage policies that can hold disks and backups, with a hidden container in one of them.
    struct Stores: Sendable {
        let policies: @Sendable () -> [StoragePolicy]
        let open: @Sendable (_ container: String, _ policy: UInt8) -> any DiskStore
        /// For the store's other containers and objects.
        let proxy: (eventLoop: any EventLoop, proxy: NIOLoopBound<ProxyLoop>)

        var consistent: [UInt8] { policies().filter { !$0.isEventual }.map(\.index).sorted() }

        /// In the policy with the lowest number, so that a new default policy hides no backups.
        func archive() throws -> BackupArchive {
            guard let policy = consistent.first else {
                throw CommandError("the store has no strongly consistent storage policy for the backups")
            }
            return BackupArchive(store: open(BackupArchive.container, policy))
        }

        /// Reads an object through this node's proxy, as the services and guests' disks do. It is written once.
        func healthCheck(of node: String) -> HealthCheck {
            let failure = Finding.problem(
                "store-unreadable",
                "This node cannot read an object from the store, so images and disks are unavailable",
                fix: "Start the nodes and repair the devices that `ringfort status` names.")
            return HealthCheck("store", every: .seconds(15), grace: .seconds(10), failure: failure) { _ in
                guard let policy = consistent.first else { return }
                let (store, body) = (open("health", policy), ByteBuffer(string: node))
                if try store.get(node) == nil { _ = try store.put(node, body, if: .absent) }
            }
        }
    }

    let directory: ClusterDirectory
    let server: String?

    /// By the name of the file or schema, each before those that it uses.
    private func all(disks: @escaping @Sendable () -> [Int: any DiskStore]) -> [(
        name: String, tables: ServiceTables
    )] {
        [
            (OrchestrationAssembly.database, OrchestrationService.tables),
            (DatabaseAssembly.database, DatabaseService.tables),
            (ComputeAssembly.database, ComputeService.tables.keeping(ComputeService.revocations)),
            (PlacementAssembly.database, PlacementService.tables),
            (
                BlockStorageAssembly.database,
                BlockStorageService.tables(stores: disks).keeping(BlockStorageService.revocations)
            ),
            (NetworkingAssembly.database, NetworkingService.tables.keeping(NetworkingService.revocations)),
            (KeyManagerAssembly.database, KeyManagerService.tables.keeping(KeyManagerService.revocations)),
            (MeteringAssembly.database, MeteringService.tables),
            (MeteringAssembly.relayDatabase, EventRelay.tables),
            ("images", ImagesService.tables.keeping(ImagesService.revocations)),
            (
                "identity",
                IdentityService.tables(secrets: CloudFiles.secrets(directory)).keeping(IdentityService.revocations)
            ),
        ]
    }

    func path(_ name: String) -> String { CloudFiles.database(of: name, directory, server: server) }

    /// Whether the server has no cloud.
    func isEmptyServer() throws -> Bool {
        try server != nil && !Database.hasRows(in: IdentityService.userTable, at: path("identity"))
    }

    /// Whether the server, or else the files, have no cloud.
    func isEmpty() throws -> Bool {
        try server == nil ? IdentityDatabase.isEmpty(file: path("identity")) : isEmptyServer()
    }

    func sequence() throws -> DatabaseSequence {
        let databases = try directory.storedMap()?.nodes.compactMap(\.cloudDatabase) ?? []
        return DatabaseSequence(
            path: path(DatabaseSequence.database),
            isOnly: databases.dropFirst().allSatisfy { $0 != .sqlite && $0 == databases.first })
    }

    /// Copies each file to the server, unless that has the service's tables.
    func moveFromFiles() throws {
        for (name, tables) in all(disks: { [:] }).reversed() {
            let file = CloudFiles.database(of: name, directory, server: nil)
            try Database.move(from: file, to: path(name), migrations: tables.migrations)
        }
        try Database.move(
            from: CloudFiles.database(of: DatabaseSequence.database, directory, server: nil),
            to: path(DatabaseSequence.database), migrations: DatabaseSequence.migrations)
    }

    /// - Parameter clock: the node's own. A command goes by the node's file.
    func backups(in stores: Stores, clock: WallClock? = nil) throws -> CloudBackups {
        let all = self.all {
            Dictionary(stores.consistent.map { (Int($0), stores.open("volumes", $0)) }) { first, _ in first }
        }
        let services = all.map { name, tables -> CloudBackups.Service in
            var service = CloudBackups.Service(name, path: path(name), tables)
            if name == KeyManagerAssembly.database {
                service.afterLoss = KeyManagerService.afterLoss(KeyManagerAssembly.copies(in: stores))
            }
            return service
        }
        return CloudBackups(
            services: services, sequence: try sequence(),
            archive: try stores.archive(), scratch: "\(CloudFiles.directory(directory))/copies",
            world: .system(clock: clock ?? ClockFile(directory).clock))
    }

    /// What sends the backups to these targets.
    func offsiteCopies(
        to targets: BackupTargets, in stores: Stores, clock: WallClock? = nil, days: @escaping @Sendable () -> Int
    ) throws -> OffsiteCopies {
        let identity = try directory.open()
        let purposes = all(disks: { [:] }).flatMap { $0.tables.recovery?.keyPurposes ?? [] }
        let clusterKeys = [identity.accessKey] + identity.accessKey.former
        let pairs = purposes.map { purpose in (purpose, clusterKeys.map { $0.derive(purpose) }) }
        let derived = Dictionary(pairs) { first, _ in first }
        return OffsiteCopies(
            cloud: identity.clusterID, days: days,
            keys: {
                var keys = derived
                keys[IdentityRecovery.keyPurpose] = try IdentityRecovery.credentialKeys(
                    in: CloudFiles.secrets(directory))
                return keys
            }, parts: try parts(in: stores, targets: targets),
            targets: {
                try targets.all().map { target in
                    OffsiteCopies.Target(name: target.name, endpoint: target.endpoint, isDefault: target.isDefault) {
                        try targets.lastChange(at: target.name)
                    }
                }
            }, backups: { try backups(in: stores, clock: clock) })
    }
}

extension ProxyAssembly {
    var cloudStores: CloudTables.Stores {
        CloudTables.Stores(
            policies: { [self] in storagePolicies }, open: { [self] in diskStore(container: $0, policy: $1) },
            proxy: loops[loops.count - 1])
    }
}
