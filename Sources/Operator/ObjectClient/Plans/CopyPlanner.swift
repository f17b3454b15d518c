import Daemon
import HTTPClient
import LocalNode

/// Works out what `cp`, `mv` and `sync` have to do.
package struct CopyPlanner {
    /// What a recursive copy does with a source that is a folder.
    package enum Folders: Sendable {
        /// Puts it into the target under its own name.
        case keep
        /// Puts its contents into the target.
        case merge
        /// The same for a single source. It refuses a folder among several sources, which a wildcard may have given.
        case contentsOfOne
    }

    /// Whether `sync` replaces what differs in the target. If not, it only names it.
    var overwrites = true
    /// Whether a symbolic link to a file counts as that file in a source's folder.
    var followsFileLinks = false

    private let target: Place
    private let time: ObjectTime?
    private let filter: PathFilter
    private var context: TransferContext
    private var plan = Plan()
    /// Paths in the source whose contents are not known.
    private var unknown: Set<ObjectKey> = []

    /// An item and its name relative to the listed folder.
    private typealias Row = (name: ObjectKey, item: Item)

    private struct Listing {
        var rows: [Row]
        /// The objects that the filter leaves out.
        var excluded: [ObjectKey] = []
        var skipped: [LocalPath] = []
        var unreadable: [(path: LocalPath, reason: String)] = []

        var failures: [Failure] { unreadable.map { Failure(name: $0.path.description, reason: $0.reason) } }
    }

    /// - Parameters:
    ///   - time: reads the sources as they were then.
    ///   - filter: applies to the target too, so what it leaves out is never removed.
    package init(to target: Place, at time: ObjectTime?, filter: PathFilter = PathFilter(), _ context: TransferContext)
    {
        self.target = target
        self.time = time
        self.filter = filter
        self.context = context
    }

    /// Copies files and objects and, unless `folders` is `nil`, folders.
    package func copy(_ sources: [Place], folders: Folders?, versionID: String?) throws -> Plan {
        var planner = self
        try planner.addCopies(of: sources, folders: folders, versionID: versionID)
        try planner.resolveDownloads()
        return planner.plan
    }

    /// The same, and then removes the sources.
    package func move(_ sources: [Place], folders: Folders?) throws -> Plan {
        var plan = try copy(sources, folders: folders, versionID: nil)
        plan.isMove = true
        plan.removalsNeedCopies = false
        let named = Set(sources.compactMap(\.location))
        plan.removals = try plan.copies.compactMap(\.source).map { (item: Item) -> Item in
            // Only a listing has the ETag and time of a symlink or a manifest itself.
            guard let location = item.object?.location, named.contains(location) else { return item }
            return try context.source.listedEntry(at: location).map(Item.object) ?? item
        }
        guard plan.removals.count == plan.copies.count else { throw CommandError("standard input cannot be moved") }
        let removed = Set(plan.removals.compactMap { $0.object?.location })
        if let location = plan.copies.compactMap(\.targetLocation).first(where: removed.contains),
            try isOneStore(holding: location)
        {
            throw CommandError("\(location) is both a source and a target")
        }
        return plan
    }

    /// Copies what is missing or different in the target and, if `deleting`, removes what the source lacks.
    package func sync(_ source: Place, deleting: Bool, limit: DeletionLimit? = nil, trustingTimes: Bool) throws -> Plan
    {
        // An object that was overwritten without a new version would seem not to have existed.
        if deleting, time != nil, let location = source.location,
            try Bucket(location, context.source).versioning() != .on
        {
            throw CommandError("--delete with --at needs a bucket whose versioning is on")
        }
        var planner = self
        try planner.addDifferences(from: source, deleting: deleting, limit: limit, trustingTimes: trustingTimes)
        return planner.plan
    }

    private mutating func addDifferences(from source: Place, deleting: Bool, limit: DeletionLimit?, trustingTimes: Bool)
        throws
    {
        // If both addresses lead to one folder, what is written between the listings must not seem to be extra.
        let early = context.hasTwoEndpoints ? try listTarget() : nil
        guard let listing = try listSource(source) else { throw CommandError("there is no folder \(source)") }
        let rows = listing.rows
        try requireApart(source, rows, present: early?.rows ?? [])
        let present = try early ?? listTarget()
        var extra = Dictionary(present.rows.map { ($0.name, $0.item) }) { first, _ in first }
        let files = localTargets(rows.map(\.name))
        plan.newFiles = files?.absent ?? []
        let writable: [Row] = try rows.compactMap { row in
            try targetName(of: row, among: files).map { ($0, row.item) }
        }
        let targets = writable.map { extra.removeValue(forKey: $0.name) }
        context.receipts = receipts(for: source)
        plan.receipts = context.receipts
        try addChanged(writable, targets: targets, trustingTimes: trustingTimes)
        guard deleting else { return }
        let excluded = extra.isEmpty ? nil : localTargets(listing.excluded)
        let leftovers = present.rows.filter { row in
            if case .file(let file) = row.item, files?.contains(file) == true || excluded?.contains(file) == true {
                return false
            }
            // Local folders are not listed, so their markers only seem to be extra.
            let isMarker = row.name.isFolder && source.location == nil
            return extra[row.name] != nil && !isMarker && !Self.isAtOrBelow(unknown, row.name)
        }
        plan.removals = leftovers.map(\.item)
        let total = present.rows.count
        if !rows.contains(where: { !$0.name.isFolder }), !leftovers.isEmpty {
            let reason = "\(source) is empty, so --delete would remove everything in \(target). Use rm -r for that."
            guard !plan.unreadable.isEmpty else { throw CommandError(reason) }
            plan.removalRefusal = Failure(name: "\(source)", reason: "nothing in it can be read, so nothing is removed")
        } else if !(limit ?? .standard(of: total)).allows(leftovers.count, of: total) {
            let excess = limit == nil ? "are more than half" : "exceed --max-delete"
            let advice = limit == nil ? ". If the source is right, pass --max-delete \(leftovers.count)." : ""
            let reason = "\(leftovers.count) of \(total) to remove \(excess), so none is removed\(advice)"
            plan.removalRefusal = Failure(name: "\(target)", reason: reason)
        }
        plan.unreadable += present.failures
        if target.location == nil, plan.removalRefusal == nil { addReplacements(Set(leftovers.map(\.name))) }
    }

    /// `nil` unless the target is a local folder.
    private func localTargets(_ names: [ObjectKey]) -> LocalTargets? {
        guard case .local(let path) = target else { return nil }
        return LocalTargets(names, in: ObjectKey(path).asFolder)
    }

    /// The name to write to. Returns `nil`, and records a failure, if another key leads to the same file.
    private mutating func targetName(of row: Row, among files: LocalTargets?) throws -> ObjectKey? {
        guard let reason = files?.conflicts[row.name] else { return files?.listedName(for: row.name) ?? row.name }
        try plan.failures.appendWithinLimit(Failure(name: row.item.description, reason: reason))
        return nil
    }

    private mutating func resolveDownloads() throws {
        let copies = plan.copies
        guard copies.count > 1, let files = localTargets(copies.compactMap { $0.downloadPath?.name }) else { return }
        plan.newFiles = files.absent
        plan.copies = try copies.compactMap { copy -> Copy? in
            guard case .download(let object, let path) = copy else { return copy }
            let name = try targetName(of: (path.name, .object(object)), among: files)
            return name.map { .download(object, to: LocalPath(trusting: $0, in: path.root)) }
        }
    }

    private mutating func addReplacements(_ leftovers: Set<ObjectKey>) {
        var possible: [Copy] = []
        for copy in plan.copies {
            do {
                let replacement = try Replacement(copy, leftovers: leftovers, filter: filter)
                plan.replacements[possible.count] = replacement
                possible.append(copy)
            } catch {
                plan.failures.append(Failure(name: copy.sourceName, reason: "\(error)"))
            }
        }
        plan.copies = possible
    }

    private mutating func addCopies(of sources: [Place], folders: Folders?, versionID: String?) throws {
        guard try sources.count == 1 || target.isFolder() else {
            throw CommandError("with several sources, the target must be a folder; end it with a slash")
        }
        for source in sources {
            let prefix = folders == .keep ? source.folderName : ObjectKey("")
            let listed: [Row]?
            do {
                listed = folders == nil ? nil : try listSource(source, as: prefix)?.rows
            } catch let error as FileError where sources.count > 1 {
                guard !filter.excludes(source.folderName) else { continue }
                plan.unreadable.append(Failure(name: source.description, reason: "\(error)"))
                continue
            }
            if let rows = listed {
                guard folders != .contentsOfOne || sources.count == 1 || source.folderName.isEmpty else {
                    throw CommandError(
                        "\(source) is a folder among several sources. Add --keep-folders to keep its name in "
                            + "\(target), or --merge-folders to put only its contents there.")
                }
                if time == nil { try requireApart(source, rows, prefix: sources.count == 1 ? prefix : ObjectKey("")) }
                for row in rows { try add((prefix + row.name, row.item)) }
            } else {
                try addSingle(source, versionID: versionID)
            }
        }
        let advice = folders == .merge ? ". Add --keep-folders to keep each folder's name." : ""
        var targets: Set<ObjectKey> = []
        for copy in plan.copies where sources.count > 1 && !targets.insert(ObjectKey(copy.targetName)).inserted {
            throw CommandError("two sources would both be copied to \(copy.targetName)\(advice)")
        }
    }

    private mutating func addChanged(_ rows: [Row], targets: [Item?], trustingTimes: Bool) throws {
        let pairs = zip(rows, targets).map { (source: $0.item, target: $1) }
        let verdicts = try Comparison(trustsTimes: trustingTimes, context: context).verdicts(pairs)
        context.receipts?.compact(sourceCount: rows.count)
        for (index, row) in rows.enumerated() {
            if verdicts[index] == .same || isExistingFolder(row) {
                plan.unchangedCount += 1
            } else if !overwrites, let kept = targets[index] {
                try plan.notes.appendWithinLimit("Kept \(kept), which differs. Pass --overwrite to replace it.")
            } else if verdicts[index] == .otherAttributes, let object = row.item.object,
                case .file(let file)? = targets[index]
            {
                try plan.copies.appendWithinLimit(.attributes(object, to: file.path))
            } else {
                try add(row)
            }
        }
    }

    /// What `--no-verify` has accepted does not count without that option.
    private func receipts(for source: Place) -> SyncReceipts? {
        let job =
            "\(context.source.endpoint.url) \(source) \(context.client.endpoint.url) \(target) "
            + "\(filter.fingerprint) \(context.settings.verifiesDownloads)"
        return cacheFolder("sync").map { SyncReceipts(job: job, in: $0) }
    }

    private mutating func addSingle(_ source: Place, versionID: String?) throws {
        let row: Row
        switch source {
        case .standardStream:
            guard let location = target.location, !location.key.isFolder else {
                throw CommandError("standard input needs a target with a key: s3://BUCKET/KEY")
            }
            return plan.copies.append(.standardInput(to: location))
        case .local(let path):
            guard let status = try FileStatus(path: path) else { throw CommandError("\(path) does not exist") }
            guard status.isFile else {
                throw CommandError(path + (status.isFolder ? " is a folder; add -r" : " is not a regular file"))
            }
            row = (LocalPath(path).name, .file(LocalFile(path: LocalPath(path), status: status)))
        case .remote(let location):
            let object = try context.source.find(location, at: time, versionID: versionID).entry
            guard !location.key.isFolder || object.size > 0 else {
                throw CommandError("\(location) is a folder; add -r")
            }
            row = (location.key.lastComponent, .object(object))
        }
        guard filter.selects(row.name) else { return }
        guard try !target.isFolder() else { return try add(row) }
        plan.copies.append(try target.receiving(row.item, as: nil, betweenEndpoints: context.hasTwoEndpoints))
    }

    private mutating func add(_ row: Row) throws {
        let copy: Copy
        do {
            guard !row.name.isEmpty, !row.name.isFolder || row.item.size == 0 || target.location != nil else {
                throw CommandError(
                    "this key ends with a slash but has content; copy it alone, to a name of your choice")
            }
            copy = try target.receiving(row.item, as: row.name, betweenEndpoints: context.hasTwoEndpoints)
        } catch {
            return try plan.failures.appendWithinLimit(Failure(name: row.item.description, reason: "\(error)"))
        }
        try plan.copies.appendWithinLimit(copy)
    }

    /// `nil` if there is no such folder.
    private func list(_ place: Place, filter: PathFilter, isSource: Bool) throws -> Listing? {
        switch place {
        case .standardStream: return nil
        case .local(let path):
            guard try FileStatus(path: path)?.isFolder == true else { return nil }
            let listing = try FolderListing(
                ObjectKey(path).asFolder, filter: filter, needsContents: isSource,
                followsFileLinks: isSource && followsFileLinks)
            let rows: [Row] = listing.files.map { ($0.path.name, .file($0)) }
            return Listing(rows: rows, skipped: listing.skipped, unreadable: listing.unreadable)
        case .remote(let location):
            let folder = location.asFolder
            let choice = isSource ? time.map(VersionChoice.at) : nil
            let entries = try (isSource ? context.source : context.client).entries(under: folder, choice ?? .current)
            guard !entries.isEmpty || folder.key.isEmpty else { return nil }
            let contents = entries.filter { $0.location != folder || $0.size > 0 }
            let rows: [Row] = contents.map { ($0.location.key.relative(to: folder.key), .object($0)) }
            var listing = Listing(rows: [])
            for row in rows {
                if filter.selects(row.name) { listing.rows.append(row) } else { listing.excluded.append(row.name) }
            }
            return listing
        }
    }

    private func listTarget() throws -> Listing {
        try list(target, filter: filter, isSource: false) ?? Listing(rows: [])
    }

    /// - Parameter prefix: the folder's name in the target, which the filter sees.
    private mutating func listSource(_ source: Place, as prefix: ObjectKey = ObjectKey("")) throws -> Listing? {
        var filter = self.filter
        filter.prefix = prefix
        guard let listing = try list(source, filter: filter, isSource: true) else { return nil }
        plan.skipped += listing.skipped
        plan.unreadable += listing.failures
        unknown.formUnion(listing.skipped.map(\.name) + listing.unreadable.map { $0.path.name })
        return listing
    }

    private func isExistingFolder(_ row: Row) -> Bool {
        guard row.name.isFolder, row.item.size == 0,
            case .download(_, let path)? = try? target.receiving(row.item, as: row.name)
        else { return false }
        return (try? path.openParent(creating: false)) != nil
    }

    /// Otherwise a copy could overwrite, or `--delete` remove, a part of the source.
    ///
    /// - Parameter present: what the target's endpoint lists. Its keys may be able to delete what they cannot read.
    private func requireApart(_ source: Place, _ rows: [Row], present: [Row] = [], prefix: ObjectKey = ObjectKey(""))
        throws
    {
        guard let from = source.location?.asFolder, let to = target.location?.asFolder.appending(prefix),
            from.overlaps(to)
        else { return }
        // A mirror has the same objects in the same place, and a folder that is copied onto itself loses nothing.
        let sample = from == to ? nil : rows.first?.item.object?.location
        let isShared = from != to && Self.haveCommonObject(rows, present)
        if try isShared || isOneStore(holding: sample) { throw CommandError("\(from) and \(to) overlap") }
    }

    private static func haveCommonObject(_ rows: [Row], _ others: [Row]) -> Bool {
        var objects: [S3Location: ObjectEntry] = [:]
        for row in others { if let object = row.item.object { objects[object.location] = object } }
        return rows.contains { row in
            guard let object = row.item.object, let other = objects[object.location] else { return false }
            return object.etag == other.etag && object.modified == other.modified
        }
    }

    /// Two addresses can lead to one store. They count as one if an object of the source looks the same at both.
    private func isOneStore(holding sample: S3Location?) throws -> Bool {
        if context.source.endpoint.url.description == context.client.endpoint.url.description { return true }
        guard let sample else { return false }
        let found = try [context.source, context.client].compactMap { client in
            try S3Failure.ignoring(403, 404) { try client.head(ObjectEntry(location: sample)).entry }
        }
        return found.count == 2 && found[0].etag == found[1].etag && found[0].modified == found[1].modified
    }

    private static func isAtOrBelow(_ names: Set<ObjectKey>, _ key: ObjectKey) -> Bool {
        let bytes = key.asFolder.bytes
        return bytes.indices.contains { bytes[$0] == ObjectKey.slash && names.contains(ObjectKey(bytes: bytes[..<$0])) }
    }
}
