import ArgumentParser
import JSON
import ObjectClient

/// Options of the commands that change many objects.
struct PlanOptions: ParsableArguments {
    @Flag(name: [.customShort("n"), .long], help: "List the changes without making them.") var dryRun = false
    @Flag(name: .shortAndLong, help: "Print only warnings and errors.") var quiet = false
    @Option(help: ArgumentHelp("The maximum number of requests at a time.", valueName: "count"))
    var parallel = TransferSettings().parallelism

    func validate() throws {
        guard TransferSettings.parallelisms.contains(parallel) else {
            throw ValidationError("--parallel must be from 1 to \(TransferSettings.parallelisms.upperBound).")
        }
    }

    /// Asks before a plan deletes what no version keeps.
    func confirmed(_ plan: Plan, at client: S3Client, _ confirmation: Confirmation, noun: String) throws -> Plan {
        let count = confirmation.isNeeded && !dryRun ? plan.permanentRemovalCount(at: client) : 0
        if count > 0 { try confirmation.ask("Delete \(count) \(noun)?") }
        return plan
    }

    /// Makes a plan, carries it out and prints the result.
    func run(
        _ client: S3Client, source: S3Client? = nil, settings: TransferSettings = TransferSettings(), json: Bool,
        plan: (TransferContext) throws -> Plan
    ) throws {
        var settings = settings
        settings.parallelism = parallel
        let progress = TransferProgress(showsProgress: !quiet, listsChanges: !quiet && !json)
        let context = TransferContext(client, source: source, settings: settings, progress: progress)
        let run = PlanRun(try plan(context), context)
        let report = dryRun ? run.rehearse() : try run.run()
        if json {
            print(report.json.text)
        } else if !quiet || !report.isSuccess {
            print(report.summary)
        }
        if !report.isSuccess { throw ExitCode.failure }
    }
}

/// Options of `cp`, `mv` and `sync`.
struct TransferOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("Transfer larger objects in parts of this size. (default: 16MiB)", valueName: "size"),
        transform: OptionValues.size)
    var partSize: Int64?

    @Option(help: ArgumentHelp("The type of uploaded files. (default: by their extensions)", valueName: "type"))
    var contentType: String?

    @Flag(help: noVerifyHelp) var noVerify = false
    @Flag(help: "Do not insist that the copy of an encrypted object is encrypted.") var allowUnencrypted = false

    @Option(
        help: ArgumentHelp("Limit the bandwidth in each direction, such as 5MiB.", valueName: "size"),
        transform: OptionValues.size)
    var bytesPerSecond: Int64?

    @Option(help: ArgumentHelp("The AWS profile with the source's endpoint_url and keys.", valueName: "name"))
    var fromProfile: String?

    @Option(help: ArgumentHelp("The AWS profile with the target's endpoint_url and keys.", valueName: "name"))
    var toProfile: String?

    static var preserveHelp: ArgumentHelp {
        "Keep the times and modes of files, in the metadata that rclone and mc use."
    }
    static var noVerifyHelp: ArgumentHelp { "Accept a download that does not match its checksum or ETag." }

    func validate() throws {
        guard partSize.map(TransferSettings.partSizes.contains) != false else {
            throw ValidationError("--part-size must be from 5MiB to 5GiB.")
        }
        guard bytesPerSecond.map({ $0 >= 64 << 10 }) != false else {
            throw ValidationError("--bytes-per-second must be at least 64KiB.")
        }
        guard let contentType else { return }
        guard contentType.contains("/"), contentType.utf8.allSatisfy({ 32..<127 ~= $0 }) else {
            throw ValidationError("--content-type must be a media type, such as text/plain.")
        }
    }

    /// Refuses a direction that is not supported, or in which an option would be ignored.
    ///
    /// - Parameter places: the sources, then the target.
    func validate(_ places: [Place], readsVersion: Bool) throws {
        let (sources, target) = (places.dropLast(), places[places.count - 1])
        for source in sources { try validate(from: source, to: target, readsVersion: readsVersion) }
        guard fromProfile == nil || sources.contains(where: { $0.location != nil }) else {
            throw ValidationError("--from-profile needs a source that begins with s3://.")
        }
        guard toProfile == nil || target.location != nil else {
            throw ValidationError("--to-profile needs a target that begins with s3://.")
        }
    }

    private func validate(from source: Place, to target: Place, readsVersion: Bool) throws {
        if case .standardStream = target { throw ValidationError("Use `ringfort cat` to write to standard output.") }
        guard source.location == nil else {
            guard contentType == nil else { throw ValidationError("--content-type applies only to uploads.") }
            return
        }
        guard target.location != nil else {
            // The value of an unknown option arrives here as the target, before the parser reports that option.
            let given = "\(source) to \(target)".escapedForTerminal
            throw ValidationError("The source or the target must begin with s3://, but this would copy \(given).")
        }
        guard !readsVersion else { throw ValidationError("Only a source that begins with s3:// has earlier versions.") }
    }

    var settings: TransferSettings {
        var settings = TransferSettings()
        settings.partSize = partSize
        settings.contentType = contentType.map { $0[...].withoutSpaces }
        settings.verifiesDownloads = !noVerify
        settings.keepsEncryption = !allowUnencrypted
        settings.bytesPerSecond = bytesPerSecond
        return settings
    }
}
