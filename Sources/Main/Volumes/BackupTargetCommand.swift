import ArgumentParser
import BlockStorage
import Daemon
import JSON
import Launch
import PlatformKit
import VolumeBackups

/// `ringfort volume backup-target`
struct BackupTargetCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup-target", abstract: "Manage the S3 and Swift endpoints that backups can go to.",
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
                The bucket must exist. A small object is written and deleted to check the settings. Of an existing \
                target, only what you name changes.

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

        func validate() throws {
            guard s3 == nil || swift == nil else { throw ValidationError("Give either --s3 or --swift.") }
        }

        func run() throws {
            let targets = try BackupTargetCommand.targets(data)
            let old = try targets.all().first { $0.name == name }?.endpoint
            guard let url = s3 ?? swift ?? old?.url else { throw ValidationError("Give either --s3 or --swift.") }
            guard let bucket = bucket ?? old?.bucket, let user = user ?? old?.user,
                let secret = try secretFile.map(Self.secret(in:)) ?? old?.secret
            else { throw ValidationError("A new target needs --bucket, --user and --secret-file.") }
            let api: RemoteEndpoint.API = s3 != nil ? .s3 : swift != nil ? .swift : old?.api ?? .s3
            do {
                var endpoint = try RemoteEndpoint(
                    api: api, url: url, bucket: bucket, user: user, secret: secret,
                    region: region ?? (api == old?.api ? old?.region : nil))
                try endpoint.verify()
                endpoint.key = try key(for: endpoint, known: old?.key)
                try VolumeCommand.reportingFaults { try targets.set(name, to: endpoint, isDefault: isDefault) }
            } catch BackupError.refused(let reason), BackupError.unavailable(let reason) {
                throw CommandError(reason)
            }
            print("\(old == nil ? "Added" : "Changed") backup target \(name).")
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
            let file = try keyFile.map { path in
                try FileOwner.asCaller {
                    try BackupKeyFile.open(path) { try !EncryptedRepository.exists(in: repository) }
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
                    print(
                        "\(name)  \(endpoint.api)  \(endpoint.url)  \(endpoint.bucket)\(isDefault ? "  (default)" : "")"
                            + (endpoint.key == nil ? "" : "  (encrypted)")
                    )
                }
                return
            }
            let views = targets.map { name, endpoint, isDefault -> JSONValue in
                [
                    "name": .string(name), "api": .string(endpoint.api.rawValue), "url": .string(endpoint.url),
                    "bucket": .string(endpoint.bucket), "user": .string(endpoint.user), "default": .bool(isDefault),
                    "encrypted": .bool(endpoint.key != nil),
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
