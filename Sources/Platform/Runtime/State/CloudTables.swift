package import NIOCore
package import CloudBackups
import ClusterMap
package import Daemon
import Identity
package import PlatformKit
package import Proxy
import SQL
import StorageWire
package import VirtualDisk

/// The databases of all services of a node, in files or on a server.
package struct CloudTables: Sendable {
    /// The storage policies that can hold disks and backups, with a hidden container in one of them.
    package struct Stores: Sendable {
        package let policies: @Sendable () -> [StoragePolicy]
        package let open: @Sendable (_ container: String, _ policy: UInt8) -> any DiskStore
        /// For the store's other containers and objects.
        package let proxy: (eventLoop: any EventLoop, proxy: NIOLoopBound<ProxyLoop>)

        package init(
            policies: @escaping @Sendable () -> [StoragePolicy],
            open: @escaping @Sendable (String, UInt8) -> any DiskStore,
            proxy: (eventLoop: any EventLoop, proxy: NIOLoopBound<ProxyLoop>)
        ) {
            self.policies = policies
            self.open = open
            self.proxy = proxy
        }

        package var consistent: [UInt8] { policies().filter { !$0.isEventual }.map(\.index).sorted() }

        /// In the policy with the lowest number, so that a new default policy hides no backups.
        package func archive() throws -> DatabaseArchive {
            guard let policy = consistent.first else {
                throw CommandError("the store has no strongly consistent storage policy for the backups")
            }
            return DatabaseArchive(store: open(DatabaseArchive.container, policy))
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

    package let directory: ClusterDirectory
    package let server: String?

    package init(directory: ClusterDirectory, server: String?) {
        self.directory = directory
        self.server = server
    }

    /// Each before those that it uses.
    package func all(stores: Stores?) -> [CloudBackups.Service] {
        let identity = IdentityService.tables(secrets: CloudFiles.secrets(directory))
        return ServiceRegistry.all.reversed().flatMap { $0.state(in: self, stores: stores) }
            + [
                database(EventRelay.databaseName, EventRelay.tables),
                database("identity", identity.keeping(IdentityService.revocations)),
            ]
    }

    /// - Parameter name: of its file or schema.
    package func database(_ name: String, _ tables: ServiceTables) -> CloudBackups.Service {
        CloudBackups.Service(name, path: path(name), tables)
    }

    /// Of all databases.
    package var paths: [String] { all(stores: nil).map(\.path) + [path(DatabaseSequence.database)] }

    package func path(_ name: String) -> String { CloudFiles.database(of: name, directory, server: server) }

    /// Whether the server has no cloud.
    package func isEmptyServer() throws -> Bool {
        try server != nil && !Database.hasRows(in: IdentityService.userTable, at: path("identity"))
    }

    /// Whether the server, or else the files, have no cloud.
    package func isEmpty() throws -> Bool {
        try server == nil ? IdentityDatabase.isEmpty(file: path("identity")) : isEmptyServer()
    }

    package func sequence() throws -> DatabaseSequence {
        let databases = try directory.storedMap()?.nodes.compactMap(\.cloudDatabase) ?? []
        return DatabaseSequence(
            path: path(DatabaseSequence.database),
            isOnly: databases.dropFirst().allSatisfy { $0 != .sqlite && $0 == databases.first })
    }

    /// Copies each file to the server, unless that has the service's tables.
    func moveFromFiles() throws {
        for service in all(stores: nil).reversed() {
            let file = CloudFiles.database(of: service.name, directory, server: nil)
            try Database.move(from: file, to: service.path, migrations: service.tables.migrations)
        }
        try Database.move(
            from: CloudFiles.database(of: DatabaseSequence.database, directory, server: nil),
            to: path(DatabaseSequence.database), migrations: DatabaseSequence.migrations)
    }

    /// - Parameter clock: the node's own. A command goes by the node's file.
    package func backups(in stores: Stores, clock: WallClock? = nil) throws -> CloudBackups {
        CloudBackups(
            services: all(stores: stores), sequence: try sequence(),
            archive: try stores.archive(), scratch: "\(CloudFiles.directory(directory))/copies",
            world: .system(clock: clock ?? ClockFile(directory).clock))
    }
}

extension ProxyAssembly {
    package var cloudStores: CloudTables.Stores {
        CloudTables.Stores(
            policies: { [self] in storagePolicies }, open: { [self] in diskStore(container: $0, policy: $1) },
            proxy: loops[loops.count - 1])
    }
}
