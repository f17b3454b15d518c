package import ArgumentParser
import Daemon
import Launch
import LocalNode
package import VolumeBackups

/// The address, the credentials and the key of a backup target.
package struct TargetOptions: ParsableArguments {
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
    package var bucket: String?

    @Option(help: "The S3 access key, the Swift user, or the id of a Keystone application credential.")
    package var user: String?

    @Option(
        name: .customLong("secret-key-file"),
        help: ArgumentHelp("A file with the secret key or password.", valueName: "file"), completion: .file())
    var secretFile: String?

    @Option(
        help: ArgumentHelp(
            "Encrypt backups with the key in this file, which is created if the bucket has no key yet.",
            discussion:
                "Keep the file outside this cloud: a restore elsewhere needs it too.",
            valueName: "file"), completion: .file())
    package var keyFile: String?

    @Option(help: "The region: for S3 signatures (us-east-1), or in Keystone's catalog.")
    package var region: String?

    package func validate() throws {
        guard [s3, swift, folder].count(where: { $0 != nil }) <= 1 else { throw Self.noAddress }
    }

    private static let noAddress = ValidationError("Give one of --s3, --swift and --folder.")

    package var namesAddress: Bool { (s3 ?? swift ?? folder) != nil }

    /// The target at this address, with what the options leave out from `old`. Nothing is sent to a bucket yet.
    package func endpoint(replacing old: RemoteEndpoint?, isReadOnly: Bool, isForced: Bool = false) throws
        -> RemoteEndpoint
    {
        let isFolder = folder != nil || s3 == nil && swift == nil && old?.api == .folder
        var endpoint =
            try isFolder
            ? folderAddress(replacing: old, mayWrite: !isReadOnly, isForced: isForced)
            : bucketAddress(replacing: old?.api == .folder ? nil : old)
        endpoint.key = old?.key
        endpoint.isPlainByChoice = old?.isPlainByChoice ?? false
        endpoint.isReadOnly = isReadOnly
        endpoint.hasLocks = old?.hasLocks == true && old?.hasAddress(of: endpoint) == true
        endpoint.lockSeconds = old?.lockSeconds
        endpoint.verifySeconds = old?.verifySeconds
        endpoint.takesCloudBackups = old?.takesCloudBackups ?? true
        endpoint.joinsOtherClouds = old?.joinsOtherClouds ?? false
        return endpoint
    }

    private func folderAddress(replacing old: RemoteEndpoint?, mayWrite: Bool, isForced: Bool) throws -> RemoteEndpoint
    {
        guard [bucket, user, secretFile, region].allSatisfy({ $0 == nil }) else {
            throw ValidationError("A folder takes no --bucket, --user, --secret-key-file or --region.")
        }
        guard let path = folder ?? old?.url else { throw Self.noAddress }
        // An empty mount point must not become the target.
        if let old, !isForced, old.url.split(separator: "/") == path.split(separator: "/") { return old }
        return try .folder(path, mayWrite: mayWrite)
    }

    private func bucketAddress(replacing old: RemoteEndpoint?) throws -> RemoteEndpoint {
        guard let url = s3 ?? swift ?? old?.url else { throw Self.noAddress }
        guard let bucket = bucket ?? old?.bucket, let user = user ?? old?.user,
            let secret = try secretFile.map(Self.secret(in:)) ?? old?.secret
        else { throw ValidationError("A new target needs --bucket, --user and --secret-key-file.") }
        let api: RemoteEndpoint.API = s3 != nil ? .s3 : swift != nil ? .swift : old?.api ?? .s3
        return try RemoteEndpoint(
            api: api, url: url, bucket: bucket, user: user, secret: secret,
            region: region ?? (api == old?.api ? old?.region : nil))
    }

    private static func secret(in path: String) throws -> String {
        let lines = try ProcessEnvironment.text(ofFile: path, limit: 4096).split(whereSeparator: \.isNewline)
        guard lines.count == 1 else { throw CommandError("\(path) must hold one line of text.") }
        return String(lines[0])
    }

    /// Without a file, a target keeps the key that it has.
    package func key(for endpoint: RemoteEndpoint, known: BackupKey?) throws -> BackupKey? {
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
        guard let key = file?.key ?? known else { return nil }
        try EncryptedRepository(repository, key: key).claim()
        if let keyFile, file?.isNew == true {
            ProgressLog().step(
                "Wrote a new key to \(keyFile). Keep a copy outside this cloud: without it, nobody can read the backups once the cloud is lost."
            )
        }
        return key
    }

    package init() {}
}
