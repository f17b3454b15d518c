import ArgumentParser
import ObjectClient

/// `--at`
struct TimeOption: ParsableArguments {
    @Option(
        help: ArgumentHelp("Read a versioned bucket as it was at this time.", discussion: examples, valueName: "time"),
        transform: ObjectTime.init(parsing:))
    var at: ObjectTime?

    static let examples = "A time with its zone, such as 2030-01-31T14:05:00Z, or one such as '10m ago'."
}

/// Which versions a listing has.
struct ListedVersionOptions: ParsableArguments {
    @Flag(help: "Include old versions.") var versions = false
    @OptionGroup var time: TimeOption

    var choice: VersionChoice { time.at.map(VersionChoice.at) ?? (versions ? .all : .current) }

    func validate() throws {
        guard !versions || time.at == nil else { throw ValidationError("Give either --versions or --at.") }
    }
}

/// Which version of an object is read.
struct ReadVersionOptions: ParsableArguments {
    @OptionGroup var time: TimeOption
    @Option(help: ArgumentHelp("Read this version, from `ls --versions`.", valueName: "id")) var versionId: String?

    func validate() throws {
        guard versionId != "" else { throw ValidationError("--version-id must not be empty") }
        guard versionId == nil || time.at == nil else { throw ValidationError("Give either --version-id or --at.") }
    }

    func find(_ location: S3Location, _ client: S3Client) throws -> ObjectHead {
        try client.find(location, at: time.at, versionID: versionId)
    }
}
