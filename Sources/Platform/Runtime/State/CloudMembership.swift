import Access
package import ClusterMap
import Daemon
import Glibc
package import Identity
package import LocalNode
package import Logging
import Membership
package import Node
import SQL
import Synchronization

/// Keeps the nodes of a cluster on one cloud: one node with SQLite, or any number on one PostgreSQL database.
///
/// The cluster map records each node's database. On PostgreSQL a thread follows changes of the shared keys.
package final class CloudMembership: Sendable {
    private let member: MemberContext
    private let server: String?
    private let logger: Logger
    private let moveTables: @Sendable (_ server: String) throws -> Void
    private let isClosed = Atomic(false)

    private static let tickMicroseconds: UInt32 = 500_000
    private static let ticksBetweenMapUpdates = 20

    /// - Parameters:
    ///   - server: the PostgreSQL URL; `nil` for SQLite.
    ///   - moveTables: copies the services' files to a server that lacks their tables.
    package init(
        _ member: MemberContext, server: String?, logger: Logger,
        moveTables: @escaping @Sendable (_ server: String) throws -> Void
    ) {
        self.member = member
        self.server = server
        self.logger = logger
        self.moveTables = moveTables
    }

    private var node: String { member.map.nodeID }
    private var file: String { CloudFiles.database(of: "identity", member.directory, server: nil) }
    private var others: [MapNode] { member.map.map?.cloudNodes(except: node) ?? [] }
    private var keys: SharedKeys { Self.keys(member.directory, member.identity) }

    /// Checks that the services may run here, and prepares database and keys. Call it before opening them.
    package func join() throws -> CloudDatabase {
        let hasUsedServer = try MemberFile.openOrCreate(member.directory).cloudDatabase != nil
        let hasFile = access(file, F_OK) == 0
        do {
            guard let server else {
                // An earlier release let several nodes run on SQLite, and those keep starting.
                try register(.sqlite) { hasFile && !hasUsedServer }
                return .sqlite
            }
            // Checked before the database is opened: once it has tables, the other node's rows would not be imported.
            if let other = others.first, !hasFile, !hasUsedServer,
                try !Database.hasTables(at: CloudFiles.database(of: "identity", member.directory, server: server))
            {
                throw Self.refusal(other)
            }
            let database = CloudDatabase.postgreSQL(id: try open(server, hasUsedServer: hasUsedServer))
            // Nodes on SQLite move to the server one by one, and without a majority the map does not show it yet.
            try register(database) {
                hasUsedServer || !others.isEmpty && others.allSatisfy { $0.cloudDatabase == .sqlite }
            }
            return database
        } catch let error where error is CommandError || error is DatabaseOwner.Refusal {
            // The port is remembered, and would keep the node from starting without the services.
            if !hasFile, !hasUsedServer { try Self.forgetPort(in: member.directory) }
            throw CommandError("\(error)")
        }
    }

    /// With SQLite, call it once the database has caught up with its backups. Joining a server does the same.
    func shareKeysWithFile() throws {
        guard server == nil else { return }
        try ClusterDirectory.makeDirectory(CloudFiles.directory(member.directory))
        try keys.shareCredentialKeys(withFile: file)
    }

    private func open(_ server: String, hasUsedServer: Bool) throws -> String {
        let own = CloudFiles.directory(member.directory)
        try ClusterDirectory.makeDirectory(own)
        chmod(own, 0o700)
        try moveTables(server)
        let owner = DatabaseOwner(
            cluster: member.identity.clusterID, node: node, members: Set(member.map.map?.nodes.map(\.id) ?? [node]))
        return try keys.join(
            CloudFiles.database(of: "identity", member.directory, server: server), as: owner,
            hasUsedServer: hasUsedServer, file: file, isRestored: !RestoreMarks(member.directory).isEmpty)
    }

    /// A node that already runs on its database is never refused, and does not wait for the other nodes.
    private func register(_ database: CloudDatabase, isEstablished: () -> Bool) throws {
        func conflict() -> MapNode? { member.map.map?.cloudConflict(for: node, on: database) }
        guard !isEstablished() else {
            guard let other = conflict() else { return }
            return logger.error(
                "Another node runs the OpenStack services on a different database; users, tokens and images are not shared",
                metadata: ["node": "\(other.name)"])
        }
        if conflict() == nil, member.map.map?.node(node)?.cloudDatabase != database {
            // The change decides between nodes that start together. Without a majority it is made later.
            _ = try? MapChanger(member.map).change(.setCloudDatabase(node: node, database, force: false))
        }
        if let other = conflict(), !isEstablished() { throw Self.refusal(other) }
    }

    private static func refusal(_ other: MapNode) -> CommandError {
        let advice =
            other.cloudDatabase == .sqlite
            ? "on its own SQLite database. Start this node without --cloud-database, and the cluster runs PostgreSQL "
                + "itself. To use your own, restart \(other.name) with --cloud-database URL first"
            : other.controlRole != nil
                ? "on the cluster's own PostgreSQL. Start this node without --cloud-database"
                : "on a PostgreSQL database. Give this node the same database with --cloud-database"
        return CommandError(
            "node \(other.name) already runs the OpenStack services \(advice). If \(other.name) is gone for good, "
                + "remove it with `ringfort node remove`")
    }

    package static func forgetPort(in directory: ClusterDirectory) throws {
        var file = try MemberFile.openOrCreate(directory)
        file.cloudPort = nil
        try file.write(to: directory)
    }

    // MARK: While the services run

    /// Follows the shared keys and keeps the node's entry in the cluster map, until `close`.
    package func start(_ identity: IdentityService, on database: CloudDatabase) throws {
        _ = try ServiceThread(named: "cloud member") { [self] in
            var (revision, isFailing, tick): (UInt64?, Bool, Int) = (nil, false, 0)
            while !isClosed.load(ordering: .relaxed) {
                if tick.isMultiple(of: Self.ticksBetweenMapUpdates) { Self.record(database, of: member) }
                do {
                    if server != nil { revision = try keys.follow(identity, after: revision) }
                    isFailing = false
                } catch {
                    if !isFailing {
                        logger.warning("Failed to refresh the token keys", metadata: ["error": "\(error)"])
                    }
                    isFailing = true
                }
                tick += 1
                usleep(Self.tickMicroseconds)
            }
        }
    }

    package func close() { isClosed.store(true, ordering: .relaxed) }

    /// Corrects the node's entry in the background; `nil` if it runs no services.
    package static func record(_ database: CloudDatabase?, of member: MemberContext) {
        guard let entry = member.map.map?.node(member.map.nodeID), entry.cloudDatabase != database else { return }
        member.map.propose(.setCloudDatabase(node: entry.id, database, force: true)) { _ in }
    }

    // MARK: Commands

    /// Rotates the token keys: those of all nodes if they are shared, else those in the directory.
    package static func rotateKeys(in directory: ClusterDirectory, endsTokens: Bool) throws {
        let isMember = access(directory.file("member.json"), F_OK) == 0
        if isMember, let server = try MemberFile.openOrCreate(directory).databaseForCommand,
            let identity = try directory.load(),
            try keys(directory, identity).rotate(
                CloudFiles.database(of: "identity", directory, server: server), endsTokens: endsTokens,
                now: WallClock.system.seconds)
        {
            return
        }
        try FernetKeys.rotate(directory: CloudFiles.keys(directory), endsTokens: endsTokens)
    }

    private static func keys(_ directory: ClusterDirectory, _ identity: ClusterIdentity) -> SharedKeys {
        SharedKeys(
            clusterKey: identity.accessKey, tokenDirectory: CloudFiles.keys(directory),
            credentialDirectory: CloudFiles.secrets(directory))
    }
}
