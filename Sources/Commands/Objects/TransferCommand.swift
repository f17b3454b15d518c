import ArgumentParser
import ObjectClient

/// `cp`, `mv` or `sync`, whose sources and target can be at two endpoints.
protocol TransferCommand: EndpointCommand {
    /// The sources, then the target.
    var places: [Place] { get }
    var transfer: TransferOptions { get }
}

extension TransferCommand {
    var target: Place { places[places.count - 1] }

    /// That of the target, or for a download that of the sources.
    func endpoint() throws -> S3Endpoint { try endpoint(ofProfile: mainProfile) }

    /// `client` itself, unless the sources are at another endpoint.
    func sourceClient(besides client: S3Client) throws -> S3Client {
        guard transfer.fromProfile != mainProfile, places.dropLast().contains(where: { $0.location != nil }) else {
            return client
        }
        return S3Client(try endpoint(ofProfile: transfer.fromProfile))
    }

    private var mainProfile: String? { target.location == nil ? transfer.fromProfile : transfer.toProfile }

    /// The variables' endpoint belongs to the other side, so it does not fill a gap in the profile.
    private func endpoint(ofProfile name: String?) throws -> S3Endpoint {
        guard let name else { return try access.resolve() }
        let preferences = EndpointSettings(variable: environmentVariable).preferences
        return try S3Endpoint(EndpointSettings.profile(name).completed(by: preferences))
    }
}

/// How `cp` and `mv` treat folders.
struct FolderOptions: ParsableArguments {
    @Flag(name: .shortAndLong, help: "Put the contents of a folder into the target.") var recursive = false
    @Flag(help: "With -r, put each folder into the target under its own name.") var keepFolders = false
    @Flag(help: "With -r and several sources, put the contents of all folders into the target.")
    var mergeFolders = false

    /// `nil` without -r.
    var choice: CopyPlanner.Folders? { !recursive ? nil : keepFolders ? .keep : mergeFolders ? .merge : .contentsOfOne }

    func validate() throws {
        guard recursive || !keepFolders else { throw ValidationError("--keep-folders needs -r.") }
        guard recursive || !mergeFolders else { throw ValidationError("--merge-folders needs -r.") }
        guard !keepFolders || !mergeFolders else {
            throw ValidationError("Give either --keep-folders or --merge-folders.")
        }
    }
}

/// `--exclude` and `--include`
struct FilterOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Neither copy nor delete what matches, such as '*.tmp' or /cache. Can be repeated.", valueName: "pattern"),
        transform: PathFilter.Pattern.init(parsing:))
    var exclude: [PathFilter.Pattern] = []

    @Option(
        help: ArgumentHelp(
            "Leave everything else alone. --exclude takes precedence. Can be repeated.", valueName: "pattern"),
        transform: PathFilter.Pattern.init(parsing:))
    var include: [PathFilter.Pattern] = []

    var paths: PathFilter { PathFilter(included: include, excluded: exclude) }

    /// Other tools need `--exclude '*'` before `--include`. Here that would succeed and copy nothing.
    func validate() throws {
        guard !exclude.contains(where: \.matchesEverything) else {
            throw ValidationError("This --exclude leaves nothing. --include by itself leaves out everything else.")
        }
    }
}
