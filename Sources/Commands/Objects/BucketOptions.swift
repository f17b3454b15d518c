import ArgumentParser
import Daemon
import Login
import ObjectClient

/// The settings of `bucket create` and `bucket set`.
struct BucketOptions: ParsableArguments {
    enum Switch: String, CaseIterable, ExpressibleByArgument {
        case on, off
    }

    /// A number, or `none`.
    struct Limit {
        let value: Int64?

        init(_ text: String, expected: String, parse: (String) -> Int64?) throws {
            value = parse(text)
            guard value.map({ $0 >= 0 }) ?? (text == "none") else {
                throw ValidationError("expected none, or \(expected)")
            }
        }
    }

    @Option(help: ArgumentHelp("Keep old versions. Turning it off keeps those that exist.", valueName: "state"))
    var versioning: Switch?

    @Option(
        name: .customLong("public"),
        help: ArgumentHelp(
            "Let anyone download objects, but not list them.",
            discussion: "Off removes all of the policy's grants to everyone, and has public ACLs ignored.",
            valueName: "state"))
    var publicReading: Switch?

    @Option(
        help: ArgumentHelp("The maximum total size, or none. Only on Ringfort.", valueName: "size"),
        transform: { text in
            try Limit(text, expected: "a size such as \(Quantities.sizeExamples)") { Quantities.bytes($0) }
        })
    var quota: Limit?

    @Option(
        help: ArgumentHelp("The maximum number of objects, or none. Only on Ringfort.", valueName: "count"),
        transform: { text in try Limit(text, expected: "a whole number") { Int64($0) } })
    var maxObjects: Limit?

    @OptionGroup var rules: BucketRuleOptions
    @OptionGroup var rates: RateOptions

    @Option(
        help: ArgumentHelp("Record reads and writes of objects in the audit log. Only on Ringfort.", valueName: "state")
    )
    var auditObjects: Switch?

    @Option(
        help: ArgumentHelp(
            "With minio, ACLs and the leading slashes of keys are ignored, as MinIO does. Only on Ringfort.",
            discussion: "Objects whose keys begin with a slash are renamed. There is no way back to s3.",
            valueName: "name"))
    var dialect: Bucket.Dialect?

    @Option(
        help: ArgumentHelp(
            "Store its objects in this policy; `ringfort policy list` shows them. Only on Ringfort.",
            discussion: "An existing bucket is converted in place, while it serves.", valueName: "name"))
    var storagePolicy: String?

    @OptionGroup var confirmation: Confirmation

    var isEmpty: Bool {
        versioning == nil && publicReading == nil && dialect == nil && storagePolicy == nil && rules.isEmpty
            && !needsSwift
    }
    private var needsSwift: Bool { quota != nil || maxObjects != nil || auditObjects != nil || !rates.isEmpty }

    func validate() throws {
        guard storagePolicy.map({ !$0.isEmpty && $0.utf8.allSatisfy { (33...126).contains($0) } }) ?? true else {
            throw ValidationError("--storage-policy needs a name that `ringfort policy list` shows.")
        }
        guard rules.lock == nil || versioning != .off else { throw ValidationError("--lock needs versioning.") }
    }

    /// `nil` if the Swift API is not needed. Call it first, so that missing access fails before anything has changed.
    func quotaAccess(to bucket: Bucket) throws -> BucketQuota? {
        guard needsSwift else { return nil }
        guard let access = try BucketQuota(of: bucket) else {
            throw CommandError(
                "S3 has no quotas, limits or auditing, so they need Ringfort's Swift API: log in, pass --data DIR, or "
                    + "load a credentials.env. A Swift client can also set them: swift post BUCKET -m quota-bytes:BYTES"
            )
        }
        return access
    }

    func apply(to bucket: Bucket, _ access: BucketQuota?) throws {
        let lifecycle = try rules.plannedLifecycle(of: bucket, confirmation)
        if let quota { try access?.set(.bytes, to: quota.value) }
        if let maxObjects { try access?.set(.objects, to: maxObjects.value) }
        try access?.setRates(requests: rates.requestsPerSecond, bytes: rates.bytesPerSecond)
        if let auditObjects { try access?.setAuditsObjects(auditObjects == .on) }
        if let versioning { try bucket.setVersioning(versioning == .on) }
        try rules.applyEncryptionAndPolicy(to: BucketConfiguration(of: bucket))
        if let dialect { try bucket.setDialect(dialect) }
        if publicReading == .on { try bucket.makePublic() }
        if publicReading == .off { try bucket.makePrivate { ProgressLog().step($0.escapedForTerminal) } }
        try rules.applyLockAndLifecycle(to: BucketConfiguration(of: bucket), lifecycle)
        guard quota != nil || maxObjects != nil, let usage = try access?.usage() else { return }
        for case (let wanted?, let inForce?) in [(quota, usage.maxBytes), (maxObjects, usage.maxObjects)]
        where inForce < wanted.value ?? .max {
            throw CommandError(
                "the settings were saved, but the operator's lower quota of \(inForce) holds; see `ringfort quota set`")
        }
    }
}

extension Bucket.Dialect: ExpressibleByArgument {}
