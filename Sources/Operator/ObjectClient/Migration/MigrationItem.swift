import JSON
import S3Protocol

/// One thing besides objects that a migration keeps equal to the source: a bucket's setting, a policy, a user or a key.
struct MigrationItem {
    /// For people, and in the record: `user ann`.
    let name: String
    /// Its state at the source, in a form that equal states share; `nil` if the source lacks it.
    let wanted: String?
    /// Reads its state here, in the same form.
    let read: () throws -> String?
    /// Makes it as it is at the source, or deletes it.
    let write: () throws -> Void
    /// The part of its state that cannot be read here.
    var secret = ""
    /// Tries whether that part is the same here.
    var hasSecret: () throws -> Bool = { true }
    /// The items without which it would have other rights than at the source.
    var needs: [String] = []
    /// The parts of `wanted` that protect a bucket's objects.
    var restrictions: [String] = []
    /// Whether the migration updates what it has written even in a bucket that holds the objects of others.
    var mayUpdateInUse: () throws -> Bool = { false }
    /// Whether it deletes that there.
    var mayDeleteInUse = true
    /// The policies that it gives somebody.
    var grants: [PolicyStatements] = []
    /// Reads those that it gives here.
    var presentGrants: () throws -> [PolicyStatements] = { [] }

    enum Step {
        case none, write, conflict
        /// It is equal as far as can be read, but was not written by the migration.
        case adopt
    }

    /// What is here is changed only while it is as the migration has left it.
    func step(found: String?, recorded: MigrationRecord.Entry?) -> Step {
        if wanted == nil, found == nil || recorded == nil { return .none }
        guard let recorded else { return found == nil ? .write : found == wanted ? .adopt : .conflict }
        guard recorded == .pending || recorded.target == Self.digest(found) else {
            return found == wanted ? .adopt : .conflict
        }
        return recorded.source == entry(found: found).source ? .none : .write
    }

    /// Whether one of its restrictions would be missing here if the bucket's settings were held back.
    func lacksRestriction(recorded: MigrationRecord.Entry?) throws -> Bool {
        guard !restrictions.isEmpty else { return false }
        guard let found = try read() else { return true }
        let next = step(found: found, recorded: recorded)
        if try next == .none || next == .write && mayUpdateInUse() { return false }
        return !restrictions.allSatisfy { found.contains($0) }
    }

    /// Why it may not be written, if that may give access to one of the buckets for the first time.
    func objection(toOpening buckets: [String]) throws -> String? {
        let opened = buckets.filter { bucket in grants.contains { $0.mayOpen(bucket) } }
        let present = try opened.isEmpty ? [] : presentGrants()
        let new = opened.filter { bucket in !present.contains { $0.mayOpen(bucket) } }
        guard let first = new.first else { return nil }
        return "held back, because it would give access to others' objects in \(new.abridged). To allow that, pass "
            + "--adopt \(first)\(new.count > 1 ? " and the others" : ""). Otherwise pass --skip users, or migrate into "
            + "another account."
    }

    /// For an item that is up to date.
    func entry(found: String?) -> MigrationRecord.Entry {
        MigrationRecord.Entry(source: Self.digest(wanted.map { "\(name) \($0) \(secret)" }), target: Self.digest(found))
    }

    static func digest(_ state: String?) -> String { state.map(Checksum.sha256Hex) ?? "absent" }
}

/// The statements of a policy.
struct PolicyStatements {
    let policy: JSONValue

    static let unlimited = PolicyStatements(policy: ["Statement": ["Effect": "Allow"]])

    /// Empty text stands for a statement that has none, such as one with `NotResource`.
    private func resources(_ statement: JSONValue) -> [String] {
        statement["Resource"].map { ($0.array ?? [$0]).compactMap(\.string) } ?? [""]
    }

    /// The part before the first wildcard or variable.
    private func stem(_ resource: String) -> Substring { resource.prefix { !"*?$".contains($0) } }

    /// Whether an `Allow` may apply to a bucket or its objects.
    func mayOpen(_ bucket: String) -> Bool {
        let name = "arn:aws:s3:::" + bucket
        let grants = statements("allow").filter { statement in
            let actions = statement["Action"].strings
            return actions.isEmpty || !actions.allSatisfy(["s3:ListAllMyBuckets", "s3:GetBucketLocation"].contains)
        }
        return grants.flatMap(resources).contains { resource in
            let stem = stem(resource)
            let isOpenEnded = resource.isEmpty || stem != resource
            return (stem + "/").hasPrefix(name + "/") || isOpenEnded && name.hasPrefix(stem)
        }
    }

    private func statements(_ effect: String) -> [JSONValue] {
        guard let statements = policy["Statement"] else { return [] }
        return (statements.array ?? [statements]).filter { $0["Effect"]?.string?.lowercased() == effect }
    }

    /// A policy's `Deny` statements, as they appear in `canonicalPolicy`.
    var denials: [String] { statements("deny").map(\.canonicalPolicy) }

    /// The policy with only those; `nil` if it has none.
    var denying: JSONValue? {
        let denials = statements("deny")
        return denials.isEmpty ? nil : JSONValue(omittingNil: ["Version": policy["Version"], "Statement": denials])
    }

    /// Whether each `Allow` of this policy is one of the other's, for the same resources or fewer, and still has the
    /// `Deny` statements that may limit it.
    func allowsNoMore(than other: PolicyStatements) -> Bool {
        func terms(_ statement: JSONValue) -> String {
            guard case .object(let members) = statement else { return "" }
            return JSONValue.object(members.filter { !["Resource", "Sid"].contains($0.name) }).canonicalPolicy
        }
        /// The resources of some statements that no statement on the same terms among the others covers.
        func uncovered(_ some: [JSONValue], by others: [JSONValue]) -> [String] {
            some.flatMap { statement in
                let present = others.filter { terms($0) == terms(statement) }.flatMap(resources)
                return resources(statement).filter { resource in
                    !present.contains { $0 == resource || $0.hasSuffix("*") && resource.hasPrefix($0.dropLast()) }
                }
            }
        }
        let allowed = statements("allow").flatMap(resources).map(stem)
        let freed = uncovered(other.statements("deny"), by: statements("deny")).map(stem)
        return uncovered(statements("allow"), by: other.statements("allow")).isEmpty
            && !freed.contains { stem in allowed.contains { $0.hasPrefix(stem) || stem.hasPrefix($0) } }
    }
}

extension JSONValue {
    /// The same for policies that differ only in order, in empty members, or in lists of one element.
    var canonicalPolicy: String {
        switch self {
        case .object(let members):
            // In a condition, an empty string is a value.
            let given = members.filter { $0.value != .string("") || !["Version", "ID", "Id", "Sid"].contains($0.name) }
            let texts = given.map { (name: $0.name, text: $0.value.canonicalPolicy) }.filter { !$0.text.isEmpty }
            return texts.isEmpty
                ? "" : "{" + texts.map { "\($0.name):\($0.text)" }.sorted().joined(separator: ",") + "}"
        case .array(let values):
            let texts = Set(values.map(\.canonicalPolicy)).sorted()
            return texts.count < 2 ? texts.joined() : "[" + texts.joined(separator: ",") + "]"
        case .null: return ""
        case .bool, .integer, .number, .string: return text
        }
    }
}

extension XMLElement {
    /// The same for configurations that differ only in order, or in elements that are empty or `false`.
    var canonicalConfiguration: String {
        let leaf = trimmedText.text == "false" ? "" : S3Escaping.component(trimmedText)
        let content = children.isEmpty ? leaf : children.map(\.canonicalConfiguration).sorted().joined()
        return content.isEmpty ? "" : "\(name.text)(\(content))"
    }
}
