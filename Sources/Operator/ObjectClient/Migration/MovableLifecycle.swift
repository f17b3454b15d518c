import S3Protocol

/// The lifecycle rules of a source's bucket that can be set here. What is left out only makes them delete less.
struct MovableLifecycle {
    private(set) var document: XMLElement
    /// Names each rule or action that is left out, apart from transitions.
    private(set) var losses: [String] = []

    /// MinIO's own actions. A rule that is refused with them may be accepted without.
    private static let extensions = ["ExpiredObjectAllVersions", "DelMarkerExpiration", "AllVersionsExpiration"]

    init(_ source: XMLElement) {
        document = source
        document.children = []
        for var rule in source.all("Rule") {
            // The source's tiers and storage classes do not exist here.
            rule.children.removeAll(where: Self.isTransition)
            // MinIO needs no filter for a rule about all objects.
            if rule.child("Filter") ?? rule.child("Prefix") == nil { rule.children.append(XMLElement("Filter", [])) }
            if rule.hasLifecycleAction { add(rule) }
        }
    }

    static func isTransition(_ element: XMLElement) -> Bool {
        element.has("Transition") || element.has("NoncurrentVersionTransition")
    }

    private mutating func add(_ rule: XMLElement) {
        guard let refusal = Self.refusal(of: rule) else { return document.children.append(rule) }
        let name = "the lifecycle rule \(rule.string("ID") ?? "without an ID")"
        var removed: [String] = []
        let plain = Self.withoutExtensions(rule, &removed)
        guard !removed.isEmpty, Self.refusal(of: plain) == nil else { return losses.append("\(name) (\(refusal))") }
        // `false` says the same as its absence.
        losses += removed.filter { !$0.isEmpty }.map { "\($0) in \(name)" }
        document.children.append(plain)
    }

    private static func withoutExtensions(_ element: XMLElement, _ removed: inout [String]) -> XMLElement {
        var plain = element
        plain.children = element.children.compactMap { child in
            guard extensions.contains(child.name.text) else { return withoutExtensions(child, &removed) }
            removed.append(child.canonicalConfiguration.isEmpty ? "" : child.name.text)
            return nil
        }
        return plain
    }

    private static func refusal(of rule: XMLElement) -> String? {
        do { _ = try LifecycleRules(XMLElement("LifecycleConfiguration", [rule])) } catch { return error.message }
        return nil
    }
}
