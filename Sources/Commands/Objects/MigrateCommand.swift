import ArgumentParser
import ClusterMap
import Diagnostics
import Glibc
import JSON
import LocalNode
import ObjectClient

/// `ringfort migrate`.
struct MigrateCommand: EndpointCommand {
    static let configuration = CommandConfiguration(
        commandName: "migrate",
        abstract: "Move the buckets and users of a MinIO here, or the buckets of another S3 store.",
        discussion: """
            It only reads the source. Run it again to follow what has changed there, deletions included, and a last \
            time after you have stopped the writers. What others have written here stays. It ends with a comparison, \
            and exits with 1 if that finds a difference. The source is a running store, or the drives of a stopped MinIO.

              mc alias set old http://minio.example.com:9000 ROOT_USER ROOT_PASSWORD
              ringfort migrate old --dry-run
              ringfort migrate old
              ringfort migrate /mnt/minio/data{1...4}
            """)

    @Argument(
        help: """
            An alias of mc, an AWS profile, a URL whose keys are in MINIO_ROOT_USER and MINIO_ROOT_PASSWORD, or the \
            directories of a stopped MinIO, each with a slash.
            """, completion: .directory)
    var source: [String]
    @Option(
        help: ArgumentHelp("Move only this bucket, and no users. Can be repeated.", valueName: "name"),
        transform: BucketCommand.bucket(named:))
    var bucket: [S3Location] = []
    @Option(
        help: ArgumentHelp("Leave out this bucket. Can be repeated.", valueName: "name"),
        transform: BucketCommand.bucket(named:))
    var skipBucket: [S3Location] = []
    @Option(
        help: ArgumentHelp("Leave out \(MigrateCommand.parts). Can be repeated.", valueName: "part"),
        transform: MigrateCommand.part)
    var skip: [Migration.Part] = []
    @Option(
        help: ArgumentHelp(
            "Let the source's users and settings act on others' objects in this bucket. Can be repeated.",
            valueName: "name"),
        transform: BucketCommand.bucket(named:))
    var adopt: [S3Location] = []
    @Flag(name: [.customShort("n"), .long], help: "List the changes without making them.") var dryRun = false
    @Flag(help: "Go by the listings, and miss changes to the tags and locks of objects that are here.") var quick =
        false
    @Flag(
        help: "Delete MinIO's files from its drives afterwards, for each bucket that has arrived without a difference.")
    var deleteSource = false
    @Flag(help: "On the drives of `minio server`: go on without what was not copied, or what MinIO has written since.")
    var acceptLoss = false
    @Flag(name: .shortAndLong, help: "Show no progress.") var quiet = false
    @Option(help: ArgumentHelp("The maximum number of keys at a time.", valueName: "count")) var parallel = 16
    @Option(help: MigrateCommand.maxDeleteHelp) var maxDelete: Int?
    @Option(help: ArgumentHelp("The source's region, if it does not tell.", valueName: "name")) var fromRegion: String?
    @Option(help: ArgumentHelp("The certificate authority of the source.", valueName: "file"), completion: .file())
    var fromCaFile: String?
    @Option(
        help: ArgumentHelp(
            "Where to note the buckets, settings and users that were written. (default: in ~/.local/state/ringfort)",
            valueName: "file"),
        completion: .file())
    var record: String?
    @Option(
        help: ArgumentHelp(
            "Find and copy the keys that MinIO does not list, with this drive of it. Repeat it with one of each erasure set.",
            valueName: "path"),
        completion: .directory)
    var sourceDrive: [String] = []
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var access: EndpointOptions

    static var maxDeleteHelp: ArgumentHelp {
        ArgumentHelp(
            "Delete up to this many versions in a bucket, or none if there are more.",
            discussion: "Without it, nothing is deleted if the source looks empty or wrong.", valueName: "count")
    }

    private static var parts: String { Migration.Part.allCases.map(\.rawValue).joined(separator: ", ") }

    private static func part(_ text: String) throws -> Migration.Part {
        guard let part = Migration.Part(rawValue: text) else { throw ValidationError("expected one of \(parts)") }
        return part
    }

    /// A bare word is an alias, whatever directories there are.
    private var namesDrives: Bool { source.allSatisfy { $0.contains("/") && !$0.contains("://") } }

    func validate() throws {
        guard namesDrives || source.count == 1 else {
            throw ValidationError("Name one running store, or directories with a slash, such as ./data.")
        }
        guard namesDrives || !deleteSource else {
            throw ValidationError("--delete-source needs MinIO's directories, with a slash, such as ./data.")
        }
        guard !namesDrives || sourceDrive.isEmpty && fromRegion == nil && fromCaFile == nil else {
            throw ValidationError("--source-drive, --from-region and --from-ca-file are for a running source.")
        }
        guard !deleteSource || !dryRun && !quick else {
            throw ValidationError("--delete-source cannot be combined with --dry-run or --quick.")
        }
        guard !acceptLoss || namesDrives && !deleteSource && !dryRun else {
            throw ValidationError("--accept-loss needs MinIO's directories, and no --delete-source or --dry-run.")
        }
        guard bucket.isEmpty || skipBucket.isEmpty else {
            throw ValidationError("Give either --bucket or --skip-bucket.")
        }
        guard TransferSettings.parallelisms.contains(parallel) else {
            throw ValidationError("--parallel must be from 1 to \(TransferSettings.parallelisms.upperBound).")
        }
        guard maxDelete ?? 0 >= 0 else { throw ValidationError("--max-delete must not be negative.") }
        for path in sourceDrive where Glibc.access(path + "/.minio.sys", F_OK) != 0 {
            throw ValidationError("--source-drive: \(path) is no drive of MinIO, or cannot be read.")
        }
        guard record != "" else { throw ValidationError("--record must not be empty.") }
        guard Set(bucket).count == bucket.count else { throw ValidationError("--bucket names a bucket twice.") }
    }

    func run() throws {
        try reporting {
            if namesDrives, let takeover = try VolumeTakeover(drives: MinIOServer.folders(of: source)) {
                return try settle(takeover)
            }
            guard !acceptLoss else {
                throw CommandError("--accept-loss is for drives that `minio server` has finished copying")
            }
            try run(S3Client(endpoint()))
        }
    }

    /// A second copy would bring back what clients have deleted since the first.
    private func settle(_ found: VolumeTakeover) throws {
        var takeover = found
        guard deleteSource || acceptLoss, bucket.isEmpty, skipBucket.isEmpty, skip.isEmpty else {
            throw CommandError(
                "`minio server` has copied these drives into the store in their .ringfort, and that is done only once. "
                    + "They take only --delete-source or --accept-loss")
        }
        let progress = ImportProgress(isQuiet: quiet)
        let lines =
            try deleteSource
            ? takeover.deleteSource(progress: progress) { try confirmation.ask($0) }
            : takeover.acceptLoss(progress: progress) { try confirmation.ask($0) }
        let (hasSource, count) = (takeover.record.hasSource, takeover.record.omissionCount)
        if access.json {
            print(JSONValue(fields: ["source_remains": hasSource, "not_copied": count, "messages": lines]).text)
        } else {
            for line in lines { print(line.escapedForTerminal) }
        }
        if deleteSource, hasSource { throw ExitCode.failure }
    }

    func run(_ client: S3Client) throws {
        var options = Migration.Options()
        options.buckets = bucket
        options.skippedBuckets = Set(skipBucket)
        options.skipped = Set(skip)
        options.adopted = Set(adopt)
        options.recordPath = record
        options.sourceDrives = sourceDrive
        options.freeBytes = client.endpoint.dataDirectory.flatMap { try? Self.freeBytes(of: $0) }
        options.objects.isDryRun = dryRun
        options.objects.checksAttributes = !quick
        options.objects.parallelism = parallel
        options.objects.maxDeletions = maxDelete
        let report = try namesDrives ? moveDrives(to: client, options) : moveStore(to: client, options)
        if access.json {
            print(report.json.text)
        } else {
            for line in report.lines { print(line.escapedForTerminal) }
        }
        if !report.isSuccess { throw ExitCode.failure }
    }

    private func moveStore(to client: S3Client, _ options: Migration.Options) throws -> MigrationReport {
        var settings = try EndpointSettings.source(source[0])
        settings.region = fromRegion ?? settings.region
        settings.caFile = fromCaFile ?? settings.caFile
        var migration = try Migration(
            from: S3Client(S3Endpoint(settings)), to: client, options: options, progress: ImportProgress(isQuiet: quiet)
        )
        try confirm()
        return try migration.run()
    }

    private func moveDrives(to client: S3Client, _ options: Migration.Options) throws -> MigrationReport {
        var options = options
        if let user = environmentVariable("MINIO_ROOT_USER"), let password = environmentVariable("MINIO_ROOT_PASSWORD")
        {
            options.rootKey = (user, password)
        }
        let migration = try DriveMigration(drives: MinIOServer.folders(of: source), recordPath: record)
        try confirm()
        var report = try migration.run(to: client, options: options, progress: ImportProgress(isQuiet: quiet))
        if options.rootKey == nil, bucket.isEmpty, !skip.contains(.users) {
            report.unchecked.append("the root user's key, which needs MINIO_ROOT_USER and MINIO_ROOT_PASSWORD")
        }
        if deleteSource { try migration.deleteSource(after: &report, to: client) }
        return report
    }

    private func confirm() throws {
        guard !dryRun else { return }
        if !adopt.isEmpty {
            let names = adopt.map(\.bucket).joined(separator: ", ")
            try confirmation.ask(
                "Let the source's users, lifecycle rules, policy and lock act on all objects in \(names)?")
        }
        if let maxDelete, maxDelete > 0 {
            try confirmation.ask("Delete up to \(maxDelete) version(s) in each bucket that the source no longer has?")
        }
        if deleteSource { try confirmation.ask("Delete MinIO's files once they have been copied and compared?") }
    }

    /// `nil` if a disk does not tell its size.
    private static func freeBytes(of data: String) throws -> Int64? {
        try RunningStoreOptions(data: data).ask { client in
            let (map, directory) = (try client.map(), ClusterDirectory(data))
            let capacity = Capacity(
                map: map, nodes: try NodeView.all(map, client), localNode: try MemberFile.open(directory)?.node,
                directory: directory)
            return capacity.usableTotal > 0 ? capacity.usableFree : nil
        }
    }
}
