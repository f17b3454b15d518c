import Access
import ArgumentParser
import JSON
import ObjectClient

/// The subcommands of `ringfort bucket` that work on any S3 endpoint.
enum BucketCommand {
    struct List: EndpointCommand {
        static let configuration = CommandConfiguration(commandName: "list", abstract: "List the buckets.")

        @OptionGroup var access: EndpointOptions

        func run(_ client: S3Client) throws { try ListCommand.parse(access.json ? ["--json"] : []).run(client) }
    }

    struct Create: EndpointCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create a bucket.", discussion: "Example: ringfort bucket create photos --versioning on")

        @Argument(help: "The bucket's name.", transform: bucket(named:)) var name: S3Location
        @OptionGroup var settings: BucketOptions
        @OptionGroup var access: EndpointOptions

        func run(_ client: S3Client) throws {
            let bucket = Bucket(name, client)
            let quota = try settings.quotaAccess(to: bucket)
            try settings.rules.confirmLock(of: bucket, present: nil, settings.confirmation)
            try bucket.create(
                withLock: settings.rules.lock != nil, dialect: settings.dialect, storagePolicy: settings.storagePolicy)
            do {
                if settings.storagePolicy != nil { _ = try bucket.requireStorage() }
                try settings.apply(to: bucket, quota)
            } catch {
                throw CommandError("the bucket \(bucket.name) was created, but not configured: \(error)")
            }
            access.show(JSONValue(fields: ["name": bucket.name]), or: "Created the bucket \(bucket.name).")
        }
    }

    struct Delete: EndpointCommand {
        static let configuration = CommandConfiguration(commandName: "delete", abstract: "Delete an empty bucket.")

        @Argument(help: "The bucket's name.", completion: .buckets, transform: bucket(named:)) var name: S3Location
        @OptionGroup var confirmation: Confirmation
        @OptionGroup var access: EndpointOptions

        func run(_ client: S3Client) throws {
            try confirmation.ask("Delete the bucket \(name.bucket), with its settings?")
            try Bucket(name, client).delete()
            access.show(JSONValue(fields: ["name": name.bucket]), or: "Deleted the bucket \(name.bucket).")
        }
    }

    struct Show: EndpointCommand {
        static let configuration = CommandConfiguration(commandName: "show", abstract: "Show a bucket's settings.")

        @Argument(help: "The bucket's name.", completion: .buckets, transform: bucket(named:)) var name: S3Location
        @OptionGroup var access: EndpointOptions

        func run(_ client: S3Client) throws { try show(Bucket(name, client), json: access.json) }
    }

    struct Change: EndpointCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Change a bucket's versioning, access, lifecycle, lock, encryption, limits or storage policy.",
            discussion: """
                Settings that are not named stay as they are. An age replaces that of every lifecycle rule for the \
                whole bucket, and is refused if a rule for a part of it would delete earlier.

                  ringfort bucket set photos --quota 10GiB --public on
                  ringfort bucket set logs --expire-after 90d --encryption on
                  ringfort bucket set backups --storage-policy cold
                """)

        @Argument(help: "The bucket's name.", completion: .buckets, transform: bucket(named:)) var name: S3Location
        @OptionGroup var settings: BucketOptions
        @OptionGroup var conversion: ConversionOptions
        @OptionGroup var access: EndpointOptions

        func validate() throws {
            guard settings.storagePolicy != nil || !conversion.noWait else {
                throw ValidationError("--no-wait needs --storage-policy.")
            }
            guard !settings.isEmpty else {
                throw ValidationError("Give --versioning, --public, --quota or another setting; --help lists them.")
            }
        }

        func run(_ client: S3Client) throws {
            let bucket = Bucket(name, client)
            let quota = try settings.quotaAccess(to: bucket)
            try settings.rules.confirmLock(of: bucket, present: BucketConfiguration(of: bucket), settings.confirmation)
            if let policy = settings.storagePolicy { try bucket.convert(to: policy) }
            try settings.apply(to: bucket, quota)
            if settings.storagePolicy != nil { try conversion.wait(for: bucket) }
            try show(bucket, json: access.json)
        }
    }

    struct Rewind: EndpointCommand {
        static let configuration = CommandConfiguration(
            commandName: "rewind",
            abstract: "Take a versioned bucket back to an earlier time.",
            discussion: """
                It only adds versions and delete markers, so another rewind can undo it.

                  ringfort bucket rewind photos --to '10m ago' --dry-run
                """)

        @Argument(help: "The bucket's name, or BUCKET/FOLDER.", completion: .buckets, transform: location(named:))
        var name: S3Location
        @Option(help: ArgumentHelp(TimeOption.examples, valueName: "time"), transform: ObjectTime.init(parsing:))
        var to: ObjectTime
        @OptionGroup var plan: PlanOptions
        @OptionGroup var access: EndpointOptions

        func run(_ client: S3Client) throws {
            try plan.run(client, json: access.json) { try .rewind(name, to: to, $0) }
        }
    }

    struct Import: EndpointCommand {
        static let configuration = CommandConfiguration(
            commandName: "import",
            abstract: "Copy a bucket from another S3 store, with all its versions.",
            discussion: """
                Versions and delete markers keep their order, times, tags and locks, and get new ids. The bucket here \
                needs versioning if the source has it. Run it again to copy what is new or was missed. `ringfort \
                migrate` also moves the settings and users.

                Example: ringfort bucket import photos --from-profile minio
                """)

        @Argument(help: "The bucket here.", completion: .buckets, transform: bucket(named:)) var name: S3Location
        @Option(help: ArgumentHelp("The other store: an AWS profile, or an alias of mc.", valueName: "name"))
        var fromProfile: String
        @Option(
            help: ArgumentHelp("The bucket there. (default: the same name)", valueName: "name"),
            transform: bucket(named:))
        var fromBucket: S3Location?
        @Flag(help: "Delete the copies of what the source no longer has. What others have written here stays.")
        var delete = false
        @Option(help: MigrateCommand.maxDeleteHelp) var maxDelete: Int?
        @OptionGroup var confirmation: Confirmation
        @OptionGroup var access: EndpointOptions

        func validate() throws {
            guard maxDelete == nil || delete else { throw ValidationError("--max-delete needs --delete.") }
            guard maxDelete ?? 0 >= 0 else { throw ValidationError("--max-delete must not be negative.") }
        }

        func run(_ client: S3Client) throws {
            let source = try ImportSource(S3Client(S3Endpoint((try? .profile(fromProfile)) ?? .source(fromProfile))))
            var options = ImportPass.Options()
            options.deletes = delete
            options.maxDeletions = maxDelete
            let progress = ImportProgress(isQuiet: false)
            let pass = try ImportPass(
                fromBucket ?? name, at: source, into: name, at: client, options: options, progress: progress)
            if delete { try confirmation.ask("Delete the copies in \(name.bucket) that the source no longer has?") }
            progress.begin("Copying \(name.bucket)")
            defer { progress.end() }
            let totals = try pass.run { progress.say($0.description) }
            progress.end()
            var text = "Imported \(totals.imported) version(s), \(readableSize(totals.bytes)); "
            text +=
                "\(totals.present) already here, \(delete ? "\(totals.deleted) deleted, " : "")\(totals.failed) failed."
            if totals.leftover > 0, !delete { text += " The source no longer has \(totals.leftover); see --delete." }
            access.show(totals.json, or: text)
            if totals.failed > 0 { throw ExitCode.failure }
        }
    }

    private static func location(named text: String) throws -> S3Location {
        try S3Location(parsing: S3Location.hasScheme(text) ? text : S3Location.scheme + text)
    }

    static func bucket(named text: String) throws -> S3Location {
        let location = try location(named: text)
        guard location.key.isEmpty else { throw ValidationError("expected a bucket's name, without a key") }
        return location
    }

    /// Leaves out what these keys or this endpoint cannot tell.
    private static func show(_ bucket: Bucket, json: Bool) throws {
        let versioning = try bucket.versioning().rawValue
        var rows: [(label: String, text: String, member: JSONMember)] = [
            ("Name", bucket.name, JSONMember("name", .string(bucket.name))),
            ("Versioning", versioning, JSONMember("versioning", .string(versioning))),
        ]
        func add(_ label: String, _ field: String, _ number: Int?, isSize: Bool) {
            let text = number.map { isSize ? readableSize(Int64($0)) : String($0) } ?? "none"
            rows.append((label, text, JSONMember(field, number.map(JSONValue.integer) ?? .null)))
        }
        if let parent = bucket.parent { rows.append(("Fork of", parent, JSONMember("fork_of", .string(parent)))) }
        if let isPublic = try bucket.isPublic() {
            rows.append(("Public", isPublic ? "on" : "off", JSONMember("public", .bool(isPublic))))
        }
        if let dialect = try bucket.dialect()?.rawValue, dialect != "s3" {
            rows.append(("Dialect", dialect, JSONMember("dialect", .string(dialect))))
        }
        rows += try bucket.storage()?.rows ?? []
        rows += try ruleRows(of: BucketConfiguration(of: bucket), json: json)
        // A login's keys work even while the identity service cannot be reached.
        if let quota = try? BucketQuota(of: bucket), let usage = try quota.usage() {
            add("Size", "bytes", usage.bytes, isSize: true)
            if let terms = try? bucket.usageByTerm() {
                rows.append(("Usage", describe(terms), JSONMember("usage", terms)))
            }
            add("Quota", "quota", usage.maxBytes, isSize: true)
            add("Objects", "objects", usage.objects, isSize: false)
            add("Max objects", "max_objects", usage.maxObjects, isSize: false)
            add("Requests/s", "requests_per_second", usage.requestRate, isSize: false)
            add("Bytes/s", "bytes_per_second", usage.byteRate, isSize: true)
            let isAudited = usage.auditsObjects
            rows.append(("Audited", isAudited ? "on" : "off", JSONMember("audit_objects", .bool(isAudited))))
        }
        if json { return print(JSONValue.object(rows.map(\.member)).text) }
        print(TextTable(rows: rows.map { [$0.label, $0.text.escapedForTerminal] }))
    }

    /// Such as `2.0 MiB current, 5.0 MiB old versions`.
    private static func describe(_ usage: JSONValue) -> String {
        let prefix = usage["approximate"]?.bool == true ? "about " : ""
        let terms = (usage.members ?? []).compactMap { term -> String? in
            guard term.name != "total", let bytes = term.value["bytes"]?.integer, bytes > 0 || term.name == "current"
            else { return nil }
            return "\(readableSize(Int64(bytes))) \(term.name.replacing("_", with: " "))"
        }
        return prefix + terms.joined(separator: ", ")
    }

    /// JSON output has only those that are set.
    private static func ruleRows(of configuration: BucketConfiguration, json: Bool) throws
        -> [(label: String, text: String, member: JSONMember)]
    {
        var rows: [(label: String, text: String, member: JSONMember)] = []
        func add(_ label: String, _ text: String?, _ value: JSONValue?) {
            guard value != nil || !json else { return }
            rows.append((label, text ?? "none", JSONMember(label.lowercased(), value ?? .null)))
        }
        try BucketConfiguration.ifReadable {
            let rules = try configuration.lifecycle().jsonRules
            let value: JSONValue? = rules.isEmpty ? nil : JSONValue(fields: ["Rules": rules])
            add("Lifecycle", value?.text, value)
        }
        try BucketConfiguration.ifReadable {
            guard let lock = try configuration.lock() else { return add("Lock", nil, nil) }
            let text = (lock.mode ?? "on") + (lock.days.map { " for \($0) day(s)" } ?? "")
            add("Lock", text, JSONValue(omittingNil: ["mode": lock.mode, "days": lock.days]))
        }
        try BucketConfiguration.ifReadable {
            guard let encryption = try configuration.encryption() else { return add("Encryption", nil, nil) }
            let (algorithm, key) = (encryption.algorithm, encryption.kmsKey)
            let value = JSONValue(omittingNil: ["algorithm": algorithm, "kms_key": key])
            add("Encryption", key.map { "\(algorithm) with the key \($0)" } ?? algorithm, value)
        }
        try BucketConfiguration.ifReadable {
            let policy = try configuration.policy()
            add("Policy", policy?.text, policy)
        }
        return rows
    }
}
