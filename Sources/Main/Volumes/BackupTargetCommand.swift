import ArgumentParser
import BlockStorage
import Daemon
import JSON
import Launch
import LocalNode
import PlatformKit
import VolumeBackups

/// `ringfort volume backup-target`
struct BackupTargetCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup-target", abstract: "Manage the buckets and folders that backups can go to.",
        discussion: """
            A backup goes to the target that its container names (`openstack volume backup create --container NAME`), \
            or else to the default target. The container "local" stands for this store.
            """,
        subcommands: [Add.self, List.self, Remove.self])

    fileprivate static func targets(_ data: String) throws -> BackupTargets {
        let directory = ClusterDirectory(data)
        return try BackupTargets(
            database: VolumeCommand.database(in: directory), clusterKey: directory.open().accessKey)
    }

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Add a backup target, or change one.",
            discussion: """
                The bucket or folder must exist. A small object is written and deleted to check the settings. Of an \
                existing target, only what you name changes. A new address must have the target's backups.

                Example:
                  ringfort volume backup-target add offsite --s3 https://s3.example.com --bucket backups \\
                      --user ACCESS_KEY --secret-file secret.txt --key-file backup.key --default
                """)

        @Argument(help: "The name of the target.")
        var name: String

        @OptionGroup var location: DataOptions
        var data: String { location.path }

        @Option(help: ArgumentHelp("The URL of an S3 endpoint.", valueName: "url"))
        var s3: String?

        @Option(
            help: ArgumentHelp(
                "The sign-in URL of a Swift endpoint: .../auth/v1.0, or Keystone's .../v3.", valueName: "url"))
        var swift: String?

        @Option(
            help: ArgumentHelp("A mounted folder, such as an NFS share or a USB disk.", valueName: "path"),
            completion: .directory)
        var folder: String?

        @Option(help: "The bucket or container.")
        var bucket: String?

        @Option(help: "The S3 access key, the Swift user, or the id of a Keystone application credential.")
        var user: String?

        @Option(help: "A file with the secret key or password.", completion: .file())
        var secretFile: String?

        @Option(
            help: ArgumentHelp(
                "Encrypt backups with the key in this file, which is created if the bucket has no key yet.",
                discussion:
                    "Backups of servers need it. Keep the file outside this cloud: a restore elsewhere needs it too.",
                valueName: "file"), completion: .file())
        var keyFile: String?

        @Option(help: "The region: for S3 signatures (us-east-1), or in Keystone's catalog.")
        var region: String?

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
            help: ArgumentHelp("Read all backups back this often, such as 7d, or off.", valueName: "duration"),
            transform: Period.init)
        var verifyEvery: Period?

        @Flag(help: "Accept a new address that lacks some backups, or their locks.")
        var force = false

        func validate() throws {
            guard [s3, swift, folder].count(where: { $0 != nil }) <= 1 else { throw Self.noAddress }
        }

        private static let noAddress = ValidationError("Give one of --s3, --swift and --folder.")

        func run() throws {
            let targets = try BackupTargetCommand.targets(data)
            let old = try targets.all().first { $0.name == name }?.endpoint
            do {
                var endpoint = try endpoint(replacing: old)
                try endpoint.verify()
                try endpoint.discoverLocks(warn: ProgressLog().step)
                let move = try old?.hasAddress(of: endpoint) == false ? checkMove(to: endpoint, in: targets) : nil
                endpoint.key = try key(for: endpoint, known: old?.key)
                try endpoint.verifyLocking()
                try VolumeCommand.reportingFaults {
                    try targets.set(name, to: endpoint, isDefault: isDefault, move: move)
                }
            } catch let error as BackupError {
                throw CommandError(error.message)
            }
            print("\(old == nil ? "Added" : "Changed") backup target \(name).")
        }

        private func endpoint(replacing old: RemoteEndpoint?) throws -> RemoteEndpoint {
            let isReadOnly = isReadOnly ?? old?.isReadOnly ?? false
            let isFolder = folder != nil || s3 == nil && swift == nil && old?.api == .folder
            var endpoint =
                try isFolder
                ? folderAddress(replacing: old, mayWrite: !isReadOnly)
                : bucketAddress(replacing: old?.api == .folder ? nil : old)
            endpoint.key = old?.key
            endpoint.isReadOnly = isReadOnly
            endpoint.hasLocks = old?.hasLocks == true && old?.hasAddress(of: endpoint) == true
            endpoint.lockSeconds = lock == nil ? old?.lockSeconds : lock?.seconds
            endpoint.verifySeconds = verifyEvery == nil ? old?.verifySeconds : verifyEvery?.seconds
            return endpoint
        }

        private func folderAddress(replacing old: RemoteEndpoint?, mayWrite: Bool) throws -> RemoteEndpoint {
            guard [bucket, user, secretFile, region].allSatisfy({ $0 == nil }) else {
                throw ValidationError("A folder takes no --bucket, --user, --secret-file or --region.")
            }
            guard let path = folder ?? old?.url else { throw Self.noAddress }
            // An empty mount point must not become the target.
            if let old, !force, old.url.split(separator: "/") == path.split(separator: "/") { return old }
            return try .folder(path, mayWrite: mayWrite)
        }

        private func bucketAddress(replacing old: RemoteEndpoint?) throws -> RemoteEndpoint {
            guard let url = s3 ?? swift ?? old?.url else { throw Self.noAddress }
            guard let bucket = bucket ?? old?.bucket, let user = user ?? old?.user,
                let secret = try secretFile.map(Self.secret(in:)) ?? old?.secret
            else { throw ValidationError("A new target needs --bucket, --user and --secret-file.") }
            let api: RemoteEndpoint.API = s3 != nil ? .s3 : swift != nil ? .swift : old?.api ?? .s3
            return try RemoteEndpoint(
                api: api, url: url, bucket: bucket, user: user, secret: secret,
                region: region ?? (api == old?.api ? old?.region : nil))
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

        private static func secret(in path: String) throws -> String {
            guard let bytes = try FileOwner.asCaller({ try AtomicFile.read(path, limit: 4096) }) else {
                throw CommandError("\(path) does not exist.")
            }
            let lines = String(decoding: bytes, as: UTF8.self).trimmingPrefix("\u{FEFF}").split(
                whereSeparator: \.isNewline)
            guard lines.count == 1, !bytes.contains(0) else {
                throw CommandError("\(path) must hold one line of UTF-8 text.")
            }
            return String(lines[0])
        }

        /// Without a file, a target keeps the key that it has.
        private func key(for endpoint: RemoteEndpoint, known: BackupKey?) throws -> BackupKey? {
            let repository = endpoint.repository()
            // Not as the caller, whom NFS may keep out.
            let hasKey = try keyFile != nil && EncryptedRepository.exists(in: repository)
            guard keyFile == nil || hasKey || !endpoint.isReadOnly else {
                throw CommandError("The target has no encrypted backups, and is read-only.")
            }
            let file = try keyFile.map { path in
                try FileOwner.asCaller {
                    try BackupKeyFile.open(path) { !hasKey }
                }
            }
            guard let key = file?.key ?? known else {
                ProgressLog().step(
                    "Without --key-file, volume backups are not encrypted, and server backups are refused.")
                return nil
            }
            try EncryptedRepository(repository, key: key).claim()
            if let keyFile, file?.isNew == true {
                ProgressLog().step(
                    "Wrote a new key to \(keyFile). Keep a copy outside this cloud: without it, nobody can read the backups once the cloud is lost."
                )
            }
            return key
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
        static let configuration = CommandConfiguration(abstract: "List the backup targets, without their secrets.")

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
                ]
            }
            print(JSONValue.array(views).text)
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Remove a backup target that holds no backups.")

        @Argument(help: "The name of the target.")
        var name: String

        @OptionGroup var location: DataOptions
        var data: String { location.path }

        func run() throws {
            try VolumeCommand.reportingFaults { try BackupTargetCommand.targets(data).remove(name) }
            print("Removed backup target \(name).")
        }
    }
}
