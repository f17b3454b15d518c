import Access
import ClusterMap
import Daemon
import Glibc
import JSON
package import LocalNode
import Ring

/// Restores a backup into a stopped node of the same cluster, or recreates the node that it was taken from.
///
/// The archive is unpacked and verified, and every refusal is raised, before anything in the target changes.
package struct RestoreBackup {
    let target: ClusterDirectory
    /// The PostgreSQL database that the services are to use, if not the one in the backup.
    let database: String?
    /// Whether to use the PostgreSQL database as it is instead of loading the dump.
    let keepsDatabase: Bool
    let isForced: Bool
    /// Whether a rollback also gives back the access that has been taken away since the backup.
    package var liftsRevocations = false

    /// What has been restored.
    package struct Outcome {
        /// Whether the node itself was recreated.
        package var isWholeNode: Bool
        package var hasServices: Bool
        /// Where the previous databases and keys were moved.
        package var previousCloud: String?
    }

    package init(target: ClusterDirectory, database: String?, keepsDatabase: Bool, isForced: Bool) {
        self.target = target
        self.database = database
        self.keepsDatabase = keepsDatabase
        self.isForced = isForced
    }

    /// Restores the archive that `input` holds.
    package func run(from input: FileStream) throws -> Outcome {
        try ClusterDirectory.makeDirectory(target.path)
        let lock: DirectoryLock
        do { lock = try DirectoryLock(directory: target.path) } catch {
            throw CommandError("stop the node before restoring: \(error)")
        }
        defer { withExtendedLifetime(lock) {} }
        return try StagingDirectory.with(in: target) { staging in
            let names = try NodeArchive.extract(from: input, to: staging.directory.path)
            return try restore(staging.directory, names: names)
        }
    }

    /// What the backup's manifest says. Those from before 1.0 have no sequence.
    struct Facts: Decodable {
        let created: Int
        let sequence: Int?
    }

    private func restore(_ backup: ClusterDirectory, names: [String]) throws -> Outcome {
        guard let manifest = try AtomicFile.read(backup.file(CreateBackup.manifestName), limit: 1 << 16),
            let identity = try backup.load()
        else { throw CommandError("this is not a Ringfort backup") }
        let facts = try JSONFile("the backup", version: CreateBackup.formatVersion).decode(Facts.self, from: manifest)
        let original = try MemberFile.open(backup)
        let isWholeNode = try check(backup, identity)
        let hasServices = names.contains { $0.hasPrefix("cloud/") }
        let url = try restoreDatabase(backup, original: original?.cloudDatabase)

        var outcome = Outcome(isWholeNode: isWholeNode, hasServices: hasServices)
        if hasServices {
            outcome.previousCloud = try replaceCloud(with: backup)
            try mark(manifest: facts, hasDump: names.contains(PostgreSQLDump.fileName), replaced: outcome.previousCloud)
        }
        if isWholeNode {
            if original != nil { try MemberFile.note(cloudDatabase: url, in: backup) }
            try recreateNode(from: backup, identity, facts: facts)
        } else {
            try mergeUsers(backup.users(identity).load(), into: target, identity)
            let credentials = "credentials.env"
            if names.contains(credentials), access(target.file(credentials), F_OK) != 0 {
                try move(backup.file(credentials), target.file(credentials))
            }
            if hasServices { try enableServices(as: original, database: url) }
        }
        try AtomicFile.syncDirectory(target.path)
        return outcome
    }

    /// The node catches up with its disks when it starts, for which it has to know how old it is.
    private func recreateNode(from backup: ClusterDirectory, _ identity: ClusterIdentity, facts: Facts) throws {
        // Users that have outlasted `cluster.json` know of later removals. Those of a failed start have another key.
        if let survivors = try? target.users(identity).load(), !survivors.isEmpty {
            try mergeUsers(survivors, into: backup, identity)
        }
        let replacement = Replacement(in: target)
        for name in try target.stateFiles().reversed() + target.builderFiles where !name.hasPrefix("cloud/") {
            try replacement.put(nil, as: name)
        }
        let created = min(max(facts.created, 0), 1 << 40)
        var record = StateRecord(sequence: facts.sequence ?? created * 1000)
        record.keepsOptions = database != nil
        try record.write(to: target)
        // cluster.json comes last: until it is there, an interrupted restore can be repeated.
        for name in try backup.stateFiles() where !name.hasPrefix("cloud/") {
            try move(backup.file(name), target.file(name))
        }
    }

    /// Refuses a target that the backup must not go into. Returns whether the target has no node yet.
    private func check(_ backup: ClusterDirectory, _ identity: ClusterIdentity) throws -> Bool {
        var present = try target.load()
        if present?.clusterID != identity.clusterID, target.isLeftByFailedStart { present = nil }
        if let present, present.clusterID != identity.clusterID || present.key != identity.key {
            throw CommandError(
                present.clusterID == identity.clusterID
                    ? "\(target.path) has another key than the backup. Unpack it with tar, save its key with "
                        + "`ringfort backup key FILE --data DIR`, and start the node with --recovery-key-file FILE"
                    : "\(target.path) belongs to another cluster. Restore into a new directory. To give this cloud a "
                        + "lost one's users and settings, run `ringfort cloud recover TARGET`.")
        }
        let hasServices = ClusterDirectory.isDirectory(backup.file("cloud"))
        if hasServices, !isForced, !replacedEntries.isEmpty {
            throw CommandError(
                "\(target.file("cloud")) already has service data. Add --force to replace it; it is kept under another name"
            )
        }
        if present != nil {
            let role = try MemberFile.open(target).flatMap { try target.storedMap()?.node($0.node)?.role }
            guard !hasServices || role?.hasAPI == true else {
                throw CommandError(
                    "\(target.path) is not a cluster node that serves clients, so it cannot run the services")
            }
            return false
        }
        guard try isForced || (backup.storedMap()?.nodes.count ?? 1) == 1 else {
            throw CommandError(
                "the backup is from a cluster of several nodes, and an old copy of a node must not rejoin it. Restore "
                    + "into a surviving node, or run `ringfort join` first, stop that node and restore into it. "
                    + "With its disks, start it with --recovery-key-file instead. "
                    + "Add --force only if no node has its data directory any more")
        }
        return true
    }

    /// Loads the dump unless the database has survived. Returns the services' PostgreSQL URL; `nil` means SQLite.
    private func restoreDatabase(_ backup: ClusterDirectory, original: String?) throws -> String? {
        guard let original, access(backup.file(PostgreSQLDump.fileName), F_OK) == 0 else {
            guard database == nil, !keepsDatabase else {
                throw CommandError(
                    "this backup has no PostgreSQL dump. Restore it without database options; "
                        + "`ringfort up --cloud-database` can import the SQLite files afterwards")
            }
            return original
        }
        let dump = PostgreSQLDump(url: database ?? original)
        if keepsDatabase { try dump.expectSchemas() } else { try dump.load(from: backup.file(PostgreSQLDump.fileName)) }
        return dump.url
    }

    /// What a restore replaces in the target's `cloud`. Directories of volumes and caches are not in a backup, and stay.
    private var replacedEntries: [String] {
        ClusterDirectory.entries(of: target.file("cloud")).filter { name in
            name.hasSuffix("-keys") || !ClusterDirectory.isDirectory(target.file("cloud/\(name)"))
        }
    }

    private func replaceCloud(with backup: ClusterDirectory) throws -> String? {
        let (cloud, replaced) = (target.file("cloud"), replacedEntries)
        let aside = replaced.isEmpty ? nil : "\(cloud).before-restore-\(WallClock.system.ticks)"
        if let aside {
            try ClusterDirectory.makeDirectory(aside)
            for name in replaced { try move("\(cloud)/\(name)", "\(aside)/\(name)") }
            try AtomicFile.syncDirectory(aside)
        }
        try ClusterDirectory.makeDirectory(cloud)
        for name in try ClusterDirectory.readEntries(of: backup.file("cloud")) {
            let source = backup.file("cloud/\(name)")
            if ClusterDirectory.isDirectory(source) { try AtomicFile.syncDirectory(source) }
            try move(source, "\(cloud)/\(name)")
        }
        try AtomicFile.syncDirectory(cloud)
        return aside
    }

    /// Adds the users that the node lacks. Later changes win, so a user removed since the backup stays removed.
    private func mergeUsers(_ others: UserFile, into directory: ClusterDirectory, _ identity: ClusterIdentity) throws {
        let lines = others.page(differingFrom: [], after: [], limit: .max).lines
        _ = try directory.users(identity).edit { users throws(UserFile.Failure) in try users.merge(lines) }
    }

    /// Makes the node start the services. Its own port and public URL take precedence over those in the backup.
    private func enableServices(as original: MemberFile?, database: String?) throws {
        var member = try MemberFile.openOrCreate(target)
        member.cloudPort = member.cloudPort ?? original?.cloudPort
        member.cloudDatabase = database
        member.frontend.cloudPublicURL = member.frontend.cloudPublicURL ?? original?.frontend.cloudPublicURL
        try member.write(to: target)
    }

    private func move(_ source: String, _ destination: String) throws {
        guard rename(source, destination) == 0 else {
            throw FileError(operation: "rename", path: destination, code: errno)
        }
    }
}
