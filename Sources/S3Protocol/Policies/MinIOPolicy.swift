internal import Access
internal import JSON

/// Rewrites a policy that was written for MinIO, so that it means the same under Amazon's rules, which apply here.
///
/// Where the same cannot be said, the result allows less. Every release can read it, and a second translation changes
/// nothing. What is too long or no policy comes back as it is, for `UserPolicy` or `BucketPolicy` to refuse.
package enum MinIOPolicy {
    /// The `Id` of a user's translated policy. Unlike a new action, it leaves the policy readable for `mc`.
    static var mark: JSONValue { .string("from-MinIO") }

    /// For a user, a group, an access key or a managed policy.
    package static func translate(userPolicy text: [UInt8]) -> [UInt8] {
        var names: Set<[UInt8]> = []
        return translate(text, id: mark) { statement in
            statement["Principal"] = nil
            if case .string(let name)? = statement["Sid"], !name.isEmpty, !names.insert(Array(name.utf8)).inserted {
                statement["Sid"] = nil
            }
            statement.addImpliedActions()
            statement.addBuckets()
            statement.setResourceOfOtherServices()
            statement.keepOutOfIAM()
            statement.translateKeys(ofUser: true)
        }
    }

    /// How closely a bucket's policy follows MinIO.
    package enum Fidelity {
        /// Denials bind signed requests too.
        case strict
        /// Denials bind only anonymous requests.
        case anonymous
        /// Grants cover versions too. `mc anonymous` does not take such a policy for its own.
        case withVersions
    }

    /// - Parameter account: that of the bucket.
    package static func translate(bucketPolicy text: [UInt8], account: [UInt8], _ fidelity: Fidelity) -> [UInt8] {
        translate(text, id: nil) { statement in
            if fidelity == .withVersions || statement.restricts("Action") { statement.addImpliedActions() }
            statement.translatePrincipals(account: account)
            statement.translateKeys(ofUser: false)
            if fidelity != .strict { statement.spareSignedRequests() }
        }
    }

    /// Whether a policy has no statements, which MinIO accepts. An unknown field may be a mistyped one.
    package static func hasNoStatements(_ text: [UInt8]) -> Bool {
        guard text.count <= BucketPolicy.limit, case .object(let members)? = try? JSONDocument.parse(text) else {
            return false
        }
        let others = members.filter { $0.name != "Statement" || $0.value != .array([]) && $0.value != .null }
        return !members.isEmpty && others.allSatisfy { ["Version", "Id"].contains($0.name) }
    }

    /// Describes each point in which the translation of a policy allows less than MinIO does.
    package static func differences(in text: [UInt8], ofUser: Bool) -> [String] {
        var found: Set<String> = []
        _ = translate(text, id: nil) { statement in
            found.formUnion(statement.stricterPoints(ofUser: ofUser))
        }
        return found.sorted()
    }

    /// MinIO asks for the first action where Amazon asks for the second.
    static let implied: [(String, String)] = [
        ("GetObject", "GetObjectVersion"), ("DeleteObject", "DeleteObjectVersion"),
        ("GetObjectTagging", "GetObjectVersionTagging"), ("PutObjectTagging", "PutObjectVersionTagging"),
        ("DeleteObjectTagging", "DeleteObjectVersionTagging"),
    ]

    private static func translate(_ text: [UInt8], id: JSONValue?, _ change: (inout MinIOFields) -> Void) -> [UInt8] {
        guard JSONDocument.compacted(text).count <= BucketPolicy.limit, let json = try? JSONDocument.parse(text),
            var document = MinIOFields(json)
        else { return text }
        if document["Version"] == .string("") { document["Version"] = nil }
        if let id {
            document["ID"] = nil
            document["Id"] = id
        }
        func translated(_ element: JSONValue) -> JSONValue {
            guard var statement = MinIOFields(element) else { return element }
            change(&statement)
            return .object(statement.members)
        }
        if case .array(let elements)? = document["Statement"] {
            document["Statement"] = .array(elements.map { translated($0) })
        } else if let element = document["Statement"] {
            document["Statement"] = translated(element)
        }
        let result = JSONValue.object(document.members)
        return result == json ? text : result.bytes(in: .compact)
    }
}

/// A policy or one of its statements, while it is translated.
private struct MinIOFields {
    private static let names = [
        "Version", "Statement", "Sid", "Effect", "Principal", "Action", "NotAction", "Resource", "NotResource",
        "Condition",
    ]

    private(set) var members: [JSONMember] = []

    /// MinIO reads names in any case, and takes `null` and an empty list for no value.
    init?(_ json: JSONValue) {
        guard case .object(let given) = json else { return nil }
        for member in given where member.value != .null && member.value != .array([]) {
            let name = Self.names.first { Array($0.utf8).lowercased == member.key.lowercased } ?? member.name
            guard self[name] == nil else { return nil }
            members.append(JSONMember(name, member.value))
        }
    }

    subscript(_ name: String) -> JSONValue? {
        get { members.first { $0.name.utf8.elementsEqual(name.utf8) }?.value }
        set {
            let index = members.firstIndex { $0.name == name }
            if let index { members.remove(at: index) }
            if let newValue { members.insert(JSONMember(name, newValue), at: index ?? members.count) }
        }
    }

    private var isDenial: Bool { self["Effect"] == .string("Deny") }

    /// Whether a longer list of actions or resources makes the policy allow less.
    func restricts(_ field: String) -> Bool { isDenial == (self[field] != nil) }

    /// Changes the list in `Action` or `NotAction`, or in `Resource` or `NotResource`.
    private mutating func change(_ field: String, _ change: ([String]) -> [String]) {
        let name = self[field] == nil ? "Not" + field : field
        guard let old = self[name]?.strings else { return }
        let new = change(old)
        if new != old { self[name] = JSONValue(strings: new) }
    }

    // MARK: Actions and resources

    /// The first is needed besides the second, or may be all that has allowed it.
    private static let deniedWith: [(String, String)] = [
        ("GetObject", "GetObjectAttributes"), ("GetObject", "GetObjectVersionAttributes"),
        ("ListBucket", "ListBucketVersions"),
    ]
    /// The first will do in place of the second.
    private static let allowedWith: [(String, String)] = [("ListBucket", "ListBucketVersions")]

    mutating func addImpliedActions() {
        let pairs = MinIOPolicy.implied + (restricts("Action") ? Self.deniedWith : Self.allowedWith)
        change("Action") { given in
            var actions = given
            func has(_ name: String) -> Bool {
                actions.contains { Wildcards.match($0.lowercased().utf8, Array("s3:\(name)".utf8).lowercased) }
            }
            if given.contains("s3:GetObjectVersion"), !has("GetObject") { actions.append("s3:GetObject") }
            for (action, other) in pairs where has(action) && !has(other) { actions.append("s3:" + other) }
            return actions
        }
    }

    /// To MinIO a bucket is the resource `BUCKET/`, so `BUCKET/*` covers the bucket itself.
    mutating func addBuckets() {
        let mayCoverMore = restricts("Resource")
        let arn = "arn:aws:s3:::"
        change("Resource") { given in
            var resources = given
            for resource in given where resource.hasPrefix(arn) {
                let parts = resource.dropFirst(arn.count).split(separator: "/", omittingEmptySubsequences: false)
                guard parts.count == 2, !parts[0].isEmpty, parts[1].allSatisfy({ $0 == "*" }) else { continue }
                // `*-logs` would also cover an object of that name in any bucket.
                let start = parts[0].hasSuffix("*") && !parts[1].isEmpty ? parts[0].dropLast() : parts[0]
                let isExact = !start.contains { $0 == "*" || $0 == "?" }
                let bucket = arn + parts[0]
                if isExact || mayCoverMore, !resources.contains(bucket) { resources.append(bucket) }
            }
            return resources
        }
    }

    /// MinIO ignores the resources of `admin:` actions, and needs none for `kms:` and `sts:`.
    mutating func setResourceOfOtherServices() {
        guard let actions = self["Action"]?.strings else { return }
        let services = Set(actions.map { (action: String) in String(action.prefix { $0 != ":" }) })
        if services == ["admin"] {
            self["NotResource"] = nil
            self["Resource"] = JSONValue(strings: ["arn:aws:s3:::*"])
        } else if services.isSubset(of: ["admin", "kms", "sts"]), self["Resource"] == nil, self["NotResource"] == nil {
            // `sts:*` on everything would let the user assume roles.
            self["Resource"] = JSONValue(strings: [isDenial ? "*" : "arn:minio:::*"])
        }
    }

    /// MinIO has no IAM API and no roles. Through those, an `Allow` on everything would pass a `Deny` of `admin:`.
    mutating func keepOutOfIAM() {
        let actions = self["Action"]?.strings ?? []
        let services = Set(actions.map { (action: String) in String(action.prefix { $0 != ":" }) })
        guard !isDenial, !services.contains("iam") else { return }
        if self["Resource"] == nil {
            guard services != ["s3"] else { return }
            change("Resource") { given in given + ["arn:aws:iam::*"].filter { !given.contains($0) } }
        } else if self["Resource"]?.strings?.contains("*") == true {
            change("Resource") { given in given.map { $0 == "*" ? "arn:aws:s3:::*" : $0 } }
            if actions.contains("*") { change("Action") { $0 + ["admin:*"] } }
        }
    }

    // MARK: Principals

    /// MinIO applies a bucket's policy only to anonymous requests, so it grants a named user nothing. Such a name
    /// becomes that of a service, which nobody is. A denial binds the account's user of that name.
    mutating func translatePrincipals(account: [UInt8]) {
        guard case .object(let kinds)? = self["Principal"], kinds.count == 1, kinds[0].name == "AWS",
            let names = kinds[0].value.strings
        else { return }
        let (withoutAccount, ownAccount) = ("arn:aws:iam:::user/", String(decoding: account, as: UTF8.self))
        func isOfMinIO(_ name: String) -> Bool {
            let isBare =
                name != "*" && !name.hasPrefix("arn:") && !name.utf8.starts(with: StorageAccount.resellerPrefix)
            return name.hasPrefix(withoutAccount) || isBare && !name.hasSuffix(".amazonaws.com")
        }
        var (own, foreign) = (names.filter { !isOfMinIO($0) }, names.filter { isOfMinIO($0) })
        guard !foreign.isEmpty else { return }
        if isDenial {
            for name in foreign {
                let user = name.hasPrefix(withoutAccount) ? String(name.dropFirst(withoutAccount.count)) : name
                own.append("arn:aws:iam::\(ownAccount):user/\(user)")
            }
            foreign = []
        }
        var principals: [JSONMember] = []
        if !own.isEmpty { principals.append(JSONMember("AWS", JSONValue(strings: own))) }
        if !foreign.isEmpty { principals.append(JSONMember("Service", JSONValue(strings: foreign))) }
        self["Principal"] = .object(principals)
    }

    mutating func spareSignedRequests() {
        guard isDenial, var operators = MinIOFields(self["Condition"] ?? .object([])),
            var keys = MinIOFields(operators["StringEquals"] ?? .object([])),
            !keys.members.contains(where: { $0.key.lowercased.elementsEqual("aws:principaltype") })
        else { return }
        keys["aws:PrincipalType"] = JSONValue(strings: ["Anonymous"])
        operators["StringEquals"] = .object(keys.members)
        self["Condition"] = .object(operators.members)
    }

    // MARK: Differences

    mutating func stricterPoints(ofUser: Bool) -> [String] {
        var points = translateKeys(ofUser: ofUser).map { "\($0) cannot be evaluated" }
        let actions = self["Action"]?.strings?.map { $0.lowercased() } ?? []
        func denies(_ name: String) -> Bool {
            isDenial && actions.contains { Wildcards.match($0.utf8, Array("s3:\(name)".utf8)) }
        }
        if denies("putobjecttagging"), !denies("putobject") { points.append("its Deny also refuses uploads with tags") }
        if denies("listbucket"), !denies("listbucketversions") {
            points.append("its Deny also refuses the listing of versions")
        }
        return points
    }

    // MARK: Condition keys and variables

    /// Begins keys that policies may use, and that no request has.
    private static let absent = "aws:PrincipalTag/"

    /// Whether MinIO can evaluate a key that has no value here.
    private static func isUnavailable(_ key: String, ofUser: Bool) -> Bool {
        let key = key.lowercased()
        let names = [
            "aws:groups", "ldap:user", "ldap:username", "ldap:groups", "sts:durationseconds", "svc:durationseconds",
            "s3:locationconstraint", "s3:existingobjecttag", "s3:requestobjecttag",
        ]
        return names.contains(key) || !ofUser && key.hasPrefix("jwt:")
    }

    /// To MinIO a user's id is their name.
    private static func renamed(_ key: String, ofUser: Bool) -> String {
        ofUser && key.lowercased() == "aws:userid" ? "aws:username" : key
    }

    /// Returns the text with each `${key}` replaced by what `replacement` makes of the key.
    private static func replacingVariables(in text: String, _ replacement: (String) -> String) -> String {
        var (result, rest) = ("", text[...])
        while let first = rest.first {
            if rest.hasPrefix("${"), let end = rest.prefix(64).firstIndex(of: "}") {
                result += replacement(String(rest[..<end].dropFirst(2)))
                rest = rest[end...].dropFirst()
            } else {
                result.append(first)
                rest = rest.dropFirst()
            }
        }
        return result
    }

    /// An `Allow` that depends on an unavailable key does not apply, and such a `Deny` does.
    ///
    /// - Returns: those keys.
    @discardableResult
    mutating func translateKeys(ofUser: Bool) -> [String] {
        var unavailable: [String] = []
        let mayCoverMore = restricts("Resource")
        change("Resource") { resources in
            resources.map { resource in
                Self.replacingVariables(in: resource) { key in
                    guard Self.isUnavailable(key, ofUser: ofUser) else {
                        return "${\(Self.renamed(key, ofUser: ofUser))}"
                    }
                    unavailable.append(key)
                    return mayCoverMore ? "*" : "${\(Self.absent)\(key)}"
                }
            }
        }
        guard case .object(let operators)? = self["Condition"] else { return unavailable }
        var conditions: [(name: String, keys: [JSONMember])] = []
        func add(_ name: String, _ key: String, _ values: JSONValue) {
            let member = JSONMember(key, values)
            guard let index = conditions.firstIndex(where: { $0.name == name }) else {
                return conditions.append((name, [member]))
            }
            if !conditions[index].keys.contains(where: { $0.key == member.key && $0.value.encoded == values.encoded }) {
                conditions[index].keys.append(member)
            }
        }
        for (name, keys) in operators.map({ ($0.name, $0.value) }) {
            guard case .object(let keys) = keys else { return unavailable }
            for (key, given) in keys.map({ ($0.name, $0.value) }) {
                var isAvailable = !Self.isUnavailable(key, ofUser: ofUser) && name != "BinaryEquals"
                var values = given
                if let old = given.strings {
                    let new = old.map { value in
                        Self.replacingVariables(in: value) { variable in
                            if Self.isUnavailable(variable, ofUser: ofUser) { isAvailable = false }
                            return "${\(Self.renamed(variable, ofUser: ofUser))}"
                        }
                    }
                    if new != old { values = JSONValue(strings: new) }
                }
                if !isAvailable { unavailable.append("the condition on " + key) }
                if isAvailable {
                    add(name, Self.renamed(key, ofUser: ofUser), values)
                } else if !isDenial {
                    add("Null", Self.absent + key, JSONValue(strings: ["false"]))
                }
            }
        }
        self["Condition"] = .object(conditions.map { JSONMember($0.name, .object($0.keys)) })
        return unavailable
    }
}

extension JSONValue {
    fileprivate init(strings: [String]) { self = .array(strings.map { JSONValue.string($0) }) }

    fileprivate var strings: [String]? { texts?.map { String(decoding: $0, as: UTF8.self) } }
}
