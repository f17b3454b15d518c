package import ArgumentParser
package import BlockStorage
import Daemon
import JSON
import Launch
import LocalNode
import PlatformKit
import VolumeBackups

/// `ringfort volume backup-target`
package struct BackupTargetCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "backup-target", abstract: "Manage the buckets and folders that backups can go to.",
        discussion: """
            A backup goes to the target that its container names (`openstack volume backup create --container NAME`), \
            or else to the default target. The container "local" stands for this store.
            """,
        subcommands: [Add.self, List.self, Remove.self])

    package static func targets(_ data: String) throws -> BackupTargets {
        let directory = ClusterDirectory(data)
        return try BackupTargets(
            database: VolumeCommand.database(in: directory), clusterKey: directory.open().accessKey)
    }

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add",
            abstract: "Add a backup target, or change one.",
            discussion: """
                The bucket or folder must exist. A small object is written and deleted to check the settings. Of an \
                existing target, only what you name changes. A new address must have the target's backups.

                Example:
                  ringfort volume backup-target add offsite --s3 https://s3.example.com --bucket backups \\
                      --user ACCESS_KEY --secret-key-file secret.txt --key-file backup.key --default
                """)

        @Argument(help: "The name of the target.")
        var name: String

        @OptionGroup var location: DataOptions
        var data: String { location.path }

        @OptionGroup var address: TargetOptions

        @Flag(name: .customLong("default"), inversion: .prefixedNo, help: "Send backups that name no container here.")
        var isDefault: Bool?

        @Flag(name: .customLong("read-only"), inversion: .prefixedNo, help: "Never write or delete anything there.")
        var isReadOnly: Bool?

        @Option(
            help: ArgumentHelp(
                "Lock new backups for this long, such as 30d, or off.",
                discussion: "Needs an S3 bucket with object lock. Nobody can shorten a lock.", valueName: "duration"),
            transform: Period.init)
        var lock: Period?

        @Option(
            help: ArgumentHelp(
                "Read all backups back this often, such as 7d. With off, only a daily sample is read.",
                valueName: "duration"),
            transform: Period.init)
        var verifyEvery: Period?

        @Flag(inversion: .prefixedNo, help: "Send copies of the cloud's database here, for `ringfort cloud recover`.")
        var cloudBackups: Bool?

        @Flag(help: "Do without --key-file: volume backups are not encrypted, and server backups are refused.")
        var noEncrypt = false

        @Flag(help: "Accept a new address that lacks some backups, or their locks.")
        var force = false

        @Flag(help: "Take the backups from the cloud that shares them since a recovery. Stop that cloud first.")
        var takeOver = false

        func run() throws {
            let targets = try BackupTargetCommand.targets(data)
            let old = try targets.all().first { $0.name == name }?.endpoint
            let hasKey = address.keyFile != nil || old?.key != nil
            guard !noEncrypt || !hasKey else { throw CommandError("--no-encrypt is for a target without a key.") }
            guard hasKey || noEncrypt || old != nil || isReadOnly == true else {
                throw CommandError(
                    "Give --key-file FILE, so that the backups are encrypted; a missing file is created. Or give --no-encrypt."
                )
            }
            do {
                var endpoint = try address.endpoint(
                    replacing: old, isReadOnly: isReadOnly ?? old?.isReadOnly ?? false, isForced: force)
                if noEncrypt { endpoint.isPlainByChoice = true }
                if let lock { endpoint.lockSeconds = lock.seconds }
                if let verifyEvery { endpoint.verifySeconds = verifyEvery.seconds }
                if let cloudBackups {
                    endpoint.takesCloudBackups = cloudBackups
                    endpoint.joinsOtherClouds = cloudBackups
                }
                endpoint.formerOwners = old?.formerOwners ?? []
                endpoint.isForDrill = old?.isForDrill ?? false
                let takesOver = try needsTakeover(endpoint)
                try endpoint.verify()
                try endpoint.discoverLocks(warn: ProgressLog().step)
                if try endpoint.keepsDeletedBackups() {
                    ProgressLog().step(
                        "Deleted backups will stay in the bucket, as versions. \(RemoteEndpoint.versionsAdvice)")
                }
                var move = try old?.hasAddress(of: endpoint) == false ? checkMove(to: endpoint, in: targets) : nil
                endpoint.key = try address.key(for: endpoint, known: old?.key)
                // Its settings may hold the only copy of its key, so they give way only to ones that read the backups.
                if try targets.undecryptable().contains(name) { move = try checkMove(to: endpoint, in: targets) }
                try endpoint.verifyLocking()
                if takesOver { try endpoint.takeOver(as: ClusterDirectory(data).open().clusterID) }
                try CommandError.reportingFaults {
                    try targets.set(name, to: endpoint, isDefault: isDefault, move: move)
                }
            } catch let error as BackupError {
                throw CommandError(error.message)
            }
            print("\(old == nil ? "Added" : "Changed") backup target \(name).")
        }

        private func needsTakeover(_ endpoint: RemoteEndpoint) throws -> Bool {
            guard !endpoint.isReadOnly else {
                if takeOver { throw CommandError("A read-only target cannot be taken over. Give --no-read-only.") }
                return false
            }
            guard takeOver || !endpoint.isForDrill else {
                throw CommandError("This cloud is a drill. To end the real cloud's backups there, give --take-over.")
            }
            return takeOver || !endpoint.formerOwners.isEmpty
        }

        private func checkMove(to endpoint: RemoteEndpoint, in targets: BackupTargets) throws -> TargetMove {
            let move = try targets.checkMove(of: name, to: endpoint)
            move.problems.forEach(ProgressLog().step)
            guard move.problems.isEmpty || force else {
                throw CommandError(
                    "Backup target \(name) still holds backups that the new address lacks. Copy them there, or give --force."
                )
            }
            guard move.unlockedCount == 0 || force else {
                throw CommandError(
                    "Backups that would lose their lock: \(move.unlockedCount). Copy their retention too, or give --force."
                )
            }
            return move
        }
    }

    /// A duration with a unit, or `off`.
    struct Period {
        let seconds: Int?

        @Sendable init(_ text: String) throws {
            seconds = Double(text) == nil ? Quantities.wholeSeconds(text).map { Int($0) } : nil
            guard seconds.map(RemoteEndpoint.periods.contains) ?? (text == "off") else {
                throw ValidationError("expected off, or a duration with a unit from 10s to 3650d")
            }
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "List the backup targets, without their secrets.")

        @OptionGroup var location: DataOptions
        var data: String { location.path }

        @Flag(help: "Print the result as JSON.")
        var json = false

        func run() throws {
            let targets = try BackupTargetCommand.targets(data).all()
            guard json else {
                for (name, endpoint, isDefault) in targets {
                    let notes = [
                        isDefault ? "default" : nil, endpoint.key == nil ? nil : "encrypted",
                        endpoint.isReadOnly ? "read-only" : nil,
                        endpoint.takesCloudBackups ? nil : "no cloud backups",
                        endpoint.lockSeconds.map { "locks for \(Terminal.duration(Int64($0)))" },
                        endpoint.verifySeconds.map { "verified every \(Terminal.duration(Int64($0)))" },
                    ]
                    let suffix = notes.compactMap { $0 }.map { "  (\($0))" }.joined()
                    print("\(name)  \(endpoint.api)  \(endpoint.url)  \(endpoint.bucket)\(suffix)")
                }
                return
            }
            let views = targets.map { name, endpoint, isDefault -> JSONValue in
                [
                    "name": .string(name), "api": .string(endpoint.api.rawValue), "url": .string(endpoint.url),
                    "bucket": .string(endpoint.bucket), "user": .string(endpoint.user), "default": .bool(isDefault),
                    "encrypted": .bool(endpoint.key != nil), "read_only": .bool(endpoint.isReadOnly),
                    "lock_seconds": endpoint.lockSeconds.stored, "verify_seconds": endpoint.verifySeconds.stored,
                    "cloud_backups": .bool(endpoint.takesCloudBackups),
                ]
            }
            print(JSONValue.array(views).text)
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove", abstract: "Remove a backup target that holds no backups.")

        @Argument(help: "The name of the target.")
        var name: String

        @OptionGroup var location: DataOptions
        var data: String { location.path }

        func run() throws {
            try CommandError.reportingFaults { try BackupTargetCommand.targets(data).remove(name) }
            print("Removed backup target \(name).")
        }
    }

    package init() {}
}
