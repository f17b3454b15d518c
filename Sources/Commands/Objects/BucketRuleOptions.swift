import ArgumentParser
import JSON
import ObjectClient

/// The options of `bucket create` and `bucket set` for lifecycle rules, encryption, the policy and object lock.
struct BucketRuleOptions: ParsableArguments {
    enum LockMode: String, CaseIterable, ExpressibleByArgument {
        case on, governance, compliance
    }

    /// All new rules, and the names of other tools' rules that lose an age.
    typealias LifecycleChange = (rules: LifecycleDocument, replaced: [String])

    /// A value, or `none`.
    struct Removable<Value: Sendable>: Sendable {
        let value: Value?

        init(_ text: String, parse: (String) throws -> Value) throws { value = text == "none" ? nil : try parse(text) }
    }

    @Option(
        help: ArgumentHelp("Delete objects at this age, such as 90d, or none.", valueName: "days"),
        transform: { try Removable($0, parse: days) })
    var expireAfter: Removable<Int>?

    @Option(
        help: ArgumentHelp("Destroy versions this long after they were replaced, or none.", valueName: "days"),
        transform: { try Removable($0, parse: days) })
    var expireVersionsAfter: Removable<Int>?

    @Option(
        help: ArgumentHelp("Abort multipart uploads that are unfinished at this age, or none.", valueName: "days"),
        transform: { try Removable($0, parse: days) })
    var abortUploadsAfter: Removable<Int>?

    @Option(
        help: ArgumentHelp("Replace all lifecycle rules with those in this JSON file, or none.", valueName: "file"),
        completion: .file(),
        transform: { text in try Removable(text) { try LifecycleDocument(BucketConfiguration.json(at: $0)) } })
    var lifecycle: Removable<LifecycleDocument>?

    @Option(help: ArgumentHelp("Encrypt new objects.", valueName: "state"))
    var encryption: BucketOptions.Switch?

    @Option(
        help: ArgumentHelp("Encrypt new objects with this key (SSE-KMS), or with none for SSE-S3.", valueName: "key"),
        transform: { text in try Removable<String>(text) { $0 } })
    var kmsKey: Removable<String>?

    @Option(
        help: ArgumentHelp("Replace the bucket's access policy with this JSON file, or none.", valueName: "file"),
        completion: .file(), transform: { text in try Removable(text) { try BucketConfiguration.json(at: $0) } })
    var policy: Removable<JSONValue>?

    @Option(
        help: ArgumentHelp(
            "Turn on object lock and versioning, for good. With a mode, new versions are locked for --retention.",
            valueName: "mode"))
    var lock: LockMode?

    @Option(
        help: ArgumentHelp("How long new versions are locked, such as 30d, or none with --lock on.", valueName: "days"),
        transform: { try Removable($0, parse: days) })
    var retention: Removable<Int>?

    /// S3's longest retention.
    private static let maxDays = 36_500

    var isEmpty: Bool {
        ages.isEmpty && lifecycle == nil && encryption == nil && kmsKey == nil && policy == nil && lock == nil
    }

    private var ages: [(rule: LifecycleDocument.Shortcut, days: Int?)] {
        let all: [(LifecycleDocument.Shortcut, Removable<Int>?)] = [
            (.expireObjects, expireAfter), (.expireVersions, expireVersionsAfter), (.abortUploads, abortUploadsAfter),
        ]
        return all.compactMap { rule, age in age.map { (rule, $0.value) } }
    }

    func validate() throws {
        guard (lock == .governance || lock == .compliance) == (retention?.value != nil) else {
            throw ValidationError("--retention and --lock governance or --lock compliance go together.")
        }
        guard retention == nil || lock != nil else { throw ValidationError("--retention none needs --lock on.") }
        guard kmsKey?.value != "" else { throw ValidationError("--kms-key must not be empty") }
        guard kmsKey?.value == nil || encryption != .off else {
            throw ValidationError("Give either --kms-key or --encryption off.")
        }
    }

    func applyEncryptionAndPolicy(to configuration: BucketConfiguration) throws {
        if kmsKey != nil || encryption == .off {
            try configuration.setEncryption(encryption != .off, kmsKey: kmsKey?.value)
        } else if encryption == .on, try configuration.encryption() == nil {
            try configuration.setEncryption(true, kmsKey: nil)
        }
        if let policy { try configuration.setPolicy(policy.value) }
    }

    /// Asks before a lock that cannot be taken back.
    ///
    /// - Parameter present: `nil` for a new bucket, which can be deleted while it has no locked objects.
    func confirmLock(of bucket: Bucket, present: BucketConfiguration?, _ confirmation: Confirmation) throws {
        guard lock != nil, confirmation.isNeeded else { return }
        if lock == .compliance, let days = retention?.value {
            try confirmation.ask("Let nobody delete new versions in \(bucket.name) for \(days) day(s)?")
        } else if let present, try present.lock() == nil {
            try confirmation.ask("Turn on object lock and versioning for \(bucket.name)?")
        }
    }

    /// The bucket's next lifecycle rules; `nil` if they stay. Throws if a rule would delete before an age that is given.
    func plannedLifecycle(of bucket: Bucket, _ confirmation: Confirmation) throws -> LifecycleChange? {
        guard lifecycle != nil || !ages.isEmpty else { return nil }
        let configuration = BucketConfiguration(of: bucket)
        // Replacing all rules takes no right to read them.
        let present = lifecycle == nil ? try configuration.lifecycle() : nil
        var rules = present ?? lifecycle?.value ?? LifecycleDocument()
        let changed = ages.flatMap { rules.set($0.rule, days: $0.days) }
        let earlier = lifecycle == nil ? ages.flatMap { rules.rules(deleting: $0.rule, before: $0.days) } : []
        guard earlier.isEmpty else {
            throw CommandError(
                "nothing was changed, because these lifecycle rules would go on deleting earlier: "
                    + "\(earlier.joined(separator: ", ")). `bucket show` prints them. Add --lifecycle none to remove "
                    + "all rules, or --lifecycle FILE with those that you want to keep.")
        }
        if confirmation.isNeeded,
            rules.deletesSooner(than: present ?? (try? configuration.lifecycle()) ?? LifecycleDocument()),
            !bucket.isKnownToBeEmpty
        {
            try confirmation.ask("The new rules also delete what \(bucket.name) holds now, once it is due. Set them?")
        }
        return (rules, changed)
    }

    /// These come last: a lock stays, and a rule starts to delete at once, for good until the lock turns versioning on.
    func applyLockAndLifecycle(to configuration: BucketConfiguration, _ change: LifecycleChange?) throws {
        // `--lock on` alone keeps the retention that the bucket has.
        if let lock, try retention != nil || configuration.lock() == nil {
            try configuration.setLock(
                BucketConfiguration.Lock(mode: lock == .on ? nil : lock.rawValue, days: retention?.value))
        }
        guard let change else { return }
        try configuration.setLifecycle(change.rules)
        for name in Set(change.replaced).sorted() {
            Terminal.say("Removed the old age from the lifecycle rule \(name).".escapedForTerminal)
        }
    }

    private static func days(_ text: String) throws -> Int {
        let days = try OptionValues.wholeDays(text)
        guard (1...maxDays).contains(days) else { throw ValidationError("expected from 1 to \(maxDays) days") }
        return days
    }
}
