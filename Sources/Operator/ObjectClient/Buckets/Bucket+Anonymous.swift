import Glibc
import JSON

/// The grants of `mc anonymous`, as statements in a bucket's policy. It also understands those that MinIO's `mc` wrote.
extension Bucket {
    /// What anyone may do below a prefix.
    package enum AnonymousAccess: String, Sendable {
        case `private`, download, upload, `public`

        package init?(named name: String) { self.init(rawValue: name == "none" ? "private" : name) }

        fileprivate var reads: Bool { self == .download || self == .public }
        fileprivate var writes: Bool { self == .upload || self == .public }
    }

    private static let writeActions = [
        "s3:AbortMultipartUpload", "s3:DeleteObject", "s3:ListMultipartUploadParts", "s3:PutObject",
    ]

    private var arn: String { "arn:aws:s3:::" + name }

    /// Replaces what everyone may do with the keys that begin with exactly this prefix. Other statements stay.
    package func setAnonymousAccess(_ access: AnonymousAccess, prefix: String) throws {
        let (members, present) = try policy()
        let objects = "\(arn)/\(prefix)*"
        var statements = present.flatMap { Self.revoking(nil, on: objects, in: $0) }
            .compactMap { withoutListing(of: prefix, $0) }
        let actions = (access.reads ? ["s3:GetObject"] : []) + (access.writes ? Self.writeActions : [])
        if !actions.isEmpty { statements.append(Self.grant(actions, on: objects)) }
        if access.reads, !prefix.isEmpty {
            statements.append(Self.grant(["s3:ListBucket"], on: arn).with([Self.condition(prefixes: [prefix])]))
        }

        // The rights on the bucket itself stay for as long as some prefix needs them.
        let remaining = Self.granted(by: statements) { $0.hasPrefix(arn + "/") }
        let rights: [(action: String, isWanted: Bool, isInUse: Bool)] = [
            ("s3:GetBucketLocation", access != .private, !remaining.isEmpty),
            ("s3:ListBucket", access.reads && prefix.isEmpty, !prefix.isEmpty),
            ("s3:ListBucketMultipartUploads", access.writes, remaining.contains("s3:PutObject")),
        ]
        let unused = rights.filter { !$0.isWanted && !$0.isInUse }.map(\.action)
        statements = statements.flatMap { Self.revoking(unused, on: arn, in: $0) }
        let onBucket = Self.granted(by: statements) { $0 == arn }
        let missing = rights.filter { $0.isWanted && !onBucket.contains($0.action) }.map(\.action)
        if !missing.isEmpty { statements.insert(Self.grant(missing, on: arn), at: 0) }
        if statements != present { try setPolicy(members, statements) }
    }

    /// `nil` if the bucket has a policy that is none of the four for this prefix.
    func anonymousAccess(prefix: String) throws -> AnonymousAccess? {
        let statements = try policy().statements
        let onObjects = Self.granted(by: statements) {
            $0.hasSuffix("*") && "\(arn)/\(prefix)".hasPrefix($0.dropLast())
        }
        let lists =
            Self.granted(by: statements) { $0 == arn }.contains("s3:ListBucket")
            || statements.flatMap(listedPrefixes).contains { prefix.hasPrefix($0) }
        let (reads, writes) = (lists && onObjects.contains("s3:GetObject"), onObjects.isSuperset(of: Self.writeActions))
        if reads { return writes ? .public : .download }
        return writes ? .upload : statements.isEmpty ? .private : nil
    }

    /// Whether everyone has rights in a form that `setAnonymousAccess` never writes, and so may not take back.
    func hasOtherAnonymousGrants() throws -> Bool {
        let own =
            Self.writeActions
            + ["s3:GetObject", "s3:GetBucketLocation", "s3:ListBucket", "s3:ListBucketMultipartUploads"]
        return try policy().statements.filter(Self.isPublic).contains { statement in
            statement["NotAction"] != nil || statement["NotResource"] != nil
                || ![String](json: statement["Action"]).allSatisfy(own.contains)
                || ![String](json: statement["Resource"]).allSatisfy { $0 == arn || $0.hasPrefix(arn + "/") }
        }
    }

    /// The patterns of keys, after the bucket's name, that everyone may read or write.
    func anonymousPatterns() throws -> [(pattern: String, reads: Bool, writes: Bool)] {
        let statements = try policy().statements
        let resources = Set(statements.filter(Self.isUnconditional).flatMap { [String](json: $0["Resource"]) })
        return resources.filter { $0.hasPrefix(arn + "/") }.sorted().map { resource in
            let actions = Self.granted(by: statements) { $0 == resource }
            let grants = { (action: String) in actions.contains { fnmatch($0, action, 0) == 0 } }
            return (name + resource.dropFirst(arn.count), grants("s3:GetObject"), grants("s3:PutObject"))
        }
    }

    private func listedPrefixes(_ statement: JSONValue) -> [String] {
        let prefixes = [String](json: statement["Condition"]?["StringEquals"]?["s3:prefix"])
        let isPlain =
            statement["Condition"]?.members?.count == 1 && statement["Condition"]?["StringEquals"]?.members?.count == 1
        return isPlain && Self.isPublic(statement) && [String](json: statement["Action"]) == ["s3:ListBucket"]
            ? prefixes : []
    }

    /// `nil` if nothing is left of the statement.
    private func withoutListing(of prefix: String, _ statement: JSONValue) -> JSONValue? {
        let listed = listedPrefixes(statement)
        guard listed.contains(prefix) else { return statement }
        let others = listed.filter { $0 != prefix }
        return others.isEmpty ? nil : statement.with([Self.condition(prefixes: others)])
    }

    /// What is left of a statement if everyone loses these actions on a resource, or all for `nil`.
    private static func revoking(_ revoked: [String]?, on resource: String, in statement: JSONValue) -> [JSONValue] {
        let (actions, resources) = ([String](json: statement["Action"]), [String](json: statement["Resource"]))
        let kept = actions.filter { revoked?.contains($0) == false }
        guard isUnconditional(statement), resources.contains(resource), kept != actions else { return [statement] }
        let others = resources.filter { $0 != resource }
        let narrowed = statement.adding(["Action": kept, "Resource": [resource]])
        guard !others.isEmpty else { return kept.isEmpty ? [] : [narrowed] }
        let unnamed = JSONValue.object(narrowed.members?.filter { $0.name != "Sid" } ?? [])
        return [statement.adding(["Resource": others])] + (kept.isEmpty ? [] : [unnamed])
    }

    private static func granted(by statements: [JSONValue], on matches: (String) -> Bool) -> Set<String> {
        let grants = statements.filter {
            isUnconditional($0) && [String](json: $0["Resource"]).contains(where: matches)
        }
        return Set(grants.flatMap { [String](json: $0["Action"]) })
    }

    private static func isUnconditional(_ statement: JSONValue) -> Bool {
        isPublic(statement) && statement["Condition"]?.members?.isEmpty != false
    }

    private static func grant(_ actions: [String], on resource: String) -> JSONValue {
        JSONValue(fields: ["Action": actions, "Effect": "Allow", "Principal": ["AWS": ["*"]], "Resource": [resource]])
    }

    private static func condition(prefixes: [String]) -> JSONMember {
        JSONMember("Condition", JSONValue(fields: ["StringEquals": ["s3:prefix": prefixes]]))
    }
}

extension [String] {
    /// The strings of a list, or the one that stands in its place.
    init(json: JSONValue?) { self = json.map { ($0.array ?? [$0]).compactMap(\.string) } ?? [] }
}
