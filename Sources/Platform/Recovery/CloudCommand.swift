import ArgumentParser
import AuditLog
import BlockStorage
import CloudBackups
import ClusterDisks
import ClusterMap
import ControlNode
import Encoding
import Glibc
import JSON
import Launch
import Logging
import Login
import NIOCore
import PlatformKit
import Proxy
import SQL
import ServiceAssemblies
import StoreClient
import VolumeBackups

/// `ringfort cloud`
struct CloudCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cloud",
        abstract: "Back the OpenStack services' database up, restore it, or recover a lost cloud.",
        discussion: """
            The nodes back the database up into the store every hour, and soon after servers, volumes, images, \
            keys or access rights change. Run these commands on any running node with the OpenStack services.
            """,
        subcommands: [Backup.self, Restore.self, RecoverCommand.self])

    struct Backup: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "backup", abstract: "Take and list backups of the database.",
            subcommands: [Create.self, List.self])

        /// Help and status 0 would let a script believe that it has a backup.
        func run() throws { throw ValidationError("Use `ringfort cloud backup create` or `list`.") }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "List the backups, oldest first.")

        @OptionGroup var options: RunningStoreOptions
        @Option(help: ArgumentHelp("List the copies at this backup target, of all clouds.", valueName: "name"))
        var target: String?

        func run() throws {
            if let target { return try reportingErrors { try list(at: target) } }
            let found = try withStores(options) { stores in
                let archive = try stores.archive()
                return try archive.names().map { (name: $0, bytes: (try? archive.manifest(of: $0))?.bytes) }
            }
            guard !options.json else {
                let backups: [JSONValue] = found.map {
                    ["name": "\($0.name)".stored, "time": Moment.text($0.name.time).stored, "bytes": $0.bytes.stored]
                }
                return print((["backups": .array(backups)] as JSONValue).text)
            }
            guard !found.isEmpty else {
                return print("There is no backup yet. `ringfort cloud backup create` takes one.")
            }
            var table = TextTable("NAME", "TIME", "SIZE")
            for (name, bytes) in found {
                table.add("\(name)", Moment.text(name.time), bytes.map(Terminal.size) ?? "unreadable")
            }
            print(table)
        }

        private func list(at name: String) throws {
            guard let target = try BackupTargetCommand.targets(options.data).all().first(where: { $0.name == name })
            else { throw CommandError("there is no backup target \(name)") }
            let entries = try OffsiteArchive(target.endpoint).entries()
            guard !options.json else {
                let backups: [JSONValue] = entries.map {
                    ["name": "\($0.name)".stored, "time": Moment.text($0.name.time).stored, "cloud": $0.cloud.stored]
                }
                return print((["backups": .array(backups)] as JSONValue).text)
            }
            guard !entries.isEmpty else { return print("The target has no backup of a cloud's database.") }
            let own = try ClusterDirectory(options.data).open().clusterID
            var table = TextTable("NAME", "TIME", "CLOUD")
            for entry in entries {
                let cloud = "\(entry.cloud.prefix(8))\(entry.cloud == own ? " (this one)" : "")"
                table.add("\(entry.name)", Moment.text(entry.name.time), cloud)
            }
            print(table)
        }
    }

    struct Create: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Take a backup now, and copy it to the backup targets.")

        @OptionGroup var options: RunningStoreOptions

        func run() throws {
            let tables = try tables(options)
            guard try !tables.isEmpty() else { throw CommandError("the database is empty") }
            guard try RestoreMarks(tables.directory).isEmpty else {
                throw CommandError("the services have not started since the data directory was restored")
            }
            let (name, copies) = try withStores(options) { stores in
                // So that the copies have the latest audit records. Without them, they are still worth making.
                if (try? BackupTargetCommand.targets(options.data).all().isEmpty) == false {
                    _ = try? options.ask { try AuditClient($0, in: tables.directory).flush($0.map().nodes) }
                }
                let name = try tables.backups(in: stores).create(.manual)
                // The nodes prune the copies.
                let copies = try tables.offsiteCopies(to: BackupTargetCommand.targets(options.data), in: stores) { 0 }
                return (name, try copies.copy(name))
            }
            copies.failures.forEach(ProgressLog().step)
            let value: JSONValue = [
                "name": "\(name)".stored, "targets": copies.targets.stored, "problems": copies.failures.stored,
            ]
            let copied = copies.targets.isEmpty ? "" : ", and copied it to \(copies.targets.joined(separator: ", "))"
            print(options.json ? value.text : "Took the backup \(name)\(copied).")
        }
    }

    struct Restore: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "restore",
            abstract: "Restore a backup on all nodes, while they and their guests keep running.",
            discussion: """
                Users, projects, networks, flavors and quotas go back to the backup. Servers, volumes, images, stacks \
                and databases stay as they are now, with the networks and projects that they need, unless their rows \
                are lost. The command lists those that are newer than the backup. The present rows are backed up first.

                Access that has been taken away since the backup stays so: a deleted user comes back disabled, and \
                passwords, deleted credentials, removed roles and firewall rules stay as they are now. The command \
                lists each of these revocations.

                Examples:
                  ringfort cloud restore 20261228T080004Z --dry-run
                  ringfort cloud restore latest
                """)

        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "A name from `ringfort cloud backup list`, or latest.") var backup: String
        @Flag(help: "Only list what would be restored, removed and kept.") var dryRun = false
        @Flag(help: "Also give back the access that has been taken away since the backup.")
        var liftRevocations = false
        @Option(
            help: ArgumentHelp("Your own new, empty PostgreSQL database, which replaces a lost one.", valueName: "url"))
        var cloudDatabase: String?
        @Flag(help: "Every control node has lost the cluster's own PostgreSQL: create it again on this one.")
        var newDatabase = false

        func validate() throws {
            guard backup == "latest" || BackupName(backup) != nil else {
                throw ValidationError(
                    "a backup is named as in `ringfort cloud backup list`, such as 20261228T080004Z, or latest")
            }
            if let cloudDatabase, !OptionValues.isPostgreSQL(cloudDatabase) {
                throw ValidationError(
                    "--cloud-database is postgresql://user:password@host/name, with %23 for a # in it")
            }
            guard !newDatabase || !dryRun && cloudDatabase == nil else {
                throw ValidationError("--new-database goes with neither --dry-run nor --cloud-database")
            }
        }

        func run() throws {
            // Suspended with Ctrl-Z, it would keep every write of the cloud waiting.
            signal(SIGTSTP, SIG_IGN)
            let tables = try tables(options, server: cloudDatabase)
            let (name, report) = try withStores(options) { stores in
                let backups = try tables.backups(in: stores)
                let names = try backups.archive.names().filter { $0.kind != .beforeRestore }
                guard let name = backup == "latest" ? names.last : BackupName(backup),
                    try backups.archive.manifest(of: name) != nil
                else { throw CommandError("there is no such backup: `ringfort cloud backup list` lists them") }
                if newDatabase { try ControlPlaneAssembly.createAgain(options, tables) }
                let report = try backups.restore(
                    name, isEmpty: tables.isEmpty(), isDryRun: dryRun, liftsRevocations: liftRevocations)
                return (name, report)
            }
            guard options.json else { return describe(report, of: name) }
            let value: JSONValue = [
                "backup": "\(name)".stored, "restored": .bool(!dryRun),
                "previous": report.previous.map { "\($0)" }.stored,
                "resources": report.entries.stored, "changes": report.changes.stored,
                "revocations": report.revocations.stored,
            ]
            print(value.text)
        }

        private func describe(_ report: CloudBackups.Report, of name: BackupName) {
            print(dryRun ? "Nothing has been changed. This is what restoring \(name) would do." : "Restored \(name).")
            if let previous = report.previous { print("The rows as they were before are in the backup \(previous).") }
            if let newest = report.standIn {
                print("The database was empty or outdated. Servers and volumes are as in \(newest).")
            }
            for effect in RestoreChange.Effect.allCases {
                let heading =
                    effect == .restored
                    ? "Deleted since the backup, and restored:" : "Newer than the backup, and removed:"
                Self.list(heading, report.changes.filter { $0.effect == effect }.map { ($0.kind, $0.id, $0.name) })
            }
            for outcome in Restoration.Entry.Outcome.allCases {
                Self.list(
                    Self.heading(outcome),
                    report.entries.filter { $0.outcome == outcome }.map { ($0.kind, $0.id, $0.name) })
            }
            let hint = liftRevocations ? "" : " --lift-revocations gives back those of users, networks and flavors."
            for outcome in Restoration.Revocation.Outcome.allCases {
                Self.list(
                    outcome == .kept
                        ? "Revocations since the backup that are kept.\(hint)" : "Revocations that are lifted:",
                    report.revocations.filter { $0.outcome == outcome }.map { ($0.kind, $0.id, $0.name) })
            }
        }

        private static func list(_ heading: String, _ resources: [(kind: String, id: String, name: String)]) {
            if !resources.isEmpty { print("\n\(heading)") }
            for line in TextTable(rows: resources.map { [$0.kind, $0.id, $0.name] }).lines {
                let printable = line.unicodeScalars.filter { $0.properties.generalCategory != .control }
                print("  " + String(String.UnicodeScalarView(printable)))
            }
        }

        private static func heading(_ outcome: Restoration.Entry.Outcome) -> String {
            switch outcome {
            case .kept: "Newer than the backup, and kept. Delete those that you do not want:"
            case .returned: "Missing from the database, and taken from the backup:"
            case .deleted: "Deleted since the backup. Their data is gone, so they stay deleted:"
            case .displaced: "Deleted since the backup, and not restored, because of a conflict with what is kept:"
            case .interrupted: "In the middle of an operation, which now counts as failed:"
            case .found: "Disks that no row named, now volumes of the project admin. Transfer or delete them:"
            }
        }
    }

    /// Turns what the services and the targets refuse into an error of the command.
    static func reportingErrors<Result>(_ body: () throws -> Result) throws -> Result {
        do { return try CommandError.reportingFaults(body) } catch let error as BackupError {
            throw CommandError(error.message)
        }
    }

    static func tables(_ options: RunningStoreOptions, server: String? = nil) throws -> CloudTables {
        let directory = ClusterDirectory(options.data)
        guard let member = try MemberFile.open(directory), member.cloudPort != nil else {
            throw CommandError("run this command on a node with the OpenStack services")
        }
        let tables = CloudTables(directory: directory, server: try server ?? member.databaseForCommand)
        // A node that was restarted with the new address has filled it by itself.
        if server != nil,
            try member.usesControlPlane || member.cloudDatabase == nil
                || server != member.cloudDatabase && !tables.isEmptyServer()
        {
            throw CommandError("--cloud-database must be an empty database, and only replaces a PostgreSQL of your own")
        }
        return tables
    }

    static func withStores<Result>(
        _ options: RunningStoreOptions, _ body: (CloudTables.Stores) throws -> Result
    )
        throws -> Result
    {
        let directory = ClusterDirectory(options.data)
        let proxy = try DetachedProxy(
            directory: directory, logger: Logger(label: "cloud") { _ in SwiftLogNoOpLogHandler() })
        defer { proxy.close() }
        _ = try NodeFile.read(from: directory)
        let policies = try proxy.eventLoop.submit { proxy.loop.value.cluster.policies }.wait()
        return try body(
            CloudTables.Stores(
                policies: { policies },
                open: {
                    ClusterDiskStore(
                        proxy.loop, on: proxy.eventLoop, container: $0, policy: $1, retryingFor: .seconds(10))
                }, proxy: (proxy.eventLoop, proxy.loop)))
    }
}
