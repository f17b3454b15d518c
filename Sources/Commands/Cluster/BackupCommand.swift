import ArgumentParser
import Glibc
import OperatorTools
import Ring
import StorageWire

/// `ringfort backup`: everything of a node that is not an object.
struct BackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Back up and restore cluster secrets, users, keys and the services' databases.",
        discussion: """
            A backup holds everything except the objects, which the cluster replicates. Take it on the node that runs \
            the OpenStack services, if there is one. It contains secrets and is not encrypted.

            Examples:
              ringfort backup create /var/backups/ringfort.tar
              ringfort backup restore /var/backups/ringfort.tar --data /srv/ringfort
            """,
        subcommands: [Create.self, Restore.self])

    struct Create: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Write a backup to a tar file. The node can keep running.",
            discussion: """
                Each database is copied as of one moment. With PostgreSQL, pg_dump must be installed.

                Examples:
                  ringfort backup create /var/backups/ringfort-$(date +%F).tar
                  ringfort backup create - | gpg --encrypt -r ops@example.com > ringfort.tar.gpg
                """)

        @Argument(help: "The file to write; - is standard output.", completion: .file()) var file: String
        @Flag(help: "Replace the file if it exists.") var force = false
        @OptionGroup var location: DataOptions
        @Flag(help: "Print the result as JSON.") var json = false

        func validate() throws {
            guard file != "-" || !json && isatty(STDOUT_FILENO) == 0 else {
                throw ValidationError("with - the backup goes to standard output: redirect it, and leave out --json")
            }
        }

        func run() throws {
            let backup = CreateBackup(source: ClusterDirectory(location.path), version: ProgramReport.own.version)
            if try MemberFile.open(ClusterDirectory(location.path))?.isAgentOnly == true {
                Terminal.say("Warning: this hypervisor's backup lacks the cloud's database. Back up a control node.")
            }
            guard file != "-" else {
                _ = try backup.write(to: FileStream(creating: file))
                return
            }
            let names = try backup.write(toFile: file, replacing: force)
            let members = [
                JSONMember("file", .string(file)), JSONMember("contents", .array(names.map { .string($0) })),
            ]
            let hasServices = names.contains { $0.hasPrefix("cloud/") }
            let services = hasServices ? " and the services' data" : " (no OpenStack services run on this node)"
            let text =
                "Wrote \(file) with the cluster's secrets, users and map\(services). Keep it as safe as a password."
            print(json ? JSONValue.object(members).text : text)
        }
    }

    struct Restore: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "restore",
            abstract: "Restore a backup into a stopped node, or into an empty data directory.",
            discussion: """
                Into a node of the same cluster: the node takes over the OpenStack services from its next start. Use \
                this when the node that ran them is lost. Users are merged, and changes made after the backup win.

                Into a directory without a node: recreates the node that the backup was taken from. Use this when a \
                single-node store has lost its data directory but not its disks. Mount them where they were.

                A PostgreSQL dump is loaded into an empty database. The backup is verified before anything changes.

                Examples:
                  ringfort backup restore ringfort.tar --data /srv/ringfort
                  ringfort backup restore ringfort.tar --keep-database
                  ringfort backup restore ringfort.tar --cloud-database postgresql://ringfort@db2/cloud
                """)

        @Argument(help: "The backup to read; - is standard input.", completion: .file()) var file: String
        @Option(
            help: ArgumentHelp("The PostgreSQL database to use (default: the one in the backup).", valueName: "url"))
        var cloudDatabase: String?
        @Flag(help: "The PostgreSQL database has survived: use it as it is and do not load the dump.")
        var keepDatabase = false
        @Flag(help: "Replace existing service data, or recreate one node of a cluster that has lost all of them.")
        var force = false
        @OptionGroup var location: DataOptions
        @Flag(help: "Print the result as JSON.") var json = false

        func validate() throws {
            if let cloudDatabase, !OptionValues.isPostgreSQL(cloudDatabase) {
                throw ValidationError(
                    "--cloud-database is postgresql://user:password@host/name, with %23 for a # in it")
            }
        }

        func run() throws {
            let input = try FileOwner.asCaller { try FileStream(reading: file) }
            let outcome = try RestoreBackup(
                target: ClusterDirectory(location.path), database: cloudDatabase, keepsDatabase: keepDatabase,
                isForced: force
            ).run(from: input)
            let members = [
                JSONMember("restored", .bool(true)), JSONMember("whole_node", .bool(outcome.isWholeNode)),
                JSONMember("services", .bool(outcome.hasServices)),
                JSONMember("previous_cloud", outcome.previousCloud.map { .string($0) } ?? .null),
            ]
            guard !json else { return print(JSONValue.object(members).text) }
            let subject = outcome.isWholeNode ? "the node" : "the users"
            print("Restored \(subject)\(outcome.hasServices ? " and the services' data" : "").")
            if let previous = outcome.previousCloud { print("The previous service data is in \(previous).") }
            print("Start the node: ringfort up --data \(Quoting.shell(location.path))")
        }
    }
}
