import Access
import JSON
import Proxy
import S3Protocol

/// The policies that every MinIO has. One becomes a managed policy of an account when it is first attached there.
enum CannedPolicy: String, CaseIterable {
    case consoleAdmin, diagnostics, readonly, readwrite, writeonly

    init?(named name: [UInt8]) { self.init(rawValue: String(decoding: name, as: UTF8.self)) }

    var document: [UInt8] {
        let statements: [[String]] =
            switch self {
            case .consoleAdmin: [["admin:*"], ["s3:*"]]
            case .diagnostics: [["admin:ServerInfo"]]
            case .readonly: [["s3:GetBucketLocation", "s3:GetObject"]]
            case .readwrite: [["s3:*"]]
            case .writeonly: [["s3:PutObject"]]
            }
        let texts = statements.map { #"{"Effect":"Allow","Action":\#($0),"Resource":["arn:aws:s3:::*"]}"# }
        let document = #"{"Version":"2012-10-17","Statement":[\#(texts.joined(separator: ","))]}"#
        return MinIOPolicy.translate(userPolicy: Array(document.utf8))
    }
}

/// `mc admin policy create`, `list`, `info` and `remove`
enum AdminPolicies {
    /// Of a policy's translation, which spells out what MinIO implies. Five versions fit into a message between nodes.
    private static let maxStoredBytes = 64 << 10

    /// Creates a managed policy, or replaces its default version.
    static func put(_ request: AdminRequest) async throws -> JSONValue? {
        let (account, stored) = (request.account, EscapedName.encode(try request.required("name")))
        let document = NamedPolicy.storedText(MinIOPolicy.translate(userPolicy: request.body))
        guard let entry = AdminNames.entry(.policy, stored, of: account, in: request.users) else {
            let gate = try request.gate("CreatePolicy", or: ["CreatePolicy"], [("PolicyName", stored)])
            let (permit, _) = try gate.permit(toCreate: .policy)
            try check(document, from: request.body, permit)
            try await permit.edit { users, now throws(UserFile.Failure) in
                try add(stored, document: document, of: account, to: &users, now: now)
            }
            return nil
        }
        let fields: [IAMForm.Field] = [("PolicyArn", entry.arn), ("PolicyDocument", document)]
        let (permit, _) = try request.gate("CreatePolicyVersion", or: ["CreatePolicy"], fields).permitToChangePolicy()
        _ = try request.gate("DeletePolicyVersion", or: ["CreatePolicy"]).permit(on: entry.arn)
        try check(document, from: request.body, permit)
        try await permit.edit { users, now throws(UserFile.Failure) in
            guard var versions = try users.user(account, entry.name).versions else { throw .noSuchPolicy }
            let old = versions.current
            guard old.document != document else { return }
            let new = try versions.add(document, now: now)
            try versions.setDefault(new.number)
            try versions.remove(old.number)
            try users.change(account, entry.name, now: now) { $0.versions = versions }
        }
        return nil
    }

    /// A policy can be as large as at MinIO, which has one limit for those of users and of buckets.
    private static func check(_ document: [UInt8], from given: [UInt8], _ permit: IAMPermit) throws {
        guard JSONDocument.compacted(given).count <= BucketPolicy.limit, document.count <= maxStoredBytes else {
            throw IAMError(.limit("A policy has at most \(BucketPolicy.limit) bytes, without white space."))
        }
        try IAMInlinePolicies.checkWithClaims(document, permit)
    }

    static func add(_ stored: [UInt8], document: [UInt8], of account: [UInt8], to file: inout UserFile, now: UInt64)
        throws(UserFile.Failure)
    {
        let entry = try AdminNames.add(.policy, stored, of: account, to: &file, now: now)
        let versions = PolicyVersions(document: document, description: [], now: now)
        try file.change(account, entry.name, now: now) { $0.versions = versions }
    }

    static func list(_ request: AdminRequest) throws -> JSONValue? {
        let permit = try request.gate("ListPolicies", or: ["ListUserPolicies"]).permit(on: Array("*".utf8))
        _ = try request.gate("GetPolicyVersion", or: ["ListUserPolicies"]).permit(onAll: .policy)
        var policies: [([UInt8], JSONValue)] = []
        for canned in CannedPolicy.allCases {
            let name = Array(canned.rawValue.utf8)
            guard AdminNames.entry(.policy, name, of: permit.account, in: permit.users) == nil else { continue }
            policies.append((name, try JSONValue(parsing: canned.document)))
        }
        for entry in permit.entries(.policy) {
            policies.append(
                (entry.adminName, (try? JSONValue(parsing: entry.versions?.current.document ?? [])) ?? .null))
        }
        return JSONValue(byName: policies)
    }

    static func get(_ request: AdminRequest) throws -> JSONValue? {
        let name = try request.required("name")
        let found = AdminPolicy(named: name, in: request.account, request.users)
        let entry = AdminNames.entry(.policy, EscapedName.encode(name), of: request.account, in: request.users)
        _ = try request.gate("GetPolicyVersion", or: ["GetPolicy"]).permit(on: entry?.arn ?? arn(of: name, request))
        guard let found else { throw IAMError.unknown(.policy) }
        let document = (try? JSONValue(parsing: found.document)) ?? .null
        // Older clients expect only the document.
        guard request.query.contains("v") else { return document }
        return JSONValue(omittingNil: [
            "PolicyName": JSONValue(text: name), "Policy": document,
            "CreateDate": entry.map { JSONValue(time: $0.created) },
            "UpdateDate": entry.map { JSONValue(time: $0.changed) },
        ])
    }

    /// As at MinIO, a name that no policy has is no error.
    static func remove(_ request: AdminRequest) async throws -> JSONValue? {
        let name = try request.required("name")
        let entry = AdminNames.entry(.policy, EscapedName.encode(name), of: request.account, in: request.users)
        let arn = entry?.arn ?? arn(of: name, request)
        let gate = try request.gate("DeletePolicy", or: ["DeletePolicy"], [("PolicyArn", arn)])
        guard let entry else {
            let users = try gate.permit(on: arn).users
            guard AdminPolicy(named: name, in: request.account, users) != nil else { return nil }
            throw IAMError.badArgument("A built-in policy cannot be removed.")
        }
        let (permit, _) = try gate.permitToChangePolicy()
        let isRemoved = try await permit.edit { users, now throws(UserFile.Failure) -> Bool in
            guard users.dependents(of: entry).isEmpty else { return false }
            try users.remove(account: entry.account, name: entry.name, now: now)
            return true
        }
        guard isRemoved else { throw IAMError("XMinioIAMPolicyInUse", 400, "The policy is attached. Detach it first.") }
        return nil
    }

    private static func arn(of name: [UInt8], _ request: AdminRequest) -> [UInt8] {
        PrincipalKind.policy.arn(request.account, path: UserFile.User.root, name: EscapedName.encode(name))
    }
}

/// What a policy's name stands for. The account's own policies come first.
enum AdminPolicy {
    case attachable(AttachablePolicy)
    case canned(CannedPolicy)

    init?(named name: [UInt8], in account: [UInt8], _ users: UserFile) {
        if let own = AttachablePolicy(AdminNames.entry(.policy, EscapedName.encode(name), of: account, in: users)) {
            self = .attachable(own)
        } else if let canned = CannedPolicy(named: name) {
            self = .canned(canned)
        } else if let amazon = ManagedPolicy(rawValue: String(decoding: name, as: UTF8.self)) {
            self = .attachable(.builtIn(amazon))
        } else {
            return nil
        }
    }

    var document: [UInt8] {
        switch self {
        case .attachable(let policy): policy.versions.current.document
        case .canned(let policy): policy.document
        }
    }
}
