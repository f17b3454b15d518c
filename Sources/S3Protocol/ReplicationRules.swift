/// To which other buckets new objects of a bucket are copied (`ReplicationConfiguration`).
///
/// Source: Amazon S3 User Guide, "Replication configuration file elements".
package struct ReplicationRules: Sendable {
    package struct Rule: Sendable {
        package var isEnabled: Bool
        var priority: Int32
        package var prefix: [UInt8] = []
        /// All of them.
        package var tags: [(key: [UInt8], value: [UInt8])] = []
        /// The name of the other bucket.
        package var bucket: [UInt8]
        /// Whether marks of deletion are copied too.
        package var copiesMarks: Bool
        /// The name of the remote that has the other bucket; `nil` if it is in this cluster.
        package var remote: String?
        /// Whether versions from before the configuration are copied too. Only for a remote.
        package var copiesExisting = false
        /// Whether objects that are encrypted with SSE-KMS are copied. Only a rule for a remote can turn it off.
        package var copiesKMSObjects = true
        /// The remote's key for the copies of such objects; empty for the key of the same name.
        package var replicaKeyID: [UInt8]?

        package var remoteDestination: RemoteDestination? {
            remote.map { RemoteDestination(remote: $0, bucket: String(decoding: bucket, as: UTF8.self)) }
        }
    }

    private static let mostRules = 1000
    /// Each is noted before a write is acknowledged.
    private static let mostBuckets = 10
    private static let mostTags = 10
    /// In characters.
    private static let longestTag = (key: 128, value: 256)
    /// What may be said of the other bucket, and is not done.
    private static let absent: [StaticString] = ["AccessControlTranslation", "ReplicationTime", "Metrics"]
    private static let maxKeyIDLength = 2048

    package let rules: [Rule]
    /// As it is given back.
    package let document: XMLElement
    /// Why rules of a stored document are ignored; empty if all of them apply.
    package let problems: [String]

    /// - Throws: `MalformedXML`, `InvalidArgument`, or `NotImplemented` for what is not done.
    package init(_ document: XMLElement?) throws(S3Error) {
        let document = try XMLSchema.replication.validate(document)
        guard document.all("Rule").count <= Self.mostRules else {
            throw S3Error(.malformedXML, "A replication configuration has at most \(Self.mostRules) rules")
        }
        rules = try document.all("Rule").enumerated().map { index, rule throws(S3Error) in
            do throws(S3Error) { return try Self.rule(rule) } catch { throw error.located(in: rule, number: index + 1) }
        }
        guard Set(rules.map { [Array(($0.remote ?? "").utf8), $0.bucket] }).count <= Self.mostBuckets else {
            throw S3Error(.invalidRequest, "There are more than \(Self.mostBuckets) destination buckets")
        }
        self.document = document
        problems = []
    }

    /// Reads a stored document. A rule that would be refused today is ignored, so it copies nothing.
    package init(stored document: XMLElement) {
        let stored = XMLSchema.replication.rules(ofStored: document, parse: Self.rule)
        (rules, self.document, problems) = (stored.rules, stored.document, stored.problems)
    }

    /// Adds the rule of a site link, which sends everything. It is not part of `document`.
    package init(_ own: ReplicationRules?, mirroringTo destination: RemoteDestination) {
        let all = Rule(
            isEnabled: true, priority: 0, bucket: Array(destination.bucket.utf8), copiesMarks: true,
            remote: destination.remote, copiesExisting: true, replicaKeyID: [])
        rules = (own?.rules ?? []) + [all]
        document = own?.document ?? XMLElement(Array("ReplicationConfiguration".utf8))
        problems = own?.problems ?? []
    }

    private static func rule(_ element: XMLElement) throws(S3Error) -> Rule {
        let status = element.child("Status")?.trimmedText ?? []
        guard status.elementsEqual("Enabled") || status.elementsEqual("Disabled"),
            let destination = element.child("Destination"), let arn = destination.child("Bucket")?.trimmedText
        else { throw S3Error(.malformedXML) }
        let (remote, bucket) = try Self.destination(arn: arn)
        for name in absent where destination.child(name) != nil { throw notImplemented(name) }
        if let storageClass = destination.child("StorageClass")?.trimmedText, !storageClass.elementsEqual("STANDARD") {
            throw notImplemented("StorageClass")
        }
        let marks = element.child("DeleteMarkerReplication")?.child("Status")?.trimmedText
        let priority = element.child("Priority").map { Int32(String(decoding: $0.trimmedText, as: UTF8.self)) }
        if let priority, priority == nil { throw S3Error(.malformedXML) }
        var rule = Rule(
            isEnabled: status.elementsEqual("Enabled"), priority: (priority ?? 0) ?? 0, bucket: bucket,
            copiesMarks: marks?.elementsEqual("Enabled") ?? false, remote: remote)
        try readOptions(of: element, destination, into: &rule)
        if let prefix = element.value(of: "Prefix") { rule.prefix = prefix }
        let filter = element.child("Filter")
        for part in (filter?.children ?? []).flatMap({ $0.has("And") ? $0.children : [$0] }) {
            if part.has("Prefix") {
                guard zip(rule.prefix, part.text).allSatisfy(==) else {
                    throw S3Error(.malformedXML, "The rule has two prefixes that exclude each other")
                }
                if part.text.count > rule.prefix.count { rule.prefix = part.text }
            } else if part.has("Tag"), let key = part.value(of: "Key"), let value = part.value(of: "Value") {
                func isLonger(_ text: [UInt8], than length: Int) -> Bool {
                    String(decoding: text, as: UTF8.self).unicodeScalars.count > length
                }
                guard rule.tags.count < mostTags, !isLonger(key, than: longestTag.key),
                    !isLonger(value, than: longestTag.value)
                else { throw S3Error(.invalidTag) }
                rule.tags.append((key, value))
            } else {
                throw S3Error(.malformedXML)
            }
        }
        return rule
    }

    /// `arn:aws:s3:::BUCKET`, or `arn:ringfort:replication::REMOTE:BUCKET`.
    private static func destination(arn: [UInt8]) throws(S3Error) -> (remote: String?, bucket: [UInt8]) {
        let parts = arn.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
        guard parts.count == 6, parts[0].elementsEqual("arn".utf8), !parts[5].isEmpty else {
            throw S3Error(.invalidArgument, "Invalid bucket ARN.")
        }
        if parts[2].elementsEqual("s3".utf8) { return (nil, Array(parts[5])) }
        guard parts[1].elementsEqual("ringfort".utf8), parts[2].elementsEqual("replication".utf8), parts[3].isEmpty,
            RemoteDestination.isRemoteName(parts[4]), RemoteDestination.isBucketName(parts[5])
        else {
            throw S3Error(
                .invalidArgument,
                "Invalid bucket ARN. Use arn:aws:s3:::BUCKET or arn:ringfort:replication::REMOTE:BUCKET."
            )
        }
        return (String(decoding: parts[4], as: UTF8.self), Array(parts[5]))
    }

    /// Reads the elements that only a rule for a remote supports.
    private static func readOptions(
        of element: XMLElement, _ destination: XMLElement, into rule: inout Rule
    ) throws(S3Error) {
        func isEnabled(_ option: XMLElement?) -> Bool? {
            option?.child("Status").map { !$0.trimmedText.elementsEqual("Disabled") }
        }
        let criteria = element.child("SourceSelectionCriteria")
        let existing = isEnabled(element.child("ExistingObjectReplication"))
        let kms = isEnabled(criteria?.child("SseKmsEncryptedObjects"))
        let encryption = destination.child("EncryptionConfiguration")
        if isEnabled(criteria?.child("ReplicaModifications")) == true {
            throw notImplemented("SourceSelectionCriteria")
        }
        guard rule.remote != nil else {
            if encryption != nil { throw needsRemote("EncryptionConfiguration") }
            if existing == true { throw needsRemote("ExistingObjectReplication") }
            if kms == true { throw needsRemote("SourceSelectionCriteria") }
            return
        }
        rule.copiesExisting = existing ?? false
        rule.copiesKMSObjects = kms ?? true
        guard let encryption else { return }
        guard encryption.children.count == 1, let key = encryption.child("ReplicaKmsKeyID")?.trimmedText,
            (1...maxKeyIDLength).contains(key.count), key.allSatisfy({ 33..<127 ~= $0 })
        else { throw S3Error(.invalidArgument, "EncryptionConfiguration needs a valid ReplicaKmsKeyID.") }
        rule.replicaKeyID = key
    }

    private static func needsRemote(_ name: StaticString) -> S3Error {
        S3Error(
            .notImplemented, "\(name) needs a destination at another site: arn:ringfort:replication::REMOTE:BUCKET.",
            details: [S3Error.Detail("Element", "\(name)".utf8)])
    }

    private static func notImplemented(_ name: StaticString) -> S3Error {
        S3Error(.notImplemented, details: [S3Error.Detail("Element", "\(name)".utf8)])
    }

    /// Where in this cluster an object of this name is copied to, for each bucket by the rule with the highest priority.
    package func rules(for key: [UInt8]) -> [Rule] {
        var found: [[UInt8]: Rule] = [:]
        for rule in rules where rule.isEnabled && rule.remote == nil && key.starts(with: rule.prefix) {
            if let other = found[rule.bucket], other.priority >= rule.priority { continue }
            found[rule.bucket] = rule
        }
        return found.values.sorted { $0.bucket.lexicographicallyPrecedes($1.bucket) }
    }

    /// The buckets at remotes that the rules name, including those of disabled rules.
    package var remoteDestinations: [RemoteDestination] { Set(rules.compactMap(\.remoteDestination)).sorted() }

    /// The enabled rules for remotes whose prefix matches the key, the highest priority first.
    package func remoteRules(for key: [UInt8]) -> [Rule] {
        rules.filter { $0.isEnabled && $0.remote != nil && key.starts(with: $0.prefix) }
            .sorted { $0.priority > $1.priority }
    }

    /// The disabled rules for the destination whose prefix matches the key, the highest priority first.
    package func pausedRules(for key: [UInt8], to destination: RemoteDestination) -> [Rule] {
        rules.filter { !$0.isEnabled && $0.remoteDestination == destination && key.starts(with: $0.prefix) }
            .sorted { $0.priority > $1.priority }
    }

    /// Whether an enabled rule names the destination.
    package func isEnabled(_ destination: RemoteDestination) -> Bool {
        rules.contains { $0.isEnabled && $0.remoteDestination == destination }
    }
}
