/// Who hears of what happens to the objects of a bucket (`NotificationConfiguration`).
///
/// Source: Amazon S3 User Guide, "Event notification types and destinations".
package struct NotificationRules: Sendable {
    /// What can happen to an object, by its name in records.
    package enum Event: String, CaseIterable, Sendable {
        case put = "ObjectCreated:Put"
        case post = "ObjectCreated:Post"
        case copy = "ObjectCreated:Copy"
        case upload = "ObjectCreated:CompleteMultipartUpload"
        case deletion = "ObjectRemoved:Delete"
        case deletionMark = "ObjectRemoved:DeleteMarkerCreated"
        case expiration = "LifecycleExpiration:Delete"
        case expirationMark = "LifecycleExpiration:DeleteMarkerCreated"
        case tags = "ObjectTagging:Put"
        case tagsRemoval = "ObjectTagging:Delete"
        case accessControlList = "ObjectAcl:Put"
        /// MinIO's. `mc event add` asks for them by default.
        case read = "ObjectAccessed:Get"
        case headRead = "ObjectAccessed:Head"

        /// MinIO's, and only for rules with its ARNs.
        case tagging = "ObjectCreated:PutTagging"
        case untagging = "ObjectCreated:DeleteTagging"
        case retention = "ObjectCreated:PutRetention"
        case legalHold = "ObjectCreated:PutLegalHold"

        package var isRead: Bool { self == .read || self == .headRead }
        package var isMinIOsChange: Bool { [.tagging, .untagging, .retention, .legalHold].contains(self) }
    }

    package struct Rule: Sendable {
        package var id: [UInt8]
        /// The last part of the ARN: what operators call it.
        package var target: [UInt8]
        package var arn: [UInt8]
        fileprivate var events: Set<Event>
        fileprivate var prefix: [UInt8] = []
        fileprivate var suffix: [UInt8] = []

        /// The id in `arn:minio:sqs:REGION:ID:TYPE`, whose last part is the same for all webhooks.
        package var minioID: [UInt8]? {
            let parts = arn.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
            return parts.count == 6 && parts[1].elementsEqual("minio".utf8) ? Array(parts[4]) : nil
        }

        /// What the rule calls an event; `nil` if it does not ask for it. At MinIO, an expiration is a deletion.
        fileprivate func selected(_ event: Event) -> Event? {
            if events.contains(event) { return event }
            let deletion: Event? = event == .expiration ? .deletion : event == .expirationMark ? .deletionMark : nil
            return deletion.flatMap { events.contains($0) && minioID != nil ? $0 : nil }
        }

        fileprivate func repeats(_ other: Rule) -> Bool {
            arn == other.arn && events == other.events && prefix == other.prefix && suffix == other.suffix
        }

        /// Whether one thing that happens may be for both.
        fileprivate func overlaps(_ other: Rule) -> Bool {
            let hasCommonStart = prefix.starts(with: other.prefix) || other.prefix.starts(with: prefix)
            let (end, otherEnd) = (suffix.reversed(), other.suffix.reversed())
            let hasCommonEnd = end.starts(with: otherEnd) || otherEnd.starts(with: end)
            return !events.isDisjoint(with: other.events) && hasCommonStart && hasCommonEnd
        }
    }

    private static let mostRules = 100
    private static let longestFilter = 1024
    private static let longestID = 255
    /// The elements that name a target, by those that they stand in. To this store the kinds of Amazon's services are all the same.
    private static let kinds: [(rule: StaticString, arn: StaticString)] = [
        ("TopicConfiguration", "Topic"), ("QueueConfiguration", "Queue"),
        ("CloudFunctionConfiguration", "CloudFunction"),
    ]

    package let rules: [Rule]
    /// As it is given back: with an id for each rule.
    package let document: XMLElement

    /// - Throws: `MalformedXML`, `InvalidArgument`, or `NotImplemented` for events that there are not.
    package init(_ document: XMLElement?) throws(S3Error) {
        guard var document, document.has("NotificationConfiguration") else { throw S3Error(.malformedXML) }
        var rules: [Rule] = []
        for index in document.children.indices {
            let name = document.children[index].name
            guard let kind = Self.kinds.first(where: { name.matches($0.rule) }) else {
                throw S3Error(.notImplemented, details: [S3Error.Detail("Element", name)])
            }
            if document.children[index].child("Id")?.trimmedText ?? [] == [] {
                document.children[index].children.removeAll { $0.has("Id") }
                var id = XMLElement(Array("Id".utf8))
                id.text = Array("notification-\(index + 1)".utf8)
                document.children[index].children.insert(id, at: 0)
            }
            rules.append(try Self.rule(document.children[index], kind.arn))
        }
        guard rules.count <= Self.mostRules else {
            throw S3Error(.invalidArgument, "There are more than \(Self.mostRules) notification configurations")
        }
        // MinIO refuses only a rule that is there twice.
        let amazons = rules.filter { $0.minioID == nil }
        guard !Self.anyPair(of: amazons, { $0.id == $1.id }) else {
            throw S3Error(.invalidArgument, "Notification configurations have the same Id")
        }
        guard !Self.anyPair(of: amazons, { $0.overlaps($1) }), !Self.anyPair(of: rules, { $0.repeats($1) }) else {
            throw S3Error(
                .invalidArgument,
                "Configurations overlap. Configurations on the same bucket cannot share a common event type.")
        }
        self.rules = rules
        self.document = document
    }

    private static func anyPair(of rules: [Rule], _ test: (Rule, Rule) -> Bool) -> Bool {
        rules.indices.contains { index in rules[..<index].contains { test($0, rules[index]) } }
    }

    /// Whether a node of 1.0 could not read them, and would send no events at all.
    package var areUnknownToRelease1: Bool {
        let names = document.children.flatMap { $0.all("Event") }.map {
            String(decoding: $0.trimmedText, as: UTF8.self)
        }
        return Self.anyPair(of: rules) { $0.id == $1.id || $0.overlaps($1) }
            || Event.allCases.contains { $0.isMinIOsChange && names.contains("s3:" + $0.rawValue) }
    }

    /// Refuses a rule with two prefixes or two suffixes, of which only the last would count.
    package func checkFilters() throws(S3Error) {
        for (index, element) in document.children.enumerated() {
            let filters = element.child("Filter")?.child("S3Key")?.all("FilterRule") ?? []
            guard Set(filters.map { $0.child("Name")?.trimmedText.lowercased }).count == filters.count else {
                throw S3Error(.invalidArgument, "A filter has at most one prefix rule and one suffix rule")
                    .located(in: element, number: index + 1)
            }
        }
    }

    private static func rule(_ element: XMLElement, _ arnName: StaticString) throws(S3Error) -> Rule {
        guard let id = element.child("Id")?.trimmedText, let arn = element.child(arnName)?.trimmedText,
            !element.all("Event").isEmpty
        else { throw S3Error(.malformedXML) }
        guard id.count <= longestID else {
            throw S3Error(.invalidArgument, "An Id has at most \(longestID) characters")
        }
        let parts = arn.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
        guard parts.count >= 6, parts[0].elementsEqual("arn".utf8), let target = parts.last, !target.isEmpty else {
            throw S3Error(
                .invalidArgument, "The ARN could not be parsed",
                details: [S3Error.Detail("ArgumentName", arnName.text), S3Error.Detail("ArgumentValue", arn)])
        }
        var rule = Rule(id: id, target: Array(target), arn: arn, events: [])
        for event in element.all("Event") {
            rule.events.formUnion(try events(event.trimmedText, ofMinIO: rule.minioID != nil))
        }
        for filter in element.child("Filter")?.child("S3Key")?.all("FilterRule") ?? [] {
            guard let name = filter.child("Name")?.trimmedText.lowercased, let value = filter.value(of: "Value"),
                value.count <= longestFilter
            else { throw S3Error(.malformedXML, "<FilterRule> needs a <Value> of at most \(longestFilter) bytes") }
            if name.elementsEqual("prefix".utf8) {
                rule.prefix = value
            } else if name.elementsEqual("suffix".utf8) {
                rule.suffix = value
            } else {
                throw S3Error(.invalidArgument, "filter rule name must be either prefix or suffix")
            }
        }
        return rule
    }

    /// `s3:ObjectCreated:Put`, or `s3:ObjectCreated:*` for all of a kind.
    private static func events(_ text: [UInt8], ofMinIO: Bool) throws(S3Error) -> [Event] {
        let name = String(decoding: text, as: UTF8.self)
        let found = Event.allCases.filter { event in
            let kind = event.rawValue.prefix { $0 != ":" }
            return (name == "s3:\(event.rawValue)" || name == "s3:\(kind):*") && (ofMinIO || !event.isMinIOsChange)
        }
        guard found.isEmpty else { return found }
        // It is right to ask for them, and nobody would ever hear of one.
        let absent = [
            "s3:ReducedRedundancyLostObject", "s3:ObjectRestore:", "s3:Replication:", "s3:LifecycleTransition",
            "s3:IntelligentTiering",
        ]
        if absent.contains(where: { name.hasPrefix($0) }) {
            throw S3Error(.notImplemented, details: [S3Error.Detail("Event", text)])
        }
        throw S3Error(
            .invalidArgument, "The event is not supported for notifications",
            details: [S3Error.Detail("ArgumentName", "Event".utf8), S3Error.Detail("ArgumentValue", text)])
    }

    /// The rules that ask for an event, each with its name for it. Only those with MinIO's ARNs can be several.
    package func matches(_ event: Event, key: [UInt8]) -> [(rule: Rule, event: Event)] {
        rules.compactMap { rule in
            guard key.starts(with: rule.prefix), key.reversed().starts(with: rule.suffix.reversed()) else { return nil }
            return rule.selected(event).map { (rule, $0) }
        }
    }
}

extension StaticString {
    fileprivate var text: [UInt8] { Array("\(self)".utf8) }
}
