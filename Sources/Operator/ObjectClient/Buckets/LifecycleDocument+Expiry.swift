import S3Protocol

extension LifecycleDocument {
    /// An action of an enabled rule that deletes objects, versions or uploads.
    private struct Expiry {
        let rule: Int
        let kind: Shortcut
        let action: XMLElement
        /// Empty if the rule is for the whole bucket.
        let filter: [String]

        /// `nil` if it can delete at any age.
        var days: Int? { isOwnAction ? action.children.first { $0.name.text == kind.action.days }?.number : nil }
        /// False for MinIO's actions that delete versions together with their object or delete marker.
        var isOwnAction: Bool { action.name.text == kind.action.name }

        /// Whether it deletes all that `other` deletes, and no later.
        func covers(_ other: Expiry) -> Bool {
            guard kind == other.kind, filter.isEmpty || filter == other.filter else { return false }
            if action.canonicalConfiguration == other.action.canonicalConfiguration { return true }
            guard let days, let otherDays = other.days else { return false }
            return days <= otherDays && keptVersions <= other.keptVersions
        }

        var keptVersions: Int { action.child("NewerNoncurrentVersions")?.number ?? 0 }
    }

    /// Sets or, for `nil`, removes that age for the whole bucket, whichever rules have had it. Their other actions stay,
    /// and so does the number of versions that they keep.
    ///
    /// Returns the names of the rules of other tools that it has changed.
    @discardableResult
    package mutating func set(_ shortcut: Shortcut, days: Int?) -> [String] {
        let old = expiries.filter { $0.kind == shortcut && $0.isOwnAction && $0.filter.isEmpty }
        let (replaced, kept) = (old.map(\.rule), old.map(\.keptVersions).min() ?? 0)
        let names = replaced.map(name).filter { !$0.hasPrefix(shortcut.rawValue) }
        for index in Set(replaced).sorted().reversed() {
            rules[index].children.removeAll { $0.name.text == shortcut.action.name }
            if !rules[index].hasLifecycleAction { rules.remove(at: index) }
        }
        guard let days else { return names }
        var id = shortcut.rawValue
        while rules.contains(where: { $0.string("ID") == id }) { id += "-" }
        let exception = kept > 0 ? [XMLElement("NewerNoncurrentVersions", text: String(kept))] : []
        let members = [
            XMLElement("ID", text: id), XMLElement("Filter", [XMLElement("Prefix", text: "")]),
            XMLElement("Status", text: "Enabled"),
            XMLElement(shortcut.action.name, [XMLElement(shortcut.action.days, text: String(days))] + exception),
        ]
        rules.append(XMLElement("Rule", members))
        return names
    }

    /// The names of the rules that delete such things before that age, or for `nil` at all.
    package func rules(deleting shortcut: Shortcut, before days: Int?) -> [String] {
        let earlier = expiries.filter { $0.kind == shortcut && ($0.days ?? 0) < (days ?? .max) }
        return Set(earlier.map(\.rule)).sorted().map(name)
    }

    /// Whether these rules may delete an object or a version sooner than `old` would.
    package func deletesSooner(than old: LifecycleDocument) -> Bool {
        let known = old.expiries
        return expiries.contains { new in new.kind != .abortUploads && !known.contains { $0.covers(new) } }
    }

    private func name(ofRule index: Int) -> String {
        rules[index].string("ID").flatMap { $0.isEmpty ? nil : $0 } ?? "number \(index + 1)"
    }

    private var expiries: [Expiry] {
        rules.enumerated().filter { $0.element.string("Status") != "Disabled" }.flatMap { index, rule in
            let filter = (rule.all("Filter") + rule.all("Prefix")).flatMap(Self.conditions).sorted()
            return rule.children.flatMap { action in
                Self.kinds(of: action).map { Expiry(rule: index, kind: $0, action: action, filter: filter) }
            }
        }
    }

    private static func kinds(of action: XMLElement) -> [Shortcut] {
        guard action.has("Expiration") else {
            return action.has("DelMarkerExpiration")
                ? [.expireVersions] : Shortcut.allCases.filter { $0.action.name == action.name.text }
        }
        // Otherwise it removes only delete markers that have no versions.
        guard action.child("Days") != nil || action.child("Date") != nil else { return [] }
        return [.expireObjects] + (action.string("ExpiredObjectAllVersions") == "true" ? [.expireVersions] : [])
    }

    private static func conditions(in element: XMLElement) -> [String] {
        if element.has("Filter") || element.has("And") { return element.children.flatMap(conditions) }
        let values = ([element] + element.children).filter(\.children.isEmpty).map(\.text.text)
        return values.allSatisfy(\.isEmpty) ? [] : ["\(element.name.text) \(values)"]
    }
}

extension XMLElement {
    /// Whether this lifecycle rule does anything.
    var hasLifecycleAction: Bool { children.contains { !["ID", "Status", "Filter", "Prefix"].contains($0.name.text) } }

    fileprivate var number: Int? { Int(trimmedText.text) }
}
