import LocalNode

/// Everything that a command will do. It is complete before anything changes, so a failed listing changes nothing.
package struct Plan: Sendable {
    var copies: [Copy] = []
    var removals: [Item] = []
    /// Current versions that have to be readable after the copies.
    var dependents: [Restoration] = []
    /// What cannot be copied. It does not stop the other copies.
    var failures: [Failure] = []
    var skipped: [LocalPath] = []
    var unchangedCount = 0
    /// What the user should know about single objects, although nothing has failed.
    var notes: [String] = []
    /// False if each removal is right whatever becomes of the copies.
    var removalsNeedCopies = true

    /// For each listing that is held in memory.
    static let maxEntries = 5_000_000
}

/// A file or an object that exists.
enum Item: Sendable, CustomStringConvertible {
    case file(LocalFile)
    case object(ObjectEntry)

    var description: String {
        switch self {
        case .file(let file): file.path.description
        case .object(let object): object.location.description
        }
    }

    var size: Int64 {
        switch self {
        case .file(let file): file.status.size
        case .object(let object): object.size
        }
    }

    var object: ObjectEntry? { if case .object(let object) = self { object } else { nil } }

    /// With the version, if it is a certain one.
    var label: String { description + (object?.versionID.map { " (version \($0))" } ?? "") }
}

/// One transfer.
enum Copy: Sendable {
    case upload(LocalFile, to: S3Location)
    case download(ObjectEntry, to: LocalPath)
    case withinEndpoint(ObjectEntry, to: S3Location)
    case standardInput(to: S3Location)
    case restore(Restoration)

    /// `nil` for standard input.
    var source: Item? {
        switch self {
        case .upload(let file, _): .file(file)
        case .download(let object, _), .withinEndpoint(let object, _): .object(object)
        case .standardInput: nil
        case .restore(let version): .object(version.entry)
        }
    }

    var sourceName: String { source?.description ?? "-" }
    var size: Int64 { source?.size ?? 0 }
    /// The version, if it names objects that other copies of the plan may have to restore first.
    var dependent: Restoration? { if case .restore(let version) = self, version.needsTargets { version } else { nil } }

    var targetName: String {
        switch self {
        case .upload(_, let target), .withinEndpoint(_, let target), .standardInput(let target): target.description
        case .download(_, let target): target.description
        case .restore: sourceName
        }
    }

    var label: String {
        if case .restore(let version) = self { return "restore " + Item.object(version.entry).label }
        if case .withinEndpoint(let object, let target) = self, object.location == target {
            return "restore " + Item.object(object).label
        }
        return "copy \(source?.label ?? sourceName) to \(targetName)"
    }

    /// Returns the number of bytes.
    func run(_ context: TransferContext) throws -> Int64 {
        switch self {
        case .upload(let file, let target): try Upload(target: target, context: context).send(file)
        case .download(let object, let target): try Download(object, context).save(to: target)
        case .withinEndpoint(let object, let target):
            try ServerCopy(source: object, target: target, context: context).run()
        case .standardInput(let target): return try Upload(target: target, context: context).sendStandardInput()
        case .restore(let version): try version.run(context)
        }
        return size
    }
}

/// Why one file or object was not copied or removed.
struct Failure: Sendable {
    let name: String
    let reason: String
}

extension Array {
    mutating func appendWithinLimit(_ element: Element) throws {
        guard count < Plan.maxEntries else {
            throw CommandError("there are more than \(Plan.maxEntries) entries; work on one folder at a time")
        }
        append(element)
    }
}
