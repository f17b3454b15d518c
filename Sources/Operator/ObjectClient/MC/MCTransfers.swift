import Daemon
import Glibc
import HTTPClient
import JSON
import LocalNode
import S3Protocol

/// `mc cp`, `mv`, `mirror`, `pipe`, `cat` and `rm`, as plans of the object commands.
enum MCTransfers {
    /// A source or a target.
    private struct Side {
        var place: Place
        /// `nil` for a local path.
        let client: S3Client?
        let alias: String

        init(_ argument: String, _ call: MCCall) throws {
            alias = MCCall.aliasName(in: argument)
            guard !argument.isEmpty else { throw CommandError("a path must not be empty") }
            guard try call.remote(argument) != nil else {
                (place, client) = (.local(argument), nil)
                return
            }
            let object = try call.object(argument)
            (place, client) = (.remote(object.location), object.client)
        }

        var endsWithSlash: Bool { place.location.map { $0.key.isFolder } ?? place.description.hasSuffix("/") }

        /// A plan's name for a file or an object, as the user would write it.
        func name(_ planned: String) -> String {
            client == nil ? planned : alias + "/" + planned.trimmingPrefix(S3Location.scheme)
        }
    }

    private static let contentHeaders = [
        "cache-control", "content-disposition", "content-encoding", "content-language", "expires",
    ]

    /// A folder keeps its name in the target, unless it ends with a slash.
    static func copy(_ call: MCCall) throws {
        let (isMove, isRecursive) = (call.line.verb == "mv", call.line.has("recursive"))
        let (sources, version) = (call.arguments.dropLast(), call.line["version-id"])
        guard version == nil || (sources.count == 1 && !isRecursive) else {
            throw CommandError("--version-id applies to one object")
        }
        let target = try target(call, isFolder: isRecursive)
        guard try sources.count == 1 || target.place.isFolder() else {
            throw CommandError("with several sources, the target must be a folder; end it with a slash")
        }
        for argument in sources {
            call.attempt {
                var source = try Side(argument, call)
                let folders: CopyPlanner.Folders = argument.utf8.last == ObjectKey.slash ? .merge : .keep
                if source.client == nil, folders == .keep, source.place.folderName.isEmpty,
                    let path = realpath(argument, nil)
                {
                    source.place = .local(String(cString: path))
                    free(path)
                }
                guard version == nil || source.client != nil else { throw CommandError("a file has no versions") }
                let context = try context(call, from: source, to: target)
                var planner = CopyPlanner(to: target.place, at: nil, context)
                planner.followsFileLinks = !isMove
                let choice = isRecursive ? folders : nil
                let plan =
                    try isMove
                    ? planner.move([source.place], folders: choice)
                    : planner.copy([source.place], folders: choice, versionID: version)
                try run(plan, context, from: source, to: target, call)
            }
        }
    }

    /// What differs in the target is kept without `--overwrite`, and that is no failure.
    static func mirror(_ call: MCCall) throws {
        let (source, target) = (try Side(call.arguments[0], call), try Side(call.arguments[1], call))
        let context = try context(call, from: source, to: target)
        var filter = PathFilter()
        filter.excludedPaths = call.line.values("exclude")
        var planner = CopyPlanner(to: target.place, at: nil, filter: filter, context)
        planner.overwrites = call.line.has("overwrite")
        planner.followsFileLinks = true
        let plan = try planner.sync(
            source.place, deleting: call.line.has("remove"), limit: .percent(100), trustingTimes: false)
        try run(plan, context, from: source, to: target, call)
    }

    static func pipe(_ call: MCCall) throws {
        let (client, location) = try call.object(call.arguments[0])
        guard !location.key.isFolder else { throw CommandError("expected ALIAS/BUCKET/KEY") }
        let context = try context(call, client, settings: uploadSettings(call.line))
        let size = try Upload(target: location, context: context).sendStandardInput()
        call.report("\(size) bytes -> `\(call.arguments[0])`", ["target": call.arguments[0], "size": size])
    }

    static func cat(_ call: MCCall) throws {
        for argument in call.arguments {
            let (client, location) = try call.object(argument)
            let object = try client.find(location, versionID: call.line["version-id"]).entry
            try Download(object, context(call, client)).writeToStandardOutput()
        }
    }

    /// With `--recursive`, a target is a prefix and not a folder: `logs` also matches `logs-old/`.
    static func remove(_ call: MCCall) throws {
        let (line, isRecursive) = (call.line, call.line.has("recursive"))
        guard line.has("force") || !(isRecursive || line.has("versions")) else {
            throw CommandError("--recursive and --versions need --force")
        }
        let cutoff = try line["older-than"].map { text in
            guard text.last?.isLetter == true, let age = Quantities.wholeSeconds(text) else {
                throw CommandError("--older-than takes a duration, such as 7d10h")
            }
            return ObjectTime(seconds: ObjectTime.now.seconds - age)
        }
        call.forEachArgument { argument in
            let (client, location) = try call.object(argument)
            let context = context(call, client)
            var plan = Plan()
            if isRecursive {
                plan.removals = try client.entries(under: location, line.has("versions") ? .all : .current).map(
                    Item.object)
            } else {
                plan = try Plan.remove([location], recursive: false, allVersions: line.has("versions"), context)
            }
            if let cutoff { plan.removals.removeAll { $0.object?.modified.map { $0 > cutoff } != false } }
            let side = try Side(argument, call)
            try run(plan, context, from: side, to: side, call)
        }
    }

    static func context(
        _ call: MCCall, _ client: S3Client, source: S3Client? = nil, settings: TransferSettings = TransferSettings()
    ) -> TransferContext {
        let progress = TransferProgress(showsProgress: !call.isOn("quiet") && !call.printsJSON, listsChanges: false)
        return TransferContext(client, source: source, settings: settings, progress: progress)
    }

    private static func context(_ call: MCCall, from source: Side, to target: Side) throws -> TransferContext {
        guard let client = target.client ?? source.client else {
            throw CommandError(
                "neither '\(source.alias)' nor '\(target.alias)' is an alias. Add one with `mc alias set`.")
        }
        if source.client != nil, let flag = ["attr", "tags", "storage-class"].first(where: call.line.has) {
            throw CommandError("--\(flag) is supported only for uploads")
        }
        var settings = try uploadSettings(call.line)
        settings.preservesAttributes = call.line.has("preserve") || call.line.verb == "mv"
        return context(call, client, source: source.client, settings: settings)
    }

    /// A folder in a bucket needs no slash if it exists.
    private static func target(_ call: MCCall, isFolder: Bool) throws -> Side {
        var target = try Side(call.arguments[call.arguments.count - 1], call)
        guard !target.endsWithSlash else { return target }
        if let client = target.client, let folder = target.place.location?.asFolder {
            if try isFolder
                || S3Failure.ignoring(403, in: { try client.firstEntries(in: folder, count: 1) })?.isEmpty == false
            {
                target.place = .remote(folder)
            }
        } else if isFolder {
            target.place = .local(target.place.description + "/")
        }
        return target
    }

    private static func uploadSettings(_ line: MCCommandLine) throws -> TransferSettings {
        var settings = TransferSettings()
        let attributes = line["attr"] ?? ""
        guard !attributes.contains("\""), !attributes.contains("'") else {
            throw CommandError("quotes in --attr are not supported")
        }
        for (key, value) in MCCall.pairs(attributes, separator: ";") {
            let name = key[...].withoutSpaces.lowercased()
            if name == "content-type" {
                settings.contentType = value
            } else {
                let isHeader = name.hasPrefix("x-amz-") || contentHeaders.contains(name)
                settings.uploadHeaders.append(HTTPField(isHeader ? name : "x-amz-meta-" + name, value))
            }
        }
        if let tags = line["tags"] {
            let pairs = MCBuckets.tags(tags).map { ($0.key, Array($0.value.utf8)) }
            settings.uploadHeaders.append(HTTPField("x-amz-tagging", S3Escaping.query(pairs)))
        }
        if let name = line["storage-class"] { settings.uploadHeaders.append(HTTPField("x-amz-storage-class", name)) }
        return settings
    }

    private static func run(
        _ plan: Plan, _ context: TransferContext, from source: Side, to target: Side, _ call: MCCall
    ) throws {
        let run = PlanRun(plan, context)
        let report = call.line.has("dry-run") ? run.rehearse() : try run.run()
        for (index, size) in report.copied.sorted(by: { $0.index < $1.index }) {
            let (from, to) = (source.name(plan.copies[index].sourceName), target.name(plan.copies[index].targetName))
            call.report("`\(from)` -> `\(to)`", ["source": from, "target": to, "size": size])
        }
        for index in report.removed.sorted() where !plan.isMove {
            let (item, verb) = (plan.removals[index], report.isDryRun ? "Would remove" : "Removed")
            let name = target.name(item.description)
            call.report(
                "\(verb) `\(name)`.", ["key": name, "versionID": item.object?.versionID, "dryRun": report.isDryRun])
        }
        guard report.isSuccess else { throw CommandError(report.summary) }
    }
}
