import ArgumentParser
import Glibc
import JSON
import NodeBackup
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
              ringfort backup key
              ringfort backup create /var/backups/ringfort.tar
              ringfort backup restore /var/backups/ringfort.tar --data /srv/ringfort
            """,
        subcommands: [Key.self, Create.self, Restore.self])

    struct Key: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "key",
            abstract: "Print or save the recovery key, with which the data disks bring a node back.",
            discussion: """
                Every data disk has a copy of its node's keys, users and map, encrypted with this key. It is the same \
                on all nodes and does not change. Keep it off this machine, and as safe as a password.

                Examples:
                  ringfort backup key
                  ringfort backup key /media/usb/recovery.key
                """)

        @Argument(help: "A new file for the key (default: standard output).", completion: .file()) var file: String?
        @OptionGroup var location: DataOptions
        @Flag(help: "Print the result as JSON.") var json = false

        func run() throws {
            let export = try RecoveryKeyExport(ClusterDirectory(location.path))
            if let file, file != "-" {
                try export.write(toFile: file)
                let text = "Wrote \(file). Keep it off this machine, and as safe as a password."
                print(json ? JSONValue(fields: ["file": file]).text : text)
            } else {
                let line = json ? JSONValue(fields: ["key": export.key.text]).text : export.key.text
                let length = line.utf8.count + 1
                guard write(STDOUT_FILENO, line + "\n", length) == length else {
                    throw CommandError("cannot print the key: \(CommandError.systemText(errno))")
                }
            }
            try export.noteSaved()
        }
    }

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
            let unknown = ClusterDirectory(location.path).undeclaredFiles.filter { !$0.hasPrefix("cloud/") }
            if !unknown.isEmpty {
                Terminal.say(
                    "Note: the backup leaves out files that are not Ringfort's: \(unknown.joined(separator: ", "))")
            }
            guard file != "-" else {
                _ = try backup.write(to: FileStream(creating: file))
                return
            }
            let names = try backup.write(toFile: file, replacing: force)
            let result = JSONValue(fields: ["file": file, "contents": names])
            let hasServices = names.contains { $0.hasPrefix("cloud/") }
            let services = hasServices ? " and the services' data" : " (no OpenStack services run on this node)"
            let text =
                "Wrote \(file) with the cluster's secrets, users and map\(services). Keep it as safe as a password."
            print(json ? result.text : text)
        }
    }

    struct Restore: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "restore",
            abstract: "Restore a backup into a stopped node, or into an empty data directory.",
            discussion: """
                Into a node of the same cluster: the node takes over the OpenStack services from its next start. Use \
                this when the node that ran them is lost. Users are merged, and changes made after the backup win.

                Into a directory without a node: recreates the node that the backup was taken from. At its next \
                start, it takes the newer map, users and revocations from its disks.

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
        @Flag(help: "With --force: also give back the services' access that has been taken away since the backup.")
        var liftRevocations = false
        @OptionGroup var confirmation: Confirmation
        @OptionGroup var location: DataOptions
        @Flag(help: "Print the result as JSON.") var json = false

        func validate() throws {
            guard force || !liftRevocations else { throw ValidationError("--lift-revocations needs --force") }
            if let cloudDatabase, !OptionValues.isPostgreSQL(cloudDatabase) {
                throw ValidationError(
                    "--cloud-database is postgresql://user:password@host/name, with %23 for a # in it")
            }
        }

        func run() throws {
            let input = try FileOwner.asCaller { try FileStream(reading: file) }
            if force { try confirmation.ask("Replace the state in \(location.path) with that of the backup?") }
            var restore = RestoreBackup(
                target: ClusterDirectory(location.path), database: cloudDatabase, keepsDatabase: keepDatabase,
                isForced: force
            )
            restore.liftsRevocations = liftRevocations
            let outcome = try restore.run(from: input)
            let result = JSONValue(fields: [
                "restored": true, "whole_node": outcome.isWholeNode, "services": outcome.hasServices,
                "previous_cloud": outcome.previousCloud,
            ])
            guard !json else { return print(result.text) }
            let subject = outcome.isWholeNode ? "the node" : "the users"
            print("Restored \(subject)\(outcome.hasServices ? " and the services' data" : "").")
            if let previous = outcome.previousCloud { print("The previous service data is in \(previous).") }
            if outcome.isWholeNode {
                print(
                    "It catches up with its disks when it starts. Without them, users removed since the backup are back."
                )
            }
            let isMinIO = location.path.split(separator: "/").last == ".ringfort"
            print(
                "Start the node: ringfort \(isMinIO ? "minio server, with its volumes" : "up --data " + Quoting.shell(location.path))"
            )
        }
    }
}
