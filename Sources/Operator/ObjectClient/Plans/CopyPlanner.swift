import LocalNode

/// Works out what `cp` and `sync` have to do.
package struct CopyPlanner {
    private let target: Place
    private let time: ObjectTime?
    private let context: TransferContext
    private var plan = Plan()

    /// An item and its name relative to the listed folder.
    private typealias Row = (name: ObjectKey, item: Item)

    /// - Parameter time: reads the sources as they were then.
    package init(to target: Place, at time: ObjectTime?, _ context: TransferContext) {
        self.target = target
        self.time = time
        self.context = context
    }

    /// Copies files and objects and, if `recursive`, the contents of folders.
    package consuming func copy(_ sources: [Place], recursive: Bool, versionID: String?) throws -> Plan {
        guard try sources.count == 1 || target.isFolder() else {
            throw CommandError("with several sources, the target must be a folder; end it with a slash")
        }
        for source in sources {
            if recursive, let rows = try listSource(source) {
                if time == nil { try requireApart(source) }
                for row in rows { try add(row) }
            } else {
                try addSingle(source, versionID: versionID)
            }
        }
        var targets: Set<ObjectKey> = []
        for copy in plan.copies where sources.count > 1 && !targets.insert(ObjectKey(copy.targetName)).inserted {
            throw CommandError("two sources would both be copied to \(copy.targetName)")
        }
        return plan
    }

    /// Copies what is missing or different in the target and, if `deleting`, removes what the source lacks.
    package consuming func sync(_ source: Place, deleting: Bool, trustingTimes: Bool) throws -> Plan {
        try requireApart(source)
        // An object that was overwritten without a new version would seem not to have existed.
        if deleting, time != nil, let location = source.location,
            try Bucket(location, context.client).versioning() != .on
        {
            throw CommandError("--delete with --at needs a bucket whose versioning is on")
        }
        guard let rows = try listSource(source) else {
            throw CommandError("there is no folder \(source)")
        }
        let present = try list(target, at: nil)?.rows ?? []
        var extra = Dictionary(present.map { ($0.name, $0.item) }) { first, _ in first }
        let pairs = rows.map { (source: $0.item, target: extra.removeValue(forKey: $0.name)) }
        let matches = try Comparison(trustsTimes: trustingTimes, context: context).matches(pairs)
        for (row, isSame) in zip(rows, matches) {
            if isSame || isExistingFolder(row) { plan.unchangedCount += 1 } else { try add(row) }
        }
        guard deleting else { return plan }
        let skipped = Set(plan.skipped.map(\.name))
        plan.removals = present.filter { row in
            // Local folders are not listed, so their markers only seem to be extra.
            let isMarker = row.name.isFolder && source.location == nil
            return extra[row.name] != nil && !isMarker && !Self.isAtOrBelow(skipped, row.name)
        }.map(\.item)
        guard rows.contains(where: { !$0.name.isFolder }) || plan.removals.isEmpty else {
            throw CommandError(
                "\(source) is empty, so --delete would remove everything in \(target). Use rm -r for that.")
        }
        return plan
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
            let object = try context.client.find(location, at: time, versionID: versionID).entry
            guard !location.key.isFolder || object.size > 0 else {
                throw CommandError("\(location) is a folder; add -r")
            }
            row = (location.key.lastComponent, .object(object))
        }
        if try target.isFolder() { try add(row) } else { plan.copies.append(try target.receiving(row.item, as: nil)) }
    }

    private mutating func add(_ row: Row) throws {
        let copy: Copy
        do {
            guard !row.name.isEmpty, !row.name.isFolder || row.item.size == 0 || target.location != nil else {
                throw CommandError(
                    "this key ends with a slash but has content; copy it alone, to a name of your choice")
            }
            copy = try target.receiving(row.item, as: row.name)
        } catch {
            return try plan.failures.appendWithinLimit(Failure(name: row.item.description, reason: "\(error)"))
        }
        try plan.copies.appendWithinLimit(copy)
    }

    /// `nil` if there is no such folder.
    private func list(_ place: Place, at time: ObjectTime?) throws -> (rows: [Row], skipped: [LocalPath])? {
        switch place {
        case .standardStream: return nil
        case .local(let path):
            guard try FileStatus(path: path)?.isFolder == true else { return nil }
            let listing = try FolderListing(ObjectKey(path).asFolder)
            return (listing.files.map { ($0.path.name, .file($0)) }, listing.skipped)
        case .remote(let location):
            let folder = location.asFolder
            let entries = try context.client.entries(under: folder, time.map(VersionChoice.at) ?? .current)
            guard !entries.isEmpty || folder.key.isEmpty else { return nil }
            let contents = entries.filter { $0.location != folder || $0.size > 0 }
            return (contents.map { ($0.location.key.relative(to: folder.key), .object($0)) }, [])
        }
    }

    private mutating func listSource(_ source: Place) throws -> [Row]? {
        guard let listing = try list(source, at: time) else { return nil }
        plan.skipped += listing.skipped
        return listing.rows
    }

    private func isExistingFolder(_ row: Row) -> Bool {
        guard row.name.isFolder, row.item.size == 0,
            case .download(_, let path)? = try? target.receiving(row.item, as: row.name)
        else { return false }
        return (try? path.openParent(creating: false)) != nil
    }

    /// Otherwise a copy could overwrite, or `--delete` remove, a part of the source.
    private func requireApart(_ source: Place) throws {
        guard let from = source.location?.asFolder, let to = target.location?.asFolder, from.overlaps(to) else {
            return
        }
        throw CommandError("\(from) and \(to) overlap")
    }

    private static func isAtOrBelow(_ names: Set<ObjectKey>, _ key: ObjectKey) -> Bool {
        let bytes = key.asFolder.bytes
        return bytes.indices.contains { bytes[$0] == ObjectKey.slash && names.contains(ObjectKey(bytes: bytes[..<$0])) }
    }
}
