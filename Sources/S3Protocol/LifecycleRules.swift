internal import Access

/// When objects of a bucket go by themselves, or to another storage class (`LifecycleConfiguration`).
///
/// Source: Amazon S3 User Guide, "Lifecycle configuration elements".
package struct LifecycleRules: Sendable {
    /// What a rule looks at.
    package struct Item {
        package var key: [UInt8]
        /// In bytes.
        package var size: Int64
        /// Seconds since 1970.
        package var modified: Int64

        package init(key: [UInt8], size: Int64, modified: Int64) {
            self.key = key
            self.size = size
            self.modified = modified
        }
    }

    private struct Filter: Sendable {
        var prefix: [UInt8] = []
        var tags: [(key: [UInt8], value: [UInt8])] = []
        var above: Int64?
        var below: Int64?

        /// - Parameter known: `nil`: not known yet, so that they may be right.
        func match(_ item: Item, _ known: TagSet?) -> Bool {
            guard item.key.starts(with: prefix), item.size > above ?? -1, item.size < below ?? .max else {
                return false
            }
            guard let known else { return true }
            return tags.allSatisfy { tag in known.tags.contains { $0.key == tag.key && $0.value == tag.value } }
        }
    }

    private enum Moment: Sendable {
        case days(Int64)
        /// Seconds since 1970.
        case date(Int64)
        /// A mark of deletion that nothing is behind any more; the rule may also say that it stays.
        case loneMark(goes: Bool)
    }

    /// To another storage class.
    private struct Transition: Sendable {
        /// After the last change of an object, or after the next version of one came.
        var moment: Moment
        /// Newer versions that are not current either and stay where they are.
        var kept = 0
        var storageClass: [UInt8]
    }

    private struct Rule: Sendable {
        var id: [UInt8]
        var isEnabled: Bool
        var filter: Filter
        var expiration: Moment?
        /// Days since another version came, and how many of them stay in any case.
        var noncurrent: (days: Int64, kept: Int)?
        /// Days since an upload in parts has begun.
        var uploads: Int64?
        var transitions: [Transition]
        var noncurrentTransitions: [Transition]
    }

    /// Seconds.
    package static let day: Int64 = 86_400
    private static let mostRules = 1000
    private static let longestID = 255

    private let rules: [Rule]
    /// Seconds that count as a day of age.
    package var dayLength = Self.day
    /// Bytes that an object needs to be moved by a rule that says nothing of sizes.
    package var smallestMoved: Int64 = 0
    /// As it is given back: with an id for each rule.
    package let document: XMLElement
    /// Why rules of a stored document are ignored; empty if all of them apply.
    package let problems: [String]

    /// - Throws: `MalformedXML`, `InvalidArgument`, `InvalidRequest`. Whether there are such storage classes is for the caller to know.
    package init(_ document: XMLElement?) throws(S3Error) {
        var document = try XMLSchema.lifecycle.validate(document)
        guard document.children.count <= Self.mostRules else {
            throw S3Error(.malformedXML, "A lifecycle configuration has at most \(Self.mostRules) rules")
        }
        var rules: [Rule] = []
        for index in document.children.indices where document.children[index].has("Rule") {
            if document.children[index].value(of: "ID") ?? [] == [] {
                document.children[index].children.removeAll { $0.has("ID") }
                var id = XMLElement(Array("ID".utf8))
                id.text = Array("rule-\(index + 1)".utf8)
                document.children[index].children.insert(id, at: 0)
            }
            do { rules.append(try Self.rule(document.children[index])) } catch {
                throw error.located(in: document.children[index], number: index + 1)
            }
        }
        guard Set(rules.map(\.id)).count == rules.count else {
            throw S3Error(.invalidArgument, "Rule ID must be unique. Found same ID for more than one rule")
        }
        self.rules = rules
        self.document = document
        problems = []
    }

    /// Reads a stored document. A rule that would be refused today is ignored, so it deletes and moves nothing.
    package init(stored document: XMLElement) {
        let stored = XMLSchema.lifecycle.rules(ofStored: document, parse: Self.rule)
        (rules, self.document, problems) = (stored.rules, stored.document, stored.problems)
    }

    private static func rule(_ element: XMLElement) throws(S3Error) -> Rule {
        let id = element.value(of: "ID") ?? []
        guard String(decoding: id, as: UTF8.self).unicodeScalars.count <= longestID else {
            throw S3Error(.invalidArgument, "ID length should not exceed allowed limit of \(longestID)")
        }
        let status = element.child("Status")?.trimmedText ?? []
        guard status.elementsEqual("Enabled") || status.elementsEqual("Disabled") else { throw S3Error(.malformedXML) }
        let expiration = try element.child("Expiration").map { child throws(S3Error) in try moment(child) }
        let noncurrent = try element.child("NoncurrentVersionExpiration").map { child throws(S3Error) in
            try noncurrentExpiration(child)
        }
        let uploads = try element.child("AbortIncompleteMultipartUpload").map { child throws(S3Error) in
            try days(child, "DaysAfterInitiation")
        }
        let transitions = try element.all("Transition").map { child throws(S3Error) in
            let (days, date) = (child.child("Days"), child.child("Date"))
            guard (days == nil) != (date == nil) else {
                throw S3Error(.malformedXML, "<Transition> needs either <Days> or <Date>")
            }
            return Transition(
                moment: days == nil ? try moment(child) : .days(try self.days(child, "Days", least: 0)),
                storageClass: try storageClass(child))
        }
        let noncurrentTransitions = try element.all("NoncurrentVersionTransition").map { child throws(S3Error) in
            Transition(
                moment: .days(try days(child, "NoncurrentDays", least: 0)),
                kept: Int(try count(child, "NewerNoncurrentVersions") ?? 0), storageClass: try storageClass(child))
        }
        guard
            expiration != nil || noncurrent != nil || uploads != nil || !transitions.isEmpty
                || !noncurrentTransitions.isEmpty
        else {
            throw S3Error(.invalidRequest, "At least one action needs to be specified in a rule")
        }
        let filter = try filter(element)
        guard uploads == nil || (filter.tags.isEmpty && filter.above == nil && filter.below == nil) else {
            throw S3Error(.invalidRequest, "AbortIncompleteMultipartUpload can't be used with tags or sizes")
        }
        return Rule(
            id: id, isEnabled: status.elementsEqual("Enabled"), filter: filter, expiration: expiration,
            noncurrent: noncurrent, uploads: uploads, transitions: transitions,
            noncurrentTransitions: noncurrentTransitions)
    }

    /// As at MinIO, the days may be left out where a number of versions is kept. They are 0 then.
    private static func noncurrentExpiration(_ element: XMLElement) throws(S3Error) -> (days: Int64, kept: Int) {
        let (days, kept) = (try count(element, "NoncurrentDays"), try count(element, "NewerNoncurrentVersions"))
        guard days != nil || kept != nil else {
            throw S3Error(.malformedXML, "<NoncurrentVersionExpiration> needs <NoncurrentDays>")
        }
        return (days ?? 0, Int(kept ?? 0))
    }

    private static func storageClass(_ element: XMLElement) throws(S3Error) -> [UInt8] {
        guard let name = element.child("StorageClass")?.trimmedText, !name.isEmpty else { throw S3Error(.malformedXML) }
        return Array(name)
    }

    private static func moment(_ element: XMLElement) throws(S3Error) -> Moment {
        let (days, date) = (element.child("Days"), element.child("Date"))
        let mark = element.child("ExpiredObjectDeleteMarker")?.trimmedText.lowercased.elementsEqual("true")
        guard [days != nil, date != nil, mark != nil].count(where: { $0 }) == 1 else {
            throw S3Error(.malformedXML, "<Expiration> needs one of <Days>, <Date> and <ExpiredObjectDeleteMarker>")
        }
        if days != nil { return .days(try self.days(element, "Days")) }
        guard let date else { return .loneMark(goes: mark == true) }
        guard let seconds = S3Date.seconds(date.trimmedText) else { throw S3Error(.malformedXML) }
        guard seconds % day == 0 else { throw S3Error(.invalidArgument, "'Date' must be at midnight GMT") }
        return .date(seconds)
    }

    private static func days(
        _ element: XMLElement, _ name: StaticString, least: Int32 = 1
    ) throws(S3Error) -> Int64 {
        guard let days = try count(element, name, least: least) else { throw S3Error(.malformedXML) }
        return days
    }

    private static func count(
        _ element: XMLElement, _ name: StaticString, least: Int32 = 1
    ) throws(S3Error) -> Int64? {
        guard let text = element.child(name)?.trimmedText else { return nil }
        guard let number = Int32(String(decoding: text, as: UTF8.self)) else { throw S3Error(.malformedXML) }
        guard number >= least else {
            throw S3Error(.invalidArgument, "'\(name)' must be a \(least > 0 ? "positive" : "non-negative") integer")
        }
        return Int64(number)
    }

    private static func filter(_ rule: XMLElement) throws(S3Error) -> Filter {
        var filter = Filter()
        let prefix = rule.value(of: "Prefix")
        guard let element = rule.child("Filter") else {
            guard let prefix else { throw S3Error(.malformedXML, "A rule needs <Filter> or <Prefix>") }
            filter.prefix = prefix
            return filter
        }
        guard prefix ?? [] == [] || element.children.allSatisfy({ $0.has("Prefix") && $0.text.isEmpty }) else {
            throw S3Error(.malformedXML, "A rule has either <Filter> or <Prefix>, not both")
        }
        filter.prefix = prefix ?? []
        // All of them have to hold, in `And` or beside it. Amazon wants that element, Ceph does not.
        let parts = element.children.flatMap { $0.has("And") ? $0.children : [$0] }
        for part in parts {
            func size() throws(S3Error) -> Int64 {
                guard let size = Int64(String(decoding: part.trimmedText, as: UTF8.self)), size >= 0 else {
                    throw S3Error(.malformedXML)
                }
                return size
            }
            if part.has("Prefix") {
                // Of two that can both hold the longer one says it all.
                guard zip(filter.prefix, part.text).allSatisfy(==) else {
                    throw S3Error(.malformedXML, "<Filter> has two prefixes that exclude each other")
                }
                if part.text.count > filter.prefix.count { filter.prefix = part.text }
            } else if part.has("Tag") {
                guard let key = part.value(of: "Key"), let value = part.value(of: "Value") else {
                    throw S3Error(.malformedXML)
                }
                filter.tags.append((key, value))
            } else if part.has("ObjectSizeGreaterThan") {
                filter.above = max(try size(), filter.above ?? 0)
            } else if part.has("ObjectSizeLessThan") {
                filter.below = min(try size(), filter.below ?? .max)
            } else {
                throw S3Error(.malformedXML)
            }
        }
        return filter
    }

    // MARK: What goes when

    /// The midnight after so many days.
    private func end(_ days: Int64, after seconds: Int64) -> Int64 {
        (seconds + days * dayLength + dayLength - 1) / dayLength * dayLength
    }

    /// When an object goes, and by which rule: the earliest counts.
    ///
    /// - Parameter tags: `nil`: not known yet. Then it is the earliest time that may be right.
    package func expiration(of item: Item, tags: TagSet?) -> (date: Int64, rule: [UInt8])? {
        rules.compactMap { rule -> (date: Int64, rule: [UInt8])? in
            guard rule.isEnabled, rule.filter.match(item, tags) else { return nil }
            switch rule.expiration {
            case .days(let days): return (end(days, after: item.modified), rule.id)
            case .date(let date): return (date, rule.id)
            case .loneMark, nil: return nil
            }
        }.min { $0.date < $1.date }
    }

    /// Whether a mark of deletion goes that no version is behind.
    package func removesMark(_ item: Item, now: Int64) -> Bool {
        rules.contains { rule in
            guard rule.isEnabled, rule.filter.match(item, nil) else { return false }
            return switch rule.expiration {
            case .loneMark(let goes): goes
            case .days(let days): end(days, after: item.modified) <= now
            case .date(let date): date <= now
            case nil: false
            }
        }
    }

    /// Whether a version goes that is not the current one any more.
    ///
    /// - Parameters:
    ///   - since: when the next version came, in seconds since 1970.
    ///   - newer: how many there are that are newer and not current either.
    ///   - tags: `nil`: not known yet, so that they may be right.
    package func removesVersion(_ item: Item, since: Int64, newer: Int, tags: TagSet?, now: Int64) -> Bool {
        rules.contains { rule in
            guard rule.isEnabled, let (days, kept) = rule.noncurrent, newer >= kept else { return false }
            return (days == 0 || end(days, after: since) <= now) && rule.filter.match(item, tags)
        }
    }

    // MARK: What moves when

    /// The storage class that an object is to be in: that of the last move that is due; `nil`: the one it began in.
    ///
    /// - Parameter tags: `nil`: not known yet, so that they may be right.
    package func storageClass(of item: Item, tags: TagSet?, now: Int64) -> [UInt8]? {
        due(\.transitions, item, tags, now) { transition in
            switch transition.moment {
            case .days(let days): end(days, after: item.modified)
            case .date(let date): date
            case .loneMark: nil
            }
        }
    }

    /// The same for a version that is not the current one any more; see `removesVersion`.
    package func storageClass(
        ofVersion item: Item, since: Int64, newer: Int, tags: TagSet?, now: Int64
    ) -> [UInt8]? {
        due(\.noncurrentTransitions, item, tags, now) { transition in
            guard case .days(let days) = transition.moment, newer >= transition.kept else { return nil }
            return end(days, after: since)
        }
    }

    private func due(
        _ kind: KeyPath<Rule, [Transition]>, _ item: Item, _ tags: TagSet?, _ now: Int64,
        _ date: (Transition) -> Int64?
    ) -> [UInt8]? {
        var last: (date: Int64, storageClass: [UInt8])?
        for rule in rules where rule.isEnabled && rule.filter.match(item, tags) {
            guard item.size >= smallestMoved || rule.filter.above != nil || rule.filter.below != nil else { continue }
            for transition in rule[keyPath: kind] {
                guard let date = date(transition), date <= now, date >= last?.date ?? .min else { continue }
                last = (date, transition.storageClass)
            }
        }
        return last?.storageClass
    }

    /// All that objects are to go to, now or later.
    package var storageClasses: [[UInt8]] {
        rules.flatMap { $0.transitions + $0.noncurrentTransitions }.map(\.storageClass)
    }

    /// When an incomplete upload is aborted, in seconds since 1970, and by which rule.
    package func abortion(of key: [UInt8], begun: Int64) -> (date: Int64, rule: [UInt8])? {
        rules.compactMap { rule -> (date: Int64, rule: [UInt8])? in
            guard rule.isEnabled, let days = rule.uploads, key.starts(with: rule.filter.prefix) else { return nil }
            return (end(days, after: begun), rule.id)
        }.min { $0.date < $1.date }
    }

    // MARK: Where and when to look

    /// What a rule acts on.
    package enum Scope: Sendable {
        case objects, versions, uploads
    }

    /// The prefixes of the keys that enabled rules may act on, in ascending order. None begins with another.
    package func prefixes(of scope: Scope) -> [[UInt8]] {
        let active = rules.filter { rule in
            let (expires, removesMarks) =
                switch rule.expiration {
                case .days, .date: (true, true)
                case .loneMark(let goes): (false, goes)
                case nil: (false, false)
                }
            return switch scope {
            case .objects: expires || !rule.transitions.isEmpty
            case .versions:
                removesMarks || rule.noncurrent != nil || !rule.transitions.isEmpty || !rule.noncurrentTransitions.isEmpty
            case .uploads: rule.uploads != nil
            }
        }
        var prefixes: [[UInt8]] = []
        for prefix in active.filter(\.isEnabled).map(\.filter.prefix).sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            if prefixes.last.map({ prefix.starts(with: $0) }) != true { prefixes.append(prefix) }
        }
        return prefixes
    }

    /// The first time after `now` at which an expiration or a transition of an item may fall due; `.max` if none will.
    ///
    /// - Parameter since: for a noncurrent version, when the next one came.
    package func nextDate(for item: Item, since: Int64? = nil, after now: Int64) -> Int64 {
        var next = Int64.max
        func note(_ moment: Moment?) {
            let date: Int64 =
                switch moment {
                case .days(let days): end(days, after: since ?? item.modified)
                case .date(let date): date
                case .loneMark, nil: .max
                }
            if date > now { next = min(next, date) }
        }
        for rule in rules where rule.isEnabled && rule.filter.match(item, nil) {
            note(since == nil ? rule.expiration : rule.noncurrent.map { .days($0.days) })
            for transition in since == nil ? rule.transitions : rule.noncurrentTransitions { note(transition.moment) }
        }
        return next
    }

    package var hasNoncurrent: Bool { rules.contains { $0.isEnabled && $0.noncurrent != nil } }
}
