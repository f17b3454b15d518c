import ArgumentParser
import ClusterMap
import Daemon
import Diagnostics
import Glibc
import JSON
import LocalNode
import Logging
import ObjectClient
import Proxy
import StoreClient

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
              ringfort migrate old --serve --data /var/lib/ringfort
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
    @Flag(
        help: """
            Serve the objects from the source at once, and let the store copy them in the background. Stop the \
            source's writers first, and run it on a node.
            """)
    var serve = false
    @Flag(help: "After --serve or `minio server`: go on without what cannot be read, or has changed at the source.")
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
        guard !acceptLoss || !deleteSource && !dryRun && !serve else {
            throw ValidationError("--accept-loss cannot be combined with --delete-source, --dry-run or --serve.")
        }
        guard !serve || !dryRun && !quick && sourceDrive.isEmpty else {
            throw ValidationError("--serve cannot be combined with --dry-run, --quick or --source-drive.")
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
            try run(S3Client(endpoint()))
        }
    }

    /// A node reads a source's address or drives with its own rights, so no S3 key can name one.
    private func withSources<Value>(at data: String?, _ body: (BucketSources) throws -> Value) throws -> Value {
        guard let directory = data.map({ ClusterDirectory($0) }) else {
            throw CommandError("\(serve ? "--serve" : "--accept-loss") has to run on a node: pass --data DIR")
        }
        let logger = Logger(label: "migrate") { _ in SwiftLogNoOpLogHandler() }
        let proxy = try DetachedProxy(directory: directory, logger: logger)
        defer { proxy.close() }
        let buckets = ForeignBuckets(proxy.loop)
        return try body(
            BucketSources(
                key: directory.open().accessKey, read: { try buckets.base(account: $0, bucket: $1) },
                write: { try buckets.replaceBase(account: $0, bucket: $1, old: $2, new: $3) },
                findLoss: { try buckets.loss(account: $0, bucket: $1, readsObjects: $2) }))
    }

    private func acceptLoss(at client: S3Client) throws {
        let lost = try withSources(at: client.endpoint.dataDirectory) { sources in
            let losses = try sources.losses(
                among: bucket, at: client, from: namesDrives ? MinIOServer.folders(of: source) : [],
                or: namesDrives ? nil : sourceEndpoint(), progress: ImportProgress(isQuiet: quiet))
            let lost = losses.map(\.description).joined(separator: ", and ")
            if !losses.isEmpty { try confirmation.ask("Go on without \(lost)?") }
            try losses.forEach(sources.accept)
            return lost
        }
        let line =
            lost.isEmpty
            ? "No bucket that fills from this source has anything to give up." : "The store goes on without \(lost)."
        print(access.json ? JSONValue(fields: ["messages": [line]]).text : line.escapedForTerminal)
    }

    /// A second copy would bring back what clients have deleted since the first.
    private func settle(_ found: VolumeTakeover) throws {
        var takeover = found
        guard deleteSource || acceptLoss, bucket.isEmpty || acceptLoss, !serve, skipBucket.isEmpty, skip.isEmpty else {
            throw CommandError(
                "`minio server` has taken these drives into the store in their .ringfort, and that is done only once. "
                    + "They take only --delete-source or --accept-loss")
        }
        let progress = ImportProgress(isQuiet: quiet)
        func act(_ sources: BucketSources?) throws -> [String] {
            try deleteSource
                ? takeover.deleteSource(sources, progress: progress) { try confirmation.ask($0) }
                : takeover.acceptLoss(sources, in: bucket, progress: progress) { try confirmation.ask($0) }
        }
        let data = takeover.record.drives[0] + "/.ringfort"
        let lines = try DirectoryLock.holder(of: data) == nil ? act(nil) : withSources(at: data, act)
        let (hasSource, count) = (takeover.record.hasSource, takeover.record.omissionCount)
        if access.json {
            print(JSONValue(fields: ["source_remains": hasSource, "not_copied": count, "messages": lines]).text)
        } else {
            for line in lines { print(line.escapedForTerminal) }
        }
        if deleteSource, hasSource { throw ExitCode.failure }
    }

    func run(_ client: S3Client) throws {
        guard !acceptLoss else { return try acceptLoss(at: client) }
        guard serve else { return try move(to: client, nil) }
        if namesDrives, let data = client.endpoint.dataDirectory,
            try RunningStoreOptions(data: data).ask({ try $0.map().nodes.count }) > 1
        {
            throw CommandError("only this node can read those drives, so --serve needs MinIO's address in a cluster")
        }
        try withSources(at: client.endpoint.dataDirectory) { try move(to: client, $0) }
    }

    private func move(to client: S3Client, _ sources: BucketSources?) throws {
        var options = Migration.Options()
        options.sources = sources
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

    private func sourceEndpoint() throws -> S3Endpoint {
        var settings = try EndpointSettings.source(source[0])
        settings.region = fromRegion ?? settings.region
        settings.caFile = fromCaFile ?? settings.caFile
        return try S3Endpoint(settings)
    }

    private func moveStore(to client: S3Client, _ options: Migration.Options) throws -> MigrationReport {
        var migration = try Migration(
            from: S3Client(sourceEndpoint()), to: client, options: options, progress: ImportProgress(isQuiet: quiet)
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
        let capacity = try Capacity(askingNodeIn: ClusterDirectory(data))
        return capacity.usableTotal > 0 ? capacity.usableFree : nil
    }
}
