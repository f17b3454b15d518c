/// To which other buckets new objects of a bucket are copied (`ReplicationConfiguration`).
///
/// Source: Amazon S3 User Guide, "Replication configuration file elements".
package struct ReplicationRules: Sendable {
    package struct Rule: Sendable {
        var isEnabled: Bool
        var priority: Int32
        var prefix: [UInt8] = []
        /// All of them.
        package var tags: [(key: [UInt8], value: [UInt8])] = []
        /// The name of the other bucket.
        package var bucket: [UInt8]
        /// Whether marks of deletion are copied too.
        package var copiesMarks: Bool
    }

    private static let mostRules = 1000
    /// Each is noted before a write is acknowledged.
    private static let mostBuckets = 10
    private static let mostTags = 10
    /// In characters.
    private static let longestTag = (key: 128, value: 256)
    /// What may be said of the other bucket, and is not done.
    private static let absent: [StaticString] = [
        "AccessControlTranslation", "EncryptionConfiguration", "ReplicationTime", "Metrics",
    ]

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
        guard Set(rules.map(\.bucket)).count <= Self.mostBuckets else {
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

    private static func rule(_ element: XMLElement) throws(S3Error) -> Rule {
        let status = element.child("Status")?.trimmedText ?? []
        guard status.elementsEqual("Enabled") || status.elementsEqual("Disabled"),
            let destination = element.child("Destination"), let arn = destination.child("Bucket")?.trimmedText
        else { throw S3Error(.malformedXML) }
        let parts = arn.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
        guard parts.count == 6, parts[0].elementsEqual("arn".utf8), parts[2].elementsEqual("s3".utf8),
            let bucket = parts.last, !bucket.isEmpty
        else { throw S3Error(.invalidArgument, "Invalid bucket ARN.") }
        for name in absent where destination.child(name) != nil { throw notImplemented(name) }
        if let storageClass = destination.child("StorageClass")?.trimmedText, !storageClass.elementsEqual("STANDARD") {
            throw notImplemented("StorageClass")
        }
        for name in ["ExistingObjectReplication", "SourceSelectionCriteria"] as [StaticString] {
            guard let element = element.child(name) else { continue }
            let asked = element.child("Status").map { [$0] } ?? element.children.compactMap { $0.child("Status") }
            guard asked.allSatisfy({ $0.trimmedText.elementsEqual("Disabled") }) else { throw notImplemented(name) }
        }
        let marks = element.child("DeleteMarkerReplication")?.child("Status")?.trimmedText
        let priority = element.child("Priority").map { Int32(String(decoding: $0.trimmedText, as: UTF8.self)) }
        if let priority, priority == nil { throw S3Error(.malformedXML) }
        var rule = Rule(
            isEnabled: status.elementsEqual("Enabled"), priority: (priority ?? 0) ?? 0, bucket: Array(bucket),
            copiesMarks: marks?.elementsEqual("Enabled") ?? false)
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

    private static func notImplemented(_ name: StaticString) -> S3Error {
        S3Error(.notImplemented, details: [S3Error.Detail("Element", "\(name)".utf8)])
    }

    /// Where an object of this name is copied to, for each bucket by the rule with the highest priority.
    package func rules(for key: [UInt8]) -> [Rule] {
        var found: [[UInt8]: Rule] = [:]
        for rule in rules where rule.isEnabled && key.starts(with: rule.prefix) {
            if let other = found[rule.bucket], other.priority >= rule.priority { continue }
            found[rule.bucket] = rule
        }
        return found.values.sorted { $0.bucket.lexicographicallyPrecedes($1.bucket) }
    }
}
