/// What a line of the users file is about. Groups and roles are called `group/NAME` and `role/NAME` there, as no user can be, and have no keys that sign.
///
/// Source: AWS Identity and Access Management User Guide, "IAM Identities".
package enum PrincipalKind: String, Sendable {
    case user, group, role
    /// A `WebIdentityProvider`, which has neither keys nor policies.
    case provider = "oidc-provider"
    /// A customer managed policy, which has `PolicyVersions`.
    case policy

    /// The kinds that have policies.
    package static let identities: [PrincipalKind] = [.user, .group, .role]

    /// What such a one is called in the file.
    package func name(_ name: some Sequence<UInt8>) -> [UInt8] { prefix + name }

    fileprivate var prefix: [UInt8] { self == .user ? [] : Array("\(rawValue)/".utf8) }

    /// Of a name in the file.
    package init(of name: [UInt8]) {
        if name.starts(with: "role/".utf8) {
            self = .role
        } else if name.starts(with: "group/".utf8) {
            self = .group
        } else if name.starts(with: "oidc-provider/".utf8) {
            self = .provider
        } else {
            self = name.starts(with: "policy/".utf8) ? .policy : .user
        }
    }
}

/// Who may act as a role, and for how long.
package struct RoleTerms: Equatable, Sendable {
    /// JSON, as it was written.
    package var trust: [UInt8]
    /// Seconds.
    package var longestSession: UInt64
    package var description: [UInt8]

    package init(trust: [UInt8], longestSession: UInt64, description: [UInt8]) {
        self.trust = trust
        self.longestSession = longestSession
        self.description = description
    }

    /// `role 3600 eyJWZXJz… UmVhZHM`
    var text: [UInt8] {
        Array("role \(longestSession) ".utf8) + ByteText.base64URL(trust) + [32] + ByteText.base64URL(description)
    }

    /// `nil` for anything that `text` does not say.
    init?(_ text: ArraySlice<UInt8>) {
        let fields = text.split(separator: 32, omittingEmptySubsequences: false)
        guard fields.count == 4, fields[0].elementsEqual("role".utf8),
            let seconds = UInt64(String(decoding: fields[1], as: UTF8.self)),
            let trust = ByteText.bytes(base64URL: fields[2]), let description = ByteText.bytes(base64URL: fields[3])
        else { return nil }
        self.init(trust: trust, longestSession: seconds, description: description)
    }
}

/// Policies that every account has, under the names that AWS gives them.
///
/// Source: AWS Managed Policy Reference Guide.
package enum ManagedPolicy: String, CaseIterable, Sendable {
    case administrator = "AdministratorAccess"
    case s3 = "AmazonS3FullAccess"
    case s3ReadOnly = "AmazonS3ReadOnlyAccess"
    case iam = "IAMFullAccess"
    case iamReadOnly = "IAMReadOnlyAccess"

    /// By which clients attach it.
    package var arn: String { "arn:aws:iam::aws:policy/\(rawValue)" }

    package var policy: NamedPolicy {
        let actions: [String] =
            switch self {
            case .administrator: ["*"]
            case .s3: ["s3:*"]
            case .s3ReadOnly: ["s3:Get*", "s3:List*"]
            case .iam: ["iam:*"]
            case .iamReadOnly: ["iam:Get*", "iam:List*"]
            }
        let document = #"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":\#(actions),"Resource":"*"}]}"#
        return NamedPolicy(name: Array(rawValue.utf8), document: Array(document.utf8))
    }
}

extension UserFile.User {
    /// That one user is in, as in AWS.
    package static let maximumGroups = 10

    /// Whether it is a user indeed.
    package var kind: PrincipalKind { PrincipalKind(of: name) }

    /// What clients of IAM call it.
    package var shortName: [UInt8] { Array(name.dropFirst(kind.prefix.count)) }
}

extension UserFile {
    /// The users, groups or roles of an account, by name.
    package func principals(_ kind: PrincipalKind, of account: [UInt8]) -> [User] {
        let all = entries.values(withPrefix: account + [UInt8(ascii: ":")] + kind.prefix)
        return all.filter { !$0.isRemoved && $0.user.kind == kind }.map(\.user)
    }

    /// By its name, or else by one that differs only in its case.
    package func principal(_ kind: PrincipalKind, _ name: [UInt8], of account: [UInt8]) -> User? {
        if let exact = self[account + [UInt8(ascii: ":")] + kind.name(name)], exact.kind == kind { return exact }
        return index.names(with: .spelling(kind.name(name)), in: account).compactMap { self[$0] }
            .first { $0.kind == kind }
    }

    /// Those of a user that are still there.
    package func groups(of user: User) -> [User] { user.groups.compactMap { principal(id: $0) } }

    /// All that count for a user or a role: its own, those that are attached, and those of its groups.
    package func policies(of user: User) -> [NamedPolicy] {
        ([user] + groups(of: user)).flatMap { $0.policies + $0.attached.map(\.policy) + customPolicies(of: $0) }
    }

    /// The same in the same order, each with the group that it comes from, and whether it is a managed one.
    package func policiesWithOrigins(of user: User) -> [(policy: NamedPolicy, group: String?, isManaged: Bool)] {
        ([user] + groups(of: user)).flatMap { holder in
            let group = holder.kind == .group ? String(decoding: holder.shortName, as: UTF8.self) : nil
            let managed = holder.attached.map(\.policy) + customPolicies(of: holder)
            return holder.policies.map { ($0, group, false) } + managed.map { ($0, group, true) }
        }
    }

    /// Whether a line may be called so behind its account.
    static func isPrincipal(_ name: [UInt8]) -> Bool {
        isName(Array(name.dropFirst(PrincipalKind(of: name).prefix.count)))
    }
}
