import LocalNode

/// Everything that a command will do. It is complete before anything changes, so a failed listing changes nothing.
package struct Plan: Sendable {
    var copies: [Copy] = []
    var removals: [Item] = []
    /// The copies, by index, that get their place only through the removals.
    var replacements: [Int: Replacement] = [:]
    /// The names of the downloads that must not replace a file; see `LocalTargets.absent`.
    var newFiles: Set<ObjectKey> = []
    /// Current versions that have to be readable after the copies.
    var dependents: [Restoration] = []
    /// What cannot be copied. It does not stop the other copies.
    var failures: [Failure] = []
    /// What could not be listed or opened. No removal lies below it, so the others go ahead.
    var unreadable: [Failure] = []
    /// Why none of the removals may be made.
    var removalRefusal: Failure?
    var skipped: [LocalPath] = []
    var unchangedCount = 0
    /// What the user should know about single objects, although nothing has failed.
    var notes: [String] = []
    /// False if each removal is right whatever becomes of the copies.
    var removalsNeedCopies = true
    /// Whether each removal is the source of the copy with the same index; see `Move`.
    var isMove = false
    var receipts: SyncReceipts?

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
    case betweenEndpoints(ObjectEntry, to: S3Location)
    /// Only the preserved time and mode, for a file that has the content already.
    case attributes(ObjectEntry, to: LocalPath)
    case standardInput(to: S3Location)
    case restore(Restoration)

    /// `nil` for standard input.
    var source: Item? {
        switch self {
        case .upload(let file, _): .file(file)
        case .download(let object, _), .withinEndpoint(let object, _), .betweenEndpoints(let object, _),
            .attributes(let object, _):
            .object(object)
        case .standardInput: nil
        case .restore(let version): .object(version.entry)
        }
    }

    var sourceName: String { source?.description ?? "-" }
    var size: Int64 { if case .attributes = self { 0 } else { source?.size ?? 0 } }
    /// The version, if it names objects that other copies of the plan may have to restore first.
    var dependent: Restoration? { if case .restore(let version) = self, version.needsTargets { version } else { nil } }

    /// `nil` for a local target.
    var targetLocation: S3Location? {
        switch self {
        case .upload(_, let target), .withinEndpoint(_, let target), .betweenEndpoints(_, let target),
            .standardInput(let target):
            target
        case .download, .attributes: nil
        case .restore(let version): version.entry.location
        }
    }

    var downloadPath: LocalPath? { if case .download(_, let path) = self { path } else { nil } }

    var targetName: String {
        switch self {
        case .upload(_, let target), .withinEndpoint(_, let target), .betweenEndpoints(_, let target),
            .standardInput(let target):
            target.description
        case .download(_, let target), .attributes(_, let target): target.description
        case .restore: sourceName
        }
    }

    var label: String {
        if case .restore(let version) = self { return "restore " + Item.object(version.entry).label }
        if case .withinEndpoint(let object, let target) = self, object.location == target {
            return "restore " + Item.object(object).label
        }
        if case .attributes = self { return "set the time and mode of " + targetName }
        return "copy \(source?.label ?? sourceName) to \(targetName)"
    }

    /// Returns the number of bytes.
    func run(_ context: TransferContext) throws -> Int64 {
        switch self {
        case .upload(let file, let target): try Upload(target: target, context: context).send(file)
        case .download(let object, let target): try Download(object, context).save(to: target)
        case .withinEndpoint(let object, let target):
            try Self.copy(object, to: target, context) {
                try ServerCopy(source: $0, target: target, context: context).run()
            }
        case .betweenEndpoints(let object, let target):
            try Self.copy(object, to: target, context) {
                try RelayedCopy(source: $0, target: target, context: context).run()
            }
        case .attributes(let object, let target):
            try context.client.head(object).fileAttributes.apply(to: target.openFile())
        case .standardInput(let target): return try Upload(target: target, context: context).sendStandardInput()
        case .restore(let version): try version.run(context)
        }
        return size
    }

    /// Keeps a receipt if the ETag that `transfer` returns does not show the copy to be equal.
    private static func copy(
        _ listed: ObjectEntry, to target: S3Location, _ context: TransferContext,
        transfer: (ObjectEntry) throws -> String?
    ) throws {
        let object = context.receipts == nil ? listed : try context.source.resolved(listed)
        let etag = try transfer(object).map(ObjectEntry.unquoted)
        if etag != object.etag { context.receipts?.record(target, etag: etag, holds: .copy(of: object)) }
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
